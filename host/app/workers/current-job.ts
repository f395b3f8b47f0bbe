/**
 * Knows which job the code belongs to that runs at present, so that the reason can be named when it ends the process of
 * its worker, or keeps it busy.
 */
import { AsyncLocalStorage } from "node:async_hooks";

export interface CurrentJob {
  readonly id: string;
  readonly name: string;
  readonly token: number;
  /** File and line at which the application declares its jobs. */
  readonly declaredAt?: string | null | undefined;
}

/** An application may bring its own copy of this module, and another thread has no other way to it. */
const KEY = "hotspare.current-job";
const place = globalThis as unknown as Record<symbol, (() => CurrentJob | undefined) | undefined>;
const storage = new AsyncLocalStorage<CurrentJob>();
const RUNNING = Symbol.for("hotspare.running-jobs");
const shared = globalThis as unknown as Record<symbol, Set<CurrentJob> | undefined>;

export async function runAsJob(
  { id, name, token, declaredAt }: CurrentJob,
  run: () => Promise<unknown>,
): Promise<void> {
  place[Symbol.for(KEY)] = () => storage.getStore();
  const running = (shared[RUNNING] ??= new Set());
  const job: CurrentJob = { id, name, token, declaredAt };
  running.add(job);
  try {
    await storage.run(job, run);
  } finally {
    running.delete(job);
  }
}

/**
 * Returns the only job that runs; `null`: there is none, or several. Handlers of events belong to the code that made their
 * emitter, which may be older than the job.
 */
export function onlyJob(): CurrentJob | null {
  const [first = null, ...others] = shared[RUNNING] ?? [];
  return others.length === 0 ? first : null;
}

/** Returns `null` if the code belongs to no job. */
export const currentJob = (): CurrentJob | null => place[Symbol.for(KEY)]?.() ?? null;

export interface BusyJob {
  readonly job?: CurrentJob;
  readonly stack: string;
}

/** For `Runtime.evaluate`, which interrupts the code: its job and its stack. */
export const BUSY_JOB = `({ job: globalThis[Symbol.for("${KEY}")]?.(), stack: new Error("busy").stack })`;
