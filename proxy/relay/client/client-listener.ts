/**
 * The listener for clients. It limits the number of connections, checks each once a second, and closes them in order
 * when the proxy stops.
 */
import { Server, type ServerOpts, type Socket } from "node:net";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { BoundServer, HandshakeLimits, Sockets } from "../../../shared/net/sockets.ts";
import type { Address } from "../../../shared/net/address.ts";
import { Branches } from "../../../shared/net/branches.ts";
import { emptyQueue } from "./empty-queue.ts";
import { plainAddress } from "./client-origin.ts";
import { AnnouncedClients, type AnnouncedClient } from "./announced-clients.ts";

/** A client's connection, with any protocol. */
export interface ManagedConnection {
  /** Whether no request is in progress on it. */
  readonly isIdle: boolean;
  /** Called once a second. `isCrowded`: connections are becoming scarce. */
  sweep(isCrowded: boolean): void;
  /** Closes it if it is idle, otherwise after the present responses. */
  leave(): void;
  destroy(): void;
}

interface StopTimes {
  /** For requests in progress. */
  readonly graceMs: number;
  /** For connections without one. Default: a moment. */
  readonly leaveMs?: number | undefined;
}

type OpenConnection = readonly [socket: Socket, connection: ManagedConnection];

export interface ClientListenerOptions {
  readonly clock: Clock;
  readonly sockets: Sockets;
  /** For connections without TLS beside the others. */
  readonly plain: Sockets;
  readonly accept: (socket: Socket, announced: AnnouncedClient | null, isPlain: boolean) => ManagedConnection;
  /** Returns whether an address is that of a proxy that may name its client before the connection's first request. */
  readonly isTrusted: (address: string | undefined) => boolean;
  /** Of this process; absent: there are plenty. */
  readonly openFiles?: number | undefined;
}

/** More than the default limit of parked requests, each of which has its own connection. */
const MAX_CONNECTIONS = 20_000;
/** For heartbeats, other proxies, logs and files: a proxy that cannot open them knows nothing of its hosts. */
const RESERVED_FILES = 128;
/** A request takes one to its client and one to its host. */
const FILES_PER_CLIENT = 2;
const MIN_CONNECTIONS = 16;
/** A slow client may also wait for a crowd before it. */
const HANDSHAKE_MS = 60_000;
/** Closed at once when a connection to a host finds no descriptor. */
const ROOM = 16;
const SWEEP_MS = 1000;
const PROBE_MS = 30_000;
/** How long an idle connection stays open when the proxy stops, because a client's request may be on its way. */
const LEAVE_MS = 500;
/** The same when a proxy that goes on gives an address up. Nobody waits for that, and each response tells its client of the end. */
const RELEASE_MS = 5000;
/**
 * How long an idle connection that was closed still reads, so that a request that crosses the close meets no reset. Many
 * clients see the close only when they send again, and none may hold up a proxy that stops.
 */
const CROSSING_MS = 500;

export class ClientListener {
  readonly #options: ClientListenerOptions;
  readonly #server: ConnectionServer;
  readonly #announced: AnnouncedClients;
  /** Oldest first. */
  readonly #connections = new Map<Socket, ManagedConnection>();
  readonly #maxConnections: number;
  /** Floating addresses that another proxy has by now, with what ends their connections. */
  readonly #released = new Map<string, readonly Cancel[]>();
  #abandoned: readonly string[] = [];
  #sweep: Cancel | null = null;
  #stops = false;

