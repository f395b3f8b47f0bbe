/**
 * Runs jobs of the host itself, in its own process, while it serves the pool. They are planned, claimed, repeated and
 * counted like those of an application's worker.
 */
import type { FastifyBaseLogger } from "fastify";
import { rest, type Clock } from "../../../shared/clock.ts";
import type { Log } from "../../../shared/log.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { Row } from "../../store/sqlite/db.ts";
import { AppPool } from "../app-pool.ts";
import type { WorkerPool, WorkerWritten } from "../app-worker.ts";
import type { Change } from "../change.ts";
import { ChangedRows } from "../workers/changed-rows.ts";
import { handleWorkerCall } from "../workers/handle-worker-call.ts";
import { failureText } from "./failure-text.ts";
import type { Jobs } from "./job.ts";
import { News } from "./news.ts";
import { JobRunner } from "./run-jobs.ts";

export interface HostJobsOptions {
  readonly jobs: Jobs;
  readonly access: PoolAccess;
  /** Name of this host. */
  readonly host: string;
  /** Another text in each process of this host. */
  readonly hostLife: string;
  readonly clock: Clock;
  readonly log: FastifyBaseLogger & Log;
}

const AGAIN_MS = 1000;

export class HostJobs {
  readonly #options: HostJobsOptions;
  readonly #pool: WorkerPool;
  #unlisten: readonly (() => void)[] = [];
  #stop: AbortController | null = null;
  #ended: Promise<void> = Promise.resolve();
  #runs = 0;

  constructor(options: HostJobsOptions) {
    this.#options = options;
    const pool = new AppPool(options.access, options.log, null);
    pool.open();
    this.#pool = {
      id: pool.id,
      read: async (consistency, ...queries) =>
        (await handleWorkerCall(pool, { type: "read", consistency, queries }, null)) as Row[][],
      write: async (key, ...queries) =>
        (await handleWorkerCall(pool, { type: "write", key, queries }, null)) as WorkerWritten,
    };
  }

  /** Runs the jobs whenever this host serves. */
  start(): void {
    const { access } = this.#options;
    this.#unlisten = [access.on("primary", () => this.#begin()), access.on("standby", () => this.#end())];
    if (access.serving) this.#begin();
  }

  /** Resolves when the jobs that run have ended, or the time for that is over. Others begin again elsewhere. */
  async stop(): Promise<void> {
    for (const unlisten of this.#unlisten) unlisten();
    this.#end();
    await this.#ended;
  }

  #begin(): void {
    if (this.#stop !== null) return;
    this.#stop = new AbortController();
    this.#ended = this.#run(this.#stop.signal);
  }

  #end(): void {
    this.#stop?.abort();
    this.#stop = null;
  }

  /** Begins anew after an error, such as one of the pool that no repetition of the same write would have avoided. */
  async #run(stopped: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!stopped.aborted) {
      const over = new AbortController();
      try {
        if (!(await this.#isNeeded())) return;
        await this.#runOnce(AbortSignal.any([stopped, over.signal]));
      } catch (error) {
        log.error({ err: error }, "the jobs of this host ended, and begin again");
        over.abort();
        await rest(clock, AGAIN_MS, stopped).catch(() => undefined);
      }
    }
  }

  /** Without jobs it only has to note that the schedules of earlier ones are gone. */
  async #isNeeded(): Promise<boolean> {
    if (Object.keys(this.#options.jobs).length > 0) return true;
    const [planned = []] = await this.#pool.read("local", "select 1 from job_schedules where next_ms is not null");
    return planned.length > 0;
  }

  async #runOnce(signal: AbortSignal): Promise<void> {
    const { jobs, access, host, hostLife, clock, log } = this.#options;
    this.#runs += 1;
    const runner = new JobRunner(jobs, {
      pool: this.#pool,
      changes: changesOf(access, clock, signal),
      number: 1,
      count: 1,
      host,
      // Jobs that ran before have not ended this process.
      hostLife: `${hostLife}-${this.#runs}`,
      isShared: false,
      clock,
      signal,
      killAfter: () => undefined,
      onFailure: ({ id: job, name, token: attempt }, error) =>
        log.warn({ job, attempt, reason: `${name}: ${failureText(error)}` }, "a job failed"),
    });
    await runner.run();
  }
}

async function* changesOf(access: PoolAccess, clock: Clock, signal: AbortSignal): AsyncGenerator<Change> {
  const news = new News(clock);
  const rows = new ChangedRows();
  rows.addAll();
  const unlisten = access.onApplied((operations) => {
    rows.apply(operations);
    if (!rows.isEmpty) news.tell();
  });
  signal.addEventListener("abort", () => news.tell(), { once: true });
  try {
    while (!signal.aborted) {
      news.take();
      if (!rows.isEmpty) yield { pool: access.id, lsn: access.lsn, tables: rows.take() };
      else await news.rest(Infinity);
    }
  } finally {
    unlisten();
  }
}
