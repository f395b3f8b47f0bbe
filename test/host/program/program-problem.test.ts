/** Programs that cannot work, and what the host says about them. */
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ProgramProcess } from "../../../host/program/process/program-process.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { WriteAheadLog } from "../../../host/program/data/write-ahead-log.ts";
import {
  adviceToMove,
  databasesOpenIn,
  openTransactionOf,
  problemOfCommand,
  problemOfDatabase,
  problemOfLine,
  problemOfPort,
  usesDeleted,
} from "../../../host/program/process/program-problem.ts";

/** Does what a server does, in a child of the process that the host has started. */
const SERVER = `
  const db = new (require("node:sqlite").DatabaseSync)(process.argv[1]);
  db.exec("create table t (a)");
  const server = require("node:http").createServer().listen(0, () => console.log(server.address().port));
  process.stdin.on("end", () => process.exit()).resume();
`;

let folder: string;
let program: ChildProcess | null = null;
beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), "hs-problem-")));
});
afterEach(async () => {
  program?.stdin?.end();
  if (program?.stdout) await text(program.stdout);
  rmSync(folder, { recursive: true });
});

/** Returns its process and port, as soon as it listens. */
async function start(server = SERVER): Promise<{ readonly pid: number; readonly port: number }> {
  const command = `"$0" -e "$1" "$2"; exit`;
  program = spawn("sh", ["-c", command, process.execPath, server, join(folder, "app.db")]);
  const port = await new Promise((resolve) => program?.stdout?.once("data", resolve));
  return { pid: program.pid ?? 0, port: Number(port) };
}

test.runIf(process.platform === "linux").each([
  ["begin; insert into t values (1)", true],
  ["begin; insert into t values (1); commit", false],
  ["begin; select * from t", false],
])("a program that has run `%s` has an open transaction: %s", async (sql, isOpen) => {
  const { pid } = await start(
    SERVER.replace("create table t (a)", `pragma journal_mode = wal; create table t (a); ${sql}`),
  );
  expect(openTransactionOf(pid)).toBe(isOpen ? join(folder, "app.db") : null);
});

test.runIf(process.platform === "linux").each([
  ["127.0.0.1", null],
  ["0.0.0.0", null],
  ["127.0.0.2", expect.stringContaining("not at 127.0.0.1")],
])("a program that listens at %s is told if its host cannot reach it", async (address, problem) => {
  const started = await start(SERVER.replace("listen(0,", `listen(0, "${address}",`));
  expect(problemOfPort({ ...started, isForeign: false })).toEqual(problem);
});

test.runIf(process.platform === "linux")(
  "the problem of a program that listens on another port, or keeps its data elsewhere, is named",
  async () => {
    const { pid, port } = await start();
    expect(problemOfPort({ pid, port, isForeign: false })).toBeNull();
    expect(problemOfPort({ pid, port, isForeign: true })).toContain("does not answer HTTP");
    expect(problemOfPort({ pid, port, isForeign: true }, "ValueError: 'favicon.ico' (items.py:7)")).toMatch(
      /GET \/favicon\.ico\. It must answer, if only with 404\. Its last error: ValueError.*items\.py:7\)$/,
    );
    expect(problemOfPort({ pid, port: 1, isForeign: false })).toContain(`listens on port ${port}, not on $PORT (1)`);
    expect(problemOfDatabase(pid, folder)).toBeNull();
    const elsewhere = join(folder, "data");
    expect(problemOfDatabase(pid, elsewhere)).toContain(`but ${join(folder, "app.db")} open`);
    expect(problemOfDatabase(pid, elsewhere, true)).toMatch(
      new RegExp(`^the program has ${join(folder, "app.db")} open, .* use \\$DATA/app\\.db, and move the file there$`),
    );
    symlinkSync(folder, `${folder}-link`);
    expect(problemOfDatabase(pid, `${folder}-link`, true)).toBeNull();
    rmSync(`${folder}-link`);
  },
);

test.runIf(process.platform === "linux")(
  "a server that ended just after its database was deleted has deleted nothing",
  async () => {
    const { pid } = await start();
    expect(usesDeleted(pid, folder, "app.db")).toBe(false);
    rmSync(join(folder, "app.db"));
    expect(usesDeleted(pid, folder, "app.db")).toBe(true);
    program?.stdin?.end();
    await new Promise((resolve) => program?.once("close", resolve));
    expect(usesDeleted(pid, folder, "app.db")).toBe(true);
    program = null;
  },
);

