/**
 * Prevents a pool from moving back and forth: after several takeovers in a short time, an uncertain cause must last
 * before it counts. Pure.
 *
 * If a host reports that it does not serve, or its process is gone, there is no delay. A cause that could also be the
 * network or a busy machine must last for a time that doubles with each further takeover, up to `health.damp`. So
 * damping never delays a needed failover by more than that.
 */
import type { FailoverSettings } from "../health/timing.ts";

/** Number of takeovers to remember. */
const MAX_REMEMBERED = 16;

export const rememberTakeover = (takeoversMs: readonly number[], nowMs: number): readonly number[] =>
  [...takeoversMs, nowMs].slice(-MAX_REMEMBERED);

/** A primary that hands its pool over has decided that itself, so the move says nothing about the judgement of proxies. */
export const forgetTakeover = (takeoversMs: readonly number[], atMs: number): readonly number[] =>
  takeoversMs.filter((each) => each !== atMs);

/** Returns how long an uncertain cause must have lasted by now. */
export function dampingDelayMs(takeoversMs: readonly number[], nowMs: number, settings: FailoverSettings): number {
  const { dampWindowMs, dampFreeTakeovers, dampMs, intervalMs, failures } = settings;
  const recent = takeoversMs.filter((atMs) => nowMs - atMs <= dampWindowMs).length;
  if (recent < dampFreeTakeovers) return 0;
  return Math.min(dampMs, intervalMs * failures * 2 ** (recent - dampFreeTakeovers + 1));
}

/** A real loss then lasts longer by this share of the entries at most. */
const ENTRIES_SHARE = 0.1;

/**
 * Returns the same if the next host would first run schema entries for so long. A takeover for a short stall would stop
 * the pool for all that time, at a moment that nobody has chosen.
 */
export const entriesDelayMs = (entriesMs: number, { dampMs }: Pick<FailoverSettings, "dampMs">): number =>
  Math.min(dampMs, entriesMs * ENTRIES_SHARE);
