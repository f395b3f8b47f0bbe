/** A program that a standby starts in advance: in which folder it runs, what it may do there, and what remains of it. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Consistency } from "../../../host/commit/pool-access.ts";
import { EarlyProgram, type StartedProgram } from "../../../host/program/early-program.ts";
import { ProgramFailures } from "../../../host/program/process/program-failures.ts";
import { hasProgramOn } from "../../../host/program/process/program-process.ts";
import { ProgramFolder } from "../../../host/program/data/program-folder.ts";
import {
  completeVersion,
  programTables,
  programTimes,
  versionOf,
  writeBlock,
} from "../../../host/program/tables/program-tables.ts";
import { storePlace } from "../../../host/program/tables/stored-answers.ts";
import { LeftFolder } from "../../../host/program/data/left-folder.ts";
import { PublishedFolder } from "../../../host/program/data/published-folder.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { FakePoolAccess, silent } from "../app/http/fake-pool-access.ts";
import { NO_LARGE_FILES } from "./no-large-files.ts";

/** `$DO` is what else it does at its start. */
const PROGRAM = `
  const { DatabaseSync } = require("node:sqlite");
  const fs = require("node:fs");
  const db = new DatabaseSync(process.env.DATA + "/app.db", { timeout: 5000 });
  db.exec("insert into t values (" + process.pid + ")");
  fs.writeFileSync(process.env.DATA + "/own.txt", "own");
  fs.appendFileSync(process.env.DATA + "/notes.txt", "own");
  eval(process.env.DO);
  require("node:http").createServer((request, response) => response.end()).listen(process.env.PORT, "127.0.0.1");`;

class Access extends FakePoolAccess {
  override serving = false;
  override async read<T>(_consistency: Consistency, run: (db: Db) => T): Promise<T> {
    return run(pool);
  }
}

let root: string;
let data: string;
let memory: DatabaseSync;
let pool: Db;
/** The folder of the primary. */
let served: ProgramFolder;
let primary: DatabaseSync;
let early: EarlyProgram | null = null;
let taken: StartedProgram | null = null;

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), "hs-early-")));
  data = join(root, "data");
  for (const name of ["served", "data"]) mkdirSync(join(root, name));
  writeFileSync(join(data, "precious.txt"), "from before");
  memory = new DatabaseSync(":memory:");
  for (const { sql } of [programTables, programTimes]) memory.exec(sql);
  pool = memory as unknown as Db;
  served = new ProgramFolder(join(root, "served"), false);
  primary = new DatabaseSync(join(root, "served", "app.db"));
  primary.exec("create table t (a); create table app_migrations (id)");
  write(1);
  storePlace(pool, { epoch: 3, fixedPlace: null });
});
afterEach(async () => {
  await early?.stop();
  await taken?.process.stop();
  taken?.folder.close();
  [early, taken] = [null, null];
  primary.close();
  served.close();
  memory.close();
  rmSync(root, { recursive: true });
});

/** The primary writes, and publishes it. */
function write(value: number): void {
  primary.exec(`insert into t values (${value})`);
  writeFileSync(join(root, "served", "notes.txt"), `note ${value}`);
  served.scan();
  expect(served.mark).not.toBe("");
  const changes = served.changes();
  const version = versionOf(pool) + 1;
  for (const file of changes.changed)
    for (const [number, block] of file.blocks) writeBlock(pool, version, file, number, zstdCompressSync(block));
  completeVersion(pool, version, changes);
  changes.published();
}

function start({ isAlone = true, does = "", changed = [] as string[] } = {}): EarlyProgram {
  const options = {
    access: new Access(),
    files: NO_LARGE_FILES,
    host: "host-a" as NodeId,
    command: `DO='${does}' exec '${process.execPath}' -e '${PROGRAM}'`,
    data,
    folder: join(root, "program"),
    name: `test-${process.pid}`,
    file: "hotspare.yaml",
    env: {},
    unsetEnv: [],
    start: "early" as const,
    parkMs: 30_000,
    isAlone: async () => isAlone,
    otherFolders: () => [],
    clock: systemClock,
    log: silent,
    failures: new ProgramFailures(systemClock),
  };
  const published = new PublishedFolder(options.folder, { files: NO_LARGE_FILES, folders: [] });
  const left = Object.assign(new LeftFolder(join(options.folder, "left"), data), { changedSince: () => changed });
  early = new EarlyProgram(options, published, left);
  return early;
}

const answers = (): Promise<void> => until(() => early?.report?.state === "answers");

function rowsIn(folder: string): readonly unknown[] {
  const db = new DatabaseSync(join(folder, "app.db"), { timeout: 5000 });
  const rows = db.prepare("select a from t order by a").all();
  db.close();
  return rows.map((row) => row["a"]);
}

