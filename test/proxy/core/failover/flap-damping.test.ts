import { describe, expect, it } from "vitest";
import { dampingDelayMs, rememberTakeover } from "../../../../proxy/core/failover/flap-damping.ts";
import { A, B, fence, report, SETTINGS, World } from "../world.ts";

const takeovers = (count: number, atMs = 0): readonly number[] =>
  Array.from({ length: count }).reduce<readonly number[]>((known) => rememberTakeover(known, atMs), []);

describe("a reason for another takeover within a minute that is no failure", () => {
  it.each([
    [0, 0],
    [2, 0],
    [3, 1500],
    [4, 3000],
    [5, 6000],
    [6, 10_000],
    [100, 10_000],
  ])("must have lasted, after %i of them, %i ms", (count, lastsMs) =>
    expect(dampingDelayMs(takeovers(count), 1000, SETTINGS)).toBe(lastsMs),
  );

  it("counts at once again when the takeovers were long ago", () => {
    expect(dampingDelayMs(takeovers(10), 60_001, SETTINGS)).toBe(0);
  });

  it("is judged by a limited number of earlier takeovers", () => expect(takeovers(1000).length).toBeLessThan(100));
});

describe("a primary that falls silent after four moves of its pool within a minute", () => {
  /** Returns how long the proxy waits before it orders a takeover. */
  function waitedMs(how: { readonly isHandedOver?: true }): number {
    const world = new World().atWork();
    for (const [owner, epoch] of [
      [B, 2],
      [A, 3],
      [B, 4],
      [A, 5],
    ] as const) {
      const newest = fence(owner, epoch);
      // The standby reports the fence before its owner serves, and the owner reports the same again and again.
      world.heard(owner === A ? B : A, report(owner === A ? B : A, { fence: newest }));
      for (let beat = 0; beat < 2; beat += 1)
        world.heard(owner, report(owner, { role: "primary", serving: true, fence: newest, ...how })).after(50);
    }
    const silentMs = world.nowMs;
    for (world.take(); world.nowMs - silentMs <= SETTINGS.dampMs; world.after(250)) {
      world
        .failed(A, "timeout")
        .dataFailed(A, "timeout")
        .heard(B, report(B, { fence: fence(A, 5) }));
      if (world.take().length > 0) break;
    }
    return world.nowMs - silentMs;
  }

  it("is replaced only after the damping time if they were failovers", () => expect(waitedMs({})).toBe(3000));

  it("is replaced as soon as ever if they were switchovers", () =>
    expect(waitedMs({ isHandedOver: true })).toBeLessThanOrEqual(SETTINGS.failures * SETTINGS.intervalMs));
});