test.each([
  ["ends at once", "exit 0", /ended with exit code 0\. It must stay in the foreground/],
  ["does not exist", "exec no-such-program", /ended with exit code 127$/],
])("the problem of a program that %s is named with its exit code", async (_, command, problem) => {
  const run = { data: folder, run: folder, env: {}, unsetEnv: [], clock: systemClock, onLine: () => undefined };
  const ended = await ProgramProcess.start({ ...run, command });
  await expect(ended.ready()).rejects.toThrow(problem);
  await ended.stop();
});

/** Keeps its database open, as the host needs it. */
const WAL_SERVER = SERVER.replace("create table", "pragma journal_mode = wal; create table");

test.runIf(process.platform === "linux").each([
  { what: "a problem of its databases", look: (pid: number) => problemOfDatabase(pid, folder, true) },
  { what: "its databases anywhere", look: (pid: number) => databasesOpenIn(pid) },
])(
  "a host that looks for $what keeps its locks, so that nobody deletes a log with acknowledged writes",
  async (row) => {
    const { pid } = await start(WAL_SERVER);
    const file = join(folder, "app.db");
    const log = new WriteAheadLog(file);
    row.look(pid);
    program?.stdin?.end();
    await until(() => program?.exitCode === 0);
    // SQLite deletes the log when the last process closes the database.
    const write = `const db = new (require("node:sqlite").DatabaseSync)(process.argv[1]); db.exec("insert into t values (1)"); db.close()`;
    const { frame } = log.place;
    execFileSync(process.execPath, ["-e", write, file]);
    expect([log.isBeside, log.place.frame > frame]).toEqual([true, true]);
    log.close();
  },
);

test("the problem of a program that closes each connection is that it does not speak HTTP", async () => {
  const run = { data: folder, run: folder, env: {}, unsetEnv: [], clock: systemClock, onLine: () => undefined };
  const listen = `require("node:net").createServer((socket) => socket.end()).listen(process.env.PORT, "127.0.0.1")`;
  const foreign = await ProgramProcess.start({ ...run, command: `exec "${process.execPath}" -e '${listen}'` });
  const ready = foreign.ready().catch(String);
  await until(() => foreign.isForeign);
  await foreign.stop();
  expect(await ready).toContain("ended with signal");
});

test("the problem of a program with a locked database is its journal mode", () => {
  expect(problemOfLine("sqlite3.OperationalError: database is locked")).toContain("journal_mode=delete");
  expect(problemOfLine("the database is open")).toBeNull();
});

test("the problem of a server that node --watch restarts is that option", () => {
  expect(problemOfLine("\u001Bc\u001B[32mRestarting 'server.js'\u001B[39m")).toContain("node --watch restarts");
  expect(problemOfLine("Restarting the mailer")).toBeNull();
});

test("the problem of a server that nodemon restarts is nodemon", () => {
  expect(problemOfLine("\u001B[32m[nodemon] restarting due to changes...\u001B[39m")).toContain("without nodemon");
});

test("a forgotten slash after $DATA leads back to the database of the pool", () => {
  writeFileSync(join(folder, "shop.db"), "");
  expect(adviceToMove(`${folder}shop.db`, folder)).toMatch(
    /^A slash is missing .* \$DATA\/shop\.db, which has the data/,
  );
});

test("a path in a home folder is explained only if the home folders are closed to the host", () => {
  const home = join(folder, "home");
  mkdirSync(home, { mode: 0o000 });
  chmodSync(folder, 0o755);
  const texts = ["can't open file '/home/ann/shop.py'", "can't open file '/opt/home/shop.py'"];
  // Root may enter every folder.
  const script = `const { explainingHidden } = await import(process.argv[1]);
    if (process.getuid() === 0) process.setuid(65534);
    for (const home of process.argv.slice(2))
      for (const text of ${JSON.stringify(texts)}) console.log(explainingHidden(text, home).includes("unit hides"));`;
  const module = join(import.meta.dirname, "../../../host/program/process/hidden-path.ts");
  const printed = execFileSync(process.execPath, ["--input-type=module", "-e", script, module, home, "/"]);
  expect(String(printed)).toBe("true\nfalse\nfalse\nfalse\n");
});

test.skipIf(process.getuid?.() === 0)("a folder that the host may not enter counts as a missing program", () => {
  mkdirSync(join(folder, "code"), { mode: 0o600 });
  expect(problemOfCommand(`cd ${folder}/code && node server.js`)).toContain(`may not enter the folder ${folder}/code`);
});
