/**
 * The gate to one pool's primary: open while there is a primary; otherwise requests wait here. Waiting requests go
 * first, in order and a limited number at a time, so that a new primary does not receive all of them at once.
 *
 * Suspects are requests that were at a host when it died. They go one by one, because one of them may have killed the
 * host. If it kills the next host too, the other suspects were not there and do not count a second execution.
 */
import { afterReadingOn } from "../../../shared/after-reading.ts";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { WaitQueue, type ParkBounds } from "../../core/routing/wait-queue.ts";
import type { PoolRoute } from "../../core/proxy-event.ts";

export type OpenRoute = NonNullable<PoolRoute>;

export interface ParkedRequest {
  /** Whether the request was at a host when that died; `route`: its next destination. */
  isSuspectAt(route: PoolRoute): boolean;
  /** Sends the request. Call `settled` when its response begins or fails, so that the next request can go. */
  go(route: OpenRoute, settled: () => void): void;
  /** The request was rejected and removed: there was no room, its time was over, or the pool was removed or exported. */
  onRejected(why: RejectReason): void;
}

export type RejectReason = "full" | "late" | "gone" | "exported";

/** The error for its client, if the request has reached no host. */
export const REJECT_CODES: Readonly<Record<RejectReason, ErrorCode>> = {
  full: "HS_PARK_FULL",
  late: "HS_PARKED_TOO_LONG",
  gone: "HS_POOL_REMOVED",
  exported: "HS_POOL_EXPORTED",
};

type TurnEnd = "settled" | "late";

interface AwaitedHost {
  readonly host: NodeId;
  readonly sinceMs: number;
  readonly wake: () => void;
  readonly cancel: Cancel;
}

/** For one proxy, over all processes that carry its requests. */
export const MAX_RELEASED = 128;
/**
 * How many more requests may be in progress after each turn of the event loop. Each may need a TLS handshake, and a proxy
 * that is silent during all of them loses its floating address.
 */
const SLICE = 8;
/** Time after which a slow request (long polling) no longer holds up the next one. A host that has just started is slow, too. */
const MAX_TURN_MS = 1000;
/**
 * How long all suspects together may delay one another at one primary, each for one turn at most, so that many slow
 * ones do not use up their waiting time.
 */
const PROBE_BUDGET_MS = 1000;
const MIN_PROBE_MS = 10;
const MIN_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 250;
/** So many requests try a primary that refuses again and again. The TLS handshakes of all would keep the proxy busy. */
const SCOUTS = 2;
const EXPIRY_STEP_MS = 20;

export class PoolGate {
  readonly #clock: Clock;
  #bounds: ParkBounds;
  readonly #maxReleased: number;
  readonly #queue: WaitQueue<ParkedRequest>;
  readonly #suspects: WaitQueue<ParkedRequest>;
  #isProbing = false;
  #isReleasing = false;
  #probeBudgetMs = PROBE_BUDGET_MS;
  /** Host and time of the last broken connection. No suspect goes there before that host has shown that it is alive. */
  #broken: { readonly host: NodeId; readonly sinceMs: number } | null = null;
  /** Parked requests that wait for a sign of life of their host. */
  readonly #awaitingHost = new Map<ParkedRequest, AwaitedHost>();
  #route: PoolRoute = null;
  #released = 0;
  /** Requests released in this turn of the event loop, less those whose response has begun and so frees a connection. */
  #sliceUsed = 0;
  #nextSlice: Cancel | null = null;
  #backoff: Cancel | null = null;
  #backoffMs = MIN_BACKOFF_MS;
  #expiry: { readonly atMs: number; readonly cancel: Cancel } | null = null;
  /** Why the gate rejects all requests; `null`: it is open. */
  #closed: RejectReason | null = null;

  /** @param maxReleased how many formerly waiting requests may be in progress without a response. */
  constructor(bounds: ParkBounds, clock: Clock, maxReleased: number) {
    this.#clock = clock;
    this.#maxReleased = maxReleased;
    this.#bounds = bounds;
    this.#queue = new WaitQueue(bounds);
    this.#suspects = new WaitQueue(bounds);
  }

  get parked(): number {
    return this.#queue.count + this.#suspects.count + this.#awaitingHost.size;
  }

  get parkedBytes(): number {
    return this.#queue.bytes + this.#suspects.bytes;
  }

