/** Gives this machine floating addresses: those on an interface through the address helper, others by their commands. */
import type { Socket } from "node:net";
import { bareIp } from "../../shared/net/floating-ip.ts";
import { AddressCommands, type AddressCommandsOptions } from "./address-commands.ts";
import { AddressHelper, type WantedAddress } from "./address-helper.ts";

export interface AddressMoversOptions extends AddressCommandsOptions {
  /** Connects to the address helper. */
  readonly dial: () => Socket;
}

export class AddressMovers {
  readonly #options: AddressMoversOptions;
  readonly #commands: AddressCommands;
  #helper: AddressHelper | null = null;
  #helped: readonly string[] = [];

  constructor(options: AddressMoversOptions) {
    this.#options = options;
    this.#commands = new AddressCommands(options);
  }

  /** Returns the state of each address, in the words of the helper; `silent`: the helper does not answer. */
  states(): ReadonlyMap<string, string> {
    const told = this.#helper?.states() ?? new Map(this.#helped.map((address) => [address, "silent"]));
    return new Map([...told, ...this.#commands.states()]);
  }

  get hasOldHelper(): boolean {
    return this.#helper?.isOld ?? false;
  }

  tell(wanted: readonly WantedAddress[]): void {
    const helped = wanted.filter(({ on }) => on !== null);
    this.#helped = helped.map(({ ip }) => bareIp(ip));
    if (helped.length > 0) {
      this.#helper ??= new AddressHelper(this.#options);
      this.#helper.tell(helped);
    } else {
      this.#helper?.close();
      this.#helper = null;
    }
    this.#commands.tell(wanted.filter(({ on }) => on === null));
  }

  close(): void {
    this.#helper?.close();
    this.#commands.close();
  }
}
