/**
 * `/spaces/{space}/claims`: jobs for workers, which are programs in any language, and what these say about a job that
 * they have claimed.
 */
import type { FastifyInstance } from "fastify";
import { Type, type Static } from "typebox";
import type { AppSettings } from "../app/app-settings.ts";
import { jobQueue } from "../app/jobs/job-queue.ts";
import type { Pool } from "../app/pool.ts";
import { requireBody } from "./http/json-body.ts";
import { checkSettingsText, SpaceParams } from "./http/limits.ts";
import { OperationResults, Operations, readOperations, runOperations } from "./operations.ts";
import { ClaimAttempt, ClaimQuery, type ClaimRoute } from "./jobs/claim-attempt.ts";
import { claimedText, withLease } from "./jobs/claim-table.ts";
import { ClaimParams, readClaim } from "./jobs/claim-name.ts";
import { ClaimedJob } from "./jobs/job-schema.ts";
import type { JobWatch } from "./jobs/job-watch.ts";
import { JobName, readTime } from "./jobs/new-job.ts";

const MAX_NAMES = 100;
const MAX_CLAIMS = 100;
const HOLD = "1m";
const HOLD_LIMIT = { most: 24 * 60 * 60_000, accepted: "24h" };
const MAX_ERROR_LETTERS = 2000;
const RETRIES = 8;
const only = { additionalProperties: false };

const Hold = Type.Optional(
  Type.String({
    description: `another worker may have the job after this time without a report; default: ${HOLD}`,
    examples: ["10m"],
  }),
);
const ClaimBody = Type.Object(
  {
    names: Type.Array(JobName, { minItems: 1, maxItems: MAX_NAMES, description: "earlier ones come first" }),
    limit: Type.Optional(Type.Integer({ minimum: 1, maximum: MAX_CLAIMS, description: "default: 1" })),
    hold: Hold,
  },
  only,
);
const ReportBody = Type.Object(
  { hold: Hold, progress: Type.Optional(Type.Unknown({ description: "the next claim has it" })) },
  only,
);
const CompleteBody = Type.Object({ operations: Type.Optional(Operations) }, only);
const FailBody = Type.Object(
  {
    error: Type.String({ description: "for people" }),
    retries: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 1000, description: `after so many it is set aside; default: ${RETRIES}` }),
    ),
  },
  only,
);

type OfClaim = { Params: Static<typeof ClaimParams> };

const LOST = "the job has ended, or another worker has it";

interface ClaimRoutesOptions {
  readonly pool: Pool;
  readonly watch: JobWatch;
  readonly settings: () => Pick<AppSettings, "jobsRest">;
}

export function registerClaims(app: FastifyInstance, { pool, watch, settings }: ClaimRoutesOptions): void {
  app.addHook("onClose", () => watch.endAll());
  app.post<ClaimRoute>(
    "/spaces/:space/claims",
    {
      schema: { params: SpaceParams, querystring: ClaimQuery, body: ClaimBody },
      config: {
        summary: "Claims jobs for a worker, and waits for them",
        answers: {
          200: { meaning: "the claimed jobs, or none", body: Type.Object({ jobs: Type.Array(ClaimedJob) }) },
        },
      },
    },
    async (request, reply) => {
      const { space } = request.params;
      const { names, limit = 1, hold = HOLD } = requireBody(request) as unknown as Static<typeof ClaimBody>;
      // While jobs rest, a worker waits as if there were none.
      const wanted = { names: settings().jobsRest ? [] : names.map((name) => `${space}/${name}`), limit };
      const holdMs = readTime("hold", hold, HOLD_LIMIT);
      const claims = await new ClaimAttempt({ pool, watch, request, reply, wanted, holdMs }).run();
      const text =
        claims.length === 0 ? `{"jobs":[]}` : await pool.read("local", (db) => claimedText(db, space, claims));
      return reply.type("application/json").send(text);
    },
  );

  app.post<OfClaim>(
    "/spaces/:space/claims/:claim/report",
    {
      schema: { params: ClaimParams, body: ReportBody },
      config: {
        summary: "Keeps a claimed job, and stores its progress",
        answers: { 200: { meaning: "the worker still has it", body: Type.Object({ lsn: Type.Integer() }) }, 409: LOST },
      },
    },
    async (request) => {
      const { hold = HOLD, progress } = requireBody(request) as unknown as Static<typeof ReportBody>;
      const holdMs = readTime("hold", hold, HOLD_LIMIT);
      if (progress !== undefined) checkSettingsText(JSON.stringify(progress));
      const claim = readClaim(request.params);
      const { lsn } = await pool.write(request, (db, commit) =>
        withLease(db, claim, () => jobQueue.hold(db, commit, claim, { holdMs, progress })),
      );
      return { lsn };
    },
  );

  app.post<OfClaim>(
    "/spaces/:space/claims/:claim/complete",
    {
      schema: { params: ClaimParams, body: CompleteBody },
      config: {
        summary: "Ends a claimed job together with the operations of a transaction, all or none",
        answers: {
          200: {
            meaning: "result of each operation; null: this claim has ended the job before, and nothing was done again",
            body: Type.Object({ lsn: Type.Integer(), results: Type.Union([OperationResults, Type.Null()]) }),
          },
          409: LOST,
          412: "an item does not match its condition",
        },
      },
    },
    async (request) => {
      const { space } = request.params;
      const { operations = [] } = requireBody(request) as unknown as Static<typeof CompleteBody>;
      const changes = readOperations(operations);
      const claim = readClaim(request.params);
      const { value, lsn } = await pool.write(request, (db, commit) =>
        withLease(db, claim, () => jobQueue.complete(db, commit, claim)) === "completed"
          ? runOperations({ pool, db, commit, space }, changes)
          : null,
      );
      return { lsn, results: value };
    },
  );

  app.post<OfClaim>(
    "/spaces/:space/claims/:claim/fail",
    {
      schema: { params: ClaimParams, body: FailBody },
      config: {
        summary: "Says that a claimed job has failed",
        answers: {
          200: {
            meaning: "later: it begins again after a while; failed: it was set aside",
            body: Type.Object({ state: Type.Enum(["later", "failed"]) }),
          },
          409: LOST,
        },
      },
    },
    async (request) => {
      const { error, retries = RETRIES } = requireBody(request) as unknown as Static<typeof FailBody>;
      const failure = { error: error.slice(0, MAX_ERROR_LETTERS).toWellFormed(), retries };
      const claim = readClaim(request.params);
      const { value } = await pool.write(request, (db, commit) =>
        withLease(db, claim, () => jobQueue.fail(db, commit, claim, failure)),
      );
      return { state: value };
    },
  );
}
