/** A server that keeps its data where a takeover leaves it behind. The servers are real processes. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, realpathSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import { MisplacedData } from "../../../host/program/process/misplaced-data.ts";
import { isDatabase, isOfKernel } from "../../../host/program/process/program-problem.ts";

const open = (file: string): string => `const db = new (require("node:sqlite").DatabaseSync)(${JSON.stringify(file)});`;
const WRITE = `db.exec("create table if not exists t (a); insert into t values (1)");`;

const LINE = "POST /items";

let root: string;
let data: string;
let server: ChildProcess | null = null;
let noticed: string[] = [];
beforeEach(() => {
  noticed = [];
  root = realpathSync(mkdtempSync(join(tmpdir(), "misplaced-")));
  data = join(root, "data");
  for (const folder of ["data", "db", "cluster/data/host-a"]) mkdirSync(join(root, folder), { recursive: true });
});
afterEach(async () => {
  if (server === null) return;
  const ended = once(server, "exit");
  server.kill("SIGKILL");
  await ended;
  server = null;
});

/** Starts a server below `root`, whose requests are lines. */
async function start(before: string, onRequest: string): Promise<(hasDatabase?: boolean) => Promise<string | null>> {
  const code = `${before} process.stdin.on("data", () => { ${onRequest} console.log("done"); }); console.log("ready")`;
  const child = spawn(process.execPath, ["-e", code], { cwd: root, stdio: ["pipe", "pipe", "inherit"] });
  server = child;
  await once(child.stdout, "data");
  const ownFolder = join(root, "cluster/data/host-a");
  return async (hasDatabase = false) => {
    const folder = { path: data, hasDatabase };
    const misplaced = new MisplacedData({
      program: { pid: child.pid ?? 0 },
      folder,
      ownFolder,
      health: { found: () => undefined, remarked: (text) => void noticed.push(text) },
    });
    const beganMs = misplaced.begins(LINE);
    child.stdin.write("request\n");
    await once(child.stdout, "data");
    return beganMs === null ? null : misplaced.find(LINE, beganMs, false);
  };
}

test.each([
  { how: "opens for each request", before: "", file: "db/shop.db" },
  { how: "keeps open", before: "kept", file: "db/shop.db" },
])("a database beside the code that the server $how is named, with the cure", async ({ before, file }) => {
  const ask = await start(
    before === "" ? "" : open(file),
    before === "" ? `${open(file)} ${WRITE} db.close();` : WRITE,
  );
  const named = `the program keeps its data in ${join(root, file)}, which other hosts do not have. Let it use $DATA/shop.db, and move the file there`;
  expect(await ask()).toBe(named);
  expect(await ask()).toBe(named);
});

test.each([
  { what: "a server writes no database", request: `require("node:fs").writeFileSync("db/log.txt", "x");` },
  {
    what: "a server only reads one",
    request: `${open("db/shop.db")} db.prepare("select * from t").all(); db.close();`,
  },
  { what: "a server writes to its data folder", request: `${open("data/shop.db")} ${WRITE} db.close();` },
  { what: "a host beside it writes", request: `${open("cluster/data/host-a/state.db")} ${WRITE} db.close();` },
])("nothing is wrong if $what", async ({ request }) => {
  const old = new DatabaseSync(join(root, "db/shop.db"));
  old.exec("create table t (a)");
  old.close();
  writeFileSync(join(root, "cluster/data/host-a/lock.db"), "");
  const ask = await start("", request);
  expect(await ask()).toBeNull();
});

test("an upload beside the code is accepted and named to the operator, also if the database is in its place", async () => {
  const ask = await start("", `require("node:fs").writeFileSync("db/cat.jpg", "x");`);
  expect([await ask(true), noticed]).toEqual([
    null,
    [expect.stringMatching(/^the program has written \/.*\/db\/cat\.jpg, which other hosts do not have: let it keep/)],
  ]);
});

test.each(["server.log", "server.pid", "cluster/vault/1", "cluster/data/host-a/began", "data/cat.jpg", "members/1"])(
  "a file that is worth nothing or that other hosts have is not named: %s",
  async (file) => {
    for (const folder of ["cluster/vault", "members"]) mkdirSync(join(root, folder), { recursive: true });
    for (const marker of ["members/hotspare.yaml", "cluster/vault/cluster.json", "cluster/data/host-a/lock.db"])
      writeFileSync(join(root, marker), "");
    const ask = await start("", `require("node:fs").writeFileSync(${JSON.stringify(file)}, "x");`);
    expect([await ask(true), noticed]).toEqual([null, []]);
  },
);

