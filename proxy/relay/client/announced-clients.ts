/**
 * Reads the header of the PROXY protocol on connections from trusted proxies, before anything else reads them. A trusted proxy that sends
 * none is served as before, so nothing has to be configured twice.
 */
import type { Socket } from "node:net";
import type { Clock } from "../../../shared/clock.ts";
import { waitingBytes } from "../../../shared/net/waiting-bytes.ts";
import { deadline } from "../../../shared/deadline.ts";
import { IDLE_SECONDS } from "./client-timeouts.ts";
import { readProxyHeader } from "./proxy-header.ts";

export interface AnnouncedClient {
  readonly address: string;
  readonly encrypted: boolean;
}

/** Balancers also open connections before they need them. */
const TIMEOUT_MS = IDLE_SECONDS.balancer * 1000;

export class AnnouncedClients {
  readonly #clock: Clock;
  /** By the balancer's end of the connection, because a TLS socket is another object than the one below it. */
  readonly #clients = new Map<string, AnnouncedClient>();
  readonly #pending = new Set<Socket>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the client that the other side of `socket` has named; `null` if it has named none. */
  of(socket: Socket): AnnouncedClient | null {
    return this.#clients.get(nameOf(socket)) ?? null;
  }

  /** Calls `accept` when the header has been read, or when the connection begins with something else. */
  read(socket: Socket, accept: () => void): void {
    const end = (): void => void socket.destroy();
    const cancel = deadline(this.#clock, TIMEOUT_MS, end);
    let bytes: Buffer = Buffer.alloc(0);
    const onReadable = (): void => {
      const more = waitingBytes(socket);
      if (more.length === 0) return;
      bytes = Buffer.concat([bytes, more]);
      const header = readProxyHeader(bytes);
      if (header.type === "partial") return;
      if (header.type === "invalid") return end();
      leave();
      const rest = header.type === "read" ? bytes.subarray(header.bytes) : bytes;
      if (rest.length > 0) socket.unshift(rest);
      if (header.type === "read" && header.client !== null) this.#remember(socket, header.client);
      accept();
    };
    const leave = (): void => {
      cancel();
      this.#pending.delete(socket);
      socket.off("readable", onReadable).off("end", end).off("error", end).off("close", leave);
    };
    this.#pending.add(socket);
    socket.on("readable", onReadable).on("end", end).on("error", end).on("close", leave);
  }

  /** Closes the connections that are not accepted yet. */
  close(): void {
    for (const socket of this.#pending) socket.destroy();
  }

  #remember(socket: Socket, client: AnnouncedClient): void {
    const name = nameOf(socket);
    this.#clients.set(name, client);
    socket.once("close", () => this.#clients.delete(name));
  }
}

const nameOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;
