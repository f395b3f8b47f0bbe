/** What the benchmarks of takeovers share: clients that write to a cluster, and the figures of their waits. */
import type { Nodes } from "../../test/cluster/nodes.ts";
import { Writers } from "../../test/cluster/writers.ts";
import { until } from "../../test/until.ts";

/** Starts all nodes, and clients that write without a pause. */
export async function startUnderLoad(nodes: Nodes, clients: number): Promise<Writers> {
  nodes.startAll();
  await nodes.served();
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/load`, { method: "PUT", body: "{}", headers });
  return new Writers({ url: () => nodes.url(), clients, space: "load" });
}

/** Returns the primary once all other hosts follow. */
export async function settled(nodes: Nodes): Promise<string> {
  await until(
    async () => {
      const pool = (await nodes.status().catch(() => null))?.pools[0];
      const near = pool?.standbys.filter(({ slot }) => slot >= (pool.slot ?? 0) - 100) ?? [];
      return pool?.state === "serving" && near.length === nodes.hosts.size - 1;
    },
    { everyMs: 50 },
  );
  return nodes.served();
}

export function printFigures(name: string, figures: readonly number[]): void {
  const sorted = figures.toSorted((a, b) => a - b);
  const at = (share: number): string =>
    (sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0).toFixed(1).padStart(8);
  process.stdout.write(`${name.padEnd(24)} median ${at(0.5)}   p90 ${at(0.9)}   worst ${at(1)}\n`);
}

export function printWrites({ acknowledged, failures }: Writers): void {
  process.stdout.write(`${acknowledged.length} writes acknowledged, ${failures.length} failed\n`);
  for (const { id, status, reason } of failures.slice(0, 5))
    process.stdout.write(`  ${id}: ${status ?? "no answer"} ${reason}\n`);
}
