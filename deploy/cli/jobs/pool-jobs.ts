/** Asks the host that serves a pool for its jobs, and changes them. */
import type { Query } from "../../../host/app/app-worker.ts";
import { COUNT_JOBS, ISOLATED, LIMITED, type JobCounts } from "../../../host/app/jobs/job-counts.ts";
import { JOB_TIME, WALL_TIME } from "../../../host/app/jobs/tables/commit-values.ts";
import { deleteJobs, retryJobs as retry, stopJobs as stop } from "../../../host/app/jobs/tables/job-statements.ts";
import type { Row } from "../../../host/store/sqlite/db.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { askPrimary } from "../cluster/ask-primary.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { ask, reading, send, write } from "./ask-jobs.ts";
import { requireKnown } from "./job-names.ts";
import { jobProblems } from "./job-problems.ts";

/** The jobs of one name. */
export interface NamedJobs extends Omit<JobCounts, "paused"> {
  /** Whether an operator has paused them, so that no further one begins. */
  readonly paused: boolean;
  /** Whether a rate limits how many begin, so that some wait although workers are free. Absent: no. */
  readonly limited?: true;
  /** Whether one of them has a worker for itself, because its process has ended before. Absent: no. */
  readonly alone?: true;
}

/** The jobs of a pool as its primary counted them. */
export interface PoolJobs {
  readonly pool: PoolId;
  readonly primary: NodeId;
  /** The host that serves the pool whenever it can; `null`: any. */
  readonly preferred: NodeId | null;
  readonly donePerMinute: number;
  /** What holds up jobs, whatever their names are. Absent: nothing is known. */
  readonly problems?: readonly string[];
  /** By name. */
  readonly jobs: readonly NamedJobs[];
}

export interface FoundJob {
  readonly name: string;
  readonly state: string;
}

/** In one commit. */
const AT_ONCE = 1000;

/** @throws {HotspareError} HS_USAGE if the pool has no jobs, HS_POOL_UNSERVED, HS_UNREACHABLE. */
export async function readJobs(client: ClusterClient, pool: PoolId): Promise<PoolJobs> {
  const snapshot = await client.requireSnapshot();
  const call = { type: "read", consistency: "local", queries: [COUNT_JOBS, LIMITED, ISOLATED] } as const;
  const { primary, found: counted } = await askPrimary(client, { pool, snapshot }, async ({ host }) => ({
    primary: host,
    found: await ask(client, { pool, primary: host }, call),
  }));
  const [rows = [], ...named] = counted as readonly [
    (readonly JobCounts[])?,
    ...(readonly { readonly name: string }[])[],
  ];
  const [limited, alone] = named.map((found) => new Set(found.map(({ name }) => name)));
  return {
    pool,
    primary: primary.id,
    preferred: client.config.pools.find(({ id }) => id === pool)?.preferred[0] ?? null,
    donePerMinute: rows.reduce((sum, row) => sum + row.donePerMinute, 0),
    problems: jobProblems(snapshot, pool),
    jobs: rows.map((row) => ({
      ...row,
      paused: row.paused === 1,
      ...(limited?.has(row.name) && { limited: true as const }),
      ...(alone?.has(row.name) && { alone: true as const }),
    })),
  };
}

/** `null`: there is no such job. */
export async function findJob(client: ClusterClient, pool: PoolId, id: string): Promise<FoundJob | null> {
  const query: Query = ["select name, state from jobs where id = ?", id];
  const [[job = null] = []] = (await send(client, pool, reading(query))) as readonly (readonly FoundJob[])[];
  return job;
}

/** What a cancellation did. `running`: its worker stops it soon, and it stays as ended for a day. `ended`: nothing. */
export type Cancelled = "deleted" | "running" | "ended";

/** `null`: there is no such job. */
export async function cancelJob(client: ClusterClient, pool: PoolId, id: string): Promise<Cancelled | null> {
  const find: Query = ["select state from jobs where id = ?", id];
  // Not a job that has ended: its key must be kept, or the same job could be added and take effect again.
  const remove = deleteJobs("select id from jobs where id = ? and state not in ('running', 'done')");
  const queries = [...remove, ...stop("select id from jobs where id = ? and state = 'running'")];
  const [[job] = [], , deleted = [], , stopped = []] = await write(client, pool, [
    find,
    ...queries.map((sql): Query => [sql, id]),
  ]);
  if (job === undefined) return null;
  return deleted.length > 0 ? "deleted" : stopped.length > 0 ? "running" : "ended";
}

/**
 * Lets no further job of this name begin, or lets them begin again. Running ones continue. Returns whether that is new.
 */
export async function pauseJobs(client: ClusterClient, pool: PoolId, name: string, paused: boolean): Promise<boolean> {
  const query: Query = paused
    ? [
        `insert into job_limits (name, paused) values (?, 1)
         on conflict (name) do update set paused = 1 where paused = 0 returning name`,
        name,
      ]
    : ["update job_limits set paused = 0 where name = ? and paused = 1 returning name", name];
  const [changed = []] = await write(client, pool, [query]);
  return changed.length > 0;
}

/**
 * Lets jobs begin that were set aside, or wait for their next attempt. Not those that have failed again since. Returns their
 * number.
 */
