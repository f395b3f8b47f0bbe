/**
 * Keeps a host alive after a typo in the callback of a timer or of `node:fs` and the like, which would end one host after the other. An error that an
 * application throws on purpose still ends the process, because programs use a timer for just that.
 */
import { isOfOwnCallback } from "./application-place.ts";

/** Returns who hears of a slip in the code that runs at present; `null`: nobody, so the process ends. */
type SlipHearer = () => ((error: Error) => void) | null;

const SLIPS = [TypeError, ReferenceError, RangeError, SyntaxError];

let isForgiving = false;
let forgiven: Error | null = null;
/** The hearer may throw an error again to end the process. */
const heard = new WeakSet<Error>();

/** A listener of `uncaughtException` that ends the process must ask this first. */
export const isForgiven = (error: unknown): boolean => forgiven !== null && error === forgiven;

export function forgiveCallbackSlips(present: SlipHearer): void {
  if (isForgiving) return;
  isForgiving = true;
  process.on("uncaughtExceptionMonitor", (error, origin) => {
    const isSlip = origin === "uncaughtException" && SLIPS.some((kind) => error instanceof kind);
    const hear = isSlip && !heard.has(error) && isOfOwnCallback(error) ? present() : null;
    forgiven = hear === null ? null : error;
    if (hear === null) return;
    heard.add(error);
    // Node.js goes on only if somebody listens. Listeners of the application still get the error.
    process.once("uncaughtException", () => process.nextTick(hear, error));
  });
}
