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

export interface BeatsSnapshot {
  readonly boot: BootId;
  readonly number: number;
  readonly peers: readonly (readonly [string, Peer])[];
}

const MAX_ENDED = 16;
/** More beats than an old process still sends, so that the first beat of the new one outdates them all. */
const LEAD = 10_000;

export class Beats {
  readonly #options: BeatsOptions;
  readonly #peers = new Map<string, Peer>();
  /** The newest boot id heard of each proxy, which the next beat to it repeats. */
  readonly #boots = new Map<string, string>();
  readonly #links = new Map<string, { readonly to: Address; readonly link: DatagramLink }>();
  #port: DatagramPort | null = null;
  #number = 0;

  constructor(options: BeatsOptions) {
    const { boot = options.bootId, number = 0, peers = [] } = options.inherited ?? {};
    this.#options = { ...options, bootId: boot };
    this.#number = number;
    for (const [id, peer] of peers) {
      this.#peers.set(id, peer);
      this.#boots.set(id, peer.boot);
    }
  }

  /** @throws {HotspareError} HS_PORT_TAKEN */
  async open(address: Address): Promise<void> {
    this.#port = await this.#options.datagrams.listen(address, "beats of other proxies", (text) => this.#receive(text));
  }

  send(report: HolderReport, proxies: readonly { readonly id: NodeId; readonly gossip: Address }[]): void {
    const { self: from, bootId: boot, codec } = this.#options;
    this.#number += 1;
    for (const { id: to, gossip } of proxies) {
      if (to === from) continue;
      const toBoot = this.#boots.get(to) ?? null;
      this.#linkTo(to, gossip).send(codec.encode({ from, boot, number: this.#number, to, toBoot, ...report }));
    }
    for (const id of this.#links.keys()) if (!proxies.some((proxy) => proxy.id === id)) this.#unlink(id);
  }

  /** Frees the port for a new process. This one can still send. */
  passOn(): BeatsSnapshot {
    this.#port?.close();
    this.#port = null;
    return { boot: this.#options.bootId, number: this.#number + LEAD, peers: [...this.#peers] };
  }

  close(): void {
    this.#port?.close();
    this.#port = null;
    for (const id of this.#links.keys()) this.#unlink(id);
  }

  #linkTo(proxy: NodeId, to: Address): DatagramLink {
    const known = this.#links.get(proxy);
    if (known !== undefined && formatAddress(known.to) === formatAddress(to)) return known.link;
    this.#unlink(proxy);
    const link = this.#options.datagrams.link(to, () => this.#options.onRefused(proxy));
    this.#links.set(proxy, { to, link });
    return link;
  }

  #unlink(proxy: string): void {
    this.#links.get(proxy)?.link.close();
    this.#links.delete(proxy);
  }

  #receive(text: string): void {
    const { self, bootId, codec, onBeat } = this.#options;
    const beat = codec.decode(text);
    if (beat === null || beat.to !== self) return;
    const known = this.#peers.get(beat.from);
    if (known?.ended.includes(beat.boot)) return;
    this.#boots.set(beat.from, beat.boot);
    // It answers no beat of this process: the next one will.
    if (beat.toBoot !== bootId || (known?.boot === beat.boot && beat.number <= known.number)) return;
    this.#peers.set(beat.from, { boot: beat.boot, number: beat.number, ended: endedOf(known, beat) });
    onBeat(beat.from as NodeId, beat);
  }
}

function endedOf(known: Peer | undefined, { boot }: Beat): readonly string[] {
  if (known === undefined || known.boot === boot) return known?.ended ?? [];
  return [...known.ended, known.boot].slice(-MAX_ENDED);
}
