/** Text from outside, which must be UTF-8: other bytes would silently become U+FFFD. A byte-order mark is left out. */
import { isUtf8 } from "node:buffer";

const BLOCK_BYTES = 4096;
/** The first bytes of each file of gzip. */
const GZIP = Buffer.from([0x1f, 0x8b]);
const decoder = new TextDecoder("utf-8");

/** @throws {Error} that says at which byte and in which line the text is something else. */
export function decodeUtf8(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return decoder.decode(bytes);
  if (GZIP.equals(bytes.subarray(0, GZIP.length)))
    throw new Error("it looks compressed with gzip: decompress it first");
  const at = firstInvalid(bytes);
  const line = bytes.subarray(0, at).reduce((lines, byte) => (byte === NEWLINE ? lines + 1 : lines), 1);
  const found = `0x${(bytes[at] ?? 0).toString(16).padStart(2, "0")}`;
  throw new Error(`it is not UTF-8: byte ${at + 1}, in line ${line}, is ${found}`);
}

/** Index of the first character that is none. By blocks, because a look at each character takes long. */
function firstInvalid(bytes: Uint8Array): number {
  let begin = 0;
  for (let end = blockEnd(bytes, begin); isUtf8(bytes.subarray(begin, end)); end = blockEnd(bytes, begin)) begin = end;
  for (let at = begin; ; at = characterEnd(bytes, at)) {
    if (!isUtf8(bytes.subarray(at, characterEnd(bytes, at)))) return at;
  }
}

/** Not within a character, of valid text. */
function blockEnd(bytes: Uint8Array, begin: number): number {
  let end = begin + BLOCK_BYTES;
  while (end > begin + 1 && isContinuation(bytes[end])) end -= 1;
  return end;
}

function characterEnd(bytes: Uint8Array, at: number): number {
  const lead = bytes[at] ?? 0;
  return at + (lead < 0xc0 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4);
}

const isContinuation = (byte: number | undefined): boolean => byte !== undefined && (byte & 0xc0) === 0x80;
const NEWLINE = 10;
