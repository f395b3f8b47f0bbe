/** Reads what a forecast needs of a cluster, and predicts from it what the loss of some nodes would do. */
import type { Config } from "../../../shared/config/settings/config.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { MemberState } from "../../../shared/vault/members/member-states.ts";
import type { ClusterClient, ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { askMembers } from "../vault-reader/ask-members.ts";
import { forecast, type PoolForecast } from "./forecast.ts";
import { forecastMembers, type MembersForecast } from "./members-forecast.ts";
import { estimateTakeover, takeoverTimes, type TakeoverTimes } from "./takeover-times.ts";

export interface KnownCluster {
  readonly config: Config;
  readonly snapshot: ClusterSnapshot;
  readonly livingProxies: ReadonlySet<NodeId>;
  /** Why the other proxies take no message from here. */
  readonly refusals: ReadonlyMap<NodeId, string | null>;
  readonly members: readonly MemberState[];
  readonly times: TakeoverTimes;
  readonly wallMs: number;
}

export interface LossForecast {
  readonly pools: readonly PoolForecast[];
  readonly members: MembersForecast;
}

/** `host`: use its mount point of the vault. */
export async function readCluster(
  client: ClusterClient,
  snapshot: ClusterSnapshot,
  { host, context }: { readonly host?: string | undefined; readonly context: CommandContext },
): Promise<KnownCluster> {
  const { config } = client;
  const [times, refusals, members] = await Promise.all([
    takeoverTimes(config, { host, clock: context.clock }),
    client.reachableProxies(),
    askMembers(config, context),
  ]);
  const livingProxies = new Set([...refusals].flatMap(([id, refusal]) => (refusal === null ? [id] : [])));
  return { config, snapshot, livingProxies, refusals, members, times, wallMs: context.clock.wallMs() };
}

/** Pure. */
export function forecastLoss(cluster: KnownCluster, killed: ReadonlySet<string>): LossForecast {
  const { config, snapshot, times } = cluster;
  const members = forecastMembers(config, cluster.members, killed);
  const pools = forecast({
    ...cluster,
    killed,
    stops: members.stops,
    takeover: (pool, successor) => times.get(pool) ?? estimateTakeover(snapshot, successor),
  });
  return { pools, members };
}
