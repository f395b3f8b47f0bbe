import { expect, test } from "vitest";
import { ParkTimer } from "../../../../proxy/relay/request/park-timer.ts";

test("an attempt that got no connection counts as waiting, and one that reached a host does not", () => {
  let nowMs = 0;
  const timer = new ParkTimer({ monotonicMs: () => nowMs, wallMs: () => 0, after: () => () => undefined });
  timer.start(() => timer.stop());
  nowMs += 700;
  timer.countAttempt();
  timer.start(() => undefined);
  nowMs += 250;
  timer.stop();
  nowMs += 5000;
  expect(timer.parkedMs).toBe(950);
});
