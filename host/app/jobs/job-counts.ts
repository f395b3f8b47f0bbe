/**
 * Counts the jobs of a pool by name. The query takes about as long for a million jobs as for some thousands, because it
 * runs in the thread that commits.
 */
import { MOST_COUNTED, type JobReport } from "../../../shared/wire/job-report.ts";
import type { Db } from "../../store/sqlite/db.ts";
import type { Seen } from "../pool.ts";
import { ALONE_MS, FIRST_CRASHES, MORE_TIMES } from "./suspect-turns.ts";
import { callInRead, JOB_TIME } from "./tables/commit-values.ts";
import { eachName, LONG, MAX_NAMES } from "./tables/job-statements.ts";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import type { Replica } from "../../replica/replica.ts";

export interface JobCounts {
  readonly name: string;
  readonly later: number;
  /** How many of the later ones have failed before, and run again. */
  readonly retrying: number;
  readonly waiting: number;
  /** How many of the waiting ones may have ended their process. Of these only one runs at a time. */
  readonly suspects: number;
  readonly running: number;
  readonly failed: number;
  /** How long the next one to begin has waited; `null`: none waits. */
  readonly waitMs: number | null;
  /** How long the oldest running one runs; `null`: none runs. */
  readonly runMs: number | null;
  /**
   * How long the last ones took in the mean; 0: none has ended, and one runs for more than half of its time limit; `null`:
   * unknown, or none runs for more than a minute.
   */
  readonly usualMs: number | null;
  /** When the next run of its schedule is due, in milliseconds since 1970; `null`: it has none. */
  readonly nextRunMs: number | null;
  /** The newest error of a job that was set aside, otherwise of one that runs again. */
  readonly lastError: string | null;
  /** In the last minute, without cancelled ones. If more than `MOST_COUNTED` jobs ended in it: since the oldest of the last so many. */
  readonly donePerMinute: number;
  /** Whether an operator has paused them, so that no further one begins: 1 or 0. */
  readonly paused: number;
}

const MINUTE_MS = 60_000;

/** The error of a job that has not ended follows the time of its begin, so that the newest one is the greatest text. */
const BEGAN_DIGITS = 16;

const countOfName = (state: string): string =>
  `(select count(*) from (select 1 from jobs where state = '${state}' and name = known.name limit ${MOST_COUNTED}))`;

const firstOf = (state: string, order: string): string =>
  `select name, state, failures, error, began_ms from jobs where state = '${state}' order by ${order} limit ${MOST_COUNTED}`;

/** A free worker begins a job within milliseconds, and most jobs are shorter. */
const LONG_MS = 60_000;

/**
 * Its rows are `JobCounts`, also for names that are paused or were busy lately, and have no other jobs.
 *
 * A cancelled job that ran stays as ended, without the time of its begin, so that it counts neither as done nor for how long
 * others take.
 */
