/**
 * Decides when a host hands one of its pools to a host that serves at least two fewer (`balance: auto`). Pure.
 *
 * Each host decides alone. It sees which host serves what, and acts only after that has not changed for a while in
 * which it could have moved a pool. The host with the highest load waits shortest, the next one twice as long, and so
 * on. So one pool moves at a time, and every host sees the result before the next one acts. A host that cannot move
 * anything delays the others only briefly. Each move brings two hosts closer together, so the moves end. If two hosts
 * act at once, the worst result is one needless move.
 *
 * As with failback, the target must have been eligible for long enough. Nothing moves during maintenance or soon after
 * a takeover of the pool.
 */
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { homesOf, nextBalancingMove, type BalancedPool, type LoadByHost, type BalancingMove } from "./balance-move.ts";
import {
  NONE_ELIGIBLE,
  recordEligible,
  stableHosts,
  type EligibleSince,
  type HostInstance,
} from "./eligibility-history.ts";

export interface ServedPool {
  readonly pool: PoolId;
  /** Hosts that could take the pool over now, best first. */
  readonly eligible: readonly HostInstance[];
  /** Preferred hosts in the configured order; empty if none are configured. */
  readonly preferred: readonly NodeId[];
}

export interface ClusterLoad {
  readonly self: NodeId;
  /** Pools that this host serves. */
  readonly served: readonly ServedPool[];
  /** Pools that each other reachable host serves. */
  readonly others: ReadonlyMap<NodeId, readonly PoolId[]>;
  readonly inMaintenance: boolean;
}

export interface BalanceState {
  readonly pools: EligibleByPool;
  /** Which host served which pool at the last look. */
  readonly owners: string;
  /**
   * Time since which the owners have not changed, a pool could move, and this host has not tried to move one. `null`:
   * no pool can move.
   */
  readonly possibleSinceMs: number | null;
}

/** For each pool that this host serves: since when other hosts are eligible. Begins anew with each term. */
type EligibleByPool = ReadonlyMap<PoolId, EligibleSince>;

export interface BalanceMove {
  readonly pool: PoolId;
  readonly to: NodeId;
  /** Reason for people. */
  readonly cause: string;
}

export const INITIAL_BALANCE: BalanceState = { pools: new Map(), owners: "", possibleSinceMs: null };

/**
 * Waiting time of the host with the highest load; each further host waits this much longer. It covers several looks, so
 * each host sees what the ones before it did.
 */
export const STABLE_VIEW_MS = 10_000;

/**
 * Returns the next state. `move`: hand that pool over now. If that is refused, the pool's next host must be eligible
 * for the full time again.
 */
export function stepBalance(
  before: BalanceState,
  load: ClusterLoad,
  nowMs: number,
  stableMs: number,
): { readonly state: BalanceState; readonly move: BalanceMove | null } {
  const { self, served, inMaintenance } = load;
  const pools = recordPools(before, served, nowMs);
  const owners = ownersIn(load);
  const loads = loadsIn(load);
  const movable = served.map((one) => movableIn(one, { self, pools, nowMs, stableMs }));
  const move = inMaintenance ? null : nextBalancingMove(movable, loads);
  if (move === null) return { state: { pools, owners, possibleSinceMs: null }, move };
  const possibleSinceMs = (owners === before.owners ? before.possibleSinceMs : null) ?? nowMs;
  const patienceMs = STABLE_VIEW_MS * (1 + countBefore(self, loads));
  if (nowMs - possibleSinceMs < patienceMs) return { state: { pools, owners, possibleSinceMs }, move: null };
  const state = { pools: new Map(pools).set(move.pool, NONE_ELIGIBLE), owners, possibleSinceMs: nowMs };
  return { state, move: { pool: move.pool, to: move.to, cause: causeOf(move, loads) } };
}

const causeOf = ({ from, to }: BalancingMove, loads: LoadByHost): string =>
  `balance: ${from} serves ${loads.get(from) ?? 0} pools, ${to} ${loads.get(to) ?? 0}`;

// --- Observing

function recordPools(before: BalanceState, served: readonly ServedPool[], nowMs: number): EligibleByPool {
  const eligibleSince = (pool: PoolId): EligibleSince => before.pools.get(pool) ?? NONE_ELIGIBLE;
  return new Map(served.map(({ pool, eligible }) => [pool, recordEligible(eligibleSince(pool), eligible, nowMs)]));
}

/**
 * Returns a text that changes when an owner changes. Hosts that serve nothing are left out, so their failures have no
 * effect.
 */
function ownersIn({ self, served, others }: ClusterLoad): string {
  const own = served.map(({ pool }) => `${pool} ${self}`);
  const theirs = [...others].flatMap(([host, pools]) => pools.map((pool) => `${pool} ${host}`));
  return [...own, ...theirs].toSorted().join("\n");
}

const loadsIn = ({ self, served, others }: ClusterLoad): LoadByHost =>
  new Map([...[...others].map(([host, pools]) => [host, pools.length] as const), [self, served.length]]);

/** Returns how many hosts rank before `self`: those with more pools, or with equally many and a lower id. */
function countBefore(self: NodeId, loads: LoadByHost): number {
  const own = loads.get(self) ?? 0;
  return [...loads].filter(([host, load]) => load > own || (load === own && host < self)).length;
}

// --- Choosing

interface Moment {
  readonly self: NodeId;
  readonly pools: EligibleByPool;
  readonly nowMs: number;
  readonly stableMs: number;
}

function movableIn(served: ServedPool, { self, pools, nowMs, stableMs }: Moment): BalancedPool {
  const { pool, preferred } = served;
  const homes = homesOf(
    served.eligible.map(({ host }) => host),
    { self, preferred },
  );
  const stable = stableHosts(pools.get(pool) ?? NONE_ELIGIBLE, nowMs, stableMs);
  return { pool, primary: self, eligible: stable.filter((host) => homes.includes(host)) };
}
