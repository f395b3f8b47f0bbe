/**
 * Regression tests and mutations name the seeds that found an error. Each timer of a node draws from the seed, so one new
 * timer turns all of them into other runs, which may no longer reach that error. This test tells so at once.
 */
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

const ADVICE =
  "The known seeds give other runs now. If that cannot be avoided, run test/simulation/find-mutations.ts and the slow tests of the simulation, and write the new figures here";

test("a known seed still gives the run for which it was chosen", async () => {
  const { steps, acknowledged, epochs } = await simulate({ seed: 5 });
  expect({ steps, acknowledged, epochs }, ADVICE).toEqual({ steps: 3_648, acknowledged: 9, epochs: 2 });
});
