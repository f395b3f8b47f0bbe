/**
 * Finds failures of the pool that nobody handles, because an application forgot an `await`. Node.js would end the process
 * for each, and so the primary. The same goes for what the application throws in a request or job.
 * Every other unhandled error keeps the meaning that Node.js gives it.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { isHotspareError } from "../../../shared/errors.ts";
import { isOfApplication } from "../../../shared/runtime/application-place.ts";

/** The request or job to which a failed call belongs. */
export interface FailureOwner {
  /** Nobody handles the failure at present. */
  readonly unhandled: (promise: Promise<unknown>, error: unknown) => void;
  /** Somebody handles it after all. */
  readonly handled: (promise: Promise<unknown>) => void;
}

interface KnownFailures {
  readonly promises: WeakMap<Promise<unknown>, FailureOwner>;
  /** `null`: several calls have failed with this error. */
  readonly errors: WeakMap<object, FailureOwner | null>;
  /** Returns the owner of the code that runs at present. */
  present?: () => FailureOwner | undefined;
}

/** An application may bring its own copy of this module. Two listeners would each leave an error to the other. */
const KEY = Symbol.for("hotspare.unhandled-failures");
const place = globalThis as unknown as Record<symbol, KnownFailures | undefined>;
/** How many causes of an error are looked at. */
const MAX_CAUSES = 8;

/** Remembers that the call with this promise has failed. A function that awaited it may fail with the same error. */
export function noteFailure(promise: Promise<unknown>, error: unknown, owner: FailureOwner): void {
  // After a broken invariant the process must end.
  if (isHotspareError(error) && error.code === "HS_INTERNAL") return;
  (place[KEY] ??= watchProcess()).promises.set(promise, owner);
  noteError(error, owner);
}

/** Remembers an error of the pool that may reject a promise of the application. */
export function noteError(error: unknown, owner: FailureOwner): void {
  const { errors } = (place[KEY] ??= watchProcess());
  if (!isObject(error)) return;
  const known = errors.get(error);
  errors.set(error, known === undefined || known === owner ? owner : null);
}

/** Node.js reports an unhandled failure in the context in which it has happened, so `present` finds its request. */
export function forgiveOwnErrors(present: () => FailureOwner | undefined): void {
  (place[KEY] ??= watchProcess()).present = present;
}

/** Code of Hotspare may run in that context, too, and its faults must end the process. */
const ownerOfOwn = (error: unknown): FailureOwner | undefined =>
  isOfApplication(error) ? place[KEY]?.present?.() : undefined;

function watchProcess(): KnownFailures {
  const promises = new WeakMap<Promise<unknown>, FailureOwner>();
  const errors = new WeakMap<object, FailureOwner | null>();
  const reported = new WeakMap<Promise<unknown>, FailureOwner>();
  const listener = (error: unknown, promise: Promise<unknown>): void => {
    const known = promises.get(promise) ?? ownerOf(error, errors);
    const owner = known === undefined ? ownerOfOwn(error) : known;
    if (owner === undefined) return void asUsual(error, listener);
    if (owner === null) return;
    reported.set(promise, owner);
    owner.unhandled(promise, error);
  };
  process.on("unhandledRejection", listener);
  process.on("rejectionHandled", (promise) => reported.get(promise)?.handled(promise));
  return { promises, errors };
}

/** An application may throw an error of its own because of the failure. */
function ownerOf(error: unknown, errors: KnownFailures["errors"]): FailureOwner | null | undefined {
  let one = error;
  for (let count = 0; count < MAX_CAUSES && isObject(one); count += 1) {
    const owner = errors.get(one);
    if (owner !== undefined) return owner;
    one = one instanceof Error ? one.cause : undefined;
  }
  return undefined;
}

/** Fails once more without this listener, so that Node.js does what it does if nobody listens. */
async function asUsual(error: unknown, listener: NodeJS.UnhandledRejectionListener): Promise<void> {
  if (process.listenerCount("unhandledRejection") > 1) return;
  process.off("unhandledRejection", listener);
  void failAgain(error);
  await nextTurn();
  process.on("unhandledRejection", listener);
}

async function failAgain(error: unknown): Promise<never> {
  throw error;
}

const isObject = (value: unknown): value is object =>
  (typeof value === "object" && value !== null) || typeof value === "function";
