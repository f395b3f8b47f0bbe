/** Opens the backups of a cluster for one command. */
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { Option } from "commander";
import type { Clock } from "../../../shared/clock.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { mayRead } from "../../../shared/local-files.ts";
import type { Random } from "../../../shared/random.ts";
import { DEFAULT_POLL_MS, formatBucketUrl, isBucket, parseBucketUrl } from "../../../shared/vault/bucket-url.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { isBegun, listLines, readLine } from "../../../host/backup/backup-line.ts";
import { openPlace, type BackupPlace } from "../../../host/backup/open-place.ts";
import { readPlaceMark } from "../../../host/backup/backup-place.ts";
import { LineVault } from "../../../host/backup/line-vault.ts";
import { placeText } from "../../../shared/vault/place-text.ts";
import { INSTALLED, NEW_CONFIG, type CommandContext, type ConfigOption } from "../terminal/command.ts";

export const keyOption = (): Option =>
  new Option("--key <file>", "the key of an encrypted backup that the configuration does not have");

/**
 * A backup must be readable when everything else is lost.
 * @returns `null` if the command reads a backup, and no configuration was named or found.
 */
export function configIfNeeded(
  { config, from }: ConfigOption & { readonly from?: string },
  { env }: Pick<CommandContext, "env">,
  installed = INSTALLED,
): Config | null {
  // Only the user of the nodes may read the configuration of an installed cluster.
  const isAbsent = config === installed ? !mayRead(config) : config === NEW_CONFIG && !existsSync(config);
  return from !== undefined && isAbsent ? null : loadConfig(config, env);
}

/** Returns the place with the settings of its connection, if the configuration has it. @param key a file that a person has named */
export function backupPlaceOf(config: Pick<Config, "backup"> | null, from: string, key?: string): BackupPlace {
  const named = key === undefined ? {} : { key: resolve(key) };
  const written = isBucket(from) ? from.replace(/\/+$/, "") : resolve(from);
  const known = config?.backup.find(({ to }) => to === written || placeText(to) === written);
  if (known !== undefined) return { ...known, ...named };
  const to = isBucket(written) ? formatBucketUrl({ ...parseBucketUrl(written), pollMs: DEFAULT_POLL_MS }) : written;
  return { to, key: null, ...named };
}

/** Whether a key is needed to read it. */
export async function isEncrypted(
  { to }: Pick<BackupPlace, "to">,
  using: { readonly clock: Clock; readonly random: Random },
): Promise<boolean> {
  const backup = await openPlace({ to, key: null }, { ...using, temporary: tmpdir() });
  try {
    return (await readPlaceMark(backup))?.isEncrypted === true;
  } finally {
    backup.close();
  }
}

/** @throws {HotspareError} HS_BACKUP_UNUSABLE if nothing was ever backed up there; any error of `use` */
export async function withBackup<T>(
  place: BackupPlace,
  using: { readonly clock: Clock; readonly random: Random },
  use: (backup: Vault, cluster: string) => Promise<T>,
): Promise<T> {
  const backup = await openPlace(place, { ...using, temporary: tmpdir() });
  const unusable = (reason: string) => new HotspareError("HS_BACKUP_UNUSABLE", { place: placeText(place.to), reason });
  try {
    const mark = await readPlaceMark(backup);
    if (mark === null) throw unusable("there is no backup");
    if (mark.isEncrypted === true && place.key === null)
      throw unusable(
        "it is encrypted, and its key was not named. Name the file with --key, or in `backup` of the configuration",
      );
    return await use(backup, mark.cluster);
  } finally {
    backup.close();
  }
}

/**
 * Uses the newest line of a pool, or an older one if the wanted state is older than that.
 * @throws {HotspareError} HS_BACKUP_UNUSABLE if there is none; the error of `use` with the newest line
 */
export async function useNewestLine<T>(
  { backup, place, pool }: { readonly backup: Vault; readonly place: BackupPlace; readonly pool: PoolId },
  use: (line: LineVault, isNewest: boolean) => Promise<T>,
): Promise<T> {
  let first: unknown = null;
  for (const id of await listLines(backup, pool)) {
    if (!isBegun(await readLine(backup, id))) continue;
    try {
      return await use(await LineVault.open(backup, id), first === null);
    } catch (error) {
      if (!isHotspareError(error) || error.code !== "HS_USAGE") throw error;
      first ??= error;
    }
  }
  throw (
    first ?? new HotspareError("HS_BACKUP_UNUSABLE", { place: placeText(place.to), reason: `it has no pool ${pool}` })
  );
}
