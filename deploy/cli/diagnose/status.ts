/**
 * `hotspare status`: shows pools, hosts and proxies, as reported by the nodes. It does not need the vault, but
 * certificates if there is TLS. It needs the secret only if no proxy answers, to show decisions and whole reports, and
 * to be sure that no configuration names a pool of the vault.
 */
import type { Command } from "commander";
import type { UnconfiguredPool } from "../../../host/vault/unconfigured-pools.ts";
import { sleep } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { STILL_ROUTED, strandedText } from "../../../proxy/status/findings/address-findings.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../../shared/errors.ts";
import { clusterStatus, isAsWanted, NO_GOSSIP, untrustedHost, type ClusterStatus } from "../cluster/cluster-status.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { fullDisks, leftText } from "./findings/disk-findings.ts";
import type { DiskFacts } from "./findings/evidence/facts.ts";
import { lostPools } from "./lost-pools.ts";
import { readMachine } from "./own-processes.ts";
import { readDisks } from "./read-disks.ts";
import { statusText } from "./status-text.ts";
import { startObstacles } from "../../../shared/live-config/start-obstacles.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { LATE } from "../../../shared/wire/transport/send-failure.ts";
import { askMembers } from "../vault-reader/ask-members.ts";
import { withClient } from "../cluster/with-client.ts";
import { isServedElsewhere } from "../../../proxy/status/findings/reach-findings.ts";
import { isShutOut } from "../../../proxy/status/proxy-status.ts";
import { mayBeCutOff } from "../../../proxy/status/findings/judged-view.ts";
import { awaitsProgram, onlyAtText } from "../../../proxy/status/findings/pool-findings.ts";
import type { ClusterSnapshot } from "../cluster/cluster-client.ts";
import { refuseOtherCluster } from "../cluster/machine/other-cluster.ts";
import { readUpLogs, type UpFacts } from "../cluster/machine/up-logs.ts";

interface StatusOptions extends CommandOptions {
  readonly watch?: true;
}

const WATCH_MS = 1000;
const CUT_OFF = "Only one proxy answers, so this machine may be cut off while the others serve";
const REFUSED = "Other proxies run, but do not talk to this one, so it is not known here whether they serve";
const CLEAR = "\u001B[H\u001B[2J";

export function statusCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Shows pools, hosts and proxies. Exit code 0 if all pools that should be served accept writes, each floating address has a proxy and no public certificate has expired, otherwise 69.",
    )
    .option("--watch", "refresh every second, until Ctrl-C");
  configuredCommand(command, context, run, "hotspare status --watch --config hotspare.yaml");
}

async function run(config: Config, { watch, json }: StatusOptions, context: CommandContext): Promise<void> {
  refuseOtherCluster(config, context.env);
  const unusable: unknown[] = [];
  const onUnusable = (error: unknown): void => void unusable.push(error);
  const { sockets } = await openCommandNetworks(config, ["admin", "control"], context, { onUnusable });
  if (watch) for (const error of unusable) context.warn(reasonOf(error));
  // An operator who reads that a node has another configuration restarts it, and it would stay down.
  for (const { message } of startObstacles(config)) context.warn(`a node cannot start with this file: ${message}`);
  const own = await nodesOnThisMachine(config, thisMachine(context.clock));
  const snapshot = (): Promise<ClusterSnapshot | null> => snapshotIfSigned(config, context);
  let unconfigured: readonly UnconfiguredPool[] | null = null;
  const askNodes = async (): Promise<readonly [ClusterStatus, readonly UnconfiguredPool[]]> => {
    const asked = await clusterStatus(config, { sockets, clock: context.clock, snapshot });
    const disks = await readDisks(config, own, readMachine(config, own), context.clock);
    const status = withLastErrors(withDisks(asked, disks), readUpLogs(config));
    // Once is enough: the configuration of this command stays the same, and the share has other work.
    return [status, (unconfigured ??= await lostPools(config, status, own, context))];
  };
  for (;;) {
    // A silent machine costs each question its whole time limit, so the questions run side by side.
    const [[status, lost], members] = await Promise.all([askNodes(), askMembers(config, context)]);
    const clear = watch && !json && context.screen !== null && context.colours ? CLEAR : "";
    const text = (): string =>
      `${clear}${statusText(status, { ...context, config, unconfigured: lost, members, own: toldApart(config, own) })}`;
    context.print(
      json
        ? JSON.stringify({ ...marked(status, own), unconfigured: lost, ...(members.length > 0 && { members }) })
        : text(),
    );
    // Shows what nodes say to anybody, and then why it may be less than usual.
    if (!watch && unusable.length > 0) throw unusable[0];
    if (!watch) return refuse(config, status);
    await sleep(context.clock, WATCH_MS);
  }
}

