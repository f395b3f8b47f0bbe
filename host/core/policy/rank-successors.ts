/**
 * Ranks the hosts that could follow a primary that steps down by itself. Pure.
 *
 * A successor must be eligible for a takeover and follow closely, because clients would wait while it catches up.
 * Among them the pool goes where it [belongs](../../../shared/wire/home-order.ts), and last to a host on which its program
 * failed again and again.
 */
import {
  isQuarantined,
  ineligibilityOf,
  mayRunUntried,
  unreachedProblemOf,
  vaultProblemOf,
  type EligibilityRules,
} from "../../../shared/wire/eligibility.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { HostEligibility } from "../../../shared/wire/operation-messages.ts";
import { entryOf } from "../../../shared/wire/pool-entry.ts";
import { compareHomes, placeIn, type Home, type HomeRules } from "../../../shared/wire/home-order.ts";
import { failureCount, hasFailed, missingProgram } from "../../../shared/wire/program-report.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";

/** Another host with its report, or with the reason why there is none. */
export type RankedHost =
  | { readonly host: NodeId; readonly report: HostReport }
  | { readonly host: NodeId; readonly report: null; readonly reason: string };

export interface SuccessorRules extends EligibilityRules, HomeRules {
  /** Maximum age of a host's write probe of the vault. */
  readonly storageFreshMs: number;
  /** Maximum lag: clients would wait while the host catches up. */
  readonly maxLagMs: number;
  /** The primary's last record. A host that has it need not catch up, however long ago it listed the journal. */
  readonly headSlot?: number | undefined;
  /** The primary's last record with schema entries. Before that one, a host with the former application still calls itself fit. */
  readonly entriesSlot?: number | undefined;
  /** The host that an operator has asked for. It counts also if the trial of its schema entries was cut short. */
  readonly named?: string | null | undefined;
  /** Returns why an operator took the host offline; `null` if it is online. */
  readonly offline: (host: NodeId) => string | null;
}

export interface Candidate extends HostEligibility {
  readonly host: NodeId;
  readonly report: HostReport | null;
}

export const BEFORE_ENTRIES = "it is catching up: it has not applied the newest schema entries yet";

/** Whether the pool's program failed again and again on the host, and has not worked there since. */
export const hasFailedOn = ({ report }: Pick<Candidate, "report">, pool: string): boolean =>
  report !== null && hasFailed(entryOf(report.pools, pool));

/** Whether a disk of the host is nearly full, so that it would hand the pool on. */
export const lacksRoom = ({ report }: Pick<Candidate, "report">, pool: string): boolean =>
  report !== null && entryOf(report.pools, pool)?.shortage !== undefined;

/** Returns all other hosts, eligible ones first, best first. */
export function rankSuccessors(replies: readonly RankedHost[], rules: SuccessorRules): readonly Candidate[] {
  return replies.map((other) => judge(other, rules)).toSorted((a, b) => compare(a, b, rules));
}

function judge(replies: RankedHost, rules: SuccessorRules): Candidate {
  const { host, report } = replies;
  if (report === null) return { host, report, unfit: `it does not answer: ${replies.reason}`, slot: null, lagMs: null };
  const entry = report.pools.find(({ pool }) => pool === rules.pool);
  const unfit =
    rules.offline(host) ??
    ineligibilityOf(report, rules) ??
    unreachedProblemOf(report) ??
    (host === rules.named && mayRunUntried(entry?.untried ?? "") ? null : entry?.untried) ??
    missingProgram(entry ?? null) ??
    vaultProblemOf(report, rules.storageFreshMs) ??
    (entry !== undefined && entry.slot === rules.headSlot ? null : lagReason(entry?.lagMs ?? 0, rules)) ??
    ((entry?.slot ?? 0) < (rules.entriesSlot ?? 0) ? BEFORE_ENTRIES : null);
  return { host, report, unfit, slot: entry?.slot ?? null, lagMs: entry?.lagMs ?? null };
}

const lagReason = (lagMs: number, { maxLagMs }: SuccessorRules): string | null =>
  lagMs <= maxLagMs ? null : "it is catching up: clients would have to wait";

function compare(a: Candidate, b: Candidate, rules: SuccessorRules): number {
  return (
    Number(a.unfit !== null) - Number(b.unfit !== null) ||
    failureCount(homeOf(a, rules.pool).entry) - failureCount(homeOf(b, rules.pool).entry) ||
    Number(lacksRoom(a, rules.pool)) - Number(lacksRoom(b, rules.pool)) ||
    clockPenalty(a) - clockPenalty(b) ||
    compareHomes(homeOf(a, rules.pool), homeOf(b, rules.pool), rules) ||
    placeIn(rules.preferred, a.host) - placeIn(rules.preferred, b.host) ||
    (b.slot ?? 0) - (a.slot ?? 0) ||
    (a.host < b.host ? -1 : 1)
  );
}

/** Returns the pools that the host serves, by its report. */
export const poolsServedBy = ({ pools }: HostReport): readonly PoolId[] =>
  pools.filter(({ serving }) => serving).map(({ pool }) => pool as PoolId);

const homeOf = ({ host, report }: Candidate, pool: string): Home => ({
  host,
  entry: report === null ? null : entryOf(report.pools, pool),
  load: report === null ? 0 : poolsServedBy(report).length,
});

const clockPenalty = ({ report }: Candidate): number => Number(report !== null && isQuarantined(report));
