/** Proxies that choose the holders of floating addresses in virtual time, over a network that delays and loses beats. */
import type { NodeId } from "../../../../shared/ids.ts";
import {
  BEAT_MS,
  mayMisleadRoute,
  newHolderState,
  type HolderReport,
  type HolderRules,
  type Prospect,
  type SharedAddress,
  type HolderState,
} from "../../../../proxy/core/addresses/holder-state.ts";
import { holdersOf, reportOf, stepHolders, type HolderEvent } from "../../../../proxy/core/addresses/step-holders.ts";
import { nextEvenMove } from "../../../../proxy/core/addresses/name-successors.ts";
import { witnessedBy } from "../../../../proxy/core/addresses/witnesses.ts";

const STEP_MS = 5;
/** A host writes a probe twice a second, and says that it cannot write when one is two seconds late. */
const PROBE_MS = 500;
const LATE_MS = 2000 + PROBE_MS;

interface Proxy {
  state: HolderState;
  running: "yes" | "paused" | "no";
  routed: boolean;
  serving?: boolean;
  serves: boolean;
  /** The host to which it sends requests reaches the vault. */
  writes: boolean;
  wroteMs: number;
  ready: boolean;
  /** A host to which it sends requests answers late. */
  doubts?: boolean;
  moving?: readonly string[];
  prospect?: Prospect;
  leaving: boolean;
  shares: readonly SharedAddress[];
  able: readonly string[];
  /** Its machine gets no address, because another one has it, or the system refuses it. */
  barred: boolean;
  nextMs: number;
  /** Beats that wait while it is paused. */
  inbox: { readonly from: NodeId; readonly report: HolderReport }[];
}

interface Beat {
  readonly atMs: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly report: HolderReport;
}

export class HolderWorld {
  nowMs = 1000;
  /** Of all pools together. */
  epochs = 1;
  /** Hosts hang with the vault, so their last report that they can write only grows older. */
  hostsHang = false;
  /** Percentage of lost beats. */
  loss = 0;
  /** Proxies that reach nobody. */
  cut: ReadonlySet<string> = new Set();
  /** Proxies that reach all but one another. */
  apart: ReadonlySet<string> = new Set();
  /** Proxies that hear nobody, although the others hear them. */
  deaf: ReadonlySet<string> = new Set();
  /** Addresses that a command moves. */
  byCommand: readonly string[] = [];
  /** Whether helpers can keep the connections of an address that evens the shares. */
  canShare = true;
  /** Whether all machines have a high load. */
  overloaded = false;
  /** Each takeover, in order. */
  readonly takeovers: string[] = [];
  readonly ids: readonly NodeId[];
  readonly #addresses: readonly string[];
  readonly #proxies = new Map<NodeId, Proxy>();
  #beats: Beat[] = [];
  #seed: number;

  constructor(proxies: number, addresses: number, seed = 1) {
    this.ids = Array.from({ length: proxies }, (_, at) => `proxy-${at + 1}` as NodeId);
    this.#addresses = Array.from({ length: addresses }, (_, at) => `10.0.0.${100 + at}`);
    this.#seed = seed;
    for (const id of this.ids) this.start(id);
  }

