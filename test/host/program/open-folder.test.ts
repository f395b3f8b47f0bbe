/** What a host does with files that a person has changed, or deleted, while the program did not run there. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { zstdCompressSync } from "node:zlib";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { Neighbours } from "../../../host/program/data/neighbours.ts";
import { LeftFolder } from "../../../host/program/data/left-folder.ts";
import type { ProgramFolder } from "../../../host/program/data/program-folder.ts";
import { PublishedFolder } from "../../../host/program/data/published-folder.ts";
import { openFolder } from "../../../host/program/open-folder.ts";
import {
  completeVersion,
  programTables,
  programTimes,
  versionOf,
  writeBlock,
} from "../../../host/program/tables/program-tables.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { FakePoolAccess, fenceOf } from "../app/http/fake-pool-access.ts";
import { NO_LARGE_FILES } from "./no-large-files.ts";

let root: string;
let data: string;
let memory: DatabaseSync;
let folder: ProgramFolder;
let notices: string[];
let left: LeftFolder;

class Access extends FakePoolAccess {
  override async read<T>(_consistency: unknown, run: (db: Db) => T): Promise<T> {
    return run(memory as unknown as Db);
  }
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), "hs-open-"));
  data = join(root, "data");
  mkdirSync(join(data, "uploads"), { recursive: true });
  memory = new DatabaseSync(":memory:");
  for (const { sql } of [programTables, programTimes]) memory.exec(sql);
  notices = [];
  left = new LeftFolder(join(root, "left"), data);
  const db = new DatabaseSync(join(data, "shop.db"));
  db.exec("pragma journal_mode = wal; create table t (a); insert into t values (1)");
  db.close();
  for (const name of ["chair", "lamp", "table"]) writeFileSync(join(data, "uploads", name), name);
  await serve(1);
  publish();
});
afterEach(() => {
  folder.close();
  memory.close();
  rmSync(root, { recursive: true });
});

/** Opens the folder as a host does that serves in this epoch. */
async function serve(epoch: number, program = "program"): Promise<void> {
  const access = new Access();
  access.fence = fenceOf(epoch);
  const published = new PublishedFolder(join(root, program), { files: NO_LARGE_FILES, folders: [] });
  const health = {
    noticed: (text: string) => void notices.push(text),
    isBack: () => undefined,
    stored: () => undefined,
  };
  const log = { warn: (fields: unknown) => void notices.push((fields as { reason: string }).reason) };
  const neighbours = new Neighbours({ data, folder: root, otherFolders: () => [] });
  const own = { files: NO_LARGE_FILES, host: "host-a" as NodeId, neighbours, isTaken: () => false };
  folder = await openFolder({ access, clock: systemClock, published, data, left, health, log, ...own });
}

function publish(): void {
  folder.scan();
  expect(folder.mark).not.toBe("");
  const changes = folder.changes();
  const version = versionOf(memory as unknown as Db) + 1;
  for (const file of changes.changed)
    for (const [number, block] of file.blocks)
      writeBlock(memory as unknown as Db, version, file, number, zstdCompressSync(block));
  completeVersion(memory as unknown as Db, version, changes);
  changes.published();
}

function leave(epoch: number): void {
  folder.close();
  left.leave(epoch);
  // The clock of a file system stands still for milliseconds.
  const earlier = Date.now() / 1000 - 0.1;
  utimesSync(join(root, "left"), earlier, earlier);
}

const sqlite = (file: string, sql: string): unknown => {
  const db = new DatabaseSync(file);
  const rows = db.prepare(sql).all();
  db.close();
  return rows.map((row) => Object.values(row)[0]);
};
const inData = (...names: readonly string[]): string => join(data, ...names);

test("files that somebody has put into the folder of a standby stay on its machine through all takeovers", async () => {
  leave(1);
  // Another host serves in epoch 2.
  writeFileSync(inData("uploads", "contract.txt"), "signed");
  sqlite(inData("shop.db"), "insert into t values (2) returning a");
  await serve(3);
  const kept = join(root, "program", "before");
  expect(notices).toEqual([expect.stringContaining(`The changed files are in ${kept}. `)]);
  leave(3);
  await serve(5);
  expect(readFileSync(join(kept, "uploads", "contract.txt"), "utf8")).toBe("signed");
  expect(sqlite(join(kept, "shop.db"), "select a from t")).toEqual([1, 2]);
  expect(existsSync(inData("uploads", "contract.txt"))).toBe(false);
  expect(notices).toHaveLength(1);
});

