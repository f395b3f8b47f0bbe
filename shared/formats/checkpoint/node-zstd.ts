/** zstd with node:zlib, for machines that could not build the native package. */
import type { Transform } from "node:stream";
import { constants, createZstdCompress, createZstdDecompress } from "node:zlib";
import { reasonOf } from "../../errors.ts";
import { InflateError, tooLargeError, trailingBytesError, truncatedError } from "./inflate-error.ts";
import { LEVEL, MAX_WINDOW_LOG, OUTPUT_BYTES, type Chunks, type Zstd } from "./zstd.ts";

export const nodeZstd: Zstd = { name: "node:zlib", compress, inflate };

async function* compress(source: Chunks): AsyncGenerator<Buffer> {
  const deflater = createZstdCompress({
    chunkSize: OUTPUT_BYTES,
    params: {
      [constants.ZSTD_c_compressionLevel]: LEVEL,
      [constants.ZSTD_c_checksumFlag]: 1,
    },
  });
  yield* through(source, deflater);
}

async function* inflate(source: Chunks, maxBytes: number): AsyncGenerator<Buffer> {
  const inflater = createZstdDecompress({
    // Each block is a trip to the thread pool and back.
    chunkSize: Math.min(8 * OUTPUT_BYTES, Math.max(OUTPUT_BYTES, maxBytes)),
    params: { [constants.ZSTD_d_windowLogMax]: MAX_WINDOW_LOG },
  });
  const fed = { bytes: 0 };
  let total = 0;
  try {
    for await (const chunk of through(counted(source, fed), inflater)) {
      total += chunk.length;
      if (total > maxBytes) throw tooLargeError(maxBytes);
      yield chunk;
    }
  } catch (error) {
    throw isZlibError(error) ? new InflateError(reasonOf(error), { cause: error }) : error;
  }
  if (fed.bytes === 0) throw truncatedError();
  // zlib stops at the end of the frame and drops trailing bytes; the consumed count shows them.
  if (inflater.bytesWritten !== fed.bytes) throw trailingBytesError();
}

/** Passes `source` through `transform`; an error in either ends it. Buffers no more than the stream itself does. */
async function* through(source: Chunks, transform: Transform): AsyncGenerator<Buffer> {
  const feeding = feed(source, transform);
  // An error destroys the stream, so the loop below reports it. This only prevents an unhandled rejection.
  feeding.catch(() => undefined);
  yield* transform as AsyncIterable<Buffer>;
  await feeding;
}

/**
 * Ends the stream only after the last chunk has passed. If it ends earlier, zlib ends the frame twice and adds an empty
 * second frame.
 */
async function feed(source: Chunks, transform: Transform): Promise<void> {
  try {
    for await (const chunk of source) await write(transform, chunk);
    transform.end();
  } catch (error) {
    transform.destroy(error instanceof Error ? error : new Error(reasonOf(error)));
    throw error;
  }
}

function write(transform: Transform, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    transform.write(chunk, (error) => (error ? reject(error) : resolve()));
  });
}

async function* counted(source: Chunks, tally: { bytes: number }): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) {
    tally.bytes += chunk.length;
    yield chunk;
  }
}

const isZlibError = (error: unknown): boolean =>
  error instanceof Error && "code" in error && /^(?:ZSTD|Z)_/.test(String(error.code));
