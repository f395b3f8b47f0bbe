/**
 * Runs pools in a worker thread. This is the main thread's handle. If the thread crashes or has not ticked for very
 * long, its pools are lost. `onEnded` is then called once, after the thread has ended and its files are closed.
 */
import { Worker } from "node:worker_threads";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { Decisions } from "../../shared/formats/revisions/decisions.ts";
import { placeOfCrash } from "../../shared/runtime/application-place.ts";
import { serializeError, deserializeError } from "../../shared/runtime/threads/thread-error.ts";
import { ThreadRequests, ThreadResponder } from "../../shared/runtime/threads/thread-requests.ts";
import { EXECUTOR_THREAD_HEAP } from "../../shared/runtime/threads/thread-heap.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { ConnectionRouter } from "../app/http/connection-router.ts";
import { hangsAllowed } from "../../shared/wire/eligibility.ts";
import type { PoolExecutor } from "./pool-executor.ts";
import type {
  FromExecutor,
  ExecutorCall,
  MainThreadRequest,
  ExecutorThreadData,
  ToExecutor,
} from "./executor-messages.ts";
import type { ReplicaStatus } from "./replica-status.ts";
import type { MetricsSnapshot } from "../../shared/runtime/metrics/metrics-snapshot.ts";
import { forwarding } from "../control/call-handler.ts";
import { POOL_MESSAGES } from "../control/control-messages.ts";
import { logBusyThread } from "../app/calls/busy-thread.ts";
import { mainThreadAnswers, type MainThreadParts } from "./main-thread-answers.ts";

export interface ThreadExecutorOptions extends Omit<ExecutorThreadData, "tick">, MainThreadParts {
  readonly router: Pick<ConnectionRouter, "addRoute" | "removeRoute">;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when the thread has crashed. */
  readonly onEnded: (executor: PoolExecutor, error: HotspareError) => void;
  /** Called when the thread has ended for any reason. */
  readonly onOver: () => void;
}

type ExecutorStatus = Extract<FromExecutor, { type: "status" }>;

const LOOK_MS = 500;
/** Number of `health.hang` periods without a tick after which the thread is ended. One if the host is stopping. */
const HANGS_BEFORE_END = 5;
/** Minimum time for the start: a thread that loads its modules does not tick, which takes longer on a busy machine. */
const MIN_START_MS = 60_000;
const STOP_WAIT_MS = 7000;
/** How long the host waits for the end of a thread that it has terminated. */
const END_WAIT_MS = 2000;
const MICROS_PER_MS = 1000;

export class ThreadExecutor implements PoolExecutor {
  readonly #options: ThreadExecutorOptions;
  readonly #worker: Worker;
  readonly #tick = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT));
  /** The tick until the thread has loaded its own modules. */
  readonly #startTick: bigint;
  readonly #requests = new ThreadRequests<ExecutorCall>((message) => this.#post(message));
  readonly #responder: ThreadResponder<MainThreadRequest>;
  readonly #listeners = new Set<() => void>();
  readonly #pools = new Set<PoolId>();
  #config: Config;
  #status: Pick<ExecutorStatus, "pools" | "atMs" | "vaultTroubledMs">;
  #measured: MetricsSnapshot = [];
  #seen = { tick: 0n, looks: 0 };
  #looking: Cancel;
  /** Why the thread has crashed or is being ended; `null`: it runs. */
  #end: HotspareError | null = null;
  #isOver = false;
  #hasBegun = false;
  #isRetiring = false;
  #isStopping = false;
  readonly #exited: Promise<void>;

