/**
 * Starts the program on a standby, in advance of a takeover (`start: early`), and keeps its files as the pool has them. If
 * anything is doubtful, the program starts anew, with a fresh copy.
 */
import { join } from "node:path";
import { sleep } from "../../shared/clock.ts";
import { reasonOf } from "../../shared/errors.ts";
import { NOT_IN_ADVANCE, type ProgramReport } from "../../shared/wire/program-report.ts";
import type { Db } from "../store/sqlite/db.ts";
import { asideData, unusedData } from "./data-news.ts";
import { EarlyFolder, isBusy, Outdated } from "./data/early-folder.ts";
import type { LeftFolder } from "./data/left-folder.ts";
import type { ProgramFolder } from "./data/program-folder.ts";
import { beforeReplacing } from "./process/other-writers.ts";
import { ProgramHealth, type ProgramHealthOptions } from "./process/program-health.ts";
import { problemOfOpenFiles, usesFolder } from "./process/program-problem.ts";
import { hasProgramOn, ProgramProcess } from "./process/program-process.ts";
import type { ProgramRunnerOptions } from "./program-runner.ts";
import { versionOf } from "./tables/program-tables.ts";
import { findPlace, type StoredPlace } from "./tables/stored-answers.ts";
import type { PublishedFolder } from "./data/published-folder.ts";
import { untilAnswers } from "./process/until-answers.ts";

/** A program that runs, with its folder. */
export interface StartedProgram {
  readonly process: ProgramProcess;
  readonly folder: ProgramFolder;
  readonly health: ProgramHealth;
  /** How long its start took; `null`: it still starts. */
  readonly startMs: number | null;
  /** The mark of the folder as the pool has it. */
  readonly mark: string;
  /** Whether a later primary of this machine has the folder by now. This host must not touch it then. */
  readonly isTaken: () => boolean;
}

interface Running {
  readonly process: ProgramProcess;
  readonly early: EarlyFolder;
  /** Ends the notes that this host uses the folder. */
  readonly used: AbortController;
}

export type EarlyProgramOptions = ProgramRunnerOptions & Pick<ProgramHealthOptions, "failures">;

const FOLLOW_MS = 200;
/** Following takes at most this part of the time. A smaller one would leave more to do each time. */
const FOLLOW_PART = 0.5;
const FOLLOW_BYTES = 4 * 1024 * 1024;
const LOOK_MS = 10;
/** In the place of an epoch: the folder may lack writes, so the pool never takes it as somebody leaves it. */
const STANDBY = 0;
/** At a takeover the program may write by itself for so long, before it starts anew. */
const LOCKED_MS = 2000;

export class EarlyProgram {
  readonly #options: EarlyProgramOptions;
  readonly #published: PublishedFolder;
  readonly #health: ProgramHealth;
  readonly #over = new AbortController();
  readonly #ended: Promise<void>;
  #running: Running | null = null;
  #startMs: number | null = null;
  /** Files that somebody has changed in the folder of the configuration since this host used it. */
  #changed: readonly string[];
  readonly #left: LeftFolder;
  /** `null`: this host is alone on its machine, or no primary has told yet where the program listens. */
  #place: StoredPlace | null = null;

  constructor(options: EarlyProgramOptions, published: PublishedFolder, left: LeftFolder) {
    this.#options = options;
    this.#left = left;
    this.#changed = left.changedSince(0, true);
    this.#published = published;
    this.#health = new ProgramHealth(options);
    this.#ended = this.#keep();
  }

  /** `null`: the pool has nothing to start it with. */
  get report(): ProgramReport | null {
    if (this.#fixedPlace !== null) return null;
    return this.#health.starts === 0 && this.#startMs === null ? null : this.#health.report;
  }

  get problem(): string | null {
    const place = this.#fixedPlace;
    return place === null ? this.#health.problem : `${NOT_IN_ADVANCE}, because it also listens on ${place}`;
  }

  get #fixedPlace(): string | null {
    return this.#place?.fixedPlace ?? null;
  }

  async stop(): Promise<void> {
    this.#over.abort();
    await this.#ended;
    await this.#end();
  }

