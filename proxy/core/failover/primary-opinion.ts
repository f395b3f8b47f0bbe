/**
 * Forms this proxy's own opinion of the owner of a pool's newest fence, whether it ever served or not. Pure.
 *
 * An opinion is a vote, not yet an order. A *hard* cause can only be the owner's own failure: its process is gone, or
 * it reports that it does not serve. Any other cause could also be the network, or this proxy.
 */
import type { NodeId } from "../../../shared/ids.ts";
import { hasVault, isHostQuarantined } from "./candidates.ts";
import { dampingDelayMs, entriesDelayMs } from "./flap-damping.ts";
import type { HostHealth, Verdict } from "../health/host-health.ts";
import { isTooBusyToWrite } from "../../../shared/wire/eligibility.ts";
import { worstEntriesMs } from "../../../shared/wire/home-order.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { APPLIES_JOURNAL } from "../../../shared/wire/work.ts";
import { isDownFor } from "./pool-hang.ts";
import { poolReportOf, type PoolView } from "./pool-view.ts";
import type { FailoverSettings } from "../health/timing.ts";

/** The owner may be a host of another cluster with the same id, from which the pool was attached. So this cause blames no host. */
export const NEVER_SERVED = "not serving: so far";

export type Hosts = ReadonlyMap<NodeId, HostHealth>;

export type PrimaryOpinion =
  | { readonly type: "serving" }
  | { readonly type: "wait"; readonly untilMs: number }
  /** It serves, but has a problem that justifies an order only if another host is better off. */
  | { readonly type: "sick"; readonly cause: "storage" | "clock" | "certificate"; readonly troubleMs: number }
  | { readonly type: "lost"; readonly cause: string; readonly troubleMs: number; readonly isHard: boolean };

type DownHost = HostHealth & { readonly verdict: Extract<Verdict, { type: "down" }> };
type LostPrimary = Extract<PrimaryOpinion, { type: "lost" }>;

/** @param isOvertaken returns whether the host that would be ordered next has caught up, and is ahead of this one. */
export function judgePrimary(
  view: PoolView,
  hosts: Hosts,
  nowMs: number,
  settings: FailoverSettings,
  isOvertaken: (host: HostHealth) => boolean = () => false,
): PrimaryOpinion {
  const isServed = view.claim !== null && serves(view, hosts) && !isDownFor(view, view.claim.host, hosts);
  const isAwaited = (host: HostHealth): boolean =>
    worksToServe(host, view, hosts, settings) && !(workOf(host, view) === APPLIES_JOURNAL && isOvertaken(host));
  if (!isServed && [...hosts.values()].some(isAwaited)) return { type: "wait", untilMs: Number.POSITIVE_INFINITY };
  const opinion = judge(view, hosts, nowMs, settings);
  const isSoft = opinion.type === "sick" || (opinion.type === "lost" && !opinion.isHard);
  if (!isSoft || view.order !== null) return opinion;
  const entriesMs = opinion.type === "lost" && serves(view, hosts) ? shortestEntriesMs(view, hosts) : 0;
  const delayMs = Math.max(dampingDelayMs(view.takeoversMs, nowMs, settings), entriesDelayMs(entriesMs, settings));
  const countsMs = opinion.troubleMs + delayMs;
  return nowMs >= countsMs ? opinion : { type: "wait", untilMs: countsMs };
}

/** Returns how long the quickest standby may run schema entries before it serves. */
function shortestEntriesMs(view: PoolView, hosts: Hosts): number {
  const times = [...hosts.values()].flatMap(({ host, report }) => {
    const entry = report === null || isDownFor(view, host, hosts) ? null : poolReportOf(report.body, view.pool);
    return entry?.role === "standby" && entry.unfit === null ? [worstEntriesMs(entry)] : [];
  });
  return times.length === 0 ? 0 : Math.min(...times);
}

/** Returns whether the newest claim is valid: its fence is the newest, and no later report of its host contradicts it. */
export function serves({ claim, fence, pool }: PoolView, hosts: Hosts): boolean {
  if (claim === null || claim.fence.id !== fence?.id) return false;
  const report = hosts.get(claim.host)?.report ?? null;
  if (report === null || report.sentMs <= claim.learnedMs) return true;
  const entry = poolReportOf(report.body, pool);
  return entry !== null && entry.serving && entry.fence?.id === claim.fence.id;
}

