/**
 * Measures what nodes take that have nothing to do, in the released version and in today's: two whole clusters at the same
 * time, each with one pool that nobody uses. Prints the processor time and the memory of a host and of a proxy.
 *
 *     node bench/idle.ts [--after 600] [--seconds 60] [--proxies 2] [--versions f5de56e,today]
 *
 * `--after`: seconds of rest before it measures. V8 compiles code in the order of its use, which takes minutes in a
 * process that does little.
 */
import { parseArgs } from "node:util";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { Nodes } from "../test/cluster/nodes.ts";
import { numberOption } from "../test/number-option.ts";
import { processCost } from "./proxy/process-cost.ts";
import { BOTH, versionsOption, type Version } from "./cluster/versions.ts";

const { values } = parseArgs({
  options: {
    after: { type: "string", default: "600" },
    seconds: { type: "string", default: "60" },
    proxies: { type: "string", default: "2" },
    versions: { type: "string", default: BOTH },
  },
});
const after = numberOption("--after", values.after, { least: 0, most: 86_400 });
const seconds = numberOption("--seconds", values.seconds, { least: 1, most: 86_400 });
const proxies = numberOption("--proxies", values.proxies, { least: 1, most: 6 });

interface Cluster {
  readonly version: string;
  readonly nodes: Nodes;
}

const started: Cluster[] = [];
try {
  for (const version of await versionsOption(values.versions)) started.push(await start(version));
  await rest(after);
  const costs = started.map(({ nodes }) => cpuOf(nodes));
  await rest(seconds);
  const rows = started.flatMap((cluster, at) => rowsOf(cluster, costs[at] ?? new Map()));
  process.stdout.write(`${plainTable(["version", "node", "processor", "memory"], rows)}\n`);
} finally {
  for (const { nodes } of started) await nodes.end();
}

async function start({ name, program }: Version): Promise<Cluster> {
  const nodes = await Nodes.make({ hosts: 3, proxies, program });
  nodes.startAll();
  await nodes.served();
  return { version: name, nodes };
}

function cpuOf(nodes: Nodes): ReadonlyMap<string, number> {
  return new Map(nodes.ids.map((id) => [id, processCost(nodes.pid(id)).cpuMs]));
}

/** Returns the means of the hosts and of the proxies. */
function rowsOf({ version, nodes }: Cluster, before: ReadonlyMap<string, number>): readonly (readonly string[])[] {
  const now = cpuOf(nodes);
  const kinds = [
    { kind: "host", ids: [...nodes.hosts.keys()] },
    { kind: "proxy", ids: [...nodes.proxies.keys()] },
  ];
  return kinds.map(({ kind, ids }) => {
    const percent = mean(ids.map((id) => ((now.get(id) ?? 0) - (before.get(id) ?? 0)) / seconds / 10));
    const memory = mean(ids.map((id) => nodes.memoryMiB(id).now));
    return [version, kind, `${percent.toFixed(1)} %`, `${memory.toFixed(0)} MiB`];
  });
}

function mean(figures: readonly number[]): number {
  return figures.reduce((sum, figure) => sum + figure, 0) / figures.length;
}

async function rest(time: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, time * 1000));
}
