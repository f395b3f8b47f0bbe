/** Jobs of spaces in the store: reading, listing, deleting, and running failed ones again. */
import { HotspareError } from "../../../shared/errors.ts";
import { jobQueue, type QueuedJob } from "../../app/jobs/job-queue.ts";
import type { Db } from "../../store/sqlite/db.ts";
import type { Commit } from "../../store/store.ts";
import type { PageItem, PageRequest } from "../http/page.ts";

/**
 * The tables exist from the end of an upgrade on, because a host with an older program could not take over a state that
 * has them. @throws {HotspareError} HS_UPGRADE_NEEDED
 */
export function requireJobs(db: Db): void {
  if (!hasJobs(db)) throw new HotspareError("HS_UPGRADE_NEEDED", { what: "Jobs" });
}

const hasJobs = (db: Db): boolean =>
  db.prepare("select 1 from sqlite_master where type = 'index' and name = 'jobs_set_aside'").get() !== undefined;

/** @throws {HotspareError} HS_JOB_ABSENT, HS_UPGRADE_NEEDED */
export function readJob(db: Db, space: string, id: string): string {
  requireJobs(db);
  const job = jobQueue.find(db, `${space}/${id}`);
  if (job === null) throw new HotspareError("HS_JOB_ABSENT", { id, space });
  return jobText(job, space);
}

/** @param isFailed only those that were set aside */
export function* listJobs(
  db: Db,
  space: string,
  { prefix, after, limit, isFailed }: PageRequest & { readonly isFailed: boolean },
): Generator<PageItem> {
  requireJobs(db);
  // Without the index a page of failed jobs would read all others.
  const source = isFailed ? "jobs indexed by jobs_set_aside where state = 'failed' and" : "jobs where";
  const rows = db
    .prepare(`select id from ${source} id >= max(?, ?) and id > ? and id < ? order by id limit ?`)
    .iterate(`${space}/${prefix}`, `${space}/${after}`, `${space}/${after}`, endOf(space), limit + 1);
  for (const { id } of rows) {
    const job = jobQueue.find(db, String(id));
    if (job !== null) yield { key: job.id.slice(space.length + 1), text: jobText(job, space) };
  }
}

/** Deletes a job in any state. A worker that has it can write nothing more for it. @throws {HotspareError} HS_JOB_ABSENT */
export function deleteJob(db: Db, commit: Commit, space: string, id: string): void {
  requireJobs(db);
  if (!jobQueue.remove(db, commit, `${space}/${id}`)) throw new HotspareError("HS_JOB_ABSENT", { id, space });
}

/**
 * Lets a job begin now that has failed, or waits for its time. @throws {HotspareError} HS_JOB_ABSENT;
 * HS_PRECONDITION_FAILED if it runs or is done
 */
export function retryJob(db: Db, commit: Commit, space: string, id: string): void {
  requireJobs(db);
  if (jobQueue.retry(db, commit, `${space}/${id}`)) return;
  readJob(db, space, id);
  throw new HotspareError("HS_PRECONDITION_FAILED", { id });
}

/** Deletes jobs of a space until their contents exceed `maxBytes`. Returns whether none is left. */
export function clearJobs(
  db: Db,
  space: string,
  { maxBytes, rowBytes }: { maxBytes: number; rowBytes: number },
): boolean {
  // A pool whose upgrade is not finished has none.
  if (!hasJobs(db)) return true;
  const from = `${space}/`;
  let until = endOf(space);
  let bytes = 0;
  const rows = db
    .prepare(
      `select id, octet_length(data)
         + coalesce((select sum(octet_length(result)) from job_steps where job = jobs.id), 0) as bytes
       from jobs where id >= ? and id < ? order by id`,
    )
    .iterate(from, until);
  for (const row of rows) {
    bytes += Number(row["bytes"]) + rowBytes;
    if (bytes <= maxBytes) continue;
    until = String(row["id"]);
    break;
  }
  db.prepare("delete from job_steps where job >= ? and job < ?").run(from, until);
  db.prepare("delete from jobs where id >= ? and id < ?").run(from, until);
  return until === endOf(space);
}

/** The first text after all that begin with the space and a slash. A zero follows the slash in ASCII. */
const endOf = (space: string): string => `${space}0`;

/** Builds the text by hand, so that the data keeps its exact text. */
export function jobText(job: QueuedJob, space: string): string {
  const { id, name, state, priority, failures, error, progressJson, dataJson } = job;
  const texts = {
    id: id.slice(space.length + 1),
    name: name.slice(space.length + 1),
    state,
    priority,
    failures,
    error,
  };
  return `${JSON.stringify(texts).slice(0, -1)},"progress":${progressJson ?? "null"},"data":${dataJson}}`;
}
