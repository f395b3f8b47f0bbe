/** Builds the data of `/api/v1/status` and the page from the core's state. */
import type { PeerClocks } from "../../shared/clocks/peer-clocks.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import {
  excludedHosts,
  exclusionReason,
  maintenanceAt,
  poolDecisions,
} from "../../shared/formats/revisions/decisions.ts";
import { exportEntry, soleHostOf } from "../../shared/formats/revisions/pool-decisions.ts";
import type { MemberState } from "../../shared/vault/members/member-states.ts";
import { releaseOf } from "../../shared/wire/release-name.ts";
import { PROTOCOL } from "../../shared/wire/transport/protocol-range.ts";
import { hostVaultProblem, writeProblem, type WriteProblem } from "./known-vault.ts";
import { peerStateOf } from "../core/gossip/gossip.ts";
import { candidates } from "../core/failover/candidates.ts";
import { hostLoad } from "../core/failover/host-load.ts";
import { isUnreached, type HostHealth, type Verdict } from "../core/health/host-health.ts";
import type { FailureKind } from "../core/health/probe-estimator.ts";
import type { ObservationContent } from "../core/gossip/observation.ts";
import { reportedHost } from "./busy-workers.ts";
import { backupStatus } from "./backup-status.ts";
import { lostPools } from "./lost-pools.ts";
import { poolTrouble } from "./pool-trouble.ts";
import { reportedPool, type ReportedPool } from "./reported-pool.ts";
import type { ClockDisagreement } from "../../shared/clocks/clock-median.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";
import { poolReportOf, type PoolView } from "../core/failover/pool-view.ts";
import type { WorkerCount } from "../relay/traffic.ts";
import type { ProxyState, Rules } from "../core/step.ts";
import type { AddressStatus } from "./address-status.ts";
import type { HostStatus, PoolStatus, ProxyNodeStatus, View } from "./status-view.ts";
import { OF_HOST, OF_PROXY } from "./reported-fields.ts";

/** A proxy of this version has all fields. The command adds `onlyAt`. */
type Whole<Status> = Readonly<Required<Omit<Status, "onlyAt">>>;

type VaultStatus = NonNullable<HostStatus["vault"]>;

export interface ProxyStatus extends Whole<Omit<View, "pools" | "hosts" | "proxies" | "addresses" | "self">> {
  readonly pools: readonly Whole<PoolStatus>[];
  readonly hosts: readonly (Whole<HostStatus> & { readonly vault: Whole<VaultStatus> | null })[];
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
  const { config, self, state, clocks } = source;
  const reports = [...state.hosts.values()].flatMap((health) =>
    health.report !== null && isCurrent(health, source) ? [health.report.body] : [],
  );
  return {
    cluster: config.cluster,
    copyOf: config.copyOf,
    self,
    pools: [...state.pools.values()].map((view) => poolStatus(view, source)),
    hosts: [...state.hosts.values()].map((health) => hostStatus(health, source)),
    proxies: config.proxies.map(({ id }) => proxyNodeStatus(id, source)),
    clockDispute: disputeText(clocks.disagreement()),
    addresses: source.addresses,
    backups: backupStatus(
      config.backup,
      [...state.pools.keys()].filter((pool) => exportEntry(poolDecisions(state.decisions), pool) === null),
      reports,
    ),
    lostPools: lostPools(
      reports,
      [...state.pools.keys()].map((id) => ({ id })),
    ),
    members: [...source.members],
    workers: source.workers,
    untold: [...source.untold],
    maintenance: maintenanceAt(state.decisions, source.nowMs + state.own.wallAheadMs),
  };
}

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
    ...(health === "up"
      ? clockStatus(id, clocks, isSelf ? source.quarantined : (content?.quarantined ?? null))
      : UNKNOWN_CLOCK),
  };
}

const PEER_HEALTH = { unknown: "unknown", alive: "up", suspect: "suspect", dead: "down" } as const;

