/**
 * Runs an operator's command in its own session, so that all its processes end with the time limit, or with this
 * process. Keeps the end of its output. After a successful end, its background processes may continue.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { constants } from "node:os";
import { resolve as resolvePath } from "node:path";
import type { Clock } from "../../clock.ts";
import type { CommandLine } from "../../config/settings/checks.ts";
import { reasonOf } from "../../errors.ts";
import { withTimeout } from "../../deadline.ts";

export type CommandOutcome =
  | { readonly type: "done"; readonly output: string }
  | { readonly type: "failed"; readonly reason: string; readonly output: string };

export interface CommandRun {
  readonly command: CommandLine;
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Standard input of the command. */
  readonly input: string;
  readonly clock: Clock;
  /** The command ends after this time and a moment even if this process hangs. */
  readonly limitMs: number;
  /** Aborted with the reason when the time limit is reached. */
  readonly signal: AbortSignal;
}

export const KEPT_BYTES = 4096;
/** Time for the last output after the end of the process. Background processes are not waited for. */
const LAST_WORDS_MS = 200;

export async function runCommand(run: CommandRun): Promise<CommandOutcome> {
  if (run.signal.aborted) return { type: "failed", reason: reasonOf(run.signal.reason), output: "" };
  const [shell, ...args] = guardedCommand(run.command, run.limitMs);
  const stdio = Array.from({ length: 4 }, () => "pipe" as const);
  const child = spawn(shell, args, { cwd: run.folder, env: run.env, stdio, detached: true });
  const output = new OutputEnd();
  const closed = once(child, "close").catch(() => undefined);
  child.stdout?.on("data", (chunk: Buffer) => output.add(chunk));
  child.stderr?.on("data", (chunk: Buffer) => output.add(chunk));
  // The process may end without reading its input.
  child.stdin?.on("error", () => undefined).end(run.input);
  const failure = await ended(child, run);
  if (child.exitCode !== null || child.signalCode !== null)
    await withTimeout(closed, undefined, { clock: run.clock, timeoutMs: LAST_WORDS_MS });
  for (const stream of child.stdio) stream?.destroy();
  return failure === null
    ? { type: "done", output: output.text }
    : { type: "failed", reason: failure, output: output.text };
}

/** Returns the reason of a failure, with the last line of the output. */
export function failureText({ reason, output }: CommandOutcome & { readonly type: "failed" }): string {
  const last = output.trimEnd().split("\n").at(-1)?.trim() ?? "";
  return last === "" ? reason : `${reason}: ${last.slice(0, LONGEST_LINE)}`;
}

const LONGEST_LINE = 200;

/** Returns why the process failed, or `null`. Does not wait for a process that hangs in the kernel. */
function ended(child: ChildProcess, run: CommandRun): Promise<string | null> {
  const { signal } = run;
  return new Promise((resolve) => {
    let isAborted = false;
    const onAbort = (): void => {
      isAborted = true;
      void kill(child, run.clock).then(() => resolve(reasonOf(signal.reason)));
    };
    signal.addEventListener("abort", onAbort, { once: true });
    const end = (failure: string | null): void => {
      signal.removeEventListener("abort", onAbort);
      if (!isAborted) resolve(failure);
    };
    child.on("error", (error) => end(reasonOf(error)));
    child.on("exit", (code, killedBy) => {
      if (code === 0) end(null);
      else end(code === null ? `it was ended by ${killedBy}` : exitText(code, run));
    });
  });
}

/** Says what the exit code of the shell means. */
function exitText(code: number, { command: [program], folder, env }: CommandRun): string {
  const signal = Object.entries(constants.signals).find(([, number]) => code === SIGNALLED + number);
  if (signal !== undefined) return `it was ended by ${signal[0]}`;
  const places = program.includes("/") ? [""] : (env["PATH"] ?? "").split(":");
  const isMissing = code === NOT_FOUND && !places.some((place) => existsSync(resolvePath(folder, place, program)));
  return isMissing ? `there is no program ${program} (ENOENT)` : `it ended with exit code ${code}`;
}

const SIGNALLED = 128;
const NOT_FOUND = 127;

/** For the watcher, which the command may have stopped or ended. */
const KILL_MS = 1000;

async function kill(child: ChildProcess, clock: Clock): Promise<void> {
  if (child.pid === undefined) return;
  const exited = once(child, "exit").catch(() => undefined);
  child.stdio[3]?.destroy();
  await withTimeout(exited, undefined, { clock, timeoutMs: KILL_MS });
  try {
    process.kill(-child.pid, "SIGKILL");
  } catch {
    // The process has ended just now.
  }
}

class OutputEnd {
  #bytes: Buffer = Buffer.alloc(0);
  #cut = false;

  add(chunk: Buffer): void {
    const all = Buffer.concat([this.#bytes, chunk]);
    this.#cut ||= all.length > KEPT_BYTES;
    this.#bytes = Buffer.from(all.subarray(-KEPT_BYTES));
  }

  get text(): string {
    return `${this.#cut ? "…" : ""}${this.#bytes.toString("utf8")}`;
  }
}

/** The parent's own time limit comes first, because it can say so. */
const MARGIN_S = 1;

/**
 * Descriptor 3 is the pipe. The shell itself prints nothing, and leaves nothing behind. `sleep` needs SIGKILL: a new process
 * forgets a SIGTERM that comes before its program begins.
 *
 * `timeout` makes a process group of its own, so `end` kills the whole session where Linux lists it: parents first, which
 * must not go on after a child, and a second time for what began meanwhile. It spares the watcher of the pipe until the end,
 * so that the two watchers cannot kill each other halfway.
 */
const SCRIPT = `limit=$1; shift; parent=
exec 4>&2 2>/dev/null
end() {
  trap '' TERM
  read -r self _ _ _ _ session _ </proc/self/stat
  [ "$session" = $$ ] && for pass in 1 2; do
    kill -KILL $(grep -lsE "^[0-9]+ [(].*[)] . [0-9]+ [0-9]+ $$ " /proc/[0-9]*/stat | cut -d/ -f3 | grep -vxE "$$|$self|$parent" | sort -n)
  done
  kill -KILL 0
}
{ read -r _ <&3; end; } >/dev/null 4>&- & parent=$!
{ trap 'kill -KILL $!; wait; exit' TERM; sleep "$limit" & wait $! && end; } >/dev/null 3<&- 4>&- & late=$!
(exec "$@" 2>&4 3<&- 4>&-)
code=$?
kill $parent $late; wait
exit $code`;

/**
 * A command that ends with the process that started it, however that one ends. A shell runs it, and beside it two
 * watchers in the same process group, each of which can end all of it. One reads a pipe from the parent, which the
 * kernel closes even after SIGKILL. The other one keeps the time limit if the parent hangs. The exit code is that of
 * the command, or 128 and the number of the signal that ended it.
 */
const guardedCommand = (command: CommandLine, limitMs: number): CommandLine => [
  "/bin/sh",
  "-c",
  SCRIPT,
  "sh",
  String(Math.ceil(limitMs / 1000) + MARGIN_S),
  ...command,
];
