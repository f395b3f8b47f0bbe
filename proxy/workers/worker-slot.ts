/**
 * Runs one worker and restarts it when it ends. If the very first process ends, the proxy's start fails. After that the
 * slot restarts every ended process, with growing delays if it does not live long.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import { HotspareError, unreachable } from "../../shared/errors.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { RestartBackoff, WORKER_BACKOFF } from "../../shared/runtime/supervised-process.ts";
import { deserializeError } from "../../shared/runtime/threads/thread-error.ts";
import { logWorkerEnded, logWorkerStarted } from "../admin/log-event.ts";
import type { ListenerHandle } from "../../shared/net/sockets.ts";
import type { LentListener } from "../relay/traffic.ts";
import type { Metrics, PoolLoad, ToTrafficWorker, TrafficPlan, WorkerReport } from "./worker-messages.ts";
import { TrafficWorkerProcess, type WorkerTimeouts } from "./worker-process.ts";

export interface TrafficWorkerSlotOptions {
  readonly node: NodeId;
  /** Number from 1. */
  readonly number: number;
  readonly clock: Clock;
  readonly log: Log;
  readonly timeouts: WorkerTimeouts;
  readonly unsetEnv: readonly string[];
  /** Version of the proxy's program. */
  readonly version: string;
  /** Returns the plan for a worker that starts now. */
  readonly plan: () => TrafficPlan;
  readonly onHostError: (host: NodeId) => void;
  readonly onUse: () => void;
  /** Called when a process has ended, before a restart. */
  readonly onExit: (slot: TrafficWorkerSlot) => void;
}

const nothing = (): void => undefined;
/** An open copy of a listener that nobody accepts from would keep clients waiting. */
const closeAll = (lent: readonly LentListener[]): void => lent.forEach(({ handle }) => handle.close());

export class TrafficWorkerSlot {
  readonly number: number;
  readonly #options: TrafficWorkerSlotOptions;
  readonly #loads = new Map<PoolId, PoolLoad>();
  readonly #first = Promise.withResolvers<void>();
  #state: "starting" | "serving" | "stopping" | "stopped" = "starting";
  #hasServed = false;
  #process: TrafficWorkerProcess | null = null;
  /** Whether the process has its plan, so that it needs later changes. */
  #hasPlan = false;
  #failure: HotspareError | null = null;
  readonly #backoff: RestartBackoff;
  #restarts = 0;
  #restart: Cancel = nothing;
  #deadline: Cancel = nothing;
  #question = 0;
  #answer: (metrics: Metrics | null) => void = nothing;
  #lent: (lent: readonly LentListener[]) => void = closeAll;
  #borrowed: LentListener[] = [];
  #exited: () => void = nothing;

  constructor(options: TrafficWorkerSlotOptions) {
    this.number = options.number;
    this.#options = options;
    this.#backoff = new RestartBackoff(options.clock, WORKER_BACKOFF);
  }

