/** Makes the moves of a rebalance. They take minutes with many pools, so standbys lag and pools fail over meanwhile. */
import type { BalancingMove } from "../../../host/core/policy/balance-move.ts";
import { isHotspareError, type HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { findServing, poolEntryIn, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import { causeOf, type Order } from "../cluster/operation.ts";
import { handOverPool } from "../takeover/hand-over-pool.ts";
import { Spinner } from "../terminal/spinner.ts";

interface MadeMoves {
  readonly done: readonly (BalancingMove & { readonly epoch: number; readonly pauseMs: number })[];
  /** Pools that another host has taken over since the plan was made. */
  readonly outdated: readonly PoolId[];
  /** The first error that a second attempt has not overcome. */
  readonly trouble: HotspareError | null;
}

/** Tries a refused move once more at the end. Stops at a move that has disturbed its pool, because the next one may do the same. */
export async function makeMoves(order: Order, moves: readonly BalancingMove[]): Promise<MadeMoves> {
  const { client, context } = order;
  const cause = causeOf(order, "rebalance");
  const done: MadeMoves["done"][number][] = [];
  const outdated: PoolId[] = [];
  let trouble: HotspareError | null = null;
  const queue = [...moves];
  const spinner = new Spinner(context, "moving pools");
  try {
    for (const [at, move] of queue.entries()) {
      const { pool, from, to } = move;
      spinner.progress(`pool ${pool} moves from ${from} to ${to}`, done.length + outdated.length, moves.length);
      const snapshot = await client.snapshot();
      if ((findServing(snapshot, pool)?.host.id ?? from) !== from) {
        outdated.push(pool);
        continue;
      }
      try {
        const { answer } = await handOverPool(client, snapshot, { pool, to, cause, dryRun: false });
        done.push({ ...move, epoch: answer.fence?.epoch ?? 0, pauseMs: Math.round(answer.pauseMs) });
      } catch (error) {
        if (!isHotspareError(error)) throw error;
        const epoch = servedEpoch(snapshot, pool);
        if (epoch !== null && epoch !== servedEpoch(await client.snapshot(), pool))
          return { done, outdated, trouble: error };
        if (at < moves.length) queue.push(move);
        else trouble ??= error;
      }
    }
    return { done, outdated, trouble };
  } finally {
    spinner.end();
  }
}

/** `null`: no host serves the pool. */
function servedEpoch(snapshot: ClusterSnapshot, pool: PoolId): number | null {
  const serving = findServing(snapshot, pool);
  return (serving && poolEntryIn(serving.report, pool)?.fence?.epoch) ?? null;
}
