/** Measures how long a request waited for a primary, over all waits. */
import type { Clock } from "../../../shared/clock.ts";

export class ParkTimer {
  readonly #clock: Clock;
  #enteredMs = 0;
  #leftMs = 0;
  #sumMs = 0;
  #parked = false;
  #entering = false;
  /** Whether the request has been at a gate. Before that it may wait for its body. */
  hasStarted = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Milliseconds; `null` if it never waited. */
  get parkedMs(): number | null {
    return this.#parked ? this.#sumMs : null;
  }

  get sumMs(): number {
    return this.#sumMs;
  }

  /** The last attempt reached no primary, so its time was waiting, too. Else slow refusals would let a request wait for long. */
  countAttempt(): void {
    this.#sumMs += this.#clock.monotonicMs() - this.#leftMs;
  }

  /** Starts the timer around `enter`. If the wait ends within that call, it does not count. */
  start(enter: () => void): void {
    this.#enteredMs = this.#clock.monotonicMs();
    this.#entering = true;
    this.hasStarted = true;
    enter();
    this.#entering = false;
  }

  stop(): void {
    this.#leftMs = this.#clock.monotonicMs();
    if (this.#entering) return;
    this.#parked = true;
    this.#sumMs += this.#leftMs - this.#enteredMs;
  }
}
