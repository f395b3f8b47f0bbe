/** One connection to a host; the test controls every byte. */
import type { Socket } from "node:net";
import { duplexPair, type Duplex } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { NO_BODY } from "../../../../proxy/http1/framing.ts";
import { ReplayBuffer } from "../../../../proxy/relay/upstream/replay-buffer.ts";
import { ByteBudget } from "../../../../proxy/relay/upstream/byte-budget.ts";
import { IdleConnections } from "../../../../proxy/relay/upstream/idle-connections.ts";
import { UpstreamConnection, type AttemptListener } from "../../../../proxy/relay/upstream/upstream-connection.ts";

interface Open {
  readonly connection: UpstreamConnection;
  readonly host: Duplex;
  /** Calls of its listener and its pool. */
  readonly told: string[];
  readonly listener: AttemptListener;
  readonly ask: (listener?: Partial<AttemptListener>) => void;
}

function open(): Open {
  const [socket, host] = duplexPair({ allowHalfOpen: false });
  const told: string[] = [];
  host.resume();
  const connection = new UpstreamConnection(socket as unknown as Socket, {
    onIdle: () => told.push("idle"),
    onClosed: () => told.push("gone"),
  });
  const tell: AttemptListener = {
    onInterim: ({ status }) => void told.push(`interim ${status}`),
    onResponse: ({ status }) => void told.push(`answered ${status}`),
    onWhole: ({ status }, body) => void told.push(`whole ${status}`, body),
    onData: (bytes) => void told.push(bytes.toString()),
    onPause: () => false,
    onEnd: () => void told.push("finished"),
    onFailure: (sent) => void told.push(`failed, sent: ${sent}`),
    onInvalid: () => void told.push("invalid"),
  };
  const ask = (listener: Partial<AttemptListener> = {}): void => {
    const source = { pause: () => undefined, resume: () => undefined, onBodyFull: () => undefined };
    const body = new ReplayBuffer({ source, memoryBytes: 0, memory: new ByteBudget(0), disk: null });
    body.finish("");
    connection.send(
      { method: "GET", head: "GET / HTTP/1.1\r\n\r\n", framing: NO_BODY, body },
      { ...tell, ...listener },
    );
  };
  return { connection, host, told, listener: tell, ask };
}

const OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n";

async function say(host: Duplex, text: string): Promise<void> {
  host.write(text);
  for (let turn = 0; turn < 5; turn++) await setImmediate();
}

describe("a connection of the proxy to a host", () => {
  it("reads the next answer after it was paused over the last bytes of one", async () => {
    const { connection, host, told, ask } = open();
    ask({ onData: () => connection.pause() });
    await say(host, OK);
    await say(host, "ab");
    ask();
    await say(host, OK);
    await say(host, "cd");
    expect(told).toEqual(["answered 200", "idle", "finished", "answered 200", "cd", "idle", "finished"]);
  });

  it("gets no next request if it was closed while idle, also before its socket has reported that", () => {
    const idle = new IdleConnections(() => undefined);
    const [older, newer] = [open().connection, open().connection];
    for (const connection of [older, newer]) idle.onIdle(connection);
    newer.abort();
    expect(idle.pop()).toBe(older);
    expect(idle.pop()).toBeNull();
  });

  it("leaves a body alone that has gone to another host, when it hears a late answer", async () => {
    const source = { pause: () => undefined, resume: () => undefined, onBodyFull: () => undefined };
    const body = new ReplayBuffer({ source, memoryBytes: 99, memory: new ByteBudget(99), disk: null });
    const { connection, host, listener } = open();
    const framing = { type: "length", bytes: 2 } as const;
    connection.send({ method: "PUT", head: "PUT / HTTP/1.1\r\n\r\n", framing, body }, listener);
    for (const part of ["a", "b"]) body.feed(Buffer.from(part));
    body.finish("");
    expect(connection.passTo(listener)).toBe(true);
    const taken: string[] = [];
    // The next host has room for one part at a time.
    const take = (part: Buffer): boolean => taken.push(String(part)) === 0;
    body.attach({ take, finish: () => void taken.push("end"), breakOff: () => undefined });

    await say(host, `${OK}no`);
    body.more();
    expect(taken).toEqual(["a", "b", "end"]);
  });

  it("reads an answer that comes at once as a whole, wherever it begins", async () => {
    const { host, told, ask } = open();
    ask();
    await say(host, `HTTP/1.1 103 Early Hints\r\n\r\n${OK}ab`);
    ask();
    await say(host, OK.slice(0, 9));
    await say(host, `${OK.slice(9)}cd`);
    expect(told).toEqual(["interim 103", "idle", "whole 200", "ab", "idle", "whole 200", "cd"]);
  });

  it("is not used again when unexpected bytes arrive", async () => {
    const { host, told, ask } = open();
    ask();
    await say(host, `${OK}ab`);
    await say(host, `${OK}xx`);
    expect(told).toEqual(["idle", "whole 200", "ab", "gone"]);
  });

  it("is not used again when more bytes arrive than an answer has", async () => {
    const { host, told, ask } = open();
    ask();
    await say(host, `${OK}abHTTP/1.1 200 OK\r\n`);
    expect(told).toEqual(["idle", "whole 200", "ab", "gone"]);
  });

  it.each([
    ["before an answer", "", ["gone", "failed, sent: true"]],
    ["within a head", "HTTP/1.1 2", ["gone", "failed, sent: true"]],
    ["within a body", `${OK}a`, ["answered 200", "a", "gone", "failed, sent: true"]],
    [
      "within a chunk",
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab",
      ["answered 200", "ab", "gone", "failed, sent: true"],
    ],
    ["after a body without a length", "HTTP/1.1 200 OK\r\n\r\nab", ["answered 200", "ab", "gone", "finished"]],
  ])("reports once that it ends %s", async (_, text, expected) => {
    const { host, told, ask } = open();
    ask();
    if (text !== "") await say(host, text);
    host.end();
    for (let turn = 0; turn < 5; turn++) await setImmediate();
    host.destroy();
    for (let turn = 0; turn < 5; turn++) await setImmediate();
    expect(told).toEqual(expected);
  });

  it.each(["HTTP/1.1 101 Switching Protocols\r\n\r\n", `HTTP/1.1 200 OK\r\nX: ${"x".repeat(70_000)}`, "\r\n\r\n"])(
    "reports the invalid answer once, and is gone: %j",
    async (text) => {
      const { host, told, ask } = open();
      ask();
      await say(host, text);
      expect(told.toSorted()).toEqual(["gone", "invalid"]);
    },
  );
});
