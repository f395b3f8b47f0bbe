/** `app.ready()` in a plugin would end the loading before the host has added its own parts, and the host would wait for ever. */
import type { FastifyInstance } from "fastify";

/**
 * Holds such calls. Returns a function that lets them go. Call that only after the server is ready: Fastify gives an error of the
 * loading to the first who asks, and the host would then serve routes without their hooks.
 */
export function deferReady(fastify: FastifyInstance): () => void {
  const loaded = Promise.withResolvers<void>();
  // Each context has a function of its own.
  fastify.addHook("onRegister", (context) => {
    // Fastify would drop the failure of a listener that comes after its start.
    const deferred = (listener?: (error: undefined, done: () => void) => unknown): unknown =>
      listener === undefined
        ? loaded.promise.then(() => context)
        : void loaded.promise.then(() => listener(undefined, () => undefined));
    context.ready = deferred as FastifyInstance["ready"];
  });
  return loaded.resolve;
}
