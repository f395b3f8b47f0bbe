/**
 * Measures how long clients wait when a primary dies, in the released version and in today's. Starts real clusters under
 * load, one after the other for each number of proxies and each version, and kills (or stops) their primary repeatedly. Prints median and maximum in milliseconds for each phase and in total,
 * and the number of failed requests, which must be 0. A recovered host is a candidate at once here, and no takeover is
 * damped, because a primary dies every few seconds.
 *
 *     node bench/failover.ts [--rounds 20] [--signal SIGKILL|SIGSTOP] [--clients 8] [--proxies 1,3] [--rest 0]
 *       [--versions f5de56e,today] [--vaults folder,members] [--delay MS]
 *
 * `--rest`: seconds under load before each fault. Proxies miss a host sooner that has answered at once for 20 s.
 * `--vaults`: where clusters keep it: in a folder of this disk, or as members on the machines of the three hosts.
 * `--delay`: how long everything needs from one node's machine to another, for each direction. The folder has no delay.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { until } from "../test/until.ts";
import { Lag } from "../test/cluster/lag.ts";
import { Links } from "../test/cluster/links.ts";
import { Nodes } from "../test/cluster/nodes.ts";
import type { Writers } from "../test/cluster/writers.ts";
import { BOTH, versionsOption, type Version } from "./cluster/versions.ts";
import { printFigures, printWrites, settled, startUnderLoad } from "./cluster/loaded-cluster.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "20" },
    signal: { type: "string", default: "SIGKILL" },
    clients: { type: "string", default: "8" },
    proxies: { type: "string", default: "1,3" },
    rest: { type: "string", default: "0" },
    versions: { type: "string", default: BOTH },
    vaults: { type: "string", default: "folder" },
    delay: { type: "string" },
  },
});

/**
 * One takeover on one timeline, from the logs of the proxy and of the new primary. `die`: until the proxy has the first
 * sign; after `kill -9` the kernel first frees the memory of the old primary, and only then closes its connections.
 * `route`: from the proxy's news that the new primary serves to the first acknowledged write.
 */
interface Takeover {
  readonly die: number;
  readonly detect: number;
  readonly agree: number;
  readonly order: number;
  readonly "catch up": number;
  readonly fence: number;
  readonly serve: number;
  readonly route: number;
  readonly total: number;
}

const PHASES = ["die", "detect", "agree", "order", "catch up", "fence", "serve", "route", "total"] as const;
const signal = values.signal as NodeJS.Signals;
const lag = values.delay === undefined ? null : new Lag(Number(values.delay));

const versions = await versionsOption(values.versions);
for (const proxies of values.proxies.split(",").map(Number))
  for (const version of versions) for (const vault of values.vaults.split(",")) await measure(proxies, version, vault);
await lag?.end();

async function measure(proxies: number, { name, program }: Version, vault: string): Promise<void> {
  const nodes = await Nodes.make({
    hosts: 3,
    proxies,
    program,
    extra: "health: { stable: 0, damp: 0 }",
    onMembers: vault === "members",
    ...(lag && { links: new Links(lag) }),
  });
  try {
    const writers = await startUnderLoad(nodes, Number(values.clients));
    const takeovers: Takeover[] = [];
    for (let round = 0; round < Number(values.rounds); round += 1) takeovers.push(await takeOver(nodes, writers));
    await writers.stop();
    const place = vault === "members" ? "on the disks of members" : "in a folder";
    report(`${name}, ${proxies} ${proxies === 1 ? "proxy" : "proxies"}, vault ${place}`, takeovers, writers);
  } finally {
    await nodes.end();
  }
}

async function takeOver(nodes: Nodes, writers: Writers): Promise<Takeover> {
  await sleep(Number(values.rest) * 1000);
  const primary = await settled(nodes);
  const acknowledged = writers.acknowledged.length;
  await until(() => writers.acknowledged.length > acknowledged + 50);
  const atMs = performance.now();
  const killedAtMs = Date.now();
  const before = writers.acknowledged.length;
  await nodes.signal(primary, signal);
  // A response that was on its way when the primary died still belongs to the old primary.
  await until(() => writers.acknowledged.length > before + Number(values.clients), { everyMs: 1 });
  const total = writers.firstAfterPauseMs(atMs) - atMs;
  await until(async () => ![null, primary].includes(await nodes.primary()));
  const taker = (await nodes.primary()) ?? "";
  if (signal === "SIGSTOP") await nodes.signal(primary, "SIGCONT");
  else nodes.start(primary);
  return phasesOf(nodes, taker, { killedAtMs, total });
}

function phasesOf(
  nodes: Nodes,
  taker: string,
  { killedAtMs, total }: { readonly killedAtMs: number; readonly total: number },
): Takeover {
  const event = lastEvent(nodes.log("proxy-1"), (line) => line["event"] === "served");
  const served = event["phases"] as Record<string, number> | null;
  const servedMs = Number(event["time"]) - killedAtMs;
  const own = lastEvent(nodes.log(taker), (line) => line["msg"] === "serving")["phasesMs"] as Record<string, number>;
  const within = own["total"] ?? 0;
  // `null`: the proxy heard of the new primary before it detected the failure itself.
  const detect = served?.["detectedMs"] ?? 0;
  return {
    die: Math.max(0, servedMs - (served?.["totalMs"] ?? 0)),
    detect,
    agree: served?.["agreedMs"] ?? 0,
    order: Math.max(0, (served?.["servingMs"] ?? 0) - within),
    "catch up": (own["verify"] ?? 0) + (own["apply"] ?? 0),
    fence: (own["fence"] ?? 0) + (own["confirm"] ?? 0),
    serve: own["open"] ?? 0,
    route: Math.max(0, total - servedMs),
    total,
  };
}

function lastEvent(log: string, matches: (line: Record<string, unknown>) => boolean): Record<string, unknown> {
  const lines = log
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  return lines.findLast(matches) ?? {};
}

function report(shape: string, takeovers: readonly Takeover[], writers: Writers): void {
  process.stdout.write(
    `${shape}: ${takeovers.length} takeovers after ${signal}, ${values.clients} clients, milliseconds\n`,
  );
  for (const phase of PHASES)
    printFigures(
      phase,
      takeovers.map((takeover) => takeover[phase]),
    );
  printWrites(writers);
}
