/**
 * An operation on the cluster, described once: its command, its form on the page and its path in the admin API are made
 * from the description.
 */
import { Option, type Command } from "commander";
import type { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import {
  withNeededReason,
  withReason,
  type CommandContext,
  type ConfigOption,
  type JsonOption,
  type PoolOption,
  type RegisterCommand,
  type RunCommand,
} from "../terminal/command.ts";
import { confirm, type YesOption } from "../terminal/confirm.ts";
import { choosePool } from "./choose-pool.ts";
import type { ClusterClient, ClusterSnapshot } from "./cluster-client.ts";
import { clusterCommand } from "./with-client.ts";

export interface Field {
  readonly name: string;
  /** What it is, for the form, for the help of the command and for the API's document. */
  readonly label: string;
  /** What the value is, for the help of the command: `time` in `--for <time>`. Default: the name. */
  readonly value?: string;
  /** Accepted values, if there are only a few. */
  readonly choices?: readonly string[];
  readonly example?: string;
  /** The subject of the operation, such as a node. It has no option, but a place on the command line. */
  readonly needed?: true;
  /** Whether the form takes several values with commas, and the command the option several times. */
  readonly isList?: true;
  /** Reads a value, and adds it to those before it. Default: the text. @throws {InvalidArgumentError} */
  readonly read?: (text: string, before?: never) => unknown;
}

export interface Order<Options = object> {
  readonly client: ClusterClient;
  /** The state of the cluster before. */
  readonly snapshot: ClusterSnapshot;
  /** The value of the needed field; empty: the operation has none. */
  readonly subject: string;
  readonly options: Options & JsonOption & { readonly reason: string };
  readonly context: CommandContext;
}

export interface Plan {
  readonly question: string;
  /** What would happen, in this order. */
  readonly effects: readonly string[];
  /** The name of the button: the result. */
  readonly button: string;
  /** The command that does the same. Default: that of the operation, with its fields. */
  readonly command?: string;
  /** The host that was chosen. Absent: there is nothing to choose. */
  readonly to?: string;
  /** Hosts to choose from, and how each is. */
  readonly hosts?: readonly { readonly id: string; readonly text: string; readonly fit: boolean }[];
  /** Fields to which the person agrees by the button, although the form does not show them. */
  readonly agreed?: Readonly<Record<string, string>>;
  /** Whether it was done before, so that there is nothing to ask. */
  readonly isDone?: boolean;
  /** `--dry-run` prints it after the effects. The page does not show it. */
  readonly remark?: string;
  /** What `--dry-run` prints. Default: the effects, on standard error. */
  readonly dryRun?: { readonly text: string; readonly result: object };
}

export interface Outcome {
  /** What has happened, as a sentence. */
  readonly text: string;
  /** What the command prints in place of the sentence. */
  readonly output?: string;
  /** The same for programs. */
  readonly result: object;
  /** What to run next, on the machine that the sentence names. */
  readonly command?: string;
  /** A file on this machine that the person can download. */
  readonly file?: string;
  /** The error with which the command ends after its output. */
  readonly trouble?: HotspareError;
}

export interface Operation<Options = object> {
  /** For the title of its form, such as *Add a pool*. */
  readonly title: string;
  /** Besides `reason`, which every operation has. */
  readonly fields: readonly Field[];
  readonly needsReason?: true;
  /** The page asks for the fields first, although all have defaults. */
  readonly asksFirst?: true;
  /** @throws {HotspareError} if it is not possible. */
  plan(order: Order<Options>): Promise<Plan>;
  run(order: Order<Options>): Promise<Outcome>;
}

/** An operation with a command of its own. */
export interface CommandOperation<Options = object> extends Operation<Options> {
  /** For the help of the command. */
  readonly about: string;
  readonly examples: readonly string[];
  /** Whether the command shows the plan and asks, unless it has `--yes`. */
  readonly asks?: true;
  /** Adds options that only the command has. */
  readonly withOptions?: (command: Command) => Command;
}

export const POOL: Field = { name: "pool", label: "Pool; needed only if there are several", example: "main" };

export const TO: Field = {
  name: "to",
  value: "host",
  label: "Host that takes it over; default: the best one, preferred hosts first",
  example: "host-b",
};

export const poolOf = ({ client, snapshot, subject, options }: Order<PoolOption>): PoolId =>
  choosePool(client.config, subject || options.pool, {
    isFileAlone: snapshot.hosts.every(({ report }) => report === null),
  });

/** Says who does it and why, as recorded in a fence. */
export const causeOf = ({ client, options: { reason } }: Pick<Order, "client" | "options">, what: string): string =>
  `${what} by ${client.by}${reason === "" ? "" : `: ${reason}`}`;

export const UNCHANGED = "Nothing was changed.";

/** Splits `a, b`. */
export const readNames = (text: string): readonly string[] =>
  text
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");

/** Adds an option for each field; one with choices is a switch. */
export function withFields(command: Command, fields: readonly Field[]): Command {
  for (const { name, value = name, label, choices, needed, read } of fields) {
    const option = new Option(choices === undefined ? `--${name} <${value}>` : `--${name}`, label);
    if (read !== undefined && choices === undefined)
      option.argParser(read as (text: string, before: unknown) => unknown);
    if (needed) command.argument(`<${name}>`);
    else command.addOption(option);
  }
  return command;
}

type AllOptions<Options> = Order<Options>["options"] & ConfigOption & YesOption & { readonly dryRun?: true };

/** Returns what gives a command the options of the operation, and its action. */
export function operationCommand<Options>(operation: CommandOperation<Options>): RegisterCommand {
  const { about, examples, fields, needsReason, asks, withOptions } = operation;
  return (command, context) => {
    withFields(command, fields).description(about).option("--dry-run", "only say what would happen");
    if (asks) command.option("--yes", "do not ask");
    withOptions?.(command);
    (needsReason ? withNeededReason : withReason)(command);
    const run: RunCommand<AllOptions<Options>, ClusterClient> = async (client, options, _, subject) => {
      const order = { client, snapshot: await client.snapshot(), subject, options, context };
      if (options.dryRun) return showPlan(await operation.plan(order), order);
      if (asks && !(await isAgreed(await operation.plan(order), options, context))) return context.warn(UNCHANGED);
      const { text, output = text, result, trouble } = await operation.run(order);
      context.print(options.json ? JSON.stringify(result) : output);
      if (trouble !== undefined) throw trouble;
    };
    clusterCommand(command, context, run, ...examples);
  };
}

function showPlan({ effects, remark, dryRun }: Plan, { options, context }: Pick<Order, "options" | "context">): void {
  if (options.json) return context.print(JSON.stringify(dryRun?.result ?? { effects }));
  if (dryRun !== undefined) return context.print(dryRun.text);
  for (const line of [...effects, ...(remark === undefined ? [] : [remark]), UNCHANGED]) context.warn(line);
}

async function isAgreed({ question, effects, isDone }: Plan, options: YesOption, context: CommandContext) {
  if (isDone) return true;
  for (const line of effects) context.warn(line);
  return await confirm(question, options, context);
}
