/** Runs retention for a pool periodically while this host serves it; `retention.ts` decides what to delete. */
import { isUndurable, reasonOf } from "../../shared/errors.ts";
import type { Log } from "../../shared/log.ts";
import { isBucket } from "../../shared/vault/bucket-url.ts";
import type { Replica } from "../replica/replica.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { Retention, type RetentionOutcome, type RetentionOptions } from "./retention.ts";
import type { Attest } from "../checkpoint/attest-process.ts";

export interface RetentionJobOptions extends Omit<RetentionOptions, "pool" | "servedHead" | "attest"> {
  readonly pool: Replica;
  readonly vaultPlace: string;
  /** Local folder for this job only. */
  readonly temporary: string;
  readonly attest: Attest;
  readonly log: Log;
}

const LONGEST_GAP_MS = 30_000;
/** In a bucket each pass costs money. */
const LONGEST_BUCKET_GAP_MS = 10 * 60_000;
const SHORTEST_GAP_MS = 500;
const ATTEST_TIMEOUT_MS = 60 * 60_000;

export class RetentionJob {
  readonly #options: RetentionJobOptions;
  readonly #repeated: RepeatingTask;
  readonly #retention: Retention;
  #lastLogged = "";

  constructor(options: RetentionJobOptions) {
    const { clock, pool, cleanDelayMs, vaultPlace, temporary } = options;
    this.#options = options;
    this.#retention = new Retention({
      ...options,
      pool: pool.id,
      servedHead: () => pool.servedHead,
      attest: (id, signal) =>
        options.attest({ vaultPlace, pool: pool.id, id, temporary, timeoutMs: ATTEST_TIMEOUT_MS, signal }),
    });
    const longestMs = isBucket(vaultPlace) ? LONGEST_BUCKET_GAP_MS : LONGEST_GAP_MS;
    const gapMs = Math.max(SHORTEST_GAP_MS, Math.min(longestMs, cleanDelayMs() / 4));
    this.#repeated = new RepeatingTask({ clock, gapMs, work: (signal) => this.#pass(signal) });
  }

  stop(): void {
    this.#repeated.stop();
  }

  async #pass(signal: AbortSignal): Promise<void> {
    if (!this.#options.pool.serving) return;
    try {
      this.#report(await this.#retention.pass(signal));
    } catch (error) {
      if (isUndurable(error)) this.#options.pool.recordSyncFailure(error);
      if (!signal.aborted)
        this.#logOnce("failed", () => this.#options.log.warn({ reason: reasonOf(error) }, "cleaning failed"));
    }
  }

  #report(outcome: RetentionOutcome): void {
    const { log } = this.#options;
    switch (outcome.type) {
      case "not-primary":
        return;
      case "kept":
        return this.#logOnce(outcome.reason, () => log.debug({ reason: outcome.reason }, "nothing is cleaned"));
      case "unsafe": {
        const { code, message } = outcome.error;
        return this.#logOnce(message, () =>
          log.error({ code, reason: message }, "nothing is cleaned: the vault is not as it must be"),
        );
      }
      case "cleaned":
        this.#lastLogged = "";
        if (outcome.records + outcome.checkpoints > 0) log.info({ ...outcome }, "cleaned");
    }
  }

  /** Logs the same message only once in a row. */
  #logOnce(what: string, log: () => void): void {
    if (this.#lastLogged !== what) log();
    this.#lastLogged = what;
  }
}
