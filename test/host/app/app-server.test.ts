import { createConnection } from "node:net";
import { Readable } from "node:stream";
import { request as httpRequest } from "node:http";
import { gzipSync } from "node:zlib";
import type { FastifyInstance } from "fastify";
import { afterEach, describe, expect, it } from "vitest";
import { AppListener } from "../../../host/app/http/app-listener.ts";
import { AppServer } from "../../../host/app/app-server.ts";
import type { App } from "../../../host/app/app.ts";
import type { Pool } from "../../../host/app/pool.ts";
import { HotspareError, type ErrorCode } from "../../../shared/errors.ts";
import { systemSockets } from "../../../shared/net/sockets.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { FakePoolAccess, FENCE_ID, silent } from "./http/fake-pool-access.ts";
import { until } from "../../until.ts";
import type { Address } from "../../../shared/net/address.ts";

const NUMBER = `${"1a".repeat(16)}-42`;
const closers: (() => Promise<void>)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).toReversed()) await close();
});

async function start(register: App, access = new FakePoolAccess()) {
  const server = await AppServer.create({
    access,
    app: { name: "test", register, schema: [] },
    clock: systemClock,
    log: silent,
  });
  const listener = new AppListener({ clock: systemClock, sockets: systemSockets, log: silent });
  listener.add(server);
  const address = await listener.listen({ host: "127.0.0.1", port: 0 });
  closers.push(() => listener.close(0));
  return { access, server, listener, address, fastify: server.fastify };
}

/** A handler that writes, and reports success whatever the pool returned. */
const liar =
  (answer: unknown): App =>
  (app, { pool }) => {
    app.post("/lie", async (request, reply) => {
      await pool.write(request, () => 1).catch(() => null);
      return reply.header("set-cookie", "a=b").header("content-length", "2").type("text/plain").send(answer);
    });
  };

const failing = (code: ErrorCode): FakePoolAccess => {
  const access = new FakePoolAccess();
  access.onWrite = () => Promise.reject(new HotspareError(code, { pool: "main" }));
  access.onRead = () => Promise.reject(new HotspareError(code, { pool: "main" }));
  return access;
};

interface RawAnswer {
  readonly status: number;
  readonly headers: NodeJS.Dict<string | string[]>;
  readonly body: string;
}

/** Sends a request; `null`: the connection broke before the end of the answer. */
function send(
  address: Address,
  path: string,
  headers: Record<string, string> = {},
  body = "",
): Promise<RawAnswer | null> {
  return new Promise((resolve) => {
    const call = httpRequest({ ...address, path, method: "POST", headers }, (answer) => {
      let text = "";
      answer.on("data", (chunk: Buffer) => (text += chunk.toString()));
      answer.on("error", () => resolve(null));
      answer.on("end", () => resolve({ status: answer.statusCode ?? 0, headers: answer.headers, body: text }));
    });
    call.on("error", () => resolve(null));
    call.end(body);
  });
}

describe("a handler that runs once", () => {
  let runs = 0;
  const once: App = (app, { pool }) => {
    runs = 0;
    app.post("/", { config: { hotspare: { once: true } } }, (request) => {
      runs += 1;
      return pool.write(request, () => 1);
    });
  };
  const first = { "hotspare-request": NUMBER, "hotspare-epoch": "3" };

  it("is not sent elsewhere after it has begun, although its write was not applied", async () => {
    for (const code of ["HS_NOT_PRIMARY", "HS_NOT_APPLIED"] as const) {
      const { address } = await start(once, failing(code));
      expect(await send(address, "/", first), "the proxy must count this attempt").toBeNull();
      const again = await send(address, "/", { ...first, "hotspare-attempt": "2" });
      expect([again?.status, runs]).toEqual([502, 1]);
    }
  });

  it("does not begin at a host that does not serve, so that the proxy can send the request elsewhere", async () => {
    const access = new FakePoolAccess();
    access.serving = false;
    const { address } = await start(once, access);
    const answer = await send(address, "/", first);
    expect(answer).toMatchObject({ status: 503, headers: { "hotspare-outcome": "not-primary" } });
    expect(runs).toBe(0);
  });
});

