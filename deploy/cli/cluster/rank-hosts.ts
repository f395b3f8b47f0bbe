/**
 * Ranks the hosts that could take a pool over, from their reports and the operators' decisions, by the rule of a
 * primary that hands over. Pure.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import { maxLagMsOf } from "../../../shared/wire/eligibility.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { poolExclusionReason } from "../../../shared/formats/revisions/decisions.ts";
import { restLagMsOf } from "../../../host/core/policy/poll-intervals.ts";
import { rankSuccessors, type Candidate, type RankedHost } from "../../../host/core/policy/rank-successors.ts";
import type { ClusterSnapshot, HostReply } from "./cluster-client.ts";
import { homeRulesOf } from "../../../shared/wire/home-order.ts";

export interface Ranking {
  readonly snapshot: ClusterSnapshot;
  /** The host to leave out. */
  readonly except: string | null;
  /** A host with more lag counts as lagging. Default: as for a primary that hands over. */
  readonly maxLagMs?: number;
  /** The host that an operator has asked for. */
  readonly named?: string | null;
}

/** Returns all other hosts: first those that can take over, best first. */
export function rankHosts(
  config: Config,
  pool: PoolId,
  { snapshot, except, maxLagMs = maxLagMsOf(config) + restLagMsOf(config.pools.length), named }: Ranking,
): readonly Candidate[] {
  const asked = snapshot.hosts.filter(({ host }) => host.id !== except).map(toRankedHost);
  return rankSuccessors(asked, {
    pool,
    vaultId: config.vault.id,
    hangMs: config.health.hangMs,
    ...homeRulesOf(config, pool),
    storageFreshMs: config.health.storageMs / 2,
    maxLagMs,
    named,
    offline: (host) => poolExclusionReason(snapshot.decisions, host, pool),
  });
}

function toRankedHost({ host, report, reason }: HostReply): RankedHost {
  return report === null ? { host: host.id, report, reason } : { host: host.id, report };
}
