/**
 * Checks values against one another: ids and addresses are unique, data folders and the vault lie apart, and pools have
 * hosts and routes of their own. Each error names the later of the two entries.
 */
import { relative, isAbsolute, sep } from "node:path";
import { SERVER_DATA, serverOverlap } from "../vault/data-folder.ts";
import { isFolder } from "../vault/vault-place.ts";
import { type Config } from "./settings/config.ts";
import type { ConfigValues } from "./config-values.ts";
import { checkAddresses } from "./floating-addresses.ts";
import { formatDuration } from "./settings/duration.ts";
import { isLoopback, isWildcard, type Address, formatAddress } from "../net/address.ts";
import type { SettingKey } from "./settings/settings.ts";

type Draft = Omit<Config, "hash">;

/** @throws {HotspareError} HS_CONFIG_INVALID for the first broken rule. */
export function checkRules(config: Draft, values: ConfigValues): void {
  checkHostsExist(config, values);
  checkIds(config, values);
  checkWildcards(config, values);
  checkListeners(config, values);
  checkReachable(config, values);
  checkGossip(config, values);
  checkData(config, values);
  checkServerData(config, values);
  checkPreferred(config, values);
  checkRoutes(config, values);
  checkKeyLife(config, values);
  checkGossipTls(config, values);
  checkHookPools(config, values);
  checkTokens(config, values);
  checkOperators(config, values);
  checkAddresses(config, values);
  checkBackupKeys(config, values);
}

function checkHostsExist({ hosts }: Draft, values: ConfigValues): void {
  if (hosts.length === 0) throw values.conflict("hosts", [], "no hosts", "at least one host");
  if (!hosts.some((host) => host.candidate)) {
    throw values.conflict("hosts[].candidate", [0], "false for every host", "at least one host that may be primary");
  }
}

function checkIds({ proxies, hosts, pools }: Draft, values: ConfigValues): void {
  const nodes = new Once(values, "an id that no other node has");
  for (const [at, { id }] of proxies.entries()) nodes.add(id, { key: "proxies[].id", at: [at], name: `proxy ${id}` });
  for (const [at, { id }] of hosts.entries()) nodes.add(id, { key: "hosts[].id", at: [at], name: `host ${id}` });
  const names = new Once(values, "an id that no other pool has");
  for (const [at, { id }] of pools.entries()) names.add(id, { key: "pools[].id", at: [at], name: `pool ${id}` });
}

/** Rejects two listeners on one address. Skips wildcards, because each machine has its own port. */
function checkListeners({ proxies, hosts }: Draft, values: ConfigValues): void {
  const once = new Once(values, "an address that no other listener has");
  const add = (address: Address, key: SettingKey, at: number, name: string): void => {
    if (!isWildcard(address)) once.add(formatAddress(address), { key, at: [at], name });
  };
  for (const [at, { id, listen, http, admin, gossip }] of proxies.entries()) {
    add(listen, "proxies[].listen", at, `proxy ${id}`);
    if (http !== null) add(http, "proxies[].http", at, `proxy ${id}`);
    add(admin, "proxies[].admin", at, `proxy ${id}`);
    if (formatAddress(gossip) !== formatAddress(admin)) add(gossip, "proxies[].gossip", at, `proxy ${id}`);
  }
  for (const [at, { id, listen, control }] of hosts.entries()) {
    add(listen, "hosts[].listen", at, `host ${id}`);
    add(control, "hosts[].control", at, `host ${id}`);
  }
}

/** Rejects two nodes that others reach at one address, because they would be mistaken for one another. */
function checkReachable({ proxies, hosts }: Draft, values: ConfigValues): void {
  const once = new Once(values, "an address that no other node is reached at");
  for (const [at, { id, advertise }] of proxies.entries()) {
    once.add(formatAddress(advertise), { key: "proxies[].advertise", at: [at], name: `proxy ${id}` });
  }
  for (const [at, { id, advertise }] of hosts.entries()) {
    once.add(formatAddress(advertise), { key: "hosts[].advertise", at: [at], name: `host ${id}` });
  }
}

