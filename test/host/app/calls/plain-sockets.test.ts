/** Any client can send what a listener of a WebSocket does not expect, to one host after the other. */
import { once } from "node:events";
import { join } from "node:path";
import { expect, it } from "vitest";
import { WebSocket } from "ws";
import { summarizeLine } from "../../../../deploy/cli/events/log-summary.ts";
import { until } from "../../../until.ts";
import { CarelessHost } from "./careless-host.ts";

const careless = new CarelessHost(join(import.meta.dirname, "plain-sockets-app.ts"));
const { logged, errors, post } = careless;

async function connect(path: string): Promise<WebSocket> {
  const socket = new WebSocket(`${careless.address}${path}`);
  await once(socket, "open");
  return socket;
}

it.each(["/sync", "/async"])("a listener of ws that fails ends no host, and the log has its line: %s", async (path) => {
  const socket = await connect(path);
  for (const message of ["no JSON", "7"]) socket.send(message);
  expect(String((await once(socket, "message"))[0])).toBe("7");
  await until(() => logged.some(({ err }) => err !== undefined));
  expect(logged.find(({ err }) => err !== undefined)?.place).toContain("plain-sockets-app.ts:10:");
  socket.close();
});

it("a listener for new connections that fails ends only that connection", async () => {
  const socket = new WebSocket(`${careless.address}/greeting`);
  expect((await once(socket, "close"))[0]).toBe(1011);
  await until(() => logged.some(({ err }) => err !== undefined));
  expect(logged.find(({ err }) => err !== undefined)?.place).toContain("plain-sockets-app.ts:12:");
  expect(await post("/first")).toBe("200");
});

it("a broken frame ends only its connection, although the application has no listener for errors", async () => {
  const socket = await connect("/sync");
  socket.send(Buffer.from([0xff]), { binary: false });
  expect((await once(socket, "close"))[0]).toBe(1007);
  await until(() => logged.some(({ err }) => err !== undefined));
  const line = JSON.stringify(logged.find(({ err }) => err !== undefined));
  expect(summarizeLine(line, "host-a")?.text).toMatch(
    /^WebSocket \/sync failed, and lacks socket\.on\("error", …\): .*UTF-8/,
  );
  expect(await post("/first")).toBe("200");
});

it("a host says why an application cannot have a port of its own", async () => {
  await post("/own-port").catch(() => undefined);
  await until(() => errors.some((line) => line.includes("EADDRINUSE")));
  expect(errors.join("\n")).toContain("Each host runs the application");
});
