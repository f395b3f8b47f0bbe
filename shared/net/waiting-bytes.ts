/** Takes what a paused stream has received. */
import type { Readable } from "node:stream";

/** One call of `read` returns only the first piece. */
export function waitingBytes(stream: Readable): Buffer {
  const pieces: Buffer[] = [];
  for (let piece: unknown = stream.read(); piece !== null; piece = stream.read()) pieces.push(piece as Buffer);
  return Buffer.concat(pieces);
}
