/** A host with many pools has died, and the proxy has an order for each of them. */
import { expect, test } from "vitest";
import type { PendingOrder } from "../../../proxy/core/failover/pool-view.ts";
import { OrderSender } from "../../../proxy/nodes/order-sender.ts";
import type { Transport } from "../../../proxy/nodes/transport.ts";
import type { HostConfig } from "../../../shared/config/settings/config.ts";
import { parseNodeId, parsePoolId, type PoolId } from "../../../shared/ids.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

/** The ordered host answers nothing, as if it were overloaded. */
function lostHost(count: number, { timeoutMs = 10_000, parked = "" } = {}) {
  const clock = new HandClock();
  const sent: string[] = [];
  const said = { host: parseNodeId("host-b"), bootId: "", fence: null, cause: "refused", votes: [], phases: {} };
  const order: PendingOrder = { ...said, sentMs: 0, deadlineMs: timeoutMs };
  const ids = Array.from({ length: count }, (_, at) => parsePoolId(`p${at}`));
  const pools = new Map<PoolId, { order: PendingOrder | null }>(ids.map((pool) => [pool, { order }]));
  const send = (_: string, { body }: { body: { pool: string } }): Promise<never> =>
    new Promise(() => void sent.push(body.pool));
  const sender = new OrderSender({
    clock,
    transport: { send } as unknown as Transport,
    signal: new AbortController().signal,
    voteTimeoutMs: 1000,
    onEvent: () => undefined,
    addresses: { of: () => ({}) as HostConfig },
    pools: () => pools,
    parked: (pool) => Number(pool === parked),
  });
  sender.hear(ids.map((pool) => ({ pool, lsn: 1 })));
  const orderAll = async (): Promise<void> => {
    for (const pool of ids) void sender.send(pool, order);
    await clock.pass(1);
  };
  return { clock, sent, pools, sender, orderAll };
}

test("pools with waiting requests go first, then those with the newest commits, and all have their order in 3 s", async () => {
  const { clock, sent, sender, orderAll } = lostHost(100, { parked: "p99" });
  for (const pool of ["p70", "p80"]) {
    await clock.pass(1000);
    sender.hear([{ pool, lsn: 2 }]);
  }
  await orderAll();
  expect(sent).toEqual(["p99", "p80", "p70", "p0", "p1"]);
  await clock.pass(3000);
  expect([sent.length, new Set(sent).size]).toEqual([100, 100]);
});

test("an order that has ended while it waited is not sent, because it would depose a primary that is back", async () => {
  const { clock, sent, pools, orderAll } = lostHost(40);
  await orderAll();
  pools.set(parsePoolId("p30"), { order: null });
  await clock.pass(3000);
  expect([sent.length, sent.includes("p30")]).toEqual([39, false]);
});

test.each([
  ["16 pools", 16, 10_000],
  ["a short takeover.timeout", 100, 2000],
])("with %s no order waits", async (_, count, timeoutMs) => {
  const { sent, orderAll } = lostHost(count, { timeoutMs });
  await orderAll();
  expect(sent).toHaveLength(count);
});