export const COUNT_JOBS = `
  with recursive ${eachName("waiting")}, ${eachName("failed")},
  ended (name, ended_ms) as materialized (
    select name, ended_ms from jobs
    where state = 'done' and ended_ms > ${JOB_TIME} - ${MINUTE_MS} and began_ms is not null
    order by ended_ms desc limit ${MOST_COUNTED}
  ),
  span (ms) as materialized (
    select iif(count(*) < ${MOST_COUNTED}, ${MINUTE_MS}, max(1000, ${JOB_TIME} - min(ended_ms))) from ended
  ),
  usual (name, ms) as materialized (
    select name, max(1, cast(avg(ended_ms - began_ms) as integer))
    from (select name, ended_ms, began_ms from jobs where state = 'done' order by ended_ms desc limit ${MOST_COUNTED})
    group by name
  ),
  counts (name, state, count, wait, error, retrying, began_ms) as (
    select name, 'waiting', ${countOfName("waiting")},
      (select ${JOB_TIME} - due_ms from jobs
       where state = 'waiting' and name = known.name order by priority desc, due_ms, id limit 1), null, 0, null
    from waiting_names as known where name is not null
    union all
    select name, 'failed', ${countOfName("failed")}, null,
      (select error from jobs where state = 'failed' and name = known.name order by ended_ms desc limit 1), 0, null
    from failed_names as known where name is not null
    union all
    select name, state, count(*), max(wait), max(printf('%0${BEGAN_DIGITS}d', began_ms) || nullif(error, '${LONG}')),
      sum(state = 'later' and failures > 0), min(iif(state = 'running', began_ms, null))
    from (select *, null as wait from (${firstOf("later", "due_ms")})
      union all select *, null from (${firstOf("alone", "due_ms")})
      union all select *, null from (${firstOf("running", "worker")})) group by name, state
    union all
    select name, 'done', cast(round(count(*) * ${MINUTE_MS}.0 / (select ms from span)) as integer), null, null, 0, null
    from ended group by name
    union all
    select * from (select name, 'paused', 0, null, null, 0, null from job_limits where paused = 1 limit ${MAX_NAMES})
    union all
    select * from (
      select job, 'planned', 0, null, null, 0, null from job_schedules where next_ms is not null limit ${MAX_NAMES})
  )
  select name,
    sum(iif(state = 'later', count, 0)) as later,
    sum(retrying) as retrying,
    sum(iif(state in ('waiting', 'alone'), count, 0)) as waiting,
    sum(iif(state = 'alone', count, 0)) as suspects,
    sum(iif(state = 'running', count, 0)) as running,
    sum(iif(state = 'failed', count, 0)) as failed,
    max(0, max(wait)) as waitMs,
    ${JOB_TIME} - min(began_ms) as runMs,
    iif(${JOB_TIME} - min(began_ms) > ${LONG_MS}, coalesce(
      (select ms from usual where usual.name = counts.name),
      (select 0 from jobs where state = 'running' and name = counts.name and error = '${LONG}' order by worker limit 1)
    ), null) as usualMs,
    (select min(next_ms) from job_schedules where job = counts.name) as nextRunMs,
    coalesce(
      max(iif(state = 'failed', error, null)),
      substr(max(iif(state = 'failed', null, error)), ${BEGAN_DIGITS + 1})
    ) as lastError,
    sum(iif(state = 'done', count, 0)) as donePerMinute,
    exists (select 1 from job_limits where job_limits.name = counts.name and paused = 1) as paused
  from counts group by name order by name`;

const DAY_MS = 24 * 60 * 60_000;

/**
 * Names whose rate lets the next job begin later, as its last two let it assume. Without this limit in time a job that the
 * application has no more would seem to wait for its rate. The time between two that have begun is unknown at first.
 */
export const LIMITED = `
  with recent (name, began_ms, nth) as materialized (
    select name, began_ms, row_number() over (partition by name order by began_ms desc)
    from (select name, began_ms from jobs where state = 'done' order by ended_ms desc limit ${MOST_COUNTED})
    where began_ms is not null and name in (select name from job_limits where free_ms > 0)
  ),
  gaps (name, ms) as materialized (
    select name, max(began_ms) - min(began_ms) from recent where nth <= 2 group by name having count(*) = 2
  )
  select name from job_limits left join gaps using (name)
  where free_ms > ${JOB_TIME} - ${DAY_MS} and free_ms + coalesce(ms, ${DAY_MS}) + ${LONG_MS} > ${JOB_TIME} limit ${MAX_NAMES}`;

/** Others may need some seconds more, in which the jobs that ran before end. */
const MORE_ALONE_MS = 20_000;

/**
 * Names of jobs that have the process of their worker for themselves, because it has ended while they ran. If any job has
 * begun after it, workers are free for others.
 */
export const ISOLATED = `
  with begun (name, crashes, began_ms) as materialized (
    select * from (select name, crashes, began_ms from jobs where state = 'running' limit ${MOST_COUNTED})
    union all
    select * from (select name, 0, began_ms from jobs where state = 'done' order by ended_ms desc limit ${MAX_NAMES})
  )
  select name from begun as last
  where crashes >= ${FIRST_CRASHES}
    and ${JOB_TIME} - began_ms < ${ALONE_MS} * iif(crashes = ${FIRST_CRASHES}, 1, ${MORE_TIMES}) + ${MORE_ALONE_MS}
    and (select count(*) from begun where began_ms >= last.began_ms) = 1
  limit 1`;

export const HAS_JOBS = "select 1 from sqlite_master where type = 'table' and name = 'job_guard'";
/** A job that runs for so many times as long as others of its name needs attention. */
const MANY_TIMES = 10;
const MAX_REPORTED = 16;
const MAX_NAME_LETTERS = 100;

