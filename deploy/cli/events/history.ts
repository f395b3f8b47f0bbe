/** `hotspare history`: shows every failover of a pool, from fences and receipts in the vault. Works without running nodes. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import {
  configuredCommand,
  withPool,
  type CommandContext,
  type CommandOptions,
  type PoolOption,
} from "../terminal/command.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import { Spinner } from "../terminal/spinner.ts";
import { causeText } from "../../../proxy/status/cause-text.ts";
import { takeoverText } from "./takeover-text.ts";
import { fenceHistory } from "../vault-reader/fence-history.ts";
import { withVault, type OpenVault, type VaultChoice } from "../vault-reader/open-vault.ts";
import { choosePoolIn } from "../vault-reader/pool-files.ts";
import { takeoverHistory, type PastTakeover } from "../vault-reader/takeover-history.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { readCount } from "../terminal/option-values.ts";

interface HistoryOptions extends CommandOptions, PoolOption, VaultChoice {
  readonly epoch?: number;
}

interface History {
  readonly pool: PoolId;
  readonly shown: readonly PastTakeover[];
  readonly broken: HotspareError | null;
}

export function historyCommand(command: Command, context: CommandContext): void {
  command
    .description("Shows every takeover of a pool, newest first: host, time, cause, author of the order, and duration.")
    .option("--epoch <number>", "show the whole receipt of this epoch", (text) => readCount(text))
    .option("--host <host>", "use this host's mount point of the vault");
  configuredCommand(withPool(command), context, run, "hotspare history --config hotspare.yaml");
}

async function run(config: Config, options: HistoryOptions, context: CommandContext): Promise<void> {
  const spinner = new Spinner(context, "reading the journal");
  const read = async ({ vault }: OpenVault): Promise<History> => {
    const pool = await choosePoolIn(vault, config, options.pool, context.warn);
    const progress = (done: number, total: number): void => spinner.progress(`journal of pool ${pool}`, done, total);
    const { fences, broken } = await fenceHistory({ vault, pool, progress });
    return { pool, shown: await takeoverHistory({ vault, pool, fences, epoch: options.epoch }), broken };
  };
  const { pool, shown, broken } = await withVault(config, { ...options, clock: context.clock }, read).finally(() =>
    spinner.end(),
  );
  context.print(options.json ? JSON.stringify({ pool, fences: shown }) : textOf(shown, options));
  if (broken) throw broken;
  if (options.epoch !== undefined && shown.length === 0) {
    throw new HotspareError("HS_USAGE", { reason: `pool ${pool} has no epoch ${options.epoch}` });
  }
}

function textOf(takeovers: readonly PastTakeover[], { epoch }: HistoryOptions): string {
  if (takeovers.length === 0) return "no fence yet: no host has ever served this pool";
  return epoch === undefined ? tableOf(takeovers) : takeovers.map(takeoverText).join("\n\n");
}

function tableOf(takeovers: readonly PastTakeover[]): string {
  const rows = takeovers.map((takeover) => [
    takeover.epoch,
    takeover.slot,
    formatTime(takeover.wallMs),
    takeover.isVoid ? `${takeover.owner} (void)` : takeover.owner,
    takeover.reason,
    takeover.orderedBy,
    takeover.tookMs === null ? null : Math.round(takeover.tookMs),
    safeText(causeText(takeover.cause, takeover.deposed?.owner ?? "the primary")),
  ]);
  return plainTable(["epoch", "slot", "when", "owner", "reason", "ordered by", "ms", "cause"], rows);
}
