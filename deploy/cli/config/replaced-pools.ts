/**
 * Finds out for `hotspare config check` whether a file begins an empty pool while one with data loses its line, as after a
 * typing error in an id. Only reads the vault, and asks no node for its state, because the file may not be in use yet.
 */
import { describePool, knownPools, listPools } from "../../../host/vault/unconfigured-pools.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import type { CommandContext } from "../terminal/command.ts";
import { glanceAtVault } from "../vault-reader/open-vault.ts";

/** Returns a warning; `null`: there is no such pool, or the vault does not answer this machine in time. Never throws. */
export async function replacedPools(config: Config, { clock }: CommandContext): Promise<string | null> {
  if (config.vault.id === null) return null;
  return await glanceAtVault(config, clock, (vault) => compare(config, vault), null);
}

async function compare(config: Config, vault: Vault): Promise<string | null> {
  const there = await listPools(vault);
  const begun = config.pools.filter(({ id }) => !there.includes(id));
  if (begun.length === 0) return null;
  const decisions = (await new RevisionLog(vault).newest())?.decisions ?? NO_DECISIONS;
  const known = knownPools(config, decisions);
  const lost: string[] = [];
  for (const pool of there.filter((id) => !known.includes(id))) {
    const found = await describePool(vault, pool);
    if (found?.hasData) lost.push(`${pool} (${found.isImported ? "imported" : `${found.writes ?? "unknown"} writes`})`);
  }
  if (lost.length === 0) return null;
  const beginnings = begun.map(
    ({ id, data }) => `pool ${id} begins ${data === null ? "empty" : `with what ${data} has`}`,
  );
  return `with this file nobody serves the data of pool ${lost.join(", ")}, and ${beginnings.join(", and ")}: if you have changed an id, write the old one again`;
}
