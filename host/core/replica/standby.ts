/**
 * A standby lists the journal, reads the new records, applies them, and begins again. If it cannot continue, it
 * restores a checkpoint.
 */
import { nextMomentMs } from "../../../shared/runtime/next-moment.ts";
import { slotAfter } from "../../../shared/formats/journal/head.ts";
import { slot, type Slot } from "../../../shared/position.ts";
import { releaseSuccessorOf, type ReleaseSuccessor } from "../../../shared/formats/journal/release-successor.ts";
import { UNREADABLE } from "../../../shared/wire/stranded.ts";
import { MAX_INVALID_READS } from "./publish-record.ts";
import type {
  Activity,
  Alarm,
  Effect,
  TimedListing,
  ReplicaEvent,
  ReplicaState,
  ReplicaStep,
  RestoreOutcome,
  StepInputs,
} from "./state.ts";
import {
  endOfRange,
  findLoss,
  verifyRecords,
  evaluateListing,
  type RecordsVerdict,
  type JournalListing,
} from "./journal-listing.ts";
import { awaitsReenrol, deposedBy, waitForReenrol } from "./rejoin.ts";
import { mayTakeOverBySelf, selfTakeoverDelayMs, takeOverBySelf } from "./self-takeover.ts";
import { becomeStandby, beginRestore, advanceTo, noChange } from "./transitions.ts";

/** Successive listings that must agree before an anomaly counts: a listing is not atomic. */
const MAX_DOUBTFUL_LISTINGS = 3;
/** Minimum time between looks that find records: a look costs the same for one record as for ten. */
const GATHER_MS = 20;
const RETRY_MS = 100;
/** After so many looks without news a standby looks less often: far below the lag at which it counts as lagging. */
const QUIET_LISTINGS = 20;
const QUIET_INTERVAL_MS = 500;
/** A host that could not list the vault, or read its next record, for this long raises an alarm. */
const UNLISTED_MS = 5000;

type Standby = ReplicaState["phase"] & { readonly type: "standby" };

export function stepStandby(state: ReplicaState, phase: Standby, event: ReplicaEvent, now: number): ReplicaStep {
  const { activity } = phase;
  switch (event.type) {
    case "journal-changed":
      return activity.type === "idle" && activity.tries === 0 && activity.gathers !== true
        ? list(state, 0)
        : noChange(state);
    case "diverged":
      return onDiverged(state, event.slot, event.reason, now);
    case "tick":
      return onTick(state, phase, event.seed, now);
    case "listed":
      if (activity.type !== "listing" || activity.call !== event.call) return noChange(state);
      return event.listing
        ? onListing(state, { tries: activity.tries, restMs: event.restMs ?? 0 }, event.listing, now)
        : onListingFailed(state, event.reason, now);
    case "read":
      if (activity.type !== "reading" || activity.call !== event.call) return noChange(state);
      return onVerified(
        state,
        activity,
        verifyRecords(state.applied, event.range, activity.listing, state.seenFence),
        now,
      );
    case "applied":
      if (activity.type !== "applying" || activity.call !== event.call) return noChange(state);
      return onApplied(state, event, activity, now);
    default:
      return noChange(state);
  }
}

type Restoring = ReplicaState["phase"] & { readonly type: "restoring" };

export function stepRestoring(state: ReplicaState, phase: Restoring, event: ReplicaEvent, now: number): ReplicaStep {
  if (event.type !== "restored" || event.call !== phase.call) return noChange(state);
  return onRestored(state, event.result, now);
}

function onTick(
  state: ReplicaState,
  { activity, waitsForOrderUntilMs }: Standby,
  seed: StepInputs,
  now: number,
): ReplicaStep {
  if (waitsForOrderUntilMs !== null && now >= waitsForOrderUntilMs) return takeOverBySelf(state, seed, now);
  if (activity.type === "idle" && now >= activity.untilMs) return list(state, activity.tries);
  return noChange(state);
}

