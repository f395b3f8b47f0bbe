/** How long a watched vault has been unchanged, from a standby's observations. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { RecordId } from "../../../../shared/ids.ts";
import {
  NO_ACTIVITY,
  inactivityOf,
  stepActivity,
  type VaultActivity,
  type VaultActivityEvent,
} from "../../../../host/core/policy/vault-inactivity.ts";

const BOUND_MS = 1000;
const fenceOf = (n: number): RecordId => n.toString(16).padStart(32, "0") as RecordId;

/** An event with its time. */
type Played = readonly [atMs: number, event: VaultActivityEvent];

const followed = (atMs: number, slot: number, fence = 1, atHeadMs: number | null = atMs): Played => [
  atMs,
  { type: "followed", fence: fenceOf(fence), slot, atHeadMs },
];
const marked = (atMs: number, tick: number, bootId = "a", askedMs = atMs): Played => [
  atMs,
  { type: "marked", ownerStatus: { bootId, tick, role: "primary" }, askedMs },
];
const unreadable = (atMs: number): Played => [atMs, { type: "unreadable" }];
const away = (atMs: number): Played => [atMs, { type: "away" }];

const play = (events: readonly Played[]): VaultActivity =>
  events.reduce((state, [atMs, event]) => stepActivity(state, event, atMs, BOUND_MS), NO_ACTIVITY);

/** Repeats the same observation every 250 ms. */
const looks = (look: (atMs: number) => Played, fromMs: number, toMs: number): readonly Played[] =>
  Array.from({ length: (toMs - fromMs) / 250 + 1 }, (_, index) => look(fromMs + 250 * index));

describe("the owner's status file", () => {
  const still = (fromMs: number, toMs: number): readonly Played[] => looks((atMs) => marked(atMs, 7), fromMs, toMs);

  test.each<[string, readonly Played[], number, string, number]>([
    ["is unseen before the standby has read it", [], 0, "unseen", 0],
    ["is watched, and has not moved, after the first read", [marked(0, 7)], 0, "watched", 0],
    ["is watched while it is unchanged for less than the bound", still(0, 750), 750, "watched", 750],
    ["stands still once it is unchanged for exactly the bound", still(0, 1000), 1000, "still", 1000],
    ["stands still while it is unchanged for longer than the bound", still(0, 3000), 3000, "still", 3000],
    ["has moved when its tick changes after a standstill", [...still(0, 1000), marked(1250, 8)], 1250, "moved", 0],
    [
      "has moved while it is unchanged for less than the bound after a new tick",
      [marked(0, 6), ...still(250, 1000)],
      1000,
      "moved",
      750,
    ],
    [
      "stands still again once it is unchanged for the bound after a new tick",
      [marked(0, 6), ...still(250, 1250)],
      1250,
      "still",
      1000,
    ],
    [
      "has moved when the owner restarts with the same tick",
      [...still(0, 1000), marked(1250, 7, "b")],
      1250,
      "moved",
      0,
    ],
    [
      "is unchanged only from one answer to the next question when reads are slow",
      [marked(400, 7, "a", 0), marked(1400, 7, "a", 1000)],
      1400,
      "watched",
      600,
    ],
    ["is unseen when the last read is longer ago than the bound", still(0, 1000), 2001, "unseen", 0],
    [
      "still stands still after a gap between reads of exactly the bound",
      [...still(0, 1000), ...still(2000, 2000)],
      2000,
      "still",
      2000,
    ],
    [
      "is watched anew after a longer gap between reads, as when the process was paused",
      [...still(0, 1000), marked(2001, 7)],
      2001,
      "watched",
      0,
    ],
    [
      "is watched anew when its tick changed during a long gap, since the time of the change is unknown",
      [...still(0, 1000), marked(2001, 9)],
      2001,
      "watched",
      0,
    ],
    ["is unseen when it cannot be read", [...still(0, 1000), unreadable(1250)], 1250, "unseen", 0],
    [
      "is watched anew when it is readable again",
      [...still(0, 1000), unreadable(1250), marked(1500, 7)],
      1500,
      "watched",
      0,
    ],
    [
      "is watched anew after the host was not a standby for a while",
      [...still(0, 1000), away(1250), marked(1500, 7)],
      1500,
      "watched",
      0,
    ],
    [
      "is watched anew when the journal has another fence",
      [followed(0, 1, 1), ...still(0, 1000), followed(1250, 2, 2), marked(1250, 7)],
      1250,
      "watched",
      0,
    ],
  ])("%s", (_, events, now, type, stillMs) => {
    expect(inactivityOf(play(events).ownerStatus, now, BOUND_MS)).toEqual({ type, stillMs });
  });

  test("shows the same process while it ticks, and another process after a restart of the owner", () => {
    const ticking = looks((atMs) => marked(atMs, atMs), 0, 2000);
    expect(inactivityOf(play(ticking).ownerBoot, 2000, BOUND_MS)).toEqual({ type: "still", stillMs: 2000 });
    expect(inactivityOf(play([...ticking, marked(2250, 1, "b")]).ownerBoot, 2250, BOUND_MS).type).toBe("moved");
  });
});

