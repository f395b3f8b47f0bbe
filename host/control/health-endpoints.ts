/**
 * Answers unsigned health checks of load balancers and supervisors from a host's report. Pure. The status is 200 or
 * 503; the body always says why.
 *
 * | path | 200 if |
 * | --- | --- |
 * | `/live` | the main thread ticks, and also the thread of the pool in the query |
 * | `/health` | live, and no pool has an alarm or a thread that hangs |
 * | `/ready` | live, and each pool ticks and is a serving primary, or a standby without an alarm |
 * | `/primary` | live, and each pool ticks and is a serving primary |
 * | `/standby?lag=` | live, and each pool ticks and is a standby with at most that lag (`500ms`, `5s`; default: any) |
 *
 * A host with one pool that hangs is live, because a restart would end its other pools. "Each pool" means the pool in
 * `?pool=`, or all pools in which the host takes part: not exported ones, nor those that an operator gave to another
 * host alone. An invalid query gets 503 with the reason, so that a wrong health check does not attract traffic.
 */
import { parseDuration } from "../../shared/config/settings/duration.ts";
import { unreachable } from "../../shared/errors.ts";
import { hangingPools, vaultWaitOf } from "../../shared/wire/eligibility.ts";
import type { HostReport, PoolReport } from "../../shared/wire/reports.ts";
import { isVaultAway } from "../../shared/wire/vault-outage.ts";

export const PROBES = ["live", "health", "ready", "primary", "standby"] as const;
export type ProbeName = (typeof PROBES)[number];

/** Query as parsed from the URL: a repeated name has a list as value. */
export interface ProbeQuery {
  readonly pool?: unknown;
  readonly lag?: unknown;
}

export interface ProbeAnswer {
  readonly status: 200 | 503;
  readonly body: ProbeBody;
}

interface ProbeBody extends Partial<PoolSummary> {
  /** Why the status is 503; `null` with 200. */
  readonly reason: string | null;
  readonly host: string;
  readonly version: string;
  readonly mainTickAgeMs: number;
  /** Why the host distrusts its clock; `null`: it trusts it. */
  readonly quarantined: string | null;
  /** Where another process uses this host's id; `null`: nowhere. */
  readonly duplicate: string | null;
  /** What is wrong with its certificates, or will be soon. */
  readonly certificates: NonNullable<HostReport["certificates"]>;
  /** Ids of the accepted keys; the first one signs. */
  readonly keys: readonly string[];
  /** The host's write probe of the vault. */
  readonly vault: Pick<HostReport["probe"], "ok" | "ageMs" | "reason">;
  /** Pools that the host has not opened yet. Absent: there is none. */
  readonly opening?: readonly string[];
  /** The requested pools. If there is exactly one, its fields are also in the body itself. */
  readonly pools: readonly PoolSummary[];
}

type PoolSummary = ReturnType<typeof summary>;

export interface Probing {
  readonly name: ProbeName;
  readonly query: ProbeQuery;
  readonly hangMs: number;
  /** Returns whether the host takes part in the pool, by the operators' decisions. */
  readonly takesPart: (pool: string) => boolean;
}

export function probe(report: HostReport, { name, query, hangMs, takesPart }: Probing): ProbeAnswer {
  const pools = report.pools.filter(({ pool }) => query.pool === undefined || pool === query.pool);
  const own = pools.filter(({ pool }) => query.pool !== undefined || takesPart(pool));
  const outside = own.length === 0 && pools.length > 0;
  const hangs = name === "live" && query.pool === undefined ? null : hanging(own, hangMs);
  const waits = query.pool === undefined ? vaultWaitOf(report) : null;
  const why = name === "live" ? null : whyNot(name, { own, outside }, query);
  const needsVault = (name === "ready" || name === "primary") && pools.some(({ role }) => role === "primary");
  const outage = needsVault ? vaultProblem(report) : null;
  const reason = stalled(report, hangMs) ?? hangs ?? (why === null ? outage : (waits ?? why));
  const { host, version, mainTickAgeMs, quarantined = null, duplicate = null, keys = [], certificates = [] } = report;
  const { ok, ageMs, reason: failure = null } = report.probe;
  const ofHost = {
    reason,
    host,
    version,
    mainTickAgeMs,
    quarantined,
    duplicate,
    certificates,
    keys,
    vault: { ok, ageMs, reason: failure },
    ...(report.opening && { opening: report.opening }),
  };
  const summaries = pools.map(summary);
  const single = summaries.length === 1 ? summaries[0] : {};
  const body = { ...ofHost, ...single, pools: summaries };
  return { status: reason === null ? 200 : 503, body };
}

