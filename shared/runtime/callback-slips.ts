/**
 * Keeps a host alive after a typo in the callback of a timer or of `node:fs` and the like, which would end one host after the other. An error that an
 * application throws on purpose in a timer, or outside a request, still ends the process, because programs rely on that.
 */
import { isOfOwnCallback } from "./application-place.ts";

interface SlipHearer {
  readonly isRequest: boolean;
  readonly hear: (error: Error) => void;
}

const SLIPS = [TypeError, ReferenceError, RangeError, SyntaxError];
/** A client may cause these with a name. Another host would do no better. */
const OF_PATH = /^(?:ENOENT|ENOTDIR|EISDIR|EEXIST|ENOTEMPTY|ENAMETOOLONG)$/;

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

function isSlip(error: NodeJS.ErrnoException, { isRequest }: SlipHearer): boolean {
  const { stack = "", code = "", syscall = "" } = error;
  if (isOfOwnCallback(error))
    return (
      SLIPS.some((kind) => error instanceof kind) ||
      code === "ERR_HTTP_HEADERS_SENT" ||
      (isRequest && !stack.includes("node:internal/timers"))
    );
  // The error of `if (error) throw error`, or of a stream without a listener, has no frames. That of a missing program has only those of Node.js.
  return isRequest && OF_PATH.test(code) && (!stack.includes("\n    at ") || syscall.startsWith("spawn "));
}
