/** The data listener across threads, with real sockets and, where it matters, real threads. */
import { request as httpRequest, Agent, type RequestOptions } from "node:http";
import { afterEach, describe, expect, it } from "vitest";
import { connect as connectTls } from "node:tls";
import { readFileSync } from "node:fs";
import type { Clock } from "../../../../shared/clock.ts";
import { parsePoolId } from "../../../../shared/ids.ts";
import { silentLog } from "../../../../shared/log.ts";
import { systemSockets } from "../../../../shared/net/sockets.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { Networks } from "../../../../shared/tls/networks.ts";
import { Authority } from "../../../certificates.ts";
import { LateClock } from "../../../late-clock.ts";
import { until } from "../../../until.ts";
import { Gated, RawClient } from "./gated.ts";
import { given, LARGE_BYTES, probeServer } from "./probe-app.ts";

let gated: Gated;
const authority = new Authority();
const agents: Agent[] = [];
const clients: RawClient[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.socket.destroy();
  for (const agent of agents.splice(0)) agent.destroy();
  await gated.stop();
});

interface Answer {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: string;
}

/** Sends a request; `null`: the connection broke before the end of the answer. */
function send(path: string, pool: string | null, { body = "", ...more }: RequestOptions & { body?: string } = {}) {
  return new Promise<Answer | null>((resolve) => {
    const headers = { ...(pool === null ? {} : { "Hotspare-Pool": pool }), ...(more.headers as object) };
    const call = httpRequest({ ...gated.address, agent: false, path, ...more, headers }, (answer) => {
      let text = "";
      answer.on("data", (chunk: Buffer) => (text += chunk.toString("latin1")));
      answer.on("error", () => resolve(null));
      answer.on("end", () => resolve({ status: answer.statusCode ?? 0, headers: answer.headers, body: text }));
    });
    call.on("error", () => resolve(null));
    // Sent as bytes, because Node.js needs half a second for some megabytes of text.
    call.end(Buffer.from(body));
  });
}

function client(): RawClient {
  const made = RawClient.to(gated.address);
  clients.push(made);
  return made;
}

/** Waits until there was some progress, and then none. */
async function settled(progress: () => number): Promise<void> {
  let [before, looks] = [0, 0];
  await until(() => {
    const now = progress();
    looks = now > 0 && now === before ? looks + 1 : 0;
    before = now;
    return looks === 20;
  });
}

const codeOf = (answer: Answer | null): string => (JSON.parse(answer?.body ?? "{}") as { code: string }).code;
const count = (text: string, part: string): number => text.split(part).length - 1;

