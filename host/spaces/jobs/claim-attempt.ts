/**
 * One request of a worker for jobs. It claims what is there, or waits. The proxy sends it again if its host ends
 * meanwhile, and then the worker gets what the first attempt has claimed.
 */
import type { FastifyReply, FastifyRequest } from "fastify";
import { Type, type Static } from "typebox";
import type { Pool } from "../../app/pool.ts";
import { isStillAllowed } from "../http/authorization.ts";
import type { SpaceParams } from "../http/limits.ts";
import { announceWait, wasSentBefore } from "../../app/proxied-request.ts";
import { readWait } from "../http/waiting.ts";
import { requireSpace } from "../tables/space-table.ts";
import { jobQueue, type Lease } from "../../app/jobs/job-queue.ts";
import { requireJobs } from "../tables/job-table.ts";
import type { JobWatch, WaitingWorker, Wanted } from "./job-watch.ts";

export const ClaimQuery = Type.Object({
  wait: Type.Optional(Type.String({ description: "how long to wait for a job, such as 30s; at most 60s" })),
});

export interface ClaimRoute {
  readonly Params: Static<typeof SpaceParams>;
  readonly Querystring: Static<typeof ClaimQuery>;
}
type ClaimRequest = FastifyRequest<ClaimRoute>;

interface ClaimAttemptOptions {
  readonly pool: Pool;
  readonly watch: JobWatch;
  readonly request: ClaimRequest;
  readonly reply: FastifyReply;
  readonly wanted: Wanted;
  readonly holdMs: number;
}

export class ClaimAttempt {
  readonly #options: ClaimAttemptOptions;
  readonly #space: string;
  #writes = 0;

  constructor(options: ClaimAttemptOptions) {
    this.#options = options;
    this.#space = options.request.params.space;
  }

  async run(): Promise<readonly Lease[]> {
    const { watch, request, reply, wanted } = this.#options;
    const waitMs = readWait(request.query.wait);
    // Opened before the first read, so that it ends with the term that answers that.
    const worker = watch.open(wanted);
    reply.raw.once("close", () => worker.end());
    try {
      return await this.#claimWithin(worker, waitMs);
    } finally {
      worker.end();
    }
  }

  async #claimWithin(worker: WaitingWorker, waitMs: number): Promise<readonly Lease[]> {
    const { request, reply } = this.#options;
    const isThere = await this.#look(request);
    const known = isThere || mayHaveClaimed(request) ? await this.#claim() : [];
    if (known.length > 0 || waitMs === 0 || wasSentBefore(request)) return known;
    announceWait(reply);
    return await this.#claimLater(worker, waitMs);
  }

  async #claimLater(worker: WaitingWorker, waitMs: number): Promise<readonly Lease[]> {
    const { clock } = this.#options.watch;
    const untilMs = clock.monotonicMs() + waitMs;
    for (let leftMs = waitMs; leftMs > 0; leftMs = untilMs - clock.monotonicMs()) {
      await worker.wait(leftMs);
      if (worker.isOver || !isStillAllowed(this.#options.request)) break;
      const claims = (await this.#look("local")) ? await this.#claim() : [];
      if (claims.length > 0) return claims;
    }
    return [];
  }

  /** Returns whether there is a job. @throws {HotspareError} HS_SPACE_ABSENT, HS_UPGRADE_NEEDED, HS_NOT_PRIMARY */
  async #look(from: ClaimRequest | "local"): Promise<boolean> {
    const { pool, wanted } = this.#options;
    return await pool.read(from, (db) => {
      requireSpace(db, this.#space);
      requireJobs(db);
      return wanted.names.some((name) => jobQueue.countWaiting(db, name, 1) > 0);
    });
  }

  /**
   * Claims in a write with a number, because this request may need several. A repeated request finds the results of the
   * first one under the same numbers, up to the one that claimed something.
   */
  async #claim(): Promise<readonly Lease[]> {
    const { pool, request, wanted, holdMs } = this.#options;
    for (;;) {
      this.#writes += 1;
      const { value, replayed } = await pool.write(request, `claim ${this.#writes}`, (db, commit) =>
        jobQueue.claim(db, commit, { ...wanted, holdMs }),
      );
      if (value.length > 0 || !replayed) return value;
    }
  }
}

/** Returns whether an earlier attempt of the same request may have claimed jobs, whose answer was lost. */
const mayHaveClaimed = (request: ClaimRequest): boolean =>
  wasSentBefore(request) || request.headers["idempotency-key"] !== undefined;
