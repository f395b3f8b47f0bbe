/** What a program does with its files reaches the copy on a standby: the same rows and the same other files. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ClosedDatabases } from "../../../../host/program/data/closed-databases.ts";
import { ProgramFolder } from "../../../../host/program/data/program-folder.ts";
import {
  completeVersion,
  programTables,
  programTimes,
  versionOf,
  writeBlock,
} from "../../../../host/program/tables/program-tables.ts";
import { PublishedFolder } from "../../../../host/program/data/published-folder.ts";
import { deletePortion, replaceBlocks, replacedBlocks } from "../../../../host/program/tables/replaced-blocks.ts";
import { WriteAheadLog } from "../../../../host/program/data/write-ahead-log.ts";
import { lsn } from "../../../../shared/position.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import type { Db } from "../../../../host/store/sqlite/db.ts";
import { Ballast } from "../../../faults/ballast.ts";
import { mountMemory } from "../../../faults/mount.ts";
import { describeWith } from "../../../faults/requirement.ts";
import { NO_LARGE_FILES } from "../no-large-files.ts";

const COMMIT = { lsn: lsn(1), logTimeMs: 0 };

let root: string;
let data: string;
let memory: DatabaseSync;
/** The state of the pool. */
let pool: Db;
let folder: ProgramFolder;
let copy: PublishedFolder;
const programs: DatabaseSync[] = [];

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "hs-folder-"));
  data = join(root, "data");
  mkdirSync(data);
  memory = new DatabaseSync(":memory:");
  for (const { sql } of [programTables, programTimes, replacedBlocks]) memory.exec(sql);
  pool = memory as unknown as Db;
  folder = new ProgramFolder(data, false);
  copy = new PublishedFolder(join(root, "standby"), { files: NO_LARGE_FILES, folders: [] });
});
afterEach(() => {
  for (const program of programs.splice(0)) program.close();
  folder.close();
  memory.close();
  rmSync(root, { recursive: true });
});

/** A connection of the program. */
function open(name = "app.db"): DatabaseSync {
  const program = new DatabaseSync(join(data, name), { timeout: 0 });
  programs.push(program);
  return program;
}

/** Publishes as the runner does. `meanwhile` runs before the record is durable. */
function publish(meanwhile: () => void = () => undefined): void {
  folder.scan();
  publishMarked(folder.mark, meanwhile);
}

function publishMarked(_mark: string, meanwhile: () => void = () => undefined): void {
  const changes = folder.changes();
  meanwhile();
  const version = versionOf(pool) + 1;
  for (const file of changes.changed)
    for (const [number, block] of file.blocks) writeBlock(pool, version, file, number, zstdCompressSync(block));
  completeVersion(pool, version, changes);
  replaceBlocks(pool, COMMIT, version, { ...changes, anew: [] });
  changes.published();
  while (!copy.follow(pool, 5000));
}

const copied = (name: string): string => join(root, "standby", "published", name);

function rowsOf(name = "app.db"): readonly unknown[] {
  const found = new DatabaseSync(copied(name));
  try {
    expect(found.prepare("pragma integrity_check").get()).toEqual({ integrity_check: "ok" });
    return found
      .prepare("select a from t order by a")
      .all()
      .map((row) => row["a"]);
  } finally {
    found.close();
    for (const end of ["-wal", "-shm"]) rmSync(copied(name) + end, { force: true });
  }
}

test("a file that becomes a database is not deleted from the pool", () => {
  writeFileSync(join(data, "app.db"), "");
  publish();
  open().exec("create table t (a); insert into t values (1)");
  publish();
  expect(rowsOf()).toEqual([1]);
});

test("a program that first empties its log does not empty the database of the pool", () => {
  open().exec("create table t (a); insert into t values (1)");
  publish();
  for (const program of programs.splice(0)) program.close();
  folder.close();
  folder = new ProgramFolder(data, true);
  open().exec("pragma wal_checkpoint(truncate)");
  publish();
  expect(rowsOf()).toEqual([1]);
});

test("no commit is lost when the program empties its log, or the log begins anew", () => {
  const program = open();
  program.exec("create table t (a)");
  const expected: number[] = [];
  for (let count = 0; count < 30; count += 1) {
    program.exec(`insert into t values (${count})`);
    expected.push(count);
    publish(() => program.exec(`insert into t values (${100 + count})`));
    expected.push(100 + count);
    if (count % 3 === 0) program.exec("pragma wal_checkpoint(truncate)");
    if (count % 3 === 1) folder.emptyLogs();
    publish();
    if (count % 5 === 0) folder.emptyLogs();
    expect(rowsOf()).toEqual(expected.toSorted((one, other) => one - other));
  }
});

