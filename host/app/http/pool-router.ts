/**
 * Serves the applications of several pools with one HTTP server. `app-listener.ts` binds it to an address, and in an
 * executor `executor-listener.ts` binds it to a local socket. Pools can be added and removed while it runs. A request
 * names its pool in `Hotspare-Pool`, which is optional if there is only one pool. The limits are those of a server
 * behind proxies: idle connections stay open longer than in a proxy, so that the host never closes one that a proxy is
 * just using.
 */
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import { assert, HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { OUTCOME_HEADER, POOL_HEADER, type Outcome } from "../../../shared/wire/headers.ts";
import { problemOf, PROBLEM_TYPE } from "../../../shared/wire/problem.ts";
import type { AppServer } from "../app-server.ts";
import { rejectClient, TOO_SLOW } from "./http-rejection.ts";
import { lingeringDrop } from "./lingering-close.ts";
import { PoolEndpoint } from "./pool-endpoint.ts";
import { TransferTimeout } from "./transfer-timeout.ts";
import { createServer } from "../../../shared/net/node-http.ts";

const LIMITS = {
  keepAliveTimeout: 120_000,
  headersTimeout: 15_000,
  /** No limit for a whole request: `TransferTimeout` checks that it makes progress. */
  requestTimeout: 0,
  /** More than a proxy accepts from clients, because it adds header fields. */
  maxHeaderSize: 48 * 1024,
} as const;

export const { headersTimeout: HEAD_TIMEOUT_MS, maxHeaderSize: MAX_HEAD_BYTES } = LIMITS;

/** The host adds up to this many `close` listeners to a response. They must not count toward the application's limit. */
const OWN_LISTENERS = 7;

/** Pools of the same host that other threads serve. */
export interface OtherThreads {
  /** Whether there are any. */
  readonly any: boolean;
  /** Returns whether another thread, or another host, may serve the pool; `null`: for a request without a pool. */
  isServed(pool: string | null): boolean;
}

const NONE: OtherThreads = { any: false, isServed: () => false };
const NOT_HERE: Outcome = "not-primary";

export class PoolRouter {
  /** The HTTP server. Callers bind it, and `close` closes it. */
  readonly http: Server;
  otherThreads: OtherThreads = NONE;
  readonly #clock: Clock;
  readonly #pools = new Map<string, PoolEndpoint>();
  /** Removed pools that let their last requests finish. */
  readonly #leaving = new Set<PoolEndpoint>();
  /** Pools that have had requests on a connection. */
  readonly #users = new WeakMap<Duplex, Set<PoolEndpoint>>();
  #onlyPool: PoolEndpoint | null = null;
  readonly #transferTimeout: TransferTimeout;
  #closing = false;

  constructor(servers: readonly AppServer[], clock: Clock) {
    this.#clock = clock;
    this.#transferTimeout = new TransferTimeout(clock, rejectSlowClient);
    for (const server of servers) this.add(server);
    // An application without WebSockets answers such a request like any other, as does one that refuses it.
    const shouldUpgradeCallback = (request: IncomingMessage): boolean => this.#takesUpgrades(request);
    this.http = createServer({ ...LIMITS, shouldUpgradeCallback }, (request, response) =>
      this.#route(request, response),
    );
    this.http.on("upgrade", (request, socket, head) => this.#upgrade(request, socket, head));
    this.http.on("clientError", rejectClient);
  }

  /** Number of served pools. */
  get size(): number {
    return this.#pools.size;
  }

  /** Begins to serve the application. */
  add(server: AppServer): void {
    assert(!this.#pools.has(server.pool), `pool ${server.pool} is served once`);
    this.#pools.set(server.pool, new PoolEndpoint(server));
    this.#updateOnlyPool();
  }

  /**
   * Refuses new requests for `pool`, lets current ones finish for at most `graceMs`, aborts the rest, and closes the
   * application. Does nothing if the pool is not served.
   */
  async remove(pool: PoolId, graceMs: number): Promise<void> {
    const served = this.#pools.get(pool);
    if (served === undefined) return;
    this.#pools.delete(pool);
    this.#updateOnlyPool();
    this.#leaving.add(served);
    await served.close(this.#clock, graceMs);
    this.#leaving.delete(served);
  }

  /**
   * Stops accepting connections, lets current requests finish for at most `graceMs`, aborts the rest, and closes the
   * applications. Idempotent.
   */
  async close(graceMs: number): Promise<void> {
    this.#closing = true;
    const all = [...this.#pools.values(), ...this.#leaving];
    const cancel = deadline(this.#clock, graceMs, () => {
      this.http.closeAllConnections();
      // The HTTP server does not close upgraded connections.
      for (const served of all) served.abort();
    });
    await new Promise<void>((resolve) => {
      this.http.close(() => resolve());
      this.http.closeIdleConnections();
    });
    cancel();
    for (const served of all) await served.close(this.#clock, 0);
  }

  #updateOnlyPool(): void {
    const [first] = this.#pools.values();
    this.#onlyPool = this.#pools.size === 1 ? (first ?? null) : null;
  }

  #route(request: IncomingMessage, response: ServerResponse): void {
    if (this.#closing) response.setHeader("connection", "close");
    if (response.getMaxListeners() > 0) response.setMaxListeners(response.getMaxListeners() + OWN_LISTENERS);
    this.#transferTimeout.begin(response);
    response.once("close", () => {
      this.#transferTimeout.end(response);
      if (this.#closing) this.http.closeIdleConnections();
    });
    const found = this.#find(request);
    if (typeof found === "string") return refuse(found, request, response);
    this.#trackSocket(found, request.socket);
    found.handle(request, response);
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const found = this.#find(request);
    if (typeof found === "string") return void socket.destroy();
    this.#trackSocket(found, socket);
    lingeringDrop(socket, this.#clock);
    found.upgrade(request, socket, head);
  }

  #takesUpgrades(request: IncomingMessage): boolean {
    const found = this.#find(request);
    return typeof found !== "string" && found.takesUpgrades;
  }

  #find({ headers }: IncomingMessage): PoolEndpoint | Refusal {
    const pool = headers[POOL_HEADER];
    const named = typeof pool === "string" ? pool : null;
    const only = this.otherThreads.any ? null : this.#onlyPool;
    const served = named === null ? only : this.#pools.get(named);
    return served ?? (this.otherThreads.isServed(named) ? "HS_POOL_ELSEWHERE" : "HS_NO_ROUTE");
  }

  /** Adds one listener per connection, for all pools with requests on it. */
  #trackSocket(served: PoolEndpoint, socket: Duplex): void {
    const known = this.#users.get(socket);
    if (known !== undefined) return void known.add(served);
    const users = new Set([served]);
    this.#users.set(socket, users);
    socket.once("close", () => {
      for (const user of users) user.onSocketClosed(socket);
    });
  }
}

/** Answers a client that is too slow, unless the application has begun to answer. */
function rejectSlowClient({ req: { socket }, headersSent }: ServerResponse): void {
  if (headersSent) return void socket.destroy();
  rejectClient({ code: TOO_SLOW }, socket);
  socket.destroySoon();
}

type Refusal = "HS_NO_ROUTE" | "HS_POOL_ELSEWHERE";

/** Refuses the request and closes the connection, because a new one may reach the pool. */
function refuse(code: Refusal, { url = "", headers }: IncomingMessage, response: ServerResponse): void {
  const isElsewhere = code === "HS_POOL_ELSEWHERE";
  const details = isElsewhere ? { pool: String(headers[POOL_HEADER] ?? "that it means") } : { target: url };
  const problem = problemOf(new HotspareError(code, details));
  // The outcome tells a proxy that nothing happened, even one that does not know the error code.
  if (isElsewhere) response.setHeader(OUTCOME_HEADER, NOT_HERE);
  response
    .writeHead(problem.status, { "content-type": PROBLEM_TYPE, connection: "close" })
    .end(JSON.stringify(problem));
}