describe("the journal", () => {
  const still = (fromMs: number, toMs: number): readonly Played[] => looks((atMs) => followed(atMs, 3), fromMs, toMs);

  test.each<[string, readonly Played[], number, string, number]>([
    ["is unseen when this host was never at its head", [followed(0, 3, 1, null)], 0, "unseen", 0],
    ["is watched while this host is at its head for less than the bound", still(0, 750), 750, "watched", 750],
    ["stands still once this host is at its head for exactly the bound", still(0, 1000), 1000, "still", 1000],
    ["has moved when it has one more record", [...still(0, 1000), followed(1250, 4)], 1250, "moved", 0],
    [
      "stands still up to the time at which this host was last at its head",
      [...still(0, 1000), followed(1500, 3, 1, 1000)],
      1500,
      "still",
      1000,
    ],
    [
      "is unseen when this host was last at its head longer ago than the bound",
      [...still(0, 1000), followed(2001, 3, 1, 1000)],
      2001,
      "unseen",
      0,
    ],
    [
      "is watched anew when this host returns to its head after a long gap",
      [...still(0, 1000), followed(2100, 3, 1, 2100)],
      2100,
      "watched",
      0,
    ],
    ["is watched anew when it has another fence", [...still(0, 1000), followed(1250, 3, 2)], 1250, "watched", 0],
    [
      "is watched anew after the host was not a standby for a while",
      [...still(0, 1000), away(1100), followed(1250, 3)],
      1250,
      "watched",
      0,
    ],
  ])("%s", (_, events, now, type, stillMs) => {
    expect(inactivityOf(play(events).journal, now, BOUND_MS)).toEqual({ type, stillMs });
  });
});

const step = fc.record({
  afterMs: fc.oneof(fc.nat(400), fc.nat(3000)),
  event: fc.oneof(
    fc.record({
      type: fc.constant("followed" as const),
      fence: fc.nat(1).map(fenceOf),
      slot: fc.nat(2),
      lateMs: fc.option(fc.nat(1500)),
    }),
    fc.record({
      type: fc.constant("marked" as const),
      bootId: fc.constantFrom("a", "b"),
      tick: fc.nat(2),
      lateMs: fc.nat(800),
    }),
    fc.constant({ type: "unreadable" as const }),
    fc.constant({ type: "away" as const }),
  ),
});

test("the vault never counts as standing still before the bound has passed since a change, a gap or an unobserved period", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      let [now, state] = [0, NO_ACTIVITY];
      /** Time since which each value was the same; the core must not report more. */
      const since = { journal: 0, ownerStatus: 0 };
      const shown = { journal: "", ownerStatus: "" };
      const show = (what: "journal" | "ownerStatus", value: string): void => {
        if (shown[what] !== value) since[what] = now;
        shown[what] = value;
      };
      for (const { afterMs, event } of steps) {
        now += afterMs;
        if (event.type === "followed") {
          const { type, fence, slot, lateMs } = event;
          const atHeadMs = lateMs === null ? null : now - lateMs;
          state = stepActivity(state, { type, fence, slot, atHeadMs }, now, BOUND_MS);
          if (!shown.journal.startsWith(fence)) show("ownerStatus", "none");
          show("journal", atHeadMs === null ? `${fence} none` : `${fence} ${slot}`);
        } else if (event.type === "marked") {
          const { type, bootId, tick, lateMs } = event;
          const mark = { bootId, tick, role: null };
          state = stepActivity(state, { type, ownerStatus: mark, askedMs: now - lateMs }, now, BOUND_MS);
          show("ownerStatus", `${bootId} ${tick}`);
        } else {
          state = stepActivity(state, event, now, BOUND_MS);
          show("ownerStatus", "none");
          if (event.type === "away") show("journal", "none");
        }
        for (const what of ["journal", "ownerStatus"] as const) {
          const { type, stillMs } = inactivityOf(state[what], now, BOUND_MS);
          expect(stillMs).toBeLessThanOrEqual(now - since[what]);
          if (type === "still") expect(now - since[what]).toBeGreaterThanOrEqual(BOUND_MS);
          const gapMs = event.type === "marked" && what === "ownerStatus" ? afterMs - event.lateMs : 0;
          if (gapMs > BOUND_MS) expect(type).not.toBe("still");
        }
      }
    }),
    { numRuns: 1000 },
  );
});
