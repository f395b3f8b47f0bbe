import { expect, it } from "vitest";
import { A, B, C, fence, primary, report, World } from "./world.ts";

it.each([
  [100, "refused"],
  [60_000, undefined],
])("a takeover %i ms after the ordered one's primary has answered again has the cause %s", (afterMs, cause) => {
  const world = new World().atWork().dead(A);
  expect(world.take()).toHaveLength(1);
  const hearAll = (): void => {
    world.after(20).heard(A, primary(A, 1));
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1) }));
  };
  for (let count = 0; count < 5; count += 1) hearAll();
  expect(world.view()).toMatchObject({ state: "serving", incident: null });
  for (let ms = 0; ms < afterMs; ms += 20) hearAll();
  world.take();
  world.heard(B, primary(B, 2));
  const served = JSON.stringify(world.effects);
  expect(served).toContain('"type":"served"');
  expect(/"phases":\{"cause":"(\w+)"/.exec(served)?.[1]).toBe(cause);
});
