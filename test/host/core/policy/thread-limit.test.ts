import { expect, test } from "vitest";
import { threadLimitOf } from "../../../../host/core/policy/thread-limit.ts";
import { configOf, EXAMPLE } from "../../../shared/config/example-config.ts";

const configWith = (keys: string) => configOf(EXAMPLE.replace("id: host-a,", `id: host-a, ${keys}`));

test.each([
  { keys: "", pools: 32, cores: 1, limit: 16 },
  { keys: "", pools: 33, cores: 1, limit: 4 },
  { keys: "", pools: 100, cores: 2, limit: 4 },
  { keys: "", pools: 100, cores: 4, limit: 8 },
  { keys: "", pools: 100, cores: 64, limit: 16 },
  { keys: "threads: 16,", pools: 100, cores: 2, limit: 16 },
  { keys: "threads: 2,", pools: 100, cores: 64, limit: 2 },
])("a host with '$keys', $pools pools and $cores cores opens $limit threads", ({ keys, pools, cores, limit }) => {
  const [host] = configWith(keys).hosts;
  expect(host && threadLimitOf(host, pools, cores)).toBe(limit);
});

test("nodes agree on a configuration whether its threads are written or not", () => {
  expect(configWith("threads: 16,").hash).toBe(configWith("").hash);
});
