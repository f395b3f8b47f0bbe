/** Finds a floating address on the wrong interface of this machine, or on none: its clients would hear nothing of it. */
import { BlockList, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import type { OwnedAddress } from "../../../../../shared/config/floating-addresses.ts";
import { bareIp } from "../../../../../shared/net/floating-ip.ts";

/** An address of this machine. */
export interface OwnAddress {
  readonly on: string;
  /** With the length of its netmask. */
  readonly cidr: string;
}

export const ownAddresses = (): readonly OwnAddress[] =>
  Object.entries(networkInterfaces()).flatMap(([on, found = []]) =>
    found.flatMap(({ cidr }) => (cidr === null ? [] : [{ on, cidr }])),
  );

/**
 * Returns the interfaces in whose network the address is, if `on` is none of them. Empty: `on` fits, or the machine has no
 * address of that network, which may be right.
 */
export function betterInterfaces(ip: string, on: string, own: readonly OwnAddress[]): readonly string[] {
  const address = bareIp(ip);
  const around = own.filter(({ cidr }) => bareIp(cidr) !== address && isIn(address, cidr)).map((one) => one.on);
  return around.includes(on) ? [] : [...new Set(around)];
}

const PRIVATE = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"];

/** Returns whether a router would lead the address here in vain. A cloud may translate a public one, but not that of a pool. */
export function isMissing({ ip, pool }: Pick<OwnedAddress, "ip" | "pool">, own: readonly OwnAddress[]): boolean {
  const address = bareIp(ip);
  const isRouted = pool !== null || PRIVATE.some((network) => isIn(address, network));
  return isRouted && !own.some(({ cidr }) => isIn(address, `${bareIp(cidr)}/${isIPv6(bareIp(cidr)) ? 128 : 32}`));
}

function isIn(address: string, cidr: string): boolean {
  const type = isIPv6(address) ? "ipv6" : "ipv4";
  const [network = "", length = ""] = cidr.split("/");
  if (isIPv6(network) !== isIPv6(address)) return false;
  const list = new BlockList();
  list.addSubnet(network, Number(length), type);
  return list.check(address, type);
}
