/**
 * Runs the program of a pool on the host that serves it, and publishes what it writes. On other hosts it keeps the data
 * ready, so that a takeover only has to start the program.
 */
import { join } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import { sleep, type Clock } from "../../shared/clock.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { PoolConfig } from "../../shared/config/settings/config.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { ProgramReport } from "../../shared/wire/program-report.ts";
import type { PoolFiles } from "../app/files/pool-files.ts";
import type { PoolAccess } from "../commit/pool-access.ts";
import type { PrimaryTask } from "../replica/primary-task.ts";
import { AnswerGate } from "./answer-gate.ts";
import { frequentCopy } from "./data-news.ts";
import { ClosedDatabases } from "./data/closed-databases.ts";
import { DeletedFiles } from "./data/deleted-files.ts";
import { claimFolder, type FolderUse } from "./data/folder-claim.ts";
import { EarlyProgram, type StartedProgram } from "./early-program.ts";
import { FinishedFiles } from "./scan/finished-files.ts";
import { folderScanner } from "./scan/folder-scanner.ts";
import { LoadedProgram } from "./loaded-program.ts";
import { KnownStarts } from "./known-starts.ts";
import { LeftFolder } from "./data/left-folder.ts";
import type { NeighboursOptions } from "./data/neighbours.ts";
import { startProgram } from "./start-program.ts";
import { MANY_FAILURES, nextHosts, ProgramFailures, type NextHosts } from "./process/program-failures.ts";
import { ProgramHealth } from "./process/program-health.ts";
import { diagnoseProgram } from "./process/diagnose-program.ts";
import { MisplacedData } from "./process/misplaced-data.ts";
import { problemOfCommand, usesDeleted, writesTo } from "./process/program-problem.ts";
import { causeOf, endByError, endByItself, isOfVault, type ProgramEnd } from "./program-end.ts";
import type { ProgramProcess } from "./process/program-process.ts";
import { awaited, endsOf, type RunningProgram } from "./running-program.ts";
import { publishProgram } from "./publish-program.ts";
import { publishReplaced } from "./publish-replaced.ts";
import { reportFolder } from "./report-folder.ts";
import { PublishedFolder } from "./data/published-folder.ts";
import { ReplacedBlocks } from "./tables/replaced-blocks.ts";
import type { StoredAnswer } from "./tables/stored-answers.ts";
import { StandbyCopy } from "./standby-copy.ts";
import { untilAnswers } from "./process/until-answers.ts";
import { watchFolder } from "./watch-folder.ts";

export interface ProgramRunnerOptions extends FolderUse, NeighboursOptions {
  readonly access: PoolAccess;
  /** For large files of the program. */
  readonly files: Pick<PoolFiles, "store" | "refer" | "read">;
  /** This host. */
  readonly host: NodeId;
  readonly command: string;
  /** Another text in each process of this host. */
  readonly name: string;
  readonly env: Readonly<Record<string, string>>;
  readonly unsetEnv: readonly string[];
  /** When the program starts. */
  readonly start: PoolConfig["start"];
  /** Requests wait so long for the program. */
  readonly parkMs: number;
  /** Whether no other host runs on this machine. */
  readonly isAlone: () => Promise<boolean>;
  readonly clock: Clock;
  readonly log: Pick<FastifyBaseLogger, "info" | "warn" | "error">;
}

/** Before another host gets the pool, requests have so long to end. */
const FINISH_MS = 5000;
const FOLLOW_MS = 200;

export class ProgramRunner implements PrimaryTask {
  readonly folder: string;
  readonly #options: ProgramRunnerOptions;
  readonly #published: PublishedFolder;
  readonly #left: LeftFolder;
  readonly #endClaim: () => void;
  #health: ProgramHealth;
  /** On a standby, with `start: early`. */
  #early: EarlyProgram | null = null;
  /** On a standby, with `start: loaded`. */
  #loaded: LoadedProgram | null = null;
  #isStopped = false;
  /** The program answered, and ended only because somebody had changed its data. */
  #isDisturbed = false;
  /** For requests, also while the program starts; `null`: this host does not run it. */
  #awaited: PromiseWithResolvers<RunningProgram> | null = null;
  /** `null`: it does not answer now. */
  #program: RunningProgram | null = null;
  #stop: AbortController | null = null;
  #ended: Promise<void> = Promise.resolve();
  readonly #starts: KnownStarts;
  readonly #copy: StandbyCopy;
  /** Since this host began to serve, or the program last ran for long. */
  #failures = 0;
  readonly #allFailures: ProgramFailures;
  /** Hands the pool over to one of these hosts. Returns whether one was there. */
  giveUp: (cause: string, to: NextHosts) => Promise<boolean> = async () => false;

