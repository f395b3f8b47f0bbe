/**
 * `hotspare restore`: writes a pool's state from the vault to a plain SQLite file, or the folder of an existing server as it
 * was. Only reads the vault, and works without running nodes.
 */
import { dirname, resolve } from "node:path";
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { isInside } from "../../../shared/vault/mount.ts";
import {
  withConfig,
  withExample,
  withJson,
  withPool,
  type CommandContext,
  type CommandOptions,
} from "../terminal/command.ts";
import { clockDoubts, lsnOption } from "./chosen-commit.ts";
import { restoreState, type Restored, type StateChoice } from "./restore-state.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { nearbyCommits } from "../vault-reader/nearby-commits.ts";
import { configIfNeeded, keyOption } from "../vault-reader/open-backup.ts";
import { vaultPlace } from "../vault-reader/open-vault.ts";

/** In an error. With `--json` the command lists all. */
const MAX_NAMES = 10;

interface RestoreOptions extends CommandOptions, StateChoice {
  readonly to: string;
  readonly force?: true;
}

export function restoreCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Writes a pool's present or past state from the vault to a plain SQLite file, or the folder of an existing server. Does not change the vault.",
    )
    .requiredOption("--to <file>", "the file to write; for an existing server, a new folder")
    .option("--checkpoint <slot>", "the state of exactly this checkpoint")
    .addOption(lsnOption())
    .option("--at <time>", 'the state at this time, such as "10:42", "yesterday 10:42" or "10 minutes ago"')
    .option("--from <place>", "a backup in place of the vault: its folder, or s3://bucket/prefix")
    .addOption(keyOption())
    .option("--force", "replace the file if it exists")
    .option("--host <host>", "use this host's mount point of the vault");
  withExample(
    withJson(withConfig(withPool(command), context)),
    "hotspare restore --to app.db --config hotspare.yaml",
  ).action(() => run(command.optsWithGlobals(), context));
}

async function run(options: RestoreOptions, context: CommandContext): Promise<void> {
  const config = configIfNeeded(options, context);
  const target = {
    file: options.to,
    force: options.force === true,
    vaultPlace: config && vaultPlace(config, options.host),
  };
  const file = resolve(options.to);
  if (config !== null) refuseInServer(file, config);
  const restored = await restoreState(config, { ...options, target }, context);
  tell(restored, { file, json: options.json === true }, context);
  if (config !== null && restored.chosen !== null && !options.json)
    await printNearby(restored, config, options, context);
  const missing = "missing" in restored.written ? restored.written.missing : [];
  if (missing.length > 0) throw new HotspareError("HS_RESTORE_INCOMPLETE", { file, missing: namesOf(missing) });
}

/** The pool would take the copy, and the work on it, for new data of its server. */
function refuseInServer(file: string, { pools }: Config): void {
  const pool = pools.find(({ data }) => data !== null && isInside(dirname(file), data));
  if (pool === undefined) return;
  const reason = `it lies inside the folder of the server of pool ${pool.id}. Name a place outside of ${pool.data}`;
  throw new HotspareError("HS_TARGET_UNWRITABLE", { file, reason });
}

/** With a time, people often choose one that is a little too early or too late. */
export async function printNearby(
  { pool, head: { lsn } }: Pick<Restored, "pool" | "head">,
  config: Config,
  { host }: Pick<StateChoice, "host">,
  { print, clock }: CommandContext,
): Promise<void> {
  for (const line of await nearbyCommits(config, { pool, lsn, host, clock })) print(line);
}

function namesOf(files: readonly string[]): string {
  const more = files.length - MAX_NAMES;
  return `${files.slice(0, MAX_NAMES).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

function tell(
  { pool, head, checkpoint, records, skipped, written, chosen }: Restored,
  { file, json }: { readonly file: string; readonly json: boolean },
  { print, warn }: CommandContext,
): void {
  if (json) {
    const damaged = skipped.map(({ id, error: { code, message } }) => ({ slot: id.slot, code, message }));
    const { slot, lsn: last, fence } = head;
    const position = { slot, lsn: last, epoch: fence.epoch, checkpoint: checkpoint?.slot ?? null, records };
    const past = chosen === null ? {} : { wallMs: chosen.wallMs, wrongClocks: chosen.wrongClocks, later: chosen.later };
    return print(JSON.stringify({ pool, file, ...position, ...written, skipped: damaged, ...past }));
  }
  for (const { error } of skipped) warn(`${error.message} (${error.code}). Using an older checkpoint`);
  if (chosen !== null) print(`the last commit until then is LSN ${chosen.lsn}, of ${formatTime(chosen.wallMs)}`);
  for (const doubt of clockDoubts(chosen)) warn(doubt);
  const from = checkpoint === null ? "the beginning of the journal" : `the checkpoint at slot ${checkpoint.slot}`;
  const what = "files" in written ? `${written.files} files` : `${written.tables} tables`;
  print(`pool ${pool}, slot ${head.slot}, LSN ${head.lsn}: ${formatBytes(written.bytes)}, ${what} in ${file}`);
  print(`from ${from} and ${records} records after it`);
  if ("tables" in written && written.foreignKeyViolations > 0)
    warn(`${written.foreignKeyViolations} rows refer to missing rows`);
}
