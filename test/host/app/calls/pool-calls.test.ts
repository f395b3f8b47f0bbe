import { expect, it } from "vitest";
import { PoolCalls } from "../../../../host/app/calls/pool-calls.ts";

it("a host lets 30,000 writes of one request wait for its read, and keeps their order", async () => {
  const calls = new PoolCalls({ tell: () => undefined, isOver: () => false });
  const begun: number[] = [];
  const read = calls.track("pool.read", async () => null);
  const numbers = Array.from({ length: 30_000 }, (_, at) => at);
  const writes = numbers.map((at) => calls.track("pool.write", () => calls.checksOver().then(() => begun.push(at))));
  await Promise.all([read, ...writes]);
  expect(begun).toEqual(numbers);
});
