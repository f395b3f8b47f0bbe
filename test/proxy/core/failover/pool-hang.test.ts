/** One application hangs in its own thread: only its pool moves, as all pools would if the host failed. */
import { describe, expect, it } from "vitest";
import { parsePoolId, type NodeId, type PoolId } from "../../../../shared/ids.ts";
import type { HostReport, PoolReport } from "../../../../shared/wire/reports.ts";
import { answerDigest } from "../../../../proxy/core/gossip/gossip-fanout.ts";
import { gossipRules } from "../../../../proxy/core/gossip/gossip-state.ts";
import type { Rules } from "../../../../proxy/core/step.ts";
import { poolReport } from "../../fake-host.ts";
import { TUNING } from "../../../tuning.ts";
import { ORIGINS } from "../accounts.ts";
import { A, B, C, fence, HOSTS, report, RULES, SELF, SETTINGS, World } from "../world.ts";

const POOLS = ["main", "orders", "users"].map((id) => parsePoolId(id)) as [PoolId, PoolId, PoolId];
const [MAIN, ORDERS, USERS] = POOLS;
const HANG_MS = SETTINGS.hangMs;

const rulesOf = (self: NodeId, proxies: readonly NodeId[]): Rules => ({
  ...RULES,
  self,
  proxies,
  gossip: gossipRules({ ...TUNING, proxies }),
  pools: POOLS.map((pool) => ({ ...RULES.pools[0]!, pool })),
});

type Says = Partial<Record<PoolId, Partial<PoolReport>>>;
const hangs = (pool: PoolId, tickAgeMs = HANG_MS): Says => ({ [pool]: { tickAgeMs } });
/** Three ticking threads. */
const TICKING: Says = Object.fromEntries(POOLS.map((pool) => [pool, { tickAgeMs: 3 }]));

/** `host-a` serves all three in epoch 1 unless the test changes it. */
function said(host: NodeId, says: Says = {}, more: Partial<HostReport> = {}): HostReport {
  const role = host === A ? ({ role: "primary", serving: true } as const) : {};
  const pools = POOLS.map((pool) => poolReport({ pool, fence: fence(A, 1), ...role, ...TICKING[pool], ...says[pool] }));
  return report(host, {}, { pools, ...more });
}

class Threads extends World {
  constructor(self: NodeId = SELF, proxies: readonly NodeId[] = [SELF]) {
    super(rulesOf(self, proxies));
  }

  all(says: Partial<Record<NodeId, Says>> = {}, more: Partial<HostReport> = {}): this {
    for (const host of HOSTS) this.heard(host, said(host, says[host], host === A ? more : {}));
    return this;
  }

  /** Both requests leave at that time, and are answered now. */
  asked(sentMs: number, host: NodeId, body: HostReport): this {
    return this.tell({ type: "probeAnswered", host, sentMs, report: body });
  }

  orders(): string[] {
    const found = this.effects.flatMap((effect) =>
      effect.type === "promote" ? [`${effect.pool} to ${effect.order.host}: ${effect.order.cause}`] : [],
    );
    this.effects = [];
    return found;
  }

  routes(): Record<string, string> {
    const shown = [...this.state.routes].map(([pool, route]) => [
      pool,
      route ? `${route.host} ${route.epoch}` : "none",
    ]);
    return Object.fromEntries(shown) as Record<string, string>;
  }

  of(pool: PoolId) {
    return this.state.pools.get(pool)!;
  }
}

/** The proxy has seen them healthy for long enough, so they are candidates. */
const atWork = (self?: NodeId, proxies?: readonly NodeId[]): Threads => {
  const world = new Threads(self, proxies).all();
  world.effects = [];
  return world;
};
const EVERYWHERE_A = { main: "host-a 1", orders: "host-a 1", users: "host-a 1" };

