import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import type { Readable } from "node:stream";
import Fastify, { type FastifyError } from "fastify";
import { pino } from "pino";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { AppServer } from "../../../host/app/app-server.ts";
import { NO_JOB_TABLES } from "../../../host/app/jobs/tables/job-tables.ts";
import { wrongJob } from "../../../host/app/jobs/wrong-job.ts";
import type { Pool } from "../../../host/app/pool.ts";
import { SlipLog } from "../../../host/app/calls/slip-log.ts";
import type { App } from "../../../host/app/app.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { noteApplicationFile } from "../../../shared/runtime/application-files.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakePoolAccess } from "./http/fake-pool-access.ts";

let failed: unknown = null;

const register: App = (app) => {
  app.addContentTypeParser("application/octet-stream", (_, payload, done) => done(null, payload));
  app.post<{ Body: Readable }>("/upload", async ({ body }) => {
    for await (const _ of body.on("error", (error) => (failed = error)));
  });
  app.get("/object", () => Promise.reject({ statusCode: 404, message: "no such order" }));
  app.get("/status", () => Promise.reject({ statusCode: 403 }));
  app.get("/fetch", async () => {
    await fetch("/relative");
  });
  app.get<{ Querystring: { name: string; value: string; fails?: string } }>("/header", ({ query }, reply) => {
    reply.header("x-good", "yes").header(query.name, query.value);
    if (query.fails !== undefined) throw new Error("a bug");
    return "ok";
  });
  app.get("/report/:id", () => {
    throw new Error("a bug");
  });
};

const folder = temporaryFolder();
let lines: unknown[];
let server: AppServer;
const log = pino({}, { write: (line: string) => void lines.push(JSON.parse(line)) });
beforeEach(async () => {
  lines = [];
  const app = { name: "test", register, schema: [] };
  server = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
});
afterEach(() => server.close());

it("the host's log of a failed request names the request, as the proxy's log does", async () => {
  await server.fastify.inject({ url: "/report/7?x", headers: { "hotspare-request": "id-1" } });
  expect(lines).toMatchObject([{ method: "GET", path: "/report/7?x", requestId: "id-1", err: { message: "a bug" } }]);
});

it("the host's log shows no failure when a client leaves during its upload", async () => {
  const listener = createServer((request, response) => server.handle(request, response)).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const headers = { "content-type": "application/octet-stream", "content-length": 1000 };
  const upload = request({ port, host: "127.0.0.1", method: "POST", path: "/upload", headers, agent: false });
  upload.on("error", () => undefined).write("a part");
  await once(listener, "request");
  upload.destroy();
  await until(() => failed !== null);
  await server.fastify.inject("/report/7");
  expect(lines).toMatchObject([{ path: "/report/7" }]);
  listener.close();
});