/** A primary without its vault answers reads of its own state, and no writes. It would not learn that it was replaced. */
const vaultProblem = ({ probe }: HostReport): string | null =>
  isVaultAway(probe) ? `it cannot write to its vault: ${probe.reason ?? "the last write failed"}` : null;

const stalled = ({ mainTickAgeMs }: HostReport, hangMs: number): string | null =>
  mainTickAgeMs > hangMs ? `the main thread has not ticked for ${Math.round(mainTickAgeMs)} ms` : null;

/** Names all pools that hang, so that the reader sees whether it is one application or several. */
function hanging(pools: readonly PoolReport[], hangMs: number): string | null {
  const texts = hangingPools(pools, hangMs);
  return texts.length === 0 ? null : texts.map((text) => `pool ${text}`).join("; ");
}

interface OwnPools {
  readonly own: readonly PoolReport[];
  /** Whether the host has pools but takes part in none. */
  readonly outside: boolean;
}

function whyNot(name: Exclude<ProbeName, "live">, { own, outside }: OwnPools, query: ProbeQuery): string | null {
  if (outside) return name === "primary" || name === "standby" ? "it takes part in no pool" : null;
  if (own.length === 0)
    return query.pool === undefined ? "no pool is known yet" : `there is no pool ${JSON.stringify(query.pool)}`;
  const maxLagMs = readLag(query.lag);
  if (maxLagMs === null) return `lag: found ${JSON.stringify(query.lag)}, accepted is a duration such as 500ms`;
  for (const pool of own) {
    const reason = whyNotPool(name, pool, maxLagMs);
    if (reason !== null) return `pool ${pool.pool}: ${reason}`;
  }
  return null;
}

function whyNotPool(name: Exclude<ProbeName, "live">, pool: PoolReport, maxLagMs: number): string | null {
  switch (name) {
    case "health":
      return pool.alarm;
    case "primary":
      return whyNotPrimary(pool);
    case "standby":
      return whyNotStandby(pool, maxLagMs);
    case "ready":
      return pool.role === "standby" ? pool.alarm : whyNotPrimary(pool);
    default:
      return unreachable(name);
  }
}

function whyNotPrimary({ role, serving }: PoolReport): string | null {
  if (role !== "primary") return `it is ${role}`;
  return serving ? null : "it does not serve yet";
}

function whyNotStandby({ role, lagMs }: PoolReport, maxLagMs: number): string | null {
  if (role !== "standby") return `it is ${role}`;
  return lagMs <= maxLagMs ? null : `it is ${Math.round(lagMs)} ms behind`;
}

/** Returns milliseconds, or `null` if the text is no duration. */
function readLag(text: unknown): number | null {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  if (typeof text !== "string") return null;
  return /^\d{1,15}$/.test(text) ? Number(text) : parseDuration(text);
}

/** Returns the public fields of a pool's report. `tickAgeMs`: `null` if the main thread runs the pool. */
function summary({ pool, role, serving, fence, slot, lsn, lagMs, unfit, alarm, takingOver, ...thread }: PoolReport) {
  const { tickAgeMs = null, stranded = [], jobs, writesRefused, work, untried, program, workerProblem } = thread;
  const fields = {
    pool,
    role,
    serving,
    epoch: fence?.epoch ?? 0,
    slot,
    lsn,
    lagMs,
    unfit,
    alarm,
    takingOver,
    tickAgeMs,
  };
  return {
    ...fields,
    ...(stranded.length > 0 && { stranded }),
    ...(jobs !== undefined && { jobs }),
    ...(writesRefused !== undefined && { writesRefused }),
    ...(program !== undefined && { program }),
    ...(workerProblem !== undefined && { workerProblem }),
    ...(work !== undefined && { work }),
    ...(untried !== undefined && { untried }),
    ...(thread.schemaProblem !== undefined && { schemaProblem: thread.schemaProblem }),
    ...(thread.shortage !== undefined && { shortage: thread.shortage }),
    ...(thread.otherHistory !== undefined && { otherHistory: thread.otherHistory }),
    ...(thread.lostFiles !== undefined && { lostFiles: thread.lostFiles }),
  };
}
