/** Builds the new node from the command line, and the cluster's configuration with it. */
import { isIPv4 } from "node:net";
import { dirname, resolve } from "node:path";
import type { Config, HostConfig } from "../../../shared/config/settings/config.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import { registeredNode, type RegisteredNode } from "../../../shared/config/registered-node.ts";
import { HotspareError, misused } from "../../../shared/errors.ts";
import { parseNodeId, type NodeId } from "../../../shared/ids.ts";
import { formatAddress, isLoopback, isWildcard, parseAddress, type Address } from "../../../shared/net/address.ts";
import type { Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { NodeRegistration } from "../../../shared/config/node-registration.ts";

export interface NewNodeOptions {
  readonly id: string;
  readonly listen: string;
  readonly advertise?: string;
  readonly proxy?: true;
  readonly control?: string;
  readonly data?: string;
  readonly vault?: string;
  /** Commander's `--no-candidate`. */
  readonly candidate: boolean;
  readonly admin?: string;
  readonly gossip?: string;
}

const ADDRESSES = ["listen", "advertise", "control", "admin", "gossip"] as const;

const DEFAULTS: Readonly<Record<string, string>> = {
  advertise: ". Its default is --listen",
  gossip: ". Its default is --admin",
};

export class NewNode {
  readonly id: NodeId;
  readonly registration: NodeRegistration;
  readonly #node: RegisteredNode;

  /**
   * @param file future path of its configuration.
   * @throws {HotspareError} HS_USAGE, HS_ID_INVALID, HS_CONFIG_INVALID.
   */
  constructor(options: NewNodeOptions, file: string) {
    this.id = parseNodeId(options.id);
    this.registration = options.proxy ? proxyOf(options) : hostOf(options, file);
    const node = registeredNode(this.registration, file);
    if (node === null) throw misused(`${invalidAddress(options)}, expected host:port, such as 10.0.0.4:7100`);
    checkAddresses(node, file);
    const vault = options.vault === undefined ? null : resolve(options.vault);
    this.#node = node.kind === "host" ? { ...node, host: { ...node.host, vault } } : node;
  }

  /** `null`: a proxy, which needs no vault. */
  get host(): HostConfig | null {
    return this.#node.kind === "host" ? this.#node.host : null;
  }

  /** Returns why other machines may not reach this node; `null`: they may. A cluster on one machine has only such addresses. */
  get doubt(): string | null {
    const { host } = this;
    if (host === null || !isLoopback(host.advertise.host) || isLoopback(host.control.host)) return null;
    return `proxies on other machines cannot reach ${formatAddress(host.advertise)}. If there are any, give --listen the address of this machine, as --control has it`;
  }

  /**
   * Returns a warning if the node would listen on an address that is not among `own`. No error, because a script may join from
   * another container. The `listen` of a proxy may be a floating address.
   */
  foreignAddress(own: ReadonlySet<string>): string | null {
    const node = this.#node;
    const bound = node.kind === "host" ? [node.host.listen, node.host.control] : [node.proxy.admin, node.proxy.gossip];
    const foreign = bound.find(
      (one) => isIPv4(one.host) && !isLoopback(one.host) && !isWildcard(one) && !own.has(one.host),
    );
    if (foreign === undefined) return null;
    const found = [...own].filter((one) => isIPv4(one) && !isLoopback(one)).join(", ") || "none in a network";
    return `${this.id} cannot listen on ${foreign.host}, because this machine does not have that address; it has ${found}. If it has joined with a wrong one, run hotspare node offline and node remove, delete its entry here, and join again`;
  }

  /**
   * Returns the configuration from the file, the operators' decisions and this node, in this order. The result is not
   * checked yet.
   * @throws {HotspareError} HS_DECISION_REFUSED if another node already has this name.
   */
  draft(file: Config, decisions: Decisions): Config {
    const sum = effectiveConfig(file, decisions);
    if (this.#isIn(sum, "Choose another id, or remove that node first")) return this.#inPlace(sum);
    // The entry of a removed node would count again with its name, because the file goes before a registration.
    this.#isIn(
      file,
      "It was removed, but hotspare.yaml still has it. Delete it there on each machine, or choose another id",
    );
    return this.#node.kind === "host"
      ? { ...sum, hosts: [...sum.hosts, this.#node.host] }
      : { ...sum, proxies: [...sum.proxies, this.#node.proxy] };
  }

  /** @throws {HotspareError} HS_DECISION_REFUSED with `advice`, if the name is there with other addresses. */
  #isIn({ hosts, proxies }: Config, advice: string): boolean {
    const known = [...hosts, ...proxies].find(({ id }) => id === this.id);
    if (known === undefined) return false;
    const own = this.#node.kind === "host" ? this.#node.host : this.#node.proxy;
    const same = ADDRESSES.every((key) => JSON.stringify(valueOf(known, key)) === JSON.stringify(valueOf(own, key)));
    if (same) return true;
    const reason = `there is already a node ${this.id} with other addresses. ${advice}`;
    throw new HotspareError("HS_DECISION_REFUSED", { reason });
  }

  /** Replaces the paths by those of this machine. */
  #inPlace(sum: Config): Config {
    const own = this.host;
    if (own === null) return sum;
    const { data, vault } = own;
    return { ...sum, hosts: sum.hosts.map((host) => (host.id === this.id ? { ...host, data, vault } : host)) };
  }
}

/** The configuration has these rules, too. But it arrives only when the token is used up, and its errors name no option. */
function checkAddresses(node: RegisteredNode, file: string): void {
  const { listen, advertise } = node.kind === "host" ? node.host : node.proxy;
  const others =
    node.kind === "host" ? { control: node.host.control } : { admin: node.proxy.admin, gossip: node.proxy.gossip };
  const refuse = (option: string, address: Address, accepted: string): never => {
    const details = { file, line: 0, key: `--${option}`, found: formatAddress(address), accepted };
    throw new HotspareError("HS_CONFIG_INVALID", details, {
      message: `${details.key}: found ${details.found}, expected ${accepted}`,
    });
  };
  for (const [option, address] of Object.entries({ ...others, advertise })) {
    if (option !== "admin" && isWildcard(address))
      refuse(option, address, `an address at which other machines reach this node${DEFAULTS[option] ?? ""}`);
    if (option !== "advertise" && !isWildcard(address) && formatAddress(address) === formatAddress(listen))
      refuse(option, address, "another port than that of --listen");
  }
}

function invalidAddress(options: NewNodeOptions): string {
  const wrong = ADDRESSES.find((key) => options[key] !== undefined && parseAddress(options[key]) === null);
  return wrong === undefined ? "found an invalid address" : `--${wrong}: found ${options[wrong]}`;
}

function hostOf(options: NewNodeOptions, file: string): NodeRegistration {
  const { id, listen, advertise = listen, control, candidate, data = `data/${id}` } = options;
  if (control === undefined) throw misused("join needs --control, the address of this host for other nodes");
  if ((options.admin ?? options.gossip) !== undefined) throw misused("--admin and --gossip are for --proxy");
  return { kind: "host", id, listen, control, advertise, data: resolve(dirname(file), data), candidate };
}

function proxyOf(options: NewNodeOptions): NodeRegistration {
  const { id, listen, advertise = listen, admin, gossip = admin } = options;
  if (admin === undefined || gossip === undefined) throw misused("join --proxy needs --admin");
  const ofHosts = options.control ?? options.data ?? options.vault;
  if (ofHosts !== undefined || !options.candidate)
    throw misused("--control, --data, --vault and --no-candidate are for hosts");
  return { kind: "proxy", id, listen, admin, advertise, gossip };
}

const valueOf = (node: object, key: string): unknown => (node as Readonly<Record<string, unknown>>)[key];
