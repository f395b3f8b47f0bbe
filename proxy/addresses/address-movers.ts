/** Gives this machine floating addresses: those on an interface through the address helper, others by their commands. */
import type { Socket } from "node:net";
import { bareIp } from "../../shared/net/floating-ip.ts";
import type { Member } from "../core/addresses/choose-holders.ts";
import { isIsolated, nextSuspicions, type Suspicions } from "../core/addresses/isolation.ts";
import { AddressCommands, type AddressCommandsOptions } from "./address-commands.ts";
import { AddressHelper, type WantedAddress } from "./address-helper.ts";
import type { KeeperSnapshot } from "./keeper-snapshot.ts";

export interface AddressMoversOptions extends AddressCommandsOptions {
  /** Connects to the address helper. */
  readonly dial: () => Socket;
}

export class AddressMovers {
  readonly #options: AddressMoversOptions;
  readonly #commands: AddressCommands;
  #helper: AddressHelper | null = null;
  #helped: readonly WantedAddress[] = [];
  #suspicions: Suspicions = new Map();

  constructor(options: AddressMoversOptions) {
    this.#options = options;
    this.#commands = new AddressCommands(options);
  }

  /** Returns the state of each address, in the words of the helper; `silent`: the helper does not answer. */
  states(): ReadonlyMap<string, string> {
    const told = this.#helper?.states() ?? new Map(this.#helped.map(({ ip }) => [bareIp(ip), "silent"]));
    const isolated = this.#isolated.map((address) => [address, "isolated"] as const);
    return new Map([...told, ...isolated, ...this.#commands.states()]);
  }

  get isMoving(): boolean {
    return this.#commands.isMoving;
  }

  get taking(): readonly string[] {
    return this.#commands.taking;
  }

  get greeted(): readonly string[] {
    return this.#helper?.addresses("greeted") ?? [];
  }

  /** Finds out from the other living proxies whether this machine is isolated, and which holders have trouble. */
  compareWith(others: readonly Member[]): void {
    this.#commands.failingElsewhere = others.flatMap(({ claims, fitness }) =>
      [...claims.keys()].filter((address) => !fitness.able.includes(address)),
    );
    const ungreeted = this.#helper?.addresses("ungreeted") ?? [];
    this.#suspicions = nextSuspicions(this.#suspicions, ungreeted, others, this.#options.clock.monotonicMs());
  }

  get hasOldHelper(): boolean {
    return this.#helper?.isOld ?? false;
  }

  /** See `AddressHelper.tell`. */
  tell(wanted: readonly WantedAddress[], patienceMs: number): void {
    const helped = wanted.filter(({ on }) => on !== null);
    this.#helped = helped;
    if (helped.length > 0) {
      this.#helper ??= new AddressHelper(this.#options);
      this.#helper.tell(
        helped.map((one) => this.#withIsolated(one)),
        patienceMs,
      );
    } else {
      this.#helper?.close();
      this.#helper = null;
    }
    this.#commands.tell(wanted.filter(({ on }) => on === null));
  }

  /** See `AddressHelper.presume`. */
  presume(states: ReadonlyMap<string, string>): void {
    this.#helper?.presume(states);
  }

  /** Leaves the addresses to a new process, which runs the commands again. Returns the last answer of the helper. */
  passOn(): KeeperSnapshot["helper"] {
    this.#commands.close();
    this.#helper?.passOn();
    const states = this.#helper?.states();
    return states ? [...states] : null;
  }

  close(): void {
    this.#helper?.close();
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
}
