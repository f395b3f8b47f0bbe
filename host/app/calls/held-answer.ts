/**
 * Holds the answer of one request until its calls of the pool have ended. Fastify counts an answer as unsent meanwhile, so it
 * sends again when the handler returns, and a second head would end the process. The first answer therefore stands, as it would
 * without the wait. Only an error takes its place: the call that it waited for may have failed.
 */
import { Stream } from "node:stream";
import type { FastifyReply } from "fastify";
import type { Clock } from "../../../shared/clock.ts";
import { unseen } from "../../../shared/runtime/application-place.ts";
import type { PoolCalls } from "./pool-calls.ts";
import { asksForWebSocket } from "./responses/asks-for-websocket.ts";

interface HeldScope {
  readonly calls: PoolCalls;
  /** Whether the handler has failed. */
  readonly hasThrown: boolean;
  readonly headersOfHooks: object | null;
  hasSlipped: boolean;
  skipHandler(): () => void;
  failRaw(error: unknown, isLogged?: boolean): void;
}

export interface Answer {
  readonly payload: unknown;
  /** Lets it go, or an error in its place. Is never called for an answer that gave way to another. */
  readonly send: (error: Error | null) => void;
}

const held = new WeakMap<FastifyReply, { readonly isError: boolean }>();

export const isHeld = (reply: FastifyReply): boolean => held.has(reply);

const streaming = new WeakSet<FastifyReply>();

/** Whether this is the empty answer that Fastify sends if a handler has sent a stream, and has not returned the reply. */
export function followsStream(reply: FastifyReply, payload: unknown): boolean {
  if (payload instanceof Stream || payload instanceof ReadableStream) streaming.add(reply);
  return payload === undefined && streaming.has(reply);
}

export function holdAnswer(reply: FastifyReply, scope: HeldScope, { payload, send }: Answer): void {
  const own = { isError: scope.hasThrown };
  if (held.get(reply)?.isError === own.isError) return discard(payload);
  held.set(reply, own);
  const endSkipping = scope.skipHandler();
  const restoreHead = keepHead(reply);
  // A stream may fail before Fastify listens to it, which then finds the failure.
  if (payload instanceof Stream) payload.on("error", () => undefined);
  void scope.calls.over().then((slip) => {
    if (scope.hasThrown !== own.isError) return discard(payload);
    held.delete(reply);
    endSkipping();
    if (reply.sent || reply.raw.headersSent) return giveUp(reply, scope, payload, own.isError || slip !== null);
    restoreHead();
    if (!slip?.failure || own.isError) return send(null);
    discard(payload);
    scope.hasSlipped = true;
    withdrawSuccess(reply, scope.headersOfHooks);
    return send(errorOf(slip.failure.error));
  });
}

const OF_SUCCESS = ["location", "authorization", "cache-control", "etag", "content-disposition"];

/**
 * Takes back status and headers of a success that did not happen. A sign-up with a taken name must not log its client in.
 * `kept`: the headers that may stay, such as those for CORS; `null`: all that do not belong to a success by their name.
 */
export function withdrawSuccess(reply: FastifyReply, kept: object | null): void {
  setHead(reply, 500, kept ?? reply.getHeaders());
  if (kept === null) for (const name of OF_SUCCESS) reply.removeHeader(name);
  reply.raw.statusMessage = "";
  // The handler may still run, and answer again before a slow error handler does.
  withholdCookies(reply, (status) => (status < 300 ? 500 : status));
}

export function withholdCookies(reply: FastifyReply, statusFor = (status: number): number => status): void {
  const { raw } = reply;
  const writeHead = raw.writeHead.bind(raw);
  // Plugins add the cookies of the handler in their own hooks, which run later.
  raw.writeHead = unseen((status: number, ...head: readonly unknown[]): typeof raw => {
    reply.removeHeader("set-cookie");
    return Reflect.apply(writeHead, raw, [statusFor(status), ...head]) as typeof raw;
  });
}

/** A handler may await a call later, and handle its failure then. */
const UNANSWERED_MS = 3000;
/** No answer depends on it, and the user looks at the terminal now. */
const OF_WEBSOCKET_MS = 250;

/** Answers with a failure that nobody handles, if the handler does not end its answer: it would have done so in `then`, without a `catch`. */
export function failIfUnanswered(reply: FastifyReply, scope: HeldScope, clock: Clock): void {
  const isWebSocket = (): boolean => reply.sent && asksForWebSocket(reply.request.headers);
  const cancel = clock.after(isWebSocket() ? OF_WEBSOCKET_MS : UNANSWERED_MS, () => {
    const slip = isHeld(reply) ? null : scope.calls.takeSlip();
    if (!slip?.failure) return;
    scope.hasSlipped = true;
    const { raw } = reply;
    // The connection of a WebSocket no longer speaks HTTP.
    if (raw.writableEnded || isWebSocket()) return;
    if (reply.sent || raw.headersSent || raw.destroyed || streaming.has(reply))
      return scope.failRaw(slip.failure.error, true);
    withdrawSuccess(reply, scope.headersOfHooks);
    try {
      reply.send(errorOf(slip.failure.error));
    } catch {
      // Fastify still waits for an `onError` hook, which has failed before its `done`.
      scope.failRaw(slip.failure.error, true);
    }
  });
  // The log must name the failure also if the client has left.
  reply.raw.once("close", () => scope.calls.haveEnded && cancel());
}

/** Fastify takes a missing error for success. A plain object keeps its `statusCode`. */
const errorOf = (thrown: unknown): Error =>
  thrown instanceof Error
    ? thrown
    : Object.assign(new Error(String(thrown)), typeof thrown === "object" ? thrown : null);

/** Returns a function that takes back what the handler does to status and headers from now on. */
function keepHead(reply: FastifyReply): () => void {
  const [status, headers] = [reply.statusCode, reply.getHeaders()];
  return () => setHead(reply, status, headers);
}

function setHead(reply: FastifyReply, status: number, headers: object): void {
  for (const name of Object.keys(reply.getHeaders())) reply.removeHeader(name);
  // After `reply.code` a redirect of an error handler would keep this status.
  reply.raw.statusCode = status;
  reply.headers(headers);
}

/** The handler has answered on the connection itself. After an error that answer must not look complete. */
function giveUp(reply: FastifyReply, scope: HeldScope, payload: unknown, isError: boolean): void {
  discard(payload);
  if (reply.sent) return;
  if (isError) return void reply.raw.destroy();
  if (payload === undefined) return;
  const twice = new Error("the handler has begun its answer on reply.raw, and has sent or returned another one");
  scope.failRaw(twice);
}

export function discard(payload: unknown): void {
  const stream = payload as { destroy?: () => void; cancel?: () => Promise<void> } | null | undefined;
  if (typeof stream?.destroy === "function") stream.destroy();
  else if (typeof stream?.cancel === "function") void stream.cancel().catch(() => undefined);
}
