/**
 * Answers a person who operates the cluster from a proxy's page: form, dry run, progress and result.
 * A change needs the cookie of the sign-in, the page's own origin, and a value that only the page knows.
 */
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { isHotspareError, type HotspareError } from "../../shared/errors.ts";
import { json, type NodeRequest, type Reply } from "../../shared/wire/transport/node-server.ts";
import { choosePool } from "../cli/cluster/choose-pool.ts";
import { readDrills } from "../cli/drill/drills.ts";
import { failedJobs, readJobs } from "../cli/jobs/pool-jobs.ts";
import { requireOperator, type Access } from "./access.ts";
import type { Asked, Desk } from "./actions.ts";
import { CHOOSE, formPage, impossiblePage, lostPage, planPage, refusalPage, runPage } from "./action-page.ts";
import { drillsPage } from "./drills-page.ts";
import { eventsPage } from "./events-page.ts";
import { jobsPage, type ShownJobs } from "./jobs-page.ts";
import { missingField, type Fields, type PageOperation } from "./operation.ts";
import { operationAt } from "./operations.ts";
import { goTo, page } from "./page-reply.ts";
import { fieldsIn, readFields } from "./request-body.ts";
import { fileOf } from "./run-file.ts";
import {
  askToSignIn,
  isOwnOrigin,
  OLD_SIGN_IN,
  OLD_SIGN_OUT,
  PAGE_PATH,
  sessionOf,
  SIGN_IN,
  SIGN_OUT,
  signIn,
  signOut,
} from "./sign-in.ts";

export const ACTIONS_PATH = `${PAGE_PATH}operate/`;
const RUNS = "run/";
const FILES = "file/";
/** For the script of the overview, which is the same for everybody. */
const WHO = "who";
const JOBS = "jobs";
const EVENTS = "events";
const DRILLS = "drills";
/** Hidden fields of the forms, besides those of the operation. */
const GUARD = "hotspare-guard";
const ONCE = "hotspare-once";
const FILLED = "hotspare-filled";
/** Most operations end within this time, so that the next page has the result. */
const PATIENCE_MS = 1000;

/** `null`: there is nothing at this path. */
export async function answerPerson(asked: NodeRequest, desk: Desk): Promise<Reply | null> {
  const { request, path, query } = asked;
  const name = path.slice(ACTIONS_PATH.length);
  if (path === SIGN_IN || path === OLD_SIGN_IN) return await signIn(asked, desk);
  if (path === SIGN_OUT || path === OLD_SIGN_OUT) return signOut(path, desk);
  if (name === WHO) return tellWho(request, desk);
  const operation = operationAt(name);
  if (operation === null && !name.startsWith(RUNS) && !name.startsWith(FILES) && ![JOBS, EVENTS, DRILLS].includes(name))
    return page(404, refusalPage("There is no such page."));
  const signedIn = sessionOf(request, desk);
  if (signedIn === null) return askToSignIn(desk, null);
  const { access: session, cookie } = signedIn;
  if (name === JOBS) return await showJobs(fieldsIn(query), session, desk);
  if (name === EVENTS) return await showEvents(path, fieldsIn(query), session, desk);
  if (name === DRILLS) return await showDrills(session, desk);
  if (name.startsWith(FILES)) return fileOf(desk.runs.find(name.slice(FILES.length)), session) ?? page(404, lostPage());
  if (operation === null) return showRun(name.slice(RUNS.length), fieldsIn(query), desk);
  const visit: Visit = { path, name, operation, session, guard: guardOf(cookie) };
  try {
    if (request.method !== "POST") return await showPlan(fieldsIn(query), visit, desk);
    return await start(request, visit, desk);
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    const home = homeOf(operation, fieldsIn(query));
    if (request.method !== "POST") return page(error.status, impossiblePage(operation.title, error.message, home));
    return page(error.status, refusalPage(error.message, error.code === "HS_USAGE" ? path : null));
  }
}

function tellWho(request: IncomingMessage, desk: Desk): Reply {
  return json(200, { by: sessionOf(request, desk)?.access.by ?? null, signOut: SIGN_OUT });
}

interface Visit {
  readonly path: string;
  /** Path of the operation. */
  readonly name: string;
  readonly operation: PageOperation;
  readonly session: Access;
  readonly guard: string;
}

