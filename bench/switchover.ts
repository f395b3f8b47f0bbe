/**
 * Compares how long clients wait for a planned move and for a failure, in one run on one cluster under load: with
 * `hotspare switchover`, with SIGTERM and with SIGKILL of the primary. Prints the longest time between two
 * acknowledgements of any client around each, and the failed requests, which must be 0. The start of the command uses
 * the same cores.
 *
 *     node bench/switchover.ts [--rounds 10] [--clients 8] [--proxies 2]
 */
import { parseArgs } from "node:util";
import { Nodes } from "../test/cluster/nodes.ts";
import type { Writers } from "../test/cluster/writers.ts";
import { until } from "../test/until.ts";
import { printFigures, printWrites, settled, startUnderLoad } from "./cluster/loaded-cluster.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "10" },
    clients: { type: "string", default: "8" },
    proxies: { type: "string", default: "2" },
  },
});

const WAYS = ["switchover", "SIGTERM", "SIGKILL"] as const;
type Way = (typeof WAYS)[number];

const nodes = await Nodes.make({ hosts: 3, proxies: Number(values.proxies), extra: "health: { stable: 0 }" });
try {
  const writers = await startUnderLoad(nodes, Number(values.clients));
  const pauses = new Map<Way, number[]>(WAYS.map((way) => [way, []]));
  const told: number[] = [];
  for (let round = 0; round < Number(values.rounds); round += 1) {
    for (const way of WAYS) pauses.get(way)?.push(await move(way, writers, told));
  }
  await writers.stop();
  report(pauses, told, writers);
} finally {
  await nodes.end();
}

async function move(way: Way, writers: Writers, told: number[]): Promise<number> {
  const primary = await settled(nodes);
  const sinceMs = performance.now();
  const before = writers.acknowledged.length;
  if (way === "switchover") {
    const { pauseMs } = JSON.parse(await nodes.command("switchover", "--json")) as { pauseMs: number };
    told.push(pauseMs);
  } else await nodes.signal(primary, way);
  await until(async () => ![null, primary].includes(await nodes.primary()), { everyMs: 20 });
  const after = writers.acknowledged.length;
  await until(() => writers.acknowledged.length > Math.max(after, before) + 50);
  if (!nodes.runs(primary)) nodes.start(primary);
  return longestGapMs(writers, sinceMs);
}

function longestGapMs(writers: Writers, sinceMs: number): number {
  const times = writers.acknowledged.map(({ atMs }) => atMs).filter((atMs) => atMs >= sinceMs);
  return times.reduce((longest, atMs, at) => Math.max(longest, atMs - (times[at - 1] ?? sinceMs)), 0);
}

function report(pauses: ReadonlyMap<Way, readonly number[]>, told: readonly number[], writers: Writers): void {
  process.stdout.write(`${values.rounds} of each, ${values.clients} clients, milliseconds of silence\n`);
  for (const [way, figures] of pauses) printFigures(way, figures);
  printFigures("switchover, as it says", told);
  printWrites(writers);
}
