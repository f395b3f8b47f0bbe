/** `hotspare init`: creates what a cluster lacks, after asking. */
import { existsSync } from "node:fs";
import type { Command } from "commander";
import { loadConfig } from "../../../shared/config/load-config.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { startObstacles } from "../../../shared/live-config/start-obstacles.ts";
import { isLoopback } from "../../../shared/net/address.ts";
import { fileSystemOf, isNetwork } from "../../../shared/vault/mount.ts";
import { ThreadedVault } from "../../../shared/vault/open/threaded-vault.ts";
import {
  INSTALLED,
  isUsualConfig,
  NEW_CONFIG,
  withConfig,
  withExample,
  withJson,
  type CommandContext,
  type ConfigOption,
  type JsonOption,
} from "../terminal/command.ts";
import { requireApp, withApp } from "./chosen-app.ts";
import { ANOTHER_SECRET, initCluster, missingParts, type InitOptions } from "./init-cluster.ts";
import { askCluster } from "./init-questions.ts";
import { commandLine } from "../terminal/command-line.ts";
import { Spinner } from "../terminal/spinner.ts";
import { DEFAULT_PORTS, localClusterText } from "./local-cluster.ts";

interface Options extends ConfigOption, JsonOption {
  readonly yes?: true;
  readonly app?: string;
}

export function initCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Creates what a cluster lacks: configuration, secret, vault. Does not change what exists. On a terminal it asks for the details of a new cluster.",
    )
    .option("--yes", "do not ask; use the defaults")
    .option("--app <app>", "for a new configuration: a path or a package (default: spaces)");
  withExample(
    withJson(withConfig(command, context, NEW_CONFIG)),
    "hotspare init --yes --config hotspare.yaml",
    "hotspare init --app ./app.ts",
  ).action(async (options: Options) => {
    const isInstalled = isUsualConfig(command, context) && meansInstalled(options, context);
    if (isInstalled && !options.json)
      context.warn(`init uses ${INSTALLED}. For a second cluster in this folder add --config ./${NEW_CONFIG}`);
    await run(isInstalled ? { ...options, config: INSTALLED } : options, context);
  });
}

/** Members wait for a second `init`, and all commands say so. With other vaults, released scripts expect a new cluster here. */
function meansInstalled({ config, app }: Options, { env }: CommandContext): boolean {
  if (app !== undefined || existsSync(config)) return false;
  try {
    return loadConfig(INSTALLED, env).vault.members.length > 0;
  } catch (error) {
    if (isHotspareError(error)) return false;
    throw error;
  }
}

async function run({ config: file, yes, json, app }: Options, context: CommandContext): Promise<void> {
  const { print, random } = context;
  const isNew = !existsSync(file);
  const written = isNew ? null : loadConfig(file, context.env);
  if (written !== null) requireApp(written, app);
  if (written !== null && !json && lacksShare(written))
    context.warn(
      `no share is mounted at ${written.vault.directory}, and the hosts are on several machines. Unless this machine is their file server, mount the share before anything else. If init has made the vault here by then, move its files into the share`,
    );
  if (isNew && file === NEW_CONFIG && existsSync(INSTALLED))
    context.warn(
      `this machine has a cluster in ${INSTALLED}. This makes a second one, which commands in this folder will use. If you meant that one, delete ${file} here, and add --config ${INSTALLED}`,
    );
  const ask = yes || json || !isNew ? null : context.ask;
  const usual = { template: localClusterText(DEFAULT_PORTS), token: null };
  const { template: text, token } = ask === null ? usual : await askCluster({ ask, print, random });
  const template = isNew ? withApp(text, app, file) : text;
  const options = { ...toolsOf(context), file, template };
  const missing = await patiently(context, "checking the vault", () =>
    missingParts({ ...options, awaitsMembers: true }),
  );
  if (ask !== null && missing.length > 0) print(`\n${template}`);
  if (missing.length > 0 && !yes && !(await agrees(missing, context))) return print("Nothing was created.");
  // Nobody may read the output of a script.
  const isUnread = yes && (json || context.screen === null);
  for (const part of missing)
    if (isUnread && part.includes(ANOTHER_SECRET)) context.warn(`hotspare: init creates ${part}`);
  const { config, vaultId, made } = await patiently(context, "testing the vault", () => initCluster(options));
  if (json) return print(JSON.stringify({ file: config.file, vaultId, made }));
  for (const { message } of startObstacles(config)) context.warn(`a node cannot start with this: ${message}`);
  for (const part of made) print(`created ${part}`);
  if (token !== null) print(`The token for all spaces, shown only here: ${token}`);
  if (vaultId === null) return print(startMembers(config));
  print(
    made.length === 0
      ? `Nothing is missing: ${config.file}`
      : `Ready. Next: run hotspare ${config.vault.members.length > 0 ? "vault" : "config"} check --config ${file}`,
  );
}

/** Where a system has partitions of its own. Other local mounts may be a volume that containers share. */
const SYSTEM_MOUNTS: ReadonlySet<string> = new Set(["/", "/home", "/mnt", "/opt", "/srv", "/var", "/var/lib"]);

/** Whether a new vault for several machines would lie on a system disk of this one. */
function lacksShare({ vault, hosts }: Config): boolean {
  const machines = new Set(hosts.map(({ control }) => control.host).filter((host) => !isLoopback(host)));
  if (vault.id !== null || machines.size < 2) return false;
  const fileSystem = fileSystemOf(vault.directory);
  return SYSTEM_MOUNTS.has(fileSystem.mountPoint) && fileSystem.type !== "unknown" && !isNetwork(fileSystem);
}

/** The vault of a new cluster can only be made when its members run, and they need the configuration and the secret. */
function startMembers({ file, secret, vault }: Config): string {
  const files = "file" in secret ? `${file} and ${secret.file}` : file;
  const commands = vault.members.map(
    ({ id, address }) => `  on ${address.host}: ${commandLine("hotspare", "member", "--id", id, "--config", file)}`,
  );
  return [
    `The vault will be on the disks of ${vault.members.map(({ id }) => id).join(", ")}. Copy ${files} to these machines, and start their members, as the unit hotspare-member@<id> or by hand:`,
    ...commands,
    `Then run ${commandLine("hotspare", "init", "--config", file)} again.`,
  ].join("\n");
}

/** Opens the vault in another thread, so that progress can be shown while the share is slow. */
function toolsOf({ env, random, clock, screen }: CommandContext): Omit<InitOptions, "file" | "template"> {
  const tools = { env, random, clock };
  return screen === null ? tools : { ...tools, open: (directory) => new ThreadedVault({ directory, clock }) };
}

async function patiently<T>(context: CommandContext, text: string, run: () => Promise<T>): Promise<T> {
  const spinner = new Spinner(context, text);
  return await run().finally(() => spinner.end());
}

async function agrees(missing: readonly string[], { ask, print }: CommandContext): Promise<boolean> {
  if (ask === null) {
    throw new HotspareError("HS_USAGE", { reason: "init needs --yes without a terminal" });
  }
  for (const part of missing) print(`missing: ${part}`);
  return /^y(?:es)?$/i.test((await ask("Create it? [y/N] ")).trim());
}
