/**
 * Keeps one worker of this host running. Starts a new process when the last one has ended unexpectedly, with a growing
 * delay if it keeps ending soon. Collects the changes until the worker asks for them.
 */
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { Log } from "../../../shared/log.ts";
import { ThreadResponder } from "../../../shared/runtime/threads/thread-requests.ts";
import { RestartBackoff, WORKER_BACKOFF } from "../../../shared/runtime/supervised-process.ts";
import { jobsCommand } from "../../../shared/wire/job-report.ts";
import type { LastEnd } from "../app-worker.ts";
import {
  CHANGE_DROPPED,
  JOB_BUSY,
  JOB_DROPPED,
  JOB_ERRED,
  JOB_MISREAD,
  JOB_KEYLESS,
  JOB_UNAWAITED,
  JSON_EMPTY,
  KEY_DOUBTFUL,
  OBJECT_IN_TEXT,
  STEP_RENAMED,
  STEP_UNKEPT,
  VALUE_MISSED,
  VALUES_MISSING,
} from "../calls/slip-log.ts";
import { lostOf } from "../jobs/tables/job-statements.ts";
import { ChangedRows } from "./changed-rows.ts";
import type { CurrentJob } from "./current-job.ts";
import type { FromAppWorker, AppWorkerConfig, WorkerRequest } from "./worker-messages.ts";
import type { UnknownJob, WorkerNotice } from "./worker-notices.ts";
import type { StartWorker, AppWorkerProcess } from "./worker-process.ts";
import { nearestPlace } from "../../../shared/runtime/application-place.ts";
import { didYouMean } from "../../../shared/config/did-you-mean.ts";

export interface AppWorkerSlotOptions {
  readonly plan: Omit<AppWorkerConfig, "lastEnd">;
  readonly perform: (call: WorkerRequest) => Promise<unknown>;
  /** Returns the LSN of the state that reads see. */
  readonly lsn: () => number;
  readonly startWorker: StartWorker;
  readonly unsetEnv: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  /** Called when a new process replaces one that ended unexpectedly. */
  readonly onRestart: () => void;
}

/** Maximum time that a worker may take to stop. */
const STOP_MS = 5000;

const SLIPS = {
  change: CHANGE_DROPPED,
  repeated: JOB_KEYLESS,
  unawaited: JOB_UNAWAITED,
  step: STEP_RENAMED,
  empty: JSON_EMPTY,
  unkept: STEP_UNKEPT,
  error: JOB_ERRED,
  argument: JOB_MISREAD,
};

const nothing = (): void => undefined;

export class AppWorkerSlot {
  readonly #options: AppWorkerSlotOptions;
  readonly #log: Log;
  #isWanted = false;
  #process: AppWorkerProcess | null = null;
  /** Whether the process was told to stop or is being killed. */
  #isEnding = false;
  #gone = Promise.withResolvers<void>();
  readonly #backoff: RestartBackoff;
  #restart: Cancel = nothing;
  #deadline: Cancel = nothing;
  #changed = new ChangedRows();
  #isAsked = false;
  /** The last error that the present process has printed. */
  #error = new PrintedError();
  /** The job that ended the last process; `null`: unknown, or none did. */
  #culprit: LastEnd | null = null;
  /** Why the last process ended unexpectedly. */
  #lastEnd = "";
  /** Whether the present process has imported the module. */
  #isLoaded = false;
  /** Whether the last process that ended unexpectedly had not come so far. */
  #couldNotLoad = false;

  constructor(options: AppWorkerSlotOptions) {
    this.#options = options;
    this.#backoff = new RestartBackoff(options.clock, WORKER_BACKOFF);
    this.#log = options.log.child({ worker: options.plan.number });
  }

  get isRunning(): boolean {
    return this.#process !== null;
  }

