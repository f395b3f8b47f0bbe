import { describe, expect, it } from "vitest";
import { A, B, bootOf, C, fence, MAIN, primary, report, World, SETTINGS } from "../world.ts";
import { poolEvents } from "../../../../proxy/core/change-events.ts";
import { hex } from "../../fake-host.ts";
import { statusOf } from "../../admin/status-of.ts";
import type { HostReport, PoolReport } from "../../../../shared/wire/reports.ts";

/** Returns how often host-b is asked while this time passes without news. */
function looksIn(world: World, ms: number): number {
  world.effects = [];
  for (let index = 0; index < ms; index++) {
    world.nowMs += 1;
    world.tell({ type: "tick" });
  }
  return world.effects.filter((effect) => effect.type === "probe" && effect.host === B).length;
}

it("a proxy counts votes for a new pool only when a host has opened it, so that proxies order in turn", () => {
  const world = new World().after(SETTINGS.takeoverMs).heard(B, report(B, {}, { pools: [] }));
  expect(world.view()).toMatchObject({ state: "waiting", incident: { cause: "no primary yet", agreedMs: null } });
  expect(world.heard(B, report(B, { fence: null })).view().order?.host).toBe(B);
});

describe("the epoch and the route of a pool", () => {
  it("follow the claim of a serving host, and not the report of a standby", () => {
    const world = new World().heard(B, report(B, { fence: fence(A, 7) }));
    expect([world.view().epoch, world.route(), world.view().fence?.epoch]).toEqual([0, "none", 7]);
    expect(world.heard(A, primary(A, 7)).route()).toBe("host-a 7");
  });

  it("ignore a host that claims the fence of another host, or of its own earlier process", () => {
    const world = new World();
    world.heard(B, report(B, { role: "primary", serving: true, fence: fence(A, 2) }));
    world.heard(A, report(A, { role: "primary", serving: true, fence: fence(A, 2) }, { bootId: hex(9) }));
    expect(world.view().epoch).toBe(0);
  });

  it("do not return to a deposed primary that wakes up and still claims to serve", () => {
    const world = new World().atWork().heard(B, primary(B, 2));
    expect(world.route()).toBe("host-b 2");
    world.nowMs += 10;
    expect(world.heard(A, primary(A, 1)).route()).toBe("host-b 2");
    expect(world.view().epoch).toBe(2);
  });

  it("are suspended while the primary refuses connections, and return with the same epoch when it answers again", () => {
    const world = new World().atWork().failed(A, "refused");
    expect(world.route()).toBe("none");
    world.nowMs += 5;
    expect(world.heard(A, primary(A, 1)).route()).toBe("host-a 1");
    expect(world.effects.some(({ type }) => type === "abandon")).toBe(false);
  });

  it("stay while the primary is only slow", () => {
    expect(new World().atWork().failed(A, "timeout").route()).toBe("host-a 1");
  });
});

