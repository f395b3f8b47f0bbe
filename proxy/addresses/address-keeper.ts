/**
 * The shell around `proxy/core/addresses/`: exchanges beats with the other proxies, and tells the helper which floating
 * addresses this machine has. Without addresses in the configuration it opens nothing and has no timer.
 */
import { sleep, type Cancel } from "../../shared/clock.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import { floatingAddresses, type OwnedAddress } from "../../shared/config/floating-addresses.ts";
import { deadline } from "../../shared/deadline.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { bareIp } from "../../shared/net/floating-ip.ts";
import type { ChangeEvent } from "../core/change-events.ts";
import {
  grantedSilenceMs,
  holderRulesOf,
  MAX_SILENT_MS,
  BEAT_MS,
  mayMisleadRoute,
  newHolderState,
  READY_MS,
  type HolderFitness,
  type HolderRules,
  type SharedAddress,
} from "../core/addresses/holder-state.ts";
import { addressEvents, type AddressMemory } from "../core/addresses/address-events.ts";
import { unheardProxies, whyMoved } from "../core/addresses/explain-holders.ts";
import { restoredState, snapshotOf } from "../core/addresses/holder-snapshot.ts";
import { leaveLimitMs, nameSuccessors, nextEvenMove } from "../core/addresses/name-successors.ts";
import {
  holdersOf,
  isCutOff,
  membersOf,
  reportOf,
  stepHolders,
  type HolderEvent,
} from "../core/addresses/step-holders.ts";
import { witnessedBy } from "../core/addresses/witnesses.ts";
import type { AddressMode, WantedAddress } from "./address-helper.ts";
import { AddressMovers } from "./address-movers.ts";
import {
  addressStatuses,
  isUsable,
  rivalOf,
  sharedIn,
  troubleOf,
  type AddressStatus,
} from "../status/address-status.ts";
import { BeatCodec } from "./beat-codec.ts";
import { Beats } from "./beats.ts";
import { Conditions } from "./conditions.ts";
import { ContinuedService, type ContinuedServiceOptions } from "./continued-service.ts";
import { OVERLAP_MS, type KeeperSnapshot, type SendSnapshot } from "./keeper-snapshot.ts";
import { SharedAddresses } from "./shared-addresses.ts";
import type { AddressParts } from "./address-parts.ts";

export interface AddressKeeperOptions extends AddressParts, ContinuedServiceOptions {
  readonly self: NodeId;
  readonly bootId: BootId;
  readonly log: Log;
  readonly config: () => Config;
  readonly onEvent: (event: ChangeEvent) => void;
  /** Called when `givenUp` has changed. */
  readonly onRelease: () => void;
}

const BIND_AGAIN_MS = 1000;
/** How long a stopping proxy waits for its helper, until a command has moved its addresses, and for late connections. */
const PREPARE_MS = 1500;
const LEAVE_BY_COMMAND_MS = 10_000;
const LATE_MS = 200;
/** How many connections may wait to be accepted. Node.js accepts one in each turn of its event loop, or more. */
const BACKLOG = 511;

export class AddressKeeper {
  readonly #options: AddressKeeperOptions;
  #state;
  #addresses: readonly OwnedAddress[] = [];
  #hardware: readonly string[] = [];
  #beats: Beats | null = null;
  #movers: AddressMovers | null = null;
  #cancel: Cancel = () => undefined;
  #holders: ReadonlyMap<string, NodeId> = new Map();
  #routedMs = Number.NEGATIVE_INFINITY;
  #departure: "none" | "prepared" | "leaving" = "none";
  /** `null`: this proxy keeps its addresses. */
  #handover: Promise<void> | null = null;
  #stops = false;
  #isReloading = false;
  #busyUntilMs = Number.NEGATIVE_INFINITY;
  #decides = false;
  readonly #service: ContinuedService;
  /** It has given up addresses because it seems to be cut off, and still does. */
  #isCutOff = false;
  readonly #shared: SharedAddresses;
  #told: AddressMemory = new Map();
  readonly #conditions: Conditions;

  constructor(options: AddressKeeperOptions) {
    this.#options = options;
    this.#service = new ContinuedService(options);
    this.#shared = new SharedAddresses(options);
    this.#conditions = new Conditions(options.clock);
    this.#state = newHolderState(options.clock.monotonicMs());
  }

