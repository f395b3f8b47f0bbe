/**
 * Receives messages of other proxies on the admin listener, or on a separate address if one is configured, which then
 * also has the admin listener's probes. Counts rejected messages, and logs them at a limited rate.
 */
import type { Server } from "node:http";
import type { Logger } from "pino";
import type { Clock } from "../../shared/clock.ts";
import { type ProxyConfig } from "../../shared/config/settings/config.ts";
import type { BootId } from "../../shared/ids.ts";
import type { NodeSockets } from "../../shared/net/sockets.ts";
import type { MessageHandlers, MessageRefused } from "../../shared/wire/transport/message-server.ts";
import {
  closeNodeServer,
  nodeServer,
  type MessageReceiver,
  type NodeRequest,
  type Reply,
} from "../../shared/wire/transport/node-server.ts";
import { RefusalLog } from "../../shared/wire/transport/refusal-log.ts";
import { answerProbe, type ProbeOptions } from "../admin/health-endpoints.ts";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

/** What a proxy does with received messages. */
export interface MessageParts {
  readonly bootId: BootId;
  readonly handlers: Required<Pick<MessageHandlers, "gossip" | "look" | "events" | "configuration" | "certificate">>;
  readonly onRefused: (refusal: MessageRefused) => void;
}

/** Returns what receives the messages. */
export type OpenMessages = (parts: MessageParts) => MessageReceiver;

export interface GossipListenerOptions {
  readonly own: ProxyConfig;
  readonly open: OpenMessages;
  readonly parts: Omit<MessageParts, "onRefused">;
  readonly probes: ProbeOptions;
  readonly sockets: NodeSockets;
  readonly countRefused: (code: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

export class GossipListener {
  readonly #options: GossipListenerOptions;
  readonly #messages: MessageReceiver;
  /** `null`: messages arrive on the admin listener. */
  readonly #server: Server | null;

  constructor(options: GossipListenerOptions) {
    const { gossip, admin } = options.own;
    this.#options = options;
    this.#messages = options.open({ ...options.parts, onRefused: this.#counted() });
    const apart = formatAddress(gossip) !== formatAddress(admin) || gossip.port === 0;
    const get = ({ path }: NodeRequest): Promise<Reply | null> => answerProbe(path, options.probes);
    this.#server = apart ? nodeServer({ messages: this.#messages, get }) : null;
  }

  /** What the admin listener has to receive; `null`: nothing. */
  get forAdmin(): MessageReceiver | null {
    return this.#server === null ? this.#messages : null;
  }

  /** @throws {HotspareError} HS_PORT_TAKEN. */
  async listen(): Promise<Address> {
    const { own, sockets } = this.#options;
    return this.#server === null ? own.gossip : sockets.control.listen(this.#server, own.gossip, "gossip");
  }

  async stop(): Promise<void> {
    if (this.#server !== null) await closeNodeServer(this.#server);
  }

  #counted(): (refusal: MessageRefused) => void {
    const { countRefused, clock, log } = this.#options;
    const notices = new RefusalLog(clock, (refusal, count) =>
      log.warn({ event: "refused", ...refusal, count }, "a message was rejected"),
    );
    return (refusal) => {
      countRefused(refusal.code);
      notices.add(refusal);
    };
  }
}
