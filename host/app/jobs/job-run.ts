/** One attempt of a job: its time limit, its steps, and its end. */
import type { Clock } from "../../../shared/clock.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { jsonText } from "../../store/json-text.ts";
import type { HotspareError } from "../../../shared/errors.ts";
import type { Query, WorkerPool } from "../app-worker.ts";
import type { Slip } from "../calls/pool-calls.ts";
import { currentJob, runAsJob } from "../workers/current-job.ts";
import type { WorkerClient } from "../workers/worker-client.ts";
import {
  findDroppedJobs,
  findEmptiedValue,
  findRepeatedStep,
  findMistakenData,
  findReturnedError,
  findReturnedStatement,
  findUnkeptValue,
  isChangeList,
} from "../calls/dropped-jobs.ts";
import { warnAtPlace } from "../calls/source/warn-at-place.ts";
import { insist } from "./insist.ts";
import type { Job, RunningJob } from "./job.ts";
import { JobCalls } from "./job-calls.ts";
import { isNotOwner, type JobEnds } from "./job-ends.ts";
import { keepStep, noteLong, ownerOnly, step, type Claim } from "./tables/job-statements.ts";
import { wrongJob } from "./wrong-job.ts";

export interface ClaimedJob extends Claim {
  readonly name: string;
  readonly data: unknown;
  /** Whether an earlier attempt has left results of steps. */
  readonly hasSteps: boolean;
}

export interface JobRunOptions {
  /** File and line at which the application declares its jobs. */
  readonly declaredAt?: string | null | undefined;
  /** Called when the work is done, before the commit of its end. */
  readonly onEnding: () => void;
  /** Called when the time of this attempt is over. */
  readonly onTimeout: () => void;
  readonly ends: JobEnds;
  readonly pool: WorkerPool;
  /** The pool as the worker got it. It checks statements while the line of the job is still known. */
  readonly client: WorkerPool & Partial<Pick<WorkerClient, "check">>;
  /** Aborted when the worker must stop. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Called for a call that failed after the end of this attempt, and that the job did not await. */
  readonly onLate: (run: JobRun, slip: Slip) => void;
}

/** An answer to another host has at most 480 KiB, in which each letter may take two. */
const MAX_RESULT_LETTERS = 128 * 1024;
export const LOST = "it was cancelled, or another worker has it";
const RETURNED = "its function run has returned already. Await what it calls there";
const COMPLETED = "complete has ended the job before. Call complete last";
const ONLY_WORK = "That function takes values from the variables around it, and retries is an option of the job";
const FAILED = "the attempt has failed";
/** So long a failed attempt waits for its other steps. The job may have given one up because it hangs. */
const LAST_STEPS_MS = 30_000;
/** Shorter jobs are not reported as slow. */
const LONG_MS = 60_000;

export class JobRun {
  readonly claim: ClaimedJob;
  readonly calls: JobCalls;
  readonly #options: JobRunOptions;
  /** The commit of `complete`; `null`: it was not called. */
  #end: Promise<void> | null = null;
  #isEnded = false;
  /** Names of the steps of this attempt that have not failed. */
  readonly #steps = new Set<string>();
  /** Steps that were called, and whose work has not begun. After the end of the job it never would. */
  readonly #waiting = new Map<string, { readonly reading: Promise<unknown>; readonly ended: number }>();
  #endedSteps = 0;
  /** A statement that a step has returned. The job may still pass it to `complete`. */
  #statementOfStep: unknown = null;
  /** Steps that have not ended. */
  readonly #working = new Set<Promise<unknown>>();
  /** Why this attempt may do nothing more; `null`: it may. */
  #over: string | null = null;
  /** Number of its steps that read or store their result now. */
  #storing = 0;
  #isPoolLate = false;
  /** Aborted when this attempt must end. */
  readonly #stop = new AbortController();
  /** What the job sees of it; `null`: it has not asked. */
  #signal: AbortSignal | null = null;

