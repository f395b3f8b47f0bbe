/**
 * The entry of the `hotspare` command: names the real clock, randomness and terminal, and sets the process's exit code.
 */
import { isatty } from "node:tty";
import pc from "picocolors";
import { HotspareError } from "../../shared/errors.ts";
import { exitDespiteThreads } from "../../shared/runtime/kill-self.ts";
import { keepReloadSignal } from "../../shared/runtime/reload-signal.ts";
import { requireSqlite } from "../../shared/runtime/system-sqlite.ts";
import { isForgiven } from "../../shared/runtime/callback-slips.ts";
import { limitV8YoungGeneration } from "../../shared/runtime/v8-heap.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { systemRandom } from "../../shared/random.ts";
import type { CommandContext, Keyboard } from "./terminal/command.ts";
import { COMMANDS } from "./command-table.ts";
import { Questions } from "./terminal/prompts.ts";
import { reportFailure, runCommandLine } from "./run-command-line.ts";

/** As `engines` in package.json. The tests of the store fail on 26.0. */
const NEEDED_NODE = "26.15";
/** Commands that run a node: it serves on without a reader of its log. */
const NODE_COMMANDS: ReadonlySet<string | undefined> = new Set(["host", "proxy"]);
/** Input code for failed input or output, by sysexits. */
const READER_GONE = 74;
const args = process.argv.slice(2);
const isTerminal = process.stdin.isTTY && process.stdout.isTTY;

const questions = new Questions(process.stdin, process.stdout);

const keyboard: Keyboard = {
  listen: (pressed) => {
    const hear = (keys: Buffer): void =>
      keys
        .toString("latin1")
        .split("")
        .forEach((key) => pressed(key));
    process.stdin.setRawMode(true).on("data", hear).resume();
    return () => void process.stdin.off("data", hear).setRawMode(false).pause();
  },
};

const context: CommandContext = {
  env: process.env,
  clock: systemClock,
  random: systemRandom,
  print: (text) => void process.stdout.write(`${text}\n`),
  warn: (text) => void process.stderr.write(`${text}\n`),
  ask: isTerminal ? questions.ask : null,
  screen: process.stderr.isTTY ? process.stderr : null,
  keyboard: isTerminal ? keyboard : null,
  // `stdout.isTTY` is undefined for a pipe, and the library would then decide from the environment.
  colours: pc.isColorSupported && isatty(process.stdout.fd),
  program: [process.execPath, ...conditions(), import.meta.filename],
};

if (NODE_COMMANDS.has(args[0])) {
  keepReloadSignal();
  limitV8YoungGeneration();
}
const isBusy = exitDespiteThreads();
process.on("uncaughtException", (error) => {
  if (!isForgiven(error)) process.exit(reportFailure(error, args, context));
});
for (const stream of [process.stdout, process.stderr]) stream.on("error", endOfReader);

refuseOldNode();
process.exitCode = await runCommandLine(args, COMMANDS, context);
questions.close();
// Ends the process even if a failed command left a listener behind, or any command a thread that hangs in a share.
if (process.exitCode !== 0 || isBusy()) {
  await Promise.all([process.stdout, process.stderr].map(written));
  process.exit();
}

/** Resolves when everything is written: `exit` drops what a full pipe has not taken yet. */
function written(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => stream.write("", () => resolve()));
}

/** Returns the options of this process, with which applications in a checkout get the same source of the API as the program. */
function conditions(): readonly string[] {
  const { execArgv } = process;
  const isSource = import.meta.filename.endsWith(".ts");
  return isSource && !execArgv.includes("hotspare-source") ? [...execArgv, "-C", "hotspare-source"] : execArgv;
}

/** For a checkout; in an installed package `launcher.js` does the same. */
function refuseOldNode(): void {
  const found = process.versions.node;
  try {
    if (found.localeCompare(NEEDED_NODE, "en", { numeric: true }) < 0)
      throw new HotspareError("HS_NODE_VERSION", { found, accepted: `${NEEDED_NODE} or newer` });
    requireSqlite();
  } catch (error) {
    process.exit(reportFailure(error, args, context));
  }
}

/** In `hotspare … | head` the reader ends first, and so it does if the terminal is closed. There is nobody to inform. */
function endOfReader(error: NodeJS.ErrnoException): void {
  if (NODE_COMMANDS.has(args[0])) return;
  if (error.code === "EPIPE" || error.code === "EIO") process.exit(READER_GONE);
  throw error;
}
