/** When a host says that its application completes no writes. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import { AppServer } from "../../../../host/app/app-server.ts";
import type { App } from "../../../../host/app/app.ts";
import { until } from "../../../until.ts";
import { HandClock } from "../../replica/hand-clock.ts";
import { FakePoolAccess, silent } from "../http/fake-pool-access.ts";

let server: AppServer;
let access: FakePoolAccess;
let clock: HandClock;
let url: string;
let arrived: number;
let lock: PromiseWithResolvers<string>;

const register: App = (app, { pool }) => {
  app.addHook("preHandler", async () => void (arrived += 1));
  app.post("/wait", () => lock.promise);
  app.post("/write", (request) => pool.write(request, () => 1));
  app.post("/busy", (_request, reply) => reply.code(503).send("busy"));
  app.post("/rpc", async (request) => (request.url.endsWith("?write") ? pool.write(request, () => 1) : "found"));
};

beforeEach(async () => {
  [access, clock, arrived, lock] = [new FakePoolAccess(), new HandClock(), 0, Promise.withResolvers()];
  server = await AppServer.create({ access, app: { name: "test", register, schema: [] }, clock, log: silent });
  url = await server.fastify.listen({ host: "127.0.0.1", port: 0 });
});
afterEach(async () => {
  server.fastify.server.closeAllConnections();
  await server.close();
});

const post = (path: string): Promise<unknown> => fetch(`${url}${path}`, { method: "POST" }).catch(() => null);

async function letWait(path: string, forMs: number): Promise<void> {
  const before = arrived;
  for (let count = 0; count < 5; count += 1) void post(path);
  await until(() => arrived === before + 5);
  await clock.pass(forMs);
}

it("writes that hang are a problem, also after their clients have given up, until one succeeds", async () => {
  await letWait("/wait", 19_000);
  expect(server.failedWrites.problem).toBeNull();
  server.fastify.server.closeAllConnections();
  await clock.pass(1000);
  expect(server.failedWrites.problem).toContain("no answer for 20 s, such as POST /wait");
  await post("/write");
  expect(server.failedWrites.problem).toBeNull();
});

it("writes that wait for the vault are no fault of the application", async () => {
  access.onWrite = () => new Promise(() => undefined);
  await letWait("/write", 60_000);
  expect(server.failedWrites.problem).toBeNull();
});

it("long polls are no problem once one has had its answer", async () => {
  await letWait("/wait", 30_000);
  lock.resolve("news");
  await nextTurn();
  lock = Promise.withResolvers();
  await letWait("/wait", 45_000);
  expect(server.failedWrites.problem).toBeNull();
});

it.each(["/rpc?write", "/busy"])("a search by POST does not hide that each %s fails", async (path) => {
  access.onWrite = () => Promise.reject(new Error("no such column"));
  for (let count = 0; count < 20; count += 1) for (const one of [path, "/rpc"]) await post(one);
  expect(server.failedWrites.problem).toContain("have got an error (5xx)");
});

it("writes that hung once are forgotten after a minute, but not while their clients wait", async () => {
  await letWait("/wait", 60_000);
  expect(server.failedWrites.problem).not.toBeNull();
  server.fastify.server.closeAllConnections();
  await until(() => server.failedWrites.problem === null);
});
