/** The system closes the sockets of a killed process in an order of its own, which no host in the test's process has. */
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const SERVER = String.raw`require("node:http").createServer((_, response) => response.end()).on("upgrade", ({ headers }, socket) => {
  const accept = require("node:crypto").hash("sha1", headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11", "base64");
  socket.write("HTTP/1.1 101 OK\r\nupgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-accept: " + accept + "\r\n\r\n");
}).listen(process.env.PORT, "127.0.0.1")`;
const KILLS = 8;

test("an idle WebSocket ends with 1012 each time that its host is killed", async () => {
  const pools = `pools: [{ id: main, run: "exec node $HOTSPARE_FOLDER/server.cjs", data: ./empty }]`;
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, extra: `health: { stable: 0, damp: 0 }\n${pools}` });
  onTestFinished(() => nodes.end());
  mkdirSync(join(nodes.folder, "empty"));
  writeFileSync(join(nodes.folder, "server.cjs"), SERVER);
  nodes.startAll();
  await nodes.served();
  for (let kills = 0; kills < KILLS; kills += 1) {
    await until(async () => (await fetch(nodes.url())).ok && (await nodes.status()).pools[0]?.standbys.length === 1);
    const [primary, socket] = [await nodes.served(), new WebSocket(nodes.url())];
    await once(socket, "open");
    const [closed] = await Promise.all([once(socket, "close"), nodes.signal(primary, "SIGKILL")]);
    expect.soft((closed[0] as { readonly code: number }).code).toBe(1012);
    nodes.start(primary);
  }
});

const DROPPING = SERVER.replace(
  "}).listen",
  `socket.once("data", () => setTimeout(() => socket.destroy(), 20, socket.pause())) }).listen`,
);
const APP = join(import.meta.dirname, "../host/app/calls/careless-app.ts");

test.each([
  ["a server", `run: "exec node $HOTSPARE_FOLDER/server.cjs", data: ./empty`],
  ["an application", `app: ${JSON.stringify(APP)}`],
])("a WebSocket ends with 1006 if %s drops it while the client sends", async (_, program) => {
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra: `pools: [{ id: main, ${program} }]` });
  onTestFinished(() => nodes.end());
  mkdirSync(join(nodes.folder, "empty"));
  writeFileSync(join(nodes.folder, "server.cjs"), DROPPING);
  nodes.startAll();
  await nodes.served();
  for (let drops = 0; drops < KILLS; drops += 1) {
    const socket = new WebSocket(new URL("/dropping-chat", nodes.url()));
    await once(socket, "open");
    for (let count = 0; count < 100; count += 1) socket.send("x".repeat(10_000));
    expect((await once(socket, "close"))[0]).toHaveProperty("code", 1006);
  }
});
