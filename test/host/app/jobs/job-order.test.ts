import { DatabaseSync, type SQLInputValue } from "node:sqlite";
import { expect, test } from "vitest";
import type { Query } from "../../../../host/app/app-worker.ts";
import { claim, heldBy } from "../../../../host/app/jobs/tables/job-statements.ts";
import { jobTables } from "../../../../host/app/jobs/tables/job-tables.ts";

test("a worker gets the jobs of one claim by priority and age, whatever their ids are", () => {
  using db = new DatabaseSync(":memory:");
  db.exec(`${jobTables.sql}; insert into jobs (id, name, data, state, priority, due_ms) values
    ('a', 'mail', '1', 'waiting', 0, 2), ('b', 'mail', '1', 'waiting', 0, 1), ('c', 'mail', '1', 'waiting', 1, 3)`);
  const idsOf = (query: Query): readonly unknown[] => {
    const [sql, ...values] = query as readonly [string, ...SQLInputValue[]];
    return db
      .prepare(sql)
      .all(...values)
      .map(({ id }) => id);
  };
  idsOf(claim("mail", 3, { worker: "one", holdMs: null }));
  expect(idsOf(heldBy("one", []))).toEqual(["c", "b", "a"]);
});
