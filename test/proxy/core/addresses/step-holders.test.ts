import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { NodeId } from "../../../../shared/ids.ts";
import { evenMove, type Member } from "../../../../proxy/core/addresses/choose-holders.ts";
import { restoredState, snapshotOf } from "../../../../proxy/core/addresses/holder-snapshot.ts";
import { newHolderState } from "../../../../proxy/core/addresses/holder-state.ts";
import { proxyAt, stepHolders } from "../../../../proxy/core/addresses/step-holders.ts";
import { HolderWorld } from "./holder-world.ts";

/** Longer than any proxy needs to notice a silent one, with the beat that tells the others. */
const NOTICED_MS = 260;
const CALM_MS = 5000;
/** Until a host has noticed that it cannot write, and its proxy has given the address up. */
const LOST_MS = 3000;
/** Until proxies that have just started react as fast as they can. */
const SETTLED_MS = 45_000;

const [FIRST, SECOND, THIRD] = ["proxy-1", "proxy-2", "proxy-3"] as NodeId[] as [NodeId, NodeId, NodeId];

const NO_HOST = { routed: false, serves: false };
const SHARED = [{ address: "10.0.0.100", machine: "10.0.0.1" }];

function settled(addresses = 1, proxies = 3): HolderWorld {
  const world = new HolderWorld(proxies, addresses);
  world.run(SETTLED_MS);
  world.takeovers.length = 0;
  return world;
}

