/**
 * Reads the changed ordinary files of a program for a record, at a moment at which the program writes none of them. A program
 * that saves a file empties it first. If a timer does that, or a request that has not waited for it, a record could have the
 * empty file, and a takeover would then lose all that was in it.
 */
import { join } from "node:path";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { Log } from "../../../shared/log.ts";
import { readFile, sizeOf, stateOf, type ChangedFile } from "../data/folder-files.ts";
import type { ProgramFolder } from "../data/program-folder.ts";
import { WORTHLESS } from "../process/misplaced-data.ts";
import { filesWrittenBy, hasEnded, isAtWork, isStillOpen, type OpenFile } from "../process/program-problem.ts";

export interface FinishedOptions {
  readonly folder: Pick<ProgramFolder, "path" | "files" | "publishedFiles">;
  readonly pid: number;
  /** Tells the folder what has changed. */
  readonly scan: () => Promise<void>;
  /** Whether the whole program ends. Takes a while if it does not. */
  readonly ends: () => Promise<boolean>;
  readonly log: Pick<Log, "warn">;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

interface Look {
  /** Files that are open, are being opened, or have changed while they were read. */
  readonly busy: readonly string[];
  readonly open: ReadonlyMap<string, OpenFile>;
}

const LOOK_MS = 1;
/** A file that is open for longer is one that the program keeps open, such as a journal of its own or an upload. */
const OPEN_MS = 100;
/** The same for a file that is shorter than in the pool, which would lose its data. */
const SHORTER_MS = 2000;

export class FinishedFiles {
  readonly #options: FinishedOptions;
  /** What was read at the last look, with the state of the file before that. */
  #read = new Map<string, { readonly state: string | undefined; readonly file: ChangedFile | null }>();
  /** Nobody waits for these again until the program has closed them. */
  readonly #keptOpen = new Map<string, OpenFile>();
  /** When the next record began to wait; `null`: it does not. */
  #sinceMs: number | null = null;
  #hasWarned = false;

  constructor(options: FinishedOptions) {
    this.#options = options;
  }

  /**
   * Returns `null` if a record may be made now, with `take`. Otherwise ask again when the promise resolves. It rejects if the
   * program ends.
   *
   * @param isAnswered whether a request has its answer, and no other one is under way
   */
  readonly unfinished = (isAnswered: boolean): Promise<void> | null => {
    const { clock } = this.#options;
    const { busy, open } = this.#look();
    const isShorter = busy.some((name) => this.#isShorter(name));
    const sinceMs = this.#sinceMs ?? clock.monotonicMs();
    const untilMs = sinceMs + (isShorter ? SHORTER_MS : OPEN_MS);
    this.#sinceMs = busy.length > 0 && clock.monotonicMs() < untilMs ? sinceMs : null;
    for (const name of busy) this.#read.delete(name);
    if (this.#sinceMs !== null) return this.#wait([...open.values()], { untilMs, isShorter, isAnswered });
    for (const [name, file] of open) this.#keptOpen.set(name, file);
    return null;
  };

  /** Returns a file for the record; `null`: it is gone. */
  readonly take = (folder: string, name: string): ChangedFile | null => {
    const read = this.#read.get(name);
    this.#read.delete(name);
    return read === undefined ? readFile(folder, name) : read.file;
  };

  #look(): Look {
    const { folder, pid } = this.#options;
    for (const [name, open] of this.#keptOpen) if (!isStillOpen(open)) this.#keptOpen.delete(name);
    const isWatched = (name: string, state: string): boolean =>
      folder.publishedFiles.get(name) !== state && !WORTHLESS.test(name) && !this.#keptOpen.has(name);
    const names = [...folder.files].flatMap(([name, state]) => (isWatched(name, state) ? [name] : []));
    try {
      // In this order: a file that is closed afterwards, and has not changed, was finished when it was read.
      this.#readAll(names);
      // Linux empties a file before it shows it as open, and may wait for the disk between both.
      const emptied = names.filter((name) => this.#read.get(name)?.file?.bytes === 0 && this.#isShorter(name));
      const opening = emptied.length > 0 && isAtWork(pid) ? emptied : [];
      const open = filesWrittenBy(pid, folder.path, names);
      const isBusy = (name: string): boolean =>
        opening.includes(name) || open.has(name) || this.#stateOf(name) !== this.#read.get(name)?.state;
      return { busy: names.filter(isBusy), open };
    } catch {
      // The record meets the same error, and knows what it means.
      this.#read.clear();
      return { busy: [], open: new Map() };
    }
  }

  #readAll(names: readonly string[]): void {
    const entries = names.map((name) => {
      const [state, before] = [this.#stateOf(name), this.#read.get(name)];
      const isSame = this.#sinceMs !== null && before !== undefined && before.state === state;
      return [name, isSame ? before : { state, file: readFile(this.#options.folder.path, name) }] as const;
    });
    this.#read = new Map(entries);
  }

  async #wait(
    open: readonly OpenFile[],
    { untilMs, isShorter, isAnswered }: { untilMs: number; isShorter: boolean; isAnswered: boolean },
  ): Promise<void> {
    const { scan, ends, log, clock, signal } = this.#options;
    do await sleep(clock, LOOK_MS, signal);
    while (open.some(isStillOpen) && clock.monotonicMs() < untilMs);
    // A process that dies closes its files, too.
    if (isShorter && open.some(hasEnded) && (await ends())) throw new Error("the program has ended");
    const late = open.find((one) => !isStillOpen(one));
    await scan();
    if (late === undefined || !isAnswered || this.#hasWarned) return;
    this.#hasWarned = true;
    const reason = `the program was still writing ${late.file} when it answered. The host has waited, but cannot wait for a write that has not begun. If the request writes this file, finish that before the answer: await it, or use writeFileSync`;
    log.warn({ reason }, "the program answers before it has written");
  }

  #stateOf(name: string): string | undefined {
    return stateOf(join(this.#options.folder.path, name))?.text;
  }

  #isShorter(name: string): boolean {
    const published = this.#options.folder.publishedFiles.get(name);
    return published !== undefined && (this.#read.get(name)?.file?.bytes ?? 0) < sizeOf(published);
  }
}
