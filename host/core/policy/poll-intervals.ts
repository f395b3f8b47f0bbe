/**
 * Computes how often an idle pool polls. Pure. Watches and messages report what others do, so polling only finds what
 * they miss. With many pools on a host, frequent polling would cost more than the work itself.
 */
export interface PollIntervals {
  /** Time between two listings of a journal without news. */
  readonly listIntervalMs: number;
  /** Whether the pools are so many that they give way when CPU time is short: their threads, and their listings. */
  readonly yields: boolean;
  /** Maximum time between two ticks of a pool. */
  readonly tickMs: number;
  /** Time between two status reports from an executor to the main thread. A changed role is reported at once. */
  readonly reportMs: number;
  /** Time between two transfers of metrics from an executor to the main thread. */
  readonly measureMs: number;
}

const LIST_INTERVAL_MS = 100;
/** Far below the lag at which a standby counts as lagging. */
const MAX_LIST_INTERVAL_MS = 500;
/**
 * A report can be twice this old when proxies receive it. Together with the listing interval that must stay below the
 * lag limit.
 */
const REPORT_MS = 400;
/** Up to this number of pools, each polls as often as a single one. */
const FEW_POOLS = 4;
const MANY_POOLS = 16;
/** A listing that takes no longer has waited in no queue. */
const PROMPT_MS = 25;
const REST_PER_MS = 20;
const MAX_REST_MS = 5000;

/**
 * Returns how much later than usual a pool lists its journal again. The listings of many idle pools would otherwise take all
 * that an overloaded machine has left, and starve the pools that clients use.
 */
export const restAfterListingMs = (tookMs: number): number =>
  Math.min(MAX_REST_MS, REST_PER_MS * Math.max(0, tookMs - PROMPT_MS));

/** Returns how much lag a standby may report only because it has rested. A primary that hands over asks it anew. */
export const restLagMsOf = (pools: number): number => (pools > MANY_POOLS ? MAX_REST_MS : 0);

/** @param pools Number of pools that the host has open, in any role. */
export const pollIntervalsOf = (pools: number): PollIntervals => ({
  listIntervalMs: Math.min(MAX_LIST_INTERVAL_MS, LIST_INTERVAL_MS * Math.max(1, Math.ceil(pools / FEW_POOLS))),
  yields: pools > MANY_POOLS,
  tickMs: pools <= FEW_POOLS ? 20 : 50,
  reportMs: REPORT_MS,
  measureMs: 5000,
});
