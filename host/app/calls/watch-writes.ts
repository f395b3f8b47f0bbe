/** Tells `FailedWrites` what becomes of each request that may write to an application. */
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { FailedWrites, WatchedWrite } from "./failed-writes.ts";
import type { PoolCalls } from "./pool-calls.ts";

export interface WritingRequest {
  readonly line: string;
  readonly calls: PoolCalls;
  /** Of a write. `refused`: by the host, which is overloaded, or whose vault is full. */
  readonly setback: "failed" | "refused" | null;
}

export interface WatchWritesOptions {
  readonly failedWrites: FailedWrites;
  readonly access: PoolAccess;
  /** Returns `null` for a request that must not write. */
  readonly writerOf: (request: FastifyRequest) => WritingRequest | null;
}

export function watchWrites(fastify: FastifyInstance, { failedWrites, access, writerOf }: WatchWritesOptions): void {
  const watched = new WeakMap<FastifyRequest, WatchedWrite>();
  access.on("standby", () => failedWrites.stepDown());
  fastify.addHook("onRequest", (request, reply, done) => {
    const writer = writerOf(request);
    if (writer === null) return done();
    const awaits: WatchedWrite["awaits"] = () => {
      const { complete, destroyed } = request.raw;
      // The handler of a client that has given up still hangs.
      if (!watched.has(request) || reply.sent || reply.raw.headersSent || (destroyed && !complete)) return "nobody";
      return complete && writer.calls.isQuiet ? "program" : "other";
    };
    const write = { line: writer.line, awaits, isGivenUp: () => reply.raw.destroyed };
    watched.set(request, write);
    failedWrites.began(write);
    done();
  });
  fastify.addHook("onSend", (request, { statusCode: status }, payload, done) => {
    const [one, writer] = [watched.get(request), writerOf(request)];
    const write = writer?.calls.hasWritten === true ? "done" : (writer?.setback ?? "none");
    watched.delete(request);
    const isOfHost = !access.serving || (status > 500 && typeof payload === "string" && payload.includes('"HS_'));
    if (one !== undefined && !isOfHost && write !== "refused") failedWrites.heard(one, { status, write });
    done(null, payload);
  });
}
