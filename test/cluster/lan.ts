/**
 * Machines with one cable each to a common switch, as network namespaces. The switch is a namespace, too, so nothing
 * touches the network of the machine that runs the test. Needs root and `ip`.
 */
import { runProgram } from "../chaos/run-program.ts";

/** Runs a program with the capabilities that the unit of the address helper grants, and no others. */
export const AS_HELPER = ["setpriv", "--bounding-set", "-all,+net_admin,+net_raw"] as const;

const PREFIX = "hs-lan-";
const NETWORK = "198.18.77";
const NETWORK_6 = "fd00:77";

let made = 0;

export class Lan {
  readonly #name: string;
  readonly #ids: readonly string[];
  readonly #remove = (): void => this.remove();
  #removed = false;

  /** @throws if the machine does not allow it. Leaves nothing behind then. */
  constructor(ids: readonly string[]) {
    made += 1;
    this.#name = `${PREFIX}${process.pid}-${made}`;
    this.#ids = ids;
    process.once("exit", this.#remove);
    try {
      runProgram("ip", ["netns", "add", this.#switch]);
      this.#addBridge("bridge");
      for (const id of ids) this.#connect(id);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** The machine's own address. */
  address(id: string): string {
    return `${NETWORK}.${this.#ids.indexOf(id) + 1}`;
  }

  /** An address that no machine has. */
  floating(number: number, version: "IPv4" | "IPv6" = "IPv4"): string {
    return version === "IPv4" ? `${NETWORK}.${200 + number}` : `${NETWORK_6}::${200 + number}`;
  }

  launcher(id: string): readonly string[] {
    return ["ip", "netns", "exec", this.namespace(id)];
  }

  namespace(id: string): string {
    return `${this.#name}-${id}`;
  }

  /** Returns the machine's addresses with their lifetimes, as `ip` shows them. */
  addresses(id: string): string {
    return runProgram("ip", ["-n", this.namespace(id), "addr", "show", "dev", "eth0"]);
  }

  run(id: string, ...command: readonly string[]): string {
    const [program = "", ...args] = [...this.launcher(id), ...command];
    return runProgram(program, args);
  }

  /** Pulls the machine's cable at the switch, so that it notices nothing. */
  cut(id: string): void {
    this.#ip(this.#switch, "link", "set", "dev", id, "nomaster");
  }

  /** Unlike with `cut`, the machine notices that its link is gone. */
  unplug(id: string): void {
    this.#ip(this.#switch, "link", "set", "dev", id, "down");
  }

  /** Lets these machines hear only one another, until they are healed. */
  split(ids: readonly string[]): void {
    this.#addBridge("part");
    for (const id of ids) this.#ip(this.#switch, "link", "set", "dev", id, "master", "part");
  }

  /** From now on these machines reach one another over a second cable, with the same addresses. */
  addSecondNetwork(ids: readonly string[]): void {
    this.#addBridge("second");
    for (const id of ids) {
      const own = this.namespace(id);
      this.#ip(own, "link", "add", "eth1", "type", "veth", "peer", "name", `${id}-2`, "netns", this.#switch);
      this.#ip(this.#switch, "link", "set", "dev", `${id}-2`, "master", "second", "up");
      this.#ip(own, "addr", "add", this.address(id), "dev", "eth1");
      this.#ip(own, "link", "set", "eth1", "up");
      for (const other of ids) if (other !== id) this.#ip(own, "route", "add", this.address(other), "dev", "eth1");
    }
  }

  heal(id: string): void {
    this.#ip(this.#switch, "link", "set", "dev", id, "master", "bridge");
  }

  remove(): void {
    if (this.#removed) return;
    this.#removed = true;
    process.off("exit", this.#remove);
    for (const id of [...this.#ids, "switch"]) {
      try {
        runProgram("ip", ["netns", "del", this.namespace(id)]);
      } catch {
        // It was never created.
      }
    }
  }

  get #switch(): string {
    return this.namespace("switch");
  }

  #ip(namespace: string, ...args: readonly string[]): void {
    runProgram("ip", ["-n", namespace, ...args]);
  }

  #addBridge(name: string): void {
    this.#ip(this.#switch, "link", "add", "name", name, "type", "bridge", "forward_delay", "0");
    this.#ip(this.#switch, "link", "set", "dev", name, "up");
  }

  #connect(id: string): void {
    const own = this.namespace(id);
    const number = this.#ids.indexOf(id) + 1;
    runProgram("ip", ["netns", "add", own]);
    this.#ip(own, "link", "add", "eth0", "type", "veth", "peer", "name", id, "netns", this.#switch);
    this.#ip(this.#switch, "link", "set", "dev", id, "master", "bridge", "up");
    this.#ip(own, "addr", "add", `${NETWORK}.${number}/24`, "dev", "eth0");
    this.#ip(own, "addr", "add", `${NETWORK_6}::${number}/64`, "dev", "eth0", "nodad");
    for (const device of ["lo", "eth0"]) this.#ip(own, "link", "set", device, "up");
  }
}

/** Tries whether this machine allows it; returns the reason if not. */
export function whyNoLan(): string | null {
  try {
    new Lan(["trial"]).remove();
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}
