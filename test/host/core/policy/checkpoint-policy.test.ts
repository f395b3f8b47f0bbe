import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import {
  beginPolicy,
  dueReason,
  spreadLimits,
  step,
  type CheckpointEvent,
  type CheckpointPolicy,
} from "../../../../host/core/policy/checkpoint-policy.ts";

const LIMITS = { bytes: 1000, intervalMs: 60_000 };
const NONE = { journalBytes: 0, ageMs: 0 };

/** Applies the events, each at its time. */
function after(events: readonly (readonly [number, CheckpointEvent])[], imageBytes = 100): CheckpointPolicy {
  return events.reduce((state, [nowMs, event]) => step(state, event, nowMs), beginPolicy(imageBytes, NONE, LIMITS, 0));
}

const due = (state: CheckpointPolicy, nowMs: number): string | null => dueReason(state, LIMITS, nowMs);

describe("a checkpoint by size", () => {
  test.each([
    [1000, 100, null],
    [1001, 100, "size of the journal"],
    [1001, 3000, null],
    [1501, 3000, "size of the journal"],
  ])("after %d bytes of journal over an image of %d bytes is due for the reason: %s", (bytes, imageBytes, expected) => {
    expect(due(after([[1, { type: "committed", bytes }]], imageBytes), 2)).toBe(expected);
  });

  test("is due at the start when the journal is already large", () => {
    expect(due(beginPolicy(100, { journalBytes: 2000, ageMs: 0 }, LIMITS, 0), 0)).toBe("size of the journal");
  });
});

describe("a checkpoint by interval", () => {
  test("is due only if something changed since the last one began", () => {
    const idle = after([]);
    expect(due(idle, 1e9)).toBeNull();
    const changed = step(idle, { type: "committed", bytes: 1 }, 10);
    expect(due(changed, 59_999)).toBeNull();
    expect(due(changed, 60_000)).toBe("interval");
  });
});

describe("while a checkpoint runs", () => {
  const running = after([
    [0, { type: "committed", bytes: 5000 }],
    [100, { type: "began" }],
  ]);

  test("no other checkpoint is due, however urgent the request", () => {
    const asked = step(running, { type: "requested", reason: "stuck", urgency: "now" }, 110);
    expect(due(asked, 120)).toBeNull();
  });

  test("a requested checkpoint waits until four times the duration of the running one has passed after its end", () => {
    const asked = step(running, { type: "requested", reason: "space made", urgency: "soon" }, 110);
    const ended = step(asked, { type: "published", imageBytes: 100 }, 1100);
    expect(due(ended, 1100 + 3999)).toBeNull();
    expect(due(ended, 1100 + 4000)).toBe("space made");
  });

  test("a checkpoint for a stuck node does not wait after the end of the running one", () => {
    const ended = step(running, { type: "published", imageBytes: 100 }, 1100);
    const asked = step(ended, { type: "requested", reason: "stuck", urgency: "now" }, 1101);
    expect(due(asked, 1101)).toBe("stuck");
  });

  test("an urgent request replaces a waiting one, and never the other way round", () => {
    const soon = { type: "requested", reason: "space made", urgency: "soon" } as const;
    const now = { type: "requested", reason: "stuck", urgency: "now" } as const;
    for (const events of [[soon, now] as const, [now, soon] as const]) {
      const state = after(events.map((event) => [0, event] as const));
      expect(state.waiting).toEqual({ reason: "stuck", urgency: "now" });
    }
  });
});

test("a failed checkpoint counts its bytes again, and is tried again after a pause, even if urgent", () => {
  const failed = after([
    [0, { type: "committed", bytes: 5000 }],
    [0, { type: "began" }],
    [0, { type: "failed" }],
    [0, { type: "requested", reason: "stuck", urgency: "now" }],
  ]);
  expect(failed.journalBytes).toBe(5000);
  expect(due(failed, 4999)).toBeNull();
  expect(due(failed, 5000)).toBe("stuck");
});

test("the checkpoint policy never forgets a byte of the journal, and starts no checkpoint while one runs", async () => {
  const event = fc.oneof(
    fc.record({ type: fc.constant("committed" as const), bytes: fc.nat(2000) }),
    fc.constant({ type: "requested", reason: "asked", urgency: "soon" } as const),
    fc.constant({ type: "began" } as const),
    fc.record({ type: fc.constant("published" as const), imageBytes: fc.nat(5000) }),
    fc.constant({ type: "failed" } as const),
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(10_000), event)), (events) => {
      let state = beginPolicy(100, NONE, LIMITS, 0);
      let nowMs = 0;
      let uncovered = 0;
      let snapshot = 0;
      for (const [delayMs, happened] of events) {
        if ((happened.type === "began") === (state.running !== null) && happened.type !== "committed") continue;
        nowMs += delayMs;
        state = step(state, happened, nowMs);
        if (happened.type === "committed") uncovered += happened.bytes;
        if (happened.type === "began") [snapshot, uncovered] = [uncovered, 0];
        if (happened.type === "failed") uncovered += snapshot;
        expect(state.journalBytes).toBe(uncovered);
        if (state.running) expect(due(state, nowMs + 1e9)).toBeNull();
      }
    }),
  );
});

test("the checkpoint interval continues from the last checkpoint of another host, so that short terms do not postpone it", () => {
  const after = (ageMs: number): CheckpointPolicy => beginPolicy(100, { journalBytes: 1, ageMs }, LIMITS, 1000);
  expect([due(after(30_000), 30_000), due(after(30_000), 31_000)]).toEqual([null, "interval"]);
  // The new primary serves its clients first.
  expect([due(after(1e9), 5999), due(after(1e9), 6000)]).toEqual([null, "interval"]);
});

test("a hundred pools that change together take their checkpoints one after the other, and none later than configured", () => {
  const intervals = Array.from({ length: 512 }, (_, place) => spreadLimits(LIMITS, place).intervalMs);
  expect(new Set(intervals.slice(0, 100)).size).toBe(100);
  expect([intervals[0], Math.max(...intervals), Math.min(...intervals)]).toEqual([60_000, 60_000, 45_150]);
});
