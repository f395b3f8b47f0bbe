/** Says why a pool has no primary or may soon have another one: for whom it waits, or who votes for what. Pure. */
import type { Candidates } from "../core/failover/candidates.ts";
import { maintenanceAt } from "../../shared/formats/revisions/decisions.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { isOpening, vaultWaitOf } from "../../shared/wire/eligibility.ts";
import { quorumOf } from "../core/failover/decide-takeover.ts";
import { poolReportOf, worksElsewhere, type PoolView } from "../core/failover/pool-view.ts";
import { judgePrimary, NEVER_SERVED } from "../core/failover/primary-opinion.ts";
import { poolInputs } from "../core/failover/takeover-permission.ts";
import type { HostHealth } from "../core/health/host-health.ts";
import { peerOpinionsOf, type ProxyState, type Rules } from "../core/step.ts";
import { causeText } from "./cause-text.ts";

export const SERVED_LAST = "served it last";
export const STILL_OPENED = "hosts are still opening it";
/** Follows the name of a primary. */
export const STILL_WORKS =
  "does not answer here, but a standby sees that it still works, so it may serve the clients of other proxies";

export interface PoolTrouble {
  readonly text: string;
  /** The host that served the pool last, if the pool waits for it; `null`: it waits for no host. */
  readonly awaits: string | null;
}

/** @param successors the other hosts that could take the pool over. Returns `null` if all is well, or if there is nothing to say yet. */
export function poolTrouble(
  view: PoolView,
  state: ProxyState,
  nowMs: number,
  rules: Rules,
  successors: Candidates,
): PoolTrouble | null {
  const able = successors.ranked.length > 0;
  const { incident, order, opinion, fence } = view;
  if (view.state === "waiting" && fence === null && isStillOpened(view.pool, [...state.hosts.values()]))
    return { text: STILL_OPENED, awaits: null };
  const isAccused = opinion === "sick" || opinion === "lost";
  // An order from before the maintenance is still carried out.
  const isKept = order === null && maintenanceAt(state.decisions, nowMs + state.own.wallAheadMs) !== null;
  const kept = isKept ? keptText(view.pool, able) : null;
  if (view.state === "waiting" && (opinion === "waiting" || isKept))
    return awaitedHost(view, state, nowMs, rules, { successors, kept });
  if (incident === null || (view.state === "serving" && !isAccused)) return null;
  const isRestarted = incident.cause !== NEVER_SERVED && hasRestarted(view, state);
  const cause = isRestarted ? "its host has restarted" : causeText(incident.cause, "its host");
  if (kept !== null && view.state === "serving") return { text: `${cause}. ${kept}`, awaits: null };
  const standbyVotes = view.standbyVotes.filter(({ receivedMs }) => nowMs - receivedMs < rules.settings.voteFreshMs);
  if (view.state === "waiting" && fence !== null && worksElsewhere({ incident, standbyVotes }))
    return { text: `${fence.owner} ${STILL_WORKS}`, awaits: null };
  const peers = peerOpinionsOf(state, nowMs, rules);
  const { inFavour, needed } = quorumOf(view, { peers, hosts: state.hosts, nowMs, settings: rules.settings });
  // Votes are about the owner of the newest fence, so they end as soon as the ordered host has written its own.
  const ordered = (order ?? view.peerOrder)?.host;
  if (ordered !== undefined && inFavour < needed)
    return { text: `${cause}: ${ordered} is taking it over`, awaits: null };
  const agree = inFavour === 1 ? "1 proxy agrees" : `${inFavour} proxies agree`;
  const last = view.state === "waiting" && fence !== null ? `; ${fence.owner} ${deedOf(view, state)}` : "";
  const lacks = able ? "which is enough for a takeover" : `but no host can take over ${whyNot(successors)}`;
  const outlook = inFavour < needed ? `and a takeover needs ${needed}` : lacks;
  return { text: `${cause}: ${agree}, ${outlook}${last}`, awaits: null };
}