/** Rejects a gossip address that proxies on other machines cannot reach. */
function checkGossip({ proxies }: Draft, values: ConfigValues): void {
  const machines = new Set(proxies.map(({ advertise }) => advertise.host).filter((host) => !isLoopback(host)));
  const at = proxies.findIndex(({ gossip }) => isLoopback(gossip.host));
  const gossip = proxies[at]?.gossip;
  if (machines.size < 2 || gossip === undefined) return;
  const accepted = "an address at which the proxies on other machines reach this one";
  throw values.conflict("proxies[].gossip", [at], formatAddress(gossip), accepted);
}

function checkWildcards({ proxies, hosts }: Draft, values: ConfigValues): void {
  const refuse = (address: Address, key: SettingKey, at: number): void => {
    if (!isWildcard(address)) return;
    const hint = key.endsWith(".advertise") && !values.isWritten(key, at) ? ". Add this key beside listen" : "";
    const accepted = `an address at which other machines reach this node${hint}`;
    throw values.conflict(key, [at], formatAddress(address), accepted);
  };
  for (const [at, proxy] of proxies.entries()) {
    refuse(proxy.advertise, "proxies[].advertise", at);
    refuse(proxy.gossip, "proxies[].gossip", at);
  }
  for (const [at, host] of hosts.entries()) {
    refuse(host.advertise, "hosts[].advertise", at);
    refuse(host.control, "hosts[].control", at);
  }
}

/** Compares only the names, because the share may not be mounted here. Hosts on different machines may use the same path. */
function checkData({ hosts, vault }: Draft, values: ConfigValues): void {
  const once = new Once(values, "a folder that no other host at this address has");
  for (const [at, { id, data, listen, vault: mount }] of hosts.entries()) {
    for (const directory of [vault.directory, mount ?? vault.directory]) {
      if (!isFolder(directory) || !isWithin(directory, data)) continue;
      throw values.conflict("hosts[].data", [at], data, `a folder outside the vault ${directory}`);
    }
    once.add(`${listen.host} ${data}`, { key: "hosts[].data", at: [at], name: `host ${id}` });
  }
}

/** As `checkData`, by name. Each host also follows links when it starts. */
function checkServerData({ pools, hosts, vault, backup }: Draft, values: ConfigValues): void {
  const members = vault.members.map(({ folder }) => folder);
  for (const [at, { data: server }] of pools.entries()) {
    if (server === null) continue;
    const other = pools
      .slice(0, at)
      .find(({ data }) => data !== null && (isWithin(data, server) || isWithin(server, data)));
    if (other !== undefined)
      throw values.conflict(
        "pools[].data",
        [at],
        server,
        `a folder apart from ${other.data}, which pool ${other.id} has`,
      );
    const inside = backup.findIndex(({ to }) => `${to}/`.startsWith(`${server}/`));
    const outside = `a place outside ${server}, or each backup would contain the ones before it`;
    if (inside !== -1) throw values.conflict("backup[].to", [inside], backup[inside]?.to ?? "", outside);
    for (const { data, vault: mount } of hosts) {
      const vaults = [...members, vault.directory, mount ?? vault.directory].filter(isFolder);
      const overlap = serverOverlap(server, { data, vaults });
      if (overlap !== null) throw values.conflict("pools[].data", [at], `${server}, which ${overlap}`, SERVER_DATA);
    }
  }
}

/** A backup of an encrypted vault must not be its copy in clear by mistake. */
function checkBackupKeys({ vault, backup }: Draft, values: ConfigValues): void {
  const open = backup.findIndex(({ key }) => key === null);
  if (vault.key === null || open === -1) return;
  throw values.conflict("backup[].key", [open], "nothing", "a key, because vault.key encrypts the vault");
}

function checkPreferred({ pools, hosts }: Draft, values: ConfigValues): void {
  const candidates = hosts.filter((host) => host.candidate).map((host) => host.id);
  const accepted = `hosts that may be primary, each once: ${candidates.join(", ")}`;
  for (const [at, { preferred }] of pools.entries()) {
    const wrong = preferred.find((id, index) => !candidates.includes(id) || preferred.indexOf(id) !== index);
    if (wrong !== undefined) throw values.conflict("pools[].preferred", [at], wrong, accepted);
  }
}

