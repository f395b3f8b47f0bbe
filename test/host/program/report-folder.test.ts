/** Files that a person puts into the folder of a server, and that the pool cannot take. */
import {
  chownSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { DeletedFiles } from "../../../host/program/data/deleted-files.ts";
import { ProgramFolder } from "../../../host/program/data/program-folder.ts";
import { PublishedFolder } from "../../../host/program/data/published-folder.ts";
import { ProgramFailures } from "../../../host/program/process/program-failures.ts";
import { ProgramHealth } from "../../../host/program/process/program-health.ts";
import { reportFolder } from "../../../host/program/report-folder.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { silent } from "../app/http/fake-pool-access.ts";
import { NO_LARGE_FILES } from "./no-large-files.ts";

const USER = 1234;

/** Root may read everything. */
function asUser(run: (root: string) => void): void {
  const root = mkdtempSync(join(tmpdir(), "hs-denied-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  if (process.geteuid?.() !== 0) return run(root);
  chownSync(root, USER, USER);
  process.seteuid?.(USER);
  try {
    run(root);
  } finally {
    process.seteuid?.(0);
  }
}

test.each([
  [
    "a host keeps such a file and its neighbours through later starts, and says where",
    0o000,
    ["key.pem", "logo.png"],
    "nothing",
  ],
  ["a host keeps a file that it could not read a moment ago", 0o600, ["key.pem", "logo.png"], "key.pem"],
  ["a host keeps nothing if it may read all files", 0o600, null, "nothing"],
])("%s", (_, mode, expected, denied) =>
  asUser((root) => {
    const [data, own] = [join(root, "data"), join(root, "host")];
    mkdirSync(data);
    writeFileSync(join(data, "old.txt"), "published");
    const published = new PublishedFolder(own, { files: NO_LARGE_FILES, folders: [] });
    published.own(data);
    const folder = new ProgramFolder(data, true);
    writeFileSync(join(data, "logo.png"), "logo");
    writeFileSync(join(data, "key.pem"), "key", { mode });
    const notices: string[] = [];
    const health = {
      noticed: (text: string) => void notices.push(text),
      putsBack: () => undefined,
      alsoNoticed: () => undefined,
    };
    const deleted = new DeletedFiles(systemClock);
    reportFolder(folder, {
      access: { id: parsePoolId("main") },
      published,
      health,
      deleted,
      isLost: false,
      startMark: null,
      hasFailed: true,
      cause: `EACCES: permission denied, open '${join(data, denied)}'`,
      log: silentLog,
    });
    for (const text of ["first", "second"]) {
      writeFileSync(published.locate("old.txt"), text);
      published.moveTo(data);
    }
    const before = join(own, "before");
    expect(readdirSync(own).includes("before") ? readdirSync(before).toSorted() : null).toEqual(expected);
    expect(notices).toEqual(expected === null ? [] : [expect.stringMatching(`put key.pem into .* to ${before},`)]);
    expect(readFileSync(join(data, "old.txt"), "utf8")).toBe("second");
  }),
);

test("a host keeps what changes while the program fails to start, however often it fails", () =>
  asUser((root) => {
    const [data, own] = [join(root, "data"), join(root, "host")];
    const published = new PublishedFolder(own, { files: NO_LARGE_FILES, folders: [] });
    const notices: string[] = [];
    const health = {
      noticed: (text: string) => void notices.push(text),
      putsBack: () => undefined,
      alsoNoticed: () => undefined,
    };
    const news = { access: { id: parsePoolId("main") }, published, health, deleted: new DeletedFiles(systemClock) };
    const fail = (files: Readonly<Record<string, string>>): void => {
      for (const name of ["config.json", "other.txt"]) writeFileSync(published.locate(name), "of the pool");
      published.moveTo(data);
      const folder = new ProgramFolder(data, true);
      const startMark = folder.mark;
      for (const [name, text] of Object.entries(files)) writeFileSync(join(data, name), text);
      reportFolder(folder, { ...news, isLost: false, startMark, hasFailed: true, log: silentLog });
    };
    fail({});
    expect(notices).toEqual([]);
    fail({ "config.json": "corrected", "server.log": "first" });
    fail({ "server.log": "second" });
    fail({});
    const kept = join(own, "unsaved");
    const found = readdirSync(kept).map((name) => [name, readFileSync(join(kept, name), "utf8")]);
    expect(Object.fromEntries(found)).toEqual({ "config.json": "corrected", "server.log": "second" });
    expect(notices).toEqual([expect.stringContaining("2 files in"), expect.stringContaining(`only ${kept} keeps`)]);
  }));

test.each([
  ["a host says that it undoes a migration beside a program that fails to start", "alter table t add b", true, 1],
  ["a host says nothing of a failed program that has only read", "select * from t", true, 0],
  ["a host also says it if a stop of the cluster has ended that start", "alter table t add b", false, 1],
])("%s", (_, sql, hasFailed, count) =>
  asUser((root) => {
    const data = join(root, "data");
    mkdirSync(data);
    using db = new DatabaseSync(join(data, "shop.db"));
    db.exec("pragma journal_mode = wal; create table t (a)");
    const folder = new ProgramFolder(data, true);
    const startMark = folder.mark;
    db.exec(sql);
    const told: unknown[] = [];
    const tell = (text: unknown): void => void told.push(text);
    const published = new PublishedFolder(join(root, "host"), { files: NO_LARGE_FILES, folders: [] });
    const news = { access: { id: parsePoolId("main") }, published, deleted: new DeletedFiles(systemClock) };
    const listeners = { health: { noticed: tell, putsBack: tell, alsoNoticed: tell }, log: { warn: tell } };
    reportFolder(folder, { ...news, ...listeners, isLost: false, startMark, hasFailed });
    folder.close();
    expect(told).toEqual(
      Array.from({ length: count }, () => ({ reason: expect.stringContaining("stop the cluster") })),
    );
  }),
);

test.each([
  ["moved", renameSync],
  ["copied", copyFileSync],
])("a host keeps an upload that somebody has %s there together with a database, and says where", (_, bring) =>
  asUser((root) => {
    const [data, own, other] = [join(root, "data"), join(root, "host"), join(root, "other.db")];
    mkdirSync(data);
    writeFileSync(join(data, "old.jpg"), "published");
    using db = new DatabaseSync(join(data, "club.db"));
    db.exec("pragma journal_mode = wal; create table t (a)");
    new DatabaseSync(other).exec("create table u (a); create table v (a)");
    const folder = new ProgramFolder(data, true);
    bring(other, join(data, "club.db"));
    writeFileSync(join(data, "new.jpg"), "photo");
    expect(() => folder.scan()).toThrow("while the program used it");
    const health = new ProgramHealth({
      clock: systemClock,
      log: silent,
      failures: new ProgramFailures(systemClock),
    });
    const published = new PublishedFolder(own, { files: NO_LARGE_FILES, folders: [] });
    const news = { access: { id: parsePoolId("main") }, published, deleted: new DeletedFiles(systemClock), health };
    health.noticed("the pool continues with club.db");
    reportFolder(folder, { ...news, log: silentLog, isLost: false, startMark: null, hasFailed: false });
    folder.close();
    health.isBack();
    expect(readdirSync(join(own, "before"))).toEqual(["new.jpg"]);
    expect(health.notice?.text).toMatch(/club\.db.*The pool has not taken new\.jpg.*run `cp -a .*before\/\. /);
  }),
);

test("a host leaves the first data of a pool in place when an unreadable file joins it", () =>
  asUser((root) => {
    const data = join(root, "data");
    mkdirSync(data);
    writeFileSync(join(data, "upload.png"), "only here");
    const folder = new ProgramFolder(data, false);
    writeFileSync(join(data, "key.pem"), "key", { mode: 0o000 });
    const published = new PublishedFolder(join(root, "host"), { files: NO_LARGE_FILES, folders: [] });
    const health = { noticed: () => undefined, putsBack: () => undefined, alsoNoticed: () => undefined };
    const news = { access: { id: parsePoolId("main") }, published, health, deleted: new DeletedFiles(systemClock) };
    reportFolder(folder, { ...news, isLost: false, startMark: null, hasFailed: true, log: silentLog });
    expect(readdirSync(data)).toEqual(["upload.png"]);
  }));
