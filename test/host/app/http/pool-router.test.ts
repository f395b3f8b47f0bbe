/** Pools that are added to and removed from a listener while it serves others. */
import { request as httpRequest } from "node:http";
import { once } from "node:events";
import { connect } from "node:net";
import { afterEach, expect, it } from "vitest";
import { AppListener } from "../../../../host/app/http/app-listener.ts";
import { AppServer } from "../../../../host/app/app-server.ts";
import { parsePoolId } from "../../../../shared/ids.ts";
import { systemSockets } from "../../../../shared/net/sockets.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { until } from "../../../until.ts";
import { FakePoolAccess, silent } from "./fake-pool-access.ts";
import { RawClient } from "./gated.ts";
import type { Address } from "../../../../shared/net/address.ts";

const LEAVES = parsePoolId("leaves");
const clients: RawClient[] = [];
let listener: AppListener;
let address: Address;
/** Events of the applications. */
let events: string[];
/** Lets the requests to `/held` finish. */
let release: () => void;

afterEach(async () => {
  for (const client of clients.splice(0)) client.socket.destroy();
  await listener.close(0);
});

async function start(...pools: readonly string[]): Promise<void> {
  events = [];
  const servers = await Promise.all(pools.map((pool) => server(pool)));
  listener = new AppListener({ servers, clock: systemClock, sockets: systemSockets, log: silent });
  address = await listener.listen({ host: "127.0.0.1", port: 0 });
}

function server(pool: string): Promise<AppServer> {
  const held = new Promise<void>((resolve) => (release = resolve));
  return AppServer.create({
    access: new FakePoolAccess(pool),
    app: {
      name: "test",
      schema: [],
      register: (app) => {
        app.addHook("onClose", () => void events.push(`${pool} closed`));
        app.get("/who", () => pool);
        app.get("/held", async () => {
          events.push(`${pool} holds`);
          await held;
          return `${pool} held`;
        });
        app.server.on("upgrade", (_request, socket) => {
          events.push(`${pool} upgraded`);
          socket.on("error", () => undefined).write("HTTP/1.1 101 Switching Protocols\r\n\r\n");
        });
      },
    },
    clock: systemClock,
    log: silent,
  });
}

/** Returns the status, and the body of a successful answer. */
const ask = (path: string, pool: string): Promise<string> =>
  new Promise((resolve) => {
    const headers = { "hotspare-pool": pool };
    const call = httpRequest({ ...address, agent: false, path, headers }, (answer) => {
      let text = "";
      answer.on("data", (chunk: Buffer) => (text += chunk.toString()));
      answer.on("end", () => resolve(answer.statusCode === 200 ? text : String(answer.statusCode)));
    });
    call.on("error", () => resolve("broken"));
    call.end();
  });

function client(): RawClient {
  const made = RawClient.to(address);
  clients.push(made);
  return made;
}

it("the listener serves an added pool at once, and then refuses requests without a pool name", async () => {
  await start("stays");
  const unnamed = client();
  unnamed.ask("/who");
  await until(() => unnamed.text.endsWith("stays"));
  listener.add(await server("comes"));
  expect(await ask("/who", "comes")).toBe("comes");
  unnamed.ask("/who");
  await until(() => unnamed.ending === "end");
  expect(unnamed.text).toContain("HS_NO_ROUTE");
});

it("the listener removes a pool after its last request has ended, and needs no pool name when one is left", async () => {
  await start("stays", "leaves");
  const held = ask("/held", "leaves");
  await until(() => events.includes("leaves holds"));
  const removed = listener.remove(LEAVES, 60_000);
  expect(await ask("/who", "leaves")).toBe("404");
  expect(await ask("/who", "stays")).toBe("stays");
  expect(events).toEqual(["leaves holds"]);
  release();
  expect(await held).toBe("leaves held");
  await removed;
  expect(events).toEqual(["leaves holds", "leaves closed"]);
  const unnamed = client();
  unnamed.ask("/who");
  await until(() => unnamed.text.endsWith("stays"));
});

it("the listener cuts requests and upgraded connections of a removed pool after the time of grace, and no others", async () => {
  await start("stays", "leaves");
  const [leaving, echo, other] = [client(), client(), client()];
  leaving.ask("/held", { pool: "leaves" });
  echo.ask("/echo", { pool: "leaves", more: "Connection: Upgrade\r\nUpgrade: echo\r\n" });
  other.ask("/held", { pool: "stays" });
  await until(() => events.length === 3);
  await listener.remove(LEAVES, 1);
  await until(() => leaving.ending !== "open" && echo.ending !== "open");
  expect(events.at(-1)).toBe("leaves closed");
  expect(other.ending).toBe("open");
});

it("the listener removes a pool without delay when a client has gone with its requests", async () => {
  await start("leaves");
  const made = client();
  for (let asked = 0; asked < 3; asked++) made.ask("/held", { pool: "leaves" });
  await until(() => events.length === 3);
  made.socket.resetAndDestroy();
  await listener.remove(LEAVES, 60_000);
  expect(events.at(-1)).toBe("leaves closed");
});

it("the listener can add a pool again while the old one is still being removed", async () => {
  await start("leaves");
  const held = ask("/held", "leaves");
  await until(() => events.length === 1);
  const finish = release;
  const removed = listener.remove(LEAVES, 60_000);
  listener.add(await server("leaves"));
  expect(await ask("/who", "leaves")).toBe("leaves");
  finish();
  expect(await held).toBe("leaves held");
  await removed;
  expect(await ask("/who", "leaves")).toBe("leaves");
});

it("the listener waits for removed pools when it closes, and closes each application once", async () => {
  await start("stays", "leaves");
  const held = ask("/held", "leaves");
  await until(() => events.length === 1);
  const removed = listener.remove(LEAVES, 60_000);
  await listener.close(1);
  await removed;
  expect(await held).toBe("broken");
  expect(events.toSorted()).toEqual(["leaves closed", "leaves holds", "stays closed"]);
});

it("the listener ignores the removal of an unknown pool", async () => {
  await start("stays");
  await listener.remove(LEAVES, 0);
  expect(await ask("/who", "stays")).toBe("stays");
});

it.runIf(process.platform === "linux")(
  "accepts many connections in each turn, because turns are long on a busy machine",
  async () => {
    await start("one");
    const count = 200;
    let [accepted, turns] = [0, 0];
    listener.router.http.on("connection", () => (accepted += 1));
    const sockets = Array.from({ length: count }, () => connect(address).on("error", () => undefined));
    const isDone = (): boolean => accepted === count;
    for (; !isDone(); turns += 1) await new Promise((resolve) => void setImmediate(resolve));
    for (const socket of sockets) socket.destroy();
    expect(turns).toBeLessThan(count / 4);
  },
);

it("lets the requests of all its connections finish before it closes", async () => {
  await start("one");
  const requests = Array.from({ length: 4 }, () => httpRequest({ ...address, path: "/held", agent: false }).end());
  await until(() => events.length === requests.length);
  const closing = listener.close(60_000);
  await expect(once(connect(address), "connect")).rejects.toMatchObject({ code: "ECONNREFUSED" });
  expect(events).not.toContain("one closed");
  const responses = Promise.all(requests.map((request) => once(request, "response")));
  release();
  expect(await responses).toMatchObject(requests.map(() => [{ statusCode: 200 }]));
  await closing;
});

it("does not share its port with another host", async () => {
  await start("one");
  const other = new AppListener({ clock: systemClock, sockets: systemSockets, log: silent });
  await expect(other.listen(address)).rejects.toMatchObject({ code: "HS_PORT_TAKEN" });
});
