/**
 * The only place that binds servers and opens connections. Components receive it as an argument, so that a simulation
 * can replace it; only a `main.ts`, and code that starts a whole process, names the real one. A failed bind is an
 * error; a failed connection reports itself, as a `net.Socket` does.
 */
import { lookup } from "node:dns";
import { lookup as lookupOne } from "node:dns/promises";
import { once } from "node:events";
import { mkdir, rm } from "node:fs/promises";
import { connect, isIP, type AddressInfo, type OnReadOpts, Server, type Socket } from "node:net";
import { dirname } from "node:path";
import type { TLSSocket } from "node:tls";
import { HotspareError, reasonOf } from "../errors.ts";
import type { Address } from "./address.ts";
import { formatAddress } from "./address.ts";
import { rememberedLookup } from "./remembered-lookup.ts";

/** A server that can be bound: one of `node:http`, or one that handles its connections itself. */
export interface BoundServer extends Server {
  /** ALPN protocols, preferred first. Default: HTTP/1.1. */
  readonly protocols?: readonly string[];
  /** With TLS. Default: what nodes need among themselves. */
  readonly handshakes?: HandshakeLimits;
  /** Closes connections without a request in progress. */
  closeIdleConnections(): void;
  /**
   * On Linux so many listeners share its port, all but one from `branch`. Node.js accepts only one connection from each in a
   * turn of its event loop. Default: 1.
   */
  readonly queues?: number;
  /** Returns a further listener. `BoundServer` gets its connections, and closes it with itself. */
  branch?(): Server;
}

/** What a server listens with. Node.js passes it to another process, but no type names it. */
export interface ListenerHandle {
  readonly fd: number;
  readonly close: () => void;
}

export interface HandshakeLimits {
  /** Number of those that have begun, and of those that wait for their turn. Beyond it the oldest one ends. */
  readonly most: number;
  readonly timeoutMs: number;
}

export interface Sockets {
  /**
   * Binds `server`; `what` names it in errors. Resolves to the address with the actual port.
   * @throws {HotspareError} HS_PORT_TAKEN
   */
  listen(server: BoundServer, address: Address, what: string): Promise<Address>;
  /**
   * Returns a socket that is connecting. It fails with `error`; use `onceOpen` to wait for the connection. `onread`: receives the data in
   * the caller's memory. Sockets that cannot do this emit `data` instead.
   */
  dial(address: Address, onread?: OnReadOpts): Socket;
}

/** The sockets of a node by their use. Each has its own TLS, or none. */
export interface NodeSockets {
  /** For clients. */
  readonly public: Sockets;
  readonly admin: Sockets;
  /** For messages between nodes. */
  readonly control: Sockets;
  /** For requests from proxies to hosts. */
  readonly data: Sockets;
  /** Always without TLS, to test whether an address accepts connections. */
  readonly bare: Sockets;
}

/** Returns the same sockets for every use, for a node without TLS. */
export const sameSockets = (sockets: Sockets): NodeSockets => ({
  public: sockets,
  admin: sockets,
  control: sockets,
  data: sockets,
  bare: sockets,
});

/** Calls `run` as soon as data can reach the other side: with TLS after the handshake. */
export function onceOpen(socket: Socket, run: () => void): void {
  if (awaitsHandshake(socket)) socket.once("secureConnect", run);
  else if (socket.connecting) socket.once("connect", run);
  else run();
}

/** TLS is not agreed yet, so no data has reached the other side. */
export const awaitsHandshake = (socket: Socket): boolean =>
  (socket as Partial<TLSSocket>).encrypted === true && (socket as TLSSocket).getPeerFinished() === undefined;

/** Grows with each step towards an answer: the name is looked up, the other side accepts, ends the handshake, and sends. */
export function progressOf(socket: Socket | null): number {
  if (socket === null || awaitsLookup(socket)) return 0;
  if (socket.connecting) return 1;
  return (awaitsHandshake(socket) ? 2 : 3) + socket.bytesRead;
}

/** One memory for all sockets of a thread. */
export const lookupName = rememberedLookup((name, options, done) => lookup(name, options, done));

const unresolved = new WeakSet<Socket>();

/** Knows from now on whether the name of `host` has been looked up for `socket`. */
export function trackLookup(socket: Socket, host: string): Socket {
  if (isIP(host) !== 0) return socket;
  unresolved.add(socket);
  return socket.once("lookup", () => unresolved.delete(socket));
}

/** No attempt to reach the other side has been made yet. */
export const awaitsLookup = (socket: Socket): boolean => unresolved.has(socket);

export const systemSockets: Sockets = {
  listen: (server, address, what) =>
    (server.queues ?? 1) > 1 && process.platform === "linux"
      ? listenWithQueues(server, address, what)
      : bind(server, address, what, {}),
  dial: ({ host, port }, onread) =>
    trackLookup(connect({ host, port, noDelay: true, lookup: lookupName, ...(onread && { onread }) }), host),
};