test("a commit after the mark is not in its record", () => {
  const program = open();
  program.exec("create table t (a); insert into t values (1)");
  publish();
  program.exec("insert into t values (2)");
  const { mark } = folder;
  program.exec("insert into t values (3)");
  publishMarked(mark);
  expect(rowsOf()).toEqual([1, 2]);
  publish();
  expect(rowsOf()).toEqual([1, 2, 3]);
});

test("a commit that comes while the host empties the log stays in it", () => {
  const program = open();
  program.exec("create table t (a); create table other (a)");
  const log = new WriteAheadLog(join(data, "app.db"));
  const published = log.place;
  log.published(published);
  program.exec("insert into t values (1)");
  log.empty(published);
  program.exec("pragma wal_checkpoint(truncate); insert into other values (1)");
  expect([...log.changes(published, log.place).pages].map(([number]) => number)).toEqual([2, 3]);
  log.close();
});

test("VACUUM and a transaction larger than the memory of SQLite arrive whole", () => {
  const program = open();
  program.exec("create table t (a, b); begin");
  const insert = program.prepare("insert into t values (?, randomblob(100000))");
  for (let count = 0; count < 200; count += 1) insert.run(count);
  program.exec("commit");
  publish();
  program.exec("delete from t where a > 2; vacuum");
  publish();
  expect(rowsOf()).toEqual([0, 1, 2]);
});

test("no commit deletes more than fits into a record", () => {
  const program = open();
  program.exec(
    "create table t (a); create table big (b); insert into t values (1); insert into big values (randomblob(12000000))",
  );
  publish();
  program.exec("drop table big; vacuum");
  publish();
  const bytes = (): number =>
    Number(pool.prepare("select sum(length(data)) as bytes from program_blocks").get()?.["bytes"]);
  expect(bytes()).toBeGreaterThan(9_000_000);
  for (let before = bytes(), more = true; more; before = bytes()) {
    more = deletePortion(pool, COMMIT);
    expect(before - bytes()).toBeLessThan(4_000_000);
  }
  expect(bytes()).toBeLessThan(100_000);
  expect(rowsOf()).toEqual([1]);
});

test("a file that is larger than the host reads at once arrives whole", () => {
  const content = randomBytes(17 * 1024 * 1024 + 5);
  writeFileSync(join(data, "film.mp4"), content);
  publish();
  expect(readFileSync(copied("film.mp4")).equals(content)).toBe(true);
});

test("a file that comes back under the same name keeps its new content", () => {
  writeFileSync(join(data, "notes.txt"), "old");
  publish();
  rmSync(join(data, "notes.txt"));
  publish();
  writeFileSync(join(data, "notes.txt"), "new");
  publish();
  while (deletePortion(pool, COMMIT));
  expect(readFileSync(copied("notes.txt"), "utf8")).toBe("new");
  expect(pool.prepare("select count(*) as n from program_blocks").get()).toEqual({ n: 1 });
});

test("a database that another file replaces counts with its new content", () => {
  open().exec("create table t (a); insert into t values (1)");
  publish();
  for (const program of programs.splice(0)) program.close();
  const other = open("new.db");
  other.exec("create table t (a); insert into t values (7)");
  programs.splice(0);
  other.close();
  for (const end of ["-wal", "-shm"]) rmSync(join(data, `app.db${end}`), { force: true });
  renameSync(join(data, "new.db"), join(data, "app.db"));
  publish();
  expect(rowsOf()).toEqual([7]);
});

test.each([
  ["does not count if SQLite has mixed both", "pragma wal_checkpoint(passive)", []],
  ["counts as it was before a request wrote to it", "insert into t values (8)", ["app.db"]],
])("a file that is moved over a database %s", (_, query, taken) => {
  open().exec("create table t (a); insert into t values (1)");
  publish();
  const other = open("new.db");
  other.exec("create table t (a); insert into t values (7)");
  programs.splice(1);
  other.close();
  renameSync(join(data, "new.db"), join(data, "app.db"));
  const request = `const db = new (require("node:sqlite").DatabaseSync)(process.argv[1]); db.exec(process.argv[2])`;
  execFileSync(process.execPath, ["-e", request, join(data, "app.db"), query]);
  expect(() => folder.scan()).toThrow("somebody has moved another file over");
  expect(folder.openReplaced()).toEqual(taken);
  expect(folder.overwritten).toBe(taken.length === 0 ? "app.db" : null);
  if (taken.length === 0) return;
  publish();
  expect(rowsOf()).toEqual([7]);
});

