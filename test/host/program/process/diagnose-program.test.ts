/** What `hotspare status` says of a program that runs, and does not work. */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { diagnoseProgram } from "../../../../host/program/process/diagnose-program.ts";
import { quickClock } from "../../../quick-clock.ts";
import { until } from "../../../until.ts";

const SERVER = `const server = require("node:http").createServer((_, answer) => answer.end());
  server.listen(0, "127.0.0.1", () => console.log(server.address().port))`;

const over = new AbortController();
let child: ChildProcess | null = null;
afterEach(() => {
  over.abort();
  child?.kill("SIGKILL");
});

test("a program that hangs is named with the cure, and one that works on a long request is not", async () => {
  const server = spawn(process.execPath, ["-e", SERVER], { stdio: ["ignore", "pipe", "inherit"] });
  child = server;
  const [port] = (await once(server.stdout, "data")) as [Buffer];
  const found: string[] = [];
  const clock = quickClock;
  const program = { pid: server.pid ?? 0, port: Number(String(port)) };
  const folder = { path: mkdtempSync(join(tmpdir(), "hs-diagnose-")), hasDatabase: true, files: new Map() };
  onTestFinished(() => rmSync(folder.path, { recursive: true }));
  const health = { found: (problem: string) => void found.push(problem), remarked: () => undefined, answers: 0 };
  const ended = diagnoseProgram(
    { pool: "notes", program, folder, requests: new Set(["long"]), health, clock },
    over.signal,
  );
  const beganMs = clock.monotonicMs();
  await until(() => clock.monotonicMs() - beganMs > 30_000);
  expect(found).toEqual([]);
  server.kill("SIGSTOP");
  await until(() => found.length > 0);
  expect(found[0]).toMatch(/^the program hangs: .* `hotspare switchover --pool notes` lets it start on another host/);
  over.abort();
  await ended;
});

test("a program hangs if its runtime takes many requests, and its code answers none", async () => {
  const server = createServer(() => undefined).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const program = { pid: 0, port: (server.address() as AddressInfo).port };
  const folder = { path: import.meta.dirname, hasDatabase: false, files: new Map() };
  const found = new AbortController();
  const health = { found: (problem: string) => found.abort(problem), remarked: () => undefined, answers: 0 };
  const requests = new Set([1, 2, 3]);
  await diagnoseProgram({ pool: "notes", program, folder, requests, health, clock: quickClock }, found.signal);
  expect(found.signal.reason).toMatch(/^the program hangs/);
});

test.runIf(process.platform === "linux").each([
  [[], "outside of any request"],
  [["unanswered"], "beside a request that it has not answered"],
])("an open transaction is named with the requests %j under way", async (requests, words) => {
  const folder = { path: mkdtempSync(join(tmpdir(), "hs-diagnose-")), hasDatabase: true, files: new Map() };
  onTestFinished(() => rmSync(folder.path, { recursive: true }));
  const begin = `globalThis.db = new (require("node:sqlite").DatabaseSync)("app.db");
    db.exec("pragma journal_mode = wal; create table t (a); begin; insert into t values (1)");`;
  const server = spawn(process.execPath, ["-e", begin + SERVER], {
    cwd: folder.path,
    stdio: ["ignore", "pipe", "inherit"],
  });
  child = server;
  const program = { pid: server.pid ?? 0, port: Number(String(await once(server.stdout, "data"))) };
  const found = new AbortController();
  const health = { found: (problem: string) => found.abort(problem), remarked: () => undefined, answers: 0 };
  const options = { pool: "notes", program, folder, requests: new Set(requests), health, clock: quickClock };
  await diagnoseProgram(options, found.signal);
  expect(found.signal.reason).toMatch(new RegExp(`^the program keeps a transaction open in .*app.db, ${words}`));
});
