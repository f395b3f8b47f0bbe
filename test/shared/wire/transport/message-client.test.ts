import { createServer, type Server as HttpServer } from "node:http";
import {
  connect,
  createServer as createNetServer,
  type AddressInfo,
  type Server as NetServer,
  type Socket,
} from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import { HotspareError } from "../../../../shared/errors.ts";
import { parseBootId, parseNodeId, type BootId } from "../../../../shared/ids.ts";
import type { MessageClient } from "../../../../shared/wire/transport/message-client.ts";
import type { MESSAGES, MessageName, Request } from "../../../../shared/wire/messages.ts";
import type { ProtocolRange } from "../../../../shared/wire/transport/protocol-range.ts";
import { Forwarder } from "../../../cluster/forwarder.ts";
import { systemSockets } from "../../../../shared/net/sockets.ts";
import { until } from "../../../until.ts";
import { HANDLERS, HOST, HOST_BOOT, REPORT, startClient, startServer, type Server } from "../nodes.ts";

const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0).toReversed()) await stop();
});

const HEARTBEAT = { bootId: HOST_BOOT, originMs: 5 };
const PROMOTE: Request<"promote"> = { pool: "main", bootId: HOST_BOOT, fence: null, cause: "test", votes: [] };

async function server(options?: Parameters<typeof startServer>[0]): Promise<Server> {
  const started = await startServer(options);
  stops.push(() => started.stop());
  return started;
}

function client(options?: Parameters<typeof startClient>[0]): MessageClient {
  const started = startClient(options);
  stops.push(() => started.close());
  return started;
}

async function listening<T extends HttpServer | NetServer>(started: T): Promise<number> {
  await new Promise<void>((resolve) => started.listen(0, "127.0.0.1", () => resolve()));
  stops.push(() => {
    if ("closeAllConnections" in started) started.closeAllConnections();
    started.close();
  });
  return (started.address() as AddressInfo).port;
}

const at = (port: number) => ({ to: HOST, address: { host: "127.0.0.1", port }, body: HEARTBEAT, timeoutMs: 2000 });

describe("a message and its answer", () => {
  it("reaches the handler with body and sender, and the answer comes back with its time", async () => {
    const { address } = await server();
    const result = await client().send("heartbeat", { to: HOST, address, body: HEARTBEAT, timeoutMs: 2000 });
    expect(result).toMatchObject({ type: "answer", answer: { report: REPORT, originMs: 5 } });
    expect(result.type === "answer" && result.roundTripMs).toBeGreaterThan(0);
  });

  it("a heartbeat does not wait behind one that is unanswered", async () => {
    const held: (() => void)[] = [];
    const { address } = await server({
      handlers: {
        heartbeat: async ({ originMs }) => {
          if (originMs === 1) await new Promise<void>((resolve) => held.push(resolve));
          return { report: REPORT, originMs, receivedMs: 0, sentMs: 0 };
        },
      },
    });
    const speaker = client();
    const send = (originMs: number) =>
      speaker.send("heartbeat", { to: HOST, address, body: { bootId: null, originMs }, timeoutMs: 5000 });
    const unanswered = send(1);
    expect((await send(2)).type).toBe("answer");
    expect((await send(3)).type).toBe("answer");
    held.forEach((release) => release());
    expect((await unanswered).type).toBe("answer");
  });

  it("messages about many pools use the connections of the last ones again", async () => {
    const held: (() => void)[] = [];
    const { address } = await server({
      handlers: {
        appended: async ({ slot }) => {
          await new Promise<void>((resolve) => held.push(resolve));
          return { slot };
        },
      },
    });
    let dialled = 0;
    const dial: typeof systemSockets.dial = (to) => {
      dialled += 1;
      return systemSockets.dial(to);
    };
    const speaker = client({ sockets: { ...systemSockets, dial } });
    for (const slot of [1, 2]) {
      const body = { pool: "main", slot };
      const sent = Array.from({ length: 16 }, () =>
        speaker.send("appended", { to: HOST, address, body, timeoutMs: 60_000 }),
      );
      await until(() => held.length === sent.length);
      for (const release of held.splice(0)) release();
      for (const { type } of await Promise.all(sent)) expect(type).toBe("answer");
    }
    expect(dialled).toBe(16);
  });

  it("an error of the handler comes back as its code", async () => {
    const { address } = await server({
      handlers: { promote: () => Promise.reject(new HotspareError("HS_PROMOTE_REFUSED", { reason: "offline" })) },
    });
    const result = await client().send("promote", { to: HOST, address, body: PROMOTE, timeoutMs: 2000 });
    expect(result).toMatchObject({ kind: "rejected", code: "HS_PROMOTE_REFUSED", proof: "signed" });
  });

  it("an unexpected error of the handler is reported without its text", async () => {
    const { address } = await server({ handlers: { promote: () => Promise.reject(new Error("inner detail")) } });
    const result = await client().send("promote", { to: HOST, address, body: PROMOTE, timeoutMs: 2000 });
    expect(result).toMatchObject({ kind: "rejected", code: "HS_INTERNAL" });
    expect(JSON.stringify(result)).not.toContain("inner detail");
  });
});

