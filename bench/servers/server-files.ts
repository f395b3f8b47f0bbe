/**
 * Runs a server with large files (`pools[].run`) on two hosts. Measures how long the answer to an upload takes, how long
 * that to a request which appends a line to a long log, and how much each adds to journal and files in the vault.
 *
 *     node bench/servers/server-files.ts [--log-mb 200] [--rounds 5] [--uploads-mb 1,5,100]
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { until } from "../../test/until.ts";
import { median } from "../proxy/summary.ts";

const { values } = parseArgs({
  options: {
    "log-mb": { type: "string", default: "200" },
    rounds: { type: "string", default: "5" },
    "uploads-mb": { type: "string", default: "1,5,100" },
  },
});
const logMb = numberOption("--log-mb", values["log-mb"], { least: 1, most: 10_000 });
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 1000 });

const run = `exec node ${join(import.meta.dirname, "uploads.js")}`;
const extra = `pools: [{ id: main, run: ${JSON.stringify(run)}, data: ./data }]\npark: { wait: 10m }\nidempotency: { proxy: 1h }`;
const nodes = await Nodes.make({ hosts: 2, proxies: 1, copies: true, extra });
try {
  for (const id of ["host-a", "host-b"]) mkdirSync(join(nodes.folder, id, "data"), { recursive: true });
  nodes.startAll();
  await until(async () => (await nodes.primary()) !== null, { limitMs: 300_000, everyMs: 200 });
  for (const mb of values["uploads-mb"].split(","))
    await measure(`an upload of ${mb} MB`, (round) => ask("PUT", `/film-${mb}-${round}?mb=${mb}`));
  await ask("PUT", `/log?mb=${logMb}`);
  await measure(`a line more in a log of ${logMb} MB`, () => ask("POST", "/log"));
} finally {
  await nodes.end();
}

async function measure(what: string, work: (round: number) => Promise<void>): Promise<void> {
  const before = ["journal", "files"].map(kilobytesIn);
  const durations: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const beganMs = performance.now();
    await work(round);
    durations.push(performance.now() - beganMs);
  }
  const [journal, files] = ["journal", "files"].map((name, index) =>
    ((kilobytesIn(name) - (before[index] ?? 0)) / rounds).toFixed(0),
  );
  process.stdout.write(
    `${what}: ${median(durations).toFixed(0)} ms; ${journal} KB in the journal, ${files} KB in files\n`,
  );
}

/** Of the pool in the vault. */
function kilobytesIn(name: string): number {
  const folder = join(nodes.folder, "vault", "pools", "main", name);
  if (!existsSync(folder)) return 0;
  return Number(execFileSync("du", ["-s", "--block-size=1000", folder], { encoding: "utf8" }).split("\t")[0]);
}

async function ask(method: string, path: string): Promise<void> {
  const response = await fetch(`${nodes.url()}${path}`, { method });
  if (response.status !== 200) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
}
