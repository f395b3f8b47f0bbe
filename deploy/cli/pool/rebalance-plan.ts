/** Plans the fewest moves after which all hosts serve the same number of pools. Pure. */
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import {
  homesOf,
  nextBalancingMove,
  type BalancedPool,
  type BalancingMove,
} from "../../../host/core/policy/balance-move.ts";

/** A pool with its `bindingOrder`. */
export interface PlacedPool extends BalancedPool {
  readonly preferred: readonly NodeId[];
}

/** Never moves a pool to a host that cannot serve it. Ends when no move makes the distribution more even. */
export function planRebalance(pools: readonly PlacedPool[], hosts: readonly NodeId[]): readonly BalancingMove[] {
  const moves = new Map<PoolId, BalancingMove>();
  let now = pools;
  for (let move = nextMove(now, hosts); move !== null; move = nextMove(now, hosts)) {
    const { pool, to } = move;
    now = now.map((entry) => (entry.pool === pool ? movedTo(entry, to) : entry));
    moves.set(pool, { ...move, from: moves.get(pool)?.from ?? move.from });
  }
  return [...moves.values()].filter(({ from, to }) => from !== to);
}

function nextMove(pools: readonly PlacedPool[], hosts: readonly NodeId[]): BalancingMove | null {
  const load = (host: NodeId): number => pools.filter(({ primary }) => primary === host).length;
  const movable = pools.map(({ pool, primary, eligible, preferred }) => ({
    pool,
    primary,
    eligible: homesOf(eligible, { self: primary, preferred }),
  }));
  return nextBalancingMove(movable, new Map(hosts.map((host) => [host, load(host)])));
}

const movedTo = ({ primary, eligible: fit, ...pool }: PlacedPool, to: NodeId): PlacedPool => ({
  ...pool,
  primary: to,
  eligible: [...fit.filter((host) => host !== to), primary],
});
