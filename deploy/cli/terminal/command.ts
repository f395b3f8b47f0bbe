/**
 * The parts of a `hotspare` command. To add a command, write a file that exports a `RegisterCommand`, and add a line to
 * `command-table.ts`. A command throws a HotspareError when it fails; only `run-command-line.ts` turns errors into a
 * line and an exit code.
 */
import { existsSync, realpathSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { InvalidArgumentError, type Command } from "commander";
import type { Clock } from "../../../shared/clock.ts";
import { CONFIG_OF_UP, loadConfig } from "../../../shared/config/load-config.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import type { Random } from "../../../shared/random.ts";

/** The environment of a command; tests use their own. */
export interface CommandContext {
  readonly env: Env;
  readonly clock: Clock;
  readonly random: Random;
  /** Writes a text with a line break to standard output. */
  readonly print: (text: string) => void;
  /** Writes a text with a line break to standard error: progress and warnings, so that output can be piped. */
  readonly warn: (text: string) => void;
  /** Asks the user; `null` without a terminal. */
  readonly ask: ((question: string) => Promise<string>) | null;
  /** Shows progress on standard error if it is a terminal; otherwise `null`. */
  readonly screen: Screen | null;
  /** Receives each step of slow work, so that a page can show it. */
  readonly onStep?: (text: string) => void;
  /** Reads single keys from the terminal; `null` without one. */
  readonly keyboard: Keyboard | null;
  /** Whether standard output may use colours. */
  readonly colours: boolean;
  /** The command line that starts this program again: Node.js with its options, and the main file. */
  readonly program: readonly [node: string, ...main: string[]];
}

export interface Screen {
  readonly columns: number;
  write(text: string): void;
}

export interface Keyboard {
  /** Passes on each key, including Ctrl-C, until the returned function is called. */
  listen(pressed: (key: string) => void): () => void;
}

/** Gives `command` its description, options, example and action. */
export type RegisterCommand = (command: Command, context: CommandContext) => void;

export interface CommandEntry {
  readonly name: string;
  /** One line for the list of commands. */
  readonly summary: string;
  /** Loads the command's module. Only the requested one is loaded, so that a host starts fast. */
  readonly load: () => Promise<RegisterCommand>;
}

export interface ConfigOption {
  readonly config: string;
}

export interface JsonOption {
  readonly json?: true;
}

/** Options of every command that needs a configuration. */
export interface CommandOptions extends ConfigOption, JsonOption {}

/** In the working folder. Commands that make a configuration make it there. */
export const NEW_CONFIG = "hotspare.yaml";
/** Where the configuration of an installed cluster is, as the units for systemd expect it. */
export const INSTALLED = "/etc/hotspare/hotspare.yaml";

/** An administrator is rarely in the right folder. Looks for the folder only, because not everybody may look into it. */
function usualConfig(): string {
  const found = [NEW_CONFIG, CONFIG_OF_UP].find((file) => existsSync(file));
  return found ?? (existsSync(dirname(INSTALLED)) ? INSTALLED : NEW_CONFIG);
}

/** Adds the option for the configuration, which is the same in every command. */
export function withConfig(command: Command, { env }: CommandContext, usual = usualConfig()): Command {
  const fallback = env["HOTSPARE_CONFIG"] || usual;
  return command.option("--config <file>", "the configuration (or HOTSPARE_CONFIG)", fallback);
}

/** Returns whether nobody has named the configuration of the command. */
export const isUsualConfig = (command: Command, { env }: CommandContext): boolean =>
  command.getOptionValueSource("config") === "default" && !env["HOTSPARE_CONFIG"];

/** People copy the folder of a project to their servers, with the cluster that `up` has made in it. */
export function warnOfHiddenCluster(command: Command, context: CommandContext): void {
  if (!isUsualConfig(command, context)) return;
  const { config } = command.opts<ConfigOption>();
  if (existsSync(config) && existsSync(INSTALLED) && realpathSync(config) !== realpathSync(INSTALLED))
    context.warn(`hotspare: this uses ${resolve(config)}. For the installed cluster add --config ${INSTALLED}`);
}

/** Adds the option that names one pool. */
export function withPool(command: Command): Command {
  return command.option("--pool <pool>", "which pool; needed only if there are several");
}

/** Adds the option for the reason, for the audit. */
export function withReason(command: Command): Command {
  return command.option("--reason <text>", REASON, readReason, "");
}

/** Adds the same option as a required one. */
export function withNeededReason(command: Command): Command {
  return command.requiredOption("--reason <text>", REASON, readNeededReason);
}

const REASON = "reason for the audit; at most 256 characters";

const MAX_REASON_LENGTH = 256;

function readReason(text: string): string {
  if (text.length <= MAX_REASON_LENGTH) return text;
  throw new InvalidArgumentError(`Expected at most ${MAX_REASON_LENGTH} characters`);
}

function readNeededReason(text: string): string {
  if (text.trim() !== "") return readReason(text);
  throw new InvalidArgumentError("It must not be empty");
}

export interface PoolOption {
  readonly pool?: string;
}

/** Adds the option for JSON output; errors then are JSON, too. */
export function withJson(command: Command): Command {
  return command.option("--json", "print JSON");
}

/** Shows `example` at the end of the command's help. */
export function withExample(command: Command, ...lines: readonly string[]): Command {
  return command.addHelpText("after", `\nExample:\n${lines.map((line) => `  ${line}`).join("\n")}`);
}

/** `subject`: the first argument of the command line; empty: the command takes none. */
export type RunCommand<Options, From = Config> = (
  from: From,
  options: Options,
  context: CommandContext,
  subject: string,
) => Promise<void>;

/** Gives `command` the options `--config` and `--json`, its examples, and its action, which gets the configuration. */
export function configuredCommand<Options extends CommandOptions>(
  command: Command,
  context: CommandContext,
  run: RunCommand<Options>,
  ...examples: readonly string[]
): void {
  withExample(withJson(withConfig(command, context)), ...examples).action(async () => {
    const options = command.optsWithGlobals<Options>();
    await run(loadConfig(options.config, context.env), options, context, command.args[0] ?? "");
  });
}

/** For an option with a list, which people also repeat. */
export const more = (names: string, before?: string): string => (before === undefined ? names : `${before},${names}`);
