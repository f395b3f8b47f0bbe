/**
 * Reports a node's state to systemd: ready, stopping, a status line, and at half of each watchdog interval that the
 * main loop runs. Node.js cannot send to systemd's datagram socket, so each message starts `systemd-notify`. Does
 * nothing without a service manager.
 *
 * A failure is logged once. Without messages the service manager then ends the node by itself.
 */
import { spawn } from "node:child_process";
import type { Cancel, Clock } from "../clock.ts";
import { deadline } from "../deadline.ts";
import type { Env } from "../config/env-substitution.ts";
import { reasonOf } from "../errors.ts";
import type { Log } from "../log.ts";

export interface SystemdNotifierOptions {
  readonly env: Env;
  readonly pid: number;
  readonly clock: Clock;
  readonly log: Log;
  /** Returns one line for people, such as the roles of the pools. */
  readonly status: () => string;
}

/** How often the status line is sent without a watchdog. */
const STATUS_MS = 10_000;
/** The state of a node changes in its first seconds, and people look at it just then. */
const EARLY = { looks: 15, everyMs: 1000 };
const MICROS_PER_MS = 1000;
/** Time limit of each message, because a stopping node still has to hand over its pools. */
const TIMEOUT_MS = 5000;

/** The status of a unit whose node has ended at its start begins with this. The doctor reads the rest. */
export const DID_NOT_START = "did not start: ";

/** A line break would begin another message. */
const statusLine = (text: string): string => `STATUS=${text.replaceAll(/\s+/g, " ")}`;

/** A process is one node, and an error at its stop is no failed start. */
let wasReady = false;

/**
 * Runs a node. systemd keeps the last status of a failed unit, so this replaces it with the reason why the node did not start.
 * @throws what `run` throws
 */
export async function tellingFailedStart(
  options: Pick<SystemdNotifierOptions, "env" | "clock">,
  run: () => Promise<void>,
): Promise<void> {
  try {
    await run();
  } catch (error) {
    // The output of the process has the error, too.
    if (!wasReady && isManaged(options.env))
      await notify([statusLine(DID_NOT_START + reasonOf(error))], options).catch(() => undefined);
    throw error;
  }
}

const isManaged = (env: Env): boolean => env["NOTIFY_SOCKET"] !== undefined;

export class SystemdNotifier {
  readonly #options: SystemdNotifierOptions;
  #timer: Cancel = () => undefined;
  #earlyTimer: Cancel = () => undefined;
  #sending: Promise<void> = Promise.resolve();
  #isSending = false;
  #isStopping = false;
  #failed = false;

  constructor(options: SystemdNotifierOptions) {
    this.#options = options;
  }

  /** Says why the node is not ready: `systemctl start` gives no reason, so people look at the status. Never rejects. */
  notReady(reason: string): Promise<void> {
    if (this.#isEnabled) this.#send(statusLine(reason));
    return this.#sending;
  }

  /** Says which file the node waits for. `null` clears the line, which systemd would keep if the start then failed. */
  readonly onFileWait = (reason: string | null): Promise<void> =>
    this.notReady(reason === null ? "" : `waits for a file: ${reason}`);

  /** Reports that the node serves or follows. From now on it feeds the watchdog while this thread's timers run. */
  ready(): void {
    if (!this.#isEnabled) return;
    this.#begin("READY=1");
  }

  /**
   * Does the same for a process that replaces the service's main process, and names itself in its place.
   * @returns whether systemd knows it, so that the former one may end.
   */
  async readyInPlace(): Promise<boolean> {
    if (!this.#isEnabled) return true;
    // The former process has fed the watchdog for the last time.
    const isFed = this.#watchdogMs === null ? [] : ["WATCHDOG=1"];
    this.#begin("READY=1", `MAINPID=${this.#options.pid}`, ...isFed);
    await this.#sending;
    return !this.#failed;
  }

  /** Sends the status line now, and not only with the next report. */
  refresh(): void {
    if (this.#isEnabled) this.#send(...(this.#watchdogMs === null ? [] : ["WATCHDOG=1"]), this.#status);
  }

  /** Says no more, because another process has become the service's main process. */
  silence(): Promise<void> {
    this.#timer();
    this.#earlyTimer();
    return this.#sending;
  }

  /**
   * Resolves when the message was sent or has failed. The node goes on feeding the watchdog: a message that reaches systemd
   * just after the stop has begun starts the watchdog again, which would then kill the node in the middle of a long stop.
   */
  stopping(): Promise<void> {
    if (!this.#isEnabled) return Promise.resolve();
    this.#earlyTimer();
    this.#isStopping = true;
    this.#send("STOPPING=1", this.#status);
    return this.#sending;
  }

  get #isEnabled(): boolean {
    return isManaged(this.#options.env);
  }

  get #status(): string {
    return statusLine(this.#isStopping ? "stopping" : this.#options.status());
  }

  /** `null`: there is no watchdog for this process. */
  get #watchdogMs(): number | null {
    const { env, pid } = this.#options;
    const ms = Number(env["WATCHDOG_USEC"]) / MICROS_PER_MS;
    return ms > 0 && (env["WATCHDOG_PID"] ?? String(pid)) === String(pid) ? ms : null;
  }

  #begin(...words: readonly string[]): void {
    wasReady = true;
    const status = this.#status;
    this.#send(...words, status);
    this.#scheduleWatchdog();
    this.#lookEarly(status, EARLY.looks);
  }

  #lookEarly(sent: string, looks: number): void {
    this.#earlyTimer = this.#options.clock.after(EARLY.everyMs, () => {
      const status = this.#isSending ? sent : this.#status;
      // The watchdog's own message is left out while this one is sent.
      if (status !== sent) this.refresh();
      if (looks > 1) this.#lookEarly(status, looks - 1);
    });
  }

  #scheduleWatchdog(): void {
    const watchdogMs = this.#watchdogMs;
    this.#timer = this.#options.clock.after(watchdogMs === null ? STATUS_MS : watchdogMs / 2, () => {
      // Skips this message if the previous one is still waiting, because it would say the same.
      if (!this.#isSending) this.refresh();
      this.#scheduleWatchdog();
    });
  }

  /** Sends messages in order: each waits for the previous one. */
  #send(...words: readonly string[]): void {
    this.#isSending = true;
    this.#sending = this.#sending
      .then(() => notify(words, this.#options))
      .then(
        () => (this.#failed = false),
        (error: unknown) => this.#warnOnce(reasonOf(error)),
      )
      .then(() => {
        this.#isSending = false;
      });
  }

  #warnOnce(reason: string): void {
    if (!this.#failed) this.#options.log.warn({ reason }, "cannot notify systemd of this node's state");
    this.#failed = true;
  }
}

/** systemd must read the message before its sender ends; otherwise it cannot tell where the message came from. */
function notify(
  words: readonly string[],
  { env, clock }: Pick<SystemdNotifierOptions, "env" | "clock">,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn("systemd-notify", words, { stdio: "ignore", env });
    const cancel = deadline(clock, TIMEOUT_MS, () => child.kill("SIGKILL"));
    child.once("error", (error) => {
      cancel();
      reject(error);
    });
    child.once("close", (code, signal) => {
      cancel();
      if (code === 0) resolve();
      else reject(new Error(`systemd-notify ended with ${signal ?? code}`));
    });
  });
}
