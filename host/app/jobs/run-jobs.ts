/**
 * Runs the jobs of a pool in a worker: `export default runJobs({ invoice: { run } })`. A commit claims them, and another
 * one ends them together with what they write, so each takes effect once. Only the workers of the true primary can do
 * either.
 */
import { rest, sleep } from "../../../shared/clock.ts";
import { placeOfCall, traceCall } from "../../../shared/runtime/application-place.ts";
import type { AppWorker, AppWorkerOptions, Query, WorkerPool } from "../app-worker.ts";
import { explainMissingObject, IN_JOB } from "../calls/source/missing-object.ts";
import { placeOfProperty } from "../calls/source/source-text.ts";
import type { Row } from "../../store/sqlite/db.ts";
import type { Slip } from "../calls/pool-calls.ts";
import { asJobWorker, noteJobs, tellJobFailure, tellUnknownJob } from "../workers/worker-notices.ts";
import { checkJobs } from "./check-jobs.ts";
import { insist, isLost } from "./insist.ts";
import { failureStack, failureText } from "./failure-text.ts";
import { effectsOf } from "./job-failure.ts";
import type { Job, Jobs } from "./job.ts";
import { JobDeadlines } from "./job-deadlines.ts";
import { JobEnds } from "./job-ends.ts";
import { JobRun, LOST, type ClaimedJob } from "./job-run.ts";
import { JobPlanner } from "./job-planner.ts";
import { News } from "./news.ts";
import { JobSlots } from "./job-slots.ts";
import * as sql from "./tables/job-statements.ts";
import { timeoutMsOf } from "./job-times.ts";
import { SuspectTurns } from "./suspect-turns.ts";
import { UnknownJobs } from "./unknown-jobs.ts";

const RETRIES = 8;
const MAX_ERROR_LETTERS = 2000;
/** A waiting worker looks again after this time at the latest. */
const LOOK_MS = 60_000;
/** Time for jobs to end when the worker must stop. */
const LAST_MS = 3500;
const LEAVE_MS = 500;
/** Jobs that were claimed ahead are given back after this time, or after that of so many claims if these are slow. */
const AHEAD_MS = 250;
const AHEAD_CLAIMS = 4;
const WATCHED: ReadonlySet<string> = new Set(["jobs", "job_limits"]);
const PAUSE_MS = 200;

/** @throws {HotspareError} HS_JOB_INVALID */
export function runJobs(jobs: Jobs): AppWorker {
  checkJobs(jobs);
  noteJobs("defined");
  const declaredAt = placeOfCall(traceCall(runJobs), null);
  return asJobWorker<AppWorker>((options) => {
    noteJobs("started");
    return new JobRunner(jobs, { ...options, declaredAt }).run();
  });
}

/** The code that has failed. */
export interface Culprit {
  /** The call that lacks an `await`; `null`: none. */
  readonly call: string | null;
  /** File and line of the application; `null`: unknown. */
  readonly place: string | null;
  /** The attempt had ended before, and keeps its outcome. */
  readonly isLate?: true;
}

export interface JobRunnerOptions extends AppWorkerOptions {
  /** File and line of `runJobs`, for errors that name no line, as those of `fetch`. */
  readonly declaredAt?: string | null;
  /** Logs the failure of an attempt. Default: the worker's process prints it, and the host writes that to its log. */
  readonly onFailure?: (claim: ClaimedJob, error: unknown, culprit: Culprit) => void;
}

export class JobRunner {
  readonly #jobs: Jobs;
  readonly #options: JobRunnerOptions;
  readonly #name: sql.WorkerName;
  readonly #holder: sql.Holder;
  readonly #ends: JobEnds;
  /** Jobs that it knows to have, running or not. */
  readonly #held = new Set<string>();
  readonly #slots: JobSlots<HeldJob>;
  readonly #runs = new Set<JobRun>();
  readonly #deadlines: JobDeadlines;
  /** The time limit of each job by its name. */
  readonly #timeoutsMs: ReadonlyMap<string, number>;
  /** The last commit of this worker. */
  #lsn = 0;
  /** When to look for claimed jobs that cannot begin soon. */
  #staleAtMs = 0;
  /** How long the last claim took. */
  #claimMs = 0;
  readonly #suspects = new SuspectTurns();
  #turn = 0;
  readonly #news: News;
  readonly #unknown: UnknownJobs;
  readonly #client: WorkerPool;

