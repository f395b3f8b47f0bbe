/** A connection to a member, which is made again when it breaks. */
import type { Socket } from "node:net";
import type { Cancel, Clock } from "../../clock.ts";
import { deadline } from "../../deadline.ts";
import { reasonOf } from "../../errors.ts";
import type { NodeId } from "../../ids.ts";
import { formatAddress, type Address } from "../../net/address.ts";
import { onceOpen, type Sockets } from "../../net/sockets.ts";
import type { Random } from "../../random.ts";
import type { KeyRing } from "../../signature/key-ring.ts";
import { Channel, sessionKeys, type SessionKeys } from "./channel.ts";
import { failureText, NO_ANSWER, UNASKED } from "./strange-answer.ts";
import { greet, readWelcome, type Welcome } from "./greeting.ts";
import { readConfiguration, type Answer, type Asked, type MemberCall } from "./member-calls.ts";

/** What a vault needs of a member. */
export interface MemberAccess {
  readonly member: NodeId;
  /** `null`: there is no connection. The configuration is the member's present one. */
  readonly welcome: Pick<Welcome, "disk" | "configuration" | "isBehind" | "wasDamaged" | "program"> | null;
  /** Why there is no connection. */
  readonly problem: string | null;
  /** Resolves when the first attempt to connect has ended. */
  readonly tried: Promise<void>;
  /** Returns `null` if there is no answer. The member may have done it, or may do it later. */
  ask<Call extends MemberCall>(
    call: Call,
    asked: Asked<Call>,
    options: { readonly configuration: number | null; readonly body?: Uint8Array | undefined },
  ): Promise<{ readonly answer: Answer<Call>; readonly body: Buffer } | null>;
  /** Calls `changed` soon after a decision in the folder, until the returned function is called. */
  watch(folder: string, changed: () => void): Cancel;
  close(): void;
}

export interface MemberLinkOptions {
  readonly member: NodeId;
  readonly cluster: string;
  readonly address: Address;
  readonly clock: Clock;
  readonly random: Random;
  /** The sockets and keys for the next connection: both may be renewed. @throws {HotspareError} */
  readonly prepare: () => Promise<{ readonly sockets: Sockets; readonly keys: KeyRing }>;
}

/** An answer, or news of a folder or of the disks that vote. */
interface Message {
  readonly id: number;
  readonly isNews?: true;
  readonly configuration?: unknown;
  readonly isBehind?: boolean;
  readonly answer: Answer;
}

interface Waiting {
  readonly resolve: (answer: { readonly answer: Answer; readonly body: Buffer } | null) => void;
}

const RETRY_MS = 250;
/** For the connection and the greeting. */
const OPEN_MS = 3000;
/** A connection on which nothing came back for so long is made again: the machine may be gone. */
const SILENCE_MS = 10_000;

export class MemberLink implements MemberAccess {
  readonly member: NodeId;
  readonly tried: Promise<void>;
  readonly #options: MemberLinkOptions;
  readonly #waiting = new Map<number, Waiting>();
  readonly #watches = new Map<number, { readonly folder: string; readonly changed: () => void }>();
  #socket: Socket | null = null;
  #channel: Channel | null = null;
  #welcome: Welcome | null = null;
  #problem: string | null = "it was not tried yet";
  #isClosed = false;
  #lastId = 0;
  #cancelRetry: Cancel = () => undefined;
  #cancelSilence: Cancel | null = null;

  constructor(options: MemberLinkOptions) {
    this.#options = options;
    this.member = options.member;
    this.tried = this.#open();
  }

  get welcome(): Welcome | null {
    return this.#welcome;
  }

  get problem(): string | null {
    return this.#problem;
  }

