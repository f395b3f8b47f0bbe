/** The program of a host that gains and loses its pool. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  appendFileSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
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
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import type { PoolFiles } from "../../../host/app/files/pool-files.ts";
import type { StoredContent } from "../../../host/app/files.ts";
import type { Consistency, Written } from "../../../host/commit/pool-access.ts";
import { hasProgramOn } from "../../../host/program/process/program-process.ts";
import { ProgramRunner, type ProgramRunnerOptions } from "../../../host/program/program-runner.ts";
import { programStarts } from "../../../host/program/tables/program-starts.ts";
import { programParts } from "../../../host/program/tables/program-parts.ts";
import { programTables, programTimes } from "../../../host/program/tables/program-tables.ts";
import { storePlace } from "../../../host/program/tables/stored-answers.ts";
import { replacedBlocks } from "../../../host/program/tables/replaced-blocks.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { Write } from "../../../host/store/store.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { NodeId, Sha256 } from "../../../shared/ids.ts";
import { sha256 } from "../../../shared/hash.ts";
import { alarmsOf } from "../../../shared/wire/stranded.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { quickClock } from "../../quick-clock.ts";
import { programRank } from "../../../shared/wire/program-report.ts";
import { until } from "../../until.ts";
import { FakePoolAccess, fenceOf } from "../app/http/fake-pool-access.ts";
import { findAnswer } from "../../../host/program/tables/stored-answers.ts";
import { NO_LARGE_FILES } from "./no-large-files.ts";

/** Keeps its database open, as most servers do. */
const COUNTER = `const db = new (require("node:sqlite").DatabaseSync)(process.env.DATA + "/app.db", { timeout: 5000 });
  db.exec("create table if not exists t (a)");
  require("node:http").createServer((request, response) => {
    if (request.method === "POST") db.exec("insert into t values (1)");
    response.end(String(db.prepare("select count(*) as n from t").get().n));
  }).listen(process.env.PORT)`;
/** Opens its database anew for each request. */
const OPENER = `require("node:http").createServer((request, response) => {
    const db = new (require("node:sqlite").DatabaseSync)(process.env.DATA + "/app.db", { timeout: 5000 });
    db.exec("create table if not exists t (a)");
    if (request.method === "POST") db.exec("insert into t values (1)");
    const { n } = db.prepare("select count(*) as n from t").get();
    db.close();
    response.end(String(n));
  }).listen(process.env.PORT)`;
/** Each `POST` adds a row, copies the database to a fixed name, and answers with the rows that the file of the copy has. */
const copier = (name: string, copies: string): string => `const { DatabaseSync, backup } = require("node:sqlite");
  const fs = require("node:fs");
  const [own, copy, sent] = ["app.db", "${name}", "../sent.db"].map((file) => process.env.DATA + "/" + file);
  const db = new DatabaseSync(own, { timeout: 5000 });
  db.exec("create table if not exists t (a)");
  require("node:http").createServer(async (request, response) => {
    if (request.method === "POST") {
      db.exec("insert into t values (1)");
      ${copies};
    }
    if (!fs.existsSync(copy)) return response.end();
    fs.copyFileSync(copy, sent);
    const download = new DatabaseSync(sent);
    response.end(String(download.prepare("select count(*) as n from t").get().n));
    download.close();
  }).listen(process.env.PORT)`;
const OVERWRITES = `await backup(db, sent); fs.copyFileSync(sent, copy)`;
const PROGRAM = `require("node:fs").writeFileSync(process.env.DATA + "/started", String(process.pid));
  require("node:http").createServer((_, response) => response.end("here")).listen(process.env.PORT)`;

/** Each `POST` changes 9 MB. */
const REWRITER = `const db = new (require("node:sqlite").DatabaseSync)(process.env.DATA + "/app.db", { timeout: 5000 });
  db.exec("create table if not exists t (a); insert into t values (randomblob(9000000))");
  require("node:http").createServer((request, response) => {
    if (request.method === "POST") db.exec("update t set a = randomblob(9000000)");
    response.end("done");
  }).listen(process.env.PORT)`;

/** Its state is a database in memory, and its role what the test says. */
class Access extends FakePoolAccess {
  override serving = false;
  readonly #db: Db;
  vaultError: HotspareError | null = null;
  diskError: Error | null = null;
  /** Then nobody can say whether this state is the newest. */
  isVaultGone = false;

  constructor(db: DatabaseSync) {
    super();
    this.#db = db as unknown as Db;
  }