describe("the holder of a floating address", () => {
  it("is one proxy, and the shares are even from the start", () => {
    expect(settled(3).layout()).toEqual([[FIRST], [SECOND], [THIRD]]);
  });

  it.each([
    ["killed", (world: HolderWorld) => world.kill(FIRST)],
    ["paused", (world: HolderWorld) => world.pause(FIRST)],
    ["stopping", (world: HolderWorld) => world.change(FIRST, { leaving: true })],
    ["without the interface", (world: HolderWorld) => world.change(FIRST, { able: [] })],
  ])("changes soon after the old one was %s", (_, fail) => {
    const world = settled();
    fail(world);
    world.run(NOTICED_MS);
    expect(world.layout()).toEqual([[SECOND]]);
  });

  it.each([
    ["is another one without a host, if one stops that has none either", false, SECOND],
    ["stays one that leaves, while only that one has a host", true, FIRST],
  ])("%s", (_, hasHost, holder) => {
    const world = settled();
    for (const each of world.ids) world.change(each, { ready: false, routed: false });
    world.change(FIRST, { ready: hasHost, routed: hasHost });
    world.run(CALM_MS);
    world.change(FIRST, { leaving: true });
    world.run(NOTICED_MS);
    expect(world.layout()).toEqual([[holder]]);
  });

  it("is the proxy that announces it first, if two take it over at the same time", () => {
    const address = "10.0.0.100";
    const rules = { self: FIRST, proxies: [FIRST, SECOND, THIRD], addresses: [address] };
    const fitness = { ready: true, routed: true, leaving: false, shares: [], able: [address] };
    const beat = (from: NodeId, term: number) =>
      ({ type: "beat", from, report: { ...fitness, claims: [{ address, term }] } }) as const;
    const own = stepHolders(
      newHolderState(0),
      { type: "own", fitness, writer: null, prospect: "none", answeredMs: 0, doubts: false, epochs: 1 },
      0,
      rules,
    );
    const heard = stepHolders(own, beat(SECOND, 3), 10, rules);
    const leaving = { ...beat(SECOND, 3).report, leaving: true };
    const claiming = stepHolders(heard, { type: "beat", from: SECOND, report: leaving }, 300, rules);
    expect([...claiming.claims]).toEqual([[address, 4]]);
    expect([...stepHolders(claiming, beat(THIRD, 4), 310, rules).claims]).toEqual([]);
    const announced = stepHolders(claiming, { type: "announced", address }, 310, rules);
    expect([...stepHolders(announced, beat(THIRD, 4), 320, rules).claims]).toEqual([[address, 4]]);
  });

  it("knows which proxy's machine also uses the address, long after it last heard it", () => {
    const rules = { self: FIRST, proxies: [FIRST, SECOND], addresses: ["10.0.0.100"] };
    const fitness = { ready: true, routed: true, leaving: false, shares: [], able: [], claims: [] };
    const report = { ...fitness, hardware: ["02:00:00:00:00:02"] };
    const heard = stepHolders(newHolderState(0), { type: "beat", from: SECOND, report }, 0, rules);
    const later = stepHolders(heard, { type: "tick" }, 3_600_000, rules);
    expect(["02:00:00:00:00:02", "02:00:00:00:00:03"].map((one) => proxyAt(later, one))).toEqual([SECOND, null]);
  });

  it("knows the proxy that still has connections while the last one stops", () => {
    const world = settled();
    world.change(FIRST, { leaving: true, shares: SHARED });
    world.run(NOTICED_MS);
    expect(world.passing(SECOND)).toEqual([["10.0.0.100", "10.0.0.1"]]);
    world.kill(FIRST);
    world.refuse(FIRST);
    world.run(NOTICED_MS);
    expect(world.passing(SECOND)).toEqual([]);
  });

  it("leaves connections to a stopping proxy whose beats come late, but not for ever", () => {
    const world = settled();
    world.change(FIRST, { leaving: true, shares: SHARED });
    world.run(NOTICED_MS);
    world.pause(FIRST);
    world.run(1000);
    expect(world.passing(SECOND)).toEqual([["10.0.0.100", "10.0.0.1"]]);
    world.run(CALM_MS);
    expect(world.passing(SECOND)).toEqual([]);
  });

  it("is another one sooner if the machine says that the process is gone, unless a beat refutes it", () => {
    const world = settled();
    world.refuse(THIRD);
    world.run(CALM_MS);
    world.kill(FIRST);
    world.refuse(FIRST);
    world.run(130);
    expect([world.layout(), world.takeovers.length]).toEqual([[[SECOND]], 1]);
  });

  it("is found on each side of a partition, and is one proxy again afterwards", () => {
    const world = settled();
    world.cut = new Set([FIRST]);
    world.run(CALM_MS);
    expect(world.layout()).toEqual([[FIRST, SECOND]]);
    world.cut = new Set();
    world.run(NOTICED_MS);
    expect(world.layout()).toEqual([[SECOND]]);
  });

  it.each(Array.from({ length: 20 }, (_, at) => at + 1))(
    "is announced again after a partition, whichever proxy hears the other first (seed %i)",
    (seed) => {
      const world = new HolderWorld(2, 1, seed);
      world.run(SETTLED_MS);
      world.cut = new Set([FIRST]);
      world.run(CALM_MS);
      const before = world.announcements(SECOND, "10.0.0.100");
      world.cut = new Set();
      world.run(NOTICED_MS);
      expect(world.layout()).toEqual([[SECOND]]);
      expect(world.announcements(SECOND, "10.0.0.100")).toBeGreaterThan(before);
      const after = world.announcements(SECOND, "10.0.0.100");
      world.run(CALM_MS);
      expect(world.announcements(SECOND, "10.0.0.100")).toBe(after);
    },
  );

  it("is announced again if a machine outside the cluster uses it, but not all the time", () => {
    const world = settled();
    const announced = (): number => world.announcements(FIRST, "10.0.0.100");
    const before = announced();
    for (let heard = 0; heard < 100; heard += 1) {
      world.hearRival(FIRST, "10.0.0.100");
      world.run(50);
    }
    expect(announced()).toBe(before + 1);
    world.run(CALM_MS);
    world.hearRival(FIRST, "10.0.0.100");
    expect(announced()).toBe(before + 2);
    expect(world.layout()).toEqual([[FIRST]]);
  });

  it("is absent, in the view of all proxies, while no machine can have the address", () => {
    const world = settled();
    for (const id of world.ids) world.change(id, { able: [] });
    world.run(NOTICED_MS);
    expect(world.ids.map((id) => world.seenBy(id))).toEqual([[null], [null], [null]]);
    world.change(FIRST, { able: ["10.0.0.100"] });
    world.run(NOTICED_MS);
    expect(world.ids.map((id) => world.seenBy(id))).toEqual([[FIRST], [FIRST], [FIRST]]);
  });

  it("stays the only claimant after the commands of all proxies have failed, one after the other", () => {
    const world = settled();
    for (const id of world.ids) world.change(id, { barred: true });
    for (const id of world.ids) {
      world.change(id, { able: [] });
      world.run(NOTICED_MS);
    }
    expect(world.layout()).toEqual([[FIRST]]);
  });

  it("is absent while proxies try and no machine gets the address", () => {
    const world = new HolderWorld(2, 1);
    for (const id of world.ids) world.change(id, { barred: true });
    for (let steps = 0; steps < 200; steps += 1) {
      world.run(50);
      expect(world.ids.map((id) => world.seenBy(id))).toEqual([[null], [null]]);
    }
  });

  it("is never a proxy that is cut off from the others and from every host", () => {
    const world = settled();
    world.cut = new Set([SECOND]);
    world.run(1000);
    world.change(SECOND, NO_HOST);
    for (let steps = 0; steps < 100; steps += 1) {
      world.run(50);
      expect(world.layout()).toEqual([[FIRST]]);
    }
    world.cut = new Set();
    world.run(NOTICED_MS);
    expect([world.layout(), world.takeovers]).toEqual([[[FIRST]], []]);
  });

  it("is one proxy again soon after its holder was cut off from the others and from every host", () => {
    const world = settled();
    world.cut = new Set([FIRST]);
    world.change(FIRST, NO_HOST);
    world.run(2500);
    expect(world.layout()).toEqual([[SECOND]]);
  });

  it.each([
    ["was the holder", FIRST],
    ["was not the holder", SECOND],
  ])("is no proxy that hears only a host which cannot write, although it %s", (_, lost) => {
    const world = settled();
    world.cut = new Set([lost]);
    world.change(lost, { writes: false });
    world.run(LOST_MS);
    const other = lost === FIRST ? SECOND : FIRST;
    for (let steps = 0; steps < 200; steps += 1) {
      expect(world.layout()).toEqual([[other]]);
      world.run(50);
    }
    expect(world.takeovers).toEqual(lost === FIRST ? ["proxy-2 10.0.0.100"] : []);
  });

  it.each(Array.from({ length: 10 }, (_, at) => at + 1))(
    "stays the same when a proxy that was cut off hears the others again, whichever it hears first (seed %i)",
    (seed) => {
      const world = new HolderWorld(3, 1, seed);
      world.run(SETTLED_MS);
      world.cut = new Set([FIRST]);
      world.change(FIRST, { writes: false });
      world.run(CALM_MS);
      expect(world.layout()).toEqual([[SECOND]]);
      world.takeovers.length = 0;
      world.cut = new Set();
      world.run(CALM_MS);
      expect([world.layout(), world.takeovers]).toEqual([[[SECOND]], []]);
    },
  );

  it("stays the same while the vault is away for all hosts, and is another one if it dies then", () => {
    const world = settled();
    for (const id of world.ids) world.change(id, { writes: false });
    world.run(60_000);
    expect([world.layout(), world.takeovers]).toEqual([[[FIRST]], []]);
    world.kill(FIRST);
    world.run(CALM_MS);
    expect(world.layout()).toEqual([[SECOND]]);
    for (const id of world.ids) world.change(id, { writes: true });
    world.run(CALM_MS);
    expect(world.takeovers).toEqual(["proxy-2 10.0.0.100"]);
  });

  it("stays a single proxy, whatever its host can do", () => {
    const world = settled(1, 1);
    world.change(FIRST, { writes: false });
    world.run(60_000);
    expect([world.layout(), world.takeovers]).toEqual([[[FIRST]], []]);
  });

  it("stays the last of three proxies after a pause, and while its host restarts", () => {
    const world = settled();
    world.kill(SECOND);
    world.kill(THIRD);
    world.run(CALM_MS);
    world.pause(FIRST);
    world.run(60_000);
    world.resume(FIRST);
    world.hearRival(FIRST, "10.0.0.100");
    world.run(CALM_MS);
    world.change(FIRST, NO_HOST);
    world.run(1500);
    world.change(FIRST, { routed: true, serves: true });
    world.run(CALM_MS);
    expect([world.layout(), world.takeovers]).toEqual([[[FIRST]], []]);
  });

  it.each([
    ["no host takes over", NO_HOST],
    ["its host cannot write", { writes: false }],
  ])("is the survivor of two proxies, which gives the address up when %s for long", (_, trouble) => {
    const world = settled(1, 2);
    world.kill(FIRST);
    world.change(SECOND, trouble);
    world.run(CALM_MS);
    expect(world.layout()).toEqual([[SECOND]]);
    world.run(CALM_MS + 500);
    expect(world.layout()).toEqual([[]]);
    world.change(SECOND, { routed: true, serves: true, writes: true });
    world.run(100);
    expect(world.layout()).toEqual([[SECOND]]);
  });

  it("is the last of three proxies, if it has a host", () => {
    const world = settled();
    world.kill(FIRST);
    world.kill(SECOND);
    world.run(CALM_MS);
    expect(world.layout()).toEqual([[THIRD]]);
  });

  it("gives the address up after a pause before it does anything else", () => {
    const world = settled();
    world.pause(FIRST);
    world.run(CALM_MS);
    world.resume(FIRST);
    expect(world.claimants("10.0.0.100")).toEqual([SECOND]);
  });

  it("comes back after a pause of all proxies without a takeover", () => {
    const world = settled();
    for (const id of world.ids) world.pause(id);
    world.run(CALM_MS);
    for (const id of world.ids) world.resume(id);
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
  });

  it("does not change while a host takes over and no proxy has one", () => {
    const world = settled();
    for (const id of world.ids) {
      world.change(id, { routed: false });
      world.run(100);
    }
    world.run(10_000);
    for (const id of [SECOND, THIRD, FIRST]) {
      world.change(id, { routed: true });
      world.run(100);
    }
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
  });

  it.each([0, 100])(
    "does not change while it sends the requests that have waited, %i ms after a host serves again",
    (laterMs) => {
      const world = settled();
      for (const id of world.ids) world.change(id, { routed: false });
      world.run(10_000);
      for (const id of world.ids) world.change(id, { routed: true });
      world.run(laterMs);
      world.pause(FIRST);
      world.run(800);
      world.resume(FIRST);
      world.run(CALM_MS);
      expect(world.takeovers).toEqual([]);
    },
  );

  it("does not change while it sends the requests that have waited, after a handover that no beat has shown", () => {
    const world = settled();
    world.run(10_000);
    world.pause(FIRST);
    world.epochs += 1;
    world.run(800);
    world.resume(FIRST);
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
  });

  it("does not change if its beats are late while a planned handover begins, which only the others have told yet", () => {
    const world = settled();
    world.run(10_000);
    world.pause(FIRST);
    for (const id of world.ids) world.change(id, { routed: false });
    world.run(800);
    world.resume(FIRST);
    for (const id of world.ids) world.change(id, { routed: true });
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
  });

  it("does not change if its beats are late while requests wait for a pool that no proxy can serve", () => {
    const world = settled();
    for (const id of world.ids) world.change(id, { prospect: "standby" });
    world.run(10_000);
    world.pause(FIRST);
    world.run(800);
    world.resume(FIRST);
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
  });

  it("changes when it alone has no host", () => {
    const world = settled();
    world.change(FIRST, { routed: false });
    world.run(1500);
    expect(world.layout()).toEqual([[FIRST]]);
    world.run(1000);
    expect(world.layout()).toEqual([[SECOND]]);
  });

  it("is never a proxy that is not ready", () => {
    const world = settled();
    for (const id of world.ids) world.change(id, { ready: false });
    world.run(CALM_MS);
    expect(world.layout()).toEqual([[FIRST]]);
    world.kill(FIRST);
    world.run(CALM_MS);
    expect(world.layout()).toEqual([[]]);
    world.change(THIRD, { ready: true });
    world.run(100);
    expect(world.layout()).toEqual([[THIRD]]);
  });

  it.each([
    [true, [1, 2, 2, 2]],
    [false, [0, 1, 1, 2]],
  ])("changes for even shares one address at a time, and waits for an offer (offered: %s)", (canShare, expected) => {
    const world = Object.assign(settled(3), { canShare });
    for (const id of [SECOND, THIRD]) world.kill(id);
    world.run(CALM_MS);
    for (const id of [SECOND, THIRD]) world.start(id);
    world.takeovers.length = 0;
    expect(expected.map(() => (world.run(31_000), world.takeovers.length))).toEqual(expected);
  });

  it.each([
    { canShare: true, hostsHang: false },
    { canShare: false, hostsHang: false },
    { canShare: true, hostsHang: true },
  ])("stays while the vault hangs, and evens the shares later: %j", ({ canShare, hostsHang }) => {
    const world = Object.assign(settled(2, 2), { canShare, hostsHang });
    world.kill(FIRST);
    world.run(CALM_MS);
    world.start(FIRST);
    world.run(24_000);
    for (const id of world.ids) world.change(id, { writes: false });
    world.run(90_000);
    expect(world.layout()).toEqual([[SECOND], [SECOND]]);
    for (const id of world.ids) world.change(id, { writes: true });
    // The requests that have waited get their answers first.
    world.run(20_000);
    expect(world.layout()).toEqual([[SECOND], [SECOND]]);
    world.run(canShare ? 12_000 : 42_000);
    expect(world.layout()).toEqual([[SECOND], [FIRST]]);
  });

  it("stays if a proxy that was cut off reaches its hosts before it hears beats", () => {
    const world = Object.assign(settled(), { byCommand: ["10.0.0.100"], cut: new Set([THIRD]) });
    world.change(THIRD, NO_HOST);
    world.run(40_000);
    world.change(THIRD, { routed: true, serves: true });
    world.run(2500);
    world.cut.clear();
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
  });

  it("may be silent for a second on an overloaded machine, unless its process has ended", () => {
    const world = Object.assign(settled(), { overloaded: true });
    world.run(CALM_MS);
    world.pause(FIRST);
    world.run(700);
    world.resume(FIRST);
    world.run(CALM_MS);
    expect(world.takeovers).toEqual([]);
    world.kill(FIRST);
    world.run(50);
    world.refuse(FIRST);
    world.run(NOTICED_MS);
    expect(world.layout()).toEqual([[SECOND]]);
  });

  it("changes for even shares at the address whose clients keep their connections", () => {
    const addresses = ["10.0.0.100", "10.0.1.100"];
    const fitness = { ready: true, routed: true, leaving: false, shares: [], able: addresses };
    const members: Member[] = [
      {
        id: FIRST,
        fitness,
        routedForMs: SETTLED_MS,
        servingForMs: SETTLED_MS,
        claims: new Map(addresses.map((address) => [address, 1])),
      },
      { id: SECOND, fitness, routedForMs: SETTLED_MS, servingForMs: SETTLED_MS, claims: new Map() },
    ];
    const moved = addresses.map((routed) => evenMove(members, { addresses, byCommand: [routed] })?.address);
    expect(moved).toEqual(addresses.toReversed());
  });

  it("does not change because a proxy returns, until the shares are uneven for long", () => {
    const world = settled(2, 2);
    world.kill(FIRST);
    world.run(CALM_MS);
    world.start(FIRST);
    world.run(20_000);
    expect(world.layout()).toEqual([[SECOND], [SECOND]]);
    world.run(20_000);
    expect(world.layout()).toEqual([[SECOND], [FIRST]]);
    world.takeovers.length = 0;
    world.run(200_000);
    expect(world.takeovers).toEqual([]);
  });
});

