/**
 * The interface of the part that carries clients' requests: the data plane in the proxy's own process, or worker
 * processes that share the listener. The proxy passes the core's decisions to it and does not know which of the two it
 * is.
 */
import type { Registry } from "prom-client";
import type { Config, PoolConfig } from "../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { ExportedPool } from "../../shared/formats/revisions/pool-decisions.ts";
import type { PoolRoute } from "../core/proxy-event.ts";
import type { ListenerHandle } from "../../shared/net/sockets.ts";
import type { IssuedTraffic } from "./client/plain-context.ts";
import type { Address } from "../../shared/net/address.ts";

/**
 * `leaveMs` if another process has the port by then: slow clients may end their TLS handshakes here, and send a last
 * request.
 */
const REPLACED_LEAVE_MS = 5000;
/** Nobody waits for the end of a process that another one has replaced, so long downloads and uploads may finish. */
const REPLACED_GRACE_MS = 3_600_000;

/** Returns the arguments of `Traffic.stop`. */
export const stopTimes = ({ takeover }: Config, isReplaced: boolean): [graceMs: number, leaveMs?: number] =>
  isReplaced ? [REPLACED_GRACE_MS, REPLACED_LEAVE_MS] : [takeover.finishMs];

/** The settings that may change while it runs. */
export interface TrafficSettings {
  readonly pools: readonly PoolConfig[];
  /** Exported pools with author and reason; their requests are rejected at once. */
  readonly exported: readonly ExportedPool[];
  /** Address of each host's application. */
  readonly addresses: ReadonlyMap<NodeId, Address>;
  /**
   * Floating addresses that another proxy has taken over while this one goes on. Connections to them close as if this
   * proxy stopped. Absent: none.
   */
  readonly released?: readonly string[];
  /** Routed addresses that this proxy has given up because it is cut off. Their clients get a reset. Absent: none. */
  readonly abandoned?: readonly string[];
  /** How long a started response of a replaced host may stand still. */
  readonly lingerMs: number;
  /** How long it may take to end. */
  readonly finishMs: number;
  /** Other proxies in front of this one whose information about clients is trusted, by address or network. */
  readonly trust: readonly string[];
  readonly accessLog: boolean;
  /** Absent: the proxies get no certificates from an authority. */
  readonly issued?: IssuedTraffic;
}

export interface Traffic {
  /**
   * Starts to accept connections; resolves to the address with the actual port.
   * @param plain where clients connect without TLS beside it. Default: nowhere.
   * @throws {HotspareError} HS_PORT_TAKEN; with workers also HS_TLS_UNUSABLE and HS_WORKER_ENDED.
   */
  listen(address: Address, plain?: Address | null): Promise<Address>;
  /**
   * Applies new settings, all at once. Requests in progress continue; requests that wait for a removed or exported pool
   * are rejected. Takes effect after every earlier `setRoute`.
   */
  configure(settings: TrafficSettings): void;
  /** Sets the destination of the pool's requests. */
  setRoute(pool: PoolId, route: PoolRoute): void;
  /**
   * Sends requests again that went to `host` in `epoch` or before and have no response yet, along the present route.
   * Takes effect after every earlier `setRoute`.
   */
  abandon(pool: PoolId, host: NodeId, epoch: number): void;
  /** Records that `host` answered a heartbeat that was sent at `sentMs`, on the monotonic clock. */
  onHostAlive(host: NodeId, sentMs: number): void;
  /** Returns the requests that wait for the pool's primary; with workers from their last reports. */
  parked(pool: PoolId): ParkedLoad;
  /** Returns the number of requests in progress, including parked ones; with workers from their last reports. */
  active(pool: PoolId): number;
  /** Returns the number of processes that carry requests. */
  workers(): WorkerCount;
  /** Returns the metrics of all processes. */
  metrics(): Promise<Registry>;
  /**
   * Returns copies of the listeners of other processes, for the process that replaces this one. The caller closes them.
   */
  lend(): Promise<readonly LentListener[]>;
  /**
   * Stops accepting, waits at most `graceMs` for requests in progress, then breaks them off.
   * @param leaveMs how long idle connections, and those that are just being opened, stay. Default: a moment.
   */
  stop(graceMs: number, leaveMs?: number): Promise<void>;
}

/** @see `nameOf` of `passed-listeners.ts`, which names its use and address. */
export interface LentListener {
  readonly name: string;
  readonly handle: ListenerHandle;
}

export interface ParkedLoad {
  readonly requests: number;
  readonly bytes: number;
}

export interface WorkerCount {
  readonly configured: number;
  /** Number of processes that accept connections now. */
  readonly serving: number;
}