  override async read<T>({ type }: Consistency, run: (db: Db) => T): Promise<T> {
    if (this.diskError !== null) throw this.diskError;
    if (this.isVaultGone && type === "linearizable")
      throw new HotspareError("HS_VAULT_MISSING", { directory: "/vault" });
    return run(this.#db);
  }

  override async write({ run }: Write): Promise<Written> {
    if (this.vaultError !== null) throw this.vaultError;
    return {
      value: JSON.stringify(run(this.#db, { logTimeMs: 0 } as never) ?? null),
      lsn: 1 as never,
      replayed: false,
    };
  }

  become(role: "primary" | "standby"): void {
    this.serving = role === "primary";
    this.tell(role);
  }
}

let root: string;
let memory: DatabaseSync;
let access: Access;
let onAnswer: () => void;
/** What the host has said about changes of the folder. */
let notices: string[];
let runner: ProgramRunner;

function start(
  program: string,
  clock = systemClock,
  parkMs = 600_000,
  files: ProgramRunnerOptions["files"] = NO_LARGE_FILES,
): ProgramRunner {
  return startWith(program, { clock, parkMs, files });
}

function startWith(program: string, more: Partial<ProgramRunnerOptions>): ProgramRunner {
  const info = (_: unknown, text?: string): void => {
    if (text === "the program answers") onAnswer();
  };
  const warn = (fields: unknown, text?: string): void => {
    if (/from outside|another folder/.test(text ?? "")) notices.push((fields as { readonly reason: string }).reason);
  };
  return new ProgramRunner({
    access,
    files: NO_LARGE_FILES,
    host: "host-a" as NodeId,
    command: `exec '${process.execPath}' -e '${program}'`,
    data: join(root, "data"),
    folder: join(root, "program"),
    file: join(root, "hotspare.yaml"),
    name: `test-${process.pid}`,
    env: {},
    unsetEnv: [],
    start: "takeover",
    parkMs: 600_000,
    isAlone: async () => true,
    otherFolders: () => [],
    clock: systemClock,
    log: { info, warn, error: () => undefined },
    ...more,
  });
}

/** Asks the program as a client does: its answer waits for the record. */
async function ask(method: string): Promise<string> {
  const program = await runner.running;
  await program?.ready();
  const response = await fetch(`http://127.0.0.1:${program?.port}`, { method });
  const text = await response.text();
  await program?.scan();
  await program?.gate.flushed();
  return text;
}

async function serveAgain(): Promise<void> {
  access.become("standby");
  await until(async () => !(await hasProgramOn(join(root, "data"))));
  access.become("primary");
  await until(() => runner.isRunning);
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), "hs-runner-")));
  mkdirSync(join(root, "data"));
  memory = new DatabaseSync(":memory:");
  for (const { sql } of [programTables, programTimes, programStarts, replacedBlocks, programParts]) memory.exec(sql);
  access = new Access(memory);
  onAnswer = () => undefined;
  notices = [];
});
afterEach(async () => {
  await runner.stop();
  memory.close();
  rmSync(root, { recursive: true });
});

test("a host that loses its pool just when the program answers runs it again at its next takeover", async () => {
  runner = start(PROGRAM);
  const lost = new Promise<void>((resolve) => {
    onAnswer = () => {
      access.become("standby");
      resolve();
    };
  });
  access.become("primary");
  await lost;
  onAnswer = () => undefined;
  // Each look takes some turns, in which the host notices the end of its program.
  for (let looks = 0; looks < 10;) looks += (await hasProgramOn(join(root, "data"))) ? 0 : 1;
  expect(runner.running).toBeNull();
  access.become("primary");
  expect((await runner.running)?.port).toBeGreaterThan(0);
});

test("a host that loses the vault does not blame the program, and offers the pool to another host", async () => {
  runner = start(PROGRAM);
  const causes: string[] = [];
  runner.giveUp = async (cause) => causes.push(cause) === 0;
  access.vaultError = new HotspareError("HS_VAULT_MISSING", { directory: "/vault" });
  access.become("primary");
  await until(() => causes.length > 0);
  expect(causes).toEqual(["it cannot use the vault: Cannot write to the vault in /vault: it is not mounted"]);
  expect([runner.program?.state, runner.problem]).toEqual(["starts", null]);
  access.vaultError = null;
  await until(() => runner.isRunning);
});

test.runIf(process.platform === "linux")(
  "a server that listened on another port answers as soon as its code is repaired, without a new start of the host",
  async () => {
    const port = `require("node:fs").existsSync(process.env.DATA + "/repaired") ? process.env.PORT : 0`;
    runner = start(
      `require("node:http").createServer((_, response) => response.end("here")).listen(${port})`,
      quickClock,
    );
    access.become("primary");
    await until(() => runner.problem?.includes("not on $PORT") === true);
    writeFileSync(join(root, "data", "repaired"), "");
    await until(() => runner.isRunning);
    expect(runner.problem).toBeNull();
  },
);

test.runIf(process.platform === "linux")(
  "a database that is deleted while the server uses it is restored",
  async () => {
    runner = start(COUNTER);
    access.become("primary");
    expect([await ask("POST"), await ask("POST")]).toEqual(["1", "2"]);
    for (const end of ["", "-wal", "-shm"]) rmSync(join(root, "data", `app.db${end}`), { force: true });
    await expect(ask("POST")).rejects.toThrow();
    await until(() => existsSync(join(root, "data", "app.db")) && runner.isRunning);
    expect(Number(await ask("GET"))).toBeGreaterThanOrEqual(2);
  },
);

