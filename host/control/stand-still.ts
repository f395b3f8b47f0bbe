/**
 * Makes a thread stand still for an unplanned drill. If the main thread and the control thread do, other nodes see what
 * they would of a machine that has frozen. Unlike a signal, this needs no other process to end it.
 */
import type { Clock } from "../../shared/clock.ts";

/** The answer to the message leaves first. */
export const ANSWER_MS = 100;

export function standStillSoon(clock: Clock, forMs: number): void {
  clock.after(ANSWER_MS, () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs));
}