  constructor(claim: ClaimedJob, options: JobRunOptions) {
    this.claim = claim;
    this.#options = options;
    const onLate = (slip: Slip): void => options.onLate(this, slip);
    this.calls = new JobCalls({ pool: options.pool, isOver: () => this.#over !== null, onLate });
  }

  /** Whether the commit of its end is under way, or has happened. */
  get isEnding(): boolean {
    return this.#end !== null;
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Whether its time was over while a step waited for the pool, which is not the fault of the job. */
  get isPoolLate(): boolean {
    return this.#isPoolLate;
  }

  /** Ends this attempt, whose job has another owner or was cancelled. */
  stop(reason: string): void {
    this.#over ??= reason;
    this.#stop.abort(new Error(reason));
  }

  /** @throws what the job throws, or why it must end. */
  async perform({ run }: Job): Promise<void> {
    const { signal, clock, timeoutMs, pool } = this.#options;
    const over = this.#stop.signal;
    const { promise: stopped, resolve, reject } = Promise.withResolvers<void>();
    over.addEventListener("abort", () => reject(over.reason as Error), { once: true });
    const cancel = clock.after(timeoutMs, () => {
      this.#options.onTimeout();
      // The work is done. Only its commit still waits for a primary.
      if (this.#end !== null) return void this.#end.then(resolve, reject);
      this.#isPoolLate = this.#storing > 0;
      const error = this.calls.timeoutError(timeoutMs);
      this.#over ??= `${error.message}, and runs again`;
      this.#stop.abort(error);
    });
    // Nobody waits for it: it only tells operators, and the job may end meanwhile.
    const note = (): unknown =>
      insist(() => pool.write(null, noteLong(this.claim)), this.#options).catch(() => undefined);
    const halfMs = Math.max(LONG_MS, timeoutMs / 2);
    const cancelNote = halfMs < timeoutMs ? clock.after(halfMs, note) : () => undefined;
    const { id, name, data, token } = this.claim;
    // Most jobs never ask for it, and it costs more than the rest of an attempt.
    const signalNow = (): AbortSignal => (this.#signal ??= AbortSignal.any([signal, over]));
    const { calls } = this;
    const job: RunningJob = {
      id,
      name,
      data,
      get token() {
        calls.hasToken = true;
        return token;
      },
      pool: calls.pool,
      get signal() {
        return signalNow();
      },
      step: (title, work, ...more: readonly unknown[]) => {
        if (more.length > 0) warnAtPlace("step", (at) => `step ignores what follows its function${at}. ${ONLY_WORK}`);
        findRepeatedStep(title, { callee: job.step, hasToken: calls.hasToken });
        findUnkeptValue(work, { callee: job.step });
        return this.calls.track("step", job.step, () => this.#step(title, work));
      },
      complete: (...statements) => {
        const complete = (): Promise<void> => this.#complete(statements, job.complete);
        // Only a wrong call needs an `await`: this attempt awaits its end.
        const isWrong = this.#over !== null || this.#end !== null;
        return isWrong ? this.calls.track("complete", job.complete, complete) : this.calls.note(job.complete, complete);
      },
    };
    try {
      const work = async (): Promise<void> => {
        try {
          findMistakenData(name, run, this.#options.declaredAt);
          const result: unknown = await calls.enter(() => run(job));
          findDroppedJobs(currentJob());
          if (this.#end === null)
            findReturnedStatement(name, this.#statementOfStep ?? result, this.#options.declaredAt);
          findReturnedError(name, result, this.#options.declaredAt);
          this.calls.findUnawaited();
        } catch (error) {
          calls.findSlip(error);
          // A promise in place of rows gives such an error. After another one the `await` may just not have been reached.
          if (error instanceof TypeError && error.cause === undefined) this.calls.findUnawaited();
          throw error;
        }
      };
      await Promise.race([runAsJob({ ...this.claim, declaredAt: this.#options.declaredAt }, work), stopped]);
      await Promise.race([this.calls.over(), stopped]);
      // Also if the job did not wait for it: what it writes must not get lost.
      const end = this.#end ?? this.#complete([], job.complete);
      // Already now: nobody would learn of a call that fails while the end is committed.
      this.#over ??= RETURNED;
      await end;
    } catch (error) {
      await this.#finishSteps(stopped);
      throw error;
    } finally {
      cancel();
      cancelNote();
      this.#over ??= RETURNED;
    }
  }

  /** `Promise.all` fails with its first step. The others must still store their results, or the next attempt repeats them. */
  async #finishSteps(stopped: Promise<void>): Promise<void> {
    if (this.#working.size === 0 || this.#over !== null) return;
    this.#over = FAILED;
    const { promise: late, resolve } = Promise.withResolvers<void>();
    const cancel = this.#options.clock.after(LAST_STEPS_MS, resolve);
    await Promise.race([Promise.allSettled(this.#working), stopped.catch(() => undefined), late]);
    cancel();
  }

  #complete(statements: readonly Query[], callee: RunningJob["complete"]): Promise<void> {
    if (this.#over !== null) return Promise.reject(this.#wrong(`complete was called, but ${this.#over}`));
    if (this.#end !== null) {
      const twice = this.#wrong("complete was called twice. Call it once, with all statements");
      // If the first call has failed, its error says more.
      return this.#end.then(() => Promise.reject(twice));
    }
    const end = this.#commitEnd(statements, callee);
    this.#end = end;
    // `perform` waits for it, too.
    end.catch(() => undefined);
    return end;
  }

  async #commitEnd(statements: readonly Query[], callee: RunningJob["complete"]): Promise<void> {
    this.#options.client.check?.(statements, callee);
    const waiting = [...this.#waiting].find(([, { ended }]) => ended === this.#endedSteps)?.[0];
    if (waiting !== undefined)
      throw this.#wrong(`complete was called before step ${waiting} began. Write await before step`);
    // Another step has ended since these were called, so `Promise.all` or `Promise.any` may have left them behind.
    await Promise.allSettled([...this.#waiting.values()].map(({ reading }) => reading));
    await this.calls.refuseAfterSlip();
    this.#options.onEnding();
    const hasSteps = this.claim.hasSteps || this.#steps.size > 0;
    await this.#options.ends.end(this.claim, { statements, hasSteps });
    this.#isEnded = true;
  }

  async #step<Result>(title: string, work: () => Result | Promise<Result>): Promise<Result> {
    if (typeof work !== "function") throw this.#wrong('step takes a name and a function: step("mail", () => …)');
    if (this.#over !== null) throw this.#wrong(`step ${title} was called, but ${this.#over}`);
    if (this.#steps.has(title))
      throw this.#wrong(`two steps have the name ${title}, and the second would get the result of the first`);
    this.#steps.add(title);
    const working = this.#stepOnce(title, work);
    this.#working.add(working);
    try {
      return await working;
    } catch (error) {
      this.#steps.delete(title);
      throw error;
    } finally {
      this.#working.delete(working);
      this.#endedSteps += 1;
    }
  }

  /** Returns the stored result also the first time, so that a job sees the same in each attempt. */
  async #stepOnce<Result>(title: string, work: () => Result | Promise<Result>): Promise<Result> {
    const { pool } = this.#options;
    const reading = this.#store(() => pool.read("linearizable", step(this.claim, title)));
    this.#waiting.set(title, { reading, ended: this.#endedSteps });
    const [[known] = []] = await reading.finally(() => this.#waiting.delete(title));
    if (known === undefined || this.#over !== null)
      throw this.#wrong(`step ${title} was called, but ${this.#over ?? (this.#end === null ? LOST : COMPLETED)}`);
    if (known["result"] !== null) return JSON.parse(String(known["result"])) as Result;
    const result = (await this.calls.wholeStep(work)) ?? null;
    findEmptiedValue(this.claim.name, title, result);
    findReturnedError(this.claim.name, result, this.#options.declaredAt);
    // The end of the job has removed its steps, and no attempt follows that could need the result.
    if (this.#end !== null) return (await this.#end.then(() => result)) as Result;
    const text = this.#textOf(title, result);
    await this.#store(() => pool.write(null, ownerOnly(this.claim), keepStep(this.claim, title, text))).catch(
      (error: unknown) => {
        throw isNotOwner(error) ? this.#wrong(`step ${title} ended, but ${this.#over ?? LOST}`) : error;
      },
    );
    const kept: unknown = JSON.parse(text);
    if (isChangeList(kept)) this.#statementOfStep = kept;
    return kept as Result;
  }

  #textOf(title: string, result: unknown): string {
    try {
      const text = jsonText(result);
      if (text === undefined) throw new Error(`step ${title} returned a ${typeof result}, which JSON cannot hold`);
      if (text.length <= MAX_RESULT_LETTERS) return text;
      throw new Error(`the result of step ${title} is larger than 128 KiB. Store it in a row, and return its key`);
    } catch (error) {
      const reason = reasonOf(error).replace(/\n[^]*/, "");
      throw this.#wrong(`${reason} (step ${title} has done its work, and the next attempt repeats it)`);
    }
  }

  async #store<Result>(call: () => Promise<Result>): Promise<Result> {
    this.#storing += 1;
    try {
      return await insist(call, this.#options);
    } finally {
      this.#storing -= 1;
    }
  }

  #wrong(reason: string): HotspareError {
    return wrongJob(this.claim.name, reason);
  }
}