/** Asks for what is missing first. After a form, an error appears in the form, with what was typed. */
async function showPlan(fields: Fields, { path, name, operation, session, guard }: Visit, desk: Desk): Promise<Reply> {
  const given = new Map(fields);
  const isFilled = given.delete(FILLED);
  const home = homeOf(operation, given);
  const form = async (error: HotspareError | null): Promise<Reply> => {
    const offered = await offeredFields(operation, given, { by: session.by, desk });
    return page(
      error?.status ?? 200,
      formPage({ operation: offered, fields: given, path, filled: FILLED, home, error }),
    );
  };
  const asksFirst = operation.asksFirst === true && [...given.keys()].every((name) => name === "pool");
  if (!isFilled && (asksFirst || missingField(operation, given) !== null)) return await form(null);
  try {
    const asked: Asked = { path: name, operation, fields: given, by: session.by };
    const plan = await desk.plan(asked);
    const once = createHash("sha256").update(`${guard} ${desk.nowMs} ${name}`).digest("hex");
    const hidden = { [GUARD]: guard, [ONCE]: once };
    return page(200, planPage({ plan, operation, fields: given, path, hidden, home }));
  } catch (error) {
    if (!isHotspareError(error) || !isFilled) throw error;
    return await form(error);
  }
}

/** The operation with the values that its cluster offers now. */
async function offeredFields(
  { title, fields, offers }: PageOperation,
  given: Fields,
  { by, desk }: { readonly by: string; readonly desk: Desk },
): Promise<Pick<PageOperation, "title" | "fields">> {
  if (offers === undefined) return { title, fields };
  const offered = await desk.look(by, (client) => offers(client, given));
  const withChoices = fields.map((field) => {
    const choices = offered.get(field.name) ?? [];
    return choices.length === 0 ? field : { ...field, choices };
  });
  return { title, fields: withChoices };
}

async function start(request: IncomingMessage, visit: Visit, desk: Desk): Promise<Reply> {
  const { name, operation, session, guard } = visit;
  const given = new Map(await readFields(request));
  if (!isOwnOrigin(request) || given.get(GUARD) !== guard)
    return page(403, refusalPage("The request came from another page."));
  const once = given.get(ONCE) ?? null;
  const chosen = given.get(CHOOSE);
  for (const own of [GUARD, ONCE, CHOOSE]) given.delete(own);
  if (chosen !== undefined) return await showPlan(given.set("to", chosen), visit, desk);
  requireOperator(session);
  // A second click finds the run of the first.
  const { id } = desk.start({ path: name, operation, fields: given, by: session.by }, once);
  await desk.runs.ended(id, PATIENCE_MS);
  // Its page leads back to that pool.
  const from =
    operation.home === undefined ? "" : `?${new URLSearchParams({ pool: given.get("pool") ?? "" }).toString()}`;
  return goTo(`${ACTIONS_PATH}${RUNS}${id}${from}`);
}

function showRun(id: string, fields: Fields, { runs }: Desk): Reply {
  const run = runs.find(id);
  if (run === null) return page(404, lostPage());
  const operation = operationAt(run.operation);
  const file = `${ACTIONS_PATH}${FILES}${id}`;
  return page(200, runPage(run, { title: operation?.title ?? run.operation, home: homeOf(operation, fields), file }));
}

const homeOf = (operation: PageOperation | null, fields: Fields): string =>
  operation?.home === undefined ? "/" : `${ACTIONS_PATH}${operation.home(fields)}`;

/** Asks the primary only when somebody looks, and only for people who have signed in: errors may name customers. */
async function showJobs(fields: Fields, { by, role }: Access, desk: Desk): Promise<Reply> {
  try {
    const pool = choosePool(desk.config, fields.get("pool") || undefined);
    const ask = (): Promise<ShownJobs> =>
      desk.look(by, async (client) => {
        const jobs = await readJobs(client, pool);
        return { ...jobs, failed: await failedJobs(client, jobs) };
      });
    const found = await desk.jobs.at(pool, ask).catch(problemOf);
    const actions = role === "operate" ? ACTIONS_PATH : null;
    return page(200, jobsPage({ cluster: desk.config.cluster, pool, found, actions }));
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    return page(error.status, impossiblePage("Jobs", error.message));
  }
}

/** Only for people who have signed in, because decisions name persons and their reasons. */
async function showEvents(path: string, fields: Fields, { by }: Access, desk: Desk): Promise<Reply> {
  const found = await desk.events(by);
  const [find, troubles] = [fields.get("find") ?? "", fields.get("troubles") === "1"];
  return page(200, eventsPage({ found, find, source: fields.get("source") ?? "", troubles, path }));
}

async function showDrills({ by, role }: Access, desk: Desk): Promise<Reply> {
  try {
    const known = await desk.look(by, readDrills);
    const form = role === "operate" ? `${ACTIONS_PATH}drill` : null;
    return page(200, drillsPage({ cluster: desk.config.cluster, known, nowMs: desk.nowMs, form }));
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    return page(error.status, impossiblePage("Drills", error.message));
  }
}

/** Without a primary the page stays, and says that it knows nothing. */
function problemOf(error: unknown): string {
  if (!isHotspareError(error) || error.code === "HS_USAGE") throw error;
  return error.message;
}

const guardOf = (cookie: string): string => createHash("sha256").update(`hotspare form ${cookie}`).digest("hex");
