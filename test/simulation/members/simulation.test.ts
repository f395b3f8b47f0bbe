/** Plays a vault on the disks of members, each time from a seed. `SEED=n npm run simulate -- --members` repeats one. */
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

const FIXED = 3;
const FRESH = 4;
const FIRST_FRESH = 1_000_000 + Math.floor(Math.random() * 1_000_000_000);

test.each([
  [FIXED, 1],
  [FRESH, FIRST_FRESH],
])("the vaults of %i seeds from %i on keep each name for ever", async (count, from) => {
  for (let seed = from; seed < from + count; seed += 1) expect((await simulate({ seed })).failure?.text ?? "").toBe("");
});

test.each([
  [246_506_970, "a disk was lost while it had the only whole copy of a value"],
  [5004, "no member repaired a large value, so that two disks had damaged it when the third was lost"],
])("seed %i: %s", async (seed) => {
  expect((await simulate({ seed })).failure?.text ?? "").toBe("");
});

test("the same seed gives the same vault, to the last event", async () => {
  const [one, other] = [await simulate({ seed: 2 }), await simulate({ seed: 2 })];
  expect(one.acknowledged).toBeGreaterThan(0);
  expect(other).toEqual(one);
});