  /** Ends the work of this object. Returns the program with the data of the pool; `null`: it has to start anew. */
  async take(): Promise<StartedProgram | null> {
    const { log, data } = this.#options;
    this.#over.abort();
    await this.#ended;
    const running = this.#running;
    if (running === null) return null;
    try {
      const mark = await this.#catchUp(running.early);
      const { folder, migrated } = running.early;
      if (migrated !== null) throw new Error(`it or the primary has migrated ${migrated} since its start`);
      const problem = problemOfOpenFiles(running.process.pid, folder.path, (path) => folder.databases.has(path));
      if (problem !== null) throw new Error(problem);
      this.#published.keep(folder.path);
      log.info({ port: running.process.port }, "the program that started in advance has the data of the pool");
      if (folder.path !== data) log.warn({ reason: unusedData(data, folder.path) }, "the program has another folder");
      const { process, used } = running;
      used.abort();
      return {
        process,
        folder: running.early.release(),
        health: this.#health,
        startMs: this.#startMs,
        mark,
        isTaken: () => false,
      };
    } catch (error) {
      log.warn({ reason: reasonOf(error) }, "the program starts anew");
      await this.#end();
      return null;
    }
  }

  async #catchUp(early: EarlyFolder): Promise<string> {
    const { access, clock } = this.#options;
    const beganMs = clock.monotonicMs();
    for (;;)
      try {
        return await access.read({ type: "linearizable" }, (db) => {
          early.follow(db, this.#wholeFiles(db, Number.POSITIVE_INFINITY), "last");
          return early.mark;
        });
      } catch (error) {
        if (!isBusy(error) || clock.monotonicMs() - beganMs > LOCKED_MS) throw error;
        await this.#published.fetch();
        await sleep(clock, LOOK_MS);
      }
  }

  /** Large files come from the copy, because only that can wait for the vault. `null`: it is not up to date yet. */
  #wholeFiles(db: Db, mostBytes: number): (path: string) => string | null {
    return (path) => (this.#published.follow(db, mostBytes) ? this.#published.locate(path) : null);
  }

  async #keep(): Promise<void> {
    const { clock } = this.#options;
    const { signal } = this.#over;
    while (!signal.aborted) {
      const reason = await this.#live(signal).catch(reasonOf);
      if (signal.aborted) return;
      await this.#end();
      await sleep(clock, reason === null ? FOLLOW_MS : this.#health.ended(reason), signal).catch(() => undefined);
    }
  }

