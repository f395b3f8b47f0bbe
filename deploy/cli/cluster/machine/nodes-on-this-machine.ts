/**
 * Finds the configured nodes that run on this machine, by its addresses. A loopback address counts only if the node has
 * no other, because it means a different machine everywhere.
 */
import { lookup } from "node:dns/promises";
import type { Clock } from "../../../../shared/clock.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { isLoopback, isWildcard } from "../../../../shared/net/address.ts";
import { ownAddresses } from "../../../../shared/net/this-machine.ts";
import { withTimeout } from "../../../../shared/deadline.ts";

export interface Machine {
  /** Addresses of the machine's interfaces. */
  readonly addresses: ReadonlySet<string>;
  /** Returns the addresses of a name; none if it is unknown. */
  readonly resolve: (name: string) => Promise<readonly string[]>;
}

/** Time limit, because a silent name server must not delay a command. */
const RESOLVE_MS = 1000;

export const thisMachine = (clock: Clock): Machine => ({
  addresses: ownAddresses(),
  resolve: (name) => withTimeout(addressesOf(name), [], { clock, timeoutMs: RESOLVE_MS }),
});

/** Returns their ids. Never throws. */
export async function nodesOnThisMachine({ hosts, proxies }: Config, machine: Machine): Promise<ReadonlySet<string>> {
  const nodes = [
    ...hosts.map(({ id, control, advertise }) => ({ id, addresses: [control, advertise] })),
    ...proxies.map(({ id, gossip, advertise }) => ({ id, addresses: [gossip, advertise] })),
  ];
  const found = await Promise.all(
    nodes.map(async ({ id, addresses }) => {
      const names = [...new Set(addresses.filter((address) => !isWildcard(address)).map(({ host }) => host))];
      return (await isOwn(names, machine)) ? [id] : [];
    }),
  );
  return new Set(found.flat());
}

async function isOwn(names: readonly string[], machine: Machine): Promise<boolean> {
  const telling = names.filter((name) => !isLoopback(name));
  if (telling.length === 0) return true;
  const resolved = await Promise.all(telling.map((name) => machine.resolve(name)));
  return resolved.flat().some((address) => isLoopback(address) || machine.addresses.has(address));
}

/** An IP address needs no look-up. */
const addressesOf = (name: string): Promise<readonly string[]> =>
  lookup(name, { all: true }).then(
    (found) => found.map(({ address }) => address),
    () => [],
  );

/** Returns a name that all nodes of one machine share. A loopback address says nothing about the machine. */
export function machineOf({ hosts, proxies }: Config, id: string): string {
  const address = hosts.find((one) => one.id === id)?.control ?? proxies.find((one) => one.id === id)?.gossip;
  return address === undefined || isLoopback(address.host) || isWildcard(address) ? id : address.host;
}
