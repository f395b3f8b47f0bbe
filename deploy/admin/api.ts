/**
 * The admin API for programs: `POST /api/v1/<operation>` starts an operation, `GET /api/v1/runs/<id>` tells how it goes.
 * A program sends its pass as `Authorization: Bearer`, so no website can act with the cookie of a person.
 */
import type { IncomingMessage } from "node:http";
import { HotspareError, isHotspareError, misused } from "../../shared/errors.ts";
import { json, type NodeRequest, type Reply } from "../../shared/wire/transport/node-server.ts";
import { choosePool } from "../cli/cluster/choose-pool.ts";
import { readJobs } from "../cli/jobs/pool-jobs.ts";
import { accessByHeader, requireOperator } from "./access.ts";
import type { Asked, Desk } from "./actions.ts";
import { fileOf } from "./run-file.ts";
import { openApi } from "./openapi.ts";
import { operationAt } from "./operations.ts";
import { fieldsIn, readFields } from "./request-body.ts";
import type { Run } from "./runs.ts";

export const API_PATH = "/api/v1/";
const RUNS = "runs/";
const FILES = "files/";
const JOBS = "jobs";
/** Most operations end within this time, so that a program needs no second request. */
const PATIENCE_MS = 1000;

/** `null`: there is nothing at this path. */
export async function answerApi({ request, path, query }: NodeRequest, desk: Desk): Promise<Reply | null> {
  const name = path.slice(API_PATH.length);
  if (name === "openapi.json") return json(200, openApi());
  const operation = operationAt(name);
  if (operation === null && !name.startsWith(RUNS) && !name.startsWith(FILES) && name !== JOBS) return null;
  try {
    const access = accessByHeader(request.headers.authorization, desk);
    if (access === null) throw new HotspareError("HS_TOKEN_NEEDED", {});
    if (name === JOBS) return await answerJobs({ request, query }, access.by, desk);
    if (name.startsWith(FILES)) return fileOf(desk.runs.find(name.slice(FILES.length)), access) ?? answerRun(null);
    if (operation === null) return answerRun(desk.runs.find(name.slice(RUNS.length)));
    if (request.method !== "POST") return { ...refusal(onlyPost(path)), status: 405, headers: { allow: "POST" } };
    const asked: Asked = { path: name, operation, fields: await readFields(request), by: access.by };
    if (isDryRun(query)) return json(200, await desk.plan(asked));
    requireOperator(access);
    const { id } = desk.start(asked, keyOf(request));
    await desk.runs.ended(id, PATIENCE_MS);
    return answerRun(desk.runs.find(id));
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    return refusal(error);
  }
}

/** The rows of `hotspare jobs --json`. */
async function answerJobs(
  { request, query }: Pick<NodeRequest, "request" | "query">,
  by: string,
  desk: Desk,
): Promise<Reply> {
  if (request.method === "POST")
    return {
      ...refusal(misused("use GET; jobs/retry and others change jobs")),
      status: 405,
      headers: { allow: "GET" },
    };
  const fields = fieldsIn(query);
  const strange = [...fields.keys()].find((name) => name !== "pool");
  if (strange !== undefined) throw misused(`there is no parameter ${strange}; there is pool`);
  const pool = choosePool(desk.config, fields.get("pool"));
  return json(200, await desk.look(by, (client) => readJobs(client, pool)));
}

/** @throws {HotspareError} HS_USAGE for another parameter, because a misspelt dry run would be a real one. */
function isDryRun(query: string): boolean {
  const values = [...fieldsIn(query)].map(([name, value]) => {
    if (name.replaceAll(/[-_]/g, "").toLowerCase() === "dryrun") return value !== "false";
    throw misused(`there is no parameter ${name}; there is dryRun. Send all others in the body`);
  });
  return values.includes(true);
}

function keyOf({ headers }: IncomingMessage): string | null {
  const key = headers["idempotency-key"];
  return typeof key === "string" && key !== "" ? key : null;
}

const onlyPost = (path: string): HotspareError =>
  new HotspareError("HS_USAGE", { reason: `use POST; POST ${path}?dryRun=true only says what would happen` });

/** `202` while the operation runs, with the address to ask again. A failure has the status of its error. */
function answerRun(run: Run | null): Reply {
  if (run === null)
    return json(404, { error: { code: "HS_USAGE", message: "There is no such run here", details: {} } });
  const location = `${API_PATH}${RUNS}${run.id}`;
  const status = run.end === null ? 202 : run.end.type === "done" ? 200 : run.end.error.status;
  return { ...json(status, { ...runMessage(run), location }), headers: { location } };
}

function runMessage({ id, operation, by, startedMs, steps, end }: Run) {
  const outcome = end?.type === "done" ? end.outcome : null;
  return {
    id,
    operation,
    by,
    state: end === null ? "running" : end.type,
    startedMs,
    endedMs: end?.atMs ?? null,
    steps,
    result: outcome?.text ?? null,
    command: outcome?.command ?? null,
    ...(outcome?.file !== undefined && { file: `${API_PATH}${FILES}${id}` }),
    ...(end?.type === "failed" ? errorMessage(end.error) : {}),
  };
}

const refusal = (error: HotspareError): Reply => json(error.status, errorMessage(error));

const errorMessage = ({ code, message, details }: HotspareError) => ({ error: { code, message, details } });
