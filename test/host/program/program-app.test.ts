import { METHODS } from "node:http";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { fastify } from "fastify";
import { expect, test } from "vitest";
import { FailedWrites } from "../../../host/app/calls/failed-writes.ts";
import { programApp } from "../../../host/program/program-app.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { systemClock as clock } from "../../../shared/system-clock.ts";

test("a server gets requests with any method, including those of WebDAV", async () => {
  const app = fastify();
  const { register } = programApp({ runner: () => null, keepMs: { clientMs: 1, proxyMs: 1 }, clock });
  await register(app, { pool: { id: parsePoolId("main") } as never, settings: () => ({}) as never, clock });
  const headers = { "content-type": "text/plain" };
  // Without a server, each route says that another host has it.
  const answers = METHODS.filter((method) => method !== "HEAD").map(
    async (method) =>
      (await app.inject({ method: method as "GET", url: "/notes", headers })).json<{ code: string }>().code,
  );
  expect(new Set(await Promise.all(answers))).toEqual(new Set(["HS_NOT_PRIMARY"]));
});

test.each([
  { what: "the server closes it", isKilled: false },
  {
    what: "the server dies",
    isKilled: true,
  },
])("a WebSocket ends for the client as it ends at the server: $what", async ({ isKilled }) => {
  const server = createServer((socket) => {
    if (isKilled) server.close();
    socket.on("error", () => undefined);
    socket.end("101 and the last message");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const program = {
    port: (server.address() as AddressInfo).port,
    ready: async () => undefined,
    scanTouched: async () => undefined,
    // The last message waits for its record.
    gate: { flushed: () => new Promise<void>((resolve) => setTimeout(resolve, 20)) },
  };
  const app = fastify();
  const { register } = programApp({
    runner: () => ({ running: Promise.resolve(program) }) as never,
    keepMs: { clientMs: 1, proxyMs: 1 },
    clock,
  });
  await register(app, { pool: { id: parsePoolId("main") } as never, settings: () => ({}) as never, clock });
  await app.listen({ host: "127.0.0.1", port: 0 });
  const { port } = app.server.address() as AddressInfo;
  let seen = "";
  const how = await new Promise<string>((resolve) => {
    const client: Socket = connect(port, "127.0.0.1", () =>
      client.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"),
    );
    client.on("data", (bytes) => (seen += String(bytes)));
    client.on("error", (error: NodeJS.ErrnoException) => resolve(String(error.code)));
    client.on("end", () => resolve("ended"));
  });
  await app.close();
  server.close();
  expect([how, seen]).toEqual([isKilled ? "ECONNRESET" : "ended", "101 and the last message"]);
});

test.each([
  { what: "no longer listens is not applied", method: "POST" as const, isThere: false, seen: "HS_NOT_APPLIED" },
  { what: "no longer listens is not applied", method: "GET" as const, isThere: false, seen: "HS_NOT_APPLIED" },
  { what: "dies of it has no answer", method: "POST" as const, isThere: true, seen: "no answer" },
  { what: "dies of it has no answer", method: "GET" as const, isThere: true, seen: "no answer" },
])("a $method request to a server that $what", async ({ method, isThere, seen }) => {
  const server = createServer((socket) => void socket.once("data", () => socket.resetAndDestroy()));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port: programPort } = server.address() as AddressInfo;
  if (!isThere) await new Promise((resolve) => server.close(resolve));
  const program = {
    port: programPort,
    gate: { admit: async () => ({ isNamed: false }), flushed: async () => undefined },
    ready: async () => undefined,
    scanTouched: async () => undefined,
    ends: async (answer?: object) => answer === undefined,
    misplaced: { begins: () => null },
    health: { failedWrites: new FailedWrites(clock) },
    requests: new Set(),
  };
  const app = fastify();
  const { register } = programApp({
    runner: () => ({ running: Promise.resolve(program), isRunning: true, refusal: null }) as never,
    keepMs: { clientMs: 1, proxyMs: 1 },
    clock,
  });
  const pool = { id: parsePoolId("main"), read: async () => null } as never;
  await register(app, { pool, settings: () => ({}) as never, clock });
  await app.listen({ host: "127.0.0.1", port: 0 });
  const { port } = app.server.address() as AddressInfo;
  const answer = await fetch(`http://127.0.0.1:${port}/notes`, { method }).catch(() => null);
  expect(answer === null ? "no answer" : ((await answer.json()) as { code: string }).code).toBe(seen);
  await app.close();
  server.close();
});

test("the answer to a GET waits for a record of the files that it has written", async () => {
  const steps: string[] = [];
  const server = createServer((socket) =>
    socket.once("data", () => socket.end("HTTP/1.1 204 No Content\r\n\r\n", () => steps.push("written"))),
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const program = {
    port: (server.address() as AddressInfo).port,
    gate: { flushed: async () => void steps.push("published") },
    ready: async () => undefined,
    scanTouched: async () => void steps.push("scanned"),
    ends: async () => false,
    requests: new Set(),
  };
  const app = fastify();
  const { register } = programApp({
    runner: () => ({ running: Promise.resolve(program), isRunning: true }) as never,
    keepMs: { clientMs: 1, proxyMs: 1 },
    clock,
  });
  const pool = { id: parsePoolId("main"), read: async () => null } as never;
  await register(app, { pool, settings: () => ({}) as never, clock });
  steps.push(String((await app.inject("/count")).statusCode));
  await app.close();
  server.close();
  expect(steps).toEqual(["written", "scanned", "published", "204"]);
});

test("the log names a stream that answers a POST, once", async () => {
  const server = createServer((socket) =>
    socket.once("data", () => socket.end("HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n\r\ndata: 1\n\n")),
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const nothing = async (): Promise<void> => undefined;
  const program = {
    port: (server.address() as AddressInfo).port,
    ready: nothing,
    scan: nothing,
    health: { noted: nothing, failedWrites: new FailedWrites(clock) },
    ends: async () => false,
    gate: { admit: async () => ({}), answer: async () => false },
    misplaced: { begins: () => null },
    requests: new Set(),
  };
  const lines: string[] = [];
  const app = fastify({ logger: { level: "warn", stream: { write: (line: string) => void lines.push(line) } } });
  const runner = (): never => ({ running: Promise.resolve(program) }) as never;
  const { register } = programApp({ runner, keepMs: { clientMs: 1, proxyMs: 1 }, clock });
  await register(app, { pool: { id: parsePoolId("main") } as never, settings: () => ({}) as never, clock });
  for (const url of ["/chat", "/chat"]) expect((await app.inject({ method: "POST", url })).body).toBe("data: 1\n\n");
  server.close();
  expect(lines).toEqual([
    expect.stringContaining("POST /chat may write, so its client gets the events only at their end"),
  ]);
});

test("writes that the host refuses, because their database is outside of the data folder, count as failed", async () => {
  const server = createServer((socket) => socket.once("data", () => socket.end("HTTP/1.1 204 No Content\r\n\r\n")));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const nothing = async (): Promise<void> => undefined;
  const program = {
    port: (server.address() as AddressInfo).port,
    ready: nothing,
    scan: nothing,
    health: { noted: nothing, failedWrites: new FailedWrites(clock) },
    ends: async () => false,
    gate: { admit: async () => ({}), answer: async () => false },
    misplaced: { begins: () => 0, find: () => "the program keeps its data in blog.db" },
    requests: new Set(),
  };
  const app = fastify();
  const runner = (): never => ({ running: Promise.resolve(program) }) as never;
  const { register } = programApp({ runner, keepMs: { clientMs: 1, proxyMs: 1 }, clock });
  await register(app, { pool: { id: parsePoolId("main") } as never, settings: () => ({}) as never, clock });
  for (let count = 0; count < 20; count += 1)
    expect((await app.inject({ method: "POST", url: "/posts" })).body).toContain("has made this write");
  await app.close();
  server.close();
  expect(program.health.failedWrites.problem).toContain("the program fails its writes");
});
