/**
 * Beats of this proxy to all others, and theirs to it: one datagram each, to the address for gossip. A lost one is not
 * repeated, because the next one follows.
 */
import type { BootId, NodeId } from "../../shared/ids.ts";
import { formatAddress, type Address } from "../../shared/net/address.ts";
import type { DatagramLink, DatagramPort, Datagrams } from "../../shared/net/datagrams.ts";
import type { HolderReport } from "../core/addresses/holder-state.ts";
import type { Beat, BeatCodec } from "./beat-codec.ts";

export interface BeatsOptions {
  readonly self: NodeId;
  readonly bootId: BootId;
  readonly codec: BeatCodec;
  /** From the process that this one replaces. The other proxies take both for the same. */
  readonly inherited?: BeatsSnapshot | undefined;
  readonly datagrams: Datagrams;
  readonly onBeat: (from: NodeId, report: HolderReport) => void;
  /** That proxy's machine answers, but its process does not run. */
  readonly onRefused: (proxy: NodeId) => void;
}

interface Peer {
  readonly boot: string;
  readonly number: number;
  /** Earlier processes of that proxy: their beats may still arrive, or come from somebody who recorded them. */
  readonly ended: readonly string[];
}

interface PeerLink {
  readonly proxy: NodeId;
  readonly link: DatagramLink;
  /** Since the last beat of that proxy. */
  isRefused: boolean;
}

export interface BeatsSnapshot {
  readonly boot: BootId;
  readonly number: number;
  readonly peers: readonly (readonly [string, Peer])[];
  readonly told: readonly (readonly [string, Address])[];
}

const MAX_ENDED = 16;
/** More beats than an old process still sends, so that the first beat of the new one outdates them all. */
const LEAD = 10_000;

export class Beats {
  readonly #options: BeatsOptions;
  readonly #peers = new Map<string, Peer>();
  /** The newest boot id heard of each proxy, which the next beat to it repeats. */
  readonly #boots = new Map<string, string>();
  /** Where each proxy says that it listens. It moves to a changed address only when it restarts, so beats go to both. */
  readonly #told: Map<string, Address>;
  readonly #links = new Map<string, PeerLink>();
  #own: Address | null = null;
  #port: DatagramPort | null = null;
  #number = 0;

  constructor(options: BeatsOptions) {
    const { boot = options.bootId, number = 0, peers = [], told } = options.inherited ?? {};
    this.#options = { ...options, bootId: boot };
    this.#number = number;
    this.#told = new Map(told);
    for (const [id, peer] of peers) {
      this.#peers.set(id, peer);
      this.#boots.set(id, peer.boot);
    }
  }

  /** @throws {HotspareError} HS_PORT_TAKEN */
  async open(address: Address): Promise<void> {
    if (address.port > 0) this.#own = address;
    this.#port = await this.#options.datagrams.listen(address, "beats of other proxies", (text) => this.#receive(text));
  }

  send(report: HolderReport, proxies: readonly { readonly id: NodeId; readonly gossip: Address }[]): void {
    const { self: from, bootId: boot, codec } = this.#options;
    this.#number += 1;
    const at = this.#own && { at: this.#own };
    const unused = new Set(this.#links.keys());
    for (const { id: to, gossip } of proxies) {
      if (to === from) continue;
      const toBoot = this.#boots.get(to) ?? null;
      const text = codec.encode({ from, boot, number: this.#number, to, toBoot, ...at, ...report });
      const targets = [gossip, this.#told.get(to) ?? gossip].map(
        (one) => [`${to} ${formatAddress(one)}`, one] as const,
      );
      for (const [name, address] of new Map(targets)) {
        unused.delete(name);
        (this.#links.get(name) ?? this.#link(name, to, address)).link.send(text);
      }
    }
    for (const name of unused) this.#unlink(name);
  }

  /** Frees the port for a new process. This one can still send. */
  passOn(): BeatsSnapshot {
    this.#port?.close();
    this.#port = null;
    return { boot: this.#options.bootId, number: this.#number + LEAD, peers: [...this.#peers], told: [...this.#told] };
  }

  close(): void {
    this.#port?.close();
    this.#port = null;
    for (const id of this.#links.keys()) this.#unlink(id);
  }

  #link(name: string, proxy: NodeId, to: Address): PeerLink {
    const link = this.#options.datagrams.link(to, () => {
      own.isRefused = true;
      if (this.#linksTo(proxy).every(({ isRefused }) => isRefused)) this.#options.onRefused(proxy);
    });
    const own: PeerLink = { proxy, link, isRefused: false };
    this.#links.set(name, own);
    return own;
  }

  #linksTo(proxy: string): readonly PeerLink[] {
    return [...this.#links.values()].filter((one) => one.proxy === proxy);
  }

  #unlink(name: string): void {
    this.#links.get(name)?.link.close();
    this.#links.delete(name);
  }

  #receive(text: string): void {
    const { self, bootId, codec, onBeat } = this.#options;
    const beat = codec.decode(text);
    if (beat === null || beat.to !== self) return;
    const known = this.#peers.get(beat.from);
    if (known?.ended.includes(beat.boot)) return;
    this.#boots.set(beat.from, beat.boot);
    if (known?.boot === beat.boot && beat.number <= known.number) return;
    if (beat.at !== undefined) this.#told.set(beat.from, beat.at);
    // It answers no beat of this process: the next one will.
    if (beat.toBoot !== bootId) return;
    for (const link of this.#linksTo(beat.from)) link.isRefused = false;
    this.#peers.set(beat.from, { boot: beat.boot, number: beat.number, ended: endedOf(known, beat) });
    onBeat(beat.from as NodeId, beat);
  }
}

function endedOf(known: Peer | undefined, { boot }: Beat): readonly string[] {
  if (known === undefined || known.boot === boot) return known?.ended ?? [];
  return [...known.ended, known.boot].slice(-MAX_ENDED);
}
