/**
 * Converts errors of handlers, hooks and Fastify to problem documents with stable codes. An unexpected error becomes
 * HS_INTERNAL: the client does not see its text, and the log has it.
 */
import { Readable } from "node:stream";
import { LogController, type FastifyError, type FastifyReply, type FastifyRequest } from "fastify";
import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import { STATUS_CODES, validateHeaderName, validateHeaderValue } from "../../shared/net/node-http.ts";
import { nearestPlace, withLongStacks } from "../../shared/runtime/application-place.ts";
import { REQUEST_HEADER } from "../../shared/wire/headers.ts";
import { makeProblem, problemOf, PROBLEM_TYPE, type Problem } from "../../shared/wire/problem.ts";
import { placeOfRoute } from "./calls/route-place.ts";

/** Seconds after which a refused request may be tried again. */
const RETRY_AFTER = "1";

/** Errors of Hotspare that only a change of the application mends. */
const MISTAKES: ReadonlySet<string> = new Set([
  "HS_WRITE_ASYNC",
  "HS_WRITE_DENIED",
  "HS_WRITE_MISUSE",
  "HS_JOB_INVALID",
  // No mistake of the application, but nothing else tells of it.
  "HS_FILE_DAMAGED",
]);

/** Fastify's error handler. `isLogged`: operators know of the error already. */
export function sendErrorResponse(
  error: unknown,
  request: FastifyRequest,
  reply: FastifyReply,
  isLogged = false,
): void {
  const problem = problemFor(error, request);
  // If the application's error handler fails, the error that it was to handle would be lost.
  const first = unjudged.get(request);
  if (unjudged.delete(request) && first !== error && problem.status >= 500) logIfMistake(first, request, 500);
  if (!isLogged) logIfMistake(error, request, problem.status);
  // Such as `retry-after` of a 429.
  if (statusOf(error) !== null) void reply.headers(fieldsOf(error));
  removeInvalidHeaders(reply);
  sendProblem(reply, problem);
}

/** Such a header would make the answer to its own error fail, too, and Fastify would then send the text of that error. */
export function removeInvalidHeaders(reply: FastifyReply): void {
  for (const [name, value] of Object.entries(reply.getHeaders())) {
    try {
      validateHeaderName(name);
      validateHeaderValue(name, String(value));
    } catch {
      reply.removeHeader(name);
      // The failed attempt has left its own, such as "OK".
      reply.raw.statusMessage = "";
    }
  }
}

/** An error of an HTTP client has all headers of another server's answer, so only those that belong to a refusal count. */
const fieldsOf = (error: unknown): Record<string, string> =>
  Object.fromEntries(
    Object.entries((error as { readonly headers?: Record<string, string> }).headers ?? {}).filter(([name]) =>
      /^(?:allow|content-range|retry-after|www-authenticate)$/i.test(name),
    ),
  );

/** Errors that have not reached `sendErrorResponse`. They never do if the application has its own error handler. */
const unjudged = new WeakMap<FastifyRequest, unknown>();

/** Call it before any error handler runs. */
export function noteError(request: FastifyRequest, error: unknown): void {
  unjudged.set(request, error);
}

/** Call it for each answer. Logs an error for which the application's own handler answers with 5xx or 2xx, or which is surely a bug. */
export function logHandledError(request: FastifyRequest, { statusCode }: FastifyReply): void {
  const error = unjudged.get(request);
  // A handler that forgets `reply.code` answers with 200.
  const isHidden = statusCode < 300 && error instanceof Error && statusOf(error) === null;
  if ((statusCode >= 500 || isHidden || isBug(error)) && unjudged.delete(request)) logIfMistake(error, request, 500);
}

/** Logs the error to which the application's own handler gives no answer. */
export function logUnanswered(request: FastifyRequest): void {
  const error = unjudged.get(request);
  if (unjudged.delete(request)) logFailure(request, error, error);
}

/** The result code of SQLite for a wrong statement. A broken constraint has another one, and may be the client's fault. */
const SQLITE_ERROR = 1;

function isBug(error: unknown): boolean {
  if (isHotspareError(error)) return MISTAKES.has(error.code);
  if (!(error instanceof Error) || statusOf(error) !== null) return false;
  return (
    error instanceof TypeError ||
    error instanceof ReferenceError ||
    ("errcode" in error && error.errcode === SQLITE_ERROR)
  );
}

const refusals = new WeakSet<HotspareError>();

