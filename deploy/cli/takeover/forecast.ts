/**
 * Predicts what would happen if some nodes died now, with the rules of the proxies: which host would take each pool
 * over, and whether enough nodes would be left to agree. Pure.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import {
  isQuarantined,
  ineligibilityOf,
  maxLagMsOf,
  unreachedProblemOf,
  vaultProblemOf,
} from "../../../shared/wire/eligibility.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import {
  excludedHosts,
  exclusionReason,
  maintenanceAt,
  poolDecisions,
  poolExclusionReason,
  exportReason,
} from "../../../shared/formats/revisions/decisions.ts";
import { soleHostOf, soleHostText } from "../../../shared/formats/revisions/pool-decisions.ts";
import {
  failureText,
  missingProgram,
  openTransaction,
  programRank,
  type ProgramReport,
} from "../../../shared/wire/program-report.ts";
import type { HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { countVotes, type Voter } from "../../../proxy/core/failover/quorum.ts";
import { candidates } from "../../../proxy/core/failover/candidates.ts";
import { newHostHealth, type HostHealth } from "../../../proxy/core/health/host-health.ts";
import type { StandbyVote } from "../../../proxy/core/failover/pool-view.ts";
import { failoverSettings } from "../../../proxy/core/health/timing.ts";
import {
  poolEntryIn,
  findServing,
  poolEntryAt,
  type ClusterSnapshot,
  type HostReply,
} from "../cluster/cluster-client.ts";
import { refusedWrites, stillRefusedText } from "./hand-over-pool.ts";
import { forecastProgram, type ProgramForecast } from "./program-forecast.ts";
import type { MembersForecast } from "./members-forecast.ts";
import { forecastPauses, type Pause, type PausePhase, type TakeoverTime } from "./pause-forecast.ts";
import { hasLongEntries, homeRulesOf, placeIn, worstEntriesMs } from "../../../shared/wire/home-order.ts";

export interface FailureScenario {
  readonly config: Config;
  readonly snapshot: ClusterSnapshot;
  /** Ids of the proxies that are alive now. */
  readonly livingProxies: ReadonlySet<string>;
  readonly killed: ReadonlySet<string>;
  /** After these failures the vault accepts nothing, so that waiting has no end. */
  readonly stops: MembersForecast["stops"];
  readonly wallMs: number;
  /** Returns the duration of a takeover, by pool. */
  readonly takeover: (pool: PoolId, successor: NodeId) => TakeoverTime;
}

export interface SuccessorForecast {
  readonly host: NodeId;
  readonly fit: boolean;
  /** Why it has this rank, or why it cannot take over. */
  readonly because: string;
}

export interface Agreement {
  readonly reached: boolean;
  /** Proxies that would be left, and how many of them must agree. */
  readonly living: number;
  readonly needed: number;
  /** Whether a standby would vote in place of silent proxies. */
  readonly byStandby: boolean;
  readonly text: string;
}

export interface PoolForecast {
  readonly pool: PoolId;
  readonly primary: NodeId | null;
  /** Whether the pool's primary is among the dead; otherwise there is no takeover. */
  readonly failsOver: boolean;
  readonly successor: NodeId | null;
  readonly heirs: readonly SuccessorForecast[];
  readonly agreement: Agreement;
  readonly pauses: readonly Pause[];
  /** Whether the successor must first catch up with the journal, which `pauses` do not include. */
  readonly catchesUp: boolean;
  readonly remarks: readonly string[];
  /** Why clients cannot write now, so that `pauses` are about reads; `null`: they can. */
  readonly writesRefused: string | null;
}

export function forecast(scenario: FailureScenario): readonly PoolForecast[] {
  const { config, snapshot, killed } = scenario;
  const carriers = new Map(config.pools.map(({ id }) => [id, findServing(snapshot, id)?.host.id ?? null]));
  for (const [pool, host] of carriers) if (host !== null && killed.has(host)) carriers.set(pool, null);
  return config.pools.map(({ id }) => {
    const found = forecastPool(id, { ...scenario, carriers });
    if (found.successor !== null) carriers.set(id, found.successor);
    return found;
  });
}