const agrees = ({ pools }: ObservationContent, own: ReadonlyMap<PoolId, PoolView>): boolean =>
  pools.every(({ pool, epoch, primary, opinion }) => {
    const view = own.get(pool as PoolId);
    return view?.epoch === epoch && (view.claim?.host ?? null) === primary && view.opinion === opinion;
  });

const poolsSeen = ({ pools }: ObservationContent) =>
  pools.map(({ pool, epoch, primary, opinion }) => ({ id: pool, epoch, primary: opinion === "well" ? primary : null }));

const ownView = ({ hosts }: ProxyState): Readonly<Record<string, Verdict["type"]>> =>
  Object.fromEntries([...hosts.values()].map(({ host, verdict }) => [host, verdict.type]));

const viewOf = ({ hosts }: ObservationContent): Readonly<Record<string, Verdict["type"]>> =>
  Object.fromEntries(hosts.map(({ host, verdict }) => [host, verdict]));

/** The last measurement of a silent node may be from before somebody set its clock. */
const UNKNOWN_CLOCK = {
  clockOffsetMs: null,
  clockErrorMs: null,
  clockDeviationMs: null,
  quarantined: null,
};

function clockStatus(node: NodeId, clocks: PeerClocks, quarantined: string | null) {
  const offset = clocks.estimate(node);
  return {
    clockOffsetMs: offset?.offsetMs ?? null,
    clockErrorMs: offset?.errorMs ?? null,
    clockDeviationMs: clocks.deviationOf(node)?.offsetMs ?? null,
    quarantined,
  };
}

function poolStatus(view: PoolView, source: StatusSource): Whole<PoolStatus> {
  const { config, state, parked, nowMs, rules } = source;
  const { pool: id, epoch } = view;
  const primary = view.state === "serving" ? (view.claim?.host ?? null) : null;
  const problem = writeProblemOf(view, primary, source);
  const reported = reportedPool(reportsOf(id, state), { state: view.state, primary, problem });
  const able = successorsOf(view, source);
  const found = reported.trouble === null ? poolTrouble(view, state, nowMs, rules, able.length > 0) : null;
  const decided = poolDecisions(state.decisions);
  return {
    ...reported,
    id,
    epoch,
    parked: parked(id),
    next: able[0] ?? null,
    able,
    preferred: config.pools.find((pool) => pool.id === id)?.preferred[0] ?? null,
    trouble: reported.trouble ?? found?.text ?? null,
    awaits: found?.awaits ?? null,
    exported: exportEntry(decided, id),
    alone: soleHostOf(decided, id),
  };
}

/** By the rules of a takeover, as if the primary were gone. */
function successorsOf(view: PoolView, { state, nowMs, rules }: StatusSource): NodeId[] {
  const pool = rules.pools.find((own) => own.pool === view.pool);
  if (pool === undefined || view.state === "exported") return [];
  const { decisions, pools } = state;
  const owner = view.claim?.host ?? view.fence?.owner ?? null;
  const lone = soleHostOf(poolDecisions(decisions), view.pool);
  const others = [...state.hosts.values()].filter(
    ({ host }) => host !== owner && (lone === null || lone.host === host),
  );
  const offline = excludedHosts(decisions, view.pool, [...state.hosts.keys()]);
  const load = (host: NodeId): number => hostLoad(pools, view.pool, host);
  const { ranked } = candidates(others, { ...pool, offline, excluded: [], load }, nowMs, rules.settings);
  return ranked.map(({ host }) => host);
}

/**
 * A primary without the vault answers reads of its own state, and no writes. A pool without a primary waits for the
 * vault if no host can write to it.
 */
function writeProblemOf(
  { pool, state: service }: PoolView,
  primary: NodeId | null,
  source: StatusSource,
): WriteProblem | null {
  if (service === "taking-over" || service === "exported") return null;
  const { state, nowMs, rules } = source;
  const probed = [...state.hosts.values()].flatMap(({ host, report }) => {
    if (report === null) return [];
    const agedMs = nowMs - report.sentMs;
    // A host that waits for its vault serves no data address, so it counts as down, and yet it reports.
    if (primary === null ? agedMs > rules.settings.reportFreshMs : host !== primary) return [];
    const { probe } = report.body;
    return [{ host, probe: { ...probe, ageMs: agedMs + probe.ageMs } }];
  });
  const report = primary === null ? null : (state.hosts.get(primary)?.report ?? null);
  const refused = report === null ? undefined : poolReportOf(report.body, pool)?.writesRefused;
  return writeProblem(probed, refused, nowMs + state.own.wallAheadMs);
}