describe("a primary whose thread for one of three pools hangs", () => {
  it("loses only that pool", () => {
    const world = atWork()
      .after(250)
      .all({ [A]: hangs(ORDERS) });
    expect(world.orders()).toEqual(["orders to host-b: pool hung"]);
    expect(world.routes()).toEqual({ ...EVERYWHERE_A, orders: "none" });
    expect(world.verdict(A)).toBe("up");
    const took = said(B, { [ORDERS]: { role: "primary", serving: true, fence: fence(B, 2) } });
    world.after(20).heard(B, took);
    expect(world.routes()).toEqual({ ...EVERYWHERE_A, orders: "host-b 2" });
    expect(POOLS.map((pool) => world.of(pool).epoch)).toEqual([1, 2, 1]);
    expect(
      world
        .after(250)
        .all({ [A]: hangs(ORDERS) })
        .orders(),
    ).toEqual([]);
  });

  it("loses its route for that pool first, and then its unanswered requests, and nothing else", () => {
    const world = atWork()
      .after(250)
      .all({ [A]: hangs(ORDERS) });
    const kinds = world.effects.flatMap((effect) =>
      effect.type === "route" || effect.type === "abandon" ? [effect] : [],
    );
    expect(kinds).toEqual([
      { type: "route", pool: ORDERS, route: null },
      { type: "abandon", pool: ORDERS, host: A, epoch: 1 },
    ]);
    world.effects = [];
    world.after(250).all({ [A]: hangs(ORDERS, HANG_MS + 250) });
    expect(world.effects.some(({ type }) => type === "abandon")).toBe(false);
  });

  it("is not believed any more when it claims to serve that pool after another host has taken over", () => {
    const world = atWork()
      .after(250)
      .all({ [A]: hangs(ORDERS) });
    const took = said(B, { [ORDERS]: { role: "primary", serving: true, fence: fence(B, 2) } });
    world.after(20).heard(B, took);
    world.effects = [];
    // First still hanging, then ticking again, always with the fence of its own term.
    for (const tickAgeMs of [HANG_MS + 270, HANG_MS + 520, 2])
      world
        .after(250)
        .heard(A, said(A, hangs(ORDERS, tickAgeMs)))
        .heard(B, took)
        .heard(C, said(C));
    expect(world.routes()).toEqual({ ...EVERYWHERE_A, orders: "host-b 2" });
    expect([world.of(ORDERS).state, world.of(ORDERS).epoch, world.of(ORDERS).opinion]).toEqual(["serving", 2, "well"]);
    expect(world.effects.filter(({ type }) => type === "route" || type === "abandon" || type === "promote")).toEqual(
      [],
    );
  });

  it("gets no requests by its old fence when a newer one is known and no host serves under it yet", () => {
    const world = atWork()
      .after(250)
      .all({ [A]: hangs(ORDERS) });
    world.after(20).heard(B, said(B, { [ORDERS]: { role: "taking-over", fence: fence(B, 2), takingOver: true } }));
    world.after(20).heard(A, said(A));
    expect([world.routes()[ORDERS], world.of(ORDERS).state]).toEqual(["none", "taking-over"]);
  });

  it("gets the pool back in the same epoch when it ticks again before the proxies agree", () => {
    const [self, ...others] = ORIGINS as [NodeId, ...NodeId[]];
    const world = atWork(self, [self, ...others])
      .after(250)
      .all({ [A]: hangs(ORDERS) });
    expect([world.routes()[ORDERS], world.of(ORDERS).opinion, world.orders()]).toEqual(["none", "lost", []]);
    expect(world.of(ORDERS).state).toBe("waiting");
    world.after(250).all();
    expect([world.routes()[ORDERS], world.of(ORDERS).opinion, world.orders()]).toEqual(["host-a 1", "well", []]);
  });

  it("keeps the pool for longer after several takeovers, because it may only run a long statement", () => {
    const world = atWork();
    const owners = [B, C, A];
    for (const [at, owner] of owners.entries()) {
      const entry = { role: "primary", serving: true, fence: fence(owner, 2 + at) } as const;
      world.after(100).heard(owner, said(owner, { [ORDERS]: entry }));
    }
    const serving = (tickAgeMs: number): HostReport => said(A, { [ORDERS]: { fence: fence(A, 4), tickAgeMs } });
    const follows = { fence: fence(A, 4) };
    const round = (tickAgeMs: number): void => {
      world.heard(A, serving(tickAgeMs));
      for (const host of [B, C]) world.heard(host, said(host, { [ORDERS]: follows }));
    };
    world.effects = [];
    for (let overMs = 0; overMs < 1500; overMs += 250) {
      world.after(250);
      round(HANG_MS + overMs);
    }
    expect(world.orders()).toEqual([]);
    world.after(250);
    round(HANG_MS + 1500);
    expect(world.orders()).toEqual(["orders to host-b: pool hung"]);
  });
});