describe("a host with pools in its main thread and in executors", () => {
  it("lets each pool answer its own requests, many at once", async () => {
    gated = await Gated.start(["here-1", "here-2"]);
    await gated.executor("one", ["executor-1", "executor-2"]);
    await gated.thread("two", ["executor-3"]);
    const pools = Array.from({ length: 20 }, () => [
      "here-1",
      "here-2",
      "executor-1",
      "executor-2",
      "executor-3",
    ]).flat();
    const answers = await Promise.all(pools.map((pool) => send("/who", pool)));
    expect(answers.map((answer) => answer?.body)).toEqual(pools);
  });

  it.runIf(process.platform === "linux")(
    "lets an executor accept many connections in each turn, because its turns are long on a busy machine",
    async () => {
      gated = await Gated.start([]);
      await gated.executor("one", ["executor"]);
      const all = Array.from({ length: 200 }, client);
      for (const one of all) one.ask("/who", { pool: "executor" });
      let turns = 0;
      for (; all.some(({ text }) => !text.endsWith("executor")); turns += 1)
        await new Promise((resolve) => void setImmediate(resolve));
      expect(turns).toBeLessThan(all.length / 2);
    },
  );

  it("refuses a request that names no pool or an unknown one, and ends the connection", async () => {
    gated = await Gated.start(["here"]);
    await gated.executor("one", ["executor"]);
    for (const pool of [null, "nowhere"]) {
      const answer = await send("/who", pool, { agent: new Agent({ keepAlive: true }) });
      expect(answer).toMatchObject({ status: 404, headers: { connection: "close" } });
      expect(codeOf(answer)).toBe("HS_NO_ROUTE");
    }
  });

  it.each([[[]], [["here"]]])(
    'answers "not primary" for a pool of the cluster that is not open here, with %j in its main thread',
    async (here) => {
      gated = await Gated.start(here);
      gated.known.add("away");
      const agent = new Agent({ keepAlive: true });
      agents.push(agent);
      const answer = await send("/who", "away", { agent });
      expect(answer).toMatchObject({
        status: 421,
        headers: { connection: "close", "hotspare-outcome": "not-primary" },
      });
      expect(codeOf(answer)).toBe("HS_POOL_ELSEWHERE");
      // A single pool need not be named.
      if (here.length === 0) expect(codeOf(await send("/who", null))).toBe("HS_POOL_ELSEWHERE");
      await gated.executor("one", ["executor"]);
      expect(await send("/who", "away")).toMatchObject({ status: 421 });
    },
  );

  it("needs no pool name when it has only one pool, in its main thread or in an executor", async () => {
    gated = await Gated.start(["only"]);
    expect((await send("/who", null))?.body).toBe("only");
    await gated.local.remove(parsePoolId("only"), 0);
    await gated.executor("one", ["executor"]);
    expect((await send("/who", null))?.body).toBe("executor");
  });

  it("continues a connection from before the executors began, but does not lead it to them", async () => {
    gated = await Gated.start(["here"]);
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    agents.push(agent);
    const first = await send("/who", "here", { agent });
    await gated.executor("one", ["executor"]);
    const second = await send("/who", "here", { agent });
    expect(second?.headers["x-connection"]).toBe(first?.headers["x-connection"]);
    const elsewhere = await send("/who", "executor", { agent });
    expect(elsewhere).toMatchObject({
      status: 421,
      headers: { connection: "close", "hotspare-outcome": "not-primary", "content-type": "application/problem+json" },
    });
    expect(codeOf(elsewhere)).toBe("HS_POOL_ELSEWHERE");
    expect((await send("/who", "executor", { agent }))?.body).toBe("executor");
  });

  it('answers "not primary" on a connection to an executor for a pool that is not in it', async () => {
    gated = await Gated.start(["here"]);
    await gated.executor("one", ["executor-1", "executor-2"]);
    for (const pool of ["here", "nowhere"]) {
      const made = client();
      made.ask("/who", { pool: "executor-1" });
      made.ask("/who", { pool: "executor-2" });
      made.ask("/who", { pool });
      await until(() => made.ending === "end");
      expect(count(made.text, "HTTP/1.1 200")).toBe(2);
      expect(count(made.text, "HTTP/1.1 421")).toBe(1);
    }
  });

  it("no longer finds a pool that left its executor, but still finds the other one there", async () => {
    gated = await Gated.start([]);
    const executor = await gated.executor("one", ["stays", "leaves"]);
    gated.gate.removeRoute(parsePoolId("leaves"));
    await executor.remove(parsePoolId("leaves"), 0);
    expect(codeOf(await send("/who", "leaves"))).toBe("HS_NO_ROUTE");
    expect((await send("/who", "stays"))?.body).toBe("stays");
    executor.add(await probeServer("leaves"));
    gated.gate.addRoute(parsePoolId("leaves"), gated.path("one"));
    expect((await send("/who", "leaves"))?.body).toBe("leaves");
  });
});