test.each([
  ["deleted", () => rmSync(data, { recursive: true })],
  ["emptied", () => (rmSync(data, { recursive: true }), mkdirSync(data))],
])("a folder that somebody has %s while the host was stopped is restored, and the host says so", async (_, lose) => {
  leave(1);
  lose();
  await serve(2);
  expect(readFileSync(inData("uploads", "lamp"), "utf8")).toBe("lamp");
  expect(notices).toEqual([expect.stringMatching(/deleted or emptied \S+data .* has put 4 files back$/)]);
});

test("a host that finds other files at its first takeover says where they are from then on", async () => {
  folder.close();
  await serve(2, "other-host");
  expect(notices).toEqual([expect.stringContaining(`They are in ${join(root, "other-host", "before")} now`)]);
});

test.each([
  ["was stopped", () => leave(1)],
  [
    "was killed",
    () => {
      folder.close();
      left.use(1);
    },
  ],
])("a host that %s, and whose project was renamed since, finds its own files and says nothing", async (_, end) => {
  end();
  moveProject(renameSync);
  await serve(2);
  expect(notices).toEqual([]);
  expect(sqlite(inData("shop.db"), "select a from t")).toEqual([1]);
  expect(existsSync(join(root, "program", "before"))).toBe(false);
});

/** Goes on in a copy of the project, or in the project under a new name. */
function moveProject(move: (from: string, to: string) => void): void {
  const moved = `${root}-2`;
  move(root, moved);
  rmSync(root, { recursive: true, force: true });
  root = moved;
  data = join(root, "data");
  left = new LeftFolder(join(root, "left"), data);
}

const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true });

test.each([
  ["its note", () => utimesSync(join(root, "left"), new Date(), new Date(Date.now() + 1000))],
  ["its data", () => utimesSync(join(root, "left"), 1, 1)],
])("a host in a copy of the project says nothing, if the copy got %s last", async (_, order) => {
  leave(1);
  moveProject(copy);
  order();
  await serve(2);
  expect(notices).toEqual([]);
  expect(sqlite(inData("shop.db"), "select a from t")).toEqual([1]);
  expect(existsSync(join(root, "program", "before"))).toBe(false);
});

test("a host takes a change in a copy of the project, and knows that folder from then on", async () => {
  leave(1);
  moveProject(copy);
  writeFileSync(inData("uploads", "lamp"), "LAMP");
  await serve(2);
  expect(readFileSync(inData("uploads", "lamp"), "utf8")).toBe("LAMP");
  leave(2);
  await serve(3);
  expect(notices).toEqual([expect.stringContaining("as somebody has left it")]);
});

test("a host takes a folder that somebody has prepared earlier, and moved into its place", async () => {
  folder.close();
  const prepared = join(root, "prepared");
  cpSync(data, prepared, { recursive: true });
  writeFileSync(join(prepared, "uploads", "lamp"), "LAMP");
  left.leave(1);
  const leftMs = statSync(join(root, "left")).mtimeMs;
  rmSync(data, { recursive: true });
  await until(() => (chmodSync(prepared, 0o755), statSync(prepared).ctimeMs > leftMs));
  renameSync(prepared, data);
  await serve(2);
  expect(readFileSync(inData("uploads", "lamp"), "utf8")).toBe("LAMP");
});

test("a host that takes what somebody has changed says how many files differ", async () => {
  leave(1);
  rmSync(inData("uploads", "lamp"));
  for (const name of ["chair", "sofa", "bed"]) writeFileSync(inData("uploads", name), "another one");
  await serve(2);
  expect(notices).toEqual([expect.stringContaining("(files: 1 changed, 2 new, 1 deleted) as somebody has left it")]);
});

test("a host takes what somebody has changed as soon as nobody keeps the database locked", async () => {
  leave(1);
  const db = new DatabaseSync(inData("shop.db"));
  db.exec("insert into t values (2); pragma locking_mode = exclusive; begin exclusive; insert into t values (3)");
  await expect(serve(2)).rejects.toThrow("has locked");
  db.exec("commit");
  db.close();
  await serve(2);
  expect(sqlite(inData("shop.db"), "select a from t")).toEqual([1, 2, 3]);
});

test("a pool does not take a damaged database, but keeps it", async () => {
  leave(1);
  const damaged = `SQLite format 3\0${"damaged".repeat(1000)}`;
  rmSync(inData("shop.db"));
  writeFileSync(inData("shop.db"), damaged);
  await serve(2);
  expect(readFileSync(join(root, "program", "before", "shop.db"), "utf8")).toBe(damaged);
  expect(notices).toEqual([expect.stringContaining("somebody has changed")]);
  folder.close();
  expect(sqlite(inData("shop.db"), "select a from t")).toEqual([1]);
});

