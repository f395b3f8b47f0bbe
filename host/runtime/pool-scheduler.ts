/**
 * Assigns the pools of a host to executors. A single pool runs on the main thread. Several pools each get their own
 * thread, up to a limit, so that a pool that hangs, is overloaded or crashes does not affect the others. Pools come and
 * go with the configuration and the operators' decisions.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import type { Config, PoolConfig } from "../../shared/config/settings/config.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { NO_DECISIONS, notInPoolReason, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { PoolExecutor } from "./pool-executor.ts";
import { Semaphore } from "../../shared/runtime/queues/semaphore.ts";
import type { Turns } from "../../shared/runtime/queues/pool-turns.ts";
import { PoolLifecycle } from "./pool-lifecycle.ts";
import type { ReplicaStatus } from "./replica-status.ts";
import type { PoolHandlers } from "../control/control-handlers.ts";
import { callHandler, forwarding } from "../control/call-handler.ts";
import { POOL_MESSAGES } from "../control/control-messages.ts";

export interface PoolSchedulerOptions {
  readonly self: NodeId;
  /** Initial configuration. */
  readonly config: Config;
  /** The executor of the main thread. */
  readonly main: PoolExecutor;
  /** Returns the maximum number of executors with their own thread for so many pools; further pools share them. */
  readonly threadsFor: (pools: number) => number;
  /**
   * Creates an executor with its own thread; `onEnded` is called when it has crashed. `null`: this host has no such
   * threads.
   */
  readonly openThread:
    | ((config: Config, onEnded: (executor: PoolExecutor, error: HotspareError) => void) => PoolExecutor)
    | null;
  readonly turns: Turns;
  readonly clock: Clock;
  readonly log: Log;
}

interface TimedProbe {
  readonly report: ProbeReport;
  /** Monotonic time at which the last successful write ended. */
  readonly goodMs: number;
}

/** Minimum time between two checks of all pools because of changed roles, for each pool beyond the first few. */
const RECONCILE_MS_PER_POOL = 0.1;
const FEW_POOLS = 16;
/** Maximum number of pools that open at the same time. */
const MAX_OPENING = 2;
/** The end of a handover changes no role here, so the scheduler looks for it this often. */
const HANDOVER_LOOK_MS = 500;

export class PoolScheduler {
  readonly #options: PoolSchedulerOptions;
  readonly #lifecycles = new Map<PoolId, PoolLifecycle>();
  /** Executors with their own thread, and the number of pools in each. */
  readonly #threads = new Map<PoolExecutor, number>();
  /** Executors without pools that are stopping. */
  readonly #stopping = new Set<Promise<void>>();
  readonly #listeners = new Set<() => void>();
  readonly #known = new Set<string>();
  readonly #turns = new Semaphore(MAX_OPENING);
  #config: Config;
  #decisions = NO_DECISIONS;
  #probe: TimedProbe | null = null;
  #refusal: HotspareError | null = null;
  #hasBegun = false;
  #isReconcileDue = false;
  #nextReconcileMs = Number.NEGATIVE_INFINITY;
  #cancelLook: Cancel = () => undefined;
  #isEnding = false;
  #isClosing = false;