const id = fc.constantFrom(FIRST, SECOND, THIRD);
const fault = fc.oneof(
  fc.record({ what: fc.constantFrom("kill", "start", "pause", "resume", "cut", "heal", "stop" as const), id }),
  fc.record({ what: fc.constantFrom("unroute", "route" as const), id }),
);
type Fault = typeof fault extends fc.Arbitrary<infer T> ? T : never;

function happen(world: HolderWorld, { what, id: at }: Fault): void {
  if (what === "kill" || what === "start" || what === "pause" || what === "resume") return world[what](at);
  if (what === "cut") world.cut = new Set([at]);
  else if (what === "heal") world.cut = new Set();
  else if (what === "stop") world.change(at, { leaving: true });
  else world.change(at, { routed: what === "route" });
}

describe("after any faults, on a network that loses beats", () => {
  it("each address has one holder, all proxies agree on it, and it stays", async () => {
    const history = fc.array(fc.record({ fault, thenMs: fc.nat(3000) }), { maxLength: 12 });
    await fc.assert(
      fc.property(history, fc.integer({ min: 1, max: 4 }), fc.nat(), (faults, addresses, seed) => {
        const world = new HolderWorld(3, addresses, seed);
        world.loss = 5;
        for (const { fault: made, thenMs } of faults) {
          happen(world, made);
          world.run(thenMs);
        }
        world.loss = 0;
        world.cut = new Set();
        for (const each of world.ids) {
          world.resume(each);
          world.start(each);
          world.change(each, { leaving: false, routed: true });
        }
        world.run(CALM_MS);
        const holders = world.layout().map((claimants) => claimants.join());
        for (const each of world.ids) expect(world.seenBy(each)).toEqual(holders);
        world.takeovers.length = 0;
        world.run(CALM_MS);
        expect(world.takeovers).toEqual([]);
        world.run(120_000);
        const shares = world.ids.map((each) => world.layout().filter(([holder]) => holder === each).length);
        expect(Math.max(...shares) - Math.min(...shares)).toBeLessThanOrEqual(1);
      }),
      { numRuns: 10 },
    );
  });
});

