/** `hotspare vault verify`: reads and verifies everything in the vault. */
import { tmpdir } from "node:os";
import type { Command } from "commander";
import {
  withConfig,
  withExample,
  withJson,
  withPool,
  type CommandContext,
  type CommandOptions,
  type PoolOption,
} from "../terminal/command.ts";
import { listLines } from "../../../host/backup/backup-line.ts";
import { LineVault } from "../../../host/backup/line-vault.ts";
import { listPools } from "../../../host/vault/unconfigured-pools.ts";
import { reasonOf } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { missingContents } from "../../../host/backup/missing-contents.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { backupPlaceOf, configIfNeeded, keyOption, withBackup } from "../vault-reader/open-backup.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { Spinner } from "../terminal/spinner.ts";
import { withVault, type OpenVault, type VaultChoice } from "../vault-reader/open-vault.ts";
import { choosePools } from "../vault-reader/pool-files.ts";
import { verifyPool, type PoolVerification } from "../vault-reader/verify-pool.ts";

interface VerifyOptions extends CommandOptions, PoolOption, VaultChoice {
  readonly from?: string;
  readonly key?: string;
}

type Verify = (vault: Vault, pool: PoolId) => Promise<PoolVerification>;

/** Largest number of problems to print. */
const MAX_PROBLEMS = 20;

export function registerVaultVerify(group: Command, context: CommandContext): void {
  const command = group
    .command("verify")
    .description(
      "Reads every record, every checkpoint and all file contents, and verifies checksums and the chain. Exit code 0, or 65 with the first problem.",
    )
    .option("--host <host>", "use this host's mount point")
    .option("--from <place>", "a backup in place of the vault: its folder, or s3://bucket/prefix")
    .addOption(keyOption());
  withExample(withJson(withConfig(withPool(command), context)), "hotspare vault verify --config hotspare.yaml").action(
    async () => run(command.optsWithGlobals<VerifyOptions>(), context),
  );
}

async function run(options: VerifyOptions, context: CommandContext): Promise<void> {
  const config = configIfNeeded(options, context);
  const spinner = new Spinner(context, "reading the vault");
  const progress = (...step: readonly [string, number, number]): void => spinner.progress(...step);
  const verify: Verify = (vault, pool) => {
    const findMissing = (): ReturnType<typeof missingContents> =>
      missingContents({ vault, pool, progress, clock: context.clock, temporary: tmpdir() }).catch((error: unknown) => {
        // The vault may be intact, and scripts rely on the exit code for that.
        context.warn(
          `pool ${pool} was not checked for missing files, which needs room for its state in TMPDIR: ${reasonOf(error)}`,
        );
        return [];
      });
    return verifyPool({ vault, pool, progress, findMissing });
  };
  const verifyAll = async ({ vault }: OpenVault): Promise<PoolVerification[]> => {
    const verified: PoolVerification[] = [];
    for (const pool of await choosePools(vault, config, options.pool)) verified.push(await verify(vault, pool));
    return verified;
  };
  const { from } = options;
  const verifying =
    from === undefined && config !== null
      ? withVault(config, { ...options, clock: context.clock }, verifyAll)
      : withBackup(backupPlaceOf(config, from ?? "", options.key), context, (backup) =>
          verifyLines(backup, options.pool, verify),
        );
  const pools = await verifying.finally(() => spinner.end());
  context.print(options.json ? JSON.stringify({ pools: pools.map(jsonOf) }) : pools.map(textOf).join("\n"));
  const [first] = pools.flatMap(({ problems }) => problems);
  if (first) throw first;
}

/** Verifies every line of each pool: an older one may have what the newest lacks. */
async function verifyLines(backup: Vault, wanted: string | undefined, verify: Verify): Promise<PoolVerification[]> {
  const verified: PoolVerification[] = [];
  for (const pool of await listPools(backup))
    for (const id of wanted === undefined || wanted === pool ? await listLines(backup, pool) : [])
      verified.push(await verify(await LineVault.open(backup, id), pool));
  return verified;
}

function jsonOf({ problems, ...rest }: PoolVerification): object {
  return { ...rest, problems: problems.map(({ code, message, details }) => ({ code, message, details })) };
}

function textOf({
  pool,
  records,
  bytes,
  first,
  head,
  checkpoints,
  gaps,
  voidFences,
  contents,
  receipts,
  damagedReceipts,
  problems,
}: PoolVerification): string {
  const range = first === null ? "" : ` from slot ${first}`;
  const end = head === null ? "" : ` to slot ${head.slot} (LSN ${head.lsn}, epoch ${head.fence.epoch})`;
  const more = problems.length - MAX_PROBLEMS;
  return [
    `pool ${pool}: ${problems.length === 0 ? "no problems" : "DAMAGED"}`,
    `  ${records} records${range}${end}, ${formatBytes(bytes)}`,
    ...checkpoints.map((checkpoint) => `  checkpoint at slot ${checkpoint.slot}, ${formatBytes(checkpoint.bytes)}`),
    ...gaps.map(({ from, to, coveredBy }) => {
      const cover = coveredBy === null ? "no checkpoint covers them" : `covered by the checkpoint at slot ${coveredBy}`;
      return `  slots ${from} to ${to} are missing: ${cover}`;
    }),
    ...voidFences.map(({ slot, owner, epoch }) => `  void fence of ${owner} at slot ${slot}, epoch ${epoch}`),
    ...(contents.objects === 0 ? [] : [`  ${contents.objects} contents of files, ${formatBytes(contents.bytes)}`]),
    `  ${receipts} receipts`,
    ...damagedReceipts.map(
      ({ epoch, of, reason }) =>
        `  the receipt of the ${of} of epoch ${epoch} is damaged, but nothing depends on it: ${reason}`,
    ),
    ...problems.slice(0, MAX_PROBLEMS).map(({ message, code }) => `  ${message} (${code})`),
    ...(more > 0 ? [`  and ${more} more`] : []),
  ].join("\n");
}
