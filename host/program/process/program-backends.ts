/**
 * The processes behind a web server such as nginx, if a program has one in front. That server answers the host before they have
 * started and after they have died, so the host looks at their sockets.
 */
import { sleep, type Clock } from "../../../shared/clock.ts";
import { linesIn } from "../../../shared/local-files.ts";
import { IN_FRONT } from "./ask-program.ts";
import type { ProgramHealth } from "./program-health.ts";
import { isListening, listenersOf, placeText, type Listener } from "./program-listeners.ts";
import { processesBelow } from "./program-problem.ts";

interface Processes {
  readonly pid: number;
  readonly processes: readonly number[];
}

/** Others, such as Apache, may run the application in their own processes. */
const NEEDS_BACKEND = /^(?:nginx|openresty|caddy)/;
/** What these servers answer without their backend. */
const WITHOUT_BACKEND: ReadonlySet<number> = new Set([502, 503]);
const LOOK_MS = 100;
/** The other process may be no backend at all. */
const START_MS = 30_000;
const PROBLEM_MS = 30_000;
/** A look at all processes takes milliseconds. */
const LATER_MS = 1000;

export class ProgramBackends {
  readonly #program: Processes;
  readonly #clock: Clock;
  /** The name of the web server; `null`: there is none. */
  #front: string | null = null;
  #listeners: readonly Listener[] = [];
  #lookedMs = 0;

  constructor(program: Processes, clock: Clock) {
    this.#program = program;
    this.#clock = clock;
  }

  /** Whether the web server needs a backend, and none was found. */
  get isMissing(): boolean {
    return this.#listeners.length === 0 && NEEDS_BACKEND.test(this.#front ?? "");
  }

  /** Call it when the program answers. Resolves when a backend listens, or none is to be expected any more. */
  async ready(): Promise<void> {
    this.#front =
      processesBelow(this.#program.pid)
        .map(nameOf)
        .find((name) => IN_FRONT.test(name)) ?? null;
    if (this.#front === null) return;
    const untilMs = this.#clock.monotonicMs() + START_MS;
    while (this.#look().some(isLeaf) && this.isMissing && this.#clock.monotonicMs() < untilMs)
      await sleep(this.#clock, LOOK_MS);
  }

  /** Returns why the program must start anew after an answer with this status; `null`: the answer counts. */
  judge(status: number, health: Pick<ProgramHealth, "found">): string | null {
    if (!WITHOUT_BACKEND.has(status)) return null;
    if (this.isMissing && this.#clock.monotonicMs() - this.#lookedMs >= LATER_MS) this.#look();
    if (this.isMissing && status === 502)
      health.found(`${this.#front} answers with 502, and no process of the program listens behind it`, PROBLEM_MS);
    return this.loss;
  }

  /** `null`: each backend still listens. */
  get loss(): string | null {
    const gone = this.#listeners.find((one) => !isListening(one));
    return gone === undefined ? null : `the backend behind ${this.#front} no longer listens on ${placeText(gone)}`;
  }

  /** Returns the processes beside those of the web server. */
  #look(): readonly number[] {
    const others = this.#program.processes.filter((pid) => !["", this.#front].includes(nameOf(pid)));
    this.#listeners = listenersOf(others);
    this.#lookedMs = this.#clock.monotonicMs();
    return others;
  }
}

/** Empty: the process has ended. */
const nameOf = (pid: number): string => /^\d+ \((.*)\) [^ZX]/.exec(linesIn(`/proc/${pid}/stat`)[0] ?? "")?.[1] ?? "";

/** A shell that only waits for the web server is none. */
const isLeaf = (pid: number): boolean => processesBelow(pid).length === 1;
