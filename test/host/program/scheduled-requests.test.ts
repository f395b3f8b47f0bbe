/** Scheduled requests to a real server, on a pool without failover. Runs are added at once instead of at their time. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fastify } from "fastify";
import { afterEach, beforeEach, expect, test } from "vitest";
import { AppPool } from "../../../host/app/app-pool.ts";
import { addJob } from "../../../host/app/jobs/add-job.ts";
import { HostJobs } from "../../../host/app/jobs/host-jobs.ts";
import { JobKeeper } from "../../../host/app/jobs/job-keeper.ts";
import { retryJobs } from "../../../host/app/jobs/tables/job-statements.ts";
import { runInCommit } from "../../../host/app/jobs/tables/commit-values.ts";
import { StandalonePool } from "../../../host/commit/standalone-pool.ts";
import { programApp, type ProgramApp } from "../../../host/program/program-app.ts";
import { ProgramRunner } from "../../../host/program/program-runner.ts";
import { scheduledRequests } from "../../../host/program/schedules/scheduled-requests.ts";
import { openStore } from "../../../host/store/sqlite-store.ts";
import type { Row } from "../../../host/store/sqlite/db.ts";
import { parseNodeId, parsePoolId } from "../../../shared/ids.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock as clock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { NO_LARGE_FILES } from "./no-large-files.ts";

const SERVER = join(import.meta.dirname, "scheduled-server.js");
const SLOW = "/slow?ms=60000";
const SECRET = "known to the server";
const log = fastify().log;

let folder: string;
let pool: StandalonePool;
let runner: ProgramRunner;
let app: ProgramApp;
let keeper: JobKeeper;
let jobs: HostJobs | null;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-schedules-"));
  mkdirSync(join(folder, "data"));
  const id = parsePoolId("main");
  const store = openStore({ file: join(folder, "state.db"), pool: id, durability: "full" });
  app = programApp({ runner: () => runner, keepMs: { clientMs: 60_000, proxyMs: 60_000 }, clock });
  pool = StandalonePool.start({ id, store, schema: app.schema, clock, random: systemRandom, fatal: () => undefined });
  runner = new ProgramRunner({
    access: pool,
    files: NO_LARGE_FILES,
    command: `echo $$ > $DATA/../server.pid; exec node ${SERVER}`,
    data: join(folder, "data"),
    folder: join(folder, "ready"),
    file: join(folder, "hotspare.yaml"),
    name: "test",
    host: parseNodeId("host-a"),
    env: { HOTSPARE_SCHEDULE_SECRET: SECRET },
    unsetEnv: [],
    start: "takeover",
    parkMs: 30_000,
    isAlone: async () => true,
    otherFolders: () => [],
    clock,
    log,
  });
  const own = new AppPool(pool, log, null);
  await app.register(fastify(), { pool: own, settings: () => ({}) as never, clock });
  own.open();
  runner.resume();
  keeper = new JobKeeper({ access: pool, isShared: false, deposed: () => null, clock });
  jobs = null;
});
afterEach(async () => {
  await jobs?.stop();
  keeper.stop();
  await runner.pause();
  pool.close();
  rmSync(folder, { recursive: true });
});

const PATHS = ["/nightly", "/fail", "/drop", "/write-and-drop", "/wrong", SLOW];

function start(send = app.send, paths = PATHS): HostJobs {
  const schedules = paths.map((post) => ({ post, every: "0 0 1 1 *", zone: "UTC", missed: "skip" as const }));
  jobs = new HostJobs({
    jobs: scheduledRequests(schedules, { send, secret: SECRET, host: "shop.example" }),
    access: pool,
    host: "host-a",
    hostLife: String(performance.now()),
    clock,
    log,
  });
  jobs.start();
  return jobs;
}

const plan = async (path: string): Promise<unknown> =>
  await pool.write({ key: null, run: (db, commit) => addJob(db, commit, path, null, { key: "run 1" }) });
const all = async (sql: string): Promise<readonly Row[]> =>
  await pool.read({ type: "local" }, (db) => db.prepare(sql).all());
const job = async (): Promise<Row> => (await all("select state, failures, error from jobs"))[0] ?? {};
const ended = async (state: string): Promise<Row> => {
  await until(async () => (await job())["state"] === state, { everyMs: 20 });
  return await job();
};
const ask = async (path: string): Promise<unknown> => {
  const program = await runner.running;
  return await (await fetch(`http://127.0.0.1:${program?.port}/${path}`)).json();
};
const runs = async (): Promise<unknown> => await ask("runs");

test("a removed schedule has no next run, even if it was the last one", async () => {
  const next = async (): Promise<number> => (await all("select 1 from job_schedules where next_ms is not null")).length;
  const before = start();
  await until(async () => (await next()) === PATHS.length, { everyMs: 20 });
  await before.stop();
  start(app.send, []);
  await until(async () => (await next()) === 0, { everyMs: 20 });
});

test("a run sends one request with the secret and the name of the schedule, and stores no answer", async () => {
  start();
  await plan("/nightly");
  expect(await ended("done")).toMatchObject({ failures: 0, error: null });
  expect(await runs()).toEqual([{ name: "/nightly run 1" }]);
  expect(await all("select key from program_answers")).toEqual([]);
});

test("a run whose host ends before it records the answer gets the first answer again, without a second effect", async () => {
  let answers = 0;
  const first = start(async (...request) => {
    await app.send(...request);
    answers += 1;
    return await new Promise(() => undefined);
  });
  await plan("/nightly");
  await until(() => answers === 1);
  expect(await all("select status from program_answers")).toEqual([{ status: 200 }]);
  const stopped = first.stop();
  start();
  await ended("done");
  await stopped;
  expect(await runs()).toEqual([{ name: "/nightly run 1" }]);
});

test("a run is repeated when the answer is 500, or when the request breaks off before it writes", async () => {
  start();
  for (const path of ["/fail", "/drop"]) {
    await plan(path);
    await until(async () => (await all(`select 1 from jobs where name = '${path}' and state = 'done'`)).length === 1);
  }
  expect(await all("select failures from jobs")).toEqual([{ failures: 1 }, { failures: 1 }]);
  expect(await runs()).toEqual([{ name: "/fail run 1" }, { name: "/drop run 1" }]);
});

test("a run that breaks off after it has written is not repeated until an operator decides", async () => {
  start();
  await plan("/write-and-drop");
  expect((await ended("failed"))["error"]).toContain("may have written");
  expect(await runs()).toHaveLength(1);
  const retry = retryJobs("select id from jobs");
  await pool.write({ key: null, run: (db, commit) => retry.map((sql) => runInCommit(db, sql, commit)) });
  await ended("done");
  expect(await runs()).toHaveLength(2);
});

test("a run whose server is killed is repeated, unless a part of it may be in the pool", async () => {
  start();
  const kill = (): void => void process.kill(Number(readFileSync(join(folder, "server.pid"), "utf8")), "SIGKILL");
  const begun = async (): Promise<boolean> => ((await ask("begun")) as readonly string[]).includes(`${SLOW} run 1`);
  await plan(SLOW);
  await until(begun, { everyMs: 20 });
  kill();
  await until(async () => (await job())["failures"] === 1, { everyMs: 20 });
  expect((await job())["error"]).toBe("the server ended before its answer");
  await until(begun, { everyMs: 20 });
  // Another request writes meanwhile, and its changes are published when the run has taken longer than others wait for.
  await plan("/nightly");
  await until(async () => (await all("select 1 from program_answers where status is null")).length === 1);
  kill();
  const failed = `select error from jobs where state = 'failed' and name = '${SLOW}'`;
  await until(async () => (await all(failed)).length === 1, { everyMs: 20 });
  expect((await all(failed))[0]?.["error"]).toContain("may have written");
  expect(await runs()).toEqual([{ name: "/nightly run 1" }]);
});

test("a run that is answered with 404 is set aside at once with that answer", async () => {
  start();
  await plan("/wrong");
  expect(await ended("failed")).toEqual({
    state: "failed",
    failures: 1,
    error: 'the server answered 404: "no such report"',
  });
});
