/**
 * A connection to a host that carries one request at a time. It reads responses strictly: an unexpected byte or an
 * ambiguous head ends it.
 */
import type { Socket } from "node:net";
import { assert, unreachable } from "../../../shared/errors.ts";
import { onceOpen } from "../../../shared/net/sockets.ts";
import { ResponseHeads, type ResponseHead } from "../../http1/response-head.ts";
import { ChunkedReader } from "../../http1/chunked-reader.ts";
import type { Framing } from "../../http1/framing.ts";
import { HttpRejection } from "../../http1/http-rejection.ts";
import { passingTrailers } from "../../http1/trailers.ts";
import type { DataReader, MemoryUser } from "./read-memory.ts";
import { EMPTY_BODY, type BodySink, type ReplayBuffer } from "./replay-buffer.ts";
import { COPIED_BYTES, writeChunk, writeLastChunk, writeWhole } from "./socket-writing.ts";

/** Receives the result of a request at a host. No call follows `onWhole`, `onEnd`, `onFailure` or `onInvalid`. */
export interface AttemptListener {
  /** An interim response other than `100 Continue`. */
  onInterim(head: ResponseHead): void;
  onResponse(head: ResponseHead): void;
  /** The whole response has come at once. `body`: in Latin-1. No other call follows. */
  onWhole(head: ResponseHead, body: string): void;
  onData(bytes: Buffer): void;
  /** No more data has arrived for now. Returns whether somebody still needs the memory of the bytes. Called also after the end. */
  onPause(): boolean;
  /** The response is complete. `trailers`: header lines that may be forwarded. */
  onEnd(trailers: string): void;
  /** The connection ended before that. `sent`: it had been established, so the host may have executed the request. */
  onFailure(sent: boolean): void;
  /** The data is not a response, or an ambiguous one. */
  onInvalid(reason: string): void;
}

export interface UpstreamRequest {
  readonly method: string;
  /** Request line and headers, with the empty line at the end. */
  readonly head: string;
  readonly framing: Framing;
  readonly body: ReplayBuffer;
}

/** The pool of connections that owns it. */
export interface ConnectionOwner {
  /** Called when it can take another request. */
  onIdle(connection: UpstreamConnection): void;
  onClosed(connection: UpstreamConnection): void;
}

const MAX_HEAD_BYTES = 64 * 1024;
const CONTINUE = 100;
const SWITCHING = 101;

export class UpstreamConnection implements BodySink, DataReader {
  readonly #socket: Socket;
  readonly #owner: ConnectionOwner;
  readonly #heads = new ResponseHeads(MAX_HEAD_BYTES);
  #request: UpstreamRequest | null = null;
  #listener: AttemptListener | null = null;
  #state: "idle" | "head" | "length" | "chunked" | "close" | "ended" = "idle";
  /** The beginning of an incomplete head. */
  #partial: Buffer | null = null;
  #left = 0;
  #chunked: ChunkedReader | null = null;
  #keepsAlive = true;
  #bodySent = true;
  #isOpen = false;
  #endedInOrder = false;
  #paused = false;

