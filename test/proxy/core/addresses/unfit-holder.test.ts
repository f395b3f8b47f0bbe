/** The holder fails while the other proxies are not at their best either. */
import { expect, it } from "vitest";
import type { NodeId } from "../../../../shared/ids.ts";
import { HolderWorld } from "./holder-world.ts";

const [FIRST, SECOND, THIRD] = ["proxy-1", "proxy-2", "proxy-3"] as NodeId[] as [NodeId, NodeId, NodeId];

function settled(): HolderWorld {
  const world = new HolderWorld(3, 1);
  world.run(45_000);
  return world;
}

it("a proxy that never heard the paused holder learns its term from a third one, and keeps the address", () => {
  const world = settled();
  world.kill(FIRST);
  world.run(2000);
  expect(world.layout()).toEqual([[SECOND]]);
  world.pause(SECOND);
  world.start(FIRST);
  world.run(1000);
  expect(world.layout()).toEqual([[FIRST]]);
  world.resume(SECOND);
  world.run(1000);
  expect(world.layout()).toEqual([[FIRST]]);
});

it("a holder that serves no pool loses the address to a proxy that serves most, while some pool always waits", () => {
  const world = settled();
  for (const id of world.ids) world.change(id, { routed: false, serving: id === THIRD });
  world.run(1500);
  expect(world.layout()).toEqual([[FIRST]]);
  world.run(1000);
  expect(world.layout()).toEqual([[THIRD]]);
  world.run(30_000);
  expect(world.layout()).toEqual([[THIRD]]);
});

it.each([
  [5000, FIRST],
  [9000, SECOND],
])("a holder that gets its first pool back %i ms after the others leaves the address at %s", (lateMs, holder) => {
  const world = settled();
  for (const id of world.ids) world.change(id, { routed: false, serving: false });
  world.run(20_000);
  world.change(SECOND, { serving: true });
  world.run(lateMs);
  expect(world.layout()).toEqual([[holder]]);
});

it("an older holder, which does not say whether it serves some pool, keeps the address", () => {
  const world = settled();
  for (const id of world.ids) world.change(id, { routed: false, ...(id !== FIRST && { serving: true }) });
  world.run(30_000);
  expect(world.layout()).toEqual([[FIRST]]);
});

it("a holder on an overloaded machine keeps the address through a stall of two seconds, and loses it when it dies", () => {
  const world = Object.assign(settled(), { overloaded: true });
  world.run(100);
  world.pause(FIRST);
  world.run(2000);
  world.resume(FIRST);
  world.run(3000);
  expect(world.layout()).toEqual([[FIRST]]);
  world.kill(FIRST);
  world.run(2700);
  expect(world.layout()).toEqual([[SECOND]]);
});

it.each([
  [7000, FIRST],
  [9000, SECOND],
])("an overloaded holder that alone misses the primary for %i ms leaves the address at %s", (missedMs, holder) => {
  const world = Object.assign(settled(), { overloaded: true });
  world.run(20_000);
  world.change(FIRST, { routed: false });
  world.run(missedMs);
  expect(world.layout()).toEqual([[holder]]);
});

it.each([
  [4000, FIRST],
  [9000, SECOND],
])(
  "an overloaded holder that hears of a new primary %i ms after the others leaves the address at %s",
  (lateMs, holder) => {
    const world = Object.assign(settled(), { overloaded: true });
    for (const id of world.ids) world.change(id, { routed: false });
    world.run(3000);
    world.change(SECOND, { routed: true });
    world.run(lateMs);
    expect(world.layout()).toEqual([[holder]]);
  },
);
