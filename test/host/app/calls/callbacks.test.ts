/** A proxy sends a request again whose host has ended, so one bad upload would end two hosts. */
import { join } from "node:path";
import { io } from "socket.io-client";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../../../until.ts";
import { CarelessHost } from "./careless-host.ts";

const careless = new CarelessHost(join(import.meta.dirname, "callbacks-app.ts"));
const { logged, post } = careless;
const failures = (): readonly string[] => logged.flatMap(({ err }) => err?.message ?? []);

it.each([
  ["/unheard-parser", "ragged"],
  ["/ignored-error", "messageId"],
  ["/thrown-error", "go away"],
  ["/thrown-in-listener", "too large"],
  ["/reset", "ECONNRESET"],
])("a failure in a callback of %s fails only its request", async (path, message) => {
  const init = { method: "POST", headers: { "content-type": "text/csv" }, body: "a,b\n1,2,3\n" };
  expect(await fetch(`${careless.address}${path}`, init)).toHaveProperty("status", 500);
  await until(() => failures().length > 0);
  expect(failures()[0]).toContain(message);
  expect(await post("/first")).toBe("200");
});

it.each(["polling", "websocket"])("a listener of Socket.IO that fails ends no host: %s", async (transport) => {
  const socket = io(careless.address, { transports: [transport], reconnection: false });
  onTestFinished(() => void socket.close());
  socket.emit("say", "no JSON", () => undefined);
  await until(() => failures().length > 0 || careless.host.exitCode !== null);
  expect(logged.find(({ err }) => err !== undefined)?.place).toContain("callbacks-app.ts:");
  expect(await socket.emitWithAck("say", "7")).toBe(7);
});
