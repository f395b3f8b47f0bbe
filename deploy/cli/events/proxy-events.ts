/** Reads the events of proxies once or continuously. */
import { Type, type Static } from "typebox";
import { Check } from "typebox/schema";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { Config, ProxyConfig } from "../../../shared/config/settings/config.ts";
import { DialingAgent } from "../../../shared/net/dialing-agent.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { askJson } from "../cluster/ask-json.ts";
import { dialledProxies } from "../cluster/dialled-proxies.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { withClient } from "../cluster/with-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { hiddenProxies } from "../cluster/cluster-status.ts";
import { summarizeEvent } from "./log-summary.ts";
import type { ClusterEvent, UnavailableSource } from "./cluster-event.ts";
import { EventStream } from "./event-stream.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { request as httpRequest } from "../../../shared/net/node-http.ts";
import { parseJson } from "../../../shared/versioned-json.ts";

const Note = Type.Object({ atMs: Type.Number(), type: Type.String() });
type Note = Static<typeof Note>;
const Notes = Type.Object({
  cluster: Type.String(),
  self: Type.String(),
  events: Type.Array(Type.Intersect([Note, Type.Object({ number: Type.Number() })])),
});

/** The means to ask the proxies. */
interface Asking {
  readonly admin: Sockets;
  readonly clock: Clock;
}

/** A proxy that answered, and the number of its last event. */
export interface ProxyCursor {
  readonly proxy: ProxyConfig;
  readonly lastNumber: number;
}

export interface ProxyEvents {
  readonly events: readonly ClusterEvent[];
  readonly silent: readonly UnavailableSource[];
  readonly proxies: readonly ProxyCursor[];
}

const PATH = "/api/v1/events";
const TIMEOUT_MS = 2000;
const RETRY_MS = 1000;

/**
 * Returns all events that the proxies still keep. A silent proxy is part of the result. A signed message also reaches those of
 * other machines, and their past. The admin address needs no secret, works with 0.1.0, and can be followed.
 */
export async function readProxyEvents(config: Config, admin: Sockets, context: CommandContext): Promise<ProxyEvents> {
  const [proxies, { cluster }] = [dialledProxies(config), config];
  const none: ReadonlyMap<string, readonly Note[]> = new Map();
  const [answers, kept] = await Promise.all([
    Promise.all(proxies.map((proxy) => askProxy(proxy, cluster, { admin, clock: context.clock }))),
    withClient(config, context, keptEvents).catch(() => none),
  ]);
  const unheard = proxies.filter(({ id }, at) => !kept.has(id) && answers[at]?.silent.length !== 0).map(({ id }) => id);
  const hidden = await hiddenProxies(config, unheard, context);
  const shown = answers.flatMap(({ events }) => events);
  const known = new Set(shown.map(keyOf));
  const others = [...kept].flatMap(([id, notes]) => notes.map((note) => eventOf(id, note)));
  const silent = proxies.flatMap(({ id }, at) =>
    kept.has(id) ? [] : (answers[at]?.silent ?? []).map((one) => ({ ...one, reason: hidden.get(id) ?? one.reason })),
  );
  return {
    events: [...others.filter((event) => !known.has(keyOf(event))), ...shown],
    silent,
    proxies: answers.flatMap((one) => one.proxies),
  };
}

const keyOf = ({ by, atMs, type, text }: ClusterEvent): string => JSON.stringify([by, atMs, type, text]);

/** Leaves out the proxies that do not answer. */
async function keptEvents(client: ClusterClient): Promise<ReadonlyMap<string, readonly Note[]>> {
  const asked = client.config.proxies.map(async ({ id, gossip: address }) => {
    const answer = await client.send("events", { id, address }, {}, TIMEOUT_MS).catch(() => null);
    return answer === null ? [] : [[id, answer.events] as const];
  });
  return new Map((await Promise.all(asked)).flat());
}

async function askProxy(proxy: ProxyConfig, cluster: string, { admin, clock }: Asking): Promise<ProxyEvents> {
  const { id, admin: address } = proxy;
  const silent = (reason: string): ProxyEvents => {
    const what = `${id} at ${formatAddress(address)}`;
    return { events: [], silent: [{ source: "proxies", what, reason }], proxies: [] };
  };
  const answer = await askJson({ address, path: PATH, sockets: admin, clock, timeoutMs: TIMEOUT_MS }, Notes);
  if (answer.body === null) return silent(answer.reason);
  const { self, events, cluster: found } = answer.body;
  // Admin addresses are on loopback: instead of another machine's proxy, one of this machine may answer.
  if (found !== cluster || self !== id) return silent(`it is ${self} of cluster ${found}`);
  const lastNumber = Math.max(0, ...events.map(({ number }) => number));
  return { events: events.map((note) => eventOf(id, note)), silent: [], proxies: [{ proxy, lastNumber }] };
}

/** Passes on each event until the signal is aborted. Reconnects to lost proxies. */
export async function followProxyEvents(
  { proxy, lastNumber }: ProxyCursor,
  { admin, clock, signal }: Asking & { readonly signal: AbortSignal },
  onEvent: (event: ClusterEvent) => void,
): Promise<void> {
  const stream = new EventStream(lastNumber, (text) => {
    // Another process may listen at the loopback address by now.
    const note = parseJson(text);
    if (Check(Note, note)) onEvent(eventOf(proxy.id, note));
  });
  while (!signal.aborted) {
    await readOnce(proxy, { admin, signal }, stream);
    await sleep(clock, RETRY_MS, signal).catch(() => undefined);
  }
}

/** Reads until the connection ends, for any reason. */
function readOnce(
  { admin: { host, port } }: ProxyConfig,
  { admin, signal }: { readonly admin: Sockets; readonly signal: AbortSignal },
  stream: EventStream,
): Promise<void> {
  return new Promise((resolve) => {
    const agent = new DialingAgent(admin, { keepAlive: false });
    const end = (): void => {
      agent.destroy();
      resolve();
    };
    const headers = {
      host: formatAddress({ host, port }),
      accept: "text/event-stream",
      "last-event-id": String(stream.lastNumber),
    };
    const request = httpRequest({ host, port, path: PATH, headers, agent, signal });
    request.on("error", end);
    request.on("response", (response) => {
      stream.begin();
      response.setEncoding("utf8").on("data", (text: string) => stream.add(text));
      response.on("close", end).on("error", end);
    });
    request.end();
  });
}

function eventOf(proxy: string, note: Note): ClusterEvent {
  const { atMs, type, ...details } = note;
  const news = summarizeEvent({ ...details, type });
  return {
    atMs,
    source: "proxies",
    by: proxy,
    type,
    text: news?.text ?? null,
    trouble: news?.kind === "trouble",
    details,
  };
}
