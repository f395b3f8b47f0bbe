/**
 * A serving primary. One batch is in flight at a time, and is published at the slot after the primary's last record.
 * That put is the only check of leadership: a primary that finds the slot taken is deposed. Pauses of any length
 * before, during or after the put do no harm.
 */
import { assert } from "../../../shared/errors.ts";
import type { RecordId } from "../../../shared/ids.ts";
import { nextHead, slotAfter, type Head } from "../../../shared/formats/journal/head.ts";
import type { RecordHeader, ReleasePayload, EncodedRecord } from "../../../shared/formats/journal/record.ts";
import { encodeRecord } from "../../../shared/formats/journal/record-codec.ts";
import { lsn } from "../../../shared/position.ts";
import { FENCE_OUTDATED } from "../../../shared/wire/eligibility.ts";
import type {
  BatchFailure,
  Effect,
  ReplicaEvent,
  ReplicaState,
  ReplicaStep,
  Primary,
  TakeoverAttempt,
} from "./state.ts";
import {
  beginPublication,
  stepPublication,
  type OpenStep,
  type PublicationOutcome,
  type PublicationStep,
} from "./publish-record.ts";
import { checkDeposition, concludeDeposition, endTerm } from "./deposition.ts";
import { failedAgain } from "./failed-opening.ts";
import { firstIdleCheck, onIdleListing, onIdleRead, startIdleCheck } from "./idle-check.ts";
import { answerTickets, becomeFenced, noChange, withPrimary } from "./transitions.ts";

/** A term of at least this length does not count towards a crash loop. */
export const STABLE_TERM_MS = 30_000;

/** Returns the header of the record that follows `head` in the same term. */
export function headerAfter(head: Head, id: RecordId, commits: number, logTimeMs: number): RecordHeader {
  return {
    version: head.writeVersion,
    origin: head.origin,
    slot: slotAfter(head),
    epoch: head.fence.epoch,
    owner: head.fence.owner,
    bootId: head.fence.bootId,
    id,
    previousHash: head.hash,
    firstLsn: lsn(head.lsn + 1),
    commits,
    logTimeMs: Math.max(logTimeMs, head.logTimeMs),
  };
}

/** Returns the record with which a primary gives up its term. */
export const releaseRecord = (head: Head, id: RecordId, release: ReleasePayload): EncodedRecord =>
  encodeRecord({ kind: "release", header: headerAfter(head, id, 0, head.logTimeMs), release });

export function startTerm({ tickets, timings }: TakeoverAttempt, head: Head, now: number): Primary {
  return {
    fence: head.fence,
    stage: "opening",
    call: null,
    tickets,
    timings,
    head,
    publication: null,
    publicationCall: null,
    nextHead: null,
    takenBy: null,
    uncommitted: false,
    endsBecause: null,
    successor: null,
    idleCheck: firstIdleCheck(head, now),
  };
}

/** Begins the last step of a takeover: the shell opens the store for writing and runs the missing schema entries. */
export function open(state: ReplicaState, takeover: TakeoverAttempt, head: Head, now: number): ReplicaStep {
  const call = state.lastCallId + 1;
  const primary: Primary = { ...startTerm(takeover, head, now), call };
  return {
    state: { ...state, lastCallId: call, phase: { type: "primary", primary } },
    effects: [{ type: "open", call }],
  };
}

/** Publishes the release `sealed` and then steps down, whether or not that succeeds. */
export function resign(state: ReplicaState, primary: Primary, sealed: EncodedRecord, reason: string): ReplicaStep {
  const { record } = sealed;
  const successor = record.kind === "release" ? record.release.successor : null;
  return publish(state, { ...primary, stage: "resigning", endsBecause: reason, successor }, sealed);
}

