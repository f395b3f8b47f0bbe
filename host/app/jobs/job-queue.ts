/**
 * Jobs for workers outside the cluster, which an application serves through routes of its own. Public API.
 *
 * Such a worker has a lease on each job. A call with a lease changes nothing if another worker has claimed the job since.
 * The statements are those of workers beside hosts, and `job-keeper.ts` frees jobs whose leases are over.
 */
import { inspect } from "node:util";
import { HotspareError } from "../../../shared/errors.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { warnOfUnknownOption } from "../calls/source/warn-at-place.ts";
import type { Commit } from "../../store/store.ts";
import { addJobWithId, type JobOptions } from "./add-job.ts";
import { runInCommit } from "./tables/commit-values.ts";
import * as sql from "./tables/job-statements.ts";

/** A job, and the number of a claim of it, which grows with each claim. */
export interface Lease {
  readonly id: string;
  readonly token: number;
}

/** Why a lease counts no more. `lost`: the job has ended, or another worker has it; `absent`: it was deleted. */
export type LeaseLoss = "lost" | "absent";

export interface QueuedJob {
  readonly id: string;
  readonly name: string;
  readonly state: "later" | "waiting" | "running" | "done" | "failed";
  readonly priority: number;
  /** Number of its newest claim. */
  readonly token: number;
  /** How often it has failed, or its worker fell silent. */
  readonly failures: number;
  readonly error: string | null;
  /** JSON text, so that numbers stay exact. */
  readonly dataJson: string;
  /** JSON text of the last `progress`; `null`: there is none. */
  readonly progressJson: string | null;
}

export interface ClaimOptions {
  /** Earlier names come first. */
  readonly names: readonly string[];
  /** Largest number of jobs. Default: 1. */
  readonly limit?: number;
  /** After this time without `hold` another worker may claim the job. */
  readonly holdMs: number;
}

/** Call `find` and `countWaiting` inside `pool.read` or `pool.write`, and the others inside `pool.write`. */
export interface JobQueue {
  /** Like `addJob`, with an id of your choice. Returns `false` if a job has that id. @throws {HotspareError} HS_JOB_INVALID */
  add(db: Db, commit: Commit, job: { id: string; name: string; data?: unknown } & Omit<JobOptions, "key">): boolean;
  find(db: Db, id: string): QueuedJob | null;
  /** Returns how many jobs of this name may begin now. Stops counting at `max`. */
  countWaiting(db: Db, name: string, max: number): number;
  /** Claims the next jobs: fewer than `limit` if their data exceeds 4 MiB. @throws {HotspareError} HS_WRITE_MISUSE */
  claim(db: Db, commit: Commit, options: ClaimOptions): readonly Lease[];
  /**
   * Extends a lease, also after its time if no other worker has claimed the job since. The job keeps `progress`, any value
   * that JSON can hold, for its next claim. @throws {HotspareError} HS_WRITE_MISUSE
   */
  hold(db: Db, commit: Commit, lease: Lease, report: { holdMs: number; progress?: unknown }): "held" | LeaseLoss;
  /** Ends a job. Write its effects in the same commit, if the result is `completed`. `repeated`: this lease did before. */
  complete(db: Db, commit: Commit, lease: Lease): "completed" | "repeated" | LeaseLoss;
  /**
   * Lets a job begin again `later`, or sets it aside as `failed` if it has failed more often than `retries`. A second call
   * returns the same. @throws {HotspareError} HS_WRITE_MISUSE
   */
  fail(
    db: Db,
    commit: Commit,
    lease: Lease,
    failure: { error: string; retries: number },
  ): "later" | "failed" | LeaseLoss;
  /** Lets a job begin now that has failed, or waits for its time. Returns `false` if it runs, is done or does not exist. */
  retry(db: Db, commit: Commit, id: string): boolean;
  /** Deletes a job in any state. Returns `false` if it does not exist. */
  remove(db: Db, commit: Commit, id: string): boolean;
}

/** The name under which the table has all workers outside the cluster. */
const WORKER = "http";
/** The step under which a job keeps its progress. */
const PROGRESS = "progress";
/** Data of the jobs of one claim, unless the first one is larger. */
const MAX_BYTES = 4 * 1024 * 1024;

const WAITING = `from jobs where state = 'waiting' and name = ?
  and name not in (select name from job_limits where paused = 1)`;
const FIND = `select id, name, iif(state = 'alone', 'waiting', state) as state, priority, token,
    failures + crashes as failures, error, data as dataJson,
    (select result from job_steps where job = jobs.id and job_steps.name = '${PROGRESS}') as progressJson
  from jobs where id = ?`;
const KEEP_PROGRESS = `insert into job_steps values (?, '${PROGRESS}', ?)
  on conflict (job, name) do update set result = excluded.result`;
const NOT_BEGUN = "select id from jobs where id = ? and state in ('failed', 'later', 'waiting', 'alone')";

