/** What people write for a past time. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readPastTime } from "../../../deploy/cli/terminal/past-time.ts";
import { WallClock } from "../../../shared/config/settings/schedules/wall-clock.ts";

const zone = "Europe/Berlin";
const SEED = 36;
const read = (text: string, now: string): string => {
  const found = readPastTime(text, { nowMs: Date.parse(now), zone });
  return "atMs" in found ? new Date(found.atMs).toISOString() : found.problem;
};

test.each([
  ["10:42", "2026-12-22T09:42:00.000Z"],
  ["9:05", "2026-12-22T08:05:00.000Z"],
  ["10:42:30", "2026-12-22T09:42:30.000Z"],
  ["23:50", "2026-12-21T22:50:00.000Z"],
  ["today 10:42", "2026-12-22T09:42:00.000Z"],
  [" Yesterday  at 10:42 ", "2026-12-21T09:42:00.000Z"],
  ["2026-12-22 10:42", "2026-12-22T09:42:00.000Z"],
  ["2026-07-01 10:42", "2026-07-01T08:42:00.000Z"],
  ["2026-12-22T10:42:03.250", "2026-12-22T09:42:03.250Z"],
  ["2026-12-22T10:42Z", "2026-12-22T10:42:00.000Z"],
  ["2026-12-22 10:42:00 +0530", "2026-12-22T05:12:00.000Z"],
  ["2026-12-22T05:42-05:00", "2026-12-22T10:42:00.000Z"],
  ["10 minutes ago", "2026-12-22T10:50:00.000Z"],
  ["5m", "2026-12-22T10:55:00.000Z"],
  ["2 hours", "2026-12-22T09:00:00.000Z"],
  ["am", expect.stringMatching(/^Expected/)],
  ["5", expect.stringMatching(/^Expected/)],
  ["now", "2026-12-22T11:00:00.000Z"],
  ["an hour ago", "2026-12-22T10:00:00.000Z"],
  ["90s ago", "2026-12-22T10:58:30.000Z"],
  ["2 days ago", "2026-12-20T11:00:00.000Z"],
  ["today 23:50", "This time is still to come"],
  ["2027-01-01 00:00", "This time is still to come"],
  ["2026-02-30 10:42", "There is no time 2026-02-30 10:42"],
  ["25:00", "There is no time 2026-12-22 25:00"],
  ["2026-12-22", expect.stringMatching(/^Expected a time such as "10:42"/)],
  ["10:42Z", expect.stringMatching(/^Expected/)],
  ["999999 weeks ago", expect.stringMatching(/^Expected/)],
  ["10 monkeys ago", expect.stringMatching(/^Expected/)],
  ["noon", expect.stringMatching(/^Expected/)],
  ["", expect.stringMatching(/^Expected/)],
])("the past time %j, read at noon, is %s", (text, expected) => {
  expect(read(text, "2026-12-22T11:00:00Z")).toEqual(expected);
});

test.each([
  ["02:30", "2026-10-25T12:00:00Z", "2026-10-25T00:30:00.000Z"],
  ["2026-10-25T02:30+01:00", "2026-10-25T12:00:00Z", "2026-10-25T01:30:00.000Z"],
  ["03:00", "2026-10-25T12:00:00Z", "2026-10-25T02:00:00.000Z"],
  ["yesterday 12:00", "2026-10-25T12:00:00Z", "2026-10-24T10:00:00.000Z"],
  ["01:59", "2026-03-29T12:00:00Z", "2026-03-29T00:59:00.000Z"],
  ["02:30", "2026-03-29T12:00:00Z", "Clocks were set forward on 2026-03-29, and never showed 02:30"],
  ["03:00", "2026-03-29T12:00:00Z", "2026-03-29T01:00:00.000Z"],
])("the past time %s, read around a night in which clocks change, at %s, is %s", (text, now, expected) => {
  expect(read(text, now)).toBe(expected);
});

test("any text is read as a past time or a problem, and a written time is read back", async () => {
  const zones = fc.constantFrom("Europe/Berlin", "America/New_York", "Asia/Kolkata", "Australia/Lord_Howe", "UTC");
  const pieces = fc.constantFrom(
    "10:42",
    "02:30",
    "yesterday",
    "ago",
    "5",
    "minutes",
    "2026-10-25",
    "T",
    "Z",
    "+",
    ":",
    " ",
  );
  const texts = fc.oneof(
    fc.string(),
    fc.array(pieces).map((some) => some.join("")),
  );
  const times = fc.integer({ min: 86_400_000, max: Date.parse("2040-01-01") });
  await fc.assert(
    fc.property(texts, times, zones, (text, nowMs, local) => {
      const found = readPastTime(text, { nowMs, zone: local });
      expect("problem" in found || (found.atMs >= 0 - UNTIL_DAY_MS && found.atMs <= nowMs)).toBe(true);
    }),
    { seed: SEED, numRuns: 2000 },
  );
  await fc.assert(
    fc.property(times, zones, (ms, local) => {
      const minuteMs = Math.floor(ms / 60_000) * 60_000;
      const name = new WallClock(local).nameOf(minuteMs);
      const now = { nowMs: ms, zone: local };
      expect(readPastTime(name, now)).toEqual({ atMs: minuteMs });
      const first = readPastTime(name.slice(0, "2026-10-25T02:30".length), now);
      // An hour earlier if clocks have shown it twice.
      expect("atMs" in first && [0, 30, 60].includes((minuteMs - first.atMs) / 60_000)).toBe(true);
    }),
    { seed: SEED, numRuns: 500 },
  );
});

/** The first day of 1970 began earlier in the east. */
const UNTIL_DAY_MS = 86_400_000;
