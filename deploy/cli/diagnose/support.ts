/** `hotspare support`: collects the information for a support request in one file, without secrets. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { currentConfigIfKnown } from "../cluster/current-config.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { socketsIfUsable } from "../cluster/command-networks.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { Spinner } from "../terminal/spinner.ts";
import { Redactor } from "./redactor.ts";
import { supportFiles } from "./support-files.ts";
import { writeBundle, type Bundle } from "./write-bundle.ts";

interface SupportOptions extends CommandOptions {
  readonly to?: string;
  readonly logs?: string;
}

export function supportCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Collects status, doctor, events, history, configuration, metrics, the vault's listing and logs in one file, without secrets.",
    )
    .option("--to <path>", "a new .tar.gz, or a new folder; default: a .tar.gz here")
    .option(
      "--logs <folder>",
      "folder of the nodes' log files; default: logs beside the configuration, else journalctl",
    );
  const example = "hotspare support --to /tmp/support.tar.gz --logs /var/log/hotspare";
  configuredCommand(command, context, run, example);
}

async function run(file: Config, options: SupportOptions, context: CommandContext): Promise<void> {
  const config = await currentConfigIfKnown(file, context);
  const to = options.to ?? defaultName(config, context);
  const sockets = await socketsIfUsable(config, context);
  const gaps: string[] = [];
  const onNoLogs = (reason: string): void => void gaps.push(`warning: the file has no logs of nodes: ${reason}`);
  const files = await supportFiles({ config, sockets, logs: options.logs ?? null, onNoLogs }, context);
  const spinner = new Spinner(context, "collecting");
  const redactor = new Redactor(keysOf(config, context));
  const bundle = await writeBundle(to, files, redactor).finally(() => spinner.end());
  context.print(options.json ? JSON.stringify(bundle) : bundleText(bundle));
  if (!options.json) for (const gap of gaps) context.warn(gap);
}

const defaultName = ({ cluster }: Config, { clock }: CommandContext): string => {
  const time = new Date(clock.wallMs()).toISOString().slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "-");
  return `hotspare-support-${cluster}-${time}.tar.gz`;
};

/** If a key cannot be read here, the redactor still finds it by its form. */
function keysOf({ secret }: Config, { env }: CommandContext): readonly Buffer[] {
  try {
    return readSecret(secret, env);
  } catch {
    return [];
  }
}

function bundleText({ path, files, unpacked }: Bundle): string {
  const rows = files.map(({ name, bytes }) => [name, formatBytes(bytes)]);
  const folder = unpacked === null ? [] : [`It is a folder, because it could not be packed: ${unpacked}`];
  return [
    plainTable(["file", "size"], rows),
    "",
    `wrote ${path}`,
    ...folder,
    "Read it before you send it. Keys, passwords and cookies were removed as far as they are recognisable, but your application may log other secrets.",
  ].join("\n");
}
