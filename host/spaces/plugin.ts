/**
 * Spaces, the default application: JSON documents and files in named spaces, with transactions, conditional requests,
 * paging, resumable uploads, jobs, and a change feed. `docs/spaces.md` is its manual.
 */
import type { FastifyInstance, FastifySchemaCompiler } from "fastify";
import type { App, AppOptions } from "../app/app.ts";
import { ChangeHub } from "./changes/change-hub.ts";
import { registerChanges } from "./changes/change-routes.ts";
import { registerDocuments } from "./document-routes.ts";
import { registerFiles } from "./file-routes.ts";
import { guardSpaces } from "./http/authorization.ts";
import { acceptJson } from "./http/json-body.ts";
import { registerClaims } from "./claim-routes.ts";
import { registerJobs } from "./job-routes.ts";
import { JobWatch } from "./jobs/job-watch.ts";
import { serveOpenApi } from "./openapi.ts";
import { registerSpaces } from "./space-routes.ts";
import { TombstonePurge } from "./tables/tombstone-purge.ts";
import { registerTransactions } from "./transaction-routes.ts";
import { registerUploads } from "./upload-routes.ts";
import type { TSchema } from "typebox";
import { Check, Compile, Errors, type Validator } from "typebox/schema";
import { HotspareError } from "../../shared/errors.ts";

export { newestLsn, schema } from "./tables/schema.ts";

const spaces = ((app: FastifyInstance, { pool, clock, settings }: AppOptions) => {
  app.setValidatorCompiler(compileValidator);
  guardSpaces(app, { clock, settings });
  acceptJson(app);
  serveOpenApi(app);
  registerSpaces(app, pool);
  registerDocuments(app, pool);
  registerTransactions(app, pool);
  registerJobs(app, pool);
  registerClaims(app, { pool, watch: new JobWatch({ pool, clock }), settings });
  registerChanges(app, new ChangeHub({ pool, clock }));
  void app.register(async (streams) => registerFiles(streams, pool));
  void app.register(async (streams) => registerUploads(streams, pool, clock));
  const purge = new TombstonePurge({ pool, clock, settings });
  app.addHook("onClose", () => purge.stop());
}) satisfies App;

export default spaces;

/** Compiling a schema takes milliseconds, about as long as so many checks without it. */
const UNCOMPILED_CHECKS = 50;

/**
 * Checks a request against its TypeBox schema, without converting, adding or removing anything. Validator compiler for
 * Fastify.
 */
const compileValidator: FastifySchemaCompiler<TSchema> = ({ schema, httpPart }) => {
  let checks = 0;
  let compiled: Validator | null = null;
  return (value: unknown) => {
    if (++checks > UNCOMPILED_CHECKS) compiled ??= Compile(schema);
    if (compiled?.Check(value) ?? Check(schema, value)) return { value };
    const [, [first]] = Errors(schema, value);
    const { instancePath = "", keyword = "", message = "is not accepted" } = first ?? {};
    const reason = `${instancePath} ${keyword === "boolean" ? "is not known" : message}`.trim();
    return { error: refusal(httpPart ?? "body", reason) };
  };
};

function refusal(part: string, reason: string): HotspareError {
  return part === "body"
    ? new HotspareError("HS_BODY_INVALID", { reason })
    : new HotspareError("HS_REQUEST_INVALID", { reason: `${part} ${reason}` });
}