  /** Begins its work. @param snapshot from the process that this one replaces */
  start(snapshot: KeeperSnapshot | null = null): void {
    this.#decides = !this.#stops;
    if (snapshot !== null) this.#service.inherit(snapshot);
    this.configure();
  }

  /** Applies the present configuration. */
  configure(): void {
    if (!this.#decides) return;
    this.#addresses = floatingAddresses(this.#options.config());
    if (this.#addresses.length === 0) return this.close();
    const names = new Set(this.#addresses.flatMap(({ on }) => on ?? []));
    this.#hardware = [...names].flatMap((name) => this.#options.hardwareOf(name) ?? []);
    if (this.#movers !== null) return;
    this.#state = newHolderState(this.#options.clock.monotonicMs());
    this.#movers = new AddressMovers({
      ...this.#options,
      file: this.#options.config().file,
      dial: this.#options.dialHelper,
      onAnswer: () => this.#onAnswer(),
    });
    if (this.#service.inherited !== null) this.#restore(this.#service.inherited);
    void this.#listen();
    this.#tick();
  }

  get hasOldHelper(): boolean {
    return this.#movers?.hasOldHelper ?? false;
  }

  status(): readonly AddressStatus[] {
    const states = this.#movers?.states() ?? new Map<string, string>();
    const known = { states, holders: this.#holders, state: this.#state, rules: this.#rules };
    return addressStatuses(this.#addresses, known, this.#options.clock.monotonicMs());
  }

  /** Returns the addresses whose connections must end although this proxy goes on: an operator took it offline, or it is cut off. */
  givenUp(): { readonly released: readonly string[]; readonly abandoned: readonly string[] } {
    // The helper resets the connections to the others.
    const routed = this.#addresses.filter(({ move }) => this.#isCutOff && move !== null);
    return { released: this.#stops ? [] : this.#shared.finishing, abandoned: routed.map(({ ip }) => bareIp(ip)) };
  }

  /**
   * Hands all addresses over. Resolves when other proxies have them, or none can. Connections that there are go on until
   * `close`, if the system can do that; new ones go to the next holder.
   */
  async leave(): Promise<void> {
    const hadAddresses = this.#state.announced.size > 0;
    this.#stops = true;
    await (this.#handover ??= this.#handOver());
    if (!hadAddresses) return;
    // Some neighbours may still send new connections here.
    await sleep(this.#options.clock, LATE_MS);
    // After a pause some still wait to be accepted. The system would reset them when the listener closes.
    for (let turn = 0; turn < BACKLOG; turn += 1) await new Promise<void>((resolve) => void setImmediate(resolve));
  }

  /** Tells the other proxies that the next beats may be late. */
  expectPause(): void {
    this.#busyUntilMs = this.#options.clock.monotonicMs() + 2 * MAX_SILENT_MS;
  }

  setReloading(isReloading: boolean): void {
    this.#isReloading = isReloading;
    this.#send();
  }

  /** Leaves all decisions to a new process. Repeats its last words to proxies and helper, which soon prefer that one's. */
  async passOn(send: SendSnapshot): Promise<void> {
    const [beats, movers] = [this.#beats, this.#movers];
    [this.#stops, this.#decides] = [true, false];
    if (beats === null || movers === null) {
      this.close();
      return send(null);
    }
    const { waitedMs } = this.#service;
    send({ holders: snapshotOf(this.#state), waitedMs, beats: beats.passOn(), helper: movers.passOn() });
    await sleep(this.#options.clock, OVERLAP_MS);
    this.close();
  }

  close(): void {
    this.#cancel();
    this.#beats?.close();
    this.#movers?.close();
    [this.#beats, this.#movers, this.#holders] = [null, null, new Map()];
  }

  #restore({ holders, helper }: KeeperSnapshot): void {
    this.#state = restoredState(holders, this.#options.clock.monotonicMs());
    this.#shared.all = holders.report.shares.filter(({ address }) => !this.#state.claims.has(address));
    for (const { address } of this.#shared.all) this.#shared.finish(address);
    this.#holders = holdersOf(this.#state, this.#state.seenMs, this.#rules);
    this.#tellMovers();
    if (helper !== null) this.#movers?.presume(new Map(helper));
  }

  /** An operator takes this proxy offline, or brings it back. */
  #obey(): void {
    if (this.#service.now().offline) this.#handover ??= this.#handOver();
    else if (!this.#stops) [this.#handover, this.#departure] = [null, "none"];
  }

  /** Nothing has failed, so the connections of an address that evens the shares go on, as at a stop. */
  #offerEvenMove(): void {
    const move = nextEvenMove(this.#state, this.#rules);
    const shares = move && sharedIn(this.#movers?.states(), [move.address]).map((one) => ({ ...one, to: move.to }));
    this.#shared.offer(shares ?? []);
  }

  async #handOver(): Promise<void> {
    if (this.#state.announced.size === 0) {
      this.#departure = "leaving";
      return;
    }
    this.#departure = "prepared";
    this.#tellMovers();
    // A command that ends after that of the next holder would lead the address back.
    await this.#conditions.until(() => this.#movers?.isMoving !== true, LEAVE_BY_COMMAND_MS);
    const helped = this.#addresses.filter(({ on }) => on !== null).map(({ ip }) => bareIp(ip));
    const claimed = (): readonly string[] => helped.filter((address) => this.#state.claims.has(address));
    const shared = (): readonly SharedAddress[] => sharedIn(this.#movers?.states(), claimed());
    await this.#conditions.until(() => shared().length === claimed().length, PREPARE_MS);
    if (this.#departure !== "prepared") return;
    this.#shared.offer(nameSuccessors(shared(), this.#state, this.#rules));
    this.#departure = "leaving";
    this.#tellOwn();
    this.#send();
    const hasCommand = this.#addresses.some(({ move }) => move !== null);
    const limitMs = hasCommand ? LEAVE_BY_COMMAND_MS : leaveLimitMs(this.#shared.all, this.#state, this.#rules);
    await this.#conditions.until(() => this.#state.claims.size === 0, limitMs);
  }

  async #listen(): Promise<void> {
    const { self, bootId, config, keys, datagrams, clock, log } = this.#options;
    const own = config().proxies.find(({ id }) => id === self);
    if (own === undefined || this.#movers === null) return;
    const codec = new BeatCodec(config().cluster, keys);
    const beats = new Beats({
      self,
      bootId,
      codec,
      inherited: this.#service.inherited?.beats,
      datagrams,
      onBeat: (from, report) => this.#tell({ type: "beat", from, report }),
      onRefused: (proxy) => this.#tell({ type: "refused", proxy }),
    });
    try {
      await beats.open(own.gossip);
    } catch (error) {
      log.error({ reason: reasonOf(error) }, "cannot hear the other proxies, so this one takes no floating address");
      clock.after(BIND_AGAIN_MS, () => void this.#listen());
      return;
    }
    if (this.#movers === null) beats.close();
    else this.#beats = beats;
  }

  /** A deadline, because after a pause the beats of others must be read before their silence is judged. */
  #tick(): void {
    this.#cancel = deadline(this.#options.clock, BEAT_MS, () => {
      this.#tick();
      if (this.#decides) this.#obey();
      if (this.#decides && this.#departure === "none") this.#offerEvenMove();
      // A stopping proxy keeps its addresses until it ends.
      if (!this.#stops) this.#shared.endFinished(this.#options.config().takeover.finishMs);
      this.#tellOwn();
      this.#send();
      this.#tellMovers();
    });
  }

  #onAnswer(): void {
    const states = this.#movers?.states();
    for (const address of this.#state.claims.keys()) {
      const state = states?.get(address);
      if (!/^held\b/.test(state ?? "")) continue;
      if (rivalOf(state) !== null) this.#tell({ type: "rival", address });
      if (this.#state.announced.has(address)) continue;
      this.#tell({ type: "announced", address });
      this.#send();
    }
    this.#conditions.check();
  }

  #fitness(): HolderFitness {
    const { accepts, someRouted, someServed, usedRouted, prospect } = this.#service.now();
    const nowMs = this.#options.clock.monotonicMs();
    if (someRouted || prospect === "takeover") this.#routedMs = nowMs;
    const states = this.#movers?.states();
    return {
      ready: this.#beats !== null && nowMs - this.#routedMs < READY_MS,
      routed: usedRouted,
      serving: someServed,
      leaving: this.#departure === "leaving" || !accepts,
      shares: this.#shared.all,
      able: this.#ips.filter((ip) => isUsable(states?.get(ip))),
      greeted: this.#movers?.greeted ?? [],
    };
  }

  #tellOwn(): void {
    const members = membersOf(this.#state, this.#options.clock.monotonicMs(), this.#rules);
    this.#movers?.compareWith(members.filter(({ id }) => id !== this.#options.self));
    this.#tell({ type: "own", fitness: this.#fitness(), ...this.#service.now() });
  }

  #tell(event: HolderEvent): void {
    if (this.#movers === null || !this.#decides) return;
    const before = this.#state;
    const [nowMs, rules] = [this.#options.clock.monotonicMs(), this.#rules];
    this.#state = stepHolders(before, event, nowMs, rules);
    const { claims, rounds } = this.#state;
    for (const address of before.claims.keys()) if (!claims.has(address)) this.#shared.finish(address);
    for (const address of claims.keys()) this.#shared.end(address);
    const wasCutOff = this.#isCutOff;
    this.#isCutOff = (wasCutOff || before.claims.size > 0) && isCutOff(this.#state, nowMs, rules);
    if (this.#isCutOff !== wasCutOff) this.#options.onRelease();
    const isChanged =
      claims.size !== before.claims.size || [...claims.keys()].some((address) => !before.claims.has(address));
    if (isChanged || [...rounds].some(([address, round]) => before.rounds.get(address) !== round)) this.#tellMovers();
    if (isChanged) this.#send();
    this.#report(nowMs);
    this.#conditions.check();
  }

  #report(nowMs: number): void {
    this.#holders = holdersOf(this.#state, nowMs, this.#rules);
    const sights = this.status().map((status) => ({
      address: bareIp(status.ip),
      holder: status.holder,
      trouble: troubleOf(status),
    }));
    const { memory, events } = addressEvents(this.#told, sights, nowMs);
    this.#told = memory;
    for (const event of events) {
      const cause = whyMoved(this.#state, event, nowMs, this.#rules);
      this.#options.onEvent(cause === null ? event : { ...event, cause });
    }
  }

  #send(): void {
    const { clock, config } = this.#options;
    const unheard = unheardProxies(this.#state, clock.monotonicMs(), this.#rules);
    const more = {
      witnessed: witnessedBy(this.#state),
      moving: this.#movers?.taking.filter((address) => !this.#state.announced.has(address)) ?? [],
      ...this.#strain,
    };
    this.#beats?.send({ ...reportOf(this.#state), hardware: this.#hardware, unheard, ...more }, config().proxies);
  }

  #tellMovers(): void {
    const { passing, rounds } = this.#state;
    const wanted = this.#addresses.map(({ ip, on, move }): WantedAddress => {
      const address = bareIp(ip);
      const machine = passing.get(address)?.machine ?? null;
      const waits = move !== null && mayMisleadRoute(this.#state, address);
      return { ip, on, move, mode: this.#modeOf(address), round: rounds.get(address) ?? 0, machine, waits };
    });
    this.#movers?.tell(wanted, grantedSilenceMs(this.#strain, this.#rules));
  }

  #modeOf(address: string): AddressMode {
    const { claims, announced } = this.#state;
    if (this.#shared.finishing.includes(address)) return "finish";
    if (!claims.has(address)) return "watch";
    if (this.#departure !== "none" || nextEvenMove(this.#state, this.#rules)?.address === address) return "share";
    return claims.get(address) === 0 && !announced.has(address) ? "check" : "hold";
  }

  /** Why its next beats may be late. */
  get #strain(): { readonly overloaded: boolean; readonly reloads: boolean } {
    const isBusy = this.#options.clock.monotonicMs() < this.#busyUntilMs;
    const reloads = this.#isReloading || this.#service.inherited !== null || isBusy;
    return { overloaded: this.#options.isOverloaded(), reloads };
  }

  get #ips(): readonly string[] {
    return this.#addresses.map(({ ip }) => bareIp(ip));
  }

  get #rules(): HolderRules {
    const byCommand = this.#addresses.flatMap(({ ip, move }) => (move === null ? [] : [bareIp(ip)]));
    return { ...holderRulesOf(this.#options.config(), this.#options.self, this.#ips), byCommand };
  }
}