export const jobQueue: JobQueue = {
  add: (db, commit, { id, name, data, ...options }) => addJobWithId(db, commit, { id, name, data }, options),
  find: (db, id) => (db.prepare(FIND).get(checkedText("id", id)) as QueuedJob | undefined) ?? null,
  countWaiting,
  claim,
  hold,
  complete,
  fail,
  retry: (db, commit, id) => change(db, commit, sql.retryJobs(NOT_BEGUN), id),
  remove: (db, commit, id) => change(db, commit, sql.deleteJobs("select ?"), id),
};

function countWaiting(db: Db, name: string, max: number): number {
  if (typeof max !== "number") throw wrong("max", max, "a number");
  const count = db.prepare(`select count(*) as n from (select 1 ${WAITING} limit ?)`);
  return Number(count.get(checkedText("name", name), max)?.["n"]);
}

function claim(db: Db, commit: Commit, options: ClaimOptions): readonly Lease[] {
  warnOfUnknownOption("jobQueue.claim", options, ["names", "limit", "holdMs"]);
  const { names, limit = 1, holdMs } = options;
  checkCounts({ limit, holdMs });
  if (typeof names !== "object") throw wrong("names", names, "a list of texts");
  const leases: Lease[] = [];
  let bytes = 0;
  for (const name of names) {
    const next = db
      .prepare(`select id, octet_length(data) as bytes ${WAITING} order by priority desc, due_ms, id limit ?`)
      .all(name, limit - leases.length);
    const fitting = next.filter((row, at) => (bytes += Number(row["bytes"])) <= MAX_BYTES || leases.length + at === 0);
    if (fitting.length > 0) {
      const rows = runInCommit(db, sql.claim(name, fitting.length, { worker: WORKER, holdMs }), commit);
      const tokens = new Map(rows.map(({ id, token }) => [id, Number(token)]));
      leases.push(...fitting.map(({ id }) => ({ id: String(id), token: tokens.get(id) ?? 0 })));
    }
    if (fitting.length < next.length) break;
  }
  return leases;
}

function hold(...[db, commit, lease, { holdMs, progress }]: Parameters<JobQueue["hold"]>): "held" | LeaseLoss {
  checkCounts({ holdMs });
  const state = stateOf(db, lease);
  if (state !== "open") return lossOf(state);
  runInCommit(db, sql.hold(lease, { worker: WORKER, holdMs }), commit);
  if (progress !== undefined) db.prepare(KEEP_PROGRESS).run(lease.id, JSON.stringify(progress));
  return "held";
}

function complete(db: Db, commit: Commit, lease: Lease): "completed" | "repeated" | LeaseLoss {
  const state = stateOf(db, lease);
  if (state === "done") return "repeated";
  if (state !== "open") return lossOf(state);
  for (const query of [...sql.end([lease]), sql.forgetStepsOf(lease)]) runInCommit(db, query, commit);
  return "completed";
}

function fail(...[db, commit, lease, failure]: Parameters<JobQueue["fail"]>): "later" | "failed" | LeaseLoss {
  checkCounts({ retries: failure.retries });
  const state = stateOf(db, lease);
  // The same lease has reported it before.
  if (state === "later" || state === "failed") return state;
  if (state !== "open") return lossOf(state);
  // Its time may be over, so that it waits for another worker.
  runInCommit(db, sql.hold(lease, { worker: WORKER, holdMs: 0 }), commit);
  const [row] = runInCommit(db, sql.fail(lease, { ...failure, counts: true }), commit);
  return row?.["state"] === "failed" ? "failed" : "later";
}

/** `open`: the lease is the newest, and the job has not ended. */
type LeaseState = "open" | "later" | "done" | "failed" | LeaseLoss;

function stateOf(db: Db, lease: Lease): LeaseState {
  const { id, token } = Object(lease) as Partial<Lease>;
  if (typeof id !== "string") throw wrong("lease", lease, "one result of claim: { id, token }");
  // A token from a URL or a header would count as lost.
  if (typeof token !== "number") throw wrong("token", token, "a number");
  const row = db.prepare("select state, token from jobs where id = ?").get(id);
  if (row === undefined) return "absent";
  if (row["token"] !== token) return "lost";
  const state = String(row["state"]);
  return state === "later" || state === "done" || state === "failed" ? state : "open";
}

const lossOf = (state: LeaseState): LeaseLoss => (state === "absent" ? "absent" : "lost");

/** Returns whether there was a job to change. */
const change = (db: Db, commit: Commit, statements: readonly string[], id: string): boolean =>
  statements.map((statement) => runInCommit(db, [statement, checkedText("id", id)], commit)).at(-1)?.length === 1;

/** SQLite would accept other values: a lease without a time never ends, and a negative limit claims all jobs. */
function checkCounts(counts: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(counts)) {
    if (!Number.isSafeInteger(count) || count < 0) throw wrong(name, count, "a whole number from 0 on");
  }
}

/** Anything else would match no job, and nobody would notice. */
function checkedText(name: string, value: unknown): string {
  if (typeof value !== "string") throw wrong(name, value, "a text");
  return value;
}

const wrong = (name: string, found: unknown, accepted: string): HotspareError =>
  new HotspareError("HS_WRITE_MISUSE", {
    reason: `jobQueue got ${inspect(found, { depth: 0, maxStringLength: 80 })} as ${name}. Pass ${accepted}`,
  });
