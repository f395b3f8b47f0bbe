/** Builds the data of `/api/v1/status` and the page: the view of the cluster, with what only a proxy knows. */
import { isOnlyStarting } from "../../shared/wire/vault-outage.ts";
import { isDataRejected } from "../../shared/tls/reported-concerns.ts";
import { hasExpired, MISTRUST, SHUT_OUT } from "../../shared/wire/eligibility.ts";
import type { PeerClocks } from "../../shared/clocks/peer-clocks.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { excludedHosts, exclusionReason, poolDecisions } from "../../shared/formats/revisions/decisions.ts";
import { soleHostOf } from "../../shared/formats/revisions/pool-decisions.ts";
import type { MemberState } from "../../shared/vault/members/member-states.ts";
import { PROTOCOL } from "../../shared/wire/transport/protocol-range.ts";
import { peerStateOf } from "../core/gossip/gossip.ts";
import { candidates, lacksProgram, type Candidates } from "../core/failover/candidates.ts";
import { hostLoad } from "../core/failover/host-load.ts";
import { isUnreached, type HostHealth, type Verdict } from "../core/health/host-health.ts";
import type { FailureKind } from "../core/health/probe-estimator.ts";
import type { ObservationContent } from "../core/gossip/observation.ts";
import { poolTrouble } from "./pool-trouble.ts";
import type { ClockDisagreement } from "../../shared/clocks/clock-median.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";
import type { PoolView } from "../core/failover/pool-view.ts";
import type { WorkerCount } from "../relay/traffic.ts";
import type { ProxyState, Rules } from "../core/step.ts";
import type { AddressStatus } from "./address-status.ts";
import type { HostStatus, PoolStatus, ProxyNodeStatus, View } from "./status-view.ts";
import { OF_PROXY } from "./reported-fields.ts";
import { clusterView, isCurrent, type HeardHost, type SeenPool } from "./cluster-view.ts";

/** A proxy of this version has all fields. The command adds `onlyAt`. */
type Whole<Status> = Readonly<Required<Omit<Status, "onlyAt">>>;

export interface ProxyStatus extends Whole<Omit<View, "pools" | "hosts" | "proxies" | "addresses" | "self">> {
  readonly pools: readonly Whole<PoolStatus>[];
  readonly hosts: readonly Whole<HostStatus>[];
  readonly proxies: readonly Whole<ProxyNodeStatus>[];
  readonly addresses: readonly AddressStatus[];
  readonly self: NodeId;
}

export interface StatusSource {
  readonly config: Config;
  readonly self: NodeId;
  readonly state: ProxyState;
  readonly clocks: PeerClocks;
  /** Why this proxy distrusts its own clock. */
  readonly quarantined: string | null;
  /** Returns why that proxy rejects messages of this one. */
  readonly refusal: (proxy: NodeId) => string | null;
  readonly nowMs: number;
  readonly rules: Rules;
  readonly protocolProblem: (node: NodeId) => string | null;
  /** Returns why this proxy and the host reject the certificate of one another. */
  readonly tlsRefusal: (host: NodeId) => string | null;
  readonly parked: (pool: PoolId) => number;
  readonly workers: WorkerCount;
  readonly addresses: readonly AddressStatus[];
  readonly members: readonly MemberState[];
  readonly untold: readonly string[];
}

export function proxyStatus(source: StatusSource): ProxyStatus {
  const { config, self, state, clocks, nowMs } = source;
  const hosts = [...state.hosts.values()].map((health) => heardHost(health, source));
  const heard = { config, decisions: state.decisions, hosts, wallMs: nowMs + state.own.wallAheadMs };
  const view = clusterView(heard, [...state.pools.values()].map(seenPool));
  const current = new Set(hosts.filter(isCurrent).map(({ id }) => id));
  return {
    ...view,
    self,
    pools: view.pools.map((pool) => ({
      ...pool,
      ...poolOutlook(pool, source),
      ...(pool.state === "serving" && certificateTrouble(pool.primary, source)),
    })),
    hosts: view.hosts.map((host) => ({
      ...host,
      ...clockStatus(host.id, current.has(host.id) ? clocks : null),
      protocol: source.protocolProblem(host.id),
      certificates: certificatesOf(host.id, host.certificates, source),
    })),
    proxies: config.proxies.map(({ id }) => proxyNodeStatus(id, source)),
    clockDispute: disputeText(clocks.disagreement()),
    addresses: source.addresses,
    members: [...source.members],
    workers: source.workers,
    untold: [...source.untold],
  };
}