describe("an answer whose pool call was not applied", () => {
  for (const [code, outcome] of [
    ["HS_NOT_PRIMARY", "not-primary"],
    ["HS_NOT_APPLIED", "not-applied"],
  ] as const) {
    it(`is overridden after ${code}, whatever the handler caught and returned`, async () => {
      for (const answer of ["ok", Readable.from(["o", "k"]), Buffer.from("ok")]) {
        const { address } = await start(liar(answer), failing(code));
        const got = await send(address, "/lie", { "hotspare-request": NUMBER });
        expect(got).toMatchObject({ status: 503, headers: { "hotspare-outcome": outcome } });
        expect(got?.headers).toMatchObject({
          "hotspare-epoch": "3",
          "hotspare-owner": "host-b",
          "hotspare-fence": FENCE_ID,
        });
        expect(got?.headers["content-type"]).toContain("application/problem+json");
        expect(got?.headers["set-cookie"]).toBeUndefined();
        expect(got?.headers["hotspare-lsn"]).toBeUndefined();
        expect(JSON.parse(got?.body ?? "")).toMatchObject({ code, status: 503 });
      }
    });
  }

  it("is overridden when the handler does not catch the error, and despite the application's own error handler", async () => {
    const { address } = await start((app, { pool }) => {
      app.setErrorHandler((_error, _request, reply) => void reply.code(200).send("never mind"));
      app.post("/", (request) => pool.write(request, () => 1));
    }, failing("HS_NOT_APPLIED"));
    expect(await send(address, "/")).toMatchObject({ status: 503, headers: { "hotspare-outcome": "not-applied" } });
  });

  it("is overridden when a hook of the application changes its status and fields afterwards", async () => {
    const { address } = await start((app, { pool }) => {
      app.addHook("onSend", async (_request, reply) => void reply.code(200).header("hotspare-outcome", "none"));
      app.post("/", (request) => pool.write(request, () => 1));
    }, failing("HS_NOT_APPLIED"));
    expect((await send(address, "/"))?.status).toBe(503);
  });

  it("is overridden when the handler writes the reply by itself", async () => {
    const { address } = await start((app, { pool }) => {
      app.post("/", async (request, reply) => {
        reply.hijack();
        await pool.write(request, () => 1).catch(() => null);
        reply.raw.end("all is well");
      });
    }, failing("HS_NOT_APPLIED"));
    expect(await send(address, "/")).toMatchObject({ status: 503, headers: { "hotspare-outcome": "not-applied" } });
  });

  it("is cut off when it has begun already, so that it does not look complete", async () => {
    const { address } = await start((app, { pool }) => {
      app.post("/", async (request, reply) => {
        reply.hijack();
        reply.raw.writeHead(200);
        reply.raw.write("all is ");
        await pool.write(request, () => 1).catch(() => null);
        reply.raw.end("well");
      });
    }, failing("HS_NOT_APPLIED"));
    expect(await send(address, "/")).toBeNull();
  });

  it("is overridden after a read, too, that this host may not answer", async () => {
    const { fastify } = await start((app, { pool }) => {
      app.get("/", async (request) => await pool.read(request, () => "stale").catch(() => "stale anyway"));
    }, failing("HS_NOT_PRIMARY"));
    const answer = await fastify.inject({ url: "/" });
    expect(answer.statusCode).toBe(503);
    expect(answer.headers["hotspare-outcome"]).toBe("not-primary");
  });

  it("is overridden when the first write failed, and later writes of the request do not begin", async () => {
    const access = new FakePoolAccess();
    const succeed = access.onWrite;
    access.onWrite = (write) =>
      access.writes.length === 1 ? Promise.reject(new HotspareError("HS_NOT_APPLIED")) : succeed(write);
    const { fastify } = await start((app, { pool }) => {
      app.post("/", async (request) => {
        await pool.write(request, () => 1).catch(() => null);
        return await pool.write(request, "second", () => 2);
      });
    }, access);
    expect((await fastify.inject({ url: "/", method: "POST" })).statusCode).toBe(503);
    expect(access.writes).toHaveLength(1);
  });

  it("is left alone when the error is the application's own business", async () => {
    const { fastify } = await start(liar("ok"), failing("HS_KEY_REUSED"));
    expect(await fastify.inject({ url: "/lie", method: "POST" })).toMatchObject({ statusCode: 200, body: "ok" });
  });
});

