/** Notices that a host cannot store files although it can write its journal, as when one folder of the vault has another owner. */
import type { Clock } from "../../../shared/clock.ts";
import { isHotspareError, type HotspareError } from "../../../shared/errors.ts";
import type { Log } from "../../../shared/log.ts";
import { isDenied } from "./file-watch.ts";

const IN_A_ROW = 3;
/** Without further files nobody knows whether the cause has gone. */
const KNOWN_MS = 60_000;

export class RefusedFiles {
  readonly #clock: Clock;
  readonly #log: Log;
  #last: { readonly error: HotspareError; readonly count: number; readonly atMs: number } | null = null;
  #loggedMs = -Infinity;

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.#clock = clock;
    this.#log = log;
  }

  /** For the report of the host; `null`: it stores files, as far as it knows. */
  get reason(): HotspareError | null {
    if (this.#last === null) return null;
    const { error, count, atMs } = this.#last;
    return (count >= IN_A_ROW || isDenied(error)) && this.#clock.monotonicMs() - atMs < KNOWN_MS ? error : null;
  }

  stored(): void {
    this.#last = null;
  }

  /** Errors of clients and of takeovers do not count. */
  failed(error: unknown): void {
    if (!isHotspareError(error) || !error.code.startsWith("HS_VAULT_")) return;
    const atMs = this.#clock.monotonicMs();
    this.#last = { error, atMs, count: (this.#last?.count ?? 0) + 1 };
    if (atMs - this.#loggedMs < KNOWN_MS) return;
    this.#loggedMs = atMs;
    this.#log.error({ err: error }, "a file could not be stored");
  }
}
