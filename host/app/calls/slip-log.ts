/** Tells operators where an application forgot an `await`, or made another mistake that is no error. */
import type { FastifyRequest } from "fastify";
import { isHotspareError } from "../../../shared/errors.ts";
import type { Log } from "../../../shared/log.ts";
import {
  nearestPlace,
  outermostCaller,
  placeOfCall,
  type CallTrace,
} from "../../../shared/runtime/application-place.ts";
import { REQUEST_HEADER } from "../../../shared/wire/headers.ts";
import { differsInReplay, DoubtfulKeys, MAY_DIFFER } from "./doubtful-keys.ts";
import { OWN_CALLBACK, OWN_CODE, type PoolCalls, type Slip } from "./pool-calls.ts";
import { placeOfRoute } from "./route-place.ts";
import { freshValueAt } from "./source/fresh-value.ts";
import { explainMissingObject, IN_ROUTE } from "./source/missing-object.ts";
import { missedInHelper, type MissedValue } from "./source/missed-value.ts";
import { fieldOfPromise } from "./source/source-text.ts";
import { stateOf } from "./inner-promises.ts";
import { whyEmpty, type LostPart } from "./responses/lost-parts.ts";
import { SILENT_MS, type Holder } from "./responses/silent-routes.ts";
import { RouteSearch } from "./source/route-search.ts";
import { UnnamedFiles } from "./unnamed-files.ts";
import { NO_SCHEMA } from "../../store/schema/schema-entries.ts";

/** What SQLite, jobs and files say then. */
const LACKS_TABLES = /^no such table: \S+$|(?:Add jobTables to its|add `fileTables` to the application's) schema$/;
/** What Fastify's serializer says, without the word "response". An application may use the same words for its clients. */
const LACKS_FIELD = /^"[^"]*" is required!$/;

export const SLIP_FAILED = "an await or a catch is missing: a call failed, and nobody handled that";
export const SLIP_WAITED = "an answer waited for a call of the pool that the application did not await";
export const SLIP_UNUSED = "an application did not await a call of the pool, and sent its answer without the result";
export const SLIP_INSIDE = "an async function inside a write or read failed, and nobody handled that";
export const CALLBACK_FAILED = "a callback of the application failed";
export const SOCKET_UNHEARD = "a WebSocket of the application failed, and has no listener for errors";
export const LISTENER_FAILED = "a listener of the application failed";
export const KEY_DOUBTFUL = "writes of the application may be dropped, because their key repeats";
export const JOB_BUSY = "a job keeps its worker busy";
export const JOB_DROPPED = "a job of the application was not added";
export const WRITE_REFUSED = "a write of the application was refused";
export const REFUSAL_COMMITS = "a write of the application changes rows although it refuses the client";
export const CHANGE_DROPPED = "a statement of the application has not run";
export const FILE_UNNAMED = "a stored file of the application will be removed";
export const FILE_LOCAL = "the application saves a file that the next primary will not have";
export const ROWID_STALE = "last_insert_rowid() was used before this function had inserted a row";
export const WRITE_NESTED = "pool.write was called inside another write, and is a commit of its own";
export const ARGUMENT_IGNORED = "pool.write ignores an argument after its function";
export const WRITE_KEYLESS =
  "a write in a request has no key, and takes effect twice if a proxy sends the request again";
export const JOB_KEYLESS = "a write in a job has no key, and may take effect in each attempt";
export const JOB_UNAWAITED = "a job did not await a read, and ended without its result";
export const STEP_RENAMED = "a step of a job has another name in each attempt, and runs again";
export const STEP_UNKEPT = "a step of a job sets a value that is not kept";
export const JOB_ERRED = "a job returns an error, which counts as success";
export const JOB_MISREAD = "a job takes its argument for its data";
export const PROMISE_SENT = "a response of the application has a promise, which the client gets as {}";
export const ROUTE_SILENT = "a request of the application gets no response";
export const VALUE_MISSED = "the application misreads a result of the pool";
export const VALUE_FRESH = "after a takeover the application may answer with a value that it has not stored";
export const HELPER_UNAWAITED = "the application takes a promise for its result";
export const NO_TEXT = "an SQL statement uses a number or bytes as a text";
export const OBJECT_IN_TEXT = "an object has become a text in a value of an SQL statement";
export const JSON_EMPTY = "a result of the application loses its content";
export const SOCKET_UNAWAITED = "a listener of a WebSocket did not await a call of the pool";
export const VALUES_MISSING = "an SQL statement of the application got too few values: SQLite took NULL for the others";

