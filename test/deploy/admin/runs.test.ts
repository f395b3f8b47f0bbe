/** Operations that somebody started: steps, end, keys, and the bound on how many are remembered. */
import { expect, test } from "vitest";
import { Runs, type WantedRun } from "../../../deploy/admin/runs.ts";
import type { Outcome } from "../../../deploy/cli/cluster/operation.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";

const wanted = (key: string | null = null, content = ""): WantedRun => ({
  operation: "switchover",
  by: "kim",
  reason: "",
  key,
  content,
});
const done = (text: string): Outcome => ({ text, result: {} });
const LONG_MS = 10_000;
const runs = (): Runs => new Runs({ clock: systemClock, random: systemRandom });

test("the list of runs shows the steps of an operation while it runs, and its result afterwards", async () => {
  const all = runs();
  const { promise, resolve } = Promise.withResolvers<Outcome>();
  const { id } = all.start(wanted(), (onStep) => {
    onStep("host-a steps down");
    return promise;
  });
  await all.ended(id, 1);
  expect(all.find(id)).toMatchObject({ end: null, steps: [{ text: "host-a steps down" }] });
  resolve(done("host-b serves"));
  await all.ended(id, LONG_MS);
  expect(all.find(id)?.end).toMatchObject({ type: "done", outcome: { text: "host-b serves." } });
});

test("the list of runs keeps the error of an operation, also of one that throws at once", async () => {
  const all = runs();
  const { id } = all.start(wanted(), () => {
    throw new HotspareError("HS_USAGE", { reason: "no" });
  });
  await all.ended(id, LONG_MS);
  expect(all.find(id)?.end).toMatchObject({ type: "failed", error: { code: "HS_USAGE" } });
});

test("the list of runs starts an operation once for each key, and refuses another operation under that key", async () => {
  const all = runs();
  let times = 0;
  const work = async (): Promise<Outcome> => done(`time ${(times += 1)}`);
  const first = all.start(wanted("k", "a"), work);
  await all.ended(first.id, LONG_MS);
  expect(all.start(wanted("k", "a"), work).id).toBe(first.id);
  expect(times).toBe(1);
  expect(() => all.start(wanted("k", "b"), work)).toThrow("already used for another request");
});

test("the list of runs forgets the oldest finished operations, and never one that runs", async () => {
  const all = runs();
  const running = all.start(wanted(), () => new Promise<Outcome>(() => undefined));
  const old = all.start(wanted(), async () => done("old"));
  await all.ended(old.id, LONG_MS);
  for (let count = 0; count < 99; count += 1) {
    const { id } = all.start(wanted(), async () => done("new"));
    await all.ended(id, LONG_MS);
  }
  expect([all.find(running.id)?.end, all.find(old.id)]).toEqual([null, null]);
});
