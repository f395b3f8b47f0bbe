/**
 * Ends the jobs of one worker. Jobs that end while a commit is on its way share the next one, because a commit costs more
 * than what most jobs write. If one of them is at fault, each gets a commit of its own.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Clock } from "../../../shared/clock.ts";
import type { Query, WorkerPool } from "../app-worker.ts";
import { reasonOf, type HotspareError } from "../../../shared/errors.ts";
import { insist } from "./insist.ts";
import { end, forgetStepsOf, isDone, type Claim } from "./tables/job-statements.ts";
import { wrongJob } from "./wrong-job.ts";

export interface JobEndsOptions {
  readonly pool: WorkerPool;
  /** Aborted when the worker must stop. */
  readonly signal: AbortSignal;
  readonly clock: Clock;
}

export interface JobEnd {
  /** What the job writes. */
  readonly statements: readonly Query[];
  /** Whether it may have results of steps, which go with it. */
  readonly hasSteps: boolean;
}

interface Ending {
  readonly claim: Claim;
  /** What goes with its end. */
  readonly queries: readonly Query[];
  readonly done: () => void;
  readonly failed: (error: unknown) => void;
}

/** Each statement takes time in which the pool commits nothing else. */
const MAX_QUERIES_TOGETHER = 1000;

/** Returns whether SQLite says that the check of a claim has failed. */
export const isNotOwner = (error: unknown): boolean => reasonOf(error).includes("is_owner");
const lost = ({ id }: Claim): HotspareError =>
  wrongJob(id, "another worker has it by now, or it was deleted. Nothing was written");

export class JobEnds {
  readonly #options: JobEndsOptions;
  #waiting: Ending[] = [];
  #isBusy = false;

  constructor(options: JobEndsOptions) {
    this.#options = options;
  }

  /** Resolves when the statements have taken effect and the job has ended. @throws {HotspareError} as `complete` */
  end(claim: Claim, { statements, hasSteps }: JobEnd): Promise<void> {
    return new Promise((done, failed) => {
      const queries = hasSteps ? [forgetStepsOf(claim), ...statements] : statements;
      this.#waiting.push({ claim, queries, done, failed });
      if (!this.#isBusy) void this.#write();
    });
  }

  async #write(): Promise<void> {
    this.#isBusy = true;
    // Others may end at the same moment.
    await nextTurn();
    while (this.#waiting.length > 0) await this.#writeTogether(this.#take());
    this.#isBusy = false;
  }

  #take(): readonly Ending[] {
    let queries = 0;
    const count = this.#waiting.findIndex((ending) => (queries += 1 + ending.queries.length) > MAX_QUERIES_TOGETHER);
    return this.#waiting.splice(0, count === -1 ? this.#waiting.length : Math.max(1, count));
  }

  async #writeTogether(endings: readonly Ending[]): Promise<void> {
    const [first, ...others] = endings;
    if (first === undefined) return;
    if (others.length === 0) return await this.#writeAlone(first);
    try {
      await this.#commit(endings);
      for (const { done } of endings) done();
    } catch {
      await Promise.all(endings.map((ending) => this.#writeAlone(ending)));
    }
  }

  async #writeAlone(ending: Ending): Promise<void> {
    try {
      await this.#commit([ending]);
      ending.done();
    } catch (error) {
      // An earlier attempt may have ended it, whose answer was lost.
      if (await this.#isDone(ending.claim).catch(() => false)) ending.done();
      else ending.failed(isNotOwner(error) ? lost(ending.claim) : error);
    }
  }

  /** May be repeated, because a claim ends its job only once. */
  async #commit(endings: readonly Ending[]): Promise<void> {
    const queries = endings.flatMap((ending) => ending.queries);
    const ends = end(endings.map(({ claim }) => claim));
    await insist(() => this.#options.pool.write(null, ...ends, ...queries), this.#options);
  }

  async #isDone(claim: Claim): Promise<boolean> {
    // A write, because the worker needs its place in the log.
    const { value } = await insist(() => this.#options.pool.write(null, isDone(claim)), this.#options);
    return value[0]?.length === 1;
  }
}
