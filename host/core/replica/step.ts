/** Computes every decision of a pool: takes an event, returns the new state and the effects. Pure. */
import { assert } from "../../../shared/errors.ts";
import type { Role } from "../../../shared/wire/message-fields.ts";
import type { ReplicaEvent, ReplicaState, ReplicaStep, ReplicaSettings } from "./state.ts";
import { stepPrimary } from "./primary.ts";
import { awaitsReenrol, deferToSuccessor, mayBeDeposed, recordReenrolled, defersToSuccessor } from "./rejoin.ts";
import { onDiverged, stepRestoring, stepStandby } from "./standby.ts";
import { beginTakeover, stepTakeover } from "./takeover.ts";
import { answerTickets, becomeStandby, noChange } from "./transitions.ts";

export function initialReplica(settings: ReplicaSettings): ReplicaState {
  return {
    settings,
    phase: { type: "offline" },
    applied: null,
    newestFence: null,
    voidFence: null,
    lastTerm: null,
    seenFence: null,
    failedSlot: null,
    unfit: null,
    alarm: null,
    offline: null,
    namedSuccessor: null,
    defersUntilMs: null,
    hasStarted: false,
    hasFenced: false,
    failedOpening: null,
    reenrolledFence: null,
    atHeadMs: null,
    completeUntilMs: null,
    quietListings: 0,
    lastCallId: 0,
  };
}

export function stepReplica(state: ReplicaState, event: ReplicaEvent, now: number): ReplicaStep {
  const step = applyOffline(dispatch(state, event, now));
  const [from, to] = [roleOf(state), roleOf(step.state)];
  assert(isAllowedTransition(from, to), `a host that is ${from} became ${to}`);
  return step;
}

/** Returns the role that this host reports for the pool. */
export function roleOf({ phase }: ReplicaState): Role {
  switch (phase.type) {
    case "primary":
      return phase.primary.stage === "opening" ? "taking-over" : "primary";
    case "standby":
    case "restoring":
    case "taking-over":
    case "fenced":
    case "offline":
      return phase.type;
  }
}

/** Returns whether the host may answer requests. It may only after its new epoch is confirmed. */
export const isServing = ({ phase }: ReplicaState): boolean =>
  phase.type === "primary" && phase.primary.stage === "serving";

/** Returns whether the host stepped down in a way that only a new process can repair. */
export const isUnrecoverable = ({ phase }: ReplicaState): boolean => phase.type === "fenced" && phase.unrecoverable;

/**
 * Takes a host offline as soon as it is at rest. It first finishes applying or restoring, hands its term over, and
 * learns the outcome of a fence that it has put. An unrecoverable host stays unrecoverable.
 */
function applyOffline(step: ReplicaStep): ReplicaStep {
  const { state } = step;
  return state.offline !== null && isAtRest(state)
    ? { ...step, state: { ...state, phase: { type: "offline" } } }
    : step;
}

function isAtRest({ phase }: ReplicaState): boolean {
  if (phase.type === "standby") return phase.activity.type !== "applying";
  return phase.type === "fenced" && !phase.unrecoverable;
}

function dispatch(state: ReplicaState, event: ReplicaEvent, now: number): ReplicaStep {
  if (event.type === "started") return onStarted(state, event, now);
  if (event.type === "decided") return onDecided(state, event.offline, now);
  if (event.type === "configured") return noChange({ ...state, settings: { ...state.settings, ...event.settings } });
  if (event.type === "enrol") return onEnrol(state, now);
  if (event.type === "fitness") return noChange({ ...state, unfit: event.unfit });
  const { phase } = state;
  switch (phase.type) {
    case "standby":
      if (event.type === "ordered") return onStandbyOrdered(state, event, now);
      return stepStandby(state, phase, event, now);
    case "taking-over":
      return stepTakeover(state, phase, event, now);
    case "primary":
      return stepPrimary(state, phase.primary, event, now);
    case "restoring":
      if (event.type === "ordered") return refuse(state, event.ticket, "it is restoring");
      return stepRestoring(state, phase, event, now);
    case "fenced":
      if (event.type === "ordered") return refuse(state, event.ticket, `it is fenced: ${phase.reason}`);
      // The primary steps down before this event arrives. Without the alarm it would be the first to be ordered again.
      if (event.type === "diverged") return onDiverged(state, event.slot, event.reason, now);
      return onFencedEvent(state, phase, event, now);
    case "offline":
      if (event.type === "ordered") return refuse(state, event.ticket, state.offline ?? "it is offline");
      return noChange(state);
  }
}

/** Records an operator's decision. Before `started` arrives it begins nothing. */
function onDecided(state: ReplicaState, offline: string | null, now: number): ReplicaStep {
  const decided = { ...state, offline };
  const isBack = state.hasStarted && state.phase.type === "offline" && state.offline !== null && offline === null;
  return noChange(isBack ? becomeStandby(recordReenrolled(decided), now) : decided);
}

function onStarted(state: ReplicaState, event: ReplicaEvent & { type: "started" }, now: number): ReplicaStep {
  const { applied, lastTerm, namedSuccessor } = event;
  const started: ReplicaState = { ...state, applied, lastTerm, namedSuccessor, newestFence: applied?.fence ?? null };
  return noChange(becomeStandby({ ...started, hasStarted: true }, now));
}

function onStandbyOrdered(state: ReplicaState, event: ReplicaEvent & { type: "ordered" }, now: number): ReplicaStep {
  if (mayBeDeposed(state)) return refuse(state, event.ticket, "it does not know yet whether it was deposed");
  if (defersToSuccessor(state, now))
    return refuse(state, event.ticket, `it has just handed over to ${state.namedSuccessor?.host}`);
  return beginTakeover(state, event.order, [event.ticket], now);
}

/** A current term needs no enrolment. */
function onEnrol(state: ReplicaState, now: number): ReplicaStep {
  const { phase } = state;
  if (phase.type === "primary" || phase.type === "taking-over") return noChange(state);
  const enrolled = recordReenrolled(state);
  return noChange(phase.type === "fenced" && !phase.unrecoverable ? becomeStandby(enrolled, now) : enrolled);
}

/** A fenced host follows again by itself, or waits until it is enrolled. An unrecoverable one needs a new process. */
function onFencedEvent(
  state: ReplicaState,
  phase: ReplicaState["phase"] & { readonly type: "fenced" },
  event: ReplicaEvent,
  now: number,
): ReplicaStep {
  if (event.type !== "tick" || phase.unrecoverable || awaitsReenrol(state)) return noChange(state);
  return noChange(becomeStandby(deferToSuccessor(state, now), now));
}

function refuse(state: ReplicaState, ticket: number, reason: string): ReplicaStep {
  const answer = { outcome: "refused", reason, fence: state.newestFence, timings: null } as const;
  return answerTickets([ticket], answer, noChange(state));
}

const NEXT: Readonly<Record<Role, readonly Role[]>> = {
  restoring: ["standby", "offline"],
  standby: ["taking-over", "restoring", "fenced", "offline"],
  "taking-over": ["primary", "standby", "restoring", "fenced", "offline"],
  primary: ["fenced", "offline"],
  fenced: ["standby", "offline"],
  offline: ["standby"],
};

/** The allowed changes of a host's role for one pool. Any other change is a broken invariant. */
export const isAllowedTransition = (from: Role, to: Role): boolean => from === to || NEXT[from].includes(to);
