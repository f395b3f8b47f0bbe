/** Writes the present or a past state of a pool to a local file or folder, from the vault or a backup. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isDenied, isHotspareError, reasonOf } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { Lsn } from "../../../shared/position.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { fetchNamed } from "../../../host/backup/fetch-checkpoint.ts";
import { followHistory, type Followed } from "../../../host/backup/follow-history.ts";
import type { CommandContext, PoolOption } from "../terminal/command.ts";
import { readPastTime } from "../terminal/past-time.ts";
import { Spinner } from "../terminal/spinner.ts";
import { findLastCommit, findPastCommit, type PastCommit, type PastOptions } from "../vault-reader/find-past-commit.ts";
import { backupPlaceOf, useNewestLine, withBackup } from "../vault-reader/open-backup.ts";
import { withVault, type VaultChoice } from "../vault-reader/open-vault.ts";
import { choosePoolIn } from "../vault-reader/pool-files.ts";
import { writePlainDatabase, type PlainDatabase } from "./plain-database.ts";
import { writeServerFolder, type ServerFolder } from "./server-folder.ts";
import { withTarget, type TargetOptions } from "./target-file.ts";

/** The options that name a state. */
export interface StateChoice extends PoolOption, VaultChoice {
  readonly checkpoint?: string;
  readonly lsn?: Lsn;
  readonly at?: string;
  /** A backup in place of the vault. */
  readonly from?: string;
  /** The file with its key. */
  readonly key?: string;
}

export interface Restored extends Followed {
  readonly pool: PoolId;
  readonly written: PlainDatabase | ServerFolder;
  /** With `--at`. */
  readonly chosen: PastCommit | null;
}

/**
 * @param config `null` only with `from`.
 * @throws {HotspareError} HS_USAGE, HS_RESTORE_FAILED, HS_TARGET_UNWRITABLE; errors of the vault or the backup
 */
export async function restoreState(
  config: Config | null,
  options: StateChoice & { readonly target: TargetOptions },
  context: CommandContext,
): Promise<Restored> {
  const choices = (["checkpoint", "lsn", "at"] as const).filter((name) => options[name] !== undefined);
  if (choices.length > 1) {
    const names = choices.map((name) => `--${name}`).join(" and ");
    throw new HotspareError("HS_USAGE", { reason: `${names} both choose a state. Use only one of them` });
  }
  const nowMs = context.clock.wallMs();
  const atMs = options.at === undefined ? null : readTime(options.at, nowMs);
  const spinner = new Spinner(context, "reading the vault");
  return await withHistory(config, options, context, async (vault, pool, endsBackup) => {
    return await withTarget(options.target, async (folder, file): Promise<Restored> => {
      const chosen = atMs === null ? null : await findPastCommit({ vault, pool, atMs, nowMs });
      const choice = chosen === null ? options : { lsn: chosen.lsn };
      const followed = await fetchState(choice, { vault, pool, folder, spinner }, context);
      if (endsBackup) await warnAtEnd(followed.head.lsn, { vault, pool, nowMs }, context);
      spinner.setText("writing and checking the file");
      const server = await writeServerFolder({ vault, pool, store: followed.file, work: folder }, file);
      return { pool, ...followed, chosen, written: server ?? writePlainDatabase(pool, followed.file, file) };
    }).catch((error: unknown) => {
      throw isHotspareError(error) ? error : failure(pool, error);
    });
  }).finally(() => spinner.end());
}

/** Opens the vault, or the newest line of a backup that reaches back to the wanted state. */
async function withHistory<T>(
  config: Config | null,
  { from, key, ...options }: StateChoice,
  { clock, random, warn }: CommandContext,
  use: (vault: Vault, pool: PoolId, endsBackup: boolean) => Promise<T>,
): Promise<T> {
  if (from === undefined) {
    if (config === null) throw new Error("only a configuration names the vault");
    return await withVault(config, { ...options, clock }, async ({ vault }) =>
      use(vault, await choosePoolIn(vault, config, options.pool, warn), false),
    );
  }
  const place = backupPlaceOf(config, from, key);
  return await withBackup(place, { clock, random }, async (backup) => {
    const pool = await choosePoolIn(backup, config, options.pool, warn);
    return await useNewestLine({ backup, place, pool }, async (line, isNewest) => {
      const used = await use(line, pool, isNewest);
      if (!isNewest) warn("the backup has a gap after this state, or another history: see hotspare backup list");
      return used;
    });
  });
}

/** A backup lags behind the vault, by days if it has failed. A state that could be restored is never withheld for this remark. */
async function warnAtEnd(lsn: Lsn, backup: Omit<PastOptions, "atMs">, { warn }: CommandContext): Promise<void> {
  const last = await findLastCommit(backup).catch(() => null);
  if (last?.lsn !== lsn) return;
  warn(
    `the backup ends with this commit, of ${formatTime(last.wallMs)}. The pool may have later ones: without --from the vault answers`,
  );
}

interface Reading {
  readonly vault: Vault;
  readonly pool: PoolId;
  readonly folder: string;
  readonly spinner: Spinner;
}

async function fetchState(
  { checkpoint, lsn: goal = null }: { readonly checkpoint?: string; readonly lsn?: Lsn | null },
  { vault, pool, folder, spinner }: Reading,
  { clock }: CommandContext,
): Promise<Followed> {
  const { progress } = spinner;
  if (checkpoint === undefined) return followHistory({ vault, pool, folder, goal, clock, progress });
  const file = `${folder}/image.db`;
  const { id, head } = await fetchNamed({ vault, pool, file, atLeast: null, atMostLsn: null, progress }, checkpoint);
  return { file, head, checkpoint: id, records: 0, skipped: [] };
}

const failure = (pool: PoolId, error: unknown): HotspareError =>
  new HotspareError(
    "HS_RESTORE_FAILED",
    { pool, reason: `${reasonOf(error)}${isDenied(error) ? DENIED : ""}` },
    { cause: error },
  );

const DENIED = ". The user of this command may not use that place. Name one to which it may write";

function readTime(text: string, nowMs: number): number {
  const found = readPastTime(text, { nowMs, zone: new Intl.DateTimeFormat().resolvedOptions().timeZone });
  if ("problem" in found) throw new HotspareError("HS_USAGE", { reason: `--at "${text}": ${found.problem}` });
  return found.atMs;
}
