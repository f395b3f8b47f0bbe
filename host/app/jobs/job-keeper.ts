/**
 * Keeps the jobs of a pool going on the host that serves it, for workers beside hosts and over HTTP: delayed jobs begin, the
 * jobs of silent workers begin again, and ended ones are forgotten after a day. All of it follows log time.
 */
import { sleep, type Clock } from "../../../shared/clock.ts";
import { isHotspareError } from "../../../shared/errors.ts";
import type { Log } from "../../../shared/log.ts";
import { News } from "./news.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { SchemaEntry } from "../../store/schema/schema-entries.ts";
import type { Commit } from "../../store/store.ts";
import type { Db, Row } from "../../store/sqlite/db.ts";
import { HAS_JOBS } from "./job-counts.ts";
import { callInRead, JOB_TIME, runInCommit } from "./tables/commit-values.ts";
import { jobTables } from "./tables/job-tables.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import type { Query } from "../app-worker.ts";
import type { AppWorkers } from "../workers/app-workers.ts";
import { beat, FREED, hasRunning, suspectHung, workerText } from "./tables/job-statements.ts";

export interface JobKeeperOptions {
  readonly access: PoolAccess;
  /** Whether the workers of several hosts share the jobs. Otherwise the workers of the next primary find those of the last one. */
  readonly isShared: boolean;
  /** Returns the host that this one has replaced as primary because it was gone; `null`: the last one has handed the pool over. */
  readonly deposed: () => string | null;
  /** Absent: no host is replaced because it hangs. */
  readonly hangs?: {
    /** Returns the host that this one has replaced for that reason; `null`: there was another one. */
    readonly host: () => string | null;
    readonly log: Pick<Log, "error">;
  };
  readonly clock: Clock;
}

export const JOB_HUNG = "a job ran while the last primary hung";
/** The new primary only knows that the last one hung. That host logs the line if code of the application kept it busy. */
const HANG_CAUSES =
  "if that host names a line that kept it busy, the job is not the cause. Otherwise one of its SQL statements may take too long";
/** So many jobs are named after one takeover. */
const MAX_NAMED = 5;

/** One look covers the commits of this time. */
const GAP_MS = 20;
/** If the pool rejects a write now, the next one comes after this time. */
const AGAIN_MS = 1000;
/** While workers have jobs, hosts give a sign of life each second. After a longer time without commits all of them look silent. */
const OUTAGE_MS = 2500;

/** Returns a function that ends it. Does nothing for an application without jobs. */
export function keepJobs(schema: readonly SchemaEntry[], options: JobKeeperOptions): () => void {
  if (!schema.some(({ id }) => id === jobTables.id)) return () => undefined;
  const keeper = new JobKeeper(options);
  return () => keeper.stop();
}

export class JobKeeper {
  readonly #options: JobKeeperOptions;
  readonly #news: News;
  #isStopped = false;
  readonly #unlisten: readonly (() => void)[];
  #committedMs = Number.NEGATIVE_INFINITY;
  /** Since when commits have followed one another without an outage. */
  #steadySinceMs = Number.POSITIVE_INFINITY;
  /** A host whose jobs begin again at once; `null`: none. */
  #deposed: string | null = null;
  /** A host whose jobs become suspects; `null`: none. */
  #hung: string | null = null;

  constructor(options: JobKeeperOptions) {
    const { access, clock } = options;
    this.#options = options;
    this.#news = new News(clock);
    this.#unlisten = [access.on("change", () => this.#committed()), access.on("primary", () => this.#began())];
    void this.#run();
  }

  stop(): void {
    for (const unlisten of this.#unlisten) unlisten();
    this.#isStopped = true;
    this.#news.tell();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      this.#news.take();
      const restMs = await this.#keep();
      await sleep(this.#options.clock, GAP_MS);
      await this.#news.rest(restMs);
    }
  }

  #began(): void {
    const { isShared, deposed, hangs } = this.#options;
    this.#hung = hangs?.host() ?? null;
    this.#deposed = isShared ? deposed() : null;
    this.#news.tell();
  }

  #committed(): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#committedMs > OUTAGE_MS) this.#steadySinceMs = nowMs;
    this.#committedMs = nowMs;
    if (this.#options.access.serving) this.#news.tell();
  }