test("a server whose working folder is that of the system makes nobody read what the kernel shows there", () => {
  expect(
    ["/proc/kmsg", "/proc", "/sys/kernel", "/dev/null", "/procedures/shop.db", "/dev/shm/shop.db"].filter(isOfKernel),
  ).toEqual(["/proc/kmsg", "/proc", "/sys/kernel", "/dev/null"]);
  expect(isDatabase("/proc/kmsg")).toBe(false);
});

test("another database of a server that has one in its data folder fails no request", async () => {
  const ask = await start("", `${open("db/cache.db")} ${WRITE} db.close();`);
  expect(await ask(true)).toBeNull();
});

async function besideIdleServer(): Promise<MisplacedData> {
  await start("", "");
  writeFileSync(join(root, "cluster/data/host-a/lock.db"), "");
  return new MisplacedData({
    program: { pid: server?.pid ?? 0 },
    folder: { path: data, hasDatabase: true },
    ownFolder: join(root, "cluster/data/host-a"),
    health: { found: () => undefined, remarked: (text) => void noticed.push(text) },
  });
}

test("sessions beside the code do not hide uploads, and each folder is named once", async () => {
  const misplaced = await besideIdleServer();
  const beganMs = misplaced.begins(LINE) ?? 0;
  for (const [turn, file] of ["sessions/anna", "sessions/bob", "uploads/2026/cat.png"].entries()) {
    mkdirSync(join(root, file, ".."), { recursive: true });
    writeFileSync(join(root, file), "");
    const atMs = beganMs + (turn + 1) * 2000;
    utimesSync(join(root, file), new Date(atMs + 100), new Date(atMs + 100));
    misplaced.find(LINE, atMs, true);
  }
  expect(noticed).toEqual([expect.stringContaining("sessions/anna"), expect.stringMatching(/cat\.png and \S+anna,/)]);
});

test("an upload beside the code is named although another write has just been looked at", async () => {
  const misplaced = await besideIdleServer();
  misplaced.find(LINE, misplaced.begins(LINE, "application/json") ?? 0, true);
  const beganMs = misplaced.begins(LINE, "multipart/form-data; boundary=x") ?? 0;
  writeFileSync(join(root, "cat.png"), "");
  misplaced.find(LINE, beganMs, true);
  expect(noticed).toEqual([expect.stringContaining("cat.png")]);
});

test("the first request of a route is looked at, although other routes have used up all looks", async () => {
  const misplaced = await besideIdleServer();
  const firstMs = misplaced.begins(LINE) ?? 0;
  for (let id = 0; id < 300; id += 1) misplaced.find(`PUT /items/${id}`, firstMs + id * 2000, true);
  expect(misplaced.begins("PUT /items/300")).toBeNull();
  const beganMs = misplaced.begins("POST /settings") ?? Number.NaN;
  writeFileSync(join(root, "state.json"), "");
  misplaced.find("POST /settings", beganMs, true);
  expect(noticed).toEqual([expect.stringContaining("state.json")]);
});

test.each([
  ["no longer opens the one in its data folder", "", expect.stringContaining("keeps its data in")],
  [
    "also has one in its data folder open",
    `globalThis.own = (() => { ${open("data/own.db")} ${WRITE} return db; })();`,
    null,
  ],
])("a write to a database elsewhere, by a server that %s", async (_, before, problem) => {
  const ask = await start(`${before} ${open("db/shop.db")}`, WRITE);
  expect(await ask(true)).toEqual(problem);
});

test("the cure for a database elsewhere does not overwrite the one of the pool", async () => {
  writeFileSync(join(data, "shop.db"), "");
  const ask = await start(open("db/shop.db"), WRITE);
  expect(await ask(true)).toContain("Do not move the other file over it");
});

test("a database with the name of the pool's is found, too, if the server opens it for each request", async () => {
  writeFileSync(join(data, "shop.db"), "");
  const ask = await start("", `${open("db/shop.db")} ${WRITE} db.close();`);
  expect(await ask(true)).toContain(`keeps its data in ${join(root, "db/shop.db")}`);
});

test("code that changes during a request is not ascribed to the server", async () => {
  writeFileSync(join(root, "cluster/data/host-a/lock.db"), "");
  const ask = await start("", `require("node:fs").writeFileSync("shop.py", "edited");`);
  await ask(true);
  expect(noticed).toEqual([]);
});