/** Adds the present owner of each pool: the pools of dead hosts go one after the other to the host with the fewest. */
type Course = FailureScenario & { readonly carriers: ReadonlyMap<PoolId, NodeId | null> };

function forecastPool(pool: PoolId, scenario: Course): PoolForecast {
  const { snapshot, killed, config } = scenario;
  const resting = exportReason(snapshot.decisions, pool);
  const primary = resting === null ? (findServing(snapshot, pool)?.host.id ?? null) : null;
  const failsOver = resting === null && (primary === null || killed.has(primary));
  const heirs = rank(pool, scenario);
  const agreement = agree(
    heirs.some(({ fit }) => fit),
    scenario,
  );
  const rests = maintenanceAt(snapshot.decisions, scenario.wallMs) !== null;
  const able = agreement.reached && !rests ? (heirs.find(({ fit }) => fit)?.host ?? null) : null;
  const successor = failsOver ? able : null;
  const program = successor === null ? NO_PROGRAM : programForecast(pool, successor, scenario);
  const pauses =
    successor === null
      ? []
      : forecastPauses(config, agreement.byStandby, {
          takeover: scenario.takeover(pool, successor),
          start: program.start,
          entries: entriesPhase(pool, successor, snapshot),
          dampedMs: worstEntriesMs(poolEntryAt(snapshot, successor, pool)),
        }).filter(({ when }) => !scenario.stops.includes(when));
  const lone = soleHostOf(poolDecisions(snapshot.decisions), pool);
  const refused = refusedWrites(snapshot, pool);
  const backlog = successor === null ? null : backlogText(pool, successor, scenario);
  const open = primary !== null && failsOver ? openTransaction(poolEntryAt(snapshot, primary, pool)) : null;
  const remarks = [
    ...(open === null ? [] : [open]),
    ...(refused === null ? [] : [stillRefusedText(refused)]),
    ...(rests && failsOver ? ["there is a maintenance: proxies order no takeover until it ends"] : []),
    ...(resting === null ? [] : [`it should not be served: ${resting}`]),
    ...(lone === null ? [] : [`it does not fail over: ${soleHostText(lone)}`]),
    ...program.remarks,
    ...(backlog === null ? [] : [backlog]),
  ];
  const waits = { pauses, catchesUp: backlog !== null };
  return { pool, primary, failsOver, successor, heirs, agreement, ...waits, remarks, writesRefused: refused };
}

/** No report says how fast a host reads the journal, so this names records and no time. `null`: it has caught up. */
function backlogText(pool: PoolId, successor: NodeId, { config, snapshot }: FailureScenario): string | null {
  const entry = poolEntryAt(snapshot, successor, pool);
  if (entry === null || entry.lagMs <= maxLagMsOf(config)) return null;
  const head = Math.max(...snapshot.hosts.map(({ host }) => poolEntryAt(snapshot, host.id, pool)?.slot ?? 0));
  const lacks = head - entry.slot;
  // Only a primary knows where the journal ends.
  if (lacks === 0 && findServing(snapshot, pool) !== null) return null;
  const what = lacks === 0 ? "the rest of the journal" : `${lacks} ${lacks === 1 ? "record" : "records"}`;
  return `${successor} has not caught up: it must first apply ${what}, and requests fail if that takes longer than park.wait`;
}

function entriesPhase(pool: PoolId, successor: NodeId, { hosts }: ClusterSnapshot): PausePhase | null {
  const ms = poolEntryAt({ hosts }, successor, pool)?.entriesMs;
  return ms ? { what: "schema entries", ms, from: `their trial on ${successor}` } : null;
}

const NO_PROGRAM: ProgramForecast = { start: null, remarks: [] };