const NO_SOCKET = /^\w+\.(?:on|once|send|close|addEventListener) is not a function$/;
const NO_PLUGIN =
  'A route gets a socket only with { websocket: true }, and after await app.register(import("@fastify/websocket"))';

/** Places whose calls end well are named once, and no more of them than this. */
const MAX_PLACES = 1000;
/** A helper may prepare many statements at one place, and SQL with values in its text is new each time. */
const MAX_AT_PLACE = 10;
/** Finding the place of a call takes time, so only the first results of a process are looked at. */
const MAX_RESULTS = 2000;
/** Of a statement, in the log. */
const MAX_LETTERS = 200;

const IN_SOURCE = { unawaited: HELPER_UNAWAITED, "local file": FILE_LOCAL } as const;

const SILENT_CAUSES: Readonly<Record<Holder, string>> = {
  hook: "its handler has not begun. A hook or parser without `async` must call done()",
  handler: "its handler has returned nothing. Is a `return` or reply.send(…) missing?",
  handshake:
    "its handler has not accepted the WebSocket. Is an `await` missing before app.register of @fastify/websocket?",
  hookReply: "one of its hooks has returned or awaited the reply, and nothing has sent it. Is .send(…) missing there?",
  reply:
    "its handler has returned or awaited the unsent reply. Is .send(…) missing? Await no reply.header(…) or .code(…)",
  errorHandler: "its error handler has sent nothing. It must call reply.send(…) for each error",
};

