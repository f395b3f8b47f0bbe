import * as fc from "fast-check";
import { expect, test } from "vitest";
import { nextMomentMs } from "../../../shared/runtime/next-moment.ts";

test("periodic tasks with the same interval run at its multiples, after a wait of about one interval at most", async () => {
  await fc.assert(
    fc.property(fc.double({ min: 0, max: 1e9, noNaN: true }), fc.integer({ min: 20, max: 10_000 }), (nowMs, gapMs) => {
      const atMs = nextMomentMs(nowMs, gapMs);
      expect(atMs % gapMs).toBe(0);
      expect(atMs - nowMs).toBeGreaterThanOrEqual(gapMs / 8 - 0.001);
      expect(atMs - nowMs).toBeLessThanOrEqual((gapMs * 9) / 8 + 0.001);
    }),
  );
});

test("a periodic task keeps its times if it begins a little early or ends late", () => {
  expect([nextMomentMs(1000, 500), nextMomentMs(999.2, 500), nextMomentMs(1300, 500)]).toEqual([1500, 1500, 1500]);
});