describe.each(["here", "executor"])("a connection to a pool that is %s", (pool) => {
  const start = async (): Promise<void> => {
    gated = await Gated.start(["here"]);
    await gated.executor("one", ["executor"]);
  };

  it("carries one request after the other", async () => {
    await start();
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    agents.push(agent);
    for (let asked = 0; asked < 20; asked++) expect((await send("/who", pool, { agent }))?.body).toBe(pool);
    expect(Object.values(agent.freeSockets).flat()).toHaveLength(1);
  });

  it("carries requests that are sent ahead, in pieces of any size", async () => {
    await start();
    const whole = `POST /text HTTP/1.1\r\nHost: x\r\nHotspare-Pool: ${pool}\r\nContent-Type: text/plain\r\nContent-Length: 5\r\n\r\nhello`;
    for (const step of [1, 7, 100, 10_000]) {
      const made = client();
      made.socket.setNoDelay(true);
      const text = whole.repeat(10);
      for (let at = 0; at < text.length; at += step) made.socket.write(text.slice(at, at + step));
      await until(() => count(made.text, "\r\n\r\nhello") === 10);
    }
  });

  it("carries large bodies both ways", async () => {
    await start();
    const body = "x".repeat(LARGE_BYTES);
    const more = { method: "POST", headers: { "content-type": "application/octet-stream" }, body };
    expect(JSON.parse((await send("/count", pool, more))?.body ?? "")).toEqual({ pool, bytes: LARGE_BYTES });
    expect((await send("/large", pool))?.body.length).toBe(LARGE_BYTES);
  });

  it("takes no more of an answer than its client reads", async () => {
    await start();
    const made = client();
    const before = given.bytes;
    made.ask("/large", { pool, version: "1.0" });
    made.socket.pause();
    await settled(() => given.bytes - before);
    expect(given.bytes - before).toBeLessThan(LARGE_BYTES);
    made.socket.resume();
    await until(() => made.ending === "end");
    expect(made.bytes).toBeGreaterThan(LARGE_BYTES);
  });

  it("takes no more of a body than its pool reads", async () => {
    await start();
    const made = client();
    const head = `Content-Type: application/octet-stream\r\nContent-Length: ${LARGE_BYTES}\r\n`;
    made.ask("/held", { pool, method: "POST", more: head });
    made.socket.write(Buffer.alloc(LARGE_BYTES));
    await settled(() => made.socket.bytesWritten - made.socket.writableLength);
    expect(made.socket.writableLength).toBeGreaterThan(0);
  });

  it("carries the answer of a pool that refuses the body", async () => {
    await start();
    const headers = { "content-type": "text/plain" };
    const body = "x".repeat(3 * LARGE_BYTES);
    const asked = Array.from({ length: 10 }, () => send("/text", pool, { method: "POST", headers, body }));
    expect((await Promise.all(asked)).map((answer) => answer?.status)).toEqual(asked.map(() => 413));
  });

  it("executes no request after an answer that ends the connection", async () => {
    await start();
    const made = client();
    const before = given.bytes;
    made.holds = true;
    made.ask("/whole", { pool });
    await until(() => made.ending === "end");
    made.ask("/large", { pool });
    made.socket.end();
    await until(() => made.socket.destroyed);
    // The executor has received everything that it was given.
    await gated.stop();
    expect(given.bytes).toBe(before);
  });

  it("carries an upgrade, with early data, until its client ends it", async () => {
    await start();
    const made = client();
    made.ask("/echo", { pool, more: "Connection: Upgrade\r\nUpgrade: echo\r\n", body: "early" });
    await until(() => made.text.endsWith(`${pool}:early`));
    made.socket.write(" and late");
    await until(() => made.text.endsWith(" and late"));
    made.socket.end();
    await until(() => made.ending === "end");
  });
});

