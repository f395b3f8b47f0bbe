/** Each state of a cluster that the page has to explain, from the core's own decisions. */
import type { ProxyStatus } from "../../proxy/status/proxy-status.ts";
import { parseNodeId, parsePoolId } from "../../shared/ids.ts";
import { A, B, C, fence, primary, report, World } from "../proxy/core/world.ts";
import { statusOf } from "../proxy/admin/status-of.ts";

/** A serves, B and C follow. */
export const followed = (): World =>
  new World()
    .atWork()
    .after(100)
    .heard(B, report(B, { fence: fence(A, 1), slot: 12 }))
    .heard(C, report(C, { fence: fence(A, 1), slot: 11 }));

const THREE = ["proxy-1", "proxy-2", "proxy-3"].map(parseNodeId);

function of(world: World): ProxyStatus {
  const status = statusOf(world);
  const proxies = status.proxies
    .slice(0, 1)
    .flatMap((own) => THREE.map((id, at) => ({ ...own, id, requestsPerSecond: 21 + at })));
  return { ...status, cluster: "shop", proxies };
}

function vaultAway(): ProxyStatus {
  const probe = { ok: false, ageMs: 20_000, latencyMs: 1, reason: "EIO: i/o error, write" };
  const world = followed();
  for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1) }, { probe }));
  return of(world.heard(A, primary(A, 1, { probe })));
}

function sixtyPools(): ProxyStatus {
  const status = of(followed());
  const pools = status.pools.flatMap((pool) =>
    Array.from({ length: 60 }, (_, at) => ({
      ...pool,
      id: parsePoolId(`pool-${at + 1}`),
      primary: [A, B, C][at % 3] ?? A,
      next: at === 49 ? null : ([B, C, A][at % 3] ?? B),
    })),
  );
  return { ...status, pools };
}

function longNames(): ProxyStatus {
  const status = of(followed().dead(C));
  const name = "a-name-as-long-as-the-configuration-accepts-one-for-a-pool-63ch";
  const reason = `<b>not bold</b> ${"and a reason that somebody typed at night ".repeat(8)}`;
  return {
    ...status,
    cluster: name,
    pools: status.pools.map((pool) => ({ ...pool, id: parsePoolId(name) })),
    maintenance: { by: "somebody@a-machine-with-a-long-name.example.org", atMs: 0, reason, untilMs: null },
  };
}

export const SCREENS: Readonly<Record<string, () => ProxyStatus>> = {
  well: () => of(followed()),
  "standby-down": () => of(followed().dead(C)),
  takeover: () => of(followed().dead(A)),
  "vault-away": vaultAway,
  "no-host": () => of(followed().dead(B).dead(C).dead(A)),
  "sixty-pools": sixtyPools,
  "long-names": longNames,
};
