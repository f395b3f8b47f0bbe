/** Adds a job in the commit that needs it, so that it exists exactly if the commit does. */
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import { OF_NOTHING } from "../calls/doubtful-keys.ts";
import { jsonText } from "../../store/json-text.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { warnAtPlace } from "../calls/source/warn-at-place.ts";
import type { Query } from "../app-worker.ts";
import type { Commit } from "../../store/store.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { COMMIT_LSN, JOB_TIME, runInCommit } from "./tables/commit-values.ts";
import { NO_JOB_TABLES } from "./tables/job-tables.ts";
import { findEmptiedValue, watchStatement } from "../calls/dropped-jobs.ts";
import { currentJob } from "../workers/current-job.ts";
import { wrongJob } from "./wrong-job.ts";

export interface JobOptions {
  /** Of two jobs with the same name and key the second one is not added, also within a day after the end of the first. */
  readonly key?: string;
  /** Not before this time has passed: `10m`, or milliseconds. */
  readonly after?: string | number;
  /** Of the jobs of one name, higher ones begin first. Default: 0. */
  readonly priority?: number;
}

const OPTIONS: ReadonlySet<string> = new Set(["key", "after", "priority"] satisfies (keyof JobOptions)[]);
/**
 * A job with a key has it as its id, after its name and a space. `other_id` is for the case that a job of another name has
 * that id, because one of their names has a space.
 */
const INSERT = `insert into jobs (id, name, data, state, priority, due_ms, token)
  select
    coalesce(iif(exists (select 1 from jobs where id = key_id), coalesce(other_id, key_id), key_id), new_id,
      printf('%012x-', ${JOB_TIME}) || lower(hex(randomblob(8)))),
    name, data, iif(delay > 0, 'later', 'waiting'), priority, ${JOB_TIME} + delay, iif(key_id is null, 0, ${COMMIT_LSN})
  from (select ? as key_id, ? as other_id, ? as new_id, ? as name, ? as data, ? as priority, ? as delay) as new
  where not exists (select 1 from jobs where id in (key_id, other_id) and jobs.name = new.name)
  on conflict (id) do nothing`;
const added = new WeakMap<Commit, Added>();
const MAX_DATA_BYTES = 1024 * 1024;
const MAX_DELAY_MS = 100 * 365 * 24 * 60 * 60_000;

/**
 * Returns whether the job is new. @throws {HotspareError} HS_JOB_INVALID for data that JSON cannot hold or that is larger
 * than 1 MiB, for an option or a time that is not known, and if the application lacks `jobTables`
 */
export function addJob(db: Db, commit: Commit, name: string, data: unknown, options: JobOptions = {}): boolean {
  if (typeof (commit as Partial<Commit> | undefined)?.lsn !== "number")
    throw wrongJob(
      typeof commit === "string" ? commit : name,
      "call addJob(db, commit, name, data) with both arguments of the function in pool.write. In a job, write complete(newJob(name, data))",
    );
  return insertJob(db, commit, readNew(name, data, options));
}

/** `jobQueue.add`. */
export function addJobWithId(
  db: Db,
  commit: Commit,
  { id, name, data }: { readonly id: string; readonly name: string; readonly data: unknown },
  options: JobOptions,
): boolean {
  if (typeof id !== "string" || id === "" || options.key !== undefined)
    throw wrongJob(name, "jobQueue.add needs an id, a text that is not empty, in place of a key");
  return insertJob(db, commit, { ...readNew(name, data, options), id });
}

/**
 * Returns a statement that adds a job, for a worker: `complete(newJob("mail", { id }))` adds it exactly if this job ends.
 * @throws {HotspareError} HS_JOB_INVALID as `addJob`
 */
export function newJob(name: string, data: unknown, options: JobOptions = {}): Query {
  const statement = insertOf(readNew(name, data, options), null);
  watchStatement(statement, name, { callee: newJob, job: currentJob() });
  return statement;
}

type Statement = Exclude<Query, string>;

const insertOf = ({ id, otherId, name, data, priority, delayMs }: NewJob, newId: string | null): Statement => [
  INSERT,
  id,
  otherId ?? null,
  newId,
  name,
  textOf(name, data),
  priority,
  delayMs,
];

function readNew(name: unknown, data: unknown, options: JobOptions): NewJob {
  if (typeof name !== "string" || name === "")
    throw wrongJob(String(name), "its name must be a text that is not empty");
  if (typeof options !== "object" || options === null)
    throw wrongJob(name, `options: found ${String(options)}, expected an object such as { key: "order-17" }`);
  const unknown = Object.keys(options).find((option) => !OPTIONS.has(option));
  if (unknown !== undefined) throw wrongJob(name, `found option ${unknown}, accepted are ${[...OPTIONS].join(", ")}`);
  const { after = 0, priority = 0 } = options;
  if (!Number.isSafeInteger(priority)) throw wrongJob(name, `priority: found ${priority}, expected a whole number`);
  const key = readKey(name, options.key);
  const ids = { id: `${name} ${key}`, otherId: JSON.stringify([name, key]) };
  return { ...(key === null ? { id: null } : ids), name, data, delayMs: delayMsOf(name, after), priority };
}

