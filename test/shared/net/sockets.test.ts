import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { claimedSockets } from "../../../proxy/workers/claim-port.ts";
import { CLIENTS } from "../../../proxy/relay/client/client-listener.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";

test("a node that is started on the wrong machine is told that the address is not there", async () => {
  const listening = systemSockets.listen(createServer(), { host: "192.0.2.1", port: 0 }, "the member");
  await expect(listening).rejects.toThrow("This machine does not have 192.0.2.1");
});

test.each([
  ["hosts", systemSockets],
  ["proxies", claimedSockets],
])("two %s that start in the same moment do not share one port", async (_nodes, sockets) => {
  const serverOf = () => Object.assign(createServer(), { queues: 2 });
  const [trial, ...servers] = [serverOf(), serverOf(), serverOf()];
  onTestFinished(() => servers.forEach((server) => server.close()));
  const address = await sockets.listen(trial, { host: "127.0.0.1", port: 0 }, CLIENTS);
  await new Promise((resolve) => trial.close(resolve));
  const starts = await Promise.allSettled(servers.map((server) => sockets.listen(server, address, CLIENTS)));
  expect(starts).toMatchObject([{ status: "fulfilled" }, { reason: { code: "HS_PORT_TAKEN" } }]);
});
