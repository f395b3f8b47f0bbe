/** `hotspare join`: turns this machine into a host or proxy of a cluster that has invited it. */
import { existsSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import type { Command } from "commander";
import type { Config, TlsFiles } from "../../../shared/config/settings/config.ts";
import { parseAddress } from "../../../shared/net/address.ts";
import { ownAddresses } from "../../../shared/net/this-machine.ts";
import { misused } from "../../../shared/errors.ts";
import {
  NEW_CONFIG,
  withConfig,
  withExample,
  withJson,
  type CommandContext,
  type ConfigOption,
  type JsonOption,
  INSTALLED,
} from "../terminal/command.ts";
import { askMembers } from "../vault-reader/ask-members.ts";
import { parseJoinToken } from "./join-token.ts";
import { joinCluster, preflight, type JoinOptions } from "./join-node.ts";
import { NewNode, type NewNodeOptions } from "./new-node.ts";
import { Spinner } from "../terminal/spinner.ts";

interface Options extends ConfigOption, JsonOption, NewNodeOptions {
  readonly token?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly tlsCa?: string;
  readonly dryRun?: true;
}

export function joinCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Turns this machine into a host or proxy of the cluster whose host answers at <address>: gets the configuration and the secret, checks everything, and registers the node. Overwrites nothing.",
    )
    .argument("<address>", "control address of the host that created the token")
    .option("--token <token>", "the token from `hotspare invite` (or HOTSPARE_TOKEN)")
    .requiredOption("--id <name>", "name of the new node")
    .requiredOption("--listen <address>", "address for the application's requests; for a proxy: address for clients")
    .option("--advertise <address>", "address of --listen for other machines; default: as --listen")
    .option("--control <address>", "for a host: address for other nodes")
    .option(
      "--data <folder>",
      "for a host: its data folder on a local disk; default: data/<name> beside the configuration",
    )
    .option(
      "--vault <folder>",
      "for a host: mount point of the vault on this machine, if it differs from the configuration",
    )
    .option("--no-candidate", "for a host: never take over")
    .option("--proxy", "join as a proxy")
    .option("--admin <address>", "for a proxy: its admin listener")
    .option("--gossip <address>", "for a proxy: address for other proxies; default: as --admin")
    .option("--tls-cert <file>", "this machine's certificate, if the nodes use TLS (tls.control)")
    .option("--tls-key <file>", "private key of the certificate")
    .option("--tls-ca <file>", "CA of the other nodes")
    .option("--dry-run", "check everything possible without the token, and change nothing");
  const example =
    "hotspare join 10.0.0.11:7101 --token hs1.… --id host-d --listen 10.0.0.14:7100 --control 10.0.0.14:7101";
  withExample(withJson(withConfig(command, context, NEW_CONFIG)), example).action(
    async (address: string, options: Options) => run(address, options, context),
  );
}

async function run(address: string, options: Options, context: CommandContext): Promise<void> {
  const chosen = choose(address, options, context);
  const { newcomer, file } = chosen;
  for (const doubt of [newcomer.doubt, newcomer.foreignAddress(ownAddresses())])
    if (doubt !== null && !options.json) context.warn(`warning: ${doubt}`);
  if (options.dryRun) return await plan(chosen, options, context);
  const spinner = new Spinner(context, "checking this machine");
  const onStep = (step: string): void => spinner.setText(step);
  const { config, made, revision } = await joinCluster({ ...chosen, onStep }, context).finally(() => spinner.end());
  const kind = newcomer.registration.kind;
  for (const app of newcomer.host === null ? [] : absentApps(config))
    context.warn(`${app} is not installed here yet. A host needs it`);
  if (options.json) return context.print(JSON.stringify({ node: newcomer.id, kind, file, made, revision }));
  for (const part of made) context.print(`created ${part}`);
  context.print(`${newcomer.id} is part of the cluster ${config.cluster} (revision ${revision}). Let a supervisor start it:
  ${startCommand(kind, newcomer.id, file)}`);
  const keeps = (await askMembers(config, context)).find(({ id }) => id === newcomer.id);
  if (keeps !== undefined && keeps.state !== "votes")
    context.print(`This machine also keeps a part of the vault. Let a supervisor start that, too. If its disk is new, give it its vote:
  ${startCommand("member", newcomer.id, file)}
  hotspare vault replace ${newcomer.id} --config ${file}`);
}

/** Started by hand as root, a node of an installed cluster would leave folders that its unit cannot use. */
export const startCommand = (kind: string, id: string, file: string): string =>
  file === INSTALLED
    ? `systemctl enable --now --no-block hotspare-${kind}@${id}`
    : `hotspare ${kind} --id ${id} --config ${file}`;

function choose(address: string, options: Options, { env }: CommandContext): Omit<JoinOptions, "onStep"> {
  const file = resolve(options.config);
  const reached = parseAddress(address);
  if (reached === null) throw misused(`found ${address}, expected an address such as 10.0.0.11:7101`);
  const token = options.token ?? env["HOTSPARE_TOKEN"];
  if (token === undefined)
    throw misused("join needs --token. Run `hotspare invite` on a machine of the cluster to create one");
  const newcomer = new NewNode(options, file);
  return { newcomer, token: parseJoinToken(token), address: reached, tls: tlsOf(options), file };
}

function tlsOf({ tlsCert: cert, tlsKey: key, tlsCa: ca }: Options): TlsFiles | null {
  if (cert === undefined && key === undefined && ca === undefined) return null;
  if (cert === undefined || key === undefined) throw misused("TLS needs both --tls-cert and --tls-key");
  return { cert: resolve(cert), key: resolve(key), ca: ca === undefined ? null : resolve(ca) };
}

/** A dry run does not use the token, because the token works only once. */
async function plan(chosen: Omit<JoinOptions, "onStep">, { json }: Options, context: CommandContext): Promise<void> {
  const { newcomer, file, token } = chosen;
  await preflight(chosen, context);
  const { registration } = newcomer;
  const found = existsSync(file) ? "exists, and is kept" : "would be created";
  if (json) return context.print(JSON.stringify({ node: newcomer.id, kind: registration.kind, file, dryRun: true }));
  context.print(`${registration.kind} ${newcomer.id} would join the cluster ${token.cluster} through ${token.host}
${file} ${found}, with the secret beside it
Nothing was changed, and the token was not used.`);
}

const absentApps = ({ pools }: Config): readonly string[] =>
  pools.map(({ app }) => app).filter((app) => isAbsolute(app) && !existsSync(app));
