/**
 * Measures the cost of pools, in the released version and in today's: for each number of them, on one idle cluster of three hosts and two proxies, the size of
 * a host's heartbeat and the CPU time and memory of hosts and proxies; and after a host was killed, the time until
 * others serve all its pools, and how long a client waits that writes to the last of them.
 *
 *     node bench/pools.ts [--pools 1,12,100,300] [--idle 10] [--versions f5de56e,today] [--members] [--tls]
 */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { Authority } from "../test/certificates.ts";
import { Nodes, type Status } from "../test/cluster/nodes.ts";
import { askByName } from "../test/cluster/named-request.ts";
import { Writers } from "../test/cluster/writers.ts";
import { ClusterClient } from "../deploy/cli/cluster/cluster-client.ts";
import { SILENT } from "../test/deploy/console.ts";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { loadConfig } from "../shared/config/load-config.ts";
import { until } from "../test/until.ts";
import { BOTH, versionsOption, type Version } from "./cluster/versions.ts";

const { values } = parseArgs({
  options: {
    pools: { type: "string", default: "1,12,100,300" },
    idle: { type: "string", default: "10" },
    versions: { type: "string", default: BOTH },
    members: { type: "boolean", default: false },
    tls: { type: "boolean", default: false },
  },
});

const HOSTS = ["host-a", "host-b", "host-c"] as const;
const PROXIES = ["proxy-1", "proxy-2"] as const;
const PATIENCE = { everyMs: 100, limitMs: 300_000 };
const HEARTBEATS = 20;
const HEARTBEAT_SECONDS = 0.25;
/** Unit of `utime` and `stime` in `/proc`. */
const TICKS_PER_SECOND = 100;

interface Figures {
  readonly version: string;
  readonly pools: number;
  readonly startedMs: number;
  /** A host's answer to a heartbeat, and to one of a node that has no report yet. */
  readonly heartbeatBytes: number;
  readonly firstHeartbeatBytes: number;
  /** Percent of one core, and resident memory in MiB: the means of the hosts and of the proxies. */
  readonly cpu: readonly [number, number];
  readonly memory: readonly [number, number];
  readonly moved: number;
  readonly takenOverMs: number;
  readonly pauseMs: number;
}

async function measure(count: number, { name, program }: Version): Promise<Figures> {
  const pools = Array.from({ length: count }, (_, at) => `pool-${at + 1}`);
  const lines = pools.map(
    (id, at) => `  - { id: ${id}, routes: [{ host: ${id}.test }], preferred: [${HOSTS[at % 3]}] }`,
  );
  const nodes = await Nodes.make({
    hosts: 3,
    proxies: 2,
    program,
    onMembers: values.members,
    extra: [...tlsLines(), "pools:", ...lines].join("\n"),
  });
  try {
    const beganMs = performance.now();
    nodes.startAll();
    await served(nodes, pools.length, { gone: null, standbys: 0 });
    const startedMs = performance.now() - beganMs;
    // Hosts still open pools for a while after all are served.
    await served(nodes, pools.length, { gone: null, standbys: 2 });
    await rest(15);
    const { heartbeatBytes, firstHeartbeatBytes } = await bytesOfHeartbeats(nodes);
    const cpu = await idleCpu(nodes);
    const memory = [meanMiB(nodes, HOSTS), meanMiB(nodes, PROXIES)] as const;
    const victim = busiest(await nodes.status());
    const writers = await writeTo(nodes, victim.last);
    const killedMs = performance.now();
    await nodes.signal(victim.host, "SIGKILL");
    await served(nodes, pools.length, { gone: victim.host, standbys: 0 });
    const takenOverMs = performance.now() - killedMs;
    const before = writers.acknowledged.length;
    await until(() => writers.acknowledged.length > before);
    await writers.stop();
    return {
      pauseMs: writers.longestPauseMs,
      version: name,
      pools: count,
      startedMs,
      heartbeatBytes,
      firstHeartbeatBytes,
      cpu,
      memory,
      moved: victim.pools,
      takenOverMs,
    };
  } finally {
    await nodes.end();
  }
}

function tlsLines(): readonly string[] {
  if (!values.tls) return [];
  const authority = new Authority("bench");
  process.once("exit", () => authority.remove());
  const { cert, key, ca } = authority.issue("node");
  const files = JSON.stringify({ cert, key, ca });
  return [`tls: { control: ${files}, data: ${files} }`];
}

interface Wanted {
  readonly gone: string | null;
  readonly standbys: number;
}