function onListing(
  state: ReplicaState,
  { tries, restMs }: { readonly tries: number; readonly restMs: number },
  found: JournalListing,
  now: number,
): ReplicaStep {
  const { failedSlot } = state;
  if (isStuck(state.alarm) && failedSlot !== null) return onStuck(state, failedSlot, found, now);
  const verdict = evaluateListing(state.applied, found);
  switch (verdict.type) {
    case "caught-up": {
      const quietListings = state.quietListings + 1;
      return pause(atHead({ ...state, quietListings }, now), nextListingMs(state, now + restMs), 0);
    }
    case "read":
      return read({ ...state, quietListings: 0 }, { ...found, atMs: now }, verdict.from, verdict.to, tries);
    case "late":
      return onLate(state, tries);
    case "behind": {
      if (tries + 1 < MAX_DOUBTFUL_LISTINGS) return list(state, tries + 1);
      const reason =
        "the last record of this host is missing from the vault, and no checkpoint covers it: was the vault rolled back?";
      return raise(state, { code: "HS_VAULT_BEHIND", slot: state.applied?.slot ?? slot(0), reason }, now);
    }
    case "missing": {
      if (tries + 1 < MAX_DOUBTFUL_LISTINGS) return list(state, tries + 1);
      const reason = "the record is missing, later ones exist, and no checkpoint covers it";
      return raise(state, { code: "HS_RECORD_MISSING", slot: verdict.slot, reason }, now);
    }
  }
}

/** The primary reports each record, so a look only finds what nobody reported. While nothing happens, few looks suffice. */
const nextListingMs = (state: ReplicaState, now: number): number =>
  !hasNoNews(state) || state.settings.listIntervalMs > QUIET_INTERVAL_MS
    ? now + state.settings.listIntervalMs
    : nextMomentMs(now, QUIET_INTERVAL_MS);

/**
 * One of many pools looks seldom anyway. It does so together with the others, because they then share one request. A standby
 * that hears of each record needs only one early look, for a record of which it heard while it listed.
 */
const hasNoNews = ({ quietListings, settings }: ReplicaState): boolean =>
  quietListings >= (settings.yields === true || settings.hearsOfRecords === true ? 1 : QUIET_LISTINGS);

/** Retention has deleted the next record: only a checkpoint beyond it helps. */
function onLate(state: ReplicaState, tries: number): ReplicaStep {
  if (tries + 1 < MAX_DOUBTFUL_LISTINGS) return list(state, tries + 1);
  if (awaitsReenrol(state)) return noChange(waitForReenrol(state, null));
  return beginRestore(state, state.applied && slotAfter(state.applied), null);
}

/** Raises an alarm if the vault could not be listed for too long. The host is then no candidate. */
function onListingFailed(state: ReplicaState, reason: string, now: number): ReplicaStep {
  const unlistedMs = now - (state.atHeadMs ?? 0);
  if (state.alarm !== null || (state.atHeadMs !== null && unlistedMs < UNLISTED_MS))
    return pause(state, now + RETRY_MS, 0);
  return pause({ ...state, alarm: { code: "HS_VAULT_IO", slot: slotAfter(state.applied), reason } }, now + RETRY_MS, 0);
}

/** The host may lack a key or a permission. Without an alarm it would count as one that only lags, and could take over. */
function onUnreadable(state: ReplicaState, reason: string, now: number): ReplicaStep {
  const at = slotAfter(state.applied);
  const unreadable = state.unreadable?.slot === at ? state.unreadable : { slot: at, sinceMs: now };
  const lasts = state.alarm === null && now - unreadable.sinceMs >= UNLISTED_MS;
  const alarm: Alarm | null = lasts
    ? { code: "HS_VAULT_IO", slot: at, reason: `${UNREADABLE}: ${reason}` }
    : state.alarm;
  return pause({ ...state, unreadable, alarm }, now + RETRY_MS, 0);
}

/** Restores a checkpoint at or beyond the record that this host cannot pass, as soon as current is one. */
function onStuck(state: ReplicaState, failedSlot: Slot, { checkpoints }: JournalListing, now: number): ReplicaStep {
  const { alarm } = state;
  const aside = alarm?.code === "HS_STORE_DIVERGED" || alarm?.keeps ? alarm.reason : null;
  if (checkpoints.some((at) => at >= failedSlot)) return beginRestore(state, failedSlot, aside);
  return pause(state, now + state.settings.listIntervalMs, 0);
}