/** A missing value must not become the key of all jobs: only the first of them would be added. */
function readKey(name: string, key: unknown): string | null {
  if (key === undefined) return null;
  const isUsable = (typeof key === "string" && key !== "") || (typeof key === "number" && Number.isFinite(key));
  if (typeof key === "string" && OF_NOTHING.test(key)) warnOfKey(name, key);
  if (isUsable) return String(key);
  const found = key === "" ? "an empty text" : key === null ? "null" : `a value of type ${typeof key}`;
  throw wrongJob(name, `key: found ${found}, expected a text`);
}

/** No error, because the text may come from a user. */
const warnOfKey = (name: string, key: string): void =>
  warnAtPlace(
    `job ${name}`,
    (at) => `the key ${JSON.stringify(key)} of job ${name} lacks a value${at}, and a second job with it is not added`,
  );

interface NewJob {
  /** `null`: it gets one. */
  readonly id: string | null;
  /** Its id if a job of another name has the first one. Missing: then this job is not added. */
  readonly otherId?: string;
  readonly name: string;
  readonly data: unknown;
  readonly delayMs: number;
  readonly priority: number;
}

/** Returns whether no job had this id. @throws {HotspareError} HS_JOB_INVALID */
function insertJob(db: Db, commit: Commit, job: NewJob): boolean {
  const [sql, ...parameters] = insertOf(job, job.id === null ? nextId(db, commit) : null);
  return namingTables(job.name, () => runInCommit(db, [`${sql} returning id`, ...parameters], commit).length > 0);
}

/** The jobs that a commit has added so far. */
interface Added {
  /** With it no other job ever had one of these ids, not even in a commit that was lost with its host. */
  readonly mark: string;
  readonly count: number;
}

/** Jobs of the same moment begin in the order of their ids, which is that in which they were added. */
function nextId(db: Db, commit: Commit): string {
  const { mark, count } = added.get(commit) ?? { mark: newMark(db), count: 0 };
  added.set(commit, { mark, count: count + 1 });
  return `${digits(commit.lsn, 9)}-${mark}-${digits(count + 1, 4)}`;
}

/** Few letters, because each job has its id in two places, and the order of the numbers. */
const digits = (value: number, length: number): string => value.toString(36).padStart(length, "0");

const newMark = (db: Db): string => String(db.prepare("select lower(hex(randomblob(4))) as mark").get()?.["mark"]);

function textOf(name: string, data: unknown): string {
  let text: string | undefined;
  try {
    text = jsonText(data ?? null);
  } catch (error) {
    throw wrongJob(name, `JSON cannot hold its data: ${reasonOf(error).split("\n")[0]}`);
  }
  if (text === undefined) throw wrongJob(name, `its data is a ${typeof data}, which JSON cannot hold`);
  if (Buffer.byteLength(text) > MAX_DATA_BYTES)
    throw wrongJob(name, "its data is larger than 1 MiB. Store it as a file or a row, and name that");
  if (text.includes("{}")) findEmptiedValue(name, null, data);
  return text;
}

/** Says what to do if the application has forgotten the tables. */
function namingTables<Result>(name: string, insert: () => Result): Result {
  try {
    return insert();
  } catch (error) {
    if (!reasonOf(error).includes("no such table: job")) throw error;
    throw wrongJob(name, NO_JOB_TABLES);
  }
}

/** Results of `Date.now()`, which would be waits of some 60 years. */
const [DATES_FROM_MS, DATES_UNTIL_MS] = [Date.UTC(2025, 0), Date.UTC(2050, 0)];

function delayMsOf(name: string, after: string | number): number {
  if (typeof after === "number" && after > DATES_FROM_MS && after < DATES_UNTIL_MS)
    throw wrongJob(
      name,
      `after: found ${after}, which looks like a date. Expected is the time until then, such as 10m`,
    );
  const ms = typeof after === "number" ? after : parseDuration(after);
  if (ms !== null && ms >= 0 && ms <= MAX_DELAY_MS) return Math.round(ms);
  const found = typeof after === "string" && /^[\d.]+$/.test(after) ? `the text "${after}" without a unit` : after;
  throw wrongJob(
    name,
    `after: found ${found}, expected a duration such as 10m, or a number of milliseconds, up to 100 years`,
  );
}