  /** Sends the request at once, parks it, or rejects it. */
  enter(waiter: ParkedRequest, bytes: number, waitMs: number): void {
    const isSuspect = waiter.isSuspectAt(this.#route);
    const isFree = isSuspect ? this.#triesSuspects && this.#suspects.count === 0 : this.#queue.count === 0;
    if (this.#route !== null && this.#backoff === null && isFree) {
      return waiter.go(this.#route, isSuspect ? this.#startProbeRequest() : nothing);
    }
    if (this.#closed !== null) return waiter.onRejected(this.#closed);
    const sinceMs = this.#clock.monotonicMs();
    const untilMs = sinceMs + waitMs;
    const parking = isSuspect ? this.#suspects : this.#queue;
    const hasRoom = this.parked < this.#bounds.requests && this.parkedBytes + bytes <= this.#bounds.bytes;
    if (!hasRoom || !parking.park({ item: waiter, bytes, sinceMs, untilMs })) return waiter.onRejected("full");
    this.#armExpiry(untilMs);
    this.#release();
  }

  /**
   * Parks a request whose connection to `host` broke, until the route changes or the host shows that it is alive. For a
   * moment a killed process still accepts connections that it will never serve, and one death must not break a request
   * twice.
   */
  parkAfterFailure(
    waiter: ParkedRequest,
    host: NodeId,
    { bytes, waitMs }: { readonly bytes: number; readonly waitMs: number },
  ): void {
    // The route has changed before the broken connection was noticed.
    if (this.#route !== null && this.#route.host !== host) return this.enter(waiter, bytes, waitMs);
    if (this.#closed !== null || this.parked >= this.#bounds.requests) return waiter.onRejected(this.#closed ?? "full");
    const sinceMs = this.#clock.monotonicMs();
    const expire = (): void => {
      this.#awaitingHost.delete(waiter);
      waiter.onRejected("late");
    };
    const cancel = deadline(this.#clock, Math.max(0, waitMs), expire);
    const wake = (): void => {
      this.#awaitingHost.delete(waiter);
      cancel();
      this.enter(waiter, bytes, waitMs - (this.#clock.monotonicMs() - sinceMs));
    };
    this.#awaitingHost.set(waiter, { host, sinceMs, wake, cancel });
  }

  /** Records that the host answered a heartbeat that was sent at `sentMs`. Its death did not cause connections to break before that. */
  onHostAlive(host: NodeId, sentMs: number): void {
    if (this.#broken?.host === host && this.#broken.sinceMs <= sentMs) {
      this.#broken = null;
      this.#release();
    }
    for (const resting of this.#awaitingHost.values()) {
      if (resting.host === host && resting.sinceMs <= sentMs) resting.wake();
    }
  }

  /** Removes the request of a client that is gone. */
  leave(waiter: ParkedRequest): void {
    this.#queue.leave(waiter);
    this.#suspects.leave(waiter);
    this.#awaitingHost.get(waiter)?.cancel();
    this.#awaitingHost.delete(waiter);
  }

  setRoute(route: PoolRoute): void {
    if (this.#closed !== null) return;
    this.#route = route;
    this.#probeBudgetMs = PROBE_BUDGET_MS;
    this.#broken = null;
    this.#endBackoff();
    this.#backoffMs = MIN_BACKOFF_MS;
    this.#wakeAll();
    this.#release();
  }

  /** Records that a connection to this host broke. Call it before the turn of its request ends. */
  onConnectionLost({ host }: OpenRoute): void {
    this.#broken = { host, sinceMs: this.#clock.monotonicMs() };
  }

  /** Pauses releases for a moment, because the primary refused a connection or reports that it is not primary. */
  backOff(route: OpenRoute): void {
    if (this.#backoff !== null || this.#route !== route) return;
    this.#backoff = this.#clock.after(this.#backoffMs, () => {
      this.#backoff = null;
      this.#release();
    });
    this.#backoffMs = Math.min(2 * this.#backoffMs, MAX_BACKOFF_MS);
  }

  /** Ends the pause, because the primary answered. */
  resetBackoff(): void {
    const wasLimited = this.#backoffMs === MAX_BACKOFF_MS;
    this.#backoffMs = MIN_BACKOFF_MS;
    if (wasLimited) this.#release();
  }

  /** Applies new limits to new requests; waiting ones stay. */
  configure(bounds: ParkBounds): void {
    this.#bounds = bounds;
    for (const parking of this.#queues()) parking.bounds = bounds;
  }

  /** Rejects all requests, waiting and new ones. */
  close(why: RejectReason): void {
    this.#closed ??= why;
    this.#route = null;
    this.#endBackoff();
    this.#nextSlice?.();
    this.#expiry?.cancel();
    this.#expiry = null;
    this.#wakeAll();
    for (const parking of this.#queues()) {
      for (const { item } of parking.release(parking.count)) item.onRejected(why);
    }
  }

  #wakeAll(): void {
    for (const { wake } of this.#awaitingHost.values()) wake();
  }

  get #triesSuspects(): boolean {
    return !this.#isProbing && this.#broken?.host !== this.#route?.host;
  }

  #queues(): readonly WaitQueue<ParkedRequest>[] {
    return [this.#suspects, this.#queue];
  }

  /** Releases requests in a loop instead of recursively, because thousands may end as soon as they are released. */
  #release(): void {
    if (this.#isReleasing) return;
    this.#isReleasing = true;
    try {
      while (this.#releaseOne()) continue;
    } finally {
      this.#isReleasing = false;
    }
  }

  #releaseOne(): boolean {
    if (this.#route === null || this.#backoff !== null || this.#released >= this.#maxReleased) return false;
    if (this.#sliceUsed >= SLICE || (this.#backoffMs === MAX_BACKOFF_MS && this.#released >= SCOUTS)) return false;
    const [suspect] = this.#triesSuspects ? this.#suspects.release(1) : [];
    const next = suspect ?? this.#queue.release(1)[0];
    if (next === undefined) return false;
    // Only the route decides whether the request is a suspect.
    const isSuspect = next.item.isSuspectAt(this.#route) && suspect !== undefined;
    next.item.go(this.#route, isSuspect ? this.#startProbeRequest() : this.#takeTurn());
    return true;
  }

  #startProbeRequest(): () => void {
    this.#isProbing = true;
    const sinceMs = this.#clock.monotonicMs();
    const maxMs = Math.max(MIN_PROBE_MS, Math.min(MAX_TURN_MS, this.#probeBudgetMs));
    return this.#turn(maxMs, () => {
      this.#isProbing = false;
      this.#probeBudgetMs -= this.#clock.monotonicMs() - sinceMs;
    });
  }

  #takeTurn(): () => void {
    this.#released += 1;
    this.#sliceUsed += 1;
    this.#nextSlice ??= afterReadingOn(this.#clock, () => this.#beginSlice());
    return this.#turn(MAX_TURN_MS, (how) => {
      this.#released -= 1;
      if (how === "settled") this.#sliceUsed -= 1;
      // The primary has not refused this one. Long polls at the head of the queue must not hold up all others.
      else this.#backoffMs = MIN_BACKOFF_MS;
    });
  }

  #beginSlice(): void {
    this.#nextSlice = null;
    this.#sliceUsed = 0;
    this.#release();
  }

  /**
   * Returns a function that ends the turn. It takes effect once: when it is called, or when the time is over. Then the
   * next request goes.
   */
  #turn(maxMs: number, end: (how: TurnEnd) => void): () => void {
    let taken = true;
    const finish = (how: TurnEnd): void => {
      if (!taken) return;
      taken = false;
      cancel();
      end(how);
      this.#release();
    };
    const cancel = this.#clock.after(maxMs, () => finish("late"));
    return () => finish("settled");
  }

  #endBackoff(): void {
    this.#backoff?.();
    this.#backoff = null;
  }

  #armExpiry(atMs: number): void {
    if (this.#queue.count + this.#suspects.count === 0 || (this.#expiry !== null && this.#expiry.atMs <= atMs)) return;
    this.#expiry?.cancel();
    const delayMs = Math.max(0, atMs - this.#clock.monotonicMs());
    this.#expiry = { atMs, cancel: deadline(this.#clock, delayMs, () => this.#expire()) };
  }

  #expire(): void {
    this.#expiry = null;
    const nowMs = this.#clock.monotonicMs();
    for (const parking of this.#queues()) {
      for (const { item } of parking.expire(nowMs)) item.onRejected("late");
    }
    // Uses one timer for all, because thousands of requests may arrive at the same moment.
    const earliestMs = Math.min(this.#queue.earliestMs, this.#suspects.earliestMs);
    this.#armExpiry(Math.max(nowMs + EXPIRY_STEP_MS, earliestMs));
  }
}

const nothing = (): void => undefined;