describe("a request with one acknowledged write, whose later call was not applied", () => {
  const lost = (code: ErrorCode) => Promise.reject(new HotspareError(code, { pool: "main" }));
  const attempt = (number: string) => ({
    "hotspare-request": NUMBER,
    "hotspare-attempt": number,
    "hotspare-log-time": "5000",
  });

  /** Applies one write, and is deposed afterwards. */
  const deposedAfterOneWrite = (code: ErrorCode): FakePoolAccess => {
    const access = new FakePoolAccess();
    const succeed = access.onWrite;
    access.onWrite = (write) => (access.writes.length === 1 ? succeed(write) : lost(code));
    access.onRead = () => lost(code);
    return access;
  };
  const app: App = (app, { pool }) => {
    app.post("/write-read", async (request) => {
      await pool.write(request, () => 1);
      return await pool.read(request, () => 2);
    });
    app.post("/write-write", async (request) => {
      await pool.write(request, () => 1);
      return await pool.write(request, "second", () => 2);
    });
    app.post("/hijacked", async (request, reply) => {
      reply.hijack();
      await pool.write(request, () => 1);
      await pool.write(request, "second", () => 2).catch(() => null);
      reply.raw.end("all is well");
    });
  };

  for (const code of ["HS_NOT_PRIMARY", "HS_NOT_APPLIED"] as const) {
    for (const path of ["/write-read", "/write-write", "/hijacked"]) {
      it(`is cut off, so that the proxy asks again: ${path}, ${code}`, async () => {
        const { address } = await start(app, deposedAfterOneWrite(code));
        expect(await send(address, path, attempt("1"))).toBeNull();
      });

      it(`has an unknown outcome for a client that asked directly, with or without a key: ${path}, ${code}`, async () => {
        for (const headers of [{}, { "idempotency-key": "k" }]) {
          const { address } = await start(app, deposedAfterOneWrite(code));
          const answer = await send(address, path, headers);
          expect(answer?.status).toBe(502);
          expect(answer?.headers["hotspare-outcome"]).toBeUndefined();
          expect(answer?.headers["retry-after"]).toBeUndefined();
          if (path === "/hijacked") continue;
          expect(JSON.parse(answer?.body ?? "")).toMatchObject({
            code: "HS_OUTCOME_UNKNOWN",
            details: { effect: "possible" },
          });
        }
      });
    }
  }

  it("is passed on as not applied when the proxy knows already that it may have happened", async () => {
    const { address } = await start(app, deposedAfterOneWrite("HS_NOT_APPLIED"));
    const answer = await send(address, "/write-write", attempt("2"));
    expect(answer).toMatchObject({ status: 503, headers: { "hotspare-outcome": "not-applied" } });
  });

  it("counts as not executed if the application itself refused its only write before", async () => {
    const { address } = await start((app, { pool }) => {
      app.post("/", async (request) => {
        const taken = (): never => {
          throw new Error("taken");
        };
        await pool.write(request, taken).catch(() => null);
        return await pool.read(request, () => 2);
      });
    }, deposedAfterOneWrite("HS_NOT_PRIMARY"));
    expect(await send(address, "/", attempt("1"))).toMatchObject({ headers: { "hotspare-outcome": "not-primary" } });
  });

  it("counts as possibly executed while another write of it is still under way", async () => {
    const access = new FakePoolAccess();
    let decide = (): void => undefined;
    const decided = new Promise<void>((resolve) => (decide = resolve));
    const succeed = access.onWrite;
    access.onWrite = (write) =>
      access.writes.length === 1 ? decided.then(() => succeed(write)) : lost("HS_NOT_PRIMARY");
    const { address } = await start((app, { pool }) => {
      app.post("/", async (request) => {
        await Promise.all([pool.write(request, () => 1), pool.write(request, "second", () => 2)]);
      });
    }, access);
    expect(await send(address, "/", attempt("1"))).toBeNull();
    decide();
  });

  it("counts as not executed if all its simultaneous writes were not applied", async () => {
    const { address } = await start((app, { pool }) => {
      app.post("/", async (request) => {
        await Promise.all([pool.write(request, () => 1), pool.write(request, "second", () => 2)]);
      });
    }, failing("HS_NOT_APPLIED"));
    expect(await send(address, "/", attempt("1"))).toMatchObject({ headers: { "hotspare-outcome": "not-applied" } });
  });
});

describe("an unknown outcome", () => {
  it("cuts a relayed request off without an answer, so that the proxy asks again under the same key", async () => {
    const { address } = await start(liar("ok"), failing("HS_OUTCOME_UNKNOWN"));
    expect(await send(address, "/lie", { "hotspare-request": NUMBER })).toBeNull();
  });

  it("is reported to a client that asked the host directly", async () => {
    const { address } = await start(liar("ok"), failing("HS_OUTCOME_UNKNOWN"));
    const answer = await send(address, "/lie");
    expect(answer?.status).toBe(502);
    expect(answer?.headers["hotspare-outcome"]).toBeUndefined();
    expect(JSON.parse(answer?.body ?? "")).toMatchObject({ code: "HS_OUTCOME_UNKNOWN" });
  });

  it("prevails over a write of the same request that certainly did not happen", async () => {
    const access = new FakePoolAccess();
    access.onWrite = () =>
      Promise.reject(new HotspareError(access.writes.length === 1 ? "HS_NOT_APPLIED" : "HS_OUTCOME_UNKNOWN"));
    const { address } = await start((app, { pool }) => {
      app.post("/", async (request) => {
        await Promise.allSettled([pool.write(request, () => 1), pool.write(request, "b", () => 1)]);
        return "ok";
      });
    }, access);
    expect(await send(address, "/", { "hotspare-request": NUMBER })).toBeNull();
    expect(access.writes).toHaveLength(2);
  });
});

