/**
 * Starts the background jobs of a pool on each host: state comparison always, and receipts, notes of large commits, retention,
 * a watch on the rights of the journal and help for stuck hosts while it serves.
 */
import type { NodeId } from "../../shared/ids.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import { RetentionJob, type RetentionJobOptions } from "./retention-job.ts";
import type { PoolCheckpoints } from "../replica/pool-checkpoints.ts";
import type { PoolDataFolder } from "../replica/pool-data-folder.ts";
import { watchJournalAccess } from "./journal-access-watch.ts";
import { LargeCommits } from "./large-commits.ts";
import { ReceiptWriter } from "./receipt-writer.ts";
import { StateHashMonitor } from "./state-hash-monitor.ts";
import { StuckReplicaMonitor } from "./stuck-replica-monitor.ts";

export interface BackgroundJobsOptions extends Omit<RetentionJobOptions, "temporary"> {
  readonly self: NodeId;
  readonly checkpoints: PoolCheckpoints;
  readonly folder: PoolDataFolder;
}

/** Starts the jobs and returns a function that stops them. */
export function startBackgroundJobs(options: BackgroundJobsOptions): () => void {
  const { self, folder, hosts } = options;
  const receipts = new ReceiptWriter({ ...options, version: programVersion() });
  const dateOf = (logTimeMs: number): number => receipts.dateOf(logTimeMs);
  const large = new LargeCommits({ ...options, dateOf });
  const cleaner = new RetentionJob({ ...options, temporary: folder.attestFolder });
  const others = (): readonly NodeId[] => hosts().filter((id) => id !== self);
  const stuck = new StuckReplicaMonitor({ ...options, hosts: others });
  const states = new StateHashMonitor({ ...options, hosts: others });
  const access = watchJournalAccess(options);
  return () => {
    access?.stop();
    receipts.stop();
    large.stop();
    cleaner.stop();
    stuck.stop();
    states.stop();
  };
}
