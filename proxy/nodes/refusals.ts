/** Remembers why nodes reject the messages of this proxy. Such a node runs, and cannot report it. */
import type { Clock } from "../../shared/clock.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { MessageName } from "../../shared/wire/messages.ts";
import type { TransportResult } from "./transport.ts";

type Result = TransportResult<MessageName>;
type Rejection = Extract<Result, { readonly kind: "rejected" }>;

/** Each attempt needs a new handshake, which a busy machine often ends too late. A node that stays silent longer may be gone. */
const SILENCE_MS = 30_000;

export class Refusals {
  readonly #clock: Clock;
  readonly #reasonOf: (rejection: Rejection) => string | null;
  readonly #last = new Map<NodeId, { readonly reason: string; readonly atMs: number }>();

  /** @param reasonOf returns `null` for a rejection that does not count. */
  constructor(clock: Clock, reasonOf: (rejection: Rejection) => string | null) {
    this.#clock = clock;
    this.#reasonOf = reasonOf;
  }

  /** `null`: the node accepts messages, or is silent. */
  of(node: NodeId): string | null {
    return this.#last.get(node)?.reason ?? null;
  }

  record(node: NodeId, result: Result): void {
    const [failure, nowMs] = [result.type === "failed" ? result : null, this.#clock.monotonicMs()];
    const reason = failure?.kind === "rejected" ? this.#reasonOf(failure) : null;
    const isRecent = nowMs - (this.#last.get(node)?.atMs ?? nowMs) < SILENCE_MS;
    if (reason !== null) this.#last.set(node, { reason, atMs: nowMs });
    else if (failure?.kind !== "timeout" || !isRecent) this.#last.delete(node);
  }
}

/** Counts only that one of the two rejects the certificate of the other. */
export const tlsRefusals = (clock: Clock): Refusals =>
  new Refusals(clock, ({ code, details, reason }) =>
    code === "HS_TLS_REFUSED" ? String(details?.["reason"] ?? reason) : null,
  );