  /** Returns when the next one is due. */
  async #keep(): Promise<number> {
    const { access } = this.#options;
    if (!access.serving) return Infinity;
    try {
      const dueMs = await access.read({ type: "local" }, (db) => this.#dueMs(db));
      if (dueMs > 0) return dueMs;
      let suspects: readonly Row[] = [];
      await access.write({ key: null, run: (db, commit) => void (suspects = this.#act(db, commit)) });
      this.#name(suspects);
      [this.#deposed, this.#hung] = [null, null];
      return 0;
    } catch (error) {
      if (!isHotspareError(error)) throw error;
      return AGAIN_MS;
    }
  }

  #dueMs(db: Db): number {
    const { access, isShared } = this.#options;
    if (db.prepare(HAS_JOBS).get() === undefined) return Infinity;
    if (this.#deposed !== null || this.#hung !== null) return 0;
    const [text, ...parameters] = callInRead(db, nextDue(isShared ? SILENT_MS - this.#steadyMs : null), access);
    return Number(db.prepare(text).get(...parameters)?.["ms"] ?? Infinity);
  }

  /** How long commits have followed one another without an outage. After one, every worker looks silent for a moment. */
  get #steadyMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    return nowMs - this.#committedMs > OUTAGE_MS ? 0 : nowMs - this.#steadySinceMs;
  }

  /** Returns the jobs that have become suspects. */
  #act(db: Db, commit: Commit): readonly Row[] {
    const suspects = this.#hung === null ? [] : runInCommit(db, suspectHung(this.#hung), commit);
    const isSteady = this.#options.isShared && this.#steadyMs >= SILENT_MS;
    const silent = freeSilent(isSteady, this.#deposed);
    const queries = [silent, wakeLater, freeUnreported, purge, forgetWorkers];
    for (const query of queries) runInCommit(db, query, commit);
    return suspects;
  }

  #name(suspects: readonly Row[]): void {
    for (const { id, name, state } of suspects.slice(0, MAX_NAMED)) {
      const next = state === "failed" ? "It is set aside" : "It runs again";
      const reason = `${HANG_CAUSES}. ${next}`;
      this.#options.hangs?.log.error({ job: name, id, reason }, JOB_HUNG);
    }
  }
}

/** Ended jobs keep their keys for this long, so that a repeated one is recognised. */
const KEEP_MS = 24 * 60 * 60_000;
/** Workers beside hosts give a sign of life each second while any of them has jobs. */
const SILENT_MS = 4000;
/** A job is set aside when its workers over HTTP fell silent so often. */
const MAX_LOST = 8;
/** In one commit. */
const AT_ONCE = 1000;
const PURGE_AT_ONCE = 10_000;

/** Workers beside hosts that have jobs, with their last sign of life: a claim or a beat. */
const HOLDERS = `select worker, max(max(began_ms), coalesce((select seen_ms from job_workers where worker = jobs.worker), 0)) as seen_ms
  from jobs where state = 'running' and until_ms is null group by worker`;

/**
 * Returns in how many milliseconds one of the statements below has something to do. @param silentMs nobody is silent before
 * this time; `null`: the hosts do not share the jobs.
 */
const nextDue = (silentMs: number | null): Query => [
  `select min(ms) as ms from (
     select min(due_ms) - ${JOB_TIME} as ms from jobs where state = 'later'
     union all select min(until_ms) - ${JOB_TIME} from jobs where state = 'running' and until_ms is not null
     union all select min(ended_ms) + ${KEEP_MS} - ${JOB_TIME} from jobs where state = 'done'
     union all select max(min(seen_ms) + ${SILENT_MS} - ${JOB_TIME}, ?) from (${HOLDERS}))`,
  silentMs,
];

/** Lets delayed jobs begin. A million may be due at the same moment. */
export const wakeLater: Query = `update jobs set state = 'waiting' where id in (
  select id from jobs where state = 'later' and due_ms <= ${JOB_TIME} order by due_ms limit ${AT_ONCE})`;

/** Lets jobs begin again whose workers over HTTP report no more. */
export const freeUnreported: Query = `update jobs set
    crashes = crashes + 1, worker = null, until_ms = null, error = 'its worker stopped reporting',
    state = iif(crashes + 1 >= ${MAX_LOST}, 'failed', 'waiting'),
    ended_ms = iif(crashes + 1 >= ${MAX_LOST}, ${JOB_TIME}, null)
  where id in (select id from jobs where state = 'running' and until_ms <= ${JOB_TIME} order by until_ms limit ${AT_ONCE})`;

/**
 * Lets the jobs of silent workers beside hosts begin again, if silence counts now, and those of a host that another one has
 * just replaced as primary because it was gone.
 */
const freeSilent = (counts: boolean, deposed: string | null): Query => [
  `update jobs set ${FREED} where state = 'running' and until_ms is null and worker in (
     select worker from (${HOLDERS}) where (? and seen_ms <= ${JOB_TIME} - ${SILENT_MS}) or instr(worker, ?) > 0)`,
  Number(counts),
  `@${deposed}:`,
];

const purge: Query = `delete from jobs where id in (
  select id from jobs where state = 'done' and ended_ms <= ${JOB_TIME} - ${KEEP_MS} order by ended_ms limit ${PURGE_AT_ONCE})`;

const forgetWorkers: Query = `delete from job_workers where seen_ms <= ${JOB_TIME} - ${KEEP_MS}`;

const BEAT_MS = 1000;
/** A call to a primary that is gone may take ten seconds. Meanwhile another one may reach the next primary. */
const MOST_UNANSWERED = 12;

/**
 * Gives a sign of life of this host's workers each second while any worker has jobs, so that other hosts leave theirs alone.
 * The host does it, because a job may keep its worker busy for longer than the others wait. Returns a function that ends it.
 */
export function beatForWorkers(workers: Pick<AppWorkers, "names" | "isBehind" | "perform">, clock: Clock): () => void {
  let unanswered = 0;
  const tell = async (): Promise<void> => {
    const names = workers.names.map(workerText);
    if (names.length === 0) return;
    const known = { type: "read", consistency: "local", queries: [hasRunning] } as const;
    const [[row] = []] = (await workers.perform(known)) as readonly (readonly Row[])[];
    // A standby may not know yet what its workers have claimed.
    if (row?.["busy"] !== 1 && !workers.isBehind) return;
    await workers.perform({ type: "write", key: null, queries: [beat(names)] });
  };
  const work = async (): Promise<void> => {
    if (unanswered === MOST_UNANSWERED) return;
    unanswered += 1;
    const answered = tell()
      .catch(() => undefined)
      .finally(() => (unanswered -= 1));
    await Promise.race([answered, sleep(clock, BEAT_MS)]);
  };
  const repeated = new RepeatingTask({ clock, gapMs: BEAT_MS, work });
  return () => repeated.stop();
}
