/**
 * Decides when to order a takeover, and by which host. Pure.
 *
 * The proxy orders a takeover if enough proxies agree (`quorum.ts`) in their own opinions (`primary-opinion.ts`).
 * Safety never depends on this decision: a needless order costs a short pause, and the journal decides which host wins.
 * So no step waits for the dead host, and an order may be sent twice, even by two proxies. If there is no candidate,
 * the pool waits, and every later report leads to a new decision.
 */
import type { NodeId } from "../../../shared/ids.ts";
import type { FenceMessage } from "../../../shared/wire/reports.ts";
import { countVotes, type Quorum } from "./quorum.ts";
import {
  candidates,
  hasProgramFailed,
  isHostQuarantined,
  keptBack,
  type CandidateRules,
  type Candidates,
} from "./candidates.ts";
import { takeoverOrderedByPeer, votersOf, type PeerOpinions } from "./peer-opinions.ts";
import type { HostHealth } from "../health/host-health.ts";
import { judgePrimary, serves, type Hosts, type PrimaryOpinion } from "./primary-opinion.ts";
import { isDownFor, updateHung } from "./pool-hang.ts";
import {
  learnClaim,
  learnFence,
  poolReportOf,
  waitingSinceMs,
  type LossIncident,
  type PendingOrder,
  type PoolServiceState,
  type PoolView,
} from "./pool-view.ts";
import type { FailoverSettings } from "../health/timing.ts";

export type PoolRules = Omit<CandidateRules, "excluded" | "offline" | "named" | "load">;

export interface FailoverInputs {
  readonly hosts: Hosts;
  readonly peers: PeerOpinions;
  readonly nowMs: number;
  readonly rules: PoolRules;
  readonly settings: FailoverSettings;
  /** Until then this proxy orders no takeover by itself, because of maintenance or because it is offline. `null`: it does. */
  readonly pausedUntilMs: number | null;
  /** Hosts that an operator excluded from the cluster, or from this pool. */
  readonly offline: readonly NodeId[];
  /** Whether an operator exported the pool, so that no host may serve it. */
  readonly isExported: boolean;
  /** Returns the number of other pools that a host has to serve. */
  readonly load: (host: NodeId) => number;
}

export interface FailoverDecision {
  readonly view: PoolView;
  /** The order to send now, if any. */
  readonly order: PendingOrder | null;
  /** Standbys to ask for a vote now. */
  readonly ask: readonly { readonly host: NodeId; readonly bootId: string }[];
  /** When to decide again, even without news. */
  readonly wakeMs: number;
}

type DeposingOpinion = Extract<PrimaryOpinion, { type: "sick" | "lost" }>;

export function decideFailover(before: PoolView, inputs: FailoverInputs): FailoverDecision {
  if (inputs.isExported) return decided(withoutTakeover(before), "exported", Number.POSITIVE_INFINITY);
  const seen = updateHung(before, inputs.hosts, inputs.nowMs, inputs.settings);
  const view = updatePeerOrder(endOrder(updateIdle(seen, inputs), inputs), inputs);
  const opinion = judgePrimary(view, inputs.hosts, inputs.nowMs, inputs.settings, (host) =>
    isOvertaken(host, view, inputs),
  );
  switch (opinion.type) {
    case "serving":
      return decided(
        {
          ...withOvertaken(view, inputs),
          opinion: "well",
          order: null,
          peerOrder: null,
          failedCandidates: [],
          incident: null,
        },
        "serving",
        Number.POSITIVE_INFINITY,
      );
    case "wait":
      return decided({ ...view, opinion: "waiting" }, waitingState(view, inputs.hosts), opinion.untilMs);
    case "sick":
    case "lost":
      return decideTakeover({ ...startIncident(view, opinion, inputs), opinion: opinion.type }, inputs);
  }
}

function withOvertaken(view: PoolView, { nowMs, settings }: FailoverInputs): PoolView {
  const { incident, order, peerOrder, claim, epoch } = view;
  const isAgainstIt = order === null ? peerOrder !== null : order.fence === claim?.fence.id;
  return incident === null || !isAgainstIt
    ? view
    : { ...view, overtaken: { incident, epoch, untilMs: nowMs + settings.takeoverMs } };
}