export class SlipLog {
  readonly keys = new DoubtfulKeys((found) => this.#log.warn(found, KEY_DOUBTFUL));
  readonly files = new UnnamedFiles();
  readonly #log: Pick<Log, "error" | "warn">;
  readonly #hasSchema: boolean;
  readonly #places = new Set<string>();
  readonly #statementsAt = new Map<string, number>();
  #lookups = 0;
  readonly #returns = new Set<string>();
  #results = 0;
  readonly #routes = new RouteSearch();

  constructor(log: Pick<Log, "error" | "warn">, { hasSchema }: { readonly hasSchema: boolean }) {
    this.#log = log;
    this.#hasSchema = hasSchema;
  }

  /** The author of an application without a schema sees the `create table`, and misses that `export` is absent. */
  explain(error: unknown): void {
    explainMissingObject(error, IN_ROUTE);
    if (!this.#hasSchema && error instanceof Error && LACKS_TABLES.test(error.message))
      error.message += `. The application ${NO_SCHEMA}`;
    if (error instanceof Error && "serialization" in error && LACKS_FIELD.test(error.message))
      error.message += " The response lacks this field of the route's schema. A write's result is in its `value`";
  }

  /** Without its plugin, the function of a WebSocket route gets the request in place of the socket. */
  explainHandshake(error: unknown): void {
    if (error instanceof TypeError && NO_SOCKET.test(error.message)) error.message += `. ${NO_PLUGIN}`;
  }

  /** `request`: a text for a WebSocket; `null` for a timer or a listener. */
  failed({ call, place, failure, isAwaited, isNested }: Slip, request: FastifyRequest | string | null): void {
    this.explain(failure?.error);
    const route = place === null && request !== null && typeof request === "object" ? placeOfRoute(request) : undefined;
    // A check that throws before it waits for anything still has its caller on the stack.
    const calledFrom = (call === OWN_CODE ? outermostCaller(failure?.error) : null) ?? undefined;
    const fields = { err: failure?.error, call, place, calledFrom, route, isAwaited, isNested, ...fieldsOf(request) };
    this.#log.error(fields, call === OWN_CALLBACK ? CALLBACK_FAILED : SLIP_FAILED);
  }

  /** `request`: method and path; `null`: none. */
  inside(error: unknown, request: string | null): void {
    this.explain(error);
    this.#log.error({ err: error, place: nearestPlace(error), request }, SLIP_INSIDE);
  }

  /** A listener of a WebSocket has thrown. */
  listener(error: unknown, event: string, request: string): void {
    this.#log.error({ err: error, of: "socket", event, request, place: nearestPlace(error) }, LISTENER_FAILED);
  }

  /** A WebSocket has an error, and no listener for it. */
  unheard(error: unknown, request: string): void {
    this.#log.error({ err: error, request }, SOCKET_UNHEARD);
  }

  /** The application may have wanted the answer to be first, so this is no error. */
  waited(slips: readonly Slip[], request: FastifyRequest): void {
    for (const { call, place, isAwaited } of slips)
      if (this.#isNewFor(request, place))
        this.#log.warn({ call, isAwaited, ...unawaitedAt(place, request) }, SLIP_WAITED);
  }

  /** The calls have ended before the answer, but nobody looked at their results. */
  unused(slips: readonly Slip[], request: FastifyRequest): void {
    for (const { call, place } of slips)
      if (this.#isNewFor(request, place)) this.#log.warn({ call, ...unawaitedAt(place, request) }, SLIP_UNUSED);
  }

  /** A handler that uses a promise in place of its result throws a TypeError, or refuses the request. */
  thrown(error: { readonly statusCode?: number }, calls: PoolCalls, request: FastifyRequest): void {
    const { unawaited } = calls;
    if (error instanceof TypeError || (error.statusCode ?? 500) < 500) this.unused(unawaited, request);
    // A helper has awaited its call, but the handler has not awaited the helper.
    if (error instanceof TypeError && unawaited.length === 0 && calls.lastFailure === null)
      this.waited(calls.open, request);
  }

  /** The handler ends its answer on the connection itself, where no hook of Fastify sees it. */
  endedRaw(
    { calls, hasThrown }: { readonly calls: PoolCalls; readonly hasThrown: boolean },
    request: FastifyRequest,
  ): void {
    if (hasThrown) return;
    this.unused(calls.unused, request);
    this.waited(calls.unawaited, request);
  }

  /** No error, because programs may rely on it. */
  missed(statement: string, missing: string, place: string | null): void {
    if (!this.#isNew(place, statement)) return;
    this.#log.warn({ place, statement: statement.slice(0, MAX_LETTERS), reason: missing }, VALUES_MISSING);
  }

  /** No error, because programs may rely on it. */
  nested(place: string | null, request: string | null): void {
    const reason = "the two do not commit together. Pass `db` to the helper";
    if (this.#isNew(place, WRITE_NESTED)) this.#log.warn({ place, request, reason }, WRITE_NESTED);
  }

  /** No error, because programs may rely on it. */
  surplus(place: string | null, request: string | null): void {
    const reason = "a name comes before the function, and the function takes values from the variables around it";
    if (this.#isNew(place, ARGUMENT_IGNORED)) this.#log.warn({ place, request, reason }, ARGUMENT_IGNORED);
  }

  /** No error, because the application may use the rows after the write. */
  nestedRead(place: string | null, request: string | null): void {
    const reason = "inside a write, pool.read returns only a promise. Read from the `db` of that write";
    if (this.#isNew(place, VALUE_MISSED)) this.#log.warn({ place, request, reason }, VALUE_MISSED);
  }

  /** No error, because the write may have done its work before. */
  uncalled(place: string | null, request: string | null): void {
    const reason = "the function of pool.write has returned a function. Call that one, as in run(…)";
    if (this.#isNew(place, CHANGE_DROPPED)) this.#log.warn({ place, request, reason }, CHANGE_DROPPED);
  }

  /** No error, because the application may look at the result. */
  returnedError(place: string | null, request: string | null): void {
    const reason = "the function of pool.write has returned an Error, so the write commits. Write `throw` to undo it";
    if (this.#isNew(place, JSON_EMPTY)) this.#log.warn({ place, request, reason }, JSON_EMPTY);
  }

  /** No error, because the application may record the refusal. */
  changedAfterRefusal(place: string | null, request: string | null): void {
    const reason = "the client gets an error, and the write commits. Is a `return` missing before reply.code?";
    if (this.#isNew(place, REFUSAL_COMMITS)) this.#log.warn({ place, request, reason }, REFUSAL_COMMITS);
  }

  /** No error, for the same reason. */
  refusedAfterChange(place: string | null, request: string | null): void {
    const reason = "the client gets an error, and the rows that were changed before commit. Write `throw` to undo them";
    if (this.#isNew(place, REFUSAL_COMMITS)) this.#log.warn({ place, request, reason }, REFUSAL_COMMITS);
  }

  /** No error, because the text may be meant as a result. */
  returnedSql(place: string | null, request: string | null): void {
    const reason = "the function of pool.write has returned SQL. Run it, as in db.prepare(sql).run(values)";
    if (this.#isNew(place, CHANGE_DROPPED)) this.#log.warn({ place, request, reason }, CHANGE_DROPPED);
  }

  /** No error, because programs may rely on it. `sql`: `null` if several statements have not run. */
  unrun(place: string | null, request: string | null, sql: string | null): void {
    const which = sql === null ? "each one" : quoted(sql);
    const reason = `the function of pool.write prepares a statement and drops it. Call .run() on ${which}`;
    if (this.#isNewStatement(place, CHANGE_DROPPED, which)) this.#log.warn({ place, request, reason }, CHANGE_DROPPED);
  }

  /** No error, because the write may be one that can be repeated. */
  keyless(place: string | null, request: string | null): void {
    const reason = "pass the request to pool.write in place of null";
    if (this.#isNew(place, WRITE_KEYLESS)) this.#log.warn({ place, request, reason }, WRITE_KEYLESS);
  }

  /** Only the source shows whether the handler has made a key, or its client. `findPlace` takes some time. */
  keyed(argument: "key" | "name", key: string, findPlace: () => string | null, request: string | null): void {
    if (this.#lookups >= MAX_PLACES || !MAY_DIFFER[argument].test(key)) return;
    this.#lookups += 1;
    const place = findPlace();
    if (place === null || !this.#isNew(place, WRITE_KEYLESS) || !differsInReplay(argument, key, place)) return;
    const reason = `its ${argument} is another one in each attempt. Pass the request to pool.write, and only fixed names`;
    this.#log.warn({ place, request, reason }, WRITE_KEYLESS);
  }

  /** The request is about to be answered with success. */
  succeeded(calls: PoolCalls, request: FastifyRequest): void {
    if (calls.lastFailure !== null) this.#hidden(calls);
    if (calls.forgives)
      for (const { type, ...found } of this.#routes.find(calls))
        if (this.#isNew(found.place, IN_SOURCE[type])) this.#log.warn(found, IN_SOURCE[type]);
    const trace = this.files.find(calls);
    if (trace === null) return;
    const place = placeOfCall(trace, null);
    const reason = "the write of this request has not called pool.files.put(db, commit, place, content)";
    if (this.#isNew(place, FILE_UNNAMED)) this.#log.warn({ place, reason, ...fieldsOf(request) }, FILE_UNNAMED);
  }

  /** A wrong call fails each time, so no `catch` or `Promise.allSettled` is meant for it. */
  #hidden({ lastFailure, firstSlip, unawaited, request }: PoolCalls): void {
    const error = lastFailure?.error;
    if (!isHotspareError(error) || error.code !== "HS_WRITE_MISUSE") return;
    // The log has other lines for a missing `await`.
    if (firstSlip !== null || unawaited.length > 0) return;
    const place = nearestPlace(error);
    const reason = `${request}: ${String(error.details["reason"])}, at ${place}`;
    if (this.#isNew(place, WRITE_REFUSED)) this.#log.error({ reason }, WRITE_REFUSED);
  }

  /** The log has other lines for a promise that has failed, and for a call of the pool without `await`. */
  lost({ path, value }: LostPart, calls: PoolCalls | undefined, request: FastifyRequest): void {
    const place = placeOfRoute(request);
    if (!(value instanceof Promise)) return this.emptied(value, place, calls?.request ?? null);
    if (calls?.unawaited.length !== 0 || stateOf(value) === "rejected") return;
    const cure = path.endsWith("]") ? "Write `await Promise.all(…)` around the list" : "Write `await` before it";
    const reason = `response${path.slice(0, MAX_LETTERS)} is a promise, which the client gets as {}. ${cure}`;
    if (this.#isNew(place, PROMISE_SENT)) this.#log.warn({ place, reason, ...fieldsOf(request) }, PROMISE_SENT);
  }

  /** No error, because the application may wait on purpose. */
  silent(by: Holder, request: FastifyRequest): void {
    const reason = `after ${SILENT_MS / 1000} s ${SILENT_CAUSES[by]}`;
    this.#log.warn({ place: placeOfRoute(request), reason, ...fieldsOf(request) }, ROUTE_SILENT);
  }

  /** Looks once for each place at what the application does with the result of a call. */
  returned(find: (place: string) => MissedValue | null, trace: CallTrace | null, request: string | null): void {
    if (trace === null || this.#results >= MAX_RESULTS) return;
    this.#results += 1;
    const place = placeOfCall(trace, null);
    if (place === null || this.#returns.has(place)) return;
    this.#returns.add(place);
    const missed = find(place);
    if (missed !== null) this.#log.warn({ ...missed, request }, VALUE_MISSED);
    const reason = request === null ? null : freshValueAt(place);
    if (reason !== null) this.#log.warn({ place, request, reason }, VALUE_FRESH);
  }

  /** The request has begun a write while one of its functions still waited for a read. */
  overlapped(calls: PoolCalls): void {
    if (calls.route === null || !this.#isNew(calls.route, VALUE_MISSED)) return;
    const missed = missedInHelper(calls.route);
    if (missed === null) return;
    this.#routes.skip(calls.route);
    this.#log.warn({ ...missed, request: calls.request }, VALUE_MISSED);
  }

  /** No error, because the write has committed. */
  emptied(value: LostPart["value"], place: string | null, request: string | null): void {
    if (this.#isNew(place, JSON_EMPTY)) this.#log.warn({ place, request, reason: whyEmpty(value) }, JSON_EMPTY);
  }

  /** A listener of a WebSocket has not used the result of a call. */
  unawaited({ call, place }: Slip, request: string): void {
    if (this.#isNew(place)) this.#log.warn({ call, place, request }, SOCKET_UNAWAITED);
  }

  objectText(reason: string, place: string | null): void {
    if (this.#isNew(place, reason)) this.#log.warn({ place, reason }, OBJECT_IN_TEXT);
  }

  /** A helper may write many columns at one place. */
  noText(reason: string, place: string | null): void {
    if (this.#isNew(place, reason)) this.#log.warn({ place, reason }, NO_TEXT);
  }

  unreadRows(method: "run" | "exec", sql: string, place: string | null, request: string | null): void {
    const reason =
      method === "run"
        ? `run() returns no rows, and its \`changes\` is that of an earlier statement. Call all() or get() on ${quoted(sql)}`
        : `db.exec returns no rows. Call db.prepare(sql).all() for ${quoted(sql)}`;
    if (this.#isNewStatement(place, VALUE_MISSED, sql)) this.#log.warn({ place, request, reason }, VALUE_MISSED);
  }

  doubtfulId(sql: string, place: string | null, request: string | null): void {
    const reason = `lastInsertRowid is that of another row if ${quoted(sql)} adds none. Write \`returning id\`, and call get()`;
    if (this.#isNewStatement(place, VALUE_MISSED, sql)) this.#log.warn({ place, request, reason }, VALUE_MISSED);
  }

  staleRowid(place: string | null): void {
    const reason = "its value is of another write. Return the id from the write that inserts the row";
    if (this.#isNew(place, ROWID_STALE)) this.#log.warn({ place, reason }, ROWID_STALE);
  }

  /** The place may be in a helper, before which several routes lack an `await`. */
  #isNewFor(request: FastifyRequest, place: string | null): boolean {
    return this.#isNew(place, placeOfRoute(request) ?? "");
  }

  #isNewStatement(place: string | null, slip: string, sql: string): boolean {
    const count = this.#statementsAt.get(`${place} ${slip}`) ?? 0;
    if (count >= MAX_AT_PLACE || !this.#isNew(place, `${slip} ${sql}`)) return false;
    this.#statementsAt.set(`${place} ${slip}`, count + 1);
    return true;
  }

  #isNew(place: string | null, what = ""): boolean {
    const key = `${place} ${what}`;
    if (place === null || this.#places.has(key) || this.#places.size >= MAX_PLACES) return false;
    this.#places.add(key);
    return true;
  }
}

const quoted = (sql: string): string => `"${sql.trim().slice(0, MAX_LETTERS)}"`;

function fieldsOf(request: FastifyRequest | string | null): object {
  if (request === null) return {};
  if (typeof request === "string") return { request };
  return { method: request.method, path: request.originalUrl, requestId: request.headers[REQUEST_HEADER] };
}

function unawaitedAt(place: string | null, request: FastifyRequest): object {
  const field = (place === null ? null : fieldOfPromise(place)) ?? undefined;
  return { place, field, route: placeOfRoute(request), ...fieldsOf(request) };
}