describe("a connection with something other than a request", () => {
  const ROWS: readonly (readonly [string, string, RegExp])[] = [
    ["another protocol", "HELO\r\n\r\n", /^HTTP\/1.1 400 .*HS_REQUEST_INVALID/s],
    ["octets", "\u0016\u0003\u0001\u0000", /^HTTP\/1.1 400 /],
    ["HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", /^HTTP\/1.1 400 /],
    [
      "a pool that is named twice",
      "GET / HTTP/1.1\r\nHotspare-Pool: executor\r\nHotspare-Pool: executor\r\n\r\n",
      /^HTTP\/1.1 400 .*HS_REQUEST_INVALID/s,
    ],
    ["a line that goes on", "GET / HTTP/1.1\r\nHotspare-Pool: la\r\n ne\r\n\r\n", /^HTTP\/1.1 400 /],
    ["a head that is too large", `GET / HTTP/1.1\r\nX: ${"x".repeat(50_000)}`, /^HTTP\/1.1 431 .*HS_REQUEST_INVALID/s],
    [
      "a field without an end, in an executor",
      "GET / HTTP/1.1\r\nHotspare-Pool: executor\r\nX\r\n\r\n",
      /^HTTP\/1.1 400 /,
    ],
  ];

  it.each(ROWS)("is answered with an error, and ended: %s", async (_, text, expected) => {
    gated = await Gated.start(["here"]);
    await gated.executor("one", ["executor"]);
    const made = client();
    made.socket.write(text, "latin1");
    await until(() => made.ending !== "open");
    expect(made.text).toMatch(expected);
    expect(count(made.text, "HTTP/1.1")).toBe(1);
  });

  it("is answered with an error when the head takes too long", async () => {
    const due: (() => void)[] = [];
    const clock: Clock = {
      monotonicMs: () => systemClock.monotonicMs(),
      wallMs: () => systemClock.wallMs(),
      after: (delayMs, run) => {
        if (delayMs !== 15_000) return systemClock.after(delayMs, run);
        due.push(run);
        return () => undefined;
      },
    };
    gated = await Gated.start(["here"], systemSockets, clock);
    await gated.executor("one", ["executor"]);
    const made = client();
    made.socket.write("GET / HTTP/1.1\r\nHotspare-");
    await until(() => due.length === 1);
    due[0]?.();
    await until(() => made.ending === "end");
    expect(made.text).toMatch(/^HTTP\/1.1 408 .*HS_REQUEST_INVALID/s);
  });

  it("is served normally if the rest of the head arrived while the host did not run", async () => {
    const clock = new LateClock((delayMs) => delayMs === 15_000);
    gated = await Gated.start(["here"], systemSockets, clock);
    await gated.executor("one", ["executor"]);
    const made = client();
    made.socket.write("GET /small HTTP/1.1\r\nHost: x\r\nHotspare-");
    await until(() => clock.held === 1);
    made.socket.write("Pool: here\r\n\r\n");
    clock.wake();
    await until(() => made.text !== "");
    expect(made.text).not.toMatch(/^HTTP\/1.1 408 /);
  });

  it("is answered with an error when it ends within a head, and ends silently if it sent nothing", async () => {
    gated = await Gated.start(["here"]);
    await gated.executor("one", ["executor"]);
    const [half, silent] = [client(), client()];
    half.socket.end("GET / HT");
    silent.socket.end();
    await until(() => half.ending === "end" && silent.ending !== "open");
    expect(half.text).toMatch(/^HTTP\/1.1 400 /);
    expect(silent.text).toBe("");
  });
});

describe("the connection of a client to an executor", () => {
  // The client uses HTTP/1.0, so the end of the connection is the end of the answer.
  it("is reset when the executor dies in the middle of an answer, after all that was sent before", async () => {
    gated = await Gated.start(["here"]);
    const executor = await gated.thread("one", ["executor"]);
    const made = client();
    made.ask("/half", { pool: "executor", version: "1.0" });
    await until(() => made.text.endsWith("half"));
    await executor.kill();
    await until(() => made.ending !== "open");
    expect(made.ending).toBe("reset");
  });

  it("is reset when the executor dies in the middle of a body", async () => {
    gated = await Gated.start(["here"]);
    const executor = await gated.thread("one", ["executor"]);
    const made = client();
    const head = "Content-Type: application/octet-stream\r\nContent-Length: 1000000\r\n";
    made.ask("/count", { pool: "executor", method: "POST", more: head, body: "x".repeat(1000) });
    const other = await send("/who", "executor");
    expect(other?.body).toBe("executor");
    await executor.kill();
    await until(() => made.ending !== "open");
    expect(made.ending).toBe("reset");
  });

  it("ends normally after an answer that ends with its connection", async () => {
    gated = await Gated.start(["here"]);
    await gated.thread("one", ["executor"]);
    const made = client();
    made.ask("/whole", { pool: "executor", version: "1.0" });
    await until(() => made.ending !== "open");
    expect(made).toMatchObject({ ending: "end", text: expect.stringMatching(/half\+half$/) });
  });

  it("ends normally when the executor closes in order", async () => {
    gated = await Gated.start(["here"]);
    const executor = await gated.thread("one", ["executor"]);
    const idle = client();
    idle.ask("/who", { pool: "executor" });
    await until(() => idle.text.endsWith("executor"));
    await executor.close(10_000);
    await until(() => idle.ending !== "open");
    expect(idle.ending).toBe("end");
  });

  it("ends without harm to others, and another executor can take its place at the same path", async () => {
    gated = await Gated.start(["here"]);
    const first = await gated.thread("one", ["executor"]);
    expect((await send("/who", "executor"))?.body).toBe("executor");
    await first.kill();
    const gone = await send("/who", "executor");
    expect(gone).toMatchObject({ status: 503, headers: { "hotspare-outcome": "not-primary", connection: "close" } });
    expect((await send("/who", "here"))?.body).toBe("here");
    await gated.thread("one", ["executor"]);
    expect((await send("/who", "executor"))?.body).toBe("executor");
  });

  it("is closed in the executor, too, when the client resets it", async () => {
    gated = await Gated.start(["here"]);
    const executor = await gated.executor("one", ["executor"]);
    const made = client();
    made.ask("/half", { pool: "executor" });
    await until(() => made.text.includes("half"));
    made.socket.resetAndDestroy();
    // This resolves before its time limit only because no request is left.
    await executor.close(60_000);
  });
});