/** A host that ended because of its disk cannot say so itself. */
function withDisks(status: ClusterStatus, disks: readonly DiskFacts[]): ClusterStatus {
  const full = fullDisks(disks);
  const textOf = (disk: DiskFacts): string => `the disk of ${disk.folder} is full: ${leftText(disk)}`;
  const hosts = status.hosts.map((host) => {
    const denied =
      host.health !== "up"
        ? disks.flatMap((disk) => (disk.host === host.id && !disk.isOfMember ? (disk.denied ?? []) : []))
        : [];
    const texts = [...full.filter((disk) => disk.host === host.id).map(textOf), ...denied];
    return texts.length === 0 ? host : { ...host, alarms: [...texts, ...host.alarms] };
  });
  return { ...status, hosts };
}

/** Adds the error with which a host of `up` has ended. It adds none if `up` is stopped, because somebody may have corrected it since. */
function withLastErrors(status: ClusterStatus, up: UpFacts | undefined): ClusterStatus {
  if (status.source === "nobody") return status;
  const hosts = status.hosts.map((host) => {
    const error = host.health === "up" ? undefined : up?.lastErrors.get(host.id);
    return error === undefined ? host : { ...host, alarms: [...host.alarms, `its last error: ${error}`] };
  });
  return { ...status, hosts };
}

/** Returns `null` if this machine lacks the secret or a certificate. */
async function snapshotIfSigned(config: Config, context: CommandContext): Promise<ClusterSnapshot | null> {
  try {
    return await withClient(config, context, (client) => client.snapshot());
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    return null;
  }
}

/** `own`: ids of the nodes on this machine. */
function marked(status: ClusterStatus, own: ReadonlySet<string>) {
  const mark = <Node extends { readonly id: string }>(node: Node) => ({ ...node, own: own.has(node.id) });
  return { ...status, hosts: status.hosts.map(mark), proxies: status.proxies.map(mark) };
}

/** Marks nothing if all nodes run on this machine. */
const toldApart = ({ hosts, proxies }: Config, own: ReadonlySet<string>): ReadonlySet<string> =>
  own.size === hosts.length + proxies.length ? new Set() : own;

/** Sets the exit code. @throws {HotspareError} HS_UNREACHABLE, HS_POOL_UNSERVED. */
function refuse(config: Config, status: ClusterStatus): void {
  const { proxies, hosts, tls } = config;
  const { pools, source } = status;
  if (source === "nobody") {
    const addresses = [...proxies.map(({ admin }) => admin), ...hosts.map(({ control }) => control)];
    const address = addresses.map(formatAddress).join(", ");
    throw new HotspareError("HS_UNREACHABLE", {
      what: "any node",
      address,
      reason: silenceText(status, readUpLogs(config)),
    });
  }
  const unserved = pools.find((pool) => !isAsWanted(pool));
  if (!unserved) {
    refuseUnheld(status);
    refuseCutOffHolder(status, tls);
    return refuseExpired(status);
  }
  const { id, state, trouble = null } = unserved;
  const view = { ...status, members: [] };
  const elsewhere = isServedElsewhere(unserved, view)
    ? "that holds only for this machine's proxy, which cannot reach the primary. Other proxies serve it"
    : null;
  const what = awaitsProgram(unserved) ? "its program still starts" : `its state is ${state}`;
  const reason = [what, elsewhere ?? trouble, onlyAtText(unserved)].filter((text) => text !== null).join(": ");
  const isRefused = status.proxies.some((proxy) => proxy.reason?.startsWith(NO_GOSSIP));
  const doubt = mayBeCutOff(status) ? `. ${isRefused ? REFUSED : CUT_OFF}` : "";
  throw new HotspareError("HS_POOL_UNSERVED", { pool: id, reason: `${reason}${doubt}` });
}

