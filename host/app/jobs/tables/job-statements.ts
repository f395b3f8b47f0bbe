/**
 * The statements with which workers claim, hold and end jobs, beside a host or over HTTP, and operators cancel them and let
 * them run again. The host that serves the pool runs them. Pure.
 *
 * A claim is a job with its token, which grows with each claim. A job with a key begins with the LSN of its commit, so
 * that no claim of an earlier job with that key has the same token.
 */
import type { Query, LastEnd } from "../../app-worker.ts";
import { JOB_TIME } from "./commit-values.ts";

/** A job and the number of its present claim. */
export interface Claim {
  readonly id: string;
  readonly token: number;
}

/** States in which the newest claim may still end its job: no other worker has the job, although it may wait for one. */
const OPEN = "('running', 'waiting', 'alone')";
const GUARD = "on conflict (only_row) do update set is_owner = excluded.is_owner";

export const MAX_NAMES = 1000;

/** A table with the names of the jobs in this state. Its time does not depend on their number. */
export const eachName = (state: string): string => `
  ${state}_names (name) as (
    select min(name) from jobs where state = '${state}'
    union all
    select (select min(name) from jobs where state = '${state}' and name > known.name)
    from ${state}_names as known where known.name is not null limit ${MAX_NAMES}
  )`;

/** Finds other names than these whose jobs wait, and for how long, unless an operator has paused them. */
export const unknownTo = (names: readonly string[]): Query => [
  `with recursive ${eachName("waiting")}
   select name, (select ${JOB_TIME} - due_ms from jobs
     where state = 'waiting' and name = known.name order by priority desc, due_ms, id limit 1) as wait_ms
   from waiting_names as known
   where name is not null and name not in (select value from json_each(?))
     and name not in (select name from job_limits where paused = 1)`,
  JSON.stringify(names),
];

/** Makes the commit fail if another worker has the job by now, or it was cancelled. */
export const ownerOnly = ({ id, token }: Claim): Query => [
  `insert into job_guard values (1, (select count(*) from jobs where id = ? and token = ? and state in ${OPEN})) ${GUARD}`,
  id,
  token,
];

/** Finds the claims that count no more, because the job has another owner, has ended or was deleted. */
export const lostOf = (claims: readonly Claim[]): Query => [
  `select value ->> 'id' as id from json_each(?) where not exists (
     select 1 from jobs where id = value ->> 'id' and token = value ->> 'token' and state in ${OPEN})`,
  JSON.stringify(claims.map(({ id, token }) => ({ id, token }))),
];

/**
 * Each of these changes the jobs whose ids the query `chosen` returns; the last statement returns them. They have
 * `chosen` as a text, because operators change many jobs in portions.
 */
const forgetSteps = (chosen: string): string => `delete from job_steps where job in (${chosen})`;

export const deleteJobs = (chosen: string): readonly string[] => [
  forgetSteps(chosen),
  `delete from jobs where id in (${chosen}) returning id`,
];

/**
 * Stops jobs that run. They stay as ended until they are purged, with a higher token, so that their attempts find out. They
 * have no time of their begin, and so do not count as done.
 */
export const stopJobs = (chosen: string): readonly string[] => [
  forgetSteps(chosen),
  `update jobs set state = 'done', token = token + 1, worker = null, until_ms = null, began_ms = null,
     ended_ms = ${JOB_TIME}, error = 'it was cancelled' where id in (${chosen}) returning id`,
];

/** Lets jobs begin that have failed, or wait for their time. */
export const retryJobs = (chosen: string): readonly string[] => [
  `update jobs set state = 'waiting', failures = 0, crashes = 0, ended_ms = null, due_ms = min(due_ms, ${JOB_TIME})
   where id in (${chosen}) returning id`,
];

/** In one commit. */
export const MAX_CLAIMS = 256;
/** `until_ms` is null for workers beside hosts: their host gives signs of life for all of their jobs (`beat`). */
const CLAIMED = `state = 'running', token = token + 1, worker = ?, until_ms = ${JOB_TIME} + ?, began_ms = ${JOB_TIME}`;
/** The worker that claims a job, and how long it keeps it without a report: `null` for a worker beside a host. */
export interface Holder {
  readonly worker: string;
  readonly holdMs: number | null;
}

