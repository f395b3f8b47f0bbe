/**
 * The admin listener: the page, status as JSON, changes as server-sent events, metrics, and the probes. Everybody on
 * this machine may look. A foreign web page could point its own name to loopback and read it, so only the listener's own
 * names are accepted in `Host`. Other machines need TLS and a token.
 */
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { isLoopback, type Address } from "../../shared/net/address.ts";
import type { Sockets } from "../../shared/net/sockets.ts";
import {
  closeNodeServer,
  json,
  nodeServer,
  type MessageReceiver,
  type NodeRequest,
  type NodeServerOptions,
  type Reply,
} from "../../shared/wire/transport/node-server.ts";
import type { Clock } from "../../shared/clock.ts";
import type { DayHistory } from "../status/day-history.ts";
import type { EventLog } from "../status/event-log.ts";
import { UNDER_SYSTEMD } from "../status/findings/judged-view.ts";
// Not on demand: an upgrade may have replaced its file by then.
import { answerPage } from "./page/answer-page.ts";
import type { PageParts } from "./page/overview-page.ts";
import { withRelativeLinks } from "./relative-links.ts";
import { answerProbe, type ProbeOptions } from "./health-endpoints.ts";
import type { ProxyStatus } from "../status/proxy-status.ts";

export interface AdminActions {
  /** Answers requests of people who operate the cluster, also a `POST`; `null`: there is nothing at this path. */
  readonly answer: (request: NodeRequest) => Promise<Reply | null>;
  /** Asks a sender on another machine to sign in; `null`: that one may look. */
  readonly refuse: (request: NodeRequest) => Promise<Reply | null>;
  /** What they have done here, oldest first. */
  readonly past: () => PageParts["operations"];
  /** The command that starts a node again where it runs like this proxy. */
  readonly startCommand: PageParts["startCommand"];
}

export interface AdminOptions extends ProbeOptions {
  readonly actions: AdminActions | null;
  readonly self: string;
  readonly status: () => ProxyStatus;
  readonly eventLog: EventLog;
  readonly day: DayHistory;
  readonly pages: () => PageParts["pages"];
  readonly clock: Clock;
  readonly sockets: Sockets;
}

/** The paths of operations, of people and of programs. */
const PAGE = "/hotspare/";
const ACTIONS = `${PAGE}operate/`;
const API = "/api/v1/";
const OVERVIEW_MS = 1000;
const MAX_STREAMS = 100;
const MAX_UNREAD_BYTES = 1024 * 1024;

export class Admin {
  readonly #options: AdminOptions;
  readonly #streams = new Set<ServerResponse>();
  #server: Server | null = null;
  #overview: { readonly reply: Promise<Reply | null>; readonly untilMs: number } | null = null;

  constructor(options: AdminOptions) {
    this.#options = options;
  }

  /**
   * @param messages Receives the messages of other proxies; `null`: they have an address of their own.
   * @throws {HotspareError} HS_PORT_TAKEN if it cannot listen there.
   */
  async listen(address: Address, messages: MessageReceiver | null): Promise<Address> {
    const post = async (request: NodeRequest): Promise<Reply | null> => {
      const reply = await this.#act(request);
      return reply === null ? null : withRelativeLinks(request.path, reply);
    };
    this.#server = nodeServer({ messages, get: (request) => this.#get(request), post });
    return this.#options.sockets.listen(this.#server, address, "admin");
  }

  async stop(): Promise<void> {
    for (const response of this.#streams) response.end();
    if (this.#server !== null) await closeNodeServer(this.#server);
  }

  async #get(asked: NodeRequest): Promise<Reply | null | "taken"> {
    const reply = await this.#found(asked);
    return reply === null || reply === "taken" ? reply : withRelativeLinks(asked.path, reply);
  }

  #found(asked: NodeRequest): ReturnType<NodeServerOptions["get"]> {
    const { path, request } = asked;
    if (!isNear(request)) return this.#getFromElsewhere(asked);
    if (!isOwnName(request)) return json(421, { error: "a name that this listener does not accept" });
    return this.#look(path === PAGE ? { ...asked, path: "/" } : asked);
  }

  /** A person on another machine signs in first, and a program sends a token. Only probes need neither. */
  async #getFromElsewhere(asked: NodeRequest): Promise<Reply | null | "taken"> {
    const { path } = asked;
    const { actions } = this.#options;
    if (PROBES.has(path)) return await answerProbe(path, this.#options);
    if (path === "/") return { status: 303, type: "text/plain", text: "", headers: { location: PAGE } };
    const isPublic = PAGE_FILES.has(path) || isAction(path);
    const refusal = isPublic ? null : ((await actions?.refuse(asked)) ?? null);
    if (refusal !== null) return refusal;
    return await this.#look(path === PAGE ? { ...asked, path: "/" } : asked);
  }