/** Drops earlier agreements and orders, which have lost their purpose. */
function withoutTakeover(view: PoolView): PoolView {
  if (view.state === "exported") return view;
  return {
    ...view,
    opinion: "waiting",
    order: null,
    peerOrder: null,
    failedCandidates: [],
    incident: null,
    idleSinceMs: null,
  };
}

/** Returns whether requests may be sent to the host of the claim. */
export function isOpen(view: PoolView, hosts: Hosts): boolean {
  if (view.claim === null || view.state === "exported" || !serves(view, hosts)) return false;
  const verdict = hosts.get(view.claim.host)?.verdict;
  if (verdict === undefined || isDownFor(view, view.claim.host, hosts)) return false;
  // After a refused connection requests would only come back. A slow host, or one that rejects our messages, may still
  // serve.
  return !(verdict.type === "suspect" && (verdict.reason === "refused" || verdict.reason === "reset"));
}

/**
 * Returns hosts to probe often: those that take the pool over by themselves, also if they were ordered afterwards. A
 * host that began with an order answers it as soon as it serves.
 */
export function watched(view: PoolView, hosts: Hosts): NodeId[] {
  if (view.state === "serving" || view.state === "exported" || (view.order === null && view.peerOrder !== null))
    return [];
  return [...hosts.values()]
    .filter((health) => isTakingOver(health, view, hosts) && !isObeying(health.host, view, hosts))
    .map((health) => health.host);
}

const isObeying = (host: NodeId, view: PoolView, hosts: Hosts): boolean =>
  host === view.order?.host && host !== namedSuccessor(view, hosts);

/** Handles the ordered host's signed response that it serves. */
export const orderServed = (view: PoolView, host: NodeId, fence: FenceMessage, nowMs: number): PoolView =>
  learnClaim(learnFence(view, fence, nowMs), host, fence, nowMs);

/**
 * Handles a rejected order. If the host knows a newer fence, the proxy judges that fence's owner; otherwise it does not
 * ask this host again before `untilMs`.
 */
export function orderRefused(
  view: PoolView,
  host: NodeId,
  fence: FenceMessage | null,
  at: { nowMs: number; untilMs: number },
): PoolView {
  const learned = fence === null ? view : learnFence(view, fence, at.nowMs);
  if (learned.fence !== view.fence) return { ...learned, order: null };
  return orderFailed(view, host, at.untilMs);
}

/** Records that the ordered host cannot be used before `untilMs`, or before it answers a question that is due at `askDueMs`. */
export function orderFailed(view: PoolView, host: NodeId, untilMs: number, askDueMs?: number): PoolView {
  if (view.order?.host !== host) return view;
  const others = view.failedCandidates.filter((entry) => entry.host !== host);
  const failed = { host, bootId: view.order.bootId, untilMs, ...(askDueMs !== undefined && { askDueMs }) };
  return { ...view, failedCandidates: [...others, failed], order: null };
}

/** Handles any answer on a connection of its own: a host that a certificate kept from being ordered can be ordered again. */
export function connectionAccepted(view: PoolView, host: NodeId): PoolView {
  const left = view.failedCandidates.filter((entry) => entry.host !== host || entry.askDueMs === undefined);
  return left.length === view.failedCandidates.length ? view : { ...view, failedCandidates: left };
}

function updateIdle(view: PoolView, { hosts, nowMs }: FailoverInputs): PoolView {
  if (serves(view, hosts)) return view.idleSinceMs === null ? view : { ...view, idleSinceMs: null };
  return view.idleSinceMs === null ? { ...view, idleSinceMs: nowMs } : view;
}