export const claim = (name: string, limit: number, { worker, holdMs }: Holder): Query => [
  `update jobs set ${CLAIMED} where id in (
     select id from jobs where state = 'waiting' and name = ? order by priority desc, due_ms, id limit ?
   ) returning id, token`,
  worker,
  holdMs,
  name,
  limit,
];

/** Extends a claim, also after its time if no other worker has claimed the job since. */
export const hold = ({ id, token }: Claim, { worker, holdMs }: Holder): Query => [
  `update jobs set state = 'running', worker = ?, until_ms = ${JOB_TIME} + ? where id = ? and token = ? and state in ${OPEN}`,
  worker,
  holdMs,
  id,
  token,
];

/** Several jobs begin together if their rate is higher than one in this time. */
const TOGETHER_MS = 100;

/** Claims as many as the rate of this job allows: one each `gapMs`. */
export const claimInTime = (
  name: string,
  limit: number,
  { worker, holdMs }: Holder,
  gapMs: number,
): readonly Query[] => {
  // Time that was not used is lost, so that jobs which waited do not all begin at once.
  const free = `max(free_ms, ${JOB_TIME} - ${Math.max(TOGETHER_MS, Math.ceil(gapMs))})`;
  return [
    ["insert into job_limits (name) values (?) on conflict (name) do nothing", name],
    [
      `update jobs set ${CLAIMED} where id in (
         select id from jobs where state = 'waiting' and name = ? order by priority desc, due_ms, id
         limit (select max(0, min(?, cast((${JOB_TIME} - ${free}) / ? as integer))) from job_limits where name = ?)
       ) returning id, token`,
      worker,
      holdMs,
      name,
      limit,
      gapMs,
      name,
    ],
    [
      `update job_limits set free_ms = cast(${free} + changes() * ? as integer) where name = ? and changes() > 0`,
      gapMs,
      name,
    ],
  ];
};

/** Jobs that ended their process so often, or ran beside one that did, get the next one for themselves. */
const LAST_CRASHES = 2;
const UNPAUSED = `known (name) as materialized (
  select value from json_each(?) where value not in (select name from job_limits where paused = 1)
)`;

/** Claims a job that may have ended its process. @param isLast whether it is one that needs the process for itself. */
export const claimSuspect = (names: readonly string[], { worker, holdMs }: Holder, isLast: boolean): Query => [
  `with ${UNPAUSED}
   update jobs set ${CLAIMED} where id in (
     select id from jobs where state = 'alone' and name in known and (crashes >= ${LAST_CRASHES}) = ?
     order by due_ms limit 1
   ) returning id, token`,
  JSON.stringify(names),
  worker,
  holdMs,
  Number(isLast),
];

/** What a worker may claim. */
export interface Outlook {
  /** Names with jobs that may begin, as JSON. */
  readonly waiting: string;
  /** Whether a job may begin that may have ended its process, which only one at a time does: 1 or 0. */
  readonly suspect: number;
  /** How often that happened to a job that needs the process for itself; `null`: there is none. */
  readonly crashes: number | null;
}

export const outlook = (names: readonly string[], worker: string): Query => [
  `with ${UNPAUSED},
   suspects (worker) as (select worker from jobs where state = 'running' and until_ms is null and crashes > 0)
   select
     (select json_group_array(name) from known
      where exists (select 1 from jobs where state = 'waiting' and jobs.name = known.name)) as waiting,
     exists (select 1 from jobs where state = 'alone' and crashes < ${LAST_CRASHES} and name in known)
       and not exists (select 1 from suspects) as suspect,
     (select crashes from jobs where state = 'alone' and crashes >= ${LAST_CRASHES} and name in known
        and not exists (select 1 from suspects where worker <> ?) order by due_ms limit 1) as crashes`,
  JSON.stringify(names),
  worker,
];

/** The error of a job that still runs, and of which the host cannot know how long it may take. */
export const LONG = "it runs for more than half of its time limit";