describe("the client of node messages", () => {
  it('reports "refused" when nothing listens there', async () => {
    const started = createNetServer();
    const port = await listening(started);
    await new Promise((resolve) => started.close(resolve));
    expect(await client().send("heartbeat", at(port))).toMatchObject({ type: "failed", kind: "refused" });
  });

  it('reports "reset" when the connection breaks before the answer', async () => {
    const port = await listening(createNetServer((socket) => socket.once("data", () => socket.resetAndDestroy())));
    expect(await client().send("heartbeat", at(port))).toMatchObject({ type: "failed", kind: "reset" });
  });

  it('reports "reset" when the connection breaks within the answer', async () => {
    const port = await listening(
      createNetServer((socket) =>
        socket.once("data", () => {
          socket.end("HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\nhalf");
        }),
      ),
    );
    expect(await client().send("heartbeat", at(port))).toMatchObject({ type: "failed", kind: "reset" });
  });

  it('reports "timeout" when the message is accepted but never answered', async () => {
    const sockets: Socket[] = [];
    const port = await listening(createNetServer((socket) => sockets.push(socket.on("error", () => {}))));
    stops.push(() => sockets.forEach((socket) => socket.destroy()));
    expect(await client().send("heartbeat", { ...at(port), timeoutMs: 30 })).toMatchObject({ kind: "timeout" });
  });

  it('reports "timeout" when the answer never ends', async () => {
    const port = await listening(createServer((_, response) => response.write("{")));
    expect(await client().send("heartbeat", { ...at(port), timeoutMs: 30 })).toMatchObject({ kind: "timeout" });
  });

  it('reports "local" when the name cannot be resolved, because that says nothing of the node', async () => {
    const address = { host: "host-a.invalid", port: 1 };
    const result = await client().send("heartbeat", { to: HOST, address, body: HEARTBEAT, timeoutMs: 20_000 });
    expect(result).toMatchObject({ type: "failed", kind: "local" });
  });

  it('reports "invalid" when something else answers there', async () => {
    const port = await listening(createServer((_, response) => response.end("<html>")));
    expect(await client().send("heartbeat", at(port))).toMatchObject({ kind: "invalid" });
    const missing = await listening(createServer((_, response) => response.writeHead(404).end("no")));
    expect(await client().send("heartbeat", at(missing))).toMatchObject({ kind: "invalid" });
    const noHttp = await listening(createNetServer((socket) => socket.end("SSH-2.0-x\r\n")));
    expect(await client().send("heartbeat", at(noHttp))).toMatchObject({ kind: "invalid" });
  });

  it('reports "invalid" when the answer is endlessly large', async () => {
    const port = await listening(createServer((_, response) => response.end(Buffer.alloc(2 * 1024 * 1024, 32))));
    expect(await client().send("heartbeat", at(port))).toMatchObject({ kind: "invalid" });
  });

  it('reports "aborted" when its caller gives up, before or during the wait', async () => {
    const port = await listening(createServer(() => {}));
    const speaker = client();
    expect(await speaker.send("heartbeat", { ...at(port), signal: AbortSignal.abort() })).toMatchObject({
      kind: "aborted",
    });
    const abort = new AbortController();
    const waiting = speaker.send("heartbeat", { ...at(port), signal: abort.signal });
    setImmediate(() => abort.abort());
    expect(await waiting).toMatchObject({ kind: "aborted" });
  });

  it("reports no failure when the other side had just closed a kept connection", async () => {
    let requests = 0;
    const started = await server();
    const relay = createNetServer((socket) => {
      const first = requests++ === 0;
      const upstream = connect(started.address.port, "127.0.0.1");
      socket.on("error", () => upstream.destroy());
      upstream.on("error", () => socket.destroy());
      upstream.pipe(socket);
      let heard = 0;
      socket.on("data", (bytes) => {
        if (first && heard++ === 1) socket.resetAndDestroy();
        else upstream.write(bytes);
      });
    });
    const port = await listening(relay);
    const speaker = client();
    expect(await speaker.send("heartbeat", at(port))).toMatchObject({ type: "answer" });
    expect(await speaker.send("heartbeat", at(port))).toMatchObject({ type: "answer" });
    expect(requests).toBe(2);
  });

  it("reports at once that the other side has closed an idle heartbeat connection", async () => {
    const started = await server();
    const lost = new Promise((resolve) => {
      void client({ onLost: resolve })
        .send("heartbeat", { to: HOST, address: started.address, body: HEARTBEAT, timeoutMs: 2000 })
        .then(() => started.stop());
    });
    expect(await lost).toBe(HOST);
  });

  it("reports no loss of a node when it closes the connection itself", async () => {
    const lost: string[] = [];
    const port = await listening(createServer(() => {}));
    const speaker = client({ onLost: (to) => lost.push(to) });
    await speaker.send("heartbeat", { ...at(port), timeoutMs: 20 });
    const started = await server();
    await speaker.send("heartbeat", { to: HOST, address: started.address, body: HEARTBEAT, timeoutMs: 2000 });
    speaker.close();
    await started.stop();
    expect(lost).toEqual([]);
  });
});

