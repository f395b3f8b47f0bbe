/**
 * Detects that another history has replaced the one that a proxy knows: the vault was restored from a backup, or
 * another pool uses an old name. Its epochs are lower than the known ones. Pure.
 *
 * A host that serves in a lower epoch looks the same in two cases: its history replaced the known one, or it was
 * deposed and does not know that yet. So the proxy asks it about the newest fence that it knows. The host proves, as
 * for a linearizable read, that it was primary at a moment after the request. **That fence was in its journal before
 * the request, or belongs to another history.** If it were in the journal, the host would have been deposed, and the
 * proof would fail. So a proxy never goes back within one history, however late a host wakes up or a message arrives. A
 * host without support for the proof answers without one, and nothing changes.
 */
import type { Answer } from "../../shared/wire/messages.ts";
import { isOpen } from "./failover/decide-takeover.ts";
import type { Hosts } from "./failover/primary-opinion.ts";
import { claimedFence, type PoolView } from "./failover/pool-view.ts";
import type { ProxyEffect, ProxyEvent } from "./proxy-event.ts";

/** More than the hosts of a cluster can remember of one lost history. */
const MAX_REPLACED = 64;

/** Asks a host each time it reports to serve in an epoch that is not newer, unless requests can reach the known primary. */
export function historyQueries(event: ProxyEvent, pools: Iterable<PoolView>, hosts: Hosts): ProxyEffect[] {
  if (event.type !== "probeAnswered" || !hosts.has(event.host)) return [];
  const { host, report } = event;
  return [...pools].flatMap((view): ProxyEffect[] => {
    const { pool, fence } = view;
    const claimed = claimedFence(report, pool);
    if (claimed === null || fence === null || claimed.id === fence.id || claimed.epoch > fence.epoch) return [];
    if (view.replaced.includes(claimed.id)) return [];
    return isOpen(view, hosts) ? [] : [{ type: "askVote", pool, fence: fence.id, host, bootId: report.bootId }];
  });
}

/**
 * Forgets the fence of the request if it is still the newest known one. If an older claim of that history is left, the
 * proxy asks about it next. If none is left, the proxy learns the host's claim from its next report like any other, but
 * none below it. Until then there is no route, so that requests under the old fence are withdrawn before any are sent
 * again.
 */
export function learnReplacedHistory(
  view: PoolView,
  asked: string | null,
  { proven }: Answer<"vote">,
  nowMs: number,
): PoolView {
  const { fence, claim } = view;
  if (proven === undefined || view.replaced.includes(proven.id)) return view;
  if (fence === null || fence.id !== asked || proven.epoch > fence.epoch) return view;
  const replaced = [...view.replaced, fence.id].slice(-MAX_REPLACED);
  const fresh = {
    order: null,
    standbyVotes: [],
    idleSinceMs: null,
    incident: null,
    release: null,
    fenceSinceMs: nowMs,
  };
  if (claim !== null && claim.fence.id !== fence.id) return { ...view, ...fresh, replaced, fence: claim.fence };
  return { ...view, ...fresh, replaced, fence: proven, claim: null, epoch: proven.epoch - 1 };
}
