/**
 * Builds the report on a pool for a host's heartbeats. It contains nothing of a new epoch before step 3 of the
 * takeover.
 */
import type { HotspareError } from "../../shared/errors.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import { openingProblemOf } from "../core/replica/failed-opening.ts";
import { isServing, roleOf } from "../core/replica/step.ts";
import type { ReplicaState } from "../core/replica/state.ts";
import { applyProblemOf } from "../core/replica/transitions.ts";
import type { CopyFault } from "./copy-watch.ts";
import type { Work } from "./schema/schema-work.ts";

/** `lagMs` of a host that was never at the head. */
const NEVER_MS = Number.MAX_SAFE_INTEGER;
/** A longer text would make the report invalid. */
const MAX_TEXT = 1000;
const RETRYING = ". The host tries the entries again now";
/** Attempts to publish one record, some seconds in all, after which the vault counts as refusing it. */
const MANY_ATTEMPTS = 10;
/** For so long a host reports that the vault has refused its fence. Proxies repeat their orders more often. */
const REFUSED_MS = 30_000;

/** @param fault why the host cannot use its local copy. A primary reports it, too: it goes on without one for a while. */
export function reportOf(state: ReplicaState, now: number, fault: CopyFault | null = null): PoolReport {
  const { settings, applied, newestFence, completeUntilMs, alarm, phase } = state;
  const serving = isServing(state);
  const role = roleOf(state);
  return {
    pool: settings.pool,
    role,
    serving,
    fence: newestFence,
    slot: applied?.slot ?? 0,
    lsn: applied?.lsn ?? 0,
    // Only log times in records count: the next primary begins there, and a key must not be younger than the time that
    // its request carries.
    logTimeMs: applied?.logTimeMs ?? 0,
    lagMs: serving ? 0 : completeUntilMs === null ? NEVER_MS : Math.max(0, now - completeUntilMs),
    unfit: unfitOf(state, now),
    alarm: alarm ? `${alarm.code}: slot ${alarm.slot}: ${alarm.reason}` : fault && refusalText(fault.error),
    ...successorIn(state),
    ...(serving && state.lastTerm?.reason === "switchover" && { isHandedOver: true }),
    ...stuckRecordIn(state),
    ...refusedFenceIn(state, now),
    ...(state.unfit !== null && fault === null && { schemaProblem: state.unfit }),
    ...(applied && { format: applied.writeVersion }),
    takingOver: role === "taking-over" || (phase.type === "standby" && phase.waitsForOrderUntilMs !== null),
  };
}

/** Other files of the vault may be writable, so that the write probe succeeds. */
function stuckRecordIn({ phase }: ReplicaState): Pick<PoolReport, "writesRefused"> {
  const publication = phase.type === "primary" ? phase.primary.publication : null;
  if (publication === null || publication.attempts < MANY_ATTEMPTS) return {};
  const { slot } = publication.sealed.record.header;
  return { writesRefused: `HS_VAULT_IO: the vault has not accepted record ${slot} in ${MANY_ATTEMPTS} attempts` };
}

/** The write probe may succeed in this case, too. */
function refusedFenceIn({ refusedFence, newestFence }: ReplicaState, now: number): Pick<PoolReport, "fenceRefused"> {
  if (refusedFence?.after !== (newestFence?.id ?? null) || now - refusedFence.atMs > REFUSED_MS) return {};
  return { fenceRefused: refusedFence.reason.slice(0, MAX_TEXT) };
}

/** Says why writes are refused. The whole message would also say what became of a write. */
export const refusalText = ({ code, details, message }: HotspareError, scope = ""): string =>
  `${code}: ${scope}${details["reason"] ?? message}`.slice(0, MAX_TEXT);

/** Without this an operator who has corrected the rows would think that it was not enough. */
export const retryingText = (problem: string): string => `${problem.slice(0, MAX_TEXT - RETRYING.length)}${RETRYING}`;

/** Returns what the host does that may take long. Proxies do not replace a host that says it, so it must go on. */
export const workOf = (work: Work | null, now: number): Pick<PoolReport, "work"> =>
  work?.goesOn ? { work: { what: work.what, forMs: Math.floor((now - work.sinceMs) / 1000) * 1000 } } : {};

/** Names the successor even while the release is being published, so that no other host is chosen. */
function successorIn({ phase, namedSuccessor, newestFence }: ReplicaState): Pick<PoolReport, "successor"> {
  if (phase.type === "primary" && phase.primary.successor !== null) return { successor: phase.primary.successor };
  return namedSuccessor !== null && namedSuccessor.fence === newestFence?.id ? { successor: namedSuccessor.host } : {};
}

function unfitOf(state: ReplicaState, now: number): string | null {
  const { unfit, phase, offline, alarm } = state;
  if (offline !== null) return offline;
  if (unfit !== null) return unfit;
  if (phase.type === "fenced") return phase.unrecoverable ? `stepped down: ${phase.reason}` : `fenced: ${phase.reason}`;
  if (phase.type === "restoring") return "restoring";
  if (phase.type === "offline") return "offline";
  return openingProblemOf(state, now) ?? (alarm === null ? applyProblemOf(state) : null);
}