/** Call it on a primary. Proxies repeat a request that ends with the refusal of a standby, until they report that there is no primary. */
export function logKeptRefusal(request: FastifyRequest, error: unknown): void {
  if (!isHotspareError(error) || error.code !== "HS_NOT_PRIMARY") return;
  if (!refusals.has(error)) return void refusals.add(error);
  const text =
    'the application has kept a call that failed while this host was a standby. Fill caches in pool.on("primary", …)';
  logFailure(request, new Error(text), error);
}

/**
 * Logs a 5xx of a handler that has not thrown. 503 is a refusal on purpose.
 * @param caught the last failure of the pool in this request, which need not be the cause
 */
export function logOwnStatus(request: FastifyRequest, reply: FastifyReply, payload: unknown, caught: unknown): void {
  const statusCode = isWebResponse(payload) ? payload.status : reply.statusCode;
  if (statusCode < 500 || statusCode === 503 || problems.has(reply)) return;
  const earlier = caught === undefined ? "" : `. Earlier it caught this, which may be unrelated: ${reasonOf(caught)}`;
  const error = withLongStacks(() => new Error(`the handler answered with status ${statusCode}${earlier}`));
  logFailure(request, error, error);
}

/** The first use of the global class would load all of `fetch`. */
const isWebResponse = (payload: unknown): payload is Response =>
  Object.prototype.toString.call(payload) === "[object Response]";

/** Answers of the host itself. */
const problems = new WeakSet<FastifyReply>();

function logIfMistake(error: unknown, request: FastifyRequest, status: number): void {
  // A client that left in the middle of its body is no fault of the application.
  const hasLeft = request.raw.errored !== null && request.raw.errored === error;
  const isOfApplication = !isHotspareError(error) || MISTAKES.has(error.code);
  const err = resultTooLarge(error) ?? unsentBigint(error) ?? (status >= 500 && isOfApplication ? error : NONE);
  if (err !== NONE && !hasLeft) logFailure(request, err, error);
}

/** After the head has left, Fastify only breaks the connection when the stream of an answer fails. */
export function logLateFailure(payload: unknown, request: FastifyRequest, { raw }: FastifyReply): void {
  if (!(payload instanceof Readable)) return;
  payload.once("error", (error) => {
    // A client that left has ended the stream itself.
    if (raw.headersSent && !raw.destroyed) logFailure(request, error, error);
  });
}

/** A pipe destroys the answer without an event if a part is neither text nor bytes. */
export function logPipedObjects(source: Readable, request: FastifyRequest, { raw }: FastifyReply): void {
  if (!source.readableObjectMode) return;
  raw.once("close", () => {
    if (raw.errored instanceof TypeError) logFailure(request, raw.errored, raw.errored);
  });
}

export function logFailure(
  request: FastifyRequest,
  err: unknown,
  thrown: unknown,
  more: { readonly isAnswered?: true } = {},
): void {
  const { log, method, originalUrl: path, headers } = request;
  const place = nearestPlace(thrown);
  // Without a line of its own the error may be of a hook, too.
  const where = place === null ? { place: placeOfRoute(request), isOfRoute: true } : { place };
  log.error({ err, method, path, ...where, ...more, requestId: headers[REQUEST_HEADER] }, "a request failed");
}

/** Fastify reports the failure of an `onResponse` hook only in its log of all requests, which is off. */
export class RequestLog extends LogController {
  override requestCompleted(error: Error | null | undefined, request: FastifyRequest, { raw }: FastifyReply): void {
    // An error of the connection arrives here, too, and the scope has logged it.
    if (error && raw.writableFinished) logFailure(request, error, error, { isAnswered: true });
  }
}

/** An application may throw anything, also `null`. */
const NONE = Symbol("no error to log");

/** The client gets 413, although its request may be tiny. */
function resultTooLarge(error: unknown): Error | null {
  if (!isHotspareError(error) || error.code !== "HS_WRITE_TOO_LARGE" || error.details["of"] !== "result") return null;
  const { found, accepted } = error.details;
  const sizes = `${String(found)} bytes, and the limit is ${String(accepted)}`;
  return new Error(`the function of pool.write returned ${sizes}. Return less, and get the rest with pool.read`);
}

/** Fastify throws this after the handler has returned, so no line of the application is on the stack. */
const unsentBigint = (error: unknown): Error | null =>
  error instanceof TypeError &&
  error.message === "Do not know how to serialize a BigInt" &&
  nearestPlace(error) === null
    ? new Error(
        "the response has a bigint, which JSON cannot hold. SQLite returns one for an integer beyond 2^53: select cast(… as text), or return String(value)",
      )
    : null;