/** Returns how long clients would wait for the program of the pool after a takeover by this host. */
export function programForecast(
  id: PoolId,
  successor: NodeId,
  { config, snapshot }: Pick<FailureScenario, "config" | "snapshot">,
): ProgramForecast {
  const pool = config.pools.find((one) => one.id === id);
  const programOf = (reply: HostReply | null | undefined): ProgramReport | null =>
    reply?.report ? (poolEntryIn(reply.report, id)?.program ?? null) : null;
  const next = snapshot.hosts.find(({ host }) => host.id === successor);
  const reports = { primary: programOf(findServing(snapshot, id)), successor: programOf(next) };
  return pool === undefined ? NO_PROGRAM : forecastProgram(pool, successor, reports);
}

// --- Candidates

function rank(pool: PoolId, scenario: Course): readonly SuccessorForecast[] {
  const { snapshot, killed } = scenario;
  const left = snapshot.hosts.filter(({ host }) => !killed.has(host.id));
  const serving = findServing(snapshot, pool)?.host.id;
  const able = order(
    pool,
    left.filter(({ host }) => host.id !== serving),
    scenario,
  );
  const fit = able.map((health, at): SuccessorForecast => {
    const missing = missingProgram(entryOf(health, pool));
    return { host: health.host, fit: missing === null, because: missing ?? placeText(pool, able, at, scenario) };
  });
  const unfit = left
    .filter(({ host }) => !able.some((health) => health.host === host.id))
    .map((one): SuccessorForecast => ({ host: one.host.id, fit: false, because: unfitText(pool, one, scenario) }));
  const dead = snapshot.hosts.filter(({ host }) => killed.has(host.id));
  return [
    ...fit,
    ...unfit,
    ...dead.map(({ host }): SuccessorForecast => ({ host: host.id, fit: false, because: "killed" })),
  ];
}

/** Ranks them like a proxy that has seen all of them healthy for long. */
function order(
  pool: PoolId,
  left: readonly HostReply[],
  { config, snapshot, carriers }: Course,
): readonly HostHealth[] {
  const healths = left.flatMap(({ host, report }) =>
    report === null || unreachedProblemOf(report) !== null ? [] : [healthOf(host.id, report)],
  );
  const rules = {
    pool,
    ...homeRulesOf(config, pool),
    candidates: config.hosts.filter(({ candidate }) => candidate).map(({ id }) => id),
    vaultId: config.vault.id,
    offline: excludedHosts(
      snapshot.decisions,
      pool,
      healths.map(({ host }) => host),
    ),
    excluded: [],
    load: (host: NodeId) => loadOf(host, pool, carriers),
  };
  return candidates(healths, rules, 0, failoverSettings(config)).ranked;
}

const loadOf = (host: NodeId, but: PoolId, carriers: Course["carriers"]): number =>
  [...carriers].filter(([pool, carrier]) => carrier === host && pool !== but).length;

const healthOf = (host: NodeId, body: HostReport): HostHealth => ({
  ...newHostHealth(host, 0),
  verdict: { type: "up" },
  report: { body, sentMs: 0, roundTripMs: 0 },
  backMs: Number.NEGATIVE_INFINITY,
});

function placeText(pool: PoolId, able: readonly HostHealth[], at: number, { config, carriers }: Course): string {
  const [own, before] = [able[at], able[at - 1]];
  const slot = slotOf(own, pool);
  const entry = entryOf(own, pool);
  const doubt = failureText(entry, "there") ?? entry?.shortage ?? entry?.untried ?? null;
  if (doubt !== null) return before === undefined ? `the first, although ${doubt}` : doubt;
  if (before === undefined) return `the first: it has applied slot ${slot}`;
  if (own?.report && isQuarantined(own.report.body)) return "it distrusts its own clock";
  const { maxLagMs } = failoverSettings(config);
  const lags = [own, before].map((health) => (entryOf(health, pool)?.lagMs ?? 0) > maxLagMs);
  if (lags[0] === true && lags[1] === false)
    return `it is behind: it has applied slot ${slot}, ${before.host} ${slotOf(before, pool)}`;
  if (hasLongEntries(entry) && !hasLongEntries(entryOf(before, pool)))
    return `it would first run long schema entries, unlike ${before.host}`;
  if (programRank(entryOf(own, pool)) > programRank(entryOf(before, pool)))
    return `its program would have to start, unlike that of ${before.host}`;
  const { preferred, writtenPreferred } = homeRulesOf(config, pool);
  if (own !== undefined && placeIn(writtenPreferred, own.host) > placeIn(writtenPreferred, before.host))
    return `later than ${before.host} in preferred`;
  const loads = [own, before].map((health) => (health ? loadOf(health.host, pool, carriers) : 0));
  if (loads[0] !== loads[1])
    return `it serves ${loads[0]} other ${loads[0] === 1 ? "pool" : "pools"}, ${before.host} ${loads[1]}`;
  if (slot < slotOf(before, pool)) return `it has applied slot ${slot}, ${before.host} ${slotOf(before, pool)}`;
  const isListed = own !== undefined && preferred.includes(own.host);
  return isListed ? `equal, but later than ${before.host} in preferred` : `equal, but after ${before.host} by name`;
}

