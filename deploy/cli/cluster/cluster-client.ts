/**
 * The connection of a command to the nodes. It signs messages with the cluster's secret like another node, so it works
 * from every machine that reaches the hosts, with or without proxies.
 */
import type { Clock } from "../../../shared/clock.ts";
import type { Config, HostConfig, ProxyConfig } from "../../../shared/config/settings/config.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { FIRST_FORMATS } from "../../../shared/formats/journal/record-versions.ts";
import type { Revision } from "../../../shared/formats/revisions/revision.ts";
import {
  exclusionReason,
  newerDecisions,
  NO_DECISIONS,
  type DecisionChange,
  type Decisions,
} from "../../../shared/formats/revisions/decisions.ts";
import { tlsConcerns } from "../../../shared/tls/tls-concerns.ts";
import type { SecretBytes } from "../../../shared/signature/message-key.ts";
import type { MessageClient, SendFailure, SendResult } from "../../../shared/wire/transport/message-client.ts";
import type { Answer, ClockOffset, MessageName, Request } from "../../../shared/wire/messages.ts";
import { absenceOf } from "../../../shared/wire/eligibility.ts";
import type { FenceMessage, HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { enteringText, workText } from "../../../shared/wire/work.ts";
import type { CommandContext } from "../terminal/command.ts";
import { clockReason, openCommandClient, sendError, unfinishedError } from "./command-client.ts";
import { openCommandNetworks } from "./command-networks.ts";
import { currentOperator } from "./current-operator.ts";
import { formatAddress, type Address } from "../../../shared/net/address.ts";

/** The report of one host, or why there is none. */
export type HostReply =
  | { readonly host: HostConfig; readonly report: HostReport; readonly clock: ClockOffset; readonly reason: null }
  | {
      readonly host: HostConfig;
      readonly report: null;
      readonly reason: string;
      /** Whether it answers, and takes no message from here: then nobody knows whether it serves. */
      readonly refuses?: boolean;
    };

export interface ClusterSnapshot {
  readonly hosts: readonly HostReply[];
  /** The newest decisions that any of the hosts has read. */
  readonly decisions: Decisions;
}

interface ProxyKnowledge {
  readonly revision: number | null;
  /** The newest revision version that it can read; `null`: no response. */
  readonly format: number | null;
  readonly reason: string | null;
}

type ProxyReply = SendResult<"look"> | { readonly type: "nobody"; readonly reason: string };

const STATUS_TIMEOUT_MS = 2000;
const DECIDE_MS = 15_000;

export class ClusterClient {
  readonly #file: Config;
  /** The newest decisions in any response. */
  #decisions = NO_DECISIONS;
  /** The operator's name for the audit. */
  readonly by: string;
  readonly #client: MessageClient;
  readonly clock: Clock;
  readonly #broken: string | null;

  /** `keys`: for when the secret is not in its file yet. @throws {HotspareError} HS_SECRET_UNREADABLE, HS_TLS_UNUSABLE. */
  static async open(config: Config, context: CommandContext, keys?: readonly SecretBytes[]): Promise<ClusterClient> {
    const { sockets, identities } = await openCommandNetworks(config, ["control"], context);
    const client = openCommandClient(config, sockets.control, context, keys);
    const material = identities.get("control")?.material;
    const concerns = material === undefined ? [] : tlsConcerns(material, context.clock.wallMs());
    const broken = concerns.find(({ isRejected }) => isRejected)?.reason ?? null;
    return new ClusterClient(config, client, { clock: context.clock, by: currentOperator(context.env), broken });
  }

  private constructor(config: Config, client: MessageClient, own: Own) {
    this.#file = config;
    this.by = own.by;
    this.clock = own.clock;
    this.#broken = own.broken;
    this.#client = client;
  }

  /** The configuration with all nodes that hosts have reported. This copy of the file may lack some, or still contain removed ones. */
  get config(): Config {
    return effectiveConfig(this.#file, this.#decisions);
  }

  /** The pools of this copy of the file, also those that were forgotten. */
  get writtenPools(): Config["pools"] {
    return this.#file.pools;
  }

  close(): void {
    this.#client.close();
  }

  /**
   * Asks all hosts for their state: first those in the file, then any others that they report. Never throws.
   * @param asks selects hosts. A machine that is off delays the result by seconds, which spoils the measurement of a pause.
   */
  async snapshot(asks: (host: NodeId) => boolean = () => true): Promise<ClusterSnapshot> {
    const known = await this.#askHosts(this.#file.hosts.filter(({ id }) => asks(id)));
    const others = this.config.hosts.filter(({ id }) => asks(id) && !known.some(({ host }) => host.id === id));
    return { hosts: [...known, ...(await this.#askHosts(others))], decisions: this.#decisions };
  }

  /** Returns the state of a cluster with at least one reachable host. @throws {HotspareError} HS_UNREACHABLE if no host answers. */
  async requireSnapshot(): Promise<ClusterSnapshot> {
    const snapshot = await this.snapshot();
    requireAnswer(snapshot);
    return snapshot;
  }

  /** @throws {HotspareError} the node's own error, HS_UNREACHABLE. */
  async send<Name extends MessageName>(
    name: Name,
    node: { readonly id: NodeId; readonly address: Address },
    body: Request<Name>,
    timeoutMs: number,
  ): Promise<Answer<Name>> {
    const result = await this.#client.send(name, { to: node.id, address: node.address, body, timeoutMs });
    if (result.type === "answer") return result.answer;
    if (this.#isOurFault(result)) throw new HotspareError("HS_TLS_REFUSED", { reason: this.#why(node.id, result) });
    throw sendError({ id: node.id, control: node.address }, result);
  }

  /**
   * Writes the next revision through any reachable host; `base` is the revision on which the decision was based.
   * @throws {HotspareError} HS_DECISION_REFUSED, HS_DECISION_CONFLICT, HS_UNREACHABLE if no host can write it.
   */
  async decide(change: DecisionChange, reason: string, snapshot: ClusterSnapshot): Promise<Answer<"decide">> {
    return await this.sendToAny("decide", { base: snapshot.decisions.revision, change, by: this.by, reason }, snapshot);
  }

  /** Sends a message about the vault to the first host that reaches it. @throws {HotspareError} as `send` */
  async sendToAny<Name extends "decide" | "drills">(
    name: Name,
    body: Request<Name>,
    { hosts }: ClusterSnapshot,
  ): Promise<Answer<Name>> {
    const living = hosts.filter(({ report }) => report !== null);
    const ordered = living.toSorted((a, b) => Number(b.report?.probe.ok) - Number(a.report?.probe.ok));
    let last: unknown = unreachableError(hosts);
    let unfinished: HotspareError | null = null;
    for (const { host, report } of ordered) {
      try {
        return await this.send(name, { id: host.id, address: host.control }, body, DECIDE_MS);
      } catch (error) {
        // Tries another host only if this one cannot reach the vault or has just stopped. All hosts would refuse the
        // same decision.
        if (!isTransient(error)) throw error;
        last = error;
        const ofVault = report?.probe.ok === false ? (report.probe.reason ?? null) : null;
        unfinished = unfinishedError(error, ofVault, name === "decide") ?? unfinished;
      }
    }
    throw unfinished ?? last;
  }

  /** Asks all proxies to probe that host now. A hint: a proxy that misses it detects the change by itself. */
  async requestProbes(host: NodeId): Promise<void> {
    const { proxies } = this.config;
    const looks = proxies.map(({ id: to, gossip: address }) =>
      this.#client.send("look", { to, address, body: { host }, timeoutMs: STATUS_TIMEOUT_MS }),
    );
    await Promise.all(looks);
  }

  /** Checks with a harmless message whether the proxy accepts messages. Returns `null` if it does, otherwise the reason. Never throws. */
  async whyUnreachable(proxy: Pick<ProxyConfig, "id" | "gossip">): Promise<string | null> {
    const result = await this.#askProxy(proxy);
    if (result.type === "nobody") return result.reason;
    return result.type === "answer" ? null : this.#why(proxy.id, result);
  }

  /**
   * Returns the newest revision that a proxy knows and the revision versions that it reads; or why it does not say,
   * `null` if its program is too old. Uses the same hint. Never throws.
   */
  async knowledgeOf(proxy: Pick<ProxyConfig, "id" | "gossip">): Promise<ProxyKnowledge> {
    const result = await this.#askProxy(proxy);
    if (result.type !== "answer") return { revision: null, format: null, reason: result.reason };
    const { revision = null, formats } = result.answer;
    return { revision, format: (formats?.revisions ?? FIRST_FORMATS).max, reason: null };
  }

  /** Checks all proxies with the same hint. The value is `null` for a reachable proxy, otherwise the reason. Never throws. */
  async reachableProxies(): Promise<ReadonlyMap<NodeId, string | null>> {
    const asked = this.config.proxies.map(async (proxy) => [proxy.id, await this.whyUnreachable(proxy)] as const);
    return new Map(await Promise.all(asked));
  }

  /** Returns what each proxy that takes part has counted since its start; `null`: it does not say. Never throws. */
  async requestCounts(): Promise<ReadonlyMap<NodeId, NonNullable<Answer<"look">["requests"]> | null>> {
    const proxies = this.config.proxies.filter(({ id }) => exclusionReason(this.#decisions, id) === null);
    const asked = proxies.map(async (proxy) => {
      const result = await this.#askProxy(proxy, { asksRequests: true });
      return [proxy.id, (result.type === "answer" && result.answer.requests) || null] as const;
    });
    return new Map(await Promise.all(asked));
  }

  /** Returns the last revisions, oldest first, from any host; empty if no host answers. */
  async revisions({ hosts }: ClusterSnapshot): Promise<readonly Revision[]> {
    for (const { host, report } of hosts) {
      if (report === null) continue;
      const sending = { to: host.id, address: host.control, body: { from: null, limit: 64 }, timeoutMs: DECIDE_MS };
      const result = await this.#client.send("revisions", sending);
      if (result.type === "answer") return result.answer.revisions;
    }
    return [];
  }

  #isOurFault(result: SendFailure): boolean {
    return this.#broken !== null && result.kind === "rejected" && result.code === "HS_TLS_REFUSED";
  }

  #why(node: NodeId, result: SendFailure): string {
    if (this.#isOurFault(result)) return `nodes reject the certificate of this machine: ${this.#broken}`;
    return clockReason(node, result.reason) ?? result.reason;
  }

  async #askProxy(
    { id: to, gossip: address }: Pick<ProxyConfig, "id" | "gossip">,
    more: Omit<Request<"look">, "host"> = {},
  ): Promise<ProxyReply> {
    const [host] = this.config.hosts;
    if (host === undefined) return { type: "nobody", reason: "there is no host to name" };
    return await this.#client.send("look", {
      to,
      address,
      body: { host: host.id, ...more },
      timeoutMs: STATUS_TIMEOUT_MS,
    });
  }

  #askHosts(hosts: readonly HostConfig[]): Promise<readonly HostReply[]> {
    return Promise.all(hosts.map((host) => this.#askHost(host)));
  }

  async #askHost(host: HostConfig): Promise<HostReply> {
    // Omits name and boot id, so that the message does not affect the host's clock estimates.
    const body = { bootId: null, originMs: 0, revision: 0 };
    const sending = { to: host.id, address: host.control, body, timeoutMs: STATUS_TIMEOUT_MS };
    const result = await this.#client.send("heartbeat", sending);
    if (result.type !== "answer")
      return { host, report: null, reason: this.#why(host.id, result), refuses: result.kind === "rejected" };
    const { report, decisions } = result.answer;
    this.#decisions = newerDecisions(this.#decisions, decisions ?? NO_DECISIONS);
    const clock = clockOf(result.answer, result.roundTripMs, this.clock.wallMs());
    return { host, report, clock, reason: null };
  }
}

/** What a command knows of this machine. */
interface Own {
  readonly clock: Clock;
  readonly by: string;
  /** Why no node accepts the certificate of this machine; `null`: nothing is wrong with it. */
  readonly broken: string | null;
}

/** Returns how far the host's clock is ahead of this machine's. The host read it between the request and the response. */
function clockOf({ receivedMs, sentMs }: Answer<"heartbeat">, roundTripMs: number, answeredMs: number): ClockOffset {
  return {
    offsetMs: (receivedMs + sentMs) / 2 - (answeredMs - roundTripMs / 2),
    errorMs: roundTripMs / 2 + READING_MS,
  };
}

/** Wall clocks have whole milliseconds. */
const READING_MS = 2;

export const poolEntryIn = (report: HostReport, pool: PoolId): PoolReport | null =>
  report.pools.find((entry) => entry.pool === pool) ?? null;

/** Returns what that host reports of the pool; `null`: it does not answer, or lacks the pool. */
export function poolEntryAt(
  { hosts }: Pick<ClusterSnapshot, "hosts">,
  id: string | null,
  pool: PoolId,
): PoolReport | null {
  const report = hosts.find(({ host }) => host.id === id)?.report ?? null;
  return report && poolEntryIn(report, pool);
}

export type ServingHost = Extract<HostReply, { reason: null }>;

/** Returns the host that serves the pool; if several report that, the one with the newest fence. `null`: none. */
export function findServing({ hosts }: ClusterSnapshot, pool: PoolId): ServingHost | null {
  const claims = hosts.flatMap((reply) => {
    const entry = reply.report && poolEntryIn(reply.report, pool);
    return reply.report !== null && entry?.serving ? [{ word: reply, epoch: entry.fence?.epoch ?? 0 }] : [];
  });
  return claims.toSorted((a, b) => b.epoch - a.epoch)[0]?.word ?? null;
}

/**
 * Like `findServing`. @throws {HotspareError} HS_POOL_UNSERVED, with each host's role; HS_UNREACHABLE if a host that may
 * serve it takes no messages from here.
 */
export function servingHost(snapshot: ClusterSnapshot, pool: PoolId): ServingHost {
  const serving = findServing(snapshot, pool);
  if (serving !== null) return serving;
  const refusing = snapshot.hosts.filter((reply) => reply.report === null && reply.refuses === true);
  const owner = newestFence(snapshot, pool)?.owner ?? null;
  if (refusing.some(({ host }) => owner === null || host.id === owner)) throw unreachableError(refusing);
  throw new HotspareError("HS_POOL_UNSERVED", {
    pool,
    reason: `${rolesText(snapshot, pool)}${wayOut(snapshot, pool)}`,
  });
}

/** Returns what a host does that takes long before it serves, such as a schema entry; `null`: none does. */
export const enteringIn = ({ hosts }: ClusterSnapshot, pool: PoolId): string | null =>
  enteringText(
    hosts.flatMap(({ host, report }) => {
      const entry = report && poolEntryIn(report, pool);
      return entry ? [{ ...entry, host: host.id }] : [];
    }),
  );

/** Without a primary nobody can hand the pool over, and during a maintenance no standby takes it over by itself. */
function wayOut(snapshot: ClusterSnapshot, pool: PoolId): string {
  const entering = enteringIn(snapshot, pool);
  if (entering !== null) return `. ${entering}, and serves after that: wait for it`;
  if (isChanging(snapshot, pool))
    return ". Its primary is changing, as during another switchover: try again in a moment";
  return hasAbleStandby(snapshot, pool) ? `. Run hotspare failover --pool ${pool} to let a standby take over` : "";
}

/** A primary that does not serve is handing over, and a host that a release names takes over by itself. */
function isChanging(snapshot: ClusterSnapshot, pool: PoolId): boolean {
  const entries = snapshot.hosts.flatMap(({ report }) => (report && poolEntryIn(report, pool)) ?? []);
  const answers = (id: string | null | undefined): boolean => poolEntryAt(snapshot, id ?? "", pool)?.unfit === null;
  return entries.some(
    ({ role, takingOver, successor, alarm }) =>
      alarm === null && (takingOver || role === "taking-over" || role === "primary" || answers(successor)),
  );
}

export const hasAbleStandby = ({ hosts }: ClusterSnapshot, pool: PoolId): boolean =>
  hosts.some(({ report }) => {
    const entry = report && poolEntryIn(report, pool);
    return report?.probe.ok === true && entry?.role === "standby" && entry.alarm === null && entry.unfit === null;
  });

/** Returns each host's role in a pool that none of them serves. */
export function rolesText({ hosts }: ClusterSnapshot, pool: PoolId): string {
  const reasons = hosts.map(({ host, report, reason }) => {
    if (report === null) return `${host.id}: ${reason}`;
    const entry = poolEntryIn(report, pool);
    if (entry === null) return `${host.id}: ${absenceOf(report, pool)}`;
    return `${host.id}: ${entry.alarm ?? entry.unfit ?? `it ${entry.work ? workText(entry.work) : `is ${entry.role}`}`}`;
  });
  return reasons.join("; ");
}

/** Returns the newest fence that any host knows; `null`: the pool has none yet, or no host answers. */
export function newestFence({ hosts }: ClusterSnapshot, pool: PoolId): FenceMessage | null {
  const fences = hosts.flatMap(({ report }) => (report && poolEntryIn(report, pool)?.fence) ?? []);
  return fences.toSorted((a, b) => b.epoch - a.epoch)[0] ?? null;
}

/** @throws {HotspareError} HS_UNREACHABLE if no host has answered. */
export function requireAnswer({ hosts }: ClusterSnapshot): void {
  if (hosts.every(({ report }) => report === null)) throw unreachableError(hosts);
}

export function unreachableError(hosts: readonly HostReply[]): HotspareError {
  const address = hosts.map(({ host }) => formatAddress(host.control)).join(", ");
  const reasons = new Set(hosts.map(({ reason: because }) => because));
  const [common] = hosts.length > 1 && reasons.size === 1 ? reasons : [];
  const reason = common ?? hosts.map(({ host, reason: because }) => `${host.id}: ${because}`).join("; ");
  const isStopped = hosts.every(({ reason: because }) => because?.includes("ECONNREFUSED"));
  const advice = isStopped ? ". Start the cluster first" : "";
  return new HotspareError("HS_UNREACHABLE", { what: "any host", address, reason: `${reason}${advice}` });
}

const isTransient = (error: unknown): boolean =>
  error instanceof HotspareError && error.retry && !error.code.startsWith("HS_DECISION");
