/**
 * State of one request while it is handled: its writes, the state that it has seen, and failures of the pool that the
 * application must not answer.
 *
 * Such a failure is final. From then on the host answers, whatever the handler caught, returned or streams. If an
 * answer has begun already, its connection is reset, because half a success must not look like a complete one.
 *
 * A failure concerns one call, while the answer concerns the whole request. The host answers "not applied" only if no
 * write of the request happened and none can still happen. The exception is a proxy that knows that the request may
 * have happened: it asks again with the same key, and never passes this answer on.
 */
import type { FastifyReply, FastifyRequest } from "fastify";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import { lsn, type Lsn } from "../../shared/position.ts";
import { unseen } from "../../shared/runtime/application-place.ts";
import { logFailure, logPipedObjects, sendRawError } from "./app-error.ts";
import { holdEnd } from "./calls/held-raw-answer.ts";
import { LeavingAnswer } from "./calls/leaving-answer.ts";
import { OWN_CALLBACK, PoolCalls, type Slip } from "./calls/pool-calls.ts";
import { watchBodyLength } from "./calls/responses/body-length.ts";
import { catchPipedErrors } from "./calls/responses/piped-stream.ts";
import { placeOfRoute } from "./calls/route-place.ts";
import type { WritingRequest } from "./calls/watch-writes.ts";
import type { Consistency } from "../commit/pool-access.ts";
import type { IdempotencyKey } from "../store/store.ts";
import { RequestHash } from "./body/request-hash.ts";
import { identify, lineOf, scopedKey, type RequestIdentity } from "./request-identity.ts";
import { asksForWebSocket } from "./calls/responses/asks-for-websocket.ts";

export const SAFE_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "TRACE", "QUERY"]);
const FINAL_CODES: ReadonlySet<string> = new Set(["HS_NOT_PRIMARY", "HS_NOT_APPLIED", "HS_OUTCOME_UNKNOWN"]);
/** After these errors a write may have happened nevertheless. */
const DOUBTFUL_CODES: ReadonlySet<string> = new Set(["HS_OUTCOME_UNKNOWN", "HS_KEY_EXPIRED"]);

export class RequestScope {
  readonly calls: PoolCalls;
  readonly answer: LeavingAnswer;
  /** Whether the handler or a hook has failed, so that its answer is an error already. */
  hasThrown = false;
  /** Whether that failure is one of a call that was not awaited, which the log has already. */
  hasSlipped = false;
  /** The headers of the answer when the handler began; `null`: it has not begun. */
  headersOfHooks: object | null = null;
  setback: WritingRequest["setback"] = null;
  /** Called when the application or Fastify ends the answer, before the end waits for calls. */
  onEnd: () => void = () => undefined;
  readonly #request: FastifyRequest;
  readonly #reply: FastifyReply;
  readonly #force: (reply: FastifyReply, failure: HotspareError) => void;
  readonly #identity: RequestIdentity;
  readonly #hash: RequestHash | null;
  readonly #names = new Set<string | null>();
  /** Number of writes that were acknowledged, are in progress, or have an unknown outcome. */
  #effects = 0;
  #mustNotRepeat = false;
  #hasReturned = false;
  #hasAnswerWaited = false;
  #lsn: Lsn | null = null;
  #failure: HotspareError | null = null;

