import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { compareVersions, isFresher, mergeObservations } from "../../../../proxy/core/gossip/observation.ts";
import { account, accounts, ORIGINS } from "../accounts.ts";

const [ORIGIN] = ORIGINS as [(typeof ORIGINS)[number]];
const any = accounts(ORIGIN);

describe("merging two observations of one proxy (I12)", () => {
  it("is commutative, so that two proxies come to the same result", async () => {
    await fc.assert(
      fc.property(any, any, (a, b) => {
        expect(mergeObservations(a, b)).toEqual(mergeObservations(b, a));
      }),
    );
  });

  it("is associative, so that the way of an observation does not matter", async () => {
    await fc.assert(
      fc.property(any, any, any, (a, b, c) => {
        expect(mergeObservations(mergeObservations(a, b), c)).toEqual(mergeObservations(a, mergeObservations(b, c)));
      }),
    );
  });

  it("is idempotent, so that a repeated observation changes nothing", async () => {
    await fc.assert(
      fc.property(any, any, (a, b) => {
        const merged = mergeObservations(a, b);
        expect(mergeObservations(a, a)).toEqual(a);
        expect(mergeObservations(merged, a)).toEqual(merged);
        expect(mergeObservations(merged, b)).toEqual(merged);
      }),
    );
  });

  it("never returns to an earlier version or beat", async () => {
    await fc.assert(
      fc.property(any, any, (a, b) => {
        const merged = mergeObservations(a, b);
        expect(compareVersions(merged, a)).toBeGreaterThanOrEqual(0);
        expect(isFresher(a, merged)).toBe(false);
      }),
    );
  });

  it("takes the whole content of one version, and never mixes two", async () => {
    await fc.assert(
      fc.property(any, any, (a, b) => {
        const { content } = mergeObservations(a, b);
        expect([a.content, b.content]).toContainEqual(content);
      }),
    );
  });
});

describe("merging two observations of one proxy keeps", () => {
  const early = account(ORIGIN, 1, 9, { beat: 9 });
  it.each([
    ["from the later process, whatever its version", early, account(ORIGIN, 3, 1)],
    ["from the process with the greater boot id in the same incarnation", early, account(ORIGIN, 2, 1)],
    ["with the higher version", account(ORIGIN, 1, 1), account(ORIGIN, 1, 2)],
    ["with the deletion when the versions are equal", account(ORIGIN, 1, 1), account(ORIGIN, 1, 1, { content: null })],
  ])("the one %s", (_, lower, higher) => {
    expect(mergeObservations(lower, higher)).toEqual(higher);
    expect(mergeObservations(higher, lower)).toEqual(higher);
  });

  it("the later beat, even from the lower version", () => {
    const beating = account(ORIGIN, 1, 1, { beat: 7 });
    expect(mergeObservations(beating, account(ORIGIN, 1, 2, { beat: 3 }))).toEqual(account(ORIGIN, 1, 2, { beat: 7 }));
  });
});
