/** `hotspare vault list`: lists records, checkpoints and receipts. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import {
  configuredCommand,
  withPool,
  type CommandContext,
  type CommandOptions,
  type PoolOption,
} from "../terminal/command.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { Spinner } from "../terminal/spinner.ts";
import { listPool, type ListedCheckpoint, type PoolListing } from "../vault-reader/list-pool.ts";
import { withVault, type OpenVault, type VaultChoice } from "../vault-reader/open-vault.ts";
import { choosePools } from "../vault-reader/pool-files.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";

interface ListOptions extends CommandOptions, PoolOption, VaultChoice {}

export function registerVaultList(group: Command, context: CommandContext): void {
  const command = group
    .command("list")
    .description(
      "Lists records by runs and kinds, checkpoints with the hosts that confirm them, and receipts of takeovers.",
    )
    .option("--host <host>", "use this host's mount point");
  configuredCommand(withPool(command), context, run, "hotspare vault list --config hotspare.yaml");
}

async function run(config: Config, options: ListOptions, context: CommandContext): Promise<void> {
  const hosts = config.hosts.map(({ id }) => id);
  const spinner = new Spinner(context, "reading the vault");
  const listAll = async ({ vault }: OpenVault): Promise<PoolListing[]> => {
    const listed: PoolListing[] = [];
    for (const pool of await choosePools(vault, config, options.pool)) {
      const progress = (done: number, total: number): void => spinner.progress(`records of pool ${pool}`, done, total);
      listed.push(await listPool({ vault, pool, hosts, progress }));
    }
    return listed;
  };
  const pools = await withVault(config, { ...options, clock: context.clock }, listAll).finally(() => spinner.end());
  context.print(options.json ? JSON.stringify({ pools }) : pools.map(textOf).join("\n\n"));
}

function textOf({ pool, records, checkpoints, receipts }: PoolListing): string {
  const runs = records.map((run) => [
    run.from,
    run.to,
    run.records,
    run.batch,
    run.fence,
    run.release,
    run.format,
    run.unreadable,
  ]);
  const head = ["from", "to", "records", "batch", "fence", "release", "format", "unreadable"];
  return [
    `pool ${pool}`,
    runs.length === 0 ? "no records" : plainTable(head, runs),
    checkpoints.length === 0 ? "no checkpoints" : checkpointTable(checkpoints),
    receiptsText(receipts),
  ].join("\n");
}

function receiptsText(receipts: PoolListing["receipts"]): string {
  const [first, last] = [receipts[0], receipts.at(-1)];
  if (!first || !last) return "no receipts";
  const begins = receipts.filter(({ of }) => of === "begin").length;
  const ends = receipts.length - begins;
  return `receipts of ${begins} takeovers, of ${ends} ends of terms; epochs ${first.epoch} to ${last.epoch}`;
}

function checkpointTable(checkpoints: readonly ListedCheckpoint[]): string {
  const rows = checkpoints.map(({ slot, wallMs, bytes, imageBytes, by, reason, stateHash, ...snapshot }) => [
    slot,
    wallMs === null ? "unreadable" : formatTime(wallMs),
    bytes === null ? null : formatBytes(bytes),
    imageBytes === null ? null : formatBytes(imageBytes),
    by === null ? null : safeText(by),
    reason === null ? null : safeText(reason),
    snapshot.contradictedBy === null
      ? (snapshot.attestedBy ?? "nobody yet")
      : `CONTRADICTED by ${snapshot.contradictedBy}`,
    stateHash.slice(0, 12),
  ]);
  return plainTable(["checkpoint", "when", "file", "image", "by", "reason", "attested by", "state"], rows);
}
