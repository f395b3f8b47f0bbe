/** Tells whether an address belongs to this machine. */
import { lookup } from "node:dns/promises";
import { SocketAddress } from "node:net";
import { networkInterfaces } from "node:os";
import { linesIn } from "../local-files.ts";
import { isLoopback, isWildcard, type Address } from "./address.ts";

/** Returns the addresses of this machine's interfaces. */
export const ownAddresses = (): ReadonlySet<string> =>
  new Set([
    ...Object.values(networkInterfaces()).flatMap((some = []) => some.map(({ address }) => address)),
    ...addressesOfLinux(),
  ]);

/** Node.js leaves out an interface whose cable is pulled. */
function addressesOfLinux(): readonly string[] {
  const routes = linesIn("/proc/net/fib_trie").join("\n");
  const long = linesIn("/proc/net/if_inet6").flatMap((line) => line.slice(0, 32).match(/.{4}/g)?.join(":") ?? []);
  return [
    ...(routes.match(/[\d.]+(?=\s+\/32 host LOCAL)/g) ?? []),
    ...long.map((address) => new SocketAddress({ address, family: "ipv6" }).address),
  ];
}

/** A name that nobody can look up may mean this machine. */
export async function mayBeThisMachine(address: Address): Promise<boolean> {
  if (isWildcard(address) || isLoopback(address.host)) return true;
  const own = ownAddresses();
  const found = await lookup(address.host, { all: true }).catch(() => []);
  return found.length === 0 || found.some((one) => isLoopback(one.address) || own.has(one.address));
}
