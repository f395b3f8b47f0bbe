/** Reads the times in the definition of a job. Pure. */
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import type { Job } from "./job.ts";

const TIMEOUT = "10m";

/** A timer of Node.js that is longer ends at once. */
const LONGEST_TIMEOUT_MS = 24 * 24 * 60 * 60_000;

/** Time for one attempt. @throws {Error} with the field, and what is accepted */
export function timeoutMsOf({ timeout = TIMEOUT }: Job): number {
  const ms = durationMs("timeout", timeout);
  if (ms <= LONGEST_TIMEOUT_MS) return ms;
  throw new Error(`timeout: found ${timeout}, expected at most 24d`);
}

/** Time between the beginnings of two jobs of this name; `null`: none. @throws {Error} with the field, and what is accepted */
export function gapMsOf(job: Job | undefined): number | null {
  if (job?.rate === undefined) return null;
  const rate: unknown = job.rate;
  const fields = typeof rate === "object" && rate !== null ? Object.keys(rate) : [];
  if (fields.toSorted().join(" ") !== "jobs per")
    throw new Error(
      `rate: found ${JSON.stringify(rate)}, expected the fields jobs and per, as in { jobs: 100, per: "1m" }`,
    );
  const { jobs, per } = job.rate;
  if (!Number.isFinite(jobs) || jobs <= 0)
    throw new Error(
      `rate.jobs: found ${typeof jobs === "number" ? jobs : JSON.stringify(jobs)}, expected a number above 0`,
    );
  return durationMs("rate.per", per) / jobs;
}

function durationMs(field: string, written: string | number): number {
  const ms = typeof written === "number" ? written : parseDuration(written);
  if (ms !== null && Number.isFinite(ms) && ms > 0) return ms;
  throw new Error(`${field}: found ${written}, expected a duration such as 10m, or milliseconds`);
}
