/** What a command learns of floating addresses from proxies on other machines, whose status it does not see. */
import { createServer, type Server } from "node:http";
import { Registry } from "prom-client";
import { afterEach, expect, it } from "vitest";
import type { AddressStatus } from "../../../proxy/status/status-view.ts";
import { clusterAddresses, withAnswers, type ClusterAddress } from "../../../proxy/status/address-view.ts";
import { askedAddresses } from "../../../deploy/cli/cluster/asked-addresses.ts";
import { proxyMetrics } from "../../../proxy/admin/proxy-metrics.ts";
import { parseNodeId, type NodeId } from "../../../shared/ids.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { statusOf } from "../../proxy/admin/status-of.ts";
import { World } from "../../proxy/core/world.ts";
import { configOf, OPEN_SPACES } from "../../shared/config/example-config.ts";

const IP = "10.0.0.100/24";
const [ONE, TWO] = [parseNodeId("proxy-1"), parseNodeId("proxy-2")];
const ADDRESS = { ip: IP, on: "eth0", pool: null, holder: ONE, problem: null, rival: null };
const LOCAL = { cluster: "demo", pools: [], hosts: [], self: ONE };

const servers: Server[] = [];

/** Serves the metrics of a proxy at its gossip address; returns the port. */
async function gossipOf(self: NodeId, told: Partial<AddressStatus & { holder: NodeId | null }>): Promise<number> {
  const register = new Registry();
  const status = { ...statusOf(new World()), self, addresses: [{ ...ADDRESS, pool: null, ...told, on: "eth0" }] };
  const own = { program: "0.1.0", configHash: "c" };
  proxyMetrics({
    register,
    status: () => status,
    state: () => ({ own, seen: new Map() }),
  });
  const server = createServer((_, response) => void register.metrics().then((text) => response.end(text)));
  servers.push(server);
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("it has no port");
  return address.port;
}

/** Asks as a command on the machine of `proxy-1` does. */
async function asked(gossip: number, known?: readonly ClusterAddress[]): Promise<readonly ClusterAddress[]> {
  const own = await gossipOf(ONE, {});
  const config = configOf(`cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault }
addresses: [{ ip: ${IP}, on: eth0 }]
proxies:
  - { id: proxy-1, listen: "0.0.0.0:80", advertise: "127.0.0.1:80", admin: "127.0.0.1:1", gossip: "127.0.0.1:${own}" }
  - { id: proxy-2, listen: "0.0.0.0:80", advertise: "127.0.0.2:80", admin: "127.0.0.1:2", gossip: "127.0.0.1:${gossip}" }
hosts: [{ id: host-a, listen: "127.0.0.1:3", control: "127.0.0.1:4", data: ./data }]
${OPEN_SPACES}`);
  const local = clusterAddresses({ ...LOCAL, addresses: [ADDRESS] }, [{ ...LOCAL, addresses: [ADDRESS] }]);
  return await askedAddresses(config, known ?? local, { sockets: systemSockets, clock: systemClock });
}

afterEach(async () => {
  for (const server of servers.splice(0)) await new Promise((resolve) => void server.close(resolve));
});

it("a command learns from the proxy of another machine that it could have an address", async () => {
  expect(await asked(await gossipOf(TWO, {}))).toMatchObject([{ holder: ONE, able: [ONE, TWO], problems: [] }]);
});

it("a command names a machine that cannot have an address", async () => {
  const [address] = await asked(await gossipOf(TWO, { problem: "this machine has no interface eth0" }));
  expect(address).toMatchObject({ holder: ONE, able: [ONE], problems: [{ proxy: TWO }] });
});

it("a command keeps the holder of an address that another machine uses, too", async () => {
  const [known] = await asked(await gossipOf(TWO, {}));
  const unknown = { ...known!, holder: null, claimants: [], able: [ONE] };
  expect(await asked(await gossipOf(TWO, { holder: TWO, rival: "02:00:00:00:00:01" }), [unknown])).toMatchObject([
    { holder: TWO, claimants: [TWO], problems: [], rivals: [{ proxy: TWO, hardware: null }] },
  ]);
});

it("a command names a second holder of an address", async () => {
  expect(await asked(await gossipOf(TWO, { holder: TWO }))).toMatchObject([
    { holder: ONE, claimants: [ONE, TWO], doubted: [TWO] },
  ]);
});

it("a command learns the holder of an address on a machine without a proxy, too", async () => {
  expect(await asked(await gossipOf(TWO, {}), [])).toMatchObject([{ ip: IP, holder: ONE, able: [ONE, TWO] }]);
});

it("a command lists an address although no proxy answers", () => {
  expect(withAnswers([], [{ ip: IP, on: "eth0", pool: null }], [])).toMatchObject([{ ip: IP, holder: null, able: [] }]);
});

it("a command ignores a proxy that answers in place of another one", async () => {
  expect(await asked(await gossipOf(parseNodeId("proxy-3"), {}))).toMatchObject([{ able: [ONE], problems: [] }]);
});
