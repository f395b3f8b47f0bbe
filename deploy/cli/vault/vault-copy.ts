/** `hotspare vault copy`: moves a vault from a folder to a bucket or back, while its cluster is stopped. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { killSelf } from "../../../shared/runtime/kill-self.ts";
import { placeLabel } from "../../../shared/vault/vault-place.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { currentOperator } from "../cluster/current-operator.ts";
import { transferJson, transferText } from "../transfer/transfer-progress.ts";
import { Spinner } from "../terminal/spinner.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { copyVault } from "./copy-vault.ts";
import { successorTimeoutMs } from "./successor-watch.ts";
import { withVault } from "../vault-reader/open-vault.ts";

interface CopyOptions extends CommandOptions {
  readonly from: string;
  readonly dryRun?: true;
}

export function registerVaultCopy(group: Command, context: CommandContext): void {
  const command = group
    .command("copy")
    .description(
      "Copies all pools of another vault to the configured one, verifies them, and seals the other vault. Its cluster must be stopped.",
    )
    .requiredOption("--from <file>", "configuration of the other vault")
    .option("--dry-run", "verify everything there, show what would be copied, and write nothing");
  configuredCommand(command, context, run, "hotspare vault copy --from hotspare-folder.yaml --config hotspare.yaml");
}

async function run(config: Config, { from, json, ...options }: CopyOptions, context: CommandContext): Promise<void> {
  const { clock, random, env } = context;
  const dryRun = options.dryRun === true;
  const stopping = new AbortController();
  const signals = onStopSignals(clock, { stop: () => stopping.abort(INTERRUPTED), abort: killSelf });
  const spinner = new Spinner(context, "reading the vault");
  const { progress } = spinner;
  const vaults = [loadConfig(from, env), config] as const;
  const boundMs = successorTimeoutMs(vaults[0]);
  const how = {
    by: currentOperator(env),
    clock,
    random,
    progress,
    signal: stopping.signal,
    dryRun,
    successorTimeoutMs: boundMs,
  };
  const copying = withVault(vaults[0], { clock }, (source) =>
    withVault(vaults[1], { clock }, (to) => copyVault({ from: source, to, ...how })),
  );
  const copied = await copying.finally(() => {
    signals.end();
    spinner.end();
  });
  if (json) return context.print(JSON.stringify({ pools: copied.map(transferJson) }));
  for (const pool of copied) context.print(transferText(pool, { dryRun }));
  if (dryRun) return;
  context.print(`${placeLabel(vaults[0].vault.directory)} is sealed: hosts no longer serve its pools`);
  context.print(
    "Copy the file to every machine, start the hosts, and restart each proxy: until then there is no failover",
  );
}

const INTERRUPTED = new HotspareError("HS_USAGE", {
  reason: "The copy was interrupted. Run the same command again to continue",
});
