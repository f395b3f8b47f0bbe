/**
 * Runs one host or proxy as a child process with its log in a file. Restarts it after an exit like a supervisor: after
 * a second, so that a standby can take over meanwhile, then with growing delays.
 *
 * The child has its own session, so that Ctrl-C reaches only `up`, and a pipe that closes when `up` ends
 * (`stop-with-parent.ts`).
 */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, renameSync, statSync } from "node:fs";
import { dirname } from "node:path";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { ownCompileCache } from "../../../shared/runtime/compile-cache.ts";
import { RestartBackoff, type BackoffOptions } from "../../../shared/runtime/supervised-process.ts";
import { OUTDATED_EXIT, PARENT_PIPE, WAITS_FOR_PARENT } from "../process/stop-with-parent.ts";
import { LogTail } from "./log-tail.ts";
import { pauseProcess, type PausedProcess } from "./paused-process.ts";

export interface LocalNodeOptions {
  readonly id: string;
  readonly kind: "host" | "proxy" | "member";
  /** Path of the configuration. */
  readonly config: string;
  /** Path of its log, in an existing folder. */
  readonly log: string;
  readonly program: readonly [node: string, ...main: string[]];
  readonly env: Env;
  readonly clock: Clock;
  /** Called with each line of the log. */
  readonly line: (text: string) => void;
  /** Called when the process ended by itself. */
  readonly ended: (end: NodeEnd) => void;
}

export interface NodeEnd {
  /** `ended with exit code 70`, `was killed by SIGKILL`. */
  readonly how: string;
  /** Delay before the restart; `null`: none, because a restart cannot help. */
  readonly restartMs: number | null;
}

/** A standby can take over before the node is back. */
const BACKOFF: BackoffOptions = { firstMs: 1000, maxMs: 30_000, healthyMs: 30_000, afterHealthyMs: 1000 };
/** Exit codes for usage and configuration errors, by sysexits. */
const HOPELESS = new Set([64, 78]);
/** Within this time a process with new code has started, and proxies have heard it. */
const RENEWAL_MS = 10_000;
const MAX_LOG_BYTES = 16 * 1024 * 1024;

export class LocalNode {
  readonly id: string;
  readonly kind: "host" | "proxy" | "member";
  readonly #options: LocalNodeOptions;
  #tail: LogTail;
  #child: ChildProcess | null = null;
  /** See `prepare`. */
  #next: ChildProcess | null = null;
  #hasStarted = false;
  #exited: Promise<void> = Promise.resolve();
  #paused: PausedProcess | null = null;
  #restart: Cancel = () => undefined;
  readonly #backoff: RestartBackoff;
  #stopping = false;
  /** The process ends so that another one with new code can start, after this time; `null`: it does not. */
  #renewedAfterMs: number | null = null;
  #renewedUntilMs = Number.NEGATIVE_INFINITY;

  /** @throws a system error if its log cannot be written. */
  constructor(options: LocalNodeOptions) {
    this.id = options.id;
    this.kind = options.kind;
    this.#options = options;
    this.#backoff = new RestartBackoff(options.clock, BACKOFF);
    const fromBytes = makeRoom(options.log);
    closeSync(openSync(options.log, "a"));
    this.#tail = new LogTail({ file: options.log, fromBytes, clock: options.clock, line: options.line });
  }

  get log(): string {
    return this.#options.log;
  }

  /** `null` while it does not run. */
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  /** Whether it was started anew on purpose a moment ago. */
  get isRenewed(): boolean {
    return this.#options.clock.monotonicMs() < this.#renewedUntilMs;
  }

  /** Whether its process still has the former code, and ends so that a new one can start. */
  get isLeaving(): boolean {
    return this.#renewedAfterMs !== null;
  }

  get paused(): boolean {
    return this.#paused !== null;
  }

