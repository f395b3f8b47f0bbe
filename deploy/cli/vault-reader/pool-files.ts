/** Lists the names of a pool's files in the vault. A name alone guarantees nothing. */
import { listCheckpoints } from "../../../shared/formats/checkpoint/list-checkpoints.ts";
import type { CheckpointId } from "../../../shared/formats/checkpoint/manifest-codec.ts";
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { slot, type Slot } from "../../../shared/position.ts";
import { journalFolder, parseNumber, shardFolder } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { listPools } from "../../../host/vault/unconfigured-pools.ts";
import { choosePool } from "../cluster/choose-pool.ts";

export interface PoolFileList {
  /** Newest first. */
  readonly checkpoints: readonly CheckpointId[];
  /** Slots of the journal's records, ascending. */
  readonly slots: readonly Slot[];
}

/** Lists checkpoints before records: if a checkpoint allowed the deletion of a record meanwhile, that checkpoint is in the list. */
export async function listPoolFiles(vault: Vault, pool: PoolId): Promise<PoolFileList> {
  const checkpoints = await listCheckpoints(vault, pool);
  const slots: Slot[] = [];
  for (const shard of numbers(await vault.list(journalFolder(pool)))) {
    for (const at of numbers(await vault.list(shardFolder(pool, shard)))) slots.push(slot(at));
  }
  return { checkpoints, slots };
}

/**
 * Returns the pools in the vault, or the requested one.
 * @throws {HotspareError} HS_USAGE if that one is neither in the vault nor in the configuration.
 */
export async function choosePools(
  vault: Vault,
  config: Config | null,
  name: string | undefined,
): Promise<readonly PoolId[]> {
  const configured = config?.pools.map(({ id }) => id) ?? [];
  const known = [...new Set([...configured, ...(await listPools(vault))])].toSorted();
  if (name === undefined) return known;
  const found = known.find((id) => id === name);
  if (found) return [found];
  throw new HotspareError("HS_USAGE", { reason: `there is no pool ${name}; there are ${known.join(", ")}` });
}

/**
 * Returns the pool that `--pool` names. Also knows pools that operators added or forgot, which this copy of the file
 * may not show. Without a name it takes the only pool of the file, and says so if the vault has others.
 * @throws {HotspareError} HS_USAGE if the pool does not exist, or if there are several and none is named.
 */
export async function choosePoolIn(
  vault: Vault,
  config: Config | null,
  name: string | undefined,
  warn: (text: string) => void,
): Promise<PoolId> {
  const found = await choosePools(vault, config, name);
  const forgotten = found.length > 1 ? await forgottenPools(vault) : [];
  const kept = found.filter((id) => !forgotten.includes(id));
  const listed = (kept.length > 0 ? kept : found).map((id) => ({ id }));
  const pools = name === undefined && config?.pools.length === 1 ? config.pools : listed;
  const pool = choosePool({ file: config?.file ?? "the backup", pools }, name);
  const offered = kept.filter((id) => id !== pool);
  if (offered.length > 0) warn(`this is pool ${pool}. --pool chooses another one: ${offered.join(", ")}`);
  return pool;
}

/** A damaged revision must not keep anybody from the data. */
async function forgottenPools(vault: Vault): Promise<readonly string[]> {
  const newest = await new RevisionLog(vault).newest().catch(() => null);
  return newest === null ? [] : poolDecisions(newest.decisions).forgotten;
}

const numbers = (names: readonly string[]): readonly number[] => names.flatMap((name) => parseNumber(name) ?? []);
