/**
 * Serves one pool's application: a Fastify server with the user's plugin. `app-listener.ts` passes the requests on. The
 * server keeps a scope for each request, and replaces the answer if the pool says that the request was not applied.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import Fastify, { type FastifyBaseLogger, type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import type { Clock } from "../../shared/clock.ts";
import { HotspareError, reasonOf } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import { blameApplication } from "../../shared/runtime/application-place.ts";
import { problemOf, PROBLEM_TYPE } from "../../shared/wire/problem.ts";
import {
  EPOCH_HEADER,
  FENCE_HEADER,
  LSN_HEADER,
  OUTCOME_HEADER,
  OWNER_HEADER,
  readLsn,
  type Outcome,
} from "../../shared/wire/headers.ts";
import type { Files } from "./files.ts";
import type { PoolAccess } from "../commit/pool-access.ts";
import { answerWhenBusy } from "./calls/busy-thread.ts";
import { standardAppSettings, type AppSettings } from "./app-settings.ts";
import type { LoadedApp } from "./app.ts";
import {
  logHandledError,
  logKeptRefusal,
  logLateFailure,
  logOwnStatus,
  logUnanswered,
  noteError,
  removeInvalidHeaders,
  RequestLog,
  sendNotFound,
  sendErrorResponse,
  sendProblem,
} from "./app-error.ts";
import { appFailure } from "./app-failure.ts";
import { AppPool } from "./app-pool.ts";
import { CheckedDbs } from "./calls/checked-dbs.ts";
import { discard, failIfUnanswered, followsStream, holdAnswer, isHeld, withdrawSuccess } from "./calls/held-answer.ts";
import { asksForWebSocket } from "./calls/responses/asks-for-websocket.ts";
import { deferReady } from "./calls/defer-ready.ts";
import { staleEpochError } from "./calls/stale-epoch.ts";
import { PoolCalls, type Slip } from "./calls/pool-calls.ts";
import { refusingPoolCalls, Registration } from "./calls/registration.ts";
import { onDroppedJob } from "./calls/dropped-jobs.ts";
import { noteRoutePlace, readyWithPlaces } from "./calls/route-place.ts";
import { JOB_DROPPED, JSON_EMPTY, SlipLog } from "./calls/slip-log.ts";
import { guardSocketListeners } from "./calls/socket-listeners.ts";
import { TraceBudget } from "./calls/trace-budget.ts";
import { leavesBody } from "./body/leaves-body.ts";
import { UnrepeatableRequests } from "./unrepeatable-requests.ts";
import { hasRunOnce, isWarmUp, misplacedRule, runsOnce } from "./route-rules.ts";
import { FailedWrites } from "./calls/failed-writes.ts";
import { warnOfListening } from "./calls/warn-of-listening.ts";
import { watchLostParts } from "./calls/responses/lost-parts.ts";
import { watchPipedStream } from "./calls/responses/piped-stream.ts";
import { watchSilentRoutes } from "./calls/responses/silent-routes.ts";
import { watchWrites } from "./calls/watch-writes.ts";
import { LateAttempts } from "./calls/late-attempts.ts";
import { RequestScope, SAFE_METHODS } from "./request-scope.ts";
import { replaceDefaultParsers } from "./body/default-parsers.ts";
import { explainImport } from "./modules/import-module.ts";

export interface AppServerOptions {
  readonly access: PoolAccess;
  /** Default: none. */
  readonly files?: Files | null;
  readonly app: LoadedApp;
  readonly clock: Clock;
  readonly log: FastifyBaseLogger;
  /** Returns the current settings. Default: those without a configuration. */
  readonly settings?: () => AppSettings;
  /** Maximum size of a parsed body, in bytes. */
  readonly bodyLimitBytes?: number;
  /**
   * Addresses and networks whose `X-Forwarded-*` headers are true. Default: all, because only proxies of the cluster connect to a
   * host, and they begin the list of addresses with that of the client.
   */
  readonly trustedProxies?: readonly string[];
}

export const BODY_LIMIT_BYTES = 8 * 1024 * 1024;
/** Maximum length of a path parameter, still encoded. */
const MAX_PARAM_LENGTH = 4096;

/** Applications that are a part of Hotspare. */
const OWN_APPS: ReadonlySet<string> = new Set(["spaces", "run"]);

export class AppServer {
  readonly pool: PoolId;
  readonly unrepeatable: UnrepeatableRequests;
  readonly failedWrites: FailedWrites;
  /** The Fastify server, for tests (`inject`) and upgrades. */
  readonly fastify: FastifyInstance;
  readonly #hasCodeOfUser: boolean;

