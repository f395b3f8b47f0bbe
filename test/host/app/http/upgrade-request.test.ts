import { once } from "node:events";
import { request, ServerResponse, type IncomingMessage } from "node:http";
import { connect, type AddressInfo, type Socket } from "node:net";
import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import { AppServer } from "../../../../host/app/app-server.ts";
import { PoolRouter } from "../../../../host/app/http/pool-router.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { FakePoolAccess, silent } from "./fake-pool-access.ts";

it.each([
  ["to an application without WebSockets is answered like any other request", "main", 200, "no WebSocket"],
  ["to an unknown pool is answered with an error", "other", 404, "HS_NO_ROUTE"],
])("a request for a WebSocket %s", async (_, pool, status, part) => {
  const app = {
    name: "test",
    schema: [],
    register: (fastify: AppServer["fastify"]) => void fastify.get("/", () => "no WebSocket"),
  };
  const server = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log: silent });
  const router = new PoolRouter([server], systemClock);
  await once(router.http.listen(0, "127.0.0.1"), "listening");
  const { port } = router.http.address() as AddressInfo;
  const headers = { connection: "Upgrade", upgrade: "websocket", "hotspare-pool": pool };
  const [answer] = (await once(request({ port, headers }).end(), "response")) as [IncomingMessage];
  expect(answer.statusCode).toBe(status);
  expect(await text(answer)).toContain(part);
  await router.close(0);
});

it.each([
  ["an unknown path", "/chta", 404],
  ["a path that cannot be decoded", "/%zz", 400],
  ["a route outside of the plugin for WebSockets", "/", 200],
])("the host ends the connection after it has answered a request for a WebSocket at %s", async (_, path, status) => {
  const register = (fastify: AppServer["fastify"]): void => {
    // As @fastify/websocket does. Its hook that ends the connection runs only for the routes of its own context.
    fastify.server.on("upgrade", (raw: IncomingMessage, socket: Socket) => {
      const response = new ServerResponse(raw);
      response.assignSocket(socket);
      fastify.routing(raw, response);
    });
    fastify.get("/", () => "no WebSocket");
  };
  const app = { name: "test", schema: [], register };
  const server = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log: silent });
  const router = new PoolRouter([server], systemClock);
  await once(router.http.listen(0, "127.0.0.1"), "listening");
  const client = connect((router.http.address() as AddressInfo).port, "127.0.0.1");
  client.write(`GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`);
  expect(await text(client)).toMatch(new RegExp(`^HTTP/1.1 ${status} .*Connection: close`, "s"));
  await router.close(3_600_000);
});
