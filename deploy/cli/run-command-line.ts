/**
 * Runs one command line: finds, loads and runs the command, and handles every error. An error for users becomes one
 * line and its exit code; any other error says where to report it. Prints no stack trace unless HOTSPARE_DEBUG=1.
 */
import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { Command, CommanderError, Option } from "commander";
import { HotspareError, isDenied, isHotspareError, reasonOf } from "../../shared/errors.ts";
import { placeOfCrash } from "../../shared/runtime/application-place.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import { warnOfHiddenCluster, type CommandContext, type CommandEntry } from "./terminal/command.ts";
import { safeText } from "./terminal/safe-text.ts";

const ISSUES = "the project's issue tracker";

/** Returns the exit code; 0 for success, help and versions. Never throws. */
export async function runCommandLine(
  args: readonly string[],
  commands: readonly CommandEntry[],
  context: CommandContext,
): Promise<number> {
  try {
    const program = await assemble(args, commands, context);
    program.hook("preAction", (_, command) => requireValues(command, args));
    program.hook("preAction", (_, command) => {
      if (wantsJson(args)) return;
      for (const name of repeatedOptions(command, args)) context.warn(`hotspare: only the last ${name} counts`);
      warnOfHiddenCluster(command, context);
    });
    await program.parseAsync(withHome(args, context.env["HOME"]), { from: "user" });
    return 0;
  } catch (error) {
    if (error instanceof CommanderError && error.exitCode === 0) return 0;
    return reportFailure(error, args, context);
  }
}

/** A shell leaves the `~` of `--data=~/shop` alone. If there is a folder of that name, it may have the data. */
function withHome(args: readonly string[], home: string | undefined): readonly string[] {
  if (home === undefined || existsSync("~")) return args;
  return args.map((arg) => arg.replace(/^(--[a-z-]+=)~(?=\/)/, (_, option: string) => `${option}${home}`));
}

/**
 * Refuses an option in the place of another one's value, which Commander accepts: `--reason --dry-run` would be no dry
 * run. `--reason=--dry-run` is meant so. @throws {HotspareError} HS_USAGE
 */
function requireValues(command: Command, args: readonly string[]): void {
  const options: Option[] = [];
  for (let one: Command | null = command; one !== null; one = one.parent) options.push(...one.options);
  const isIn = (word: string, some: readonly Option[]): boolean =>
    some.some(({ long, short }) => word === long || word === short);
  const end = args.indexOf("--");
  const words = end === -1 ? args : args.slice(0, end);
  for (const [at, word] of words.entries()) {
    const next = words[at + 1] ?? "";
    const isOption = next.startsWith("--") && isIn(next, options);
    if (
      isOption &&
      isIn(
        word,
        options.filter(({ required }) => required),
      )
    )
      throw new HotspareError("HS_USAGE", { reason: `the value of ${word} is missing before ${next}` });
  }
}

/** No error, because scripts may rely on it. */
function repeatedOptions(command: Command, args: readonly string[]): readonly string[] {
  const valuesOf = (name: string): readonly unknown[] =>
    args.flatMap((arg, at) =>
      arg === name ? [args[at + 1]] : arg.startsWith(`${name}=`) ? [arg.slice(name.length + 1)] : [],
    );
  return command.options.flatMap((option) => {
    const { long = "", required, variadic } = option;
    const values = valuesOf(long);
    if (!required || variadic || (option.parseArg?.length ?? 0) > 1 || new Set(values).size < 2) return [];
    // A parser that gathers takes the former values, too. A default for them hides that, but its result shows it.
    const all: unknown = command.getOptionValue(option.attributeName());
    return Array.isArray(all) && !isDeepStrictEqual(all, option.parseArg?.(String(values.at(-1)), [])) ? [] : [long];
  });
}

/**
 * Prints the error that ended the process and returns its exit code. Also handles errors outside a command, such as
 * those of timers.
 */
export function reportFailure(thrown: unknown, args: readonly string[], context: CommandContext): number {
  const error =
    thrown instanceof CommanderError
      ? usageError(thrown, args)
      : (crashOf(thrown, args) ?? deniedFile(thrown) ?? thrown);
  const known = isHotspareError(error);
  const code = known ? error.code : "HS_INTERNAL";
  const message = oneLine(reasonOf(error));
  if (wantsJson(args)) context.warn(JSON.stringify({ error: { code, message, details: known ? error.details : {} } }));
  else context.warn(`hotspare: ${message} (${code})`);
  if (!known || code === "HS_INTERNAL") hintAtReport(args, context);
  if (context.env["HOTSPARE_DEBUG"] === "1" && error instanceof Error) context.warn(error.stack ?? "");
  return known ? error.exit : 70;
}

/** Other users' files are nothing that Hotspare could do better. */
function deniedFile(thrown: unknown): HotspareError | null {
  if (isHotspareError(thrown) || !(thrown instanceof Error)) return null;
  const { path: file } = thrown as NodeJS.ErrnoException;
  if (!isDenied(thrown) || file === undefined) return null;
  return new HotspareError("HS_FILE_DENIED", { file }, { cause: thrown });
}

/** A host runs the code of an application, whose errors are no fault of Hotspare. */
function crashOf(thrown: unknown, args: readonly string[]): HotspareError | null {
  const place = commandNameIn(args) === "host" ? placeOfCrash(thrown) : null;
  if (place === null) return null;
  const crashed = new HotspareError("HS_APP_CRASHED", { place, reason: reasonOf(thrown) }, { cause: thrown });
  if (thrown instanceof Error && thrown.stack !== undefined) crashed.stack = thrown.stack;
  return crashed;
}