function judge(view: PoolView, hosts: Hosts, nowMs: number, settings: FailoverSettings): PrimaryOpinion {
  const { fence } = view;
  if (fence === null)
    return lostWhenOverdue(view.fenceSinceMs, nowMs, settings, { cause: "no primary yet", isHard: true });
  const owner = hosts.get(fence.owner as NodeId);
  if (owner === undefined) return lostSince(`${fence.owner} is not configured`, nowMs);
  if (view.order !== null && fence.owner === view.order.host && !serves(view, hosts)) {
    return { type: "wait", untilMs: view.order.deadlineMs };
  }
  const { verdict } = owner;
  if (verdict.type === "down") return judgeDown(view, { ...owner, verdict }, nowMs, settings);
  const hungMs = view.hung.get(owner.host);
  if (hungMs !== undefined) return { type: "lost", cause: "pool hung", troubleMs: hungMs, isHard: false };
  if (serves(view, hosts)) return judgeServing(owner, hosts, nowMs, settings);
  return judgeIdle(view, owner, hosts, { nowMs, settings });
}

/**
 * Returns whether the host takes the pool over, and does something that takes long before it serves, such as a schema
 * entry. Any other host would have to begin that anew. The host says so only while the work goes on.
 */
function worksToServe(health: HostHealth, view: PoolView, hosts: Hosts, { storageMs }: FailoverSettings): boolean {
  const { host, report } = health;
  if (report === null || isDownFor(view, host, hosts) || report.body.probe.ageMs >= storageMs) return false;
  return workOf(health, view) !== null;
}

function workOf({ report }: HostHealth, { pool }: PoolView): string | null {
  const entry = report === null ? null : poolReportOf(report.body, pool);
  return entry?.role === "taking-over" ? (entry.work?.what ?? null) : null;
}

/**
 * A host that this proxy has never seen healthy may only be starting, like all others after a power cut. But if a host
 * was already down when its fence became known, it was alive when it wrote the fence, so missed probes before that do
 * not count.
 *
 * Silence alone says little of a host that takes over: that work may keep its machine busy. It has the time of a
 * takeover to answer again, because any other host would have to begin the work anew.
 */
function judgeDown(view: PoolView, owner: DownHost, nowMs: number, settings: FailoverSettings): PrimaryOpinion {
  const { fenceSinceMs } = view;
  const { verdict, control, data, troubleSinceMs } = owner;
  const cause = verdict.reason;
  const isHard = cause === "refused";
  if (!isHard && (workOf(owner, view) !== null || verdict.sinceMs < fenceSinceMs))
    return lostWhenOverdue(Math.max(verdict.sinceMs, fenceSinceMs), nowMs, settings, { cause, isHard });
  if (control.answeredMs === null || data.answeredMs === null)
    return lostWhenOverdue(fenceSinceMs, nowMs, settings, { cause, isHard });
  if (verdict.sinceMs >= fenceSinceMs) return { type: "lost", cause, troubleMs: troubleSinceMs ?? nowMs, isHard };
  const untilMs = fenceSinceMs + settings.failures * settings.intervalMs;
  return nowMs >= untilMs ? { type: "lost", cause, troubleMs: fenceSinceMs, isHard } : { type: "wait", untilMs };
}

/** The owner counts as sick only if another host is better off; otherwise a takeover would not help. */
function judgeServing(owner: HostHealth, hosts: Hosts, nowMs: number, settings: FailoverSettings): PrimaryOpinion {
  const others = [...hosts.values()].filter((health) => health !== owner && hasVault(health, settings));
  const stalledMs = owner.report?.body.probe.ageMs ?? 0;
  // Where the share hung for all hosts, the first one that can write again is no better than the others: they follow in a moment.
  const isBetter = ({ writesSinceMs }: HostHealth): boolean =>
    writesSinceMs !== null && nowMs - writesSinceMs >= settings.storageFreshMs;
  // Such a host is down in a moment, for the true reason.
  const hangs = owner.report !== null && isTooBusyToWrite(owner.report.body) && settings.hangMs <= settings.storageMs;
  if (stalledMs >= settings.storageMs && !hangs && others.some(isBetter))
    return { type: "sick", cause: "storage", troubleMs: nowMs - (stalledMs - settings.storageMs) };
  // Heartbeats use open connections, and go on while more and more requests find none.
  const unusable = judgeCertificate(owner, hosts, settings);
  if (unusable !== null) return unusable;
  const hasBetterClock = others.some((health) => !isHostQuarantined(health));
  return isHostQuarantined(owner) && hasBetterClock
    ? { type: "sick", cause: "clock", troubleMs: owner.distrustedMs ?? nowMs }
    : { type: "serving" };
}