  /** Loads the application into a server. @throws {HotspareError} HS_APP_INVALID if it fails to register */
  static async create(options: AppServerOptions): Promise<AppServer> {
    const server = new AppServer(options);
    const slips = new SlipLog(options.log, { hasSchema: options.app.schema.length > 0 });
    const registration = new Registration();
    const tell = (slip: Slip): void => {
      slips.failed(slip, null);
      registration.hear(slip);
    };
    const background = new PoolCalls({ tell, isOver: () => true });
    const isOfUser = !OWN_APPS.has(options.app.name);
    background.forgives = isOfUser;
    const { clock, settings = standardAppSettings } = options;
    const watch = {
      background,
      reads: new TraceBudget(clock),
      databases: new CheckedDbs(slips, isOfUser),
      slips,
      clock,
    };
    const pool = new AppPool(options.access, options.log, options.files ?? null, watch);
    installScopes(server.fastify, {
      pool,
      access: options.access,
      unrepeatable: server.unrepeatable,
      slips,
      clock,
      isOfUser,
    });
    // A write runs in its batch, which another request may have begun.
    answerWhenBusy(() => (CheckedDbs.present ?? PoolCalls.present)?.request ?? null);
    const writerOf = (request: FastifyRequest): RequestScope | null =>
      SAFE_METHODS.has(request.method) ? null : pool.scopeOf(request);
    if (isOfUser) {
      blameApplication(() => PoolCalls.present);
      PoolCalls.forgiveCallbacks();
      watchWrites(server.fastify, { failedWrites: server.failedWrites, access: options.access, writerOf });
      watchLostParts(server.fastify, (part, request) => slips.lost(part, pool.scopeOf(request)?.calls, request));
      watchSilentRoutes(server.fastify, { clock, isHeld }, (by, request) => {
        if (by === "errorHandler") logUnanswered(request);
        slips.silent(by, request);
      });
    }
    onDroppedJob((slip) => options.log.warn({ ...slip }, slip.kind === "empty" ? JSON_EMPTY : JOB_DROPPED), {
      hasHandlers: true,
    });
    warnOfListening(server.fastify, options.log, () => !registration.isOver);
    const contexts: FastifyInstance[] = [];
    server.fastify.addHook("onRegister", (context) => void contexts.push(context));
    const [allowReady, ready] = [deferReady(server.fastify), readyWithPlaces(server.fastify)];
    try {
      // Each host would end with the same failure of a timer, also of one that a plugin or `onReady` starts.
      const registering = background.enter(async () => {
        await server.fastify.register(async (app) => {
          await background.enter(() => options.app.register(app, refusingPoolCalls({ pool, settings, clock })));
        });
        for (const context of contexts) replaceDefaultParsers(context);
        answerUnknownRoutes(server.fastify);
        await ready();
      });
      await (isOfUser ? registration.end(registering, clock) : registering);
    } catch (error) {
      throw appFailure(options.app.name, explainImport(error));
    }
    if (isOfUser) guardSocketListeners(server.fastify.server, contexts, slips);
    options.app.topLevel?.forgive(tell);
    pool.open();
    allowReady();
    return server;
  }

