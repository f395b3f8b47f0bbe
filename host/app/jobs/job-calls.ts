/**
 * What one attempt of a job calls: the attempt does not end before them, and fails if one fails that the job did not
 * await. Errors come from the host without a stack, so each call also remembers where it stands.
 */
import { AsyncResource } from "node:async_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import { reasonOf } from "../../../shared/errors.ts";
import { nearestPlace, placeOfCall, traceCall, type CallTrace } from "../../../shared/runtime/application-place.ts";
import type { WorkerPool } from "../app-worker.ts";
import { findRepeatedStatement, tellOnce } from "../calls/dropped-jobs.ts";
import { PoolCalls, type Slip } from "../calls/pool-calls.ts";

export interface JobCallsOptions {
  readonly pool: WorkerPool;
  /** Returns whether the attempt has ended. */
  readonly isOver: () => boolean;
  /** Called for a failure after the end, which changes nothing for the job. */
  readonly onLate: (slip: Slip) => void;
}

export class JobCalls {
  /** The pool for the job. */
  readonly pool: WorkerPool;
  /** Whether the job has asked for its token. */
  hasToken = false;
  readonly #calls: PoolCalls;
  readonly #traces = new Map<unknown, CallTrace>();
  #slip: Slip | null = null;

  constructor({ pool, isOver, onLate }: JobCallsOptions) {
    const tell = (slip: Slip): void => {
      if (isOver()) onLate(slip);
      else this.#slip ??= slip;
    };
    this.#calls = new PoolCalls({ tell, isOver });
    const read: WorkerPool["read"] = (...call) => this.track("pool.read", read, () => pool.read(...call));
    const write: WorkerPool["write"] = (key, ...statements) => {
      findRepeatedStatement(key, statements, { callee: write, hasToken: this.hasToken });
      return this.track("pool.write", write, () => pool.write(key, ...statements));
    };
    this.pool = { id: pool.id, read, write };
  }

  /** The first call that failed without an `await`; `null`: none. */
  get slip(): Slip | null {
    return this.#slip;
  }

  /** Returns the error of an attempt whose time is over. It may have waited for a `then` that a failure has skipped. */
  timeoutError(timeoutMs: number): Error {
    const { failure, place } = this.#calls.firstSlip ?? {};
    const cause = failure
      ? `. Nobody handled this failure${place ? ` at ${place}` : ""}: ${reasonOf(failure.error)}`
      : "";
    return new Error(`it took longer than ${timeoutMs / 1000} s${cause}`);
  }

  /** Runs the function of the job. If a helper that it does not await fails, the attempt fails, and the worker goes on. */
  enter<Result>(run: () => Result): Result {
    // Without a scope of its own, what the job sets with `enterWith` would reach the next job.
    return new AsyncResource("hotspare").runInAsyncScope(() => this.#calls.enter(run));
  }

  /** Runs the work of a step, which fails if one of its calls without `await` does. */
  wholeStep<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    return this.#calls.wholeStep(work);
  }

  /** Waits for the reads and writes under way. @throws the first failure that nobody has handled so far */
  async refuseAfterSlip(): Promise<void> {
    if (!this.#calls.isQuiet) await this.#calls.statementsOver();
    // A helper may just have thrown, or the job may just have caught a failure. Node.js says both later.
    await nextTurn();
    const slip = this.#calls.takeSlip();
    if (slip?.failure) throw slip.failure.error;
  }

  /** Call it with what the job has thrown. A step or write may only have passed on the failure of a call without `await`. */
  findSlip(error: unknown): void {
    if (this.#slip === null && this.#calls.takeSlip()?.failure?.error !== error) this.#slip = null;
  }

  /** `callee`: the function that the job has called. */
  track<Value>(call: string, callee: (...args: never[]) => unknown, run: () => Promise<Value>): Promise<Value> {
    const trace = traceCall(callee);
    return this.#calls.track(call, () => this.#traced(trace, run()), { trace, isOwn: true });
  }

  /** Only remembers where a call stands that the attempt itself awaits. */
  note<Value>(callee: (...args: never[]) => unknown, run: () => Promise<Value>): Promise<Value> {
    const trace = traceCall(callee);
    const promise = run();
    promise.catch((error: unknown) => this.#blame(error, trace));
    return promise;
  }

  /** Resolves when all calls have ended. @throws what one of them threw that the job did not await */
  async over(): Promise<void> {
    const slip = await this.#calls.over();
    if (slip?.failure) throw slip.failure.error;
  }

  /** Call it when the function of the job has ended. */
  findUnawaited(): void {
    for (const { call, place } of this.#calls.unawaited)
      if (call === "pool.read") tellOnce({ place, reason: "write await before it", kind: "unawaited" });
  }

  /** File and line of the job's code that has failed; `null`: unknown. */
  placeOf(error: unknown): string | null {
    const place = placeOfCall(this.#traces.get(error) ?? null, error);
    // `fetch` has the caller only in the stack of the cause.
    return place ?? (error instanceof Error ? nearestPlace(error.cause) : null);
  }

  /** A second `complete` fails with the error of the first, whose line must stay. */
  #blame(error: unknown, trace: CallTrace): void {
    if (!this.#traces.has(error)) this.#traces.set(error, trace);
  }

  async #traced<Value>(trace: CallTrace, promise: Promise<Value>): Promise<Value> {
    try {
      return await promise;
    } catch (error) {
      this.#blame(error, trace);
      throw error;
    }
  }
}
