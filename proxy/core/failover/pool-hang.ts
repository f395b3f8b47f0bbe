/**
 * Finds hosts that are healthy but whose thread for one pool hangs. Pure.
 *
 * A host's control thread reports this, as it does for the main thread (`host-health.ts`), which still decides about
 * all pools. Such a host is down for that pool only: its route closes, its requests are sent again elsewhere, and the
 * pool needs another owner. The first report with a tick ends it.
 */
import { hangProblemOf, hangsAllowed } from "../../../shared/wire/eligibility.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import type { HostHealth } from "../health/host-health.ts";
import { poolReportOf, type PoolView } from "./pool-view.ts";
import type { FailoverSettings } from "../health/timing.ts";

type Hosts = ReadonlyMap<NodeId, HostHealth>;
type Report = NonNullable<HostHealth["report"]>;

export function updateHung(view: PoolView, hosts: Hosts, nowMs: number, settings: FailoverSettings): PoolView {
  const hung = new Map<NodeId, number>();
  for (const { host, report } of hosts.values()) {
    const sinceMs =
      report && nowMs - report.sentMs <= settings.reportFreshMs ? hungSince(report, view, settings) : null;
    // Each report computes a slightly different start, because of its own time on the way. The first one counts.
    if (sinceMs !== null) hung.set(host, view.hung.get(host) ?? sinceMs);
  }
  return hung.size === 0 && view.hung.size === 0 ? view : { ...view, hung };
}

/** Returns whether the host is down for the pool, or for all pools. */
export const isDownFor = (view: PoolView, host: NodeId, hosts: Hosts): boolean =>
  view.hung.has(host) || hosts.get(host)?.verdict.type === "down";

/** Returns since when the thread hangs; `null`: it ticks, as far as the report can tell. */
function hungSince(report: Report, view: PoolView, { hangMs }: FailoverSettings): number | null {
  const entry = poolReportOf(report.body, view.pool);
  if (entry === null || hangProblemOf(entry, hangMs) === null || hasLivedSince(report, entry, view)) return null;
  return report.sentMs - (entry.tickAgeMs ?? 0) + hangMs * hangsAllowed(entry);
}

/** Returns whether the host did something for the pool after this report: it answered an order, or wrote the newest fence. */
function hasLivedSince({ body, sentMs }: Report, entry: PoolReport, { claim, fence, fenceSinceMs }: PoolView): boolean {
  if (claim?.host === body.host && sentMs < claim.learnedMs) return true;
  return fence?.owner === body.host && sentMs < fenceSinceMs && entry.fence?.id !== fence.id;
}
