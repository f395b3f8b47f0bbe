/**
 * Sends a file, or the requested range of it, as a stream. Files come from users but share the origin with everything
 * else here. So browsers must neither run anything in them nor guess another type.
 */
import type { FastifyReply, FastifyRequest } from "fastify";
import { HotspareError } from "../../shared/errors.ts";
import type { ByteRange, FileEntry, Files } from "../app/files.ts";
import { formatDigest } from "./http/digest-headers.ts";
import { formatTag, holds, isUnchanged, readPreconditions } from "./http/preconditions.ts";

const SAFETY = { "x-content-type-options": "nosniff", "content-security-policy": "sandbox" };
/**
 * Types that a browser may display, because it runs nothing in them. It saves other files. Embedding works for all
 * types.
 */
const SHOWN = /^(?:image\/(?!svg)|audio\/|video\/|text\/plain\b)/i;

export function sendFile(files: Files, file: FileEntry, request: FastifyRequest, reply: FastifyReply): FastifyReply {
  const conditions = readPreconditions(request.headers);
  const tag = formatTag(file.lsn);
  if (!holds({ ...conditions, ifNoneMatch: null }, file.lsn)) {
    throw new HotspareError("HS_PRECONDITION_FAILED", { id: file.path });
  }
  if (isUnchanged(conditions, file.lsn)) return reply.code(304).header("etag", tag).send();
  const { start, end } = chooseRange(request, reply, file);
  reply.headers({
    ...SAFETY,
    etag: tag,
    "accept-ranges": "bytes",
    "content-type": file.type,
    "content-disposition": SHOWN.test(file.type) ? "inline" : "attachment",
    "content-length": end - start,
    "repr-digest": formatDigest(file.sha256),
  });
  if (request.method === "HEAD") return reply.send();
  // If reading fails, the answer is shorter than announced, and its connection is reset.
  return reply.send(files.read(file, { start, end }));
}

/**
 * Returns the requested range, and sets the headers if it is not the whole file. @throws {HotspareError} HS_RANGE_UNFIT
 */
function chooseRange({ method, headers }: FastifyRequest, reply: FastifyReply, { lsn, bytes }: FileEntry): ByteRange {
  // The range applies only to exactly the file of which the client has a part. A weak tag or a date does not prove
  // that.
  const isSame = (headers["if-range"] ?? formatTag(lsn)) === formatTag(lsn);
  const wanted = readRange(isSame && method === "GET" ? headers.range : undefined, bytes);
  switch (wanted.type) {
    case "all":
      return { start: 0, end: bytes };
    case "part": {
      const { start, end } = wanted.range;
      reply.code(206).header("content-range", `bytes ${start}-${end - 1}/${bytes}`);
      return wanted.range;
    }
    case "unfit":
      reply.header("content-range", `bytes */${bytes}`);
      throw new HotspareError("HS_RANGE_UNFIT", { accepted: bytes });
  }
}

type ByteRangeRequest =
  | { readonly type: "all" }
  | { readonly type: "part"; readonly range: ByteRange }
  /** The range begins after the end. */
  | { readonly type: "unfit" };

const ALL: ByteRangeRequest = { type: "all" };
const RANGE = /^\s*bytes\s*=\s*(\d*)\s*-\s*(\d*)\s*$/i;

/**
 * Parses `Range` (RFC 9110, section 14): one range of bytes. Several ranges, or other units, mean the whole content.
 * Returns the requested range of a content with `bytes` bytes.
 */
function readRange(field: string | undefined, bytes: number): ByteRangeRequest {
  const [, first = "", last = ""] = RANGE.exec(field ?? "") ?? [];
  if (first === "") return last === "" ? ALL : lastOnes(Number(last), bytes);
  const start = Number(first);
  const end = last === "" ? bytes : Math.min(Number(last) + 1, bytes);
  if (last !== "" && Number(last) < start) return ALL;
  return start < bytes ? { type: "part", range: { start, end } } : { type: "unfit" };
}

function lastOnes(count: number, bytes: number): ByteRangeRequest {
  if (count === 0) return { type: "unfit" };
  // An empty content has no range.
  return bytes === 0 ? ALL : { type: "part", range: { start: Math.max(0, bytes - count), end: bytes } };
}