  constructor(options: PoolSchedulerOptions) {
    this.#options = options;
    this.#config = options.config;
    options.main.onRole(() => this.#roleChanged());
  }

  /** Opens all pools of this host. @throws {HotspareError} if the host has only one pool and cannot open it */
  async open(): Promise<void> {
    this.#addWantedPools();
    if (!this.#hasThreads) await this.#forEachPool((lifecycle) => lifecycle.open());
  }

  /**
   * Makes the pools take part. Pools with their own thread are opened only now, one after the other, so that the start
   * does not wait for them. @throws {HotspareError} if the host has only one pool and it cannot begin
   */
  async begin(): Promise<void> {
    if (!this.#hasThreads) await this.#forEachPool((lifecycle) => lifecycle.begin());
    this.#hasBegun = true;
    this.#reconcile();
  }

  /**
   * Returns whether the pool is, or was, one of this cluster's; other hosts may then serve it. `null`: the cluster's
   * only pool.
   */
  knows(pool: string | null): boolean {
    return pool === null ? this.#known.size === 1 : this.#known.has(pool);
  }

  /** Passes messages about a pool to its executor. */
  readonly handlers: PoolHandlers = forwarding(POOL_MESSAGES, (name, request, from) =>
    callHandler(this.#executorOf(request.pool).handlers, name, request, from),
  );

  async enrol(): Promise<void> {
    await Promise.all(this.#executors.map((executor) => executor.enrol()));
  }

  configure(config: Config): void {
    this.#config = config;
    for (const executor of this.#executors) executor.configure(config);
    this.#reconcile();
  }

  decided(decisions: Decisions): void {
    this.#decisions = decisions;
    for (const executor of this.#executors) executor.decided(decisions);
    this.#reconcile();
  }

  probed(probe: ProbeReport): void {
    const before = this.#probe;
    this.#probe = { report: probe, goodMs: this.#options.clock.monotonicMs() - probe.ageMs };
    // Each executor ages the probe by itself, so only changes are sent.
    if (before === null || hasChanged(before, this.#probe))
      for (const executor of this.#executors) executor.probed(probe);
  }

  refuseWrites(error: HotspareError | null): void {
    this.#refusal = error;
    for (const executor of this.#executors) executor.refuseWrites(error);
  }

  status(nowMs: number): readonly ReplicaStatus[] {
    return this.#executors.flatMap((executor) => executor.status(nowMs));
  }

  /** Returns reports of all pools of this host, also of those that cannot be opened. */
  reports(nowMs: number): readonly PoolReport[] {
    const failed = [...this.#lifecycles.values()].flatMap((lifecycle) => lifecycle.report() ?? []);
    return [...this.status(nowMs).map(({ report }) => report), ...failed];
  }

  /** Returns when a vault of its executors last failed or was late; `-Infinity`: never. */
  vaultTroubledMs(): number {
    return Math.max(...this.#executors.map((executor) => executor.vaultTroubledMs()));
  }

  /** Calls the listener whenever a role has changed. Returns a function that removes it. */
  onRole(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Hands all pools over to other hosts, as far as any are eligible. The pools refuse takeover orders
   * from the beginning; `prepare` runs before the handovers.
   */
  async leave(cause: string, prepare: () => Promise<void>): Promise<void> {
    this.#isEnding = true;
    this.#cancelLook();
    for (const { pool, executor } of this.#lifecycles.values()) executor?.retire(pool);
    await prepare();
    const { turns, clock } = this.#options;
    const idle = new Map(this.status(clock.monotonicMs()).map(({ report, idleMs }) => [report.pool, idleMs]));
    const left = [...this.#lifecycles.values()].map((lifecycle) => {
      const idleMs = idle.get(lifecycle.pool);
      // Only a pool that is served here has something to hand over.
      return idleMs === undefined ? lifecycle.leave(cause) : turns.run(idleMs, () => lifecycle.leave(cause));
    });
    await Promise.all(left);
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    this.#cancelLook();
    await Promise.all([...this.#lifecycles.values()].map((lifecycle) => lifecycle.close()));
    await Promise.all([...this.#executors.map((executor) => executor.stop()), ...this.#stopping]);
  }

  // --- Choosing pools

  #reconcile(): void {
    if (!this.#hasBegun || this.#isEnding) return;
    this.#addWantedPools();
    for (const lifecycle of this.#lifecycles.values()) {
      lifecycle.setWanted(this.#isWanted(lifecycle.pool));
      if (this.#isMisplaced(lifecycle)) this.#relocate(lifecycle);
      if (lifecycle.isGone) this.#lifecycles.delete(lifecycle.pool);
    }
  }

  /** Adds the configured pools; those that prefer this host come first. */
  #addWantedPools(): void {
    const { self } = this.#options;
    const isOwn = ({ preferred }: PoolConfig): boolean => preferred[0] === self;
    const { pools } = this.#config;
    for (const { id } of pools) this.#known.add(id);
    for (const { id } of [...pools.filter(isOwn), ...pools.filter((pool) => !isOwn(pool))])
      if (this.#isWanted(id)) this.#lifecycleOf(id);
  }

  /**
   * Returns whether the pool is to be open here. A pool that operators took from this host closes only when it is
   * offline, because it may still have to hand over. A host that is offline itself keeps its pools open for its return.
   */
  #isWanted(pool: PoolId): boolean {
    if (!this.#config.pools.some(({ id }) => id === pool)) return false;
    if (notInPoolReason(this.#decisions, this.#options.self, pool) === null) return true;
    const status = this.#statusOf(pool);
    return status !== null && status.report.role !== "offline";
  }

  #statusOf(pool: PoolId): ReplicaStatus | null {
    const executor = this.#lifecycles.get(pool)?.executor ?? null;
    const nowMs = this.#options.clock.monotonicMs();
    return executor?.status(nowMs).find(({ report }) => report.pool === pool) ?? null;
  }

  /**
   * Returns whether a pool runs on the main thread although there are several now. A serving pool moves only after
   * another host has taken it over.
   */
  #isMisplaced({ pool, executor }: PoolLifecycle): boolean {
    if (executor !== this.#options.main || !this.#hasThreads) return false;
    const report = this.#statusOf(pool)?.report;
    return report?.role === "standby" && !report.takingOver && !report.serving;
  }

  /** A pool that moves refuses orders. Until its handover ends, this host must be able to serve in place of the successor. */
  #relocate(lifecycle: PoolLifecycle): void {
    if (this.#statusOf(lifecycle.pool)?.isHandingOver !== true) return lifecycle.relocate();
    this.#cancelLook();
    this.#cancelLook = this.#options.clock.after(HANDOVER_LOOK_MS, () => this.#reconcile());
  }

  // --- Choosing executors

  get #executors(): readonly PoolExecutor[] {
    return [this.#options.main, ...this.#threads.keys()];
  }

  get #hasThreads(): boolean {
    return this.#options.openThread !== null && this.#config.pools.length > 1;
  }

  #chooseExecutor(): PoolExecutor {
    if (!this.#hasThreads) return this.#options.main;
    const [emptiest] = [...this.#threads].toSorted(([, a], [, b]) => a - b);
    const isFull = this.#threads.size >= this.#options.threadsFor(this.#lifecycles.size);
    const executor = isFull && emptiest !== undefined ? emptiest[0] : this.#openThreadExecutor();
    this.#threads.set(executor, (this.#threads.get(executor) ?? 0) + 1);
    return executor;
  }

  #openThreadExecutor(): PoolExecutor {
    const { openThread, main } = this.#options;
    const executor = openThread?.(this.#config, (ended, error) => this.#onExecutorEnded(ended, error)) ?? main;
    if (this.#decisions.revision > 0) executor.decided(this.#decisions);
    if (this.#probe !== null) executor.probed(agedReport(this.#probe, this.#options.clock.monotonicMs()));
    executor.refuseWrites(this.#refusal);
    executor.onRole(() => this.#roleChanged());
    return executor;
  }

  /** Stops an executor thread that has no pool left. */
  #onExecutorLeft(executor: PoolExecutor): void {
    const pools = this.#threads.get(executor);
    if (pools === undefined) return;
    this.#threads.set(executor, pools - 1);
    if (pools > 1) return;
    this.#threads.delete(executor);
    const stopped = executor.stop().finally(() => this.#stopping.delete(stopped));
    this.#stopping.add(stopped);
  }

  #onExecutorEnded(executor: PoolExecutor, error: HotspareError): void {
    if (!this.#threads.delete(executor)) return;
    for (const lifecycle of this.#lifecycles.values()) lifecycle.onExecutorLost(executor, error);
    this.#roleChanged();
  }

  // --- Helpers

  #lifecycleOf(pool: PoolId): PoolLifecycle {
    const known = this.#lifecycles.get(pool);
    if (known) return known;
    const { clock, log } = this.#options;
    const chooseExecutor = (): PoolExecutor => this.#chooseExecutor();
    const lifecycle = new PoolLifecycle({
      pool,
      chooseExecutor,
      turns: this.#turns,
      onExecutorLeft: (executor) => this.#onExecutorLeft(executor),
      clock,
      log,
    });
    this.#lifecycles.set(pool, lifecycle);
    return lifecycle;
  }

  /**
   * Runs a step for all pools. If the host has only one pool, its failure is the host's; with several, one failure does
   * not stop the others.
   */
  async #forEachPool(run: (lifecycle: PoolLifecycle) => Promise<void>): Promise<void> {
    const lifecycles = [...this.#lifecycles.values()];
    const ended = await Promise.allSettled(lifecycles.map(run));
    const [only] = ended;
    if (lifecycles.length === 1 && only?.status === "rejected") throw only.reason;
  }

  #roleChanged(): void {
    for (const listener of this.#listeners) listener();
    if (this.#isReconcileDue) return;
    this.#isReconcileDue = true;
    // Waits until the current step, which changed the role, is over; with many pools also for their next changes.
    const { clock } = this.#options;
    const waitMs = this.#nextReconcileMs - clock.monotonicMs();
    const reconcile = (): void => {
      this.#isReconcileDue = false;
      const gapMs = Math.max(0, this.#lifecycles.size - FEW_POOLS) * RECONCILE_MS_PER_POOL;
      this.#nextReconcileMs = clock.monotonicMs() + gapMs;
      this.#reconcile();
    };
    if (waitMs > 0) clock.after(waitMs, reconcile);
    else void Promise.resolve().then(reconcile);
  }

  #executorOf(id: string): PoolExecutor {
    const lifecycle = this.#lifecycles.get(id as PoolId);
    if (lifecycle?.failure) throw lifecycle.failure;
    if (lifecycle?.executor && !this.#isClosing) return lifecycle.executor;
    // A host that stops closes its pools, and is still asked to take one over.
    if (lifecycle)
      throw new HotspareError("HS_OPERATION_BUSY", { what: `pool ${id}`, first: "this host opens or closes it" });
    const accepted = [...this.#lifecycles.keys()].join(", ");
    throw new HotspareError("HS_MESSAGE_INVALID", { field: "pool", found: id, accepted });
  }
}

const agedReport = ({ report, goodMs }: TimedProbe, nowMs: number): ProbeReport => ({
  ...report,
  ageMs: nowMs - goodMs,
});

/** Two successful writes are further apart than this. */
const SAME_MS = 1;

const hasChanged = (before: TimedProbe, after: TimedProbe): boolean =>
  Math.abs(after.goodMs - before.goodMs) >= SAME_MS ||
  after.report.ok !== before.report.ok ||
  after.report.reason !== before.report.reason ||
  after.report.distrusted !== before.report.distrusted;
