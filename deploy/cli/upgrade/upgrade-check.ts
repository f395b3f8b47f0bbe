/** `hotspare upgrade check`: shows the versions of the nodes, the remaining steps in order, and obstacles. */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { poolHeirs } from "./wanted-pools.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { RECORD_FORMATS } from "../../../shared/formats/journal/record-versions.ts";
import { maintenanceAt } from "../../../shared/formats/revisions/decisions.ts";
import { programVersion } from "../../../shared/runtime/program-version.ts";
import { PROTOCOL } from "../../../shared/wire/transport/protocol-range.ts";
import { INSTALLED, configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import { currentConfig } from "../cluster/current-config.ts";
import { refuseOtherCluster } from "../cluster/machine/other-cluster.ts";
import { withClient } from "../cluster/with-client.ts";
import { askMembers, membersTrouble } from "../vault-reader/ask-members.ts";
import { FORMATS } from "./format-table.ts";
import { nodeVersions } from "./node-versions.ts";
import { planUpgrade, type OwnVersions } from "./upgrade-plan.ts";
import { upgradeText } from "./upgrade-text.ts";

interface CheckOptions extends CommandOptions {}

export function registerUpgradeCheck(group: Command, context: CommandContext): void {
  const command = group
    .command("check")
    .summary("show versions, the remaining steps in order, and obstacles")
    .description(
      "Shows the versions of each node, the remaining steps of the upgrade to this program's version, in an order in which no request fails, and obstacles. Exit code 0 without obstacles, otherwise 69.",
    );
  configuredCommand(command, context, run, "hotspare upgrade check --config hotspare.yaml");
}

async function run(file: Config, { json }: CheckOptions, context: CommandContext): Promise<void> {
  refuseOtherCluster(file, context.env);
  const config = await currentConfig(file, context);
  const { sockets } = await openCommandNetworks(config, ["admin", "control"], context);
  const nodes = await nodeVersions(config, sockets, context);
  const own: OwnVersions = {
    program: programVersion(),
    node: process.versions.node,
    protocol: PROTOCOL,
    records: RECORD_FORMATS,
    configHash: config.hash,
  };
  const members = await askMembers(config, context);
  const machines = new Map([
    ...config.hosts.map(({ id, control }) => [id, control.host] as const),
    ...config.proxies.map(({ id, gossip }) => [id, gossip.host] as const),
  ]);
  const planned = planUpgrade(nodes, await withClient(config, context, poolHeirs), own, { members, machines });
  // Each step restarts the member of its machine, so the two others must vote.
  const missing = membersTrouble(members);
  const plan = { ...planned, inTheWay: [...planned.inTheWay, ...(missing === null ? [] : [missing])] };
  const { decisions } = await withClient(config, context, (client) => client.snapshot());
  const inMaintenance = maintenanceAt(decisions, context.clock.wallMs()) !== null;
  context.print(
    json
      ? JSON.stringify({ own, formats: FORMATS, nodes, members, ...plan })
      : upgradeText({ own, nodes, members, plan, inMaintenance, hasUnits: config.file === INSTALLED }, context),
  );
  if (plan.inTheWay.length > 0) throw new HotspareError("HS_UPGRADE_WAITS", { reason: plan.inTheWay.join("; ") });
}