test("a program that starts in advance serves after a takeover from the same folder, with the pool's data only", async () => {
  const program = start();
  await answers();
  write(2);
  taken = await program.take();
  expect(taken?.folder.path).toBe(data);
  expect(rowsIn(data)).toEqual([1, 2]);
  expect(readFileSync(join(data, "notes.txt"), "utf8")).toBe("note 2");
  expect(existsSync(join(data, "own.txt"))).toBe(false);
  // Nothing is left to publish.
  taken?.folder.scan();
  expect(taken?.folder.mark).toBe(taken?.mark);
  expect(taken?.folder.changes()).toMatchObject({ changed: [], deleted: [] });
});

test("a program that starts in advance leaves earlier files of the folder on their machine, however often it starts", async () => {
  await start().stop();
  for (let count = 0; count < 2; count += 1) {
    const program = start();
    await answers();
    await program.stop();
  }
  expect(readFileSync(join(root, "program", "before", "precious.txt"), "utf8")).toBe("from before");
});

test("a program that starts in advance keeps a backup that somebody has put into its folder, and says where", async () => {
  start();
  await answers();
  await early?.stop();
  writeFileSync(join(data, "notes.txt"), "a backup");
  start({ changed: ["notes.txt"] });
  await answers();
  const aside = join(root, "program", "before-2");
  expect(early?.report?.notice).toContain(`The changed files are in ${aside}.`);
  expect(readFileSync(join(aside, "notes.txt"), "utf8")).toBe("a backup");
});

test("a program that starts in advance does not delete files that a serving program wrote before", async () => {
  const program = start({ isAlone: false });
  await answers();
  taken = await program.take();
  writeFileSync(join(taken?.folder.path ?? "", "unseen.txt"), "written while it served");
  await taken?.process.stop();
  start({ isAlone: false });
  await answers();
  expect(readFileSync(join(root, "program", "aside", "unseen.txt"), "utf8")).toBe("written while it served");
});

test("a program that starts in advance does not take the folder of another host on the same machine", async () => {
  const program = start({ isAlone: false });
  await answers();
  taken = await program.take();
  expect(taken?.folder.path).toBe(join(root, "program", "early"));
  expect(readFileSync(join(data, "precious.txt"), "utf8")).toBe("from before");
});

test.each([
  ["has a file open in which it may write anywhere", `fs.openSync(process.env.DATA + "/notes.txt", "r+")`],
  ["has added a column", `db.exec("alter table t add b")`],
  ["has raised its version", `db.exec("update t set a = 100; pragma user_version = 1")`],
  [
    "has noted a migration, which the host discarded long before",
    `db.exec("insert into app_migrations values (1)"); while (db.prepare("select 1 from app_migrations").get());`,
  ],
  ["has a file open that the pool does not have", `fs.openSync(process.env.DATA + "/own.txt", "a")`],
])("a program that %s starts again at the takeover", async (_, does) => {
  const program = start({ does });
  await answers();
  expect(await program.take()).toBeNull();
});

test.each([
  ["at once", ""],
  // Until then it is an empty file, which the host deletes as it does all files that the pool does not have.
  ["after the host has looked", `while (fs.existsSync(process.env.DATA + "/own.txt"));`],
])("a program that fills a database of its own %s does not count as ready", async (_, waits) => {
  const opens = `const own = new DatabaseSync(process.env.DATA + "/own.db"); own.exec("pragma journal_mode = off");`;
  start({ does: `${opens} ${waits} own.exec("create table t (a)")` });
  await until(() => early?.problem?.includes("different databases") === true);
});

test("a program starts anew without a failure when the pool gets another database", async () => {
  const program = start();
  await answers();
  const problems = new Set<string | null>();
  primary.exec(`vacuum into '${join(root, "served", "backup.db")}'`);
  write(2);
  await until(() => {
    problems.add(program.problem);
    return existsSync(join(data, "backup.db")) && program.report?.state === "answers";
  });
  expect([[...problems], program.report?.failed]).toEqual([[null], undefined]);
});

test("a standby beside other hosts does not start a program that has a fixed port at the primary", async () => {
  storePlace(pool, { epoch: 3, fixedPlace: "port 8000" });
  const program = start({ isAlone: false });
  await until(() => program.problem?.endsWith("also listens on port 8000") === true);
  expect(existsSync(join(root, "program", "early"))).toBe(false);
});

test("a standby that is alone on its machine starts a program with a fixed port", async () => {
  storePlace(pool, { epoch: 3, fixedPlace: "port 8000" });
  start();
  await answers();
  expect(early?.problem).toBeNull();
});

test.each([
  ["a fixed name", `"inner"`, false],
  ["$PORT in its name", "process.env.PORT", true],
])("a standby beside other hosts judges new code whose socket has %s", async (_, name, isKept) => {
  const program = start({ isAlone: false, does: `require("node:net").createServer().listen("${root}/" + ${name})` });
  await until(() => program.problem !== null || program.report?.state === "answers");
  expect(program.problem).toEqual(isKept ? null : expect.stringContaining(`also listens on ${root}/inner`));
  await until(async () => (await hasProgramOn(join(root, "program", "early"))) === isKept);
});
