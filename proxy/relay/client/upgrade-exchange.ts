/**
 * One WebSocket. It waits for a primary like any request, then two connections are joined. It is never sent again. When
 * its host fails, it ends with a close frame that says so (1012), so that the client reconnects and reaches the new
 * primary.
 */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { ErrorCode } from "../../../shared/errors.ts";
import { parseResponseHead, type ResponseHead } from "../../http1/response-head.ts";
import { HttpRejection } from "../../http1/http-rejection.ts";
import { accessOf } from "../request/access-entry.ts";
import type { UpgradingClient } from "./client-context.ts";
import type { ManagedConnection } from "./client-listener.ts";
import { headerRecord } from "./header-record.ts";
import { WsFrameBoundary, RESTART_FRAME } from "./ws-frame-boundary.ts";
import { REJECT_CODES, type OpenRoute, type RejectReason, type ParkedRequest } from "../request/park-requests.ts";
import { dateLine, requestIdHeaders, parkedLine } from "../request/forwarded-head.ts";
import type { InFlightRequest } from "../request/in-flight-requests.ts";
import type { Addressed, PoolRelay } from "../request/pool-relay.ts";
import { errorResponse, formatLocalResponse } from "../request/problem-response.ts";
import type { UpgradeHeaders, UpgradeListener } from "../upstream/upgrade-upstream.ts";
import { ParkTimer } from "../request/park-timer.ts";
import { deadline } from "../../../shared/deadline.ts";

const PARKED_BYTES = 1024;
/** How long to wait for the end of a frame before the close frame is sent. */
const FRAME_MS = 500;
/** So long the listener of a killed host may outlive its connections. */
const LISTENER_MS = 100;
/** Limit for data that a client sends before the response. */
const MAX_AHEAD_BYTES = 64 * 1024;
const SWITCHING = 101;

export class UpgradeExchange implements ManagedConnection, ParkedRequest, InFlightRequest, UpgradeListener {
  readonly isIdle = false;
  readonly #client: UpgradingClient;
  readonly #requestId: string;
  readonly #addressed: Addressed | undefined;
  #relay: PoolRelay;
  /** Among the requests in progress. */
  #place: number;
  readonly #boundary = new WsFrameBoundary();
  readonly #waiting: ParkTimer;
  /** Data that the client sent in advance. */
  #rest: Buffer;
  #route: OpenRoute | null = null;
  #settled: () => void = nothing;
  #upstream: Socket | null = null;
  #answered = false;
  #leaves = false;
  /** The status that the client received. */
  #status: number | null = null;

  readonly #beganMs: number;

