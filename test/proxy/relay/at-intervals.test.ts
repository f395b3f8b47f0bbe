import { expect, it } from "vitest";
import { atIntervals } from "../../../proxy/relay/at-intervals.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

it("a request that fails beside the guilty one does not hide it, and the log stays short", async () => {
  const clock = new HandClock();
  const told: string[] = [];
  const tell = atIntervals(clock, (path: string) => void told.push(path), String);
  for (const path of ["/slow", "/slow", "/crash"]) tell(path);
  expect(told.splice(0)).toEqual(["/slow", "/crash"]);
  await clock.pass(1000);
  for (let count = 0; count < 50; count += 1) tell(`/${count}`);
  expect(told).toHaveLength(10);
});
