/** Lets pools do their work a few at a time, the most urgent ones first. */
import type { Cancel, Clock } from "../../clock.ts";

export interface Turns {
  /** Runs the work in its turn. @param rank lower ones go first, such as the age of the newest commit of the pool */
  run<T>(rank: number, work: () => Promise<T>): Promise<T>;
}

export interface TurnLimits {
  readonly atOnce: number;
  /** One more pool begins after each such time, also without a free turn. So long work holds up no other pool for long. */
  readonly gapMs: number;
  /** Whether each pool beyond `atOnce` adds another `gapMs`. On a busy machine all work is long, and more of it makes it longer. */
  readonly widens?: true;
  /** Each pool begins within this time. */
  readonly maxWaitMs: number;
}

interface Waiting {
  readonly rank: number;
  readonly dueMs: number;
  readonly begin: () => void;
}

export class PoolTurns implements Turns {
  readonly #limits: TurnLimits;
  readonly #clock: Clock;
  /** The pools with the newest commits come first, because they probably have clients. */
  readonly #waiting: Waiting[] = [];
  #running = 0;
  #cancelGap: Cancel | null = null;

  constructor(limits: TurnLimits, clock: Clock) {
    this.#limits = limits;
    this.#clock = clock;
  }

  async run<T>(rank: number, work: () => Promise<T>): Promise<T> {
    const { promise: isDue, resolve: begin } = Promise.withResolvers<void>();
    const at = this.#waiting.findLastIndex((other) => other.rank <= rank) + 1;
    this.#waiting.splice(at, 0, { rank, dueMs: this.#clock.monotonicMs() + this.#limits.maxWaitMs, begin });
    // A stop asks for all turns at once, in any order.
    queueMicrotask(() => this.#admit());
    await isDue;
    try {
      return await work();
    } finally {
      this.#running -= 1;
      this.#admit();
    }
  }

  #admit(): void {
    while (this.#running < this.#limits.atOnce && this.#waiting.length > 0) this.#beginNext();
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
    const { gapMs, widens, atOnce } = this.#limits;
    const gaps = widens ? this.#running - atOnce + 1 : 1;
    return Math.min(gaps * gapMs, Math.max(0, Math.floor(leftMs / this.#waiting.length)));
  }

  #beginNext(): void {
    this.#running += 1;
    this.#waiting.shift()?.begin();
  }
}
