/** What the log says of a WebSocket that gets no answer to its handshake. */
import { once } from "node:events";
import { join } from "node:path";
import { expect, it } from "vitest";
import { until } from "../../../until.ts";
import { CarelessHost } from "./careless-host.ts";

const careless = new CarelessHost(join(import.meta.dirname, "silent-sockets-app.ts"));

it("the log names a hook without `done` and a route before its plugin, but no WebSocket that is open", async () => {
  const connect = (path: string): WebSocket => new WebSocket(`${careless.address}${path}`);
  const open = ["/quiet", "/by-hand"].map(connect);
  await Promise.all(open.map((socket) => once(socket, "open")));
  const waiting = ["/hook", "/early"].map(connect);
  await until(() => careless.logged.length >= 2);
  for (const socket of [...open, ...waiting]) socket.close();
  expect(Object.fromEntries(careless.logged.map(({ path, reason }) => [path, reason]))).toEqual({
    "/hook": expect.stringContaining("must call done()") as string,
    "/early": expect.stringContaining("Is an `await` missing before app.register") as string,
  });
  for (const { place } of careless.logged) expect(place).toContain("silent-sockets-app.ts:");
});

it("the log says what a route needs that gets the request in place of its socket", async () => {
  const socket = new WebSocket(`${careless.address}/listening`);
  await once(socket, "error");
  await until(() => careless.logged.some(({ err }) => err !== undefined));
  expect(careless.logged.flatMap(({ err }) => err?.message ?? [])).toEqual([
    expect.stringMatching(/^socket\.on is not a function\. .* after await app\.register/),
  ]);
});
