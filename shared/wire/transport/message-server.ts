/**
 * Receives messages of other nodes: `POST /hotspare/v1/<message>`. A
 * message reaches its handler only after these checks, in this order: form of the signature, size, key, digest and
 * signature of the raw bytes, JSON, protocol version, envelope, cluster and receiver, time window, new nonce, body,
 * boot id. A rejected message gets a code, is counted, and is reported to `onRefused`, never with the secret. A message
 * that changes something, and comes again after its connection broke, gets the answer of the first time.
 *
 * `heartbeat`, `status-file`, `promote`, `vote` and `gossip` have no time window, so that a wrong clock cannot isolate a node; the
 * receiver's boot id in their body rejects messages for an earlier boot. Nor has `certificate`, whose answer is encrypted. Heartbeat and gossip may come without a boot
 * id (`null`): they then change nothing, and the response tells the sender the boot id.
 *
 * Every response to a message with a valid signature, also a rejection, is signed with the message's key and bound to
 * its nonce. Any other message gets an unsigned rejection, because a stranger must not obtain a signature for another
 * node's nonce. Its connection then ends, so that each further attempt costs the stranger a connection, and messages of
 * nodes get through in between.
 */
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { afterReading } from "../../after-reading.ts";
import type { Clock } from "../../clock.ts";
import { HotspareError, reasonOf, type ErrorCode } from "../../errors.ts";
import { parseNodeId, type BootId, type NodeId } from "../../ids.ts";
import { KeyRing, type Secret } from "../../signature/key-ring.ts";
import type { MessageKey } from "../../signature/message-key.ts";
import { refusedForm, signAnswer, verifyRequest, type AcceptedKeys } from "../../signature/message-signature.ts";
import type { Nonce } from "../../signature/nonce.ts";
import { ReplayGuard } from "../../signature/replay-guard.ts";
import { parseBoundedJson } from "./bounded-json.ts";
import {
  unverifiedSender,
  decodeRequest,
  encodeEnvelope,
  limitsOf,
  readEnvelope,
  type Envelope,
  type VaultMark,
} from "./envelope.ts";
import { GivenAnswers } from "./given-answers.ts";
import { MESSAGES, type Answer, type MessageName, type Request } from "../messages.ts";
import { MESSAGE_PATH } from "./message-path.ts";
import type { MessageReceiver } from "./node-server.ts";
import { PROTOCOL, type ProtocolRange } from "./protocol-range.ts";
import { encodeRefusal } from "./refusal.ts";
import { UnauthenticatedConnections } from "./unauthenticated-connections.ts";

/** How far `created` may differ from this node's wall clock, in either direction, for messages with a time window. */
export const TIME_WINDOW_MS = 30_000;

/**
 * `receivedMs` is the wall time when the whole message had arrived, `keyId` the id of its key. An exception becomes a
 * rejection.
 */
export type MessageHandlers = {
  readonly [Name in MessageName]?: (
    request: Request<Name>,
    from: NodeId,
    receivedMs: number,
    keyId: string,
  ) => Promise<Answer<Name>>;
};

export interface MessageServerOptions {
  readonly self: NodeId;
  readonly cluster: string;
  readonly secret: Secret;
  /** Keys of machines that are not part of the cluster yet. They sign only `join`. */
  readonly invitations?: AcceptedKeys;
  readonly bootId: BootId;
  readonly clock: Clock;
  readonly handlers: MessageHandlers;
  /** Where this node has its vault, if that is in a bucket. */
  readonly vault?: VaultMark | undefined;
  /** The protocol versions to speak. Default: those of this program. */
  readonly protocol?: ProtocolRange;
  /** Called for each rejection. `from` is the sender's claimed id; `null` before a valid signature. */
  readonly onRefused?: (refusal: MessageRefused) => void;
}

/** A rejected message, or a connection that was rejected before any message; `from` is then the client's address. */
export interface MessageRefused {
  readonly code: ErrorCode;
  readonly reason: string;
  readonly from: string | null;
}

/** For a node without invitations. */
const NOBODY: AcceptedKeys = { accepted: () => null };
const TIMELESS: ReadonlySet<MessageName> = new Set([
  "heartbeat",
  "status-file",
  "promote",
  "vote",
  "gossip",
  "certificate",
]);

export class MessageServer implements MessageReceiver {
  readonly #options: MessageServerOptions;
  readonly #keys: KeyRing;
  readonly #replays: ReplayGuard;
  /** Separate, so that the owner of a token, even of a used one, cannot use up the nonces of nodes. */
  readonly #joinReplays: ReplayGuard;
  readonly #given = new GivenAnswers();
  readonly #connections = new UnauthenticatedConnections();

