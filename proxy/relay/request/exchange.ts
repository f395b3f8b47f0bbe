/**
 * One client's request from its acceptance to its end: parked, sent, perhaps sent again, answered. It ends with exactly
 * one of these: a response, a definite error, or a client that is gone.
 *
 * The proxy sends it again if the client has seen nothing of a response and the connection was refused or reset, the
 * host failed while the proxy still held its response, or the host reports that it applied nothing. That is safe
 * because every attempt carries the same `Hotspare-Request`, which a host settles once. An attempt that may have been
 * executed counts as an execution, and there are at most two, so that a request that crashes its host does not crash
 * every host.
 */
import type { Cancel } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { hasPayload } from "../../http1/framing.ts";
import type { ResponseHead } from "../../http1/response-head.ts";
import { accessOf } from "./access-entry.ts";
import { beginResponse, ResponseDelivery } from "./response-delivery.ts";
import { EMPTY_BODY, ReplayBuffer } from "../upstream/replay-buffer.ts";
import type { Client } from "./client.ts";
import { LATE_MS } from "./late-answer.ts";
import { LateResponse } from "./late-response.ts";
import { letFinish } from "./let-finish.ts";
import { RetryBudget, type AttemptOutcome } from "./retry-budget.ts";
import { REJECT_CODES, type OpenRoute, type RejectReason, type ParkedRequest } from "./park-requests.ts";
import { parkedLine } from "./forwarded-head.ts";
import { outgoingRequest } from "./upstream-request.ts";
import type { InFlightRequest } from "./in-flight-requests.ts";
import type { Addressed, FailedRequest, PoolRelay } from "./pool-relay.ts";
import type { AttemptListener, UpstreamConnection } from "../upstream/upstream-connection.ts";
import { ParkTimer } from "./park-timer.ts";

/** With an outcome: this connection leads to other pools of the host. */
const MISDIRECTED = 421;
const PROCESSING = 102;

export class Exchange implements ParkedRequest, InFlightRequest, AttemptListener {
  readonly body: ReplayBuffer;
  /**
   * Whether the request waits until its body is complete, so that a slow client does not occupy the application. A body without a length
   * may be one half of a conversation.
   */
  readonly buffersFirst: boolean;
  readonly #client: Client;
  readonly #requestId: string;
  readonly #addressed: Addressed | undefined;
  #relay: PoolRelay;
  /** Among the requests in progress. */
  #place: number;
  #retries: RetryBudget;
  readonly #parkTimer: ParkTimer;
  /** `working`: the host has the request and reported that it takes longer. */
  #state: "waiting" | "sent" | "working" | "answered" | "ended" = "waiting";
  #attempt: UpstreamConnection | null = null;
  #connection: "kept" | "fresh" = "kept";
  #attempts = 0;
  #late: LateResponse | null = null;
  #route: OpenRoute | null = null;
  #lastHost: NodeId | null = null;
  #settled: () => void = nothing;
  #delivery: ResponseDelivery | null = null;
  #linger: Cancel = nothing;
  #receivedBytes = 0;
  readonly #beganMs: number;
  #logTimeMs: number | null = null;
  /** Whether the host of this attempt waits for the start of its server. */
  #isHeld = false;

  constructor(client: Client, requestId: string, relay: PoolRelay, addressed?: Addressed) {
    this.#addressed = addressed;
    this.#client = client;
    this.#requestId = requestId;
    this.#relay = relay;
    this.#beganMs = relay.context.clock.monotonicMs();
    this.#retries = new RetryBudget(client.head.method, relay.config.replay);
    this.#parkTimer = new ParkTimer(relay.context.clock);
    const limits = hasPayload(client.head.framing) ? relay.bodyLimits(client.head) : null;
    this.buffersFirst = limits !== null && limits.disk !== null && client.head.framing.type === "length";
    this.body = limits === null ? EMPTY_BODY : new ReplayBuffer({ source: client, ...limits });
    this.#place = relay.add(this);
  }

  isSuspectAt(route: OpenRoute | null): boolean {
    return this.#retries.isSuspectAt(route);
  }

  /** The host to which the request was sent, if any. */
  get route(): OpenRoute | null {
    return this.#route;
  }

