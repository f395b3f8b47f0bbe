import { once } from "node:events";
import { createServer, request as httpRequest, type Server } from "node:http";
import { connect as connectPlain, type Socket } from "node:net";
import {
  connect as connectTls,
  createServer as createTlsServer,
  type ConnectionOptions,
  type TLSSocket,
} from "node:tls";
import { readFileSync } from "node:fs";
import { afterAll, afterEach, describe, expect, test } from "vitest";
import type { TlsFiles } from "../../../shared/config/settings/config.ts";
import { DialingAgent } from "../../../shared/net/dialing-agent.ts";
import { onceOpen, systemSockets, type Sockets } from "../../../shared/net/sockets.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { TlsIdentity } from "../../../shared/tls/tls-identity.ts";
import { readTlsMaterial } from "../../../shared/tls/tls-material.ts";
import { TlsSockets } from "../../../shared/tls/tls-sockets.ts";
import type { MessageRefused } from "../../../shared/wire/transport/message-server.ts";
import { Authority } from "../../certificates.ts";
import { until } from "../../until.ts";
import type { Address } from "../../../shared/net/address.ts";

const ours = new Authority("ours");
const theirs = new Authority("theirs");
const node = ours.issue("node");
const stranger = theirs.issue("stranger");
const ANY: Address = { host: "127.0.0.1", port: 0 };

const stops: (() => unknown)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0).toReversed()) await stop();
});
afterAll(() => [ours, theirs].forEach((authority) => authority.remove()));

interface Side extends Sockets {
  readonly identity: TlsIdentity;
  readonly refused: MessageRefused[];
}

async function sideOf(files: TlsFiles): Promise<Side> {
  const identity = new TlsIdentity(await readTlsMaterial("control", files));
  const refused: MessageRefused[] = [];
  const onRefused = (refusal: MessageRefused): void => void refused.push(refusal);
  const sockets = new TlsSockets({ identity, under: systemSockets, clock: systemClock, names: "checked", onRefused });
  return {
    identity,
    refused,
    listen: (server, address, what) => sockets.listen(server, address, what),
    dial: (address) => sockets.dial(address),
  };
}

/** Starts a listener that answers each request with its path; `asked` contains the paths. */
async function listener(sockets: Sockets): Promise<{ server: Server; address: Address; asked: string[] }> {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(request.url ?? "");
    response.end(`${request.url} ${(request.socket as TLSSocket).encrypted ? "encrypted" : "plain"}`);
  });
  const address = await sockets.listen(server, ANY, "test");
  stops.push(() => {
    if (!server.listening) return;
    const closed = once(server, "close");
    server.close();
    server.closeAllConnections();
    return closed;
  });
  return { server, address, asked };
}

function ask(sockets: Pick<Sockets, "dial">, { host, port }: Address, path = "/"): Promise<string> {
  const agent = new DialingAgent({ ...systemSockets, dial: (address) => sockets.dial(address) }, {});
  return new Promise((resolve) => {
    const sent = httpRequest({ host, port, path, agent }, (answer) => {
      let text = "";
      answer.on("data", (chunk) => (text += String(chunk)));
      answer.on("end", () => resolve(`${answer.statusCode} ${text}`));
    });
    sent.on("error", (error: NodeJS.ErrnoException) => resolve(`failed ${error.code}`));
    sent.end();
  });
}

const by = (options: ConnectionOptions): Pick<Sockets, "dial"> => ({
  dial: ({ host, port }) => connectTls({ host, port, servername: "localhost", ca: readFileSync(ours.ca), ...options }),
});

const connectionsOf = (server: Server): Promise<number> =>
  new Promise((resolve) => server.getConnections((_, count) => resolve(count)));

const pem = ({ cert, key }: TlsFiles): { readonly cert: Buffer; readonly key: Buffer } => ({
  cert: readFileSync(cert),
  key: readFileSync(key),
});

