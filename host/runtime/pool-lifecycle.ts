/**
 * Opens one pool in an executor, closes it when this host no longer needs it, and opens it again some time after a
 * failure. A pool that cannot be served here says why in its report, and does not stop the others.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { PoolExecutor } from "./pool-executor.ts";
import type { Semaphore } from "../../shared/runtime/queues/semaphore.ts";

export interface PoolLifecycleOptions {
  readonly pool: PoolId;
  /** Returns the executor for a pool that is opened now. */
  readonly chooseExecutor: () => PoolExecutor;
  /** Limits how many pools open at the same time. */
  readonly turns: Semaphore;
  /** Called when the pool has left the executor. */
  readonly onExecutorLeft: (executor: PoolExecutor) => void;
  readonly clock: Clock;
  readonly log: Log;
}

const NOTHING_APPLIED = { slot: 0, lsn: 0, logTimeMs: 0, fence: null } as const;
/** Commands know from its first words that this passes. */
const MOVES = "it is starting the pool anew, in a thread of its own: try again in a moment";
/** Waiting time after a failure; it doubles with each further one. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 30_000;
/** Maximum length of a text in a report, in characters. */
const MAX_TEXT = 1000;
/** After being open for this long, a pool's earlier failures no longer count. */
const STABLE_OPEN_MS = 60_000;

type LifecycleState =
  | { readonly type: "none" }
  | { readonly type: "open"; readonly executor: PoolExecutor; readonly sinceMs: number; readonly isBegun: boolean }
  | { readonly type: "failed" };

export class PoolLifecycle {
  readonly pool: PoolId;
  readonly #options: PoolLifecycleOptions;
  #state: LifecycleState = { type: "none" };
  #isWanted = true;
  #isRelocating = false;
  #time: "first" | "again" = "first";
  #hasChanged = false;
  #isEnding = false;
  #hasLeft = false;
  #failures = 0;
  /** Why the last attempt failed; `null` after a successful one. */
  #lastError: HotspareError | null = null;
  /** Last report before the executor crashed. Its fence lets proxies see that their information is not out of date. */
  #lastReport: PoolReport | null = null;
  #cancelRetry: Cancel = () => undefined;
  #reconciling: Promise<void> | null = null;

  constructor(options: PoolLifecycleOptions) {
    this.pool = options.pool;
    this.#options = options;
  }

  /** The executor in which the pool is open; `null`: none. */
  get executor(): PoolExecutor | null {
    return this.#state.type === "open" ? this.#state.executor : null;
  }

  /** Why the pool is not open although it should be, also during another attempt; `null`: it is open or not needed. */
  get failure(): HotspareError | null {
    return this.executor === null ? this.#lastError : null;
  }

  /** Whether the pool is closed and not needed. */
  get isGone(): boolean {
    return this.#state.type === "none" && !this.#isWanted && this.#reconciling === null;
  }

