/**
 * What this host knows of its program: whether it starts, answers or fails, what it has said last, and why it cannot work.
 * For the log, `hotspare status` and the page.
 */
import { stripVTControlCharacters } from "node:util";
import type { FastifyBaseLogger } from "fastify";
import type { Clock } from "../../../shared/clock.ts";
import { RestartBackoff, WORKER_BACKOFF } from "../../../shared/runtime/supervised-process.ts";
import { KEEPS_NOTHING, OPEN_TRANSACTION, type ProgramReport } from "../../../shared/wire/program-report.ts";
import { FailedWrites } from "../../app/calls/failed-writes.ts";
import { FailedRequests, type ServerAnswer } from "./failed-requests.ts";
import { LastError } from "./last-error.ts";
import type { ProgramFailures } from "./program-failures.ts";
import { problemOfLine } from "./program-problem.ts";
import type { StoredNotice } from "../tables/stored-answers.ts";

export interface ProgramHealthOptions {
  readonly clock: Clock;
  readonly log: Pick<FastifyBaseLogger, "info" | "warn" | "error">;
  /** Of this host, also before this object was made. */
  readonly failures: ProgramFailures;
}

/** A line of its output counts as a problem for so long. */
const LINE_MS = 60_000;
/** A longer text would make the report of the host invalid. */
const MAX_LETTERS = 1000;
const MAX_OUTPUT_LETTERS = 600;
const SECOND_MS = 1000;
/** A failure after a longer time has nothing to do with the one before. */
const SERIES_MS = 60_000;
/** A program that went on for so long after an error has probably not ended because of it. */
const UNRELATED_MS = 3000;
/** People have so long to read a notice. */
export const NOTICE_MS = 24 * 60 * 60_000;
const INTERRUPTED_MS = 1000;
/** Some requests that may write only search. */
const SUSPICIOUS = 20;
/** What nginx says of the requests of this host would hide why its backend is not there. */
const OF_PROBE = /while connecting to upstream.*request: "(?:GET \/favicon\.ico|HEAD \/) /;
/** Python's servers end each traceback with such a line, which would hide the error. */
const RULER = /^[-=*_]{3,}$/;
/** A record of less is in the journal after some seconds. */
const LARGE_BYTES = 16 * 1024 * 1024;
const STEP_BYTES = 8 * 1024 * 1024;

interface Shown {
  readonly text: string;
  readonly untilMs: number;
}

export class ProgramHealth {
  readonly #options: ProgramHealthOptions;
  readonly #backoff: RestartBackoff;
  #state: ProgramReport["state"] = "starts";
  #startedMs: number;
  /** Since it answered last. */
  #starts = 0;
  /** How many of these the host has ended, because the program listened only on another port. */
  startsElsewhere = 0;
  #lastLine = "";
  /** Since its start. */
  readonly #error = new LastError();
  /** When it wrote its last line; `null`: not since its start. */
  #outputMs: number | null = null;
  /** When it wrote its last error; `null`: not since its start. */
  #errorMs: number | null = null;
  /** The first and the last failure of a series. */
  #failures: readonly [number, number] | null = null;
  /** Why it ended last, since this host began to serve. */
  #failure: string | null = null;
  /** Whether it had answered before it ended last. If not, an answer shows that it is repaired. */
  #hadAnswered = false;
  /** Successful answers to requests that may write while its data has never changed; `null`: it has. */
  #idleWrites: number | null = 0;
  /** How many requests of clients it has answered. */
  answers = 0;
  readonly #failedRequests: FailedRequests;
  readonly failedWrites: FailedWrites;
  /** The requests under way at a program whose own code has answered nobody yet; `null`: it has. */
  #unanswered: ReadonlySet<unknown> | null = null;
  #stored: ProgramReport["stored"];
  #notice: Shown | null = null;
  /** The newest one of each topic. */
  readonly #remarks = new Map<string, Shown>();
  /** What people should know as soon as the pool has put its data back. */
  #promised: string | null = null;
  #found: { readonly problem: string; readonly untilMs: number } | null = null;

  constructor(options: ProgramHealthOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
    this.failedWrites = new FailedWrites(options.clock);
    this.#failedRequests = new FailedRequests(options.clock, options.log);
    this.#backoff = new RestartBackoff(options.clock, WORKER_BACKOFF);
  }

  /** Starts since the program answered last. */
  get starts(): number {
    return this.#starts;
  }

  /** Since its start, with file and line; `null`: it has printed none. */
  get lastError(): string | null {
    return this.#error.text?.slice(0, MAX_OUTPUT_LETTERS) ?? null;
  }

  /** For how long it has printed nothing. */
  get quietMs(): number {
    return this.#options.clock.monotonicMs() - (this.#outputMs ?? this.#startedMs);
  }

  /** For how long it has failed again and again, also if other hosts tried it meanwhile in vain. */
  get failingMs(): number {
    return this.#failures === null ? 0 : this.#failures[1] - this.#failures[0];
  }

