/**
 * Compares jobs with graphile-worker and pg-boss on PostgreSQL: how many a worker ends in a second, and how long after
 * its commit a job starts. Hotspare runs on three hosts and a proxy, with the vault in a folder; PostgreSQL alone, and
 * with two standbys of which one has each commit. Each contender has one worker process, which runs 16 jobs at a time.
 * Only one contender runs at a time, in turns. Figures are medians of rounds.
 *
 *     node bench/jobs.ts [--rounds 3] [--jobs 20000] [--timed 200] [--only Hotspare]
 *
 * `--only`: contenders whose title begins so.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { makeWorkerUtils } from "graphile-worker";
import pg from "pg";
import { PgBoss } from "pg-boss";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { Nodes } from "../test/cluster/nodes.ts";
import { numberOption } from "../test/number-option.ts";
import { until } from "../test/until.ts";
import { KINDS, STARTS_VARIABLE } from "./jobs/note-start.ts";
import { startPostgres, type Postgres } from "./postgres/postgres.ts";
import { inTurn } from "./proxy/comparison.ts";
import { Programs } from "./proxy/programs.ts";
import { median } from "./proxy/summary.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    jobs: { type: "string", default: "20000" },
    timed: { type: "string", default: "200" },
    only: { type: "string", default: "" },
  },
});
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 1000 });
const jobs = numberOption("--jobs", values.jobs, { least: 1, most: 10_000_000 });
const timed = numberOption("--timed", values.timed, { least: 1, most: 1_000_000 });

/** Jobs that one commit adds. */
const TOGETHER = 1000;
const STANDBYS = 2;
const PAUSE_MS = 20;
const WARM_UP_JOBS = 2000;

interface Queue {
  /** Adds jobs in one commit. Returns when it was acknowledged. */
  readonly add: (name: string, count: number) => Promise<number>;
  /** Returns how many have not ended. */
  readonly left: () => Promise<number>;
}

interface Figures {
  /** Jobs per second that do nothing, and that write a row. */
  readonly nothing: number;
  readonly row: number;
  /** From the commit to the start. */
  readonly startMs: readonly number[];
}

interface Contender {
  readonly title: string;
  readonly run: (measure: (queue: Queue) => Promise<Figures>) => Promise<Figures>;
}

const folder = mkdtempSync(join(tmpdir(), "hotspare-jobs-"));
const starts = join(folder, "starts");
process.env[STARTS_VARIABLE] = starts;
const stop = new AbortController();
const programs = new Programs(null, stop.signal);
process.once("SIGINT", () => stop.abort());
try {
  const alone = await startPostgres(programs, 0);
  const replicated = await startPostgres(programs, STANDBYS);
  const contenders = [
    hotspare(),
    ...[
      { name: "alone", postgres: alone },
      { name: `${STANDBYS} standbys`, postgres: replicated },
    ].flatMap(({ name, postgres }) => [
      graphile(`graphile-worker, ${name}`, postgres),
      boss(`pg-boss, ${name}`, postgres),
    ]),
  ].filter(({ title }) => title.startsWith(values.only));
  const figures = new Map<Contender, Figures[]>(contenders.map((contender) => [contender, []]));
  for (let round = 0; round < rounds; round += 1)
    for (const contender of inTurn(contenders, round)) {
      const found = await contender.run(measure);
      figures.get(contender)?.push(found);
      process.stderr.write(`${contender.title}: ${found.nothing.toFixed(0)} and ${found.row.toFixed(0)} jobs/s\n`);
    }
  process.stdout.write(`${tableOf(figures)}\n`);
} finally {
  await programs.endAll();
  programs.close();
  rmSync(folder, { recursive: true });
}

function hotspare(): Contender {
  return {
    title: "Hotspare, 3 hosts",
    run: async (measure) => {
      const nodes = await Nodes.make({
        hosts: 3,
        proxies: 1,
        app: join(import.meta.dirname, "jobs", "hotspare-jobs.ts"),
      });
      try {
        nodes.startAll();
        await nodes.served();
        const ask = async (path: string, body?: object): Promise<Record<string, number>> => {
          const headers = { "content-type": "application/json" };
          const more = body === undefined ? {} : { method: "POST", headers, body: JSON.stringify(body) };
          return (await (await fetch(`${nodes.url()}/${path}`, more)).json()) as Record<string, number>;
        };
        return await measure({
          add: async (name, count) => (await ask("jobs", { name, count }))["addedMs"] ?? 0,
          left: async () => (await ask("left"))["count"] ?? 0,
        });
      } finally {
        await nodes.end();
      }
    },
  };
}

