/** Notices that an application or a server answers each writing request with an error, as after a typo in a new version. */
import type { Clock } from "../../../shared/clock.ts";
import { FAILS_WRITES } from "../../../shared/wire/program-report.ts";

const IN_A_ROW = 20;
/** Without further requests nobody knows whether the cause has gone. */
const KNOWN_MS = 60_000;
const PROBLEM = `${FAILS_WRITES}: ${IN_A_ROW} writing requests or more have got an error of its own (5xx), and none has succeeded since`;

export class FailedWrites {
  readonly #clock: Clock;
  #count = 0;
  #lastMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** For the report of the host; `null`: writes work, as far as it knows. */
  get problem(): string | null {
    return this.#count >= IN_A_ROW && this.#clock.monotonicMs() - this.#lastMs < KNOWN_MS ? PROBLEM : null;
  }

  /** Call it with the status of each answer to a request that may write. */
  heard(status: number): void {
    if (status < 400) this.forget();
    // A wrong request, or an unknown method (501), tells nothing about right ones.
    if (status < 500 || status === 501) return;
    this.#count += 1;
    this.#lastMs = this.#clock.monotonicMs();
  }

  forget(): void {
    this.#count = 0;
  }
}
