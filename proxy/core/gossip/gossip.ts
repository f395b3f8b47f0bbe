/**
 * Exchanges observations between proxies. Pure.
 *
 * A proxy sends an important observation to the others at once, and every observation in rounds: in each round it sends
 * the versions that it has to a few random proxies, and both sides then send what the other lacks. Number and size of a
 * round's messages do not grow with the cluster. This part decides nothing; see `quorum.ts`.
 *
 * A new process begins with incarnation 1, and goes above every higher incarnation that it hears of from its
 * predecessors. So nothing has to be stored across a restart, and no clock decides which process is later.
 */
import type { NodeId } from "../../../shared/ids.ts";
import { nextMomentMs } from "../../../shared/runtime/next-moment.ts";
import type { Digest, Observation } from "../../../shared/wire/messages.ts";
import { areEqual } from "./are-equal.ts";
import { draw } from "./seeded-random.ts";
import {
  drawPeers,
  queueUpdate,
  MAX_FANOUT,
  fanoutTargets,
  sendQueued,
  sendTo,
  type GossipStep,
} from "./gossip-fanout.ts";
import { ownOf, withOwn, type GossipRules, type GossipState } from "./gossip-state.ts";
import {
  compareIncarnations,
  isFresher,
  mergeObservations,
  type ObservationContent,
  type ObservationVersion,
} from "./observation.ts";
import { withoutAwayTime, peerBeat, peerRefused, peerState, type PeerState } from "./peers.ts";
import type { FailureKind } from "../health/probe-estimator.ts";

/** A round that is only a little late is none that failed. */
const PATIENT_ROUNDS = 1.5;
const OWN_ROUND = 4;

export type GossipEvent =
  | { readonly type: "tick" }
  /** The present observation of this proxy. */
  | { readonly type: "saw"; readonly content: ObservationContent }
  /** A message of a peer. */
  | {
      readonly type: "heard";
      readonly from: NodeId;
      readonly observations: readonly Observation[];
      readonly digest: Digest;
    }
  | {
      readonly type: "answered";
      readonly peer: NodeId;
      readonly observations: readonly Observation[];
      readonly wanted: readonly string[];
    }
  | { readonly type: "failed"; readonly peer: NodeId; readonly kind: FailureKind }
  /** This process did not run for this long. */
  | { readonly type: "away"; readonly awayMs: number };

export function stepGossip(before: GossipState, event: GossipEvent, nowMs: number, rules: GossipRules): GossipStep {
  const state = receive(before, event, nowMs, rules);
  return state.roundDueMs <= nowMs ? beginRound(state, nowMs, rules) : sendQueued(state);
}

export const peerStateOf = (state: GossipState, peer: NodeId, nowMs: number, { bounds }: GossipRules): PeerState => {
  const known = state.peers.get(peer);
  return known === undefined ? "unknown" : peerState(known, nowMs, bounds);
};

function receive(state: GossipState, event: GossipEvent, nowMs: number, rules: GossipRules): GossipState {
  switch (event.type) {
    case "tick":
      return state;
    case "saw":
      return observe(state, event.content, nowMs, rules);
    case "heard":
      return mergeAll(beatFrom(state, event.from, nowMs), event, nowMs, rules);
    case "answered": {
      const received = { from: event.peer, observations: event.observations, digest: [] };
      const learned = mergeAll(withoutBusyPeer(beatFrom(state, event.peer, nowMs), event.peer), received, nowMs, rules);
      return queueUpdate(learned, [event.peer], event.wanted as NodeId[]);
    }
    case "failed":
      return failed(withoutBusyPeer(state, event.peer), event.peer, event.kind, nowMs);
    case "away":
      return { ...state, peers: mapValues(state.peers, (peer) => withoutAwayTime(peer, event.awayMs)) };
  }
}

// --- Sending

/** Sends a new version at once if another proxy may have to act on it, otherwise with the next round. */
function observe(state: GossipState, content: ObservationContent, nowMs: number, rules: GossipRules): GossipState {
  const own = ownOf(state);
  if (own.content !== null && !matters(own.content, content)) return { ...state, stale: content };
  return queueUpdate(publish(state, content), fanoutTargets(state, state.self, nowMs, rules), [state.self]);
}

function publish(state: GossipState, content: ObservationContent): GossipState {
  const own = ownOf(state);
  if (areEqual(own.content, content)) return { ...state, stale: null };
  return { ...withOwn(state, { ...own, version: own.version + 1, content }), stale: null };
}

/** Returns whether the observation of hosts or pools changed, the trust in the own clock, the operators' decisions, or the notices. */
const matters = (before: ObservationContent, after: ObservationContent): boolean =>
  before.quarantined !== after.quarantined ||
  (before.decisions?.revision ?? 0) !== (after.decisions?.revision ?? 0) ||
  !areEqual(before.notices, after.notices) ||
  !areEqual(before.hosts, after.hosts) ||
  !areEqual(before.pools, after.pools);

// --- Receiving

interface ReceivedGossip {
  readonly from: NodeId;
  readonly observations: readonly Observation[];
  readonly digest: Digest;
}

