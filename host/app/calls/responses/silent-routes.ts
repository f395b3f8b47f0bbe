/** Finds a request that waits for ever, because a hook lacks its `done()`, or a handler or error handler neither returns nor sends a response. */
import type { Socket } from "node:net";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import type { Cancel, Clock } from "../../../../shared/clock.ts";
import { asksForWebSocket } from "./asks-for-websocket.ts";

export const SILENT_MS = 5000;

/** The part of the route that has the request. */
export type Holder = "hook" | "hookReply" | "handler" | "handshake" | "reply" | "errorHandler";

interface Watch {
  by: Holder;
  readonly end: Cancel;
}

/** Calls `found` at most once for each route. `isHeld`: whether the host itself holds a response back. */
export function watchSilentRoutes(
  fastify: FastifyInstance,
  { clock, isHeld }: { readonly clock: Clock; readonly isHeld: (reply: FastifyReply) => boolean },
  found: (by: Holder, request: FastifyRequest) => void,
): void {
  /** One request of each route is watched at a time, so that load costs few timers. A route that was named stays here. */
  const routes = new Set<object>();
  const watches = new WeakMap<FastifyRequest, Watch>();
  const begin = (reply: FastifyReply, route: object, by: Holder): void => {
    const { request, raw } = reply;
    const hasUpgraded = watchUpgrade(request);
    const cancel = clock.after(SILENT_MS, () => {
      // An upload may take long, and so may a response that has begun or that waits for the pool.
      if (!request.raw.complete || raw.headersSent || reply.sent || isHeld(reply) || hasUpgraded()) return end();
      watches.delete(request);
      found(watch.by, request);
    });
    const end = (): void => {
      cancel();
      if (watches.delete(request)) routes.delete(route);
    };
    const watch: Watch = { by, end };
    routes.add(route);
    watches.set(request, watch);
    raw.once("close", end);
  };
  fastify.addHook("onRequest", (request, reply, done) => {
    const { config } = request.routeOptions;
    if (!routes.has(config)) {
      begin(reply, config, "hook");
      watchReturn(reply);
    }
    done();
  });
  fastify.addHook("onError", (request, reply, _error, done) => {
    const { config } = request.routeOptions;
    watches.get(request)?.end();
    if (!routes.has(config) && !reply.raw.destroyed) begin(reply, config, "errorHandler");
    done();
  });
  /** Replies of watched requests that have sent nothing. */
  const unsent = new WeakSet<FastifyReply>();
  /** A hook or handler that returns or awaits its reply makes Fastify wait for that to be sent. */
  const watchReturn = (reply: FastifyReply): void => {
    const then = reply.then.bind(reply);
    unsent.add(reply);
    // oxlint-disable-next-line unicorn/no-thenable -- a reply is one already
    reply.then = (fulfilled, rejected) => {
      const { config } = reply.request.routeOptions;
      const [watch, isUnsent] = [watches.get(reply.request), unsent.delete(reply)];
      if (isUnsent && watch?.by === "hook") watch.by = "hookReply";
      else if (isUnsent && !routes.has(config) && !reply.raw.destroyed) begin(reply, config, "reply");
      then(fulfilled, rejected);
    };
  };
  fastify.addHook("onSend", (request, reply, _payload, done) => {
    unsent.delete(reply);
    watches.get(request)?.end();
    done();
  });
  fastify.addHook("onRoute", (route) => {
    const { handler } = route;
    route.handler = function (request, reply) {
      const result = handler.call(this, request, reply);
      const watch = watches.get(request);
      // A promise may take as long as it likes.
      if (result !== undefined) watch?.end();
      else if (watch !== undefined) watch.by = asksForWebSocket(request.headers) ? "handshake" : "handler";
      return result;
    };
  });
}

/** A handler may answer an upgrade on the connection itself, of which its reply knows nothing. */
function watchUpgrade({ headers, raw }: FastifyRequest): () => boolean {
  if (headers.upgrade === undefined) return () => false;
  // A request of `injectWS` has no connection.
  const written = (): number | undefined => (raw.socket as Socket | undefined)?.bytesWritten;
  const before = written();
  return () => written() !== before;
}