/** Ends an order if another host won, the ordered host died, or its time limit has passed. */
function endOrder(view: PoolView, { hosts, nowMs, settings }: FailoverInputs): PoolView {
  const tried = view.failedCandidates.filter(({ untilMs }) => untilMs > nowMs);
  const kept = tried.length === view.failedCandidates.length ? view : { ...view, failedCandidates: tried };
  const { order, fence } = kept;
  if (order === null) return kept;
  const fenced = fence !== null && fence.id !== order.fence;
  if (fenced && fence.owner !== order.host) return { ...kept, order: null };
  const dead = isDownFor(kept, order.host, hosts);
  return dead || nowMs >= order.deadlineMs ? orderFailed(kept, order.host, nowMs + settings.takeoverMs) : kept;
}

function updatePeerOrder(view: PoolView, { peers, nowMs }: FailoverInputs): PoolView {
  const found = takeoverOrderedByPeer(peers, view);
  if (found === null) return view.peerOrder === null ? view : { ...view, peerOrder: null };
  const isKnown = view.peerOrder?.by === found.by && view.peerOrder.host === found.host;
  return isKnown ? view : { ...view, peerOrder: { ...found, sinceMs: nowMs } };
}

function startIncident(
  view: PoolView,
  { type, cause, troubleMs }: DeposingOpinion,
  { nowMs, peers }: FailoverInputs,
): PoolView {
  // A primary that only had a problem, and then dies before anybody replaces it, is a new loss.
  const isWorse = view.opinion === "sick" && type === "lost";
  // So is that of a host to which the last primary had handed the pool over.
  const isOfSuccessor = view.incident?.cause.startsWith("not serving") && view.fenceSinceMs > view.incident.detectedMs;
  const isNew = (isWorse || isOfSuccessor === true) && view.order === null && view.peerOrder === null;
  if (view.incident !== null && !isNew) {
    const isOfLaterHost = view.fenceSinceMs > view.incident.detectedMs;
    return isOfLaterHost ? { ...view, incident: { ...view.incident, laterCause: cause } } : view;
  }
  const seenAtMs = Math.max(0, Math.round(troubleMs + peers.wallAheadMs));
  const began = { cause, troubleMs, seenAtMs, ...(view.fence && { owner: view.fence.owner }) };
  const incident: LossIncident = { ...began, detectedMs: nowMs, agreedMs: null, orderedMs: null };
  return { ...view, incident };
}

/** An owner that still serves, healthy or not, loses its route only once another host has an order. */
function waitingState(view: PoolView, hosts: Hosts): PoolServiceState {
  if (view.order !== null || view.peerOrder !== null) return "taking-over";
  const isThere = view.claim !== null && !isDownFor(view, view.claim.host, hosts);
  return isThere && serves(view, hosts) ? "serving" : "waiting";
}

function decideTakeover(before: PoolView, inputs: FailoverInputs): FailoverDecision {
  const { nowMs, settings, hosts, pausedUntilMs } = inputs;
  // Continues an earlier order.
  if (pausedUntilMs !== null && before.order === null)
    return decided(before, waitingState(before, hosts), pausedUntilMs);
  // Hosts open many new pools one after the other. An early agreement would make all proxies send their orders at once.
  if (isUnopened(before, hosts)) return decided(before, "waiting", Number.POSITIVE_INFINITY);
  const quorum = quorumOf(before, inputs);
  const view = updateAgreed(before, quorum, nowMs);
  if (view.order !== null) return decided(view, "taking-over", view.order.deadlineMs);
  if (quorum.needsStandbys && !quorum.agreed && nowMs >= view.voteDueMs) return askStandbys(view, inputs);
  const agreedMs = view.incident?.agreedMs ?? null;
  if (agreedMs === null)
    return decided(view, waitingState(view, hosts), quorum.needsStandbys ? view.voteDueMs : Number.POSITIVE_INFINITY);
  const peerOrderUntilMs = view.peerOrder === null ? nowMs : view.peerOrder.sinceMs + settings.takeoverMs;
  if (nowMs < peerOrderUntilMs) return decided(view, "taking-over", peerOrderUntilMs);
  const turnMs = agreedMs + quorum.rank * settings.orderGapMs;
  if (nowMs >= turnMs) return orderBest(view, quorum, inputs);
  if (!quorum.needsStandbys) return decided(view, waitingState(view, hosts), turnMs);
  // Their votes may not last until then.
  const waiting =
    nowMs >= view.voteDueMs ? askStandbys(view, inputs) : decided(view, waitingState(view, hosts), turnMs);
  return { ...waiting, wakeMs: Math.min(turnMs, waiting.view.voteDueMs) };
}