  constructor(options: MessageServerOptions) {
    this.#options = options;
    this.#keys = KeyRing.of(options.secret, options.clock);
    const guard = { clock: options.clock, windowMs: 2 * TIME_WINDOW_MS };
    this.#replays = new ReplayGuard(guard);
    this.#joinReplays = new ReplayGuard(guard);
  }

  /** Limits the connections of `server`, and counts what is no HTTP. */
  watch(server: Server): void {
    this.#connections.watch(server);
    server.on("clientError", (error: Error & { readonly code?: string }, socket) => {
      if (socket.writable) socket.end("HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
      else socket.destroy();
      // A broken connection is not a message.
      if (error.code?.startsWith("HPE_") || error.code === "ERR_HTTP_REQUEST_TIMEOUT")
        this.#options.onRefused?.({ code: "HS_MESSAGE_INVALID", reason: error.message, from: null });
    });
  }

  /**
   * Answers a `POST` below `MESSAGE_PATH`. After a rejected message the connection's remaining data is neither read nor
   * answered.
   */
  receive(request: IncomingMessage, response: ServerResponse): void {
    if (this.#connections.admit(request.socket)) void this.#receive(request, response);
  }

  async #receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const proof: Proof = { verified: null, from: null };
    try {
      const body = await this.#answer(request, proof);
      if (body === null) response.destroy();
      else this.#reply(response, { status: 200, body }, proof);
    } catch (error) {
      this.#reply(response, this.#refuse(error, request, proof), proof);
    }
  }

  /** Returns `null` for a heartbeat whose sender waits no more. */
  async #answer(request: IncomingMessage, proof: Proof): Promise<Buffer | null> {
    const reason = refusedForm(request.headers);
    if (reason !== null) throw invalidSignature(reason);
    const name = messageIn(request);
    const bytes = await readBody(request, limitsOf(name).bytes);
    const { self, cluster, clock, handlers, protocol = PROTOCOL, vault } = this.#options;
    const receivedMs = clock.wallMs();
    const hasQueued = this.#connections.isNew(request.socket);
    const verified = this.#authenticate(request, bytes, this.#keysFor(name));
    proof.verified = verified;
    if (name === "heartbeat" && hasQueued && (await isClosed(request.socket))) return null;
    if (!Object.hasOwn(handlers, name)) {
      const accepted = Object.keys(handlers).join(", ");
      throw new HotspareError("HS_MESSAGE_INVALID", { field: "message", found: name, accepted });
    }
    const parsed = parseBoundedJson(bytes, limitsOf(name));
    proof.from = unverifiedSender(parsed);
    const message = readEnvelope(parsed, { cluster, to: self, protocol, vault });
    const from = parseNodeId(message.from);
    if (message.again !== undefined) {
      this.#requireOwnBoot(message.again);
      const given = this.#given.find(name, verified.nonce);
      if (given !== undefined) return await given;
    }
    this.#admit(name, { ...verified, from });
    const answer = this.#respond(name, message, { from, receivedMs, keyId: verified.key.id });
    if (MESSAGES[name].changes) this.#given.keep(name, verified.nonce, answer);
    return await answer;
  }

  #refuse(error: unknown, request: IncomingMessage, { verified, from }: Proof): Reply {
    const known = error instanceof RequestRefused ? unreadable(error, request) : error;
    const { status, code, body } = encodeRefusal(known, this.#options.self);
    if (verified === null) this.#connections.reject(request.socket);
    if (!brokeOff(request)) this.#options.onRefused?.({ code, reason: reasonOf(error), from });
    return { status: error instanceof RequestRefused ? error.status : status, body };
  }

  /** Cluster keys do not sign `join`, and invitation keys sign nothing else. */
  #keysFor(name: MessageName): AcceptedKeys {
    return name === "join" ? (this.#options.invitations ?? NOBODY) : this.#keys;
  }

