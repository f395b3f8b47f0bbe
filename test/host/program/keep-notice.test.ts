import { DatabaseSync } from "node:sqlite";
import { expect, test } from "vitest";
import { programTables } from "../../../host/program/tables/program-tables.ts";
import { keepNotice } from "../../../host/program/tables/stored-answers.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { Commit } from "../../../host/store/store.ts";

test("the pool keeps the newest notice, also when a host that knows an older one serves again", () => {
  using memory = new DatabaseSync(":memory:");
  memory.exec(programTables.sql);
  const keep = (logTimeMs: number, text: string, forMs: number): string | undefined =>
    keepNotice(memory as unknown as Db, { logTimeMs } as Commit, { text, forMs })?.text;
  expect([keep(0, "first", 1000), keep(100, "second", 1000), keep(200, "first", 800)]).toEqual([
    "first",
    "second",
    "second",
  ]);
});