  /** Lets the next process load Hotspare and packages in advance, which is most of its start. It runs no code of the application yet. */
  prepare(): void {
    if (this.#next !== null || this.#stopping || !existsSync(this.log)) return;
    const next = (this.#next = this.#spawn({ [WAITS_FOR_PARENT]: "1" }));
    const forget = (): void => void (this.#next === next && (this.#next = null));
    next.once("error", forget).once("exit", forget);
  }

  get isPrepared(): boolean {
    return this.#next !== null;
  }

  /** @param isUrgent `false`: nobody waits for this start, so a prepared process stays for the next one. */
  start(isUrgent = true): void {
    if (!existsSync(this.log)) {
      // New logs would hide from `up` that somebody has deleted the whole folder.
      if (!existsSync(this.#options.config))
        return this.#options.ended({ how: "has no configuration", restartMs: null });
      this.#beginLog();
    }
    const prepared = isUrgent ? this.#next : null;
    const child = prepared ?? this.#spawn();
    prepared?.stdin?.write("\n");
    if (isUrgent) this.#next = null;
    this.#child = child;
    this.#hasStarted = true;
    this.#backoff.started();
    this.#exited = new Promise((resolve) => {
      const end = (how: string, code: number | null): void => {
        if (this.#child !== child) return;
        this.#child = null;
        resolve();
        const isOutdated = child === prepared && code === OUTDATED_EXIT;
        if (isOutdated && !this.#stopping && !this.isLeaving) this.start(false);
        else this.#noteEnd(how, code);
      };
      child.once("error", (error) => end(`could not be started: ${error.message}`, null));
      child.once("exit", (code, signal) =>
        end(signal === null ? `ended with exit code ${code}` : `was killed by ${signal}`, code),
      );
    });
  }

  #spawn(more: Env = {}): ChildProcess {
    const { id, kind, config, program, env, log } = this.#options;
    const [node, ...main] = program;
    const output = openSync(log, "a");
    const child = spawn(node, [...main, kind, "--id", id, "--config", config], {
      stdio: ["pipe", output, output],
      env: { ...env, ...ownCompileCache(env, "nodes"), ...more, [PARENT_PIPE]: "1" },
      detached: true,
    });
    closeSync(output);
    child.stdin?.on("error", () => undefined);
    return child;
  }

  #dropNext(): void {
    this.#next?.kill("SIGKILL");
    this.#next = null;
  }

  /** Passes on the lines that the node has just written. */
  readLog(): void {
    if (!this.#stopping) this.#tail.read();
  }

  /** Somebody has deleted the logs, which still have what nobody has read. */
  #beginLog(): void {
    const { log: file, clock, line } = this.#options;
    this.#dropNext();
    this.#tail.stop();
    mkdirSync(dirname(file), { recursive: true });
    closeSync(openSync(file, "a"));
    this.#tail = new LogTail({ file, fromBytes: 0, clock, line });
  }

  /** Starts the process anew when it has ended by `signal`. Returns `false` if it was never started, or must stop. */
  renew(signal: NodeJS.Signals, afterMs = 0): boolean {
    if (this.#stopping || !this.#hasStarted) return false;
    this.#renewedUntilMs = this.#options.clock.monotonicMs() + afterMs + RENEWAL_MS;
    this.#restart();
    this.#backoff.reset();
    this.resume();
    if (this.#child === null) this.#startAfter(afterMs);
    else {
      this.#renewedAfterMs = afterMs;
      this.#child.kill(signal);
    }
    return true;
  }

  /** Sends SIGKILL. Returns `false` if it does not run. */
  kill(): boolean {
    return this.#child?.kill("SIGKILL") ?? false;
  }

  /** If it ends, it does not start again. */
  leave(): void {
    this.#stopping = true;
    this.#dropNext();
    this.#restart();
  }

  /** Sends SIGKILL, without a restart. */
  end(): void {
    this.leave();
    this.kill();
  }

  /** Sends SIGSTOP; `resume` ends the pause. */
  pause(): void {
    if (this.pid !== null) this.#paused ??= pauseProcess(this.pid);
  }

  resume(): void {
    this.#paused?.resume();
    this.#paused = null;
  }

  /** Sends SIGTERM, and SIGKILL after `timeoutMs`. Resolves when the process has ended; there is no restart. */
  async stop(timeoutMs: number): Promise<void> {
    this.leave();
    this.resume();
    this.#child?.kill("SIGTERM");
    const cancel = this.#options.clock.after(timeoutMs, () => this.kill());
    await this.#exited;
    cancel();
    this.#tail.stop();
  }

  #startAfter(ms: number): void {
    if (ms === 0) this.start();
    else this.#restart = this.#options.clock.after(ms, () => this.start(false));
  }

  #noteEnd(how: string, code: number | null): void {
    const { ended } = this.#options;
    this.resume();
    if (this.#stopping) return;
    this.#tail.read();
    if (this.#renewedAfterMs !== null) {
      const afterMs = this.#renewedAfterMs;
      this.#renewedAfterMs = null;
      return this.#startAfter(afterMs);
    }
    if (code !== null && HOPELESS.has(code)) return ended({ how, restartMs: null });
    const restartMs = this.#backoff.ended();
    this.#startAfter(restartMs);
    ended({ how, restartMs });
  }
}

/** Renames a log that is too long to the old log. Returns the size of the present log. */
function makeRoom(log: string): number {
  const sizeBytes = statSync(log, { throwIfNoEntry: false })?.size ?? 0;
  if (sizeBytes <= MAX_LOG_BYTES) return sizeBytes;
  renameSync(log, `${log}.old`);
  return 0;
}
