import { once } from "node:events";
import { request, type ClientRequest } from "node:http";
import { pino } from "pino";
import { afterEach, beforeEach, expect, it } from "vitest";
import { AppListener } from "../../../host/app/http/app-listener.ts";
import { AppServer } from "../../../host/app/app-server.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { FakePoolAccess, silent } from "./http/fake-pool-access.ts";

const KEPT = { bodyBytes: 4, diskBytes: 1, stream: ["/streamed/"] };

let access: FakePoolAccess;
let server: AppServer;
let listener: AppListener;
let port: number;
let begun: number;
let answered: number;
/** Whether the application ends its work after the last byte. */
let isDone: boolean;
/** Whether its `onClose` hook ends. */
let closes: boolean;
let warnings: string[];

beforeEach(async () => {
  [begun, answered, isDone] = [0, 0, true];
  [closes, warnings] = [true, []];
  const log = pino({ level: "warn" }, { write: (line) => void warnings.push(line) });
  const register = (fastify: AppServer["fastify"]): void => {
    fastify.addHook("onRequest", async () => void (begun += 1));
    fastify.addHook("onClose", () => until(() => closes));
    fastify.addContentTypeParser("*", { parseAs: "string" }, (_, text, done) => done(null, text));
    fastify.addContentTypeParser("text/conversation", (_, body, done) => done(null, body));
    for (const path of ["/", "/streamed/x"]) fastify.post(path, () => until(() => isDone).then(() => "done"));
    fastify.post("/once", { config: { hotspare: { once: true } } }, () => until(() => isDone).then(() => "done"));
    fastify.post("/streamed/conversation", (_, reply) => void reply.hijack().raw.write("hello"));
  };
  const app = { name: "test", schema: [], register };
  access = new FakePoolAccess();
  server = await AppServer.create({ access, app, clock: systemClock, log });
  listener = new AppListener({ clock: systemClock, sockets: systemSockets, log: silent });
  listener.add(server);
  ({ port } = await listener.listen({ host: "127.0.0.1", port: 0 }));
});
afterEach(() => listener.close(0));

async function upload(headers: Record<string, string>, path = "/"): Promise<ClientRequest> {
  const before = begun;
  const sent = request({ port, path, method: "POST", headers: { "content-type": "video/mp4", ...headers } });
  sent
    .on("error", () => undefined)
    .on("response", (answer) => {
      answered += 1;
      answer.resume();
    });
  sent.write("1234");
  await until(() => begun > before);
  return sent;
}

it("a closing host waits for a declared body until it has arrived", async () => {
  const sent = await upload({ "content-length": "8" });
  let isOver = false;
  const ended = server.unrepeatable.ended(60_000, KEPT).then(() => (isOver = true));
  await upload({ "content-length": "8" });
  expect(isOver).toBe(false);
  sent.end("5678");
  await ended;
});

it.each([
  { path: "/streamed/x", kept: KEPT },
  { path: "/", kept: { bodyBytes: 4, diskBytes: 0, stream: [] } },
])("a closing host waits for a body without a length that no proxy keeps: $path, $kept", async ({ path, kept }) => {
  const sent = await upload({ "transfer-encoding": "chunked" }, path);
  let isOver = false;
  const ended = server.unrepeatable.ended(60_000, kept).then((any) => (isOver = any));
  await upload({ "content-length": "8" });
  expect(isOver).toBe(false);
  sent.end("5678");
  await ended;
  expect(isOver).toBe(true);
});

it.each([
  { what: "an upload that no proxy keeps", path: "/streamed/x", headers: {} },
  { what: "a request that proxies have sent twice", path: "/", headers: { "hotspare-attempt": "2" } },
  { what: "a request whose handler runs once", path: "/once", headers: {} },
])("a closing host waits until the application has answered $what", async ({ path, headers }) => {
  isDone = false;
  const sent = await upload({ "content-length": "8", ...headers }, path);
  sent.end("5678");
  let isOver = false;
  const ended = server.unrepeatable.ended(60_000, KEPT).then(() => (isOver = true));
  await server.unrepeatable.ended(50, KEPT);
  expect(isOver).toBe(false);
  isDone = true;
  await ended;
  await until(() => answered === 1);
});

it("a closing host does not wait for a conversation, whose response has begun", async () => {
  const headers = { "transfer-encoding": "chunked", "content-type": "text/conversation" };
  await upload(headers, "/streamed/conversation");
  await until(() => answered === 1);
  await server.unrepeatable.ended(60_000, KEPT);
});

it("a closing host waits no longer than the limit, and not for a client that is gone", async () => {
  const sent = await upload({ "content-length": "8" });
  await server.unrepeatable.ended(1, KEPT);
  const ended = server.unrepeatable.ended(60_000, KEPT);
  sent.destroy();
  await ended;
});

it.each([{ "transfer-encoding": "chunked" }, { "content-length": "8", "tus-resumable": "1.0.0" }])(
  "a closing host does not wait for a body that the proxy or its client can continue elsewhere: %j",
  async (headers) => {
    await upload(headers);
    await server.unrepeatable.ended(60_000, KEPT);
  },
);

it.each([
  ["runs here if the handover fails", true, 200],
  ["is sent on to the next host", false, 503],
])("a request for a handler that runs once waits during a handover, and %s", async (_, isKept, status) => {
  server.unrepeatable.pause();
  const arrived = once(server.fastify.server, "request");
  const headers = { "hotspare-request": `${"1a".repeat(16)}-1`, "hotspare-epoch": "3" };
  const asked = fetch(`http://127.0.0.1:${port}/once`, { method: "POST", headers, body: "1234" });
  await arrived;
  await server.unrepeatable.ended(60_000, KEPT);
  expect(begun).toBe(0);
  access.serving = isKept;
  server.unrepeatable.resume();
  expect([(await asked).status, begun]).toEqual([status, Number(isKept)]);
});

it("the log names a request that holds a handover up", async () => {
  isDone = false;
  (await upload({ "content-length": "8", "hotspare-attempt": "2" }, "/?token=secret")).end("5678");
  const ended = server.unrepeatable.ended(60_000, KEPT);
  await until(() => warnings.length > 0);
  isDone = true;
  await ended;
  expect(warnings).toEqual([expect.stringContaining("no proxy can send POST / again, so it may run for up to 60 s")]);
});

it("the log says that a hook of the application keeps the host from closing", async () => {
  closes = false;
  const closed = listener.close(0);
  await until(() => warnings.length > 0);
  closes = true;
  await closed;
  expect(warnings).toEqual([expect.stringContaining("an onClose or preClose hook has not ended")]);
});
