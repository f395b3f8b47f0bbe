/** The header of the PROXY protocol may have arrived in several pieces before the proxy reads it. */
import { Socket } from "node:net";
import { expect, test } from "vitest";
import { AnnouncedClients } from "../../../../proxy/relay/client/announced-clients.ts";
import { systemClock } from "../../../../shared/system-clock.ts";

test("a proxy reads a header whose pieces all wait already", async () => {
  const socket = new Socket();
  for (const piece of ["PROXY TCP4 ", "192.0.2.1 ", "192.0.2.2 ", "1000 80\r\n", "GET"]) socket.push(piece);
  const clients = new AnnouncedClients(systemClock);
  const end = await new Promise((resolve) => {
    socket.once("close", () => resolve("closed"));
    clients.read(socket, () => resolve("accepted"));
  });
  expect([end, String(socket.read())]).toEqual(["accepted", "GET"]);
  socket.destroy();
});