  #look({ path, query, request, response }: NodeRequest): ReturnType<NodeServerOptions["get"]> {
    const { status } = this.#options;
    if (isPage(path)) return this.#page(path);
    if (isAction(path)) return this.#act({ path, query, request, response });
    if (path === "/api/v1/status") return json(200, status());
    if (path !== "/api/v1/events")
      return path.startsWith(API) ? this.#act({ path, query, request, response }) : answerProbe(path, this.#options);
    const lastEventId = Number(request.headers["last-event-id"] ?? 0);
    const since = Number.isFinite(lastEventId) ? lastEventId : 0;
    if (request.headers.accept === "application/json") return json(200, this.#events(since));
    if (this.#streams.size >= MAX_STREAMS) return json(503, { error: "too many listeners" });
    this.#stream(response, since);
    return "taken";
  }

  /** Makes the overview at most once a second, however many people look at it. */
  #page(path: string): Promise<Reply | null> {
    const { status, eventLog, day, pages, actions, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (path === "/" && this.#overview !== null && nowMs < this.#overview.untilMs) return this.#overview.reply;
    const reply = answerPage(path, {
      status: status(),
      events: eventLog.since(0),
      operations: actions?.past() ?? [],
      day: day.samples,
      nowMs: clock.wallMs(),
      pages: pages(),
      startCommand: actions?.startCommand ?? UNDER_SYSTEMD.startCommand,
      actions: actions === null ? null : ACTIONS,
    });
    if (path === "/") this.#overview = { reply, untilMs: nowMs + OVERVIEW_MS };
    return reply;
  }

  async #act(request: NodeRequest): Promise<Reply | null> {
    const { actions } = this.#options;
    const { path, request: message } = request;
    const isOperation = isAction(path) || path.startsWith(API);
    const isAllowed = isOperation && (!isNear(message) || isOwnName(message));
    return isAllowed && actions !== null ? await actions.answer(request) : null;
  }

  /** Returns the events that are still kept, without waiting for new ones. */
  #events(since: number) {
    const { self, status, eventLog } = this.#options;
    const events = eventLog.since(since).map(({ number, atMs, event }) => ({ number, atMs, ...event }));
    return { cluster: status().cluster, self, events };
  }

  #stream(response: ServerResponse, since: number): void {
    const { eventLog } = this.#options;
    response.writeHead(200, { "content-type": "text/event-stream", "cache-control": "no-store" });
    response.write("retry: 1000\n\n");
    const write = ({ number, atMs, event }: ReturnType<EventLog["since"]>[number]): void => {
      // Disconnects a slow reader. It can reconnect and continue from its last event.
      if (response.writableLength > MAX_UNREAD_BYTES) return void response.destroy();
      response.write(`id: ${number}\nevent: ${event.type}\ndata: ${JSON.stringify({ atMs, ...event })}\n\n`);
    };
    for (const entry of eventLog.since(since)) write(entry);
    const end = eventLog.listen(write);
    this.#streams.add(response);
    response.once("close", () => {
      end();
      this.#streams.delete(response);
    });
  }
}

const PAGE_FILES: ReadonlySet<string> = new Set(["/style.css", "/page.js", "/tick.js"]);
const SIGNING: ReadonlySet<string> = new Set([`${PAGE}sign-in`, `${PAGE}sign-out`]);
const PROBES: ReadonlySet<string> = new Set(["/live", "/ready"]);

const isAction = (path: string): boolean => path.startsWith(ACTIONS) || SIGNING.has(path);
const isPage = (path: string): boolean => path === "/" || PAGE_FILES.has(path) || path.startsWith(`${PAGE}takeover/`);

/** Returns whether the sender is on this machine. */
function isNear({ socket: { remoteAddress = "", localAddress = "" } }: IncomingMessage): boolean {
  const plain = (address: string): string => address.replace(/^::ffff:/, "");
  return plain(remoteAddress) === plain(localAddress) || isLoopback(plain(remoteAddress));
}

/** A foreign web page can point its own name to this listener, but not a number. */
function isOwnName({ headers: { host = "" }, socket }: IncomingMessage): boolean {
  const name = host.replace(/:\d*$/, "").replace(/^\[|\]$/g, "");
  return isLoopback(name) || name === (socket.localAddress ?? "").replace(/^::ffff:/, "");
}