describe("a message that changes something takes effect once", () => {
  type Changing = {
    [Name in MessageName]: (typeof MESSAGES)[Name]["changes"] extends true ? Name : never;
  }[MessageName];
  const order = { bootId: HOST_BOOT, by: "test", cause: "test", dryRun: false, to: null };
  /** `join` has a key and a sender of its own, and is never sent again. */
  const BODIES: { readonly [Name in Exclude<Changing, "join">]: Request<Name> } = {
    promote: PROMOTE,
    checkpoint: { pool: "main", reason: "test" },
    handover: { pool: "main", ...order },
    decide: { base: 1, change: { type: "maintenance-on", untilMs: null }, by: "test", reason: "test" },
    enrol: { bootId: HOST_BOOT },
    "finish-upgrade": { pool: "main", dryRun: false },
    invite: { invitation: "1".repeat(32), keyId: "2".repeat(16), lifeMs: 1000 },
    work: { pool: "main", call: "{}" },
    drills: {},
    "stand-still": { bootId: HOST_BOOT, forMs: 1, cause: "test" },
  };
  const WORK = BODIES.work;
  const refuse = (): Promise<never> =>
    Promise.reject(new HotspareError("HS_HANDOVER_REFUSED", { pool: "main", reason: "" }));

  /** A client that has a kept connection to the node, through a link that a test can break. */
  async function linked(node: Server) {
    const link = await Forwarder.open(node.address);
    stops.push(() => link.close());
    const speaker = client();
    const port = Number(link.address.split(":")[1]);
    const send = <Name extends MessageName>(name: Name, body: Request<Name>) =>
      speaker.send(name, { to: HOST, address: { host: "127.0.0.1", port }, body, timeoutMs: 20_000 });
    expect(await send("appended", { pool: "main", slot: 1 })).toMatchObject({ type: "answer" });
    return { link, send };
  }

  it.each(Object.keys(BODIES) as (keyof typeof BODIES)[])(
    "when the connection breaks before the answer to %s",
    async (name) => {
      let effects = 0;
      const breaking = (): Promise<never> => {
        effects += 1;
        link.reset();
        return refuse();
      };
      const { link, send } = await linked(await server({ handlers: { ...HANDLERS, [name]: breaking } }));
      expect(await send(name, BODIES[name])).toMatchObject({ kind: "rejected", code: "HS_HANDOVER_REFUSED" });
      expect(effects).toBe(1);
    },
  );

  it("when the node still works on it as the message arrives again", async () => {
    let effects = 0;
    const begun = Promise.withResolvers<void>();
    const done = Promise.withResolvers<void>();
    const work = async () => {
      effects += 1;
      begun.resolve();
      await done.promise;
      return { result: String(effects) };
    };
    const node = await server({ handlers: { ...HANDLERS, work } });
    const { link, send } = await linked(node);
    const sent = send("work", WORK);
    await begun.promise;
    link.reset();
    // Meanwhile the repeated message arrives.
    expect(await send("appended", { pool: "main", slot: 1 })).toMatchObject({ type: "answer" });
    done.resolve();
    expect(await sent).toMatchObject({ answer: { result: "1" } });
    expect(effects).toBe(1);
  });

  it("or has an unknown outcome when the connection breaks and the node is gone then", async () => {
    const work = async () => {
      await link.close();
      return { result: "" };
    };
    const { link, send } = await linked(await server({ handlers: { ...HANDLERS, work } }));
    expect(await send("work", WORK)).toMatchObject({ type: "failed", kind: "reset" });
  });

  it.each([
    ["has restarted in between", HOST_BOOT, "b".repeat(32)],
    ["has an older program, which does not remember what it has answered", undefined, undefined],
  ])("and is not repeated at a node that %s", async (_, first, second) => {
    let effects = 0;
    const work = async () => {
      effects += 1;
      link.target = next.address;
      link.reset();
      return { result: "" };
    };
    const handlers = { ...HANDLERS, work };
    const next = await server({ handlers, bootId: second as BootId });
    const { link, send } = await linked(await server({ handlers, bootId: first as BootId }));
    expect(await send("work", WORK)).toMatchObject({ type: "failed", kind: "reset" });
    expect(effects).toBe(1);
  });

  it("when many connections break at any moment", async () => {
    const effects = new Map<string, number>();
    const work = async ({ call }: Request<"work">) => {
      effects.set(call, (effects.get(call) ?? 0) + 1);
      await new Promise((resolve) => setImmediate(resolve));
      return { result: call };
    };
    const { link, send } = await linked(await server({ handlers: { ...HANDLERS, work } }));
    const answered: string[] = [];
    const write = async (writer: number) => {
      for (let turn = 0; turn < 40; turn += 1) {
        const call = `${writer} ${turn}`;
        const result = await send("work", { pool: "main", call });
        if (result.type === "answer") answered.push(result.answer.result);
        if (turn % 8 === writer) link.reset();
      }
    };
    await Promise.all(Array.from({ length: 8 }, (_, writer) => write(writer)));
    expect([...effects].filter(([, times]) => times !== 1)).toEqual([]);
    expect(answered.filter((call) => !effects.has(call))).toEqual([]);
    expect(answered.length).toBeGreaterThan(160);
  });
});

