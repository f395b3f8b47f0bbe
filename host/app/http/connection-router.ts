/**
 * Routes connections on a host whose pools run in several threads. A socket cannot move to another thread, so the main
 * thread accepts every connection and reads the pool that its first request names. It passes the connection to an
 * application of this thread, or joins it with a connection to the pool's executor. An overloaded pool then costs the
 * main thread only the copying. While no pool is in an executor, connections go directly to the applications of this
 * thread.
 *
 * A connection stays with the pool's thread of its first request.
 */
import type { Socket } from "node:net";
import type { FastifyBaseLogger } from "fastify";
import type { Clock } from "../../../shared/clock.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { QUEUES, queuePath } from "./accept-queues.ts";
import type { AppListener } from "./app-listener.ts";
import { ConnectionSplice } from "./connection-splice.ts";
import { ExecutorLiveness } from "./executor-liveness.ts";
import { PendingConnection } from "./pending-connection.ts";
import type { Address } from "../../../shared/net/address.ts";

export interface ConnectionRouterOptions {
  /** Listener for the pools of this thread, of which there may be none. The router receives its connections first. */
  readonly local: AppListener;
  /**
   * Returns whether a pool that neither this thread nor an executor serves belongs to this cluster; `null`: whether
   * there is only one pool, which need not be named.
   */
  readonly isKnown: (pool: string | null) => boolean;
  readonly clock: Clock;
  readonly log: FastifyBaseLogger;
}

/** Maximum number of connections without a complete request head. Beyond it the oldest one is closed. */
const MAX_PENDING = 2048;

type Accept = (socket: Socket) => void;

export class ConnectionRouter {
  readonly #options: ConnectionRouterOptions;
  /** Connection handlers of the HTTP server. */
  readonly #accept: readonly Accept[];
  /** Path of the executor's socket, by pool. */
  readonly #routes = new Map<string, string>();
  readonly #liveness = new Map<string, ExecutorLiveness>();
  /** Connections without a complete request head, oldest first. */
  readonly #pending = new Set<PendingConnection>();
  readonly #splices = new Set<ConnectionSplice>();
  /** The queue of the last connection, by the executor's liveness. Each executor's queues take turns. */
  readonly #lastQueues = new WeakMap<ExecutorLiveness, number>();

  constructor(options: ConnectionRouterOptions) {
    this.#options = options;
    const { router } = options.local;
    const { http } = router;
    const routes = this.#routes;
    router.otherThreads = {
      get any() {
        return routes.size > 0;
      },
      isServed: (pool) => (pool !== null && routes.has(pool)) || options.isKnown(pool),
    };
    this.#accept = http.listeners("connection") as Accept[];
    http.removeAllListeners("connection");
    http.on("connection", (socket: Socket) => this.#onConnection(socket));
    this.#closeWithServer();
  }

  /**
   * Routes new connections for `pool` to the executor that listens at `path` (`ExecutorListener`). While none listens
   * there, clients get the answer of a host that is not the primary, so a restarted executor keeps its route.
   */
  addRoute(pool: PoolId, path: string): void {
    this.#routes.set(pool, path);
    this.#options.log.info({ pool, path }, "requests for the pool go to its executor");
  }

  /**
   * Removes the route of `pool`, which this host no longer has: new connections for it get 404. Existing ones stay
   * until the executor ends them.
   */
  removeRoute(pool: PoolId): void {
    this.#routes.delete(pool);
  }

  /** Begins to listen, and returns the address with the actual port. @throws {HotspareError} HS_PORT_TAKEN */
  listen(address: Address): Promise<Address> {
    return this.#options.local.listen(address);
  }

  /**
   * Stops accepting connections, lets current requests finish for at most `graceMs`, aborts the rest, and closes the
   * applications of this thread. A joined connection ends with its executor, so close the executors at the same time.
   * Idempotent.
   */
  async close(graceMs: number): Promise<void> {
    await this.#options.local.close(graceMs);
    for (const liveness of this.#liveness.values()) liveness.close();
  }

  /** Closes connections that the HTTP server does not know together with its own. */
  #closeWithServer(): void {
    const { http } = this.#options.local.router;
    const closeIdle = http.closeIdleConnections.bind(http);
    const closeAll = http.closeAllConnections.bind(http);
    http.closeIdleConnections = () => {
      for (const pending of this.#pending) pending.destroy();
      closeIdle();
    };
    http.closeAllConnections = () => {
      for (const pending of this.#pending) pending.destroy();
      for (const splice of this.#splices) splice.destroy();
      closeAll();
    };
  }

  #onConnection(socket: Socket): void {
    if (this.#routes.size === 0) return this.#handleHere(socket);
    const pending = new PendingConnection({
      socket,
      clock: this.#options.clock,
      onSettled: () => this.#pending.delete(pending),
      onHead: (head, bytes) => this.#route(socket, head.type === "named" ? head.pool : null, bytes),
    });
    this.#pending.add(pending);
    const [oldest] = this.#pending;
    if (this.#pending.size > MAX_PENDING) oldest?.destroy();
  }

  #route(socket: Socket, pool: string | null, bytes: Buffer): void {
    const named = pool ?? this.#onlyPool();
    const path = named === null ? undefined : this.#routes.get(named);
    if (named !== null && path !== undefined) return this.#splice(socket, named, path, bytes);
    socket.unshift(bytes);
    this.#handleHere(socket);
    socket.resume();
  }

  /** Returns the pool that needs no name, if it is in an executor. */
  #onlyPool(): string | null {
    if (this.#routes.size !== 1 || this.#options.local.router.size > 0) return null;
    const [only] = this.#routes.keys();
    return only ?? null;
  }

  #handleHere(socket: Socket): void {
    const { http } = this.#options.local.router;
    for (const accept of this.#accept) accept.call(http, socket);
  }

  #splice(client: Socket, pool: string, path: string, bytes: Buffer): void {
    const liveness = this.#livenessOf(path);
    const queue = ((this.#lastQueues.get(liveness) ?? -1) + 1) % QUEUES;
    this.#lastQueues.set(liveness, queue);
    const splice = new ConnectionSplice({
      client,
      bytes,
      pool,
      path: queuePath(path, queue),
      liveness,
      clock: this.#options.clock,
    });
    this.#splices.add(splice);
    client.once("close", () => this.#splices.delete(splice));
    void splice.begin();
  }

  #livenessOf(path: string): ExecutorLiveness {
    const known = this.#liveness.get(path);
    if (known !== undefined && !known.isOver) return known;
    for (const [place, liveness] of this.#liveness) if (liveness.isOver) this.#liveness.delete(place);
    const liveness = new ExecutorLiveness(path);
    this.#liveness.set(path, liveness);
    return liveness;
  }
}