describe("a listener with TLS", () => {
  test("accepts requests of clients that it trusts", async () => {
    const side = await sideOf(node);
    const { address } = await listener(side);
    expect(await ask(side, address, "/a")).toBe("200 /a encrypted");
    expect(side.refused).toEqual([]);
  });

  test("asks clients for no certificate when it has no CA", async () => {
    const { address } = await listener(await sideOf({ ...node, ca: null }));
    expect(await ask(by({}), address)).toBe("200 / encrypted");
  });

  test.each([
    ["no certificate", {}, "the client showed no certificate"],
    ["the certificate of another CA", pem(stranger), "the client's certificate is not trusted"],
  ])("tells a client with %s that it is refused, and passes nothing on", async (_, shown, why) => {
    const side = await sideOf(node);
    const { address, asked } = await listener(side);
    const answer = await ask(by(shown), address);
    expect(answer).toMatch(/^403 .*HS_TLS_REFUSED/);
    expect(answer).toContain(why);
    expect(asked).toEqual([]);
    expect(side.refused).toMatchObject([{ code: "HS_TLS_REFUSED", from: "127.0.0.1" }]);
  });

  test.each(["TLSv1.2", "TLSv1.3"] as const)(
    "checks the certificate of each connection when it has a CA, and resumes no session by %s",
    async (maxVersion) => {
      const { address } = await listener(await sideOf(node));
      const visit = async (session: Buffer | null): Promise<{ reused: boolean; session: Buffer | null }> => {
        const shown = { ...pem(node), maxVersion, ...(session ? { session } : {}) };
        const socket = by(shown).dial(address) as TLSSocket;
        let [given, reused]: [Buffer | null, boolean] = [null, false];
        socket.once("secureConnect", () => {
          reused = socket.isSessionReused();
          given = socket.getSession() ?? null;
        });
        socket.on("session", (fresh: Buffer) => (given = fresh));
        socket.write("GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
        socket.resume();
        await once(socket, "close");
        return { reused, session: given };
      };
      const { session } = await visit(null);
      expect((await visit(session)).reused).toBe(false);
    },
  );

  test("accepts no protocol older than TLS 1.2", async () => {
    const side = await sideOf(node);
    const { address } = await listener(side);
    const old = by({ ...pem(node), minVersion: "TLSv1.1", maxVersion: "TLSv1.1", ciphers: "DEFAULT:@SECLEVEL=0" });
    expect(await ask(old, address)).toMatch(/^failed /);
  });

  test("answers plain HTTP with the reason, and goes on", async () => {
    const side = await sideOf(node);
    const { address, asked } = await listener(side);
    expect(await ask(systemSockets, address)).toMatch(/^403 .*this address requires TLS/);
    const noise = connectPlain(address.port, address.host);
    noise.on("error", () => undefined);
    noise.end("\u0000nonsense\r\n\r\n");
    noise.resume();
    await once(noise, "close");
    expect(await ask(side, address, "/after")).toBe("200 /after encrypted");
    expect(asked).toEqual(["/after"]);
  });

  // Earlier than the time limit of the handshake.
  test("closes at once, even during a handshake", async () => {
    const { server, address } = await listener(await sideOf(node));
    const silent = connectPlain(address.port, address.host);
    silent.on("error", () => undefined);
    await once(server, "connection");
    const closed = once(server, "close");
    const ended = once(silent, "close");
    server.close();
    await Promise.all([closed, ended]);
  });

  test("keeps and reports no connection of a client that gives up, at whatever moment", async () => {
    const side = await sideOf(node);
    const { server, address } = await listener(side);
    const accepted = once(server, "connection");
    const probe = connectPlain(address.port, address.host, () => probe.destroy());
    const hasty = Array.from({ length: 20 }, () => side.dial(address).on("error", () => undefined));
    for (const [at, socket] of hasty.entries()) {
      const giveUp = (): void => void socket.destroy();
      socket.once("connect", () => (at % 2 === 0 ? setImmediate(giveUp) : socket.once("keylog", giveUp)));
    }
    await accepted;
    expect(await ask(side, address, "/after")).toBe("200 /after encrypted");
    await until(async () => (await connectionsOf(server)) === 0);
    expect(side.refused).toEqual([]);
  });

  test("serves the first client in a crowd of silent ones", async () => {
    const side = await sideOf(node);
    const { address } = await listener(side);
    const first = connectPlain(address.port, address.host);
    await once(first, "connect");
    const silent = Array.from({ length: 600 }, () => connectPlain(address.port, address.host));
    stops.push(() => silent.forEach((socket) => socket.destroy()));
    await Promise.all(silent.map((socket) => once(socket, "connect")));
    expect(await ask(by({ ...pem(node), socket: first }), address)).toBe("200 / encrypted");
  });

  test("answers a client that closes its side after the request", async () => {
    const side = await sideOf(node);
    const { address } = await listener(side);
    const socket = connectTls({
      ...address,
      ...pem(node),
      ca: readFileSync(ours.ca),
      allowHalfOpen: true,
    } as ConnectionOptions);
    socket.end("GET /last HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n");
    const [answer] = (await once(socket, "data")) as [Buffer];
    expect(String(answer)).toContain("/last encrypted");
    socket.destroy();
  });

  test("closes all its connections, even those that hang or are kept", async () => {
    const side = await sideOf(node);
    const { server, address } = await listener(side);
    const kept = side.dial(address);
    await once(kept, "secureConnect");
    const closed = once(server, "close");
    server.close();
    server.closeAllConnections();
    await Promise.all([closed, once(kept, "close")]);
  });
});

describe("a connection with TLS", () => {
  test.each([
    ["another CA", stranger],
    ["another address", ours.issue("elsewhere", { names: "IP:10.0.0.1,DNS:elsewhere.test" })],
  ])("rejects a server of %s, and sends it nothing of the request", async (_, files) => {
    const received: Buffer[] = [];
    const server = createTlsServer(pem(files), (socket) => {
      socket.on("data", (bytes: Buffer) => received.push(bytes));
      socket.on("error", () => undefined);
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    stops.push(() => server.close());
    const side = await sideOf(node);
    const { port } = server.address() as { port: number };
    expect(await ask(side, { ...ANY, port }, "/secret")).toMatch(
      /^failed (?:SELF_SIGNED|UNABLE_TO|ERR_TLS_CERT_ALTNAME)/,
    );
    expect(side.refused).toMatchObject([{ code: "HS_TLS_REFUSED", from: `127.0.0.1:${port}` }]);
    expect(Buffer.concat(received).toString()).toBe("");
  });

  test("does not fall back to plain HTTP", async () => {
    const { address, asked } = await listener(systemSockets);
    expect(await ask(await sideOf(node), address)).toMatch(/^failed (?:EPROTO|ERR_SSL)/);
    expect(asked).toEqual([]);
  });

  test("is open after its handshake, and a plain one after it is connected", async () => {
    const side = await sideOf(node);
    for (const [sockets, event] of [
      [side, "secureConnect"],
      [systemSockets, "connect"],
    ] as const) {
      const { address } = await listener(sockets);
      const socket = sockets.dial(address);
      const order: string[] = [];
      onceOpen(socket, () => order.push("open"));
      socket.once("connect", () => order.push("connect"));
      await once(socket, event);
      expect(order).toEqual(event === "connect" ? ["open", "connect"] : ["connect", "open"]);
      onceOpen(socket, () => order.push("again"));
      expect(order.at(-1)).toBe("again");
      socket.destroy();
    }
  });
});

test("a listener shows new certificates to new connections, and the old connections go on", async () => {
  const side = await sideOf(node);
  const { server, address } = await listener(side);
  const kept = side.dial(address) as TLSSocket;
  const asks = async (socket: Socket): Promise<string> => {
    const heard = once(socket, "data");
    socket.write("GET /kept HTTP/1.1\r\nhost: x\r\n\r\n");
    return String((await heard)[0]);
  };
  expect(await asks(kept)).toContain("/kept encrypted");
  const before = kept.getPeerX509Certificate()?.subject;
  side.identity.replace(await readTlsMaterial("control", ours.issue("renewed")));
  const fresh = side.dial(address) as TLSSocket;
  expect(await asks(fresh)).toContain("/kept encrypted");
  expect([before, fresh.getPeerX509Certificate()?.subject]).toEqual(["CN=node", "CN=renewed"]);
  expect(await asks(kept)).toContain("/kept encrypted");
  kept.destroy();
  fresh.destroy();
  expect(server.listening).toBe(true);
});