describe("versions of the protocol", () => {
  const speak = async (ours: ProtocolRange, theirs: ProtocolRange) => {
    const spoken: unknown[] = [];
    const started = await server({ protocol: theirs });
    const relayed = await recorded(started.address.port, (envelope) => spoken.push(envelope["speaks"]));
    const speaker = client({ protocol: ours });
    const results = [await speaker.send("heartbeat", at(relayed)), await speaker.send("heartbeat", at(relayed))];
    return { results, spoken, refused: started.refused };
  };

  it.each([
    // First the oldest version, because the peer is unknown; then the newest common one.
    [{ min: 1, max: 1 }, { min: 1, max: 1 }, [1, 1]],
    [{ min: 1, max: 2 }, { min: 1, max: 1 }, [1, 1]],
    [{ min: 1, max: 1 }, { min: 1, max: 2 }, [1, 1]],
    [{ min: 1, max: 2 }, { min: 1, max: 3 }, [1, 2]],
    // The client learns the version from the rejection, and the message still arrives.
    [{ min: 1, max: 2 }, { min: 2, max: 2 }, [1, 2, 2]],
    [{ min: 2, max: 2 }, { min: 1, max: 2 }, [2, 2]],
  ])("%j speaks to %j in %j", async (ours, theirs, expected) => {
    const { results, spoken } = await speak(ours, theirs);
    expect(results).toMatchObject([{ type: "answer" }, { type: "answer" }]);
    expect(spoken).toEqual(expected);
  });

  it("are named in the refusal of a message when none is common", async () => {
    const { results, spoken, refused } = await speak({ min: 1, max: 1 }, { min: 2, max: 3 });
    const details = { found: "1 to 1", accepted: "2 to 3" };
    const refusal = { kind: "rejected", code: "HS_MESSAGE_VERSION", proof: "signed", details };
    expect(results).toMatchObject([refusal, refusal]);
    expect(spoken).toEqual([1, 1]);
    expect(refused).toMatchObject([{ from: "proxy-1" }, { from: "proxy-1" }]);
  });

  it("a node that was put back to an older version is understood again", async () => {
    const ours = { min: 1, max: 2 };
    const newer = await server({ protocol: ours });
    const older = await server({ protocol: { min: 1, max: 1 } });
    const speaker = client({ protocol: ours });
    expect(await speaker.send("heartbeat", at(newer.address.port))).toMatchObject({ type: "answer" });
    expect(await speaker.send("heartbeat", at(older.address.port))).toMatchObject({ type: "answer" });
    expect(older.refused).toMatchObject([{ code: "HS_MESSAGE_VERSION" }]);
    expect(await speaker.send("heartbeat", at(older.address.port))).toMatchObject({ type: "answer" });
    expect(older.refused).toHaveLength(1);
  });
});

