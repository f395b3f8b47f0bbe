/** `hotspare backup list`: for each place and pool, which states can be restored. */
import type { Command } from "commander";
import { isHotspareError, reasonOf, HotspareError } from "../../../shared/errors.ts";
import { placeText } from "../../../shared/vault/place-text.ts";
import { listPools } from "../../../host/vault/unconfigured-pools.ts";
import { withConfig, withExample, withJson, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { plainTable } from "../terminal/plain-table.ts";
import type { BackupPlace } from "../../../host/backup/open-place.ts";
import { spanOf, type BackupSpan } from "./backup-span.ts";
import { backupPlaceOf, configIfNeeded, keyOption, withBackup } from "../vault-reader/open-backup.ts";

interface ListOptions extends CommandOptions {
  readonly from?: string;
  readonly key?: string;
}

interface Place {
  readonly to: string;
  readonly pools: readonly Omit<BackupSpan, "line">[];
  /** Why it cannot be read; `null`: it can. */
  readonly problem: string | null;
}

export function registerBackupList(group: Command, context: CommandContext): void {
  const command = group
    .command("list")
    .description("Shows from when until when each pool can be restored. Exit code 0, or 74 if a place cannot be read.")
    .option("--from <place>", "only this folder, or s3://bucket/prefix")
    .addOption(keyOption());
  withExample(withJson(withConfig(command, context)), "hotspare backup list --config hotspare.yaml").action(() =>
    run(command.optsWithGlobals(), context),
  );
}

async function run(options: ListOptions, context: CommandContext): Promise<void> {
  const { from, key, json } = options;
  const config = configIfNeeded(options, context);
  const places = from === undefined ? (config?.backup ?? []) : [backupPlaceOf(config, from, key)];
  if (places.length === 0)
    throw new HotspareError("HS_USAGE", { reason: `${config?.file} has no backup. docs/backup.md says how to begin` });
  const found = await Promise.all(places.map((place) => look(place, context)));
  context.print(json ? JSON.stringify({ places: found }) : found.map(textOf).join("\n\n"));
  const bad = found.filter((place) => place.problem !== null);
  if (bad.length === 0) return;
  // A timer or a script may keep only the error, so it names the causes too.
  const reason = [...new Set(bad.map((place) => place.problem))].join("; ");
  throw new HotspareError("HS_BACKUP_UNUSABLE", { place: bad.map((place) => place.to).join(" and "), reason });
}

async function look(place: BackupPlace, context: CommandContext): Promise<Place> {
  try {
    const spans = await withBackup(place, context, async (backup) => {
      const pools: Omit<BackupSpan, "line">[] = [];
      for (const pool of await listPools(backup)) {
        const span = await spanOf(backup, pool, context);
        if (span !== null) pools.push({ pool, fromMs: span.fromMs, untilMs: span.untilMs, gaps: span.gaps });
      }
      return pools;
    });
    return { to: placeText(place.to), pools: spans, problem: null };
  } catch (error) {
    const namesPlace = isHotspareError(error) && error.code === "HS_BACKUP_UNUSABLE";
    const problem = namesPlace ? String(error.details["reason"]) : reasonOf(error);
    return { to: placeText(place.to), pools: [], problem };
  }
}

function textOf({ to, pools, problem }: Place): string {
  if (problem !== null) return `${to}: ${problem}`;
  const time = (ms: number | null): string => (ms === null ? "never" : formatTime(ms));
  return plainTable(
    [to, "from", "until"],
    pools.flatMap(({ pool, fromMs, untilMs, gaps }) =>
      [fromMs, ...gaps.map((gap) => gap.untilMs)].map((ms, at) => {
        const endMs = gaps[at]?.fromMs ?? untilMs;
        // The beginning is rounded up to a second, and may thus lie after the last commit.
        return [pool, time(ms), time(endMs && Math.max(endMs, ms ?? 0))];
      }),
    ),
  );
}
