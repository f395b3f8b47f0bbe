/**
 * An `onSend` hook of the application may delay an answer, which Fastify counts as unsent meanwhile. A handler without `return`
 * would then write after its refusal, and answer twice. So the answer counts as sent for the handler. For the hooks it does not:
 * they may store a session, or fail.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { FastifyReply } from "fastify";
import { PoolCalls } from "./pool-calls.ts";

const inHooks = new AsyncLocalStorage<FastifyReply>();
const delayed = new WeakMap<FastifyReply, PoolCalls>();

/** Returns whether the present code has sent an answer that hooks still delay. */
export const hasSentAnswer = (reply: FastifyReply): boolean =>
  delayed.get(reply) === PoolCalls.present && inHooks.getStore() !== reply;

/** Gives an answer to the hooks of the application. */
export function passToHooks(reply: FastifyReply, calls: PoolCalls, payload: unknown, runHooks: () => void): void {
  // The handler of a stream goes on with its work.
  const isWhole = typeof payload !== "object" || payload === null || payload instanceof Uint8Array;
  if (!calls.forgives || !isWhole) return runHooks();
  inHooks.run(reply, runHooks);
  if (reply.sent) return;
  delayed.set(reply, calls);
  const isSent = (): boolean => Reflect.get(Object.getPrototypeOf(reply) as object, "sent", reply) === true;
  Object.defineProperty(reply, "sent", { get: () => isSent() || hasSentAnswer(reply), configurable: true });
}
