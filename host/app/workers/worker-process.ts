/**
 * One process of an application's worker. Its standard input connects it to the host (`parent-watchdog-thread.ts`): the
 * process is killed when the host has ended for any reason, or hangs for too long.
 */
import { fork, type ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { ownCompileCache } from "../../../shared/runtime/compile-cache.ts";
import { SupervisedProcess } from "../../../shared/runtime/supervised-process.ts";
import { threadUrl } from "../../../shared/runtime/threads/thread-url.ts";
import { SLIP_KINDS } from "../calls/dropped-jobs.ts";
import { NOTICES, type WorkerNotice } from "./worker-notices.ts";
import { type FromAppWorker, type ToAppWorker, type AppWorkerConfig, MAX_QUERIES } from "./worker-messages.ts";
import { StringDecoder } from "node:string_decoder";
import { Type } from "typebox";
import { MessageSchema } from "../../../shared/wire/message-schema.ts";

export interface AppWorkerProcessOptions {
  readonly plan: AppWorkerConfig;
  /** Environment variables that the process must not receive. */
  readonly unsetEnv: readonly string[];
  readonly clock: Clock;
  readonly onMessage: (message: FromAppWorker) => void;
  /** Called with each line of its output. */
  readonly onOutput: (line: string) => void;
  readonly onNotice: (notice: WorkerNotice) => void;
  /** Called once, never within `start`. `how`: for example `it was killed by SIGKILL`. */
  readonly onEnded: (how: string) => void;
}

export interface AppWorkerProcess {
  readonly pid: number | undefined;
  /** Sends a message. Failures are ignored: the channel breaks only when the process ends. */
  send(message: ToAppWorker): void;
  /** Sends SIGKILL. `why` is part of the reason in `onEnded`. */
  kill(why: string): void;
}

export type StartWorker = (options: AppWorkerProcessOptions) => AppWorkerProcess;

const HEARTBEAT_INTERVAL_MS = 500;

export const startWorker: StartWorker = (options) => new ForkedWorker(options);

class ForkedWorker implements AppWorkerProcess {
  readonly #process: SupervisedProcess<ToAppWorker, FromAppWorker>;
  readonly #clock: Clock;
  #cancelHeartbeat: Cancel = () => undefined;
  #heartbeatMs: number;
  /** Before the last heartbeat. A host that goes on runs its timers before it hears that the worker has ended. */
  #gapMs = 0;

  constructor(options: AppWorkerProcessOptions) {
    this.#clock = options.clock;
    this.#heartbeatMs = options.clock.monotonicMs();
    this.#process = new SupervisedProcess({
      clock: options.clock,
      fork: () => forkMain(options),
      check: checkFromAppWorker,
      onMessage: options.onMessage,
      onExit: (how) => {
        this.#cancelHeartbeat();
        options.onEnded(this.#explain(how, options.plan.silenceMs));
      },
    });
    const { child } = this.#process;
    if (child === null) return;
    child.stdin?.on("error", () => undefined);
    for (const stream of [child.stdout, child.stderr]) {
      const lines = new OutputLines(options.onOutput);
      stream?.on("data", (bytes: Buffer) => lines.add(bytes)).on("end", () => lines.end());
    }
    const notices = new OutputLines((line) => {
      const notice = readNotice(line);
      if (notice !== null) options.onNotice(notice);
    });
    child.stdio[NOTICES]?.on("error", () => undefined).on("data", (bytes: Buffer) => notices.add(bytes));
    this.send({ type: "start", plan: options.plan });
    this.#sendHeartbeat(child);
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  send(message: ToAppWorker): void {
    this.#process.send(message);
  }

  kill(why: string): void {
    this.#process.kill(why);
  }

  /** A worker that hears nothing kills itself without a word, and people would look for the cause in its code. */
  #explain(how: string, silenceMs: number | null): string {
    const stillMs = Math.max(this.#gapMs, this.#clock.monotonicMs() - this.#heartbeatMs);
    if (silenceMs === null || stillMs < silenceMs || !how.endsWith("SIGKILL")) return how;
    return `${how}: it ends itself when its host stands still, which this one did for ${Math.round(stillMs / 1000)} s`;
  }

  #sendHeartbeat(child: ChildProcess): void {
    const nowMs = this.#clock.monotonicMs();
    [this.#gapMs, this.#heartbeatMs] = [nowMs - this.#heartbeatMs, nowMs];
    child.stdin?.write("\n");
    this.#cancelHeartbeat = this.#clock.after(HEARTBEAT_INTERVAL_MS, () => this.#sendHeartbeat(child));
  }
}

function forkMain({ plan, unsetEnv }: AppWorkerProcessOptions): ChildProcess {
  const main = fileURLToPath(threadUrl("./worker-main", import.meta.url));
  return fork(main, [`${plan.pool}/${plan.number}`], {
    env: {
      ...process.env,
      ...ownCompileCache(process.env, "workers"),
      ...Object.fromEntries(unsetEnv.map((name) => [name, undefined])),
    },
    stdio: ["pipe", "pipe", "pipe", "ipc", "pipe"],
    serialization: "advanced",
  });
}

const LONGEST_LINE = 8192;

/** Splits the output of a process into lines, and too long lines into pieces. */
class OutputLines {
  readonly #decoder = new StringDecoder("utf8");
  readonly #tell: (line: string) => void;
  #rest = "";

  constructor(tell: (line: string) => void) {
    this.#tell = tell;
  }

  add(bytes: Buffer): void {
    const lines = (this.#rest + this.#decoder.write(bytes)).split("\n");
    this.#rest = lines.pop() ?? "";
    for (const line of lines) this.#emitPieces(line);
    while (this.#rest.length > LONGEST_LINE) {
      this.#tell(this.#rest.slice(0, LONGEST_LINE));
      this.#rest = this.#rest.slice(LONGEST_LINE);
    }
  }

  /** Ends the output: a last line without a line break counts, too. */
  end(): void {
    if (this.#rest !== "") this.#tell(this.#rest);
    this.#rest = "";
  }

  #emitPieces(line: string): void {
    for (let at = 0; at === 0 || at < line.length; at += LONGEST_LINE) this.#tell(line.slice(at, at + LONGEST_LINE));
  }
}

/** The store checks the statements when it runs them. */
const queries = Type.Array(Type.Unknown(), { maxItems: MAX_QUERIES });
const read = Type.Object({ type: Type.Literal("read"), consistency: Type.String(), queries });
const reach = Type.Object({ type: Type.Literal("reach"), lsn: Type.Integer({ minimum: 0 }) });
const write = Type.Object({ type: Type.Literal("write"), key: Type.Union([Type.String(), Type.Null()]), queries });
const SCHEMA = new MessageSchema(
  Type.Union([
    Type.Object({ type: Type.Literal("next") }),
    Type.Object({ type: Type.Literal("request"), id: Type.Integer(), body: Type.Union([read, reach, write]) }),
  ]),
);

/**
 * Checks the messages of a worker, because the application's code may send anything. @throws {HotspareError}
 * HS_MESSAGE_INVALID
 */
const checkFromAppWorker = (value: unknown): FromAppWorker => SCHEMA.check(value, "worker") as FromAppWorker;

const textOrNull = Type.Union([Type.String(), Type.Null()]);
const job = { id: Type.String(), name: Type.String(), token: Type.Number() };
const NOTICE = new MessageSchema(
  Type.Union([
    Type.Object({ type: Type.Literal("job"), ...job, reason: textOrNull }),
    Type.Object({
      type: Type.Literal("failed"),
      ...job,
      error: Type.String(),
      place: textOrNull,
      call: textOrNull,
      isLate: Type.Optional(Type.Literal(true)),
    }),
    Type.Object({ type: Type.Literal("unknown"), name: Type.String(), known: Type.Array(Type.String()) }),
    Type.Object({
      type: Type.Union([Type.Literal("missing"), Type.Literal("object")]),
      place: textOrNull,
      statement: Type.String(),
      reason: Type.String(),
    }),
    Type.Object({ type: Type.Literal("loaded") }),
    Type.Object({ type: Type.Literal("idle"), module: Type.String() }),
    Type.Object({ type: Type.Literal("misread"), place: Type.String(), reason: Type.String() }),
    Type.Object({ type: Type.Literal("busy"), place: textOrNull, reason: Type.String() }),
    Type.Object({ type: Type.Literal("key"), place: textOrNull, reason: Type.String() }),
    Type.Object({
      type: Type.Literal("dropped"),
      place: textOrNull,
      reason: Type.String(),
      kind: Type.Optional(Type.Enum(SLIP_KINDS)),
    }),
  ]),
);

/** Returns `null` if the line is something else: the application could write to the pipe, too. */
function readNotice(line: string): WorkerNotice | null {
  try {
    return NOTICE.check(JSON.parse(line), "notice");
  } catch {
    return null;
  }
}