describe("the proxy leaves all pools at their hosts", () => {
  const older = said(A, {}, { mainTickAgeMs: HANG_MS - 1 });
  const onMain = older.pools.map((pool) => {
    const { tickAgeMs: _, ...entry } = pool;
    return entry;
  });

  it.each<[string, HostReport]>([
    ["while a pool thread is late, but not for the whole limit", said(A, hangs(ORDERS, HANG_MS - 1))],
    ["when a host runs all its pools on its main thread, as older versions do", { ...older, pools: onMain }],
  ])("%s", (_, body) => {
    const world = atWork().after(250).heard(A, body);
    expect([world.orders(), world.routes()]).toEqual([[], EVERYWHERE_A]);
  });

  it("after a report that is already old when it arrives", () => {
    const late = atWork().after(2000);
    late.asked(late.nowMs - SETTINGS.reportFreshMs - 1, A, said(A, hangs(ORDERS)));
    expect(late.of(ORDERS).opinion).toBe("well");
    late.asked(late.nowMs - SETTINGS.reportFreshMs, A, said(A, hangs(ORDERS)));
    expect(late.of(ORDERS).opinion).toBe("lost");
  });

  it("after the last report of a host that has rejected messages since, once that report is old", () => {
    const [self, ...others] = ORIGINS as [NodeId, ...NodeId[]];
    const world = atWork(self, [self, ...others])
      .after(250)
      .heard(A, said(A, hangs(ORDERS)));
    const refuse = (ms: number): void => void world.after(ms).failed(A, "rejected");
    refuse(SETTINGS.reportFreshMs);
    expect(world.of(ORDERS).opinion).toBe("lost");
    refuse(1);
    expect(world.of(ORDERS).opinion).toBe("well");
  });

  it("after a report that is older than the host's answer to an order", () => {
    const world = atWork().dead(A);
    const { host, sentMs } = world.of(ORDERS).order!;
    const answer = { outcome: "serving" as const, reason: "", fence: fence(host, 2), phases: {} };
    world.heard(host, said(host, hangs(ORDERS)));
    world.nowMs += 5;
    world.tell({ type: "orderAnswered", pool: ORDERS, host, sentMs, answer });
    expect([world.of(ORDERS).opinion, world.routes()[ORDERS]]).toEqual(["well", `${host} 2`]);
  });
});

it("a host whose main thread hangs loses all its pools, whatever it reports of their threads", () => {
  const world = atWork()
    .after(250)
    .all({ [A]: hangs(ORDERS) }, { mainTickAgeMs: HANG_MS });
  expect(world.verdict(A)).toBe("down: hung");
  expect(world.orders().map((order) => order.split(":")[1])).toEqual([" hung", " hung", " hung"]);
  expect(world.routes()).toEqual({ main: "none", orders: "none", users: "none" });
});

describe("a standby whose thread for the pool hangs", () => {
  it("is not ordered to take over that pool, but may get the others", () => {
    const world = atWork().all({ [B]: hangs(ORDERS), [C]: hangs(USERS) });
    world.effects = [];
    expect(world.dead(A).orders().sort()).toEqual([
      "main to host-b: refused",
      "orders to host-c: refused",
      "users to host-b: refused",
    ]);
  });

  it("is ordered when it ticks again, if it is the only candidate", () => {
    const world = atWork().all({ [B]: hangs(ORDERS), [C]: hangs(ORDERS) });
    world.effects = [];
    expect(
      world
        .dead(A)
        .orders()
        .filter((order) => order.startsWith("orders")),
    ).toEqual([]);
    expect(world.of(ORDERS).state).toBe("waiting");
    world.after(20).heard(B, said(B, hangs(ORDERS, HANG_MS - 1)));
    expect(world.orders()).toEqual(["orders to host-b: refused"]);
  });

  it("is replaced by the next candidate when it was ordered already", () => {
    const world = atWork().dead(A);
    world.effects = [];
    expect(world.of(ORDERS).order?.host).toBe(C);
    world.after(20).heard(C, said(C, hangs(ORDERS)));
    expect(world.orders()).toEqual(["orders to host-b: refused"]);
  });

  it("is not asked for its vote on that pool", () => {
    const [self, ...others] = ORIGINS as [NodeId, ...NodeId[]];
    const world = atWork(self, [self, ...others]);
    for (let ms = 0; ms <= world.rules.gossip.bounds.suspectMs; ms += 250) world.after(250).all({ [B]: hangs(ORDERS) });
    world.effects = [];
    world.dead(A);
    const asked = (pool: PoolId): NodeId[] =>
      world.effects.flatMap((effect) => (effect.type === "askVote" && effect.pool === pool ? [effect.host] : []));
    expect([asked(MAIN), asked(ORDERS)]).toEqual([[B, C], [C]]);
  });

  it("is probed often during its takeover, as long as it ticks", () => {
    const takes = (tickAgeMs: number): HostReport =>
      said(B, { [ORDERS]: { role: "taking-over", takingOver: true, fence: fence(B, 2), tickAgeMs } });
    const world = atWork();
    const pace = (): string => world.state.hosts.get(B)!.pace;
    world.after(100).heard(B, takes(HANG_MS - 1));
    expect(pace()).toBe("urgent");
    world.after(20).heard(B, takes(HANG_MS));
    expect([pace(), world.of(ORDERS).order?.host]).toEqual(["normal", C]);
  });

  it("is not awaited when a release names it", () => {
    const left = { role: "fenced", serving: false, successor: B } as const;
    const world = atWork()
      .after(250)
      .all({ [A]: { [ORDERS]: left }, [B]: hangs(ORDERS) });
    expect(world.orders()).toEqual(["orders to host-c: not serving: fenced"]);
    const waits = atWork()
      .after(250)
      .all({ [A]: { [ORDERS]: left } });
    expect(waits.orders()).toEqual([]);
  });
});

