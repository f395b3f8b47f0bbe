/**
 * Combines a copy of `hotspare.yaml` with the operators' decisions: removes nodes that were removed and pools that were
 * forgotten, and adds those that were added. The hash is that of the result, so nodes agree even if their copies of the
 * file differ for a while.
 *
 * Ignores a decision that would produce an invalid configuration. Pure.
 */
import { isHotspareError } from "../errors.ts";
import { poolDecisions, type Decisions } from "../formats/revisions/decisions.ts";
import type { ReaddressedPool } from "../formats/revisions/pool-decisions.ts";
import type { NodeRegistration } from "../config/node-registration.ts";
import type { PoolRegistration } from "../config/pool-registration.ts";
import { addressesText } from "../config/floating-addresses.ts";
import { configHash } from "../config/config-hash.ts";
import { checkRules } from "../config/config-rules.ts";
import { ConfigValues } from "../config/config-values.ts";
import type { Config, HostConfig, PoolConfig } from "../config/settings/config.ts";
import { preferredByMode } from "../config/pool-of.ts";
import { registeredNode } from "../config/registered-node.ts";
import { registeredPool } from "../config/registered-pool.ts";

export function effectiveConfig(file: Config, decisions: Decisions): Config {
  const pools = poolDecisions(decisions);
  // Adds pools last, because they may prefer hosts that are added with them.
  const steps: readonly ((config: Config) => Config)[] = [
    ...pools.forgotten.map((id) => (config: Config) => withoutPool(config, id)),
    ...decisions.removed.map((id) => (config: Config) => withoutNode(config, id)),
    ...decisions.added.map((node) => (config: Config) => withNode(config, node)),
    ...pools.added.map((pool) => (config: Config) => withPool(config, pool)),
    ...(pools.readdressed ?? []).map((pool) => (config: Config) => withAddresses(config, pool)),
  ];
  const sum = steps.reduce((config, step) => rightOr(step(config), config), file);
  if (sum.pools.length === 0) return effectiveConfig(file, keepingLast(decisions, file));
  return sum === file ? file : { ...sum, hash: configHash(sum) };
}

/** Keeps the last pool, because a file without pools would have `main`. */
function keepingLast(decisions: Decisions, { pools }: Config): Decisions {
  const known = poolDecisions(decisions);
  const forgotten = known.forgotten.filter((id) => id !== pools.at(-1)?.id);
  return { ...decisions, pools: { ...known, forgotten } };
}

/** Returns why a pool cannot be added to the configuration; `null`: it can. */
export function additionProblem(config: Config, registration: PoolRegistration): string | null {
  const sum = withPool(config, registration);
  if (sum === config) return "it already exists, or is not valid in a configuration file";
  return ruleProblem(sum, config);
}

/** Returns why a pool cannot get these addresses; `null`: it can. */
export const addressProblem = (config: Config, readdressed: ReaddressedPool): string | null =>
  ruleProblem(withAddresses(config, readdressed), config);

function ruleProblem(sum: Config, config: Config): string | null {
  try {
    checkRules(sum, nothingWritten(config.file));
    return null;
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    const { key, found, accepted } = error.details;
    return `${key}: found ${found}, expected ${accepted}`;
  }
}

/** Keeps the pool of the file if both have one of this name. */
function withPool(config: Config, registration: PoolRegistration): Config {
  const { hosts, pools, poolDefaults } = config;
  if (pools.some(({ id }) => id === registration.id)) return config;
  const registered = registeredPool(registration, config.file);
  if (registered === null) return config;
  const pool = preferring({ ...poolDefaults, ...registered }, hosts, pools.length);
  return { ...config, pools: [...pools, pool] };
}

/** Keeps addresses that somebody has written into the file since then. */
function withAddresses(config: Config, { pool: wanted, former, addresses: written }: ReaddressedPool): Config {
  const addresses = written.map((address) => ({ ...address, move: null }));
  const pool = config.pools.find(({ id }) => id === wanted);
  const present = pool === undefined ? null : addressesText(pool.addresses);
  if (present === null || present === addressesText(addresses) || !former.includes(present)) return config;
  return { ...config, pools: config.pools.map((one) => (one === pool ? { ...one, addresses } : one)) };
}

/** Also removes the pool from hooks. */
function withoutPool(config: Config, gone: string): Config {
  const pools = config.pools.filter(({ id }) => id !== gone);
  if (pools.length === config.pools.length) return config;
  const hooks = config.hooks.map((hook) => ({ ...hook, pools: hook.pools?.filter((id) => id !== gone) ?? null }));
  return { ...config, hooks, pools: pools.map((pool, at) => preferring(pool, config.hosts, at)) };
}

/** Keeps a node that keeps a part of the vault, because nobody would find its member. */
function withoutNode(config: Config, gone: string): Config {
  if (!hasNode(config, gone) || config.vault.members.some(({ id }) => id === gone)) return config;
  const hosts = config.hosts.filter(({ id }) => id !== gone);
  const proxies = config.proxies.filter(({ id }) => id !== gone);
  return { ...config, proxies, hosts, pools: config.pools.map((pool, at) => preferring(pool, hosts, at)) };
}

/** Keeps the node of the file if both have one of this name. */
function withNode(config: Config, registration: NodeRegistration): Config {
  const node = hasNode(config, registration.id) ? null : registeredNode(registration, config.file);
  if (node === null) return config;
  if (node.kind === "proxy") return { ...config, proxies: [...config.proxies, node.proxy] };
  const hosts = [...config.hosts, node.host];
  return { ...config, hosts, pools: config.pools.map((pool, at) => preferring(pool, hosts, at)) };
}

/** Keeps a written order of hosts, without those that were removed. */
function preferring(pool: PoolConfig, hosts: readonly HostConfig[], at: number): PoolConfig {
  const written = pool.writtenPreferred.filter((id) => hosts.some((host) => host.id === id));
  return { ...pool, preferred: written.length > 0 ? written : preferredByMode(hosts, at), writtenPreferred: written };
}

const hasNode = ({ hosts, proxies }: Config, wanted: string): boolean =>
  [...hosts, ...proxies].some(({ id }) => id === wanted);

function rightOr(config: Config, otherwise: Config): Config {
  if (config === otherwise) return otherwise;
  try {
    checkRules(config, nothingWritten(config.file));
    return config;
  } catch (error) {
    if (isHotspareError(error)) return otherwise;
    throw error;
  }
}

/** An empty file for the rules, which need values only for error messages that nobody sees here. */
const nothingWritten = (file: string): ConfigValues =>
  new ConfigValues({ file, values: new Map(), lengths: new Map(), lines: new Map() });
