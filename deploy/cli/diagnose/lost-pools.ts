/**
 * Finds pools for `hotspare status` that the vault still has and no configuration names. The command must also help
 * while the share hangs, so it reads the vault only where a host of this machine has just written to it.
 */
import { knownPools, unconfiguredPools, type UnconfiguredPool } from "../../../host/vault/unconfigured-pools.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import type { ClusterStatus } from "../cluster/cluster-status.ts";
import { withClient } from "../cluster/with-client.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import type { CommandContext } from "../terminal/command.ts";
import { withVault } from "../vault-reader/open-vault.ts";

const PATIENCE_MS = 5000;

/** Returns none if this machine cannot know. Never throws. `own`: ids of the nodes on this machine. */
export async function lostPools(
  config: Config,
  { hosts, pools }: ClusterStatus,
  own: ReadonlySet<string>,
  context: CommandContext,
): Promise<readonly UnconfiguredPool[]> {
  const { clock } = context;
  const writing = hosts.find(({ id, health, vault }) => own.has(id) && health === "up" && vault?.ok === true);
  const host = config.hosts.find(({ id }) => id === writing?.id)?.id;
  if (host === undefined) return [];
  const look = async (): Promise<readonly UnconfiguredPool[]> => {
    const known = knownPools(config, NO_DECISIONS);
    const silent = hosts.flatMap(({ id, health }) => (health === "down" ? [id] : []));
    const found = await withVault(config, { host, clock }, ({ vault }) => unconfiguredPools(vault, known, silent));
    const lost = found.filter(({ pool }) => !pools.some(({ id }) => id === pool));
    if (lost.length === 0) return [];
    // Only hosts know which pools operators have added or forgotten.
    const { decisions } = await withClient(config, context, (client) => client.requireSnapshot());
    const decided = knownPools(config, decisions);
    return lost.filter(({ pool }) => !decided.includes(pool));
  };
  return await withTimeout(look(), [], { clock, timeoutMs: PATIENCE_MS }).catch(() => []);
}
