/**
 * A child process that exchanges messages with this one, from its start to its end. Its owner learns once how it ended, also if it could
 * not be started at all.
 */
import type { ChildProcess } from "node:child_process";
import type { Clock } from "../clock.ts";
import { reasonOf } from "../errors.ts";

export interface SupervisedProcessOptions<Received> {
  readonly clock: Clock;
  /** Starts the process. @throws if the system has no room for another one. */
  readonly fork: () => ChildProcess;
  /** Returns what the process said. If it throws, the process is killed. */
  readonly check: (value: unknown) => Received;
  /** `handle`: a socket that the process has passed with it. */
  readonly onMessage: (message: Received, handle: unknown) => void;
  /** Called once, never within the constructor. `how`: such as `it was killed by SIGKILL`. */
  readonly onExit: (how: string) => void;
}

export class SupervisedProcess<Sent extends object, Received> {
  /** `null`: it could not be started. */
  readonly child: ChildProcess | null;
  readonly #options: SupervisedProcessOptions<Received>;
  #killedBecause: string | null = null;
  #hasEnded = false;

  constructor(options: SupervisedProcessOptions<Received>) {
    this.#options = options;
    try {
      this.child = options.fork();
    } catch (error) {
      this.child = null;
      options.clock.after(0, () => this.#end(`it could not be started: ${reasonOf(error)}`));
      return;
    }
    this.#listen(this.child);
  }

  get pid(): number | undefined {
    return this.child?.pid;
  }

  /** Loses the message if the process is gone: the channel breaks with it. */
  send(message: Sent): void {
    if (this.child?.connected) this.child.send(message, () => undefined);
  }

  /** Sends SIGKILL; `onExit` then tells `why`. */
  kill(why: string): void {
    this.#killedBecause ??= why;
    this.child?.kill("SIGKILL");
  }

  #listen(child: ChildProcess): void {
    child.on("message", (value, handle) => this.#onMessage(value, handle));
    child.on("error", (error) => {
      // A process that never was has no exit.
      if (child.pid === undefined) this.#end(`it could not be started: ${error.message}`);
    });
    child.once("exit", (code, signal) => {
      const how = signal === null ? `it ended with exit code ${code}` : `it was killed by ${signal}`;
      this.#end(this.#killedBecause === null ? how : `${how}: ${this.#killedBecause}`);
    });
  }

  #onMessage(value: unknown, handle: unknown): void {
    if (this.#hasEnded) return;
    if (isWatchReport(value)) return void process.send?.(value);
    try {
      this.#options.onMessage(this.#options.check(value), handle);
    } catch (error) {
      this.kill(reasonOf(error));
    }
  }

  #end(how: string): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#options.onExit(how);
  }
}

/**
 * Under `node --watch` each process names the files that it has loaded. The watcher started this process and hears only
 * this one, which passes the names on.
 */
const isWatchReport = (value: unknown): value is object =>
  process.env["WATCH_REPORT_DEPENDENCIES"] !== undefined &&
  typeof value === "object" &&
  value !== null &&
  ("watch:require" in value || "watch:import" in value);

export interface BackoffOptions {
  /** After the first short run; the delay doubles with each further one. */
  readonly firstMs: number;
  readonly maxMs: number;
  /** After a run of this length the delays begin anew. */
  readonly healthyMs: number;
  /** The delay after a healthy run. */
  readonly afterHealthyMs: number;
}

export const WORKER_BACKOFF: BackoffOptions = { firstMs: 100, maxMs: 10_000, healthyMs: 10_000, afterHealthyMs: 0 };

/** When a process that ended by itself is started again: ever later, until one has lived long enough to count as healthy. */
export class RestartBackoff {
  readonly #clock: Clock;
  readonly #options: BackoffOptions;
  #startedMs = 0;
  #shortRuns = 0;

  constructor(clock: Clock, options: BackoffOptions) {
    this.#clock = clock;
    this.#options = options;
  }

  /** Whether at least two processes in a row ended soon, and none has lived long since. @param runs whether one runs. */
  isFailing(runs: boolean): boolean {
    const isHealthy = runs && this.#clock.monotonicMs() - this.#startedMs >= this.#options.healthyMs;
    return this.#shortRuns > 1 && !isHealthy;
  }

  /** The failures so far say nothing about the next process, for example because it has other code. */
  reset(): void {
    this.#shortRuns = 0;
  }

  /** A process starts now. */
  started(): void {
    this.#startedMs = this.#clock.monotonicMs();
  }

  /** The process has ended by itself. Returns how long to wait before the next one. */
  ended(): number {
    const { firstMs, maxMs, healthyMs, afterHealthyMs } = this.#options;
    const wasHealthy = this.#clock.monotonicMs() - this.#startedMs >= healthyMs;
    this.#shortRuns = wasHealthy ? 0 : this.#shortRuns + 1;
    return wasHealthy ? afterHealthyMs : Math.min(maxMs, firstMs * 2 ** (this.#shortRuns - 1));
  }
}