test("a folder that somebody deletes while the server uses it comes back, and the host says what is missing", async () => {
  const uploads = ["one", "two", "three", "four"].map((name) => join(root, "data", name));
  for (const file of uploads) writeFileSync(file, "a picture");
  runner = start(COUNTER);
  access.become("primary");
  expect(await ask("POST")).toBe("1");
  // A slow `rm -rf` begins like a program that deletes a file.
  rmSync(uploads[0] ?? "");
  expect(await ask("POST")).toBe("2");
  rmSync(join(root, "data"), { recursive: true });
  await until(() => runner.program?.notice !== undefined && runner.isRunning);
  expect(await ask("GET")).toBe("2");
  expect(uploads.map((file) => existsSync(file))).toEqual([false, true, true, true]);
  expect(runner.program?.notice).toMatch(
    /deleted \S+data while .* 1 file is gone .* `hotspare restore --pool main --lsn \d+/,
  );
});

test("a host whose vault is deleted together with the server's folder puts back what it has, and claims nothing else", async () => {
  runner = start(COUNTER);
  access.become("primary");
  expect([await ask("POST"), await ask("POST")]).toEqual(["1", "2"]);
  access.isVaultGone = true;
  rmSync(join(root, "data"), { recursive: true });
  await until(() => notices.length > 0);
  expect(notices).toEqual([
    expect.stringMatching(/The vault is gone, too.*has put 1 file back into \S+data, as far as it had them/),
  ]);
  const back = new DatabaseSync(join(root, "data", "app.db"));
  expect(back.prepare("select count(*) as n from t").get()).toEqual({ n: 2 });
  back.close();
});

test.runIf(process.platform === "linux").each([
  ["keeps its database open", COUNTER],
  ["opens its database for each request", OPENER],
])("a server that %s continues with another one that somebody moves over it", async (_, server) => {
  const other = join(root, "other.db");
  const moved = new DatabaseSync(other);
  moved.exec("create table t (a); insert into t values (1), (2), (3), (4), (5)");
  moved.close();
  runner = start(server);
  access.become("primary");
  expect(await ask("POST")).toBe("1");
  renameSync(other, join(root, "data", "app.db"));
  // The server does not get it before it has the new file.
  await expect(ask("POST")).rejects.toThrow();
  await until(() => runner.isRunning);
  expect([await ask("GET"), await ask("POST")]).toEqual(["5", "6"]);
  expect(runner.program?.notice).toMatch(
    /continues with app\.db .* `hotspare restore --pool main --lsn \d+ --to before`/,
  );
});

test.runIf(process.platform === "linux")(
  "a server does not count as failed because somebody moves another database over its own again and again",
  async () => {
    runner = start(COUNTER);
    const offers: string[] = [];
    runner.giveUp = async (cause) => offers.push(cause) === 0;
    access.become("primary");
    expect(await ask("POST")).toBe("1");
    for (let rows = 5; rows < 9; rows += 1) {
      const other = join(root, "other.db");
      makeBackup(other, rows);
      renameSync(other, join(root, "data", "app.db"));
      await until(async () => (await ask("GET").catch(() => "")) === String(rows));
    }
    expect(offers).toEqual([]);
  },
);

test.runIf(process.platform === "linux").each([
  ["does not run again if its server commits nothing through SQLite", PROGRAM, "unanswered"],
  ["runs again if its server uses SQLite", COUNTER, null],
])("a request during which its database is replaced %s", async (_, server, known) => {
  const [own, saved] = [join(root, "data", "app.db"), join(root, "saved.db")];
  makeBackup(own, 1);
  makeBackup(saved, 2);
  runner = start(server);
  access.become("primary");
  await ask("POST");
  const program = (await runner.running)!;
  (await program.gate.admit("saves")).isSent = true;
  renameSync(saved, own);
  await expect(program.scan()).rejects.toThrow();
  await until(() => notices.length > 0);
  expect(findAnswer(memory as unknown as Db, "saves")).toBe(known);
  expect(notices[0]?.includes("sql.js")).toBe(known !== null);
});

/** Makes a database with so many rows that no program has open. */
function makeBackup(file: string, rows: number): void {
  const backup = new DatabaseSync(file);
  backup.exec("create table t (a)");
  for (let count = 0; count < rows; count += 1) backup.exec("insert into t values (1)");
  backup.close();
}

test.each([
  ["keeps its database open", COUNTER],
  ["opens its database for each request", OPENER],
])("a server that %s continues with a backup that somebody moves over it from its own folder", async (_, server) => {
  const [file, backup] = [join(root, "data", "app.db"), join(root, "data", "monday.db")];
  makeBackup(join(root, "old.db"), 5);
  runner = start(server);
  access.become("primary");
  expect(await ask("POST")).toBe("1");
  copyFileSync(join(root, "old.db"), backup);
  // The host has opened it by then, as any database in the folder.
  expect(await ask("POST")).toBe("2");
  expect(existsSync(`${backup}-wal`)).toBe(true);
  renameSync(backup, file);
  await expect(ask("POST")).rejects.toThrow();
  await until(() => runner.isRunning);
  expect([await ask("GET"), await ask("POST")]).toEqual(["5", "6"]);
  expect(existsSync(backup)).toBe(false);
  expect(runner.program?.notice).toMatch(/continues with app\.db /);
});

test.runIf(process.platform === "linux")(
  "a server whose database somebody renames goes on with it, and the renamed file stays, too",
  async () => {
    const [file, renamed] = [join(root, "data", "app.db"), join(root, "data", "old.db")];
    runner = start(COUNTER);
    access.become("primary");
    expect([await ask("POST"), await ask("POST")]).toEqual(["1", "2"]);
    renameSync(file, renamed);
    await until(() => runner.program?.notice !== undefined && runner.isRunning);
    expect(runner.program?.notice).toMatch(/somebody has renamed \S+app\.db to old\.db while the program used it/);
    expect([await ask("GET"), await ask("POST")]).toEqual(["2", "3"]);
    const kept = new DatabaseSync(renamed, { readOnly: true });
    expect(kept.prepare("select count(*) as n from t").get()).toEqual({ n: 2 });
    kept.close();
  },
);

test("a server whose database somebody exchanges for a backup beside it continues with the backup, and both are whole", async () => {
  const [file, backup, old] = ["app.db", "backup.db", "old.db"].map((name) => join(root, "data", name)) as [
    string,
    string,
    string,
  ];
  makeBackup(join(root, "five.db"), 5);
  runner = start(COUNTER);
  access.become("primary");
  expect([await ask("POST"), await ask("POST")]).toEqual(["1", "2"]);
  copyFileSync(join(root, "five.db"), backup);
  expect(await ask("POST")).toBe("3");
  renameSync(file, old);
  renameSync(backup, file);
  await until(() => runner.program?.notice !== undefined && runner.isRunning);
  expect(await ask("GET")).toBe("5");
  const kept = new DatabaseSync(old, { readOnly: true });
  expect(kept.prepare("select count(*) as n from t").get()).toEqual({ n: 3 });
  kept.close();
});

test("a backup that arrives in the folder in parts stops no server, and is whole at the end", async () => {
  const backup = join(root, "data", "backup.db");
  makeBackup(join(root, "old.db"), 5);
  const bytes = readFileSync(join(root, "old.db"));
  runner = start(COUNTER);
  access.become("primary");
  expect(await ask("POST")).toBe("1");
  const program = await runner.running;
  writeFileSync(backup, bytes.subarray(0, 4096));
  expect(await ask("POST")).toBe("2");
  appendFileSync(backup, bytes.subarray(4096));
  expect(await ask("POST")).toBe("3");
  expect(await runner.running).toBe(program);
  const whole = new DatabaseSync(backup, { readOnly: true });
  expect(whole.prepare("select count(*) as n from t").get()).toEqual({ n: 5 });
  whole.close();
});

test("a backup that somebody copies over a database in use takes no acknowledged write", async () => {
  const [file, backup] = [join(root, "data", "app.db"), join(root, "backup.db")];
  runner = start(COUNTER.replace("insert into t values (1)", "insert into t values (randomblob(3000))"));
  access.become("primary");
  for (let count = 1; count <= 20; count += 1) expect(await ask("POST")).toBe(String(count));
  await until(() => statSync(file).size > 60_000);
  copyFileSync(file, backup);
  for (let count = 21; count <= 40; count += 1) expect(await ask("POST")).toBe(String(count));
  copyFileSync(backup, file);
  await expect(ask("POST")).rejects.toThrow();
  await until(() => runner.program?.notice !== undefined && runner.isRunning);
  expect([await ask("GET"), await ask("POST")]).toEqual(["40", "41"]);
  const notice = /somebody has written to \S+app\.db .* with every acknowledged write/;
  expect(runner.program?.notice).toMatch(notice);

  // The next host says so, too.
  await until(() => memory.prepare("select 1 from program_answers where key = 'notice'").get() !== undefined);
  await runner.stop();
  access = new Access(memory);
  access.fence = fenceOf(9);
  runner = start(COUNTER);
  access.become("primary");
  expect(await ask("GET")).toBe("41");
  await until(() => runner.program?.notice !== undefined);
  expect(runner.program?.notice).toMatch(notice);
});

test.each([
  ["the pool takes what a person has changed while no host served it", 1, "4"],
  ["a host ignores what another one has left in the folder, and starts with the data of the pool", 2, "2"],
])("%s", async (_, takeovers, expected) => {
  runner = start(COUNTER);
  access.become("primary");
  expect([await ask("POST"), await ask("POST")]).toEqual(["1", "2"]);
  await runner.stop();
  const byHand = new DatabaseSync(join(root, "data", "app.db"));
  byHand.exec("insert into t values (1), (1)");
  byHand.close();
  const { fence } = access;
  access = new Access(memory);
  access.fence = fenceOf((fence?.epoch ?? 0) + takeovers);
  runner = start(COUNTER);
  access.become("primary");
  expect(await ask("GET")).toBe(expected);
});

test("a backup that somebody copies into the folder after a kill is kept, and the host says where", async () => {
  runner = start(COUNTER);
  access.become("primary");
  expect([await ask("POST"), await ask("POST")]).toEqual(["1", "2"]);
  // What a host leaves that is killed now.
  const [data, note] = [join(root, "data"), join(root, "program", "left")];
  cpSync(data, join(root, "killed"), { recursive: true });
  const used = readFileSync(note);
  await runner.stop();
  rmSync(data, { recursive: true });
  renameSync(join(root, "killed"), data);
  for (const end of ["-wal", "-shm"]) rmSync(join(data, `app.db${end}`), { force: true });
  const backup = new DatabaseSync(join(root, "backup.db"));
  backup.exec("create table t (a); insert into t values (1), (1), (1), (1), (1)");
  backup.close();
  copyFileSync(join(root, "backup.db"), join(data, "app.db"));
  writeFileSync(note, used);
  for (const one of [note, `${note}-ended`]) utimesSync(one, 0, 0);
  utimesSync(join(data, "app.db"), 0, 0);
  const { fence } = access;
  access = new Access(memory);
  access.fence = fenceOf((fence?.epoch ?? 0) + 1);
  runner = start(COUNTER);
  access.become("primary");
  expect(await ask("GET")).toBe("2");
  const { notice = "" } = runner.program ?? {};
  const [, file, kept] = /`sqlite3 (\S+) "\.restore (\S+)"`/.exec(notice) ?? [];
  expect([file, kept]).toEqual([join(data, "app.db"), join(root, "program", "before", "app.db")]);
  const found = new DatabaseSync(kept ?? "");
  expect(found.prepare("select count(*) as n from t").get()).toEqual({ n: 5 });
  found.close();
});

test.each([
  ["requests wait for a server whose code is repaired in time", 600_000, "here"],
  ["requests fail when a server has failed for longer than they wait", 0, "HS_APP_INVALID"],
])("%s", async (_, parkMs, expected) => {
  const check = `if (!require("node:fs").existsSync(process.env.DATA + "/repaired")) process.exit(1);`;
  runner = start(`${check} ${PROGRAM}`, quickClock, parkMs);
  let attempts = 0;
  runner.giveUp = async (_cause, to) => {
    attempts += to === "all" ? 1 : 0;
    return false;
  };
  access.become("primary");
  const answer = runner.running?.then(
    async (program) => (await fetch(`http://127.0.0.1:${program.port}`)).text(),
    (error: HotspareError) => error.code,
  );
  await until(() => attempts === 2);
  writeFileSync(join(root, "data", "repaired"), "");
  expect(await answer).toBe(expected);
});