  constructor(client: UpgradingClient, requestId: string, relay: PoolRelay, addressed?: Addressed) {
    this.#addressed = addressed;
    this.#client = client;
    this.#requestId = requestId;
    this.#relay = relay;
    this.#beganMs = relay.context.clock.monotonicMs();
    this.#waiting = new ParkTimer(relay.context.clock);
    this.#rest = client.bufferedBytes;
    client.socket.on("error", nothing);
    client.socket.once("close", () => this.#end());
    // Reads while the request waits; otherwise nothing would detect that the client is gone.
    client.socket.on("data", this.#ahead).on("end", this.#gone).resume();
    this.#place = relay.add(this);
  }

  get route(): OpenRoute | null {
    return this.#route;
  }

  start(): void {
    const { gate, config } = this.#relay;
    this.#waiting.start(() => gate.enter(this, PARKED_BYTES + this.#rest.length, config.park.waitMs));
  }

  chooseAgain(): void {
    // With a status it was refused, and its connection is about to close.
    if (this.#route !== null || this.#status !== null) return;
    const relay = this.#relay.context.relayNow(this.#client.head, this.#addressed, this.#relay);
    if (relay === this.#relay) return;
    this.#relay.gate.leave(this);
    this.#waiting.stop();
    if (relay === null) return this.#refuse("HS_NO_ROUTE");
    this.#relay.remove(this.#place, this);
    [this.#relay, this.#place] = [relay, relay.add(this)];
    this.start();
  }

  /** It is never sent twice, so it cannot end a second host. */
  isSuspectAt(): boolean {
    return false;
  }

  go(route: OpenRoute, settled: () => void): void {
    const { socket, head } = this.#client;
    const { context } = this.#relay;
    this.#waiting.stop();
    socket.off("data", this.#ahead).off("end", this.#gone).pause();
    this.#route = route;
    this.#settled = settled;
    const address = context.addressOf(route.host);
    context.upgrades.send(
      { address, path: head.target.path, fields: this.#fields(route), socket, rest: this.#rest },
      this,
    );
  }

  onRejected(why: RejectReason): void {
    this.#waiting.stop();
    this.#refuse(REJECT_CODES[why]);
  }

  onResponse(answer: IncomingMessage, upstream: Socket | null): void {
    this.#settled();
    this.#answered = true;
    const head = readAnswer(answer);
    if (typeof head === "string") return this.#refuseInvalid(head);
    if (head.outcome !== null) {
      this.#hostFailed();
      return this.#refuse("HS_NOT_PRIMARY");
    }
    this.#status = head.status;
    // The library writes these headers to the client, so only those that may be forwarded are left.
    answer.headers = this.#passingFields(head);
    if (upstream !== null) this.#join(upstream);
  }

  onFailure(): void {
    this.#settled();
    if (this.#answered) return;
    this.#hostFailed();
    this.#refuse("HS_NOT_PRIMARY");
  }

  onAbandoned(): void {
    const upstream = this.#upstream;
    if (upstream === null) return void this.#client.socket.destroy();
    this.#leaves = true;
    if (this.#boundary.isHere) return this.#leave(upstream);
    const cancel = deadline(this.#relay.context.clock, FRAME_MS, () => this.#client.socket.destroy());
    this.#client.socket.once("close", cancel);
  }

  /** Joined connections need no check, and parked requests have their own limits. */
  sweep(): void {}

  /** The proxy stops: treats an open WebSocket as if its host had stopped. A waiting one may still reach a host. */
  leave(): void {
    if (this.#upstream !== null) this.onAbandoned();
  }

  destroy(): void {
    this.#client.socket.destroy();
  }

  /** Adds its listeners before the library does, so that they run first when a connection ends. */
  #join(upstream: Socket): void {
    this.#upstream = upstream;
    // Runs after the library has joined the two sockets and before any data flows. Data that flows earlier would reach
    // only this listener.
    process.nextTick(() => {
      // The pipe of the library would end the client's connection before it is clear whether a close frame is due.
      const { socket } = this.#client;
      upstream.unpipe(socket).pipe(socket, { end: false });
      upstream.on("data", (bytes: Buffer) => this.#passed(upstream, bytes));
    });
    const lost = (): void => this.#leave(upstream);
    upstream.prependListener("error", lost).prependListener("close", lost);
    // Otherwise `close` would follow at once.
    upstream.allowHalfOpen = true;
    upstream.prependListener("end", () => this.#ended(upstream));
  }

  /**
   * The application ends the connection, or its host dies. Only the second client is told to connect anew. The system closes
   * the sockets of a killed process one by one, so its listener may still take a connection, and then resets it.
   */
  #ended(upstream: Socket): void {
    const { socket } = this.#client;
    if (this.#upstream === null || this.#route === null || this.#leaves || this.#boundary.isClosed)
      return this.#leave(upstream);
    upstream.unpipe(socket);
    // More bytes would cause a reset, which means that the application has died.
    socket.unpipe(upstream).resume();
    const { clock, addressOf, upgrades } = this.#relay.context;
    let cancel = deadline(clock, FRAME_MS, () => this.#leave(upstream));
    const stop = upgrades.ask(addressOf(this.#route.host), (listens) => {
      cancel();
      if (listens) cancel = deadline(clock, LISTENER_MS, () => this.#leave(upstream, { isHostGone: false }));
      else this.#leave(upstream);
    });
    socket.once("close", () => {
      cancel();
      stop();
    });
  }

  #passed(upstream: Socket, bytes: Buffer): void {
    this.#relay.context.onUse();
    this.#boundary.pass(bytes);
    if (this.#leaves && this.#boundary.isHere) this.#leave(upstream);
  }

  #leave(upstream: Socket, { isHostGone = true } = {}): void {
    if (this.#upstream === null) return;
    this.#upstream = null;
    const { socket } = this.#client;
    upstream.unpipe(socket);
    if (isHostGone && socket.writable && this.#boundary.isHere && !this.#boundary.isClosed) socket.end(RESTART_FRAME);
    else socket.end();
    const cancel = deadline(this.#relay.context.clock, FRAME_MS, () => socket.destroy());
    socket.once("close", cancel);
    upstream.destroy();
  }

  #fields({ epoch }: OpenRoute): UpgradeHeaders {
    const { head, forwarding } = this.#client;
    const { context, config } = this.#relay;
    const naming = requestIdHeaders({
      pool: config.id,
      epoch,
      requestId: this.#requestId,
      attempt: 1,
      logTimeMs: context.logTimeMs(config),
    });
    const via = `via: ${head.version} ${context.pseudonym}\r\n`;
    const fields = headerRecord(`${head.lines}${forwarding}${via}${naming}`);
    return { ...fields, connection: "Upgrade", upgrade: "websocket" };
  }

  #passingFields({ status, lines, version, framing, hasDate }: ResponseHead): UpgradeHeaders {
    const { pseudonym, clock } = this.#relay.context;
    const date = hasDate ? "" : dateLine(clock);
    const fields = headerRecord(`${lines}${date}via: ${version} ${pseudonym}\r\n${this.#timing()}`);
    if (status === SWITCHING) return { ...fields, connection: "Upgrade", upgrade: "websocket" };
    const length: UpgradeHeaders = framing.type === "length" ? { "content-length": String(framing.bytes) } : {};
    return { ...fields, ...length, connection: "close" };
  }

  #refuseInvalid(reason: string): void {
    const { method, target } = this.#client.head;
    const host = this.#route?.host ?? null;
    const response = { host, method, path: target.path, requestId: this.#requestId, reason };
    this.#relay.context.onInvalidResponse(response);
    this.#refuse("HS_OUTCOME_UNKNOWN");
  }

  #hostFailed(): void {
    if (this.#route !== null) this.#relay.context.onHostError(this.#route.host);
  }

  #refuse(code: ErrorCode): void {
    const { socket } = this.#client;
    const { config, context } = this.#relay;
    context.metrics.failed(config.id, code);
    if (!socket.writable) return;
    const answer = errorResponse(code, this.#relay.detailsOf(code, this.#client.head, "none"), this.#requestId);
    this.#status = answer.status;
    socket.end(formatLocalResponse(answer, this.#timing()), "utf8");
  }

  #timing(): string {
    const { parkedMs } = this.#waiting;
    return parkedMs === null ? "" : parkedLine(parkedMs);
  }

  readonly #ahead = (bytes: Buffer): void => {
    this.#rest = Buffer.concat([this.#rest, bytes]);
    if (this.#rest.length > MAX_AHEAD_BYTES) this.#client.socket.pause();
  };

  readonly #gone = (): void => void this.#client.socket.destroy();

  #end(): void {
    this.#report();
    this.#settled();
    this.#upstream = null;
    this.#relay.gate.leave(this);
    this.#relay.remove(this.#place, this);
  }

  #report(): void {
    const { context, config } = this.#relay;
    context.accessLog?.({
      ...accessOf(this.#client, this.#requestId),
      pool: config.id,
      epoch: this.#route?.epoch ?? null,
      host: this.#route?.host ?? null,
      durationMs: Math.round(context.clock.monotonicMs() - this.#beganMs),
      bytes: 0,
      parkedMs: Math.round(this.#waiting.sumMs),
      attempts: this.#route === null ? 0 : 1,
      status: this.#status,
    });
  }
}

/** Returns the reason if the response is ambiguous. */
function readAnswer({ statusCode, statusMessage, rawHeaders }: IncomingMessage): ResponseHead | string {
  let text = `HTTP/1.1 ${statusCode} ${statusMessage}\r\n`;
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    text += `${rawHeaders[index]}: ${rawHeaders[index + 1]}\r\n`;
  }
  try {
    return parseResponseHead(text, "GET");
  } catch (error) {
    if (error instanceof HttpRejection) return error.message;
    throw error;
  }
}

function nothing(): void {}