test("a database keeps its newest rows when somebody moves it, and leaves no log for the next file of its name", () => {
  const program = open();
  program.exec("create table t (a)");
  publish();
  program.exec("insert into t values (1)");
  publish();
  for (const one of programs.splice(0)) one.close();
  renameSync(join(data, "app.db"), join(data, "old.db"));
  publish();
  expect(rowsOf("old.db")).toEqual([1]);
  expect(readdirSync(data).filter((name) => name.startsWith("app.db"))).toEqual([]);

  renameSync(join(data, "old.db"), join(root, "away.db"));
  publish();
  publish();
  expect(readdirSync(data)).toEqual([]);
  const away = new DatabaseSync(join(root, "away.db"), { readOnly: true });
  expect(away.prepare("select a from t").all()).toEqual([{ a: 1 }]);
  away.close();
});

test.each([512, 1024, 8192, 65_536])("a database with pages of %i bytes arrives whole", (bytes) => {
  const program = open();
  program.exec(`pragma page_size = ${bytes}; create table t (a, b)`);
  const insert = program.prepare("insert into t values (?, randomblob(3000))");
  for (let count = 0; count < 100; count += 1) insert.run(count);
  publish();
  program.exec("delete from t where a > 2; vacuum; insert into t values (7, '')");
  publish();
  expect(statSync(copied("app.db")).size % bytes).toBe(0);
  expect(rowsOf()).toEqual([0, 1, 2, 7]);
});

test("a database that one with larger or smaller pages replaces counts with its new content", () => {
  for (const [count, bytes] of [4096, 512, 65_536, 1024].entries()) {
    const other = open("new.db");
    other.exec(`pragma page_size = ${bytes}; create table t (a, b); insert into t values (${count}, zeroblob(100000))`);
    programs.splice(0);
    other.close();
    for (const end of ["-wal", "-shm"]) rmSync(join(data, `app.db${end}`), { force: true });
    renameSync(join(data, "new.db"), join(data, "app.db"));
    publish();
    expect(rowsOf()).toEqual([count]);
  }
});

test("deleted databases and files stay deleted, and empty folders are there", () => {
  open().exec("create table t (a)");
  writeFileSync(join(data, "note.txt"), "a note");
  mkdirSync(join(data, "uploads", "new"), { recursive: true });
  publish();
  expect(readFileSync(copied("note.txt"), "utf8")).toBe("a note");
  expect(existsSync(copied("uploads/new"))).toBe(true);
  for (const program of programs.splice(0)) program.close();
  for (const name of ["app.db", "app.db-wal", "app.db-shm", "note.txt"]) rmSync(join(data, name), { force: true });
  writeFileSync(join(data, "uploads", "new", "one"), "1");
  publish();
  expect([existsSync(copied("app.db")), existsSync(copied("note.txt"))]).toEqual([false, false]);
  expect(readFileSync(copied("uploads/new/one"), "utf8")).toBe("1");
});

test("a file that vanishes while it is read, or is named like a log, causes no error", () => {
  writeFileSync(join(data, "upload.tmp"), "1");
  writeFileSync(join(data, "travel-journal"), "Monday");
  folder.scan();
  const { mark } = folder;
  rmSync(join(data, "upload.tmp"));
  publishMarked(mark);
  publish();
  expect([existsSync(copied("upload.tmp")), readFileSync(copied("travel-journal"), "utf8")]).toEqual([false, "Monday"]);
});

test("a new database in a long transaction is reported by name, and read later", () => {
  const program = open();
  program.exec("create table t (a); begin exclusive; insert into t values (1)");
  expect(folder.scan()).toBe("app.db");
  program.exec("commit");
  expect(folder.scan()).toBeNull();
  publish();
  expect(rowsOf()).toEqual([1]);
});

test("a process that died while it wrote the header of the log causes no error", () => {
  const program = open();
  program.exec("create table t (a); insert into t values (1)");
  publish();
  const index = openSync(join(data, "app.db-shm"), "r+");
  writeSync(index, Buffer.from([0xff]), 0, 1, 16);
  publish();
  expect(rowsOf()).toEqual([1]);
});

