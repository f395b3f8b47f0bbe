/**
 * An idle primary lists the journal now and then. It finds out that it was deposed even if no client writes, and that
 * its last record is missing, so that it leaves no gap in a vault that was rolled back. The same holds for a host that
 * runs long schema entries before it serves: it must not finish them in vain.
 */
import { slotAfter, type Head } from "../../../shared/formats/journal/head.ts";
import { nextMomentMs } from "../../../shared/runtime/next-moment.ts";
import type { Slot } from "../../../shared/position.ts";
import { markDeposed, endTerm } from "./deposition.ts";
import type { ReplicaState, ReplicaStep, Primary, IdleCheck } from "./state.ts";
import { isVaultBehind, type RecordRange, type JournalListing } from "./journal-listing.ts";
import { becomeFenced, noChange, withPrimary } from "./transitions.ts";

const CHECK_INTERVAL_MS = 500;
/** A primary lists as seldom as a standby where each listing costs money. Only a bucket has such an interval. */
const nextCheckMs = ({ settings }: ReplicaState, now: number): number =>
  settings.listIntervalMs > CHECK_INTERVAL_MS ? now + settings.listIntervalMs : nextMomentMs(now, CHECK_INTERVAL_MS);
/** Successive listings that must miss an own record before it counts as gone: a listing is not atomic. */
const MAX_MISSED_LISTINGS = 3;

export const firstIdleCheck = (head: Head, now: number): IdleCheck => ({
  call: null,
  untilMs: now + CHECK_INTERVAL_MS,
  from: head.slot,
  misses: 0,
  reads: "next",
});

/** Lists the journal if the next check is due. */
export function startIdleCheck(state: ReplicaState, primary: Primary, now: number): ReplicaStep {
  const { idleCheck: last } = primary;
  if (primary.stage === "resigning" || last.call !== null || now < last.untilMs) return noChange(state);
  const call = state.lastCallId + 1;
  // Looks for the same missing record again. A busy primary would otherwise look for a newer one each time, and each
  // late listing would miss that one.
  const from = last.misses > 0 ? last.from : primary.head.slot;
  return {
    state: { ...withPrimary(state, { ...primary, idleCheck: { ...last, call, from } }), lastCallId: call },
    effects: [{ type: "list", call, from, ...(last.misses === 0 && { isQuiet: true }) }],
  };
}

/**
 * Evaluates the listing. While nothing of this primary is in flight, a record in the slot after its head is another
 * host's. A listing without the primary's last record shows an older vault, in which the next record would leave a gap.
 */
export function onIdleListing(
  state: ReplicaState,
  primary: Primary,
  { listing, restMs = 0 }: { readonly listing: JournalListing | null; readonly restMs?: number },
  now: number,
): ReplicaStep {
  if (listing === null) return noChange(scheduleCheck(state, primary, now));
  if (isVaultBehind(primary.idleCheck.from, listing)) return onMissed(state, primary, now);
  const next = slotAfter(primary.head);
  const seen: Primary = { ...primary, idleCheck: { ...primary.idleCheck, misses: 0 } };
  if (!listing.slots.includes(next)) return noChange(scheduleCheck(asComplete(state, primary), seen, now + restMs));
  if (isPublishing(primary)) return noChange(scheduleCheck(state, seen, now + restMs));
  return readOne(state, seen, "next", next);
}

/**
 * The lag of a deposed host would otherwise span its whole term. The listing began when it was due, or later; its answer
 * may have waited through a pause.
 */
const asComplete = (state: ReplicaState, { stage, idleCheck }: Primary): ReplicaState =>
  stage === "serving" ? { ...state, completeUntilMs: idleCheck.untilMs } : state;

/**
 * Waits until several listings have missed the record, and then reads this host's fence. If the fence is missing too,
 * the share itself is gone, which proves nothing.
 */
function onMissed(state: ReplicaState, primary: Primary, now: number): ReplicaStep {
  const misses = primary.idleCheck.misses + 1;
  const missed: Primary = { ...primary, idleCheck: { ...primary.idleCheck, misses } };
  if (misses < MAX_MISSED_LISTINGS || primary.uncommitted) return noChange(scheduleCheck(state, missed, now));
  return readOne(state, missed, "fence", primary.fence.slot);
}

/** Deposes the primary only by a record that can be read, or by one that no host can pass. */
export function onIdleRead(
  state: ReplicaState,
  primary: Primary,
  { records, stop }: RecordRange,
  now: number,
): ReplicaStep {
  const [sealed] = records;
  if (primary.idleCheck.reads === "fence") return onFenceRead(state, primary, sealed?.hash, now);
  const gone = !sealed && stop?.type !== "invalid" && stop?.type !== "newer";
  const passed = sealed !== undefined && sealed.record.header.slot <= primary.head.slot;
  if (gone || passed || isPublishing(primary)) return noChange(scheduleCheck(state, primary, now));
  return markDeposed(state, primary, sealed ?? null);
}

/**
 * The fence is there, but a later record of its term is not. The batch in flight may belong to a history that was lost,
 * so its outcome is unknown.
 */
function onFenceRead(state: ReplicaState, primary: Primary, hash: string | undefined, now: number): ReplicaStep {
  if (hash !== primary.fence.hash) return noChange(scheduleCheck(state, primary, now));
  const reason = `record ${primary.idleCheck.from} of this host is missing from the vault: was the vault rolled back?`;
  return endTerm(becomeFenced(state, reason, "recoverable"), primary, { type: "unknown" });
}

function readOne(state: ReplicaState, primary: Primary, reads: "next" | "fence", at: Slot): ReplicaStep {
  const call = state.lastCallId + 1;
  return {
    state: {
      ...withPrimary(state, { ...primary, idleCheck: { ...primary.idleCheck, call, reads } }),
      lastCallId: call,
    },
    effects: [{ type: "read", call, from: at, to: at }],
  };
}

const scheduleCheck = (state: ReplicaState, primary: Primary, now: number): ReplicaState =>
  withPrimary(state, {
    ...primary,
    idleCheck: { ...primary.idleCheck, call: null, untilMs: nextCheckMs(state, now) },
  });

/** A batch is on its way to the journal or to the store, so a listing may show this primary's own record. */
const isPublishing = ({ publication, uncommitted }: Primary): boolean => publication !== null || uncommitted;