  constructor(jobs: Jobs, options: JobRunnerOptions) {
    this.#jobs = jobs;
    this.#client = options.pool;
    const write: WorkerPool["write"] = async (...call) => {
      const written = await options.pool.write(...call);
      this.#lsn = Math.max(this.#lsn, written.lsn);
      return written;
    };
    const pool: WorkerPool = { id: options.pool.id, read: (...call) => options.pool.read(...call), write };
    this.#options = { ...options, pool };
    this.#name = { slot: options.number, host: options.host, life: options.hostLife };
    this.#holder = { worker: sql.workerText(this.#name), holdMs: null };
    this.#ends = new JobEnds(this.#options);
    this.#news = new News(options.clock);
    const known = Object.keys(jobs);
    const tell = (name: string): void => tellUnknownJob({ name, known });
    this.#unknown = new UnknownJobs({ known, pool, clock: options.clock, tell });
    this.#slots = new JobSlots(jobs);
    this.#deadlines = new JobDeadlines(options);
    this.#timeoutsMs = new Map(Object.entries(jobs).map(([name, job]) => [name, timeoutMsOf(job)]));
  }

  /** Ends soon after the worker must stop: the next primary waits for it, and starts the jobs that have not ended. */
  async run(): Promise<void> {
    const { signal, clock } = this.#options;
    const stopped = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
    await Promise.race([this.#loop(), stopped]);
    const over = sleep(clock, LAST_MS).then(() => "over");
    while (!this.#slots.isIdle) {
      this.#news.take();
      if ((await Promise.race([this.#news.rest(Infinity), over])) === "over") break;
    }
    await Promise.race([this.#leave(), sleep(clock, LEAVE_MS)]);
  }

  /** Lets the workers of other hosts begin its jobs again at once, instead of after its silence. */
  async #leave(): Promise<void> {
    const { pool, isShared } = this.#options;
    if (isShared) await pool.write(null, sql.giveBack(this.#holder.worker, [])).catch(() => undefined);
  }

  async #loop(): Promise<void> {
    const { pool, number, isShared, lastEnd = null, clock, signal } = this.#options;
    const planner = new JobPlanner(this.#jobs, pool);
    await insist(() => pool.write(null, sql.freeAtStart(this.#name, isShared, lastEnd)), this.#options);
    void this.#follow();
    let planAtMs = number === 1 ? 0 : Number.POSITIVE_INFINITY;
    while (!signal.aborted) {
      try {
        if (clock.monotonicMs() >= planAtMs) planAtMs = clock.monotonicMs() + (await planner.plan());
        const lookMs = await this.#work();
        const unknownMs = number === 1 ? await this.#unknown.look() : Number.POSITIVE_INFINITY;
        await this.#news.rest(Math.min(lookMs, unknownMs, planAtMs - clock.monotonicMs()));
      } catch (error) {
        if (!isLost(error)) throw error;
        // Also if there is news: without a primary no look succeeds.
        await rest(clock, PAUSE_MS, signal).catch(() => undefined);
      }
    }
  }

  /** Gives back what it has claimed ahead and cannot begin soon. */
  async #dropStale(): Promise<void> {
    this.#staleAtMs = this.#options.clock.monotonicMs() + Math.max(AHEAD_MS, AHEAD_CLAIMS * this.#claimMs);
    const stale = this.#slots.takeStale();
    for (const { id } of stale) this.#held.delete(id);
    if (stale.length > 0) await this.#options.pool.write(null, sql.giveBack(this.#holder.worker, this.#held));
  }

  /** Lets others have what it has claimed and cannot begin, because its standby lags. @throws the reason */
  async #giveBack(reason: unknown): Promise<never> {
    await this.#options.pool.write(null, sql.giveBack(this.#holder.worker, this.#held));
    throw reason;
  }

  /** Looks whenever jobs have changed. */
  async #follow(): Promise<void> {
    for await (const { tables } of this.#options.changes)
      if (tables === null || tables.some(({ table }) => WATCHED.has(table))) {
        this.#unknown.changed();
        this.#news.tell();
      }
  }

  /** Starts the jobs that this worker has, and claims others. Returns how long nothing else is due. */
  async #work(): Promise<number> {
    this.#news.take();
    const { pool, reach } = this.#options;
    const { worker } = this.#holder;
    // Before it waits: a job that ends meanwhile still counts as held, because a standby may not know of its end.
    const known = [...this.#held];
    // The state says which jobs this worker has, so that no lost answer matters. A standby first needs the claims, and with
    // them it has the commits that added the jobs.
    await reach?.(this.#lsn).catch((error: unknown) => this.#giveBack(error));
    const [held = [], lost = [], [seen] = []] = await pool.read(
      "local",
      sql.heldBy(worker, known),
      sql.lostOf([...this.#runs].map(({ claim }) => claim)),
      sql.outlook(Object.keys(this.#jobs), worker),
    );
    const stopped = [...this.#runs].filter((run) => !run.isEnding && lost.some(({ id }) => id === run.claim.id));
    for (const run of stopped) run.stop(LOST);
    // Jobs that it has claimed ahead may be cancelled, too. The next look finds the others again.
    const doubted = stopped.length > 0 ? this.#slots.takeQueued() : [];
    for (const { id } of doubted) this.#held.delete(id);
    if (doubted.length > 0) this.#news.tell();
    for (const { id } of held) this.#held.add(String(id));
    this.#slots.add(held.map(heldJob), this.#claimMs);
    this.#begin();
    if (this.#options.clock.monotonicMs() >= this.#staleAtMs) await this.#dropStale();
    const restMs = await this.#claim(seen as unknown as sql.Outlook);
    return this.#slots.hasQueued ? Math.min(restMs, this.#staleAtMs - this.#options.clock.monotonicMs()) : restMs;
  }

  async #claim({ waiting, suspect, crashes }: sql.Outlook): Promise<number> {
    const { pool, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const aloneMs = this.#suspects.aloneMs(nowMs);
    if (aloneMs > 0) return Math.min(aloneMs, LOOK_MS);
    const isBusy = this.#held.size > 0;
    const turn = this.#suspects.turn(nowMs, crashes !== null, isBusy);
    const isSuspect = turn === "suspect" || (turn === "others" && suspect === 1);
    const names = this.#slots.names(nowMs);
    const claims = [
      ...(isSuspect ? [sql.claimSuspect(names, this.#holder, turn === "suspect")] : []),
      ...(turn === "others" ? this.#claimsOf(JSON.parse(waiting) as readonly string[], nowMs) : []),
    ];
    if (claims.length > 0) {
      const { value } = await pool.write(null, ...claims);
      this.#claimMs = clock.monotonicMs() - nowMs;
      const hasClaimed = value.some((rows) => rows.length > 0);
      if (turn === "suspect" && hasClaimed) this.#suspects.began(nowMs, { isAlone: !isBusy, crashes: crashes ?? 0 });
      // They begin now, and there may be more of them.
      if (hasClaimed) this.#news.tell();
    }
    return Math.min(LOOK_MS, this.#suspects.restMs(nowMs), this.#slots.restMs(nowMs));
  }

  #claimsOf(waiting: readonly string[], nowMs: number): readonly Query[] {
    let left = sql.MAX_CLAIMS;
    // Begins with another name each time, so that none is left out for long.
    this.#turn += 1;
    const from = this.#turn % Math.max(1, waiting.length);
    return [...waiting.slice(from), ...waiting.slice(0, from)].flatMap((name) => {
      const count = Math.min(left, this.#slots.free(name, nowMs));
      left -= count;
      if (count === 0) return [];
      const gapMs = this.#slots.claiming(name, nowMs);
      if (gapMs === null) return [sql.claim(name, count, this.#holder)];
      return sql.claimInTime(name, count, this.#holder, gapMs);
    });
  }

  /** Starts the claimed jobs that may run now. */
  #begin(): void {
    if (!this.#options.signal.aborted) for (const job of this.#slots.take()) void this.#perform(job);
  }

  async #perform({ data, ...claim }: HeldJob): Promise<void> {
    const { name, id } = claim;
    const text = data ?? (await this.#dataOf(claim));
    if (text === null) return this.#drop(claim);
    const job = this.#jobs[name] as Job;
    const { pool, signal, clock } = this.#options;
    const timeoutMs = this.#timeoutsMs.get(name) ?? timeoutMsOf(job);
    const limited = { id, timeoutMs };
    const beganMs = clock.monotonicMs();
    this.#deadlines.began(limited);
    const ends = this.#ends;
    let isEnding = false;
    const onEnding = (): void => {
      if (isEnding) return;
      this.#slots.took(name, clock.monotonicMs() - beganMs);
      isEnding = this.#slots.ending(name);
      if (isEnding) this.#begin();
    };
    // A process that notices it is not busy. The commits of this job may still wait for a primary.
    const onTimeout = (): void => this.#deadlines.ended(limited);
    const { onFailure = printFailure } = this.#options;
    const onLate = ({ claim: late }: JobRun, slip: Slip): void =>
      onFailure(late, slip.failure?.error, { call: slip.call, place: slip.place, isLate: true });
    const run = new JobRun(
      { ...claim, data: JSON.parse(text) },
      {
        pool,
        client: this.#client,
        ends,
        onEnding,
        onTimeout,
        onLate,
        signal,
        clock,
        timeoutMs,
        declaredAt: this.#options.declaredAt,
      },
    );
    this.#runs.add(run);
    try {
      await run.perform(job);
    } catch (error) {
      await this.#fail(run, job, error);
    }
    this.#runs.delete(run);
    this.#held.delete(id);
    this.#slots.ended(name, isEnding);
    this.#deadlines.ended(limited);
    this.#suspects.ended(clock.monotonicMs());
    this.#begin();
    this.#news.tell();
  }

  /** Another worker gets the job with its data, unless it was cancelled. */
  #drop({ id, name }: Pick<HeldJob, "id" | "name">): void {
    this.#held.delete(id);
    this.#slots.ended(name, false);
  }

  /** Returns `null` if the job was cancelled, or the worker must stop. */
  async #dataOf(claim: sql.Claim): Promise<string | null> {
    const { pool, signal } = this.#options;
    const [[row] = []] = await pool.read("local", sql.dataOf(claim)).catch(() => []);
    return row === undefined || signal.aborted ? null : String(row["data"]);
  }

  /** Leaves the job to the next primary's workers if this host serves no more. */
  async #fail(
    { claim, calls, isEnded, isPoolLate }: JobRun,
    { retries = RETRIES }: Job,
    error: unknown,
  ): Promise<void> {
    if (this.#options.signal.aborted) return;
    explainMissingObject(error, IN_JOB);
    const text = failureText(error).slice(0, MAX_ERROR_LETTERS);
    const { onFailure = printFailure, declaredAt = null } = this.#options;
    const place = calls.slip?.place ?? calls.placeOf(error) ?? (declaredAt && placeOfProperty(declaredAt, claim.name));
    onFailure(claim, error, { call: calls.slip?.call ?? null, place, ...(isEnded && { isLate: true }) });
    if (isEnded) return;
    const { isLasting, statements } = effectsOf(error);
    const failure = { error: text, retries: isLasting ? 0 : retries, counts: !isLost(error) && !isPoolLate };
    const write = () => this.#options.pool.write(null, sql.fail(claim, failure), ...statements);
    await insist(write, this.#options).catch(() => undefined);
  }
}

function printFailure({ name, id, token }: ClaimedJob, error: unknown, culprit: Culprit): void {
  tellJobFailure({ id, name, token, error: failureText(error).slice(0, MAX_ERROR_LETTERS), ...culprit });
  process.stderr.write(
    `job ${name} (${id}) failed ${culprit.isLate ? "after" : "in"} the attempt with token ${token}: ${failureStack(error)}\n`,
  );
}

/** Its data is `null` if it is read later, because it is large. */
type HeldJob = Omit<ClaimedJob, "data"> & { readonly data: string | null };

const heldJob = (row: Row): HeldJob => ({
  id: String(row["id"]),
  name: String(row["name"]),
  data: row["data"] === null ? null : String(row["data"]),
  token: Number(row["token"]),
  hasSteps: row["has_steps"] === 1,
});
