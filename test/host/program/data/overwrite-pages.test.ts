/**
 * A host replaces pages of a database while other processes write to it: they see whole states, the database stays sound,
 * and in the end it has every byte of the wanted one.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import { overwritePages, type NewPages } from "../../../../host/program/data/overwrite-pages.ts";
import { isLocked, WriteAheadLog, type LogPlace } from "../../../../host/program/data/write-ahead-log.ts";
import { until } from "../../../until.ts";

const PAGE = 4096;
const ROUNDS = 20;
/** Writes by itself, and ends if it ever sees half of a change, or a damaged database. */
const PROGRAM = `
  const { DatabaseSync } = require("node:sqlite");
  const db = new DatabaseSync(process.argv[1], { timeout: 5000 });
  console.log("ready");
  for (let n = 0; ; n += 1) {
    try {
      const states = db.prepare("select distinct state from t where id <= 500").all();
      if (states.length !== 1) throw new Error("half of a change: " + JSON.stringify(states));
      db.prepare("insert into t (state, text) values (-1, ?)").run("own".repeat(n % 3000));
      if (n % 20 === 0) db.exec("delete from t where state = -1 and id % 2 = 0; pragma wal_checkpoint(passive)");
      if (n % 50 === 0 && db.prepare("pragma integrity_check").get().integrity_check !== "ok") throw new Error("damaged");
    } catch (error) {
      if (!/locked/.test(error.message)) throw error;
    }
  }`;

let folder: string;
let wanted: string;
let live: string;
const programs: ChildProcess[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hs-pages-"));
  [wanted, live] = [join(folder, "wanted.db"), join(folder, "live.db")];
  change("create table t (id integer primary key, state integer, text text)");
  change(
    "with recursive n(i) as (select 1 union all select i + 1 from n where i < 500) insert into t select i, 0, hex(randomblob(200)) from n",
  );
  copyFileSync(wanted, live);
});
afterEach(async () => {
  await endPrograms();
  rmSync(folder, { recursive: true });
});

async function endPrograms(): Promise<void> {
  for (const program of programs.splice(0)) {
    if (program.exitCode !== null || program.signalCode !== null) continue;
    const ended = once(program, "exit");
    program.kill("SIGKILL");
    await ended;
  }
}

/** Changes the wanted database, which lies there without a log afterwards. */
function change(sql: string): void {
  const db = new DatabaseSync(wanted);
  db.exec("pragma journal_mode = wal");
  db.exec(sql);
  db.close();
}

function allPages(): NewPages {
  const bytes = readFileSync(wanted);
  const pageCount = bytes.length / PAGE;
  const pages = Array.from(
    { length: pageCount },
    (_, at) => [at + 1, bytes.subarray(at * PAGE, (at + 1) * PAGE)] as const,
  );
  return { pageCount, pages };
}

test("programs that write to a database while a host replaces its pages never see half of a change, and leave none of their own", async () => {
  const log = new WriteAheadLog(live);
  const connection = new DatabaseSync(live, { timeout: 50 });
  connection.exec("pragma synchronous = off");
  const errors: string[] = [];
  for (let count = 0; count < 2; count += 1) {
    const program = spawn(process.execPath, ["-e", PROGRAM, live]);
    program.stderr.on("data", (text) => errors.push(String(text)));
    programs.push(program);
    await once(program.stdout, "data");
  }
  let place: LogPlace | null = null;
  for (let round = 1; round <= ROUNDS; round += 1) {
    change(`update t set state = ${round}; insert into t (state, text) values (${round}, hex(randomblob(3000)))`);
    if (round % 5 === 0) change(`delete from t where id > 500; vacuum`);
    for (place = null; place === null;) {
      try {
        place = overwritePages(connection, log, allPages);
      } catch (error) {
        if (!isLocked(error)) throw error;
      }
      await new Promise((resolve) => setImmediate(resolve));
    }
    log.published(place);
    log.empty(place);
  }
  await endPrograms();
  expect(errors).toEqual([]);
  overwritePages(connection, log, allPages);
  expect(connection.prepare("pragma integrity_check").get()).toEqual({ integrity_check: "ok" });
  expect(connection.prepare("select max(state) as last, min(state) as first from t").get()).toEqual({
    last: ROUNDS,
    first: ROUNDS,
  });
  log.close();
  connection.close();
  expect(readFileSync(live).equals(readFileSync(wanted))).toBe(true);
});

/** Raises the version, and commits while the host waits for the lock. */
const MIGRATION = `
  const db = new (require("node:sqlite").DatabaseSync)(process.argv[1]);
  db.exec("begin immediate; pragma user_version = 7");
  console.log("locked");
  setTimeout(() => db.exec("commit"), 130);`;

async function besideMigration<T>(work: () => T): Promise<T> {
  const program = spawn(process.execPath, ["-e", MIGRATION, live]);
  programs.push(program);
  await once(program.stdout, "data");
  for (;;)
    try {
      return work();
    } catch (error) {
      if (!isLocked(error)) throw error;
    }
}

test("a host that opens a database does not undo the version that the program raises meanwhile", async () => {
  const log = await besideMigration(() => new WriteAheadLog(live));
  // The host needs no lock if the commit has begun to fill the log, so that commit may not have ended yet.
  await until(() => programs.every(({ exitCode }) => exitCode === 0));
  const connection = new DatabaseSync(live);
  expect(connection.prepare("pragma user_version").get()).toEqual({ user_version: 7 });
  connection.close();
  log.close();
});

test("a host that is about to replace pages sees the version that the program raises meanwhile", async () => {
  const log = new WriteAheadLog(live);
  const connection = new DatabaseSync(live, { timeout: 5000 });
  let seen: unknown;
  await besideMigration(() =>
    overwritePages(connection, log, () => {
      seen = connection.prepare("pragma user_version").get();
      return null;
    }),
  );
  expect(seen).toEqual({ user_version: 7 });
  connection.close();
  log.close();
});