/** Returns `null` unless requests fail for the certificate of the owner, and would not for that of another host. */
function judgeCertificate(owner: HostHealth, hosts: Hosts, settings: FailoverSettings): PrimaryOpinion | null {
  const troubleMs = owner.expiredMs ?? owner.rejectedMs;
  // All hosts reject a proxy whose own certificate has expired. The other proxies may need its vote all the same.
  const isBetter = (health: HostHealth): boolean =>
    hasVault(health, settings) && health.expiredMs === null && (health.rejectedMs === null || owner.expiredMs !== null);
  return troubleMs !== null && [...hosts.values()].some(isBetter)
    ? { type: "sick", cause: "certificate", troubleMs }
    : null;
}

function judgeIdle(view: PoolView, owner: HostHealth, hosts: Hosts, at: At): PrimaryOpinion {
  const { nowMs, settings } = at;
  const sinceMs = view.idleSinceMs ?? nowMs;
  const entry = owner.report === null ? null : poolReportOf(owner.report.body, view.pool);
  if (entry === null || isBehind(owner, view) || entry.role === "taking-over") {
    // It may reject only our messages, or have a wrong clock or key. That never means "down".
    const refusesUs = owner.verdict.type === "suspect" && owner.verdict.reason === "rejected";
    if (refusesUs)
      return judgeCertificate(owner, hosts, settings) ?? { type: "wait", untilMs: Number.POSITIVE_INFINITY };
    return lostWhenOverdue(sinceMs, nowMs, settings, { cause: "does not serve", isHard: false });
  }
  const hasWrittenFence = owner.report?.body.bootId === view.fence?.bootId;
  const cause = hasWrittenFence || view.claim !== null ? `not serving: ${entry.role}` : NEVER_SERVED;
  if (hasWrittenFence) return judgeReleased(view, entry, hosts, { ...at, cause, sinceMs });
  // No host has served since this proxy started, so all of them may be starting.
  const waitsForOrder = entry.role === "standby" && entry.takingOver;
  if (view.claim === null && !waitsForOrder) return lostWhenOverdue(sinceMs, nowMs, settings, { cause, isHard: true });
  // The host has just restarted. It takes over by itself and reports that, or waits for an order after a crash loop.
  const settledMs = sinceMs + settings.intervalMs;
  return nowMs >= settledMs ? lostSince(cause, sinceMs) : { type: "wait", untilMs: settledMs };
}

interface At {
  readonly nowMs: number;
  readonly settings: FailoverSettings;
}

/**
 * The owner has released the pool. During a handover the owner itself orders its successor, so proxies do not interfere
 * for a while, if that host is alive.
 */
function judgeReleased(
  view: PoolView,
  { successor = null }: PoolReport,
  hosts: Hosts,
  { nowMs, settings, cause, sinceMs }: At & { readonly cause: string; readonly sinceMs: number },
): PrimaryOpinion {
  const named = successor as NodeId | null;
  const lives = named !== null && hosts.has(named) && !isDownFor(view, named, hosts);
  const untilMs = lives ? sinceMs + settings.retryMs : sinceMs;
  return nowMs >= untilMs ? lostSince(cause, sinceMs) : { type: "wait", untilMs };
}

const lostSince = (cause: string, troubleMs: number): LostPrimary => ({ type: "lost", cause, troubleMs, isHard: true });

function lostWhenOverdue(
  sinceMs: number,
  nowMs: number,
  settings: FailoverSettings,
  { cause, isHard }: Pick<LostPrimary, "cause" | "isHard">,
): PrimaryOpinion {
  const untilMs = sinceMs + settings.takeoverMs;
  return nowMs >= untilMs ? { type: "lost", cause, troubleMs: sinceMs, isHard } : { type: "wait", untilMs };
}

/** The host's last report is older than its fence, so it does not show how the host serves under it. */
function isBehind({ report }: HostHealth, { pool, fence, fenceSinceMs }: PoolView): boolean {
  if (report === null || report.sentMs < fenceSinceMs) return true;
  return report.body.bootId === fence?.bootId && poolReportOf(report.body, pool)?.fence?.id !== fence.id;
}
