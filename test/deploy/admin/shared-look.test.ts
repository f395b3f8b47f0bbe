import { expect, test } from "vitest";
import { SharedLook } from "../../../deploy/admin/shared-look.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

const [main, other] = [parsePoolId("main"), parsePoolId("other")];

test("a page that many people watch asks once a second for each pool, also while the primary is slow", async () => {
  const clock = new HandClock();
  const shared = new SharedLook<number>(clock);
  const answers: ((number: number) => void)[] = [];
  const look = (pool = main) => shared.at(pool, () => new Promise((resolve) => answers.push(resolve)));
  const first = [look(), look()];
  await clock.pass(5000);
  first.push(look());
  expect(answers.length).toBe(1);
  answers[0]!(7);
  expect(await Promise.all(first)).toEqual([7, 7, 7]);
  await clock.pass(999);
  expect(await look()).toBe(7);
  void look(other);
  expect(answers.length).toBe(2);
  await clock.pass(1);
  void look();
  expect(answers.length).toBe(3);
});

test("a shared request gives its failure to all callers, and forgets it after a second", async () => {
  const clock = new HandClock();
  const shared = new SharedLook<number>(clock);
  const look = (ask: () => Promise<number>) => shared.at(main, ask);
  const asked = [look(() => Promise.reject(new Error("gone"))), look(() => Promise.resolve(1))];
  expect((await Promise.allSettled(asked)).map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  await clock.pass(1000);
  expect(await look(() => Promise.resolve(2))).toBe(2);
});
