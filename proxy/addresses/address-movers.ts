/** Gives this machine floating addresses: those on an interface through the address helper, others by their commands. */
import type { Socket } from "node:net";
import { bareIp } from "../../shared/net/floating-ip.ts";
import type { Member } from "../core/addresses/choose-holders.ts";
import { LISTEN_MS } from "../core/addresses/holder-state.ts";
import { isIsolated, nextSuspicions, type Suspicions } from "../core/addresses/isolation.ts";
import { rivalOf } from "../status/address-status.ts";
import { AddressCommands, type AddressCommandsOptions } from "./address-commands.ts";
import { AddressHelper, type WantedAddress } from "./address-helper.ts";

export interface AddressMoversOptions extends AddressCommandsOptions {
  /** Connects to the address helper. */
  readonly dial: () => Socket;
  /** Returns the addresses of this machine, if this process replaces another one of its proxy. */
  readonly inherited?: () => ReadonlySet<string>;
}

/** By then a new process has claimed what nobody else wants. */
const INHERITED_MS = 2 * LISTEN_MS;

export class AddressMovers {
  readonly #options: AddressMoversOptions;
  readonly #commands: AddressCommands;
  #helper: AddressHelper | null = null;
  #helped: readonly WantedAddress[] = [];
  readonly #inherited: Set<string>;
  readonly #beganMs: number;
  #suspicions: Suspicions = new Map();

  constructor(options: AddressMoversOptions) {
    this.#options = options;
    this.#commands = new AddressCommands(options);
    this.#inherited = new Set(options.inherited?.());
    this.#beganMs = options.clock.monotonicMs();
  }

  /** Returns the state of each address, in the words of the helper; `silent`: the helper does not answer. */
  states(): ReadonlyMap<string, string> {
    const told = this.#helper?.states() ?? new Map(this.#helped.map(({ ip }) => [bareIp(ip), "silent"]));
    const isolated = this.#isolated.map((address) => [address, "isolated"] as const);
    return new Map([...told, ...isolated, ...this.#commands.states()]);
  }

  get greeted(): readonly string[] {
    return this.#helper?.addresses("greeted") ?? [];
  }

  /** Finds out from the other living proxies whether this machine is isolated. */
  compareWith(others: readonly Member[]): void {
    const ungreeted = this.#helper?.addresses("ungreeted") ?? [];
    this.#suspicions = nextSuspicions(this.#suspicions, ungreeted, others, this.#options.clock.monotonicMs());
  }

  get hasOldHelper(): boolean {
    return this.#helper?.isOld ?? false;
  }

  tell(wanted: readonly WantedAddress[]): void {
    const helped = wanted.filter(({ on }) => on !== null);
    this.#helped = helped;
    if (helped.length > 0) {
      this.#helper ??= new AddressHelper(this.#options);
      this.#helper.tell(helped.map((one) => this.#withIsolated(this.#withInherited(one))));
    } else {
      this.#helper?.close();
      this.#helper = null;
    }
    this.#commands.tell(wanted.filter(({ on }) => on === null));
  }

  /** These have a holder. The machine may only have had them for the last connections of the process before. */
  disinherit(addresses: Iterable<string>): void {
    for (const address of addresses) this.#inherited.delete(address);
  }

  /** `isReplaced`: the next process of this proxy gets the addresses that no other proxy has taken. */
  close(isReplaced = false): void {
    this.#helper?.close(this.#helped.filter(({ mode }) => isReplaced && mode === "share"));
    this.#commands.close();
  }

  get #isolated(): readonly string[] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.#suspicions.keys()].filter((address) => isIsolated(this.#suspicions, address, nowMs));
  }

  /** Nobody knows on which side the clients are. So an isolated machine keeps what it has, until it hears the next holder. */
  #withIsolated(wanted: WantedAddress): WantedAddress {
    const address = bareIp(wanted.ip);
    const stays = this.#isolated.includes(address) && this.#helper?.states()?.get(address) === "held";
    return stays && wanted.mode === "watch" ? { ...wanted, mode: "hold" } : wanted;
  }

  /** Keeps an address of the last process while this one still listens for other proxies. */
  #withInherited(wanted: WantedAddress): WantedAddress {
    const address = bareIp(wanted.ip);
    if (!this.#inherited.has(address)) return wanted;
    const isOver = this.#options.clock.monotonicMs() - this.#beganMs >= INHERITED_MS;
    if (wanted.mode === "watch" && !isOver && rivalOf(this.states().get(address)) === null)
      return { ...wanted, mode: "check" };
    this.#inherited.delete(address);
    return wanted;
  }
}