const BROKEN = `if (!require("node:fs").existsSync(process.env.DATA + "/../repaired")) process.exit(1); ${PROGRAM}`;

test("a host whose disk is full offers the pool at once, without trying again", async () => {
  runner = start(PROGRAM, quickClock);
  const offers: string[] = [];
  runner.giveUp = async (cause, to) => offers.push(`${cause}, to ${to}`) > 0;
  access.diskError = Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  access.become("primary");
  await until(() => offers.length > 0);
  expect(offers[0]).toBe("its disk is full or broken, to unfailed");
});

test("requests wait for a server that fails, as long as another host can still try", async () => {
  runner = start(BROKEN, quickClock, 0);
  let offers = 0;
  runner.giveUp = async () => (offers += 1) > 0;
  access.become("primary");
  const answer = runner.running?.then(
    () => "it answers",
    (error: HotspareError) => error.code,
  );
  await until(() => offers === 4);
  writeFileSync(join(root, "repaired"), "");
  expect(await answer).toBe("it answers");
});

test("a standby says that the server failed there again and again, until it has worked", async () => {
  runner = start(BROKEN, quickClock);
  const offers: string[] = [];
  runner.giveUp = async (_, to) => offers.push(to) === 0;
  access.become("primary");
  await until(() => offers.length > 0);
  expect(offers).toEqual(["all"]);
  access.become("standby");
  const failed = { times: expect.any(Number), reason: expect.stringContaining("exit code 1") };
  expect(runner.program).toMatchObject({ state: "fails", failed });

  // What failed before is not the present state. But nobody waits for three more failures.
  access.become("primary");
  expect([runner.problem, runner.program]).toMatchObject([null, { state: "starts", failed }]);
  await until(() => offers.length > 1);
  expect(offers[1]).toBe("unfailed");

  writeFileSync(join(root, "repaired"), "");
  await until(() => runner.isRunning);
  access.become("standby");
  expect(runner.program).toBeNull();
});

