/** Requests to a pool's own address are for that pool, whatever the routes say. */
import { once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { afterEach, expect, it } from "vitest";
import { parsePoolId } from "../../../shared/ids.ts";
import { poolConfig, startPlane, type Plane } from "./plane.ts";
import { send } from "./raw-client.ts";

const OTHER = parsePoolId("other");

let plane: Plane;

afterEach(() => plane.stop());

/** Starts a plane with a pool for all paths beside one for `/other`, which has this address. */
async function start(ip: string): Promise<void> {
  const other = poolConfig({
    id: OTHER,
    routes: [{ host: null, path: "/other" }],
    addresses: [{ ip, on: "lo", move: null }],
    cors: ["https://app.example"],
  });
  plane = await startPlane({}, { beside: [other] });
  plane.a.script = ({ headers }, response) => response.end(String(headers["hotspare-pool"]));
  plane.routeTo(plane.a, 1);
}

it("a request leads to the pool of the address to which the client connected, whatever its path", async () => {
  await start("127.0.0.1/8");
  for (const path of ["/", "/other", "/third"]) expect((await send(plane.address, { path })).body).toBe("other");
});

it("a request to any other address leads to a pool by the routes", async () => {
  await start("127.0.0.2/8");
  expect((await send(plane.address, { path: "/" })).body).toBe("main");
  expect((await send(plane.address, { path: "/other" })).body).toBe("other");
});

it("a page of another origin may use a pool with its own address as the pool's settings say", async () => {
  await start("127.0.0.1/8");
  const answer = await send(plane.address, { path: "/", headers: { origin: "https://app.example" } });
  expect(answer.headers["access-control-allow-origin"]).toBe("https://app.example");
});

it("a connection to an address that another proxy has taken over ends after its next answer, and others stay", async () => {
  await start("127.0.0.2/8");
  const agents = [new Agent({ keepAlive: true }), new Agent({ keepAlive: true })] as const;
  const { port } = plane.address;
  const ask = async (host: string, agent: Agent): Promise<string | undefined> => {
    const [answer] = (await once(get({ host, port, agent }), "response")) as [IncomingMessage];
    await once(answer.resume(), "end");
    return answer.headers.connection;
  };
  expect(await ask("127.0.0.1", agents[0])).not.toBe("close");
  plane.plane.configure({ ...plane.settings, released: ["127.0.0.1"] });
  expect(await ask("127.0.0.1", agents[0])).toBe("close");
  plane.plane.configure({ ...plane.settings, released: ["127.0.0.2"] });
  expect(await ask("127.0.0.1", agents[1])).not.toBe("close");
  for (const agent of agents) agent.destroy();
});

it("an idle connection to an address that another proxy has taken over is closed", async () => {
  await start("127.0.0.2/8");
  const idle = connect(plane.address.port, "127.0.0.1");
  await once(idle, "connect");
  plane.plane.configure({ ...plane.settings, released: ["127.0.0.1"] });
  await once(idle.resume(), "end");
  idle.destroy();
});

it("a proxy that is cut off resets new connections to its address, until it is back", async () => {
  await start("127.0.0.2/8");
  const ask = (): Promise<unknown> =>
    once(get({ host: "127.0.0.1", port: plane.address.port, agent: false }), "response");
  plane.plane.configure({ ...plane.settings, abandoned: ["127.0.0.1"] });
  await expect(ask()).rejects.toMatchObject({ code: "ECONNRESET" });
  plane.plane.configure({ ...plane.settings, abandoned: [] });
  await expect(ask()).resolves.toHaveLength(1);
});
