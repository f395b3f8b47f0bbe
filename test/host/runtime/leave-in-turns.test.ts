/** A host that stops hands its pools over a few at a time. */
import { expect, test } from "vitest";
import { leaveInTurns } from "../../../host/runtime/leave-in-turns.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { HandClock } from "../replica/hand-clock.ts";

/** The pools with higher numbers have newer commits. `p0` is a standby. */
function stopWith(count: number) {
  const clock = new HandClock();
  const begun = new Map<string, () => void>();
  const ids = Array.from({ length: count }, (_, at) => parsePoolId(`p${at}`));
  const pools = ids.map((pool) => ({ pool, leave: () => new Promise<void>((end) => void begun.set(pool, end)) }));
  const status = ids.map((pool, at) => ({ report: { pool }, ...(at > 0 && { idleMs: count - at }) }));
  return { clock, begun, left: leaveInTurns(pools, { status, cause: "the host stops", clock }) };
}

test("a host hands over four pools at once, those with the newest commits first, and leaves standbys at once", async () => {
  const { clock, begun } = stopWith(10);
  await clock.pass(0);
  expect([...begun.keys()]).toEqual(["p0", "p9", "p8", "p7", "p6"]);
  begun.get("p8")?.();
  await clock.pass(0);
  expect([...begun.keys()].slice(5)).toEqual(["p5"]);
});

test("a host begins all of 500 handovers within a minute although none ends, and waits for each", async () => {
  const { clock, begun, left } = stopWith(500);
  await clock.pass(30_000);
  expect(begun.size).toBeLessThan(300);
  await clock.pass(30_000);
  expect(begun.size).toBe(500);
  for (const [pool, end] of begun) if (pool !== "p1") end();
  expect(await Promise.race([left, clock.pass(1000).then(() => "waits")])).toBe("waits");
  begun.get("p1")?.();
  await left;
});