export function stepPrimary(state: ReplicaState, primary: Primary, event: ReplicaEvent, now: number): ReplicaStep {
  switch (event.type) {
    case "opened":
      return primary.call === event.call ? onOpened(state, primary, event, now) : noChange(state);
    case "publish":
      assert(primary.stage !== "resigning", "no batch follows the release");
      return publish(state, primary, event.sealed);
    case "resign":
      return resign(state, primary, event.sealed, event.reason);
    case "committed":
      return onCommitted(state, primary);
    case "put":
    case "synced":
      if (event.call !== primary.publicationCall || !primary.publication) return noChange(state);
      return onPublication(state, primary, stepPublication(primary.publication, event, now), now);
    case "read":
      return onRead(state, primary, event, now);
    case "listed":
      return onListed(state, primary, event, now);
    case "tick":
      return onTick(state, primary, now);
    case "ordered":
      return onOrdered(state, primary, event.ticket, event.order.fence);
    default:
      return noChange(state);
  }
}

function onListed(
  state: ReplicaState,
  primary: Primary,
  event: ReplicaEvent & { type: "listed" },
  now: number,
): ReplicaStep {
  const { takenBy, publicationCall, idleCheck } = primary;
  if (takenBy && event.call === publicationCall) return concludeDeposition(state, primary, takenBy, event.listing);
  return event.call === idleCheck.call ? onIdleListing(state, primary, event, now) : noChange(state);
}

function onOpened(
  state: ReplicaState,
  primary: Primary,
  event: ReplicaEvent & { type: "opened" },
  now: number,
): ReplicaStep {
  if (event.error !== null) {
    const { seed, error } = event;
    const sealed = releaseRecord(primary.head, seed.id, { successor: null, cause: error });
    const failed = { ...state, failedOpening: failedAgain(state, error, now) };
    const step = resign(failed, primary, sealed, error);
    const answer = { outcome: "refused", reason: error, fence: primary.fence, timings: null } as const;
    return answerTickets(primary.tickets, answer, step);
  }
  const timings = { ...primary.timings, servingMs: now };
  const serving: Primary = { ...primary, stage: "serving", call: null, tickets: [], timings };
  const answer = { outcome: "serving", reason: "", fence: primary.fence, timings } as const;
  return answerTickets(primary.tickets, answer, noChange(withPrimary({ ...state, failedOpening: null }, serving)));
}

/**
 * Answers a takeover order. An order that names an older fence is out of date, and a primary need not depose itself.
 */
function onOrdered(state: ReplicaState, primary: Primary, ticket: number, named: RecordId | null): ReplicaStep {
  if (primary.stage === "opening") {
    return noChange(withPrimary(state, { ...primary, tickets: [...primary.tickets, ticket] }));
  }
  const own = named === primary.fence.id && primary.stage === "serving";
  const answer = own
    ? ({ outcome: "serving", reason: "already serving", fence: primary.fence, timings: primary.timings } as const)
    : ({
        outcome: "refused",
        reason: FENCE_OUTDATED,
        fence: primary.fence,
        timings: null,
      } as const);
  return answerTickets([ticket], answer, noChange(state));
}

// --- Publishing -----------------------------------------------------------------------------------------------------

function publish(state: ReplicaState, primary: Primary, sealed: EncodedRecord): ReplicaStep {
  assert(primary.publication === null && !primary.uncommitted, "at most one batch is in flight");
  const extension = nextHead(primary.head, sealed);
  assert(extension.ok, "the batch follows the head of this primary");
  return continuePublication(state, { ...primary, nextHead: extension.head }, beginPublication(sealed));
}

function onRead(
  state: ReplicaState,
  primary: Primary,
  event: ReplicaEvent & { type: "read" },
  now: number,
): ReplicaStep {
  const [sealed] = event.range.records;
  if (event.call === primary.publicationCall && primary.publication) {
    const found = sealed ? ({ type: "record", sealed } as const) : (event.range.stop ?? ({ type: "absent" } as const));
    return onPublication(state, primary, stepPublication(primary.publication, { type: "found", found }, now), now);
  }
  if (event.call !== primary.idleCheck.call) return noChange(state);
  return onIdleRead(state, primary, event.range, now);
}