/** Ignores proxies that are not configured, so that a stranger cannot make the state grow. */
function mergeAll(before: GossipState, received: ReceivedGossip, nowMs: number, rules: GossipRules): GossipState {
  const [known, peers] = [new Map(before.known), new Map(before.peers)];
  const receive = (origin: NodeId, after: Observation): void => {
    const peer = peers.get(origin);
    const last = known.get(origin);
    if (peer !== undefined && (last === undefined || isFresher(after, last))) peers.set(origin, peerBeat(peer, nowMs));
    known.set(origin, after);
  };
  const news = received.observations.filter((observation) => {
    const origin = observation.origin as NodeId;
    const last = known.get(origin);
    if (!peers.has(origin)) return false;
    receive(origin, last === undefined ? observation : mergeObservations(last, observation));
    return isNews(last, known.get(origin) as Observation);
  });
  for (const stamp of received.digest) {
    const last = known.get(stamp.origin as NodeId);
    if (
      stamp.origin !== before.self &&
      last !== undefined &&
      compareIncarnations(stamp, last) === 0 &&
      stamp.beat > last.beat
    )
      receive(last.origin as NodeId, { ...last, beat: stamp.beat });
  }
  known.set(before.self, refuted(ownOf(before), received));
  const learned = { ...before, known, peers };
  return news.reduce<GossipState>(
    (state, { origin }) => passOn(state, origin as NodeId, received.from, nowMs, rules),
    learned,
  );
}

/** If others still have an observation of an earlier process, or forgot this proxy, publishes a version above it. */
function refuted(own: Observation, { observations, digest }: ReceivedGossip): Observation {
  return [...observations, ...digest]
    .filter(({ origin }) => origin === own.origin)
    .reduce<Observation>(aboveReported, own);
}

function aboveReported(own: Observation, reported: ObservationVersion & { readonly content?: unknown }): Observation {
  const lives = compareIncarnations(reported, own);
  if (lives > 0) return { ...own, incarnation: reported.incarnation + 1 };
  const isForgotten = reported.content === null && own.content !== null && reported.version >= own.version;
  return lives === 0 && isForgotten ? { ...own, version: reported.version + 1 } : own;
}

function isNews(before: Observation | undefined, after: Observation): boolean {
  if (after.content === null) return false;
  return before === undefined || before.content === null || matters(before.content, after.content);
}

/** If an origin cannot inform all proxies itself, those that receive its news pass it on once. */
function passOn(state: GossipState, origin: NodeId, from: NodeId, nowMs: number, rules: GossipRules): GossipState {
  if (state.peers.size <= MAX_FANOUT) return state;
  const drawn = draw(state.seed, 1 << 30);
  const next = { ...state, seed: drawn.seed };
  const targets = fanoutTargets(next, origin, nowMs, rules).filter((peer) => peer !== from);
  return queueUpdate(next, targets, [origin]);
}

// --- Rounds -----------------------------------------------------------------------------------------------------------

function beginRound(before: GossipState, nowMs: number, rules: GossipRules): GossipStep {
  const published = before.stale === null ? before : publish(before, before.stale);
  const own = ownOf(published);
  const beaten = withOwn(forget(published, nowMs, rules), { ...own, beat: own.beat + 1 });
  const { state, drawn } = drawPeers({ ...beaten, roundDueMs: nextMomentMs(nowMs, rules.intervalMs) }, rules.fanout);
  const partners = drawn.filter((peer) => !waitsFor(state, peer, nowMs, rules));
  const round = sendTo(state, new Set(partners), "round");
  const news = sendQueued(round.state);
  return { state: news.state, effects: [...round.effects, ...news.effects] };
}

/**
 * An exchange informs both sides. If each round reaches all proxies, the one with the lower id usually begins it. The
 * other one does if it hears nothing, and now and then, because only who begins an exchange learns that it was forgotten.
 */
function waitsFor(state: GossipState, peer: NodeId, nowMs: number, rules: GossipRules): boolean {
  const { self, peers } = state;
  const heardMs = peers.get(peer)?.beatMs ?? Number.NEGATIVE_INFINITY;
  const mayWait = peers.size <= rules.fanout && peer < self && ownOf(state).beat % OWN_ROUND !== 0;
  return mayWait && nowMs - heardMs < PATIENT_ROUNDS * rules.intervalMs;
}

// --- Failure detection

function beatFrom(state: GossipState, id: NodeId, nowMs: number): GossipState {
  const peer = state.peers.get(id);
  return peer === undefined ? state : { ...state, peers: new Map(state.peers).set(id, peerBeat(peer, nowMs)) };
}

/** Only an error that shows a missing process counts at once; a slow peer is detected by its beat. */
function failed(state: GossipState, id: NodeId, kind: FailureKind, nowMs: number): GossipState {
  const peer = state.peers.get(id);
  if (peer === undefined || kind !== "refused") return state;
  return { ...state, peers: new Map(state.peers).set(id, peerRefused(peer, nowMs)) };
}

function withoutBusyPeer(state: GossipState, peer: NodeId): GossipState {
  const busy = new Set(state.busy);
  busy.delete(peer);
  return { ...state, busy };
}

/**
 * Forgets the observation of a proxy that has been dead for long, but keeps its version, so that no other proxy can
 * restore it. Never forgets a proxy that may be alive: it would publish a new version, which would be forgotten again
 * before all have it.
 */
function forget(state: GossipState, nowMs: number, { forgetMs, bounds }: GossipRules): GossipState {
  const known = new Map(state.known);
  const silentMs = Math.max(forgetMs, bounds.suspectMs);
  for (const { id, beatMs, awaitedMs } of state.peers.values()) {
    const observation = known.get(id);
    if (observation?.content && nowMs - (beatMs ?? awaitedMs) >= silentMs)
      known.set(id, { ...observation, content: null });
  }
  return { ...state, known };
}

const mapValues = <Key, Value>(map: ReadonlyMap<Key, Value>, change: (value: Value) => Value): Map<Key, Value> =>
  new Map([...map].map(([key, value]) => [key, change(value)]));