/** A relay that passes the envelope of each request to `show`. */
async function recorded(port: number, show: (envelope: Record<string, unknown>) => void): Promise<number> {
  return listening(
    createNetServer((socket) => {
      const upstream = connect(port, "127.0.0.1");
      socket.on("error", () => upstream.destroy());
      upstream.on("error", () => socket.destroy());
      upstream.pipe(socket);
      socket.on("data", (bytes) => {
        const text = bytes.toString("latin1");
        const start = text.indexOf("\r\n\r\n");
        if (text.startsWith("POST") && start !== -1) show(JSON.parse(text.slice(start + 4)) as Record<string, unknown>);
        upstream.write(bytes);
      });
    }),
  );
}

describe("a node refuses a message", () => {
  const send = async (
    forServer: Parameters<typeof startServer>[0],
    forClient: Parameters<typeof startClient>[0] = {},
    body: Request<"heartbeat"> = HEARTBEAT,
  ) => {
    const started = await server(forServer);
    const result = await client(forClient).send("heartbeat", {
      to: HOST,
      address: started.address,
      body,
      timeoutMs: 2000,
    });
    return { result, refused: started.refused };
  };

  it("with another secret, which is counted, and is not taken for a death", async () => {
    const { result, refused } = await send({}, { secret: Buffer.alloc(32, 8) });
    expect(result).toMatchObject({ kind: "rejected", code: "HS_SIGNATURE_INVALID", proof: "unsigned" });
    expect(refused).toMatchObject([{ code: "HS_SIGNATURE_INVALID", from: null }]);
  });

  it("again and again without a reported loss, though the connection ends each time", async () => {
    const { address, refused } = await server();
    const lost: string[] = [];
    const speaker = client({ secret: Buffer.alloc(32, 8), onLost: (to) => lost.push(to) });
    for (let at = 0; at < 5; at++) {
      const result = await speaker.send("heartbeat", { to: HOST, address, body: HEARTBEAT, timeoutMs: 2000 });
      expect(result).toMatchObject({ kind: "rejected", code: "HS_SIGNATURE_INVALID" });
    }
    expect(refused).toHaveLength(5);
    // Sends a good one last; by then the earlier ones have been reported.
    await client().send("heartbeat", { to: HOST, address, body: HEARTBEAT, timeoutMs: 2000 });
    expect(lost).toEqual([]);
  });

  it("from another cluster with the same secret", async () => {
    const { result, refused } = await send({ cluster: "other" });
    expect(result).toMatchObject({ kind: "rejected", code: "HS_MESSAGE_INVALID", proof: "signed" });
    expect(refused[0]?.reason).toContain("/cluster");
  });

  it("for another host, with a signature that proves nothing of the addressed one", async () => {
    const { result } = await send({ self: parseNodeId("host-b") });
    expect(result).toMatchObject({ kind: "rejected", code: "HS_MESSAGE_INVALID", proof: "unsigned" });
    expect(result.type === "failed" && result.reason).toContain("/to");
  });

  it("for an earlier process, with the boot id that it has now", async () => {
    const now = parseBootId("d".repeat(32));
    const { result } = await send({ bootId: now });
    expect(result).toMatchObject({ kind: "rejected", code: "HS_MESSAGE_BOOT", details: { accepted: now } });
  });

  it("but no heartbeat without a boot id", async () => {
    const { result } = await send({}, {}, { bootId: null, originMs: 1 });
    expect(result.type).toBe("answer");
  });

  it("and an answer that breaks the schema", async () => {
    const broken = { ...REPORT, mainTickAgeMs: -1 };
    const { result } = await send({
      handlers: { heartbeat: async () => ({ report: broken, originMs: 0, receivedMs: 0, sentMs: 0 }) },
    });
    expect(result).toMatchObject({ kind: "invalid" });
    expect(result.type === "failed" && result.reason).toContain("/body/report/mainTickAgeMs: found -1");
  });

  it("when it does not know the kind of the message", async () => {
    const { address } = await server();
    const body = { pool: "main", reason: "test" };
    const result = await client().send("checkpoint", { to: HOST, address, body, timeoutMs: 2000 });
    expect(result.type).toBe("failed");
  });
});
