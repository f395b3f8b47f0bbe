/**
 * Collects the state of a cluster from its nodes: from the proxies' admin addresses, or, if no proxy answers, from the
 * hosts. Names each silent node with the reason. Never hangs or throws.
 */
import { shownState } from "../../../proxy/status/findings/pool-findings.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import type { NodeSockets } from "../../../shared/net/sockets.ts";
import { LATE } from "../../../shared/wire/transport/send-failure.ts";
import { releaseName } from "../../../shared/wire/release-name.ts";
import { clusterAddresses, isDisputed, type ClusterAddress } from "../../../proxy/status/address-view.ts";
import { askedAddresses, metricsOf } from "./asked-addresses.ts";
import { askJson } from "./ask-json.ts";
import { differenceText, heardView, mergedView } from "./merged-view.ts";
import { nodesOnThisMachine, thisMachine } from "./machine/nodes-on-this-machine.ts";
import {
  ProbeBody,
  View,
  type HostStatus,
  type MaintenanceStatus,
  type PoolStatus,
  type ProxyNodeStatus,
} from "../../../proxy/status/status-view.ts";
import { formatAddress, isLoopback, isWildcard, type Address } from "../../../shared/net/address.ts";
import { OF_PROXY } from "../../../proxy/status/reported-fields.ts";
import { clusterView, type HeardHost, type SeenPool } from "../../../proxy/status/cluster-view.ts";
import {
  exclusionReason,
  NO_DECISIONS,
  poolDecisions,
  type Decisions,
} from "../../../shared/formats/revisions/decisions.ts";
import { exportEntry, isSealedByCopy } from "../../../shared/formats/revisions/pool-decisions.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { dialledProxies } from "./dialled-proxies.ts";
import type { ClusterSnapshot } from "./cluster-client.ts";

export const ONLY_THERE = "is only for its own machine";
export const NO_GOSSIP = "it runs, but exchanges no messages with";

type Unshown = "pools" | "sees" | "clockDeviationMs" | "health" | "reason" | "agrees";

/** A proxy as it reports itself, or as others report it. */
export interface ProxyAnswer extends Readonly<Required<Omit<ProxyNodeStatus, Unshown>>> {
  readonly health: string;
  /** Whether it sees the same primaries, epochs and hosts as shown here; `null` if it did not answer. */
  readonly agrees: boolean | null;
  /** Why it did not answer; `null` if it did. */
  readonly reason: string | null;
  /** What it sees otherwise than shown here; `null`: nothing, or unknown. */
  readonly differs?: string | null;
  /** Hosts that it takes for down. */
  readonly unreached?: readonly string[];
  /** Hosts that it reaches, although they are shown as down. Absent: none, or it did not answer. */
  readonly stillReached?: readonly string[];
  /** Its version for people. */
  readonly release: string | null;
}

/** What one proxy sees, with what others and this command add. */
export interface ClusterStatus extends Omit<View, "proxies" | "addresses" | "self" | "workers" | "members"> {
  /** Hash of the configuration of this command. A host with another hash has another copy of the file. */
  readonly configHash: string;
  /** No host has told this command what other commands have added, so a node with another hash may have the same file. */
  readonly lacksDecisions?: true;
  readonly proxies: readonly ProxyAnswer[];
  /** Floating addresses with their holders; empty without any, and if no proxy answered. */
  readonly addresses: readonly ClusterAddress[];
  /** The proxy whose clock is the reference; `null` if none answered that reports this. */
  readonly clockReference: string | null;
  readonly clockDispute: string | null;
  readonly maintenance: MaintenanceStatus | null;
  /** The source of the status: `nobody` if no node answered. */
  readonly source: "proxies" | "hosts" | "nobody";
}

/** Returns whether the pool is served and accepts writes, or is exported and should not be served. */
export const isAsWanted = ({ exported = null, ...pool }: Pick<PoolStatus, "state" | "exported" | "program">): boolean =>
  shownState(pool) === "serving" || (exported !== null && !isSealedByCopy(exported));

/** Returns a host that listens, but with which TLS fails. It may serve all clients. */
export const untrustedHost = ({ hosts }: ClusterStatus): HostStatus | undefined =>
  hosts.find(({ health, reason }) => health === "unknown" && reason !== null);

/** The means to ask the nodes. */
export interface StatusQuery {
  readonly sockets: Pick<NodeSockets, "admin" | "control">;
  readonly clock: Clock;
  /**
   * Asks the hosts with signed messages, for when no proxy answers. Without that they tell no decisions of operators, and only
   * a part of their reports. Returns `null` if this machine cannot sign.
   */
  readonly snapshot?: () => Promise<ClusterSnapshot | null>;
}

