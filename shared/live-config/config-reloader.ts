/**
 * Applies changes of the configuration file to a running node. An invalid file changes nothing and is logged. Keys that
 * need a restart keep their old values and are logged, too. A file with which the node could not start is applied as far as
 * possible, and reported like an invalid one, so that nobody restarts the node with it.
 */
import type { Clock } from "../clock.ts";
import { reasonOf } from "../errors.ts";
import type { Log } from "../log.ts";
import { SettledFile, type Reading } from "../runtime/settled-file.ts";
import type { Config } from "../config/settings/config.ts";
import { initialStatus, OF_SECRET, type ConfigStatus } from "./config-status.ts";
import { changedPaths } from "../config/flat-config.ts";
import { parseConfigText, readConfigAgain } from "../config/load-config.ts";
import { runningConfig, type ConfigOwner } from "./running-config.ts";
import { startObstacles } from "./start-obstacles.ts";
import type { Env } from "../config/env-substitution.ts";

export interface ConfigReloaderOptions {
  /** The configuration at the start of the node. */
  readonly config: Config;
  readonly owner: ConfigOwner;
  readonly env: Env;
  readonly clock: Clock;
  readonly log: Log;
  /** Returns the configuration that applies for this file. The result may change without the file; call `refresh` then. */
  readonly effective: (file: Config) => Config;
  /** Called some time before a changed file is checked and applied, which keeps the thread busy if the file is long. */
  readonly onChangeSeen?: () => void;
  /** Called after each change has been applied. */
  readonly apply: (status: ConfigStatus) => void;
}

export const NEEDS_RESTART = "the configuration was changed: restart this node to apply all of it";
const NOT_VALID = "the changed configuration is not valid: this node continues with the previous one";
const CANNOT_RESTART = "this node would not start again with the changed configuration: correct it before any restart";
const POLL_MS = 2000;
/** A copy over a slow network may pause in the middle, and half a file can be valid. */
const SETTLED_MS = 500;
/** A node has read a changed file after this time, also if the system reports no changes. */
export const READ_WITHIN_MS = POLL_MS + 2 * SETTLED_MS;

export class ConfigReloader {
  readonly #options: ConfigReloaderOptions;
  #status: ConfigStatus;
  /** The last valid configuration from the file. */
  #file: Config;
  /** Why the reloader has refused the present file; `null`: it has not. */
  #refusal: string | null = null;
  #secretProblem: string | null = null;
  /** `null`: it does not follow the file yet. */
  #text: SettledFile<string> | null = null;
  #lastText: string | null = null;

  constructor(options: ConfigReloaderOptions) {
    this.#options = options;
    this.#file = options.config;
    this.#status = initialStatus(options.config);
  }

  get status(): ConfigStatus {
    const problem = this.#status.problem ?? this.#secretProblem;
    return problem === this.#status.problem ? this.#status : { ...this.#status, problem };
  }

  /** Reports with the configuration why the node cannot use the present file of its secret; `null`: it can. */
  secretRead(reason: string | null): void {
    const problem = reason === null ? null : `${OF_SECRET}${reason}`;
    if (problem === this.#secretProblem) return;
    this.#secretProblem = problem;
    this.#options.apply(this.status);
  }

  start(): void {
    const { config, clock, log } = this.#options;
    this.#text = new SettledFile({
      paths: [config.file],
      unwatched: "cannot watch the configuration file for changes: this node reads it at intervals instead",
      read: () => this.#read(),
      textOf: (text) => text,
      use: (reading, isNew) => isNew && this.#judge(reading),
      pollMs: POLL_MS,
      settledMs: SETTLED_MS,
      clock,
      log,
    });
  }

  async stop(): Promise<void> {
    await this.#text?.stop();
  }

  /** For a person who asks for it: checks the file again, and logs again what is wrong with it. */
  reload(): void {
    this.#options.log.info({ file: this.#options.config.file }, "the configuration is read again");
    this.#text?.reload();
  }

  /** Applies the file again, because the result of `effective` may have changed. */
  refresh(): void {
    const { effective, owner } = this.#options;
    const wanted = effective(this.#file);
    const problem = this.#refusal ?? startObstacles(wanted, owner.id)[0]?.message ?? null;
    this.#publish({ ...runningConfig(this.#status.config, wanted, owner), problem });
  }

  async #read(): Promise<string> {
    const text = await readConfigAgain(this.#options.config.file);
    if (text !== (this.#lastText ?? text)) this.#options.onChangeSeen?.();
    this.#lastText = text;
    return text;
  }

  #judge({ content, text }: Reading<string>): void {
    const { config, env } = this.#options;
    try {
      if (content === null) return this.#refuse(text);
      this.#file = parseConfigText(content, config.file, env);
    } catch (error) {
      return this.#refuse(reasonOf(error));
    }
    this.#refusal = null;
    this.refresh();
  }

  #refuse(problem: string): void {
    this.#refusal = problem;
    this.#publish({ ...this.#status, problem });
  }

  #publish(next: ConfigStatus): void {
    const before = this.#status;
    const changed = changedPaths(before.config, next.config);
    const isSamePending = next.pendingRestart.join() === before.pendingRestart.join();
    if (changed.length === 0 && isSamePending && next.problem === before.problem) return;
    this.#status = next;
    this.#logChanges(before, changed);
    this.#options.apply(this.status);
  }

  #logChanges(before: ConfigStatus, changed: readonly string[]): void {
    const { log } = this.#options;
    const { problem, pendingRestart } = this.#status;
    if (problem !== null && problem !== before.problem)
      log.error({ reason: problem }, this.#refusal === null ? CANNOT_RESTART : NOT_VALID);
    if (problem === null && before.problem !== null) log.info({}, "the configuration is valid again");
    if (changed.length > 0) log.info({ changed }, "the node applied the changed configuration");
    const isNews = pendingRestart.join() !== before.pendingRestart.join() || before.problem !== null;
    if (pendingRestart.length > 0 && problem === null && isNews) log.warn({ pendingRestart }, NEEDS_RESTART);
  }
}
