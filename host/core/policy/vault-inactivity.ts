/**
 * Tracks whether a pool's part of the vault has stopped changing, as one standby sees it. Pure. It watches the journal
 * and the status file in which the owner of the newest fence reports the tick of the thread that runs the pool.
 *
 * Only the time between the first and the last look with the same result counts, never the time since. A host that was
 * paused, cut off from the vault or no standby has seen nothing meanwhile, and watches for the full time again.
 */
import type { RecordId } from "../../../shared/ids.ts";

/** Result of repeated looks at one value. */
export interface InactivitySpan<T> {
  readonly value: T;
  /** When this host first saw the value. */
  readonly sinceMs: number;
  /** When this host last saw it. */
  readonly seenMs: number;
  /** When this host last saw another value, so the change is not older. `null`: it saw none, and `sinceMs` is only the first look. */
  readonly otherMs: number | null;
}

/** The owner's report in its status file. */
export interface OwnerStatus {
  readonly bootId: string;
  /** Tick counter of the thread that runs the pool. */
  readonly tick: number;
  /** Role of the owner for the pool; `null` if it reports none. */
  readonly role: string | null;
}

export interface VaultActivity {
  /** The newest fence that this host knows. A new fence resets all observations. */
  readonly fence: RecordId | null;
  /** Slot of the newest record. */
  readonly journal: InactivitySpan<number> | null;
  readonly ownerStatus: InactivitySpan<OwnerStatus> | null;
  /** Boot id of the owner's process; changes when the owner restarts. */
  readonly ownerBoot: InactivitySpan<string> | null;
}

export type VaultActivityEvent =
  /** This host's slot in the journal, and when it was last at the head. */
  | {
      readonly type: "followed";
      readonly fence: RecordId | null;
      readonly slot: number;
      readonly atHeadMs: number | null;
    }
  /** The owner's status file, read at `askedMs` or a little later. */
  | { readonly type: "marked"; readonly ownerStatus: OwnerStatus; readonly askedMs: number }
  /** The owner's status file is missing or unreadable, which proves neither activity nor inactivity. */
  | { readonly type: "unreadable" }
  /** This host does not follow the pool as a standby. */
  | { readonly type: "away" };

/**
 * `unseen`: not seen lately. `watched`: not watched for the full time yet. `moved`: it changed within that time.
 * `still`: it did not.
 */
export type Inactivity = {
  readonly type: "unseen" | "watched" | "moved" | "still";
  /** Time between the first and the last look with the same value. */
  readonly stillMs: number;
};

export const NO_ACTIVITY: VaultActivity = { fence: null, journal: null, ownerStatus: null, ownerBoot: null };

export function stepActivity(
  before: VaultActivity,
  event: VaultActivityEvent,
  now: number,
  boundMs: number,
): VaultActivity {
  switch (event.type) {
    case "followed": {
      const known = event.fence === before.fence ? before : { ...NO_ACTIVITY, fence: event.fence };
      if (event.atHeadMs === null) return { ...known, journal: null };
      return { ...known, journal: observe(known.journal, event.slot, { now, seenMs: event.atHeadMs, boundMs }) };
    }
    case "marked": {
      const { ownerStatus, askedMs: seenMs } = event;
      const { bootId, tick } = ownerStatus;
      const same = before.ownerStatus?.value.bootId === bootId && before.ownerStatus.value.tick === tick;
      const value = same && before.ownerStatus ? before.ownerStatus.value : ownerStatus;
      const at = { now, seenMs, boundMs };
      return {
        ...before,
        ownerStatus: observe(before.ownerStatus, value, at),
        ownerBoot: observe(before.ownerBoot, bootId, at),
      };
    }
    case "unreadable":
      return { ...before, ownerStatus: null, ownerBoot: null };
    case "away":
      return NO_ACTIVITY;
  }
}

/** Returns what the observations of one value prove. */
export function inactivityOf(span: InactivitySpan<unknown> | null, now: number, boundMs: number): Inactivity {
  if (span === null || now - span.seenMs > boundMs) return { type: "unseen", stillMs: 0 };
  const stillMs = Math.max(0, span.seenMs - span.sinceMs);
  if (stillMs >= boundMs) return { type: "still", stillMs };
  return { type: span.otherMs === null ? "watched" : "moved", stillMs };
}

interface ObservationTime {
  readonly now: number;
  /** Earliest time at which the observed value may have been current. */
  readonly seenMs: number;
  readonly boundMs: number;
}

/** Adds an observation. After a gap it counts as the first one, because the value may have changed in between. */
function observe<T>(
  before: InactivitySpan<T> | null,
  value: T,
  { now, seenMs, boundMs }: ObservationTime,
): InactivitySpan<T> {
  if (before === null || seenMs - before.seenMs > boundMs) return { value, sinceMs: now, seenMs, otherMs: null };
  if (before.value !== value) return { value, sinceMs: now, seenMs, otherMs: before.seenMs };
  return { ...before, seenMs: Math.max(before.seenMs, seenMs) };
}