export const retryJobs = async (client: ClusterClient, pool: PoolId, name: string): Promise<number> =>
  await changeAll({ client, pool, name }, retry, [
    "state = 'failed' and ended_ms <= ?",
    "state = 'later' and failures > 0 and began_ms <= ?",
  ]);

/** Lets one job begin that was set aside. Returns whether it was. */
export async function retryJob(client: ClusterClient, pool: PoolId, id: string): Promise<boolean> {
  const statements = retry("select id from jobs where id = ? and state = 'failed'");
  const [changed = []] = await write(
    client,
    pool,
    statements.map((sql): Query => [sql, id]),
  );
  return changed.length > 0;
}

/** Deletes the jobs that were set aside, or those that have not begun. Returns their number. */
export const cancelJobs = async (
  client: ClusterClient,
  pool: PoolId,
  name: string,
  which: "failed" | "waiting",
): Promise<number> =>
  await changeAll(
    { client, pool, name },
    deleteJobs,
    which === "failed"
      ? ["state = 'failed' and ended_ms <= ?"]
      : ["state = 'waiting' and due_ms <= ?", "state = 'alone' and due_ms <= ?", "state = 'later' and ? > 0"],
  );

/** Stops the jobs of this name that run now, each as `cancelJob` does. Returns their number. */
export const stopJobs = async (client: ClusterClient, pool: PoolId, name: string): Promise<number> =>
  await changeAll({ client, pool, name }, stop, ["state = 'running' and began_ms <= ?"]);

interface Named {
  readonly client: ClusterClient;
  readonly pool: PoolId;
  readonly name: string;
}

/**
 * Changes many jobs in several commits, so that other writes pass between them. A job that fails, begins or is added
 * meanwhile is left alone: each condition has a parameter for the time of the beginning.
 */
async function changeAll(
  { client, pool, name }: Named,
  change: (chosen: string) => readonly string[],
  conditions: readonly string[],
): Promise<number> {
  const [[now] = []] = (await send(client, pool, reading(`select ${JOB_TIME} as ms`))) as readonly (readonly Row[])[];
  let changed = 0;
  for (const condition of conditions)
    for (let found = AT_ONCE; found === AT_ONCE; changed += found) {
      const statements = change(`select id from jobs where ${condition} and name = ? limit ${AT_ONCE}`);
      const queries = statements.map((statement): Query => [statement, Number(now?.["ms"]), name]);
      found = (await write(client, pool, queries)).at(-1)?.length ?? 0;
    }
  return changed;
}

export interface ListedJob {
  readonly id: string;
  readonly state: string;
  /** How long it runs; `null`: it does not. */
  readonly runMs: number | null;
  /** How often it has failed. */
  readonly failures: number;
  readonly error: string | null;
}

export const MOST_LISTED = 1000;
const MAX_ERROR_LETTERS = 2000;
/** An answer of a host is limited, so that errors are shorter in a long list. */
const ALL_ERROR_LETTERS = 150_000;

export interface JobList {
  readonly jobs: readonly ListedJob[];
  /** Whether there are more of them. */
  readonly hasMore: boolean;
}

/** Returns at most `limit` jobs of one name that have not ended well: first those that need an operator. */
export async function listJobs(
  client: ClusterClient,
  pool: PoolId,
  { name, limit }: { readonly name: string; readonly limit: number },
): Promise<JobList> {
  const letters = Math.min(MAX_ERROR_LETTERS, Math.floor(ALL_ERROR_LETTERS / limit));
  const one = (state: string, order: string): string =>
    `select * from (
       select id, state, iif(state = 'running', ${JOB_TIME} - began_ms, null) as runMs, failures + crashes as failures,
         substr(error, 1, ${letters}) as error
       from jobs where state = '${state}' and name = (select name from asked) order by ${order} limit ${limit + 1})`;
  const all = [
    one("failed", "ended_ms desc"),
    one("running", "began_ms"),
    one("alone", "due_ms"),
    one("later", "due_ms"),
    one("waiting", "priority desc, due_ms, id"),
  ];
  const query: Query = [`with asked (name) as (select ?) ${all.join(" union all ")} limit ${limit + 1}`, name];
  const [found = []] = (await send(client, pool, reading(query))) as readonly (readonly ListedJob[])[];
  if (found.length === 0) await requireKnown(client, pool, name);
  return { jobs: found.slice(0, limit), hasMore: found.length > limit };
}

export interface FailedJob extends Pick<ListedJob, "id" | "failures" | "error"> {
  /** Since 1970. */
  readonly endedMs: number;
}

const MOST_FAILED = 20;

/** Returns the newest jobs that were set aside. Each name has an equal share, so that a flood of one hides no other. */
export async function failedJobs(client: ClusterClient, { pool, jobs }: PoolJobs): Promise<readonly FailedJob[]> {
  const names = jobs.filter(({ failed }) => failed > 0).slice(0, MOST_FAILED);
  if (names.length === 0) return [];
  const sql = `select id, failures + crashes as failures, substr(error, 1, ${MAX_ERROR_LETTERS}) as error,
      ended_ms + ${WALL_TIME} - ${JOB_TIME} as endedMs
    from jobs where state = 'failed' and name = ? order by ended_ms desc limit ${Math.floor(MOST_FAILED / names.length)}`;
  const queries = names.map(({ name }): Query => [sql, name]);
  const found = await send(client, pool, { type: "read", consistency: "local", queries });
  return (found as readonly (readonly FailedJob[])[]).flat();
}
