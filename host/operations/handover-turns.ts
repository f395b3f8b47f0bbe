/**
 * Lets a host hand its pools over a few at a time, when it stops, goes offline or lacks room. A hundred handovers at once starve all
 * hosts, so each pool would wait for all of them. A pool that waits for its turn goes on serving.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";

export interface Turns {
  /** Runs the handover in its turn. @param idleMs the age of the pool's newest commit */
  run<T>(idleMs: number, handover: () => Promise<T>): Promise<T>;
}

/** Runs a handover of one pool in its turn. Its cause may have ended by then. */
export type InTurn = <T>(handover: () => Promise<T>) => Promise<T>;

interface Waiting {
  readonly idleMs: number;
  readonly dueMs: number;
  readonly begin: () => void;
}

const MAX_AT_ONCE = 4;
/** A handover may wait for hooks and uploads. So one more pool begins after each such time, also without a free turn. */
const GAP_MS = 1000;
/** Each pool begins within this time, because a supervisor limits a stop. */
const MAX_TURN_WAIT_MS = 60_000;

/** By how much turns may delay a host that leaves this many pools. */
export const longestTurnWaitMs = (pools: number): number =>
  Math.min(MAX_TURN_WAIT_MS, Math.max(0, pools - MAX_AT_ONCE) * GAP_MS);

export class HandoverTurns implements Turns {
  readonly #clock: Clock;
  /** The pools with the newest commits come first, because they probably have clients. */
  readonly #waiting: Waiting[] = [];
  #running = 0;
  #cancelGap: Cancel | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async run<T>(idleMs: number, handover: () => Promise<T>): Promise<T> {
    const { promise: isDue, resolve: begin } = Promise.withResolvers<void>();
    const at = this.#waiting.findLastIndex((other) => other.idleMs <= idleMs) + 1;
    this.#waiting.splice(at, 0, { idleMs, dueMs: this.#clock.monotonicMs() + MAX_TURN_WAIT_MS, begin });
    // A stop asks for all turns at once, in any order.
    queueMicrotask(() => this.#admit());
    await isDue;
    try {
      return await handover();
    } finally {
      this.#running -= 1;
      this.#admit();
    }
  }

  #admit(): void {
    while (this.#running < MAX_AT_ONCE && this.#waiting.length > 0) this.#beginNext();
    if (this.#waiting.length === 0) {
      this.#cancelGap?.();
      this.#cancelGap = null;
      return;
    }
    this.#cancelGap ??= this.#clock.after(this.#gapMs(), () => {
      this.#cancelGap = null;
      this.#beginNext();
      this.#admit();
    });
  }

  #gapMs(): number {
    const leftMs = Math.min(...this.#waiting.map(({ dueMs }) => dueMs)) - this.#clock.monotonicMs();
    return Math.min(GAP_MS, Math.max(0, Math.floor(leftMs / this.#waiting.length)));
  }

  #beginNext(): void {
    this.#running += 1;
    this.#waiting.shift()?.begin();
  }
}
