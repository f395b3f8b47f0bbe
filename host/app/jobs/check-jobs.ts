/** Checks the definitions of jobs when a worker starts, so that a mistake does not show only at two in the morning. Pure. */
import { reasonOf } from "../../../shared/errors.ts";
import type { Job, Jobs } from "./job.ts";
import { gapMsOf, timeoutMsOf } from "./job-times.ts";
import { scheduleOf } from "./job-planner.ts";
import { nextRunMs } from "../../../shared/config/settings/schedules/schedule.ts";
import { wrongJob } from "./wrong-job.ts";

const FIELDS: ReadonlySet<string> = new Set([
  "run",
  "retries",
  "timeout",
  "concurrency",
  "rate",
  "every",
  "zone",
  "missed",
] satisfies (keyof Job)[]);

/** @throws {HotspareError} HS_JOB_INVALID */
export function checkJobs(jobs: Jobs): void {
  if (!isObject(jobs)) throw wrongJob("(none)", "runJobs got no object with the jobs by their names");
  for (const [name, job] of Object.entries(jobs)) {
    try {
      checkJob(job);
    } catch (error) {
      throw wrongJob(name === "" ? "(empty)" : name, reasonOf(error));
    }
  }
}

const isObject = (found: unknown): boolean => typeof found === "object" && found !== null && !Array.isArray(found);

function checkJob(job: Job): void {
  if (!isObject(job)) throw new Error("it has no function run");
  const unknown = Object.keys(job).find((field) => !FIELDS.has(field));
  if (unknown !== undefined) throw new Error(`found ${unknown}, accepted are ${[...FIELDS].join(", ")}`);
  if (typeof job.run !== "function") throw new Error("it has no function run");
  checkNumber("retries", job.retries, 0);
  checkNumber("concurrency", job.concurrency, 1);
  timeoutMsOf(job);
  gapMsOf(job);
  if (job.missed !== undefined && !["run", "skip"].includes(job.missed))
    throw new Error(`missed: found ${job.missed}, expected run or skip`);
  const lost = (["zone", "missed"] as const).find((field) => job[field] !== undefined && job.every === undefined);
  if (lost !== undefined) throw new Error(`${lost}: it belongs to a schedule, but every is missing`);
  const schedule = scheduleOf(job);
  if (schedule !== null && nextRunMs(schedule, 0) === null) throw new Error(`every: ${schedule.every} never comes`);
}

function checkNumber(field: string, found: number | string | undefined, least: number): void {
  if (found === undefined || (Number.isSafeInteger(found) && Number(found) >= least)) return;
  const shown = typeof found === "string" ? `the text "${found}"` : found;
  throw new Error(`${field}: found ${shown}, expected a whole number from ${least} on`);
}
