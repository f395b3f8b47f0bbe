/**
 * The promises that arise while the function of a write or read runs, as by `items.forEach(async …)`. They hide its errors,
 * and do its work after its end. Watching makes promises slower, so a read begins it only when there is a reason.
 */
import { inspect } from "node:util";
import { promiseHooks } from "node:v8";
import { HotspareError } from "../../../shared/errors.ts";

const UNFINISHED =
  "The function passed to write or read started a promise that has failed or not ended, as with forEach(async …), then or reply.send. " +
  "Use a `for` loop without async, await everything else before the call, and answer after it";
const THROWN =
  "An async function has thrown inside the function passed to write, so the write is undone. " +
  "Remove `async` from it, or await it outside of the write";
/** Node.js tells the state of a promise at once only in this text. */
const STATE = /^[^{]*\{\s*<(pending|rejected)>/;

export class InnerPromises {
  readonly #promises = new Set<Promise<unknown>>();
  readonly #stop: () => void;
  /** Made with the first promise, so that its stack has that line. */
  #unfinished: HotspareError | null = null;
  /** The error of the last statement, until a promise settles. */
  #thrown: { readonly error: unknown } | null = null;
  /** Promises that settled directly after a statement had failed. */
  readonly #suspects = new Map<Promise<unknown>, unknown>();
  readonly #settled = new Set<Promise<unknown>>();
  /** Whether somebody awaits or catches a promise. The failure of another one may reach that later. */
  #isFollowed = false;

  /** @param isStrict whether every promise must have succeeded at the end, also one that is open or caught. */
  constructor(isStrict: boolean) {
    const init = (promise: Promise<unknown>): void => {
      this.#unfinished ??= new HotspareError("HS_WRITE_ASYNC", {}, { message: UNFINISHED });
      this.#promises.add(promise);
    };
    const settled = (promise: Promise<unknown>): void => {
      if (this.#thrown !== null) this.#suspects.set(promise, this.#thrown.error);
      this.#thrown = null;
      this.#settled.add(promise);
    };
    const added = (promise: Promise<unknown>, parent?: Promise<unknown>): void => {
      this.#promises.add(promise);
      this.#isFollowed ||= parent !== undefined;
    };
    this.#stop = promiseHooks.createHook({ init: isStrict ? init : added, settled }) as () => void;
  }

  /** A statement throws this error now. */
  failed(error: unknown): void {
    this.#thrown = { error };
  }

  /**
   * Ends the watch, and returns the error with which the function must fail; `null`: none.
   * @param onRejected hears of the promises that fail then, which would otherwise end the process.
   */
  end(onRejected: (error: unknown) => void): { readonly error: unknown } | null {
    this.#stop();
    const failure = this.#failure();
    if (failure !== null)
      for (const promise of [...this.#suspects.keys(), ...this.#promises]) promise.catch(onRejected);
    return failure;
  }

  get #hasThrown(): boolean {
    return (
      !this.#isFollowed && [...this.#settled].some((one) => this.#promises.has(one) && stateOf(one) === "rejected")
    );
  }

  #failure(): { readonly error: unknown } | null {
    for (const [promise, error] of this.#suspects) if (stateOf(promise) === "rejected") return { error };
    if (this.#unfinished === null)
      return this.#hasThrown ? { error: new HotspareError("HS_WRITE_ASYNC", {}, { message: THROWN }) } : null;
    return [...this.#promises].some((promise) => stateOf(promise) !== undefined) ? { error: this.#unfinished } : null;
  }
}

/** `undefined`: it is fulfilled. */
export const stateOf = (promise: Promise<unknown>): string | undefined =>
  STATE.exec(inspect(promise, { depth: 0, customInspect: false, colors: false }))?.[1];
