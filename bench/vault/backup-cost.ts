/**
 * Measures how much processor time a write takes at its primary, with and without a backup: `node bench/vault/backup-cost.ts
 * [--rounds 30] [--writes 4000] [--hosts 2]`. All clusters run at the same time, and get the same writes in turns, in a random
 * order. So what else the machine does falls on each of them. A backup is made each second here, and by default each minute.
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
    rounds: { type: "string", default: "30" },
    writes: { type: "string", default: "4000" },
    hosts: { type: "string", default: "2" },
  },
});
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 10_000 });
const writes = numberOption("--writes", values.writes, { least: 100, most: 1_000_000 });
const hosts = numberOption("--hosts", values.hosts, { least: 1, most: 6 });

const CLIENTS = 16;
/** In it each backup is made at least once. */
const REST_MS = 1500;
const HEADERS = { "content-type": "application/json" };
const BODY = JSON.stringify({ text: "x".repeat(500) });

const VARIANTS = { "without a backup": "", "with a backup": "backup: [{ to: ./copy, every: 1s }]" } as const;
type Variant = keyof typeof VARIANTS;
const names = Object.keys(VARIANTS) as Variant[];

interface Measured {
  readonly nodes: Nodes;
  /** Microseconds of the primary's processor for a write, one for each round. */
  readonly costs: number[];
}

async function start(variant: Variant): Promise<Measured> {
  const nodes = await Nodes.make({ hosts, proxies: 1, extra: VARIANTS[variant] });
  mkdirSync(join(nodes.folder, "copy"));
  nodes.startAll();
  await nodes.served();
  await fetch(`${nodes.url()}/spaces/bench`, { method: "PUT", body: "{}", headers: HEADERS });
  return { nodes, costs: [] };
}

async function measure({ nodes, costs }: Measured, round: number): Promise<void> {
  const pid = nodes.pid(await nodes.served());
  const before = processCost(pid).cpuMs;
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < writes) {
      next += 1;
      const url = `${nodes.url()}/spaces/bench/documents/${round}-${next}`;
      const { status } = await fetch(url, { method: "PUT", body: BODY, headers: HEADERS });
      if (status !== 201) throw new Error(`a write ended with ${status}`);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  await new Promise((resolve) => setTimeout(resolve, REST_MS));
  costs.push(((processCost(pid).cpuMs - before) * 1000) / writes);
}

const quantile = (numbers: readonly number[], part: number): number =>
  numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length * part)] ?? 0;

const started = new Map<Variant, Measured>();
try {
  for (const name of names) started.set(name, await start(name));
  const [plain, backedUp] = names.map((name) => started.get(name));
  if (plain === undefined || backedUp === undefined) throw new Error("a cluster is missing");
  await until(async () => (await backedUp.nodes.output("status")).includes("complete until"));
  // The first rounds compile the code.
  for (let round = -2; round < rounds; round += 1) {
    for (const each of Math.random() < 0.5 ? [plain, backedUp] : [backedUp, plain]) await measure(each, round);
    if (round < 0) for (const { costs } of started.values()) costs.length = 0;
  }
  const ratios = plain.costs.map((cost, at) => 100 * ((backedUp.costs[at] ?? 0) / cost - 1));
  const more = [0.5, 0.25, 0.75].map((part) => `${quantile(ratios, part).toFixed(1)} %`);
  const rows = [...started].map(([name, { costs }]) => [name, `${quantile(costs, 0.5).toFixed(0)} µs`]);
  process.stdout.write(`${plainTable([`${hosts} hosts`, "of the primary for a write"], rows)}\n`);
  process.stdout.write(
    `with a backup it takes more by ${more[0]} (median of ${rounds} pairs; quartiles ${more[1]} and ${more[2]})\n`,
  );
} finally {
  for (const { nodes } of started.values()) await nodes.end();
}
