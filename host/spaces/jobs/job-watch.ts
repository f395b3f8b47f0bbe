/**
 * Tells waiting workers that there are jobs for them. After a commit it looks once for all of them, and wakes only as
 * many as there are jobs, the one that has waited longest first. It has timers only while a worker waits, so a pool
 * without jobs pays nothing.
 */
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { jobQueue } from "../../app/jobs/job-queue.ts";
import type { Pool } from "../../app/pool.ts";
import type { Db } from "../../store/sqlite/db.ts";

/** What a worker asks for. */
export interface Wanted {
  /** Names of jobs with their space; earlier ones come first. */
  readonly names: readonly string[];
  readonly limit: number;
}

export interface JobWatchOptions {
  readonly pool: Pick<Pool, "read" | "on">;
  readonly clock: Clock;
}

const MAX_WORKERS = 4096;
/** Minimum time between two looks, so that one covers several commits. */
const LOOK_GAP_MS = 20;
/** If the pool answers no read now, the next look comes after this time. */
const AGAIN_MS = 1000;

/** A worker that waits, or claims what it was woken for. */
export interface WaitingWorker {
  /** Whether it has ended: its client is gone, or the host ceases to serve. */
  readonly isOver: boolean;
  /** Resolves when there may be a job for it, after `waitMs`, or when it ends. */
  wait(waitMs: number): Promise<void>;
  /** Idempotent. */
  end(): void;
}

interface Entry {
  readonly wanted: Wanted;
  /** `null`: it does not wait now. */
  wake: (() => void) | null;
  isOver: boolean;
}

export class JobWatch {
  readonly clock: Clock;
  readonly #options: JobWatchOptions;
  /** In the order in which they began to wait. */
  readonly #workers = new Set<Entry>();
  /** Whether something has changed since the last look began. */
  #hasChanged = false;
  #isLooking = false;
  /** Ends the wait after a look that failed. */
  #cancelAgain: Cancel | null = null;

  constructor(options: JobWatchOptions) {
    const { pool, clock } = options;
    this.clock = clock;
    this.#options = options;
    pool.on("change", () => this.#changed());
    pool.on("standby", () => this.endAll());
  }

  /** The caller must end it. @throws {HotspareError} HS_WRITE_OVERLOAD */
  open(wanted: Wanted): WaitingWorker {
    if (this.#workers.size >= MAX_WORKERS) throw new HotspareError("HS_WRITE_OVERLOAD", { accepted: MAX_WORKERS });
    const entry: Entry = { wanted, wake: null, isOver: false };
    this.#workers.add(entry);
    return {
      get isOver() {
        return entry.isOver;
      },
      wait: (waitMs) => this.#wait(entry, waitMs),
      end: () => this.#end(entry),
    };
  }

  endAll(): void {
    for (const entry of this.#workers) this.#end(entry);
  }

  #end(entry: Entry): void {
    if (entry.isOver) return;
    entry.isOver = true;
    this.#workers.delete(entry);
    entry.wake?.();
    // What it was woken for may be there still.
    this.#changed();
  }

  async #wait(entry: Entry, waitMs: number): Promise<void> {
    if (entry.isOver || waitMs <= 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.clock.after(waitMs, resolve);
    entry.wake = resolve;
    this.#changed();
    await promise;
    entry.wake = null;
    cancel();
  }

  #changed(): void {
    this.#hasChanged = true;
    this.#cancelAgain?.();
    if (this.#isLooking || this.#workers.size === 0) return;
    this.#isLooking = true;
    // The event that has changed something may end the workers, too.
    queueMicrotask(() => void this.#lookWhileChanged());
  }

  async #lookWhileChanged(): Promise<void> {
    while (this.#hasChanged && [...this.#workers].some(({ wake }) => wake !== null)) {
      this.#hasChanged = false;
      await this.#look();
      await new Promise<void>((resolve) => this.clock.after(LOOK_GAP_MS, resolve));
    }
    this.#isLooking = false;
  }

  async #look(): Promise<void> {
    const workers = [...this.#workers];
    const names = [...new Set(workers.flatMap(({ wanted }) => wanted.names))];
    const max = workers.reduce((sum, { wanted }) => sum + wanted.limit, 0);
    try {
      const count = (db: Db): Map<string, number> =>
        new Map(names.map((name) => [name, jobQueue.countWaiting(db, name, max)]));
      this.#wakeFor(await this.#options.pool.read("local", count));
    } catch (error) {
      if (!(error instanceof HotspareError)) throw error;
      if (!this.#hasChanged) this.#cancelAgain = this.clock.after(AGAIN_MS, () => this.#changed());
    }
  }

  /** Workers that were woken before and still claim come first, because their jobs are not claimed yet. */
  #wakeFor(jobs: Map<string, number>): void {
    const workers = [...this.#workers];
    for (const { wanted, wake } of workers) if (wake === null) take(jobs, wanted);
    for (const { wanted, wake } of workers) if (wake !== null && take(jobs, wanted) > 0) wake();
  }
}

/** Takes the jobs that this worker will claim. Returns their number. */
function take(jobs: Map<string, number>, { names, limit }: Wanted): number {
  let count = 0;
  for (const name of names) {
    const taken = Math.min(limit - count, jobs.get(name) ?? 0);
    jobs.set(name, (jobs.get(name) ?? 0) - taken);
    count += taken;
  }
  return count;
}