/** Only the named command. The others are known by name, for the help and for suggestions. */
async function assemble(
  args: readonly string[],
  commands: readonly CommandEntry[],
  context: CommandContext,
): Promise<Command> {
  const program = emptyProgram(context, args);
  const wanted = commandNameIn(args);
  for (const { name, summary, load } of commands) {
    const command = program.command(name).summary(summary).description(summary);
    if (name !== wanted) continue;
    (await load())(command, context);
    acceptYes(command);
  }
  return program;
}

/** People cannot know which commands ask, so those that do not ask accept the answer, too. */
function acceptYes(command: Command): void {
  for (const below of command.commands) acceptYes(below);
  if (command.commands.length === 0 && command.options.every(({ long }) => long !== "--yes"))
    command.addOption(new Option("--yes").hideHelp());
}

function emptyProgram({ print, warn, env }: CommandContext, args: readonly string[]): Command {
  const program = new Command("hotspare");
  program
    .description("Keeps a stateful server, in any language, running when its machine dies.")
    .version(programVersion(), "-V, --version", "show the version")
    .exitOverride()
    .configureOutput({
      writeOut: (text) => print(text.replace(/\n$/, "")),
      // `reportFailure` prints errors, so only the help for a missing command comes here.
      writeErr: (text) => void (wantsJson(args) || warn(`${text.trimEnd()}\n`)),
      outputError: () => {},
      getOutHasColors: () => env["NO_COLOR"] === undefined && process.stdout.isTTY,
    })
    .showSuggestionAfterError(true)
    .helpCommand("help [command]", "show the help of a command")
    .addHelpText(
      "after",
      "\nExample:\n  hotspare up\n  hotspare init --yes --config hotspare.yaml\n  hotspare config check",
    );
  return program;
}

/** `help init` needs the command, too. */
function commandNameIn(args: readonly string[]): string | undefined {
  const words = args.filter((arg) => !arg.startsWith("-"));
  return words[0] === "help" ? words[1] : words[0];
}

/** Commander's text is `error: …`, with its suggestion on a separate line. Help without a command is a usage error, too. */
function usageError(error: CommanderError, args: readonly string[]): HotspareError {
  const asksForHelp = error.code === "commander.help";
  const reason = asksForHelp ? "the command is missing" : error.message.replace(/^error: /, "");
  const name = commandNameIn(args) ?? args[0] ?? "";
  const hasRun = args.some((arg) => /^--run(?:=|$)/.test(arg));
  const hints = HINTS[error.code];
  const hint = hints?.[isTimeSplit(args) ? "--at" : hasRun ? `${name} --run` : name] ?? hints?.[name];
  const whole = hint === undefined ? reason : `${reason.replace(/\n[^]*$/, "").replace(/\.$/, "")}. ${hint}`;
  return new HotspareError("HS_USAGE", { reason: oneLine(whole) }, { cause: error });
}

/** As in `--at yesterday 10:42` and `--at 10 minutes ago`. */
const isTimeSplit = (args: readonly string[]): boolean =>
  args.some(
    (arg, at) =>
      arg === "--at" && /^(?:\d{1,2}:\d\d\S*|at|ago|(?:sec|min|hour|day|week)[a-z]*)$/.test(args[at + 2] ?? ""),
  );

const STOP = "Ctrl-C ends hotspare up; systemctl stops an installed cluster";

/** What people type instead, by what Commander calls the mistake. */
const HINTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "commander.excessArguments": {
    switchover: "Name the host with --to, and the pool with --pool",
    failover: "Name the host with --to, and the pool with --pool",
    simulate: "Name the host with --kill, and the pool with --pool",
    history: "Name the pool with --pool",
    checkpoint: "Name the pool with --pool",
    jobs: "Operations are options, such as --retry <name>. Name the pool with --pool",
    "--at": 'Put the time into quotes: --at "yesterday 10:42"',
    restore: "Name the new file with --to, and the pool with --pool",
    sql: 'Put the whole query into quotes: "select * from orders"',
    up: "Name a folder with --folder, and an application with --app",
    "up --run": 'Put the whole command of --run into quotes: --run "node server.js"',
  },
  "commander.unknownCommand": {
    start: "hotspare up starts a cluster on this machine; systemctl starts an installed one",
    stop: STOP,
    down: STOP,
    restart: "End hotspare up with Ctrl-C and start it again, or use its --watch; systemctl restarts an installed node",
    log: "hotspare events shows what has happened",
    logs: "hotspare events shows what has happened",
  },
  "commander.unknownOption": { "-v": "The version is shown by --version" },
};

function hintAtReport(args: readonly string[], { warn, env }: CommandContext): void {
  if (wantsJson(args)) return;
  const stack = env["HOTSPARE_DEBUG"] === "1" ? "" : ". Set HOTSPARE_DEBUG=1 to see the stack";
  warn(`hotspare: internal error. Please report it at ${ISSUES}${stack}`);
}

const wantsJson = (args: readonly string[]): boolean => args.includes("--json");

/** Errors name what users and applications wrote, which may contain commands for the terminal. */
const oneLine = (text: string): string => safeText(text.replaceAll(/\s*\n\s*/g, " ")).trim();
