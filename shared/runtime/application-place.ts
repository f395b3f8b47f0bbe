/** Where an application has made a mistake: told by the stack, so that it does not read like a fault of Hotspare. */
import { dirname, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { getSystemErrorMap } from "node:util";

/** The checkout, or the folder of the bundle. */
const ROOT = resolve(dirname(fileURLToPath(import.meta.url)), "../..");
/** An application may import another copy of Hotspare than its host runs. A linked one lies in no `node_modules`. */
const COPIES = Symbol.for("hotspare.roots");
const roots = ((globalThis as { [COPIES]?: Set<string> })[COPIES] ??= new Set()).add(ROOT);
const OWN = /^\/(?:host|proxy|shared|deploy|chunks)\//;
/** A path may have any character. Code from `eval` has no file. */
const FRAME = /^\s+at (?!.*<anonymous>:\d)(?:async )?(?:(?!file:|\/).*? \()?((?:file:\/\/)?\/.+?(?::\d+){1,2})\)?$/;
/** Frames that a stack needs so that the application's are among them: those of the store alone are nine. */
const FRAMES = 40;

/** The code that has called a function. Its text is made only if somebody asks for it. */
export interface CallTrace {
  readonly stack?: string;
}

/** File and line of the application where its own code is the first in the stack; `null`: Hotspare's is. */
export function placeInApplication(error: unknown): string | null {
  for (const place of placesOf(error)) {
    if (isOwn(place)) return null;
    // A library belongs to the program that calls it.
    if (!isLibrary(place)) return place;
  }
  return null;
}

/** For an error of a listener of `exit`. `null` also if Hotspare has ended the thread, during a call of the application. */
export function callerOfExit(error: unknown): string | null {
  const stack = stackOf(error);
  return placeInApplication({ stack: stack.slice(stack.lastIndexOf("(node:internal/process/per_thread:") + 1) });
}

/**
 * Takes the frames of `call` out of its errors: the first frame decides whether a crash is blamed on Hotspare. Each function
 * that takes the place of one of Fastify or Node.js needs this.
 */
export function unseen<Rest extends readonly unknown[], Result>(call: (...rest: Rest) => Result): typeof call {
  return function outermost(...rest) {
    try {
      return call(...rest);
    } catch (error) {
      if (error instanceof Error && placeInApplication(error) === null) Error.captureStackTrace(error, outermost);
      throw error;
    }
  };
}

/** Returns whether the application has made the error itself or with `assert`, and not by a call that failed. */
export function isMadeOnPurpose(error: NodeJS.ErrnoException): boolean {
  const first = /^\s+at .*$/m.exec(stackOf(error))?.[0];
  return placeInApplication(error.code === "ERR_ASSERTION" ? error : { stack: first }) !== null;
}

/** Returns whether a timer has called the application itself. Many libraries call back from a timer that their caller never sees. */
export const isOfOwnTimer = (error: Error): boolean =>
  stackOf(error).includes("node:internal/timers") && !isLibrary(placesOf(error).at(-1) ?? "");

/** A library may give an error of the system a code of its own. The number stays. */
export const systemCodeOf = ({ code, errno = 0, syscall }: NodeJS.ErrnoException): string =>
  (syscall === undefined ? undefined : getSystemErrorMap().get(errno)?.[0]) ?? String(code);

/** Names the package whose code has thrown, such as a plugin; `null`: none has. */
export function libraryOf(error: unknown): string | null {
  const [place = ""] = placesOf(error);
  const [, name] = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(place) ?? [];
  return name === undefined || isOwn(place) ? null : name;
}

/** Such an error may be Hotspare's, and then another host should serve. */
const OF_HOST = /^(?:HS_|EIO$|ENOSPC$|EDQUOT$|EROFS$|ESTALE$)/;

/** Returns whether the system has refused access to a path. The units make most folders read-only, on each host alike. */
export const isForbiddenPath = (error: NodeJS.ErrnoException): boolean =>
  error.path !== undefined && /^(?:EROFS|EACCES|EPERM)$/.test(systemCodeOf(error));

const isOfHost = (error: NodeJS.ErrnoException): boolean => OF_HOST.test(String(error.code)) && !isForbiddenPath(error);

/** Only an application or its client causes these, also if the stack does not show it, as in `then(pool.files.read)`. */
const OF_INPUT = /^HS_(?:WRITE_MISUSE|JOB_INVALID|FILE_EXPIRED|BODY_|MEDIA_TYPE)/;

/** Codes with which Hotspare refuses an argument or a call. */
const OF_CALLER = /^(?:HS_(?:JOB|ID|WRITE|USAGE|REQUEST)|ERR_INVALID_ARG)/;

/** File and line where the application has called a function of Hotspare in a wrong way; `null`: the error is of another kind. */
function placeOfMisuse(error: object): string | null {
  const isMisuse =
    error instanceof TypeError ||
    error instanceof RangeError ||
    ("code" in error && OF_CALLER.test(String(error.code)));
  return isMisuse ? foreignPlace(error) : null;
}

const handedOver = new WeakSet<Error>();

/** Notes that a stream which the application has asked for ends with this error. From then on the application must handle it. */
export const noteHandedOver = (error: Error): void => void handedOver.add(error);

export const isHandedOver = (error: Error): boolean => handedOver.has(error);

/** Errors of `fetch`, of streams and of libraries name no file of the application. */
export function isOfApplication(error: unknown): boolean {
  if (!(error instanceof Error) || (placeInApplication(error) ?? placeOfMisuse(error)) !== null) return true;
  const code = String((error as NodeJS.ErrnoException).code);
  return isHandedOver(error) || OF_INPUT.test(code) || (!makersOf(error).some(isOwn) && !isOfHost(error));
}

/** Node's streams make an error in their own listener if a stream closes too early. */
const IN_STREAMS = /\(node:internal\/(?:web)?streams\//;

/** The places of the code that has made the error. Hotspare passes on the events of a response, which does not count. */
const makersOf = (error: object): readonly string[] => {
  const stack = stackOf(error);
  const listener = stack.slice(0, stack.indexOf(".emit (node:events:") + 1);
  return IN_STREAMS.test(listener) && placesOf({ stack: listener }).length === 0 ? [] : placesOf(error);
};

/** Returns whether Node.js has made the error by itself: for a command that failed, for bad content, or for a stream that closed. */
export function isOfNodeAlone(error: NodeJS.ErrnoException): boolean {
  // A failed call of the system may be a fault of this machine.
  const isOfMachine = error.syscall !== undefined || OF_HOST.test(String(error.code));
  return (
    hasWholeStack(error) && makersOf(error).length === 0 && !isOfMachine && error.code !== "ERR_INTERNAL_ASSERTION"
  );
}

/** Like `placeInApplication`, for an error that nobody caught. One of its SQL, or of its use of `db`, is the application's although Hotspare throws it. */
export function placeOfCrash(error: unknown): string | null {
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  if (code === "ERR_SQLITE_ERROR" || code === "HS_WRITE_MISUSE") return nearestPlace(error);
  const misuse = error instanceof Error && ORIGIN in error ? placeOfMisuse(error) : null;
  if (misuse !== null || code.startsWith("HS_")) return misuse;
  // Hotspare throws only objects.
  if (typeof error !== "object" || error === null) return UNTOLD;
  const [place, origin] = [placeInApplication(error), ORIGIN in error ? String(error[ORIGIN]) : null];
  if (place !== null) return `${place}${/, begun by .*/.exec(origin ?? "")?.[0] ?? ""}`;
  return makersOf(error).some(isOwn) ? null : origin;
}

/** A property, so that it reaches another thread with the error. */
const ORIGIN = "hotspareOrigin";
const UNTOLD = "a line that Node.js does not name";
const OWN_PORT =
  ". Each host runs the application, so it cannot have a port of its own. Give `app.server` to a server of WebSockets";
let isBlaming = false;

interface RequestPlace {
  /** Method and path. */
  readonly request: string | null;
  /** File and line. */
  readonly route: string | null;
}

/**
 * From now on the application is blamed for crashes whose stacks name nobody, such as those of `fetch` or of a stream.
 * @param present returns the request to which the present code belongs.
 */
export function blameApplication(present: () => RequestPlace | null): void {
  if (isBlaming) return;
  isBlaming = true;
  process.on("uncaughtExceptionMonitor", (error: unknown) => {
    const { request, route } = present() ?? {};
    const origin = [UNTOLD, route && `in the route at ${route}`, request && `begun by ${request}`]
      .filter(Boolean)
      .join(", ");
    if (typeof error === "object" && error !== null) Reflect.set(error, ORIGIN, origin);
    if (error instanceof Error && error.message.startsWith("listen EADDRINUSE")) error.message += OWN_PORT;
  });
}

/** Which call of the application has failed with an error. */
const callers = new WeakMap<object, CallTrace>();

/** Remembers which call has failed: the stack of an error that Hotspare itself throws later does not reach the application. */
export function noteCaller(error: unknown, trace: CallTrace | null): void {
  if (trace !== null && typeof error === "object" && error !== null) callers.set(error, trace);
}

/**
 * File and line of the application that is nearest to the error, also behind code of Hotspare; else those of the call
 * that failed with it; else those of its cause, as for `fetch`; `null`: unknown.
 */
export function nearestPlace(error: unknown, causes = MAX_CAUSES): string | null {
  if (typeof error !== "object" || error === null) return null;
  const ofCall = foreignPlace(callers.get(error));
  const place = isOfBatch(error) ? (ofCall ?? foreignPlace(error)) : (foreignPlace(error) ?? ofCall);
  return place ?? (causes > 0 && "cause" in error ? nearestPlace(error.cause, causes - 1) : null);
}

/** An error may be its own cause. */
const MAX_CAUSES = 3;

/** The store refuses a write after its function has ended. That stack ends at whoever began the batch. */
function isOfBatch(error: Partial<NodeJS.ErrnoException>): boolean {
  if (!String(error.code).startsWith("HS_WRITE_")) return false;
  const stack = stackOf(error);
  return foreignPlace({ stack: stack.slice(0, stack.indexOf("runInAsyncScope") + 1) }) === null;
}

const foreignPlace = (traced: unknown): string | null =>
  placesOf(traced).find((place) => !isOwn(place) && !isLibrary(place)) ?? null;

/** The line of the application that has called the function which threw, through any others; `null`: the stack shows none. */
export function outermostCaller(error: unknown): string | null {
  const places = placesOf(error);
  const isForeign = (place: string): boolean => !isOwn(place) && !isLibrary(place);
  const first = places.findIndex(isForeign);
  // Frames beyond Fastify's belong to a hook that has called `done`, or to a listener.
  const end = places.findIndex((place, at) => at > first && !isForeign(place));
  return first < 0 ? null : (places.slice(first + 1, end < 0 ? undefined : end).at(-1) ?? null);
}

/** The places at which functions of the application have ended because of the error, as far as its stack tells for sure. */
export function abortedPlaces(error: unknown): readonly string[] {
  const places = placesOf(error);
  // An error may be made long before it is thrown. Its callers of that time have gone on.
  return places.some(isOwn) ? [] : places.filter((place) => !isLibrary(place));
}

/** The last frame of a stack that begins where Node.js calls one function. An event may have further listeners, also Hotspare's. */
const CALLS_BACK = /[ (]node:(?:internal\/(?:timers|fs\/(?:read\/context|dir)|crypto\/\w+)|fs|dns):\d+:\d+\)?$/;

/** Hotspare never listens to the object behind such a callback. */
const CALLS_BACK_ALONE = /zlibBufferOn\w+ \(node:zlib:|exithandler \(node:child_process:/;

/** Returns whether a callback of the application has thrown, and the whole stack shows that no function of Hotspare was cut short. */
export const isOfOwnCallback = (error: Error): boolean =>
  abortedPlaces(error).length > 0 && [CALLS_BACK, CALLS_BACK_ALONE].some((frame) => frame.test(stackOf(error)));

/** Returns whether Hotspare has refused a wrong call, which changes nothing, and only functions of the application were cut short by that. */
export function isRefusedInOwnCallback(error: NodeJS.ErrnoException): boolean {
  const places = placesOf(error);
  const callers = places.slice(places.findLastIndex(isOwn) + 1);
  const isRefusal = OF_INPUT.test(String(error.code)) && CALLS_BACK.test(stackOf(error));
  return isRefusal && callers.length > 0 && callers.includes(foreignPlace(error) ?? "");
}

/** Returns whether the whole stack is there, and has functions of the application or its libraries but none of Hotspare. */
export function isOfOthersAlone(error: Error): boolean {
  const places = placesOf(error);
  return hasWholeStack(error) && places.length > 0 && !places.some(isOwn);
}

const hasWholeStack = (error: Error): boolean => stackOf(error).split("\n    at ").length <= FRAMES;

/** The functions of Fastify that call a handler or a hook. In a bundle only their names are left. */
const CALLS_HANDLER = /\n\s+at (?:preHandlerCallback|hookIterator)/;

/**
 * Returns whether the application or a library has made the error during a handler or hook. Fastify catches what these throw, so
 * a later callback has thrown it, as after `process.nextTick(callback, error)`.
 */
export const isMadeInHandler = (error: NodeJS.ErrnoException): boolean =>
  CALLS_HANDLER.test(stackOf(error)) && (placeInApplication(error) ?? libraryOf(error)) !== null && !isOfHost(error);

/** Returns whether the application or a library has made the error, and an `error` event had no listener. Node.js marks such errors. */
export function isUnheardEvent(error: NodeJS.ErrnoException): boolean {
  const isMarked = Object.getOwnPropertySymbols(error).some(({ description }) => description === UNHEARD_MARK);
  return isMarked && (placeInApplication(error) ?? libraryOf(error)) !== null && !isOfHost(error);
}

const UNHEARD_MARK = "kEnhanceStackBeforeInspector";

/** Hotspare reads no lines with `node:readline` in a host. A pipe brings the output of a child process. */
const OF_TICK =
  /(?:node:internal\/process\/task_queues|Pipe\.onStreamRead \(node:internal\/stream_base_commons):\d+:\d+\)?$|[ (]node:internal\/readline\/interface:/;

/** Like `isOfOwnCallback`, for a function of `process.nextTick`, from which streams call their listeners, too. */
export const isOfOwnTick = (error: Error): boolean => abortedPlaces(error).length > 0 && OF_TICK.test(stackOf(error));

/** Remembers who calls `callee`, which takes some microseconds. */
export function traceCall(callee: (...args: never[]) => unknown): CallTrace {
  const trace: CallTrace = {};
  withFrames(1, () => Error.captureStackTrace(trace, callee));
  return trace;
}

/** File and line of a traced call, or else the nearest to its failure. */
export function placeOfCall(trace: CallTrace | null, error: unknown): string | null {
  const [caller] = trace === null ? [] : placesOf(trace);
  return caller === undefined || isOwn(caller) ? nearestPlace(error) : caller;
}

/** Runs code of the application, whose errors then have a stack that reaches it. */
export const withLongStacks = <Result>(run: () => Result): Result =>
  withFrames(Math.max(FRAMES, Error.stackTraceLimit), run);

/** The same for all errors of this thread. With the ten frames of Node.js, one helper would hide who has called a listener. */
export function keepLongStacks(): void {
  Error.stackTraceLimit = Math.max(FRAMES, Error.stackTraceLimit);
}

function withFrames<Result>(count: number, run: () => Result): Result {
  const before = Error.stackTraceLimit;
  Error.stackTraceLimit = count;
  try {
    return run();
  } finally {
    Error.stackTraceLimit = before;
  }
}

/** V8 makes a stack when somebody first reads it, which throws if the message of the error cannot become a text. */
function stackOf(error: unknown): string {
  try {
    return typeof error === "object" && error !== null && "stack" in error ? String(error.stack) : "";
  } catch {
    return "";
  }
}

function placesOf(error: unknown): readonly string[] {
  return stackOf(error)
    .split("\n")
    .map((line) => FRAME.exec(line)?.[1])
    .filter((place) => place !== undefined)
    .map(withPath);
}

/** Returns whether a line of a printed stack is a frame of Hotspare or of Node.js. */
export function isInnerFrame(line: string): boolean {
  const place = FRAME.exec(line)?.[1];
  return place === undefined ? /^\s+at .*\bnode:/.test(line) : isOwn(withPath(place));
}

/** Node.js names ES modules by their URL, in which a space is `%20`. `place`: a path or URL, with line and column. */
export function withPath(place: string): string {
  const [, url, line = ""] = /^(file:.+?)((?::\d+){1,2})$/.exec(place) ?? [];
  try {
    return url === undefined ? place : `${fileURLToPath(url)}${line}`;
  } catch {
    return place;
  }
}

const isOwn = (place: string): boolean =>
  roots.values().some((root) => place.startsWith(root) && OWN.test(place.slice(root.length)));

const isLibrary = (place: string): boolean => place.includes("/node_modules/");
