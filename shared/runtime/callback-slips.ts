/**
 * Keeps a host alive after a typo or a wrong path in a callback, and after other errors in the callbacks of a request, which would end one host after the other. An error that an
 * application throws on purpose in a timer, or outside a request, still ends the process, because programs rely on that.
 */
import type { EventEmitter } from "node:events";
import {
  isForbiddenPath,
  isHandedOver,
  isMadeInHandler,
  isMadeOnPurpose,
  isOfApplication,
  isOfNodeAlone,
  isOfOthersAlone,
  isOfOwnCallback,
  isOfOwnTick,
  isOfOwnTimer,
  isRefusedInOwnCallback,
  isUnheardEvent,
  keepLongStacks,
  placeInApplication,
  systemCodeOf,
} from "./application-place.ts";

interface SlipHearer {
  readonly isRequest: boolean;
  readonly hear: (error: Error) => void;
}

interface ListenerGuard {
  /** Runs the listeners in a context by which the failure of an `async` one is known later. */
  readonly around: (emit: () => boolean) => boolean;
  readonly hear: (error: Error) => void;
}

const SLIPS = [TypeError, ReferenceError, RangeError, SyntaxError, URIError];
/** Node.js and Fastify refuse a wrong call with these. */
const OF_WRONG_CALL = /^(?:ERR_HTTP_HEADERS_SENT$|FST_ERR_)/;
/** A client may cause these with a name. Another host would do no better. */
const OF_PATH = /^(?:ENOENT|ENOTDIR|EISDIR|EEXIST|ENOTEMPTY|ENAMETOOLONG)$/;

/** Nor would it reach a server that is down. Hotspare listens to the errors of all its own connections. */
const OF_CONNECTING = /^(?:connect|getaddrinfo)$/;
const OF_BROKEN_CONNECTION = /^(?:ECONNRESET|EPIPE|EPROTO|ETIMEDOUT)$/;

let isForgiving = false;
let forgiven: Error | null = null;
/** The hearer may throw an error again to end the process. */
const heard = new WeakSet<Error>();

/** A listener of `uncaughtException` that ends the process must ask this first. */
export const isForgiven = (error: unknown): boolean => forgiven !== null && error === forgiven;

/** @param present returns who hears of a slip in the code that runs at present; `null`: nobody, so the process ends. */
export function forgiveCallbackSlips(present: () => SlipHearer | null): void {
  if (isForgiving) return;
  isForgiving = true;
  keepLongStacks();
  process.on("uncaughtExceptionMonitor", (error, origin) => {
    const hearer = origin === "uncaughtException" && error instanceof Error && !heard.has(error) ? present() : null;
    const hear = hearer !== null && isSlip(error, hearer) ? hearer.hear : null;
    forgiven = hear === null ? null : error;
    if (hear === null) return;
    heard.add(error);
    // Node.js goes on only if somebody listens. Listeners of the application still get the error.
    process.once("uncaughtException", () => process.nextTick(hear, error));
  });
}

/** Hands `hear` the failures of the application's listeners of a request or response. The host's own listeners are older, and have run. */
export function catchListenerSlips(emitter: EventEmitter, { around, hear }: ListenerGuard): void {
  const emit = emitter.emit.bind(emitter);
  emitter.emit = (event: string | symbol, ...values: readonly unknown[]): boolean => {
    try {
      return around(() => emit(event, ...values));
    } catch (error) {
      if (event === "error" || !(error instanceof Error)) throw error;
      if (placeInApplication(error) === null && !isUnheardEvent(error) && !isOfNodeAlone(error)) throw error;
      hear(error);
      return true;
    }
  };
}

export const isTypoOfApplication = (error: unknown): error is Error =>
  error instanceof Error && isTypo(error) && placeInApplication(error) !== null;

const isTypo = (error: NodeJS.ErrnoException): boolean =>
  SLIPS.some((kind) => error instanceof kind) || OF_WRONG_CALL.test(String(error.code));

function isSlip(error: NodeJS.ErrnoException, { isRequest }: SlipHearer): boolean {
  if (isRefusedInOwnCallback(error)) return true;
  // The stack shows that the error has cut no function of Hotspare short.
  const isApart = isOfOwnCallback(error) || isOfOwnTick(error) || isOfOthersAlone(error);
  const isOfCode = isTypo(error) || (error.syscall !== undefined && OF_PATH.test(systemCodeOf(error)));
  if (isApart && isOfCode && placeInApplication(error) !== null) return true;
  return isRequest && failsOnlyRequest(error, isApart);
}

function failsOnlyRequest(error: NodeJS.ErrnoException, isApart: boolean): boolean {
  const { stack = "", syscall = "" } = error;
  const code = systemCodeOf(error);
  const isOnPurpose = isOfOwnTimer(error) && isMadeOnPurpose(error);
  if (isHandedOver(error) || isUnheardEvent(error) || isMadeInHandler(error)) return true;
  const isOfPath = OF_PATH.test(code) || isForbiddenPath(error);
  if (isApart) return isOfPath || (!isOnPurpose && isOfApplication(error));
  if (OF_CONNECTING.test(syscall) || OF_BROKEN_CONNECTION.test(code)) return true;
  // Another host would fail at the same command or upload. Hotspare throws no such error in a callback.
  if (isOfNodeAlone(error)) return true;
  // The error of `if (error) throw error`, or of a stream without a listener, has no frames. That of a missing program has only those of Node.js.
  return isOfPath && (!stack.includes("\n    at ") || syscall.startsWith("spawn "));
}