test("a file that grows during an upload does not go into the vault at each look, but before an answer", async () => {
  let [stored, looks, nowMs] = [0, 0, 0];
  const after = (delayMs: number, run: () => void): (() => void) => {
    looks += delayMs === 50 ? 1 : 0;
    return systemClock.after(delayMs / 10, run);
  };
  const store: PoolFiles["store"] = async (content) => {
    const pieces: Uint8Array[] = [];
    for await (const piece of content) pieces.push(piece);
    stored += 1;
    return { sha256: sha256(Buffer.concat(pieces)), bytes: Buffer.concat(pieces).length };
  };
  const files = { ...NO_LARGE_FILES, store, refer: (_: unknown, content: StoredContent) => content.sha256 as Sha256 };
  runner = start(PROGRAM, { ...systemClock, monotonicMs: () => nowMs, after }, 600_000, files);
  access.become("primary");
  const program = await runner.running;
  await program?.gate.flushed();
  await program?.gate.admit("upload");
  const grow = (): void => appendFileSync(join(root, "data", "upload"), randomBytes(6 * 1024 * 1024));
  grow();
  await until(() => stored === 1);
  grow();
  const seen = looks;
  await until(() => looks > seen + 20);
  expect(stored).toBe(1);
  await program?.scan();
  await program?.gate.flushed();
  expect(stored).toBe(2);
  grow();
  nowMs += 5000;
  await until(() => stored > 2);
});

test("an answer waits for its record, but not for the deletion of replaced data", async () => {
  runner = start(REWRITER);
  access.become("primary");
  const program = await runner.running;
  await program?.gate.flushed();
  await fetch(`http://127.0.0.1:${program?.port}`, { method: "POST" });
  await program?.scan();
  await program?.gate.flushed();
  const count = (what: string): unknown => memory.prepare(`select count(*) as n from ${what}`).get()?.["n"];
  expect(count("program_replaced")).toBe(1);
  await until(() => count("program_replaced") === 0);
  expect(count("program_blocks")).toBe(count("(select distinct path, number from program_blocks)"));
});

