/** Says how many jobs of each name a worker may claim, and which of the claimed ones may run. Pure. */
import type { Jobs } from "./job.ts";
import { gapMsOf } from "./job-times.ts";

const CONCURRENCY = 8;
/** So many jobs of one name may wait for the commit of their end. */
const MOST_ENDING = 500;
/** Weight of the last job in the mean. */
const NEWS = 0.1;
/** Clocks do not tell shorter times apart. */
const SHORT_MS = 0.1;
/** A worker claims at most so many times as many jobs ahead as may run. */
const MOST_AHEAD = 16;

export class JobSlots<Claimed extends { readonly name: string }> {
  readonly #jobs: Jobs;
  /** Claimed jobs that do not run yet. */
  #queue: Claimed[] = [];
  /** Number of running jobs by their name. */
  readonly #running = new Map<string, number>();
  /** Number of jobs whose work is done, and whose end is being committed. */
  readonly #ending = new Map<string, number>();
  /** How long a job of each name takes, in milliseconds; the mean of the last ones. */
  readonly #tookMs = new Map<string, number>();
  /** How long the last claim took. */
  #claimMs = 0;
  /** Claimed jobs that did not run yet at the last call of `takeStale`. */
  #seen = new Set<Claimed>();
  /** When to claim jobs again whose rate is limited. */
  readonly #nextMs = new Map<string, number>();

  constructor(jobs: Jobs) {
    this.#jobs = jobs;
  }

  get isIdle(): boolean {
    return this.#running.size === 0 && this.#ending.size === 0;
  }

  get hasQueued(): boolean {
    return this.#queue.length > 0;
  }

  /** Names of which it may claim some now. */
  names(nowMs: number): readonly string[] {
    return Object.keys(this.#jobs).filter((name) => this.free(name, nowMs) > 0);
  }

  /**
   * How many to claim now. A worker claims jobs ahead, so that the next ones begin at once, and waits until some have
   * ended, so that one commit claims several.
   */
  free(name: string, nowMs: number): number {
    if ((this.#nextMs.get(name) ?? 0) > nowMs) return 0;
    const most = this.#most(name);
    const held = (this.#running.get(name) ?? 0) + this.#queued(name);
    const ahead = most * this.#aheadOf(name);
    return held > Math.max(ahead, most - 1) || (this.#ending.get(name) ?? 0) > MOST_ENDING ? 0 : most + ahead - held;
  }

  /** Notes that it claims jobs of this name now. Returns the time between two of them; `null`: none. */
  claiming(name: string, nowMs: number): number | null {
    const gapMs = gapMsOf(this.#jobs[name]);
    if (gapMs !== null) this.#nextMs.set(name, nowMs + gapMs);
    return gapMs;
  }

  /** Milliseconds until it may claim more although no job ends. */
  restMs(nowMs: number): number {
    return Math.min(...[...this.#nextMs.values()].filter((ms) => ms > nowMs).map((ms) => ms - nowMs));
  }

  /** @param claimMs how long their claim took. */
  add(claimed: readonly Claimed[], claimMs: number): void {
    this.#claimMs = claimMs;
    this.#queue.push(...claimed);
  }

  /**
   * How many times as many jobs as may run it claims ahead: enough to be busy while the next claim is committed. Of jobs
   * that take long it claims none, because another worker may be free.
   */
  #aheadOf(name: string): number {
    const tookMs = this.#tookMs.get(name);
    return tookMs === undefined
      ? 0
      : Math.min(MOST_AHEAD, Math.floor((2 * this.#claimMs) / Math.max(tookMs, SHORT_MS)));
  }

  /** Notes how long the work of a job took. */
  took(name: string, ms: number): void {
    const known = this.#tookMs.get(name) ?? ms;
    this.#tookMs.set(name, known + (ms - known) * NEWS);
  }

  #queued(name: string): number {
    return this.#queue.filter((job) => job.name === name).length;
  }

  /**
   * Returns the claimed jobs that have not begun since the last call, and forgets them: the ones before them take longer
   * than expected, and another worker may be free.
   */
  takeStale(): readonly Claimed[] {
    const stale = this.#queue.filter((job) => this.#seen.has(job));
    this.#queue = this.#queue.filter((job) => !this.#seen.has(job));
    this.#seen = new Set(this.#queue);
    // Otherwise it would claim them again at once.
    for (const { name } of stale) this.#tookMs.delete(name);
    return stale;
  }

  /** Returns all claimed jobs that have not begun, and forgets them. */
  takeQueued(): readonly Claimed[] {
    return this.#queue.splice(0);
  }

  /** Returns the claimed jobs that may run now, and counts them as running. */
  take(): readonly Claimed[] {
    const waiting = this.#queue;
    this.#queue = [];
    return waiting.filter((job) => {
      const running = this.#running.get(job.name) ?? 0;
      if (running < this.#most(job.name)) this.#running.set(job.name, running + 1);
      else this.#queue.push(job);
      return running < this.#most(job.name);
    });
  }

  /**
   * Lets another job run while the end of this one is being committed. Returns `false` if only one may run at a time: the
   * next one must see what this one has written.
   */
  ending(name: string): boolean {
    if (this.#most(name) === 1) return false;
    add(this.#running, name, -1);
    add(this.#ending, name, 1);
    return true;
  }

  /** @param wasEnding what `ending` returned for this job; `false`: it was not called. */
  ended(name: string, wasEnding: boolean): void {
    add(wasEnding ? this.#ending : this.#running, name, -1);
  }

  #most(name: string): number {
    return this.#jobs[name]?.concurrency ?? CONCURRENCY;
  }
}

function add(counts: Map<string, number>, name: string, more: number): void {
  const count = (counts.get(name) ?? 0) + more;
  if (count === 0) counts.delete(name);
  else counts.set(name, count);
}
