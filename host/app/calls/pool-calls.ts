/**
 * The calls of the pool that one request or job has made. Its end waits for them, and fails if one of them has failed
 * without anybody who handles that: both as if the application had not forgotten an `await`.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { EventEmitter } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { noteCaller, placeOfCall, type CallTrace } from "../../../shared/runtime/application-place.ts";
import { catchListenerSlips, forgiveCallbackSlips } from "../../../shared/runtime/callback-slips.ts";
import { forgiveOwnErrors, noteFailure, type FailureOwner } from "./unhandled-failures.ts";

/** A call that was not awaited. */
export interface Slip {
  /** The function that was called, such as `pool.write`. */
  readonly call: string;
  /** File and line of the application; `null`: unknown. */
  readonly place: string | null;
  /** `null`: it has not failed, or not yet. */
  readonly failure: { readonly error: unknown } | null;
  /** The call has its `await`, but nobody waits for the function around it, or handles its failure. */
  readonly isAwaited?: boolean;
  /** The call is inside a write, where it cannot have an `await`. */
  readonly isNested?: true;
}

/** Errors of one step of a job that nobody handles, by their promise. A step may outlast its attempt, and so they do. */
type StepErrors = Map<Promise<unknown>, unknown>;

interface Running {
  readonly call: string;
  trace: CallTrace | null;
  readonly nestedAt?: string | null | undefined;
  /** Whether the application named the request, so that the call cannot be one of a task that goes on for ever. */
  readonly isOwn: boolean;
  /** Of the step that has made the call. */
  readonly step: StepErrors | undefined;
}

export interface CallOptions {
  readonly trace?: CallTrace | null;
  /** The place of a call inside a write. It has no `trace`, because no `await` is missing. */
  readonly nestedAt?: string | null;
  readonly isOwn?: boolean;
  /** Hears if nobody handles the failure, but does not wait for the call. */
  readonly caller?: PoolCalls | null;
}

export interface PoolCallsOptions {
  /** Hears of each failure that nobody handles. */
  readonly tell: (slip: Slip) => void;
  /** Returns whether nobody waits for the calls any more. */
  readonly isOver: () => boolean;
  /** For calls that have no response: hears of each that has succeeded without anybody who uses its result. */
  readonly onUnused?: (slip: Slip) => void;
  /** Called before the first call. */
  readonly onFirst?: () => void;
  /** Returns whether a proxy may send the request again after it has written. */
  readonly mayRepeat?: () => boolean;
  /** Returns method and path of the request. */
  readonly request?: () => string;
  /** Returns a hash of the request with its body; `null`: it is unknown. */
  readonly content?: () => string | null;
  /** Returns file and line of its route. */
  readonly route?: () => string | null;
}

/** Stands for the call if the application itself has thrown. */
export const OWN_CODE = "an async function";
export const OWN_CALLBACK = "a callback";

/** So many calls are remembered whose results nobody has used yet. */
const MAX_UNUSED = 100;
/** A loop of the application may call the pool until its job has ended. */
const MAX_ROUNDS = 100;
/** A write waits for so many of the oldest reads. */
const MAX_CHECKS = 16;

const storage = new AsyncLocalStorage<PoolCalls>();
/** Listeners of a request run in the context of its connection. Their failures belong to the request, and their calls do not. */
const listening = new AsyncLocalStorage<PoolCalls>();
const steps = new AsyncLocalStorage<StepErrors>();

export class PoolCalls {
  /** Called when a call has failed, nobody handles that at present, and somebody still waits for the calls. */
  onUnhandled: () => void = () => undefined;
  /** Whether the code is that of a user. A failure that Hotspare's own code does not handle must end the process. */
  forgives = true;
  /** Whether a write has succeeded. */
  hasWritten = false;
  /** Why the last call has failed, also if the application has caught that; `null`: none has. */
  lastFailure: Slip["failure"] = null;
  readonly #options: PoolCallsOptions;
  readonly #running = new Set<Running>();
  /** The reads among them. */
  readonly #reads = new Set<Running>();
  /** Traced calls whose results nobody has used. */
  readonly #unused = new Set<Running>();
  /** Failures that nobody handles, by their promise. */
  readonly #slips = new Map<Promise<unknown>, Slip>();
  /** Failures of this moment: Node.js says in the next one whether somebody handles them. */
  #fresh = 0;
  #hasBegun = false;
  #end: PromiseWithResolvers<void> | null = null;
  /** Simultaneous writes wait for the same turn, so that a deposed host refuses them together. */
  #turn: Promise<void> | null = null;