test("the folder of the program stays, because it may be a mount", () => {
  writeFileSync(join(data, "note.txt"), "published");
  publish();
  writeFileSync(join(data, "note.txt"), "unpublished");
  const before = openSync(data, "r");
  copy.moveTo(data);
  expect(readFileSync(`/proc/self/fd/${before}/note.txt`, "utf8")).toBe("published");
  expect(readFileSync(join(root, "standby", "before", "note.txt"), "utf8")).toBe("unpublished");
});

test("a folder may take the name of a file, and a file that of a folder", () => {
  writeFileSync(join(data, "cache"), "a file");
  mkdirSync(join(data, "log"));
  writeFileSync(join(data, "log", "old"), "in a folder");
  publish();
  rmSync(join(data, "cache"));
  mkdirSync(join(data, "cache"));
  writeFileSync(join(data, "cache", "new"), "in a folder");
  rmSync(join(data, "log"), { recursive: true });
  writeFileSync(join(data, "log"), "a file");
  publish();
  expect(readFileSync(copied("cache/new"), "utf8")).toBe("in a folder");
  expect(readFileSync(copied("log"), "utf8")).toBe("a file");
});

test("files keep their mode, also read-only ones, and symbolic links lead where they led", () => {
  writeFileSync(join(data, "key"), "secret", { mode: 0o400 });
  symlinkSync("key", join(data, "current"));
  publish();
  expect(statSync(copied("key")).mode & 0o777).toBe(0o400);
  expect(readlinkSync(copied("current"))).toBe("key");
  rmSync(join(data, "key"));
  writeFileSync(join(data, "key"), "another secret", { mode: 0o400 });
  rmSync(join(data, "current"));
  writeFileSync(join(data, "current"), "no link any more");
  publish();
  expect([readFileSync(copied("key"), "utf8"), readFileSync(copied("current"), "utf8")]).toEqual([
    "another secret",
    "no link any more",
  ]);
  chmodSync(join(data, "key"), 0o640);
  publish();
  expect(statSync(copied("key")).mode & 0o777).toBe(0o640);
});

test("earlier files of the folder stay on their machine through all takeovers", () => {
  const mine = join(root, "mine");
  mkdirSync(mine);
  writeFileSync(join(mine, "letter"), "never published");
  writeFileSync(join(data, "letter"), "of the pool");
  publish();
  for (const text of ["first", "second"]) {
    copy.moveTo(mine);
    expect(readFileSync(join(mine, "letter"), "utf8")).toBe("of the pool");
    writeFileSync(join(mine, "other"), text);
    while (!copy.follow(pool, 5000));
  }
  expect(readFileSync(join(root, "standby", "before", "letter"), "utf8")).toBe("never published");
});

test("a backup in the folder stays on its machine through all takeovers, without the log of the database before", () => {
  writeFileSync(join(data, "app.db"), "of the pool");
  publish();
  const mine = join(root, "mine");
  copy.moveTo(mine);
  for (const [text, aside] of [
    ["first", "before"],
    ["second", "before-2"],
  ] as const) {
    writeFileSync(join(mine, "app.db"), text);
    writeFileSync(join(mine, "app.db-wal"), "of the database before");
    expect(copy.moveTo(mine, ["app.db"])).toBe(join(root, "standby", aside));
  }
  copy.moveTo(mine);
  const kept = (aside: string): string => readFileSync(join(root, "standby", aside, "app.db"), "utf8");
  expect([kept("before"), kept("before-2")]).toEqual(["first", "second"]);
  expect(readdirSync(join(root, "standby", "before"))).toEqual(["app.db"]);
});

test("files that somebody has changed are kept without older ones, and a log with its database", () => {
  const mine = join(root, "mine");
  writeFileSync(join(data, "note.txt"), "of the pool");
  publish();
  copy.moveTo(mine);
  mkdirSync(join(mine, "uploads"));
  for (const name of ["app.db", "app.db-wal", "app.db-shm", "uploads/new"]) writeFileSync(join(mine, name), "by hand");
  expect(copy.moveTo(mine, ["app.db-wal", "uploads/new"])).toBe(join(root, "standby", "before"));
  const kept: readonly (string | Buffer)[] = readdirSync(join(root, "standby", "before"), { recursive: true });
  expect(kept.map(String)).toEqual(expect.arrayContaining(["app.db", "app.db-wal", "uploads", "uploads/new"]));
});

