/**
 * Values of the commit in statements of jobs. A statement has a mark for each, and the host that runs it puts the value
 * there. During an upgrade statements also reach hosts of an older version. They take the mark for a comment, and use the
 * SQL after it.
 *
 * Times of jobs are in job time: milliseconds since 1970 when the pool had its first job, and from then on in log time.
 * So no clock that is wrong or jumps can begin, repeat, delay or forget a job.
 */
import type { Commit } from "../../../store/store.ts";
import type { Db, Parameter, Row } from "../../../store/sqlite/db.ts";
import type { Query } from "../../app-worker.ts";
import type { Seen } from "../../pool.ts";

/** Milliseconds since 1970 by the clock of the host that runs the statement: for schedules, and for people. */
export const WALL_TIME = "cast(unixepoch('subsec') * 1000 as integer)";
export const JOB_TIME = `/* job time */ ${WALL_TIME}`;
export const COMMIT_LSN = "/* lsn */ 0";

/**
 * The schedule without a name, which no application can have, keeps by how much job time is ahead of log time.
 */
const START = "select last_ms as ms from job_schedules where name = ''";
const BEGIN = `insert into job_schedules (name, job, last_ms) values ('', '', ${WALL_TIME} - ?) returning last_ms as ms`;
/** Log time begins anew when a file is imported. With this as `last_ms` of the schedules, job time goes on where it was. */
export const CARRIED_TIME = "last_ms + iif(name = '', (select cast(log_time_ms as integer) from hs_meta), 0)";

type Call = readonly [sql: string, ...parameters: readonly Parameter[]];

/** Runs a statement in a write, and returns its rows. */
export function runInCommit(db: Db, query: Query, commit: Commit): Row[] {
  const startOf = (logTimeMs: number): Row | undefined => db.prepare(START).get() ?? db.prepare(BEGIN).get(logTimeMs);
  const [sql, ...parameters] = fill(query, commit, startOf);
  return db.prepare(sql).all(...parameters);
}

/** Returns the statement with its parameters, for a read. */
export const callInRead = (db: Db, query: Query, seen: Seen): Call => fill(query, seen, () => db.prepare(START).get());

function fill(query: Query, { lsn, logTimeMs }: Seen, startOf: (logTimeMs: number) => Row | undefined): Call {
  const [text, ...parameters] = typeof query === "string" ? [query] : query;
  const values: Record<string, number> = {};
  if (text.includes(COMMIT_LSN)) values["commit_lsn"] = lsn;
  if (logTimeMs !== undefined && text.includes(JOB_TIME)) {
    const startMs = startOf(Math.floor(logTimeMs))?.["ms"];
    // Before the first job there is nothing that another time could disturb.
    if (startMs !== undefined) values["job_time"] = Number(startMs) + Math.floor(logTimeMs);
  }
  const marks = Object.keys(values);
  if (marks.length === 0) return [text, ...parameters];
  const sql = marks.reduce((filled, name) => filled.replaceAll(MARKS[name as keyof typeof MARKS], `:${name}`), text);
  // SQLite takes named values in an object before the others.
  return [sql, values as unknown as Parameter, ...parameters];
}

const MARKS = { job_time: JOB_TIME, commit_lsn: COMMIT_LSN } as const;
