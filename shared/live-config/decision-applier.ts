/**
 * Applies operators' decisions to a running node: first to the configuration that it runs with, then to its copy of the
 * file. If the file cannot be written, the decision is still in force; the node logs the problem once and tries again.
 * If somebody is just writing the file, it waits until they have finished.
 */
import { sleep, type Clock } from "../clock.ts";
import { reasonOf } from "../errors.ts";
import type { Log } from "../log.ts";
import { newerDecisions, NO_DECISIONS, type Decisions } from "../formats/revisions/decisions.ts";
import type { Config } from "../config/settings/config.ts";
import type { ConfigReloader } from "./config-reloader.ts";
import { effectiveConfig } from "./effective-config.ts";
import { parseConfigText, readConfigAgain } from "../config/load-config.ts";
import type { Env } from "../config/env-substitution.ts";
import { isOutdated, writeMembership } from "./write-membership.ts";

export interface DecisionApplierOptions {
  readonly file: string;
  readonly env: Env;
  readonly clock: Clock;
  readonly log: Log;
}

const SETTLED_MS = 500;
const RETRY_MS = 30_000;
/** Time limit for writing the file during a stop, because the disk may hang or another program may hold the lock. */
const STOP_MS = 1000;

export class DecisionApplier {
  readonly #options: DecisionApplierOptions;
  readonly #stopping = new AbortController();
  #decisions = NO_DECISIONS;
  #reloader: Pick<ConfigReloader, "refresh"> | null = null;
  #writing: Promise<void> | null = null;
  /** The last logged reason why the file could not be written. */
  #reported: string | null = null;

  constructor(options: DecisionApplierOptions) {
    this.#options = options;
  }

  /** Returns the configuration that applies for this file. */
  readonly effective = (file: Config): Config => effectiveConfig(file, this.#decisions);

  /** Receives all decisions, even before `attach`. */
  readonly onDecisions = (decisions: Decisions): void => {
    this.#decisions = newerDecisions(this.#decisions, decisions);
    this.#apply();
  };

  /** Refreshes `reloader` after each decision from now on. */
  attach(reloader: Pick<ConfigReloader, "refresh">): void {
    this.#reloader = reloader;
    this.#apply();
  }

  /** Stops writing. After the next start the node writes what is still missing in the file. */
  async stop(): Promise<void> {
    this.#reloader = null;
    this.#stopping.abort(new Error("the node stops"));
    const over = new AbortController();
    const patience = sleep(this.#options.clock, STOP_MS, over.signal).catch(() => undefined);
    await Promise.race([this.#writing, patience]);
    over.abort();
  }

  #apply(): void {
    if (this.#reloader === null || this.#decisions.revision === 0) return;
    // Runs later, because the caller is in the middle of a step.
    void Promise.resolve().then(() => this.#reloader?.refresh());
    this.#writing ??= this.#write();
  }

  /** Tries until the file contains the last decision. */
  async #write(): Promise<void> {
    const { signal } = this.#stopping;
    for (let written: Decisions | null = null; written !== this.#decisions && !signal.aborted;) {
      const decisions: Decisions = this.#decisions;
      if (await this.#updateFile(decisions)) written = decisions;
      else await sleep(this.#options.clock, RETRY_MS, signal).catch(() => undefined);
    }
    this.#writing = null;
  }

  /** Returns whether the file contains the decisions now. */
  async #updateFile(decisions: Decisions): Promise<boolean> {
    const { file, env, clock, log } = this.#options;
    const { revision } = decisions;
    const { signal } = this.#stopping;
    try {
      const text = await readConfigAgain(file);
      await sleep(clock, SETTLED_MS, signal);
      if ((await readConfigAgain(file)) !== text) return false;
      if (isOutdated(parseConfigText(text, file, env), decisions) && (await writeMembership(file, env, decisions)))
        log.info({ file, revision }, "the configuration file contains the operators' decisions now");
      this.#reported = null;
      return true;
    } catch (error) {
      if (!signal.aborted) this.#warn(revision, reasonOf(error));
      return false;
    }
  }

  #warn(revision: number, reason: string): void {
    const { file, log } = this.#options;
    if (reason === this.#reported) return;
    this.#reported = reason;
    // The shipped units give nodes no right to write their file, so no further attempt will succeed.
    const next = /\b(?:EROFS|EACCES)\b/.test(reason)
      ? "hotspare doctor says what to write there"
      : "the node will try again";
    log.warn(
      { file, revision, reason },
      `cannot write the operators' decisions to the configuration file. They are in force, and ${next}`,
    );
  }
}