function onVerified(
  state: ReplicaState,
  { listing: found, tries }: Activity & { type: "reading" },
  { steps, stop }: RecordsVerdict,
  now: number,
): ReplicaStep {
  const lost = deposedBy(state, steps);
  if (lost !== null) return noChange(waitForReenrol(state, lost));
  const loss = findLoss(steps);
  if (loss === 0) return onLoss(state, slotAfter(state.applied), found, now);
  if (loss > 0) return apply(state, steps.slice(0, loss), found, false);
  if (steps.length > 0) return apply(state, steps, found, stop.type === "end");
  switch (stop.type) {
    case "end":
    case "gone":
      return pause(state, now + RETRY_MS, 0);
    case "unreadable":
      return onUnreadable(state, stop.reason, now);
    case "unproven-fence":
      return read(state, found, slotAfter(state.applied), slot(slotAfter(state.applied) + 1), tries);
    case "unlisted-fence":
      return list({ ...state, seenFence: stop.hash }, tries, "full");
    case "void-fence":
      return onLate({ ...state, voidFence: stop.fence }, tries);
    case "not-history":
      return onDivergence(state, slotAfter(state.applied), stop.reason, now);
    case "unpassable":
      if (tries + 1 >= MAX_INVALID_READS) return stuck(state, stop.slot, stop.reason, now);
      return read(state, found, stop.slot, stop.slot, tries + 1);
  }
}

/**
 * The next record is a fence that gives up records which this host has applied. This copy may be the only one that has
 * them.
 */
function onLoss(state: ReplicaState, at: Slot, { checkpoints }: TimedListing, now: number): ReplicaStep {
  const reason = `the fence at slot ${at} gives up records that this copy has`;
  const failed = { ...state, failedSlot: at };
  if (checkpoints.some((checkpoint) => checkpoint >= at)) return beginRestore(failed, at, reason);
  return raise(failed, { code: "HS_POOL_STUCK", slot: at, reason, keeps: true }, now);
}

function onApplied(
  state: ReplicaState,
  { head, failure }: ReplicaEvent & { type: "applied" },
  { listing, isWhole }: Activity & { type: "applying" },
  now: number,
): ReplicaStep {
  if (failure !== null) {
    const moved = { ...state, applied: head, newestFence: head?.fence ?? state.newestFence };
    return onDivergence(moved, slotAfter(head), failure, now);
  }
  const moved = advanceTo(state, head);
  const next = slotAfter(head);
  // A listing costs as much as the backlog is long. With one for each read, a standby far behind would never catch up.
  if (isWhole && listing.slots.includes(next)) return read(moved, listing, next, endOfRange(listing, next), 0);
  if (listing.slots.some((at) => at >= next)) return list(moved, 0);
  return gather({ ...moved, completeUntilMs: listing.atMs }, Math.max(now, listing.atMs + GATHER_MS));
}

/**
 * Restores the copy after the first failure at a slot. After a second failure at the same slot, the record itself is at
 * fault.
 */
function onDivergence(state: ReplicaState, at: Slot, reason: string, now: number): ReplicaStep {
  if (state.failedSlot === at) return stuck(state, at, reason, now);
  return beginRestore({ ...state, failedSlot: at }, null, reason);
}

function onRestored(state: ReplicaState, result: RestoreOutcome, now: number): ReplicaStep {
  const standby = becomeStandby(state, now);
  switch (result.type) {
    case "restored": {
      const { head } = result;
      const behind = state.failedSlot !== null && head.slot < state.failedSlot;
      const failedSlot = behind ? state.failedSlot : null;
      return list(
        { ...standby, applied: head, newestFence: head.fence, completeUntilMs: null, failedSlot, alarm: null },
        0,
      );
    }
    case "none":
      return onNoCheckpoint(
        { ...standby, applied: result.head, completeUntilMs: result.head && standby.completeUntilMs },
        result.reason,
        now,
      );
    case "failed":
      return onRestoreFailed(standby, result, now);
  }
}

/**
 * No checkpoint exists. If the copy was set aside, the standby follows the journal from its beginning, as far as that
 * still exists.
 */
function onNoCheckpoint(state: ReplicaState, reason: string, now: number): ReplicaStep {
  if (isStuck(state.alarm)) return pause(state, now + state.settings.listIntervalMs, 0);
  if (state.applied === null && state.alarm === null) return list(state, 0);
  return raise(state, { code: "HS_CHECKPOINT_INVALID", slot: slotAfter(state.applied), reason }, now);
}

/** A failed restore says nothing about the record that could not be applied. A stuck host stays stuck. */
function onRestoreFailed(
  state: ReplicaState,
  { code, reason }: RestoreOutcome & { type: "failed" },
  now: number,
): ReplicaStep {
  if (isStuck(state.alarm)) return pause(state, now + state.settings.listIntervalMs, 0);
  return raise({ ...state, failedSlot: null }, { code, slot: slotAfter(state.applied), reason }, now);
}

