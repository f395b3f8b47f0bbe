/**
 * One request of an HTTP/2 connection: a stream. The same parser checks it as strictly as a request of HTTP/1.1. A
 * response that breaks off resets the stream with an error, so that it never looks complete.
 */
import type { ServerHttp2Stream } from "node:http2";
import { assert } from "../../../shared/errors.ts";
import { NO_BODY } from "../../http1/framing.ts";
import { HttpRejection } from "../../http1/http-rejection.ts";
import { parseRequestHead, type RequestHead } from "../../http1/request-head.ts";
import { responseHeaders, responseHeaderRecord } from "../../http2/response-headers.ts";
import { requestText, trailerText } from "../../http2/request-text.ts";
import type { BodyPart } from "../upstream/socket-writing.ts";
import type { ClientContext } from "./client-context.ts";
import type { Client, ClientResponseHead } from "../request/client.ts";
import type { Exchange } from "../request/exchange.ts";
import type { ForwardedClient, ForwardedHeaders } from "./forwarded-headers.ts";
import { ClientTimeouts, IDLE_SECONDS, type ConnectionPhase } from "./client-timeouts.ts";
import { withAccessLines } from "../request/cross-origin.ts";
import { localHeaderLines, rejectionResponse, type LocalResponse } from "../request/problem-response.ts";
import { http2 } from "../../../shared/net/node-http2.ts";

export interface H2ClientOptions {
  /** The connection handles its errors. */
  readonly stream: ServerHttp2Stream;
  readonly client: ForwardedClient;
  /** The stream continues after the headers. */
  readonly hasBody: boolean;
  /** Shared by all requests of the connection. */
  readonly forwardingLines: ForwardedHeaders;
  readonly context: ClientContext;
}

export class H2Client implements Client {
  /** The session keeps frames longer than its stream knows. */
  readonly unsentBytes = null;
  readonly #options: H2ClientOptions;
  readonly #stream: ServerHttp2Stream;
  readonly #timeouts = new ClientTimeouts(IDLE_SECONDS.client);
  #head: RequestHead | null = null;
  /** What its response says to pages of other origins. */
  #accessLines: string | null = null;
  #exchange: Exchange | null = null;
  /** Whether the exchange still waits for data that arrived together with the head, so that a small body leaves with it. */
  #begins = false;
  #proceeds = true;
  #bodyEnded = false;
  #paused = false;
  #received = "";
  /** Trailers of the response that are still to be sent. */
  #owed = "";
  #waitsForTrailers = false;
  /** Whether the response was handed over completely, or broken off. */
  #done = false;
  #readBytes = 0;
  #writtenBytes = 0;

