/** Computes how long requests waited because of faults: the longest wait of each fault, and their distribution. Pure. */
import { pausesByFault, quantile, type FaultTime } from "../incident.ts";
import type { Span } from "../recorder.ts";

export interface PauseRow {
  readonly fault: string;
  readonly times: number;
  readonly medianMs: number;
  readonly p90Ms: number;
  readonly p99Ms: number;
  readonly mostMs: number;
}

export const BETWEEN_FAULTS = "between faults";

/** Returns a row for each kind of fault, and a last one for the times between them, for comparison. @param faults in order. */
export function pauseRows(faults: readonly FaultTime[], spans: readonly Span[]): readonly PauseRow[] {
  const rows = pausesByFault(faults, spans).map(([name, pausesMs]) => rowOf(name, pausesMs));
  const between = faults.slice(1).map(({ beganMs }, n) => longestWithinMs(faults[n]!.overMs, beganMs, spans));
  return [...rows, rowOf(BETWEEN_FAULTS, between)];
}

export function rowOf(fault: string, pausesMs: readonly number[]): PauseRow {
  const at = (share: number): number => quantile(pausesMs, share);
  return { fault, times: pausesMs.length, medianMs: at(0.5), p90Ms: at(0.9), p99Ms: at(0.99), mostMs: at(1) };
}

function longestWithinMs(fromMs: number, untilMs: number, spans: readonly Span[]): number {
  let longest = 0;
  for (const { invokedMs, completedMs } of spans)
    if (invokedMs >= fromMs && completedMs <= untilMs) longest = Math.max(longest, completedMs - invokedMs);
  return longest;
}
