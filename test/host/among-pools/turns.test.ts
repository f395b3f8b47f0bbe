/** A host hands its pools over a few at a time. */
import { expect, test } from "vitest";
import { ENTRIES, HANDOVERS, longestTurnWaitMs } from "../../../host/among-pools/turns.ts";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import { HandClock } from "../replica/hand-clock.ts";

/** The pools with higher numbers have newer commits. */
function handOver(count: number) {
  const clock = new HandClock();
  const turns = new PoolTurns(HANDOVERS, clock);
  const begun = new Map<number, PromiseWithResolvers<void>>();
  const ended = Array.from({ length: count }, (_, pool) =>
    turns.run(count - pool, () => {
      const handover = Promise.withResolvers<void>();
      begun.set(pool, handover);
      return handover.promise;
    }),
  );
  return { clock, begun, ended: Promise.allSettled(ended) };
}

test("a host hands over four pools at once, those with the newest commits first, also after one has failed", async () => {
  const { clock, begun } = handOver(10);
  await clock.pass(0);
  expect([...begun.keys()]).toEqual([9, 8, 7, 6]);
  begun.get(8)?.resolve();
  begun.get(7)?.reject(new Error("a hook refuses"));
  await clock.pass(0);
  expect([...begun.keys()].slice(4)).toEqual([5, 4]);
});

test.each([10, 64, 500])(
  "a host begins all of %i handovers in time although none ends, and waits for each",
  async (count) => {
    const { clock, begun, ended } = handOver(count);
    await clock.pass(0);
    expect(longestTurnWaitMs(count)).toBeLessThanOrEqual(60_000);
    await clock.pass(longestTurnWaitMs(count) / 2);
    expect(begun.size).toBeLessThanOrEqual(count / 2 + 4);
    await clock.pass(longestTurnWaitMs(count) / 2);
    expect(begun.size).toBe(count);
    for (const [pool, { resolve }] of begun) if (pool !== 1) resolve();
    expect(await Promise.race([ended, clock.pass(1000).then(() => "waits")])).toBe("waits");
    begun.get(1)?.resolve();
    await ended;
  },
);

test("schema entries that a busy machine stretches to 30 s do not pile up", async () => {
  const hand = new HandClock();
  const entries = new PoolTurns(ENTRIES, hand);
  let [running, most] = [0, 0];
  const run = async (): Promise<void> => {
    running += 1;
    most = Math.max(most, running);
    await new Promise<void>((resolve) => hand.after(30_000, resolve));
    running -= 1;
  };
  for (let pool = 0; pool < 50; pool += 1) void entries.run(0, run);
  for (let second = 0; second < 300; second += 1) await hand.pass(1000);
  expect(most).toBeGreaterThan(ENTRIES.atOnce);
  expect(most).toBeLessThanOrEqual(6);
});
