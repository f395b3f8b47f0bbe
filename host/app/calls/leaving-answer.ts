/**
 * Hooks of the application, and the host's wait for calls, may delay an answer, which Fastify counts as unsent meanwhile. A handler
 * without `return` would then write after its refusal, and answer twice. So the answer counts as sent for the handler. For the
 * hooks it does not: they may store a session, or fail.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { FastifyError, FastifyReply } from "fastify";
import { unseen } from "../../../shared/runtime/application-place.ts";
import { withholdCookies } from "./held-answer.ts";
import { PoolCalls } from "./pool-calls.ts";

const inHooks = new AsyncLocalStorage<LeavingAnswer>();
const inErrorHooks = new AsyncLocalStorage<LeavingAnswer>();
const SECOND_ANSWER = "a second answer came while an onError hook ran. Is a `return` missing before reply.send?";

export class LeavingAnswer {
  /** Whether a write came after the answer. Its error must not take the place of that. */
  #hasRefused = false;
  readonly #reply: FastifyReply;
  readonly #calls: PoolCalls;
  readonly #log: (error: Error) => void;
  #isDelayed = false;
  #isPassed = false;

  constructor(reply: FastifyReply, calls: PoolCalls, log: (error: Error) => void) {
    this.#log = log;
    this.#reply = reply;
    this.#calls = calls;
  }

  /** Whether the present code has sent an answer that is still delayed. */
  get isSent(): boolean {
    return this.#isDelayed && this.#calls === PoolCalls.present && inHooks.getStore() !== this;
  }

  /** The same, and the host has let it go: a failure of the present code comes too late for it. */
  get hasLeft(): boolean {
    return this.#isPassed && this.isSent;
  }

  /** Watches the first answer. A refusal counts at once. A success does if `isDone`: a helper without `await` may still write. */
  watch(isDone: () => boolean): void {
    const reply = this.#reply;
    const [send, callNotFound] = [reply.send.bind(reply), reply.callNotFound.bind(reply)];
    let isFirst = true;
    reply.send = unseen((payload?: unknown) => {
      this.#goesOn();
      // Fastify warns of a second answer. If a plugin sends it, the stack has no line of the application.
      if (reply.sent)
        reply.log = reply.request.log.child({ sentTwiceIn: this.#calls.route }, { level: reply.log.level });
      const counts =
        isFirst && !isStreamed(payload) && (reply.statusCode >= 400 || payload instanceof Error || isDone());
      isFirst = false;
      try {
        return counts ? this.#send(() => send(payload)) : send(payload);
      } catch (error) {
        const isRefused = (error as Partial<FastifyError> | null)?.code === "FST_ERR_SEND_INSIDE_ONERR";
        // A hook that answers ends only by this error.
        if (!isRefused || inErrorHooks.getStore() === this) throw error;
        // Fastify would answer this error, too, and so end the process.
        if (payload !== undefined && !reply.raw.destroyed) this.#log(new Error(SECOND_ANSWER));
        return reply;
      }
    });
    const code = reply.code.bind(reply);
    reply.code = reply.status = unseen((status: number) =>
      this.isSent && reply.sent ? reply : code(status),
    ) as typeof code;
    reply.callNotFound = () => this.#send(callNotFound);
  }

  /** Gives an answer to the `onSend` hooks of the application. */
  pass(payload: unknown, runHooks: () => void): void {
    if (!this.#calls.forgives || isStreamed(payload)) return runHooks();
    this.#isPassed = true;
    this.#send(runHooks);
  }

  /** Gives an error to the `onError` hooks of the application. */
  passError(runHooks: () => void): void {
    inErrorHooks.run(this, runHooks);
  }

  /** Call it before each write of the request. */
  noteWrite(): void {
    this.#hasRefused ||= this.isSent;
    this.#goesOn();
  }

  /** A handler that goes on after its refusal may have logged the client in. */
  #goesOn(): void {
    const mayRefuse = this.#reply.statusCode >= 300 || this.#calls.lastFailure !== null;
    if (this.isSent && !this.#isPassed && mayRefuse) withholdCookies(this.#reply);
  }

  #send<Result>(run: () => Result): Result {
    const reply = this.#reply;
    const result = inHooks.run(this, run);
    if (reply.sent) return result;
    this.#isDelayed = true;
    const earlier = this.#calls.lastFailure;
    // The handler may still answer with the failure of a call for which the answer has waited.
    const givesWay = (): boolean => !this.#isPassed && !this.#hasRefused && this.#calls.lastFailure !== earlier;
    const hasEnded = (): boolean => Reflect.get(Object.getPrototypeOf(reply) as object, "sent", reply) === true;
    Object.defineProperty(reply, "sent", { get: () => hasEnded() || (this.isSent && !givesWay()), configurable: true });
    return result;
  }
}

/** The handler of a stream goes on with its work. */
const isStreamed = (payload: unknown): boolean =>
  typeof payload === "object" &&
  payload !== null &&
  ("pipe" in payload || "getReader" in payload || "bodyUsed" in payload);