  constructor(socket: Socket, owner: ConnectionOwner) {
    this.#socket = socket;
    this.#owner = owner;
    onceOpen(socket, () => (this.#isOpen = true));
    socket.on("data", (bytes: Buffer) => this.receive(bytes));
    socket.on("drain", () => this.#request?.body.more());
    socket.on("end", () => (this.#endedInOrder = true));
    socket.on("error", () => (this.#endedInOrder = false));
    socket.on("close", () => this.#closed());
  }

  /** Whether the connection was established, so that the host may have executed the request. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  send(request: UpstreamRequest, listener: AttemptListener): void {
    const { head, body } = request;
    this.#request = request;
    this.#listener = listener;
    this.#state = "head";
    const { whole } = body;
    this.#bodySent = whole !== null;
    if (whole !== null) return void writeWhole(this.#socket, head, whole);
    this.#socket.write(head, "latin1");
    body.attach(this);
  }

  /** Sends bytes of the request's body. */
  take(chunk: Buffer): boolean {
    if (this.#request?.framing.type === "chunked") return writeChunk(this.#socket, chunk);
    return this.#socket.write(chunk);
  }

  finish(trailers: string): void {
    if (this.#request?.framing.type === "chunked") writeLastChunk(this.#socket, trailers);
    this.#bodySent = true;
  }

  breakOff(): void {
    this.#socket.destroy();
  }

  /** Whether it waits for a slow client. */
  get isPaused(): boolean {
    return this.#paused;
  }

  /** Stops reading the response for now, because its client is slow. */
  pause(): void {
    this.#paused = true;
    this.#socket.pause();
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#socket.resume();
  }

  /** Reads and discards the rest of the response, so that the connection can be used again. */
  forget(): void {
    this.#detach();
    this.#listener = NOBODY;
  }

  /**
   * The request goes elsewhere, and `listener` hears what this host says of it. Returns `false` if the host lacks a part of
   * the body, and so may wait for it.
   */
  passTo(listener: AttemptListener): boolean {
    if (!this.#bodySent || this.#state !== "head") return false;
    this.#request?.body.detach();
    // The next attempt has the body now, and the end of this one must not take it away.
    this.#request &&= { ...this.#request, body: EMPTY_BODY };
    this.#listener = listener;
    this.resume();
    return true;
  }

  /** Closes it without calling the listener. */
  abort(): void {
    this.#detach();
    this.#state = "ended";
    this.#socket.destroy();
  }

  #detach(): void {
    this.#request?.body.detach();
    this.#request = null;
    this.#listener = null;
  }

  receive(bytes: Buffer): MemoryUser {
    const listener = this.#listener;
    try {
      let at = 0;
      while (at < bytes.length) at = this.#read(bytes, at);
    } catch (error) {
      if (!(error instanceof HttpRejection)) throw error;
      this.abort();
      listener?.onInvalid(error.message);
    }
    if (this.#partial !== null) return "present";
    if (listener?.onPause() !== true) return "nobody";
    return this.#listener === listener ? "present" : "others";
  }

  /** Returns how far it read. @throws {HttpRejection} */
  #read(bytes: Buffer, at: number): number {
    const state = this.#state;
    switch (state) {
      case "head":
        return this.#readHead(bytes, at);
      case "length":
        return this.#readLength(bytes, at);
      case "chunked":
        return this.#readChunked(bytes, at);
      case "close":
        this.#listener?.onData(at === 0 ? bytes : bytes.subarray(at));
        return bytes.length;
      case "idle":
        // There is no request, so these bytes could be mistaken for the response to the next one.
        this.abort();
        return bytes.length;
      case "ended":
        return bytes.length;
      default:
        return unreachable(state);
    }
  }

  #readHead(bytes: Buffer, at: number): number {
    const before = this.#partial?.length ?? 0;
    const all = this.#partial === null ? bytes : Buffer.concat([this.#partial, bytes.subarray(at)]);
    const start = this.#partial === null ? at : 0;
    const head = this.#heads.read(all, start, this.#request?.method ?? "GET");
    if (head === null) {
      this.#partial = all.subarray(start);
      return bytes.length;
    }
    this.#partial = null;
    const bodyStart = this.#heads.end;
    const end = bodyStart + wholeBytes(head);
    const isWhole = end <= all.length;
    if (isWhole) this.#wholeCame(head, all.toString("latin1", bodyStart, end));
    else this.#headCame(head);
    const next = isWhole ? end : bodyStart;
    return all === bytes ? next : next - before + at;
  }

  #wholeCame(head: ResponseHead, body: string): void {
    this.#keepsAlive = head.keepsAlive;
    this.#release()?.onWhole(head, body);
  }

  #headCame(head: ResponseHead): void {
    if (head.status === SWITCHING) throw new HttpRejection(502, "a switch to a protocol that was not requested");
    if (head.status < 200) {
      if (head.status !== CONTINUE) this.#listener?.onInterim(head);
      return;
    }
    this.#keepsAlive = head.keepsAlive;
    this.#listener?.onResponse(head);
    this.#expect(head.framing);
  }

  #expect(framing: Framing): void {
    // The listener may have closed the connection.
    if (this.#state !== "head") return;
    switch (framing.type) {
      case "none":
        return this.#complete("");
      case "length":
        this.#left = framing.bytes;
        this.#state = "length";
        return framing.bytes === 0 ? this.#complete("") : undefined;
      case "chunked":
        this.#chunked = new ChunkedReader((payload) => this.#listener?.onData(payload));
        this.#state = "chunked";
        return;
      case "close":
        this.#keepsAlive = false;
        this.#state = "close";
        return;
      default:
        return unreachable(framing);
    }
  }

  #readLength(bytes: Buffer, at: number): number {
    const end = Math.min(bytes.length, at + this.#left);
    this.#left -= end - at;
    this.#listener?.onData(at === 0 && end === bytes.length ? bytes : bytes.subarray(at, end));
    if (this.#left === 0 && this.#state === "length") this.#complete("");
    return end;
  }

  #readChunked(bytes: Buffer, at: number): number {
    const reader = this.#chunked;
    assert(reader !== null, "a chunked body has a reader");
    const next = reader.read(bytes, at);
    if (reader.done && this.#state === "chunked") this.#complete(passingTrailers(reader.trailers));
    return next;
  }

  #complete(trailers: string): void {
    this.#release()?.onEnd(trailers);
  }

  /** Frees the connection before the listener hears of the end, because it may send the next request. */
  #release(): AttemptListener | null {
    const listener = this.#listener;
    const reusable = this.#keepsAlive && this.#bodySent;
    this.#detach();
    this.#chunked = null;
    this.#state = reusable ? "idle" : "ended";
    // Reading may be paused because of a slow client, which does not concern the next request.
    this.resume();
    if (reusable) this.#owner.onIdle(this);
    else this.#socket.destroy();
    return listener;
  }

  #closed(): void {
    const listener = this.#listener;
    const isComplete = this.#state === "close" && this.#endedInOrder;
    this.#detach();
    this.#state = "ended";
    this.#owner.onClosed(this);
    if (isComplete) listener?.onEnd("");
    else listener?.onFailure(this.#isOpen);
  }
}

/** Length of a small body whose response passes on as it is; otherwise infinite. */
function wholeBytes({ status, outcome, framing }: ResponseHead): number {
  const bytes = framing.type === "none" ? 0 : framing.type === "length" ? framing.bytes : Number.POSITIVE_INFINITY;
  return status < 200 || outcome !== null || bytes > COPIED_BYTES ? Number.POSITIVE_INFINITY : bytes;
}

const NOBODY: AttemptListener = {
  onPause: () => false,
  onInterim: ignore,
  onResponse: ignore,
  onWhole: ignore,
  onData: ignore,
  onEnd: ignore,
  onFailure: ignore,
  onInvalid: ignore,
};

function ignore(): void {}
