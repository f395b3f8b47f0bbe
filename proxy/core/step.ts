/**
 * All decisions of one proxy in one step function: hosts' health, other proxies' observations, pools' views, routes.
 * Pure: effects are data, and the shell (`proxy.ts`) performs them. Each event carries the time; `wakeMs` says when to
 * call again without news.
 */
import { isDataRejected } from "../../shared/tls/reported-concerns.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { unreachable } from "../../shared/errors.ts";
import { exclusionReason, NO_DECISIONS, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { otherProxies, type PeerOpinions } from "./failover/peer-opinions.ts";
import { decideFailover, isOpen, watched, type PoolRules } from "./failover/decide-takeover.ts";
import { stepGossip, type GossipEvent } from "./gossip/gossip.ts";
import { newGossipState, type GossipRules, type GossipState } from "./gossip/gossip-state.ts";
import { serves } from "./failover/primary-opinion.ts";
import { hostLoad } from "./failover/host-load.ts";
import {
  isUnreached,
  healthWakeMs,
  newHostHealth,
  probeStretchOf,
  stepHealth,
  type HealthEvent,
  type HostHealth,
} from "./health/host-health.ts";
import {
  decisionEvents,
  largeCommitEvents,
  peerEvents,
  poolEvents,
  quarantineEvents,
  refusalEvents,
  vaultEvents,
  verdictEvents,
  type ChangeEvent,
} from "./change-events.ts";
import { ownObservation, type SelfReport } from "./failover/own-observation.ts";
import { isDownFor } from "./failover/pool-hang.ts";
import { newPoolView, type PendingOrder, type PoolView } from "./failover/pool-view.ts";
import { asEffects, type ProxyEffect, type ProxyEvent, type PoolRoute } from "./proxy-event.ts";
import { mergeReports, learnDecisions, secondHandReportsIn, type SecondHandReports } from "./merge-reports.ts";
import { applyRules } from "./reconfigure.ts";
import { historyQueries } from "./replaced-history.ts";
import type { FailoverSettings } from "./health/timing.ts";
import { poolInputs, ordersPausedUntil, type ClusterInputs } from "./failover/takeover-permission.ts";
import { NO_LAG, lagAfter, withLag, type TimerLag } from "./health/timer-lag.ts";

export interface ProxyState {
  readonly hosts: ReadonlyMap<NodeId, HostHealth>;
  readonly pools: ReadonlyMap<PoolId, PoolView>;
  readonly routes: ReadonlyMap<PoolId, PoolRoute>;
  readonly gossip: GossipState;
  readonly own: SelfReport;
  /** The newest operators' decisions that this proxy knows. */
  readonly decisions: Decisions;
  readonly timerLag: TimerLag;
  /** This proxy was away for long, perhaps as all machines were: until then it lets the others come back. */
  readonly patientUntilMs: number;
  /** When a client last sent a request, or a host had a new record. */
  readonly usedMs: number;
  readonly seenMs: number;
  /** The latest time of the next step. */
  readonly dueMs: number;
}

export interface Rules {
  readonly self: NodeId;
  /** All configured proxies, including this one. */
  readonly proxies: readonly NodeId[];
  readonly settings: FailoverSettings;
  readonly gossip: GossipRules;
  readonly hosts: readonly NodeId[];
  readonly pools: readonly PoolRules[];
}

export interface ProxyStep {
  readonly state: ProxyState;
  readonly effects: readonly ProxyEffect[];
  readonly wakeMs: number;
}

export interface ProxyInit {
  readonly bootId: string;
  /** Random state for the rounds of gossip. */
  readonly seed: number;
  readonly own: SelfReport;
}

export function newProxyState(rules: Rules, { bootId, seed, own }: ProxyInit, nowMs: number): ProxyState {
  return {
    hosts: new Map(rules.hosts.map((host) => [host, newHostHealth(host, nowMs)])),
    pools: new Map(rules.pools.map(({ pool }) => [pool, newPoolView(pool, nowMs)])),
    routes: new Map(rules.pools.map(({ pool }) => [pool, null])),
    gossip: newGossipState(rules.self, { bootId, proxies: rules.proxies, seed }, nowMs),
    own,
    decisions: NO_DECISIONS,
    timerLag: NO_LAG,
    patientUntilMs: Number.NEGATIVE_INFINITY,
    usedMs: nowMs,
    seenMs: nowMs,
    dueMs: nowMs,
  };
}

/** Returns whether every pool that should be served has a route. */
export const allPoolsRouted = ({ pools, routes }: Pick<ProxyState, "pools" | "routes">): boolean =>
  [...routes].every(([pool, route]) => route !== null || pools.get(pool)?.state === "exported");

/**
 * Returns whether the effect lets waiting requests go in the same step that brings new decisions. The shell applies these to
 * the configuration after the step, and they may give such a request to another pool.
 */
export const awaitsDecisions = (
  effect: ProxyEffect,
  before: ProxyState,
  after: ProxyState,
): effect is Extract<ProxyEffect, { readonly type: "route" }> =>
  effect.type === "route" && after.decisions !== before.decisions && before.routes.get(effect.pool) === null;

export function stepProxy(earlier: ProxyState, event: ProxyEvent, nowMs: number, given: Rules): ProxyStep {
  const effects: ProxyEffect[] = [];
  const before = event.type === "configured" ? applyRules(earlier, nowMs, given) : earlier;
  const timerLag = lagAfter(before.timerLag, { dueMs: before.dueMs, nowMs }, given.settings);
  const rules = { ...given, settings: withLag(given.settings, timerLag) };
  // It has nothing to do before that time.
  const restedMs = Math.max(before.seenMs, Math.min(before.dueMs, nowMs));
  const woken = nowMs - restedMs > rules.settings.awayMs;
  let hosts = stepHosts(before.hosts, woken ? awayFrom : nothing, nowMs, rules, effects);
  let gossip = woken
    ? stepPeers(before.gossip, { type: "away", awayMs: nowMs - restedMs }, nowMs, rules, effects)
    : before.gossip;
  hosts = stepHosts(hosts, (host) => healthEvent(event, host), nowMs, rules, effects);
  gossip = stepPeers(gossip, gossipEvent(event), nowMs, rules, effects);
  const own = event.type === "own" ? event.own : before.own;
  if (own !== before.own) hosts = stepHosts(hosts, handshakesOf(own), nowMs, rules, effects);
  const learned = mergeReports(before.pools, event, { nowMs, wallAheadMs: own.wallAheadMs }, rules, effects);
  const decisions = learnDecisions(before.decisions, event);
  if (decisions !== before.decisions) effects.push(...asEffects(decisionEvents(before.decisions, decisions)));
  const peers = peerOpinionsOf({ gossip, own, decisions }, nowMs, rules);
  const { hangMs } = rules.settings;
  const patientUntilMs = nowMs - before.seenMs >= hangMs ? nowMs + hangMs / 2 : before.patientUntilMs;
  const pausedUntilMs =
    ordersPausedUntil(decisions, { nowMs, own, self: rules.self }) ?? (nowMs < patientUntilMs ? patientUntilMs : null);
  const inputs = { hosts, peers, nowMs, pausedUntilMs, decisions };
  const decided = decideAll({ known: before.pools, learned }, inputs, rules, effects);
  const usedMs = isUsed(event, before.hosts) ? nowMs : before.usedMs;
  const rests = nowMs - usedMs >= rules.settings.restAfterMs;
  const paces: EventFor = (host, health) => paceEvent(host, health, { pools: decided.pools, hosts, rests });
  hosts = stepHosts(hosts, paces, nowMs, rules, effects);
  hosts = stepHosts(hosts, probeReported(secondHandReportsIn(event, before.pools)), nowMs, rules, effects);
  effects.push(...historyQueries(event, decided.pools.values(), hosts));
  const routes = routeAll(before, decided.pools, hosts, effects);
  gossip = stepPeers(
    gossip,
    { type: "saw", content: ownObservation(own, hosts, decided.pools, decisions) },
    nowMs,
    rules,
    effects,
  );
  effects.push(...asEffects(peerEvents(before.gossip, gossip, { beforeMs: before.seenMs, nowMs }, rules.gossip)));
  const wakeMs = Math.min(decided.wakeMs, gossip.roundDueMs, ...[...hosts.values()].map(healthWakeMs));
  const known = { hosts, pools: decided.pools, routes, gossip, own, decisions, timerLag, patientUntilMs, usedMs };
  const state = { ...known, seenMs: nowMs, dueMs: wakeMs };
  return { state, effects, wakeMs };
}

type EventFor = (host: NodeId, health: HostHealth) => HealthEvent | null;

const awayFrom: EventFor = () => ({ type: "away" });
const nothing: EventFor = () => null;

const handshakesOf =
  ({ certificates }: SelfReport): EventFor =>
  (host, { rejectedMs }) => {
    const isRejected = isDataRejected(certificates, host);
    return isRejected === (rejectedMs !== null) ? null : { type: "handshakeTried", isRejected };
  };

const probeReported =
  ({ troubled, serving }: SecondHandReports): EventFor =>
  (host, { verdict }) =>
    serving.has(host) || (verdict.type === "up" && troubled.has(host)) ? { type: "trafficFailed" } : null;

function stepHosts(
  before: ReadonlyMap<NodeId, HostHealth>,
  eventFor: EventFor,
  nowMs: number,
  { settings }: Rules,
  effects: ProxyEffect[],
): ReadonlyMap<NodeId, HostHealth> {
  const after = new Map(before);
  for (const [host, health] of before) {
    const event = eventFor(host, health);
    if (event === null) continue;
    const step = stepHealth(health, event, nowMs, settings);
    after.set(host, step.health);
    effects.push(
      ...step.effects.map((effect) => probeEffect(step.health, effect, settings)),
      ...asEffects(eventsOf(health, step.health)),
    );
  }
  return after;
}

/** Binds a probe to the process that answered last by its boot id. After a failure it is unknown whether that process is alive. */
function probeEffect(health: HostHealth, effect: "probe" | "probeData", settings: Rules["settings"]): ProxyEffect {
  const { host, report, control } = health;
  const stretch = probeStretchOf(health, settings);
  const probe = { host, ...(stretch > 1 && { stretch }) };
  if (effect === "probeData") return { type: "probeData", ...probe };
  const bootId = control.lastFailure === null ? (report?.body.bootId ?? null) : null;
  const getsNoRequests = isUnreached(health) || health.rejectedMs !== null;
  return { type: "probe", ...probe, bootId, ...(getsNoRequests && { isUnreached: true }) };
}

function healthEvent(event: ProxyEvent, host: NodeId): HealthEvent | null {
  if (event.type === "tick" || event.type === "configured") return { type: "tick" };
  if (!("host" in event) || event.host !== host) return null;
  switch (event.type) {
    case "probeAnswered":
      return { type: "answered", report: event.report, sentMs: event.sentMs };
    case "probeFailed":
      return { type: "failed", kind: event.kind, sentMs: event.sentMs };
    case "dataAnswered":
    case "dataFailed":
    case "trafficFailed":
      return event;
    case "orderAnswered":
    case "voteAnswered":
      return null;
    case "orderFailed":
      return event.kind === "refused" || event.kind === "reset" ? { type: "trafficFailed" } : null;
    default:
      return unreachable(event);
  }
}

function stepPeers(
  before: GossipState,
  event: GossipEvent | null,
  nowMs: number,
  { gossip: rules }: Rules,
  effects: ProxyEffect[],
): GossipState {
  if (event === null) return before;
  const step = stepGossip(before, event, nowMs, rules);
  effects.push(...step.effects.map((exchange): ProxyEffect => ({ type: "gossip", exchange })));
  return step.state;
}

function gossipEvent(event: ProxyEvent): GossipEvent | null {
  switch (event.type) {
    case "tick":
    case "configured":
      return { type: "tick" };
    case "gossipHeard":
      return { ...event, type: "heard" };
    case "gossipAnswered":
      return { ...event, type: "answered" };
    case "gossipFailed":
      return { ...event, type: "failed" };
    default:
      return null;
  }
}

/** Offline and removed proxies have no vote. */
export const peerOpinionsOf = (
  { gossip, own, decisions }: Pick<ProxyState, "gossip" | "own" | "decisions">,
  nowMs: number,
  rules: Pick<Rules, "self" | "gossip">,
): PeerOpinions => ({
  self: rules.self,
  quarantined: own.quarantined,
  others: otherProxies(gossip, nowMs, rules.gossip).filter(({ proxy }) => exclusionReason(decisions, proxy) === null),
  wallAheadMs: own.wallAheadMs,
});

const eventsOf = (before: HostHealth, after: HostHealth): readonly ChangeEvent[] => [
  ...verdictEvents(before, after),
  ...vaultEvents(before, after),
  ...refusalEvents(before, after),
  ...quarantineEvents(before, after),
  ...largeCommitEvents(before, after),
];

/** Workers commit without a request to a proxy. */
function isUsed(event: ProxyEvent, hosts: ReadonlyMap<NodeId, HostHealth>): boolean {
  if (event.type !== "probeAnswered") return event.type === "used";
  const before = hosts.get(event.host)?.report?.body.pools;
  return event.report.pools.some(({ slot }, index) => slot !== before?.[index]?.slot);
}

interface Surroundings {
  readonly pools: ReadonlyMap<PoolId, PoolView>;
  readonly hosts: ReadonlyMap<NodeId, HostHealth>;
  /** Whether nobody uses the cluster, so that nobody waits for a takeover. */
  readonly rests: boolean;
}

function paceEvent(host: NodeId, health: HostHealth, around: Surroundings): HealthEvent | null {
  const pace = paceOf(host, around);
  return pace === health.pace ? null : { type: "paced", pace };
}

function paceOf(host: NodeId, { pools, hosts, rests }: Surroundings): HostHealth["pace"] {
  const views = [...pools.values()];
  if (views.some((view) => watched(view, hosts).includes(host))) return "urgent";
  if (views.some(({ order }) => order?.host === host)) return "ordered";
  const isCalm = ({ state, claim }: PoolView): boolean =>
    state === "serving" &&
    claim !== null &&
    (rests || claim.host !== host) &&
    hosts.get(claim.host)?.verdict.type === "up";
  return views.length > 0 && views.every(isCalm) ? "calm" : "normal";
}

function decideAll(
  {
    known,
    learned,
  }: { readonly known: ReadonlyMap<PoolId, PoolView>; readonly learned: ReadonlyMap<PoolId, PoolView> },
  inputs: ClusterInputs,
  rules: Rules,
  effects: ProxyEffect[],
): { readonly pools: ReadonlyMap<PoolId, PoolView>; readonly wakeMs: number } {
  const pools = new Map(learned);
  let wakeMs = Number.POSITIVE_INFINITY;
  for (const poolRules of rules.pools) {
    const { pool } = poolRules;
    const view = learned.get(pool) ?? newPoolView(pool, inputs.nowMs);
    const load = (host: NodeId): number => hostLoad(pools, pool, host);
    const decision = decideFailover(view, {
      ...poolInputs(inputs, view),
      rules: poolRules,
      settings: rules.settings,
      load,
    });
    pools.set(pool, decision.view);
    wakeMs = Math.min(wakeMs, decision.wakeMs);
    const fence = decision.view.fence?.id ?? null;
    effects.push(...decision.ask.map((standby): ProxyEffect => ({ type: "askVote", pool, fence, ...standby })));
    if (decision.order !== null) effects.push(...orderEffects(pool, decision.order));
    effects.push(...asEffects(poolEvents(known.get(pool) ?? view, decision.view, inputs.hosts, inputs.nowMs)));
  }
  return { pools, wakeMs };
}

function orderEffects(pool: PoolId, order: PendingOrder): ProxyEffect[] {
  const { host, fence, cause, votes } = order;
  return [{ type: "promote", pool, order }, ...asEffects([{ type: "ordered", pool, host, fence, cause, votes }])];
}

function routeAll(
  before: ProxyState,
  pools: ReadonlyMap<PoolId, PoolView>,
  hosts: ReadonlyMap<NodeId, HostHealth>,
  effects: ProxyEffect[],
): ReadonlyMap<PoolId, PoolRoute> {
  const routes = new Map(before.routes);
  for (const [pool, view] of pools) {
    const route = view.claim !== null && isOpen(view, hosts) ? { host: view.claim.host, epoch: view.epoch } : null;
    const old = before.routes.get(pool) ?? null;
    if (route?.host !== old?.host || route?.epoch !== old?.epoch) {
      routes.set(pool, route);
      effects.push({ type: "route", pool, route });
    }
    if (isAbandoned(before, view, hosts)) effects.push(...abandon(before.pools.get(pool)));
  }
  return routes;
}

/**
 * Returns whether to withdraw requests from a host. A paused host keeps its connections open, and so does one whose
 * thread for the pool hangs, so requests there would wait for ever. So would a WebSocket of an exported pool, for which
 * no new primary appears.
 */
function isAbandoned(before: ProxyState, view: PoolView, hosts: ReadonlyMap<NodeId, HostHealth>): boolean {
  const known = before.pools.get(view.pool);
  if (known === undefined || known.claim === null) return false;
  const { host, fence } = known.claim;
  if (view.state === "exported" && serves(view, before.hosts) && !serves(view, hosts)) return true;
  const fell = isDownFor(view, host, hosts) && !isDownFor(known, host, before.hosts);
  return fell || view.claim?.fence.id !== fence.id;
}

const abandon = (view: PoolView | undefined): ProxyEffect[] =>
  view?.claim ? [{ type: "abandon", pool: view.pool, host: view.claim.host, epoch: view.claim.fence.epoch }] : [];