/**
 * Like `systemSockets`, but several processes of one user can listen on the same address. Each has its own queue, and
 * the kernel distributes connections among them. Linux only.
 */
export const sharingSockets: Sockets = {
  ...systemSockets,
  listen: (server, address, what) => bind(server, address, what, SHARED),
};

const SHARED = { reusePort: true } as const;

async function listenWithQueues(server: BoundServer, address: Address, what: string): Promise<Address> {
  const release = address.port === 0 ? undefined : await reserve(address, what);
  const bound = await bind(server, address, what, SHARED).finally(release);
  // A name may have several addresses.
  const same = { host: (server.address() as AddressInfo).address, port: bound.port };
  const branches = Array.from({ length: (server.queues ?? 1) - 1 }, () => server.branch?.() ?? []).flat();
  try {
    await Promise.all(branches.map((branch) => bind(branch, same, what, SHARED)));
  } catch (error) {
    server.close();
    throw error;
  }
  for (const branch of branches) branch.on("error", (error) => server.emit("error", error));
  return bound;
}

async function bind(server: Server, address: Address, what: string, how: Partial<typeof SHARED>): Promise<Address> {
  await new Promise<void>((resolve, reject) => {
    const fail = (cause: Error): void => reject(portTaken(address, what, cause));
    server.once("error", fail);
    server.listen({ host: address.host, port: address.port, ...how }, () => {
      server.off("error", fail);
      resolve();
    });
  });
  return { host: address.host, port: (server.address() as AddressInfo).port };
}

/**
 * Keeps a free address for listeners that share it, which would otherwise share it with another node of the same user, too. Call
 * the result when one listens. Linux only: the reservation is a name in its abstract namespace, and so ends with the process.
 * @throws {HotspareError} HS_PORT_TAKEN
 */
export async function reserve(address: Address, what: string): Promise<() => Promise<void>> {
  const name = new Server((socket) => socket.destroy()).unref();
  const release = (): Promise<void> => new Promise((resolve) => void name.close(() => resolve()));
  const path = `\0hotspare ${formatAddress(address).slice(-MAX_RESERVED_NAME)}`;
  // A system that forbids such names only loses the protection from a start in the same moment.
  const isTaken = await once(name.listen({ path, exclusive: true }), "listening").then(
    () => false,
    (cause: NodeJS.ErrnoException) => cause.code === "EADDRINUSE",
  );
  if (isTaken) throw portTaken(address, what, new Error("another node is about to listen there"));
  try {
    await requireFree(address, what);
  } catch (error) {
    await release();
    throw error;
  }
  return release;
}

/** The name of a Unix socket has at most 108 bytes. */
const MAX_RESERVED_NAME = 90;

/**
 * Finds out whether a server could listen there, without listening for a moment: a client that connected then would be
 * reset.
 * @throws {HotspareError} HS_PORT_TAKEN
 */
export async function requireFree(address: Address, what: string): Promise<void> {
  const found = await lookupOne(address.host).catch((cause: Error) => Promise.reject(portTaken(address, what, cause)));
  await new Promise<void>((resolve, reject) => {
    // The system binds a socket before it connects it. Nobody can listen on port 0.
    const socket = connect({ host: found.address, port: 0, localAddress: found.address, localPort: address.port });
    socket.once("connectionAttempt", () => process.nextTick(() => socket.destroy()));
    socket.once("error", (cause: NodeJS.ErrnoException) => {
      if (cause.syscall === "bind") reject(portTaken(address, what, cause));
    });
    socket.once("close", () => resolve());
  });
}

/**
 * Binds `server` to a Unix socket at `path`, for other threads of this process. Removes the file of an earlier owner,
 * so no other process may use the path.
 * @throws {HotspareError} HS_PORT_TAKEN
 */
export async function listenAtPath(server: Server, path: string, what: string): Promise<void> {
  const failure = (cause: unknown): HotspareError =>
    new HotspareError("HS_PORT_TAKEN", { address: path, what, reason: reasonOf(cause) }, { cause });
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await rm(path, { force: true });
  } catch (error) {
    throw failure(error);
  }
  await new Promise<void>((resolve, reject) => {
    const fail = (cause: Error): void => reject(failure(cause));
    server.once("error", fail);
    server.listen({ path }, () => {
      server.off("error", fail);
      resolve();
    });
  });
}

/** Frees the path of `server`, and nothing else: its connections stay, and it can listen again. */
export const stopListening = (server: Server): void => void Server.prototype.close.call(server);

/** A connection to the server at `path`. Either side may close its half of the connection first. */
export const dialPath = (path: string): Socket => connect({ path, allowHalfOpen: true });

export function portTaken(address: Address, what: string, cause: Error): HotspareError {
  const isForeign = "code" in cause && cause.code === "EADDRNOTAVAIL";
  const hint = isForeign ? `. This machine does not have ${address.host}: is it the node of another machine?` : "";
  const reason = `${reasonOf(cause)}${hint}`;
  return new HotspareError("HS_PORT_TAKEN", { address: formatAddress(address), what, reason }, { cause });
}