describe("a request with the epoch that a proxy has seen", () => {
  it('is answered "not primary", before the handler runs, when that epoch is higher than the host\'s', async () => {
    let handled = 0;
    const { fastify } = await start((app) => void app.get("/", () => ({ handled: ++handled })));
    const late = await fastify.inject({ url: "/", headers: { "hotspare-epoch": "4" } });
    expect(late.statusCode).toBe(503);
    expect(late.headers).toMatchObject({
      "hotspare-outcome": "not-primary",
      "hotspare-epoch": "3",
      "hotspare-owner": "host-b",
    });
    expect(handled).toBe(0);
    for (const epoch of ["3", "2", "x"]) {
      expect((await fastify.inject({ url: "/", headers: { "hotspare-epoch": epoch } })).statusCode).toBe(200);
    }
  });

  it('is answered "not primary" if it comes again for a term that is over, so that the proxy counts that term', async () => {
    const { fastify } = await start((app) => void app.get("/", () => "ok"));
    const outcomeAt = async (epoch: string): Promise<unknown> => {
      const { headers } = await fastify.inject({
        url: "/",
        headers: { "hotspare-epoch": epoch, "hotspare-attempt": "2" },
      });
      return headers["hotspare-outcome"];
    };
    expect([await outcomeAt("2"), await outcomeAt("3")]).toEqual(["not-primary", undefined]);
  });

  it('is answered "not primary", without an owner, when the host knows no fence', async () => {
    const access = new FakePoolAccess();
    access.fence = null;
    const { fastify } = await start((app) => void app.get("/", () => "ok"), access);
    const late = await fastify.inject({ url: "/", headers: { "hotspare-epoch": "1" } });
    expect(late.headers["hotspare-outcome"]).toBe("not-primary");
    expect(late.headers["hotspare-owner"]).toBeUndefined();
  });
});

describe("the key of a write", () => {
  const echo: App = (app, { pool }) => {
    app.post("/a", async (request) => (await pool.write(request, () => request.body)).value);
    app.post("/b", async (request) => (await pool.write(request, () => request.body)).value);
    app.post("/two", async (request) => {
      await pool.write(request, () => 1);
      await pool.write(request, "second", () => 2);
      return "ok";
    });
  };
  const keyOf = async (options: { url?: string; headers?: Record<string, string>; payload?: object | string }) => {
    const { fastify, access } = await start(echo);
    await fastify.inject({ method: "POST", url: "/a", ...options });
    return access.writes.map(({ key }) => key);
  };
  const client = { "idempotency-key": "k1" };

  it("is absent when neither the client nor a proxy will repeat the request", async () => {
    expect(await keyOf({})).toEqual([null]);
    expect(await keyOf({ headers: { "hotspare-request": "not a number" } })).toEqual([null]);
  });

  it("is scoped by method, path and authorised client, not by the query, when the client gave it", async () => {
    const [base] = await keyOf({ headers: client });
    expect(base).toMatchObject({ source: "client", firstSentLogTimeMs: null });
    expect((await keyOf({ headers: client, url: "/a?x=1" }))[0]?.key).toBe(base?.key);
    expect((await keyOf({ headers: client, url: "/b" }))[0]?.key).not.toBe(base?.key);
    expect((await keyOf({ headers: { ...client, authorization: "Bearer x" } }))[0]?.key).not.toBe(base?.key);
    expect((await keyOf({ headers: { "idempotency-key": "k2" } }))[0]?.key).not.toBe(base?.key);
  });

  it("comes from the client if possible, and otherwise from the proxy's request number", async () => {
    const [both] = await keyOf({ headers: { ...client, "hotspare-request": NUMBER } });
    expect(both?.source).toBe("client");
    const [proxy] = await keyOf({ headers: { "hotspare-request": NUMBER } });
    expect(proxy?.source).toBe("proxy");
    const [other] = await keyOf({ headers: { "hotspare-request": `${"1a".repeat(16)}-43` } });
    expect(other?.key).not.toBe(proxy?.key);
  });

  it("has the time of the first attempt only for later attempts", async () => {
    const at = (attempt: string) => ({
      "hotspare-request": NUMBER,
      "hotspare-log-time": "5000",
      "hotspare-attempt": attempt,
    });
    expect((await keyOf({ headers: at("1") }))[0]?.firstSentLogTimeMs).toBeNull();
    expect((await keyOf({ headers: at("2") }))[0]?.firstSentLogTimeMs).toBe(5000);
  });

  it("differs between the named writes of one request", async () => {
    const [first, second] = await keyOf({ url: "/two", headers: client });
    expect(first?.key).not.toBe(second?.key);
  });

  it("is refused when it is empty or too long", async () => {
    const { fastify } = await start(echo);
    for (const key of ["", "x".repeat(256)]) {
      const answer = await fastify.inject({ method: "POST", url: "/a", headers: { "idempotency-key": key } });
      expect(answer.json()).toMatchObject({ code: "HS_REQUEST_INVALID", status: 400 });
    }
  });

  it("has a request hash of target, content type, conditions and body, but not of forwarding fields", async () => {
    const hashOf = async (options: Parameters<typeof keyOf>[0]) =>
      (await keyOf({ payload: { n: 1 }, ...options, headers: { ...client, ...options.headers } }))[0]?.requestHash;
    const base = await hashOf({});
    expect(await hashOf({ headers: { "x-forwarded-for": "1.2.3.4", via: "1.1 p", "hotspare-attempt": "2" } })).toBe(
      base,
    );
    expect(await hashOf({ payload: { n: 2 } })).not.toBe(base);
    expect(await hashOf({ url: "/a?x=1" })).not.toBe(base);
    expect(await hashOf({ headers: { "if-match": '"1"' } })).not.toBe(base);
    expect(await hashOf({ headers: { "content-type": "application/json; charset=utf-8" } })).not.toBe(base);
  });

  it("has the same request hash however the body was cut into packets", async () => {
    const { address, access } = await start(echo);
    const body = JSON.stringify({ text: "x".repeat(200_000) });
    const head = `POST /a HTTP/1.1\r\nhost: a\r\nidempotency-key: k\r\ncontent-type: application/json\r\nconnection: close\r\n`;
    const whole = `${head}content-length: ${body.length}\r\n\r\n${body}`;
    const chunked = `${head}transfer-encoding: chunked\r\n\r\n${chunksOf(body, 1000)}0\r\n\r\n`;
    for (const [text, step] of [
      [whole, whole.length],
      [whole, 4999],
      [chunked, 777],
    ] as const) {
      await new Promise<void>((resolve) => {
        const socket = createConnection(address.port, address.host, () => {
          for (let at = 0; at < text.length; at += step) socket.write(text.slice(at, at + step));
        });
        socket.resume().on("close", resolve);
      });
    }
    const hashes = access.writes.map(({ key }) => key?.requestHash);
    expect(hashes).toHaveLength(3);
    expect(new Set(hashes).size).toBe(1);
  });

  it("is not available before the body has arrived, so that an early write is refused", async () => {
    const { fastify } = await start((app, { pool }) => {
      app.addContentTypeParser("application/octet-stream", (_request, payload, done) => done(null, payload));
      app.post("/", async (request) => await pool.write(request, () => 1));
    });
    const payload = Readable.from([Buffer.from("abc")]);
    const headers = { ...client, "content-type": "application/octet-stream", "transfer-encoding": "chunked" };
    const answer = await fastify.inject({ method: "POST", url: "/", headers, payload });
    expect(answer.json()).toMatchObject({ code: "HS_WRITE_MISUSE" });
  });
});

