/**
 * Hash that shows whether a key is used again for the *same* request. It covers method, target, content type, `If-*`
 * fields and the raw body, but nothing that forwarding changes.
 *
 * The body is hashed when it enters the request's stream. So it does not matter whether a parser, a stream or a
 * decompressor of the application reads it, and nothing is buffered. The hash is complete when the whole body has
 * arrived.
 */
import { createHash, type Hash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { HotspareError } from "../../../shared/errors.ts";
import type { Sha256 } from "../../../shared/ids.ts";

export class RequestHash {
  readonly #hash: Hash;
  #complete: boolean;
  #digest: Sha256 | null = null;
  #completed: PromiseWithResolvers<void> | null = null;

  /** Create it before any of the body is read, in the first hook. */
  constructor(request: IncomingMessage) {
    this.#hash = createHash("sha256").update(head(request));
    this.#complete = !requestHasBody(request);
    if (!this.#complete) this.#tap(request);
  }

  /** Resolves when the rest of the body has arrived; `null`: it has. */
  get rest(): Promise<void> | null {
    return this.#complete ? null : (this.#completed ??= Promise.withResolvers()).promise;
  }

  /** Returns the hash. @throws {HotspareError} HS_WRITE_MISUSE if the body has not arrived completely */
  digest(): Sha256 {
    if (!this.#complete) {
      throw new HotspareError("HS_WRITE_MISUSE", {
        reason:
          "the request's body must be read to its end before the write. Is an `await` missing before what reads it, such as pool.files.store? Of a form, read all parts. A hook such as onRequest runs before the body is read, so write in preHandler",
      });
    }
    this.#digest ??= this.#hash.digest("hex") as Sha256;
    return this.#digest;
  }

  /** Hashes every chunk that passes `push`; `null` ends the body. That works for events, `read` and iteration. */
  #tap(request: IncomingMessage): void {
    const push = request.push.bind(request);
    request.push = (chunk: Buffer | string | null, encoding?: BufferEncoding): boolean => {
      if (chunk === null) this.#complete = true;
      else if (typeof chunk === "string") this.#hash.update(chunk, encoding ?? "utf8");
      else this.#hash.update(chunk);
      if (chunk === null) this.#completed?.resolve();
      return push(chunk, encoding);
    };
  }
}

/** Returns whether the message has a body, by its framing (RFC 9112, section 6). */
export function requestHasBody({ headers }: IncomingMessage): boolean {
  const length = headers["content-length"];
  return headers["transfer-encoding"] !== undefined || (length !== undefined && length !== "0");
}

function head({ method, url, headers }: IncomingMessage): string {
  const conditions = Object.keys(headers)
    .filter((name) => name.startsWith("if-"))
    .sort()
    .map((name) => [name, headers[name]]);
  return `${JSON.stringify([method, url, headers["content-type"] ?? "", conditions])}\n`;
}
