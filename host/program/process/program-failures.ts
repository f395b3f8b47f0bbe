/**
 * Remembers that the program fails again and again on this host, also while other hosts serve. They come first at a takeover,
 * until the program has worked here. A new process of this host knows nothing of it: somebody may have repaired the program.
 */
import type { Clock } from "../../../shared/clock.ts";
import type { ProgramFailures as Report } from "../../../shared/wire/program-report.ts";

/** After so many failures another host gets a chance. */
export const MANY_FAILURES = 3;
/** A program that has answered for so long begins a new series with its next failure. */
const LONG_MS = 60_000;

export class ProgramFailures {
  readonly #clock: Clock;
  #times = 0;
  #last: Omit<Report, "times"> | null = null;
  #hasWorkedSince = false;
  /** Since when it answers; `null`: it does not. */
  #answeredMs: number | null = null;

  /** The longest time for which it answered before it failed. */
  #lifeMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `null`: there were few, or the program has worked since. */
  get report(): Report | null {
    if (this.#last === null || this.#times < MANY_FAILURES || this.#hasWorkedSince) return null;
    return { times: this.#times, ...this.#last };
  }

  /** Whether the program has answered for long. The time of its start does not count: it may fail after minutes. */
  get hasRunLong(): boolean {
    return this.#answeredMs !== null && this.#clock.monotonicMs() - this.#answeredMs >= LONG_MS;
  }

  answered(): void {
    this.#answeredMs = this.#clock.monotonicMs();
    this.#hasWorkedSince = true;
  }

  /** It has come as far as a standby lets it. */
  loaded(): void {
    this.#hasWorkedSince = true;
  }

  /** @param reason what was wrong with the program; `null`: nothing */
  ended(reason: string | null): void {
    if (this.hasRunLong) [this.#times, this.#lifeMs] = [0, 0];
    const answeredMs = this.#answeredMs === null ? -1 : this.#clock.monotonicMs() - this.#answeredMs;
    this.#answeredMs = null;
    // A program that always ends after ten seconds has not worked because it was stopped before.
    if (reason === null && answeredMs < this.#lifeMs) this.#hasWorkedSince = false;
    if (reason === null) return;
    this.#lifeMs = Math.max(this.#lifeMs, answeredMs);
    this.#times += 1;
    this.#hasWorkedSince = false;
    this.#last = { atMs: Math.max(0, Math.round(this.#clock.wallMs())), reason };
  }
}

/** Other hosts that may get the pool: all that can take over, or only those on which the program has not failed like here. */
export type NextHosts = "all" | "unfailed";

/**
 * Decides after a failure of the program whether other hosts may get the pool; `null`: the program starts again here. Pure.
 *
 * If it fails everywhere, the hosts take turns slowly. But nobody waits for it here again and again while another host may
 * do better.
 *
 * @param failures since this host began to serve, or the program last ran for long
 * @param hasFailedBefore whether it had failed again and again before this host began to serve
 */
export function nextHosts(failures: number, hasFailedBefore: boolean): NextHosts | null {
  if (failures % MANY_FAILURES === 0) return "all";
  return hasFailedBefore || failures > MANY_FAILURES ? "unfailed" : null;
}