it("a hanging primary is not ordered itself when it is the only candidate", () => {
  const world = atWork()
    .after(250)
    .heard(A, said(A, hangs(ORDERS)));
  const unfit = { [ORDERS]: { unfit: "an older schema" } };
  const alone = atWork()
    .all({ [B]: unfit, [C]: unfit })
    .after(250)
    .all({ [A]: hangs(ORDERS), [B]: unfit, [C]: unfit });
  expect(world.orders()).toEqual(["orders to host-b: pool hung"]);
  expect([alone.orders(), alone.of(ORDERS).state]).toEqual([[], "waiting"]);
});

describe("three proxies that exchange their observations of a primary with a hanging pool thread", () => {
  /** Each has tried to reach the others before they listened. */
  const cluster = (): readonly Threads[] =>
    ORIGINS.map((self) => {
      const world = new Threads(self, ORIGINS);
      for (const peer of ORIGINS) if (peer !== self) world.tell({ type: "gossipFailed", peer, kind: "timeout" });
      return world.all();
    });

  /** Delivers and answers all messages. */
  function talk(proxies: readonly Threads[]): string[] {
    const orders: string[] = [];
    for (let news = true; news;) {
      news = false;
      for (const from of proxies) {
        const effects = from.effects.splice(0);
        for (const effect of effects) {
          if (effect.type === "promote") orders.push(`${effect.pool} to ${effect.order.host}`);
          if (effect.type !== "gossip") continue;
          const { peer, observations, digest } = effect.exchange;
          const to = proxies.find(({ rules }) => rules.self === peer)!;
          news = true;
          to.tell({ type: "gossipHeard", from: from.rules.self, observations, digest });
          from.tell({ type: "gossipAnswered", peer, ...answerDigest(to.state.gossip, digest, from.rules.self) });
        }
      }
    }
    return orders;
  }
  const round = (proxies: readonly Threads[], says: (proxy: Threads) => Partial<Record<NodeId, Says>>): string[] => {
    for (const proxy of proxies) proxy.after(250).all(says(proxy));
    return talk(proxies);
  };

  it("replace it in that one pool of three, with a majority", () => {
    const proxies = cluster();
    expect(round(proxies, () => ({}))).toEqual([]);
    const orders = round(proxies, () => ({ [A]: hangs(ORDERS) }));
    // Two proxies may order at once if they heard of each other last; the fence to depose is the same.
    expect(new Set(orders)).toEqual(new Set(["orders to host-b"]));
    const votes = proxies[0]!.of(ORDERS).order?.votes.filter(({ verdict }) => verdict === "lost: pool hung") ?? [];
    expect(votes.length).toBeGreaterThan(1);
    const took = { [B]: { [ORDERS]: { role: "primary", serving: true, fence: fence(B, 2) } as const } };
    expect(round(proxies, () => ({ [A]: hangs(ORDERS), ...took }))).toEqual([]);
    for (const proxy of proxies) {
      expect(proxy.routes()).toEqual({ ...EVERYWHERE_A, orders: "host-b 2" });
      expect(POOLS.map((pool) => proxy.of(pool).epoch)).toEqual([1, 2, 1]);
    }
  });

  it("leave it in place when only one of them has seen that", () => {
    const proxies = cluster();
    round(proxies, () => ({}));
    const [first] = proxies;
    for (let n = 0; n < 8; n += 1)
      expect(
        round(proxies, (proxy): Partial<Record<NodeId, Says>> => (proxy === first ? { [A]: hangs(ORDERS) } : {})),
      ).toEqual([]);
    expect(proxies.map((proxy) => proxy.of(ORDERS).epoch)).toEqual([1, 1, 1]);
    expect(proxies.map((proxy) => proxy.of(ORDERS).opinion)).toEqual(["lost", "well", "well"]);
  });
});

it.each([
  { what: "runs schema entry big", hangs: 9, orders: [] },
  { what: "runs schema entry big", hangs: 10, orders: ["orders to host-b: pool hung"] },
  { what: "applies the journal", hangs: 1, orders: ["orders to host-b: pool hung"] },
])("a host that $what before it serves, and stands still for $hangs times health.hang", (one) => {
  const work = { what: one.what, forMs: 60_000 };
  const entering = { role: "taking-over", serving: false, work, tickAgeMs: one.hangs * HANG_MS } as const;
  const world = atWork()
    .after(250)
    .all({ [A]: { [ORDERS]: entering } });
  expect(world.orders()).toEqual(one.orders);
});
