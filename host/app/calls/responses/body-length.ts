/** Finds a body that does not fit its `content-length`. Node.js says nothing, and the client gets a part, or waits for ever. */
import type { ServerResponse } from "node:http";
import { Socket } from "node:net";
import { unseen } from "../../../../shared/runtime/application-place.ts";

type Method<Result> = (...rest: readonly unknown[]) => Result;

/** Counts at the connection, so that it sees streams, and what a handler writes to `reply.raw`. */
export function watchBodyLength(raw: ServerResponse, log: (error: Error) => void): void {
  if (raw.req.method === "HEAD") return;
  const writeHead = raw.writeHead.bind(raw) as Method<ServerResponse>;
  const write = raw.write.bind(raw) as Method<boolean>;
  const end = raw.end.bind(raw) as Method<ServerResponse>;
  let headers: unknown;
  let sent = 0;
  raw.writeHead = unseen((...rest: readonly unknown[]) => {
    const result = writeHead(...rest);
    headers = rest.at(-1);
    return result;
  });
  raw.write = unseen((...rest: readonly unknown[]) => {
    const result = write(...rest);
    sent += bytesOf(rest);
    return result;
  });
  raw.end = unseen((...rest: readonly unknown[]) => {
    const isOver = raw.writableEnded || raw.destroyed;
    // Under Fastify's `inject`, `end` passes its part to `write`, which counts it, too.
    const total = sent + bytesOf(rest);
    const result = end(...rest);
    if (isOver || WITHOUT_BODY.has(raw.statusCode)) return result;
    // `getHeader` does not know what only `writeHead` has got.
    const declared = Number(raw.getHeader("content-length") ?? lengthIn(headers));
    if (!Number.isInteger(declared) || total === declared) return result;
    log(new Error(`the body of the response has ${total} bytes, but its content-length is ${declared}`));
    const { socket } = raw.req;
    // The client would wait for the rest for ever. `inject` has no socket to close.
    if (total < declared && socket instanceof Socket) raw.once("finish", () => socket.destroySoon());
    return result;
  });
}

const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 304]);

function bytesOf([part, encoding]: readonly unknown[]): number {
  if (part instanceof Uint8Array) return part.byteLength;
  if (typeof part !== "string") return 0;
  return Buffer.byteLength(part, typeof encoding === "string" && Buffer.isEncoding(encoding) ? encoding : "utf8");
}

/** Reads headers only from an object. The host does not check a response whose headers come as a list. */
function lengthIn(headers: unknown): unknown {
  if (typeof headers !== "object" || headers === null) return undefined;
  return Object.entries(headers).find(([name]) => name.toLowerCase() === "content-length")?.[1];
}
