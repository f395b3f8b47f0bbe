/**
 * Forwards upgrades (WebSocket) to a host with http-proxy: each request gets its own connection, which is joined with
 * the client's if the host accepts. The library receives a substitute for the client's request, with only the headers
 * to forward.
 */
import type { ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { ProxyServer } from "http-proxy";
import { DialingAgent } from "../../../shared/net/dialing-agent.ts";
import { onceOpen, type Sockets } from "../../../shared/net/sockets.ts";
import type { Address } from "../../../shared/net/address.ts";

export type UpgradeHeaders = Record<string, string | string[]>;

export interface UpgradeRequest {
  readonly address: Address;
  /** As received, never parsed again. */
  readonly path: string;
  readonly fields: UpgradeHeaders;
  readonly socket: Socket;
  /** Bytes that arrived after the client's head. */
  readonly rest: Buffer;
}

export interface UpgradeListener {
  /** Called before anything is written to the client, with the host's response. Its headers may still be changed. */
  onResponse(answer: IncomingMessage, upstream: Socket | null): void;
  /** Called before the client's socket ends. */
  onFailure(): void;
}

export class UpgradeUpstream {
  /** The library, from the first upgrade on. */
  #proxy: Promise<ProxyServer> | null = null;
  readonly #agent: DialingAgent;
  readonly #sockets: Sockets;

  constructor(sockets: Sockets) {
    this.#sockets = sockets;
    this.#agent = new DialingAgent(sockets, { keepAlive: false });
  }

  send(request: UpgradeRequest, listener: UpgradeListener): void {
    this.#proxy ??= openLibrary();
    void this.#proxy.then((proxy) => {
      if (request.socket.destroyed) listener.onFailure();
      else this.#send(proxy, request, listener);
    });
  }

  /** Connects, and stays connected until the returned function is called. Tells when a process listens there, and when none does. */
  ask(address: Address, answer: (listens: boolean) => void): () => void {
    const socket = this.#sockets.dial(address);
    onceOpen(socket, () => answer(true));
    socket.once("error", () => answer(false));
    return () => void socket.destroy();
  }

  #send(proxy: ProxyServer, { address, path, fields, socket, rest }: UpgradeRequest, listener: UpgradeListener): void {
    const { host, port } = address;
    // The library writes the head of the response as text, in which one character is one byte.
    socket.setDefaultEncoding("latin1");
    const stand: UpgradeStand = {
      method: "GET",
      headers: fields,
      url: path,
      httpVersion: "1.1",
      httpVersionMajor: 1,
      socket,
      asked: (sent) => {
        // The library would change some paths (`*`, an empty query).
        sent.path = path;
        sent.prependListener("response", (answer) => listener.onResponse(answer, null));
        sent.prependListener("upgrade", (answer, upstream: Socket) => listener.onResponse(answer, upstream));
        socket.once("close", () => sent.destroy());
      },
    };
    const options = {
      target: { host, port, protocol: "http:" },
      agent: this.#agent,
      toProxy: true,
      prependPath: false,
    };
    proxy.ws(stand as unknown as IncomingMessage, socket, rest, options, () => listener.onFailure());
  }
}

async function openLibrary(): Promise<ProxyServer> {
  const { createProxyServer } = await import("http-proxy");
  const proxy = createProxyServer();
  proxy.on("proxyReqWs", (request, stand) => (stand as unknown as UpgradeStand).asked(request));
  // Each call has its own callback. This one catches later errors of sockets that are already being closed.
  proxy.on("error", () => undefined);
  return proxy;
}

interface UpgradeStand {
  readonly method: "GET";
  readonly headers: UpgradeHeaders;
  readonly url: string;
  readonly httpVersion: "1.1";
  readonly httpVersionMajor: 1;
  readonly socket: Socket;
  readonly asked: (request: ClientRequest) => void;
}