const TIMEOUT_MS = 2000;
/** For the second question to a proxy that has accepted the first one. */
const BUSY_TIMEOUT_MS = 6000;
/** What older proxies do not say. */
const NOT_SHOWN = { clockDispute: null, maintenance: null, backups: [], lostPools: [], differingCode: [] };

/** Takes at most about three times the time-out of one request. It asks once more if the first answers leave a doubt. */
export async function clusterStatus(config: Config, asking: StatusQuery): Promise<ClusterStatus> {
  const status = await statusOnce(config, asking);
  if (mayBeBusy(status)) return await statusOnce(config, asking, BUSY_TIMEOUT_MS);
  // The proxies answer at different moments, between which an address may have moved.
  return status.addresses.some(isDisputed) ? await statusOnce(config, asking) : status;
}

/** On a busy machine the proxy and the primary are both late, and the other hosts alone would say that nobody serves. */
const mayBeBusy = ({ source, proxies, pools }: ClusterStatus): boolean =>
  source !== "proxies" &&
  !pools.every(isAsWanted) &&
  proxies.some(({ reason }) => LATE.test(reason?.replace(ADDRESS_PREFIX, "") ?? ""));

const ADDRESS_PREFIX = /^\S+: /;

async function statusOnce(config: Config, asking: StatusQuery, timeoutMs = TIMEOUT_MS): Promise<ClusterStatus> {
  const answers = await Promise.all(
    dialledProxies(config).map(async ({ id, admin }) => ({
      id,
      ...(await askProxy(config, { id, admin }, { ...asking, timeoutMs })),
    })),
  );
  const unheard = answers.flatMap(({ id, view }) => (view === null ? [id] : []));
  const hidden = await hiddenProxies(config, unheard, asking);
  const refusing = answers.flatMap(({ id, reason }) =>
    !hidden.has(id) && reason?.includes("ECONNREFUSED") ? [id] : [],
  );
  const moved = await movedProxies(config, refusing, asking);
  const asked = answers.map((one) => ({ ...one, reason: hidden.get(one.id) ?? moved.get(one.id) ?? one.reason }));
  const views = asked.flatMap(({ view }) => view ?? []);
  const chosen =
    mergedView(asked.flatMap(({ id, view }) => (view === null ? [] : [{ id, view }]))) ??
    (await viewOfHosts(config, asking));
  const { present, ...expected } = await expectedHash(config, chosen, asking);
  if (hasOtherProxies(config, present)) return await statusOnce(present, asking, timeoutMs);
  const { sockets, clock } = asking;
  const addresses = await askedAddresses(config, clusterAddresses(chosen, views), { sockets: sockets.control, clock });
  // These three are true only of the proxy that was chosen.
  const { self = null, workers: _workers, members: _members, ...shown } = chosen;
  return {
    ...NOT_SHOWN,
    copyOf: config.copyOf,
    ...shown,
    ...expected,
    proxies: asked.map(({ id, view, reason, isUntrusted = false }) => {
      const told = { ...NOT_TOLD, ...toldOf(id, view === null ? views : [view]) };
      const { clockOffsetMs = null, clockErrorMs = null, offline = null } = entryOf(chosen, id) ?? {};
      const seen = view ?? heardView(id, chosen);
      const stillReached = (view?.hosts ?? []).flatMap((host) =>
        host.health === "up" && chosen.hosts.some((one) => one.id === host.id && one.health === "down")
          ? [host.id]
          : [],
      );
      return {
        ...told,
        ...(stillReached.length > 0 && { stillReached }),
        id,
        ...(view
          ? { health: "up", agrees: sameView(view, withPoolsOf(views, chosen)), reason }
          : heardOf(id, chosen, reason ?? "", hidden.has(id) || isUntrusted)),
        ...(moved.has(id) && { health: "up" }),
        differs: differenceText(seen, chosen),
        unreached: seen.hosts.flatMap((host) => (host.health === "down" ? [host.id] : [])),
        clockOffsetMs,
        clockErrorMs,
        quarantined: view === null ? null : told.quarantined,
        // The first release had no floating addresses.
        release: told.version && releaseName(told.version, view && view.addresses !== undefined),
        protocol: toldOf(id, views).protocol ?? null,
        offline,
      };
    }),
    addresses,
    clockReference: self,
    untold: [...new Set(views.flatMap(({ untold = [] }) => untold))],
    source: views.length > 0 ? "proxies" : chosen.hosts.some(({ health }) => health === "up") ? "hosts" : "nobody",
  };
}