it.each<[string, App]>([
  ["with await", async (app) => void (await app.listen({ host: "127.0.0.1", port: 0 }))],
  ["without await", async (app) => void app.listen({ host: "127.0.0.1", port: 0 })],
])("an application that calls listen loads, and the host's log names that line: %s", async (_, listens) => {
  const app = { name: "test", register: listens, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  expect(own.fastify.server.listening).toBe(false);
  await own.close();
  const reason = expect.stringMatching(/^remove the call at \/.*app-error\.test\.ts:\d+:\d+\. The host listens/);
  expect(lines).toContainEqual(expect.objectContaining({ msg: "the application calls listen", reason }));
});

it("the host's log says once that an application with a Fastify() of its own has no routes", async () => {
  const astray: App = () => void Fastify().get("/todos", () => []);
  const app = { name: "test", register: astray, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  onTestFinished(() => own.close());
  expect((await server.fastify.inject("/todos")).statusCode).toBe(404);
  expect(lines).toEqual([]);
  for (const path of ["/todos", "/other"]) expect((await own.fastify.inject(path)).statusCode).toBe(404);
  expect(lines).toMatchObject([{ msg: "the application has no routes", reason: expect.stringContaining("Fastify()") }]);
});

it.each([
  ["/object", 404, "no such order"],
  ["/status", 403, "Forbidden"],
])("a plain object that a handler throws keeps its statusCode, as in Fastify: %s", async (url, status, detail) => {
  const answer = await server.fastify.inject(url);
  expect([answer.statusCode, answer.json()]).toMatchObject([status, { code: `HTTP_${status}`, detail }]);
  expect(lines).toEqual([]);
});

it("the log names the line of a failed fetch, which only the cause of its error has", async () => {
  await server.fastify.inject("/fetch");
  const line =
    readFileSync(import.meta.filename, "utf8")
      .split("\n")
      .indexOf('    await fetch("/relative");') + 1;
  expect(lines).toMatchObject([{ place: expect.stringContaining(`app-error.test.ts:${line}:`) }]);
  expect(lines[0]).not.toHaveProperty("isOfRoute");
});

it.each([
  { name: "x-name", value: "Zoë €" },
  { name: "x-name", value: "a\r\nb" },
  { name: "x name", value: "a" },
  { name: "x-name", value: "€", fails: "yes" },
])("a response with an invalid header becomes a problem document: %o", async (query) => {
  const listener = createServer((request, response) => server.handle(request, response)).listen(0, "127.0.0.1");
  onTestFinished(() => void listener.close());
  await once(listener, "listening");
  const search = new URLSearchParams(Object.entries(query));
  const answer = await fetch(
    `http://127.0.0.1:${(listener.address() as AddressInfo).port}/header?${search.toString()}`,
  );
  expect([answer.status, answer.statusText, await answer.json()]).toMatchObject([
    500,
    "Internal Server Error",
    { code: "HS_INTERNAL" },
  ]);
  expect(answer.headers.get("x-good")).toBe("yes");
  expect(lines).toMatchObject([{ msg: "a request failed" }]);
});

it("the log has the error of a handler that fails with an invalid header after its head has left", async () => {
  const streams: App = async (app) => {
    app.get("/late", async (_request, reply) => {
      reply.raw.writeHead(200).write("begun");
      void reply.header("x-name", "€");
      throw new Error("the handler's own");
    });
  };
  const app = { name: "test", register: streams, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  const listener = createServer((request, response) => own.handle(request, response)).listen(0, "127.0.0.1");
  onTestFinished(() => (listener.close(), own.close()));
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  await expect(fetch(`http://127.0.0.1:${port}/late`).then((answer) => answer.text())).rejects.toThrow(TypeError);
  expect(lines).toMatchObject([{ msg: "a request failed", err: { message: "the handler's own" } }]);
});

it.each(["", "&fails=yes"])(
  "the application's own error handler can answer after an invalid header%s",
  async (more) => {
    const handles: App = (app, context) => {
      app.setErrorHandler((_error, _request, reply) => reply.code(500).send({ sorry: true }));
      return register(app, context);
    };
    const app = { name: "test", register: handles, schema: [] };
    const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
    const listener = createServer((request, response) => own.handle(request, response)).listen(0, "127.0.0.1");
    onTestFinished(() => (listener.close(), own.close()));
    await once(listener, "listening");
    const { port } = listener.address() as AddressInfo;
    const answer = await fetch(`http://127.0.0.1:${port}/header?name=x-name&value=%E2%82%AC${more}`);
    expect([answer.status, answer.statusText, await answer.json()]).toEqual([
      500,
      "Internal Server Error",
      { sorry: true },
    ]);
    expect(lines).toMatchObject([{ msg: "a request failed" }]);
  },
);

it("the log says that an application lacks the export of its schema also if an await is missing", () => {
  const failure = { error: new Error("no such table: note") };
  new SlipLog(log, { hasSchema: false }).failed({ call: "pool.write", place: "app.ts:4:40", failure }, null);
  expect(JSON.stringify(lines)).toContain("no such table: note. The application exports no schema");
});

it("the log says that an application without a schema lacks the export, if a table is missing", async () => {
  const register: App = async (app) => void app.get("/", () => Promise.reject(new Error("no such table: note")));
  const app = { name: "test", register, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  await own.fastify.inject("/");
  await own.close();
  expect(JSON.stringify(lines)).toContain("no such table: note. The application exports no schema");
  expect(JSON.stringify(lines)).toContain("`module.exports.schema` below `module.exports = app`");
});

it.each<[string, (pool: Pool) => unknown]>([
  ["files", (pool) => pool.files],
  ["jobs", () => Promise.reject(wrongJob("mail", NO_JOB_TABLES))],
])("the log says that an application without a schema lacks the export, if it uses %s", async (_, use) => {
  const register: App = async (app, { pool }) => void app.get("/", async () => await use(pool));
  const app = { name: "test", register, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  await own.fastify.inject("/");
  await own.close();
  expect(JSON.stringify(lines)).toContain("schema. The application exports no schema");
});

it("an error of the application keeps its message if that reads like one of the serializer", () => {
  const error = new Error('"name" is required!');
  new SlipLog(log, { hasSchema: true }).explain(error);
  expect(error.message).toBe('"name" is required!');
});

it("an async listener that fails is logged, and ends no host", async () => {
  const access = new FakePoolAccess();
  // oxlint-disable-next-line typescript/no-misused-promises -- applications fill their caches so
  const register: App = async (_, { pool }) => void pool.on("change", () => Promise.reject(new Error("no row")));
  const own = await AppServer.create({ access, app: { name: "test", register, schema: [] }, clock: systemClock, log });
  access.tell("change");
  await until(() => JSON.stringify(lines).includes("a listener of the application failed"));
  await own.close();
  expect(JSON.stringify(lines)).toContain("no row");
});

it.each<[object, number]>([
  [{ config: { once: true } }, 1],
  [{ hotspare: { once: true } }, 1],
  [{ config: { hotspare: { onse: true } } }, 1],
  [{ config: { hotSpare: { once: true } } }, 1],
  [{ config: { hotspare: { once: true } } }, 0],
])("a route with the options %j gets %i warning", async (options, count) => {
  const before = lines.length;
  const pays: App = (app) => void app.post("/pay", options, () => "paid");
  const app = { name: "test", register: pays, schema: [] };
  await (await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log })).close();
  expect(lines.slice(before).filter((line) => JSON.stringify(line).includes("POST /pay may run twice"))).toHaveLength(
    count,
  );
});

it.each([
  [500, 1],
  [400, 0],
  [200, 1],
  ["throws", 1],
] as const)(
  "an error for which the application's own handler gives %s has %i line in the log",
  async (status, count) => {
    const handles: App = (app) => {
      app.setErrorHandler((error, _, reply) => {
        if (status === "throws") throw error;
        return reply.code(status).send("sorry");
      });
      app.get("/bug", () => Promise.reject(new Error("a bug")));
    };
    const app = { name: "test", register: handles, schema: [] };
    const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
    await own.fastify.inject("/bug");
    await own.close();
    expect(lines).toMatchObject(Array.from({ length: count }, () => ({ path: "/bug", err: { message: "a bug" } })));
  },
);

it.each([
  ["/caught", "the handler answered with status 500. Earlier it caught this, which may be unrelated: no such table"],
  ["/plain/500", "the handler answered with status 500"],
  ["/plain/503", null],
  ["/plain/404", null],
])("a handler that sets the status of %s itself leaves in the log: %s", async (url, message) => {
  const access = new FakePoolAccess();
  access.onWrite = () => Promise.reject(new Error("no such table"));
  const register: App = (app, { pool }) => {
    app.post("/caught", (asked, reply) => pool.write(asked, () => null).catch(() => reply.code(500).send("sorry")));
    app.post("/plain/:status", (asked, reply) => reply.code(Number(asked.url.slice(-3))).send("sorry"));
  };
  const own = await AppServer.create({ access, app: { name: "test", register, schema: [] }, clock: systemClock, log });
  await own.fastify.inject({ method: "POST", url });
  await own.close();
  const line = { path: url, err: { message }, place: expect.stringContaining("app-error.test.ts") };
  expect(lines).toMatchObject(message === null ? [] : [line]);
});

it("a caught failure in Promise.all is not taken for a missing await", async () => {
  const access = new FakePoolAccess();
  const pauses = [0, 20];
  access.onWrite = () => new Promise((_, reject) => void setTimeout(reject, pauses.shift(), new Error("taken")));
  const register: App = (app, { pool }) =>
    void app.post("/both", (asked) =>
      Promise.all(["a", "b"].map((name) => pool.write(asked, name, () => null))).catch(() => "sorry"),
    );
  const own = await AppServer.create({ access, app: { name: "test", register, schema: [] }, clock: systemClock, log });
  const { body } = await own.fastify.inject({ method: "POST", url: "/both" });
  await own.close();
  expect([body, lines]).toEqual(["sorry", []]);
});

it("an error that the application makes of a takeover has no line in the log", async () => {
  const access = new FakePoolAccess();
  access.onWrite = () => Promise.reject(new HotspareError("HS_NOT_APPLIED"));
  const wraps: App = (app, { pool }) =>
    void app.post("/save", (asked) =>
      pool.write(asked, () => null).catch(() => Promise.reject(new Error("cannot save"))),
    );
  const own = await AppServer.create({
    access,
    app: { name: "test", register: wraps, schema: [] },
    clock: systemClock,
    log,
  });
  const { body } = await own.fastify.inject({ method: "POST", url: "/save" });
  await own.close();
  expect([body, lines]).toEqual([expect.stringContaining("HS_NOT_APPLIED"), []]);
});

const seeding: App = async (app) => void app.addHook("onListen", async () => undefined);

it("the host's log names a hook that waits for the application to listen", async () => {
  const app = { name: "test", register: seeding, schema: [] };
  await (await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log })).close();
  const reason = expect.stringMatching(/^use pool\.on.* at .*app-error\.test\.ts:/);
  expect(lines).toContainEqual(expect.objectContaining({ reason }));
});

it("an application that asks to hear when it is ready loads, and hears of it", async () => {
  const heard: Promise<unknown>[] = [];
  const register: App = async (app) => {
    heard.push(Promise.resolve(app.ready().then(() => "then")), new Promise((resolve) => app.ready(resolve)));
  };
  const app = { name: "test", register, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  expect(await Promise.all(heard)).toEqual(["then", undefined]);
  await own.close();
});

it("an application with a wrong route schema does not load, also if it catches the failure of ready", async () => {
  const register: App = async (app) => {
    app.post("/", { schema: { body: { type: "int" } } }, () => "unchecked");
    void app.ready().then(String, String);
  };
  const app = { name: "test", register, schema: [] };
  const loading = AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  await expect(loading.then(() => "loaded")).rejects.toMatchObject({ code: "HS_APP_INVALID" });
});

async function serving(register: App, name = "test"): Promise<AppServer> {
  const app = { name, register, schema: [] };
  const own = await AppServer.create({ access: new FakePoolAccess(), app, clock: systemClock, log });
  onTestFinished(() => own.close());
  return own;
}

it("the requests of a host's warm-up reach no route and no hook, and those of clients do", async () => {
  const seen: string[] = [];
  const own = await serving(async (app) => {
    app.addHook("onSend", async ({ url }) => void seen.push(url));
    app.get("/*", () => "page");
  });
  const listener = createServer((request, response) => own.handle(request, response)).listen(0, "127.0.0.1");
  onTestFinished(() => void listener.close());
  await once(listener, "listening");
  const url = `http://127.0.0.1:${(listener.address() as AddressInfo).port}/.warm-up`;
  expect((await fetch(`${url}/0`)).status).toBe(404);
  expect((await fetch(`${url}/1`, { headers: { "hotspare-pool": "main" } })).status).toBe(200);
  expect(seen).toEqual(["/.warm-up/1"]);
});

it("the host's log names a 500 in a web Response", async () => {
  const own = await serving(async (app) => void app.get("/rpc", () => new Response("no", { status: 500 })));
  await own.fastify.inject("/rpc");
  expect(lines).toMatchObject([{ path: "/rpc", msg: "a request failed" }]);
});

it("the host's log names a bug for which the application answers with 400, but no refusal", async () => {
  const own = await serving(async (app) => {
    app.setErrorHandler((_error, _request, reply) => reply.code(400).send("no"));
    app.get("/bug", () => Promise.reject(new TypeError("x is not a function")));
    app.get("/refusal", () => Promise.reject(new Error("sold out")));
  });
  for (const url of ["/bug", "/refusal"]) await own.fastify.inject(url);
  expect(lines).toMatchObject([{ path: "/bug" }]);
});

it("the host's log names both errors if the application's error handler has a bug, and none that it replaces on purpose", async () => {
  const own = await serving(async (app) => {
    app.setErrorHandler((error: FastifyError, { url }, reply) => {
      if (url === "/replaced") throw Object.assign(new Error("exists"), { statusCode: 409 });
      return reply.code(error.statusCode!).send("no");
    });
    app.get("/*", () => Promise.reject(new Error("sold out")));
  });
  for (const url of ["/replaced", "/bug"]) await own.fastify.inject(url);
  expect(lines).toMatchObject([
    { path: "/bug", err: { message: "sold out" } },
    { path: "/bug", err: { code: "FST_ERR_BAD_STATUS_CODE" } },
  ]);
});

it("the host's log counts a body once under inject, where it has no connection to close", async () => {
  const own = await serving(async (app) => {
    app.get("/:bytes", ({ url }, { raw }) => void raw.writeHead(200, { "content-length": url.slice(1) }).end("ok"));
  });
  for (const url of ["/2", "/9"]) expect((await own.fastify.inject(url)).body).toBe("ok");
  await new Promise((resolve) => void setImmediate(resolve));
  expect(lines).toMatchObject([{ path: "/9", err: { message: expect.stringContaining("has 2 bytes") as string } }]);
});

it("the host's log names a check without `await` in a hook of another file, once", async () => {
  const file = join(folder, "guard.js");
  writeFileSync(
    file,
    "async function isAdmin() {}\nexport async function guard(req) {\n  if (!isAdmin(req)) throw no;\n}",
  );
  noteApplicationFile(file);
  const own = await serving(async (app) => void app.get("/a", () => "a").get("/b", () => "b"));
  for (const url of ["/a", "/b"]) await own.fastify.inject(url);
  expect(lines).toMatchObject([
    { place: `${file}:3`, reason: expect.stringContaining("isAdmin(…) returns a promise") },
  ]);
});

it("the primary's log names a cache that has kept the refusal of a standby", async () => {
  const kept = new HotspareError("HS_NOT_PRIMARY", { pool: "main" });
  const own = await serving(async (app) => void app.get("/", () => Promise.reject(kept)));
  await own.fastify.inject("/");
  expect(lines).toEqual([]);
  await own.fastify.inject("/");
  expect(JSON.stringify(lines)).toContain("has kept a call that failed");
});

it("the primary's log blames no cache if the application is one of Hotspare", async () => {
  const kept = new HotspareError("HS_NOT_PRIMARY", { pool: "main" });
  const own = await serving(async (app) => void app.get("/", () => Promise.reject(kept)), "spaces");
  for (const url of ["/", "/"]) await own.fastify.inject(url);
  expect(lines).toEqual([]);
});

it("the host's log has the whole path of a request that mounted middleware has shortened", async () => {
  const own = await serving(async (app) => {
    app.get("/api/orders", ({ raw }) => {
      Object.assign(raw, { originalUrl: raw.url, url: "/orders" });
      throw new Error("a bug");
    });
  });
  await own.fastify.inject("/api/orders");
  expect(lines).toMatchObject([{ path: "/api/orders" }]);
});

it("a refusal keeps the headers that tell a client what to do", async () => {
  const error = { statusCode: 429, headers: { "Retry-After": "7", "set-cookie": "of=another" } };
  const own = await serving(async (app) => void app.get("/", () => Promise.reject(error)));
  const { headers } = await own.fastify.inject("/");
  expect([headers["retry-after"], headers["set-cookie"]]).toEqual(["7", undefined]);
});

it("an application whose registration never ends does not load", async () => {
  const [clock, late] = [new HandClock(), Promise.withResolvers<void>()];
  const app = { name: "test", register: () => late.promise, schema: [] };
  const loading = AppServer.create({ access: new FakePoolAccess(), app, clock, log }).catch(String);
  await clock.pass(30_000);
  expect(await loading).toContain("Is an `await` missing before a function that calls app.register?");
  late.resolve();
});

it("a plugin that takes its options for the pool is told of the braces, with its line", async () => {
  const app = {
    name: "app.ts",
    schema: [],
    register: ((_app, pool) => void (pool as unknown as Pool).on("primary", () => undefined)) as App,
  };
  const created = AppServer.create({
    access: new FakePoolAccess(),
    app,
    clock: systemClock,
    log: pino({ level: "silent" }),
  });
  await expect(created).rejects.toThrow(/not on the pool\. Write \(app, \{ pool \}\) \(.*app-error\.test\.ts:\d+/);
});