export const noteLong = ({ id, token }: Claim): Query => [
  `update jobs set error = '${LONG}' where id = ? and token = ? and state = 'running'`,
  id,
  token,
];

export const dataOf = ({ id, token }: Claim): Query => ["select data from jobs where id = ? and token = ?", id, token];

/** The `+` keeps SQLite from searching all running jobs for each of them. */
const END = `update jobs set state = 'done', ended_ms = ${JOB_TIME}, worker = null, until_ms = null, error = null
     from json_each(?) as mine
     where jobs.id = mine.value ->> 'id' and token = mine.value ->> 'token' and +state in ${OPEN}`;

/** The name is only for `endedJobsText`. */
type EndedClaim = Claim & { readonly name?: string };

/** Ends jobs, and makes the commit fail if another worker has one of them by now. */
export const end = (claims: readonly EndedClaim[]): readonly Query[] => [
  [END, JSON.stringify(claims.map(({ id, token, name }) => ({ id, token, name })))],
  [`insert into job_guard values (1, changes() = ?) ${GUARD}`, claims.length],
];

/** Returns `job cleanup` or `27 jobs (mail, invoice) together`; `null`: these statements end no job. */
export function endedJobsText([first]: readonly Query[]): string | null {
  if (first?.[0] !== END) return null;
  const claims = JSON.parse(String(first[1])) as readonly EndedClaim[];
  const names = [...new Set(claims.flatMap(({ name }) => name ?? []))].join(", ");
  return claims.length === 1 ? `job ${names}` : `${claims.length} jobs (${names}) together`;
}

export const forgetStepsOf = ({ id }: Claim): Query => ["delete from job_steps where job = ?", id];

export const isDone = ({ id, token }: Claim): Query => [
  "select 1 from jobs where id = ? and token = ? and state = 'done'",
  id,
  token,
];

export interface Failure {
  readonly error: string;
  readonly retries: number;
  /** Whether the job is the reason; otherwise it runs again however often it has failed. */
  readonly counts: boolean;
}

/** The delay before the next attempt doubles with each failure, from a second up to an hour. */
const DELAY = "min(3600000, 1000 << min(failures, 12))";

/**
 * Runs a job again after a delay, or sets it aside if it has failed more often than `retries`. It keeps the count of the
 * processes that it has ended: after the third it is set aside, however often it has failed in between.
 */
export const fail = ({ id, token }: Claim, { error, retries, counts }: Failure): Query => [
  `update jobs set
     failures = failures + guilty, error = why, worker = null, until_ms = null, due_ms = ${JOB_TIME} + ${DELAY},
     state = iif(guilty = 1 and failures >= most, 'failed', 'later'),
     ended_ms = iif(guilty = 1 and failures >= most, ${JOB_TIME}, null)
   from (select ? as why, ? as most, ? as guilty, ? as job, ? as claim)
   where id = job and token = claim and state = 'running' returning state`,
  error,
  retries,
  Number(counts),
  id,
  token,
];

/** Finds the result of a step; `null`: it has none yet. Returns no row if another worker has the job by now. */
export const step = ({ id, token }: Claim, name: string): Query => [
  `select (select result from job_steps where job = jobs.id and job_steps.name = ?) as result
   from jobs where id = ? and token = ? and state in ${OPEN}`,
  name,
  id,
  token,
];

export const keepStep = ({ id }: Claim, name: string, result: string): Query => [
  "insert into job_steps values (?, ?, ?) on conflict (job, name) do nothing",
  id,
  name,
  result,
];

/** A job that may have ended its process stays suspected, so that it runs beside no other one that is. */
export const FREED = "state = iif(crashes > 0, 'alone', 'waiting'), worker = null";

const MAX_CRASHES = 3;
const ENDED_IT = "its process ended while it ran, and no other job ran there";

/** The name of a worker: its number, its host, and which process of that host. */
export interface WorkerName {
  readonly slot: number;
  readonly host: string;
  readonly life: string;
}

export const workerText = ({ slot, host, life }: WorkerName): string => `${slot}@${host}:${life}`;

