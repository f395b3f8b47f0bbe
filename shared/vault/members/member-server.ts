/** Listens for vaults and other members, and passes what has arrived together to the member. */
import { Server, type Socket } from "node:net";
import type { Clock } from "../../clock.ts";
import { deadline } from "../../deadline.ts";
import type { NodeId } from "../../ids.ts";
import type { Log } from "../../log.ts";
import type { BoundServer } from "../../net/sockets.ts";
import type { Random } from "../../random.ts";
import type { KeyRing } from "../../signature/key-ring.ts";
import { Channel, sessionKeys } from "./channel.ts";
import { judgeGreeting, newNonce, type Welcome } from "./greeting.ts";
import { readRequest } from "./member-calls.ts";
import type { Member, Received } from "./member.ts";

export interface MemberServerOptions {
  readonly id: NodeId;
  readonly cluster: string;
  /** The version of Hotspare. */
  readonly program: string;
  /** Whether a folder with its damaged files lies beside its own. */
  readonly wasDamaged?: boolean;
  readonly member: Member;
  readonly keys: KeyRing;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Called if the disk fails: the process must end, because it does not know what is durable. */
  readonly die: (error: unknown) => void;
}

interface Waiting extends Received {
  readonly id: number;
  readonly channel: Channel;
}

const MAX_CONNECTIONS = 1024;
const GREETING_MS = 10_000;

export class MemberServer extends Server implements BoundServer {
  readonly #options: MemberServerOptions;
  readonly #sockets = new Set<Socket>();
  /** Connections of nodes that know the secret. */
  readonly #channels = new Set<Channel>();
  #waiting: Waiting[] = [];
  #isTidying = false;
  /** Its member is closed then, and performs nothing that has just arrived. */
  #isStopped = false;

  constructor(options: MemberServerOptions) {
    super({ noDelay: true });
    this.#options = options;
    this.maxConnections = MAX_CONNECTIONS;
    this.on("connection", (socket) => this.#accept(socket));
  }

  /** None waits for a request of its own. */
  closeIdleConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Stops listening and ends all connections. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return new Promise((resolve) => {
      this.close(() => resolve());
      this.closeIdleConnections();
    });
  }

  /** A connection may last for months, and its welcome would name disks that vote no more. */
  tellChange(): void {
    const { configuration, isBehind } = this.#options.member;
    for (const channel of this.#channels) channel.send({ isNews: true, configuration, isBehind });
  }

  #accept(socket: Socket): void {
    const { clock, log } = this.#options;
    const from = `${socket.remoteAddress}`;
    this.#sockets.add(socket);
    const late = deadline(clock, GREETING_MS, () => socket.destroy());
    const stops = new Set([late]);
    socket.on("error", () => socket.destroy());
    socket.on("close", () => {
      this.#sockets.delete(socket);
      for (const stop of stops) stop();
    });
    let isKnown = false;
    const channel: Channel = new Channel({
      socket,
      onWrong: (reason) => log.warn({ reason, from }, "a message to the vault's member was rejected"),
      received: (head, body) => {
        if (isKnown) return this.#receive(head, body, channel, stops);
        isKnown = this.#welcome(head, channel, from);
        late();
        if (!isKnown) return void socket.end();
        this.#channels.add(channel);
        stops.add(() => this.#channels.delete(channel));
      },
    });
  }

  #welcome(head: object, channel: Channel, from: string): boolean {
    const { id, cluster, keys, random, member, log, program } = this.#options;
    const verdict = judgeGreeting(head, { cluster, to: id }, keys);
    const key = "key" in verdict ? keys.accepted(verdict.key) : null;
    if (!("greeting" in verdict) || key === null) {
      const rejected = "rejected" in verdict ? verdict.rejected : "the key has just been removed";
      log.warn({ reason: rejected, from }, "a message to the vault's member was rejected");
      channel.send({ rejected });
      return false;
    }
    const nonce = newNonce(random);
    const { asking, answering } = sessionKeys(key, [verdict.greeting.nonce, nonce]);
    channel.signWith(answering);
    const { disk, configuration, isBehind } = member;
    const { wasDamaged = false } = this.#options;
    channel.send({ key: key.id, nonce, disk, configuration, isBehind, wasDamaged, program } satisfies Welcome);
    channel.verifyWith(asking);
    return true;
  }

  #receive(head: object, body: Buffer, channel: Channel, stops: Set<() => void>): void {
    const { id, watch } = head as { readonly id: number; readonly watch?: string };
    if (watch !== undefined) {
      stops.add(
        this.#options.member.listen((folder) => {
          if (folder === watch) channel.send({ id, isNews: true });
        }),
      );
      return;
    }
    this.#waiting.push({ id, request: readRequest(head), body, channel });
    if (this.#waiting.length === 1) setImmediate(() => this.#perform());
  }

  #perform(): void {
    if (this.#isStopped) return;
    const { member } = this.#options;
    const waiting = this.#waiting;
    this.#waiting = [];
    const { configuration, isBehind } = member;
    try {
      const replies = member.perform(waiting);
      if (member.configuration !== configuration || member.isBehind !== isBehind) this.tellChange();
      for (const [index, { id, channel }] of waiting.entries()) {
        const reply = replies[index];
        if (reply !== undefined) channel.send({ id, answer: reply.answer }, reply.body);
      }
      if (!this.#isTidying) this.#tidy();
    } catch (error) {
      this.#options.die(error);
    }
  }

  /** A little at a time, so that no request waits long. */
  #tidy(): void {
    if (this.#isStopped) return;
    try {
      this.#isTidying = this.#options.member.tidy();
      if (this.#isTidying) setImmediate(() => this.#tidy());
    } catch (error) {
      this.#options.die(error);
    }
  }
}
