/**
 * A process of its own for schema entries, and for records that repeat them. One statement may take minutes: meanwhile the
 * host's threads answer everything else, and a host that is deposed or stops kills the process, because SQLite cannot be
 * interrupted. What was not committed is then gone, as after a crash.
 */
import { fork } from "node:child_process";
import { readFileSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { fileURLToPath } from "node:url";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import { SupervisedProcess } from "../../shared/runtime/supervised-process.ts";
import { deserializeError } from "../../shared/runtime/threads/thread-error.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { SchemaAnswer, SchemaArgument, SchemaRequest } from "./schema-messages.ts";

export interface SchemaProcessOptions extends SchemaArgument {
  readonly clock: Clock;
  /** Called at least once a second while the process works, and never while it hangs. */
  readonly onProgress: () => void;
}

export type Done = Extract<SchemaAnswer, { type: "done" }>;

export interface SchemaProcess {
  /** One request at a time. @throws {HotspareError} as the store; HS_INTERNAL if the process has ended */
  ask(request: SchemaRequest): Promise<Done>;
  /** Lets others go first. Not the lowest priority, with which a trial would hardly end on a busy machine. */
  lowerPriority(): void;
  /** The present request fails at once. */
  kill(why: string): void;
}

export type StartSchemaProcess = (options: SchemaProcessOptions) => SchemaProcess;

const LOOK_MS = 500;

export const startSchemaProcess: StartSchemaProcess = (options) => new ForkedSchemaProcess(options);

class ForkedSchemaProcess implements SchemaProcess {
  readonly #process: SupervisedProcess<SchemaRequest, SchemaAnswer>;
  #asked: PromiseWithResolvers<Done> | null = null;
  #end: string | null = null;
  #cancelLook: Cancel = () => undefined;

  constructor({ file, pool, clock, onProgress }: SchemaProcessOptions) {
    const argument: SchemaArgument = { file, pool };
    this.#process = new SupervisedProcess({
      clock,
      fork: () =>
        fork(fileURLToPath(threadUrl("./schema-main", import.meta.url)), [JSON.stringify(argument)], {
          execArgv: ["--disable-warning=ExperimentalWarning"],
          stdio: ["pipe", "pipe", "ignore", "ipc"],
          serialization: "advanced",
        }),
      // Both are of one version.
      check: (answer) => answer as SchemaAnswer,
      onMessage: (answer) => this.#answered(answer),
      onExit: (how) => this.#ended(how),
    });
    this.#process.child?.stdin?.on("error", () => undefined);
    const { child } = this.#process;
    child?.stdout?.on("error", () => undefined).on("data", onProgress);
    child?.stdout?.once("data", () => this.#cancelLook());
    this.#watchStart(clock, onProgress, 0);
  }

  /**
   * Until its own thread gives signs, the host looks whether the process uses the processor. On a busy machine it loads its
   * program for longer than a host may be silent.
   */
  #watchStart(clock: Clock, onProgress: () => void, before: number): void {
    this.#cancelLook = clock.after(LOOK_MS, () => {
      const used = processorTicks(this.#process.child?.pid);
      if (used > before) onProgress();
      this.#watchStart(clock, onProgress, used);
    });
  }

  ask(request: SchemaRequest): Promise<Done> {
    if (this.#end !== null) return Promise.reject(goneError(this.#end));
    this.#asked = Promise.withResolvers();
    this.#process.send(request);
    return this.#asked.promise;
  }

  lowerPriority(): void {
    const { pid } = this.#process;
    if (pid !== undefined) setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL);
  }

  kill(why: string): void {
    this.#process.kill(why);
    this.#ended(why);
  }

  #answered(answer: SchemaAnswer): void {
    if (answer.type === "done") this.#asked?.resolve(answer);
    else this.#asked?.reject(deserializeError(answer.error));
  }

  #ended(how: string): void {
    this.#end ??= how;
    this.#cancelLook();
    this.#asked?.reject(goneError(how));
  }
}

/** Returns how much a process has used the processor since it began; 0 where the system does not say, as outside of Linux. */
function processorTicks(pid: number | undefined): number {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "latin1");
    // The name of the program before it may have spaces.
    const [user, system] = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11, 13);
    return Number(user) + Number(system);
  } catch {
    return 0;
  }
}

const goneError = (how: string): HotspareError =>
  new HotspareError("HS_INTERNAL", { what: `a schema process: ${how}` });
