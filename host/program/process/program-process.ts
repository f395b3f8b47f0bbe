/**
 * Runs the program as a child of the host, in a shell, with a port in `$PORT`. The program ends with its host, also after
 * SIGKILL, and takes all of its children along.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { sleep, type Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import { sha256 } from "../../../shared/hash.ts";
import { linesIn, namesIn } from "../../../shared/local-files.ts";
import { askProgram, QUESTION } from "./ask-program.ts";
import { openOutputPipe, type OutputPipe } from "./output-pipe.ts";
import { ProgramBackends } from "./program-backends.ts";
import { fixedPlaceOf } from "./program-listeners.ts";
import { processesBelow } from "./program-problem.ts";

export interface ProgramOptions {
  /** For a shell. */
  readonly command: string;
  /** The folder with its data, as `$DATA`. */
  readonly data: string;
  /** Another text for each process, by which its children are found. */
  readonly run: string;
  /** Further variables of its environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly unsetEnv: readonly string[];
  /** A file that is written anew when nothing of the program is left, also if the host has died before. */
  readonly endNote?: string;
  readonly clock: Clock;
  readonly onLine: (line: string) => void;
}

/** What a shell returns when its command was killed. */
const KILLED = 128 + 9;
const KILLED_MEANING = ": something killed it, perhaps the system because memory ran out";
const LOOK_MS = 10;
const OUTPUT_MS = 1000;
const ANSWER_MS = 10_000;
const MAX_LINE_LETTERS = 2000;

/**
 * php-fpm and other daemons leave their parent and their session, and overwrite their environment. But they keep their limits. Linux
 * ignores that for the resident set, so a huge one marks all processes of a program.
 */
const WITH_LIMIT = `ulimit -S -m "$1" 2>/dev/null; if [ -p "$2" ]; then exec >"$2" 2>"$2"; fi; exec sh -c "$3"`;
const limitKibOf = (run: string): number => 2 ** 40 + Number.parseInt(sha256(run).slice(0, 10), 16);
/** Lists the processes whose environment has the line `$1`, or whose limit is `$3` bytes. */
const MARKED = `{ grep -lsxzF "$1" /proc/[0-9]*/environ; grep -ls "^Max resident set  *$3 " /proc/[0-9]*/limits; } | cut -d/ -f3`;
/** Waits for the end of the processes `$all`. */
const AWAIT_ALL = `runs() { grep -qsE '^(State:.[^ZX]|Threads:.([2-9]|1[0-9]))' /proc/$1/status; }
  looks=200; for one in $all; do while [ $looks -gt 0 ] && runs "$one"; do looks=$((looks - 1)); sleep 0.01; done; done`;
/**
 * Gets the program's process, and waits for the end of its input, which ends with the host, or for SIGURG from the next
 * primary of this machine. Then it kills the group of the
 * program, its tree of children, and what carries its mark: some children leave the group, and some their parent. Without
 * the process the host has died just when it started the program, which may take a moment to carry its mark. At last it waits,
 * at most 2 s, until all threads of the children have ended: SQLite removes a log only when no other process has it open. The
 * lists of threads and files in /proc do not show that: they can be empty while a thread still holds its locks.
 */
const END_WITH_HOST = `tree() { echo "$1"; for child in $(cat /proc/$1/task/*/children 2>/dev/null); do tree "$child"; done; }
  finish() {
    trap '' URG
    if [ -n "$pid" ]; then all=$(tree "$pid"); kill -9 "-$pid" $all 2>/dev/null; else sleep 1; fi
    marked=$(${MARKED}); all="$all $marked"; if [ -n "$marked" ]; then kill -9 $marked; kill -9 $(${MARKED}); fi 2>/dev/null
    ${AWAIT_ALL}
    if [ -n "$2" ]; then echo ended > "$2"; fi
    exit
  }
  if read pid; then trap 'finish "$@"' URG; read end; fi
  finish "$@"`;

export class ProgramProcess {
  readonly port: number;
  /** 0: it could not start. */
  readonly pid: number;
  /** Resolves with how it ended, as a sentence. */
  readonly ended: Promise<string>;
  readonly backends: ProgramBackends;
  readonly #options: ProgramOptions;
  readonly #watcher: ChildProcess;
  readonly #watcherEnded: Promise<unknown>;
  readonly #outputEnded: Promise<unknown>;
  /** Whether only its runtime or its web server has answered the host, and not its own code. */
  isUnproven = false;
  #isForeign = false;

  static async start(options: ProgramOptions): Promise<ProgramProcess> {
    return new ProgramProcess(options, await freePort(), await openOutputPipe());
  }

