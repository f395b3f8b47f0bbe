/** A proxy hears no other one, and has lost its primary: it is the survivor, or it is cut off. */
import { expect, it } from "vitest";
import type { NodeId } from "../../../../shared/ids.ts";
import { HolderWorld } from "./holder-world.ts";

const [FIRST, SECOND] = ["proxy-1", "proxy-2"] as NodeId[] as [NodeId, NodeId];
const ADDRESS = "10.0.0.100";
const NO_PRIMARY = { routed: false, serves: false };

function settled(proxies: number): HolderWorld {
  const world = new HolderWorld(proxies, 1);
  world.run(45_000);
  world.takeovers.length = 0;
  return world;
}

it.each([2, 3])("the last of %i proxies keeps its address through a takeover with a long schema entry", (count) => {
  const world = settled(count);
  for (const id of world.ids.slice(1)) world.kill(id);
  world.change(FIRST, { ...NO_PRIMARY, prospect: "standby" });
  world.run(5000);
  world.change(FIRST, { prospect: "takeover" });
  world.run(60_000);
  expect([world.layout(), world.takeovers]).toEqual([[[FIRST]], []]);
});

it.each([
  [2, "elsewhere", 3500],
  [3, "elsewhere", 3500],
  [3, "standby", 11_000],
] as const)("a cut-off holder of %i with the prospect %s has given up after %i ms", (count, prospect, afterMs) => {
  const world = settled(count);
  world.cut = new Set([FIRST]);
  world.change(FIRST, { ...NO_PRIMARY, prospect });
  world.run(afterMs);
  expect(world.layout()).toEqual([[SECOND]]);
});

it.each([true, false])("one proxy of two asks the network first if its primary is silent, too: %s", (doubts) => {
  const world = settled(2);
  world.cut = new Set([SECOND]);
  world.change(SECOND, { doubts, barred: true });
  world.run(1000);
  expect([world.layout(), world.asks(SECOND, ADDRESS)]).toEqual([[[FIRST, SECOND]], doubts]);
});

it("the holder beside the primary leads its address back, and the cut-off one of two does not defend it", () => {
  const world = settled(2);
  const counts = (): number[] => world.ids.map((id) => world.announcements(id, ADDRESS));
  world.cut = new Set([SECOND]);
  world.change(SECOND, { ...NO_PRIMARY, prospect: "standby" });
  world.run(2000);
  const [first = 0, second] = counts();
  world.run(1500);
  world.hearRival(SECOND, ADDRESS);
  expect(counts()).toEqual([first + 1, second]);
});

it("a cut-off holder gives up when the others take pools over, although its host still serves some", () => {
  const world = settled(3);
  world.cut = new Set([FIRST]);
  world.change(FIRST, { routed: false, prospect: "outvoted" });
  world.run(3000);
  expect(world.layout()).toEqual([[SECOND]]);
});

it("a cut-off holder that hears another machine use its address neither defends it nor waits for its standby", () => {
  const world = settled(3);
  const before = world.announcements(FIRST, ADDRESS);
  world.cut = new Set([FIRST]);
  world.run(500);
  world.hearRival(FIRST, ADDRESS);
  world.change(FIRST, { ...NO_PRIMARY, prospect: "standby" });
  world.run(2500);
  expect([world.layout(), world.announcements(FIRST, ADDRESS)]).toEqual([[[SECOND]], before]);
});

it.each([
  [3, FIRST, true],
  [3, SECOND, true],
  [2, FIRST, true],
  [2, SECOND, false],
])("a cluster of %i loses its link to %s, which then withholds its command for a while: %s", (count, id, waits) => {
  const world = settled(count);
  world.cut = new Set([id]);
  // Its command has not run, so it has not announced the address.
  world.change(SECOND, { barred: true });
  world.run(5000);
  expect(world.withholdsCommand(id, ADDRESS)).toBe(waits);
  world.run(7000);
  expect(world.withholdsCommand(id, ADDRESS)).toBe(false);
});
