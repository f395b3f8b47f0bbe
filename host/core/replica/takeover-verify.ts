/**
 * Step 1 of a takeover: read the journal up to the first free slot and verify checksums and chain. The records are
 * applied only after the fence, so a primary that still publishes cannot outrun the takeover.
 */
import { slotAfter } from "../../../shared/formats/journal/head.ts";
import { slot, type Slot } from "../../../shared/position.ts";
import type { ReplicaState, ReplicaStep, TakeoverAttempt, TakeoverStage } from "./state.ts";
import {
  endOfRange,
  findLoss,
  verifyRecords,
  evaluateListing,
  type RecordRange,
  type JournalListing,
} from "./journal-listing.ts";
import { requestEffect, withNewestFence, refuse, refuseAndRestore, withPhaseTime } from "./takeover-result.ts";
import { fence } from "./takeover-fence.ts";

/**
 * Lists from this host's last record on. That record must still exist with its own hash, or be covered by a checkpoint.
 */
export function listFromOwn(state: ReplicaState, takeover: TakeoverAttempt): ReplicaStep {
  return requestEffect(
    state,
    takeover,
    (call) => ({ type: "listing", call }),
    (call) => ({
      type: "list",
      call,
      from: state.applied?.slot ?? slot(1),
    }),
  );
}

export function onListing(
  state: ReplicaState,
  takeover: TakeoverAttempt,
  listing: JournalListing | null,
  why: string,
  now: number,
): ReplicaStep {
  if (listing === null) return refuse(state, takeover, `the vault cannot be listed: ${why}`, now);
  const { applied } = state;
  if (applied !== null && !listing.slots.includes(applied.slot)) {
    const covered = listing.checkpoints.some((at) => at >= applied.slot);
    if (!covered) return refuseBehind(state, takeover, now);
    return readOn(state, takeover, listing, now);
  }
  if (applied === null) return readOn(state, takeover, listing, now);
  const to = endOfRange(listing, applied.slot);
  return askRead(state, takeover, listing, applied.slot, to);
}

function refuseBehind(state: ReplicaState, takeover: TakeoverAttempt, now: number): ReplicaStep {
  const at = slotAfter(state.applied);
  const reason =
    "the last record of this host is missing from the vault, and no checkpoint covers it: was the vault rolled back?";
  return refuse({ ...state, alarm: { code: "HS_VAULT_BEHIND", slot: at, reason } }, takeover, reason, now);
}

export function onRead(
  state: ReplicaState,
  takeover: TakeoverAttempt,
  stage: TakeoverStage & { type: "reading" },
  range: RecordRange,
  now: number,
): ReplicaStep {
  const own = state.applied;
  const [first] = range.records;
  const repeats = own !== null && stage.from === own.slot;
  if (repeats && first && first.hash !== own.hash) {
    return refuseAndRestore(state, takeover, "the last record of this host differs from the one in the vault", "aside");
  }
  if (repeats && !first && range.stop) return refuse(state, takeover, ownRecordReason(own.slot, range.stop), now);
  const rest = repeats ? { ...range, records: range.records.slice(1) } : range;
  const { steps, stop } = verifyRecords(takeover.verified, rest, stage.listing, "any");
  const moved: TakeoverAttempt = { ...takeover, verified: steps.at(-1)?.head ?? takeover.verified };
  const noted = withNewestFence(state, moved.verified);
  if (findLoss(steps) >= 0 && takeover.order.loss === undefined)
    return refuse(noted, moved, "a fence gives up records that this host has applied or would apply", now);
  switch (stop.type) {
    case "end":
      return readOn(noted, moved, stage.listing, now);
    case "unproven-fence": {
      const at = slotAfter(moved.verified);
      return askRead(noted, moved, stage.listing, at, slot(at + 1));
    }
    case "not-history":
      return refuseAndRestore(noted, moved, stop.reason, "aside");
    case "void-fence":
      return refuse({ ...noted, voidFence: stop.fence }, moved, "the next record is a void fence", now);
    case "unlisted-fence":
      return refuse(noted, moved, "the next record is a void fence", now);
    case "gone":
      return refuse(noted, moved, "a listed record has disappeared", now);
    case "unreadable":
      return refuse(noted, moved, stop.reason, now);
    case "unpassable":
      return refuse(noted, moved, `slot ${stop.slot} cannot be applied: ${stop.reason}`, now);
  }
}

const ownRecordReason = (at: Slot, stop: NonNullable<RecordRange["stop"]>): string =>
  `the last record of this host, slot ${at}, is ${stop.type} in the vault`;

function readOn(state: ReplicaState, takeover: TakeoverAttempt, listing: JournalListing, now: number): ReplicaStep {
  const verdict = evaluateListing(takeover.verified, listing);
  switch (verdict.type) {
    case "read":
      return askRead(state, takeover, listing, verdict.from, verdict.to);
    case "late":
      return refuse(
        state,
        takeover,
        "this host must first restore a checkpoint, because the journal begins after its state",
        now,
      );
    case "behind":
      return refuseBehind(state, takeover, now);
    case "missing":
      return refuse(state, takeover, `slot ${verdict.slot} is missing, but later ones exist`, now);
    case "caught-up":
      return fence(state, withPhaseTime(takeover, "verifiedMs", now), now);
  }
}

function askRead(
  state: ReplicaState,
  takeover: TakeoverAttempt,
  listing: JournalListing,
  from: Slot,
  to: Slot,
): ReplicaStep {
  return requestEffect(
    state,
    takeover,
    (call) => ({ type: "reading", call, listing, from }),
    (call) => ({ type: "read", call, from, to }),
  );
}
