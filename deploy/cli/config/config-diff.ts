/** `hotspare config diff`: asks every node for its configuration, shows the differences from this file, and says which copy is the odd one. */
import type { Command } from "commander";
import { restartCaution } from "../../../proxy/status/node-remarks.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { unwrittenEntries, type UnwrittenEntries } from "../../../shared/live-config/write-membership.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { currentConfig } from "../cluster/current-config.ts";
import { refuseOtherCluster } from "../cluster/machine/other-cluster.ts";
import { withClient } from "../cluster/with-client.ts";
import { askCopies, askedNodes, type NodeCopy } from "../cluster/copies/ask-copies.ts";
import { askOnceRead } from "../cluster/copies/ask-once-read.ts";
import { isOfEntry } from "../cluster/copies/config-differences.ts";
import { silentHostsFirst } from "../cluster/copies/restart-advice.ts";
import { oddCopy, onlyWaits, writesOf } from "../diagnose/findings/evidence/odd-copy.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { safeText } from "../terminal/safe-text.ts";

export function registerConfigDiff(group: Command, context: CommandContext): void {
  const command = group
    .command("diff")
    .description("Compares the configuration of each running node with this file. Exit code 65 if something differs.");
  configuredCommand(command, context, run, "hotspare config diff --config hotspare.yaml");
}

async function run(written: Config, { config: file, json }: CommandOptions, context: CommandContext): Promise<void> {
  refuseOtherCluster(written, context.env);
  // A node that cannot write to its file runs with the pools and nodes that commands have added all the same.
  const config = await currentConfig(written, context);
  const nodes = await askOnceRead(config.file, context.clock, () => askCopies(config, context), {
    isRead: (copies) => copies.every(onlyWaits),
    mayLackDecision,
  });
  context.print(json ? JSON.stringify({ file: config.file, hash: config.hash, nodes }) : nodes.map(textOf).join("\n"));
  const differing = nodes.filter((node) => !isAlike(node));
  if (differing.length > 0) {
    const advice = await adviceOn({ ...config, file }, unwrittenEntries(written, config), nodes, context);
    throw new HotspareError("HS_CONFIG_DIFFERS", { nodes: namesOf(differing), file, ...advice });
  }
  const silent = nodes.find(({ reached }) => !reached);
  if (silent === undefined) return;
  const address = askedNodes(config).find(({ id }) => id === silent.node)?.address;
  throw new HotspareError("HS_UNREACHABLE", {
    what: silent.node,
    address: address === undefined ? "" : formatAddress(address),
    reason: silent.reason ?? "",
  });
}

async function adviceOn(
  config: Config,
  unwritten: UnwrittenEntries,
  nodes: readonly NodeCopy[],
  context: CommandContext,
) {
  const { hosts, decisions } = await withClient(config, context, (client) => client.snapshot());
  const reports = hosts.flatMap(({ report }) => report ?? []);
  const silent = hosts.flatMap((reply) => (reply.report === null && reply.refuses !== true ? [reply.host.id] : []));
  const copies = nodes.flatMap((node) => (node.hash === null || hasFile(node) ? [] : [{ ...node, hash: node.hash }]));
  const odd = oddCopy({ ...config, unwritten }, copies, writesOf(reports));
  const wrong = nodes.filter(({ problem }) => problem !== null);
  const waiting = nodes.filter(({ pendingRestart }) => pendingRestart.length > 0);
  const caution = restartCaution(waiting.flatMap(({ pendingRestart }) => pendingRestart));
  const mends = [
    ...(wrong.length === 0 ? [] : [`correct the file on the machines of ${namesOf(wrong)}`]),
    ...(odd === null ? [] : [odd.mend]),
    ...(waiting.length === 0 ? [] : [`${silentHostsFirst(silent, decisions)}restart ${namesOf(waiting)}${caution}`]),
  ];
  const reason = odd?.reason ?? (wrong.length > 0 ? "a file is not valid" : "they wait for a restart");
  return { reason, mend: mends.join(". Then ") };
}

const mayLackDecision = (copies: readonly NodeCopy[]): boolean =>
  copies.some((copy) => !onlyWaits(copy) && copy.differences.some(isOfEntry));

/** The file of such a node is the same. It runs with the former one until it restarts. */
const hasFile = (node: NodeCopy): boolean => node.differences.length > 0 && onlyWaits(node);

const namesOf = (nodes: readonly NodeCopy[]): string => nodes.map(({ node }) => node).join(", ");

const isAlike = ({ differences, pendingRestart, problem }: NodeCopy): boolean =>
  differences.length === 0 && pendingRestart.length === 0 && problem === null;

function textOf(state: NodeCopy): string {
  const { node, reached, reason, differences, pendingRestart, problem } = state;
  if (!reached) return `${node}: no configuration: ${safeText(reason ?? "")}`;
  if (isAlike(state)) return `${node}: same as the file`;
  const width = Math.max(...differences.map(({ key }) => key.length));
  return [
    differences.length === 0 ? `${node}: runs with the same configuration` : `${node}: runs with another configuration`,
    ...differences.map(({ key, runs, file }) => `  ${key.padEnd(width)}  runs with ${runs}, the file says ${file}`),
    ...(pendingRestart.length === 0 ? [] : [`  needs a restart for: ${pendingRestart.join(", ")}`]),
    ...(problem === null ? [] : [`  its file is not valid: ${problem}`]),
  ]
    .map(safeText)
    .join("\n");
}
