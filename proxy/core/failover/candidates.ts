/**
 * Ranks the hosts that can take a pool over, best first. Pure.
 *
 * A candidate answers its heartbeats, is allowed and able to take over, reads the same vault, and has just written to
 * it. A host that has just recovered must wait, so that an unstable host does not get the pool each time. Among
 * caught-up hosts the pool goes where it [belongs](../../../shared/wire/home-order.ts), then to the one that has applied
 * most, because it is fastest. A host that distrusts its own clock comes late but stays a candidate, because no safety rule
 * reads a clock. Last come hosts whose disk is nearly full, and those on which the pool's program failed again and again.
 */
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { isQuarantined as saysQuarantined, ineligibilityOf, vaultProblemOf } from "../../../shared/wire/eligibility.ts";
import {
  compareHomes,
  hasLongEntries,
  placeIn,
  worstEntriesMs,
  type Home,
  type HomeRules,
} from "../../../shared/wire/home-order.ts";
import { isOnlyStarting } from "../../../shared/wire/vault-outage.ts";
import { failureCount, hasFailed, missingProgram } from "../../../shared/wire/program-report.ts";
import type { HostHealth } from "../health/host-health.ts";
import { poolReportOf } from "./pool-view.ts";
import type { FailoverSettings } from "../health/timing.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";

export interface CandidateRules extends HomeRules {
  readonly pool: PoolId;
  /** Hosts that the configuration allows to take over. */
  readonly candidates: readonly NodeId[];
  /** `null`: the vault has no id yet, so any id is right. */
  readonly vaultId: string | null;
  /** Nodes that an operator took offline. */
  readonly offline: readonly NodeId[];
  /** Hosts whose last order failed. */
  readonly excluded: readonly NodeId[];
  /** The successor that a release names. It takes over by itself, so it need not wait after a restart. */
  readonly named?: NodeId | null;
  /** Returns the number of other pools that a host has to serve. */
  readonly load: (host: NodeId) => number;
}

export interface Candidates {
  /** Best first. */
  readonly ranked: readonly HostHealth[];
  /** Number of hosts that only lack write access to the vault; 0 if another one has it. */
  readonly withoutVault: number;
  /** When the next recovered host has been healthy for long enough. */
  readonly stableMs: number;
}

export function candidates(
  hosts: readonly HostHealth[],
  rules: CandidateRules,
  nowMs: number,
  settings: FailoverSettings,
): Candidates {
  const eligible = hosts.filter(
    (health) => !rules.excluded.includes(health.host) && isEligible(health, rules, settings),
  );
  const writing = eligible.filter((health) => hasVault(health, settings));
  const stableAt = ({ host, backMs }: HostHealth): number =>
    host === rules.named ? nowMs : backMs + settings.stableMs;
  const ranked = writing.filter((health) => stableAt(health) <= nowMs).sort((a, b) => compare(a, b, rules, settings));
  const unstable = writing.map(stableAt).filter((atMs) => atMs > nowMs);
  // A host that has just started has not tried the vault yet.
  const away =
    writing.length > 0 ? [] : eligible.filter(({ report }) => report !== null && !isOnlyStarting(report.body.probe));
  return { ranked, withoutVault: away.length, stableMs: Math.min(...unstable) };
}

/**
 * Returns hosts with long or untried schema entries that leave their turn to others. While the vault refuses every fence, the first host
 * to try after the repair gets the pool, and an entry cannot be undone. Such a host tries again when it stops reporting its refusal.
 * @param failed hosts whose last order failed, and which get another one soon
 */
export function keptBack(hosts: readonly HostHealth[], failed: readonly NodeId[], pool: PoolId): readonly NodeId[] {
  const refused = hosts.filter((health) => entryOf(health, pool)?.fenceRefused !== undefined);
  const long = refused.filter((health) => hasLongEntries({ entriesMs: worstEntriesMs(entryOf(health, pool)) }));
  const hasOther = refused.some((health) => !long.includes(health) && failed.includes(health.host));
  return hasOther ? long.map(({ host }) => host) : [];
}

