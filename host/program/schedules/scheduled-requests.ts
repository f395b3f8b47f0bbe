/**
 * The scheduled requests of a pool as jobs: each planned run is a job, and sends one request to the program.
 *
 * The key of a run is the id of its job, so that a repeated request gets its first answer. That answer is kept until the
 * pool knows what became of the run, and goes in the same commit. So a failed run begins anew.
 */
import { sha256 } from "../../../shared/hash.ts";
import type { ScheduledRequest } from "../../../shared/config/settings/config.ts";
import { SCHEDULE_HEADER } from "../../../shared/wire/headers.ts";
import type { Query } from "../../app/app-worker.ts";
import type { Job, Jobs, RunningJob } from "../../app/jobs/job.ts";
import { JobFailure } from "../../app/jobs/job-failure.ts";
import { isBrokenOff, type ProgramApp, type WholeAnswer } from "../program-app.ts";

export interface ScheduledRequestsOptions {
  readonly send: ProgramApp["send"];
  readonly secret: string;
  /** Host name that the program sees. */
  readonly host: string;
}

/** Some programs answer only when a long report is ready. */
const TIMEOUT = "24h";
const SERVER_ERROR = 500;
const MAX_SHOWN_LETTERS = 200;

export const scheduledRequests = (schedules: readonly ScheduledRequest[], options: ScheduledRequestsOptions): Jobs =>
  Object.fromEntries(schedules.map((schedule) => [schedule.post, jobOf(schedule, options)]));

/** A run begins when the one before it has ended: two at a time would surprise most programs. */
const jobOf = ({ post, ...schedule }: ScheduledRequest, options: ScheduledRequestsOptions): Job => ({
  ...schedule,
  concurrency: 1,
  timeout: TIMEOUT,
  run: async (job: RunningJob) => {
    const key = `schedule ${sha256(job.id)}`;
    const answer = await options.send({ path: post, headers: headersOf(job, options) }, key);
    const failure = answer === null || isBrokenOff(answer) ? await failureWithout(answer, key, job) : failureOf(answer);
    if (failure === null) return await job.complete(["delete from program_answers where key = ?", key]);
    throw new JobFailure(failure.text, { isLasting: failure.isLasting, statements: [forget(key, job)] });
  },
});

const headersOf = ({ id }: RunningJob, { secret, host }: ScheduledRequestsOptions): Record<string, string> => ({
  host,
  // Many programs redirect what has come without TLS.
  "x-forwarded-proto": "https",
  "content-length": "0",
  "idempotency-key": id,
  [SCHEDULE_HEADER]: secret,
});

interface Failure {
  readonly text: string;
  readonly isLasting: boolean;
}

/** If the data has changed meanwhile, some of the changes may be from this request, and another one would repeat them. */
async function failureWithout(answer: WholeAnswer | null, key: string, { pool }: RunningJob): Promise<Failure> {
  const [kept = []] = await pool.read("local", ["select 1 from program_answers where key = ?", key]);
  if (answer !== null && kept.length === 0)
    return { text: "the server ended the request without an answer", isLasting: false };
  const text = "the server ended before its answer, and may have written. Look at its data before you run it again";
  return { text, isLasting: true };
}

/** Returns `null` for a success. */
function failureOf({ status, headers, body }: WholeAnswer): Failure | null {
  if (status >= 200 && status < 300) return null;
  const location = headers["location"] === undefined ? "" : ` to ${headers["location"]}`;
  const [line = ""] = body.toString("utf8").trim().split("\n", 1);
  const text = `the server answered ${status}${location}${line === "" ? "" : `: ${line}`}`.slice(0, MAX_SHOWN_LETTERS);
  return { text, isLasting: status < SERVER_ERROR };
}

/** Only if the failure of this attempt counts: another attempt may have the answer by now. */
const forget = (key: string, { id, token }: RunningJob): Query => [
  `delete from program_answers
   where key = ? and exists (select 1 from jobs where id = ? and token = ? and state in ('later', 'failed'))`,
  key,
  id,
  token,
];
