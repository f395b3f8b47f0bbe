/**
 * Limits what strangers can do with connections to a message listener. A connection is unauthenticated until a message
 * with a valid signature arrives on it; a node's first message authenticates it.
 *
 * - On an unauthenticated connection only one message is handled. If it is rejected, or other data comes before its
 *   response, the connection ends with that response, and all other data is ignored.
 * - The number of unauthenticated connections is limited. The oldest one gives way to the next, so that strangers
 *   cannot keep nodes out by holding connections.
 */
import type { Server } from "node:http";
import type { Socket } from "node:net";

/** Includes connections of probes and metrics, which are never authenticated. */
const MAX_UNAUTHENTICATED = 256;

export class UnauthenticatedConnections {
  /** By the client's address, which a connection and the TLS socket on it have in common. Oldest first. */
  readonly #pending = new Map<string, Socket>();
  /** Connections on which a message has arrived. */
  readonly #states = new WeakMap<Socket, "waiting" | "proven" | "condemned">();

  watch(server: Server): void {
    server.on("connection", (socket: Socket) => {
      const end = endOf(socket);
      this.#pending.set(end, socket);
      socket.once("close", () => {
        if (this.#pending.get(end) === socket) this.#pending.delete(end);
      });
      const [oldest] = this.#pending.values();
      if (this.#pending.size > MAX_UNAUTHENTICATED) oldest?.destroy();
    });
  }

  /** Returns whether to handle the message; otherwise it never gets a response. */
  admit(socket: Socket): boolean {
    const state = this.#states.get(socket);
    if (state === "proven") return true;
    this.#states.set(socket, state === undefined ? "waiting" : "condemned");
    return state === undefined;
  }

  /** Marks the connection as authenticated: the signature of its message is valid. */
  authenticate(socket: Socket): void {
    this.#pending.delete(endOf(socket));
    if (!this.isRejected(socket)) this.#states.set(socket, "proven");
  }

  /** Returns whether the present message is the first one of its connection. Ask before `authenticate`. */
  isNew(socket: Socket): boolean {
    return this.#states.get(socket) !== "proven";
  }

  reject(socket: Socket): void {
    this.#states.set(socket, "condemned");
  }

  isRejected(socket: Socket): boolean {
    return this.#states.get(socket) === "condemned";
  }
}

const endOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;
