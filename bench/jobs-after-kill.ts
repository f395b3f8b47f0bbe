/**
 * Measures how soon the jobs of a dead host begin again: all three hosts run jobs, and the primary is killed with
 * `kill -9`, again and again. Prints the time from the moment at which the next primary serves until the last of its jobs
 * runs elsewhere.
 *
 *     node bench/jobs-after-kill.ts [--rounds 10]
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Nodes } from "../test/cluster/nodes.ts";
import { numberOption } from "../test/number-option.ts";
import { until } from "../test/until.ts";
import { STARTS_VARIABLE } from "./jobs/note-start.ts";
import { median } from "./proxy/summary.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "10" } } });
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 1000 });

/** Two hosts can run all of them at a time. */
const JOBS = 24;
const REST_MS = 4000;
const PATIENCE = { everyMs: 10 };
const APP = join(import.meta.dirname, "jobs", "hotspare-jobs.ts");

interface Start {
  /** Process of the host. */
  readonly host: number;
  readonly job: string;
  readonly atMs: number;
}

const folder = mkdtempSync(join(tmpdir(), "hotspare-starts-"));
const file = join(folder, "starts");
writeFileSync(file, "");
process.env[STARTS_VARIABLE] = file;
const pools = `pools: [{ id: main, app: ${APP}, workers: { on: all } }]`;
const nodes = await Nodes.make({ hosts: 3, proxies: 1, extra: `health: { stable: 0, damp: 0 }\n${pools}` });
try {
  nodes.startAll();
  await nodes.served();
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ name: "long", count: JOBS });
  await fetch(`${nodes.url()}/jobs`, { method: "POST", headers, body });
  const times: number[] = [];
  while (times.length < rounds) times.push(await measure());
  const text = `median ${median(times).toFixed(0)} ms, worst ${Math.max(...times).toFixed(0)} ms of ${rounds}`;
  process.stdout.write(`the last job of a dead host runs again after the takeover: ${text}\n`);
} finally {
  await nodes.end();
  rmSync(folder, { recursive: true });
}

async function measure(): Promise<number> {
  const primary = await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2, PATIENCE);
  await until(() => newest().size === JOBS && held(nodes.pid(primary)).length > 0, PATIENCE);
  // The worker of the host that was killed before must be there, too.
  await new Promise((resolve) => setTimeout(resolve, REST_MS));
  const pid = nodes.pid(primary);
  const lost = held(pid);
  await nodes.signal(primary, "SIGKILL");
  await until(async () => ![null, primary].includes(await nodes.primary()), PATIENCE);
  const servedMs = lastServedMs();
  await until(() => lost.every((job) => newest().get(job)?.host !== pid), PATIENCE);
  const againMs = Math.max(...lost.map((job) => newest().get(job)?.atMs ?? 0));
  nodes.start(primary);
  return Math.max(0, againMs - servedMs);
}

/** Returns the last start of each job. */
function newest(): ReadonlyMap<string, Start> {
  const lines = readFileSync(file, "utf8").trim().split("\n");
  return new Map(
    lines.map((line) => {
      const [host = "", job = "", atMs = ""] = line.split(" ");
      return [job, { host: Number(host), job, atMs: Number(atMs) }];
    }),
  );
}

function held(host: number): readonly string[] {
  return [...newest().values()].filter((start) => start.host === host).map(({ job }) => job);
}

function lastServedMs(): number {
  const lines = nodes.log("proxy-1").trim().split("\n");
  const served = lines.findLast((line) => line.includes('"event":"served"')) ?? "{}";
  return Number((JSON.parse(served) as { readonly time?: number }).time);
}
