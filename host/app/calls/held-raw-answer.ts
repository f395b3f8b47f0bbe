/** Holds an answer that a handler writes to the connection itself, until the calls of its request have ended. */
import type { ServerResponse } from "node:http";
import { unseen } from "../../../shared/runtime/application-place.ts";
import type { PoolCalls } from "./pool-calls.ts";

interface Held {
  readonly calls: PoolCalls;
  /** Whether the answer must wait for them. */
  readonly mustWait: boolean;
  skipHandler(): () => void;
  onEnd(): void;
}

/**
 * Holds back the end of an answer until the calls of its request have ended. That also covers answers that no hook of
 * Fastify sees: those that a handler writes to the socket itself, and streams whose parts come from the pool. `fail`
 * answers in place of the application if nobody handles the failure of a call, or if Node.js refuses the answer.
 */
export function holdEnd(raw: ServerResponse, request: Held, fail: (error: unknown, isLogged: boolean) => void): void {
  const end = raw.end.bind(raw) as (...rest: readonly unknown[]) => ServerResponse;
  holdBytes(raw, request);
  let isHeld = false;
  const held = (...rest: readonly unknown[]): ServerResponse => {
    if (isHeld) return raw;
    request.onEnd();
    if (!request.mustWait) return end(...rest);
    isHeld = true;
    // Later bytes would overtake those of the end.
    raw.write = () => true;
    const endSkipping = request.skipHandler();
    void request.calls.over().then((slip) => {
      endSkipping();
      Reflect.deleteProperty(raw, "end");
      if (slip?.failure) return fail(slip.failure.error, true);
      try {
        end(...rest);
      } catch (error) {
        fail(
          rest[0] instanceof Promise ? new TypeError("the answer is a promise. Is an `await` missing?") : error,
          false,
        );
      }
    });
    return raw;
  };
  raw.end = unseen(held) as typeof raw.end;
}

/** A client that knows the length of an answer does not wait for its end. So the bytes of such an answer wait, too. */
function holdBytes(raw: ServerResponse, request: Held): void {
  let isCorked = false;
  const held = <Result>(send: () => Result): Result => {
    const { socket } = raw;
    if (isCorked || !request.mustWait || !socket) return send();
    socket.cork();
    try {
      return send();
    } finally {
      isCorked = !raw.chunkedEncoding;
      if (!isCorked) socket.uncork();
      else
        void request.calls.over().then((slip) => {
          isCorked = false;
          if (slip?.failure) raw.destroy();
          else if (!raw.writableEnded) socket.uncork();
        });
    }
  };
  const write = raw.write.bind(raw) as (...rest: readonly unknown[]) => boolean;
  const flushHeaders = raw.flushHeaders.bind(raw);
  raw.write = unseen((...rest: readonly unknown[]) => held(() => write(...rest)));
  raw.flushHeaders = unseen(() => held(flushHeaders));
}
