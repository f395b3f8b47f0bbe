/**
 * The public listener: accepts connections, finds the pools of their requests, and forwards them. It makes no decisions
 * about hosts: the core sets the routes, and receives the errors of requests.
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Registry } from "prom-client";
import type { Clock } from "../../shared/clock.ts";
import { type PoolConfig } from "../../shared/config/settings/config.ts";
import { assert } from "../../shared/errors.ts";
import type { BootId, NodeId, PoolId } from "../../shared/ids.ts";
import type { NodeSockets, Sockets } from "../../shared/net/sockets.ts";
import { formatRequestNumber } from "../../shared/wire/headers.ts";
import type { PoolRoute } from "../core/proxy-event.ts";
import type { RequestHead } from "../http1/request-head.ts";
import { refusedEntry, type AccessEntry, type Asker } from "./request/access-entry.ts";
import type { AnnouncedClient } from "./client/announced-clients.ts";
import { ClientConnection } from "./client/client-connection.ts";
import { AddressedContext, type Plane } from "./client/addressed-context.ts";
import type { UpgradingClient } from "./client/client-context.ts";
import { ClientListener, type ManagedConnection } from "./client/client-listener.ts";
import { PlainContext } from "./client/plain-context.ts";
import { RefusedUpgrade } from "./client/refused-upgrade.ts";
import type { Client } from "./request/client.ts";
import { atIntervals } from "./at-intervals.ts";
import { balancerHealth, HEALTH_PATH } from "./request/balancer-health.ts";
import { accessLines, isPreflight, PREFLIGHT_RESPONSE } from "./request/cross-origin.ts";
import { Exchange } from "./request/exchange.ts";
import { plainAddress } from "./client/client-origin.ts";
import type { ForwardedClient } from "./client/forwarded-headers.ts";
import { MAX_RELEASED } from "./request/park-requests.ts";
import { H2Connection } from "./client/h2-connection.ts";
import {
  PoolRelay,
  type Addressed,
  type FailedRequest,
  type InvalidResponse,
  type RelayContext,
} from "./request/pool-relay.ts";
import { PoolTable } from "./pool-table.ts";
import {
  errorResponse,
  formatLocalResponse,
  rejectionResponse,
  type LocalResponse,
  noRouteDetails,
} from "./request/problem-response.ts";
import { RelayMetrics } from "./request/relay-metrics.ts";
import { StreamLimit } from "./client/stream-limit.ts";
import type { ParkedLoad, Traffic, TrafficSettings, WorkerCount } from "./traffic.ts";
import { TrustedProxies } from "./client/trusted-proxies.ts";
import { UpgradeExchange } from "./client/upgrade-exchange.ts";
import { UpgradeUpstream } from "./upstream/upgrade-upstream.ts";
import type { OpenSpoolFile } from "./upstream/spool-file.ts";
import { UpstreamPool } from "./upstream/upstream-pool.ts";
import { watchShortage } from "./upstream/watch-shortage.ts";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

export interface DataPlaneOptions {
  /** Initial settings. */
  readonly settings: TrafficSettings;
  /** Prefix of its request numbers. */
  readonly bootId: BootId;
  /** The name of the proxy in `Via`, equal in all processes of one proxy. Default: derived from `bootId`. */
  readonly pseudonym?: string;
  readonly clock: Clock;
  readonly sockets: Pick<NodeSockets, "public" | "data" | "bare">;
  readonly register: Registry;
  readonly logTimeMs: (pool: PoolId) => number;
  readonly onHostError: (host: NodeId) => void;
  /** Called for requests, and while hosts send data, at most once a second. */
  readonly onUse: () => void;
  /** How many waiting requests are released at a time. Default: the limit for a whole proxy. */
  readonly maxReleased?: number;
  /** Opens a temporary file for a large request body. Default: bodies stay in memory. */
  readonly openSpoolFile?: OpenSpoolFile;
  /** Called for each request, if the configuration asks for it. */
  readonly logAccess: (entry: AccessEntry) => void;
  /** Called for responses of hosts that the proxy rejects, at most once a second. */
  readonly logInvalidResponse: (response: InvalidResponse) => void;
  /** Called for requests that two hosts did not survive or answer, at most once a second. */
  readonly logPoison: (request: FailedRequest) => void;
  /** How many files and connections this process may have open; absent: plenty. */
  readonly openFiles?: number | undefined;
}

