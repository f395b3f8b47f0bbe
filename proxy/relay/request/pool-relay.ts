/** The shared state of one pool's requests: its gate, its limits, the requests in progress, and the connections to its hosts. */
import { RESUMABLE_HEADERS } from "../../../shared/wire/headers.ts";
import type { RequestHead } from "../../http1/request-head.ts";
import type { BodyLimits } from "../upstream/stored-body.ts";
import type { OpenSpoolFile } from "../upstream/spool-file.ts";
import type { PoolConfig } from "../../../shared/config/settings/config.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { ErrorCode, ErrorDetails } from "../../../shared/errors.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { ExportedPool } from "../../../shared/formats/revisions/pool-decisions.ts";
import type { PoolRoute } from "../../core/proxy-event.ts";
import type { AccessEntry } from "./access-entry.ts";
import { AnswerWatch } from "./answer-watch.ts";
import { InFlightRequests, type InFlightRequest } from "./in-flight-requests.ts";
import { PoolGate, type ParkedRequest } from "./park-requests.ts";
import { errorResponse, noRouteDetails, type LocalResponse } from "./problem-response.ts";
import { ByteBudget } from "../upstream/byte-budget.ts";
import type { RetryBudget } from "./retry-budget.ts";
import type { RelayMetrics } from "./relay-metrics.ts";
import type { UpgradeUpstream } from "../upstream/upgrade-upstream.ts";
import type { UpstreamPool } from "../upstream/upstream-pool.ts";
import type { Address } from "../../../shared/net/address.ts";

/** Returns the pool to whose own address a client has connected; `null`: the routes decide. */
export type Addressed = () => PoolId | null;

export interface RelayContext {
  readonly clock: Clock;
  readonly upstreams: UpstreamPool;
  readonly upgrades: UpgradeUpstream;
  readonly metrics: RelayMetrics;
  readonly pseudonym: string;
  /** Returns where a request that waits at `present` belongs by the configuration of now; `null`: no route matches. */
  readonly relayNow: (head: RequestHead, addressed: Addressed | undefined, present: PoolRelay) => PoolRelay | null;
  /** Returns the address of a host's application. */
  readonly addressOf: (host: NodeId) => Address;
  /** Returns the latest known log time of a pool, in milliseconds. */
  readonly logTimeMs: (pool: PoolConfig) => number;
  /** Called when a host sends data, also long after the request. */
  readonly onUse: () => void;
  /** Called after a request failed at this host, or when it suddenly answers none. */
  readonly onHostError: (host: NodeId) => void;
  /** See `TrafficSettings`. */
  readonly lingerMs: number;
  readonly finishMs: number;
  /** How many waiting requests are released at a time. */
  readonly maxReleased: number;
  /** Called when a host sent something that the proxy cannot pass on. */
  readonly onInvalidResponse: (response: InvalidResponse) => void;
  /** Called when a request is sent to no further host, because two ended without a response. */
  readonly onPoison: (request: FailedRequest) => void;
  /** Opens a temporary file for a large body; `null`: there is no disk for that. */
  readonly openSpoolFile: OpenSpoolFile | null;
  /** `null`: no access log. */
  readonly accessLog: ((entry: AccessEntry) => void) | null;
}

/** A request whose client got an error because of what a host did. */
export interface FailedRequest {
  /** The last host to which it was sent. */
  readonly host: NodeId | null;
  readonly method: string;
  readonly path: string;
  readonly requestId: string;
}

export interface InvalidResponse extends FailedRequest {
  readonly reason: string;
}

/** Approximate size of a parked request's head. The kept bodies have a budget of their own, of the same size. */
const PARKED_BYTES = 1024;

export class PoolRelay {
  config: PoolConfig;
  readonly context: RelayContext;
  readonly gate: PoolGate;
  readonly keptBytes: ByteBudget;
  readonly answers: AnswerWatch;
  readonly #diskBytes: ByteBudget;
  #exported: ErrorDetails | null = null;
  /** How long requests could still wait after the proxy was told to stop. */
  #graceMs = Number.POSITIVE_INFINITY;
  /** Since when the pool has no primary; `null`: it has one. */
  #unroutedSinceMs: number | null;
  readonly #inFlight = new InFlightRequests();

  constructor(config: PoolConfig, context: RelayContext) {
    this.config = config;
    this.context = context;
    this.#unroutedSinceMs = context.clock.monotonicMs();
    this.gate = new PoolGate(config.park, context.clock, context.maxReleased);
    this.keptBytes = new ByteBudget(config.park.bytes);
    this.answers = new AnswerWatch(context.clock, context.onHostError);
    this.#diskBytes = new ByteBudget(config.replay.diskBytes);
  }

