/**
 * Recognises a host that answers each probe at once. Its silence says more than that of a host on a busy machine, so it
 * is asked again early, and is down sooner. Pure.
 */
import type { FailoverSettings } from "./timing.ts";

export interface Promptness {
  /** Since when it has answered each probe at once; `null`: the last one not. */
  readonly sinceMs: number | null;
  /** When the first probe was sent that is not answered yet; `null`: all are. */
  readonly waitingMs: number | null;
}

export const NOT_PROMPT: Promptness = { sinceMs: null, waitingMs: null };

export const afterProbe = (before: Promptness, nowMs: number): Promptness =>
  before.waitingMs === null ? { ...before, waitingMs: nowMs } : before;

/** Counts from the first probe without an answer, even if this one answers a later probe. */
export function afterProbeAnswered(
  { sinceMs, waitingMs }: Promptness,
  nowMs: number,
  settings: FailoverSettings,
): Promptness {
  const isPrompt = waitingMs === null || nowMs - waitingMs <= settings.promptMs;
  return { sinceMs: isPrompt ? (sinceMs ?? nowMs) : null, waitingMs: null };
}

/** Does not change while a probe waits for its answer. */
export const isPrompt = ({ sinceMs, waitingMs }: Promptness, nowMs: number, settings: FailoverSettings): boolean =>
  sinceMs !== null && (waitingMs ?? nowMs) - sinceMs >= settings.promptForMs;
