/** Takeover orders that wait for the core's decision, by ticket. Each is answered exactly once. */
import { parseNodeId, type NodeId, type RecordId } from "../../shared/ids.ts";
import type { FenceRef, TakeoverPhases, Vote } from "../../shared/formats/journal/record.ts";
import { slot } from "../../shared/position.ts";
import type { Answer, Request, VoteMessage } from "../../shared/wire/messages.ts";
import { phasesOf } from "../core/replica/takeover-phases.ts";
import type { TakeoverOrder, OrderAnswer, StepInputs } from "../core/replica/state.ts";

/** Maximum number of a proxy's phases in a fence. Every host reads the fence forever, so it stays small. */
const MAX_PHASES = 16;

export class TakeoverOrders {
  readonly #waiting = new Map<number, (answer: Answer<"promote">) => void>();
  #tickets = 0;
  #ended: OrderAnswer | null = null;

  /** Returns a new ticket; `answered` resolves when its order is decided. */
  take(): { readonly ticket: number; readonly answered: Promise<Answer<"promote">> } {
    const ticket = ++this.#tickets;
    const answered = new Promise<Answer<"promote">>((resolve) => this.#waiting.set(ticket, resolve));
    if (this.#ended) this.answer(ticket, this.#ended);
    return { ticket, answered };
  }

  /** Refuses all waiting and future orders. */
  end(fence: FenceRef | null, reason: string): void {
    this.#ended = { outcome: "refused", reason, fence, timings: null };
    for (const ticket of this.#waiting.keys()) this.answer(ticket, this.#ended);
  }

  answer(ticket: number, { outcome, reason, fence, timings }: OrderAnswer): void {
    this.#waiting.get(ticket)?.({ outcome, reason, fence, phases: timings ? phasesOf(timings) : {} });
    this.#waiting.delete(ticket);
  }
}

/** Converts a message to an order. */
export function orderOf(
  request: Request<"promote">,
  orderedBy: NodeId,
  { id, origin, wallMs }: StepInputs,
): TakeoverOrder {
  return {
    reason: request.planned === true ? "switchover" : "order",
    fence: request.fence as RecordId | null,
    orderedBy,
    cause: request.cause,
    votes: request.votes.map(voteOf),
    ...(request.phases && { phases: phasesIn(request.phases) }),
    ...(request.loss && { loss: { from: slot(request.loss.from), to: slot(request.loss.to) } }),
    seed: id,
    origin,
    wallMs,
  };
}

const voteOf = ({ by, verdict, standsFor, seenAtMs }: VoteMessage): Vote => ({
  by: parseNodeId(by),
  verdict,
  ...(standsFor !== undefined && { standsFor: parseNodeId(standsFor) }),
  ...(seenAtMs !== undefined && { seenAtMs }),
});

/**
 * Drops values that are not numbers, because they would make the fence invalid. The schema does not check keys that
 * contain a line end.
 */
function phasesIn(phases: Readonly<Record<string, unknown>>): TakeoverPhases {
  const entries = Object.entries(phases).flatMap(([step, ms]): [string, number][] =>
    typeof ms === "number" && Number.isFinite(ms) ? [[step, ms]] : [],
  );
  return Object.fromEntries(entries.slice(0, MAX_PHASES));
}
