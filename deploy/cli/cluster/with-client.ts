/** The frame of a command that asks the cluster: its configuration, a client for as long as it runs, and the options that all of them have. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { SecretBytes } from "../../../shared/signature/message-key.ts";
import { configuredCommand, type CommandContext, type CommandOptions, type RunCommand } from "../terminal/command.ts";
import { ClusterClient } from "./cluster-client.ts";
import { refuseOtherCluster } from "./machine/other-cluster.ts";

/** Runs `work` with a client of the cluster, and closes the client. `keys`: where the secret is not in its place yet. */
export async function withClient<T>(
  config: Config,
  context: CommandContext,
  work: (client: ClusterClient) => Promise<T>,
  keys?: readonly SecretBytes[],
): Promise<T> {
  const client = await ClusterClient.open(config, context, keys);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

/** Gives `command` the options `--config` and `--json`, its examples, and its action, which gets a client. */
export function clusterCommand<Options extends CommandOptions>(
  command: Command,
  context: CommandContext,
  run: RunCommand<Options, ClusterClient>,
  ...examples: readonly string[]
): void {
  const withOne: RunCommand<Options> = (config, options, _, subject) => {
    refuseOtherCluster(config, context.env);
    return withClient(config, context, (client) => run(client, options, context, subject));
  };
  configuredCommand(command, context, withOne, ...examples);
}