test("a standby whose disk cannot keep the data of the program does not take over until it has room", async () => {
  runner = start(PROGRAM, quickClock);
  access.diskError = Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  access.tell("change");
  await until(() => runner.obstacle?.includes("no space left on device") === true);
  access.diskError = null;
  await until(() => runner.obstacle === null);
});

test("the pool does not take a change of a folder that is old because the program ran in another one", async () => {
  const serve = async (epoch: number, count: string): Promise<void> => {
    access.fence = fenceOf(epoch);
    access.become("primary");
    expect(await ask("POST")).toBe(count);
    access.become("standby");
    await runner.stop();
    // Each start of the cluster is another process.
    access = new Access(memory);
  };
  runner = start(COUNTER);
  await serve(1, "1");
  storePlace(memory as unknown as Db, { epoch: 3, fixedPlace: null });
  runner = startWith(COUNTER, { start: "early", isAlone: async () => false });
  await until(() => runner.program?.state === "answers");
  await serve(2, "2");
  expect(notices.join()).toContain("is old, and the pool ignores changes there");
  const old = new DatabaseSync(join(root, "data", "app.db"));
  expect(old.prepare("select count(*) as n from t").get()).toEqual({ n: 1 });
  old.exec("alter table t add b");
  old.exec("alter table t drop b");
  old.close();
  runner = start(COUNTER);
  await serve(3, "3");
});

describe("a person changes the folder while its host is stopped", () => {
  const ownFence = (epoch: number) => ({ ...fenceOf(epoch), owner: "host-a" as NodeId });
  const changedMs = (...path: readonly string[]): number => statSync(join(root, ...path)).ctimeMs;
  async function insert(): Promise<void> {
    // People need longer than the clock of a file system, and than the last write of a program.
    await until(() => (writeFileSync(join(root, "now"), "x"), changedMs("now") > changedMs("program", "left") + 100));
    const byHand = new DatabaseSync(join(root, "data", "app.db"));
    byHand.exec("insert into t values (7)");
    byHand.close();
  }
  async function stop(): Promise<void> {
    await runner.stop();
    access = new Access(memory);
  }
  beforeEach(async () => {
    access.fence = ownFence(1);
    runner = start(COUNTER);
    access.become("primary");
    await ask("POST");
    await stop();
  });

  test("the pool takes the change from its last primary, also with start: early", async () => {
    await insert();
    access.fence = ownFence(1);
    const read = vi.spyOn(access, "read");
    runner = startWith(COUNTER, { start: "early" });
    // By its second look it would have begun to copy.
    await until(() => read.mock.calls.length > 1);
    access.fence = ownFence(2);
    access.become("primary");
    expect(await ask("GET")).toBe("2");
  });

  test("the pool keeps the change although the next start of the program fails", async () => {
    await insert();
    writeFileSync(join(root, "data", "new.txt"), "mine");
    symlinkSync(root, join(root, "data", "link"));
    access.fence = ownFence(2);
    runner = start("throw new Error(1)");
    access.become("primary");
    await until(() => runner.problem !== null);
    await stop();
    expect(notices).toEqual([expect.stringContaining("as somebody has left it")]);
    rmSync(join(root, "data"), { recursive: true });
    access.fence = ownFence(4);
    runner = start(COUNTER);
    access.become("primary");
    expect(await ask("GET")).toBe("2");
    expect(readFileSync(join(root, "data", "new.txt"), "utf8")).toBe("mine");
    await until(() => runner.program?.notice !== undefined);
    expect(runner.program?.notice).toMatch(/^at 2\d{3}-\S+Z: the pool continues with /);
  });

  test("a standby that starts its program early keeps the changed files, and says where", async () => {
    runner = startWith(COUNTER, { start: "early" });
    await until(() => runner.program?.state === "answers");
    await stop();
    runner = startWith(COUNTER, { start: "early" });
    await until(() => runner.program?.state === "answers");
    expect(notices).toEqual([]);
    await stop();
    await insert();
    runner = startWith(COUNTER, { start: "early" });
    await until(() => runner.program?.notice !== undefined);
    const [, kept = ""] = /The changed files are in (\S+)\. .* let host-a serve/.exec(notices.join()) ?? [];
    expect(existsSync(join(kept, "app.db"))).toBe(true);
  });

  test("a standby says that the change does not count, because another host has served", async () => {
    await insert();
    runner = start(COUNTER);
    access.tell("change");
    await until(() => runner.program?.notice !== undefined);
    const entry = { pool: "main", serving: false, alarm: null, program: runner.program ?? undefined };
    expect(alarmsOf([entry])).toEqual([expect.stringMatching(/on the machine of host-a, but another host has served/)]);
  });
});

test("a host that stops leaves no write-ahead log, also if the program is a grandchild that takes long to die", async () => {
  const large = `globalThis.kept = Buffer.alloc(400_000_000, 1); ${COUNTER}`;
  runner = startWith("", { command: `'${process.execPath}' -e '${large}' >/dev/null 2>&1; true` });
  access.become("primary");
  await ask("POST");
  await runner.stop();
  expect(existsSync(join(root, "data", "app.db-wal"))).toBe(false);
});