/** Both reasons usually pass within seconds, as after the loss of a machine with a member of the vault. */
function whyNot({ stableMs, withoutVault }: Candidates): string {
  if (Number.isFinite(stableMs)) return "yet: one has just come back, and must first stay healthy for health.stable";
  return withoutVault > 0 ? "until it has written to the vault again" : "now";
}

/** The cause of an incident is its first sign. A process that answers again makes that one untrue. */
function hasRestarted({ fence }: PoolView, { hosts }: ProxyState): boolean {
  const owner = hosts.get(fence?.owner as NodeId);
  return owner?.control.lastFailure === null && owner.report !== null && owner.report.body.bootId !== fence?.bootId;
}

/** A host opens few pools at a time, so the last of many new ones waits long. One that lacks its vault opens none. */
function isStillOpened(pool: PoolId, hosts: readonly (HostHealth | undefined)[]): boolean {
  const reports = hosts.flatMap((host) => (host?.verdict.type === "down" ? [] : (host?.report?.body ?? [])));
  return reports.length > 0 && reports.every((report) => isOpening(report, pool) && vaultWaitOf(report) === null);
}

/** The owner of the newest fence may have failed before it served, as at a schema entry. */
function deedOf({ pool, claim, fence }: PoolView, { hosts }: ProxyState): string {
  const report = hosts.get(fence?.owner as NodeId)?.report;
  // A proxy that knows no claim may have started after the last one, or the pool is new.
  const isFirst = report && report.body.bootId === fence?.bootId && poolReportOf(report.body, pool)?.takingOver;
  const hasServed = claim === null ? !isFirst : claim.fence.id === fence?.id;
  return hasServed ? SERVED_LAST : "was the last to begin a takeover";
}

function keptText(pool: PoolId, able: boolean): string {
  const way = able ? `; hotspare failover --pool ${pool} lets one do so` : ", and none could now";
  return `During the maintenance no other host takes over by itself${way}`;
}

interface Outlook {
  readonly successors: Candidates;
  /** What a maintenance prevents; `null`: there is none. */
  readonly kept: string | null;
}

/**
 * After a stop of all hosts the one that served last may only be slower to start than the others, so proxies give it
 * `takeover.timeout` before they let another host take over. They wait without end for one that rejects their messages,
 * and during a maintenance.
 */
function awaitedHost(
  view: PoolView,
  state: ProxyState,
  nowMs: number,
  rules: Rules,
  { successors, kept }: Outlook,
): PoolTrouble | null {
  const { fence, pool } = view;
  const { decisions } = state;
  if (fence === null) return { text: "no host that answers knows yet which one served it last", awaits: null };
  const awaited = `it waits for ${fence.owner}, which ${deedOf(view, state)}, in epoch ${fence.epoch}`;
  const says = (text: string): PoolTrouble => ({ text: `${awaited}${text}`, awaits: fence.owner });
  if (kept !== null) return says(`. ${kept}`);
  if (isStillOpened(pool, [state.hosts.get(fence.owner as NodeId)])) return { text: STILL_OPENED, awaits: fence.owner };
  const peers = peerOpinionsOf(state, nowMs, rules);
  const { hosts } = poolInputs({ hosts: state.hosts, peers, nowMs, pausedUntilMs: null, decisions }, view);
  const opinion = judgePrimary(view, hosts, nowMs, rules.settings);
  if (opinion.type !== "wait") return null;
  if (Number.isFinite(opinion.untilMs)) {
    const seconds = Math.max(1, Math.ceil((opinion.untilMs - nowMs) / 1000));
    if (successors.ranked.length === 0) return says(`. No other host can take over ${whyNot(successors)}`);
    return says(`. If it does not return, another host may take over in ${seconds} s`);
  }
  const verdict = hosts.get(fence.owner as NodeId)?.verdict;
  const isRejecting = verdict?.type === "suspect" && verdict.reason === "rejected";
  return isRejecting
    ? says(
        `, and now rejects messages of this proxy. Correct that, or stop it and run hotspare failover --pool ${pool}`,
      )
    : null;
}
