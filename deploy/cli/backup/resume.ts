/** `hotspare resume`: ends the rest of a copy that `hotspare adopt` or `hotspare backup adopt` has made a cluster of its own. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { floatingAddresses } from "../../../shared/config/floating-addresses.ts";
import { lockAndEditConfig } from "../../../shared/live-config/write-config.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { withConfig, withExample, type CommandContext, type ConfigOption } from "../terminal/command.ts";
import { confirm, type YesOption } from "../terminal/confirm.ts";

export function resumeCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Lets the jobs, schedules, workers, hooks, notifications, orders of certificates and floating addresses of a copy begin. Until then they rest, so that no test writes to customers.",
    )
    .option("--yes", "do not ask");
  withExample(withConfig(command, context), "hotspare resume --config test/hotspare.yaml").action(
    async (options: ConfigOption & YesOption) => run(options, context),
  );
}

async function run(options: ConfigOption & YesOption, context: CommandContext): Promise<void> {
  const { env, print } = context;
  const config = loadConfig(options.config, env);
  const { file, copyOf } = config;
  if (copyOf === null) return print(`Nothing rests: ${file} has no copyOf.`);
  print(effectsOf(config));
  if (!(await confirm(`Let them begin?`, options, context))) return print("Nothing was changed.");
  await lockAndEditConfig(file, env, (document) => void document.delete("copyOf"));
  print(
    `Nodes that read ${file} begin within seconds. Copy it to the other machines: hotspare config diff names them.`,
  );
}

function effectsOf(config: Config): string {
  const addresses = floatingAddresses({ ...config, copyOf: null }).map(({ ip }) => ip);
  const taken = addresses.length === 0 ? "" : ` Its proxies take ${addresses.join(", ")}, also from ${config.copyOf}.`;
  return `Jobs, schedules, workers, hooks, notifications and orders of certificates of this copy of ${config.copyOf} begin, with all that was due meanwhile.${taken}`;
}