  private constructor(options: ProgramOptions, port: number, pipe: OutputPipe) {
    this.#options = options;
    this.port = port;
    this.backends = new ProgramBackends(this, options.clock);
    const { command, data, run, env: more, unsetEnv } = options;
    const marks = { HOTSPARE_RUN: run, HOTSPARE_RUN_DATA: data };
    const env: NodeJS.ProcessEnv = { ...process.env, PORT: String(port), DATA: data, ...more, ...marks };
    for (const name of unsetEnv) Reflect.deleteProperty(env, name);
    // First, because the host may die at any time.
    const limitKib = limitKibOf(run);
    const watcher = ["-c", END_WITH_HOST, "sh", `HOTSPARE_RUN=${run}`, options.endNote ?? "", String(limitKib * 1024)];
    const watched = { PATH: process.env["PATH"], HOTSPARE_WATCHED_DATA: data, HOTSPARE_GATE: more["HOTSPARE_GATE"] };
    this.#watcher = spawn("sh", watcher, { env: watched, detached: true, stdio: ["pipe", "ignore", "ignore"] });
    this.#watcherEnded = once(this.#watcher, "exit").catch(() => undefined);
    const child = spawn("sh", ["-c", WITH_LIMIT, "sh", String(limitKib), pipe.path, command], {
      env,
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.pid = child.pid ?? 0;
    this.#watcher.stdin?.on("error", () => undefined).write(`${child.pid}\n`);
    for (const stream of [child.stdout, child.stderr, pipe.output]) this.#readLines(stream);
    this.ended = new Promise((resolve) => {
      child.on("error", (error) => resolve(`the program cannot start: ${error.message}`));
      child.on("exit", (code, signal) => resolve(endText(code, signal, command)));
    });
    this.#outputEnded = once(pipe.output, "close").catch(() => undefined);
    void this.ended.then(pipe.close);
  }

  /** Resolves when it answers requests. @throws {Error} if it ends before, also by `stop` */
  async ready(): Promise<void> {
    const { port } = this;
    let asked = "";
    const onAsked = (): void => void (asked = ` its host's ${QUESTION}`);
    const ended = this.ended.then((how) => {
      throw new Error(`before it answered${asked} on $PORT (${port}), ${how}`);
    });
    ended.catch(() => undefined);
    for (;;) {
      const asking = askProgram({ port, limitMs: ANSWER_MS, clock: this.#options.clock, onAsked });
      const answer = await Promise.race([asking, ended]);
      this.#isForeign = answer === "foreign";
      this.isUnproven = answer !== "ready";
      if (answer === "ready" || answer === "busy" || answer === "runtime")
        return await Promise.race([this.backends.ready(), ended]);
      await sleep(this.#options.clock, LOOK_MS);
    }
  }

  /** Its children, and daemons that have left it. */
  get processes(): readonly number[] {
    const mark = ` ${limitKibOf(this.#options.run) * 1024} `;
    const marked = namesIn("/proc")
      .map(Number)
      .filter((pid) => pid > 0 && linesIn(`/proc/${pid}/limits`).some((line) => line.includes(mark)));
    return [...new Set([...processesBelow(this.pid), ...marked])];
  }

  /** Where a second copy on this machine would listen, too; `null`: nowhere. */
  get fixedPlace(): string | null {
    const unseen = this.backends.isMissing ? "a socket that its host cannot see" : null;
    return fixedPlaceOf(this.processes, this.port, this.#options.data) ?? unseen;
  }

  /** Whether it listens on its port, and closes connections without an answer in HTTP. */
  get isForeign(): boolean {
    return this.#isForeign;
  }

  /** Kills it with all its children, and resolves when they have ended. Idempotent. */
  async stop(): Promise<void> {
    this.#watcher.stdin?.end();
    await Promise.all([this.ended, this.#watcherEnded]);
    // Its last lines say why it has ended. A process of another user may keep the pipe open.
    const late = Promise.withResolvers<void>();
    const cancel = deadline(this.#options.clock, OUTPUT_MS, late.resolve);
    await Promise.race([this.#outputEnded, late.promise]).finally(cancel);
  }

  #readLines(stream: NodeJS.ReadableStream | null): void {
    let rest = "";
    stream?.setEncoding("utf8");
    stream?.on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = (lines.pop() ?? "").slice(-MAX_LINE_LETTERS);
      for (const line of lines) if (line.trim() !== "") this.#options.onLine(line.slice(0, MAX_LINE_LETTERS));
    });
  }
}

/**
 * Lets the watchers of the programs on the folder `$1` end them: only those know the processes that have overwritten their environment, as
 * nginx does. A watcher may be frozen with its host, so this also kills what it finds by itself. It spares programs that wait for a takeover
 * (`start: loaded`), and have not touched their data.
 */
const KILL_WORKING = `working() {
    for environ in $(grep -lsxzF "$1" /proc/[0-9]*/environ); do
      gate=$(tr '\\0' '\\n' < "$environ" 2>/dev/null | sed -n 's/^HOTSPARE_GATE=//p')
      if [ -e "$gate" ] || [ ! -e "$gate.loading" ]; then echo "$environ" | cut -d/ -f3; fi
    done
  }
  all=$(working "HOTSPARE_WATCHED_DATA=$1"); kill -s URG $all
  ${AWAIT_ALL}
  kill -9 $(working "HOTSPARE_RUN_DATA=$1")`;

/**
 * Ends programs that other hosts of this machine run on the same folder. A host that is paused cannot end its own, which
 * would go on to write.
 */
export async function endProgramsOn(data: string): Promise<void> {
  await once(spawn("sh", ["-c", KILL_WORKING, "sh", data], { stdio: "ignore" }), "exit");
}

/** Whether a host of this machine runs a program on the folder. */
export async function hasProgramOn(data: string): Promise<boolean> {
  const find = `grep -qsxzF -e "HOTSPARE_RUN_DATA=$1" -e "HOTSPARE_WATCHED_DATA=$1" /proc/[0-9]*/environ`;
  const [code] = (await once(spawn("sh", ["-c", find, "sh", data], { stdio: "ignore" }), "exit")) as [number | null];
  return code === 0;
}

function endText(code: number | null, signal: string | null, command: string): string {
  if (signal !== null) return `the program ended with signal ${signal}`;
  const plugin = /\bnode \S*\bapp\.[cm]?[jt]s\b/.test(command)
    ? ". A plugin belongs into `app` (--app), not `run`"
    : "";
  const meaning = code === 0 ? `. It must stay in the foreground${plugin}` : code === KILLED ? KILLED_MEANING : "";
  return `the program ended with exit code ${code}${meaning}`;
}

function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      server.close(() =>
        address !== null && typeof address === "object" ? resolve(address.port) : reject(new Error("no port")),
      );
    });
  });
}