/** Nodes run with what commands have added, also if they cannot write it into their files. Only hosts know those decisions. */
async function expectedHash(
  config: Config,
  view: View,
  { snapshot }: StatusQuery,
): Promise<Pick<ClusterStatus, "configHash" | "lacksDecisions"> & { readonly present: Config }> {
  const differs = view.hosts.some(({ configHash }) => configHash !== null && configHash !== config.hash);
  const signed = differs ? await snapshot?.() : null;
  if (signed?.hosts.some(({ report }) => report !== null)) {
    const present = effectiveConfig(config, signed.decisions);
    return { present, configHash: present.hash };
  }
  // A host that waits for its vault has only its file, and counts as down.
  const lacks = (differs || view.hosts.every(({ health }) => health !== "up")) && hasOtherPools(config, view);
  return { present: config, configHash: config.hash, ...(lacks && { lacksDecisions: true }) };
}

/** Returns whether a proxy has joined or left, and the file does not say so. */
export const hasOtherProxies = (file: Config, { proxies }: Config): boolean =>
  proxies.length !== file.proxies.length || proxies.some(({ id }) => file.proxies.every((one) => one.id !== id));

/** Returns whether the nodes have more pools than the file, as after `pool add`. */
export const hasOtherPools = (config: Pick<Config, "pools">, { pools }: Pick<View, "pools">): boolean =>
  config.pools.length < pools.length && config.pools.every(({ id }) => pools.some((pool) => pool.id === id));

/** Describes a proxy that this machine cannot ask, for example because it runs elsewhere, from the reports of other proxies. */
function heardOf(
  id: string,
  view: View,
  silence: string,
  isHidden: boolean,
): Pick<ProxyAnswer, "health" | "agrees" | "reason"> {
  const { health = "unknown", agrees = null, reason: refusal = null } = entryOf(view, id) ?? {};
  const reason = refusal === null ? silence : `${NO_GOSSIP} ${view.self}: ${refusal}; ${silence}`;
  if (health === "unknown") return { health: isHidden ? "unknown" : "down", agrees: null, reason };
  // Proxies compare only their pools.
  return {
    health,
    agrees: agrees && differenceText(heardView(id, view), view) === null,
    reason: `${reason}; its health is as ${view.self} reports it`,
  };
}

/**
 * Returns why nobody here can ask some of the silent proxies: they run on other machines, with the admin address on loopback. So
 * their silence says nothing about them.
 */
export async function hiddenProxies(
  config: Config,
  unheard: readonly string[],
  { clock }: Pick<StatusQuery, "clock">,
): Promise<ReadonlyMap<string, string>> {
  const silent = dialledProxies(config).filter(
    ({ id, admin }) => (isLoopback(admin.host) || isWildcard(admin)) && unheard.includes(id),
  );
  if (silent.length === 0) return new Map();
  const own = await nodesOnThisMachine({ ...config, hosts: [], proxies: silent }, thisMachine(clock));
  return new Map(
    silent
      .filter(({ id }) => !own.has(id))
      .map(({ id, admin }) => [
        id,
        `its admin address ${formatAddress(admin)}${isWildcard(admin) ? ", as commands dial it," : ""} ${ONLY_THERE}`,
      ]),
  );
}

/** Returns a remark on each of these proxies that runs all the same. A proxy keeps its `admin` address until it restarts. */
async function movedProxies(
  config: Config,
  refusing: readonly string[],
  { sockets, clock }: StatusQuery,
): Promise<ReadonlyMap<string, string>> {
  const remarks = new Map<string, string>();
  const ask = async (proxy: Config["proxies"][number]): Promise<void> => {
    if ((await metricsOf(proxy, { sockets: sockets.control, clock })) !== null)
      remarks.set(proxy.id, `it runs, but not at the admin address of this file, ${formatAddress(proxy.admin)}`);
  };
  await Promise.all(config.proxies.filter(({ id }) => refusing.includes(id)).map(ask));
  return remarks;
}

const entryOf = ({ proxies = [] }: View, proxy: string) => proxies.find(({ id }) => id === proxy);

/** `isUntrusted`: TLS failed or a token is needed, which says nothing about the health of the proxy. */
type Asked = { readonly isUntrusted?: boolean } & (
  | { readonly view: View; readonly reason: null }
  | { readonly view: null; readonly reason: string }
);

const NOT_TOLD = { ...OF_PROXY.from(null), quarantined: null, version: null, issued: [], speaks: null, node: null };

/** Returns each field of a proxy from the first view that has a value for it. */
function toldOf(id: string, views: readonly View[]): Partial<ProxyNodeStatus> {
  const told = views.flatMap((view) => Object.entries(entryOf(view, id) ?? {}));
  return Object.fromEntries(told.filter(([, value]) => value !== null).toReversed());
}