  /** Applies a new configuration to new requests. Requests in progress keep their old limits where it matters. */
  configure(config: PoolConfig): void {
    this.config = config;
    this.gate.configure(config.park);
    this.keptBytes.bound = config.park.bytes;
    this.#diskBytes.bound = config.replay.diskBytes;
  }

  /** Returns what the proxy may keep of the body that follows `head`. */
  bodyLimits(head: RequestHead): BodyLimits {
    const { replay } = this.config;
    const { openSpoolFile } = this.context;
    const hasDisk = openSpoolFile !== null && replay.diskBytes > 0;
    const usesDisk = hasDisk && !streamsAtOnce(head, replay.stream);
    const disk = usesDisk ? { budget: this.#diskBytes, open: openSpoolFile } : null;
    return { memoryBytes: replay.bodyBytes, memory: this.keptBytes, disk };
  }

  /** @param brokenAt the host at which its connection broke, and which must first show that it lives; `null`: none */
  park(request: ParkedRequest, keptBytes: number, waitedMs: number, brokenAt: NodeId | null): void {
    const [bytes, waitMs] = [PARKED_BYTES + keptBytes, this.config.park.waitMs - waitedMs];
    if (brokenAt === null) this.gate.enter(request, bytes, waitMs);
    else this.gate.parkAfterFailure(request, brokenAt, { bytes, waitMs });
  }

  /** Counts a failed request, and returns the response for its client. */
  fail(code: ErrorCode, head: RequestHead, request: FailedRequest, retries: RetryBudget): LocalResponse {
    const effect = retries.mayHaveHappened ? "possible" : "none";
    if (code === "HS_REQUEST_POISON") this.context.onPoison(request);
    this.context.metrics.failed(this.config.id, code);
    return errorResponse(code, this.detailsOf(code, head, effect), request.requestId);
  }

  /** Returns what the client of a failed request learns. */
  detailsOf(code: ErrorCode, { target }: RequestHead, effect: "possible" | "none"): ErrorDetails {
    if (code === "HS_NO_ROUTE") return noRouteDetails(target);
    const waitMs = Math.min(this.config.park.waitMs, this.#graceMs);
    return { pool: this.config.id, waitMs, effect, ...this.#exported };
  }

  /** Refuses the requests that still wait, `graceMs` after the proxy was told to stop. */
  endWaiting(graceMs: number): void {
    this.#graceMs = graceMs;
    this.gate.close("late");
  }

  /** The export with its author, time and reason, for clients; `null`: it is not exported. */
  get exported(): ErrorDetails | null {
    return this.#exported;
  }

  /** Rejects waiting and new requests: the pool was exported. Irreversible; attaching the pool creates a new relay. */
  export({ by, atMs, reason }: ExportedPool): void {
    const date = new Date(atMs);
    const at = Number.isNaN(date.getTime()) ? "an unknown time" : date.toISOString();
    this.#exported = { by, at, reason: reason === "" ? "no reason was given" : reason };
    this.gate.close("exported");
  }

  get active(): number {
    return this.#inFlight.count;
  }

  /** The routes have changed, so a request that waits here may belong to another pool. */
  chooseAgain(): void {
    for (const request of this.#inFlight.inOrder()) request.chooseAgain();
  }

  /** Returns the place for `remove`. */
  add(request: InFlightRequest): number {
    return this.#inFlight.add(request);
  }

  remove(place: number, request: InFlightRequest): void {
    this.#inFlight.remove(place, request);
  }

  /** Whether a request that comes now has a chance: there is a primary, or there was one until a moment ago. */
  get hasChance(): boolean {
    const { clock } = this.context;
    return this.#unroutedSinceMs === null || clock.monotonicMs() - this.#unroutedSinceMs < this.config.park.waitMs;
  }

  setRoute(route: PoolRoute): void {
    this.#unroutedSinceMs = route === null ? (this.#unroutedSinceMs ?? this.context.clock.monotonicMs()) : null;
    this.gate.setRoute(route);
  }

  /** Withdraws all requests from `host` that were sent there in `epoch` or before. */
  abandon(host: NodeId, epoch: number): void {
    this.#inFlight.abandon(({ route }) => route?.host === host && route.epoch <= epoch);
  }
}

const RESUMABLE = new RegExp(`^(?:${RESUMABLE_HEADERS.join("|")}):`, "im");

/** `paths`: beginnings of paths whose bodies are never buffered. */
const streamsAtOnce = ({ target, lines }: RequestHead, paths: readonly string[]): boolean =>
  paths.some((path) => target.path.startsWith(path)) || RESUMABLE.test(lines);
