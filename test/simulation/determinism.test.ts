/** A seed that found an error must find it again. */
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

test("the same seed gives the same run, to the last event", async () => {
  // Moves a write-ahead log into its database. It also found a wrong "not applied" for a settled request.
  for (const seed of [5, 1353]) {
    const [one, other] = [await simulate({ seed }), await simulate({ seed })];
    expect(one.failure?.text ?? "").toBe("");
    expect(one.steps).toBeGreaterThan(1_000);
    expect(other).toEqual(one);
  }
});