const onPublication = (state: ReplicaState, primary: Primary, step: PublicationStep, now: number): ReplicaStep =>
  step.type === "done" ? onOutcome(state, primary, step.outcome, now) : continuePublication(state, primary, step);

function continuePublication(state: ReplicaState, primary: Primary, step: OpenStep): ReplicaStep {
  const { publication } = step;
  if (step.type === "wait") return noChange(withPrimary(state, { ...primary, publication }));
  const call = state.lastCallId + 1;
  return {
    state: { ...withPrimary(state, { ...primary, publication, publicationCall: call }), lastCallId: call },
    effects: [publicationEffect(step.type, call, publication.sealed)],
  };
}

function publicationEffect(type: "put" | "read" | "sync", call: number, sealed: EncodedRecord): Effect {
  const { slot: at } = sealed.record.header;
  switch (type) {
    case "put":
      return { type, call, sealed };
    case "read":
      return { type, call, from: at, to: at };
    case "sync":
      return { type, call, slot: at };
  }
}

function onOutcome(state: ReplicaState, primary: Primary, outcome: PublicationOutcome, now: number): ReplicaStep {
  if (primary.stage === "resigning") {
    // A published release proves that this host had the whole journal until now. Otherwise its lag would span its term.
    const completeUntilMs = outcome.type === "published" ? now : state.completeUntilMs;
    return noChange(stepDownState({ ...state, completeUntilMs }, primary));
  }
  switch (outcome.type) {
    case "published":
      return onPublished(state, primary);
    case "taken":
      return checkDeposition(state, primary, outcome.sealed);
    case "refused":
      return discard(withPrimary(state, settled(primary)), { type: "refused", error: outcome.error });
    case "undurable":
      return endTerm(becomeFenced(state, outcome.error.message, "unrecoverable"), primary, { type: "unknown" });
    case "unpassable":
      // The invalid record may be this primary's own, damaged after it was published. So the outcome is unknown.
      return endTerm(becomeFenced(state, outcome.reason, "recoverable"), primary, { type: "unknown" });
  }
}

/** Applies whether or not the release was published: the successor that it names is only a suggestion. */
function stepDownState(state: ReplicaState, { fence, successor, endsBecause }: Primary): ReplicaState {
  const cause = endsBecause ?? "it resigned";
  const namedSuccessor = successor === null ? null : { fence: fence.id, host: successor, cause };
  return { ...becomeFenced(state, cause, "recoverable"), namedSuccessor };
}

function onPublished(state: ReplicaState, primary: Primary): ReplicaStep {
  const { nextHead } = primary;
  assert(nextHead !== null, "a published batch has a next head");
  const moved: Primary = { ...settled(primary), head: nextHead, uncommitted: true };
  return { state: withPrimary(state, moved), effects: [{ type: "commit", head: nextHead }] };
}

function onCommitted(state: ReplicaState, primary: Primary): ReplicaStep {
  assert(primary.uncommitted, "a committed batch was published before");
  return noChange({ ...withPrimary(state, { ...primary, uncommitted: false }), applied: primary.head });
}

const discard = (state: ReplicaState, outcome: BatchFailure): ReplicaStep => ({
  state,
  effects: [{ type: "discard", outcome }],
});

const settled = (primary: Primary): Primary => ({
  ...primary,
  publication: null,
  publicationCall: null,
  nextHead: null,
});

function onTick(state: ReplicaState, primary: Primary, now: number): ReplicaStep {
  const steady = markStable(state, primary, now);
  return primary.publication
    ? onPublication(steady, primary, stepPublication(primary.publication, { type: "tick" }, now), now)
    : startIdleCheck(steady, primary, now);
}

function markStable(state: ReplicaState, { stage, timings }: Primary, now: number): ReplicaState {
  const { lastTerm } = state;
  if (stage !== "serving" || !lastTerm || lastTerm.stable) return state;
  return now - (timings.servingMs ?? now) < STABLE_TERM_MS
    ? state
    : { ...state, lastTerm: { ...lastTerm, stable: true } };
}
