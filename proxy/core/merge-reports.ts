/** Updates what a proxy knows of pools from the messages of hosts, standbys and other proxies. Pure. */
import { unreachable } from "../../shared/errors.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { newerDecisions, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { Observation } from "../../shared/wire/messages.ts";
import type { FenceMessage } from "../../shared/wire/reports.ts";
import { connectionAccepted, orderFailed, orderRefused, orderServed } from "./failover/decide-takeover.ts";
import type { ChangeEvent } from "./change-events.ts";
import type { ObservationContent } from "./gossip/observation.ts";
import { learnReport, type PoolView, type StandbyVote } from "./failover/pool-view.ts";
import { asEffects, type ProxyEffect, type ProxyEvent } from "./proxy-event.ts";
import { learnReplacedHistory } from "./replaced-history.ts";
import type { FailoverSettings } from "./health/timing.ts";

type Pools = ReadonlyMap<PoolId, PoolView>;

/** Hosts that other proxies report on. */
export interface SecondHandReports {
  /** Hosts that they do not report as healthy. */
  readonly troubled: ReadonlySet<string>;
  /** Hosts that serve in an epoch, or own a fence, that is new to this proxy. */
  readonly serving: ReadonlySet<string>;
}

interface MergeRules {
  readonly settings: FailoverSettings;
  readonly hosts: readonly NodeId[];
}

interface Now {
  readonly nowMs: number;
  readonly wallAheadMs: number;
}

export function mergeReports(
  before: Pools,
  event: ProxyEvent,
  { nowMs, wallAheadMs }: Now,
  { settings, hosts }: MergeRules,
  effects: ProxyEffect[],
): Pools {
  if (event.type === "voteAnswered")
    return hosts.includes(event.host) ? learnVote(before, event, { nowMs, wallAheadMs }) : before;
  if (event.type === "probeAnswered") {
    if (!hosts.includes(event.host) || event.report.host !== event.host) return before;
    return new Map([...before].map(([pool, view]) => [pool, learnReport(view, event.report, event.sentMs, nowMs)]));
  }
  if (event.type !== "orderAnswered" && event.type !== "orderFailed") return before;
  const view = before.get(event.pool);
  if (view === undefined) return before;
  const retryMs = nowMs + settings.retryMs;
  const learned =
    event.type === "orderAnswered"
      ? takeAnswer(view, event, { nowMs, untilMs: retryMs })
      : event.isMistrusted === true
        ? endFailed(view, event, nowMs + settings.takeoverMs, retryMs)
        : endFailed(view, event, retryMs);
  effects.push(...asEffects([orderEvent(event)]));
  return new Map(before).set(event.pool, learned);
}

/** Returns the newest decisions in any message. Revisions have one order, which the vault defines. */
export function learnDecisions(before: Decisions, event: ProxyEvent): Decisions {
  const reported = event.type === "probeAnswered" ? [event.decisions ?? null] : [];
  const gossiped = observationsIn(event).map(({ content }) => content?.decisions ?? null);
  return [...reported, ...gossiped].reduce<Decisions>(
    (known, other) => (other === null ? known : newerDecisions(known, other)),
    before,
  );
}

function learnVote(
  before: Pools,
  { pool, host, fence, answer }: Extract<ProxyEvent, { type: "voteAnswered" }>,
  { nowMs, wallAheadMs }: Now,
): Pools {
  const view = before.get(pool);
  if (view === undefined) return before;
  const seenAtMs = Math.max(0, Math.round(nowMs + wallAheadMs));
  const reached = new Map([...before].map(([id, known]) => [id, connectionAccepted(known, host)]));
  const vote: StandbyVote = {
    host,
    fence,
    verdict: answer.verdict,
    reason: answer.reason,
    receivedMs: nowMs,
    ...(answer.verdict === "alive" && { aliveMs: nowMs - (answer.signAgeMs ?? answer.stillMs) }),
    seenAtMs,
  };
  const standbyVotes = [...view.standbyVotes.filter((known) => known.host !== host), vote];
  const asked = connectionAccepted({ ...view, standbyVotes }, host);
  return reached.set(pool, learnReplacedHistory(asked, fence, answer, nowMs));
}

/** Ignores the failure of an order that was ended or repeated meanwhile. */
function endFailed(
  view: PoolView,
  { host, sentMs }: { host: NodeId; sentMs: number },
  untilMs: number,
  askDueMs?: number,
): PoolView {
  return view.order?.host === host && view.order.sentMs === sentMs ? orderFailed(view, host, untilMs, askDueMs) : view;
}

function takeAnswer(
  view: PoolView,
  { host, sentMs, answer }: Extract<ProxyEvent, { type: "orderAnswered" }>,
  at: { readonly nowMs: number; readonly untilMs: number },
): PoolView {
  switch (answer.outcome) {
    case "accepted":
      return view;
    case "serving":
      return isOwn(answer.fence, host)
        ? orderServed(view, host, answer.fence, at.nowMs)
        : endFailed(view, { host, sentMs }, at.untilMs);
    case "refused":
      return orderRefused(view, host, answer.fence, at);
    default:
      return unreachable(answer.outcome);
  }
}

const isOwn = (fence: FenceMessage | null, host: NodeId): fence is FenceMessage => fence?.owner === host;

function orderEvent(event: Extract<ProxyEvent, { type: "orderAnswered" | "orderFailed" }>): ChangeEvent {
  const { pool, host } = event;
  if (event.type === "orderFailed") {
    const reason = event.reason === undefined ? event.kind : `${event.kind}: ${event.reason}`;
    return { type: "order-ended", pool, host, outcome: "failed", reason };
  }
  return { type: "order-ended", pool, host, outcome: event.answer.outcome, reason: event.answer.reason };
}

/**
 * Returns the hosts to probe because of other proxies' reports: with a problem, or primary in a new epoch. Their
 * reports are never used directly.
 */
export function secondHandReportsIn(event: ProxyEvent, pools: Pools): SecondHandReports {
  const contents = observationsIn(event).flatMap(({ content }) => content ?? []);
  return {
    troubled: new Set(contents.flatMap(({ hosts }) => hosts.filter(isTroubled).map(({ host }) => host))),
    serving: new Set(contents.flatMap((content) => newPrimaries(content, pools))),
  };
}

const observationsIn = (event: ProxyEvent): readonly Observation[] =>
  event.type === "gossipHeard" || event.type === "gossipAnswered" ? event.observations : [];

const isTroubled = ({ verdict }: ObservationContent["hosts"][number]): boolean =>
  verdict === "suspect" || verdict === "down";

/** Returns the hosts that serve in a new epoch or own a new fence, so that this proxy asks them itself. */
const newPrimaries = ({ pools }: ObservationContent, known: Pools): string[] =>
  pools.flatMap(({ pool, epoch, primary, fence }) => {
    const view = known.get(pool as PoolId);
    const serves = primary !== null && epoch > (view?.epoch ?? Number.MAX_SAFE_INTEGER);
    const owns =
      fence !== null && fence.epoch > (view === undefined ? Number.MAX_SAFE_INTEGER : (view.fence?.epoch ?? 0));
    return [...(serves ? [primary] : []), ...(owns ? [fence.owner] : [])];
  });