  constructor(options: ProgramRunnerOptions) {
    this.#options = options;
    this.folder = options.data;
    const { access, folder, data, files } = options;
    this.#published = new PublishedFolder(folder, { files, folders: [data, join(folder, "early")] });
    this.#left = new LeftFolder(join(folder, "left"), data);
    this.#endClaim = claimFolder(options);
    this.#allFailures = new ProgramFailures(options.clock);
    this.#health = new ProgramHealth({ ...options, failures: this.#allFailures });
    this.#starts = new KnownStarts(options);
    const isWanted = (): boolean => !this.#isStopped && this.#awaited === null && this.#early === null;
    this.#copy = new StandbyCopy({ ...options, published: this.#published, left: this.#left, isWanted });
    access.on("primary", () => this.resume());
    access.on("standby", () => {
      this.#end();
      void this.#ended.then(() => this.#startEarly());
    });
    access.on("change", () => void this.#copy.follow());
    this.#startEarly();
  }

  #startEarly(): void {
    const { start } = this.#options;
    const isStarted = this.#early !== null || this.#loaded !== null;
    if (start === "takeover" || this.#isStopped || this.#awaited !== null || isStarted) return;
    const options = { ...this.#options, failures: this.#allFailures };
    if (start === "loaded") return void (this.#loaded = new LoadedProgram({ ...options, endNote: this.#left.endNote }));
    this.#early = new EarlyProgram(options, this.#published, this.#left);
  }

  /** Ends what this host does for the program, while another one may serve. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#end();
    await this.#ended;
    await Promise.all([this.#early?.stop(), this.#loaded?.stop()]);
    this.#endClaim();
  }

  /** The program, as soon as it answers; `null`: another host runs it, or will in a moment. */
  get running(): Promise<RunningProgram> | null {
    return this.#awaited?.promise ?? null;
  }

  /** Whether the program answers now. */
  get isRunning(): boolean {
    return this.#program !== null;
  }

  get problem(): string | null {
    if (this.#awaited !== null) return this.#health.problem;
    return (this.#early ?? this.#loaded)?.problem ?? problemOfCommand(this.#options.command);
  }

  /** A standby without the data would start the program, fail, and give the pool up again. */
  get obstacle(): string | null {
    return this.#awaited === null ? (this.#copy.failure ?? this.#published.lack) : null;
  }

  get program(): ProgramReport | null {
    if (this.#awaited !== null) return { ...this.#health.report, starts: this.#starts.all };
    const { failed } = this.#health.failed;
    const report = (this.#early ?? this.#loaded)?.report ?? (failed === undefined ? null : { state: "fails", failed });
    const { notice } = this.#copy;
    return notice === null ? report : { state: "fails", ...report, notice };
  }

  /** Why no request may write now: the server would do it, and nobody could keep it. */
  get refusal(): HotspareError | null {
    return this.#options.access.refusal;
  }

  /** Publishes the rest, and ends the program before another host runs it. */
  async pause(): Promise<void> {
    const program = this.#program;
    // New requests go to the next host.
    this.#leave();
    if (program !== null) {
      const over = sleep(this.#options.clock, FINISH_MS);
      await Promise.race([Promise.allSettled(program.requests), over]);
      await Promise.race([program.gate.flushed().catch(() => undefined), sleep(this.#options.clock, FINISH_MS)]);
    }
    this.#end();
    await this.#ended;
  }

  resume(): void {
    if (this.#isStopped || this.#awaited !== null || !this.#options.access.serving) return;
    const stop = new AbortController();
    this.#stop = stop;
    this.#awaited = awaited();
    this.#failures = 0;
    this.#health.begins();
    this.#copy.forget();
    this.#ended = this.#ended.then(() => this.#keep(stop.signal));
  }

  #end(): void {
    this.#leave();
    this.#stop?.abort(this.#notPrimary());
    this.#stop = null;
  }

  #leave(): void {
    this.#awaited?.reject(this.#notPrimary());
    this.#awaited = null;
    this.#program = null;
  }

  #notPrimary(): HotspareError {
    return new HotspareError("HS_NOT_PRIMARY", { pool: this.#options.access.id });
  }

  /** Starts the program again and again, until another host serves. */
  async #keep(signal: AbortSignal): Promise<void> {
    let hasFailedBefore = this.#allFailures.report !== null;
    if (await this.#starts.hasNew()) this.#health.workedElsewhere();
    while (!signal.aborted) {
      this.#isDisturbed = false;
      const { data } = this.#options;
      const end = await this.#live(signal).then(
        (reason) => endByItself(reason, data),
        (error) => endByError(error, data),
      );
      while (!signal.aborted && (await this.#isReplacedHere())) await sleep(this.#options.clock, FOLLOW_MS);
      if (this.#allFailures.hasRunLong) this.#failures = 0;
      // It may have worked meanwhile.
      hasFailedBefore &&= this.#allFailures.report !== null;
      const isWell = end.vault !== null || this.#isDisturbed;
      const restMs = isWell ? this.#health.interrupted() : this.#health.ended(signal.aborted ? null : end.reason);
      if (this.#isDisturbed) continue;
      if (end.reason !== null && !signal.aborted) void this.#fail(end, hasFailedBefore);
      await sleep(this.#options.clock, restMs, signal).catch(() => undefined);
    }
  }

  /** A host of this machine that takes over ends the program. This one must not end the new program in turn. */
  async #isReplacedHere(): Promise<boolean> {
    const { access, isAlone } = this.#options;
    const isDeposed = (error: unknown): boolean => isHotspareError(error) && error.code === "HS_NOT_PRIMARY";
    return !(await isAlone()) && (await access.read({ type: "linearizable" }, () => false).catch(isDeposed));
  }

  /** Offers the pool to other hosts. Requests fail only if none is there, and the program has failed again and again. */
  async #fail(end: ProgramEnd, hasFailedBefore: boolean): Promise<void> {
    const { vault, isOfDisk, isDenied = false, isOverdue = false } = end;
    this.#failures += 1;
    const { starts, failingMs } = this.#health;
    const waiting = this.#awaited;
    const next = nextHosts(this.#failures, hasFailedBefore || isOfDisk || isDenied || isOverdue);
    // Requests wait for the other host.
    if (next !== null && (await this.giveUp(causeOf(end), next))) return;
    if (starts <= MANY_FAILURES) return;
    // Or until somebody has repaired its code.
    if (vault === null && failingMs < this.#options.parkMs) return;
    // It may have answered meanwhile.
    if (waiting === null || this.#awaited !== waiting || this.#program !== null) return;
    const reason = "its program does not start. `hotspare status` says why";
    const message = `The pool cannot answer: ${reason}`;
    waiting.reject(this.refusal ?? vault ?? new HotspareError("HS_APP_INVALID", { app: "run", reason }, { message }));
    this.#awaited = awaited();
  }

  /**
   * Runs the program once, with the data that the pool has. Resolves with the reason of its end when nothing of it is left.
   * What it has written since the last record is gone then. Nobody has seen it, and its requests are sent again.
   */
  async #live(signal: AbortSignal): Promise<string> {
    const { access, clock, files, log } = this.#options;
    const broken = awaited<string>();
    const epoch = access.fence?.epoch ?? 0;
    const { process: program, folder, health, mark, startMs, isTaken } = await this.#start();
    const isInData = folder.path === this.folder;
    const requireOwn = (): void => {
      if (isTaken()) throw this.#notPrimary();
    };
    let [hasEnded, hasAnswered] = [false, false];
    void program.ended.then(() => (hasEnded = true));
    const over = new AbortController();
    const replaced = new ReplacedBlocks(access, clock, over.signal);
    const deleted = new DeletedFiles(clock);
    const closed = new ClosedDatabases({
      folder,
      isOpen: (name) => usesDeleted(program.pid, folder.path, name, name),
      onFrequent: (name) => health.remarked(frequentCopy(join(folder.path, name)), "a copy changes often"),
      clock,
    });
    // At once: a request that is sent again must find the next program.
    const scanner = folderScanner(folder, { clock, health, signal: over.signal, requireOwn, onError: broken.reject });
    const { scan } = scanner;
    const ends = endsOf(program, { end: broken.resolve, health, clock });
    const finished = new FinishedFiles({ folder, pid: program.pid, scan, ends, log, clock, signal: over.signal });
    // The program may have written since it started, so the gate begins with what the pool has.
    let first = folder.isPublished ? mark : null;
    let largeMs = Number.NEGATIVE_INFINITY;
    const gate = new AnswerGate<StoredAnswer>({
      mark: () => {
        const now = first ?? folder.mark;
        first = null;
        return now;
      },
      isPublished: folder.isPublished,
      unfinished: finished.unfinished,
      publish: async (record) => {
        const before = { lsn: access.lsn, deleted: folder.deleted };
        try {
          const hasParts = await publishProgram(
            { access, folder, files, read: finished.take, onStored: health.stored },
            record,
          );
          closed.complete();
          deleted.add(folder.deleted - before.deleted, before.lsn);
          if (hasParts) largeMs = clock.monotonicMs();
          void replaced.delete();
        } catch (error) {
          if (isOfVault(error)) broken.reject(error);
          else broken.resolve(`the data of the program cannot be published: ${reasonOf(error)}`);
          throw folder.overwritten === null ? error : new HotspareError("HS_NOT_APPLIED", {});
        }
      },
      confirm: () => this.#options.access.read({ type: "linearizable" }, () => undefined),
      clock,
    });
    folder.isInUse = (name, inode, now) =>
      usesDeleted(program.pid, folder.path, name, now) || writesTo(program.pid, inode);
    const stop = (): void => {
      over.abort(signal.reason);
      void program.stop();
    };
    signal.addEventListener("abort", stop, { once: true });
    if (signal.aborted) stop();
    try {
      if (isInData) void this.#left.noteUse(epoch, { clock, log, signal: over.signal });
      void replaced.delete();
      void this.#starts.remember(null, health, program);
      if (startMs === null) await this.#ready(program, health);
      hasAnswered = true;
      const requests = new Set<Promise<unknown>>();
      if (program.isUnproven) health.awaitsFirstAnswer(requests);
      void diagnoseProgram({ pool: access.id, program, folder, requests, health, clock }, over.signal);
      await scan();
      closed.complete();
      // The host may have lost the pool meanwhile, and would count as one that runs the program.
      signal.throwIfAborted();
      void this.#starts.remember(startMs ?? this.#health.answered(), health, program);
      const misplaced = new MisplacedData({ program, folder, health, ownFolder: this.#options.folder });
      this.#program = { ...scanner, port: program.port, gate, ends, health, misplaced, requests };
      this.#awaited?.resolve(this.#program);
      return await Promise.race([
        program.ended,
        broken.promise,
        watchFolder(folder, { gate, scan, closed, clock, largeMs: () => largeMs }, over.signal),
      ]);
    } finally {
      // A program that has replaced a database itself, and ended before its answer, gets the request again.
      let isLost = folder.lost !== null && !hasEnded;
      this.#isDisturbed = folder.isDisturbed && !hasEnded && health.starts === 0;
      const hasFailed = health.starts > 0 || (hasEnded && !signal.aborted);
      signal.removeEventListener("abort", stop);
      over.abort();
      if (this.#program?.gate === gate) [this.#program, this.#awaited] = [null, awaited()];
      await Promise.all([program.stop(), gate.close(new HotspareError("HS_NOT_APPLIED", {}))]);
      const shared = { ...this.#options, published: this.#published, isTaken };
      if (isLost && !isTaken()) isLost = !(await publishReplaced(folder, health, { ...shared, gate }));
      const cause = await Promise.race([broken.promise, Promise.resolve("")]).catch(reasonOf);
      const start = { startMark: hasAnswered ? null : mark, hasFailed, cause };
      if (!isTaken()) reportFolder(folder, { ...shared, health, deleted, isLost, ...start });
      folder.close();
      if (isInData && !isTaken()) this.#left.leave(epoch);
    }
  }

  /** Takes the program that started in advance, or starts it. */
  async #start(): Promise<StartedProgram> {
    const early = this.#early;
    this.#early = null;
    const started = (await early?.take()) ?? null;
    if (started !== null) {
      this.#health = started.health;
      return started;
    }
    const takeLoaded = async (): Promise<ProgramProcess | null> => {
      const loaded = this.#loaded;
      this.#loaded = null;
      return (await loaded?.take()) ?? null;
    };
    const parts = { health: this.#health, published: this.#published, left: this.#left };
    return await startProgram({ ...this.#options, ...parts }, takeLoaded);
  }

  async #ready(program: ProgramProcess, health: ProgramHealth): Promise<void> {
    const { access, clock, log } = this.#options;
    const beganMs = clock.monotonicMs();
    await untilAnswers(program, { access, health, clock });
    log.info({ port: program.port, ms: Math.round(clock.monotonicMs() - beganMs) }, "the program answers");
  }
}