  start(id: NodeId): void {
    if (this.#proxies.get(id)?.running === "yes") return;
    const fresh = {
      running: "yes",
      routed: true,
      serves: true,
      writes: true,
      ready: true,
      leaving: false,
      barred: false,
      inbox: [],
    } as const;
    const nextMs = this.nowMs + this.#random(BEAT_MS);
    this.#proxies.set(id, {
      ...fresh,
      inbox: [],
      wroteMs: this.nowMs,
      shares: [],
      able: this.#addresses,
      nextMs,
      state: newHolderState(this.nowMs),
    });
  }

  kill(id: NodeId): void {
    this.#of(id).running = "no";
  }

  /** The machine of that proxy tells the others that nobody listens there. */
  refuse(proxy: NodeId): void {
    for (const id of this.ids) if (this.#of(id).running === "yes") this.#tell(id, { type: "refused", proxy });
  }

  /** That proxy's machine hears that another one uses the address. */
  hearRival(id: NodeId, address: string): void {
    this.#tell(id, { type: "rival", address });
  }

  /** The machine of a proxy that was barred has the address now, as when a slow command ends. */
  announce(id: NodeId, address: string): void {
    this.#tell(id, { type: "announced", address });
  }

  pause(id: NodeId): void {
    if (this.#of(id).running === "yes") this.#of(id).running = "paused";
  }

  resume(id: NodeId): void {
    const proxy = this.#of(id);
    if (proxy.running !== "paused") return;
    proxy.running = "yes";
    // A deadline reads what has arrived before it runs.
    for (const beat of proxy.inbox.splice(0)) this.#tell(id, { type: "beat", ...beat });
  }

  change(
    id: NodeId,
    how: Partial<
      Pick<
        Proxy,
        | "routed"
        | "serving"
        | "serves"
        | "writes"
        | "ready"
        | "leaving"
        | "shares"
        | "able"
        | "barred"
        | "doubts"
        | "prospect"
        | "moving"
      >
    >,
  ): void {
    Object.assign(this.#of(id), how);
  }

  run(forMs: number): void {
    const untilMs = this.nowMs + forMs;
    for (; this.nowMs < untilMs; this.nowMs += STEP_MS) {
      this.#deliver();
      for (const [id, proxy] of this.#proxies) {
        if (proxy.running !== "yes" || proxy.nextMs > this.nowMs) continue;
        proxy.nextMs = this.nowMs + BEAT_MS;
        const { ready, routed, serving, serves, writes, leaving, able } = proxy;
        const offer = this.canShare && !leaving ? nextEvenMove(proxy.state, this.#rules(id)) : null;
        const shares = offer === null ? proxy.shares : [{ ...offer, machine: id }];
        if (writes && this.nowMs - proxy.wroteMs >= PROBE_MS) proxy.wroteMs = this.nowMs;
        const isTimely = this.hostsHang || this.nowMs - proxy.wroteMs < LATE_MS;
        const writer = serves ? { writes: isTimely, wroteMs: proxy.wroteMs } : null;
        this.#tell(id, {
          type: "own",
          fitness: { ready, routed, ...(serving !== undefined && { serving }), leaving, shares, able },
          writer,
          prospect: proxy.prospect ?? "none",
          answeredMs: serves && proxy.doubts !== true ? this.nowMs : 0,
          epochs: this.epochs,
          doubts: proxy.doubts ?? false,
        });
        this.#tell(id, { type: "tick" });
        this.#send(id);
      }
    }
  }

  /** The proxies that claim the address and run, a paused one included: its machine still has it for a moment. */
  claimants(address: string): readonly NodeId[] {
    return this.ids.filter((id) => this.#of(id).running === "yes" && this.#of(id).state.claims.has(address));
  }

  /** Whether its machine first asks the network, and has no answer yet. */
  asks(id: NodeId, address: string): boolean {
    return this.#of(id).state.claims.get(address) === 0;
  }

  /** The claimants of each address. */
  layout(): readonly (readonly NodeId[])[] {
    return this.#addresses.map((address) => this.claimants(address));
  }

  /** Addresses whose older connections this proxy passes on, and to whom. */
  passing(id: NodeId): readonly (readonly [string, string])[] {
    return [...this.#of(id).state.passing].map(([address, { machine }]) => [address, machine]);
  }

  /** How often this proxy has announced the address. */
  announcements(id: NodeId, address: string): number {
    return this.#of(id).state.rounds.get(address) ?? 0;
  }

  /** How this proxy sees the holders. */
  seenBy(id: NodeId): readonly (NodeId | null)[] {
    const holders = holdersOf(this.#of(id).state, this.nowMs, this.#rules(id));
    return this.#addresses.map((address) => holders.get(address) ?? null);
  }

  withholdsCommand(id: NodeId, address: string): boolean {
    return mayMisleadRoute(this.#of(id).state, address);
  }

  #tell(id: NodeId, event: HolderEvent): void {
    const proxy = this.#of(id);
    const before = proxy.state;
    proxy.state = stepHolders(before, event, this.nowMs, this.#rules(id));
    const taken = [...proxy.state.claims].filter(([address]) => !before.claims.has(address));
    for (const [address] of taken) this.takeovers.push(`${id} ${address}`);
    for (const [address] of proxy.barred ? [] : taken) this.#tell(id, { type: "announced", address });
    if (taken.length > 0 || proxy.state.claims.size < before.claims.size) this.#send(id);
  }

  #send(from: NodeId): void {
    const { state, moving = [] } = this.#of(from);
    const report = { ...reportOf(state), witnessed: witnessedBy(state), moving, overloaded: this.overloaded };
    for (const to of this.ids) {
      if (to === from || this.#random(100) < this.loss) continue;
      this.#beats.push({ atMs: this.nowMs + 1 + this.#random(15), from, to, report });
    }
  }

  #deliver(): void {
    const due = this.#beats.filter(({ atMs }) => atMs <= this.nowMs);
    this.#beats = this.#beats.filter(({ atMs }) => atMs > this.nowMs);
    for (const { from, to, report } of due) {
      if (this.cut.has(from) || this.cut.has(to) || (this.apart.has(from) && this.apart.has(to))) continue;
      if (this.deaf.has(to)) continue;
      const { running, inbox } = this.#of(to);
      if (running === "paused") inbox.push({ from, report });
      else if (running === "yes") this.#tell(to, { type: "beat", from, report });
    }
  }

  #rules(self: NodeId): HolderRules {
    return { self, proxies: this.ids, addresses: this.#addresses, byCommand: this.byCommand };
  }

  #of(id: NodeId): Proxy {
    const proxy = this.#proxies.get(id);
    if (proxy === undefined) throw new Error(`there is no ${id}`);
    return proxy;
  }

  #random(below: number): number {
    this.#seed = (Math.imul(this.#seed, 1_103_515_245) + 12_345) & 0x7fffffff;
    return (this.#seed >> 8) % below;
  }
}