/** Returns the hosts' reports for a pool; reports of hosts that are down are out of date. */
function reportsOf(pool: PoolId, state: ProxyState): readonly ReportedPool[] {
  return [...state.hosts.values()].flatMap(({ host, report, verdict }) => {
    const entry = report === null || verdict.type === "down" ? null : poolReportOf(report.body, pool);
    return entry === null ? [] : [{ ...entry, host }];
  });
}

function hostStatus(health: HostHealth, source: StatusSource): ProxyStatus["hosts"][number] {
  const { host: id, report, verdict } = health;
  const { clocks, protocolProblem, state, rules, nowMs } = source;
  const vault = vaultOf(health, source);
  const isDown = verdict.type === "down";
  const isKnown = isCurrent(health, source);
  const { pools = [], duplicate } = report?.body ?? {};
  // Its alarms may tell why it is down, but its work has ended.
  const lasting = isDown ? { pools: pools.map((pool) => ({ ...pool, work: undefined })) } : { pools, duplicate };
  const own = reportedHost(lasting, vault, rules.settings.hangMs);
  return {
    id,
    ...own,
    health: verdict.type,
    reason: presentReason(health),
    offline: exclusionReason(state.decisions, id),
    ...(isKnown ? clockStatus(id, clocks, isDown ? null : (report?.body.quarantined ?? null)) : UNKNOWN_CLOCK),
    version: report?.body.version ?? null,
    release: report && releaseOf(report.body),
    configHash: report?.body.configHash ?? null,
    ...OF_HOST.from(report?.body),
    // The host's secret may have been replaced since an older report.
    keys: report !== null && nowMs - report.sentMs <= rules.settings.reportFreshMs ? (report.body.keys ?? null) : null,
    protocol: protocolProblem(id),
    certificates: certificatesOf(id, isKnown ? report?.body.certificates : [], source),
    vault,
    hanging: isDown ? [] : own.hanging,
  };
}

/** The verdict keeps the first reason for which a host was down. People need the one that holds now. */
function presentReason(health: HostHealth): string | null {
  const { verdict, control } = health;
  if (verdict.type !== "down") return "reason" in verdict ? verdict.reason : null;
  if (isUnreached(health)) return "data-unreachable";
  return control.lastFailure === null ? verdict.reason : DOWN_REASONS[control.lastFailure];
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
  reported: CertificateConcern[] = [],
  { self, tlsRefusal }: StatusSource,
): CertificateConcern[] {
  const refusal = tlsRefusal(host);
  if (refusal === null) return reported;
  const [judge, owner] = CLIENT.test(refusal) ? [host, self] : [self, host];
  const reason = `${judge} rejects the certificate of ${owner}: ${refusal.replace(CLIENT, "")}`;
  return [{ reason, isRejected: true }, ...reported];
}

/** Whether the host's last report says what is true now. */
const isCurrent = ({ report, verdict }: HostHealth, { rules, nowMs }: StatusSource): boolean =>
  report !== null && (verdict.type === "up" || nowMs - report.sentMs <= rules.settings.reportFreshMs);

function vaultOf(health: HostHealth, source: StatusSource): Whole<VaultStatus> | null {
  const { report } = health;
  const { state, nowMs } = source;
  if (report === null) return null;
  const { latencyMs, ...probe } = report.body.probe;
  const ageMs = probe.ageMs + nowMs - report.sentMs;
  const wallMs = nowMs + state.own.wallAheadMs;
  const problem = isCurrent(health, source) ? hostVaultProblem({ ...probe, ageMs }, wallMs) : null;
  return { ok: probe.ok, latencyMs, ageMs, problem };
}
