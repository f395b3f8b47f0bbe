/** A proxy may learn late of an added pool: after its start, or after it was cut off. Its requests have waited at another. */
import { afterEach, beforeEach, expect, it } from "vitest";
import type { PoolConfig } from "../../../shared/config/settings/config.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { until } from "../../until.ts";
import { MAIN, poolConfig, startPlane, type Plane } from "./plane.ts";
import { send, sendRaw } from "./raw-client.ts";

const LATER = poolConfig({ id: parsePoolId("later"), routes: [{ host: null, path: "/later" }] });
const WRITE = { method: "POST", path: "/later", body: "one" };

let plane: Plane;

beforeEach(async () => {
  plane = await startPlane();
  plane.a.script = ({ headers }, response) => response.end(String(headers["hotspare-pool"]));
});
afterEach(() => plane.stop());

const waitsAt = (pool = MAIN): Promise<void> => until(() => plane.plane.parked(pool).requests === 1);

function serve(...pools: readonly PoolConfig[]): void {
  plane.plane.configure({ ...plane.settings, pools });
  for (const { id } of pools) plane.plane.setRoute(id, { host: plane.a.id, epoch: 1 });
}

function cutOff(): void {
  plane.routeTo(plane.a, 1);
  plane.plane.setRoute(MAIN, null);
}

it.each([
  ["has just started", () => undefined],
  ["was cut off", cutOff],
])("a proxy that %s sends a waiting request and a waiting WebSocket to the added pool", async (_, before) => {
  before();
  plane.a.server.on("upgrade", ({ headers }, socket) => {
    const pool = String(headers["hotspare-pool"]);
    socket.end(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\npool ${pool}.`);
  });
  const answer = send(plane.address, WRITE);
  const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: k";
  const seen = sendRaw(plane.address, `GET /later HTTP/1.1\r\nHost: a\r\n${upgrade}\r\n\r\n`, /pool \w+\./);
  await until(() => plane.plane.parked(MAIN).requests === 2);
  serve(poolConfig(), LATER);
  expect((await answer).body).toBe("later");
  expect(await seen).toContain("pool later.");
});

it("a proxy that has just started sends a waiting request to the added pool that has its address", async () => {
  const answer = send(plane.address, { ...WRITE, path: "/" });
  await waitsAt();
  serve(poolConfig(), { ...LATER, addresses: [{ ip: "127.0.0.1/8", on: "lo", move: null }] });
  expect((await answer).body).toBe("later");
});

it.each([
  ["a request that its host has refused goes to the added pool", "later"],
  ["a request that its host may have executed stays at its pool", "main"],
])("%s", async (_, pool) => {
  const { script } = plane.a;
  plane.a.script = (_request, response) => {
    plane.a.script = script;
    serve(poolConfig(), LATER);
    if (pool === "main") response.destroy();
    else response.writeHead(503, { "hotspare-outcome": "not-applied" }).end();
  };
  plane.routeTo(plane.a, 1);
  expect((await send(plane.address, WRITE)).body).toBe(pool);
});

it("a waiting request for a pool that is removed goes to no other pool", async () => {
  serve(poolConfig(), LATER);
  plane.plane.setRoute(LATER.id, null);
  const answer = send(plane.address, WRITE);
  await waitsAt(LATER.id);
  serve(poolConfig());
  expect((await answer).status).toBe(503);
});
