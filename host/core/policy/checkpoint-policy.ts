/**
 * Decides when the next checkpoint is due. Pure.
 *
 * A checkpoint is due when the journal since the last one exceeds both the limit and half the image (so that a restore
 * takes at most half as long again), when the interval is over and something has changed, or on request. One runs and
 * at most one waits. The next begins at least four times the last one's duration after its end, so that checkpoints
 * take at most a fifth of the time. Only an urgent one, for stuck hosts, skips that pause. A failed one is tried again
 * after a pause.
 */

export interface CheckpointLimits {
  /** Maximum journal size since the last checkpoint, in bytes. */
  readonly bytes: number;
  readonly intervalMs: number;
}

/** `now`: hosts are stuck until the checkpoint exists. */
export type Urgency = "soon" | "now";

export interface CheckpointPolicy {
  /** Bytes of journal since the last snapshot; counts only batches with changes. */
  readonly journalBytes: number;
  /** Size of the last image; before the first one, size of the store. */
  readonly imageBytes: number;
  /** Begin of the last checkpoint; if there is none, begin of this term. */
  readonly sinceMs: number;
  readonly notBeforeMs: number;
  /** Also applies to urgent checkpoints. */
  readonly retryNotBeforeMs: number;
  readonly running: { readonly beganMs: number; readonly journalBytes: number } | null;
  readonly waiting: { readonly reason: string; readonly urgency: Urgency } | null;
}

export type CheckpointEvent =
  | { readonly type: "committed"; readonly bytes: number }
  | { readonly type: "requested"; readonly reason: string; readonly urgency: Urgency }
  | { readonly type: "began" }
  | { readonly type: "published"; readonly imageBytes: number }
  | { readonly type: "failed" };

const SPACING = 4;
const RETRY_MS = 5_000;

/** A new primary serves its clients first. */
const SETTLE_MS = 5000;

const SPREAD_POOLS = 100;
/** By this share of the interval the last of so many pools is early. */
const SPREAD = 1 / 4;

/** Pools that change together, as at an upgrade, would take all their checkpoints at once. @param place of the pool in the configuration */
export const spreadLimits = (limits: CheckpointLimits, place: number): CheckpointLimits => ({
  ...limits,
  intervalMs: Math.round(limits.intervalMs * (1 - (SPREAD * (Math.max(0, place) % SPREAD_POOLS)) / SPREAD_POOLS)),
});

export interface NewestCheckpoint {
  /** Estimated size of the journal beyond it. */
  readonly journalBytes: number;
  /** Its age in log time; that of the pool if there is none. */
  readonly ageMs: number;
}

/** Returns the initial state of a term. Its checkpoints continue those of the last one, however short the terms are. */
export function beginPolicy(
  imageBytes: number,
  { journalBytes, ageMs }: NewestCheckpoint,
  { intervalMs }: Pick<CheckpointLimits, "intervalMs">,
  nowMs: number,
): CheckpointPolicy {
  return {
    journalBytes,
    imageBytes,
    sinceMs: nowMs - Math.max(0, Math.min(ageMs, intervalMs - SETTLE_MS)),
    notBeforeMs: nowMs,
    retryNotBeforeMs: nowMs,
    running: null,
    waiting: null,
  };
}

export function step(state: CheckpointPolicy, event: CheckpointEvent, nowMs: number): CheckpointPolicy {
  switch (event.type) {
    case "committed":
      return { ...state, journalBytes: state.journalBytes + event.bytes };
    case "requested":
      return { ...state, waiting: join(state.waiting, event) };
    case "began":
      // Requests and commits from now on belong to the next checkpoint.
      return {
        ...state,
        running: { beganMs: nowMs, journalBytes: state.journalBytes },
        journalBytes: 0,
        sinceMs: nowMs,
        waiting: null,
      };
    case "published":
      return { ...state, ...ended(state, nowMs), imageBytes: event.imageBytes };
    case "failed":
      return {
        ...state,
        ...ended(state, nowMs),
        journalBytes: state.journalBytes + (state.running?.journalBytes ?? 0),
        retryNotBeforeMs: nowMs + RETRY_MS,
      };
  }
}

/** Returns why a checkpoint is due now, or `null`. */
export function dueReason(state: CheckpointPolicy, limits: CheckpointLimits, nowMs: number): string | null {
  const { waiting } = state;
  if (state.running || nowMs < state.retryNotBeforeMs) return null;
  if (waiting?.urgency === "now") return waiting.reason;
  if (nowMs < state.notBeforeMs) return null;
  if (waiting) return waiting.reason;
  if (state.journalBytes > Math.max(limits.bytes, state.imageBytes / 2)) return "size of the journal";
  return state.journalBytes > 0 && nowMs - state.sinceMs >= limits.intervalMs ? "interval" : null;
}

function ended({ running }: CheckpointPolicy, nowMs: number): Pick<CheckpointPolicy, "running" | "notBeforeMs"> {
  const durationMs = running ? nowMs - running.beganMs : 0;
  return { running: null, notBeforeMs: nowMs + SPACING * durationMs };
}

function join(
  waiting: CheckpointPolicy["waiting"],
  { reason, urgency }: { readonly reason: string; readonly urgency: Urgency },
): NonNullable<CheckpointPolicy["waiting"]> {
  if (!waiting) return { reason, urgency };
  return waiting.urgency === "soon" && urgency === "now" ? { reason, urgency } : waiting;
}
