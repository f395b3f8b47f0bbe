/**
 * This proxy's knowledge of one pool: the newest claim to serve it, the newest fence, and the present order. Pure.
 *
 * Reports contain two separate facts. A *claim* comes from a host that serves: only a claim raises the epoch and moves
 * the route, and neither ever goes back. A *fence* may come from any node that has read it. It only shows which host to
 * judge: its owner, even if that host never served.
 */
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { Answer, PoolObservation, VoteMessage } from "../../../shared/wire/messages.ts";
import { entryOf } from "../../../shared/wire/pool-entry.ts";
import type { FenceMessage, HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { forgetTakeover, rememberTakeover } from "./flap-damping.ts";

export interface ServingClaim {
  readonly host: NodeId;
  readonly fence: FenceMessage;
  /** When the proxy learned it: an older report of that host does not contradict it. */
  readonly learnedMs: number;
}

export interface PendingOrder {
  readonly host: NodeId;
  readonly bootId: string;
  /** The fence to depose; `null` if there is none yet. */
  readonly fence: string | null;
  readonly cause: string;
  readonly votes: readonly VoteMessage[];
  /** Milliseconds of each phase from the first sign to this order. */
  readonly phases: Readonly<Record<string, number>>;
  readonly sentMs: number;
  /** Deadline for the new primary to start serving. */
  readonly deadlineMs: number;
}

/** A host whose order failed. The proxy does not ask it again before this time, unless it has restarted. */
export interface FailedCandidate {
  readonly host: NodeId;
  readonly bootId: string;
  readonly untilMs: number;
  /**
   * Of a host to which new connections fail because of a certificate: when to ask it for a vote, which does nothing. As soon
   * as it answers, it can be ordered again.
   */
  readonly askDueMs?: number;
}

/** This proxy's vote on the owner of the newest fence; `lost` and `sick` are votes to depose it. */
export type Opinion = PoolObservation["opinion"];

/** A standby's vote in place of silent proxies. */
export interface StandbyVote {
  readonly host: NodeId;
  /** The fence whose owner the vote is about. */
  readonly fence: string | null;
  readonly verdict: Answer<"vote">["verdict"];
  readonly reason: string;
  readonly receivedMs: number;
  /** Of the verdict `alive`: when the standby last knew the owner to be at work. */
  readonly aliveMs?: number;
  /** Wall time, for people. */
  readonly seenAtMs: number;
}

/** An order of another proxy, whose result this one awaits. */
export interface PeerOrder {
  readonly by: NodeId;
  readonly host: NodeId;
  readonly sinceMs: number;
}

/** One loss of the primary, from its first sign to the next claim: for the log and the phases. */
export interface LossIncident {
  readonly cause: string;
  /** What is wrong with a host that has written a fence since, and has not served. An order against that host names it. */
  readonly laterCause?: string;
  readonly troubleMs: number;
  /** Owner of the newest fence at that time. Absent: unknown. */
  readonly owner?: string;
  /** Wall time of the first sign, for people. */
  readonly seenAtMs: number;
  readonly detectedMs: number;
  /** When enough proxies agreed. */
  readonly agreedMs: number | null;
  readonly orderedMs: number | null;
}

/**
 * Returns since when clients wait. A primary with a wrong clock serves them until another host is ordered to take over,
 * which may be long after its clock went wrong.
 */
export const waitingSinceMs = ({ cause, troubleMs }: LossIncident, orderedMs: number): number =>
  cause === "clock" ? orderedMs : troubleMs;

/**
 * `vault-unavailable`: the only problem of the candidates is that they cannot write to the vault. `exported`: no host
 * may serve the pool, so no request waits for it.
 */
export type PoolServiceState = "serving" | "waiting" | "taking-over" | "vault-unavailable" | "exported";

export interface PoolView {
  readonly pool: PoolId;
  readonly state: PoolServiceState;
  /** The pool came into the configuration while this process ran. */
  readonly isAdded?: boolean;
  /** The epoch of the newest claim; 0 before the first. Decreases only if another history replaced the known one. */
  readonly epoch: number;
  readonly claim: ServingClaim | null;
  readonly fence: FenceMessage | null;
  /** Since when `fence` is the newest known one, also if it is `null`. */
  readonly fenceSinceMs: number;
  /** Since when its owner is known not to serve. */
  readonly idleSinceMs: number | null;
  readonly order: PendingOrder | null;
  readonly failedCandidates: readonly FailedCandidate[];
  readonly incident: LossIncident | null;
  /** A loss that ended because the primary answered again, while an order against it was under way. That order may still succeed. */
  readonly overtaken?: { readonly incident: LossIncident; readonly epoch: number; readonly untilMs: number };
  readonly opinion: Opinion;
  readonly standbyVotes: readonly StandbyVote[];
  /** The standbys that this proxy last asked for a vote. */
  readonly standbysAsked: readonly NodeId[];
  /** When to ask the standbys again, whether or not all have answered. */
  readonly voteDueMs: number;
  readonly peerOrder: PeerOrder | null;
  /** Healthy hosts whose thread for the pool hangs, and since when. */
  readonly hung: ReadonlyMap<NodeId, number>;
  /** Times of the last changes of the newest fence, without those that turned out to be handovers. */
  readonly takeoversMs: readonly number[];
  /** The last release that a report has shown: the epoch that it ended, and the host that it named. */
  readonly release: { readonly epoch: number; readonly successor: string } | null;
  /** The latest log time in any report. */
  readonly logTimeMs: number;
  /** Fences that were proved to be outside the vault's history (`replaced-history.ts`). The proxy ignores hosts that still report them. */
  readonly replaced: readonly string[];
}

export const newPoolView = (pool: PoolId, nowMs: number): PoolView => ({
  pool,
  state: "waiting",
  epoch: 0,
  claim: null,
  fence: null,
  fenceSinceMs: nowMs,
  idleSinceMs: null,
  order: null,
  failedCandidates: [],
  incident: null,
  opinion: "waiting",
  standbyVotes: [],
  standbysAsked: [],
  voteDueMs: nowMs,
  peerOrder: null,
  hung: new Map(),
  takeoversMs: [],
  release: null,
  logTimeMs: 0,
  replaced: [],
});

export const poolReportOf = (report: HostReport, pool: PoolId): PoolReport | null => entryOf(report.pools, pool);

/** Applies a host's report on the pool; the request for it left at `sentMs`. */
export function learnReport(view: PoolView, report: HostReport, sentMs: number, nowMs: number): PoolView {
  const entry = poolReportOf(report, view.pool);
  if (entry === null) return view;
  const timed = entry.logTimeMs > view.logTimeMs ? { ...view, logTimeMs: entry.logTimeMs } : view;
  if (entry.fence === null) return timed;
  const known = learnRelease(learnFence(timed, entry.fence, nowMs), entry);
  const claimed = claimedFence(report, view.pool);
  if (claimed === null) return known;
  const served = learnClaim(known, report.host as NodeId, claimed, sentMs);
  // Only the host that serves says how it got the pool, and the fence may have been known before that.
  return entry.isHandedOver === true ? asHandover(served, claimed) : served;
}

/** Hosts report a release only until they know the next fence, which may be before that one serves. */
function learnRelease(view: PoolView, { fence, successor = null }: PoolReport): PoolView {
  if (successor === null || fence === null || fence.id !== view.fence?.id) return view;
  const isKnown = view.release?.epoch === fence.epoch && view.release.successor === successor;
  return isKnown ? view : { ...view, release: { epoch: fence.epoch, successor } };
}

/**
 * Returns whether the release before this fence has named its owner. A proxy orders a successor that is slow, and then
 * neither the answer to the order nor the reason of the term need say that it was a handover.
 */
export const followsRelease = ({ release }: PoolView, { epoch, owner }: FenceMessage): boolean =>
  release?.epoch === epoch - 1 && release.successor === owner;

const asHandover = (view: PoolView, { id }: FenceMessage): PoolView =>
  view.fence?.id === id ? { ...view, takeoversMs: forgetTakeover(view.takeoversMs, view.fenceSinceMs) } : view;

/** Returns the host's own fence under which it reports to serve. */
export function claimedFence(report: HostReport, pool: PoolId): FenceMessage | null {
  const { serving = false, fence = null } = poolReportOf(report, pool) ?? {};
  return serving && fence?.owner === report.host && fence.bootId === report.bootId ? fence : null;
}

/** The last writes of a dead primary may arrive late, and an older standby dates them by when it noticed them. */
const NOTICED_MS = 2000;

/** Returns whether a standby has seen the primary at work since this proxy lost it. */
export const worksElsewhere = ({ incident, standbyVotes }: Pick<PoolView, "incident" | "standbyVotes">): boolean =>
  incident !== null &&
  standbyVotes.some(({ aliveMs }) => aliveMs !== undefined && aliveMs > incident.troubleMs + NOTICED_MS);

/** Records that a fence exists. */
export function learnFence(view: PoolView, fence: FenceMessage, nowMs: number): PoolView {
  if (view.fence !== null && fence.epoch <= view.fence.epoch) return view;
  if (view.replaced.includes(fence.id)) return view;
  const takeoversMs = view.fence === null ? view.takeoversMs : rememberTakeover(view.takeoversMs, nowMs);
  // An earlier agreement was about another owner.
  const incident = view.incident && { ...view.incident, agreedMs: null };
  return {
    ...view,
    fence,
    fenceSinceMs: nowMs,
    idleSinceMs: null,
    failedCandidates: [],
    standbyVotes: [],
    takeoversMs,
    incident,
  };
}

/** Records that `host` serves under its own `fence`. Ignores a claim of the same or a lower epoch. */
export function learnClaim(view: PoolView, host: NodeId, fence: FenceMessage, learnedMs: number): PoolView {
  if (fence.epoch < view.epoch || view.replaced.includes(fence.id)) return view;
  const claim = { host, fence, learnedMs };
  if (fence.epoch === view.epoch) return sameFence(view.claim?.fence, fence) ? { ...view, claim } : view;
  // A host that serves under a fence has proved that it is history, even if another fence of that epoch was known.
  const newest = view.fence === null || fence.epoch >= view.fence.epoch ? fence : view.fence;
  // Its takeover has ended the loss of the earlier primary. What is wrong with this host has a cause of its own.
  const incident = newest === fence ? null : view.incident;
  const served = { ...view, epoch: fence.epoch, claim, fence: newest, incident };
  return followsRelease(view, fence) ? asHandover(served, fence) : served;
}

const sameFence = (a: FenceMessage | undefined, b: FenceMessage): boolean => a?.id === b.id;
