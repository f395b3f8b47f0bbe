/** After `--address`: the command waits for the holder, and tells why there is none. */
import { createServer, type Server } from "node:http";
import { afterEach, expect, it } from "vitest";
import { warnOfUnheld } from "../../../deploy/cli/pool/unheld-addresses.ts";
import { configOf, OPEN_SPACES } from "../../shared/config/example-config.ts";
import { SILENT } from "../console.ts";

const ADDRESS = { ip: "10.0.0.101/24", on: "eth7" };
const ABSENT = "this machine has no interface eth7";

let server: Server | null = null;
afterEach(async () => {
  await new Promise((resolve) => void server?.close(resolve));
});

/** Returns the warnings. The proxy says one state after the other, and then repeats the last one. */
async function warnings(...states: readonly object[]): Promise<readonly string[]> {
  const left = [...states];
  server = createServer((request, response) => {
    if (request.url !== "/api/v1/status") return void response.writeHead(404).end();
    const said = left.length > 1 ? left.shift() : left[0];
    const addresses = said === undefined ? [] : [{ ...ADDRESS, pool: "main", ...said }];
    response.end(JSON.stringify({ cluster: "demo", self: "proxy-1", pools: [], hosts: [], addresses }));
  });
  await new Promise<void>((resolve) => void server?.listen(0, "127.0.0.1", resolve));
  const at = server.address();
  if (at === null || typeof at === "string") throw new Error("it has no port");
  const config = configOf(`cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies: [{ id: proxy-1, listen: "0.0.0.0:80", advertise: "127.0.0.1:80", admin: "127.0.0.1:${at.port}" }]
hosts: [{ id: host-a, listen: "127.0.0.1:3", control: "127.0.0.1:4", data: ./data }]
pools: [{ id: main, addresses: [{ ip: 10.0.0.101/24, on: eth7 }] }]
${OPEN_SPACES}`);
  const warned: string[] = [];
  await warnOfUnheld(config, { address: [ADDRESS] }, { ...SILENT, warn: (text) => void warned.push(text) });
  return warned;
}

it("a pool command names an address that no machine can have, with the reason", async () => {
  expect(await warnings({ holder: null, problem: ABSENT })).toEqual([
    `no proxy has the address 10.0.0.101/24, so clients do not reach the pool there: proxy-1: ${ABSENT}`,
  ]);
});

it("a pool command waits a moment until a proxy takes the address", async () => {
  const states = [
    { holder: null, problem: "it is not known yet" },
    { holder: null, problem: null },
    { holder: "proxy-1", problem: null },
  ];
  expect(await warnings(...states)).toEqual([]);
});
