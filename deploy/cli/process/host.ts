/** `hotspare host`: runs one host, or one application alone, in the foreground of this process. */
import { once } from "node:events";
import type { Command } from "commander";
import { SETTINGS } from "../../../shared/config/settings/settings.ts";
import { misused } from "../../../shared/errors.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { runHost } from "../../../host/main.ts";
import { withConfig, withExample, type CommandContext, type ConfigOption } from "../terminal/command.ts";
import { tellingFailedStart } from "../../../shared/runtime/systemd-notify.ts";
import { nodeConfig } from "./node-config.ts";
import { prepareHost } from "./prepare-host.ts";
import { OUTDATED_EXIT, stopWithParent, WAITS_FOR_PARENT } from "./stop-with-parent.ts";
import { runStandalone, type StandaloneChoice } from "./run-standalone.ts";
import { readChecked } from "../terminal/option-values.ts";

interface HostOptions extends ConfigOption, Partial<StandaloneChoice> {
  readonly id?: string;
  readonly standalone?: true;
}

const STANDALONE: StandaloneChoice = { app: "spaces", data: "./hotspare-data/standalone", listen: "127.0.0.1:8080" };

export function hostCommand(command: Command, context: CommandContext): void {
  command
    .description("Runs one host of the configuration in the foreground until SIGTERM or SIGINT.")
    .option("--id <host>", "id of this host in the configuration")
    .option("--standalone", "run one application alone, without configuration, vault and failover")
    .option("--app <app>", `with --standalone: spaces, a path or a package (default: ${STANDALONE.app})`)
    .option("--data <folder>", `with --standalone: folder of its state (default: ${STANDALONE.data})`)
    .option("--listen <address>", `with --standalone: its address (default: ${STANDALONE.listen})`)
    .option(
      "--worker <module>",
      "with --standalone: module that runs in its own processes (default: the one that the application names)",
    )
    .option(
      "--trust <addresses>",
      "with --standalone: proxies in front of it, such as 10.0.0.1,10.1.0.0/16, that say who the client is",
      readTrust,
    )
    .option("--workers <count>", "with --standalone: number of processes for the module (default: 1)", readWorkers);
  withExample(
    withConfig(command, context),
    "hotspare host --id host-a --config hotspare.yaml",
    "hotspare host --standalone --app ./app.ts",
  ).action((options: HostOptions) => {
    stopWithParent(context.env);
    return options.standalone ? runStandalone(standaloneOf(options)) : runConfigured(options, context);
  });
}

async function runConfigured(
  { config, id, app, data, listen, trust, worker, workers }: HostOptions,
  context: CommandContext,
): Promise<void> {
  if (id === undefined) throw misused("host needs --id, or --standalone");
  if ((app ?? data ?? listen ?? trust ?? worker ?? workers) !== undefined)
    throw misused("--app, --data, --listen, --trust, --worker and --workers are for --standalone");
  if (context.env[WAITS_FOR_PARENT] === "1") {
    const [, isOutdated] = await Promise.all([once(process.stdin, "data"), prepareHost(config, context.env)]);
    if (isOutdated()) process.exit(OUTDATED_EXIT);
  }
  await tellingFailedStart(context, async () => await runHost(await nodeConfig(config, context), parseNodeId(id)));
}

function standaloneOf({ id, app, data, listen, trust, worker, workers }: HostOptions): StandaloneChoice {
  if (id !== undefined) throw misused("--id names a host of the configuration, which --standalone does not use");
  const { app: usualApp, data: usualData, listen: usualListen } = STANDALONE;
  return {
    app: app ?? usualApp,
    data: data ?? usualData,
    listen: listen ?? usualListen,
    ...(trust !== undefined && { trust }),
    ...(worker !== undefined && { worker }),
    ...(workers !== undefined && { workers }),
  };
}

const readWorkers = (text: string): number => readChecked(SETTINGS["pools[].workers.count"].check, text);

const readTrust = (text: string): readonly string[] =>
  readChecked(SETTINGS["proxies[].trust"].check, text.split(/[\s,]+/));