describe.runIf(process.platform === "linux")("a copy that the server makes of its database", () => {
  test.each([
    ["with the backup of SQLite", "await backup(db, copy)"],
    ["by writing over the last one", OVERWRITES],
  ])("%s is whole each time, also in the pool", async (_, copies) => {
    runner = start(copier("export.db", copies));
    access.become("primary");
    expect([await ask("POST"), await ask("POST"), await ask("POST")]).toEqual(["1", "2", "3"]);
    await serveAgain();
    expect([await ask("GET"), await ask("POST"), await ask("POST")]).toEqual(["3", "4", "5"]);
    expect(notices).toEqual([]);
  });

  test.each([
    ["and closes it", "used.close()"],
    ["and keeps it open", "globalThis.used = used"],
  ])("is in the pool before the answer if a GET writes to it %s", async (_, then) => {
    const writes = `if (request.url === "/count") {
      const used = new DatabaseSync(copy);
      used.exec("insert into t values (2)");
      ${then};
      return response.end();
    }
    if (request.method === "POST")`;
    runner = start(copier("copy.db", "await backup(db, copy)").replace('if (request.method === "POST")', writes));
    access.become("primary");
    await ask("POST");
    const program = await runner.running;
    await fetch(`http://127.0.0.1:${program?.port}/count`);
    await program?.scanTouched();
    await program?.gate.flushed();
    await serveAgain();
    expect(await ask("GET")).toBe("2");
  });

  test("is named if it changes as often as a database in use", async () => {
    runner = start(copier("copy.db", OVERWRITES));
    access.become("primary");
    for (let count = 0; count < 5; count += 1) await ask("POST");
    expect(runner.program?.notice).toContain("copy.db counts as a copy because of its path");
  });

  test("has its commits in the pool if the server begins to use it as a database", async () => {
    const uses = `if (fs.existsSync(copy)) (globalThis.used ??= new DatabaseSync(copy)).exec("insert into t values (2)");
      else await backup(db, copy)`;
    runner = start(copier("copy.db", uses));
    access.become("primary");
    for (let count = 0; count < 3; count += 1) await ask("POST");
    await serveAgain();
    expect(await ask("GET")).toBe("3");
  });

  test("is never acknowledged if the host takes it for a database in use, and the notice names the cure", async () => {
    runner = start(copier("plain.db", OVERWRITES));
    access.become("primary");
    expect(await ask("POST")).toBe("1");
    for (let count = 0; count < 3; count += 1) {
      await expect(ask("POST")).rejects.toThrow();
      await until(() => notices.length > count && runner.isRunning);
    }
    expect(notices[0]).toContain("backup");
  });
});

test.runIf(process.platform === "linux")(
  "the file of a database that the server has closed has each acknowledged row",
  async () => {
    runner = start(OPENER);
    access.become("primary");
    for (const count of [1, 2, 3]) {
      await ask("POST");
      // Another process, because closing the file here would release the locks of the host.
      execFileSync("cp", [join(root, "data", "app.db"), join(root, "sent.db")]);
      const sent = new DatabaseSync(join(root, "sent.db"));
      expect(sent.prepare("select count(*) as n from t").get()).toEqual({ n: count });
      sent.close();
    }
  },
);

describe("a file that is only the beginning of a database", () => {
  function upload(): string {
    makeBackup(join(root, "old.db"), 5);
    writeFileSync(join(root, "data", "photo"), readFileSync(join(root, "old.db")).subarray(0, 3000));
    return join(root, "data", "photo");
  }

  test("keeps no server from starting again, also beside a change by hand", async () => {
    runner = start(COUNTER);
    access.become("primary");
    await ask("POST");
    const file = upload();
    await ask("POST");
    await serveAgain();
    expect([await ask("GET"), statSync(file).size]).toEqual(["2", 3000]);
    await runner.stop();
    writeFileSync(join(root, "data", "by-hand.txt"), "new");
    const { fence } = access;
    access = new Access(memory);
    access.fence = fenceOf((fence?.epoch ?? 0) + 1);
    runner = start(COUNTER);
    access.become("primary");
    expect([await ask("GET"), existsSync(join(root, "data", "by-hand.txt"))]).toEqual(["2", true]);
  });

  test("is named at the first start", async () => {
    const file = upload();
    runner = start(COUNTER);
    access.become("primary");
    await until(() => runner.problem !== null);
    expect(runner.problem).toContain(`${file}: database disk image is malformed. Repair it, or move it out`);
  });
});

test("a link that leads out of the folder is named, because other hosts do not get what it leads to", async () => {
  for (const name of ["disk", "data/own"]) mkdirSync(join(root, name));
  symlinkSync("own", join(root, "data", "inner"));
  symlinkSync("../disk", join(root, "data", "uploads"));
  runner = start(COUNTER, quickClock);
  access.become("primary");
  await until(() => runner.program?.notice !== undefined);
  expect(runner.program?.notice).toContain(`${join(root, "data", "uploads")} is a link to ${join(root, "disk")}.`);
});