it("a proxy still knows after a reload that another one has stalled", () => {
  const report = { ready: true, routed: true, leaving: false, shares: [], able: [], claims: [] };
  const peer = {
    report,
    heardMs: 9000,
    isRefused: false,
    gapMs: 50,
    slackMs: 0,
    routedMs: 0,
    servingMs: 0,
    stalledMs: 7000,
  };
  const snapshot = snapshotOf({ ...newHolderState(9000), peers: new Map([[SECOND, peer]]) });
  expect(restoredState(snapshot, 500).peers.get(SECOND)?.stalledMs).toBe(-1500);
});

it("a proxy that becomes ready leaves an address to one whose command runs already, while that one lives", () => {
  const world = new HolderWorld(3, 1);
  for (const id of world.ids) world.change(id, { ready: false, barred: true });
  world.run(SETTLED_MS);
  world.change(THIRD, { ready: true, moving: ["10.0.0.100"] });
  world.run(CALM_MS);
  for (const id of [FIRST, SECOND]) world.change(id, { ready: true });
  world.run(CALM_MS);
  expect(world.layout()).toEqual([[THIRD]]);
  world.kill(THIRD);
  world.run(NOTICED_MS);
  expect(world.layout()).toEqual([[FIRST]]);
});

it.each([1, 2, 3, 4, 5, 6])(
  "only one of three proxies that become ready together takes a new address: seed %i",
  (seed) => {
    const world = new HolderWorld(3, 1, seed);
    for (const id of world.ids) world.change(id, { ready: false, barred: true });
    world.run(CALM_MS);
    for (const id of world.ids) world.change(id, { ready: true });
    world.run(CALM_MS);
    expect(world.takeovers).toEqual(["proxy-1 10.0.0.100"]);
  },
);

it("a proxy that is ready half a second before the others takes no more than its share", () => {
  const world = new HolderWorld(3, 2);
  for (const id of world.ids) world.change(id, { ready: false });
  world.run(CALM_MS);
  world.change(THIRD, { ready: true });
  world.run(500);
  for (const id of world.ids) world.change(id, { ready: true });
  world.run(CALM_MS);
  expect(world.layout()).toEqual([[FIRST], [SECOND]]);
});