/** A node whose TLS handshake fails is running, and a restart would not help it. One that answers late may only be busy. */
function silenceText(status: ClusterStatus, up: UpFacts | undefined): string {
  const running = untrustedHost(status);
  if (running !== undefined)
    return `${running.id} listens, but the connection fails: ${running.reason}. Run hotspare doctor`;
  const late = status.hosts.find(({ reason }) => LATE.test(reason ?? ""));
  return late === undefined
    ? `none of them answers${up === undefined ? "" : `. To start them, run ${up.command}`}`
    : `${late.id} accepts connections, but does not answer in time. The machines may only be busy: run hotspare doctor before you restart anything`;
}

/** Clients of an address that no proxy has reach nothing, however well the pools are. */
function refuseUnheld({ addresses, pools, proxies, source }: ClusterStatus): void {
  const isExported = (pool: string | null): boolean => pools.some(({ id, exported }) => id === pool && exported);
  const unheld = addresses.find(({ holder, pool }) => holder === null && !isExported(pool));
  if (unheld === undefined) return;
  const reason = `no proxy ${source === "proxies" ? "" : "that answers "}has this address. Run hotspare doctor`;
  const details = { what: "the cluster", address: unheld.ip, reason };
  const message = `No proxy can move the address ${unheld.ip}: ${strandedText(unheld.ip, proxies) ?? STILL_ROUTED}. Run hotspare doctor`;
  throw new HotspareError("HS_UNREACHABLE", details, unheld.on === null && source === "proxies" ? { message } : {});
}

/** Clients of a floating address get what its holder reaches, however well this machine's proxy is. */
function refuseCutOffHolder({ addresses, pools, proxies }: ClusterStatus, tls: Config["tls"]): void {
  for (const { ip, holder, pool } of addresses) {
    const proxy = proxies.find(({ id }) => id === holder);
    if (proxy !== undefined && isShutOut(proxy, tls)) {
      const reason = `${holder} has this address, but its certificate has expired. Run hotspare doctor`;
      throw new HotspareError("HS_UNREACHABLE", { what: "the cluster", address: ip, reason });
    }
    const lacking = pools.find(({ primary, onlyAt }) => primary !== null && onlyAt?.includes(holder ?? "") === false);
    if (lacking !== undefined && pool === null && proxy?.health === "up") {
      const reason = `${holder} has this address, but its configuration lacks that pool. Run hotspare doctor`;
      throw new HotspareError("HS_UNREACHABLE", { what: `pool ${lacking.id}`, address: ip, reason });
    }
    const unreached = proxy?.unreached ?? [];
    const lost = pools.find(({ id, primary }) => (pool ?? id) === id && unreached.includes(primary ?? ""));
    if (lost === undefined) continue;
    const reason = `${holder} has this address, but does not reach ${lost.primary}. Run hotspare doctor`;
    throw new HotspareError("HS_UNREACHABLE", { what: `pool ${lost.id}`, address: ip, reason });
  }
}

/** No client gets through if each proxy has such a certificate. One whose clock is wrong may only believe so. */
function refuseExpired({ proxies }: ClusterStatus): void {
  const reasons = proxies
    .filter(({ health, quarantined }) => health === "up" && !quarantined)
    .map(({ certificates }) =>
      certificates.find(({ isRejected, reason }) => isRejected && reason.startsWith("tls.public")),
    );
  const [first] = reasons;
  if (first === undefined || reasons.includes(undefined)) return;
  const reason = `clients reject its certificate (${first.reason}). Run hotspare doctor`;
  throw new HotspareError("HS_UNREACHABLE", { what: "the cluster", address: "its proxies", reason });
}