describe("a primary that is killed", () => {
  it("is deposed at once by an order to the standby that has applied most, with the primary's fence", () => {
    const world = new World().atWork().dead(A);
    expect(world.take()).toEqual(["host-b deposes 1"]);
    expect([world.route(), world.view().state]).toEqual(["none", "taking-over"]);
  });

  it("loses its route first, and then its unanswered requests", () => {
    const world = new World().atWork().dead(A);
    const kinds = world.effects.flatMap((effect) =>
      effect.type === "route" || effect.type === "abandon" ? [effect] : [],
    );
    expect(kinds).toEqual([
      { type: "route", pool: MAIN, route: null },
      { type: "abandon", pool: MAIN, host: A, epoch: 1 },
    ]);
  });

  it("is replaced at once when the ordered host answers that it serves", () => {
    const world = new World().atWork().dead(A);
    const { sentMs } = world.view().order!;
    const answer = { outcome: "serving" as const, reason: "", fence: fence(B, 2), phases: {} };
    world.tell({ type: "orderAnswered", pool: MAIN, host: B, sentMs, answer });
    expect([world.route(), world.view().state, world.view().order]).toEqual(["host-b 2", "serving", null]);
    const served = world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "served" ? [effect.event] : [],
    );
    expect(served).toMatchObject([{ host: B, epoch: 2, phases: { cause: "refused", detectedMs: 20, orderedMs: 0 } }]);
  });

  it("is replaced when a heartbeat of the ordered host claims to serve, even if the order is unanswered", () => {
    const world = new World().atWork().dead(A);
    world.nowMs += 20;
    expect(world.heard(B, primary(B, 2)).route()).toBe("host-b 2");
  });

  it("leads to a probe of the ordered host every 62.5 ms, in case the answer to the order is lost", () => {
    const world = new World().atWork().dead(A);
    world.effects = [];
    expect(looksIn(world, 62)).toBe(0);
    expect(looksIn(world, 1)).toBe(1);
    expect(looksIn(world, 126)).toBe(2);
  });

  it("leads to a probe every 20 ms of a host that takes over without an order", () => {
    const world = new World().atWork();
    const takes = { role: "taking-over", takingOver: true, fence: fence(B, 2) } as const;
    world.after(250).heard(B, report(B, takes));
    expect(looksIn(world, 100)).toBeGreaterThanOrEqual(4);
  });

  it("leads to one order, however many connections it refuses", () => {
    const world = new World().atWork().dead(A);
    for (let index = 0; index < 20; index++) {
      world.nowMs += 20;
      world.failed(A, "refused").dataFailed(A, "refused").tell({ type: "trafficFailed", host: A });
    }
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("leads to an order by the configured preference when the standbys are equal", () => {
    const world = new World();
    world
      .heard(A, primary(A, 1))
      .heard(C, report(C, { fence: fence(A, 1) }))
      .heard(B, report(B, { fence: fence(A, 1) }));
    expect(world.dead(A).take()).toEqual(["host-b deposes 1"]);
  });
});

it("a host that restarted is not probed with the boot id of its earlier process", () => {
  const world = new World().atWork();
  world.after(250);
  const asked = (): unknown[] =>
    world.effects.flatMap((effect) => (effect.type === "probe" && effect.host === A ? [effect.bootId] : []));
  expect(asked()).toEqual([bootOf(A)]);
  world.effects = [];
  world.failed(A, "rejected").after(250);
  expect(asked().length).toBeGreaterThan(0);
  expect(asked().every((bootId) => bootId === null)).toBe(true);
});

describe("an order that fails", () => {
  const ordered = (): World => {
    const world = new World().atWork().dead(A);
    world.take();
    return world;
  };
  const refuse = (world: World, known: ReturnType<typeof fence> | null): World => {
    const { sentMs } = world.view().order!;
    const answer = { outcome: "refused" as const, reason: "no", fence: known, phases: {} };
    return world.tell({ type: "orderAnswered", pool: MAIN, host: B, sentMs, answer });
  };

  it("leads to an order to the next candidate when it was refused", () => {
    expect(refuse(ordered(), fence(A, 1)).take()).toEqual(["host-c deposes 1"]);
  });

  it.each([{ entriesMs: 180_000 }, { untried: "it still tries schema entry long" }])(
    "leads to no order to a host with %j while the vault refuses the fences of both",
    (entry) => {
      const refused = { fence: fence(A, 1), fenceRefused: "EACCES" };
      const world = ordered();
      world.nowMs += 1;
      world.heard(B, report(B, refused)).heard(C, report(C, { ...refused, ...entry }));
      expect(refuse(world, fence(A, 1)).take()).toEqual([]);
      expect(statusOf(world).pools[0]).toMatchObject({
        state: "vault-unavailable",
        trouble: "host-b, host-c could not take the pool over: EACCES",
      });
      world.nowMs += 1;
      // Its own trouble may be over.
      world.heard(C, report(C, { fence: fence(A, 1), ...entry }));
      expect(world.take()).toEqual(["host-c deposes 1"]);
    },
  );

  it("leads to no further order when the refusal names a newer fence, whose owner is judged instead", () => {
    const world = refuse(ordered(), fence(C, 2));
    expect(world.take()).toEqual([]);
    expect(world.view().fence?.owner).toBe("host-c");
    world.nowMs += 10;
    expect(world.heard(C, primary(C, 2)).route()).toBe("host-c 2");
  });

  it("leads to an order to the next candidate when the ordered host is down", () => {
    const world = ordered();
    world.tell({ type: "orderFailed", pool: MAIN, host: B, sentMs: world.view().order!.sentMs, kind: "refused" });
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("leads to an order to the next candidate when the ordered host dies during its takeover", () => {
    const world = ordered().dead(B);
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("leads to an order to the next candidate when the ordered host does not serve in time", () => {
    const world = ordered();
    for (let index = 0; index < 20; index++) {
      world
        .after(250)
        .heard(B, report(B, { fence: fence(A, 1), slot: 12 }))
        .heard(C, report(C, { fence: fence(A, 1) }));
    }
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("does not end a later order when its failure arrives late", () => {
    const world = ordered();
    const { sentMs } = world.view().order!;
    world.nowMs += 1;
    world.tell({ type: "orderFailed", pool: MAIN, host: B, sentMs: sentMs - 1, kind: "timeout" });
    expect(world.view().order?.host).toBe(B);
  });

  it("is repeated after four intervals when all candidates have failed", () => {
    const world = refuse(ordered(), fence(A, 1));
    world.tell({ type: "orderFailed", pool: MAIN, host: C, sentMs: world.view().order!.sentMs, kind: "refused" });
    expect(world.take()).toEqual(["host-c deposes 1"]);
    expect(world.view().state).toBe("waiting");
    const keep = (): World =>
      world
        .after(250)
        .heard(B, report(B, { fence: fence(A, 1) }))
        .heard(C, report(C, { fence: fence(A, 1) }));
    for (let index = 0; index < 3; index++) keep();
    expect(world.take()).toEqual([]);
    world.nowMs += 1;
    keep();
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });
});

describe("beside standbys with a schema entry of a minute", () => {
  const TRIED = { entriesMs: 60_000 };
  const TRYING = { untried: "it still tries schema entry long on a copy of its state" };
  const standbys = (world: World, [ofB, ofC]: readonly Partial<PoolReport>[]): World =>
    world.heard(B, report(B, { fence: fence(A, 1), ...ofB })).heard(C, report(C, { fence: fence(A, 1), ...ofC }));

  /** Returns the orders after the primary has been silent for so long. */
  function ordersAfter(ms: number, entries: readonly Partial<PoolReport>[] = [TRIED, TRIED]): readonly string[] {
    const world = new World().atWork();
    for (let passedMs = 0; passedMs < ms; passedMs += SETTINGS.intervalMs)
      standbys(world.after(SETTINGS.intervalMs), entries).failed(A, "timeout").dataFailed(A, "timeout");
    return world.take();
  }

  it("a primary that stalls keeps its pool for six seconds", () => {
    expect([ordersAfter(5000), ordersAfter(7000)]).toEqual([[], ["host-b deposes 1"]]);
  });

  it("a primary that stalls is replaced as soon as ever if one standby can serve at once", () => {
    expect(ordersAfter(3000, [TRIED, {}])).toEqual(["host-c deposes 1"]);
    expect(ordersAfter(3000, [TRYING, {}])).toEqual(["host-c deposes 1"]);
  });

  it("a primary that stalls keeps its pool for health.damp while no trial has ended", () => {
    const orders = [9000, 11_000].map((ms) => ordersAfter(ms, [TRYING, TRYING]));
    expect(orders).toEqual([[], ["host-b deposes 1"]]);
  });

  it.each([TRIED, TRYING])("a primary whose process has ended is replaced at once, beside %j", (entry) => {
    expect(standbys(new World().atWork().after(1), [entry, entry]).dead(A).take()).toEqual(["host-b deposes 1"]);
  });
});

describe("the proxy does not order", () => {
  it.each([
    ["a host that the configuration excludes", { candidate: false }, {}],
    ["a host on another vault", { vaultId: hex(14) }, {}],
    ["a host whose write to the vault failed", { probe: { ok: false, ageMs: 10, latencyMs: 1 } }, {}],
    ["a host whose last good write to the vault is old", { probe: { ok: true, ageMs: 6000, latencyMs: 1 } }, {}],
    ["a host that says it is unfit", {}, { unfit: "knows fewer schema entries" }],
    ["a host with a long schema entry, while another one can serve at once", {}, { entriesMs: 180_000 }],
    ["a host with an alarm", {}, { alarm: "HS_POOL_STUCK" }],
    ["a host that an operator took out", {}, { role: "offline" as const }],
    ["a host that is restoring", {}, { role: "restoring" as const }],
  ])("%s", (_, more, pool) => {
    const world = new World().atWork();
    world.nowMs += 1;
    world.heard(B, report(B, { fence: fence(A, 1), slot: 99, ...pool }, more));
    expect(world.dead(A).take()).toEqual(["host-c deposes 1"]);
  });

  it("a host that has not tried the vault yet, and does not blame the vault", () => {
    const starting = { probe: { ok: false, ageMs: 100, latencyMs: 0, untried: true } } as const;
    const world = new World().atWork();
    world.nowMs += 1;
    world
      .heard(B, report(B, { fence: fence(A, 1) }, starting))
      .heard(C, report(C, { fence: fence(A, 1) }, starting))
      .dead(A);
    expect([world.take(), world.view().state]).toEqual([[], "waiting"]);
  });

  it("any host while none can write to the vault, and shows the pool as vault-unavailable", () => {
    const sick = { probe: { ok: false, ageMs: 6000, latencyMs: 1 } };
    const world = new World().atWork();
    world.nowMs += 1;
    world
      .heard(B, report(B, { fence: fence(A, 1) }, sick))
      .heard(C, report(C, { fence: fence(A, 1) }, sick))
      .dead(A);
    expect(world.take()).toEqual([]);
    expect(world.view().state).toBe("vault-unavailable");
    world.nowMs += 100;
    expect(world.heard(C, report(C, { fence: fence(A, 1) })).take()).toEqual(["host-c deposes 1"]);
  });
});

describe("a primary that cannot write to the vault", () => {
  const sick = { probe: { ok: false, ageMs: 10_000, latencyMs: 1 } };

  it("is deposed when a candidate can write to the vault, and serves until then", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world.heard(A, primary(A, 1, sick));
    expect(world.take()).toEqual(["host-b deposes 1"]);
    expect(world.route()).toBe("host-a 1");
  });

  it("keeps the pool when no other host can write to the vault", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world
      .heard(B, report(B, { fence: fence(A, 1) }, sick))
      .heard(C, report(C, { fence: fence(A, 1) }, sick))
      .heard(A, primary(A, 1, sick));
    expect(world.take()).toEqual([]);
    expect(world.route()).toBe("host-a 1");
  });
});

describe("after the vault hung for all hosts", () => {
  const stalled = { probe: { ok: false, ageMs: SETTINGS.storageMs, latencyMs: 1 } };
  const world = (): World => {
    const all = new World().atWork().after(250);
    for (const host of [B, C]) all.heard(host, report(host, { fence: fence(A, 1), slot: 11 }, stalled));
    return all.heard(A, primary(A, 1, stalled));
  };
  const told = (all: World, more = {}): World =>
    all.heard(A, primary(A, 1, more)).heard(B, report(B, { fence: fence(A, 1), slot: 11 }));

  it("the primary keeps its pool, even if another host is the first that can write again", () => {
    const all = told(world().after(250), stalled);
    expect(all.take()).toEqual([]);
    for (let ms = 0; ms < 2 * SETTINGS.storageMs; ms += 250) told(all.after(250));
    expect(all.take()).toEqual([]);
  });

  it("the primary loses its pool if it cannot write for long after the others", () => {
    const all = world();
    for (let ms = 0; ms <= SETTINGS.storageFreshMs; ms += 250) told(all.after(250), stalled);
    told(all.after(250), stalled);
    expect(all.take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a proxy that was suspended together with all other machines", () => {
  it("lets the primary come back before it orders another host", () => {
    const all = new World().atWork();
    all.nowMs += 2 * SETTINGS.hangMs;
    all
      .tell({ type: "tick" })
      .heard(B, report(B, { fence: fence(A, 1), slot: 12 }))
      .dead(A);
    expect(all.take()).toEqual([]);
    all.after(100).heard(A, primary(A, 1)).after(100).heard(A, primary(A, 1));
    all.after(SETTINGS.hangMs);
    expect(all.take()).toEqual([]);
    expect(all.route()).toBe("host-a 1");
  });
});

describe("a host whose disk is nearly full", () => {
  const short = { fence: fence(A, 1), slot: 99, shortage: "the disk of /data has less than 32 MiB left" };

  it("gets the order only if no other host has room", () => {
    const [one, both] = [new World().atWork().after(1), new World().atWork().after(1)];
    expect(one.heard(B, report(B, short)).dead(A).take()).toEqual(["host-c deposes 1"]);
    expect(both.heard(B, report(B, short)).heard(C, report(C, short)).dead(A).take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a host that distrusts its own clock", () => {
  const off = { quarantined: "its clock is 10000 ms (± 2 ms) ahead of the median" };
  const following = (host: typeof B, more = {}): ReturnType<typeof report> =>
    report(host, { fence: fence(A, 1), slot: 11 }, more);

  it("is the last candidate, however much it has applied", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world.heard(B, report(B, { fence: fence(A, 1), slot: 99 }, off));
    expect(world.dead(A).take()).toEqual(["host-c deposes 1"]);
  });

  it("is a candidate when there is no other", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world.heard(B, following(B, off)).heard(C, following(C, off));
    expect(world.dead(A).take()).toEqual(["host-b deposes 1"]);
  });

  it("loses the pool as primary, once, and serves until then", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    for (let heartbeat = 0; heartbeat < 4; heartbeat += 1)
      world
        .heard(A, primary(A, 1, off))
        .heard(B, following(B))
        .heard(C, following(C))
        .after(250);
    expect(world.take()).toEqual(["host-b deposes 1"]);
    expect(world.route()).toBe("host-a 1");
    world
      .heard(B, primary(B, 2))
      .heard(A, report(A, { fence: fence(B, 2) }, off))
      .after(1000);
    expect([world.take(), world.route()]).toEqual([[], "host-b 2"]);
  });

  it("keeps the pool as primary while the pool's server fails on every other host", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    const program = { state: "fails", failed: { times: 3, atMs: 0, reason: "no such table" } } as const;
    for (let heartbeat = 0; heartbeat < 8; heartbeat += 1)
      world
        .heard(B, report(B, { fence: fence(A, 1), slot: 11, program }))
        .heard(C, report(C, { fence: fence(A, 1), slot: 11, program }))
        .heard(A, primary(A, 1, off))
        .after(250);
    expect(world.take()).toEqual([]);
    expect(world.dead(A).take()).toEqual(["host-b deposes 1"]);
  });

  it("is replaced by the host on which the pool's server has failed least often", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    const failed = (times: number) => ({ state: "fails", failed: { times, atMs: 0, reason: "no table" } }) as const;
    world
      .heard(B, report(B, { fence: fence(A, 1), slot: 11, program: failed(9) }))
      .heard(C, report(C, { fence: fence(A, 1), slot: 11, program: failed(4) }));
    expect(world.dead(A).take()).toEqual(["host-c deposes 1"]);
  });

  /** Host-a serves with a wrong clock for a minute, because no host with a better one can take over yet. */
  function longDistrusted(): World {
    const world = new World().atWork();
    world.nowMs += 1;
    for (let heartbeat = 0; heartbeat < 240; heartbeat += 1)
      world
        .heard(B, report(B, { fence: fence(A, 1), slot: 11, unfit: "restoring" }))
        .heard(C, report(C, { fence: fence(A, 1), slot: 11, unfit: "restoring" }))
        .heard(A, primary(A, 1, off))
        .after(250);
    expect(world.take()).toEqual([]);
    return world;
  }

  /** Host-b answers its order, and this is how long clients waited by the proxy's account. */
  function servedPhases(world: World): unknown {
    const { sentMs } = world.view().order!;
    const answer = { outcome: "serving" as const, reason: "", fence: fence(B, 2), phases: {} };
    world.nowMs += 30;
    world.tell({ type: "orderAnswered", pool: MAIN, host: B, sentMs, answer });
    return world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "served" && effect.event.epoch === 2
        ? [effect.event.phases]
        : [],
    );
  }

  it("costs clients nothing before another host is ordered to take over", () => {
    const world = longDistrusted().heard(B, following(B));
    expect(world.view().order?.phases).toEqual({ detected: 0, agreed: 0, ordered: 0 });
    expect(servedPhases(world)).toMatchObject([{ cause: "clock", detectedMs: 0, agreedMs: 0, totalMs: 30 }]);
  });

  it("has no negative phase if proxies agree once more after the order", () => {
    const before = longDistrusted().heard(B, following(B)).view();
    const incident = { ...before.incident!, agreedMs: before.incident!.orderedMs! + 8000 };
    const after = { ...before, state: "serving" as const };
    const events = poolEvents({ ...before, incident }, after, new Map(), incident.agreedMs + 1000);
    expect(events.at(-1)).toMatchObject({ phases: { agreedMs: 0, orderedMs: 0, servingMs: 9000 } });
  });

  it("is not the cause if it dies before that, and clients wait only from then on", () => {
    const world = longDistrusted();
    world.dead(A).heard(B, following(B)).after(1);
    expect(world.view().order?.phases["detected"]).toBeLessThan(1000);
    expect(servedPhases(world)).toMatchObject([{ cause: "refused" }]);
  });

  it.each([
    ["all other hosts distrust their own clocks, too", off, {}],
    ["no other can take over", {}, { unfit: "restoring" }],
  ])("stays primary when %s", (_, more, pool) => {
    const world = new World().atWork();
    world.nowMs += 1;
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1), ...pool }, more));
    world.heard(A, primary(A, 1, off));
    expect([world.take(), world.route(), world.view().state]).toEqual([[], "host-a 1", "serving"]);
  });

  it("is reported when it begins and when it ends, and not in between", () => {
    const world = new World().atWork();
    for (const more of [off, off, {}, {}]) {
      world.nowMs += 1;
      world.heard(B, following(B, more));
    }
    const notes = world.effects.flatMap((effect) => (effect.type === "event" ? [effect.event] : []));
    expect(notes).toEqual([
      { type: "quarantine", node: B, reason: off.quarantined },
      { type: "quarantine", node: B, reason: null },
    ]);
  });
});

describe("a host whose certificate has expired", () => {
  const reason = "tls.control.cert, tls.data.cert: the certificate of CN=m expired on 2026-01-01T00:00:00.000Z";
  const expired = { certificates: [{ reason, isRejected: true }] };
  const following = (host: typeof B, more = {}): ReturnType<typeof report> =>
    report(host, { fence: fence(A, 1), slot: host === B ? 12 : 11 }, more);

  it("is replaced by one whose certificate has not", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world.heard(B, following(B, expired)).heard(A, primary(A, 1, expired));
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("keeps its pool if all have expired, and the status does not call it served", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world
      .heard(B, following(B, expired))
      .heard(C, following(C, expired))
      .heard(A, primary(A, 1, expired));
    expect([world.take(), world.view().state]).toEqual([[], "serving"]);
    expect(statusOf(world).pools[0]).toMatchObject({ state: "waiting", trouble: expect.stringContaining("expired") });
  });

  it("stays a candidate if only its own wrong clock says so", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    const off = { ...expired, quarantined: "its clock is years ahead" };
    world.heard(B, following(B, off)).heard(C, following(C, off));
    expect(world.dead(A).take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a primary that reports that it does not serve", () => {
  it("is replaced at once when it is fenced in the same process", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    world.heard(A, report(A, { role: "fenced", fence: fence(A, 1) }));
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("is awaited when it restarted and takes over by itself, but no longer than a takeover may take", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    const starting = report(A, { role: "taking-over", takingOver: true, fence: fence(A, 1) }, { bootId: hex(9) });
    for (let index = 0; index < 19; index++) {
      world
        .heard(A, starting)
        .heard(B, report(B, { fence: fence(A, 1) }))
        .after(250);
    }
    expect(world.take()).toEqual([]);
    expect(
      world
        .heard(A, starting)
        .after(500)
        .heard(B, report(B, { fence: fence(A, 1) }))
        .take(),
    ).toHaveLength(1);
  });

  it("is awaited while it runs schema entries before it serves, and replaced at once when it dies", () => {
    const world = new World().atWork().dead(A);
    expect(world.take()).toEqual(["host-b deposes 1"]);
    const works = (fenced: number, forMs: number): HostReport =>
      report(B, {
        role: "taking-over",
        takingOver: true,
        fence: fence(fenced === 1 ? A : B, fenced),
        work: { what: "runs schema entry slow", forMs },
      });
    for (let index = 1; index < 400; index++) {
      // The host reports its own fence only when it has applied the journal.
      world
        .after(250)
        .heard(B, works(index < 100 ? 1 : 2, index * 250))
        .heard(C, report(C, { fence: fence(A, 1) }));
    }
    expect(world.take()).toEqual([]);
    expect(
      world
        .dead(B)
        .after(1000)
        .heard(C, report(C, { fence: fence(B, 2) }))
        .take(),
    ).toEqual(["host-c deposes 2"]);
  });

  it("is replaced after a moment when it restarted in a crash loop and waits for an order", () => {
    const world = new World().atWork();
    world.nowMs += 1;
    const waiting = report(A, { fence: fence(A, 1), takingOver: true, slot: 99 }, { bootId: hex(9) });
    expect(world.heard(A, waiting).take()).toEqual([]);
    expect(world.after(250).heard(A, waiting).take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a cluster in which all nodes start", () => {
  it("without any fence gets the best standby as primary once a takeover by itself would have taken too long", () => {
    const world = new World().heard(B, report(B)).heard(C, report(C));
    for (let index = 0; index < 19; index++) world.after(250).heard(B, report(B)).heard(C, report(C));
    expect(world.take()).toEqual([]);
    world.after(250).heard(B, report(B)).heard(C, report(C));
    expect(world.take()).toEqual(["host-b deposes nobody"]);
  });

  it("waits for an owner of the fence that this proxy has never reached, for the time of a takeover", () => {
    const world = new World().heard(B, report(B, { fence: fence(A, 3) })).dead(A);
    expect(world.verdict(A)).toBe("down: refused");
    expect(world.take()).toEqual([]);
    for (let index = 0; index < 20; index++) world.after(250).heard(B, report(B, { fence: fence(A, 3) }));
    expect(world.take()).toEqual(["host-b deposes 3"]);
  });

  it("waits as long for an owner of the fence that has not begun to take over", () => {
    const starting = report(A, { role: "offline", fence: fence(A, 3) }, { bootId: hex(9) });
    const world = new World().heard(B, report(B, { fence: fence(A, 3) }));
    for (let index = 0; index < 19; index++) world.heard(A, starting).after(250);
    expect(world.take()).toEqual([]);
    world
      .heard(A, starting)
      .after(250)
      .heard(B, report(B, { fence: fence(A, 3) }));
    expect(world.take()).toEqual(["host-b deposes 3"]);
  });

  it("waits for an owner of the fence that does not listen at its data address yet", () => {
    const world = new World().heard(B, report(B, { fence: fence(A, 3) }));
    const starting = report(A, { fence: fence(A, 3) }, { bootId: hex(9) });
    for (let index = 0; index < 3; index++) {
      world.nowMs += 20;
      world.tell({ type: "probeAnswered", host: A, sentMs: world.nowMs, report: starting }).dataFailed(A, "refused");
    }
    expect(world.verdict(A)).toBe("down: data-unreachable");
    expect(world.take()).toEqual([]);
  });

  it("never replaces an owner of the fence that rejects the messages of this proxy", () => {
    const world = new World().heard(B, report(B, { fence: fence(A, 3) }));
    for (let index = 0; index < 60; index++)
      world
        .after(250)
        .failed(A, "rejected")
        .heard(B, report(B, { fence: fence(A, 3) }));
    expect(world.take()).toEqual([]);
  });

  it("replaces an owner of the fence that is no longer in the configuration at once", () => {
    const gone = { ...fence(A, 3), owner: "host-z" };
    expect(new World().heard(B, report(B, { fence: gone })).take()).toEqual(["host-b deposes 3"]);
  });
});

it("the owner of a fence that only a standby has reported is deposed, too, if it never served and dies", () => {
  const world = new World().atWork();
  world.nowMs += 1;
  world
    .heard(C, report(C, { fence: fence(B, 2) }))
    .heard(B, report(B, { role: "taking-over", takingOver: true, fence: fence(B, 2) }));
  world.dead(B);
  expect(world.take()).toEqual(["host-a deposes 2"]);
});

describe("standbys to which a certificate prevents new connections", () => {
  const rejected = (world: World): World => {
    const { host, sentMs } = world.view().order!;
    return world.tell({
      type: "orderFailed",
      pool: MAIN,
      host,
      sentMs,
      kind: "rejected",
      reason: "certificate has expired",
      isMistrusted: true,
    });
  };
  /** Everybody still answers heartbeats on the connections that are open. */
  const pass = (world: World, ms: number): World => {
    for (const end = world.nowMs + ms; world.nowMs < end;)
      world
        .after(50)
        .heard(B, report(B, { fence: fence(A, 1), slot: 12 }))
        .heard(C, report(C, { fence: fence(A, 1), slot: 11 }));
    return world;
  };
  const asked = (world: World): string[] =>
    world.effects.flatMap((effect) => (effect.type === "askVote" ? [effect.host] : []));

  it("get one order each, then questions once a second, and the next order as soon as one answers", () => {
    const world = rejected(rejected(new World().atWork().dead(A)));
    const ended = world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "order-ended" ? [effect.event.reason] : [],
    );
    expect(ended).toEqual(["rejected: certificate has expired", "rejected: certificate has expired"]);
    expect(world.take()).toEqual(["host-b deposes 1", "host-c deposes 1"]);

    pass(world, 3500);
    expect(asked(world)).toEqual([B, C, B, C, B, C]);
    expect(world.take()).toEqual([]);
    expect(world.view().state).toBe("waiting");

    const answer = { verdict: "down" as const, reason: "", stillMs: 0 };
    world.tell({ type: "voteAnswered", pool: MAIN, host: C, fence: fence(A, 1).id, answer });
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("get another order after the time of a takeover even if they answer no question", () => {
    const world = rejected(rejected(new World().atWork().dead(A)));
    world.take();
    expect(pass(world, SETTINGS.takeoverMs + 100).take()).toEqual(["host-b deposes 1"]);
  });
});
