/** Reports how far hosts are with opening a pool, from their own reports. Pure. */
import { ENTRY_FAILED } from "../../../shared/wire/eligibility.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { poolExclusionReason } from "../../../shared/formats/revisions/decisions.ts";
import { poolEntryIn, type ClusterSnapshot } from "../cluster/cluster-client.ts";

export interface FailedOpening {
  readonly host: string;
  readonly reason: string;
}

/** Returns the reachable hosts that have not yet reported whether they can open the pool; `null`: all have. */
export function unopened({ hosts, decisions }: ClusterSnapshot, pool: PoolId): string | null {
  const silent = hosts.filter(
    ({ host, report }) =>
      report !== null && poolEntryIn(report, pool) === null && poolExclusionReason(decisions, host.id, pool) === null,
  );
  return silent.length === 0 ? null : `not opened yet by ${silent.map(({ host }) => host.id).join(", ")}`;
}

/** Returns the hosts that cannot serve the pool, for example because its application is missing, and why. Each host retries by itself. */
export const failedOpenings = ({ hosts }: ClusterSnapshot, pool: PoolId): readonly FailedOpening[] =>
  hosts.flatMap(({ host, report }) => {
    const entry = report && poolEntryIn(report, pool);
    if (!entry || entry.serving) return [];
    // A refused schema entry raises no alarm, because the host still follows.
    const hasFailed = entry.alarm !== null || ENTRY_FAILED.test(entry.unfit ?? "");
    return hasFailed ? [{ host: host.id, reason: entry.unfit ?? entry.alarm ?? "" }] : [];
  });

/** Returns whether no reachable host can serve the pool at present. */
export function isFailedEverywhere(snapshot: ClusterSnapshot, pool: PoolId): boolean {
  const failed = failedOpenings(snapshot, pool).length;
  return failed > 0 && failed === snapshot.hosts.filter(({ report }) => report !== null).length;
}

export const openingText = ({ host, reason }: FailedOpening): string => `${host}: ${reason}`;

export const failedText = ({ host, reason }: FailedOpening, pool: PoolId): string =>
  `${host} cannot serve pool ${pool} and tries again by itself: ${reason}`;