const isUnopened = ({ pool, fence, order, peerOrder }: PoolView, hosts: Hosts): boolean =>
  fence === null &&
  order === null &&
  peerOrder === null &&
  [...hosts.values()].every(({ report }) => report === null || poolReportOf(report.body, pool) === null);

export function quorumOf(
  view: PoolView,
  { peers, hosts, nowMs, settings }: Pick<FailoverInputs, "peers" | "hosts" | "nowMs" | "settings">,
): Quorum {
  const fence = view.fence?.id ?? null;
  const fresh = view.standbyVotes.filter(
    (vote) => vote.fence === fence && nowMs - vote.receivedMs < settings.voteFreshMs,
  );
  // A standby that saw activity in the vault may answer last.
  const isWhole =
    nowMs >= view.voteDueMs || view.standbysAsked.every((host) => fresh.some((vote) => vote.host === host));
  const standbyVotes = isWhole ? fresh : fresh.filter(({ verdict }) => verdict === "alive");
  return countVotes({ self: peers.self, voters: votersOf(peers, view, hosts), standbyVotes, fence });
}

function updateAgreed(view: PoolView, { agreed }: Quorum, nowMs: number): PoolView {
  const { incident } = view;
  if (incident === null || agreed === (incident.agreedMs !== null)) return view;
  return { ...view, incident: { ...incident, agreedMs: agreed ? nowMs : null } };
}

/** Asks all standbys that could take over, because they can read the vault. */
function askStandbys(view: PoolView, { hosts, nowMs, settings, rules }: FailoverInputs): FailoverDecision {
  const ask = [...hosts.values()].flatMap(({ host, verdict, report }) => {
    const isWell = verdict.type === "up" && !view.hung.has(host) && host !== view.fence?.owner;
    const knows = report !== null && poolReportOf(report.body, rules.pool) !== null;
    return isWell && knows ? [{ host, bootId: report.body.bootId }] : [];
  });
  const voteDueMs = nowMs + settings.voteIntervalMs;
  const standbysAsked = ask.map(({ host }) => host);
  return { ...decided({ ...view, standbysAsked, voteDueMs }, waitingState(view, hosts), voteDueMs), ask };
}

export function isTakingOver({ host, report }: HostHealth, view: PoolView, hosts: Hosts): boolean {
  if (report === null || isDownFor(view, host, hosts)) return false;
  const entry = poolReportOf(report.body, view.pool);
  return entry !== null && (entry.takingOver || entry.role === "taking-over");
}

/**
 * Returns whether the host is better than an owner that serves with a problem; every candidate can write to the vault. A wrong
 * clock does less harm than a program that fails.
 */
const isBetter = (health: HostHealth, { pool, fence, incident }: PoolView): boolean =>
  health.host !== fence?.owner &&
  (incident?.cause !== "clock" || (!isHostQuarantined(health) && !hasProgramFailed(health, pool)));

function candidatesAmong(
  others: readonly HostHealth[],
  view: PoolView,
  inputs: FailoverInputs,
  named: NodeId | null = null,
): Candidates {
  const { hosts, nowMs, rules, settings, offline, load } = inputs;
  const excluded = view.failedCandidates
    .filter(({ host, bootId }) => hosts.get(host)?.report?.body.bootId === bootId)
    .map(({ host }) => host);
  const waiting = keptBack(others, excluded, view.pool);
  return candidates(others, { ...rules, excluded: [...excluded, ...waiting], offline, named, load }, nowMs, settings);
}

