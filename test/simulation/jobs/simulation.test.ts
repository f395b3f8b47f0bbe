/** Plays the jobs of pools, each from a seed. `SEED=n npm run simulate -- --jobs` repeats one. */
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

const FIXED = 40;
const FRESH = 10;
const FIRST_FRESH = 1_000_000 + Math.floor(Math.random() * 1_000_000_000);

test.each([
  [FIXED, 1],
  [FRESH, FIRST_FRESH],
])("the jobs of %i seeds from %i on take effect as they must", async (count, from) => {
  for (let seed = from; seed < from + count; seed += 1) expect((await simulate({ seed })).failure?.text ?? "").toBe("");
});

/** Mistakes that these seeds found. */
test.each([
  [36, "an attempt that slept for more than a day ended the next job with its key"],
  [88, "a clock that was a year ahead kept a key for ever"],
  [101, "a worker beside a standby ran a job before its copy had the commit that added it"],
  [237_944_435, "the simulation let a standby lag and the vault stall for 5 s after the faults had ended"],
])("seed %i: %s", async (seed) => expect((await simulate({ seed })).failure?.text ?? "").toBe(""));

test("the same seed gives the same jobs, to the last event", async () => {
  const [one, other] = [await simulate({ seed: 2 }), await simulate({ seed: 2 })];
  expect(one.acknowledged).toBeGreaterThan(0);
  expect(other).toEqual(one);
});
