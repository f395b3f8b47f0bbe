/**
 * Where a pool belongs when it is served already, and which pool moves next so that all hosts serve about equally many.
 * Failback, `balance: auto` and `hotspare pool rebalance` share these rules, so none undoes what another one did. Pure.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { HomeRules } from "../../../shared/wire/home-order.ts";

export interface BalancedPool {
  readonly pool: PoolId;
  readonly primary: NodeId;
  /** Other hosts that could serve the pool, best first. */
  readonly eligible: readonly NodeId[];
}

export interface BalancingMove {
  readonly pool: PoolId;
  readonly from: NodeId;
  readonly to: NodeId;
}

/**
 * Returns the order of hosts to which a pool is bound; empty: the load decides. A written order always binds it. The default
 * order does only if failback keeps it, which leaves that to `balance: auto`.
 */
export const bindingOrder = (
  { preferred, writtenPreferred }: HomeRules,
  { failback, balance }: Pick<Config, "failback" | "balance">,
): readonly NodeId[] => (failback === "auto" && balance === "manual" ? preferred : writtenPreferred);

/** Returns the hosts preferred over `self`; all of `preferred` if it does not contain `self`. */
export function preferredOver(self: NodeId, preferred: readonly NodeId[]): readonly NodeId[] {
  const own = preferred.indexOf(self);
  return own < 0 ? preferred : preferred.slice(0, own);
}

/**
 * Returns those of the `eligible` hosts to which a pool may move from `self`. With a `bindingOrder` that is only the
 * first one before `self`: failback would return the pool from any other.
 */
export function homesOf(
  eligible: readonly NodeId[],
  { self, preferred }: { readonly self: NodeId; readonly preferred: readonly NodeId[] },
): readonly NodeId[] {
  const first = preferredOver(self, preferred).find((host) => eligible.includes(host));
  if (first !== undefined) return [first];
  return preferred.includes(self) ? [] : eligible;
}

/** Number of pools that each host serves. A missing host serves none. */
export type LoadByHost = ReadonlyMap<NodeId, number>;

/**
 * Returns the move that evens out the load most; of equal ones, the move to the host that the pool prefers. `null` if
 * no move brings two hosts closer together.
 */
export function nextBalancingMove(pools: readonly BalancedPool[], loads: LoadByHost): BalancingMove | null {
  const possible = pools.flatMap(({ pool, primary: from, eligible }) =>
    eligible.map((to, rank) => ({ pool, from, to, rank, gain: (loads.get(from) ?? 0) - (loads.get(to) ?? 0) })),
  );
  const [best] = possible.filter(({ gain }) => gain > 1).toSorted((a, b) => b.gain - a.gain || a.rank - b.rank);
  return best === undefined ? null : { pool: best.pool, from: best.from, to: best.to };
}