const entryOf = (health: HostHealth | undefined, pool: PoolId): PoolReport | null =>
  health?.report ? poolEntryIn(health.report.body, pool) : null;

const slotOf = (health: HostHealth | undefined, pool: PoolId): number => entryOf(health, pool)?.slot ?? 0;

function unfitText(pool: PoolId, { host, report, reason }: HostReply, { config, snapshot }: FailureScenario): string {
  const excluded = poolExclusionReason(snapshot.decisions, host.id, pool);
  if (excluded !== null) return excluded;
  if (report === null) return `it does not answer: ${reason}`;
  if (poolEntryIn(report, pool)?.serving === true) return "it serves";
  const { storageFreshMs, hangMs } = failoverSettings(config);
  const rules = { pool, vaultId: config.vault.id, hangMs };
  return (
    ineligibilityOf(report, rules) ??
    unreachedProblemOf(report) ??
    vaultProblemOf(report, storageFreshMs) ??
    "candidate: false in the configuration"
  );
}

// --- Agreement

function agree(standbyLeft: boolean, { config, snapshot, killed, livingProxies }: FailureScenario): Agreement {
  const lives = (id: string): boolean => livingProxies.has(id) && !killed.has(id);
  // As in a proxy: offline and removed proxies have no vote.
  const voting = config.proxies.filter(({ id }) => exclusionReason(snapshot.decisions, id) === null);
  const voters = voting.map(({ id }) => voterOf(id, lives(id)));
  const self = voters.find(({ isSilent }) => !isSilent)?.proxy;
  const needed = Math.floor(voters.length / 2) + 1;
  const living = voters.filter(({ isSilent }) => !isSilent).length;
  if (self === undefined)
    return { reached: false, living, needed, byStandby: false, text: "no proxy is left to order a takeover" };
  const alone = countVotes({ self, voters, standbyVotes: [], fence: null });
  const { agreed } = countVotes({ self, voters, standbyVotes: standbyLeft ? [DOWN] : [], fence: null });
  return {
    reached: agreed,
    living,
    needed,
    byStandby: agreed && !alone.agreed,
    text: quorumText({ living, needed, agreed, alone: alone.agreed }),
  };
}

const DOWN: StandbyVote = {
  host: "standby" as NodeId,
  fence: null,
  verdict: "down",
  reason: "",
  receivedMs: 0,
  seenAtMs: 0,
};

const voterOf = (proxy: NodeId, lives: boolean): Voter => ({
  proxy,
  isSilent: !lives,
  isQuarantined: false,
  observation: { fence: null, opinion: "lost", cause: "killed", seenAtMs: null },
});

function quorumText(of: {
  readonly living: number;
  readonly needed: number;
  readonly agreed: boolean;
  readonly alone: boolean;
}) {
  const { living, needed, agreed, alone } = of;
  const left = living === 1 ? "1 proxy is left" : `${living} proxies are left`;
  if (alone) return `${left}, ${needed} must agree`;
  if (agreed) return `${left}, ${needed} must agree: a standby votes for the silent ones`;
  return `${left}, ${needed} must agree, and no standby could vote for the silent ones`;
}