test("a program folder that was replaced by an empty one causes an error, and deletes nothing in the pool", () => {
  writeFileSync(join(data, "letter"), "of the pool");
  publish();
  renameSync(data, join(root, "moved"));
  mkdirSync(data);
  expect(() => folder.scan()).toThrow("somebody has replaced the folder");
  // A program may exchange its folder for a new version of it.
  writeFileSync(join(data, "letter"), "another version");
  expect(folder.scan()).toBeNull();
});

test("files that vanish one after the other count as deleted only when no more follow", () => {
  for (const name of ["a", "b", "c", "d", "e"]) writeFileSync(join(data, name), name);
  publish();
  const look = (): unknown => [folder.scan(true), folder.isVanishing, folder.changes().deleted].slice(1);
  for (const name of ["a", "b", "c"]) rmSync(join(data, name));
  expect(look()).toEqual([true, []]);
  rmSync(join(data, "d"));
  expect(look()).toEqual([true, []]);
  expect(look()).toEqual([false, ["a", "b", "c", "d"]]);
});

test("files that somebody deletes together with a database in use stay in the pool", () => {
  open().exec("create table t (a)");
  writeFileSync(join(data, "upload"), "a picture");
  publish();
  folder.isInUse = () => true;
  for (const name of ["upload", "app.db"]) rmSync(join(data, name));
  folder.scan();
  expect([folder.lost, folder.changes().changed, folder.changes().deleted]).toEqual(["app.db", [], []]);
  rmSync(data, { recursive: true });
  expect(() => folder.scan()).toThrow("somebody has deleted the folder");
  mkdirSync(data);
});

test("the file of a closed database has each published row, also if the program wrote during the record before", () => {
  const program = open();
  const insert = (): void => program.exec("insert into t values (1)");
  program.exec("create table t (a)");
  publish(insert);
  insert();
  publish();
  new ClosedDatabases({ folder, isOpen: () => false, onFrequent: () => undefined, clock: systemClock }).complete();
  // Another process, because closing the file here would release the locks of the host.
  execFileSync("cp", [join(data, "app.db"), join(root, "sent.db")]);
  expect(open("../sent.db").prepare("select count(*) as n from t").get()).toEqual({ n: 2 });
});

test("files keep their times of modification, also if only the time changes", () => {
  for (const [name, seconds] of [
    ["old.csv", 1_560_000_000.25],
    ["empty", 0],
    ["old.csv", 1_600_000_000],
  ] as const) {
    if (!existsSync(join(data, name))) writeFileSync(join(data, name), name === "empty" ? "" : "a,b");
    utimesSync(join(data, name), seconds, seconds);
    publish();
    expect(Math.floor(statSync(copied(name)).mtimeMs)).toBe(seconds * 1000);
  }
});

/** Runs `work` while a small disk is mounted at that folder. */
async function onSmallDisk(point: string, work: (ballast: Ballast) => void): Promise<void> {
  const disk = await mountMemory(point, "size=4m");
  try {
    work(new Ballast(point));
  } finally {
    await disk.end();
  }
}

describeWith(["tmpfs"], "the copy of a standby is whole", () => {
  const [small, large] = [randomBytes(1000), randomBytes(1_000_000)];
  beforeEach(() => {
    writeFileSync(join(data, "a"), small);
    writeFileSync(join(data, "b"), large);
  });
  const areWhole = (place: string): readonly boolean[] => [
    readFileSync(join(place, "a")).equals(small),
    readFileSync(join(place, "b")).equals(large),
  ];

  test.each([0, 300_000])("after its disk had only %i bytes left", (bytes) =>
    onSmallDisk(join(root, "standby"), (ballast) => {
      ballast.leaveBytes(bytes);
      expect(publish).toThrow("ENOSPC");
      const descriptors = readdirSync("/proc/self/fd").length;
      expect(() => copy.follow(pool, Infinity)).toThrow("ENOSPC");
      const leaked = readdirSync("/proc/self/fd").length - descriptors;
      ballast.drop();
      expect(copy.follow(pool, Infinity)).toBe(true);
      expect([areWhole(copied("")), leaked]).toEqual([[true, true], 0]);
    }),
  );

  test("after the disk of the program was too full for a takeover", () =>
    onSmallDisk(join(root, "disk"), (ballast) => {
      const target = join(root, "disk", "data");
      publish();
      ballast.leaveBytes(300_000);
      expect(() => copy.moveTo(target)).toThrow("ENOSPC");
      ballast.drop();
      expect(copy.follow(pool, Infinity)).toBe(true);
      copy.moveTo(target);
      expect(areWhole(target)).toEqual([true, true]);
    }));
});
