/** `hotspare config check|show|diff|set`: checks, shows, compares and changes the configuration. Never shows the secret itself. */
import type { Command } from "commander";
import Table from "cli-table3";
import { stringify } from "yaml";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { ShownSetting } from "../../../shared/config/config-values.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import { startObstacles } from "../../../shared/live-config/start-obstacles.ts";
import { loadConfig, loadValues } from "../../../shared/config/load-config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { isHotspareError, reasonOf } from "../../../shared/errors.ts";
import {
  configuredCommand,
  withConfig,
  withExample,
  withJson,
  type CommandContext,
  type CommandOptions,
  type ConfigOption,
  type JsonOption,
} from "../terminal/command.ts";
import { patternRoutes } from "../pool/new-pool.ts";
import { missingModules } from "../init/chosen-app.ts";
import { registerConfigDiff } from "./config-diff.ts";
import { registerConfigSet } from "./config-set.ts";
import { missingHere } from "./missing-here.ts";
import { replacedPools } from "./replaced-pools.ts";
import { withClient } from "../cluster/with-client.ts";

interface ShowOptions extends ConfigOption, JsonOption {
  readonly effective?: true;
}

export function configCommand(group: Command, context: CommandContext): void {
  group.description("Checks, shows, compares or changes the configuration.");
  withExample(group, "hotspare config check --config hotspare.yaml");
  registerCheck(group, context);
  registerShow(group, context);
  registerConfigDiff(group, context);
  registerConfigSet(group, context);
}

function registerCheck(group: Command, context: CommandContext): void {
  const command = group
    .command("check")
    .description("Checks the configuration, and names file, line and key of the first error. Exit code 0 or 78.");
  configuredCommand(command, context, check, "hotspare config check --config hotspare.yaml");
}

async function check(config: Config, { json }: CommandOptions, context: CommandContext): Promise<void> {
  const [obstacle] = startObstacles(config);
  if (obstacle !== undefined) throw obstacle;
  context.print(json ? JSON.stringify({ ok: true, ...summary(config) }) : describe(config));
  if (config.vault.id !== null) warnOfSecret(config, context);
  for (const doubt of [...missingModules(config), ...patternRoutes(config.pools)]) context.warn(doubt);
  for (const missing of await missingHere(config, context.clock)) context.warn(missing);
  const replaced = await replacedPools(config, context);
  if (replaced !== null) context.warn(replaced);
}

/** The file may be for other machines, so it is valid. Before `hotspare init` there is no secret. */
function warnOfSecret({ secret }: Config, { env, warn }: CommandContext): void {
  if (!("file" in secret)) return;
  try {
    readSecret(secret, env);
  } catch (error) {
    warn(`no node can start here: ${reasonOf(error)}`);
  }
}

function registerShow(group: Command, context: CommandContext): void {
  const command = group
    .command("show")
    .description("Shows every key with its value and the source of the value.")
    .option(
      "--effective",
      "show the configuration as nodes use it, with the operators' decisions, all defaults, times in ms, sizes in bytes, and absolute paths",
    );
  withExample(withJson(withConfig(command, context)), "hotspare config show --effective --json").action(
    async ({ config: file, json, effective }: ShowOptions) => {
      if (effective) return context.print(effectiveText(await sumOf(loadConfig(file, context.env), context), json));
      const rows = loadValues(file, context.env).show();
      context.print(json ? JSON.stringify(rows) : tableOf(rows));
    },
  );
}

function summary(config: Config) {
  return {
    file: config.file,
    cluster: config.cluster,
    hash: config.hash,
    proxies: config.proxies.length,
    hosts: config.hosts.length,
    pools: config.pools.length,
    initialised: config.vault.id !== null,
  };
}

function describe(config: Config): string {
  const counts = [
    plural(config.hosts.length, "host", "hosts"),
    plural(config.proxies.length, "proxy", "proxies"),
    plural(config.pools.length, "pool", "pools"),
  ].join(", ");
  const next = config.vault.id === null ? ". vault.id is missing: run hotspare init" : "";
  return `${config.file} is valid: cluster ${config.cluster} with ${counts}, hash ${config.hash.slice(0, 12)}${next}`;
}

const plural = (count: number, one: string, many: string): string => `${count} ${count === 1 ? one : many}`;

/** `null`: no host reported the decisions. */
interface Sum extends Config {
  readonly revision: number | null;
}

async function sumOf(file: Config, context: CommandContext): Promise<Sum> {
  try {
    const { hosts, decisions } = await withClient(file, context, (client) => client.snapshot());
    if (hosts.some(({ report }) => report !== null)) {
      return { ...effectiveConfig(file, decisions), revision: decisions.revision };
    }
    context.warn(`no host answers, so this is the content of ${file.file} alone, without the operators' decisions`);
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    context.warn(
      `no host can be asked, so this is the content of ${file.file} alone, without the operators' decisions (${error.message})`,
    );
  }
  return { ...file, revision: null };
}

function effectiveText(config: Sum, json: true | undefined): string {
  return json ? JSON.stringify(config) : stringify(config, { aliasDuplicateObjects: false }).trimEnd();
}

function tableOf(rows: readonly ShownSetting[]): string {
  const table = new Table({ head: ["key", "value", "from"], style: { head: [], border: [], compact: true } });
  for (const { path, value, from } of rows) table.push([path, value === null ? "" : show(value), from]);
  return table.toString();
}

const show = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));