function graphile(title: string, { folder: host }: Postgres): Contender {
  return {
    title,
    run: (measure) =>
      withWorker("graphile-main.ts", host, async (database) => {
        const utils = await makeWorkerUtils({ pgPool: database });
        const left = await counter(database, "select count(*) as count from graphile_worker._private_jobs");
        return await measure({
          add: async (name, count) => {
            await utils.addJobs(Array.from({ length: count }, () => ({ identifier: name, payload: {} })));
            return nowMs();
          },
          left,
        });
      }),
  };
}

function boss(title: string, { folder: host }: Postgres): Contender {
  return {
    title,
    run: (measure) =>
      withWorker("boss-main.ts", host, async (database) => {
        const client = new PgBoss({ host, user: "postgres", database: "postgres", supervise: false, schedule: false });
        client.on("error", () => undefined);
        await client.start();
        for (const name of KINDS) await client.createQueue(name, { notify: true });
        const left = await counter(database, "select count(*) as count from pgboss.job where state < 'completed'");
        try {
          return await measure({
            add: async (name, count) => {
              await client.insert(
                name,
                Array.from({ length: count }, () => ({ data: {} })),
              );
              return nowMs();
            },
            left,
          });
        } finally {
          await client.stop({ graceful: false });
        }
      }),
  };
}

async function withWorker(
  program: string,
  host: string,
  run: (database: pg.Pool) => Promise<Figures>,
): Promise<Figures> {
  const database = new pg.Pool({ host, user: "postgres", database: "postgres", max: 4 });
  database.on("error", () => undefined);
  await database.query("create table if not exists effect (id bigserial primary key, job text not null)");
  const command = [process.execPath, join(import.meta.dirname, "jobs", program), host];
  const worker = programs.start({ name: program, command, cores: [] });
  try {
    return await run(database);
  } finally {
    await worker.end();
    await database.end();
  }
}

/** Waits until the worker has created its tables. */
async function counter(database: pg.Pool, sql: string): Promise<() => Promise<number>> {
  const count = async (): Promise<number> => Number((await database.query(sql)).rows[0]?.["count"]);
  await until(() => count().then(Number.isFinite, () => false), { everyMs: 50 });
  return count;
}

async function measure(queue: Queue): Promise<Figures> {
  await rateOf(queue, "nothing", WARM_UP_JOBS);
  await rateOf(queue, "row", WARM_UP_JOBS);
  const nothing = await rateOf(queue, "nothing", jobs);
  const row = await rateOf(queue, "row", jobs);
  return { nothing, row, startMs: await startTimes(queue) };
}

async function rateOf({ add, left }: Queue, name: string, count: number): Promise<number> {
  const beganMs = performance.now();
  for (let added = 0; added < count; added += TOGETHER) await add(name, Math.min(TOGETHER, count - added));
  await until(async () => (await left()) === 0, { everyMs: 20, limitMs: 600_000 });
  return count / ((performance.now() - beganMs) / 1000);
}

async function startTimes({ add, left }: Queue): Promise<readonly number[]> {
  writeFileSync(starts, "");
  const addedMs: number[] = [];
  for (let at = 0; at < timed; at += 1) {
    addedMs.push(await add("timed", 1));
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  await until(async () => (await left()) === 0, { everyMs: 20, limitMs: 60_000 });
  const startedMs = readFileSync(starts, "utf8").trim().split("\n").map(Number);
  // They start in the order of their commits. A job can start before its acknowledgement arrives.
  return startedMs.map((ms, at) => Math.max(0, ms - (addedMs[at] ?? 0)));
}

function nowMs(): number {
  return performance.timeOrigin + performance.now();
}

function tableOf(figures: ReadonlyMap<Contender, readonly Figures[]>): string {
  const rows = [...figures].map(([{ title }, found]) => {
    const starts = found.flatMap(({ startMs }) => startMs).toSorted((a, b) => a - b);
    const worst = starts[Math.floor(starts.length * 0.99)] ?? 0;
    return [
      title,
      Math.round(median(found.map(({ nothing }) => nothing))),
      Math.round(median(found.map(({ row }) => row))),
      median(starts).toFixed(1),
      worst.toFixed(1),
    ];
  });
  return plainTable(["", "jobs/s that do nothing", "that write a row", "start after, ms", "99th percentile"], rows);
}
