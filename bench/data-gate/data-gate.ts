/**
 * Measures the cost of the data gate: requests a second, latency, and CPU time of the main thread for each request of a
 * trivial route, sent (a) to the data listener alone, (b) to the gate in the same thread, (c) to the gate in an
 * executor thread. The clients have their own thread. Figures are medians of rounds in which the three take turns;
 * ratios are relative to (a).
 *
 *     node bench/data-gate/data-gate.ts [--connections 1,16,64] [--seconds 2] [--rounds 5]
 */
import { once } from "node:events";
import { parseArgs } from "node:util";
import { Worker } from "node:worker_threads";
import { AppListener } from "../../host/app/http/app-listener.ts";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { systemSockets } from "../../shared/net/sockets.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { silent } from "../../test/host/app/http/fake-pool-access.ts";
import { Gated } from "../../test/host/app/http/gated.ts";
import { probeServer } from "../../test/host/app/http/probe-app.ts";
import { numberOption } from "../../test/number-option.ts";
import type { LoadFigures, LoadOrder } from "./data-gate-load.ts";

const { values } = parseArgs({
  options: {
    connections: { type: "string", default: "1,16,64" },
    seconds: { type: "string", default: "2" },
    rounds: { type: "string", default: "5" },
  },
});
const seconds = numberOption("--seconds", values.seconds, { least: 0.1, most: 600 });
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 100 });
const WARM_UP_S = 1;

type Way = Omit<LoadOrder, "connections" | "seconds"> & { readonly name: string };

const load = new Worker(new URL("data-gate-load.ts", import.meta.url));
const alone = new AppListener({
  servers: [await probeServer("here")],
  clock: systemClock,
  sockets: systemSockets,
  log: silent,
});
const gated = await Gated.start(["here"]);
await gated.thread("lane", ["lane"]);
const ways: readonly Way[] = [
  { name: "a: listener", address: await alone.listen({ host: "127.0.0.1", port: 0 }), pool: "here" },
  { name: "b: gate, here", address: gated.address, pool: "here" },
  { name: "c: gate, lane", address: gated.address, pool: "lane" },
];

interface Figures extends LoadFigures {
  readonly mainUs: number;
}

async function measure({ address, pool }: Way, connections: number, forSeconds: number): Promise<Figures> {
  const before = performance.eventLoopUtilization();
  load.postMessage({ address, pool, connections, seconds: forSeconds } satisfies LoadOrder);
  const [figures] = (await once(load, "message")) as [LoadFigures];
  const { active } = performance.eventLoopUtilization(before);
  return { ...figures, mainUs: (active * 1000) / figures.requests };
}

const median = (figures: readonly number[]): number => figures.toSorted((a, b) => a - b)[figures.length >> 1] ?? 0;

async function compare(connections: number): Promise<(string | number)[][]> {
  const all = new Map<Way, Figures[]>(ways.map((way) => [way, []]));
  for (let round = 0; round < rounds; round++) {
    for (const [way, figures] of all) figures.push(await measure(way, connections, seconds));
  }
  const of = (way: Way, figure: keyof Figures): number => median((all.get(way) ?? []).map((each) => each[figure]));
  const [base] = ways;
  return ways.map((way) => {
    const ratio = base === undefined ? 1 : of(way, "perSecond") / of(base, "perSecond");
    const latencies = [of(way, "p50Ms"), of(way, "p99Ms")].map((ms) => `${ms.toFixed(2)} ms`);
    const busy = `${of(way, "mainUs").toFixed(1)} µs`;
    return [connections, way.name, Math.round(of(way, "perSecond")), ratio.toFixed(2), ...latencies, busy];
  });
}

try {
  for (const way of ways) await measure(way, 16, WARM_UP_S);
  const rows: (string | number)[][] = [];
  for (const connections of values.connections.split(",")) {
    rows.push(...(await compare(numberOption("--connections", connections, { least: 1, most: 1000 }))));
  }
  process.stdout.write(
    `${plainTable(["connections", "way", "requests/s", "ratio", "p50", "p99", "main thread"], rows)}\n`,
  );
} finally {
  await Promise.all([load.terminate(), alone.close(0), gated.stop()]);
}
