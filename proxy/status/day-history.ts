/** Keeps what this proxy measured in the last 24 hours, one sample a minute, and its present load. Bounded, in memory only. */

export interface Sample {
  readonly atMs: number;
  /** Requests a second since the sample before. */
  readonly requests: number;
  /** How many since then ended without a response of a host, or with an error of it (5xx). */
  readonly failures: number;
  /** How long the slowest host's last write to the vault took; `null`: no host could write. */
  readonly vaultMs: number | null;
  /** How far the slowest standby is behind; `null`: there is none. */
  readonly lagMs: number | null;
}

const DAY_MS = 24 * 60 * 60_000;

/** A host that has never read the whole journal reports a lag beyond all measure. */
export const isKnownLag = (lagMs: number): boolean => lagMs < 365 * DAY_MS;

export interface Measured extends Pick<Sample, "atMs" | "vaultMs" | "lagMs"> {
  /** Since the proxy started. */
  readonly requests: number;
  readonly failures: number;
}

/** By the monotonic clock. */
type Counted = Pick<Measured, "atMs" | "requests">;

export const SAMPLE_MS = 60_000;
const MAX_SAMPLES = DAY_MS / SAMPLE_MS;

export class DayHistory {
  #last: Measured | null = null;
  #samples: readonly Sample[] = [];
  #counted: Counted | null = null;
  #requestsPerSecond: number | null = null;

  count(counted: Counted): void {
    const last = this.#counted;
    this.#counted = counted;
    if (last === null || counted.atMs <= last.atMs) return;
    const perSecond = (Math.max(0, counted.requests - last.requests) * 1000) / (counted.atMs - last.atMs);
    this.#requestsPerSecond = Math.round(perSecond * 10) / 10;
  }

  /** Between the last two counts; `null`: there are no two yet. */
  get requestsPerSecond(): number | null {
    return this.#requestsPerSecond;
  }

  add(measured: Measured): void {
    const { atMs, vaultMs, lagMs } = measured;
    const last = this.#last;
    this.#last = measured;
    const seconds = last === null ? 0 : (atMs - last.atMs) / 1000;
    // The first one only begins the counting. The wall clock may have gone back.
    if (last === null || seconds <= 0) return;
    const more = (name: "requests" | "failures"): number => Math.max(0, measured[name] - last[name]);
    const sample = { atMs, requests: more("requests") / seconds, failures: more("failures"), vaultMs, lagMs };
    this.#samples = [...this.#samples, sample].slice(-MAX_SAMPLES);
  }

  /** Oldest first. */
  get samples(): readonly Sample[] {
    return this.#samples;
  }
}
