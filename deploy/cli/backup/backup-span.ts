/** Finds out which states of a pool a backup can restore: from when until when. */
import type { Clock } from "../../../shared/clock.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { isBegun, listLines, readLine } from "../../../host/backup/backup-line.ts";
import { LineVault } from "../../../host/backup/line-vault.ts";
import { findFirstMs, findLastCommit } from "../vault-reader/find-past-commit.ts";

export interface BackupSpan {
  readonly pool: PoolId;
  /** By the clocks of the hosts; `null`: the pool had no commit. */
  readonly fromMs: number | null;
  readonly untilMs: number | null;
  /** Times between two lines, which cannot be restored. */
  readonly gaps: readonly { readonly fromMs: number; readonly untilMs: number }[];
  /** The newest line. */
  readonly line: LineVault;
}

/** Returns `null` if the pool has no backup that can be restored. @throws {HotspareError} HS_VAULT_IO, HS_BACKUP_DAMAGED */
export async function spanOf(
  backup: Vault,
  pool: PoolId,
  { clock }: { readonly clock: Clock },
): Promise<BackupSpan | null> {
  const lines: LineVault[] = [];
  for (const id of await listLines(backup, pool))
    if (isBegun(await readLine(backup, id))) lines.push(await LineVault.open(backup, id));
  const [newest, oldest] = [lines[0], lines.at(-1)];
  if (newest === undefined || oldest === undefined) return null;
  return {
    pool,
    fromMs: await findFirstMs({ vault: oldest, pool, nowMs: clock.wallMs() }),
    untilMs: await endOf(newest, pool, clock.wallMs()),
    gaps: await gapsOf(lines, pool, clock.wallMs()),
    line: newest,
  };
}

/** @param lines newest first. */
async function gapsOf(lines: readonly LineVault[], pool: PoolId, nowMs: number): Promise<BackupSpan["gaps"]> {
  const gaps: BackupSpan["gaps"][number][] = [];
  for (const [at, vault] of lines.entries()) {
    const older = lines[at + 1];
    if (older === undefined) break;
    const [fromMs, untilMs] = [await endOf(older, pool, nowMs), await findFirstMs({ vault, pool, nowMs })];
    if (fromMs !== null && untilMs !== null && fromMs < untilMs) gaps.unshift({ fromMs, untilMs });
  }
  return gaps;
}

const endOf = async (vault: LineVault, pool: PoolId, nowMs: number): Promise<number | null> =>
  (await findLastCommit({ vault, pool, nowMs }))?.wallMs ?? null;