  /** Why its processes end again and again; `null`: they do not. */
  get problem(): string | null {
    // An operator who has mended the file should not have to wait until the process has lived long.
    if (this.#couldNotLoad && this.#isLoaded) return null;
    return this.#isWanted && this.#backoff.isFailing(this.isRunning) ? this.#lastEnd : null;
  }

  start(): void {
    if (this.#isWanted) return;
    this.#isWanted = true;
    if (this.#process === null) this.#fork();
  }

  /** Stops the worker; resolves when its process has ended, which takes at most 5 s. */
  async stop(): Promise<void> {
    this.#stopWanting();
    if (this.#process === null) return;
    if (!this.#isEnding) {
      this.#isEnding = true;
      this.#process.send({ type: "stop" });
      this.#deadline = deadline(this.#options.clock, STOP_MS, () => this.#process?.kill("it did not stop in time"));
    }
    await this.#gone.promise;
  }

  /** Kills the process at once, because another host's workers replace it. */
  kill(why: string): void {
    this.#stopWanting();
    this.#isEnding = true;
    this.#process?.kill(why);
  }

  changed(rows: ChangedRows): void {
    this.#changed.merge(rows);
    this.#tell();
  }

  #stopWanting(): void {
    // A worker that has recovered must not bring its old failures into the next term of this host.
    if (this.#isWanted && this.problem === null) this.#backoff.reset();
    this.#isWanted = false;
    this.#restart();
  }

  #fork(): void {
    const { clock, startWorker, plan, unsetEnv } = this.#options;
    this.#backoff.started();
    this.#isEnding = false;
    this.#isAsked = false;
    this.#isLoaded = false;
    this.#gone = Promise.withResolvers();
    // The new process knows nothing yet.
    this.#changed.addAll();
    this.#error = new PrintedError();
    const started = startWorker({
      plan: { ...plan, lastEnd: this.#culprit },
      unsetEnv,
      clock,
      onNotice: (notice) => void this.#onNotice(started, notice),
      onMessage: (message) => this.#onMessage(started, message),
      onOutput: (line) => {
        this.#log.info({ program: true }, line);
        this.#error.hear(line);
      },
      onEnded: (how) => this.#onEnded(how),
    });
    this.#process = started;
    this.#culprit = null;
    this.#log.info({ pid: started.pid }, "a worker of the application was started");
  }

  #onMessage(from: AppWorkerProcess, message: FromAppWorker): void {
    if (message.type === "request") {
      const responder = new ThreadResponder<WorkerRequest>({
        perform: this.#options.perform,
        post: (response) => from.send(response),
        otherwise: () => ({ code: "HS_WRITE_DENIED", details: {} }),
      });
      return void responder.onRequest(message);
    }
    this.#isAsked = true;
    this.#tell();
  }

  async #onNotice(from: AppWorkerProcess, notice: WorkerNotice): Promise<void> {
    if (notice.type === "loaded") {
      this.#isLoaded ||= from === this.#process;
      return;
    }
    if ("statement" in notice) {
      const { place, statement, reason } = notice;
      return this.#log.warn({ place, statement, reason }, notice.type === "missing" ? VALUES_MISSING : OBJECT_IN_TEXT);
    }
    if (notice.type === "busy") return this.#log.warn({ place: notice.place, reason: notice.reason }, JOB_BUSY);
    if (notice.type === "key") return this.#log.warn({ place: notice.place, reason: notice.reason }, KEY_DOUBTFUL);
    if (notice.type === "misread") return this.#log.warn({ place: notice.place, reason: notice.reason }, VALUE_MISSED);
    if (notice.type === "dropped")
      return this.#log.warn(
        { place: notice.place, reason: notice.reason },
        notice.kind === undefined ? JOB_DROPPED : SLIPS[notice.kind],
      );
    if (notice.type === "idle") {
      const reason = `${notice.module} has returned without starting its jobs. Write: export default runJobs({ … })`;
      return this.#log.warn({ reason }, "no job runs");
    }
    if (notice.type === "unknown")
      return this.#log.warn({ reason: unknownText(this.#options.plan.pool, notice) }, "jobs wait");
    const { id, name, token } = notice;
    if (notice.type === "job")
      return notice.reason === null
        ? await this.#endIfLost(from, { id, name, token })
        : this.#blame(notice, notice.reason);
    const { error: reason, place, call, isLate } = notice;
    this.#log.error({ job: name, id, attempt: token, reason, place, call, isLate }, "a job of the application failed");
  }

  /** A busy process cannot notice that its job was cancelled, so it is killed then. */
  async #endIfLost(from: AppWorkerProcess, job: CurrentJob): Promise<void> {
    const read = { type: "read", consistency: "local", queries: [lostOf([job])] } as const;
    const [lost = []] = (await this.#options.perform(read).catch(() => [])) as readonly (readonly unknown[])[];
    if (lost.length === 0 || from !== this.#process || this.#isEnding) return;
    const because = "it was cancelled, or another worker has it, but it kept its process busy";
    this.#blame(job, because);
    from.kill(`job ${job.name} (${job.id}): ${because}`);
  }

  #blame({ id, name }: CurrentJob, reason: string): void {
    this.#culprit = { job: id, reason };
    this.#log.error({ job: name, id, reason }, "a job ended the process of its worker");
  }

  /** Sends at most one change at a time. While the worker handles it, later ones are merged. */
  #tell(): void {
    if (!this.#isAsked || this.#changed.isEmpty) return;
    this.#isAsked = false;
    const { plan, lsn } = this.#options;
    this.#process?.send({ type: "changed", change: { pool: plan.pool, lsn: lsn(), tables: this.#changed.take() } });
  }

  #onEnded(reason: string): void {
    this.#deadline();
    this.#process = null;
    this.#gone.resolve();
    if (!this.#isEnding) return this.#startAgain(reason);
    this.#log.info({ reason }, "a worker of the application has stopped");
    if (this.#isWanted) this.#fork();
  }

  #startAgain(reason: string): void {
    const { clock, onRestart } = this.#options;
    const restartMs = this.#backoff.ended();
    const because = this.#error.text === null ? reason : `${reason}: ${this.#error.text}`;
    this.#lastEnd = because;
    this.#couldNotLoad = !this.#isLoaded;
    this.#log.error({ reason: because, restartMs }, "a worker of the application ended unexpectedly");
    this.#restart = clock.after(restartMs, () => {
      onRestart();
      this.#fork();
    });
  }
}

