/** Messages to a node that is too busy to accept connections, or for their TLS handshakes. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { afterAll, afterEach, expect, test } from "vitest";
import { systemSockets, type Sockets } from "../../../../shared/net/sockets.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { TlsIdentity } from "../../../../shared/tls/tls-identity.ts";
import { readTlsMaterial } from "../../../../shared/tls/tls-material.ts";
import { TlsSockets } from "../../../../shared/tls/tls-sockets.ts";
import { MessageServer } from "../../../../shared/wire/transport/message-server.ts";
import { closeNodeServer, nodeServer } from "../../../../shared/wire/transport/node-server.ts";
import { afterReading } from "../../../../shared/after-reading.ts";
import { Authority } from "../../../certificates.ts";
import { until } from "../../../until.ts";
import { HandClock } from "../../../host/replica/hand-clock.ts";
import { HANDLERS, HOST, HOST_BOOT, REPORT, SECRET, startClient } from "../nodes.ts";

const authority = new Authority("ours");
afterAll(() => authority.remove());
const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0).toReversed()) await stop();
});

const KINDS = ["with TLS", "without TLS"] as const;

async function startNode(handlers: typeof HANDLERS, kind: (typeof KINDS)[number] = "with TLS") {
  const identity = new TlsIdentity(await readTlsMaterial("control", authority.issue("node")));
  const secured = new TlsSockets({
    identity,
    under: systemSockets,
    clock: systemClock,
    names: "checked",
    onRefused: () => undefined,
  });
  const sockets: Sockets = kind === "with TLS" ? secured : systemSockets;
  const about = { self: HOST, cluster: "demo", secret: SECRET, bootId: HOST_BOOT, clock: systemClock };
  const messages = new MessageServer({ ...about, handlers });
  const node = nodeServer({ messages, get: () => null });
  await sockets.listen(node, { host: "127.0.0.1", port: 0 }, "test");
  stops.push(() => closeNodeServer(node));
  return { node, sockets };
}

test("a heartbeat uses the connection whose handshake was too slow for the last one", async () => {
  const { node, sockets } = await startNode(HANDLERS);

  // Each handshake begins only after the heartbeat that opened the connection has failed.
  const held: Socket[] = [];
  const busy = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => void held.push(socket));
  busy.listen(0, "127.0.0.1");
  await once(busy, "listening");
  stops.push(() => busy.close());
  const dialled: Socket[] = [];
  const dial: typeof sockets.dial = (to) => {
    const socket = sockets.dial(to);
    dialled.push(socket);
    return socket;
  };
  const client = startClient({ sockets: { ...systemSockets, dial } });
  stops.push(() => client.close());
  const address = { host: "127.0.0.1", port: (busy.address() as AddressInfo).port };
  const beat = async (timeoutMs: number): Promise<string> => {
    const body = { bootId: HOST_BOOT, originMs: 5 };
    const result = await client.send("heartbeat", { to: HOST, address, body, timeoutMs });
    return result.type === "answer" ? "answer" : result.kind;
  };

  const first = beat(500);
  await once(busy, "connection");
  expect(await first).toBe("timeout");
  const [late] = held;
  if (late === undefined) throw new Error("a connection was accepted");
  node.emit("connection", late);
  late.resume();
  // The client has read the late answer, or has closed the connection.
  await until(() => dialled.some((socket) => socket.destroyed || socket.bytesRead > 0));
  await new Promise<void>((resolve) => void afterReading(resolve));
  expect(await beat(5000)).toBe("answer");
  expect(held).toHaveLength(1);
});

/** The test decides when a time limit is over. Signatures need the real time. */
class LimitClock extends HandClock {
  override wallMs(): number {
    return systemClock.wallMs();
  }
}

test.each(KINDS)("late heartbeats %s keep their connections, and leave room for a node that returns", async (kind) => {
  const waiting: (() => void)[] = [];
  let isBusy = false;
  const heartbeat: NonNullable<typeof HANDLERS.heartbeat> = async (body, _, receivedMs) => {
    if (isBusy) await new Promise<void>((resolve) => void waiting.push(resolve));
    return { report: REPORT, originMs: body.originMs, receivedMs, sentMs: receivedMs };
  };
  const { node, sockets } = await startNode({ ...HANDLERS, heartbeat }, kind);
  const dialled: Socket[] = [];
  const dial: typeof sockets.dial = (to) => {
    const socket = sockets.dial(to);
    dialled.push(socket);
    return socket;
  };
  const clock = new LimitClock();
  const client = startClient({ clock, sockets: { ...systemSockets, dial } });
  stops.push(() => client.close());
  const address = { host: "127.0.0.1", port: (node.address() as AddressInfo).port };
  const beat = async (): Promise<string> => {
    const body = { bootId: HOST_BOOT, originMs: 5 };
    const result = await client.send("heartbeat", { to: HOST, address, body, timeoutMs: 500 });
    return result.type === "answer" ? "answer" : result.kind;
  };
  const lateBeats = async (count: number): Promise<void> => {
    isBusy = true;
    const beats = Array.from({ length: count }, beat);
    await until(() => waiting.length === count);
    await clock.pass(500);
    expect(new Set(await Promise.all(beats))).toEqual(new Set(["timeout"]));
    isBusy = false;
  };

  expect(await beat()).toBe("answer");
  await lateBeats(1);
  const [first] = dialled;
  const readBefore = first?.bytesRead ?? 0;
  waiting.pop()?.();
  await until(() => first?.destroyed === true || (first?.bytesRead ?? 0) > readBefore);
  await new Promise<void>((resolve) => void afterReading(resolve));
  expect(await beat()).toBe("answer");
  expect(dialled).toHaveLength(1);

  await lateBeats(12);
  expect(dialled.filter((socket) => !socket.destroyed)).toHaveLength(8);
  for (const answer of waiting) answer();
});

