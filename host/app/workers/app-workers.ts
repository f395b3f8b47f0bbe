/**
 * The workers of one pool's application on this host: processes that are told about changes. Depending on the
 * configuration they run only on the primary, or on every host of the pool. They stop before this host hands the pool
 * over, and are killed if it is deposed, because the next primary starts its own.
 */
import { existsSync } from "node:fs";
import { mayRead } from "../../../shared/local-files.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { WorkersConfig } from "../../../shared/config/settings/config.ts";
import type { Log } from "../../../shared/log.ts";
import type { WorkerWritten } from "../app-worker.ts";
import type { Pool } from "../pool.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import { lsn } from "../../../shared/position.ts";
import { missingImportOf } from "../modules/missing-package.ts";
import { ChangedRows } from "./changed-rows.ts";
import { handleWorkerCall } from "./handle-worker-call.ts";
import { WorkerTexts } from "./worker-texts.ts";
import type { WorkerCall, WorkerRequest } from "./worker-messages.ts";
import type { StartWorker } from "./worker-process.ts";
import { AppWorkerSlot } from "./worker-slot.ts";

export interface AppWorkersOptions extends Pick<WorkersConfig, "count" | "on"> {
  readonly access: Pick<PoolAccess, "id" | "lsn" | "serving" | "on" | "onApplied" | "read">;
  /** The pool for the workers' calls. */
  readonly pool: Pool;
  /** Sends a call to the host that serves the pool; `null`: no other one can. */
  readonly relay: ((call: WorkerCall) => Promise<unknown>) | null;
  /** Name of this host. */
  readonly host: string;
  /** Another text in each process of this host. */
  readonly hostLife: string;
  /** Path of the workers' module. */
  readonly module: string;
  /**
   * Time after which a hanging host may have been replaced, so that its workers must end; `null`: no other host would
   * take over.
   */
  readonly silenceMs: number | null;
  readonly startWorker: StartWorker;
  /** Environment variables that the workers must not receive. */
  readonly unsetEnv: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  readonly onRestart?: () => void;
}

/** A report with a longer text would be rejected. */
const MAX_PROBLEM_LETTERS = 1000;
/** The host looks for a missing package again after this time. */
const LOOK_MS = 5000;

export class AppWorkers {
  readonly #options: AppWorkersOptions;
  readonly #slots: readonly AppWorkerSlot[];
  readonly #textColumns: WorkerTexts;
  #unlisten: readonly (() => void)[] = [];
  /** LSN of the last write of a worker. */
  #writtenLsn = 0;
  #hasModule = false;
  #packages: { readonly missing: string | null; readonly lookMs: number } = { missing: null, lookMs: -Infinity };

  constructor(options: AppWorkersOptions) {
    this.#options = options;
    this.#textColumns = new WorkerTexts(options.log);
    this.#slots = Array.from({ length: options.count }, (_, index) => this.#slot(index + 1));
  }

  get running(): number {
    return this.#slots.filter(({ isRunning }) => isRunning).length;
  }

  /** Names the module and its error if a worker ends again and again, or could not start; `null`: all is well. */
  get problem(): string | null {
    const { module } = this.#options;
    // A standby starts no worker, so nobody would miss the file before a takeover.
    this.#hasModule ||= mayRead(module);
    const problem = this.#slots.find((slot) => slot.problem !== null)?.problem ?? undefined;
    if (problem === undefined && this.#hasModule) return this.#packageProblem();
    const missing = `is missing on this machine${existsSync(module) ? " for the user of the host, who may not read it" : ""}`;
    const text = problem === undefined ? missing : `ends again and again: ${problem}`;
    return `the worker ${module} ${text}`.slice(0, MAX_PROBLEM_LETTERS);
  }

  /** The host checks only while no worker runs, because a worker reports its own error. It stops once it has found all imports. */
  #packageProblem(): string | null {
    const { module, clock } = this.#options;
    if (this.running > 0) return null;
    if (clock.monotonicMs() >= this.#packages.lookMs) {
      const missing = missingImportOf(module);
      this.#packages = { missing, lookMs: missing === null ? Infinity : clock.monotonicMs() + LOOK_MS };
    }
    const { missing } = this.#packages;
    const text = `the worker ${module} needs the ${missing}, which is missing on this machine`;
    return missing === null ? null : text.slice(0, MAX_PROBLEM_LETTERS);
  }

  /** The workers whose process runs. */
  get names(): readonly { readonly slot: number; readonly host: string; readonly life: string }[] {
    const { host, hostLife: life } = this.#options;
    return this.#slots.flatMap(({ isRunning }, index) => (isRunning ? [{ slot: index + 1, host, life }] : []));
  }

  /** Whether the state of this host lacks a write of its workers, which another host has made. */
  get isBehind(): boolean {
    return this.#options.access.lsn < this.#writtenLsn;
  }

  /** Runs a worker's statements, or has the primary run them. */
  async perform(call: WorkerRequest): Promise<unknown> {
    const { pool, access, relay } = this.#options;
    if (call.type === "reach") return await access.read({ type: "session", lsn: lsn(call.lsn) }, () => null);
    const isLocal = call.type === "read" && call.consistency === "local";
    if (isLocal || access.serving || relay === null) return await handleWorkerCall(pool, call, null, this.#textColumns);
    return await relay(call);
  }

  /** Starts the workers whenever they should run. */
  start(): void {
    const { access, on } = this.#options;
    this.#unlisten = [access.onApplied((operations) => this.#applied(operations))];
    if (on === "all") return this.#startAll();
    this.#unlisten = [
      ...this.#unlisten,
      access.on("primary", () => this.#startAll()),
      access.on("standby", () => this.#slots.forEach((slot) => slot.kill("this host is not the primary any more"))),
    ];
    this.resume();
  }

  /** Stops the primary's workers before a handover; resolves when they have ended. */
  async pause(): Promise<void> {
    if (this.#options.on === "primary") await this.#stopAll();
  }

  /** Starts them again: the pool was not handed over. */
  resume(): void {
    if (this.#unlisten.length > 0 && this.#options.access.serving) this.#startAll();
  }

  /** Stops all workers; resolves when they have ended. */
  async stop(): Promise<void> {
    for (const unlisten of this.#unlisten) unlisten();
    this.#unlisten = [];
    await this.#stopAll();
  }

  #startAll(): void {
    for (const slot of this.#slots) slot.start();
  }

  async #stopAll(): Promise<void> {
    await Promise.all(this.#slots.map((slot) => slot.stop()));
  }

  #applied(operations: Parameters<ChangedRows["apply"]>[0]): void {
    if (this.running === 0) return;
    const rows = new ChangedRows();
    rows.apply(operations);
    if (!rows.isEmpty) for (const slot of this.#slots) slot.changed(rows);
  }

  #slot(number: number): AppWorkerSlot {
    const {
      access,
      module,
      count,
      host,
      hostLife,
      on,
      silenceMs,
      onRestart = () => undefined,
      ...options
    } = this.#options;
    const plan = { pool: access.id, module, number, count, host, hostLife, isShared: on === "all", silenceMs };
    const perform = async (call: WorkerRequest): Promise<unknown> => {
      const result = await this.perform(call);
      if (call.type === "write") this.#writtenLsn = (result as WorkerWritten).lsn;
      return result;
    };
    return new AppWorkerSlot({ ...options, plan, perform, lsn: () => access.lsn, onRestart });
  }
}
