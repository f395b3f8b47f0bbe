/**
 * Turns what an application passes as a file into bytes. Whatever is not bytes or text must fail here: the store would
 * skip it, and a write would then replace a good file by an empty one.
 */
import { Readable } from "node:stream";
import { isAnyArrayBuffer } from "node:util/types";
import { HotspareError } from "../../../shared/errors.ts";

type Pieces = AsyncIterable<unknown> | Iterable<unknown>;

export const misuse = (reason: string): HotspareError => new HotspareError("HS_WRITE_MISUSE", { reason });

const READ_BEFORE =
  "this stream was read before, as by `part.toBuffer()`, a hash or the parser of its content type. Pass those bytes. To store without that copy, pass an unread `part.file`, or register a parser that leaves the body alone";
const UNPARSED =
  "Is an `await` missing, as before `request.file()`? For a body that the host does not parse, pass `request.raw`";
const AS_JSON = "To store data as JSON, pass `JSON.stringify(data)`";

/** @throws {HotspareError} HS_WRITE_MISUSE, at once or during the stream; HS_FILE_TOO_LARGE during the stream */
export function bytesOf(source: unknown): AsyncIterable<Uint8Array> {
  if (typeof source === "string") return piecesOf([Buffer.from(source)], false);
  // A copy, because the application may use its memory again while the file is stored.
  if (isBinary(source)) return piecesOf([Buffer.from(asBytes(source))], false);
  if (source instanceof Blob) return piecesOf(source.stream(), false);
  if (!hasPieces(source))
    throw misuse(
      `a file must be a stream, bytes or a text, such as \`part.file\`, and got ${kindOf(source)}. ${source === undefined ? UNPARSED : AS_JSON}`,
    );
  if (source instanceof Readable) checkReadable(source);
  return piecesOf(source, Readable.isDisturbed(source as Readable));
}

function checkReadable(stream: Readable): void {
  if (stream.readableDidRead && (stream.readableEnded || stream.listenerCount("data") > 0)) throw misuse(READ_BEFORE);
  if (stream.readableEncoding !== null && !stream.readableObjectMode)
    throw misuse(
      `this stream decodes its bytes as ${stream.readableEncoding}, which can damage a file. Pass it without an encoding`,
    );
}

/** @param wasRead somebody has taken pieces from it. That may be a header, so only an empty rest is an error. */
async function* piecesOf(source: Pieces, wasRead: boolean): AsyncIterable<Uint8Array> {
  // An array of texts is more likely a JSON value than the lines of a file.
  const takesText = Symbol.asyncIterator in source || "next" in source;
  let accepted = 0;
  for await (const piece of source) {
    if (!isBinary(piece) && !(takesText && typeof piece === "string")) throw wrongPiece(piece, takesText);
    const bytes = asBytes(piece);
    accepted += bytes.length;
    yield bytes;
  }
  if (wasRead && accepted === 0) throw misuse(READ_BEFORE);
  // A parser of forms ends a file at its limit like a complete one, and only marks the stream.
  if (!("truncated" in source) || source.truncated !== true) return;
  const message = `The file is too large. The limit is ${accepted} bytes: the parser of the form sets it, as \`limits.fileSize\``;
  throw new HotspareError("HS_FILE_TOO_LARGE", { accepted }, { message });
}

const wrongPiece = (piece: unknown, isStream: boolean): HotspareError =>
  misuse(
    isStream
      ? `a stream must give bytes or texts, and gave ${kindOf(piece)}. Turn each of them into a text first`
      : `an array as a file must contain bytes, and contains ${kindOf(piece)}. ${AS_JSON}`,
  );

const isBinary = (value: unknown): value is ArrayBufferView | ArrayBufferLike =>
  ArrayBuffer.isView(value) || isAnyArrayBuffer(value);

const hasPieces = (value: unknown): value is Pieces =>
  typeof value === "object" && value !== null && (Symbol.asyncIterator in value || Symbol.iterator in value);

function asBytes(value: string | ArrayBufferView | ArrayBufferLike): Uint8Array {
  if (typeof value === "string") return Buffer.from(value);
  return ArrayBuffer.isView(value) ? Buffer.from(value.buffer, value.byteOffset, value.byteLength) : Buffer.from(value);
}

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "object") return Array.isArray(value) ? "an array" : "an object";
  return typeof value === "string" ? "a text" : `a ${typeof value}`;
}