  constructor(options: ClientListenerOptions) {
    const { clock, isTrusted } = options;
    this.#options = options;
    this.#announced = new AnnouncedClients(clock);
    this.#maxConnections = maxConnectionsOf(options.openFiles ?? Number.POSITIVE_INFINITY);
    this.#server = new ConnectionServer(this.#maxConnections, (socket, accept) => {
      if (this.#abandoned.some((address) => isTo(socket, address))) socket.resetAndDestroy();
      else if (isTrusted(socket.remoteAddress)) this.#announced.read(socket, accept);
      else accept();
    });
    this.#server.on("connection", (socket: Socket) => this.#accept(socket, false));
  }

  /** Whether connections close after their present request. */
  get stops(): boolean {
    return this.#stops;
  }

  /** @throws {HotspareError} HS_PORT_TAKEN if it cannot listen there. */
  listen(address: Address): Promise<Address> {
    return this.#options.sockets.listen(this.#server, address, CLIENTS);
  }

  /** Listens there as well, without TLS. The limits are for all connections together. @throws {HotspareError} HS_PORT_TAKEN */
  async listenPlain(address: Address): Promise<void> {
    await this.#options.plain.listen(
      this.#server.apart((socket) => this.#accept(socket, true)),
      address,
      PLAIN_CLIENTS,
    );
  }

  /** Transfers `socket` to another `connection`. */
  replace(socket: Socket, connection: ManagedConnection): void {
    if (this.#connections.has(socket)) this.#connections.set(socket, connection);
  }

  /**
   * Stops accepting, waits at most `graceMs` for requests in progress, then calls `breakOff` and closes the rest. Open
   * connections can still send one last request; idle ones are closed after a moment.
   */
  async stop({ graceMs, leaveMs }: StopTimes, breakOff: () => void): Promise<void> {
    this.#stops = true;
    const { clock } = this.#options;
    if (this.#server.listening) {
      const { promise: closed, resolve: done } = Promise.withResolvers<void>();
      const close = (): void => void this.#server.close(done);
      // Another process that has the port also has its queue, and must not find it closed.
      if (leaveMs !== undefined) close();
      else await emptyQueue(this.#server.all, { clock, accepted: () => this.#server.accepted, close });
      const cancels = [
        this.#leaveAfter(Math.min(graceMs, leaveMs ?? LEAVE_MS), () => {
          this.#server.closeIdleConnections();
          this.#announced.close();
          return [...this.#connections];
        }),
        deadline(clock, graceMs, () => {
          breakOff();
          for (const connection of this.#connections.values()) connection.destroy();
        }),
      ];
      await closed;
      for (const cancel of cancels) cancel();
    }
    this.release([], 0);
    this.#sweep?.();
    this.#sweep = null;
  }

  /**
   * Closes the connections to these addresses in the same way, and goes on with all others. An address that is missing in
   * the next call is an ordinary one again.
   */
  release(addresses: readonly string[], graceMs: number): void {
    const { clock } = this.#options;
    for (const [address, cancels] of this.#released) {
      if (addresses.includes(address)) continue;
      for (const cancel of cancels) cancel();
      this.#released.delete(address);
    }
    for (const address of addresses) {
      if (this.#released.has(address)) continue;
      this.#released.set(address, [
        this.#leaveAfter(Math.min(graceMs / 2, RELEASE_MS), () => this.#connectionsTo(address)),
        deadline(clock, graceMs, () => {
          for (const [, connection] of this.#connectionsTo(address)) connection.destroy();
        }),
      ]);
    }
  }

  /** Resets the connections to these addresses, and new ones until the next call, so that their clients do not wait here. */
  reset(addresses: readonly string[]): void {
    this.#abandoned = addresses;
    for (const [socket] of addresses.flatMap((address) => this.#connectionsTo(address)))
      // Node.js cannot reset a socket while it shuts down.
      if (!socket.writableEnded) socket.resetAndDestroy();
  }

  isReleased(socket: Socket): boolean {
    return this.#released.size > 0 && this.#released.has(plainAddress(socket.localAddress ?? "") ?? "");
  }

  #connectionsTo(address: string): readonly OpenConnection[] {
    return [...this.#connections].filter(([socket]) => isTo(socket, address));
  }

  /** This machine has nothing left for a connection to a host. */
  onShortage(): void {
    for (let closed = 0; closed < ROOM && this.#makeRoom(); closed += 1);
  }

  /** Closes after this time the idle ones of `connections`, and the others after their present responses. */
  #leaveAfter(ms: number, connections: () => readonly OpenConnection[]): Cancel {
    const { clock } = this.#options;
    let cancel = deadline(clock, ms, () => {
      const all = connections();
      const idle = all.filter(([, { isIdle }]) => isIdle);
      for (const [, connection] of all) connection.leave();
      cancel = deadline(clock, CROSSING_MS, () => {
        // A slow client may still be reading the last response.
        for (const [socket, connection] of idle) if (socket.writableFinished) connection.destroy();
      });
    });
    return () => cancel();
  }

  #accept(socket: Socket, isPlain: boolean): void {
    socket.on("error", () => socket.destroy());
    if (this.#connections.size >= this.#maxConnections && !this.#makeRoom()) return void socket.destroy();
    this.#connections.set(socket, this.#options.accept(socket, this.#announced.of(socket), isPlain));
    socket.once("close", () => this.#connections.delete(socket));
    this.#arm();
  }

  /** Closes the connection that has been idle for longest to make room for a new one. */
  #makeRoom(): boolean {
    for (const [socket, connection] of this.#connections) {
      // The end of its last response may still be unsent.
      if (!connection.isIdle || socket.writableLength > 0) continue;
      connection.destroy();
      return true;
    }
    return false;
  }

  #arm(): void {
    this.#sweep ??= deadline(this.#options.clock, SWEEP_MS, () => {
      this.#sweep = null;
      const isCrowded = this.#connections.size > this.#maxConnections / 2;
      for (const connection of this.#connections.values()) connection.sweep(isCrowded);
      if (this.#connections.size > 0) this.#arm();
    });
  }
}

const isTo = (socket: Socket, address: string): boolean => plainAddress(socket.localAddress ?? "") === address;

function maxConnectionsOf(openFiles: number): number {
  const affordable = Math.floor((openFiles - RESERVED_FILES) / FILES_PER_CLIENT);
  return Math.min(MAX_CONNECTIONS, Math.max(MIN_CONNECTIONS, affordable));
}

/** Names the use of its address. */
export const CLIENTS = "listen";
export const PLAIN_CLIENTS = "http";
const SOCKET_OPTIONS: ServerOpts = {
  allowHalfOpen: true,
  noDelay: true,
  // Detects a client that disappeared without closing, even while no response is due.
  keepAlive: true,
  keepAliveInitialDelay: PROBE_MS,
};

/** A server for `Sockets`. TLS is added in front of it, and `prepare` in front of TLS. */
class ConnectionServer extends Server {
  readonly protocols: readonly string[] = ["h2", "http/1.1"];
  readonly handshakes: HandshakeLimits;
  readonly #prepare: (socket: Socket, accept: () => void) => void;
  readonly #branches = new Branches(SOCKET_OPTIONS);
  /** Number of connections so far. */
  accepted = 0;

  constructor(maxConnections: number, prepare: (socket: Socket, accept: () => void) => void) {
    super(SOCKET_OPTIONS);
    this.handshakes = { most: maxConnections, timeoutMs: HANDSHAKE_MS };
    this.#prepare = prepare;
  }

  override emit(event: string, ...values: unknown[]): boolean {
    if (event !== "connection") return super.emit(event, ...values);
    this.accepted += 1;
    this.#prepare(values[0] as Socket, () => void super.emit(event, ...values));
    return true;
  }

  /** Everything that listens. */
  get all(): readonly [Server, ...Server[]] {
    return [this, ...this.#branches.all];
  }

  branch(): Server {
    return this.#branches.add((socket) => void this.emit("connection", socket));
  }

  /** Returns a further listener whose connections are not those of this one, but which closes with it. */
  apart(accept: (socket: Socket) => void): BoundServer {
    const open = (): Server =>
      this.#branches.add((socket) => {
        this.accepted += 1;
        this.#prepare(socket, () => accept(socket));
      });
    return Object.assign(open(), { branch: open, closeIdleConnections: () => undefined });
  }

  /** Calls `done` when all connections have ended, of its branches, too. */
  override close(done: () => void = () => undefined): this {
    return super.close(this.#branches.close(done));
  }

  /** `ClientListener` manages the connections; TLS uses this call to close connections without a finished handshake. */
  closeIdleConnections(): void {}
}