/** Returns whether the host's last write probe of the vault is recent and successful. */
export const hasVault = ({ report }: HostHealth, settings: FailoverSettings): boolean =>
  report !== null && vaultProblemOf(report.body, settings.storageFreshMs) === null;

/** Returns whether the host distrusted its own clock in its last report. */
export const isHostQuarantined = ({ report }: HostHealth): boolean => report !== null && saysQuarantined(report.body);

/** Returns whether the pool's program failed again and again on the host, and has not worked there since. */
export const hasProgramFailed = (health: HostHealth, pool: PoolId): boolean => hasFailed(entryOf(health, pool));

export const lacksProgram = (health: HostHealth, pool: PoolId): boolean =>
  missingProgram(entryOf(health, pool)) !== null;

function isEligible(
  health: HostHealth,
  { pool, vaultId, candidates, offline }: CandidateRules,
  { hangMs }: FailoverSettings,
): boolean {
  const { report, verdict, host } = health;
  if (report === null || (verdict.type !== "up" && verdict.type !== "suspect")) return false;
  if (verdict.type === "suspect" && verdict.reason !== "timeout") return false;
  if (health.rejectedMs !== null) return false;
  const isAllowed = candidates.includes(host) && !offline.includes(host);
  return isAllowed && ineligibilityOf(report.body, { pool, vaultId, hangMs }) === null;
}

function compare(a: HostHealth, b: HostHealth, rules: CandidateRules, { maxLagMs }: FailoverSettings): number {
  return (
    failureCount(entryOf(a, rules.pool)) - failureCount(entryOf(b, rules.pool)) ||
    shortage(a, rules.pool) - shortage(b, rules.pool) ||
    Number(isHostQuarantined(a)) - Number(isHostQuarantined(b)) ||
    suspicion(a) - suspicion(b) ||
    crashes(a, rules.pool) - crashes(b, rules.pool) ||
    untried(a, rules.pool) - untried(b, rules.pool) ||
    lagRank(a, rules.pool, maxLagMs) - lagRank(b, rules.pool, maxLagMs) ||
    compareHomes(homeOf(a, rules), homeOf(b, rules), rules) ||
    appliedSlot(b, rules.pool) - appliedSlot(a, rules.pool) ||
    placeIn(rules.preferred, a.host) - placeIn(rules.preferred, b.host) ||
    (a.host < b.host ? -1 : 1)
  );
}

const entryOf = ({ report }: HostHealth, pool: PoolId): PoolReport | null =>
  report === null ? null : poolReportOf(report.body, pool);

const homeOf = (health: HostHealth, { pool, load }: CandidateRules): Home => ({
  host: health.host,
  entry: entryOf(health, pool),
  load: load(health.host),
});

/** A host whose disk is nearly full would hand the pool on. */
const shortage = (health: HostHealth, pool: PoolId): number => (entryOf(health, pool)?.shortage === undefined ? 0 : 1);

const suspicion = ({ verdict }: HostHealth): number => (verdict.type === "up" ? 0 : 1);

/** Returns the number of crashes of a standby that waits for an order after a crash loop. Others come before it. */
function crashes(health: HostHealth, pool: PoolId): number {
  const entry = entryOf(health, pool);
  return entry?.role === "standby" && entry.takingOver ? 1 : 0;
}

/** A host whose new schema entries may fail comes after those that can certainly serve. */
const untried = (health: HostHealth, pool: PoolId): number => (entryOf(health, pool)?.untried === undefined ? 0 : 1);

const lagRank = (health: HostHealth, pool: PoolId, maxLagMs: number): number =>
  (entryOf(health, pool)?.lagMs ?? 0) > maxLagMs ? 1 : 0;

const appliedSlot = (health: HostHealth, pool: PoolId): number => entryOf(health, pool)?.slot ?? 0;