  private constructor({
    access,
    app,
    log,
    clock,
    bodyLimitBytes = BODY_LIMIT_BYTES,
    trustedProxies,
  }: AppServerOptions) {
    this.pool = access.id;
    this.#hasCodeOfUser = !OWN_APPS.has(app.name);
    this.unrepeatable = new UnrepeatableRequests(clock, log);
    // Proxies must hear that the paused handlers have not begun before they hear of the next primary.
    access.on("standby", () => this.unrepeatable.resume());
    this.failedWrites = new FailedWrites(clock);
    this.fastify = Fastify({
      // So the terminal of `up` can tell what the application logs from the host's own news.
      loggerInstance: this.#hasCodeOfUser ? log.child({ byApplication: true }) : log,
      logController: new RequestLog({ disableRequestLogging: true }),
      bodyLimit: bodyLimitBytes,
      trustProxy: trustedProxies === undefined ? true : [...trustedProxies],
      routerOptions: { maxParamLength: MAX_PARAM_LENGTH },
      frameworkErrors: (error, request, reply) => {
        endRefusedUpgrade(reply.raw);
        sendErrorResponse(error, request, reply);
      },
      return503OnClosing: false,
      forceCloseConnections: false,
    });
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    if (this.#hasCodeOfUser && isWarmUp(request)) return void response.writeHead(404).end();
    this.unrepeatable.add(request, response);
    this.fastify.server.emit("request", request, response);
  }

  /** Runs the application's `onClose` hooks. Call it when no request is being handled any more. Idempotent. */
  async close(): Promise<void> {
    await this.fastify.close();
  }
}

/** Unless the application does. Fastify allows one such handler, and has no way to ask for it. */
function answerUnknownRoutes(fastify: FastifyInstance): void {
  // An application may have only jobs, so the log speaks of its routes only when a client asks for one.
  let isUntold = fastify.printRoutes() === "(empty tree)";
  const reason = "add them to the `app` that your function gets. The host does not serve a Fastify() of your own";
  try {
    fastify.setNotFoundHandler((request, reply) => {
      if (isUntold) fastify.log.warn({ reason }, "the application has no routes");
      isUntold = false;
      sendNotFound(request, reply);
    });
  } catch (error) {
    if (!reasonOf(error).includes("already set")) throw error;
  }
}

/**
 * The HTTP server gives up the connection of a request for a WebSocket. If the request gets an ordinary response, nobody
 * else may close the connection, and a host that stops would wait for it.
 */
function endRefusedUpgrade(response: ServerResponse): void {
  const { req } = response;
  if (!("upgrade" in req) || req.upgrade !== true) return;
  response.shouldKeepAlive = false;
  response.once("finish", () => req.socket.destroySoon());
}

interface ScopeParts {
  readonly pool: AppPool;
  readonly access: PoolAccess;
  readonly unrepeatable: UnrepeatableRequests;
  readonly slips: SlipLog;
  readonly clock: Clock;
  readonly isOfUser: boolean;
}

/** Adds the scopes before the application's own hooks, so that a scope sees the first byte of the body. */
function installScopes(fastify: FastifyInstance, parts: ScopeParts): void {
  const { pool, access, unrepeatable, slips, clock, isOfUser } = parts;
  fastify.addHook("onRequest", (request, reply, done) => {
    endRefusedUpgrade(reply.raw);
    // The plugin for WebSockets logs the failure of a handler itself, and names no request.
    if (request.headers.upgrade !== undefined) request.log = request.log.child({ upgradeOf: request.originalUrl });
    if (request.socket.remoteAddress === undefined) leaveOutUnknown(request);
    try {
      const force = (answer: FastifyReply, failure: HotspareError): void => forceFields(answer, failure, access);
      const scope = new RequestScope(request, reply, force, (slip) => slips.failed(slip, request));
      scope.calls.onUnhandled = () => failIfUnanswered(reply, scope, clock);
      if (isOfUser) scope.onEnd = () => slips.endedRaw(scope, request);
      scope.watch(isOfUser);
      pool.enter(request, scope);
      const begin = (): void => {
        const late = staleEpochError(request.headers, access, runsOnce(request));
        if (late) scope.fail(late);
        // Sent directly: the scope would break the connection of an unknown outcome, so that the proxy asks again.
        else if (hasRunOnce(request)) return sendProblem(reply, problemOf(unknownOutcome()));
        else if (runsOnce(request)) {
          scope.beginOnce();
          if (!reply.raw.destroyed) unrepeatable.addOnce(request.raw, reply.raw);
        }
        scope.calls.enter(() => done(late ?? undefined));
      };
      const { paused } = unrepeatable;
      if (paused !== null && runsOnce(request)) void paused.then(begin);
      else begin();
    } catch (error) {
      done(error as Error);
    }
  });
  const attempts = new LateAttempts();
  // Enters again after the body was read: its events belong to the connection.
  fastify.addHook("preValidation", (request, reply, done) => {
    // Nobody reads this answer.
    if (attempts.isOvertaken(request.headers)) return sendProblem(reply, problemOf(unknownOutcome()));
    const scope = pool.scopeOf(request);
    if (scope === null) done();
    else scope.calls.enter(done);
  });
  fastify.addHook("onRoute", (route) => {
    noteRoutePlace(route);
    const reason = misplacedRule(route);
    if (reason !== null) fastify.log.warn({ reason }, "the host ignores a rule of a route");
    const { handler } = route;
    route.handler = function (request, reply) {
      const scope = pool.scopeOf(request);
      if (scope !== null) scope.headersOfHooks = reply.getHeaders();
      const result = handler.call(this, request, reply);
      scope?.watchHandler(result);
      return result;
    };
  });
  fastify.addHook("onError", (request, reply, error, done) => {
    slips.explain(error);
    if (asksForWebSocket(request.headers)) slips.explainHandshake(error);
    removeInvalidHeaders(reply);
    // Fastify cannot send the error then, and would blame a missing `return`.
    if (reply.raw.headersSent && !reply.sent) reply.log = reply.log.child({}, { level: "error" });
    const scope = pool.scopeOf(request);
    if (scope !== null) scope.hasThrown = true;
    if (scope?.isExplained !== true) noteError(request, error);
    if (isOfUser && scope?.isExplained === false && access.serving) logKeptRefusal(request, error);
    if (scope !== null) slips.thrown(error, scope.calls, request);
    if (scope === null) done();
    else scope.answer.passError(done);
  });
  // Also records errors of files and of calls without a scope: a proxy must learn that it may send the request
  // elsewhere.
  fastify.setErrorHandler((error, request, reply) => {
    const scope = pool.scopeOf(request);
    scope?.recordError(error);
    sendErrorResponse(error, request, reply, scope?.isExplained);
  });
  fastify.addHook("onSend", (request, reply, payload, done) => {
    const scope = pool.scopeOf(request);
    if (scope?.hasThrown === false && followsStream(reply, payload)) return;
    if (scope !== null) scope.onEnd = () => undefined;
    logHandledError(request, reply);
    if (scope?.hasThrown === false && !scope.isExplained && !isHeld(reply))
      logOwnStatus(request, reply, payload, scope.calls.lastFailure?.error);
    logLateFailure(payload, request, reply);
    if (isOfUser) watchPipedStream(payload, reply.raw);
    const finish = (): unknown => finishAnswer(request, reply, { scope, payload });
    if (scope?.hasThrown === false) slips.unused(scope.calls.unused, request);
    if (scope !== null && reply.statusCode < 400) slips.succeeded(scope.calls, request);
    if (scope === null) return done(null, finish());
    const pass = (): void => scope.answer.pass(payload, () => done(null, finish()));
    if (!scope.mustWait && !scope.mayHaveSlipped && !isHeld(reply)) return pass();
    // An answer from inside the function of a call must wait for it, whether or not an `await` is there.
    if (!scope.hasThrown && CheckedDbs.present === null) slips.waited(scope.calls.open, request);
    holdAnswer(reply, scope, { payload, send: (error) => (error === null ? pass() : done(error)) });
  });
}

/** Returns the answer, unless the pool says that what it reports did not happen. */
function finishAnswer(
  request: FastifyRequest,
  reply: FastifyReply,
  { scope, payload }: { readonly scope: RequestScope | null; readonly payload: unknown },
): unknown {
  const failure = scope?.conclude() ?? null;
  const answer = failure ? override(reply, payload, failure) : payload;
  if (!failure && typeof scope?.lsn === "number") reply.header(LSN_HEADER, responseLsn(reply, scope.lsn));
  if (leavesBody(request.raw)) reply.header("connection", "close");
  return answer;
}

/** In an executor the connection has no address. Fastify would list it as `undefined` among the client's proxies. */
function leaveOutUnknown(request: FastifyRequest): void {
  const all = (): readonly unknown[] =>
    (Reflect.get(Object.getPrototypeOf(request) as object, "ips", request) ?? []) as [];
  Object.defineProperty(request, "ips", { get: () => all().filter((address) => address !== undefined) });
}

const unknownOutcome = (): HotspareError => new HotspareError("HS_OUTCOME_UNKNOWN", { effect: "possible" });

/** Returns the LSN of the response: the one that the request read, or a later one that the application set. */
const responseLsn = (reply: FastifyReply, seen: number): string =>
  String(Math.max(seen, readLsn(reply.getHeader(LSN_HEADER) as string | undefined) ?? 0));

/** Replaces the application's answer, because what it reports did not happen. */
function override(reply: FastifyReply, payload: unknown, failure: HotspareError): string {
  discard(payload);
  withdrawSuccess(reply, {});
  reply.code(failure.status).type(PROBLEM_TYPE);
  return JSON.stringify(problemOf(failure));
}

/** Sets the fields that tell a proxy whether it may send the request to another host, and to which. */
function forceFields(reply: FastifyReply, failure: HotspareError, { fence }: PoolAccess): void {
  const { raw } = reply;
  if (failure.retry) raw.setHeader("retry-after", "1");
  const outcome = outcomeOf(failure);
  if (outcome === null) return;
  raw.setHeader(OUTCOME_HEADER, outcome);
  if (fence === null) return;
  raw.setHeader(EPOCH_HEADER, String(fence.epoch));
  raw.setHeader(OWNER_HEADER, fence.owner);
  raw.setHeader(FENCE_HEADER, fence.id);
}

function outcomeOf({ code }: HotspareError): Outcome | null {
  if (code === "HS_NOT_PRIMARY") return "not-primary";
  return code === "HS_NOT_APPLIED" ? "not-applied" : null;
}