async function askProxy(
  { cluster }: Config,
  { id, admin: address }: { readonly id: string; readonly admin: Address },
  { sockets, clock, timeoutMs }: StatusQuery & { readonly timeoutMs: number },
): Promise<Asked> {
  const question = { address, path: "/api/v1/status", sockets: sockets.admin, clock, timeoutMs };
  const asked = await askJson(question, View);
  if (asked.body === null)
    return {
      view: null,
      reason: `${formatAddress(address)}: ${asked.reason}`,
      isUntrusted: asked.isUntrusted ?? false,
    };
  const { cluster: found, self = id } = asked.body;
  if (found === cluster && self === id) return { view: asked.body, reason: null };
  // Admin addresses are on loopback: instead of another machine's proxy, one of this machine may answer.
  const reason = found === cluster ? `it is ${self}` : `it is a proxy of the cluster ${found}`;
  return { view: null, reason: `${formatAddress(address)}: ${reason}` };
}

/** Leaves out pools that these proxies have only heard of: the proxy that has such a pool is the one that disagrees. */
const withPoolsOf = (views: readonly View[], merged: View): View => ({
  ...merged,
  pools: merged.pools.filter(({ id }) => views.some(({ pools }) => pools.some((pool) => pool.id === id))),
});

function sameView(one: View, other: View): boolean {
  const essence = ({ pools, hosts }: View): string =>
    JSON.stringify([
      pools.map(({ id, state, epoch, primary }) => [id, state, epoch, primary].join(" ")).toSorted(),
      hosts.map(({ id, health }) => [id, health].join(" ")).toSorted(),
    ]);
  return essence(one) === essence(other);
}

async function viewOfHosts(config: Config, { sockets, clock, snapshot }: StatusQuery): Promise<View> {
  const question = { path: "/health", sockets: sockets.control, clock, timeoutMs: TIMEOUT_MS };
  const [signed = null, answers] = await Promise.all([
    snapshot?.(),
    Promise.all(
      config.hosts.map(async ({ id, control: address }) => ({
        id,
        ...(await askJson({ ...question, address }, ProbeBody)),
      })),
    ),
  ]);
  const hosts = answers.map(({ id, ...answer }): HeardHost => {
    const whole = signed?.hosts.find(({ host }) => host.id === id)?.report;
    const heard = { id, ageMs: 0, isFresh: true };
    // A failure of TLS may be one of this machine.
    if (answer.body === null)
      return { ...heard, health: answer.isUntrusted ? "unknown" : "down", reason: answer.reason, report: null };
    return { ...heard, health: "up", reason: null, report: whole ?? { ...answer.body, probe: answer.body.vault } };
  });
  const bodies = answers.flatMap(({ body }) => body ?? []);
  const decisions = signed?.decisions ?? NO_DECISIONS;
  // A host may have pools that this copy of the configuration lacks.
  const ids = new Set([
    ...config.pools.map(({ id }) => id),
    ...bodies.flatMap(({ pools }) => pools.map(({ pool }) => pool as PoolId)),
  ]);
  const seen = [...ids].map((id) => seenPool(id, bodies, decisions));
  const view = clusterView({ config, decisions, hosts, wallMs: clock.wallMs() }, seen);
  const isWhole = signed?.hosts.some(({ report }) => report !== null) === true;
  return {
    ...view,
    pools: view.pools.map((pool) => ({ ...pool, parked: 0 })),
    hosts: view.hosts.map(({ offline, ...host }) => ({ ...host, ...UNMEASURED, ...(signed && { offline }) })),
    proxies: config.proxies.map(({ id }) => ({ id, offline: exclusionReason(decisions, id) })),
    backups: isWhole ? view.backups : [],
  };
}

const UNMEASURED = { clockOffsetMs: null, clockErrorMs: null };

/** A deposed host that does not know it yet may also report that it serves, so the newest epoch counts. */
function seenPool(id: PoolId, bodies: readonly ProbeBody[], decisions: Decisions): SeenPool {
  const entries = bodies.flatMap(({ host, pools }) =>
    pools.filter(({ pool }) => pool === id).map((entry) => ({ host, ...entry })),
  );
  const [primary] = entries.filter(({ serving }) => serving).toSorted((one, other) => other.epoch - one.epoch);
  const state = primary ? "serving" : bodies.length > 0 ? "waiting" : "unknown";
  return {
    id,
    state: exportEntry(poolDecisions(decisions), id) === null ? state : "exported",
    epoch: Math.max(0, ...entries.map(({ epoch }) => epoch)),
    primary: primary?.host ?? null,
  };
}
