import * as fc from "fast-check";
import { expect, test } from "vitest";
import { areEqual } from "../../../../proxy/core/gossip/are-equal.ts";

test("two values are equal if their contents are equal in JSON", async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 3 }), fc.jsonValue({ maxDepth: 3 }), (one, other) => {
      const copy: unknown = JSON.parse(JSON.stringify(one));
      expect(areEqual(copy, JSON.parse(JSON.stringify(copy)))).toBe(true);
      expect(areEqual([one], { 0: one })).toBe(false);
      expect(areEqual({ 0: one }, [one])).toBe(false);
      expect(areEqual({ one, other }, { one })).toBe(false);
      expect(areEqual(copy, JSON.parse(JSON.stringify(other)))).toBe(sorted(one) === sorted(other));
    }),
  );
});

/** JSON with the fields of each object in order. */
const sorted = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) =>
    typeof each === "object" && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