  get serves(): boolean {
    return this.#state === "serving";
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Number of restarts. */
  get restarts(): number {
    return this.#restarts;
  }

  /** Returns the last reported load; `null` if the process has just started. */
  load(pool: PoolId): PoolLoad | null {
    return this.#loads.get(pool) ?? null;
  }

  /**
   * Resolves when the first process accepts connections.
   * @throws {HotspareError} HS_PORT_TAKEN, HS_TLS_UNUSABLE, HS_WORKER_ENDED
   */
  start(): Promise<void> {
    this.#fork();
    return this.#first.promise;
  }

  /** Skips a process without a plan, because its plan will contain everything. */
  send(message: ToTrafficWorker): void {
    if (this.#hasPlan) this.#process?.send(message);
  }

  /** Returns its metrics; `null` if it does not answer in time. */
  measure(timeoutMs: number): Promise<Metrics | null> {
    if (!this.#hasPlan) return Promise.resolve(null);
    this.#question += 1;
    this.send({ type: "measure", number: this.#question });
    return new Promise((resolve) => {
      const cancel = deadline(this.#options.clock, timeoutMs, () => this.#answer(null));
      this.#answer = (metrics) => {
        cancel();
        this.#answer = nothing;
        resolve(metrics);
      };
    });
  }

  /** Returns copies of its listeners, which the caller closes; none if it does not answer in time. */
  lend(timeoutMs: number): Promise<readonly LentListener[]> {
    if (!this.serves) return Promise.resolve([]);
    this.send({ type: "lend" });
    return new Promise((resolve) => {
      const cancel = deadline(this.#options.clock, timeoutMs, () => this.#lent([]));
      this.#lent = (lent) => {
        cancel();
        this.#lent = closeAll;
        resolve(lent);
      };
    });
  }

  /** Lets its requests end for at most `graceMs`. Resolves when the process is gone, and never restarts it. */
  async stop(graceMs: number, leaveMs?: number): Promise<void> {
    const { clock, timeouts } = this.#options;
    this.#restart();
    this.#state = this.#process === null ? "stopped" : "stopping";
    if (this.#process === null) return;
    const gone = new Promise<void>((resolve) => (this.#exited = resolve));
    this.#deadline();
    this.#deadline = deadline(clock, graceMs + timeouts.stopMs, () => this.#process?.kill("it did not stop in time"));
    if (this.#hasPlan) this.send({ type: "stop", graceMs, ...(leaveMs !== undefined && { leaveMs }) });
    else this.#process.kill("the proxy stops");
    await gone;
  }

  #fork(): void {
    const { clock, timeouts } = this.#options;
    this.#backoff.started();
    this.#failure = null;
    this.#process = new TrafficWorkerProcess({
      ...this.#options,
      onMessage: (message, handle) => this.#receive(message, handle),
      onExit: (how) => this.#onExit(how),
    });
    this.#deadline = deadline(clock, timeouts.startMs, () => this.#process?.kill("it did not start in time"));
  }

  #receive(message: WorkerReport, handle: unknown): void {
    switch (message.type) {
      case "awake":
        return this.#awake(message.version);
      case "listening":
        return this.#listening();
      case "failed":
        this.#failure = deserializeError(message.error);
        return;
      case "loads":
        return message.loads.forEach((load) => this.#loads.set(load.pool, load));
      case "used":
        return this.#options.onUse();
      case "trouble":
        return this.#options.onHostError(message.host);
      case "measured":
        return message.number === this.#question ? this.#answer(message.metrics) : undefined;
      case "lent":
        if (handle !== undefined) this.#borrowed.push({ name: message.name, handle: handle as ListenerHandle });
        return message.left === 0 ? this.#lent(this.#borrowed.splice(0)) : undefined;
      default:
        return unreachable(message);
    }
  }

  #awake(theirs: string): void {
    const { version, plan } = this.#options;
    const other = `its program has version ${theirs}, but the proxy has ${version}. Restart the proxy`;
    if (theirs !== version) return this.#process?.kill(other);
    if (this.#state !== "starting") return;
    this.#hasPlan = true;
    this.#process?.send({ type: "start", plan: plan() });
    this.#process?.watch();
  }

  #listening(): void {
    if (this.#state !== "starting") return;
    this.#deadline();
    this.#state = "serving";
    this.#hasServed = true;
    this.#first.resolve();
    logWorkerStarted(this.#options.log, { worker: this.number, pid: this.pid });
  }

  #onExit(how: string): void {
    this.#deadline();
    this.#process = null;
    this.#hasPlan = false;
    this.#loads.clear();
    this.#answer(null);
    this.#lent(this.#borrowed.splice(0));
    this.#options.onExit(this);
    const reason = this.#failure === null ? how : this.#failure.message;
    if (this.#state === "stopping") this.#state = "stopped";
    if (this.#state === "stopped" || !this.#hasServed) {
      this.#first.reject(this.#failure ?? new HotspareError("HS_WORKER_ENDED", { worker: this.number, reason }));
      return this.#exited();
    }
    this.#state = "starting";
    this.#startAgain(reason);
  }

  #startAgain(reason: string): void {
    const { clock, log } = this.#options;
    const restartMs = this.#backoff.ended();
    logWorkerEnded(log, { worker: this.number, reason, restartMs });
    this.#restart = clock.after(restartMs, () => {
      this.#restarts += 1;
      this.#fork();
    });
  }
}
