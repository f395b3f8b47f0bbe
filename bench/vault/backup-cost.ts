/**
 * Measures how much processor time a write takes at its primary, with and without a backup: `node bench/vault/backup-cost.ts
 * [--pairs 9] [--writes 4000] [--hosts 2]`. Two clusters get each write at the same moment, so what else the machine does falls
 * on both, and their commits are equally large. Each pair is new, because a process keeps the luck that it had with its compiler.
 * A backup is made each second here, and by default each minute.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { until } from "../../test/until.ts";
import { processCost } from "../proxy/process-cost.ts";

const { values } = parseArgs({
  options: {
    pairs: { type: "string", default: "9" },
    writes: { type: "string", default: "4000" },
    hosts: { type: "string", default: "2" },
  },
});
const pairs = numberOption("--pairs", values.pairs, { least: 1, most: 10_000 });
const writes = numberOption("--writes", values.writes, { least: 100, most: 1_000_000 });
const hosts = numberOption("--hosts", values.hosts, { least: 1, most: 6 });

/** In it each backup is made at least once. */
const REST_MS = 1500;
const HEADERS = { "content-type": "application/json" };
const BODY = JSON.stringify({ text: "x".repeat(500) });

const VARIANTS = { "without a backup": "", "with a backup": "backup: [{ to: ./copy, every: 1s }]" } as const;

async function put(nodes: Nodes, path: string): Promise<void> {
  const { status } = await fetch(`${nodes.url()}/spaces/bench${path}`, {
    method: "PUT",
    body: path ? BODY : "{}",
    headers: HEADERS,
  });
  if (status !== 201) throw new Error(`a write ended with ${status}`);
}

/** Returns the microseconds of each primary's processor for a write. */
async function measure(clusters: readonly Nodes[], name: string, count: number): Promise<readonly number[]> {
  const pids = await Promise.all(clusters.map(async (nodes) => nodes.pid(await nodes.served())));
  const before = pids.map((pid) => processCost(pid).cpuMs);
  for (let at = 0; at < count; at += 1) {
    const turn = at % 2 === 0 ? clusters : clusters.toReversed();
    await Promise.all(turn.map((nodes) => put(nodes, `/documents/${name}-${at}`)));
  }
  await new Promise((resolve) => setTimeout(resolve, REST_MS));
  return pids.map((pid, at) => ((processCost(pid).cpuMs - (before[at] ?? 0)) * 1000) / count);
}

async function measurePair(): Promise<readonly number[]> {
  const clusters = await Promise.all(Object.values(VARIANTS).map((extra) => Nodes.make({ hosts, proxies: 1, extra })));
  try {
    for (const nodes of clusters) {
      mkdirSync(join(nodes.folder, "copy"));
      nodes.startAll();
      await nodes.served();
      await put(nodes, "");
    }
    await until(async () => (await clusters.at(-1)?.output("status"))?.includes("complete until") === true);
    // The first writes compile the code.
    await measure(clusters, "first", writes / 2);
    return await measure(clusters, "counted", writes);
  } finally {
    for (const nodes of clusters) await nodes.end();
  }
}

const quantile = (numbers: readonly number[], part: number): number =>
  numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length * part)] ?? 0;

const costs: (readonly number[])[] = [];
while (costs.length < pairs) costs.push(await measurePair());
const ratios = costs.map(([plain = 1, backedUp = 0]) => 100 * (backedUp / plain - 1));
const more = [0.5, 0.25, 0.75].map((part) => `${quantile(ratios, part).toFixed(1)} %`);
const medianAt = (at: number): number =>
  quantile(
    costs.map((pair) => pair[at] ?? 0),
    0.5,
  );
const rows = Object.keys(VARIANTS).map((name, at) => [name, `${medianAt(at).toFixed(0)} µs`]);
process.stdout.write(`${plainTable([`${hosts} hosts`, "of the primary for a write"], rows)}\n`);
process.stdout.write(
  `with a backup it takes more by ${more[0]} (median of ${pairs} pairs; quartiles ${more[1]} and ${more[2]})\n`,
);