/** A host that is far behind gets an order if no other one can take it. Clients need not wait for it once another one can. */
function isOvertaken(slow: HostHealth, view: PoolView, inputs: FailoverInputs): boolean {
  const [best] = candidatesAmong([...inputs.hosts.values()], view, inputs).ranked;
  const [next, own] = [best, slow].map((health) => health?.report && poolReportOf(health.report.body, view.pool));
  return next?.role === "standby" && next.lagMs <= inputs.settings.maxLagMs && next.slot > (own?.slot ?? 0);
}

function orderBest(view: PoolView, quorum: Quorum, inputs: FailoverInputs): FailoverDecision {
  const { hosts, nowMs, settings } = inputs;
  const others = [...hosts.values()].filter((health) => view.opinion === "lost" || isBetter(health, view));
  const named = namedSuccessor(view, hosts);
  const { ranked, withoutVault, stableMs } = candidatesAmong(others, view, inputs, named);
  const best = ranked.find(({ host }) => host === named) ?? ranked[0];
  if (best?.report === undefined || best.report === null) {
    const { ask, failedCandidates } = askMistrusted(view, nowMs, settings);
    const wakeMs = Math.min(
      stableMs,
      ...failedCandidates.flatMap(({ untilMs, askDueMs = untilMs }) => [untilMs, askDueMs]),
    );
    const state = withoutVault > 0 ? "vault-unavailable" : "waiting";
    const after = { ...view, failedCandidates };
    return { ...decided(after, view.opinion === "sick" ? waitingState(view, hosts) : state, wakeMs), ask };
  }
  const incident = view.incident === null ? null : { ...view.incident, orderedMs: view.incident.orderedMs ?? nowMs };
  const order: PendingOrder = {
    host: best.host,
    bootId: best.report.body.bootId,
    fence: view.fence?.id ?? null,
    cause: incident?.laterCause ?? incident?.cause ?? "no primary",
    votes: quorum.votes,
    phases: incident === null ? {} : phasesBefore(incident, nowMs),
    sentMs: nowMs,
    deadlineMs: nowMs + settings.takeoverMs,
  };
  return { view: { ...view, order, incident, state: "taking-over" }, order, ask: [], wakeMs: order.deadlineMs };
}

/**
 * Asks hosts that a certificate keeps from being ordered whether that is over. Orders would say no more, and fill the list of
 * events with failures.
 */
function askMistrusted(
  { failedCandidates }: PoolView,
  nowMs: number,
  { retryMs }: FailoverSettings,
): Pick<FailoverDecision, "ask"> & Pick<PoolView, "failedCandidates"> {
  const due = failedCandidates.filter(({ askDueMs }) => askDueMs !== undefined && askDueMs <= nowMs);
  return {
    ask: due.map(({ host, bootId }) => ({ host, bootId })),
    failedCandidates: failedCandidates.map((entry) =>
      due.includes(entry) ? { ...entry, askDueMs: nowMs + retryMs } : entry,
    ),
  };
}

/** Returns the successor that the last release names. It is already taking over, and any other host would only compete with it. */
function namedSuccessor({ pool, fence }: PoolView, hosts: Hosts): NodeId | null {
  const entries = [...hosts.values()].flatMap(({ report }) => (report && poolReportOf(report.body, pool)) ?? []);
  const found = entries.find((entry) => entry.fence?.id === fence?.id && (entry.successor ?? null) !== null);
  return (found?.successor ?? null) as NodeId | null;
}

/** Returns the milliseconds of each phase from the first sign to the order. */
function phasesBefore(incident: LossIncident, nowMs: number): Record<string, number> {
  const sinceMs = waitingSinceMs(incident, nowMs);
  const detected = Math.max(sinceMs, incident.detectedMs);
  const agreed = Math.max(sinceMs, incident.agreedMs ?? nowMs);
  return {
    detected: detected - sinceMs,
    agreed: Math.max(0, agreed - detected),
    ordered: nowMs - agreed,
  };
}

const decided = (view: PoolView, state: PoolServiceState, wakeMs: number): FailoverDecision => ({
  view: view.state === state ? view : { ...view, state },
  order: null,
  ask: [],
  wakeMs,
});