test("a node that accepts connections late makes no report for the senders that have given up", async () => {
  const asked: number[] = [];
  const heartbeat: NonNullable<typeof HANDLERS.heartbeat> = async ({ originMs }, _, receivedMs) => {
    asked.push(originMs);
    return { report: REPORT, originMs, receivedMs, sentMs: receivedMs };
  };
  const { node } = await startNode({ ...HANDLERS, heartbeat }, "without TLS");
  const queue: Socket[] = [];
  const busy = createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => void queue.push(socket));
  await once(busy.listen(0, "127.0.0.1"), "listening");
  stops.push(() => busy.close());
  const dialled: Socket[] = [];
  const dial: Sockets["dial"] = (to) => {
    const socket = systemSockets.dial(to);
    dialled.push(socket);
    return socket;
  };
  const client = startClient({ sockets: { ...systemSockets, dial } });
  stops.push(() => client.close());
  const to = { to: HOST, address: { host: "127.0.0.1", port: (busy.address() as AddressInfo).port } };
  const beat = (originMs: number, signal: AbortSignal): Promise<unknown> =>
    client.send("heartbeat", { ...to, body: { bootId: HOST_BOOT, originMs }, timeoutMs: 60_000, signal });

  const impatient = new AbortController();
  const given = [1, 2, 3].map((originMs) => beat(originMs, impatient.signal));
  const patient = beat(4, new AbortController().signal);
  await until(() => queue.length === 4 && dialled.every((socket) => socket.bytesWritten > 0 && !socket.writableLength));
  impatient.abort();
  await Promise.all([
    ...given,
    ...dialled.slice(0, 3).map((socket) => new Promise((ended) => socket.once("close", ended))),
  ]);
  const dropped = queue.slice(0, 3).map((socket) => new Promise((ended) => socket.once("close", ended)));
  for (const socket of queue) {
    node.emit("connection", socket);
    socket.resume();
  }
  expect(await patient).toMatchObject({ type: "answer" });
  await Promise.all(dropped);
  expect(asked).toEqual([4]);
});

test("a node that reads a connection with TLS late makes no report for a sender that has given up", async () => {
  const asked: number[] = [];
  const heartbeat: NonNullable<typeof HANDLERS.heartbeat> = async ({ originMs }, _, receivedMs) => {
    asked.push(originMs);
    return { report: REPORT, originMs, receivedMs, sentMs: receivedMs };
  };
  const { node, sockets } = await startNode({ ...HANDLERS, heartbeat });
  const dropped = Promise.withResolvers<void>();
  // The node gets the client's first message at once, and all others together with the end of the connection.
  const held: Buffer[] = [];
  const busy = createServer({ allowHalfOpen: true }, (sender) => {
    const onward = connect((node.address() as AddressInfo).port, "127.0.0.1");
    onward.on("data", (bytes) => sender.writable && sender.write(bytes)).on("error", () => undefined);
    onward.once("close", () => dropped.resolve());
    sender.once("data", (hello) => {
      onward.write(hello);
      sender.on("data", (bytes: Buffer) => void held.push(bytes));
    });
    sender.on("error", () => undefined).once("close", () => onward.end(Buffer.concat(held)));
    sender.once("end", () => sender.destroy());
  });
  await once(busy.listen(0, "127.0.0.1"), "listening");
  stops.push(() => busy.close());
  const requested: string[] = [];
  node.on("request", ({ url = "" }) => void requested.push(url));
  const client = startClient({ sockets });
  stops.push(() => client.close());

  const impatient = new AbortController();
  const given = client.send("heartbeat", {
    to: HOST,
    address: { host: "127.0.0.1", port: (busy.address() as AddressInfo).port },
    body: { bootId: HOST_BOOT, originMs: 1 },
    timeoutMs: 60_000,
    signal: impatient.signal,
  });
  await until(() => held.length > 0);
  await new Promise<void>((resolve) => void afterReading(resolve));
  impatient.abort();
  await Promise.all([given, dropped.promise]);
  expect(requested).toEqual([expect.stringContaining("heartbeat")]);
  expect(asked).toEqual([]);
});