test.runIf(process.platform === "linux").each([
  ["file", (path: Buffer): void => writeFileSync(path, "precious")],
  ["folder", (path: Buffer): void => mkdirSync(path)],
])("a %s whose name is not UTF-8 is named, because the pool does not have it", async (_, make) => {
  const uploads = join(root, "data", "uploads");
  mkdirSync(uploads);
  writeFileSync(join(uploads, "A\uFFFD is UTF-8"), "kept");
  make(Buffer.concat([Buffer.from(uploads), Buffer.from("/März", "latin1")]));
  runner = start(COUNTER, quickClock);
  access.become("primary");
  await until(() => runner.program?.notice !== undefined);
  expect(runner.program?.notice).toContain(`the name of ${uploads}/M\uFFFDrz is not UTF-8`);
});

describe.runIf(process.platform === "linux")("a file that the server is still writing", () => {
  /** Each `POST` saves a longer text. `saves` gets the descriptor of the emptied file. */
  const saver = (saves: string): string => `const fs = require("node:fs");
    let text = "";
    const finish = (file) => { fs.writeSync(file, text); fs.closeSync(file); };
    require("node:http").createServer((request, response) => {
      const open = () => fs.openSync(process.env.DATA + "/db.json", "w");
      if (request.method === "POST") { text += "x"; if (text === "x") finish(open()); else { ${saves}; } }
      response.end(text);
    }).listen(process.env.PORT)`;
  /** The lengths of the file in all records. */
  const lengths = (): readonly unknown[] => [
    ...new Set(
      memory
        .prepare("select bytes from lengths")
        .all()
        .map((row) => row["bytes"]),
    ),
  ];
  beforeEach(() => {
    memory.exec("create table lengths (bytes)");
    for (const event of ["insert", "update"])
      memory.exec(
        `create trigger at_${event} after ${event} on program_files when new.path = 'db.json' begin insert into lengths values (new.bytes); end`,
      );
  });

  test("at its answer is finished in the record of that answer, and the log names the slip once", async () => {
    const warnings: string[] = [];
    const warn = (fields: unknown): void => void warnings.push((fields as { readonly reason: string }).reason);
    const log = { info: () => undefined, warn, error: () => undefined };
    runner = startWith(saver("setTimeout(finish, 300, open())"), { log });
    access.become("primary");
    await ask("POST");
    const program = await runner.running;
    for (const length of [2, 3]) {
      const writer = await program?.gate.admit(`request ${length}`);
      await fetch(`http://127.0.0.1:${program?.port}`, { method: "POST" });
      await program?.scan();
      await program?.gate.answer(writer as never, {
        status: 200,
        headers: {},
        body: Buffer.alloc(0),
        keepMs: 1,
        isStored: true,
      });
      expect(lengths().at(-1)).toBe(length);
    }
    expect(lengths()).toEqual([1, 2, 3]);
    expect(warnings).toEqual([
      expect.stringContaining(`still writing ${join(root, "data", "db.json")} when it answered`),
    ]);
  });

  test("from a timer never reaches the pool empty", async () => {
    runner = start(saver("setTimeout(() => setTimeout(finish, 300, open()), 100)"));
    access.become("primary");
    await ask("POST");
    await ask("POST");
    await until(() => lengths().includes(2));
    expect(lengths()).toEqual([1, 2]);
  });

  test("never reaches the pool empty while Linux does not show it as open yet", async () => {
    const opens = "fs.closeSync(open()); for (const end = Date.now() + 300; Date.now() < end; ); finish(open())";
    runner = start(saver(`setTimeout(() => { ${opens} }, 100)`));
    access.become("primary");
    await ask("POST");
    await ask("POST");
    await until(() => lengths().includes(2));
    expect(lengths()).toEqual([1, 2]);
  });

  test("is empty in the pool if the server leaves it so", async () => {
    runner = start(saver("fs.closeSync(open())"));
    access.become("primary");
    await ask("POST");
    await ask("POST");
    expect(lengths()).toEqual([1, 0]);
  });

  test("when it dies is as before at its next start, also if a wrapper outlives it", async () => {
    const server = saver("open(); setTimeout(() => process.exit(1), 300)");
    runner = startWith("", { command: `'${process.execPath}' -e '${server}'; sleep 600` });
    access.become("primary");
    await ask("POST");
    await expect(ask("POST")).rejects.toMatchObject({ code: "HS_NOT_APPLIED" });
    await until(() => runner.isRunning);
    expect([lengths(), readFileSync(join(root, "data", "db.json"), "utf8")]).toEqual([[1], "x"]);
  });

  test("and keeps open delays one answer, and no later one", async () => {
    let waits = 0;
    const clock = {
      ...systemClock,
      after: (ms: number, run: () => void) => {
        waits += Number(ms === 1);
        return systemClock.after(ms, run);
      },
    };
    runner = start(saver("fs.writeSync((globalThis.kept ??= open()), text, 0)"), clock);
    access.become("primary");
    await ask("POST");
    await ask("POST");
    expect(waits).toBeGreaterThan(0);
    waits = 0;
    await ask("POST");
    expect([lengths(), waits]).toEqual([[1, 2, 3], 0]);
  });
});

test("a standby says that the folder of its command is missing, until somebody has copied the program", () => {
  const code = join(root, "shop");
  runner = startWith(COUNTER, { command: `cd ${code} && node server.js` });
  expect(runner.problem).toContain(`finds no folder ${code}`);
  expect(programRank({ workerProblem: runner.problem ?? "" })).toBeGreaterThan(programRank({}));
  mkdirSync(code);
  expect(runner.problem).toBeNull();
});
