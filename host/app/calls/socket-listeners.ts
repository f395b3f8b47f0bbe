/** Keeps a host alive when a listener of a WebSocket fails. Any client can send what `JSON.parse` refuses, to one host after the other. */
import { EventEmitter } from "node:events";
import type { IncomingMessage, Server } from "node:http";
import type { Duplex } from "node:stream";
import type { FastifyInstance } from "fastify";
import { isOfApplication } from "../../../shared/runtime/application-place.ts";
import { PoolCalls } from "./pool-calls.ts";
import type { SlipLog } from "./slip-log.ts";

interface Socket extends EventEmitter {
  close(code: number): void;
}

/** The close code of RFC 6455. */
const INTERNAL_ERROR = 1011;

const guarded = new WeakSet<EventEmitter>();

/** @param contexts all contexts of the application. `@fastify/websocket` decorates the one in which it was registered. */
export function guardSocketListeners(http: Server, contexts: readonly FastifyInstance[], slips: SlipLog): void {
  const servers = new Set(contexts.map((context): unknown => Reflect.get(context, "websocketServer")));
  for (const server of servers)
    if (server instanceof EventEmitter)
      server.prependListener("connection", (socket: EventEmitter, request?: IncomingMessage) =>
        guard(socket, nameOf(request), slips),
      );
  // A listener would tell the host that this application takes upgrades.
  if (http.listenerCount("upgrade") === 0) return;
  http.prependListener("upgrade", (request, connection) =>
    connection.on("newListener", () => {
      const socket = webSocketOf(connection);
      if (socket !== null) guard(socket, nameOf(request), slips);
    }),
  );
  const routing: unknown = Reflect.get(contexts[0] ?? {}, "routing");
  const hasOnlyRoutes = http.listeners("request").every((listener) => listener === routing);
  guardServer(http, slips, hasOnlyRoutes);
}

/**
 * Guards the listeners that get an upgrade or request before Fastify does: those for new connections of `ws`, and those of Socket.IO.
 * @param hasOnlyRoutes whether Fastify gets each request, so that its scope guards it
 */
function guardServer(http: EventEmitter, slips: SlipLog, hasOnlyRoutes: boolean): void {
  const emit = http.emit.bind(http);
  http.emit = (event: string | symbol, ...values: readonly unknown[]): boolean => {
    if (event !== "upgrade" && (event !== "request" || hasOnlyRoutes)) return emit(event, ...values);
    const [request, connection] = values as readonly [IncomingMessage, Duplex];
    const name = nameOf(request);
    const calls = new PoolCalls({ tell: (slip) => slips.failed(slip, name), isOver: () => true, request: () => name });
    if (event === "request") {
      const isHeard = emit(event, ...values);
      // Only now, so that the scope of a route comes first and fails its request.
      calls.forgiveListeners(request);
      return isHeard;
    }
    try {
      return calls.ownFailuresOf(() => emit(event, ...values));
    } catch (error) {
      if (!isOfApplication(error)) throw error;
      slips.listener(error, "connection", name);
      const socket = webSocketOf(connection);
      if (socket === null) connection.destroy();
      else socket.close(INTERNAL_ERROR);
      return true;
    }
  };
}

/** The host cannot reach a server of `ws` that the application has made itself. But `ws` marks a connection before it listens to it. */
function webSocketOf(connection: object): Socket | null {
  const mark = Object.getOwnPropertySymbols(connection).find(({ description }) => description === "websocket");
  const socket: unknown = mark && Reflect.get(connection, mark);
  return socket instanceof EventEmitter ? (socket as Socket) : null;
}

/** Without the query, in which browsers send their token. */
const nameOf = (request?: IncomingMessage): string => `WebSocket ${request?.url?.split("?", 1)[0] ?? ""}`;

function guard(socket: EventEmitter, name: string, slips: SlipLog): void {
  if (guarded.has(socket)) return;
  guarded.add(socket);
  // They own the rejections of `async` listeners.
  const calls = new PoolCalls({
    tell: (slip) => slips.failed(slip, name),
    onUnused: (slip) => slips.unawaited(slip, name),
    isOver: () => true,
    request: () => name,
  });
  const emit = socket.emit.bind(socket);
  socket.emit = (event: string | symbol, ...values: readonly unknown[]): boolean => {
    // Node.js throws an error for which there is no listener.
    if (event === "error" && socket.listenerCount(event) === 0 && isOfApplication(values[0])) {
      slips.unheard(values[0], name);
      return false;
    }
    try {
      return calls.enter(() => emit(event, ...values));
    } catch (error) {
      if (!isOfApplication(error)) throw error;
      slips.listener(error, String(event), name);
      return true;
    }
  };
}
