/** Describes what changed and why, for the log, for metrics and for people who ask later. Pure. */
import { entryOf } from "../../shared/wire/pool-entry.ts";
import { isTooBusyToWrite } from "../../shared/wire/eligibility.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { EndedDrill } from "../../shared/formats/drills/drill.ts";
import { poolDecisions, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { LargeCommit } from "../../shared/wire/large-commit.ts";
import type { VoteMessage } from "../../shared/wire/messages.ts";
import type { HostReport } from "../../shared/wire/reports.ts";
import { isVaultAway } from "../../shared/wire/vault-outage.ts";
import { peerStateOf } from "./gossip/gossip.ts";
import type { AddressEvent } from "./addresses/address-events.ts";
import type { GossipRules, GossipState } from "./gossip/gossip-state.ts";
import type { HostHealth, Verdict } from "./health/host-health.ts";
import type { PeerState } from "./gossip/peers.ts";
import { followsRelease, waitingSinceMs, type PoolServiceState, type PoolView } from "./failover/pool-view.ts";

export type ChangeEvent =
  | {
      readonly type: "ordered";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly fence: string | null;
      readonly cause: string;
      readonly votes: readonly VoteMessage[];
    }
  /** Operators made decisions; this is their present sum. */
  | {
      readonly type: "decided";
      readonly revision: number;
      readonly offline: readonly string[];
      readonly maintenance: string | null;
      readonly exported: readonly string[];
      readonly alone: readonly string[];
      /** Absent: none. */
      readonly forgotten?: readonly string[];
    }
  | { readonly type: "proxy"; readonly proxy: NodeId; readonly from: PeerState; readonly state: PeerState }
  | {
      readonly type: "verdict";
      readonly host: NodeId;
      readonly from: Verdict["type"];
      readonly verdict: Verdict;
      /** The host counts as down, and has never answered this proxy: it may only be starting. */
      readonly isUnheard?: true;
    }
  /** A host, or this proxy, distrusts its own clock for this reason, or (`null`) trusts it again. */
  | { readonly type: "quarantine"; readonly node: NodeId; readonly reason: string | null }
  | AddressEvent
  /** Something has needed attention for a minute, or no longer does. */
  | { readonly type: "attention"; readonly headline: string; readonly detail: string; readonly isOver: boolean }
  /** A commit changed much more than usual. It was made at `atMs`, perhaps before this proxy started. */
  | ({ readonly type: "large-commit"; readonly pool: PoolId } & LargeCommit)
  /** This proxy has made a drill of the schedule, or left it out. */
  | { readonly type: "drill"; readonly drill: EndedDrill }
  /** A host cannot write to the vault any more, or can again. */
  | { readonly type: "vault"; readonly host: NodeId; readonly writes: boolean; readonly reason?: string }
  /** The primary of a pool refuses writes for this reason, or (`null`) accepts them again. */
  | { readonly type: "writes"; readonly pool: PoolId; readonly host: NodeId; readonly reason: string | null }
  | {
      readonly type: "pool";
      readonly pool: PoolId;
      readonly from: PoolServiceState;
      readonly state: PoolServiceState;
      readonly cause: string | null;
    }
  | {
      readonly type: "order-ended";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly outcome: string;
      readonly reason: string;
    }
  | {
      readonly type: "served";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly epoch: number;
      readonly phases: LossPhases | null;
      /** The last primary has handed the pool over, whatever this proxy has suspected meanwhile. */
      readonly isHandedOver?: true;
      /** The host that this proxy has missed serves on in its term, so nobody has taken over. */
      readonly isSameTerm?: true;
      /** This proxy has never seen the pool served, and the host that it has waited for serves it again. */
      readonly isResumed?: true;
    };

export type ServedEvent = Extract<ChangeEvent, { readonly type: "served" }>;

/**
 * Returns whether a host serves in the place of a primary that was lost. The first primary of a pool replaces nobody. A proxy that
 * starts before its network is up misses a primary that has served all the time.
 */
export const followsLoss = (
  event: ServedEvent,
): event is ServedEvent & { readonly phases: NonNullable<ServedEvent["phases"]> } =>
  event.phases !== null &&
  event.epoch !== 1 &&
  !event.phases.cause.startsWith("no primary") &&
  event.isHandedOver !== true &&
  event.isSameTerm !== true;

/** Milliseconds of each phase of a failover, from the end of the previous one. */
export interface LossPhases {
  readonly cause: string;
  readonly detectedMs: number;
  readonly agreedMs: number;
  readonly orderedMs: number;
  readonly servingMs: number;
  readonly totalMs: number;
}

export function decisionEvents(before: Decisions, after: Decisions): ChangeEvent[] {
  const { revision, maintenance } = after;
  if (revision === before.revision) return [];
  const pools = poolDecisions(after);
  return [
    {
      type: "decided",
      revision,
      offline: after.offline.map(({ node }) => node),
      maintenance: maintenance?.reason ?? null,
      exported: pools.exported.map(({ pool }) => pool),
      alone: pools.alone.map(({ pool }) => pool),
      ...(pools.forgotten.length > 0 && { forgotten: pools.forgotten }),
    },
  ];
}

export function verdictEvents(before: HostHealth, { host, verdict, report }: HostHealth): ChangeEvent[] {
  const from = before.verdict.type;
  if (from === verdict.type) return [];
  const isUnheard = verdict.type === "down" && report === null && !before.wasUp;
  return [{ type: "verdict", host, from, verdict, ...(isUnheard && { isUnheard }) }];
}

/** Compares two states. Changes that only the passing of time causes appear in the next step. */
export function peerEvents(
  before: GossipState,
  after: GossipState,
  { beforeMs, nowMs }: { readonly beforeMs: number; readonly nowMs: number },
  rules: GossipRules,
): ChangeEvent[] {
  return [...after.peers.keys()].flatMap((proxy) => {
    const [from, state] = [peerStateOf(before, proxy, beforeMs, rules), peerStateOf(after, proxy, nowMs, rules)];
    return from === state ? [] : [{ type: "proxy", proxy, from, state } as const];
  });
}

export function vaultEvents(before: HostHealth, after: HostHealth): ChangeEvent[] {
  const writes = !isAway(after);
  if (writes === !isAway(before)) return [];
  const { ok = false, reason } = after.report?.body.probe ?? {};
  const why = ok ? "its test write is overdue, as on a busy machine" : reason;
  return [{ type: "vault", host: after.host, writes, ...(!writes && typeof why === "string" && { reason: why }) }];
}

/** A host that has just started has not written yet, which is no outage. */
const isAway = ({ writesSinceMs, report }: HostHealth): boolean =>
  report !== null &&
  writesSinceMs === null &&
  ((report.body.probe.ok && !isTooBusyToWrite(report.body) && !hasLeft(report.body)) || isVaultAway(report.body.probe));

/** A host that stops writes no more probes, and may wait for its last requests for some seconds. Of an older one only the roles show it. */
const hasLeft = ({ pools, isStopping }: HostReport): boolean =>
  isStopping === true || (pools.length > 0 && pools.every(({ role }) => role === "fenced" || role === "offline"));

/** A host that has ceased to serve does not accept writes again. */
export function refusalEvents(before: HostHealth, { host, report }: HostHealth): ChangeEvent[] {
  if (before.report === report) return [];
  const refusing = new Set(
    before.report?.body.pools.flatMap(({ pool, writesRefused }) => (writesRefused === undefined ? [] : pool)),
  );
  return (report?.body.pools ?? [])
    .filter(({ pool, serving, writesRefused }) => serving && refusing.has(pool) !== (writesRefused !== undefined))
    .map(({ pool, writesRefused = null }) => ({ type: "writes", pool: pool as PoolId, host, reason: writesRefused }));
}

export function quarantineEvents(before: HostHealth, { host, report }: HostHealth): ChangeEvent[] {
  const reason = report?.body.quarantined ?? null;
  return reason === (before.report?.body.quarantined ?? null) ? [] : [{ type: "quarantine", node: host, reason }];
}

/** A new primary also reports those of the one before it, which the log of events has already. */
export function largeCommitEvents(before: HostHealth, after: HostHealth): ChangeEvent[] {
  if (before.report === after.report) return [];
  const known = new Set(before.report?.body.pools.flatMap((pool) => keysOf(pool)));
  return (after.report?.body.pools ?? []).flatMap((pool) =>
    (pool.largeCommits ?? [])
      .filter(({ lsn }) => !known.has(`${pool.pool} ${lsn}`))
      .map((commit): ChangeEvent => ({ type: "large-commit", pool: pool.pool as PoolId, ...commit })),
  );
}

const keysOf = ({ pool, largeCommits = [] }: HostReport["pools"][number]): readonly string[] =>
  largeCommits.map(({ lsn }) => `${pool} ${lsn}`);

export function poolEvents(
  before: PoolView,
  after: PoolView,
  hosts: ReadonlyMap<NodeId, HostHealth>,
  nowMs: number,
): ChangeEvent[] {
  const { pool, state, claim } = after;
  const events: ChangeEvent[] = [];
  if (before.state !== state) {
    const cause = (after.incident ?? before.incident)?.cause ?? null;
    events.push({ type: "pool", pool, from: before.state, state, cause });
  }
  if (state === "serving" && claim !== null && (before.state !== state || before.claim?.fence.id !== claim.fence.id)) {
    const { overtaken } = before;
    const isLate = overtaken?.epoch === after.epoch - 1 && nowMs < overtaken.untilMs;
    const phases = phasesOf(isLate ? { ...before, incident: overtaken.incident } : before, nowMs);
    const entry = entryOf(hosts.get(claim.host)?.report?.body.pools ?? [], pool);
    const isHandover = entry?.isHandedOver === true || followsRelease(after, claim.fence);
    const planned = phases !== null && isHandover && ({ isHandedOver: true } as const);
    const isOld = before.incident !== null && after.fenceSinceMs <= before.incident.detectedMs;
    const same = isOld && before.fence?.id === claim.fence.id && ({ isSameTerm: true } as const);
    const isResumed = before.claim === null && before.incident?.owner === claim.host;
    const marks = { ...planned, ...(same || (isResumed && ({ isResumed } as const))) };
    events.push({ type: "served", pool, host: claim.host, epoch: after.epoch, phases, ...marks });
  }
  return events;
}

function phasesOf({ incident, peerOrder }: PoolView, nowMs: number): LossPhases | null {
  if (incident === null) return null;
  const { cause } = incident;
  const troubleMs = waitingSinceMs(incident, incident.orderedMs ?? peerOrder?.sinceMs ?? nowMs);
  const detectedMs = Math.max(troubleMs, incident.detectedMs);
  // Proxies may agree once more after the order, about a new primary that is slow.
  const agreedMs = Math.max(troubleMs, Math.min(incident.agreedMs ?? detectedMs, incident.orderedMs ?? nowMs));
  const orderedMs = incident.orderedMs ?? agreedMs;
  return {
    cause,
    detectedMs: detectedMs - troubleMs,
    agreedMs: agreedMs - detectedMs,
    orderedMs: orderedMs - agreedMs,
    servingMs: nowMs - orderedMs,
    totalMs: nowMs - troubleMs,
  };
}
