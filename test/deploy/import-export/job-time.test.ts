/** Delayed jobs keep the rest of their delay when their pool begins anew from a file. */
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import { writePlainDatabase } from "../../../deploy/cli/import-export/plain-database.ts";
import { jobTables } from "../../../host/app/jobs/tables/job-tables.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { PoolOnDisk } from "./pool-on-disk.ts";
import { makeApp, makeFile } from "./sample-files.ts";

const DAY_MS = 86_400_000;

let pool: PoolOnDisk;
beforeEach(async () => void (pool = await PoolOnDisk.make()));
afterEach(() => pool.end());

test.each(["restored.db", "state.db"])("job time goes on where it was after an import of %s", async (name) => {
  makeFile(
    pool.path("state.db"),
    `${jobTables.sql}; insert into job_schedules values ('', '', ${100 * DAY_MS}, null);
     create table hs_meta (log_time_ms); insert into hs_meta values (${5 * DAY_MS})`,
  );
  if (name !== "state.db") writePlainDatabase(parsePoolId("main"), pool.path("state.db"), pool.path(name));
  makeApp(pool.path("app.mjs"), [jobTables]);
  expect(await pool.run("import", pool.path(name), "--app", pool.path("app.mjs"))).toMatchObject({ code: 0, err: "" });
  await pool.run("restore", "--to", pool.path("again.db"));
  using again = new DatabaseSync(pool.path("again.db"));
  expect(again.prepare(`select last_ms / ${DAY_MS} as day from job_schedules`).all()).toEqual([{ day: 105 }]);
});
