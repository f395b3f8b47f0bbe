/** Names code of an application that expects its Fastify server to listen. The host listens for it. */
import type { FastifyBaseLogger, FastifyInstance } from "fastify";
import { placeOfCall, traceCall } from "../../../shared/runtime/application-place.ts";

/** People paste it from a server of their own. While the application loads it does nothing, because the loading would never end. */
export function warnOfListening(fastify: FastifyInstance, log: FastifyBaseLogger, isLoading: () => boolean): void {
  const listen = fastify.listen.bind(fastify) as (...options: readonly unknown[]) => unknown;
  const warning = (...options: readonly unknown[]): unknown => {
    const reason = `remove the call at ${placeOfCall(traceCall(warning), null)}. The host listens for it`;
    log.warn({ reason }, "the application calls listen");
    return isLoading() ? Promise.resolve("") : listen(...options);
  };
  fastify.listen = warning as FastifyInstance["listen"];
  // Each context of a plugin inherits this function, and is its `this`.
  const addHook = Reflect.get(fastify, "addHook") as (...rest: readonly unknown[]) => FastifyInstance;
  fastify.addHook = function added(this: FastifyInstance, ...rest: readonly unknown[]): FastifyInstance {
    if (rest[0] === "onListen") {
      const reason = `use pool.on("primary", …) at ${placeOfCall(traceCall(added), null)}`;
      log.warn({ reason }, "the hook onListen of the application never runs");
    }
    try {
      return addHook.apply(this, [...rest]);
    } catch (error) {
      // Otherwise this frame would hide the line of the application.
      if (error instanceof Error) Error.captureStackTrace(error, added);
      throw error;
    }
  };
}
