/**
 * Receives a file's bytes as a stream, of any type and size. The routes have their own context, in which no parser
 * reads the body.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { HotspareError } from "../../../shared/errors.ts";
import { wasSentBefore } from "../../app/proxied-request.ts";

export const DEFAULT_MEDIA_TYPE = "application/octet-stream";
const TYPE = /^[\w.+!#$&^-]+\/[\w.+!#$&^-]+(?:\s*;[\t -~]*)?$/;
const MAX_TYPE_LENGTH = 255;
/** A larger body is checked before it is read. */
const LARGE_BYTES = 1024 * 1024;

/** Leaves every body in this context to the handler. */
export function acceptStreams(app: FastifyInstance): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser("*", (_request, _body, done) => done(null));
}

/**
 * Returns the request's body. The handler may stop reading and still answer. Throws HS_BODY_INVALID if the client
 * disconnects.
 */
export async function* incomingBytes({ raw }: FastifyRequest): AsyncGenerator<Buffer> {
  try {
    yield* raw.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
  } catch (cause) {
    throw new HotspareError("HS_BODY_INVALID", { reason: `it broke off (${(cause as Error).message})` }, { cause });
  }
}

/** Returns the length of the request's body; `Infinity`: it comes in chunks, and may have any. */
export const announcedBytes = ({ headers }: FastifyRequest): number =>
  headers["transfer-encoding"] === undefined ? Number(headers["content-length"] ?? 0) : Infinity;

/** @throws {HotspareError} HS_REQUEST_INVALID if the type cannot be sent in a response header */
export function checkMediaType(type: string): string {
  if (type.length <= MAX_TYPE_LENGTH && TYPE.test(type)) return type;
  throw new HotspareError("HS_REQUEST_INVALID", {
    reason: `a file's type must be a media type such as image/png, with at most ${MAX_TYPE_LENGTH} characters`,
  });
}

/**
 * Refuses a partial or compressed file, which would otherwise be stored as the file itself. @throws {HotspareError}
 * HS_REQUEST_INVALID, HS_MEDIA_TYPE
 */
export function rejectPartialContent({ headers }: FastifyRequest): void {
  if (headers["content-range"] !== undefined) {
    throw new HotspareError("HS_REQUEST_INVALID", { reason: "send the whole file: Content-Range is not accepted" });
  }
  const coding = headers["content-encoding"] ?? "identity";
  if (coding !== "identity") {
    const reason = "send the file as it is, without Content-Encoding";
    throw new HotspareError("HS_MEDIA_TYPE", { found: `with Content-Encoding ${coding}`, reason });
  }
}

/**
 * Returns whether to check the request before its body is read. Not for a repeated request: its first attempt may have
 * caused the state that would refuse it. Then the key has the answer, which needs the body.
 */
export function rejectsBeforeBody(request: FastifyRequest): boolean {
  const isLarge = announcedBytes(request) > LARGE_BYTES;
  return isLarge && request.headers["idempotency-key"] === undefined && !wasSentBefore(request);
}
