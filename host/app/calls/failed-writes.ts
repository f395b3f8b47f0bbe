/** Notices that an application or a server completes no writing request, as after a typo or a deadlock in a new version. */
import type { Clock } from "../../../shared/clock.ts";
import { FAILS_WRITES } from "../../../shared/wire/program-report.ts";

const IN_A_ROW = 20;
/** Without further requests nobody knows whether the cause has gone. */
const KNOWN_MS = 60_000;
/** So many requests must have waited for so long. */
const HANGING = 5;
const HANG_MS = 20_000;
const MAX_WATCHED = 100;
const MAX_LETTERS = 100;

/** A request that may write. */
export interface WatchedWrite {
  /** Method and path. */
  readonly line: string;
  /** Returns for whom the client waits. `other`: for the vault, or for its own upload. */
  readonly awaits: () => "program" | "other" | "nobody";
  /** Returns whether the client has given up. */
  readonly isGivenUp: () => boolean;
}

export interface WriteOutcome {
  readonly status: number;
  /** `none`: it has not tried to write, or nobody knows. */
  readonly write: "done" | "failed" | "none";
}

export class FailedWrites {
  /** Whether the writes were failing when this host stepped down, and none has succeeded since. */
  haveFailed = false;
  readonly #clock: Clock;
  /** The newest ones since the last write. */
  #failures: readonly { readonly line: string; readonly isWrite: boolean }[] = [];
  #lastMs = 0;
  /** Requests without an answer since the last write, and when each began. */
  readonly #open = new Map<WatchedWrite, number>();
  /** The longest wait for a good answer, as of a long poll. */
  #longestMs = 0;
  #beganMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** For the report of the host; `null`: writes work, as far as it knows. */
  get problem(): string | null {
    const nowMs = this.#clock.monotonicMs();
    if (this.#failures.length >= IN_A_ROW && nowMs - this.#lastMs < KNOWN_MS)
      return `${FAILS_WRITES}: ${IN_A_ROW} writing requests or more have got an error (5xx), and none has written since`;
    const hanging = this.#hanging(nowMs);
    if (hanging.length < HANGING) return null;
    return `${FAILS_WRITES}: ${HANGING} writing requests or more have had no answer for ${HANG_MS / 1000} s, such as ${hanging[0]?.line.slice(0, MAX_LETTERS)}, and none has written since`;
  }

  began(request: WatchedWrite): void {
    this.#beganMs = this.#clock.monotonicMs();
    if (this.#open.size < MAX_WATCHED) this.#open.set(request, this.#beganMs);
  }

  heard(request: WatchedWrite, { status, write }: WriteOutcome): void {
    const nowMs = this.#clock.monotonicMs();
    const waitedMs = nowMs - (this.#open.get(request) ?? nowMs);
    this.#open.delete(request);
    if (status < 400 && write === "done") return this.forget();
    if (status < 400) {
      this.#longestMs = Math.max(this.#longestMs, waitedMs);
      // A search shows only that searches work.
      this.#failures = this.#failures.filter(({ line, isWrite }) => isWrite || line !== request.line);
    }
    // A wrong request, or an unknown method (501), tells nothing about right ones.
    if (status < 500 || status === 501) return;
    this.#failures = [...this.#failures, { line: request.line, isWrite: write === "failed" }].slice(-IN_A_ROW);
    this.#lastMs = nowMs;
  }

  /** The process keeps its code, so it would probably fail again. */
  stepDown(): void {
    const haveFailed = this.haveFailed || this.#failures.length >= IN_A_ROW || this.problem !== null;
    this.forget();
    this.haveFailed = haveFailed;
  }

  forget(): void {
    this.haveFailed = false;
    this.#failures = [];
    this.#open.clear();
  }

  #hanging(nowMs: number): readonly WatchedWrite[] {
    const isOld = nowMs - this.#beganMs >= KNOWN_MS;
    for (const request of this.#open.keys()) {
      const awaited = request.awaits();
      if (awaited === "nobody" || (isOld && request.isGivenUp())) this.#open.delete(request);
      else if (awaited === "other") this.#open.set(request, nowMs);
    }
    const limitMs = Math.max(HANG_MS, 2 * this.#longestMs);
    return [...this.#open].filter(([, sinceMs]) => nowMs - sinceMs >= limitMs).map(([request]) => request);
  }
}
