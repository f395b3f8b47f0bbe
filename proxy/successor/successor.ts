/**
 * Replaces this process by a new one of the installed program, while clients are served. The new process gets the open
 * listeners. This one leaves the cluster to it only when it has everything that it needs, and takes its place again if
 * the new one still fails.
 */
import { spawn, type ChildProcess } from "node:child_process";
import type { Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { Log } from "../../shared/log.ts";
import type { ListenerHandle } from "../../shared/net/sockets.ts";
import type { SendSnapshot } from "../addresses/keeper-snapshot.ts";
import { logNotReplaced, logReplacing } from "../admin/log-event.ts";
import { LISTENERS, typeOf, type ToSuccessor } from "./successor-messages.ts";

export interface SuccessorOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** Returns why no process can take the place of this one; `null`: one can. */
  readonly obstacle: () => string | null;
  readonly listeners: () => Promise<OpenListeners>;
  /** Tells the other proxies whether a new process starts. */
  readonly setReloading: (isReloading: boolean) => void;
  /** Takes part in no decision of the cluster from now on. */
  readonly withdraw: () => Promise<void>;
  /** Does so again. */
  readonly resume: () => Promise<void>;
  /** Called when the reload has failed, and this process goes on. */
  readonly onStay: (reason: string) => void;
  /** Called if the new process ends after it has served, while this one still runs. */
  readonly onEnd: () => void;
  /** Starts the program anew with further descriptors and environment variables. */
  readonly start: typeof startProgram;
}

export interface OpenListeners {
  /** By use and address. */
  readonly handles: ReadonlyMap<string, readonly ListenerHandle[]>;
  /** Handles that were made for the new process. This one must not keep them open. */
  readonly copies: readonly ListenerHandle[];
}

/** The descriptors before are those of standard input and output, and the IPC channel. */
const FIRST_FD = 4;
/** A new process waits for files that somebody is just replacing. */
const START_MS = 60_000;

export class Successor {
  readonly #options: SuccessorOptions;
  readonly #serving = Promise.withResolvers<"replaced">();
  #child: ChildProcess | null = null;
  #isStarting = false;
  #isCancelled = false;

  constructor(options: SuccessorOptions) {
    this.#options = options;
  }

  /** Resolves when another process serves in place of this one. */
  get serving(): Promise<"replaced"> {
    return this.#serving.promise;
  }

  /** Starts the new process. Does nothing while one starts. */
  async start(): Promise<void> {
    const { log, obstacle, listeners, setReloading } = this.#options;
    if (this.#child !== null || this.#isStarting) return;
    const reason = obstacle();
    if (reason !== null) return this.#stay(reason);
    logReplacing(log);
    this.#isStarting = true;
    setReloading(true);
    const { handles, copies } = await listeners();
    this.#isStarting = false;
    if (!this.#isCancelled) this.#startWith(handles);
    for (const copy of copies) copy.close();
  }

  readonly sendAddresses: SendSnapshot = (snapshot) =>
    void this.#child?.send({ type: "addresses", snapshot } satisfies ToSuccessor, () => undefined);

  /** This process stops, so that no other one may take its place. */
  cancel(): void {
    this.#isCancelled = true;
    this.#child?.kill("SIGKILL");
  }

  #startWith(listeners: OpenListeners["handles"]): void {
    const all = [...listeners.values()].flat();
    const passed = [...listeners].map(([name, own]) => [name, own.map((one) => FIRST_FD + all.indexOf(one))]);
    const env = { [LISTENERS]: JSON.stringify(Object.fromEntries(passed)) };
    try {
      this.#child = this.#options.start(
        all.map(({ fd }) => fd),
        env,
      );
    } catch (error) {
      return this.#stay(reasonOf(error));
    }
    this.#follow(this.#child);
  }

  #stay(reason: string): void {
    logNotReplaced(this.#options.log, reason);
    this.#options.setReloading(false);
    this.#options.onStay(reason);
  }

  #follow(child: ChildProcess): void {
    const { clock, withdraw, resume, onEnd } = this.#options;
    let reason: string | null = null;
    let withdrawn: Promise<void> | null = null;
    const cancel = deadline(clock, START_MS, () => {
      reason ??= `it was not ready after ${START_MS / 1000} s`;
      child.kill("SIGKILL");
    });
    const end = (how: string): void => {
      cancel();
      child.removeAllListeners();
      this.#child = null;
      this.#stay(reason ?? how);
      if (withdrawn !== null) void withdrawn.then(resume);
    };
    child.on("message", (message: { readonly reason?: unknown }) => {
      const type = typeOf(message);
      if (type === "failed") reason ??= String(message.reason);
      if (type === "prepared") {
        withdrawn ??= withdraw();
        void withdrawn.then(() => child.send({ type: "proceed" } satisfies ToSuccessor, () => undefined));
      }
      if (type !== "serving") return;
      cancel();
      child.removeAllListeners("exit");
      child.once("exit", onEnd);
      this.#serving.resolve("replaced");
    });
    child.on("error", (error) => void (child.pid === undefined && end(reasonOf(error))));
    child.once("exit", (code, signal) => end(`it ended with ${signal ?? `exit code ${code}`}`));
  }
}

/** Starts the program of this process again, as it is installed now. */
export function startProgram(fds: readonly number[], env: Readonly<Record<string, string>>): ChildProcess {
  const { argv0, execArgv, argv } = process;
  // Not `execPath`, which a link such as /usr/bin/node may have left since.
  return spawn(argv0, [...execArgv, ...argv.slice(1)], {
    stdio: ["inherit", "inherit", "inherit", "ipc", ...fds],
    // systemd names the process whose watchdog it is.
    env: { ...process.env, WATCHDOG_PID: undefined, ...env },
  });
}
