/**
 * Ends a connection after its last answer instead of closing it: discards what still arrives, until the other side
 * ends, too. If the host closed a connection with unread bytes, a client that is still sending would get an error and
 * lose the answer. That would happen to each client whose body is refused.
 */
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";

/** A proxy closes its side within half of this time. */
const DROP_MS = 1000;

/**
 * Changes how the HTTP server closes the socket. Call it before the server receives the socket. `onEnded` is called
 * when this side has sent everything.
 */
export function lingeringClose(socket: Socket, onEnded: () => void = ignore): void {
  socket.destroySoon = () => {
    socket.end();
    // Also hides the bytes from the HTTP parser: a request after the last one must not be executed.
    socket.removeAllListeners("data");
    socket.on("data", ignore).resume();
    onEnded();
  };
}

/**
 * Does the same when an application drops an upgraded connection. Unread bytes would cause a reset, which tells a proxy that
 * the application has died. A reset on purpose stays one.
 */
export function lingeringDrop(socket: Duplex, clock: Clock): void {
  let isDropped = false;
  socket.destroy = (error) => {
    if (error || !socket.readable || Reflect.get(socket, "resetAndClosing") === true) return dropNow(socket, error);
    if (isDropped) return socket;
    isDropped = true;
    socket.once(
      "close",
      deadline(clock, DROP_MS, () => void dropNow(socket)),
    );
    return socket.on("error", ignore).end().unpipe().removeAllListeners("data").resume();
  };
}

export function dropNow(socket: Duplex, error?: Error): Duplex {
  Reflect.deleteProperty(socket, "destroy");
  return socket.destroy(error);
}

function ignore(): void {}
