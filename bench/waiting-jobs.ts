/**
 * Measures what a million waiting jobs cost a pool, beside one with a million ordinary rows of the same size, and an empty
 * one: the time of a commit, the jobs per second, the time of a checkpoint, and that of a takeover after `kill -9`. The
 * waiting jobs have a name that no worker knows.
 *
 *     node bench/waiting-jobs.ts [--rows 1000000] [--jobs 5000]
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { Nodes } from "../test/cluster/nodes.ts";
import { numberOption } from "../test/number-option.ts";
import { until } from "../test/until.ts";
import { median } from "./proxy/summary.ts";

const { values } = parseArgs({
  options: { rows: { type: "string", default: "1000000" }, jobs: { type: "string", default: "5000" } },
});
const rows = numberOption("--rows", values.rows, { least: 1, most: 100_000_000 });
const jobs = numberOption("--jobs", values.jobs, { least: 1, most: 10_000_000 });

const TOGETHER = 1000;
const COMMITS = 300;
const CHECKPOINTS = 3;
const PATIENCE = { everyMs: 10, limitMs: 600_000 };

interface Answer {
  readonly [field: string]: unknown;
}

const table: (readonly string[])[] = [];
for (const content of ["nothing", "ordinary rows", "waiting jobs"] as const)
  table.push([content === "nothing" ? content : `${rows} ${content}`, ...(await measure(content))]);
const head = ["the pool has", "commit", "jobs/s", "checkpoint", "takeover"];
process.stdout.write(`${plainTable(head, table)}\n`);

async function measure(content: "nothing" | "ordinary rows" | "waiting jobs"): Promise<readonly string[]> {
  const nodes = await Nodes.make({ hosts: 3, proxies: 1, app: join(import.meta.dirname, "jobs", "hotspare-jobs.ts") });
  try {
    nodes.startAll();
    await nodes.served();
    await fill(nodes, content);
    await until(() => follow(nodes), PATIENCE);
    const commitMs = await commits(nodes);
    const perSecond = await jobRate(nodes);
    const checkpointMs = await checkpoints(nodes);
    const takeoverMs = await takeover(nodes);
    return [
      `${commitMs.toFixed(1)} ms`,
      perSecond.toFixed(0),
      `${(checkpointMs / 1000).toFixed(1)} s`,
      `${takeoverMs.toFixed(0)} ms`,
    ];
  } finally {
    await nodes.end();
  }
}

async function post(nodes: Nodes, path: string, body: object): Promise<Answer> {
  const headers = { "content-type": "application/json" };
  const answer = await fetch(`${nodes.url()}/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return (await answer.json()) as Answer;
}

async function fill(nodes: Nodes, content: string): Promise<void> {
  if (content === "nothing") return;
  const [path, more] = content === "waiting jobs" ? ["jobs", { name: "unknown" }] : ["rows", {}];
  for (let added = 0; added < rows; added += TOGETHER) await post(nodes, path, { ...more, count: TOGETHER });
}

async function follow(nodes: Nodes): Promise<boolean> {
  const [pool] = (await nodes.status()).pools;
  return pool?.standbys.filter(({ slot }) => slot >= (pool.slot ?? 0)).length === 2;
}

/** Returns the median time of a commit with one row, one after the other. */
async function commits(nodes: Nodes): Promise<number> {
  const times: number[] = [];
  for (let at = 0; at < COMMITS; at += 1) {
    const beganMs = performance.now();
    await post(nodes, "rows", { count: 1 });
    times.push(performance.now() - beganMs);
  }
  return median(times);
}

async function jobRate(nodes: Nodes): Promise<number> {
  const left = async (): Promise<number> =>
    ((await (await fetch(`${nodes.url()}/left`)).json()) as { readonly count: number }).count;
  const beganMs = performance.now();
  for (let added = 0; added < jobs; added += TOGETHER) await post(nodes, "jobs", { name: "row", count: TOGETHER });
  await until(async () => (await left()) === 0, PATIENCE);
  return jobs / ((performance.now() - beganMs) / 1000);
}

/** Returns the median of what the hosts' logs say: any of them may make a checkpoint. */
async function checkpoints(nodes: Nodes): Promise<number> {
  const made = (): readonly Answer[] =>
    [...nodes.hosts.keys()]
      .flatMap((host) => nodes.log(host).split("\n"))
      .filter((line) => line.includes('"msg":"checkpoint published"'))
      .map((line) => JSON.parse(line) as Answer)
      .toSorted((a, b) => Number(a["time"]) - Number(b["time"]));
  const before = made().length;
  for (let at = 0; at < CHECKPOINTS; at += 1) {
    await post(nodes, "rows", { count: 1 });
    await nodes.command("checkpoint");
  }
  return median(
    made()
      .slice(before)
      .map(({ durationMs }) => Number(durationMs)),
  );
}

async function takeover(nodes: Nodes): Promise<number> {
  const primary = await nodes.served();
  await until(() => follow(nodes), PATIENCE);
  await nodes.signal(primary, "SIGKILL");
  const beganMs = performance.now();
  await post(nodes, "rows", { count: 1 });
  return performance.now() - beganMs;
}
