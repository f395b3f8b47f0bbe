/**
 * Lets the pools of a host do heavy work a few at a time. A hundred handovers at once starve all hosts, so each pool would wait for all
 * of them. A hundred schema entries, or trials of them, do the same. A pool that waits for a handover or trial goes on serving, or following.
 */
import type { TurnLimits } from "../../shared/runtime/queues/pool-turns.ts";

/** Runs a handover of one pool in its turn. Its cause may have ended by then. */
export type InTurn = <T>(handover: () => Promise<T>) => Promise<T>;

/** A handover may wait for hooks and uploads, and a supervisor limits a stop. */
export const HANDOVERS: TurnLimits = { atOnce: 4, gapMs: 1000, maxWaitMs: 60_000 };
/** Each trial starts a process, and copies a state to the disk that all pools share. */
export const TRIALS: TurnLimits = { atOnce: 1, gapMs: 20_000, maxWaitMs: Number.POSITIVE_INFINITY };
/** Each starts a process, and requests wait meanwhile. One after the other, the first pools are served long before the last. */
export const ENTRIES: TurnLimits = { atOnce: 2, gapMs: 3000, widens: true, maxWaitMs: Number.POSITIVE_INFINITY };

/** By how much turns may delay a host that leaves this many pools. */
export const longestTurnWaitMs = (pools: number): number =>
  Math.min(HANDOVERS.maxWaitMs, Math.max(0, pools - HANDOVERS.atOnce) * HANDOVERS.gapMs);
