/** Finds a stream that cannot be the body of its response. Node.js would break the connection, and say nothing. */
import type { ServerResponse } from "node:http";
import { Readable } from "node:stream";

const NO_BYTES = "each part of a streamed response must be of type string, or bytes. Is JSON.stringify missing?";

/** Call it for each payload. Later hooks may replace that, so this looks at the stream that Fastify pipes in the end. */
export function watchPipedStream(payload: unknown, raw: ServerResponse): void {
  if (!(payload instanceof Readable)) return;
  raw.once("pipe", (source) => {
    if (source.readableObjectMode) refuseObjects(source, raw);
  });
}

/**
 * Calls `fail` with the error of a stream that a handler pipes into its response, if the handler does not listen for that. Node.js would
 * end the host, and then the next one, to which a proxy sends the request.
 */
export function catchPipedErrors(raw: ServerResponse, fail: (error: Error) => void): void {
  raw.on("pipe", (source) => {
    // A listener of `once` is gone before a later one runs.
    if (source.rawListeners("error").some((listener) => "listener" in listener)) return;
    const listener = (error: Error): void => {
      if (source.listeners("error").every((other) => catchers.has(other))) fail(error);
    };
    catchers.add(listener);
    source.on("error", listener);
    // One source may feed many responses. The last listener stays, because the source may fail after its client has left.
    raw.once("close", () => {
      if (source.listeners("error").some((other) => other !== listener && catchers.has(other)))
        source.off("error", listener);
    });
  });
}

const catchers = new WeakSet();

const isBytes = (part: unknown): part is string | Uint8Array => typeof part === "string" || part instanceof Uint8Array;

/** Fastify answers with the error of a stream until the head has left. A proxy would repeat a request whose connection breaks. */
function refuseObjects(source: Readable, raw: ServerResponse): void {
  const write = raw.write.bind(raw) as (...rest: readonly unknown[]) => boolean;
  raw.write = (part: unknown, ...rest: readonly unknown[]) => {
    if (isBytes(part) || raw.headersSent) return write(part, ...rest);
    source.destroy(new TypeError(NO_BYTES));
    return false;
  };
}
