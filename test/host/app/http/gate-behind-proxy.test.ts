/** A host with executors behind a proxy: clients see one host, even if an executor crashes. */
import { afterEach, expect, it } from "vitest";
import type { Clock } from "../../../../shared/clock.ts";
import { parsePoolId } from "../../../../shared/ids.ts";
import { LateClock } from "../../../late-clock.ts";
import { startLonePlane, type LonePlane } from "../../../proxy/relay/lone-plane.ts";
import { poolConfig } from "../../../proxy/relay/plane.ts";
import { codeOf, send } from "../../../proxy/relay/raw-client.ts";
import { LIMIT_MS, until } from "../../../until.ts";
import { Gated } from "./gated.ts";

const POOLS = ["here", "executor-1", "executor-2"] as const;

let gated: Gated;
let lone: LonePlane;

afterEach(async () => {
  await lone.plane.stop(0);
  await gated.stop();
});

async function start(clock?: Clock): Promise<void> {
  gated = await Gated.start(["here"]);
  // Requests wait here for threads to start, which takes long on a busy machine.
  const park = { requests: 100, bytes: 1 << 20, waitMs: LIMIT_MS };
  const pools = POOLS.map((id) =>
    poolConfig({ id: parsePoolId(id), routes: [{ host: `${id}.test`, path: "/" }], park }),
  );
  // This proxy asks no host for its epoch, so it gets that of the pools here.
  lone = await startLonePlane(gated.address, pools, clock, 3);
}

const ask = (pool: string, path = "/who") => send(lone.address, { path, headers: { host: `${pool}.test` } });

it("the proxy reaches each pool of a host at the first attempt, one by one and at once", async () => {
  // A proxy also reports a host whose answer is 50 ms late, which says nothing of attempts. Its timers wait meanwhile.
  let holds = true;
  await start(new LateClock((delayMs) => holds && delayMs > 0));
  await gated.thread("one", ["executor-1", "executor-2"]);
  const pools = Array.from({ length: 10 }, () => POOLS).flat();
  for (const pool of pools) expect((await ask(pool)).body).toBe(pool);
  expect((await Promise.all(pools.map((pool) => ask(pool)))).map(({ body }) => body)).toEqual(pools);
  holds = false;
  expect(lone.troubles()).toBe(0);
});

it("the proxy lets requests to a dead executor wait for the next one, and no others", async () => {
  await start();
  const executor = await gated.thread("one", ["executor-1"]);
  await ask("executor-1");
  await executor.kill();
  const waiting = ask("executor-1");
  await until(() => lone.troubles() > 0);
  expect((await ask("here")).body).toBe("here");
  await gated.thread("one", ["executor-1"]);
  expect(await waiting).toMatchObject({ status: 200, body: "executor-1" });
});

it("the proxy repeats a request that was under way in a dead executor once, at the next executor", async () => {
  await start();
  gated.gate.addRoute(parsePoolId("executor-1"), gated.path("one"));
  const head = { method: "POST", path: "/held", headers: { host: "executor-1.test", "content-type": "text/plain" } };
  const held = send(lone.address, head, "body");
  for (let executed = 0; executed < 2; executed++) {
    const executor = await gated.thread("one", ["executor-1"]);
    await until(async () => (await ask("executor-1", "/holding")).body === "1");
    await executor.kill();
  }
  expect(codeOf(await held)).toBe("HS_REQUEST_POISON");
});