  /**
   * `force` writes status and fields of a failure to the raw answer just before its head is sent. `tell` hears of calls
   * that the application does not await. @throws {HotspareError} HS_REQUEST_INVALID
   */
  constructor(
    request: FastifyRequest,
    reply: FastifyReply,
    force: (reply: FastifyReply, failure: HotspareError) => void,
    tell: (slip: Slip) => void = () => undefined,
  ) {
    this.#request = request;
    this.#reply = reply;
    this.#force = force;
    const { raw } = reply;
    const log = (error: Error): void => logFailure(request, error, error);
    // Without a listener, bytes after the end of the answer would end the process.
    raw.on("error", log);
    raw.once("pipe", (source) => logPipedObjects(source, request, reply));
    const hold = (): void => holdEnd(raw, this, (error, isLogged) => this.failRaw(error, isLogged));
    const isSafe = SAFE_METHODS.has(request.method);
    // In `raw.end(pool.write(…))` JavaScript looks `end` up before the first call.
    if (!isSafe) hold();
    this.calls = new PoolCalls({
      tell: (slip) => {
        // An uncaught error stops the parser that reads the body, so the connection can carry no further request.
        if (slip.call === OWN_CALLBACK && isStalled(request.raw)) raw.shouldKeepAlive = false;
        tell(slip);
      },
      route: () => placeOfRoute(request),
      request: () => this.line,
      content: () => (this.#hash?.rest === null ? this.#hash.digest() : null),
      mayRepeat: () => !this.#mustNotRepeat && !isSafe,
      isOver: () => raw.writableEnded || raw.destroyed || this.answer.hasLeft,
      ...(isSafe && { onFirst: hold }),
    });
    this.answer = new LeavingAnswer(reply, this.calls, log);
    this.#identity = identify(request.raw);
    // Also without a key, as on a standalone host: a key of the application may repeat in another request.
    this.#hash = isSafe ? null : new RequestHash(request.raw);
  }

  get consistency(): Consistency {
    return this.#identity.consistency;
  }

  /** Also after the application has taken the connection, as for a WebSocket. */
  get isAnswered(): boolean {
    return this.#reply.sent;
  }

  /** Whether the handler has begun, and is not known to have ended. */
  get isHandling(): boolean {
    return this.headersOfHooks !== null && !this.hasThrown && !this.#hasReturned;
  }

  get status(): number {
    return this.#reply.statusCode;
  }

  /** For people: `DELETE /orders`. */
  get line(): string {
    return lineOf(this.#request.raw);
  }

  /** The highest LSN on which the answer is based; `null`: none. */
  get lsn(): Lsn | null {
    return this.#lsn;
  }

  /**
   * Whether the answer must wait for calls of the application. The host's own answer does not: the proxy asks again, and
   * learns then what the calls have done.
   */
  get mustWait(): boolean {
    return this.#failure === null && !this.calls.isQuiet;
  }

  /**
   * Whether a handler has returned a success without a write. A helper without `await` may have thrown, which Node.js says in
   * the next turn. The answer of a handler that still runs must not wait for that, because it could write meanwhile.
   */
  get mayHaveSlipped(): boolean {
    return this.#hasReturned && !this.calls.hasWritten && this.#failure === null && this.#reply.statusCode < 400;
  }

  /** Call it before any code of the application runs. Only that of a user may have slips. */
  watch(isOfUser: boolean): void {
    this.calls.forgives = isOfUser;
    if (!isOfUser) return;
    catchPipedErrors(this.#reply.raw, (error) => this.failRaw(error));
    watchBodyLength(this.#reply.raw, (error) => logFailure(this.#request, error, error));
    for (const raw of [this.#request.raw, this.#reply.raw]) this.calls.forgiveListeners(raw);
    // A link may log a client in, and its refusal is often a redirect.
    if (SAFE_METHODS.has(this.#request.method)) this.answer.watch(() => this.#reply.statusCode >= 300);
    else this.answer.watch(() => !this.#hasReturned && this.calls.haveEnded);
  }

  /** Call it with the result of the handler, before Fastify gets that. */
  watchHandler(result: unknown): void {
    if (!this.calls.forgives || !(result instanceof Promise)) return;
    result.then(
      (value) => (this.#hasReturned = value !== undefined && !SAFE_METHODS.has(this.#request.method)),
      (error: unknown) => this.#reply.sent && this.#failSent(error),
    );
  }

  /** The handler has thrown after `reply.hijack()` or after its answer. Fastify would name no request, and let the client wait for ever. */
  #failSent(error: unknown): void {
    const reply = this.#reply;
    reply.log = reply.log.child({}, { level: "silent" });
    if (!this.isExplained) logFailure(this.#request, error, error);
    if (!reply.raw.writableEnded && !this.#hasAnswerWaited && !this.answer.isSent) this.failRaw(error, true);
  }

  /** Whether the log needs no line for what the handler throws: it has one, or the error only follows from a takeover. */
  get isExplained(): boolean {
    return this.hasSlipped || this.#failure !== null;
  }

  /** The handler begins, and must not run again: from now on nobody can say that nothing happened. */
  beginOnce(): void {
    this.#mustNotRepeat = true;
  }

  /**
   * Returns the failure that the host must answer, or `null` if the application answers. Call it when the answer is
   * sent. The result stays true, because no write begins after a failure.
   */
  conclude(): HotspareError | null {
    const failure = this.#failure;
    if (failure === null || failure.code === "HS_OUTCOME_UNKNOWN") return failure;
    if (this.#effects === 0 && !this.#mustNotRepeat) return failure;
    if (!this.#identity.sentAgain) this.fail(new HotspareError("HS_OUTCOME_UNKNOWN", { effect: "possible" }));
    return this.#failure;
  }

  /**
   * Bytes of the body that the request's writes keep in memory, by its `content-length`. A body that the application
   * reads as a stream is not in memory.
   */
  get bodyBytes(): number {
    const { body, headers } = this.#request;
    return body === undefined || body === null || isStream(body) ? 0 : Number(headers["content-length"] ?? 0);
  }

  /**
   * Resolves when the rest of a body has arrived that the application is reading; `null`: there is none. A parser of forms hands
   * out the last file a moment before that.
   */
  get restOfBody(): Promise<void> | null {
    return this.#identity.key !== null && this.#request.raw.readableDidRead ? (this.#hash?.rest ?? null) : null;
  }

  /**
   * An answer waits. If a hook has sent it, Fastify must take it for sent, and run no further hook and no handler: that hook
   * may have refused the client. Returns a function that ends this. A handler's answer stays unsent, because Fastify would only
   * log an error that comes after it.
   */
  skipHandler(): () => void {
    this.#hasAnswerWaited = true;
    if (this.headersOfHooks === null) Object.defineProperty(this.#reply, "sent", { value: true, configurable: true });
    return () => void Reflect.deleteProperty(this.#reply, "sent");
  }

  /**
   * Returns the key of the write with this name, which begins now. Call `writeFailed` if it fails. @throws
   * {HotspareError} HS_WRITE_MISUSE if the request may not make this write; the request's earlier failure, because a
   * repeated request must not find a write that only followed from the failure
   */
  claimWrite(name: string | null): IdempotencyKey | null {
    if (this.#failure !== null) throw this.#failure;
    const { key, firstSentLogTimeMs } = this.#identity;
    const misuse = this.#misuse(name);
    this.answer.noteWrite();
    if (misuse) throw new HotspareError("HS_WRITE_MISUSE", { reason: misuse });
    const requestHash = key === null ? undefined : this.#hash?.digest();
    this.#names.add(name);
    this.#effects += 1;
    if (key === null || requestHash === undefined) return null;
    return { key: scopedKey(key.source, key.scope, name), source: key.source, requestHash, firstSentLogTimeMs };
  }

  /** Records that a claimed write has failed. It had no effect, unless `error` says that the outcome is unknown. */
  writeFailed(error: unknown): void {
    this.setback = isHotspareError(error) && error.status > 500 ? "refused" : "failed";
    if (!isHotspareError(error) || !DOUBTFUL_CODES.has(error.code)) this.#effects -= 1;
    this.recordError(error);
  }

  /** Records that the answer is based on the state at `seen`. */
  observeLsn(seen: number): void {
    if (this.#lsn === null || seen > this.#lsn) this.#lsn = lsn(seen);
  }

  /** Replaces the answer if `error` is one that the application must not answer. */
  recordError(error: unknown): void {
    if (isHotspareError(error) && FINAL_CODES.has(error.code)) this.fail(error);
  }

  /** Answers on the connection itself, or breaks it if an answer has begun. */
  failRaw(error: unknown, isLogged = false): void {
    sendRawError(error, this.#request, this.#reply, isLogged);
  }

  /** Replaces the answer. An unknown outcome takes precedence over a certain failure. */
  fail(failure: HotspareError): void {
    const first = this.#failure === null;
    if (first || failure.code === "HS_OUTCOME_UNKNOWN") this.#failure = failure;
    const { raw } = this.#reply;
    if (raw.writableEnded) return;
    if (raw.headersSent || this.#mustAbort(failure)) return void raw.destroy();
    if (first) this.#overrideHead();
  }

  /**
   * Returns whether the connection must be reset instead of answered. The proxy then sends the request again, which is
   * safe because of its key; any answer would end the request.
   */
  #mustAbort(failure: HotspareError): boolean {
    return failure.code === "HS_OUTCOME_UNKNOWN" && this.#identity.relayed;
  }

  /**
   * Replaces the head of the raw answer. Handlers can bypass a hook (with a hijacked reply, an answer in progress, or
   * their own hook), but not the head.
   */
  #overrideHead(): void {
    const { raw } = this.#reply;
    const writeHead = raw.writeHead.bind(raw) as (...rest: readonly unknown[]) => typeof raw;
    raw.writeHead = unseen((status: number, ...rest: readonly unknown[]) => {
      const failure = this.conclude();
      if (failure === null) return writeHead(status, ...rest);
      this.#force(this.#reply, failure);
      return writeHead(failure.status, ...rest);
    });
  }

  #misuse(name: string | null): string | null {
    const { method, headers } = this.#request;
    if (method === "GET" && asksForWebSocket(headers))
      return "a WebSocket has many messages, so its writes take a key or null in place of the request";
    if (SAFE_METHODS.has(method)) return `a ${method} request must not write`;
    if (this.#reply.raw.writableEnded || this.answer.isSent) return tooLate(placeOfRoute(this.#request));
    if (this.hasSlipped && this.#reply.raw.destroyed) return "the request has failed, and nobody handled that";
    if (!this.#names.has(name)) return null;
    return name === null
      ? 'a second write in one request needs a name, as in pool.write(request, "name", (db) => …)'
      : `this request has a write named ${name} already`;
  }
}

/** Returns whether the rest of a body is missing, although there is room for it. */
const isStalled = (body: FastifyRequest["raw"]): boolean =>
  !body.complete && body.readableLength < body.readableHighWaterMark;

/** The stack of the write ends in a helper that has waited, so only the route tells where the `await` is missing. */
function tooLate(route: string | null): string {
  const where = route === null ? "" : ` in the route at ${route}`;
  return `the answer was already sent. Unless this is an onResponse hook: is an \`await\` missing${where}, or a \`return\` before reply.send? A write that is meant to come later takes null in place of the request`;
}

/** Returns whether a parser of the application left the body to be read, as a stream of Node.js or of the web. */
const isStream = (body: unknown): boolean =>
  typeof body === "object" && body !== null && (Symbol.asyncIterator in body || "getReader" in body);
