/** `hotspare node list`: shows each node, whether it takes part, and who took it offline. */
import type { Command } from "commander";
import { type CommandContext, type ConfigOption, type JsonOption } from "../terminal/command.ts";
import { nodeStates } from "./node-state.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { clusterCommand } from "../cluster/with-client.ts";

type ListOptions = ConfigOption & JsonOption;

export function registerNodeList(group: Command, context: CommandContext): void {
  const command = group.command("list").description("Shows each node, whether it takes part, and who took it offline.");
  clusterCommand(command, context, run, "hotspare node list");
}

async function run(client: ClusterClient, { json }: ListOptions, context: CommandContext): Promise<void> {
  const snapshot = await client.snapshot();
  const nodes = nodeStates(client.config, snapshot, await client.reachableProxies());
  if (json) return context.print(JSON.stringify({ revision: snapshot.decisions.revision, nodes }));
  const rows = nodes.map(({ node, kind, state, role, sinceMs, by, reason }) => [
    node,
    kind,
    state,
    role,
    sinceMs === null ? null : formatTime(sinceMs),
    safeText(by ?? ""),
    safeText(reason ?? ""),
  ]);
  context.print(plainTable(["node", "kind", "state", "role", "since", "by", "reason"], rows));
}