test("a query of the database after a kill is no change", async () => {
  // What the program has written is in the log, as after a kill.
  const program = new DatabaseSync(inData("shop.db"));
  program.exec("insert into t values (2)");
  publish();
  const names = ["shop.db", "shop.db-wal"];
  const killed = names.map((name) => readFileSync(inData(name)));
  program.close();
  folder.close();
  names.forEach((name, at) => writeFileSync(inData(name), killed[at] ?? ""));
  left.use(1);
  utimesSync(join(root, "left"), 0, 0);
  expect(sqlite(inData("shop.db"), "select a from t")).toEqual([1, 2]);
  expect(left.changedSince(2, true)).toContain("shop.db");
  await serve(2);
  expect(notices).toEqual([]);
});

/** Returns a process that has the database open, has run these statements, and has as many descriptors as a busy server. */
async function holder(sql: string): Promise<ChildProcess> {
  const code = `globalThis.db = new (require("node:sqlite").DatabaseSync)(process.argv[1]); db.exec(process.argv[2]);
    for (let i = 0; i < 1005; i += 1) require("node:fs").openSync("/dev/null");
    console.log("open"); setInterval(() => {}, 1000)`;
  const child = spawn(process.execPath, ["-e", code, inData("shop.db"), sql], { stdio: ["ignore", "pipe", "ignore"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "data");
  return child;
}

test.runIf(process.platform === "linux")(
  "a host keeps the files as they are while a process could mix the old database with the new log",
  async () => {
    leave(1);
    const child = await holder("");
    await expect(serve(3)).rejects.toThrow(new RegExp(`^process ${child.pid} .*shop.db open.*End it$`, "s"));
    child.kill("SIGKILL");
    await once(child, "exit");
    await serve(3);
    expect(sqlite(inData("shop.db"), "select a from t")).toEqual([1]);
  },
);

test.runIf(process.platform === "linux")("a host names a process that is left with the old database", async () => {
  leave(1);
  const child = await holder("select * from t");
  await serve(3);
  expect(notices).toEqual([expect.stringMatching(new RegExp(`^process ${child.pid} .*open the file again$`, "s"))]);
});

function configure(name: string): void {
  data = join(root, name);
  mkdirSync(data, { recursive: true });
  left = new LeftFolder(join(root, "left"), data);
}

test("a pool keeps its data if the configuration names another folder, and then the first one again", async () => {
  leave(1);
  configure("dta");
  await serve(2);
  writeFileSync(inData("uploads", "sofa"), "acknowledged");
  publish();
  leave(2);
  configure("data");
  await serve(3);
  expect(readFileSync(inData("uploads", "sofa"), "utf8")).toBe("acknowledged");
  expect(notices).toEqual([
    expect.stringContaining("dta is a new folder for this pool"),
    expect.stringContaining("data had an older state"),
  ]);
});

test.each([false, true])(
  "a pool keeps its data if the disk of its folder was not mounted at one start; a query: %s",
  async (isAsked) => {
    leave(1);
    // Like a mount, a link changes what a path leads to, and touches no file.
    const disk = join(root, "disk");
    renameSync(data, disk);
    mkdirSync(data);
    await serve(2);
    writeFileSync(inData("uploads", "sofa"), "acknowledged");
    publish();
    leave(2);
    const leftMs = statSync(disk).ctimeMs + 1;
    utimesSync(join(root, "left"), new Date(), new Date(isAsked ? leftMs : Date.now() + 1000));
    rmSync(data, { recursive: true });
    symlinkSync(disk, data);
    if (isAsked)
      await until(() => sqlite(inData("shop.db"), "select a from t") !== null && statSync(disk).ctimeMs > leftMs);
    await serve(3);
    expect(readFileSync(inData("uploads", "sofa"), "utf8")).toBe("acknowledged");
    expect(notices.at(-1)).toContain(`the older files are in ${join(root, "program", "before")}`);
  },
);

test.each([2, 3])(
  "a pool keeps its data in epoch %i if the configuration names the folder of another server",
  async (epoch) => {
    leave(1);
    configure("other");
    writeFileSync(inData("customers.txt"), "of another server");
    await serve(epoch);
    expect(readFileSync(inData("uploads", "lamp"), "utf8")).toBe("lamp");
    expect(notices).toEqual([
      expect.stringMatching(/had other files .* another id and a new folder, and copy them there$/),
    ]);
  },
);

test("files of people are kept and named after the host could not fill the folder", async () => {
  leave(1);
  writeFileSync(inData("earlier.txt"), "mine");
  // No folder can be made there, also by root.
  symlinkSync("nowhere", join(root, "program", "before"));
  await expect(serve(3)).rejects.toThrow("mkdir");
  rmSync(join(root, "program", "before"));
  writeFileSync(inData("later.txt"), "mine");
  await serve(5);
  const kept = ["earlier.txt", "later.txt"].map((name) => existsSync(join(root, "program", "before", name)));
  expect([kept, notices]).toEqual([[true, true], [expect.stringContaining("The changed files are in")]]);
});
