/**
 * Builds the status of a pool: its report for proxies, and its entry in the host's status file, which stuck hosts and
 * voters read.
 */
import type { FirstDataReport, HostStatusFile } from "../../shared/wire/host-status.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { Handover } from "../operations/handover.ts";
import type { PoolCheckpoints } from "../replica/pool-checkpoints.ts";
import type { Replica } from "../replica/replica.ts";

export interface ReplicaStatus {
  readonly report: PoolReport;
  readonly statusFileEntry: HostStatusFile["pools"][number];
  /** Time since the last record; absent: this host does not serve the pool. */
  readonly idleMs?: number;
  /** This host hands the pool over. It may have released it already, and still wait for the successor. */
  readonly isHandingOver?: true;
}

export interface ReplicaStatusSource {
  readonly replica: Pick<Replica, "report" | "state" | "logTimeMs">;
  readonly checkpoints: Pick<PoolCheckpoints, "hashes" | "restored">;
  readonly operations: { readonly handover: Pick<Handover, "inProgress"> };
  /** Returns what this host has for a pool without data; absent: the pool runs no server. */
  readonly firstData?: () => FirstDataReport | undefined;
}

export function replicaStatusOf(
  { replica, checkpoints, operations, firstData }: ReplicaStatusSource,
  nowMs: number,
): ReplicaStatus {
  const report = replica.report(nowMs);
  const { pool, role, slot, lsn } = report;
  const { alarm, failedSlot } = replica.state;
  const isStuck = alarm?.code === "HS_POOL_STUCK" || alarm?.code === "HS_STORE_DIVERGED";
  // A host that failed to apply a record first restores its copy, which may take long, and the primary may fail before
  // that ends. So it asks for a checkpoint at once.
  const stuckAt = isStuck ? alarm.slot : failedSlot;
  const { hashes, restored } = checkpoints;
  const first = firstData?.();
  return {
    report,
    ...(report.serving && { idleMs: replica.logTimeMs - report.logTimeMs }),
    ...(operations.handover.inProgress !== null && { isHandingOver: true }),
    statusFileEntry: {
      pool,
      role,
      slot,
      lsn,
      stuckAt,
      stateHashes: [...hashes],
      restored: [...restored],
      ...(first && { firstData: first }),
    },
  };
}

/** A pool that no request reaches does not serve, whatever its role. `null`: requests reach it. */
export const withAlarm = (pools: readonly ReplicaStatus[], alarm: string | null): readonly ReplicaStatus[] =>
  alarm === null
    ? pools
    : pools.map((pool) => ({ ...pool, report: { ...pool.report, serving: false, alarm: pool.report.alarm ?? alarm } }));