  async ask<Call extends MemberCall>(
    call: Call,
    asked: Asked<Call>,
    { configuration, body }: { readonly configuration: number | null; readonly body?: Uint8Array | undefined },
  ): Promise<{ readonly answer: Answer<Call>; readonly body: Buffer } | null> {
    const channel = this.#welcome === null ? null : this.#channel;
    if (channel === null) return null;
    const id = (this.#lastId += 1);
    return await new Promise((resolve) => {
      this.#waiting.set(id, { resolve });
      channel.send({ id, call, configuration, asked }, body);
      this.#expectNews();
    });
  }

  watch(folder: string, changed: () => void): Cancel {
    const id = (this.#lastId += 1);
    this.#watches.set(id, { folder, changed });
    if (this.#welcome !== null) this.#channel?.send({ id, watch: folder });
    return () => void this.#watches.delete(id);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRetry();
    this.#socket?.destroy();
  }

  /** Resolves when the attempt has succeeded or failed. */
  async #open(): Promise<void> {
    try {
      const { sockets, keys } = await this.#options.prepare();
      if (!this.#isClosed) await this.#connect(sockets.dial(this.#options.address), keys);
    } catch (error) {
      this.#problem = `${UNASKED}${reasonOf(error)}`;
      this.#retryLater();
    }
  }

  #connect(socket: Socket, keys: KeyRing): Promise<void> {
    const { clock, random, cluster, member, address } = this.#options;
    this.#socket = socket;
    let problem: string | null = null;
    return new Promise((resolve) => {
      const greeting = greet({ cluster, to: member }, keys, random);
      const lack = (): string => (socket.connecting ? `no connection to ${formatAddress(address)}` : "no welcome");
      const cancelLate = deadline(clock, OPEN_MS, () => socket.destroy(new Error(`${lack()} within ${OPEN_MS} ms`)));
      const channel: Channel = new Channel({
        socket,
        onWrong: (reason) => void (problem = reason),
        received: (head, body, isSignedWith) => {
          if (this.#welcome !== null) return this.#onMessage(head, body);
          const welcome = readWelcome(head);
          if ("rejected" in welcome) return void socket.destroy(new Error(welcome.rejected));
          const key = keys.accepted(welcome.key);
          const session = key && sessionKeys(key, [greeting.nonce, welcome.nonce]);
          if (session === null || !isSignedWith(session.answering))
            return void socket.destroy(
              new Error("the welcome has no valid signature. Check that all nodes have the same secret"),
            );
          this.#begin(welcome, channel, session);
          cancelLate();
          resolve();
        },
      });
      onceOpen(socket, () => channel.send(greeting));
      socket.on("error", (error) => void (problem = failureText(error)));
      socket.on("close", () => {
        cancelLate();
        this.#end(problem ?? (this.#welcome === null ? NO_ANSWER : "the member has closed the connection"));
        resolve();
      });
    });
  }

  #begin(welcome: Welcome, channel: Channel, { asking, answering }: SessionKeys): void {
    channel.signWith(asking);
    channel.verifyWith(answering);
    this.#channel = channel;
    this.#welcome = welcome;
    this.#problem = null;
    for (const [id, { folder }] of this.#watches) channel.send({ id, watch: folder });
  }

  #onMessage(head: object, body: Buffer): void {
    const { id, isNews, configuration, isBehind, answer } = head as Message;
    if (configuration !== undefined && this.#welcome !== null) {
      this.#welcome = {
        ...this.#welcome,
        configuration: readConfiguration(configuration),
        isBehind: isBehind === true,
      };
      return;
    }
    if (isNews === true) return this.#watches.get(id)?.changed();
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    this.#cancelSilence?.();
    this.#cancelSilence = null;
    if (this.#waiting.size > 0) this.#expectNews();
    waiting?.resolve({ answer, body });
  }

  #expectNews(): void {
    const end = (): void => void this.#socket?.destroy(new Error(`no answer within ${SILENCE_MS} ms`));
    this.#cancelSilence ??= deadline(this.#options.clock, SILENCE_MS, end, () => this.#socket?.bytesRead ?? 0);
  }

  #end(problem: string): void {
    this.#welcome = null;
    this.#channel = null;
    this.#cancelSilence?.();
    this.#cancelSilence = null;
    this.#problem = problem;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { resolve } of waiting) resolve(null);
    this.#retryLater();
  }

  #retryLater(): void {
    if (!this.#isClosed) this.#cancelRetry = this.#options.clock.after(RETRY_MS, () => void this.#open());
  }
}