/** Waits until both proxies see every pool served by a host other than `gone`, with this many standbys each. */
async function served(nodes: Nodes, count: number, { gone, standbys }: Wanted): Promise<void> {
  const isServed = (pool: Status["pools"][number]): boolean =>
    pool.state === "serving" && pool.primary !== gone && pool.standbys.length >= standbys;
  await until(async () => {
    const seen = await Promise.all(PROXIES.map((proxy) => nodes.status(proxy).catch(() => null)));
    return seen.every((status) => status?.pools.filter(isServed).length === count);
  }, PATIENCE);
}

function busiest({ pools }: Status): { readonly host: string; readonly pools: number; readonly last: string } {
  const [own = []] = [...Map.groupBy(pools, ({ primary }) => primary).values()].toSorted((a, b) => b.length - a.length);
  return { host: own[0]?.primary ?? HOSTS[0], pools: own.length, last: own.at(-1)?.id ?? "" };
}

async function writeTo(nodes: Nodes, pool: string): Promise<Writers> {
  const host = `${pool}.test`;
  await askByName(`${nodes.url()}/spaces/load`, { host, method: "PUT", body: "{}" });
  const writers = new Writers({ url: () => nodes.url(), clients: 1, space: "load", host, restMs: 50 });
  await rest(3);
  writers.longestPauseMs = 0;
  return writers;
}

/** Asks a host as a proxy does. */
async function bytesOfHeartbeats(nodes: Nodes): Promise<Pick<Figures, "heartbeatBytes" | "firstHeartbeatBytes">> {
  const config = loadConfig(nodes.config, {});
  const link = await ClusterClient.open(config, SILENT);
  const [host] = config.hosts;
  if (host === undefined) throw new Error("the cluster has no host");
  const to = { id: host.id, address: host.control };
  const sizes: number[] = [];
  let known: { readonly poolsVersion?: string } = {};
  try {
    while (sizes.length <= HEARTBEATS) {
      const answer = await link.send("heartbeat", to, { bootId: null, originMs: 0, ...known }, 5000);
      sizes.push(Buffer.byteLength(JSON.stringify(answer)));
      const { poolsVersion } = answer.report;
      known = poolsVersion === undefined ? {} : { poolsVersion };
      await rest(HEARTBEAT_SECONDS);
    }
  } finally {
    link.close();
  }
  const [first = 0, ...others] = sizes;
  return { heartbeatBytes: Math.round(mean(others)), firstHeartbeatBytes: first };
}

async function idleCpu(nodes: Nodes): Promise<readonly [number, number]> {
  const seconds = Number(values.idle);
  const before = new Map([...HOSTS, ...PROXIES].map((id) => [id, ticksOf(nodes.pid(id))]));
  await rest(seconds);
  const percent = (ids: readonly (typeof HOSTS | typeof PROXIES)[number][]): number =>
    mean(ids.map((id) => ((ticksOf(nodes.pid(id)) - (before.get(id) ?? 0)) / TICKS_PER_SECOND / seconds) * 100));
  return [percent(HOSTS), percent(PROXIES)];
}

function ticksOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  return Number(fields[11]) + Number(fields[12]);
}

const meanMiB = (nodes: Nodes, ids: readonly string[]): number =>
  mean(
    ids.map((id) => Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${nodes.pid(id)}/status`, "utf8"))?.[1]) / 1024),
  );

const mean = (figures: readonly number[]): number => figures.reduce((sum, figure) => sum + figure, 0) / figures.length;

const rest = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

function print(figures: readonly Figures[]): void {
  const head = [
    "version",
    "pools",
    "all served after",
    "heartbeat",
    "first heartbeat",
    "host cpu",
    "host memory",
    "proxy cpu",
    "proxy memory",
    "moved",
    "served again after",
    "pause of a client",
  ];
  process.stdout.write(`${plainTable(head, figures.map(rowOf))}\n`);
}

const rowOf = (figures: Figures): readonly (string | number)[] => {
  const { version, pools, startedMs, heartbeatBytes, firstHeartbeatBytes, cpu, memory, moved, takenOverMs } = figures;
  return [
    version,
    pools,
    `${(startedMs / 1000).toFixed(1)} s`,
    `${heartbeatBytes} B`,
    `${firstHeartbeatBytes} B`,
    `${cpu[0].toFixed(1)} %`,
    `${memory[0].toFixed(0)} MiB`,
    `${cpu[1].toFixed(1)} %`,
    `${memory[1].toFixed(0)} MiB`,
    moved,
    `${(takenOverMs / 1000).toFixed(2)} s`,
    `${(figures.pauseMs / 1000).toFixed(2)} s`,
  ];
};

const versions = await versionsOption(values.versions);
const all: Figures[] = [];
for (const count of values.pools.split(",").map(Number))
  for (const version of versions) {
    const figures = await measure(count, version);
    all.push(figures);
    process.stderr.write(`${rowOf(figures).join("  ")}\n`);
  }
print(all);
