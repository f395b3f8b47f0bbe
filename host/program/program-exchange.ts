/** Passes requests of clients on to the program, and takes its responses. */
import type { Agent, ClientRequest, IncomingHttpHeaders, OutgoingHttpHeaders, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { finished } from "node:stream";
import type { Clock } from "../../shared/clock.ts";
import { waitingBytes } from "../../shared/net/waiting-bytes.ts";
import { deadline } from "../../shared/deadline.ts";
import { IncomingMessage, request as send } from "../../shared/net/node-http.ts";
import { isReservedHeader } from "../../shared/wire/headers.ts";

/** A longer body of a request is passed on while it comes. */
const WHOLE_BYTES = 256 * 1024;
/** An answer that is complete after so long, and not longer, leaves in one piece. */
const SHORT_MS = 50;
const SHORT_BYTES = 64 * 1024;
const NOTHING = Buffer.alloc(0);
/** Headers that concern one connection. */
const HOP: ReadonlySet<string> = new Set([
  "connection",
  "keep-alive",
  "transfer-encoding",
  "te",
  "trailer",
  "upgrade",
  "expect",
]);

/** A long body is read while the program gets it; `null`: there is none. */
export type Body = Buffer | IncomingMessage | null;

/** What the program gets. */
export interface ProgramRequest {
  readonly raw: Pick<IncomingMessage, "method" | "url" | "headers">;
  readonly body: Body;
  /** Headers that only this host may set. */
  readonly own?: OutgoingHttpHeaders;
}

/**
 * Returns the whole body, unless it is long. So the program gets all of a request or nothing, and a client that breaks off
 * later, or a proxy that sends the request again, does not end it halfway.
 */
export function receivedBody(body: unknown): Promise<Body> {
  if (!(body instanceof IncomingMessage)) return Promise.resolve(null);
  if (body.destroyed) return Promise.reject(new Error("the client broke its request off"));
  return new Promise((resolve, reject) => {
    const pieces: Buffer[] = [];
    let bytes = 0;
    const stop = (): void => void body.off("data", take).off("end", finish).off("close", fail).off("error", fail);
    const finish = (): void => {
      stop();
      resolve(Buffer.concat(pieces));
    };
    const fail = (): void => {
      stop();
      reject(new Error("the client broke its request off"));
    };
    const take = (piece: Buffer): void => {
      pieces.push(piece);
      bytes += piece.length;
      if (bytes <= WHOLE_BYTES) return;
      stop();
      body.pause();
      body.unshift(Buffer.concat(pieces));
      resolve(body);
    };
    body.on("data", take).on("end", finish).on("close", fail).on("error", fail);
  });
}

export function forward(
  { raw, body, own }: ProgramRequest,
  to: { readonly port: number; readonly agent: Agent },
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = { ...endToEnd(raw.headers), ...own };
    const place = { host: "127.0.0.1", port: to.port };
    const way =
      body instanceof IncomingMessage
        ? { createConnection: () => new UploadSocket().setNoDelay().connect(place) }
        : { agent: to.agent };
    const sent = send({ ...place, ...way, method: raw.method, path: raw.url, headers });
    sent.on("error", reject);
    sent.on("response", resolve);
    if (body instanceof IncomingMessage) passBody(body, sent);
    else sent.end(body);
  });
}

/** What the program does not take is read all the same: the next request of the proxy follows it on that connection. */
function passBody(body: IncomingMessage, sent: ClientRequest): void {
  // If the client breaks the body off, so does this request.
  finished(body, (error) => void (error && sent.destroy(error)));
  sent.once("response", (response) => response.once("end", () => sent.destroy()));
  sent.once("close", () => body.unpipe(sent).resume());
  body.pipe(sent);
}

type Written = (error?: Error | null) => void;

/** A program may answer and close before it has read a long body. A failed write would end the socket before the answer is read. */
class UploadSocket extends Socket {
  override _write(chunk: unknown, encoding: BufferEncoding, done: Written): void {
    // oxlint-disable-next-line no-underscore-dangle -- the name is that of Node.js
    super._write(chunk, encoding, unlessClosed(done));
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Written): void {
    // oxlint-disable-next-line no-underscore-dangle -- the name is that of Node.js
    super._writev?.(chunks, unlessClosed(done));
  }
}

const unlessClosed =
  (done: Written): Written =>
  (error) =>
    done(error && "code" in error && (error.code === "EPIPE" || error.code === "ECONNRESET") ? null : error);

/**
 * Returns the whole body if it is short and comes at once. Such an answer leaves in one piece, with its length: the proxy
 * cannot repeat a request whose answer breaks off after its begin. `null`: the response still has what has come.
 */
export function shortBody(response: IncomingMessage, clock: Clock): Promise<Buffer | null> {
  if (response.complete) return Promise.resolve(bodyOf(response));
  if (isEventStream(response)) return Promise.resolve(null);
  return new Promise((resolve, reject) => {
    let body = NOTHING;
    const stop = (): void => {
      cancel();
      response.off("data", take).off("end", finish).off("error", fail);
    };
    const finish = (): void => {
      stop();
      resolve(body);
    };
    const fail = (error: Error): void => {
      stop();
      reject(error);
    };
    const leave = (): void => {
      stop();
      response.pause();
      if (body.length > 0) response.unshift(body);
      resolve(null);
    };
    const take = (piece: Buffer): void => {
      body = Buffer.concat([body, piece]);
      if (body.length > SHORT_BYTES) leave();
    };
    const cancel = deadline(clock, SHORT_MS, leave);
    response.on("data", take).on("end", finish).on("error", fail);
  });
}

/** Returns what is left of a complete response. */
export const bodyOf = (response: IncomingMessage): Buffer => waitingBytes(response);

export const isEventStream = ({ headers }: IncomingMessage): boolean =>
  String(headers["content-type"]).startsWith("text/event-stream");

export const endToEnd = (headers: IncomingHttpHeaders): OutgoingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !HOP.has(name) && !isReservedHeader(name)));

/** nginx redirects to the port on which it listens, which no client can reach. The path alone leads to the public address. */
export function answerHeaders(headers: IncomingHttpHeaders, port: number): OutgoingHttpHeaders {
  const [, named, path] = /^https?:\/\/[^/?#]+:(\d+)(\/(?![/\\]).*)$/i.exec(headers.location ?? "") ?? [];
  return { ...endToEnd(headers), ...(Number(named) === port && { location: path }) };
}

/** Passes each piece on as soon as what the program has written before is published. */
export async function passOn(
  response: IncomingMessage,
  client: ServerResponse,
  published: () => Promise<void>,
): Promise<void> {
  try {
    for await (const piece of response) {
      await published();
      if (!client.write(piece)) await drained(client);
    }
    client.end();
  } catch {
    client.destroy();
  }
}

/** Leaves no listener behind, because a long download waits thousands of times. */
function drained(client: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => resolve(void client.off("drain", done).off("close", done));
    if (client.destroyed) resolve();
    else client.on("drain", done).on("close", done);
  });
}