/**
 * Frees the jobs of processes that are gone, for a worker that has just started. If its host is still the same process,
 * only an earlier worker ended while it ran them. All of them are suspected then, but only one that ran there without
 * any other is certainly the reason, and may be set aside.
 *
 * `lastEnd` only explains it: code that several jobs share may run in the name of another one. `isShared`: the workers of
 * other hosts may live; otherwise only this host has any.
 */
export const freeAtStart = (name: WorkerName, isShared: boolean, lastEnd: LastEnd | null): Query => [
  `update jobs set
     crashes = crashes + (worker = me),
     state = case
       when worker = me and others = 0 and crashes + 1 >= ${MAX_CRASHES} then 'failed'
       when worker = me or crashes > 0 then 'alone' else 'waiting' end,
     error = case when worker <> me then error when id = culprit then reason when others = 0 then '${ENDED_IT}'
       when culprit is not null then 'its process ended while it ran, because of job ' || culprit
       else 'its process ended while it ran, and ' || others || ' more: one of them may be the reason' end,
     ended_ms = case when worker = me and others = 0 and crashes + 1 >= ${MAX_CRASHES} then ${JOB_TIME} end,
     worker = null
   from (select ? as me, ? as life, ? as own_host, ? as culprit, ? as reason),
     (select count(*) - 1 as others from jobs where state = 'running' and until_ms is null and worker = ?)
   where state = 'running' and until_ms is null
     and (worker = me or (instr(worker, life) = 0 and (own_host is null or instr(worker, own_host) > 0)))`,
  workerText(name),
  `@${name.host}:${name.life}`,
  isShared ? `@${name.host}:` : null,
  lastEnd?.job ?? null,
  lastEnd?.reason ?? null,
  workerText(name),
];

const HUNG =
  "its host hung while it ran: in other code of the application, which the log of that host then names, or in one of its SQL statements";

/**
 * Suspects the jobs of a primary that was replaced because it hung, like those of a process that has ended. Their statements run
 * in the host, and nothing can interrupt one, so the same job would hang each next primary.
 */
export const suspectHung = (host: string): Query => [
  `update jobs set
     crashes = crashes + 1, error = '${HUNG}', worker = null,
     state = iif(others = 0 and crashes + 1 >= ${MAX_CRASHES}, 'failed', 'alone'),
     ended_ms = iif(others = 0 and crashes + 1 >= ${MAX_CRASHES}, ${JOB_TIME}, null)
   from (select count(*) - 1 as others from jobs where state = 'running' and until_ms is null and instr(worker, ?) > 0)
   where state = 'running' and until_ms is null and instr(worker, ?) > 0
   returning id, name, state`,
  `@${host}:`,
  `@${host}:`,
];

/** Larger data of a job is read when the job begins. */
const SMALL_LETTERS = 16_384;

/** Finds jobs that this worker has, without those that it knows, in the order in which they must begin. */
export const heldBy = (worker: string, known: Iterable<string>): Query => [
  `select id, name, token, iif(length(data) <= ${SMALL_LETTERS}, data, null) as data,
     exists (select 1 from job_steps where job = jobs.id) as has_steps
   from jobs where state = 'running' and worker = ? and id not in (select value from json_each(?))
   order by priority desc, due_ms, id limit ${MAX_CLAIMS}`,
  worker,
  JSON.stringify([...known]),
];

/** Lets others have the jobs of this worker, without those that it keeps. */
export const giveBack = (worker: string, kept: Iterable<string>): Query => [
  `update jobs set ${FREED}
   where state = 'running' and worker = ? and id not in (select value from json_each(?))`,
  worker,
  JSON.stringify([...kept]),
];

/** Whether any worker has jobs. */
export const hasRunning: Query =
  "select exists (select 1 from jobs where state = 'running' and until_ms is null) as busy";

/** Notes that these workers live. A host of an older version judges by whether the number changes. */
export const beat = (workers: readonly string[]): Query => [
  `insert into job_workers select value, ${JOB_TIME} from json_each(?) where true
   on conflict (worker) do update set seen_ms = max(excluded.seen_ms, seen_ms + 1)`,
  JSON.stringify(workers),
];
