/**
 * Finds settings with which a node goes on running, but could not start again. They are no rules of the file: other nodes must
 * start with it, and a proxy must apply that its last operator was removed. Pure.
 */
import type { Config, ProxyConfig } from "../config/settings/config.ts";
import { HotspareError } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import { formatAddress, isLoopback, isWildcard, type Address } from "../net/address.ts";

/** @param node the only one to look at; without it, all. */
export function startObstacles(config: Config, node?: NodeId): readonly HotspareError[] {
  const isAsked = ({ id }: { readonly id: NodeId }): boolean => node === undefined || id === node;
  const [proxies, hosts] = [config.proxies.filter(isAsked), config.hosts.filter(isAsked)];
  return [
    ...proxies.map((proxy) => unguardedAdmin(config, proxy)),
    ...proxies.flatMap(({ listen, admin, gossip }) => [
      sharedPort(config, "proxies[].admin", admin, listen),
      sharedPort(config, "proxies[].gossip", gossip, listen),
    ]),
    ...hosts.map(({ listen, control }) => sharedPort(config, "hosts[].control", control, listen)),
  ].filter((obstacle) => obstacle !== null);
}

/** @throws {HotspareError} HS_CONFIG_INVALID if other machines could reach the admin listener without TLS or a token. */
export function requireGuard(config: Config, proxy: ProxyConfig): void {
  const error = unguardedAdmin(config, proxy);
  if (error !== null) throw error;
}

const unguardedAdmin = (config: Config, { admin }: ProxyConfig): HotspareError | null =>
  isLoopback(admin.host) || (config.tls.admin !== null && config.operators.length > 0)
    ? null
    : invalid(config, "proxies[].admin", admin, "a loopback address; with tls.admin and operators also another one");

const sharedPort = (config: Config, key: string, address: Address, listen: Address): HotspareError | null =>
  address.port === listen.port && (covers(listen, address) || covers(address, listen))
    ? invalid(config, key, address, `another port than that of listen, ${formatAddress(listen)}`)
    : null;

/** `::` takes the port for both versions of IP. */
const covers = (one: Address, other: Address): boolean =>
  isWildcard(one) && (one.host === "::" || !other.host.includes(":"));

/** A configuration that was read no longer knows its lines, so the message has none. */
function invalid({ file }: Config, key: string, address: Address, accepted: string): HotspareError {
  const found = formatAddress(address);
  const message = `${file}: ${key}: found ${found}, expected ${accepted}`;
  return new HotspareError("HS_CONFIG_INVALID", { file, line: 0, key, found, accepted }, { message });
}