/** Whether no worker seems to run the jobs of this name, unless their rate is the reason. */
export const isUnclaimed = (jobs: Pick<JobCounts, "waitMs" | "running"> & { readonly paused: unknown }): boolean =>
  (jobs.waitMs ?? 0) > LONG_MS && jobs.running === 0 && !jobs.paused;

/** Whether one of them runs for much longer than others of its name did, or for long although none has ended. */
export const isSlow = ({ runMs, usualMs }: Pick<JobCounts, "runMs" | "usualMs">): boolean =>
  usualMs !== null && (runMs ?? 0) > MANY_TIMES * usualMs;

/** Returns `null` if the application has no jobs. */
export function readJobReport(db: Db, seen: Seen): JobReport | null {
  if (db.prepare(HAS_JOBS).get() === undefined) return null;
  const all = (query: string): unknown => {
    const [text, ...parameters] = callInRead(db, query, seen);
    return db.prepare(text).all(...parameters);
  };
  const counts = all(COUNT_JOBS) as readonly JobCounts[];
  const late = counts.some(({ waitMs }) => (waitMs ?? 0) > LONG_MS);
  const named = (query: string): readonly { readonly name: string }[] =>
    late ? (all(query) as readonly { readonly name: string }[]) : [];
  const limited = new Set(named(LIMITED).map(({ name }) => name));
  const free = counts.filter(({ name, paused }) => !limited.has(name) && paused === 0);
  const sum = (field: "later" | "waiting" | "running" | "failed" | "donePerMinute"): number =>
    counts.reduce((total, row) => total + row[field], 0);
  return {
    later: sum("later"),
    waiting: sum("waiting"),
    running: sum("running"),
    failed: sum("failed"),
    donePerMinute: sum("donePerMinute"),
    waitMs: Math.max(0, ...free.map(({ waitMs }) => waitMs ?? 0)),
    unclaimed: namesOf(free.filter(isUnclaimed)),
    slow: counts
      .filter(isSlow)
      .slice(0, MAX_REPORTED)
      .map(({ name, runMs, usualMs }) => ({
        name: name.slice(0, MAX_NAME_LETTERS),
        runMs: runMs ?? 0,
        usualMs: usualMs ?? 0,
      })),
    paused: namesOf(counts.filter(({ paused }) => paused === 1)),
    alone: namesOf(named(ISOLATED)),
  };
}

const namesOf = (counts: readonly Pick<JobCounts, "name">[]): string[] =>
  counts.slice(0, MAX_REPORTED).map(({ name }) => name.slice(0, MAX_NAME_LETTERS));

type CountedPool = Pick<Replica, "servedHead" | "on" | "read" | "setJobs" | "lsn" | "logTimeMs">;

const COUNT_INTERVAL_MS = 10_000;
const FIRST_COUNT_MS = 500;

/**
 * Counts the jobs while this host serves the pool, for its report and metrics. Returns a function that ends it. @param rests
 * whether no job begins, because the cluster is a copy: then none waits in vain.
 */
export function countJobs(pool: CountedPool, clock: Clock, rests = (): boolean => false): () => void {
  /** Where the pool was when it had no job that could change by itself; `null`: it has some. */
  let restsAt: number | null = null;
  const work = async (): Promise<void> => {
    const slot = pool.servedHead?.slot ?? null;
    // If this host serves the pool again later, its old counts are wrong.
    if (slot === null) return pool.setJobs(null);
    // An application may have jobs, and never use them.
    if (slot === restsAt) return;
    try {
      const report = await pool.read({ type: "local" }, (db) => readJobReport(db, pool));
      pool.setJobs(report !== null && rests() ? { ...report, waitMs: 0, unclaimed: [] } : report);
      restsAt = report === null || isAtRest(report) ? slot : null;
    } catch {
      // The host stopped serving meanwhile, or the application has changed the tables, which belong to it.
      pool.setJobs(null);
    }
  };
  const repeated = new RepeatingTask({ clock, gapMs: COUNT_INTERVAL_MS, work });
  // Operators look right after a takeover, and must see the failed jobs then. The requests that have waited go first.
  let cancelFirst: Cancel = () => undefined;
  const unlisten = pool.on("primary", () => {
    cancelFirst();
    cancelFirst = clock.after(FIRST_COUNT_MS, () => void work());
  });
  return () => {
    unlisten();
    cancelFirst();
    repeated.stop();
  };
}

const isAtRest = ({ later, waiting, running, donePerMinute }: JobReport): boolean =>
  later + waiting + running + donePerMinute === 0;