/** Returns what overrides the state of a served pool; `null`: its requests get new connections. */
function certificateTrouble(primary: string | null, { self, state, config }: StatusSource) {
  if (isShutOut(state.own, config.tls))
    return { state: "waiting", trouble: `the certificate of ${self} ${SHUT_OUT}` } as const;
  if (primary === null || !isDataRejected(state.own.certificates, primary)) return null;
  return { state: "waiting", trouble: `${self} and ${primary} ${MISTRUST}` } as const;
}

/** Whether hosts refuse new connections of this proxy for requests, because its certificate has expired. */
export const isShutOut = (own: Parameters<typeof hasExpired>[0], { data }: Pick<Config["tls"], "data">): boolean =>
  (data?.ca ?? null) !== null && hasExpired(own);

/** Nobody can know which of the two is wrong. */
function disputeText(dispute: ClockDisagreement | null): string | null {
  if (dispute === null) return null;
  const { ahead, behind, difference } = dispute;
  const figures = `${Math.round(difference.offsetMs)} ms (± ${Math.ceil(difference.errorMs)} ms)`;
  return `the clock of ${ahead} is ${figures} ahead of that of ${behind}; it is unknown which of them is wrong`;
}

function proxyNodeStatus(id: NodeId, source: StatusSource): Whole<ProxyNodeStatus> {
  const { self, clocks, state, nowMs, rules, refusal, protocolProblem } = source;
  const isSelf = id === self;
  const health = isSelf ? "up" : PEER_HEALTH[peerStateOf(state.gossip, id, nowMs, rules.gossip)];
  // The last report of a silent proxy is out of date.
  const content = health === "up" ? (state.gossip.known.get(id)?.content ?? null) : null;
  const reported = isSelf ? state.own : content;
  return {
    id,
    health,
    reason: isSelf ? null : refusal(id),
    offline: exclusionReason(state.decisions, id),
    agrees: isSelf ? true : content && agrees(content, state.pools),
    pools: content && poolsSeen(content),
    sees: isSelf ? ownView(state) : content && viewOf(content),
    version: content?.program ?? null,
    ...OF_PROXY.from(reported),
    issued: (reported?.issued?.has ?? []).map(({ name, endMs }) => ({ name, endMs })),
    protocol: isSelf ? null : protocolProblem(id),
    speaks: isSelf ? PROTOCOL : null,
    node: isSelf ? process.versions.node : null,
    ...clockStatus(id, health === "up" ? clocks : null),
    quarantined: isSelf ? source.quarantined : (content?.quarantined ?? null),
  };
}

const PEER_HEALTH = { unknown: "unknown", alive: "up", suspect: "suspect", dead: "down" } as const;

const agrees = ({ pools }: ObservationContent, own: ReadonlyMap<PoolId, PoolView>): boolean =>
  pools.every(({ pool, epoch, primary, opinion }) => {
    const view = own.get(pool as PoolId);
    // A proxy that starts while nobody serves knows no epoch, for as long as a schema entry runs.
    if (view !== undefined && Math.min(view.epoch, epoch) === 0 && view.opinion !== "well" && opinion !== "well")
      return true;
    return view?.epoch === epoch && (view.claim?.host ?? null) === primary && view.opinion === opinion;
  });

const poolsSeen = ({ pools }: ObservationContent) =>
  pools.map(({ pool, epoch, primary, opinion }) => ({ id: pool, epoch, primary: opinion === "well" ? primary : null }));

const ownView = ({ hosts }: ProxyState): Readonly<Record<string, Verdict["type"]>> =>
  Object.fromEntries([...hosts.values()].map(({ host, verdict }) => [host, verdict.type]));

const viewOf = ({ hosts }: ObservationContent): Readonly<Record<string, Verdict["type"]>> =>
  Object.fromEntries(hosts.map(({ host, verdict }) => [host, verdict]));

/** @param clocks `null` for a silent node, whose last measurement may be from before somebody set its clock. */
function clockStatus(node: NodeId, clocks: PeerClocks | null) {
  const offset = clocks?.estimate(node);
  return {
    clockOffsetMs: offset?.offsetMs ?? null,
    clockErrorMs: offset?.errorMs ?? null,
    clockDeviationMs: clocks?.deviationOf(node)?.offsetMs ?? null,
  };
}

