/**
 * Where a pool belongs, for a planned takeover as for an unplanned one: where no long schema entries wait, where its server runs already, then at the first
 * host that the pool's `preferred` names, then where the fewest pools are served. So a pool that just moved need not move
 * again.
 */
import type { Config, PoolConfig } from "../config/settings/config.ts";
import type { NodeId, PoolId } from "../ids.ts";
import { programRank } from "./program-report.ts";
import type { PoolReport } from "./reports.ts";

/** `preferred` has an order also if nobody has written one. Then the load decides first. */
export type HomeRules = Pick<PoolConfig, "preferred" | "writtenPreferred">;

export function homeRulesOf({ pools }: Pick<Config, "pools">, id: PoolId): HomeRules {
  const { preferred = [], writtenPreferred = [] } = pools.find((pool) => pool.id === id) ?? {};
  return { preferred, writtenPreferred };
}

export interface Home {
  readonly host: NodeId;
  /** What the host reports of the pool; `null`: nothing. */
  readonly entry: PoolReport | null;
  /** Number of other pools that it serves. */
  readonly load: number;
}

/** A shorter wait is no reason to keep a new application from its pool. */
const LONG_ENTRIES_MS = 5000;

/** Whether clients would wait long for new schema entries if this host took over. People choose the moment for that. */
export const hasLongEntries = (entry: { readonly entriesMs?: number | undefined } | null): boolean =>
  (entry?.entriesMs ?? 0) >= LONG_ENTRIES_MS;

/** Returns how long a host may need for its new schema entries. Until a trial has told that, it may be any time. */
export const worstEntriesMs = (entry: Pick<PoolReport, "entriesMs" | "untried"> | null): number =>
  entry?.untried === undefined ? (entry?.entriesMs ?? 0) : Number.POSITIVE_INFINITY;

/** Negative: the pool belongs to `a` rather than to `b`. */
export const compareHomes = (a: Home, b: Home, { writtenPreferred }: HomeRules): number =>
  Number(hasLongEntries(a.entry)) - Number(hasLongEntries(b.entry)) ||
  programRank(a.entry) - programRank(b.entry) ||
  placeIn(writtenPreferred, a.host) - placeIn(writtenPreferred, b.host) ||
  a.load - b.load;

/** Hosts that are not in the list come last. */
export function placeIn(order: readonly NodeId[], host: NodeId): number {
  const index = order.indexOf(host);
  return index < 0 ? order.length : index;
}
