/**
 * Requests over a channel that only carries messages: between two threads, or between a process and its child. Both sides are of one
 * version.
 *
 * The asking side sends with `ThreadRequests` and hands it every response. The answering side performs requests with `ThreadResponder`.
 */
import type { HotspareError } from "../../errors.ts";
import { deserializeError, serializeError, type ThreadError } from "./thread-error.ts";

export interface ThreadRequest<Body> {
  readonly type: "request";
  readonly id: number;
  readonly body: Body;
}

/** Nobody waits for the response any more. */
export interface ThreadCancel {
  readonly type: "cancel";
  readonly id: number;
}

export type ThreadResponse =
  /** The other side has begun the request; one of the others follows. */
  | { readonly type: "begun"; readonly id: number }
  | { readonly type: "done"; readonly id: number; readonly value: unknown }
  | { readonly type: "failed"; readonly id: number; readonly error: ThreadError };

export interface SendOptions {
  /** Ends the wait: the request then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  readonly onBegun?: () => void;
}

interface Waiting<Body> {
  readonly body: Body;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  readonly onBegun: (() => void) | undefined;
}

export class ThreadRequests<Body> {
  readonly #post: (message: ThreadRequest<Body> | ThreadCancel) => void;
  readonly #waiting = new Map<number, Waiting<Body>>();
  #lastId = 0;

  constructor(post: (message: ThreadRequest<Body> | ThreadCancel) => void) {
    this.#post = post;
  }

  /** How many wait for their response. */
  get size(): number {
    return this.#waiting.size;
  }

  /** The request that has waited longest. */
  get oldest(): Body | null {
    const [waiting] = this.#waiting.values();
    return waiting?.body ?? null;
  }

  /** The caller knows what the other side returns for this body. @throws {HotspareError} what the other side failed with. */
  async send<Value>(body: Body, { signal, onBegun }: SendOptions = {}): Promise<Value> {
    signal?.throwIfAborted();
    this.#lastId += 1;
    const id = this.#lastId;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const cancel = (): void => {
      if (!this.#waiting.delete(id)) return;
      this.#post({ type: "cancel", id });
      reject(signal?.reason);
    };
    this.#waiting.set(id, { body, resolve, reject, onBegun });
    signal?.addEventListener("abort", cancel, { once: true });
    try {
      this.#post({ type: "request", id, body });
      return (await promise) as Value;
    } finally {
      signal?.removeEventListener("abort", cancel);
      // Also if the message could not be posted: nobody answers that request.
      this.#waiting.delete(id);
    }
  }

  /** Ignores a response that nobody waits for any more. */
  onResponse(response: ThreadResponse): void {
    const waiting = this.#waiting.get(response.id);
    if (waiting === undefined) return;
    if (response.type === "begun") return waiting.onBegun?.();
    this.#waiting.delete(response.id);
    if (response.type === "done") waiting.resolve(response.value);
    else waiting.reject(deserializeError(response.error));
  }

  /** The other side is gone. */
  rejectAll(errorOf: (body: Body) => HotspareError): void {
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { body, reject } of waiting) reject(errorOf(body));
  }
}

export interface ResponderOptions<Body> {
  /** @param begun calls `onBegun` of the asking side */
  readonly perform: (body: Body, signal: AbortSignal, begun: () => void) => Promise<unknown>;
  readonly post: (response: ThreadResponse) => void;
  /** What an error becomes that is no HotspareError. */
  readonly otherwise: (body: Body) => ThreadError;
}

export class ThreadResponder<Body> {
  readonly #options: ResponderOptions<Body>;
  readonly #underWay = new Map<number, AbortController>();

  constructor(options: ResponderOptions<Body>) {
    this.#options = options;
  }

  /** How many requests are under way. */
  get size(): number {
    return this.#underWay.size;
  }

  /** Performs the request and posts its response. Never rejects. */
  async onRequest({ id, body }: ThreadRequest<Body>): Promise<void> {
    const { perform, post, otherwise } = this.#options;
    const abort = new AbortController();
    this.#underWay.set(id, abort);
    let response: ThreadResponse;
    try {
      response = { type: "done", id, value: await perform(body, abort.signal, () => post({ type: "begun", id })) };
    } catch (error) {
      response = { type: "failed", id, error: serializeError(error, otherwise(body)) };
    }
    if (this.#underWay.delete(id)) post(response);
  }

  onCancel({ id }: ThreadCancel): void {
    this.#underWay.get(id)?.abort(new Error("the caller gave up"));
    this.#underWay.delete(id);
  }

  /** Cancels everything: the other side is gone. */
  stop(): void {
    for (const id of this.#underWay.keys()) this.onCancel({ type: "cancel", id });
  }
}
