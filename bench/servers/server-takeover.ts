/**
 * Measures how long clients wait when the primary of an existing server is killed (`pools[].run`), beside an application
 * of Hotspare in the same run, in turns. The server's own start is printed apart, because Hotspare cannot shorten it.
 *
 *     node bench/servers/server-takeover.ts [--rounds 10] [--clients 8]
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { until } from "../../test/until.ts";
import { median } from "../proxy/summary.ts";

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "10" }, clients: { type: "string", default: "8" } },
});
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 1000 });
const clients = numberOption("--clients", values.clients, { least: 1, most: 1000 });

const SETTLE = { everyMs: 50 };
const SERVER = `exec node ${join(import.meta.dirname, "archive.js")}`;
const SHAPES = {
  "an application": { extra: "", path: "/spaces/load", method: "PUT" },
  "an existing server": {
    extra: `\npools: [{ id: main, run: ${JSON.stringify(SERVER)}, data: ./data }]`,
    path: "/pages",
    method: "POST",
  },
} as const;
type Shape = (typeof SHAPES)[keyof typeof SHAPES];

interface Takeover {
  /** The longest time that any client waited. */
  readonly waitMs: number;
  /** Of that, the start of the server. */
  readonly startMs: number;
}

const clusters = await Promise.all(
  Object.entries(SHAPES).map(async ([title, shape]) => {
    const extra = `health: { stable: 0, damp: 0 }${shape.extra}`;
    const nodes = await Nodes.make({ hosts: 3, proxies: 1, copies: true, extra });
    for (const id of nodes.hosts.keys()) mkdirSync(join(nodes.folder, id, "data"), { recursive: true });
    return { title, shape, nodes, takeovers: [] as Takeover[] };
  }),
);
try {
  for (const { nodes } of clusters) nodes.startAll();
  for (let round = 0; round < rounds; round += 1)
    for (const { shape, nodes, takeovers } of clusters) takeovers.push(await takeOver(nodes, shape));
  const rows = clusters.map(({ title, takeovers }) => [
    title,
    ...(["waitMs", "startMs"] as const).map((field) => median(takeovers.map((one) => one[field])).toFixed(0)),
    median(takeovers.map(({ waitMs, startMs }) => waitMs - startMs)).toFixed(0),
  ]);
  process.stdout.write(`${plainTable(["median, ms", "clients wait", "start of the server", "the rest"], rows)}\n`);
} finally {
  for (const { nodes } of clusters) await nodes.end();
}

async function takeOver(nodes: Nodes, { path, method }: Shape): Promise<Takeover> {
  await until(async () => (await nodes.status().catch(() => null))?.pools[0]?.standbys.length === 2, SETTLE);
  const primary = await nodes.served();
  const load = { isOver: false, answers: 0, longestMs: 0 };
  const client = async (): Promise<void> => {
    while (!load.isOver) {
      const atMs = performance.now();
      const headers = { "content-type": "application/json" };
      const { status } = await fetch(`${nodes.url()}${path}`, { method, headers, body: "{}" });
      if (status >= 400) throw new Error(`${method} ${path}: ${status}`);
      load.answers += 1;
      load.longestMs = Math.max(load.longestMs, performance.now() - atMs);
    }
  };
  const running = Array.from({ length: clients }, client);
  await until(() => load.answers > 10 * clients);
  load.longestMs = 0;
  await nodes.signal(primary, "SIGKILL");
  await until(async () => ![null, primary].includes(await nodes.primary()), SETTLE);
  const before = load.answers;
  await until(() => load.answers > before + 10 * clients);
  load.isOver = true;
  await Promise.all(running);
  const next = await nodes.served();
  nodes.start(primary);
  return { waitMs: load.longestMs, startMs: startOf(nodes.log(next)) };
}

/** Returns how long the server took to answer at its last start; 0: there is none. */
function startOf(log: string): number {
  const line = log.split("\n").findLast((text) => text.includes('"the program answers"'));
  return line === undefined ? 0 : (JSON.parse(line) as { readonly ms: number }).ms;
}