const PSEUDONYM_DIGITS = 12;

export class DataPlane implements Traffic, Plane {
  readonly #options: DataPlaneOptions;
  readonly #pseudonym: string;
  readonly #metrics: RelayMetrics;
  readonly #upstreams: UpstreamPool;
  readonly #context: RelayContext;
  readonly #listener: ClientListener;
  readonly #streamLimit = new StreamLimit();
  readonly #onUse: () => void;
  #settings: TrafficSettings;
  #trusted: TrustedProxies;
  #relays: ReadonlyMap<PoolId, PoolRelay>;
  #table: PoolTable;
  /** No pool has had a route. Until a host has answered, the proxy knows only its file, which may lack added pools. */
  #isEarly = true;
  #number = 0;

  constructor(options: DataPlaneOptions) {
    const { clock, settings, bootId, openFiles } = options;
    const sockets = {
      ...options.sockets,
      data: watchShortage(options.sockets.data, () => this.#listener.onShortage()),
    };
    this.#options = options;
    this.#onUse = atIntervals<void>(clock, options.onUse);
    this.#pseudonym = options.pseudonym ?? pseudonymOf(bootId);
    this.#metrics = new RelayMetrics(options.register);
    this.#upstreams = new UpstreamPool(sockets.data, clock);
    this.#settings = settings;
    this.#context = this.#makeContext(sockets.data);
    this.#trusted = new TrustedProxies(settings.trust);
    this.#relays = new Map(settings.pools.map((pool) => [pool.id, this.#relayOf(pool, new Map())]));
    this.#table = new PoolTable(settings.pools);
    this.#export();
    this.#listener = new ClientListener({
      clock,
      sockets: sockets.public,
      plain: sockets.bare,
      accept: (socket, announced, isPlain) => this.#accept(socket, announced, isPlain),
      isTrusted: (address) => this.#trusted.has(plainAddress(address ?? "") ?? ""),
      openFiles,
    });
  }

  /** @throws {HotspareError} HS_PORT_TAKEN if it cannot listen there. */
  async listen(address: Address, plain: Address | null = null): Promise<Address> {
    const given = await this.#listener.listen(address);
    if (plain !== null) await this.#listener.listenPlain(plain);
    return given;
  }

  configure(settings: TrafficSettings): void {
    const before = this.#relays;
    const addresses = keptAddresses(this.#settings.addresses, settings.addresses);
    this.#settings = { ...settings, addresses };
    this.#trusted = new TrustedProxies(settings.trust);
    this.#relays = new Map(settings.pools.map((pool) => [pool.id, this.#relayOf(pool, before)]));
    this.#table = new PoolTable(settings.pools);
    this.#upstreams.keep({ pools: new Set(this.#relays.keys()), addresses: new Set(addresses.values()) });
    for (const relay of before.values()) relay.chooseAgain();
    // Runs last, because clients of a removed pool may retry at once and must meet the complete new table.
    for (const [pool, relay] of before) if (!this.#relays.has(pool)) relay.gate.close("gone");
    this.#export();
    this.#listener.release(settings.released ?? [], settings.finishMs);
    this.#listener.reset(settings.abandoned ?? []);
  }

  #export(): void {
    for (const exported of this.#settings.exported) this.#relays.get(exported.pool as PoolId)?.export(exported);
  }

  setRoute(pool: PoolId, route: PoolRoute): void {
    if (route !== null && this.#isEarly) {
      this.#isEarly = false;
      for (const relay of this.#relays.values()) relay.chooseAgain();
    }
    this.#relays.get(pool)?.setRoute(route);
  }

  /** Sends requests again that went to `host` in `epoch` or before and have no response yet, along the present route. */
  abandon(pool: PoolId, host: NodeId, epoch: number): void {
    this.#relays.get(pool)?.abandon(host, epoch);
  }

  /** Records that `host` answered a heartbeat that was sent at `sentMs`, on the monotonic clock. */
  onHostAlive(host: NodeId, sentMs: number): void {
    for (const relay of this.#relays.values()) relay.gate.onHostAlive(host, sentMs);
  }

  parked(pool: PoolId): ParkedLoad {
    const relay = this.#relays.get(pool);
    return { requests: relay?.gate.parked ?? 0, bytes: (relay?.gate.parkedBytes ?? 0) + (relay?.keptBytes.taken ?? 0) };
  }

  /** Returns the number of requests in progress, including parked ones. */
  active(pool: PoolId): number {
    return this.#relays.get(pool)?.active ?? 0;
  }

  workers(): WorkerCount {
    return { configured: 1, serving: 1 };
  }

  /** Returns the registry from its options. */
  metrics(): Promise<Registry> {
    return Promise.resolve(this.#options.register);
  }

  /** The listener of this process is known here (`PassedListeners`). */
  lend(): Promise<readonly []> {
    return Promise.resolve([]);
  }

  /** Stops accepting, waits at most `graceMs` for requests in progress, then breaks them off. */
  async stop(graceMs: number, leaveMs?: number): Promise<void> {
    const closeGates = (): void => {
      for (const relay of this.#relays.values()) relay.endWaiting(graceMs);
    };
    await this.#listener.stop({ graceMs, leaveMs }, closeGates);
    closeGates();
    this.#upstreams.close();
  }

  isLast(socket: Socket): boolean {
    return this.#listener.stops || this.#listener.isReleased(socket);
  }

  onRejected(status: number, asker: Asker | null, requestId: string): void {
    this.#metrics.refused(status);
    if (asker !== null) this.#context.accessLog?.(refusedEntry(asker, requestId, status));
  }

  /** Numbers a request. */
  nextId(): string {
    this.#onUse();
    this.#number += 1;
    return formatRequestNumber({ bootId: this.#options.bootId, number: this.#number });
  }

  exchange(client: Client, pool?: Addressed): Exchange | null {
    if (client.head.target.path === HEALTH_PATH) {
      client.respondLocally(balancerHealth([...this.#relays.values()], this.#listener.stops), "");
      return null;
    }
    const requestId = this.nextId();
    const destination = this.#findRelay(client.head, requestId, pool);
    if (destination.type === "found") {
      const { config } = destination.relay;
      if (config.cors.length === 0 || !isPreflight(client.head))
        return new Exchange(client, requestId, destination.relay, pool);
      const { status } = PREFLIGHT_RESPONSE;
      this.#context.accessLog?.({ ...refusedEntry(client, requestId, status), pool: config.id });
      client.respondLocally(PREFLIGHT_RESPONSE, "");
      return null;
    }
    this.onRejected(destination.answer.status, client, requestId);
    client.respondLocally(destination.answer, "");
    return null;
  }

  accessLines(head: RequestHead, addressed?: Addressed): string | null {
    if (!this.#table.hasOrigins) return null;
    const origins = this.#relayFor(head, addressed)?.config.cors ?? [];
    return origins.length === 0 ? null : accessLines(origins, head);
  }

  upgrade(client: UpgradingClient, pool?: Addressed): void {
    const { socket, head } = client;
    const requestId = this.nextId();
    const destination = this.#findRelay(head, requestId, pool);
    if (destination.type === "found") {
      const exchange = new UpgradeExchange(client, requestId, destination.relay, pool);
      this.#listener.replace(socket, exchange);
      return exchange.start();
    }
    this.#listener.replace(socket, new RefusedUpgrade(socket));
    this.onRejected(destination.answer.status, client, requestId);
    socket.end(formatLocalResponse(destination.answer, ""));
  }

  #relayFor({ target }: RequestHead, addressed?: Addressed): PoolRelay | undefined {
    const pool = addressed?.() ?? this.#table.poolOf(target);
    return pool === null ? undefined : this.#relays.get(pool);
  }

  #relayNow(head: RequestHead, addressed: Addressed | undefined, present: PoolRelay): PoolRelay | null {
    if (this.#isEarly) return this.#relayFor(head, addressed) ?? present;
    // A request for a pool that was removed must not go to one that happens to match its path.
    return this.#relays.get(present.config.id) === present ? (this.#relayFor(head, addressed) ?? null) : present;
  }

  #findRelay(head: RequestHead, requestId: string, addressed?: Addressed): Destination {
    const { via, target, method, maxForwards } = head;
    if (via !== "" && hasPassed(via, this.#pseudonym)) {
      return {
        type: "answered",
        answer: rejectionResponse(508, "the request has already passed this proxy", requestId),
      };
    }
    if (maxForwards === 0 && method === "OPTIONS") {
      return { type: "answered", answer: { status: 204, fields: {}, body: "" } };
    }
    // Its pool may become known in a moment. Until then it waits at any other.
    const relay =
      this.#relayFor(head, addressed) ??
      (this.#isEarly ? [...this.#relays.values()].find(({ exported }) => exported === null) : undefined);
    if (relay !== undefined) return { type: "found", relay };
    return { type: "answered", answer: errorResponse("HS_NO_ROUTE", noRouteDetails(target), requestId) };
  }

  #accept(socket: Socket, announced: AnnouncedClient | null, isPlain: boolean): ManagedConnection {
    const client = this.#clientOf(socket, announced);
    const isH2 = (socket as Partial<TLSSocket>).alpnProtocol === "h2";
    const pool = this.#table.poolAt(socket);
    const addressed = pool === null ? () => this.#table.poolAt(socket) : () => pool;
    const own = pool === null && !this.#isEarly ? this : new AddressedContext(this, addressed);
    const context = isPlain ? new PlainContext(own, () => this.#settings.issued) : own;
    if (!isH2) return new ClientConnection(socket, client, context);
    return new H2Connection({ socket, client, context, streamLimit: this.#streamLimit });
  }

  #clientOf(socket: Socket, announced: AnnouncedClient | null): ForwardedClient {
    // A listener on all addresses sees IPv4 addresses in the form of IPv6.
    const address = announced?.address ?? plainAddress(socket.remoteAddress ?? "") ?? "unknown";
    const isEncrypted = announced?.encrypted === true || (socket as Partial<TLSSocket>).encrypted === true;
    const trusted = this.#trusted;
    return {
      address,
      proto: isEncrypted ? "https" : "http",
      isTrusted: trusted.has(address),
      trusts: (hop) => trusted.has(hop),
    };
  }

  #relayOf(pool: PoolConfig, before: ReadonlyMap<PoolId, PoolRelay>): PoolRelay {
    const known = before.get(pool.id);
    const isBack = known?.exported && !this.#settings.exported.some((exported) => exported.pool === pool.id);
    if (known === undefined || isBack) return new PoolRelay(pool, this.#context);
    known.configure(pool);
    return known;
  }

  #makeContext(data: Sockets): RelayContext {
    const { clock, logTimeMs, onHostError, logAccess, logInvalidResponse, logPoison, maxReleased } = this.#options;
    const settings = (): TrafficSettings => this.#settings;
    return {
      clock,
      upstreams: this.#upstreams,
      upgrades: new UpgradeUpstream(data),
      metrics: this.#metrics,
      pseudonym: this.#pseudonym,
      relayNow: (head, addressed, present) => this.#relayNow(head, addressed, present),
      addressOf: (host) => {
        const address = settings().addresses.get(host);
        assert(address !== undefined, `host ${host} is configured`);
        return address;
      },
      logTimeMs: (pool) => logTimeMs(pool.id),
      onUse: () => this.#onUse(),
      onHostError,
      onInvalidResponse: atIntervals(clock, logInvalidResponse),
      onPoison: atIntervals(clock, logPoison, ({ method, path }) => `${method} ${path}`),
      get lingerMs() {
        return settings().lingerMs;
      },
      get finishMs() {
        return settings().finishMs;
      },
      maxReleased: maxReleased ?? MAX_RELEASED,
      openSpoolFile: this.#options.openSpoolFile ?? null,
      get accessLog() {
        return settings().accessLog ? logAccess : null;
      },
    };
  }
}

export const pseudonymOf = (bootId: BootId): string => `hotspare-${bootId.slice(0, PSEUDONYM_DIGITS)}`;

type Destination =
  | { readonly type: "found"; readonly relay: PoolRelay }
  | { readonly type: "answered"; readonly answer: LocalResponse };

/** Keeps the address objects that did not change, because idle connections are found by the object. */
function keptAddresses(
  before: ReadonlyMap<NodeId, Address>,
  now: ReadonlyMap<NodeId, Address>,
): ReadonlyMap<NodeId, Address> {
  const kept = (host: NodeId, address: Address): Address => {
    const known = before.get(host);
    return known !== undefined && formatAddress(known) === formatAddress(address) ? known : address;
  };
  return new Map([...now].map(([host, address]) => [host, kept(host, address)]));
}

const hasPassed = (via: string, pseudonym: string): boolean =>
  via.split(",").some((hop) => hop.trim().split(/\s+/)[1] === pseudonym);

export type TrafficMaker = (parts: DataPlaneOptions) => Traffic;