const isStuck = (alarm: Alarm | null): boolean =>
  alarm?.code === "HS_POOL_STUCK" || alarm?.code === "HS_STORE_DIVERGED";

/** Requires a checkpoint beyond the mark: a checkpoint at the mark may contain the error. */
export function onDiverged(state: ReplicaState, at: Slot, reason: string, now: number): ReplicaStep {
  const beyond = slot(at + 1);
  return raise({ ...state, failedSlot: beyond }, { code: "HS_STORE_DIVERGED", slot: beyond, reason }, now);
}

function stuck(state: ReplicaState, at: Slot, reason: string, now: number): ReplicaStep {
  return raise({ ...state, failedSlot: at }, { code: "HS_POOL_STUCK", slot: at, reason }, now);
}

function raise(state: ReplicaState, alarm: Alarm, now: number): ReplicaStep {
  return pause({ ...state, alarm }, now + state.settings.listIntervalMs, 0);
}

/** Records that the standby is at the head of the journal. It may now take over by itself, or try that again. */
function atHead(state: ReplicaState, now: number): ReplicaState {
  const cleared = state.alarm === null ? state : { ...state, alarm: null };
  const current: ReplicaState = { ...cleared, atHeadMs: now, completeUntilMs: now };
  const { phase } = current;
  if (phase.type !== "standby" || phase.waitsForOrderUntilMs !== null || !mayTakeOverBySelf(current)) return current;
  const delayMs = selfTakeoverDelayMs(current, state.atHeadMs === null ? "first" : "again");
  return { ...current, phase: { ...phase, waitsForOrderUntilMs: now + delayMs } };
}

/** @param how `full`: only a listing of the vault itself can settle a doubt */
function list(state: ReplicaState, tries: number, how: "usual" | "full" = "usual"): ReplicaStep {
  return act(
    state,
    (call) => ({ type: "listing", call, tries }),
    (call) => ({
      type: "list",
      call,
      from: state.applied?.slot ?? slot(1),
      ...(how === "usual" && tries === 0 && isQuiet(state) && { isQuiet: true }),
    }),
  );
}

const isQuiet = (state: ReplicaState): boolean =>
  state.applied !== null &&
  state.alarm === null &&
  (hasNoNews(state) || state.settings.asksOthers === true || state.settings.hearsOfRecords === true);

function read(state: ReplicaState, found: TimedListing, from: Slot, to: Slot, tries: number): ReplicaStep {
  return act(
    state,
    (call) => ({ type: "reading", call, listing: found, tries }),
    (call) => ({ type: "read", call, from, to }),
  );
}

function apply(
  state: ReplicaState,
  steps: RecordsVerdict["steps"],
  listing: TimedListing,
  isWhole: boolean,
): ReplicaStep {
  return act(
    { ...state, namedSuccessor: namedSuccessorIn(steps) ?? state.namedSuccessor },
    (call) => ({ type: "applying", call, listing, isWhole }),
    (call) => ({ type: "apply", call, steps }),
  );
}

/** Returns the successor that the last record names, if it is a release. */
function namedSuccessorIn(steps: RecordsVerdict["steps"]): ReleaseSuccessor | null {
  const last = steps.at(-1);
  return last === undefined ? null : releaseSuccessorOf(last.sealed.record, last.head.fence);
}

function act(state: ReplicaState, activity: (call: number) => Activity, effect: (call: number) => Effect): ReplicaStep {
  if (state.phase.type !== "standby") return noChange(state);
  const call = state.lastCallId + 1;
  return {
    state: { ...state, lastCallId: call, phase: { ...state.phase, activity: activity(call) } },
    effects: [effect(call)],
  };
}

function gather(state: ReplicaState, untilMs: number): ReplicaStep {
  if (state.phase.type !== "standby") return noChange(state);
  return noChange({
    ...state,
    phase: { ...state.phase, activity: { type: "idle", untilMs, tries: 0, gathers: true } },
  });
}

function pause(state: ReplicaState, untilMs: number, tries: number): ReplicaStep {
  if (state.phase.type !== "standby") return noChange(state);
  return noChange({ ...state, phase: { ...state.phase, activity: { type: "idle", untilMs, tries } } });
}
