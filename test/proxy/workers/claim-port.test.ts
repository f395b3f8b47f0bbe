/** A proxy that starts looks whether its port is free, while clients already try to reach it. */
import { createServer, Server } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { claimPort } from "../../../proxy/workers/claim-port.ts";
import { sharingSockets } from "../../../shared/net/sockets.ts";
import { freePorts } from "../../cluster/free-ports.ts";

const HOST = "127.0.0.1";
const OWN = { what: "listen", socket: "own" } as const;

it("a port that is looked at never listens: its first clients would be reset", async () => {
  const [port = 0] = await freePorts(1);
  const listen = vi.spyOn(Server.prototype, "listen");
  onTestFinished(() => listen.mockRestore());
  await (await claimPort({ host: HOST, port }, OWN)).release();
  // The reservation is no port.
  expect(listen.mock.calls).toEqual([[{ path: `\0hotspare ${HOST}:${port}`, exclusive: true }]]);
});

it("a port that another program shares with its own processes is taken", async () => {
  const other = Object.assign(createServer(), { closeIdleConnections: () => undefined });
  const address = await sharingSockets.listen(other, { host: HOST, port: 0 }, "listen");
  onTestFinished(() => void other.close());
  const code = "HS_PORT_TAKEN";
  await expect(claimPort(address, OWN)).rejects.toMatchObject({ code, details: { what: "listen" } });
});