/** Answers in place of an application that wrote to the socket itself. An answer that has begun must not look complete. */
export function sendRawError(error: unknown, request: FastifyRequest, { raw }: FastifyReply, isLogged: boolean): void {
  if (!isLogged) logFailure(request, error, error);
  if (raw.headersSent || raw.destroyed) return void raw.destroy();
  const problem = problemFor(error, request);
  for (const name of raw.getHeaderNames()) raw.removeHeader(name);
  if (problem.status === 503) raw.setHeader("retry-after", RETRY_AFTER);
  // Text and length of the application's answer would stay otherwise.
  const body = JSON.stringify(problem);
  const headers = { "content-type": PROBLEM_TYPE, "content-length": Buffer.byteLength(body) };
  raw.statusMessage = "";
  raw.writeHead(problem.status, headers).end(body);
}

export function sendNotFound(request: FastifyRequest, reply: FastifyReply): void {
  sendProblem(reply, problemOf(absent(request)));
}

export function sendProblem(reply: FastifyReply, problem: Problem): void {
  problems.add(reply);
  if (problem.status === 503) reply.header("retry-after", RETRY_AFTER);
  void reply.code(problem.status).type(PROBLEM_TYPE).send(JSON.stringify(problem));
}

function problemFor(error: unknown, request: FastifyRequest): Problem {
  if (isHotspareError(error)) return problemOf(error);
  const known = fromFastify(error, request);
  if (known) return problemOf(known);
  const status = statusOf(error);
  if (status === null)
    return makeProblem({
      status: 500,
      code: "HS_INTERNAL",
      detail: "The application failed; see the log of its host",
    });
  const { code, message } = error as FastifyError;
  const detail = typeof message === "string" ? message : (STATUS_CODES[status] ?? "");
  return makeProblem({ status, code: typeof code === "string" ? code : `HTTP_${status}`, detail });
}

function fromFastify(error: unknown, request: FastifyRequest): HotspareError | null {
  if (!(error instanceof Error)) return null;
  const { code, validation } = error as Partial<FastifyError>;
  if (validation) return new HotspareError("HS_REQUEST_INVALID", { reason: error.message });
  switch (code) {
    case "FST_ERR_CTP_BODY_TOO_LARGE":
      return new HotspareError("HS_BODY_TOO_LARGE", { accepted: request.routeOptions.bodyLimit ?? 0 });
    case "FST_ERR_CTP_INVALID_MEDIA_TYPE":
      return new HotspareError("HS_MEDIA_TYPE", {
        found: request.headers["content-type"] ?? "(none)",
        reason: acceptedTypes(request),
      });
    case "FST_ERR_CTP_INVALID_JSON_BODY":
    case "FST_ERR_CTP_EMPTY_JSON_BODY":
    case "FST_ERR_CTP_INVALID_CONTENT_LENGTH":
      return new HotspareError("HS_BODY_INVALID", { reason: error.message });
    case "FST_ERR_BAD_URL":
    case "FST_ERR_MAX_LIMIT":
      return new HotspareError("HS_REQUEST_INVALID", { reason: error.message });
    case "FST_ERR_NOT_FOUND":
      return absent(request);
    default:
      return null;
  }
}

/** Returns the 4xx status of an error that an application threw for the client; `null` if it has none. */
function statusOf(error: unknown): number | null {
  const status = (error as Partial<FastifyError> | null)?.statusCode;
  return status !== undefined && (error instanceof Error || Number.isInteger(status)) && status >= 400 && status < 500
    ? status
    : null;
}

const absent = (request: FastifyRequest): HotspareError =>
  new HotspareError(
    "HS_ROUTE_ABSENT",
    { method: request.method, target: request.url },
    hasOwnRoute(request)
      ? { message: `The route for ${request.method} ${request.url} has found nothing to send, such as a file` }
      : {},
  );

/** `reply.sendFile` ends in the handler for unknown routes if the file is missing. So does a route for all paths, which says nothing. */
function hasOwnRoute({ server, method, url }: FastifyRequest): boolean {
  const route = server.findRoute({ method, url }) as { readonly params: object } | null;
  return route !== null && !("*" in route.params);
}

/** Fastify has no list of its parsers, so this asks for the usual types. */
const USUAL = [
  "application/json",
  "application/merge-patch+json",
  "text/plain",
  "application/x-www-form-urlencoded",
  "multipart/form-data",
  "application/octet-stream",
];

/** Says which content types the application accepts at the route of a request that has another one. */
function acceptedTypes({ server, headers }: FastifyRequest): string {
  const known = USUAL.filter((type) => server.hasContentTypeParser(type));
  if (known.length > 0) return `send ${known.join(" or ")}, or a type for which the application has its own parser`;
  const isType = /^[^\s/;]+\/[^\s/;]+/.test(headers["content-type"] ?? "");
  return isType ? "this route accepts none of the usual types" : "send a type and a subtype, such as image/png";
}
