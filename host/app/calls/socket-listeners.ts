/** Keeps a host alive when a listener of a WebSocket fails. Any client can send what `JSON.parse` refuses, to one host after the other. */
import { EventEmitter } from "node:events";
import type { FastifyInstance } from "fastify";
import { isOfApplication } from "../../../shared/runtime/application-place.ts";
import { PoolCalls } from "./pool-calls.ts";
import type { SlipLog } from "./slip-log.ts";

/** @param contexts all contexts of the application. `@fastify/websocket` decorates the one in which it was registered. */
export function guardSocketListeners(contexts: readonly FastifyInstance[], slips: SlipLog): void {
  // They own the rejections of `async` listeners.
  const calls = new PoolCalls({
    tell: (slip) => slips.failed(slip, null),
    onUnused: (slip) => slips.unawaited(slip),
    isOver: () => true,
  });
  const servers = new Set(contexts.map((context): unknown => Reflect.get(context, "websocketServer")));
  for (const server of servers)
    if (server instanceof EventEmitter)
      server.prependListener("connection", (socket: EventEmitter) => guard(socket, calls, slips));
}

function guard(socket: EventEmitter, calls: PoolCalls, slips: SlipLog): void {
  const emit = socket.emit.bind(socket);
  socket.emit = (event: string | symbol, ...values: readonly unknown[]): boolean => {
    try {
      return calls.enter(() => emit(event, ...values));
    } catch (error) {
      if (!isOfApplication(error)) throw error;
      slips.listener(error, String(event));
      return true;
    }
  };
}