const chunksOf = (text: string, size: number): string =>
  (text.match(new RegExp(`.{1,${size}}`, "gs")) ?? [])
    .map((part) => `${part.length.toString(16)}\r\n${part}\r\n`)
    .join("");

describe("pool.write", () => {
  const misuses = async (run: (app: FastifyInstance, pool: Pool) => void, method: "POST" | "GET" = "POST") => {
    const { fastify, access } = await start((app, { pool }) => run(app, pool));
    const answer = await fastify.inject({ method, url: "/" });
    return { code: answer.json<{ code: string }>().code, writes: access.writes.length };
  };

  it("refuses a second write without a name, or with a used name, in one request", async () => {
    const unnamed = await misuses((app, pool) => {
      app.post("/", async (request) => {
        await pool.write(request, () => 1);
        return await pool.write(request, () => 2);
      });
    });
    expect(unnamed).toEqual({ code: "HS_WRITE_MISUSE", writes: 1 });
    const twice = await misuses((app, pool) => {
      app.post("/", async (request) => {
        await pool.write(request, "a", () => 1);
        return await pool.write(request, "a", () => 2);
      });
    });
    expect(twice).toEqual({ code: "HS_WRITE_MISUSE", writes: 1 });
  });

  it("refuses a write in a GET request", async () => {
    const got = await misuses((app, pool) => void app.get("/", (request) => pool.write(request, () => 1)), "GET");
    expect(got).toEqual({ code: "HS_WRITE_MISUSE", writes: 0 });
  });

  it("refuses a write after the answer", async () => {
    let late: Promise<unknown> = Promise.resolve();
    const { fastify } = await start((app, { pool }) => {
      app.post("/", async (request, reply) => {
        await reply.send("done");
        late = pool.write(request, () => 1);
        late.catch(() => undefined);
      });
    });
    await fastify.inject({ method: "POST", url: "/" });
    await expect(late).rejects.toMatchObject({ code: "HS_WRITE_MISUSE" });
  });

  it("refuses an application that uses the pool while it registers", async () => {
    const touching: App[] = [
      (_app, { pool }) => pool.checkpoint("now"),
      async (_app, { pool }) => void (await pool.write("key", () => 1)),
      async (_app, { pool }) => void (await pool.read("local", () => 1)),
    ];
    for (const register of touching) {
      await expect(start(register)).rejects.toMatchObject({
        code: "HS_APP_INVALID",
        cause: expect.objectContaining({ code: "HS_WRITE_MISUSE" }),
        message: expect.stringMatching(/Let an entry of its schema write the rows.* \(.*app-server\.test\.ts:\d+/),
      });
    }
  });

  it("returns the stored JSON, also the first time", async () => {
    const { fastify } = await start((app, { pool }) => {
      app.post("/", async (request) => {
        const { value, lsn, replayed } = await pool.write(request, () => ({ at: new Date(0), gone: undefined }));
        return { value, lsn, replayed };
      });
    });
    const answer = await fastify.inject({ method: "POST", url: "/" });
    expect(answer.json()).toEqual({ value: { at: "1970-01-01T00:00:00.000Z" }, lsn: 8, replayed: false });
  });

  it("needs no request when the key is given as text", async () => {
    let pool: Pool | undefined;
    const { access } = await start((_app, options) => void (pool = options.pool));
    await pool?.write("nightly-7", () => 1);
    await pool?.write("nightly-7", "part two", () => 1);
    const [one, two] = access.writes.map(({ key }) => key);
    expect(one).toMatchObject({ source: "client", firstSentLogTimeMs: null });
    expect(two?.key).not.toBe(one?.key);
    expect(two?.requestHash).toBe(one?.requestHash);
  });
});

describe("Hotspare-Lsn and consistency", () => {
  const app: App = (app, { pool }) => {
    app.get("/", async (request) => await pool.read(request, () => "state"));
    app.get("/static", () => "no pool");
    app.post("/", async (request) => {
      await pool.write(request, () => 1);
      await pool.write(request, "b", () => 1);
      return "ok";
    });
    app.post("/refused", async (request) => {
      return await pool.write(request, () => {
        throw Object.assign(new Error("taken"), { statusCode: 409, code: "TAKEN" });
      });
    });
  };

  it("an answer to a write carries the highest commit, to a read the state that it saw, and to others nothing", async () => {
    const { fastify } = await start(app);
    expect((await fastify.inject({ url: "/" })).headers["hotspare-lsn"]).toBe("7");
    expect((await fastify.inject({ method: "POST", url: "/" })).headers["hotspare-lsn"]).toBe("9");
    expect((await fastify.inject({ url: "/static" })).headers["hotspare-lsn"]).toBeUndefined();
  });

  it("an answer that refuses a write carries the state on which the refusal rests", async () => {
    const { fastify } = await start(app);
    const answer = await fastify.inject({ method: "POST", url: "/refused" });
    expect(answer.json()).toMatchObject({ status: 409, code: "TAKEN", detail: "taken" });
    expect(answer.headers["hotspare-lsn"]).toBe("7");
  });

  it("request fields choose the consistency, and unknown values are refused", async () => {
    const { fastify, access } = await start(app);
    const get = (headers: Record<string, string>) => fastify.inject({ url: "/", headers });
    await get({});
    await get({ "hotspare-lsn": "5" });
    await get({ "hotspare-lsn": "5", "hotspare-consistency": "local" });
    await get({ "hotspare-lsn": "5", "hotspare-consistency": "linearizable" });
    expect(access.reads).toEqual([
      { type: "linearizable" },
      { type: "session", lsn: 5 },
      { type: "local" },
      { type: "linearizable" },
    ]);
    for (const headers of [
      { "hotspare-lsn": "-1" },
      { "hotspare-lsn": "1, 2" },
      { "hotspare-consistency": "eventual" },
      { "hotspare-lsn": "x", "hotspare-consistency": "local" },
    ]) {
      expect((await get(headers)).json()).toMatchObject({ status: 400, code: "HS_REQUEST_INVALID" });
    }
  });
});

describe("the server answers with a problem document", () => {
  const app: App = (app) => {
    app.post("/", (request) => request.body);
    app.get("/bug", () => {
      throw new Error("password=hunter2");
    });
    app.get("/coded", () => {
      throw new HotspareError("HS_WRITE_OVERLOAD", { accepted: "1" });
    });
  };
  const json = { "content-type": "application/json" };
  const rows = [
    ["an unknown path", { url: "/nowhere" }, 404, "HS_ROUTE_ABSENT"],
    ["bad JSON", { method: "POST", url: "/", headers: json, payload: "{" }, 400, "HS_BODY_INVALID"],
    ["an empty body", { method: "POST", url: "/", headers: json, payload: "" }, 400, "HS_BODY_INVALID"],
    [
      "a prototype in JSON",
      { method: "POST", url: "/", headers: json, payload: '{"__proto__":{}}' },
      400,
      "HS_BODY_INVALID",
    ],
    [
      "an unknown type",
      { method: "POST", url: "/", headers: { "content-type": "a/b" }, payload: "x" },
      415,
      "HS_MEDIA_TYPE",
    ],
    [
      "too large a body",
      { method: "POST", url: "/", headers: json, payload: `"${"x".repeat(9e6)}"` },
      413,
      "HS_BODY_TOO_LARGE",
    ],
    ["a broken escape in the path", { url: "/%zz" }, 400, "HS_REQUEST_INVALID"],
    ["a bug", { url: "/bug" }, 500, "HS_INTERNAL"],
    ["an error of Hotspare's", { url: "/coded" }, 503, "HS_WRITE_OVERLOAD"],
  ] as const;

  it("a route without its file is told apart from a missing route", async () => {
    const { fastify } = await start((app) => {
      for (const path of ["/page/:id", "/static/*"]) app.get(path, (_, reply) => reply.callNotFound());
    });
    const answers = await Promise.all(["/page/1?a=b", "/static/x", "/other"].map((url) => fastify.inject(url)));
    expect(answers.map((answer) => answer.json().detail)).toEqual([
      "The route for GET /page/1?a=b has found nothing to send, such as a file",
      "No route for GET /static/x",
      "No route for GET /other",
    ]);
  });

  for (const [name, call, status, code] of rows) {
    it(`for ${name}: ${status} ${code}`, async () => {
      const { fastify } = await start(app);
      const answer = await fastify.inject(call);
      expect(answer.statusCode).toBe(status);
      expect(answer.headers["content-type"]).toContain("application/problem+json");
      expect(answer.json()).toMatchObject({ code, status, type: `urn:hotspare:error:${code}` });
      expect(answer.body).not.toContain("hunter2");
      expect(answer.headers["retry-after"]).toBe(status === 503 ? "1" : undefined);
    });
  }
});

describe("a body that an application gets from the standard parsers", () => {
  const echo: App = (app) => {
    app.post("/", (request) => ({ body: request.body }));
    void app.register(async (inner) => void inner.post("/inner", (request) => ({ body: request.body })));
  };
  const post = async (register: App, type: string, payload: Buffer | string, url = "/") => {
    const { fastify } = await start(register);
    return await fastify.inject({ method: "POST", url, headers: { "content-type": type }, payload });
  };
  const latin = Buffer.from('{"name":\n"M\u00fcller"}', "latin1");

  for (const url of ["/", "/inner"]) {
    it(`is never garbled: text that is not UTF-8 is refused with its place (${url})`, async () => {
      for (const type of ["application/json", "text/plain", "application/json; charset=utf-8"]) {
        const answer = await post(echo, type, latin, url);
        expect(answer.json()).toMatchObject({
          status: 400,
          code: "HS_BODY_INVALID",
          detail: expect.stringContaining("byte 12, in line 2, is 0xfc") as string,
        });
      }
    });
  }

  it("is refused as compressed if it is, not as a wrong charset", async () => {
    const { fastify } = await start(echo);
    const headers = { "content-type": "application/json", "content-encoding": "gzip" };
    const answer = await fastify.inject({ method: "POST", url: "/", headers, payload: gzipSync('{"name":"a"}') });
    expect(answer.json()).toMatchObject({
      code: "HS_BODY_INVALID",
      detail: expect.stringContaining("it has the Content-Encoding gzip. Send it uncompressed") as string,
    });
  });

  it("is decoded as its charset says, and refused if nobody knows that charset", async () => {
    expect((await post(echo, "application/json; charset=iso-8859-1", latin)).json()).toEqual({
      body: { name: "M\u00fcller" },
    });
    expect((await post(echo, 'text/plain; charset="utf-16le"', Buffer.from("\u00fc", "utf16le"))).json()).toEqual({
      body: "\u00fc",
    });
    expect((await post(echo, "application/json; charset=utf9", "{}")).json()).toMatchObject({
      status: 415,
      code: "HS_MEDIA_TYPE",
      detail: expect.stringContaining("there is no charset utf9; send utf-8") as string,
    });
    expect((await post(echo, "text/plain; charset=shift_jis", Buffer.from([0xfc]))).json()).toMatchObject({
      code: "HS_BODY_INVALID",
      detail: expect.stringContaining("it is not shift_jis") as string,
    });
  });

  it("is refused with the types that its route accepts, also those of the application's own parsers", async () => {
    const own: App = (app, options) => {
      app.addContentTypeParser("application/octet-stream", (_request, _body, done) => done(null));
      return echo(app, options);
    };
    const detailOf = async (app: App): Promise<unknown> => (await post(app, "a/b", "x", "/inner")).json();
    const begin = "The content type a/b is not supported here: send application/json or text/plain";
    const end = ", or a type for which the application has its own parser";
    expect(await detailOf(echo)).toMatchObject({ status: 415, detail: `${begin}${end}` });
    expect(await detailOf(own)).toMatchObject({ detail: `${begin} or application/octet-stream${end}` });
  });

  it("may begin with a byte-order mark", async () => {
    expect((await post(echo, "application/json", '\ufeff{"a":1}')).json()).toEqual({ body: { a: 1 } });
  });

  it("goes to the application's own parser if there is one, and stays refused if the application removed them", async () => {
    const own: App = (app, options) => {
      app.addContentTypeParser("application/json", { parseAs: "buffer" }, (_request, body, done) =>
        done(null, (body as Buffer).toString("latin1")),
      );
      app.removeContentTypeParser("text/plain");
      return echo(app, options);
    };
    for (const url of ["/", "/inner"]) {
      expect((await post(own, "application/json", latin, url)).json()).toEqual({ body: latin.toString("latin1") });
      expect((await post(own, "text/plain", "a", url)).statusCode).toBe(415);
    }
  });

  it("keeps Fastify's error for an application's error handler, with the true reason", async () => {
    const answer = await post(
      (app, options) => {
        app.setErrorHandler((error, _request, reply) => {
          const { code, message } = error as Error & { code: string };
          return reply.code(400).send({ code, message });
        });
        return echo(app, options);
      },
      "application/json",
      '{"__proto__":1}',
    );
    expect(answer.json()).toMatchObject({
      code: "FST_ERR_CTP_INVALID_JSON_BODY",
      message: expect.stringContaining('member "__proto__"') as string,
    });
  });
});

describe("the listener", () => {
  it("names the address when that is taken", async () => {
    const { address } = await start(() => undefined);
    const second = new AppListener({ clock: systemClock, sockets: systemSockets, log: silent });
    await expect(second.listen(address)).rejects.toMatchObject({ code: "HS_PORT_TAKEN" });
  });

  it("picks the application by the pool that a request names", async () => {
    const { address } = await start((app) => void app.post("/", () => "ok"));
    expect((await send(address, "/", { "hotspare-pool": "main" }))?.status).toBe(200);
    const absent = await send(address, "/", { "hotspare-pool": "other" });
    expect(JSON.parse(absent?.body ?? "")).toMatchObject({ status: 404, code: "HS_NO_ROUTE" });
  });

  it("finishes what is being handled before it is closed, then runs the application's close", async () => {
    let release = (): void => undefined;
    const gate = new Promise<void>((resolve) => (release = resolve));
    const events: string[] = [];
    const { address, listener } = await start((app) => {
      app.addHook("onClose", () => void events.push("application closed"));
      app.post("/", async () => {
        events.push("handling");
        await gate;
        events.push("handled");
        return "ok";
      });
    });
    const answer = send(address, "/");
    await until(() => events.length === 1);
    const closed = listener.close(60_000);
    release();
    expect((await answer)?.body).toBe("ok");
    await closed;
    expect(events).toEqual(["handling", "handled", "application closed"]);
    expect(await send(address, "/")).toBeNull();
  });

  it("cuts what does not end within the grace", async () => {
    let handling = false;
    const { address, listener } = await start((app) => {
      app.post("/", async () => {
        handling = true;
        await new Promise(() => undefined);
      });
    });
    const answer = send(address, "/");
    await until(() => handling);
    await listener.close(1);
    expect(await answer).toBeNull();
  });

  it("answers what is no HTTP with a problem", async () => {
    const { address } = await start(() => undefined);
    const text = await new Promise<string>((resolve) => {
      let got = "";
      const socket = createConnection(address.port, address.host, () => socket.write("HELO\r\n\r\n"));
      socket.on("data", (chunk) => (got += chunk.toString())).on("close", () => resolve(got));
    });
    expect(text).toContain("400 Bad Request");
    expect(text).toContain("HS_REQUEST_INVALID");
  });
});

describe("events of the pool", () => {
  it("reach the application until it stops listening, and a listener that throws disturbs no other", async () => {
    const seen: string[] = [];
    let stop = (): void => undefined;
    const { access } = await start((_app, { pool }) => {
      stop = pool.on("change", () => {
        seen.push("change");
        throw new Error("a bug");
      });
      pool.on("primary", () => void seen.push("primary"));
    });
    access.tell("primary");
    access.tell("change");
    stop();
    access.tell("change");
    expect(seen).toEqual(["primary", "change"]);
  });
});

it("an attempt that arrives after a later one does not run, although that one wrote nothing", async () => {
  let runs = 0;
  const { address } = await start((app) => void app.post("/", async () => (runs += 1)));
  const statuses = [];
  for (const attempt of ["2", "1", "2", "3"])
    statuses.push((await send(address, "/", { "hotspare-request": NUMBER, "hotspare-attempt": attempt }))?.status);
  expect([statuses, runs]).toEqual([[200, 502, 200, 200], 3]);
});

it("attempts that the host drops after a partition do not count as errors of the application", async () => {
  const { address, server } = await start((app) => void app.post("/", async () => "ok"));
  await send(address, "/", { "hotspare-request": NUMBER, "hotspare-attempt": "2" });
  for (let count = 0; count < 20; count += 1) await send(address, "/", { "hotspare-request": NUMBER });
  expect(server.failedWrites.problem).toBeNull();
});
