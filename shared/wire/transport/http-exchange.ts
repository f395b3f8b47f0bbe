/**
 * Sends one HTTP request to another node and reads the whole response, with limits for time and size. Returns failures
 * as results and never throws. The connection ends with the exchange unless the agent keeps it.
 */
import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Clock } from "../../clock.ts";
import { deadline } from "../../deadline.ts";
import type { SignedHeaders } from "../../signature/message-signature.ts";
import { awaitsHandshake, awaitsLookup, progressOf } from "../../net/sockets.ts";
import { isTlsFailure, tlsReasonOf } from "../../net/tls-failure.ts";
import { connectionFailure, type ConnectionFailureKind } from "./send-failure.ts";
import type { Address } from "../../net/address.ts";
import { request as httpRequest } from "../../net/node-http.ts";

export interface ExchangeRequest {
  readonly method: "GET" | "POST" | "PUT";
  readonly address: Address;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  /** For everything: connecting, sending, the whole response. */
  readonly timeoutMs: number;
  readonly maxAnswerBytes: number;
  readonly signal?: AbortSignal | undefined;
  readonly agent: Agent;
  readonly clock: Clock;
  /**
   * Whether the request may still arrive after the time limit. Its connection then stays for the next request: its
   * handshake goes on, or its late answer is read and forgotten. Otherwise each attempt would wait behind the earlier ones until a busy
   * node accepts it, and with TLS cost another handshake. That makes the node busier, until it could never be reached again.
   */
  readonly mayArriveLate?: boolean;
  /** Called with the connection when it is chosen, and again if the exchange fails on it, or is rejected and ends it. */
  readonly connection?: { used(socket: Socket): void; abandoned(socket: Socket): void } | undefined;
}

export type HttpExchangeResult =
  | { readonly type: "answered"; readonly status: number; readonly fields: SignedHeaders; readonly body: Buffer }
  | {
      readonly type: "failed";
      readonly kind: ConnectionFailureKind;
      readonly reason: string;
      /** `reused`: the connection had served earlier requests, and the other side may have closed it only because it was idle. */
      readonly connection: "new" | "reused";
    }
  /** The other side is reachable, but TLS failed: its certificate is not trusted, or it does not use TLS. */
  | { readonly type: "untrusted"; readonly reason: string };

/** For a handshake that goes on; listeners allow as much. */
const LATE_MS = 10_000;
/** So many open connections to one address may wait for late answers. Others are left for a node that comes back without them. */
const MAX_LATE = 8;
const awaited = new WeakMap<Agent, Map<string, number>>();

export function exchange(options: ExchangeRequest): Promise<HttpExchangeResult> {
  return new Promise((resolve) => {
    const { method, address, path, headers, body, agent, clock, signal, timeoutMs } = options;
    const request = httpRequest({ host: address.host, port: address.port, method, path, headers, agent });
    const settle = (result: HttpExchangeResult): void => {
      cancelTimer();
      signal?.removeEventListener("abort", onAbort);
      if (result.type !== "answered") abandon(request, options.connection);
      resolve(result);
    };
    const fail = (kind: ConnectionFailureKind, reason: string): void =>
      settle({ type: "failed", kind, reason, connection: request.reusedSocket ? "reused" : "new" });
    const onError = (error: Error): void =>
      isTlsFailure(error)
        ? settle({ type: "untrusted", reason: tlsReasonOf(error) })
        : fail(connectionFailure(error), error.message);
    const onAbort = (): void => fail("aborted", "the caller cancelled the request");
    const lateText = (what: string): string => `no ${what} within ${Math.round(timeoutMs)} ms`;
    const late = lateText("complete response");
    const onTimeout = (): void => {
      const { socket } = request;
      if (socket !== null && awaitsLookup(socket))
        return fail("local", `the name ${address.host} was not looked up within ${Math.round(timeoutMs)} ms`);
      if (socket?.connecting === true) return fail("timeout", lateText("connection"));
      const goesOn =
        options.mayArriveLate === true && socket !== null && (awaitsHandshake(socket) || awaitLate(request, options));
      if (!goesOn) return fail("timeout", late);
      // The caller learns nothing of what follows.
      resolve({ type: "failed", kind: "timeout", reason: late, connection: "new" });
      cancelTimer = deadline(clock, LATE_MS, () => fail("timeout", late));
    };
    let cancelTimer = deadline(clock, timeoutMs, onTimeout, () => progressOf(request.socket));
    request.on("error", onError);
    request.on("socket", (socket) => options.connection?.used(socket));
    request.on("response", (response) => {
      if (endsByRefusal(response)) options.connection?.abandoned(response.socket);
      collect(response, options.maxAnswerBytes, {
        whole: (bytes) =>
          settle({ type: "answered", status: response.statusCode ?? 0, fields: response.headers, body: bytes }),
        tooLarge: () => fail("invalid", `a response of more than ${options.maxAnswerBytes} bytes`),
        broken: onError,
      });
    });
    if (signal?.aborted) onAbort();
    else start(request, body, signal, onAbort);
  });
}

/** Returns whether there is room for another late answer. */
function awaitLate(request: ClientRequest, { agent, address: { host, port } }: ExchangeRequest): boolean {
  const counts = awaited.getOrInsertComputed(agent, () => new Map());
  const place = `${host} ${port}`;
  const count = counts.get(place) ?? 0;
  if (count >= MAX_LATE) return false;
  counts.set(place, count + 1);
  request.once("close", () => {
    const left = (counts.get(place) ?? 1) - 1;
    if (left === 0) counts.delete(place);
    else counts.set(place, left);
  });
  return true;
}

function start(request: ClientRequest, body: Buffer, signal: AbortSignal | undefined, onAbort: () => void): void {
  signal?.addEventListener("abort", onAbort, { once: true });
  request.end(body);
}

function abandon(request: ClientRequest, connection: ExchangeRequest["connection"]): void {
  if (request.socket !== null) connection?.abandoned(request.socket);
  request.destroy();
}

/**
 * Returns whether the other side closes the connection because it rejected the request. It is not dead, and asking
 * again at once would not help.
 */
const endsByRefusal = ({ statusCode, headers }: IncomingMessage): boolean =>
  statusCode !== 200 && headers.connection === "close";

function collect(
  response: IncomingMessage,
  maxBytes: number,
  done: { whole(bytes: Buffer): void; tooLarge(): void; broken(error: Error): void },
): void {
  const chunks: Buffer[] = [];
  let length = 0;
  response.on("data", (chunk: Buffer) => {
    length += chunk.length;
    chunks.push(chunk);
    if (length > maxBytes) done.tooLarge();
  });
  response.on("end", () => done.whole(Buffer.concat(chunks)));
  response.on("error", (error) => done.broken(error));
}
