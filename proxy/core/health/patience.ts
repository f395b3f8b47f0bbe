/**
 * Learns from wrong verdicts: a host that was silent, and then answers as the same process, was only slow. Pure.
 *
 * On an overloaded machine each takeover adds work, which makes the next host silent. So after several wrong verdicts a
 * proxy gives that host's probes more time, and allows it a longer silence, until the host answers in time again. A
 * refused connection counts as soon as ever.
 */
import { worstEntriesMs } from "../../../shared/wire/home-order.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import { RUNS_ENTRY } from "../../../shared/wire/work.ts";
import type { FailoverSettings } from "./timing.ts";

export interface Patience {
  /** Number of recent wrong verdicts. */
  readonly mistakes: number;
  /** When the host last needed patience, or a mistake was forgotten. */
  readonly neededMs: number;
}

export const NO_PATIENCE: Patience = { mistakes: 0, neededMs: Number.NEGATIVE_INFINITY };

/** So many wrong verdicts change nothing: a machine may be paused now and then. */
const FREE_MISTAKES = 2;
const MAX_DOUBLINGS = 3;
const MAX_MISTAKES = FREE_MISTAKES + MAX_DOUBLINGS;
const MANY_POOLS = 16;

/** With many pools no wrong verdict is free: each moves dozens of them, which makes the next host silent. */
export const afterMistake = ({ mistakes }: Patience, pools: number, nowMs: number): Patience => ({
  mistakes: pools > MANY_POOLS ? MAX_MISTAKES : Math.min(mistakes + 1, MAX_MISTAKES),
  neededMs: nowMs,
});

/** A host that has many pools to open will be slow. The wrong verdicts by which a proxy would learn that make it slower. */
export const whileOpening = (before: Patience, pools: number, nowMs: number): Patience =>
  pools > MANY_POOLS ? { mistakes: MAX_MISTAKES, neededMs: nowMs } : before;

const OPENING_DOUBLINGS = 2;

/**
 * A host was late, and answers again. If it serves a pool and opens another, it will be late again, and so would its successor:
 * all hosts open a new pool at once. A host that dies meanwhile has not been late before, and is found as soon as ever.
 */
export function afterLateness(before: Patience, { opening = [], pools }: HostReport, nowMs: number): Patience {
  const isBusy = opening.length > 0 && pools.some(({ serving, role }) => serving || role === "taking-over");
  return isBusy ? { mistakes: Math.max(before.mistakes, FREE_MISTAKES + OPENING_DOUBLINGS), neededMs: nowMs } : before;
}

/** Shorter entries cost less than a takeover that waits for a silent host. */
const LONG_ENTRIES_MS = 1000;

/**
 * Returns whether a host may begin long schema entries before its next report. Their start keeps its machine busy, and only a
 * host that has reported its work gets the time of a takeover. A host that serves a pool counts only once it takes another one over.
 * The entries of a new pool have no trial, so they count when they run.
 */
export const isEntering = ({ pools }: HostReport): boolean =>
  pools.some(
    (entry) =>
      entry.work?.what.startsWith(RUNS_ENTRY) === true ||
      (worstEntriesMs(entry) >= LONG_ENTRIES_MS &&
        (entry.role === "taking-over" || !pools.some(({ serving }) => serving))),
  );

const runsLongEntry = ({ pools }: HostReport): boolean =>
  pools.some(({ work }) => work?.what.startsWith(RUNS_ENTRY) === true && work.forMs >= LONG_ENTRIES_MS);

/** A shorter start costs less than the longer wait for a host that has really failed. */
const LONG_START_MS = 4000;

const startsSlowProgram = ({ pools }: HostReport): boolean =>
  pools.some(({ serving, program }) => serving && program?.state === "starts" && (program.forMs ?? 0) >= LONG_START_MS);

/**
 * A successor would begin such work anew. Afterwards the host stays busy: it answers the requests that have waited, and makes a
 * checkpoint after an entry.
 */
export const duringLongWork = (before: Patience, report: HostReport, nowMs: number): Patience =>
  runsLongEntry(report) || startsSlowProgram(report)
    ? { mistakes: Math.max(before.mistakes, FREE_MISTAKES + OPENING_DOUBLINGS), neededMs: nowMs }
    : before;

/** Forgets one mistake for each window in which half of the present time limit would have been enough. */
export function afterRoundTrip(before: Patience, ms: number, nowMs: number, settings: FailoverSettings): Patience {
  if (before.mistakes === 0) return before;
  if (ms > (settings.timeoutMs * stretchOf(before, settings)) / 2) return { ...before, neededMs: nowMs };
  return nowMs - before.neededMs < settings.dampWindowMs ? before : { mistakes: before.mistakes - 1, neededMs: nowMs };
}

/** Returns the factor for a host's time limit and silence. Together they grow to `health.damp` at most. */
export const stretchOf = ({ mistakes }: Patience, settings: FailoverSettings): number =>
  Math.min(2 ** Math.max(0, mistakes - FREE_MISTAKES), longestStretch(settings));

export const longestStretch = ({ dampMs, silentMs, timeoutMs }: FailoverSettings): number =>
  Math.max(1, Math.min(2 ** MAX_DOUBLINGS, dampMs / (silentMs + timeoutMs)));
