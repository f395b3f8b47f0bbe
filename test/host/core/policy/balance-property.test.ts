/**
 * Hosts balance independently, with slightly old information. The result must be even, take few unneeded moves, and be
 * stable.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Dice } from "../../../simulation/dice.ts";
import { BalancingHosts } from "./balancing-hosts.ts";

const SEED = 35;
const RUNS = 40;
/** Maximum number of unneeded moves, if moves are refused and if hosts die. */
const SPARE_MOVES = { refused: 3, died: 1 };
const MINUTE_MS = 60_000;
/** Time for the largest number of moves, at the pace of the first host. */
const ENOUGH_MS = 9 * MINUTE_MS;
/** Longer than the longest turn and the pause after a takeover. */
const REST_MS = 3 * MINUTE_MS;

const loads = fc.array(fc.nat(12), { minLength: 2, maxLength: 6 }).filter((all) => sum(all) >= 1 && sum(all) <= 30);
const seed = fc.nat(1_000_000);
const sum = (all: readonly number[]): number => all.reduce((total, one) => total + one, 0);

/** Returns the minimum number of moves after which no two hosts differ by more than one pool. */
function movesNeeded(all: readonly number[]): number {
  const [least, more] = [Math.floor(sum(all) / all.length), sum(all) % all.length];
  const goals = all
    .toSorted((one, other) => other - one)
    .map((load, at) => [load, least + (at < more ? 1 : 0)] as const);
  return sum(goals.map(([load, goal]) => Math.max(0, load - goal)));
}

function expectEven({ loads: all, isMoving }: BalancingHosts): void {
  expect(isMoving).toBe(false);
  expect((all[0] ?? 0) - (all.at(-1) ?? 0)).toBeLessThanOrEqual(1);
}

function expectStill(hosts: BalancingHosts): void {
  const { moves, backs } = hosts;
  hosts.pass(REST_MS);
  expect([hosts.moves, hosts.backs]).toEqual([moves, backs]);
}

test("hosts with any distribution of pools even it out with the fewest moves, one at a time, and then rest", async () => {
  const property = fc.property(loads, seed, (all, seed) => {
    const hosts = new BalancingHosts({ dice: new Dice(seed), loads: all });
    hosts.pass(ENOUGH_MS);
    expectEven(hosts);
    expect(hosts.moves).toBe(movesNeeded(all));
    expect(hosts.mostMoving).toBeLessThanOrEqual(1);
    expectStill(hosts);
  });
  await fc.assert(property, { seed: SEED, numRuns: RUNS });
});

test("hosts even out their pools though a third of the moves is refused", async () => {
  const property = fc.property(loads, seed, (all, seed) => {
    const hosts = new BalancingHosts({ dice: new Dice(seed), loads: all, refusal: 1 / 3 });
    hosts.pass(2 * ENOUGH_MS);
    expectEven(hosts);
    // The next host may have acted too, so that the first one has to move a pool back.
    expect(hosts.moves - movesNeeded(all)).toBeLessThanOrEqual(SPARE_MOVES.refused);
    expectStill(hosts);
  });
  await fc.assert(property, { seed: SEED, numRuns: RUNS });
});

const happening = fc.record({ host: fc.nat(5), starts: fc.boolean(), passMs: fc.nat(90_000) });

test("hosts even out their pools after some of them died and came back", async () => {
  const property = fc.property(loads, seed, fc.array(happening, { maxLength: 12 }), (all, seed, happenings) => {
    const hosts = new BalancingHosts({ dice: new Dice(seed), loads: all });
    for (const { host, starts, passMs } of happenings) {
      hosts.pass(passMs);
      if (starts) hosts.start(host);
      else hosts.kill(host);
    }
    // The dead host's pools are served again.
    hosts.pass(3000);
    const [before, needed] = [hosts.moves, movesNeeded(hosts.loads)];
    hosts.pass(ENOUGH_MS);
    expectEven(hosts);
    expect(hosts.moves - before - needed).toBeLessThanOrEqual(SPARE_MOVES.died);
    expectStill(hosts);
  });
  await fc.assert(property, { seed: SEED, numRuns: RUNS });
});

test("hosts with balancing and failback serve ordered pools by their order, even out the others, and then rest", async () => {
  const order = fc.subarray([0, 1, 2, 3, 4, 5]).chain((hosts) => fc.shuffledSubarray(hosts));
  const property = fc.property(
    loads,
    seed,
    fc.array(order, { maxLength: 12 }),
    fc.nat(5),
    (all, seed, orders, dead) => {
      const known = orders.map((hosts) => hosts.filter((host) => host < all.length));
      const hosts = new BalancingHosts({ dice: new Dice(seed), loads: all, orders: known });
      hosts.pass(2 * MINUTE_MS);
      hosts.kill(dead);
      hosts.pass(2 * MINUTE_MS);
      hosts.start(dead);
      hosts.pass(ENOUGH_MS);
      expect(hosts.astray).toEqual([]);
      const fewest = Math.min(...hosts.loads);
      for (const [free, carries] of hosts.free) if (free > 0) expect(carries - fewest).toBeLessThanOrEqual(1);
      expectStill(hosts);
    },
  );
  await fc.assert(property, { seed: SEED, numRuns: RUNS });
});