function checkRoutes({ pools }: Draft, values: ConfigValues): void {
  const once = new Once(values, "a host and path that no other route has");
  for (const [at, { id, routes }] of pools.entries()) {
    for (const [index, { host, path }] of routes.entries()) {
      once.add(`${host ?? ""}${path}`, { key: "pools[].routes[].path", at: [at, index], name: `pool ${id}` });
    }
  }
}

/** A request that waits longer than its key lives could not be told from a new one. */
function checkKeyLife({ pools }: Draft, values: ConfigValues): void {
  for (const [at, { park, idempotency }] of pools.entries()) {
    if (idempotency.proxyMs > park.waitMs) continue;
    const key = values.isWritten("pools[].idempotency.proxy", at) ? "pools[].idempotency.proxy" : "idempotency.proxy";
    const accepted = `more than park.wait, which is ${formatDuration(park.waitMs)}`;
    throw values.conflict(key, [at], formatDuration(idempotency.proxyMs), accepted);
  }
}

/** One listener has one certificate and one CA, so both sections must match. */
function checkGossipTls({ proxies, tls: { admin, control } }: Draft, values: ConfigValues): void {
  const shared = proxies.findIndex((proxy) => formatAddress(proxy.gossip) === formatAddress(proxy.admin));
  const alike = (admin === null) === (control === null) && (admin?.ca ?? null) === (control?.ca ?? null);
  if (proxies.length < 2 || shared === -1 || alike) return;
  const accepted = "tls.admin and tls.control with the same ca, or neither, or a gossip address of its own";
  throw values.conflict("proxies[].gossip", [shared], "the admin address, with other TLS than tls.control", accepted);
}

function checkHookPools({ hooks, pools }: Draft, values: ConfigValues): void {
  const known = pools.map(({ id }) => id);
  for (const [at, hook] of hooks.entries()) {
    const wrong = hook.pools?.find((id) => !known.includes(id));
    if (wrong !== undefined)
      throw values.conflict("hooks[].pools", [at], wrong, `pools that there are: ${known.join(", ")}`);
  }
}

function checkOperators({ operators }: Draft, values: ConfigValues): void {
  const once = new Once(values, "an id that no other operator has");
  for (const [at, { id }] of operators.entries())
    once.add(id, { key: "operators[].id", at: [at], name: `operator ${id}` });
}

/** Rejects spaces that other machines reach without a token, unless the configuration allows it explicitly. */
function checkTokens({ tokens, proxies, pools }: Draft, values: ConfigValues): void {
  const once = new Once(values, "an id that no other token has");
  for (const [at, { id }] of tokens.entries()) once.add(id, { key: "tokens[].id", at: [at], name: `token ${id}` });
  const open = proxies.find(({ listen }) => !isLoopback(listen.host));
  const spaces = pools.find(({ app }) => app === "spaces");
  if (tokens.length > 0 || open === undefined || spaces === undefined) return;
  const found = `none, and other machines reach the spaces of pool ${spaces.id} at ${formatAddress(open.listen)} (${open.id})`;
  throw values.conflict("tokens", [], found, OPEN_TO_ALL);
}

const OPEN_TO_ALL =
  "at least one token, which `hotspare token` makes; if something else guards the proxies: " +
  '{ id: everybody, sha256: none, spaces: "*", rights: [read, write, manage] }';

interface Owner {
  readonly key: SettingKey;
  readonly at: readonly number[];
  /** The node or pool, for the error message. */
  readonly name: string;
}

/** Accepts each value once. A second use is an error that names both owners. */
class Once {
  readonly #owners = new Map<string, Owner>();
  readonly #values: ConfigValues;
  readonly #accepted: string;

  constructor(values: ConfigValues, accepted: string) {
    this.#values = values;
    this.#accepted = accepted;
  }

  add(value: string, owner: Owner): void {
    const first = this.#owners.get(value);
    if (first) {
      const found = `${value} of both ${first.name} and ${owner.name}`;
      throw this.#values.conflict(owner.key, owner.at, found, this.#accepted);
    }
    this.#owners.set(value, owner);
  }
}

function isWithin(outer: string, inner: string): boolean {
  const path = relative(outer, inner);
  return path === "" || (path !== ".." && !path.startsWith(`..${sep}`) && !isAbsolute(path));
}