  get problem(): string | null {
    const failing = this.#state === "answers" ? this.failedWrites.problem : null;
    const cause = this.#cause;
    return failing === null || cause === null ? (failing ?? cause) : `${failing}; ${cause}`.slice(0, MAX_LETTERS);
  }

  get #cause(): string | null {
    if (this.#found !== null && this.#options.clock.monotonicMs() < this.#found.untilMs) return this.#found.problem;
    return this.#state !== "answers" || (this.#hadAnswered && this.#backoff.isFailing(true)) ? this.#failure : null;
  }

  get report(): ProgramReport {
    const nowMs = this.#options.clock.monotonicMs();
    // The way back to earlier data comes first, because the end may be cut off.
    const texts = [this.#notice, ...this.#remarks.values()].flatMap((one) =>
      one && one.untilMs > nowMs ? [one.text] : [],
    );
    if (texts.length === 0) return this.#stateReport;
    return { ...this.#stateReport, notice: texts.join(". Also ").slice(0, MAX_LETTERS) };
  }

  /** What people should still read; `null`: nothing. */
  get notice(): StoredNotice | null {
    if (this.#notice === null) return null;
    const forMs = this.#notice.untilMs - this.#options.clock.monotonicMs();
    return forMs > 0 ? { text: this.#notice.text, forMs } : null;
  }

  get #stateReport(): ProgramReport {
    const isFailing = this.#failure !== null && this.#backoff.isFailing(true);
    const state = this.#state === "starts" && isFailing ? "fails" : this.#state;
    if (state === "answers")
      return {
        state,
        ...((this.#idleWrites ?? 0) >= SUSPICIOUS && { keepsNothing: true }),
        ...((this.#unanswered?.size ?? 0) > 0 && { owesFirstAnswer: true }),
        ...(this.#stored && { stored: this.#stored }),
      };
    const forMs = this.#options.clock.monotonicMs() - this.#startedMs;
    return {
      state,
      // Each change makes the host report the pool anew.
      ...(state === "starts" && { forMs: Math.floor(forMs / SECOND_MS) * SECOND_MS }),
      ...(this.#lastLine !== "" && { output: this.#lastLine.slice(0, MAX_OUTPUT_LETTERS) }),
      ...this.failed,
    };
  }

  /** For the report of this host. */
  get failed(): Pick<ProgramReport, "failed"> {
    const { report } = this.#options.failures;
    return report === null ? {} : { failed: report };
  }

  /** This host begins to serve: what went wrong before is not the present state. */
  begins(): void {
    this.#state = "starts";
    this.#startedMs = this.#options.clock.monotonicMs();
    this.#lastLine = "";
    this.#failure = null;
    this.#found = null;
  }

  /** Another host has run it meanwhile, so requests do not wait since its last failure here. */
  workedElsewhere(): void {
    this.#failures = null;
  }

  started(): void {
    this.#backoff.started();
    this.#starts += 1;
    this.#startedMs = this.#options.clock.monotonicMs();
    this.#state = "starts";
    this.#error.clear();
    [this.#outputMs, this.#errorMs] = [null, null];
    this.#stored = undefined;
    this.#idleWrites = 0;
    this.failedWrites.forget();
  }

  /** Returns how long its start took. */
  answered(): number {
    this.#starts = 0;
    this.startsElsewhere = 0;
    this.#state = "answers";
    this.#found = null;
    this.#failures = null;
    this.#options.failures.answered();
    return this.#options.clock.monotonicMs() - this.#startedMs;
  }

  /** A program that failed while it was loaded in advance now waits for the takeover. */
  loaded(): void {
    if (this.#failure !== null) this.#options.failures.loaded();
    this.#failure = null;
  }

  /** Returns how long to wait before the next start. `reason`: what was wrong; `null`: nothing. */
  ended(reason: string | null): number {
    this.#hadAnswered = this.#state === "answers";
    this.#state = "fails";
    const restMs = this.#backoff.ended();
    if (reason === null) {
      // The host has stopped a program that worked, so its short life is no sign of a fault.
      if (this.#hadAnswered) this.#backoff.reset();
      this.isBack();
      this.#options.failures.ended(null);
      return restMs;
    }
    const nowMs = this.#options.clock.monotonicMs();
    const [firstMs, lastMs] = this.#failures ?? [nowMs, nowMs];
    this.#failures = [nowMs - lastMs > SERIES_MS ? nowMs : firstMs, nowMs];
    const error = this.#error.text;
    if (error !== null) this.#lastLine = error;
    const ageMs = nowMs - (this.#errorMs ?? nowMs);
    const age = ageMs < UNRELATED_MS ? "" : `, ${Math.round(ageMs / SECOND_MS)} s earlier and perhaps unrelated`;
    const said =
      this.#outputMs === null ? "" : `. Its last ${error === null ? "line" : "error"}${age}: ${this.#lastLine}`;
    const isNamed = reason.includes("Its last error: ");
    this.#failure = `${reason}${isNamed ? "" : said}`.slice(0, MAX_LETTERS);
    this.#options.failures.ended(this.#failure);
    this.#options.log.error({ reason: this.#failure, restMs }, "the program does not run");
    return restMs;
  }

  /** So much of a record is in the journal. */
  readonly stored = (bytes: number, mostBytes: number): void => {
    const isLarge = bytes > 0 && bytes < mostBytes && mostBytes >= LARGE_BYTES;
    // Each change makes the host report the pool anew.
    this.#stored = isLarge ? { bytes: Math.floor(bytes / STEP_BYTES) * STEP_BYTES, mostBytes } : undefined;
  };

  /** The program had to end although nothing is wrong with it. Returns how long to wait before the next start. */
  interrupted(): number {
    this.#state = "starts";
    this.#options.failures.ended(null);
    return INTERRUPTED_MS;
  }

  /** Only the answer to one of these requests will show that the code of the program works. */
  awaitsFirstAnswer(requests: ReadonlySet<unknown>): void {
    this.#unanswered = requests;
  }

  /** Call it for each answer to a client. */
  heard(answer: ServerAnswer): void {
    this.answers += 1;
    this.#unanswered = null;
    this.#failedRequests.heard(answer);
  }

  /** Notes a good answer to a request that may write: whether the data of the program has changed meanwhile. */
  readonly noted = (hasWritten: boolean): void => {
    if (this.#idleWrites === null) return;
    this.#idleWrites = hasWritten ? null : this.#idleWrites + 1;
    if (this.#idleWrites === SUSPICIOUS) this.#options.log.warn({}, KEEPS_NOTHING);
  };

  readonly onLine = (line: string): void => {
    this.#options.log.info({ program: true }, line);
    if (OF_PROBE.test(line)) return;
    if (!RULER.test(line)) this.#lastLine = stripVTControlCharacters(line);
    this.#outputMs = this.#options.clock.monotonicMs();
    const begins = this.#error.read(line);
    if (begins) this.#errorMs = this.#outputMs;
    const { text } = this.#error;
    if (text !== null) this.#failedRequests.printed(text, begins);
    const problem = problemOfLine(line);
    if (problem !== null) this.found(problem, LINE_MS);
  };

  /** Reports what somebody has done to the data past the pool, until people have had time to read it. */
  noticed(text: string, what = "the data of the program was changed from outside"): void {
    this.#options.log.warn({ reason: text }, what);
    this.recall({ text: this.#dated(text), forMs: NOTICE_MS });
  }

  /** Reports a habit of the program for as long, beside the notice. The pool does not keep it: each host finds it again. */
  remarked(text: string, topic: string): void {
    this.#options.log.warn({ reason: text }, topic);
    this.#remarks.set(topic, { text: this.#dated(text), untilMs: this.#options.clock.monotonicMs() + NOTICE_MS });
  }

  /** The text stays for a day, and people must not take it for news of their last change. */
  #dated(text: string): string {
    return `at ${new Date(this.#options.clock.wallMs()).toISOString().slice(0, 19)}Z: ${text}`.slice(0, MAX_LETTERS);
  }

  /** Adds a sentence to the notice on the same event, because people see only the last notice. */
  alsoNoticed(text: string): void {
    if (this.#promised !== null) return this.putsBack(`${this.#promised}. ${text}`);
    const { notice } = this;
    if (notice === null || notice.forMs < NOTICE_MS - SERIES_MS) return this.noticed(text);
    this.#options.log.warn({ reason: text }, "the pool does not take a change");
    this.recall({ ...notice, text: `${notice.text}. ${text}`.slice(0, MAX_LETTERS) });
  }

  /** Keeps a notice that will be true when the folder has the data of the pool: the vault may be gone as well. */
  putsBack(text: string): void {
    this.#promised = text;
  }

  /** The folder has the data of the pool again, or another host serves it. */
  isBack(): void {
    if (this.#promised !== null) this.noticed(this.#promised);
    this.#promised = null;
  }

  /** Reports a notice that the pool has kept, maybe from another host. */
  recall({ text, forMs }: StoredNotice): void {
    this.#notice = { text, untilMs: this.#options.clock.monotonicMs() + forMs };
  }

  /** Reports why the program cannot work, for so long. */
  found(problem: string, forMs: number): void {
    if (this.#cause !== problem) this.#options.log.warn({ reason: problem }, "the program cannot work like this");
    // An open transaction explains why the data does not change, so the host must not blame the folder.
    if (problem.startsWith(OPEN_TRANSACTION)) this.#idleWrites = null;
    this.#found = { problem, untilMs: this.#options.clock.monotonicMs() + forMs };
  }

  /** The same for a program that runs, so what an earlier process has printed is out of date. */
  foundInStart(problem: string, forMs: number): void {
    if (this.#outputMs === null) this.#lastLine = "";
    this.found(problem, forMs);
  }
}
