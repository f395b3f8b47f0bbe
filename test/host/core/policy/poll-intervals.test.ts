import { expect, test } from "vitest";
import { pollIntervalsOf, restAfterListingMs } from "../../../../host/core/policy/poll-intervals.ts";
import { maxLagMsOf } from "../../../../shared/wire/eligibility.ts";

test.each([
  [1, { listIntervalMs: 100, tickMs: 20, reportMs: 400, measureMs: 5000, yields: false }],
  [4, { listIntervalMs: 100, tickMs: 20, reportMs: 400, measureMs: 5000, yields: false }],
  [5, { listIntervalMs: 200, tickMs: 50, reportMs: 400, measureMs: 5000, yields: false }],
  [12, { listIntervalMs: 300, tickMs: 50, reportMs: 400, measureMs: 5000, yields: false }],
  [300, { listIntervalMs: 500, tickMs: 50, reportMs: 400, measureMs: 5000, yields: true }],
])("a host polls and reports less often the more pools it has: %i", (pools, pace) => {
  expect(pollIntervalsOf(pools)).toEqual(pace);
});

test("a standby with very many pools polls often enough to stay warm", () => {
  // A report goes from an executor to the main thread, and from there to the control thread.
  const { listIntervalMs, reportMs } = pollIntervalsOf(100_000);
  expect(2 * listIntervalMs + 2 * reportMs).toBeLessThan(maxLagMsOf({ vault: { directory: "/vault" } }));
});

test("only a listing that has waited delays the next one, within a bound", () => {
  expect([10, 125, 60_000].map(restAfterListingMs)).toEqual([0, 2000, 5000]);
});