  constructor(options: PoolCallsOptions) {
    this.#options = options;
  }

  /** The calls of the request or job to which the present code belongs; `null`: none. */
  static get present(): PoolCalls | null {
    return storage.getStore() ?? null;
  }

  /** A helper without `await` may throw an error of its own, before or after its write. */
  static readonly #presentOwner = (call = OWN_CODE): FailureOwner | undefined => {
    const calls = storage.getStore() ?? listening.getStore();
    if (calls?.forgives !== true) return undefined;
    return calls.#ownerOf({ call, trace: null, isOwn: false, step: steps.getStore() }, null);
  };

  /** From now on a slip in a callback counts like one in an `async` function that nobody awaits. */
  static forgiveCallbacks(): void {
    forgiveCallbackSlips(() => {
      const owner = PoolCalls.#presentOwner(OWN_CALLBACK);
      // An owner tells its failures apart by their promises.
      const key = Promise.resolve();
      const isRequest = ((storage.getStore() ?? listening.getStore())?.request ?? null) !== null;
      return owner === undefined ? null : { isRequest, hear: (error) => owner.unhandled(key, error) };
    });
  }

  /** From now on a slip in a listener of `emitter` fails the request of these calls. */
  forgiveListeners(emitter: EventEmitter): void {
    const listener = { call: OWN_CALLBACK, trace: null, isOwn: false, step: undefined };
    catchListenerSlips(emitter, {
      around: this.ownFailuresOf,
      hear: (thrown) => this.#ownerOf(listener, null).unhandled(Promise.resolve(), thrown),
    });
  }

  /** Failures of the code that `run` starts belong to these calls, and its calls of the pool do not. */
  readonly ownFailuresOf = <Result>(run: () => Result): Result => listening.run(this, run);

  /** Code that `run` starts belongs to no request or job, even if one has caused it. */
  static apart<Result>(run: () => Result): Result {
    return listening.exit(() => storage.exit(run));
  }

  /** Method and path; `null`: the calls are not those of a request. */
  get request(): string | null {
    return this.#options.request?.() ?? null;
  }

  get content(): string | null {
    return this.#options.content?.() ?? null;
  }

  /** File and line of the route; `null`: unknown, or the calls are not those of a request. */
  get route(): string | null {
    return this.#options.route?.() ?? null;
  }

  /** Whether the present code may run a second time for the same request. */
  get mayRepeat(): boolean {
    return this.#options.mayRepeat?.() === true && !this.#options.isOver();
  }

  /** Code that `run` starts belongs to these calls, also later. */
  enter<Result>(run: () => Result): Result {
    forgiveOwnErrors(PoolCalls.#presentOwner);
    return storage.run(this, run);
  }

  /** Whether no call runs, and none has failed without anybody who handles it. */
  get isQuiet(): boolean {
    return this.haveEnded && this.#fresh === 0;
  }

  /** The same, but a call may have failed in this moment. */
  get haveEnded(): boolean {
    return this.#running.size === 0 && this.#slips.size === 0;
  }

  /** The first failure that nobody handles at present; `null`: none. */
  get firstSlip(): Slip | null {
    return this.#slips.values().next().value ?? null;
  }

  /** The calls that still run. After a failure awaited ones do not count, because `Promise.all` has left them behind. */
  get open(): readonly Slip[] {
    const calls = [...this.#running].filter((call) => this.lastFailure === null || this.#unused.has(call));
    return calls.map((call) => ({ ...slipOf(call), isAwaited: !this.#unused.has(call) }));
  }

  /** The calls that have ended, but whose results nobody has used. */
  get unused(): readonly Slip[] {
    return this.#unused.size === 0 ? [] : [...this.#unused].filter((call) => !this.#running.has(call)).map(slipOf);
  }

  /** The same, with those that still run. */
  get unawaited(): readonly Slip[] {
    return [...this.#unused].map(slipOf);
  }

  track<Value>(
    call: string,
    run: () => Promise<Value>,
    { trace = null, nestedAt, isOwn = false, caller = null }: CallOptions = {},
  ): Promise<Value> {
    if (!this.#hasBegun) this.#options.onFirst?.();
    this.#hasBegun = true;
    const running: Running = { call, trace, nestedAt, isOwn, step: steps.getStore() };
    const checked = this.#slips.size === 0 ? run : (): Promise<Value> => this.#unlessSlipped(running, run);
    const result = this.#run(running, checked, () => promise, caller ?? this);
    const promise: Promise<Value> = this.#isWatched(running) ? this.#watched(running, result) : result;
    return promise;
  }

  /**
   * Resolves when the calls have ended, and those that the application made because of them. Returns the first that
   * failed without anybody who handles it; `null`: none.
   */
  async over(): Promise<Slip | null> {
    for (let left = [...this.#running]; ;) {
      while (left.some((call) => this.#running.has(call))) await this.#nextEnd();
      // The application goes on after its calls, and Node.js says which failures nobody handles.
      await nextTurn();
      left = [...this.#running].filter(({ isOwn }) => isOwn);
      if (left.length === 0) break;
    }
    return this.takeSlip();
  }

  /** Like `over`, but only for reads and writes: a job may call `complete` inside a step. */
  statementsOver(): Promise<void> {
    return this.#ended(isStatement);
  }

  /**
   * Runs the work of a step, and waits for its calls: the next attempt skips a step that has succeeded, so nobody would
   * repeat them. @throws the first failure of this step that nobody handles
   */
  async wholeStep<Result>(work: () => Result | Promise<Result>): Promise<Result> {
    const step: StepErrors = new Map();
    const result = await steps.run(step, work);
    // Node.js says in the next turn whether a helper has failed.
    await nextTurn();
    // An inner step that was awaited and still runs has lost a race, and may hang.
    await this.#ended((call) => call.step === step && (isStatement(call) || this.#unused.has(call)));
    if (step.size > 0) throw step.values().next().value;
    return result;
  }

  async #ended(counts: (call: Running) => boolean): Promise<void> {
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const left = [...this.#running].filter(counts);
      if (left.length === 0 && this.#fresh === 0) return;
      while (left.some((call) => this.#running.has(call))) await this.#nextEnd();
      await nextTurn();
    }
  }

  /**
   * Lets a check without `await` end before a write begins, if the check waits for nothing but a read. Callers go on in the
   * order in which they came. Returns whether there was such a read. @throws the first failure that nobody handles
   */
  async checksOver(): Promise<boolean> {
    const reads = [...this.#reads].slice(0, MAX_CHECKS);
    while (reads.some((read) => this.#running.has(read))) await this.#nextEnd();
    await (this.#turn ??= nextTurn().then(() => void (this.#turn = null)));
    const failure = this.firstSlip?.failure;
    if (failure) throw failure.error;
    return reads.some((read) => !this.#unused.has(read));
  }

  /** Tells of the failures that nobody handles, forgets them, and returns the first; `null`: none. */
  takeSlip(): Slip | null {
    const slips = [...this.#slips.values()];
    this.#slips.clear();
    for (const slip of slips) this.#options.tell(slip);
    return slips[0] ?? null;
  }

  /** With `await` the code would not have come so far: the failure may be a check of the client's rights. */
  async #unlessSlipped<Value>(running: Running, run: () => Promise<Value>): Promise<Value> {
    // The application may just have caught it, which Node.js says later.
    await nextTurn();
    // A job may begin a step early, and await it after others.
    const stops = ({ call }: Slip): boolean =>
      running.call === "pool.write" || (running.call === "step" && call !== "step");
    const failure = [...this.#slips.values()].find(stops)?.failure;
    if (!failure) return await run();
    // A call that is only refused must not get the blame.
    running.trace = null;
    throw failure.error;
  }

  /** Nobody asks for a call without a place, or after the answer. */
  #isWatched({ trace }: Running): boolean {
    const isAsked = this.#options.onUnused !== undefined || !this.#options.isOver();
    return trace !== null && this.#unused.size < MAX_UNUSED && isAsked;
  }

  #watched<Value>(running: Running, result: Promise<Value>): Promise<Value> {
    this.#unused.add(running);
    const { onUnused } = this.#options;
    const tell = async (): Promise<void> => {
      const hasSucceeded = await result.then(
        () => nextTurn(true),
        () => false,
      );
      if (this.#unused.delete(running) && hasSucceeded) onUnused?.(slipOf(running));
    };
    if (onUnused !== undefined) void tell();
    return WatchedPromise.of(result, () => void this.#unused.delete(running));
  }

  async #run<Value>(
    running: Running,
    run: () => Promise<Value>,
    promise: () => Promise<Value>,
    caller: PoolCalls,
  ): Promise<Value> {
    this.#running.add(running);
    if (running.call === "pool.read") this.#reads.add(running);
    try {
      const value = await run();
      this.hasWritten ||= running.call === "pool.write";
      return value;
    } catch (error) {
      this.lastFailure = { error };
      noteCaller(error, running.trace);
      noteFailure(promise(), error, caller.#ownerOf(running, promise()));
      this.#fresh += 1;
      void nextTurn().then(() => (this.#fresh -= 1));
      throw error;
    } finally {
      this.#running.delete(running);
      this.#reads.delete(running);
      this.#end?.resolve();
      this.#end = null;
    }
  }

  #ownerOf({ call, trace, nestedAt, step }: Running, own: Promise<unknown> | null): FailureOwner {
    return {
      unhandled: (promise, error) => {
        const place = nestedAt ?? placeOfCall(trace, error);
        const nested = nestedAt !== undefined && { isNested: true as const };
        const slip: Slip = { call, place, failure: { error }, isAwaited: promise !== own, ...nested };
        step?.set(promise, error);
        if (this.#options.isOver()) return this.#options.tell(slip);
        this.#slips.set(promise, slip);
        if (this.#slips.size === 1) this.onUnhandled();
      },
      handled: (promise) => {
        step?.delete(promise);
        this.#slips.delete(promise);
      },
    };
  }

  #nextEnd(): Promise<void> {
    return (this.#end ??= Promise.withResolvers()).promise;
  }
}

const isStatement = ({ call }: Running): boolean => call.startsWith("pool.");

const slipOf = ({ call, trace }: Running): Slip => ({ call, place: placeOfCall(trace, null), failure: null });

/** A promise that tells when its result is used for the first time: by `await`, `then`, `Promise.all` and the like. */
class WatchedPromise<Value> extends Promise<Value> {
  #onUse: (() => void) | null = null;

  /** What `then` returns is an ordinary promise. */
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  static of<Value>(promise: Promise<Value>, onUse: () => void): WatchedPromise<Value> {
    const watched = new WatchedPromise<Value>((resolve, reject) => void promise.then(resolve, reject));
    watched.#onUse = onUse;
    return watched;
  }

  /** `await` also calls it, because this is no plain promise. */
  // oxlint-disable-next-line unicorn/no-thenable -- it is one
  override then<Kept = Value, Caught = never>(
    kept?: ((value: Value) => Kept | PromiseLike<Kept>) | null,
    caught?: ((reason: unknown) => Caught | PromiseLike<Caught>) | null,
  ): Promise<Kept | Caught> {
    this.#onUse?.();
    this.#onUse = null;
    return super.then(kept, caught);
  }
}