  get waits(): boolean {
    return this.#state === "waiting";
  }

  start(): void {
    this.#park("enter");
  }

  chooseAgain(): void {
    const relay = this.waits ? this.#ownRelay() : this.#relay;
    if (relay === this.#relay) return;
    this.#relay.gate.leave(this);
    if (this.#parkTimer.hasStarted) this.#parkTimer.stop();
    this.#moveTo(relay);
  }

  go(route: OpenRoute, settled: () => void): void {
    const { context, config } = this.#relay;
    this.#parkTimer.stop();
    this.#state = "sent";
    this.#route = route;
    this.#settled = settled;
    const code = this.#retries.beginAttempt(route, this.body.replayable);
    if (code !== null) return this.#fail(code);
    this.#logTimeMs ??= context.logTimeMs(config);
    this.#client.proceed();
    this.#send(route);
  }

  onRejected(why: RejectReason): void {
    this.#parkTimer.stop();
    if (this.#retries.mayHaveHappened) return this.#fail("HS_OUTCOME_UNKNOWN");
    this.#fail(REJECT_CODES[why]);
  }

  /** The client's body does not fit beside those of others, and no host has accepted the request yet. */
  onOverflow(): void {
    this.#relay.gate.leave(this);
    this.onRejected("full");
  }

  onInterim(head: ResponseHead): void {
    if (head.status !== PROCESSING) return this.#client.interim(head.status, head.lines);
    // A server that starts has not seen the request. The host says so, and says again when it passes the request on.
    this.#isHeld = this.#relay.config.run !== null && !this.#isHeld;
    // Tells the pool's gate that the next waiting request may go.
    this.#state = "working";
    this.#endTurn();
  }

  onResponse(head: ResponseHead): void {
    this.#relay.answers.answered(this.#route?.host);
    this.#endTurn();
    if (head.outcome !== null) {
      this.#attempt?.forget();
      // The host may serve the pool on another connection. If not there either, the core probes the host.
      if (head.status === MISDIRECTED && this.#connection === "kept")
        return this.#retry({ executed: "no", way: "enter" });
      // A first attempt may have been a long poll or an upload, which is no waiting.
      if (this.#connection === "fresh") this.#parkTimer.countAttempt();
      return this.#retryOrFail({ executed: "no" });
    }
    this.#relay.gate.resetBackoff();
    this.#state = "answered";
    this.#delivery = new ResponseDelivery(head, {
      client: this.#client,
      relay: this.#relay,
      parkedMs: this.#parkTimer.parkedMs,
      // From here on the request cannot be sent again.
      onStart: () => this.body.release(),
      onFull: () => this.#attempt?.pause(),
    });
    this.#delivery.start();
  }

  onWhole(head: ResponseHead, body: string): void {
    const relay = this.#relay;
    relay.answers.answered(this.#route?.host);
    relay.gate.resetBackoff();
    relay.context.onUse();
    this.#receivedBytes = body.length;
    this.#attempt = null;
    // After the end of the response the client may send another request.
    this.#end(head.status);
    const { parkedMs } = this.#parkTimer;
    this.#client.respond(beginResponse(head, head.framing, { relay, parkedMs }), body === "" ? [] : [body]);
  }

  onData(bytes: Buffer): void {
    this.#receivedBytes += bytes.length;
    this.#relay.context.onUse();
    this.#delivery?.payload(this.#client.unsentBytes === null ? Buffer.from(bytes) : bytes);
  }

  onPause(): boolean {
    this.#client.flush();
    const { unsentBytes } = this.#client;
    return unsentBytes !== null && (unsentBytes > 0 || this.#delivery?.streams === false);
  }

  onEnd(trailers: string): void {
    const delivery = this.#delivery;
    this.#attempt = null;
    if (delivery === null) return;
    // After the end of the response the client may send another request.
    this.#delivery = null;
    this.#end(delivery.head.status);
    delivery.finish(trailers);
  }

  onFailure(sent: boolean): void {
    this.#attempt = null;
    if (sent && this.#route !== null) this.#relay.gate.onConnectionLost(this.#route);
    this.#endTurn();
    if (this.#delivery?.streams === true)
      return this.#delivery.head.isEventStream ? this.#endEvents(this.#delivery.head) : this.#breakOff();
    if (!sent) this.#parkTimer.countAttempt();
    this.#retryOrFail({ executed: sent ? (this.#isHeld ? "held" : "yes") : "no" });
  }

  /** Another host would not help, because this one is healthy as far as the proxy knows. */
  onInvalid(reason: string): void {
    this.#relay.context.onInvalidResponse({ ...this.#naming(), reason });
    this.#attempt = null;
    this.#retries.endAttempt("yes", this.#route, false);
    if (this.#delivery?.streams === true) this.#breakOff();
    else this.#fail("HS_OUTCOME_UNKNOWN");
  }

  /** `isOverdue`: nobody waits any longer for the word of its host. */
  onAbandoned(isOverdue = false): void {
    if (this.#delivery?.streams === true) return this.#leaveStream(this.#delivery.head);
    if (this.#state === "waiting" || this.#state === "ended") return;
    const sent = this.#attempt?.isOpen ?? false;
    const executed = sent ? (this.#isHeld ? "held" : "doubted") : "no";
    // Elsewhere its client would get an error, while the host may be saying that nothing happened.
    if (executed === "doubted" && this.#retries.isAtLimit && !isOverdue) return this.#awaitWord();
    if (executed !== "doubted" || isOverdue) this.#attempt?.abort();
    this.#endTurn();
    this.#retry({ executed, way: "enter" });
  }

  #awaitWord(): void {
    this.#linger();
    this.#linger = deadline(this.#relay.context.clock, LATE_MS, () => this.onAbandoned(true));
  }

  /** The proxy stops. Ends endless event streams; a host answers a repeated request at once. */
  leave(): void {
    if (this.#state === "working" || this.#delivery?.head.isEventStream === true) this.onAbandoned(true);
  }

  /** The client can receive more of the response. */
  onClientDrained(): void {
    this.#attempt?.resume();
  }

  /** `status`: the status that the client received, if its request was rejected in the middle. */
  onClientGone(status: number | null = null): void {
    if (this.#state === "ended") return;
    this.#relay.gate.leave(this);
    this.#relay.context.metrics.failed(this.#relay.config.id, "client-gone");
    this.#end(status);
  }

  #send(route: OpenRoute): void {
    this.#isHeld = false;
    const { context, config } = this.#relay;
    // Uses a new connection after a failure, because an idle one to the same host may be dead, too.
    this.#connection = this.#lastHost === route.host ? "fresh" : "kept";
    this.#attempts += 1;
    const naming = {
      pool: config.id,
      epoch: route.epoch,
      requestId: this.#requestId,
      attempt: this.#retries.nextAttempt,
      logTimeMs: this.#logTimeMs ?? 0,
    };
    const request = { client: this.#client, body: this.body, naming, pseudonym: context.pseudonym };
    const target = { pool: config.id, address: context.addressOf(route.host) };
    this.#attempt = context.upstreams.take(target, this.#connection);
    this.#attempt.send(outgoingRequest(request), this);
    this.#relay.answers.asked(route.host);
  }

  /** There was no response, or the host does not serve the pool. Triggers a probe of the host and decides about the request. */
  #retryOrFail({ executed }: { readonly executed: "yes" | "no" | "held" }): void {
    const route = this.#route;
    if (route !== null && executed === "no") this.#relay.gate.backOff(route);
    if (route !== null) this.#relay.context.onHostError(route.host);
    this.#retry({ executed, way: executed === "no" ? "enter" : "after-failure" });
  }

  #retry({ executed, way }: { readonly executed: AttemptOutcome; readonly way: "enter" | "after-failure" }): void {
    const { config, context } = this.#relay;
    this.#state = "waiting";
    this.#lastHost = this.#route?.host ?? null;
    this.#linger();
    const attempt = this.#attempt;
    this.#attempt = null;
    this.#delivery?.drop();
    this.#delivery = null;
    this.#receivedBytes = 0;
    const code = this.#retries.endAttempt(executed, this.#route, this.body.replayable);
    if (executed !== "no") (this.#late ??= new LateResponse(context.clock, () => this.#onLate())).ran(this.#attempts);
    const doubt = executed === "doubted" ? this.#retries.doubt : null;
    if (doubt && attempt) this.#late?.hear(attempt, this.#attempts, doubt.route, () => this.#retries.clear(doubt));
    this.#route = this.#late?.usable?.route ?? null;
    if (this.#late?.usable) return this.onWhole(this.#late.usable.head, this.#late.usable.body);
    if (code !== null) return this.#fail(code);
    context.metrics.replayed(config.id);
    // The routes may have changed during the attempt.
    const relay = this.#ownRelay();
    if (relay === this.#relay) this.#park(way);
    else this.#moveTo(relay);
  }

  /** The client may get the response to a withdrawn attempt. An attempt in progress must first end. */
  #onLate(): void {
    const response = this.#late?.usable;
    if (!response || !this.waits) return;
    this.#relay.gate.leave(this);
    this.#parkTimer.stop();
    this.#route = response.route;
    this.onWhole(response.head, response.body);
  }

  /** Only the pool that may have executed the request can tell whether it has. */
  #ownRelay(): PoolRelay | null {
    const relay = this.#relay;
    return this.#retries.nextAttempt > 1 ? relay : relay.context.relayNow(this.#client.head, this.#addressed, relay);
  }

  #moveTo(relay: PoolRelay | null): void {
    if (relay === null) return this.#fail("HS_NO_ROUTE");
    this.#relay.remove(this.#place, this);
    [this.#relay, this.#place] = [relay, relay.add(this)];
    this.#retries = new RetryBudget(this.#client.head.method, relay.config.replay);
    if (this.#parkTimer.hasStarted) this.start();
  }

  #park(way: "enter" | "after-failure"): void {
    const host = way === "after-failure" ? this.#lastHost : null;
    this.#parkTimer.start(() => this.#relay.park(this, this.body.keptBytes, this.#parkTimer.sumMs, host));
  }

  /** A response from a host that was replaced may still end, but must not hang for ever. */
  #leaveStream(head: ResponseHead): void {
    if (head.isEventStream) return this.#endEvents(head);
    const progress = { bytes: () => this.#receivedBytes, isPaused: () => this.#attempt?.isPaused === true };
    this.#linger();
    this.#linger = letFinish(progress, this.#relay.context, () => this.#breakOff());
  }

  /** Ends a stream of events in order, so that the client reconnects. The client drops an event that is incomplete. */
  #endEvents({ status }: ResponseHead): void {
    this.#end(status);
    this.#client.end("");
  }

  #breakOff(): void {
    this.#end(this.#delivery?.head.status ?? null);
    this.#client.abort();
  }

  #fail(code: ErrorCode): void {
    const answer = this.#relay.fail(code, this.#client.head, this.#naming(), this.#retries);
    this.#end(answer.status);
    const { parkedMs } = this.#parkTimer;
    this.#client.respondLocally(answer, parkedMs === null ? "" : parkedLine(parkedMs));
  }

  /** Names the request in the log. */
  #naming(): FailedRequest {
    const { method, target } = this.#client.head;
    return { host: this.#route?.host ?? this.#lastHost, method, path: target.path, requestId: this.#requestId };
  }

  /** `status`: the status that the client received, `null` if none. */
  #end(status: number | null): void {
    this.#state = "ended";
    this.#report(status);
    this.#linger();
    this.#endTurn();
    this.#attempt?.abort();
    this.#attempt = null;
    this.#relay.remove(this.#place, this);
    this.body.release();
    this.#delivery?.drop();
  }

  #report(status: number | null): void {
    const { context, config } = this.#relay;
    if (context.accessLog === null) return;
    const target = { pool: config.id, epoch: this.#route?.epoch ?? null, host: this.#route?.host ?? this.#lastHost };
    const durationMs = Math.round(context.clock.monotonicMs() - this.#beganMs);
    const parkedMs = Math.round(this.#parkTimer.sumMs);
    const cost = { durationMs, bytes: this.#receivedBytes, parkedMs, attempts: this.#attempts };
    context.accessLog({ ...accessOf(this.#client, this.#requestId), ...target, ...cost, status });
  }

  #endTurn(): void {
    this.#settled();
    this.#settled = nothing;
  }
}

function nothing(): void {}