/** Node.js prints an error like this before its stack: `TypeError [CODE]: reason`, or `FATAL ERROR: reason`. */
const ERROR_LINE = /^\s*\[?(?:(?:Uncaught )?\w*Error\b.*|FATAL ERROR): /;
const MAX_LETTERS = 300;

/** Finds in the output of a process the error that has ended it, with its place in the application. */
export class PrintedError {
  #text: string | null = null;
  #place: string | null = null;
  /** Whether the lines belong to the cause of the error, which says less. */
  #isCause = false;

  /** `null`: none was printed. */
  get text(): string | null {
    if (this.#text === null || this.#place === null) return this.#text;
    // A syntax error names its place itself.
    return /:\d+\)$/.test(this.#text) ? this.#text : `${this.#text} (${this.#place})`;
  }

  hear(line: string): void {
    if (/^\s*\[cause\]: /.test(line)) this.#isCause = true;
    else if (line.startsWith("}")) this.#isCause = false;
    else if (this.#isCause) return;
    else if (ERROR_LINE.test(line)) {
      this.#text = line
        .trim()
        .replace(/^\[(.*)\](?: \{)?$/, "$1")
        .slice(0, MAX_LETTERS);
      this.#place = null;
    } else if (this.#text !== null) this.#place ??= nearestPlace({ stack: line });
  }
}

function unknownText(pool: string, { name, known }: UnknownJob): string {
  const meant = didYouMean(name, known);
  return `the worker has no job named ${name}. ${meant === null ? `It has ${known.join(", ")}` : `Is ${meant} meant?`} (${jobsCommand(pool)} --cancel-waiting <name> removes jobs with a wrong name)`;
}
