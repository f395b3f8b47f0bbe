/** Computes the result of each fault for the table: how long clients waited, and how often another host took over. Pure. */
import type { Span } from "./recorder.ts";

/** One fault, from its beginning until a call succeeded that began after its end. */
export interface FaultTime {
  readonly name: string;
  readonly beganMs: number;
  readonly overMs: number;
}

export interface Incident extends FaultTime {
  readonly failovers: number;
}

export interface FaultRow {
  readonly fault: string;
  readonly times: number;
  readonly medianPauseMs: number;
  readonly worstPauseMs: number;
  readonly failovers: number;
}

/** @param incidents in order. */
export const faultRows = (incidents: readonly Incident[], spans: readonly Span[]): readonly FaultRow[] =>
  pausesByFault(incidents, spans).map(([fault, pausesMs]) => ({
    fault,
    times: pausesMs.length,
    medianPauseMs: quantile(pausesMs, 0.5),
    worstPauseMs: quantile(pausesMs, 1),
    failovers: incidents.reduce((sum, { name, failovers }) => sum + (name === fault ? failovers : 0), 0),
  }));

/** Returns the names of the faults in alphabetical order, each with the longest pause of each time. @param faults in order. */
export function pausesByFault(
  faults: readonly FaultTime[],
  spans: readonly Span[],
): readonly (readonly [string, readonly number[]])[] {
  const pauses = faults.map((fault, n) => ({
    name: fault.name,
    ms: longestPauseMs(fault, faults[n - 1]?.overMs ?? -Infinity, spans),
  }));
  return [...Map.groupBy(pauses, ({ name }) => name)]
    .map(([name, ofFault]) => [name, ofFault.map(({ ms }) => ms)] as const)
    .toSorted(([a], [b]) => a.localeCompare(b));
}

/** Returns the smallest value that this share of all does not exceed; 0 if there is none. */
export const quantile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.max(0, Math.ceil(share * values.length) - 1)] ?? 0;

/** Returns the longest duration of a call that was in progress during the fault and began after the previous one was over. */
function longestPauseMs({ beganMs, overMs }: FaultTime, formerMs: number, spans: readonly Span[]): number {
  let longest = 0;
  for (const { invokedMs, completedMs } of spans)
    if (completedMs >= beganMs && invokedMs <= overMs && invokedMs > formerMs)
      longest = Math.max(longest, completedMs - invokedMs);
  return longest;
}