  /**
   * Opens the pool, for the start of a host. @throws {HotspareError} what `PoolExecutor.open` throws; another attempt
   * follows
   */
  async open(): Promise<void> {
    const { chooseExecutor, clock, onExecutorLeft } = this.#options;
    try {
      const executor = chooseExecutor();
      await executor.open(this.pool, this.#time).catch((error: unknown) => {
        // Nothing of the pool is open, so the next attempt uses a new thread, which loads the application again.
        onExecutorLeft(executor);
        throw error;
      });
      this.#time = "again";
      this.#state = { type: "open", executor, sinceMs: clock.monotonicMs(), isBegun: false };
      this.#lastError = null;
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /**
   * Makes the pool follow its journal. @throws {HotspareError} what `PoolExecutor.begin` throws; the pool is then
   * closed, and another attempt follows
   */
  async begin(): Promise<void> {
    const state = this.#state;
    if (state.type !== "open" || state.isBegun) return;
    try {
      await state.executor.begin(this.pool);
      this.#state = { ...state, isBegun: true };
    } catch (error) {
      await this.#closeIn(state.executor, "it could not begin").catch(() => undefined);
      throw this.#fail(error);
    }
  }

  /** Sets whether the pool is to be open here. */
  setWanted(isWanted: boolean): void {
    this.#isWanted = isWanted;
    this.#startReconciling();
  }

  /** Moves the pool to another executor. Do not call it while the pool is served. */
  relocate(): void {
    this.#isRelocating = true;
    this.#startReconciling();
  }

  /** Handles the crash of an executor, which ended all its pools. */
  onExecutorLost(executor: PoolExecutor, error: HotspareError): void {
    if (this.executor !== executor) return;
    const status = executor.status(this.#options.clock.monotonicMs());
    this.#lastReport = status.find(({ report }) => report.pool === this.pool)?.report ?? null;
    this.#fail(error);
  }

  /** Leaves the pool for good, because the host stops. */
  async leave(cause: string): Promise<void> {
    this.#isEnding = true;
    this.#cancelRetry();
    // A pool that is still opening takes no part yet. Its executor ends with the host.
    if (this.executor !== null) await this.#reconciling;
    const { executor } = this;
    if (executor === null || this.#hasLeft) return;
    this.#hasLeft = true;
    await this.#ignoreIfCrashed(executor, executor.leave(this.pool, cause));
  }

  /** Closes the pool, also on a host that could not start. */
  async close(): Promise<void> {
    await this.leave("the host could not start");
    const { executor } = this;
    if (executor !== null) await this.#ignoreIfCrashed(executor, executor.close(this.pool));
    this.#state = { type: "none" };
  }

  /** Ignores the error if the executor has crashed meanwhile. */
  async #ignoreIfCrashed(executor: PoolExecutor, ended: Promise<void>): Promise<void> {
    await ended.catch((error: unknown) => {
      if (this.executor === executor) throw error;
    });
  }

  /** Returns the report for proxies while the pool is not open here; `null` if it is open or not needed. */
  report(): PoolReport | null {
    const { failure, pool } = this;
    if (failure === null) return null;
    const { slot, lsn, logTimeMs, fence } = this.#lastReport ?? NOTHING_APPLIED;
    const rests = { role: "offline", serving: false, takingOver: false, lagMs: 0 } as const;
    const unfit = failure.message.slice(0, MAX_TEXT);
    return {
      pool,
      slot,
      lsn,
      logTimeMs,
      fence,
      ...rests,
      unfit,
      alarm: `${failure.code}: ${failure.message}`.slice(0, MAX_TEXT),
    };
  }

  #startReconciling(): void {
    if (this.#isEnding) return;
    this.#hasChanged = true;
    this.#reconciling ??= this.#reconcile().finally(() => {
      this.#reconciling = null;
      // A change arrived after the last check.
      if (this.#hasChanged) this.#startReconciling();
    });
  }

  /** Opens and closes the pool until it is as wanted, one step at a time. The target may change meanwhile. */
  async #reconcile(): Promise<void> {
    while (!this.#isEnding) {
      this.#hasChanged = false;
      const { executor } = this;
      if (executor !== null && (!this.#isWanted || this.#isRelocating)) await this.#end(executor);
      else if (this.#isDue) await this.#options.turns.run(() => this.#start());
      else break;
    }
    if (this.#isWanted || this.executor !== null) return;
    this.#lastError = null;
    this.#state = { type: "none" };
  }

  get #isDue(): boolean {
    return this.#isWanted && !this.#isEnding && this.#state.type === "none";
  }

  async #start(): Promise<void> {
    if (!this.#isDue) return;
    // `open` and `begin` log a failure and schedule another attempt.
    await this.open()
      .then(() => (this.#isEnding ? undefined : this.begin()))
      .catch(() => undefined);
  }

  async #end(executor: PoolExecutor): Promise<void> {
    const moves = this.#isRelocating;
    const cause = moves ? MOVES : "this host no longer serves the pool";
    this.#isRelocating = false;
    await this.#closeIn(executor, cause).catch((error: unknown) => this.#fail(error));
    // All standbys move the pool at once. If it waited for a turn, it would have none until all new pools are open.
    if (moves) await this.#start();
  }

  async #closeIn(executor: PoolExecutor, cause: string): Promise<void> {
    await executor.leave(this.pool, cause);
    await executor.close(this.pool);
    if (this.executor === executor) this.#state = { type: "none" };
    this.#options.onExecutorLeft(executor);
  }

  /** Logs the failure and schedules another attempt. */
  #fail(error: unknown): HotspareError {
    const { clock, log } = this.#options;
    const state = this.#state;
    const known = isHotspareError(error)
      ? error
      : new HotspareError("HS_INTERNAL", { what: `pool ${this.pool}: ${reasonOf(error)}` });
    if (state.type === "open" && clock.monotonicMs() - state.sinceMs > STABLE_OPEN_MS) this.#failures = 0;
    this.#state = { type: "failed" };
    this.#lastError = known;
    if (state.type === "open") this.#options.onExecutorLeft(state.executor);
    const waitMs = Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** this.#failures);
    this.#failures += 1;
    // A host that stops ends the thread in which the pool still opens.
    if (!this.#isEnding || state.type === "open")
      log.error({ pool: this.pool, code: known.code, reason: known.message, waitMs }, "the pool cannot be served here");
    this.#cancelRetry();
    if (!this.#isEnding) this.#cancelRetry = clock.after(waitMs, () => this.#retryNow());
    return known;
  }

  #retryNow(): void {
    if (this.#state.type === "failed") this.#state = { type: "none" };
    this.#startReconciling();
  }
}
