/** Looks for pools that the vault has and no configuration names, for commands that hosts have already answered. */
import { knownPools, unconfiguredPools, type UnconfiguredPool } from "../../../host/vault/unconfigured-pools.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { ClusterSnapshot } from "../cluster/cluster-client.ts";
import { glanceAtVault } from "../vault-reader/open-vault.ts";

/** Returns none if this machine does not reach the vault. */
export function lostInVault(
  config: Config,
  { decisions, hosts }: ClusterSnapshot,
  clock: Clock,
): Promise<readonly UnconfiguredPool[]> {
  const silent = hosts.flatMap(({ host, report }) => (report === null ? [host.id] : []));
  return glanceAtVault(config, clock, (vault) => unconfiguredPools(vault, knownPools(config, decisions), silent), []);
}
