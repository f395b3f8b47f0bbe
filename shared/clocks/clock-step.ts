/** Notices that the wall clock was set, because a primary dates all commits of a term by the clock that it had at the beginning. */
import type { Clock } from "../clock.ts";

const MINUTE_MS = 60_000;

/** Returns a function that reports the step since this call, in whole minutes, because each change makes the host report anew. */
export function watchClockStep(clock: Clock): () => { readonly clockStepMs?: number } {
  const baseMs = (): number => clock.wallMs() - clock.monotonicMs();
  const firstMs = baseMs();
  return () => {
    const stepMs = baseMs() - firstMs;
    return Math.abs(stepMs) <= MINUTE_MS ? {} : { clockStepMs: Math.round(stepMs / MINUTE_MS) * MINUTE_MS };
  };
}
