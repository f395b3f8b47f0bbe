/**
 * Performs the exchanges with other proxies that the core requests, and answers theirs. The receiver's boot id binds a
 * message to one process. If it is unknown, the proxy first requests it with a message that changes nothing. Never
 * throws: a failed exchange is an event, too.
 */
import type { Clock } from "../../shared/clock.ts";
import type { PeerClocks } from "../../shared/clocks/peer-clocks.ts";
import { type ProxyConfig } from "../../shared/config/settings/config.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Answer, Observation, Request } from "../../shared/wire/messages.ts";
import { answerDigest, type GossipEffect } from "../core/gossip/gossip-fanout.ts";
import type { GossipState } from "../core/gossip/gossip-state.ts";
import type { ProxyEvent } from "../core/proxy-event.ts";
import type { ProtocolMismatches } from "./protocol-mismatches.ts";
import type { Transport, TransportResult } from "./transport.ts";
import type { Address } from "../../shared/net/address.ts";
import { Refusals } from "./refusals.ts";
import { formatAddress } from "../../shared/net/address.ts";

export interface GossiperOptions {
  readonly proxies: () => readonly ProxyConfig[];
  readonly bootId: BootId;
  readonly transport: Transport;
  readonly clocks: PeerClocks;
  readonly protocols: ProtocolMismatches;
  readonly clock: Clock;
  readonly timeoutMs: () => number;
  readonly signal: AbortSignal;
  readonly onEvent: (event: ProxyEvent) => void;
  readonly state: () => GossipState;
}

export class Gossiper {
  readonly #options: GossiperOptions;
  readonly #bootIds = new Map<NodeId, string>();
  readonly #refusals: Refusals;
  /** The last address of each proxy that answered. A proxy moves to a new address when it restarts. */
  readonly #reached = new Map<NodeId, Address>();

  constructor(options: GossiperOptions) {
    this.#options = options;
    this.#refusals = new Refusals(options.clock, ({ code, reason }) => (code === "HS_MESSAGE_VERSION" ? null : reason));
  }

  /** Returns why that proxy rejects messages of this one; `null` if it accepts them. */
  refusal(peer: NodeId): string | null {
    return this.#refusals.of(peer);
  }

  async exchange({ peer, observations, digest }: GossipEffect): Promise<void> {
    const { proxies, onEvent, signal, protocols } = this.#options;
    const to = proxies().find(({ id }) => id === peer);
    if (to === undefined) return;
    const result = await this.#find(to, { observations, digest });
    if (signal.aborted) return;
    protocols.record(peer, result);
    this.#refusals.record(peer, result);
    if (result.type === "answer") {
      const { observations: received, wanted } = result.answer;
      onEvent({ type: "gossipAnswered", peer, observations: received, wanted });
    } else {
      onEvent({ type: "gossipFailed", peer, kind: result.kind === "aborted" ? "timeout" : result.kind });
    }
  }

  /** @throws {HotspareError} HS_MESSAGE_INVALID if the sender is not a proxy of this cluster. */
  async answer(request: Request<"gossip">, from: NodeId, receivedMs: number): Promise<Answer<"gossip">> {
    const { proxies, bootId, clock, onEvent, state } = this.#options;
    const known = proxies();
    if (!known.some(({ id }) => id === from)) {
      const accepted = `one of ${known.map(({ id }) => id).join(", ")}`;
      throw new HotspareError("HS_MESSAGE_INVALID", { field: "/from", found: from, accepted });
    }
    const { observations, digest, originMs } = request;
    // Without the boot id the message may be an old one that somebody repeats. Neither side then learns anything from
    // it.
    const isAsking = request.bootId === null;
    if (!isAsking) onEvent({ type: "gossipHeard", from, observations, digest });
    const lacking = answerDigest(state(), isAsking ? [] : digest, from);
    return { bootId, originMs, receivedMs, sentMs: clock.wallMs(), ...lacking };
  }

  async #find(to: ProxyConfig, content: GossipContent): Promise<TransportResult<"gossip">> {
    const former = this.#reached.get(to.id) ?? to.gossip;
    const result = await this.#sendToKnown(to, content);
    if (result.type === "answer") this.#reached.set(to.id, to.gossip);
    const isElsewhere = formatAddress(former) !== formatAddress(to.gossip);
    const isNobody = result.type === "failed" && result.kind !== "rejected" && result.kind !== "aborted";
    return isElsewhere && isNobody ? this.#sendToKnown({ ...to, gossip: former }, content) : result;
  }

  /** First requests the boot id if it is unknown or out of date. */
  async #sendToKnown(to: ProxyConfig, content: GossipContent): Promise<TransportResult<"gossip">> {
    const known = this.#bootIds.get(to.id);
    const result = known === undefined ? null : await this.#ask(to, known, content);
    if (result !== null && !isForgotten(result)) return result;
    this.#bootIds.delete(to.id);
    const asked = await this.#ask(to, null, { observations: [], digest: [] });
    if (asked.type === "failed") return asked;
    this.#bootIds.set(to.id, asked.answer.bootId);
    return this.#ask(to, asked.answer.bootId, content);
  }

  async #ask(to: ProxyConfig, bootId: string | null, content: GossipContent): Promise<TransportResult<"gossip">> {
    const { transport, clock, clocks, timeoutMs, signal } = this.#options;
    const askedMs = clock.monotonicMs();
    const body: Request<"gossip"> = {
      bootId,
      originMs: clock.wallMs(),
      observations: [...content.observations],
      digest: content.digest,
    };
    const result = await transport.send("gossip", {
      to: to.id,
      address: to.gossip,
      body,
      timeoutMs: timeoutMs(),
      signal,
    });
    if (result.type === "answer") clocks.record(to.id, { askedMs, ...result.answer });
    return result;
  }
}

interface GossipContent {
  readonly observations: readonly Observation[];
  readonly digest: GossipEffect["digest"];
}

const isForgotten = (result: TransportResult<"gossip">): boolean =>
  result.type === "failed" && result.kind === "rejected" && result.code === "HS_MESSAGE_BOOT";
