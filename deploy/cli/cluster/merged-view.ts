/**
 * Merges what several proxies see into one view. While a changed configuration goes from machine to machine, one proxy
 * may have a pool or a host that the others lack, and clients already use it. Pure.
 */
import { namesOf } from "../../../proxy/status/findings/finding.ts";
import { lostPools } from "../../../proxy/status/lost-pools.ts";
import { FEW_ALIKE } from "../../../proxy/status/node-remarks.ts";
import type { PoolStatus, View } from "../../../proxy/status/status-view.ts";

export interface ViewOfProxy {
  readonly id: string;
  readonly view: View;
}

interface PoolsOfProxy {
  readonly id: string;
  readonly pools: readonly PoolStatus[];
}

const rankOf = ({ epoch, state }: PoolStatus): number => epoch * 2 + (state === "serving" ? 1 : 0);

/**
 * Returns the view of the proxy that knows the newest epochs, or of several the one that sees most pools served, with
 * all that only others have; `null`: no proxy answered. Each pool is as the proxy with its newest epoch sees it.
 */
export function mergedView(asked: readonly ViewOfProxy[]): View | null {
  const rank = ({ view }: ViewOfProxy): number => view.pools.reduce((sum, pool) => sum + rankOf(pool), 0);
  const views = asked.toSorted((one, other) => rank(other) - rank(one)).map(({ view }) => view);
  const [best] = views;
  if (best === undefined) return null;
  const heard = heardPools(asked);
  const seen = newestOf(views.flatMap(({ pools }) => pools));
  // What a proxy only hears of another one has no details.
  const others = newestOf(heard.flatMap(({ pools }) => pools)).filter(({ id }) => !seen.some((pool) => pool.id === id));
  const owners = [...asked.map(({ id, view }) => ({ id, pools: view.pools })), ...heard];
  const hosts = views.flatMap((view) => view.hosts);
  return {
    ...best,
    lostPools: lostPools(
      views,
      owners.flatMap(({ pools }) => pools),
    ),
    pools: [...seen, ...others].map((pool) => withOwners({ ...pool, parked: parkedIn(views, pool.id) }, owners)),
    hosts: hosts.filter(({ id }, at) => hosts.findIndex((host) => host.id === id) === at),
  };
}

/** Each proxy knows the requests that wait at itself. */
const parkedIn = (views: readonly View[], pool: string): number =>
  views.flatMap(({ pools }) => pools).reduce((sum, { id, parked }) => sum + (id === pool ? parked : 0), 0);

const newestOf = (pools: readonly PoolStatus[]): readonly PoolStatus[] =>
  [...Map.groupBy(pools, ({ id }) => id).values()].flatMap((seen) =>
    seen.toSorted((one, other) => rankOf(other) - rankOf(one)).slice(0, 1),
  );

/** Admin addresses are on loopback, so proxies of other machines are known only by what they tell those that answer. */
function heardPools(asked: readonly ViewOfProxy[]): readonly PoolsOfProxy[] {
  const entries = asked.flatMap(({ view }) => view.proxies ?? []).filter(({ pools = null }) => pools !== null);
  const silent = entries.filter(({ id }) => !asked.some((proxy) => proxy.id === id));
  return [...Map.groupBy(silent, ({ id }) => id)].map(([id, [first]]) => ({
    id,
    pools: (first?.pools ?? []).map(heardPool),
  }));
}

const heardPool = (pool: Pick<PoolStatus, "id" | "epoch" | "primary">): PoolStatus => ({
  ...pool,
  state: pool.primary === null ? "waiting" : "serving",
  slot: null,
  standbys: [],
  parked: 0,
});

function withOwners(pool: PoolStatus, proxies: readonly PoolsOfProxy[]): PoolStatus {
  const owners = proxies.filter(({ pools }) => pools.some(({ id }) => id === pool.id));
  return owners.length === proxies.length ? pool : { ...pool, onlyAt: owners.map(({ id }) => id) };
}

/** What one proxy sees. */
interface Seen {
  readonly hosts: readonly { readonly id: string; readonly health: string; readonly reason: string | null }[];
  readonly pools: readonly Pick<PoolStatus, "id" | "epoch" | "primary">[];
}

/** Returns what another proxy tells of this one, which does not answer here. */
export function heardView(proxy: string, { proxies = [] }: View): Seen {
  const { pools = null, sees = null } = proxies.find(({ id }) => id === proxy) ?? {};
  const hosts = Object.entries(sees ?? {}).map(([id, health]) => ({ id, health, reason: null }));
  return { hosts, pools: pools ?? [] };
}

/** Returns what a proxy sees otherwise than it is shown; `null`: nothing. */
export function differenceText(seen: Seen, shown: View): string | null {
  const hosts = seen.hosts.flatMap(({ id, health, reason }) => {
    const other = shown.hosts.find((host) => host.id === id);
    if (other === undefined || other.health === health) return [];
    return [`${id} is ${health}${reason === null ? "" : ` (${reason})`}`];
  });
  // A proxy that starts while nobody serves knows no epoch.
  const differing = seen.pools.filter(({ id, primary, epoch }) =>
    shown.pools.some(
      (other) => other.id === id && (other.primary !== primary || (primary !== null && other.epoch !== epoch)),
    ),
  );
  const pools = [...Map.groupBy(differing, ({ primary }) => primary)].flatMap(([primary, alike]) => {
    const serves = `${primary ?? "no host"} serves`;
    if (alike.length > FEW_ALIKE) return [`${serves} ${namesOf(alike)}`];
    return alike.map(({ id, epoch }) => `${serves} ${id}${primary === null ? "" : ` in epoch ${epoch}`}`);
  });
  const all = [...hosts, ...pools];
  return all.length === 0 ? null : `it sees otherwise: ${all.join(", ")}`;
}
