/**
 * Decides whether a drill is safe now, and which host it takes the pools from. It is safe if the cluster is whole, and
 * the forecast of `simulate` has a successor for each pool that is ready long before a request would fail. Pure.
 */
import { fullMembers } from "../../../shared/vault/members/member-states.ts";
import type { HostConfig } from "../../../shared/config/settings/config.ts";
import type { Drill } from "../../../shared/formats/drills/drill.ts";
import { exclusionReason, maintenanceAt } from "../../../shared/formats/revisions/decisions.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { brokenProgram, failureText, openTransaction } from "../../../shared/wire/program-report.ts";
import { releaseOf } from "../../../shared/wire/release-name.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { isOnlyStarting } from "../../../shared/wire/vault-outage.ts";
import { poolEntryAt, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import { catchUpStatus } from "../node/catch-up.ts";
import type { PoolForecast } from "../takeover/forecast.ts";
import { forecastLoss, type KnownCluster } from "../takeover/forecast-loss.ts";

/** How long a host stands still. If the proxies fail to replace it, clients wait no longer than this. */
export const STILL_MS = 8000;

/** An obstacle that passes within this time leaves no drill out: the next one may be a month away. */
export const PATIENCE_MS = 10_000;
export const AGAIN_MS = 500;

export interface WantedDrill {
  readonly kind: Drill["kind"];
  /** `null`: the host with the most pools, of those for which it is safe. */
  readonly host: NodeId | null;
}

export interface SafeDrill {
  readonly kind: Drill["kind"];
  readonly host: HostConfig;
  /** The state in which it was found safe. */
  readonly snapshot: ClusterSnapshot;
  readonly pools: readonly { readonly pool: PoolId; readonly successor: NodeId | null }[];
  /** The longest pause that the forecast expects. */
  readonly pauseMs: number;
}

export type DrillChoice = SafeDrill | { readonly obstacle: string };

export function chooseDrill(cluster: KnownCluster, { kind, host }: WantedDrill): DrillChoice {
  const obstacle = clusterObstacle(cluster);
  if (obstacle !== null) return { obstacle };
  const choices = cluster.config.hosts
    .filter(({ id }) => host === null || id === host)
    .map((one) => ({ one, pools: forecastLoss(cluster, new Set([one.id])).pools.filter(({ failsOver }) => failsOver) }))
    .filter(({ pools }) => pools.length > 0)
    .toSorted((a, b) => b.pools.length - a.pools.length)
    .map(({ one, pools }): DrillChoice => {
      const found = pools.map((pool) => poolObstacle(pool, kind, cluster)).find((reason) => reason !== null);
      if (found !== undefined) return { obstacle: found };
      return {
        kind,
        host: one,
        snapshot: cluster.snapshot,
        pools,
        pauseMs: Math.max(...pools.map((pool) => pauseOf(pool, kind)?.totalMs ?? 0)),
      };
    });
  const safe = choices.find((choice) => "host" in choice);
  return safe ?? choices[0] ?? { obstacle: host === null ? "no pool is served" : `${host} serves no pool` };
}

/** A cluster that has lost something already needs its reserves. */
function clusterObstacle(cluster: KnownCluster): string | null {
  const { config, snapshot, livingProxies, refusals, members, wallMs } = cluster;
  const maintenance = maintenanceAt(snapshot.decisions, wallMs);
  if (maintenance !== null) return `there is a maintenance (${maintenance.reason})`;
  const takesPart = ({ id }: { readonly id: string }): boolean => exclusionReason(snapshot.decisions, id) === null;
  const hosts = snapshot.hosts.filter(({ host }) => takesPart(host));
  const releases = new Set(hosts.flatMap(({ report }) => (report === null ? [] : [releaseOf(report)])));
  const [first = null] = [
    ...hosts.flatMap(({ host: { id }, report, reason }) => {
      if (report === null) return [`${id} does not answer (${reason})`];
      if (isOnlyStarting(report.probe)) return [`${id} is starting`];
      if (!report.probe.ok) return [`${id} cannot write to the vault`];
      const lacks = catchUpStatus(config, id, snapshot);
      return lacks === null ? [] : [`${id} is not ready in ${lacks}`];
    }),
    ...config.proxies
      .filter(takesPart)
      .flatMap(({ id }) => (livingProxies.has(id) ? [] : [`${id} does not answer (${refusals.get(id)})`])),
    ...members.flatMap(({ id, state }) => (state === "votes" ? [] : [`the vault's member on ${id} does not vote`])),
    ...fullMembers(members).map((id) => `the disk of the vault's member on ${id} is nearly full`),
    ...(releases.size > 1 ? [`an upgrade is under way: hosts run ${[...releases].join(" and ")}`] : []),
    ...forecastLoss(cluster, new Set()).pools.flatMap(({ pool, failsOver }) =>
      failsOver ? [`no host serves pool ${pool}`] : [],
    ),
  ];
  return first;
}

function poolObstacle(forecast: PoolForecast, kind: Drill["kind"], { config, snapshot }: KnownCluster): string | null {
  const { pool, primary, successor, heirs, remarks, writesRefused } = forecast;
  if (writesRefused !== null) return writesRefused;
  const pause = pauseOf(forecast, kind);
  if (successor === null || pause === undefined) {
    const reasons = heirs.flatMap(({ host, fit, because }) => (fit || host === primary ? [] : [`${host}: ${because}`]));
    return `no host would take pool ${pool} over: ${[...remarks, ...reasons].join("; ") || "there is no other one"}`;
  }
  const [now, next] = [poolEntryAt(snapshot, primary, pool), poolEntryAt(snapshot, successor, pool)];
  const broken = now && (brokenProgram(now) ?? openTransaction(now));
  if (broken !== null) return `pool ${pool} has a problem on ${primary}: ${broken}`;
  const doubt = failureText(next, "there") ?? next?.untried ?? next?.shortage;
  if (doubt !== undefined) return `${successor} would take pool ${pool} over, but ${doubt}`;
  const waitMs = config.pools.find(({ id }) => id === pool)?.park.waitMs ?? 0;
  if (2 * pause.totalMs > waitMs)
    return `requests for pool ${pool} would wait for ${spanText(pause.totalMs)}, more than half of park.wait (${spanText(waitMs)})`;
  const detectionMs = pause.parts[0]?.ms ?? 0;
  if (kind === "unplanned" && 2 * detectionMs > STILL_MS)
    return `proxies need ${spanText(detectionMs)} to notice a silent host (health), and one stands still for ${spanText(STILL_MS)} only`;
  return null;
}

/** A handover takes no longer than the takeover after a process has ended. */
const pauseOf = ({ pauses }: PoolForecast, kind: Drill["kind"]): PoolForecast["pauses"][number] | undefined =>
  pauses.find(({ when }) => when === (kind === "planned" ? "process" : "machine"));