  constructor(options: ThreadExecutorOptions) {
    const { own, bootId, vaultPlace, capabilities, config, path, isTerminal, clock } = options;
    const data = { own, bootId, vaultPlace, capabilities, config, path, isTerminal };
    this.#options = options;
    this.#config = config;
    this.#status = { pools: [], atMs: clock.monotonicMs(), vaultTroubledMs: Number.NEGATIVE_INFINITY };
    this.#startTick = BigInt(Math.round(clock.monotonicMs() * MICROS_PER_MS));
    Atomics.store(this.#tick, 0, this.#startTick);
    this.#worker = new Worker(threadUrl("./executor-thread", import.meta.url), {
      name: "executor",
      workerData: { ...data, tick: this.#tick } satisfies ExecutorThreadData,
      // Applications see the same arguments as on the main thread.
      argv: process.argv.slice(2),
      resourceLimits: EXECUTOR_THREAD_HEAP,
    });
    this.#responder = new ThreadResponder({
      perform: mainThreadAnswers(options),
      post: (response) => this.#post(response),
      otherwise: ({ call }) => ({ code: "HS_INTERNAL", details: { what: call } }),
    });
    this.#worker.on("message", (message: FromExecutor) => this.#onMessage(message));
    this.#worker.on("error", (error) => this.#onError(error));
    this.#exited = new Promise((resolve) => this.#worker.once("exit", () => resolve()));
    void this.#exited.then(() => this.#ended());
    this.#looking = this.#lookLater();
  }

  readonly handlers = forwarding(POOL_MESSAGES, (name, request, from) =>
    this.#call({ call: "ask", name, request, from }),
  );

  async open(pool: PoolId, time: "first" | "again"): Promise<void> {
    await this.#call({ call: "open", pool, time });
    this.#pools.add(pool);
    this.#options.router.addRoute(pool, this.#options.path);
  }

  async begin(pool: PoolId): Promise<void> {
    await this.#call({ call: "begin", pool });
  }

  retire(pool: PoolId): void {
    this.#isRetiring = true;
    this.#post({ type: "retire", pool });
  }

  async leave(pool: PoolId, cause: string): Promise<void> {
    await this.#call({ call: "leave", pool, cause });
  }

  async close(pool: PoolId): Promise<void> {
    this.#drop(pool);
    if (!this.#isOver) await this.#call({ call: "close", pool });
  }

  async enrol(): Promise<void> {
    await this.#call({ call: "enrol" });
  }

  configure(config: Config): void {
    this.#config = config;
    this.#post({ type: "configured", config });
  }

  decided(decisions: Decisions): void {
    this.#post({ type: "decided", decisions });
  }

  probed(probe: ProbeReport): void {
    this.#post({ type: "probed", probe });
  }

  refuseWrites(error: HotspareError | null): void {
    this.#post({ type: "refuse", error: error && serializeError(error, { code: error.code, details: {} }) });
  }

  status(nowMs: number): readonly ReplicaStatus[] {
    const { pools, atMs } = this.#status;
    const ageMs = Math.max(0, nowMs - atMs);
    const tickMs = Number(Atomics.load(this.#tick, 0)) / MICROS_PER_MS;
    const tickAgeMs = Math.max(0, nowMs - tickMs);
    return pools.map(({ report, statusFileEntry, ...rest }) => ({
      ...rest,
      report: { ...report, lagMs: report.role === "primary" ? report.lagMs : report.lagMs + ageMs, tickAgeMs },
      statusFileEntry: { ...statusFileEntry, tick: Math.round(tickMs) },
    }));
  }

  vaultTroubledMs(): number {
    return this.#status.vaultTroubledMs;
  }

  onRole(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Metrics of the thread's pools. */
  get measured(): MetricsSnapshot {
    return this.#measured;
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    if (this.#isOver) return;
    const { clock } = this.#options;
    // A thread that has closed its pools no longer ticks, and its end may take long on a busy machine.
    this.#looking();
    const stuck = Promise.withResolvers<void>();
    let cancel = deadline(clock, STOP_WAIT_MS, () => {
      void this.#worker.terminate();
      // The end of the process ends it as well.
      cancel = deadline(clock, END_WAIT_MS, stuck.resolve);
    });
    await Promise.race([this.#call({ call: "stop" }).catch(() => undefined), stuck.promise]);
    await Promise.race([this.#exited, stuck.promise]);
    cancel();
  }

  // --- Messages

  #onMessage(message: FromExecutor): void {
    this.#hasBegun = true;
    switch (message.type) {
      case "request":
        return void this.#responder.onRequest(message);
      case "cancel":
        return this.#responder.onCancel(message);
      case "status":
        return this.#onStatus(message);
      case "measured":
        this.#measured = message.metrics;
        return;
      case "dies":
        return this.#onError(deserializeError(message.error));
      default:
        return this.#requests.onResponse(message);
    }
  }

  #onStatus({ hasNewRole, ...status }: ExecutorStatus): void {
    this.#status = status;
    if (hasNewRole) for (const listener of this.#listeners) listener();
  }

  async #call<Value>(call: ExecutorCall): Promise<Value> {
    if (this.#isOver) throw this.#endError();
    return await this.#requests.send(call);
  }

  #post(message: ToExecutor): void {
    if (!this.#isOver) this.#worker.postMessage(message);
  }

  // --- End

  #onError(error: unknown): void {
    const reason = reasonOf(error);
    const place = placeOfCrash(error);
    if (place === null && isHotspareError(error)) this.#end ??= error;
    this.#end ??=
      place === null
        ? new HotspareError("HS_INTERNAL", { what: `an executor thread failed: ${reason}` })
        : new HotspareError("HS_APP_CRASHED", { place, reason });
  }

  #ended(): void {
    this.#isOver = true;
    this.#looking();
    this.#responder.stop();
    for (const pool of this.#pools) this.#drop(pool);
    const error = this.#endError();
    this.#requests.rejectAll(() => error);
    this.#options.onOver();
    if (!this.#isStopping) this.#options.onEnded(this, error);
  }

  #endError(): HotspareError {
    return this.#end ?? new HotspareError("HS_INTERNAL", { what: "an executor thread ended unexpectedly" });
  }

  #drop(pool: PoolId): void {
    if (this.#pools.delete(pool)) this.#options.router.removeRoute(pool);
  }

  #lookLater(): Cancel {
    return this.#options.clock.after(LOOK_MS, () => {
      this.#look();
      if (this.#end === null) this.#looking = this.#lookLater();
    });
  }

  get #maxHangMs(): number {
    const { hangMs } = this.#config.health;
    const allowed = this.#status.pools.map(({ report }) => hangsAllowed(report));
    const maxMs = (this.#isRetiring ? 1 : Math.max(HANGS_BEFORE_END, ...allowed)) * hangMs;
    return this.#hasBegun ? maxMs : Math.max(maxMs, MIN_START_MS);
  }

  /**
   * Checks the thread's tick. Counts its own checks instead of time, so that a process that slept does not end its
   * threads.
   */
  #look(): void {
    const tick = Atomics.load(this.#tick, 0);
    const looks = tick === this.#seen.tick ? this.#seen.looks + 1 : 0;
    this.#seen = { tick, looks };
    const hungMs = looks * LOOK_MS;
    if (hungMs < this.#maxHangMs) {
      // Node.js may crash if the inspector attaches to a thread that is being terminated, so only one that stays is asked.
      if (tick !== this.#startTick && looks === Math.ceil(this.#config.health.hangMs / LOOK_MS))
        void logBusyThread(this.#worker.threadId, this.#options.log);
      return;
    }
    this.#end = new HotspareError("HS_MAIN_STALLED", { host: this.#options.own.id, waitMs: hungMs });
    const pools = [...this.#pools];
    this.#options.log.error({ pools, hungMs }, "an executor thread hangs and is ended");
    void this.#worker.terminate();
  }
}
