/** Lets the host say what makes one of its own writes without a request. The public `pool.write` has no argument for that. */
import type { WriteOrigin } from "../store/store.ts";

const UNKNOWN: WriteOrigin = { request: null };
const origins = new WeakMap<object, WriteOrigin>();

/** Returns `run`, the function of the write. */
export function withOrigin<Run extends object>(origin: WriteOrigin, run: Run): Run {
  origins.set(run, origin);
  return run;
}

export const originOf = (run: object): WriteOrigin => origins.get(run) ?? UNKNOWN;
