/**
 * What a worker's process tells its host, so that operators see it without a search in its output. It goes through a pipe
 * of its own, because the main thread may be busy, and an application may print anything.
 */
import { writeSync } from "node:fs";
import type { DoubtfulKey } from "../calls/doubtful-keys.ts";
import type { DroppedJob } from "../calls/dropped-jobs.ts";
import type { MissedValue } from "../calls/source/missed-value.ts";
import type { CurrentJob } from "./current-job.ts";

export type WorkerNotice =
  /** The job ends the process for this reason; `null`: it keeps the process busy. */
  | ({ readonly type: "job"; readonly reason: string | null } & CurrentJob)
  | ({ readonly type: "failed" } & JobFailure)
  | ({ readonly type: "unknown" } & UnknownJob)
  | ({ readonly type: "missing" | "object" } & ValuesNotice)
  /** The process has imported the module of the worker. */
  | { readonly type: "loaded" }
  /** The function of the worker has returned without starting the jobs that its module defines. */
  | { readonly type: "idle"; readonly module: string }
  | { readonly type: "busy"; readonly place: string | null; readonly reason: string }
  | ({ readonly type: "key" } & DoubtfulKey)
  | ({ readonly type: "misread" } & MissedValue)
  | ({ readonly type: "dropped" } & DroppedJob);

/** An attempt of a job has failed. */
export interface JobFailure extends CurrentJob {
  readonly error: string;
  /** File and line of the application; `null`: unknown. */
  readonly place: string | null;
  /** The call that failed because it was not awaited, such as `pool.write`; `null`: none. */
  readonly call: string | null;
  /** The attempt had ended before, and keeps its outcome. */
  readonly isLate?: true;
}

/** Jobs of this name wait, and the worker has only others. */
export interface UnknownJob {
  readonly name: string;
  readonly known: readonly string[];
}

/** A statement of a worker or job got too few values, or the text of an object. */
interface ValuesNotice {
  /** `null`: the end of a job, which is written later, together with others. */
  readonly place: string | null;
  readonly statement: string;
  readonly reason: string;
}

/** Number of the pipe in the worker's process. */
export const NOTICES = 4;

/** Writes at once, because the process may end next. */
export function sendNotice(notice: WorkerNotice): void {
  try {
    writeSync(NOTICES, `${JSON.stringify(notice)}\n`);
  } catch {
    // The host is gone, or does not read: it only names the reason.
  }
}

/** Jobs and the process of their worker may come from two copies of Hotspare. */
const FAILURE = Symbol.for("hotspare.job-failure");
const UNKNOWN = Symbol.for("hotspare.unknown-job");
const JOBS = Symbol.for("hotspare.jobs-state");
const place = globalThis as {
  [JOBS]?: "defined" | "started";
  [FAILURE]?: (failure: JobFailure) => void;
  [UNKNOWN]?: (job: UnknownJob) => void;
};

/** Only the process of a worker listens. */
export const tellJobFailure = (failure: JobFailure): void => place[FAILURE]?.(failure);
export const tellUnknownJob = (job: UnknownJob): void => place[UNKNOWN]?.(job);

export function onJobFailure(hear: (failure: JobFailure) => void): void {
  place[FAILURE] = hear;
}

export function onUnknownJob(hear: (job: UnknownJob) => void): void {
  place[UNKNOWN] = hear;
}

export function noteJobs(state: "defined" | "started"): void {
  if (place[JOBS] !== "started") place[JOBS] = state;
}

/** Whether this process has called `runJobs`, and never what that returned. */
export const hasUnstartedJobs = (): boolean => place[JOBS] === "defined";

const JOB_WORKER = Symbol.for("hotspare.job-worker");

/** Marks what `runJobs` returns, which is a function like an application. */
export const asJobWorker = <Worker extends object>(worker: Worker): Worker =>
  Object.assign(worker, { [JOB_WORKER]: true });
export const isJobWorker = (value: object): boolean => JOB_WORKER in value;