  constructor(options: H2ClientOptions) {
    const { stream, hasBody } = options;
    this.#options = options;
    this.#stream = stream;
    stream.on("aborted", () => this.#gone());
    stream.on("close", () => this.#gone());
    // Most requests have no body, and to listen for one costs a fifth of their processor time.
    if (!hasBody) return;
    stream.on("data", (chunk: Buffer) => this.#bodyCame(chunk));
    stream.on("trailers", (_, __, fields) => this.#trailersCame(fields));
    stream.on("end", () => this.#bodyEnds());
  }

  get head(): RequestHead {
    assert(this.#head !== null, "a request was read");
    return this.#head;
  }

  get forwarding(): string {
    return this.#options.forwardingLines.linesFor(this.head);
  }

  get address(): string {
    return this.#options.forwardingLines.addressFor(this.#head);
  }

  /** `fields`: names and values in turn, as received. */
  start(fields: readonly string[]): void {
    const { hasBody } = this.#options;
    try {
      const text = requestText(fields, { hasBody });
      this.#head = { ...parseRequestHead(text, this.#options.client), version: "2.0" };
    } catch (error) {
      return this.#refuse(error);
    }
    this.#accessLines = this.#options.context.accessLines(this.head);
    this.#proceeds = !this.head.expectsContinue;
    this.#exchange = this.#options.context.exchange(this);
    this.#begins = this.#exchange !== null;
    if (this.#exchange?.buffersFirst === true) this.proceed();
    else if (hasBody) setImmediate(() => this.#begin());
    else this.#bodyEnds();
  }

  /** Called once a second. Ends a stream without progress for too long. */
  sweep(isCrowded: boolean): void {
    const phase = this.#waitsFor();
    const [bytesRead, bytesWritten] = [this.#readBytes, this.#writtenBytes];
    const { writableLength } = this.#stream;
    if (!this.#timeouts.isExpired(phase, { bytesRead, bytesWritten, writableLength }, isCrowded)) return;
    if (phase === "body") this.#refuse(new HttpRejection(408, "it came too slowly"));
    else this.#reset("the client did not read for too long");
  }

  /** The connection accepts no more requests. */
  leave(): void {
    this.#exchange?.leave();
  }

  pause(): void {
    this.#paused = true;
    this.#stream.pause();
  }

  resume(): void {
    this.#paused = false;
    this.#stream.resume();
  }

  onBodyFull(): void {
    this.#begin();
  }

  proceed(): void {
    if (!this.#proceeds && !this.#bodyEnded) this.interim(100, "");
    this.#proceeds = true;
  }

  interim(status: number, lines: string): void {
    this.#send(() => this.#stream.additionalHeaders({ ...responseHeaderRecord(lines), ":status": status }));
  }

  respond(head: ClientResponseHead, body: readonly BodyPart[]): void {
    this.#respond(head, { endStream: body.length === 0 });
    const parts = body.map((part) => (typeof part === "string" ? Buffer.from(part, "latin1") : part));
    const [first] = parts;
    this.#end(parts.length > 1 ? Buffer.concat(parts) : first);
  }

  begin(head: ClientResponseHead): void {
    this.#waitsForTrailers = head.framing.type === "chunked" && this.head.takesTrailers;
    this.#stream.on("drain", () => this.#exchange?.onClientDrained());
    if (this.#waitsForTrailers) this.#stream.on("wantTrailers", () => this.#sendTrailers());
    this.#respond(head, { waitForTrailers: this.#waitsForTrailers });
  }

  write(chunk: Buffer): boolean {
    if (!this.#takes) return true;
    this.#writtenBytes += chunk.length;
    return this.#stream.write(chunk);
  }

  /** The session sends everything at the end of the turn. */
  flush(): void {}

  end(trailers: string): void {
    this.#owed = trailers;
    this.#end();
  }

  abort(): void {
    this.#exchange = null;
    this.#done = true;
    this.#reset("the response broke off");
  }

  respondLocally(answer: LocalResponse, lines: string): void {
    const head: ClientResponseHead = {
      status: answer.status,
      reason: "",
      lines: `${localHeaderLines(answer)}${lines}`,
      // The headers already contain its length.
      framing: NO_BODY,
      declaredBytes: null,
    };
    this.respond(head, answer.body === "" ? [] : [Buffer.from(answer.body)]);
  }

  /** Whether more of a response can be sent; Node.js itself ends one without a body (HEAD, 204, 304). */
  get #takes(): boolean {
    return !this.#done && !this.#stream.closed && !this.#stream.destroyed && !this.#stream.writableEnded;
  }

  #respond(head: ClientResponseHead, how: { readonly endStream?: boolean; readonly waitForTrailers?: boolean }): void {
    const fields = [":status", String(head.status), ...responseHeaders(withAccessLines(head, this.#accessLines).lines)];
    const bytes = head.framing.type === "length" ? head.framing.bytes : head.declaredBytes;
    if (bytes !== null) fields.push("content-length", String(bytes));
    this.#send(() => this.#stream.respond(fields, how));
  }

  #end(last?: Buffer): void {
    this.#exchange = null;
    if (this.#takes) {
      this.#writtenBytes += last?.length ?? 0;
      this.#stream.end(last);
    }
    this.#done = true;
    // Nobody needs the rest of the request's body; the client learns that after the response.
    if (this.#bodyEnded || this.#waitsForTrailers) return;
    this.resume();
    // In this turn the reset would overtake a response without a body, which the session has not sent yet.
    setImmediate(() => this.#stream.close(http2().constants.NGHTTP2_NO_ERROR));
  }

  /** Resets the stream. `close(code)` would first mark the data as complete, so that clients take a part for the whole. */
  #reset(reason: string): void {
    this.#stream.destroy(new Error(reason));
  }

  /** Node.js rejects some values that HTTP/1.1 allows, such as status 600. The client then sees a broken response. */
  #send(run: () => void): void {
    if (this.#done || this.#stream.closed || this.#stream.destroyed) return;
    try {
      run();
    } catch {
      const exchange = this.#exchange;
      this.abort();
      process.nextTick(() => exchange?.onClientGone());
    }
  }

  #sendTrailers(): void {
    try {
      this.#stream.sendTrailers(responseHeaderRecord(this.#owed));
    } catch {
      this.#reset("the response has trailers that HTTP/2 cannot carry");
    }
  }

  #bodyCame(chunk: Buffer): void {
    const exchange = this.#exchange;
    if (exchange === null) return;
    this.#readBytes += chunk.length;
    const bytes = exchange.body.replayable ? ownBytes(chunk) : chunk;
    if (exchange.body.feed(bytes)) return exchange.body.isFull ? this.#begin() : undefined;
    // There is no room to keep the body. Once a host accepts the request, the body streams.
    this.#begin();
    if (!exchange.body.feed(bytes)) exchange.onOverflow();
  }

  #trailersCame(fields: readonly string[]): void {
    try {
      this.#received = trailerText(fields);
    } catch (error) {
      this.#refuse(error);
    }
  }

  #bodyEnds(): void {
    if (this.#bodyEnded) return;
    this.#bodyEnded = true;
    this.#exchange?.body.finish(this.#received);
    this.#begin();
  }

  #begin(): void {
    if (!this.#begins) return;
    this.#begins = false;
    this.#exchange?.start();
  }

  #refuse(error: unknown): void {
    if (!(error instanceof HttpRejection)) throw error;
    const { context } = this.#options;
    const requestId = context.nextId();
    context.onRejected(
      error.status,
      this.#exchange === null ? { address: this.address, head: this.#head } : null,
      requestId,
    );
    this.#begins = false;
    this.#exchange?.onClientGone(error.status);
    this.#exchange = null;
    if (this.#stream.headersSent) return this.abort();
    this.respondLocally(rejectionResponse(error.status, error.message, requestId), "");
  }

  #gone(): void {
    const exchange = this.#exchange;
    this.#exchange = null;
    this.#done = true;
    exchange?.onClientGone();
  }

  #waitsFor(): ConnectionPhase {
    if (this.#done) return this.#stream.writableLength > 0 ? "answer" : "idle";
    return this.#bodyEnded || this.#paused || !this.#proceeds ? "answer" : "body";
  }
}

/** Copies a small part of a large buffer, because the part would keep the whole buffer in memory. */
const ownBytes = (chunk: Buffer): Buffer => (2 * chunk.length < chunk.buffer.byteLength ? Buffer.from(chunk) : chunk);
