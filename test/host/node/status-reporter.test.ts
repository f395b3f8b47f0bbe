/** When a host reports its pools to its control thread. */
import { expect, test } from "vitest";
import { StatusReporter } from "../../../host/node/status-reporter.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { POOL } from "../control/control-report.ts";
import { HandClock } from "../replica/hand-clock.ts";

const PROBE = { ok: true, ageMs: 0, latencyMs: 0, reason: null, distrusted: false };

function reporter(pools: number, lagMs = 0) {
  const clock = new HandClock();
  const published: number[] = [];
  let [changeRole, slot] = [() => {}, 0];
  const made = new StatusReporter({
    scheduler: {
      reports: () => Array.from({ length: pools }, (): PoolReport => ({ ...POOL, slot, lagMs })),
      onRole: (listener) => {
        changeRole = listener;
        return () => undefined;
      },
      probed: () => undefined,
    },
    control: { publish: ([report]) => void published.push(report?.slot ?? 0), probe: () => undefined },
    probe: { report: () => PROBE } as never,
    intervalMs: () => 400,
    clock,
  });
  const change = (to: number): void => {
    slot = to;
    changeRole();
  };
  return { clock, published, change, stop: () => made.stop() };
}

test("the status reporter sends a changed role at once, and many changes together with the last one", async () => {
  const { clock, published, change, stop } = reporter(300);
  await clock.pass(100);
  for (const slot of [1, 2, 3, 4]) change(slot);
  expect(published).toEqual([0, 1]);
  await clock.pass(30);
  expect(published).toEqual([0, 1, 4]);
  await clock.pass(400);
  expect(published).toEqual([0, 1, 4, 4]);
  stop();
});

test("the status reporter sends reports at intervals while nothing changes", async () => {
  const { clock, published, stop } = reporter(1);
  await clock.pass(800);
  expect(published).toEqual([0, 0, 0]);
  stop();
  await clock.pass(800);
  expect(published).toHaveLength(3);
});

test("the status reporter of a host that has not read its journal yet reports sooner, for a limited time", async () => {
  const { clock, published, stop } = reporter(1, 60_000);
  await clock.pass(100);
  expect(published).toHaveLength(5);
  await clock.pass(1100);
  expect(published).toHaveLength(23);
  stop();
});
