/**
 * Measures what proxies wrongly conclude on a busy machine, in the released version and in today's: runs two proxies and three hosts beside busy processes, and
 * kills nothing. Prints how long each proxy called the living primary down, and how many takeovers happened. None of
 * them was needed.
 *
 *     npx node bench/busy-machine.ts [--minutes 2] [--busy 10] [--versions f5de56e,today] [--tls] [--pools 1]
 *
 * `--busy`: busy processes for each core. `--tls`: nodes talk to each other with certificates. `--pools`: each has a thread of
 * its own on each host.
 */
import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { Authority } from "../test/certificates.ts";
import { Nodes } from "../test/cluster/nodes.ts";
import { BOTH, versionsOption, type Version } from "./cluster/versions.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "2" },
    busy: { type: "string", default: "10" },
    versions: { type: "string", default: BOTH },
    tls: { type: "boolean", default: false },
    pools: { type: "string", default: "1" },
  },
});

interface LogLine {
  readonly time: number | string;
  readonly event?: string;
  readonly host?: string;
  readonly verdict?: string;
}

const authority = new Authority();
const { cert, key, ca } = authority.issue("node");
const pools = Array.from({ length: Number(values.pools) }, (_, at) => `{ id: p${at}, routes: [{ path: /p${at} }] }`);
const extra = [
  ...(values.tls ? [`tls: { control: { cert: "${cert}", key: "${key}", ca: "${ca}" } }`] : []),
  ...(pools.length > 1 ? [`pools: [${pools.join(", ")}]`] : []),
].join("\n");
const durationMs = Number(values.minutes) * 60_000;
for (const version of await versionsOption(values.versions)) await measure(version);
authority.remove();

async function measure({ name, program }: Version): Promise<void> {
  const nodes = await Nodes.make({ hosts: 3, proxies: 2, program, extra });
  try {
    nodes.startAll();
    await nodes.served();
    const startMs = Date.now();
    const busy = Array.from({ length: Number(values.busy) * availableParallelism() }, startBusy);
    await new Promise((resolve) => setTimeout(resolve, durationMs));
    for (const child of busy) child.kill("SIGKILL");
    const endMs = Date.now();
    for (const proxy of nodes.proxies.keys()) report(`${name}, ${proxy}`, linesOf(nodes, proxy), { startMs, endMs });
  } finally {
    await nodes.end();
  }
}

/** It ends by itself if this process does not end it. */
function startBusy(): ReturnType<typeof spawn> {
  const loop = `const endMs = Date.now() + ${durationMs + 10_000}; while (Date.now() < endMs);`;
  return spawn(process.execPath, ["--eval", loop], { stdio: "ignore" });
}

function linesOf(nodes: Nodes, proxy: string): readonly LogLine[] {
  // Node.js writes its own warnings there, too.
  const lines = nodes.log(proxy).split("\n");
  return lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line) as LogLine);
}

function report(
  proxy: string,
  lines: readonly LogLine[],
  { startMs, endMs }: { readonly startMs: number; readonly endMs: number },
): void {
  let [primary, takeovers, downMs, seenMs, silences] = ["", 0, 0, startMs, 0];
  const down = new Set<string>();
  const passTo = (atMs: number): void => {
    if (down.has(primary)) downMs += Math.max(0, atMs - seenMs);
    seenMs = Math.max(seenMs, atMs);
  };
  for (const { time, event, host = "", verdict } of lines) {
    const atMs = Math.min(endMs, new Date(time).getTime());
    passTo(atMs);
    if (event === "verdict" && verdict === "suspect" && atMs > startMs) silences += 1;
    if (event === "verdict" && verdict === "down") down.add(host);
    else if (event === "verdict") down.delete(host);
    if (event !== "served") continue;
    if (primary !== host && atMs > startMs) takeovers += 1;
    primary = host;
  }
  passTo(endMs);
  const [downText, allText] = [downMs, endMs - startMs].map((ms) => (ms / 1000).toFixed(1));
  process.stdout.write(
    `${proxy} called the living primary down for ${downText} of ${allText} s, suspected hosts ${silences} times, and saw ${takeovers} takeovers\n`,
  );
}