describe("the data connection over TLS", () => {
  const files = authority.issue("host");
  const start = async (): Promise<void> => {
    const tls = { public: null, admin: null, control: null, data: files };
    const { sockets } = await Networks.open(["data"], {
      tls,
      under: systemSockets,
      clock: systemClock,
      log: silentLog,
    });
    gated = await Gated.start(["here"], sockets.data);
  };
  const secured = async (): Promise<RawClient> => {
    const { ca, cert, key } = files;
    const keys = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
    const socket = connectTls({ ...gated.address, ...keys, servername: "localhost" });
    const made = new RawClient(socket);
    clients.push(made);
    return made;
  };

  it.each(["here", "executor"])(
    "carries successive requests, requests sent ahead, and an upgrade to a pool that is %s",
    async (pool) => {
      await start();
      await gated.executor("one", ["executor"]);
      const made = await secured();
      for (let asked = 0; asked < 5; asked++) made.ask("/who", { pool });
      await until(() => count(made.text, `\r\n\r\n${pool}`) === 5);
      made.ask("/echo", { pool, more: "Connection: Upgrade\r\nUpgrade: echo\r\n", body: "early" });
      await until(() => made.text.endsWith(`${pool}:early`));
    },
  );

  it("carries a large answer whole", async () => {
    await start();
    await gated.executor("one", ["executor"]);
    const made = await secured();
    made.ask("/large", { pool: "executor", version: "1.0" });
    await until(() => made.ending !== "open");
    expect(made.ending).toBe("end");
    expect(made.bytes).toBeGreaterThan(LARGE_BYTES);
  });

  it("is reset when the executor dies in the middle of an answer", async () => {
    await start();
    const executor = await gated.thread("one", ["executor"]);
    const made = await secured();
    made.ask("/half", { pool: "executor", version: "1.0" });
    await until(() => made.text.endsWith("half"));
    await executor.kill();
    await until(() => made.ending !== "open");
    expect(made.ending).toBe("reset");
  });
});

describe("a host that closes its listener", () => {
  it("lets requests under way finish, here and in executors, and ends connections without a request", async () => {
    gated = await Gated.start(["here"]);
    const executor = await gated.executor("one", ["executor"]);
    const counts = ["here", "executor"].map((pool) => {
      const made = client();
      const head = "Content-Type: application/octet-stream\r\nContent-Length: 4\r\n";
      made.ask("/count", { pool, method: "POST", more: head, body: "ab" });
      return made;
    });
    const newcomer = client();
    newcomer.socket.write("GET ");
    // These answers prove that the earlier requests were routed.
    await send("/who", "executor");
    await send("/who", "here");
    const closed = Promise.all([gated.gate.close(60_000), executor.close(60_000)]);
    await until(() => newcomer.ending !== "open");
    for (const made of counts) made.socket.write("cd");
    await closed;
    await until(() => counts.every(({ ending }) => ending !== "open"));
    for (const made of counts)
      expect(made).toMatchObject({ ending: "end", text: expect.stringContaining('"bytes":4') });
  });

  it("cuts requests and upgraded connections that do not end within the time of grace", async () => {
    gated = await Gated.start(["here"]);
    await gated.executor("one", ["executor"]);
    const held = ["here", "executor"].flatMap((pool) => {
      const [half, echo] = [client(), client()];
      half.ask("/half", { pool });
      echo.ask("/echo", { pool, more: "Connection: Upgrade\r\nUpgrade: echo\r\n" });
      return [half, echo];
    });
    await until(() => held.every(({ text }) => text !== ""));
    await gated.gate.close(1);
    await until(() => held.every(({ ending }) => ending !== "open"));
  });
});