  #authenticate(request: IncomingMessage, body: Buffer, keys: AcceptedKeys): Verified {
    const { method = "", url: target = "", headers: fields } = request;
    const verdict = verifyRequest(keys, { method, target, authority: fields.host ?? "", body, fields });
    if (verdict.type === "refused") throw invalidSignature(verdict.reason);
    this.#connections.authenticate(request.socket);
    return verdict;
  }

  #admit(name: MessageName, message: Verified & { readonly from: NodeId }): void {
    const { from, nonce, createdMs } = message;
    const nowMs = Math.floor(this.#options.clock.wallMs() / 1000) * 1000;
    const time = Math.abs(nowMs - createdMs) <= TIME_WINDOW_MS ? "inside" : "outside";
    if (time === "outside" && !TIMELESS.has(name))
      throw invalidSignature(`created ${createdMs} is outside the time window; the receiver's clock says ${nowMs}`);
    const replays = name === "join" ? this.#joinReplays : this.#replays;
    const reason = replays.accept({ from, nonce, time });
    if (reason !== null) throw invalidSignature(reason);
  }

  async #respond(name: MessageName, message: Envelope, arrival: Arrival): Promise<Buffer> {
    const answer = await this.#handle(name, message, arrival);
    const { self, bootId, cluster, clock, protocol = PROTOCOL } = this.#options;
    const { id, speaks } = message;
    const heading = { cluster, from: self, to: arrival.from, sentAt: clock.wallMs(), id, bootId, protocol, speaks };
    return encodeEnvelope(heading, answer);
  }

  /** The compiler cannot see that this name and this handler belong together. */
  #handle<Name extends MessageName>(
    name: Name,
    message: Envelope,
    { from, receivedMs, keyId }: Arrival,
  ): Promise<Answer<Name>> {
    const body = decodeRequest(name, message);
    if ("bootId" in body && body.bootId !== null) this.#requireOwnBoot(body.bootId);
    const handler: MessageHandlers[Name] = this.#options.handlers[name];
    if (handler === undefined) throw new HotspareError("HS_INTERNAL", { what: `no handler for ${name}` });
    return handler(body, from, receivedMs, keyId);
  }

  #requireOwnBoot(found: string): void {
    const { bootId, self } = this.#options;
    if (found !== bootId) throw new HotspareError("HS_MESSAGE_BOOT", { found, accepted: bootId, host: self });
  }

  #reply(response: ServerResponse, { status, body }: Reply, { verified }: Proof): void {
    const answer = { status, body, requestNonce: verified?.nonce.text ?? "" };
    response.writeHead(status, {
      ...(response.socket && this.#connections.isRejected(response.socket) && { connection: "close" }),
      ...(verified && signAnswer(verified.key, answer, this.#options.clock.wallMs())),
      "content-type": "application/json",
      "cache-control": "no-store",
      "content-length": body.length,
    });
    response.end(body);
  }
}

interface Reply {
  readonly status: number;
  readonly body: Buffer;
}

interface Verified {
  readonly key: MessageKey;
  readonly nonce: Nonce;
  readonly createdMs: number;
}

interface Arrival {
  readonly from: NodeId;
  readonly receivedMs: number;
  readonly keyId: string;
}

/** What is known about a request so far. */
interface Proof {
  /** `null`: it has no valid signature yet. */
  verified: Verified | null;
  /** Id that the sender claims. */
  from: string | null;
}

/**
 * Returns whether the sender has closed the connection behind its message. A busy node accepts connections late, and a report on
 * many pools costs it more than all else. If it answered each sender that has given up, those that still wait would never have their turn.
 */
async function isClosed(socket: Socket): Promise<boolean> {
  await new Promise<void>((resolve) => void afterReading(resolve));
  return !socket.writable;
}

/** Returns the name as sent, which may be no message. */
const messageIn = ({ url = "" }: IncomingMessage): MessageName =>
  url.slice(MESSAGE_PATH.length).split("?", 1)[0] as MessageName;

/** Returns whether the sender disconnected in the middle of its message. There is nothing to reject, and nobody reads the response. */
const brokeOff = ({ destroyed, complete }: IncomingMessage): boolean => destroyed && !complete;

const invalidSignature = (reason: string): HotspareError => new HotspareError("HS_SIGNATURE_INVALID", { reason });

function unreadable({ message }: RequestRefused, request: IncomingMessage): HotspareError {
  const accepted = `application/json of at most ${limitsOf(messageIn(request)).bytes} bytes`;
  return new HotspareError("HS_MESSAGE_INVALID", { field: "request", found: message, accepted });
}

/** The request cannot be accepted, whatever its message says. */
class RequestRefused extends Error {
  readonly status: number;

  constructor(status: 413 | 415, reason: string) {
    super(reason);
    this.status = status;
  }
}

/**
 * Reads the JSON body of a message, with a limit. Rejects with `RequestRefused`, or with another error if the sender
 * disconnects. Drops what comes after a rejection.
 */
function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const { "content-type": type = "", "content-length": length = "0" } = request.headers;
    const chunks: Buffer[] = [];
    let bytes = 0;
    const add = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (bytes > maxBytes) refuse(413, "the body is too large");
      else chunks.push(chunk);
    };
    const refuse = (status: 413 | 415, reason: string): void => {
      request.off("data", add).resume();
      reject(new RequestRefused(status, reason));
    };
    request.on("error", reject);
    request.once("close", () => reject(new Error("the sender disconnected")));
    if (Number(length) > maxBytes) return refuse(413, "the body is too large");
    request.on("data", add);
    request.once("end", () => {
      if (bytes > 0 && !JSON_TYPE.test(type)) return refuse(415, `the content type ${JSON.stringify(type)}`);
      const [first] = chunks;
      resolve(first?.length === bytes ? first : Buffer.concat(chunks, bytes));
    });
  });
}

const JSON_TYPE = /^application\/json *(?:;|$)/i;
