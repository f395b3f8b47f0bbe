/**
 * Copies a pool from another vault while a user waits: opens the cluster's vault, shows the progress, handles Ctrl-C,
 * and prints the result.
 */
import { resolve } from "node:path";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { killSelf } from "../../../shared/runtime/kill-self.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { Spinner } from "../terminal/spinner.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { withVault } from "../vault-reader/open-vault.ts";
import { transferPool, type TransferredPool } from "./transfer-pool.ts";

export interface TransferContext {
  readonly client: ClusterClient;
  /** Its name in this cluster. */
  readonly pool: PoolId;
  readonly context: CommandContext;
}

export interface TransferRequest {
  /** The pool's folder in another vault, or that vault. */
  readonly from: string;
  readonly fromPool: PoolId | undefined;
  /** The host whose mount point of this cluster's vault it uses. */
  readonly host: string | undefined;
  readonly dryRun: boolean;
}

/** The result, for programs. */
export interface TransferReport extends Omit<TransferredPool, "head" | "from"> {
  readonly from: string;
  readonly slot: number;
  readonly lsn: number;
  readonly epoch: number;
  readonly owner: string;
}

/**
 * The first Ctrl-C stops after the present file; the next one stops at once, which is as safe.
 * @throws {HotspareError} errors of `transferPool`; HS_POOL_UNSERVED if it was interrupted.
 */
export async function runTransfer(
  { client, pool, context }: TransferContext,
  options: TransferRequest,
): Promise<TransferredPool> {
  const { from, fromPool, host, dryRun } = options;
  const { clock } = context;
  const stopping = new AbortController();
  const signals = onStopSignals(clock, { stop: () => stopping.abort(interrupted(pool)), abort: killSelf });
  const spinner = new Spinner(context, `reading the pool in ${from}`);
  const { progress } = spinner;
  const { signal } = stopping;
  const whence = { from: resolve(from), fromPool };
  try {
    return await withVault(client.config, { host, clock }, (to) =>
      transferPool({ ...whence, pool, to, clock, progress, signal, dryRun }),
    );
  } finally {
    signals.end();
    spinner.end();
  }
}

export function transferText(
  { pool, from, cluster, ...carried }: TransferredPool,
  { dryRun }: Pick<TransferRequest, "dryRun">,
): string {
  const { records, checkpoints, bytes, written, head } = carried;
  const whose = cluster === null ? "" : ` of cluster ${cluster}`;
  const what = `${records} records and ${checkpoints} checkpoints, ${formatBytes(bytes)}, to slot ${head.slot} (LSN ${head.lsn}, epoch ${head.fence.epoch} of ${head.fence.owner})`;
  const files = dryRun ? `${written} files would be copied` : `${written} files were copied, and all were verified`;
  return `pool ${pool} from ${from.folder}${whose}: ${what}; ${files}`;
}

export const skippedText = ({ leftBehind }: TransferredPool): readonly string[] =>
  leftBehind.map((name) => `${name} cannot be read and was not copied; nothing depends on it`);

export function transferJson({ from, cluster, head, ...carried }: TransferredPool): TransferReport {
  const { records, checkpoints, contents, receipts, bytes, written, leftBehind } = carried;
  const { slot, lsn, fence } = head;
  const end = { slot, lsn, epoch: fence.epoch, owner: fence.owner };
  const counts = { records, checkpoints, contents, receipts, bytes, written, leftBehind };
  return { from: from.folder, pool: from.pool, cluster, ...end, ...counts };
}

function interrupted(pool: PoolId): HotspareError {
  const reason = "the copy was interrupted, and the pool was not attached. Run the same command again to continue";
  return new HotspareError("HS_POOL_UNSERVED", { pool, reason });
}