const seenPool = ({ pool: id, state, epoch, claim }: PoolView): SeenPool => ({
  id,
  state,
  epoch,
  primary: state === "serving" ? (claim?.host ?? null) : null,
});

/** Returns what waits for the pool, and what the proxy would do about it. */
function poolOutlook({ id, trouble }: { readonly id: PoolId; readonly trouble: string | null }, source: StatusSource) {
  const { config, state, parked, nowMs, rules } = source;
  const view = state.pools.get(id);
  const successors = view === undefined ? NO_SUCCESSORS : successorsOf(view, source);
  const able = successors.ranked.map(({ host }) => host);
  const found = view && trouble === null ? poolTrouble(view, state, nowMs, rules, successors) : null;
  return {
    parked: parked(id),
    next: able[0] ?? null,
    able,
    preferred: config.pools.find((pool) => pool.id === id)?.preferred[0] ?? null,
    trouble: trouble ?? found?.text ?? null,
    awaits: found?.awaits ?? null,
  };
}

const NO_SUCCESSORS: Candidates = { ranked: [], withoutVault: 0, stableMs: Infinity };

/** By the rules of a takeover, as if the primary were gone. */
function successorsOf(view: PoolView, { state, nowMs, rules }: StatusSource): Candidates {
  const pool = rules.pools.find((own) => own.pool === view.pool);
  if (pool === undefined || view.state === "exported") return NO_SUCCESSORS;
  const { decisions, pools } = state;
  const owner = view.claim?.host ?? view.fence?.owner ?? null;
  const lone = soleHostOf(poolDecisions(decisions), view.pool);
  const others = [...state.hosts.values()].filter(
    ({ host }) => host !== owner && (lone === null || lone.host === host),
  );
  const offline = excludedHosts(decisions, view.pool, [...state.hosts.keys()]);
  const load = (host: NodeId): number => hostLoad(pools, view.pool, host);
  const found = candidates(others, { ...pool, offline, excluded: [], load }, nowMs, rules.settings);
  // Proxies try a host without the program as the last one, but nobody may count on it.
  return { ...found, ranked: found.ranked.filter((health) => !lacksProgram(health, view.pool)) };
}

function heardHost(health: HostHealth, { nowMs, rules }: StatusSource): HeardHost {
  const { host: id, report, verdict } = health;
  const ageMs = report === null ? Infinity : nowMs - report.sentMs;
  const isFresh = ageMs <= rules.settings.reportFreshMs;
  return { id, health: verdict.type, reason: presentReason(health), report: report?.body ?? null, ageMs, isFresh };
}

/** The verdict keeps the first reason for which a host was down. People need the one that holds now. */
function presentReason(health: HostHealth): string | null {
  const { verdict, control } = health;
  if (verdict.type !== "down") return "reason" in verdict ? verdict.reason : null;
  if (isUnreached(health)) return closedPortReason(health) ?? "data-unreachable";
  return control.lastFailure === null ? verdict.reason : DOWN_REASONS[control.lastFailure];
}

/** Returns why a host itself keeps its port for requests closed; `null`: it reports no reason. */
function closedPortReason({ report }: HostHealth): string | null {
  if (report === null) return null;
  const { isStopping, probe, pools } = report.body;
  if (isStopping === true) return "stopping";
  if (isOnlyStarting(probe)) return "starting";
  return pools.length === 0 && !probe.ok && probe.reason !== undefined ? "awaits-vault" : null;
}

const DOWN_REASONS: Readonly<Record<FailureKind, string>> = {
  refused: "refused",
  reset: "refused",
  timeout: "missed",
  unreachable: "missed",
  local: "missed",
  rejected: "rejected",
  invalid: "invalid",
};

/** From the answer of a host to a proxy. */
const CLIENT = /^the client's certificate is not trusted: /;

/** Adds to the host's own report that this proxy and the host reject one another. */
function certificatesOf(
  host: NodeId,
  reported: CertificateConcern[],
  { self, tlsRefusal }: StatusSource,
): CertificateConcern[] {
  const refusal = tlsRefusal(host);
  if (refusal === null) return reported;
  const [judge, owner] = CLIENT.test(refusal) ? [host, self] : [self, host];
  const reason = `${judge} rejects the certificate of ${owner}: ${refusal.replace(CLIENT, "")}`;
  return [{ reason, isRejected: true }, ...reported];
}