  /** Runs the program once. Returns why it failed; `null`: it has not, or the pool has nothing to start it with. */
  async #live(signal: AbortSignal): Promise<string | null> {
    const { access, command, data, name, env, unsetEnv, clock, log } = this.#options;
    // In parts, because the host answers nobody while it writes one. `null`: there is more.
    const follow = (db: Db): number | null => (this.#published.follow(db, FOLLOW_BYTES) ? versionOf(db) : null);
    let version: number | null = null;
    while (version === null && !signal.aborted) {
      await this.#published.fetch();
      version = await access.read({ type: "local" }, follow).catch(() => 0);
    }
    if (version === null || version === 0 || access.serving || this.#mayBeTaken()) return null;
    if (!(await this.#mayShare())) return null;
    this.#startMs = null;
    this.#health.started();
    const path = await this.#copy();
    if (signal.aborted) return null;
    const early = new EarlyFolder(path, version);
    const run = `${name}-${clock.monotonicMs()}`;
    const { onLine } = this.#health;
    const noted = path === data && { endNote: this.#left.endNote };
    const process = await ProgramProcess.start({ command, data: path, run, env, unsetEnv, clock, onLine, ...noted });
    const used = new AbortController();
    this.#running = { process, early, used };
    if (noted) void this.#left.noteUse(STANDBY, { clock, log, signal: used.signal });
    const answers = untilAnswers(process, { access, health: this.#health, clock }).then(() => {
      this.#startMs = this.#health.answered();
      // This host may have newer code than the primary.
      this.#place &&= { epoch: access.fence?.epoch ?? 0, fixedPlace: process.fixedPlace };
      log.info({ port: process.port, ms: Math.round(this.#startMs) }, "the program answers, in advance of a takeover");
    });
    const { ended } = process;
    const followed = this.#follow(early, signal);
    // It goes on for a moment after the program has ended.
    followed.catch(() => undefined);
    return await Promise.race([ended, followed, answers.then(() => followed)]);
  }

  /**
   * Whether the program may run beside the copies of other hosts. With a fixed inner port, the nginx of the primary could send writes to the
   * backend of this standby, which discards them. So the primary's copy starts first, and shows whether there is such a port.
   */
  async #mayShare(): Promise<boolean> {
    const { access, isAlone } = this.#options;
    const isKnown = (): boolean => this.#place?.epoch === access.fence?.epoch;
    if (isKnown() && this.#fixedPlace !== null) return false;
    const isShared = !(await isAlone());
    this.#place = isShared ? await access.read({ type: "local" }, findPlace).catch(() => null) : null;
    return !isShared || (isKnown() && this.#fixedPlace === null);
  }

  /**
   * Whether no other host has served since this one. It may be about to stop or to serve again, and then the pool takes what
   * somebody changes in its folder between the two. It never takes a standby's copy.
   */
  #mayBeTaken(): boolean {
    const { access, host } = this.#options;
    const { fence } = access;
    return fence === null || fence.owner === host || fence.epoch <= this.#left.epoch;
  }

  /** Resolves at a takeover, and when the program needs a fresh copy. */
  async #follow(early: EarlyFolder, signal: AbortSignal): Promise<null> {
    const { access, clock, data } = this.#options;
    for (let restMs = FOLLOW_MS; ;) {
      await sleep(clock, restMs, signal).catch(() => undefined);
      if (signal.aborted || this.#running?.early !== early || this.#fixedPlace !== null) return null;
      const { folder, process } = { folder: early.folder.path, process: this.#running.process };
      if (folder !== data && usesFolder(process.pid, data))
        throw new Error(
          `the program uses ${data}, not $DATA. With several hosts on a machine it cannot start in advance`,
        );
      const beganMs = clock.monotonicMs();
      try {
        await access.read({ type: "local" }, (db) => {
          this.#published.follow(db, FOLLOW_BYTES);
          early.follow(db, this.#wholeFiles(db, FOLLOW_BYTES), "early");
        });
      } catch (error) {
        if (error instanceof Outdated) {
          this.#options.log.info({ reason: error.message }, "the program starts anew");
          return null;
        }
        if (!isBusy(error)) throw error;
      }
      await this.#published.fetch();
      restMs = Math.max(FOLLOW_MS, (clock.monotonicMs() - beganMs) / FOLLOW_PART);
    }
  }

  /**
   * Returns the folder of the program. Hosts that share a machine would take the one of the configuration from one another,
   * and one of them may serve with it.
   */
  async #copy(): Promise<string> {
    const { data, folder, host, isAlone } = this.#options;
    const path = (await isAlone()) && (await this.#isFree(data)) ? data : join(folder, "early");
    const changed = path === data ? await this.#published.different(data, this.#changed) : [];
    beforeReplacing(path, this.#options.log);
    const aside = await this.#published.copyTo(path, changed);
    if (path === data) {
      this.#changed = [];
      this.#left.leave(STANDBY);
    }
    if (aside !== null && changed.length > 0) this.#health.noticed(asideData({ data, aside, changed }, host));
    return path;
  }

  /** The program of a host that was killed needs a moment to end. */
  async #isFree(data: string): Promise<boolean> {
    const { clock } = this.#options;
    for (const untilMs = clock.monotonicMs() + LOCKED_MS; clock.monotonicMs() < untilMs; await sleep(clock, FOLLOW_MS))
      if (!(await hasProgramOn(data))) return true;
    return false;
  }

  async #end(): Promise<void> {
    const running = this.#running;
    this.#running = null;
    if (running === null) return;
    running.used.abort();
    await running.process.stop();
    const folder = running.early.release();
    folder.close();
    if (folder.path !== this.#options.data) return;
    try {
      this.#left.leave(STANDBY);
    } catch (error) {
      this.#options.log.info({ reason: reasonOf(error) }, "the host cannot note how it leaves the data of the program");
    }
  }
}
