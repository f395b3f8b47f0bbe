/** Tells whether an address belongs to this machine. */
import { lookup } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import { isLoopback, isWildcard, type Address } from "./address.ts";

/** Returns the addresses of this machine's interfaces. */
export const ownAddresses = (): ReadonlySet<string> =>
  new Set(Object.values(networkInterfaces()).flatMap((some = []) => some.map(({ address }) => address)));

/** A name that nobody can look up may mean this machine. */
export async function mayBeThisMachine(address: Address): Promise<boolean> {
  if (isWildcard(address) || isLoopback(address.host)) return true;
  const own = ownAddresses();
  const found = await lookup(address.host, { all: true }).catch(() => []);
  return found.length === 0 || found.some((one) => isLoopback(one.address) || own.has(one.address));
}
