/** Keeps a host alive when a listener of a WebSocket fails. Any client can send what `JSON.parse` refuses, to one host after the other. */
import { EventEmitter } from "node:events";
import type { FastifyInstance } from "fastify";
import { isOfApplication } from "../../../shared/runtime/application-place.ts";
import type { PoolCalls } from "./pool-calls.ts";
import type { SlipLog } from "./slip-log.ts";

interface Watchers {
  /** Owns the rejections of `async` listeners. */
  readonly background: PoolCalls;
  readonly slips: SlipLog;
}

/** @param contexts all contexts of the application. `@fastify/websocket` decorates the one in which it was registered. */
export function guardSocketListeners(contexts: readonly FastifyInstance[], watchers: Watchers): void {
  const servers = new Set(contexts.map((context): unknown => Reflect.get(context, "websocketServer")));
  for (const server of servers)
    if (server instanceof EventEmitter)
      server.prependListener("connection", (socket: EventEmitter) => guard(socket, watchers));
}

function guard(socket: EventEmitter, { background, slips }: Watchers): void {
  const emit = socket.emit.bind(socket);
  socket.emit = (event: string | symbol, ...values: readonly unknown[]): boolean => {
    try {
      return background.enter(() => emit(event, ...values));
    } catch (error) {
      if (!isOfApplication(error)) throw error;
      slips.listener(error, String(event));
      return true;
    }
  };
}
