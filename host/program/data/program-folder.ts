/**
 * The folder in which the program keeps its data: SQLite databases, whose changes are read from their write-ahead logs,
 * and other files, which are read whole. One process of the program uses it at a time, on the host that serves.
 */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { beginsWith, filesBelow, MAGIC, readFile, stateOf, type ChangedFile, type FileState } from "./folder-files.ts";
import { changedDatabase, type Database } from "./changed-database.ts";
import { movedDatabases, refuseLink } from "./moved-databases.ts";
import { ReleasedCopies } from "./released-copies.ts";
import { isDamaged, isLocked, isProtected, isSame, WriteAheadLog } from "./write-ahead-log.ts";
import { linkOf } from "../../../shared/local-files.ts";

export interface FolderChanges {
  readonly changed: readonly ChangedFile[];
  readonly deleted: readonly string[];
  /** Call it when the changes are published. */
  readonly published: () => void;
}

/** Fewer files that vanish at once are the work of the program. */
const MANY_FILES = 3;
/** Files that SQLite keeps beside a database. */
export const BESIDE = /-(wal|shm|journal)$/;

export class ProgramFolder {
  readonly path: string;
  /** Whether the pool has the folder as it was at the begin, or later. */
  isPublished: boolean;
  readonly #databases = new Map<string, Database>();
  /** Logs of databases that were deleted or replaced. The record under way may still need them. */
  readonly #gone: WriteAheadLog[] = [];
  /** State of the other files when they were last published. */
  publishedFiles: ReadonlyMap<string, string> = new Map();
  /** What the pool has. */
  #known: ReadonlySet<string> = new Set();
  #files: ReadonlyMap<string, string> = new Map();
  /**
   * Whether the program still has a database open that was deleted, moved out of the folder, or is called `now` by now. It would
   * write to where nobody looks.
   */
  isInUse: (name: string, inode: bigint, now?: string) => boolean = () => false;
  /** Such a database, as of the last `scan`. */
  #lost: string | null = null;
  /** Over which somebody has moved another file, beside the log of the old one. */
  #covered: string | null = null;
  /** In whose place there is a file by now into which the program has written. */
  #mixed: string | null = null;
  /** Device and inode of the folder itself. */
  #identity = "";
  /** Somebody has deleted the folder itself. */
  isGone = false;
  /** Files that have vanished, as long as they become more. */
  #vanishing = 0;
  /** How many files the pool has taken as deleted since the begin. */
  deleted = 0;
  /** Databases that somebody has renamed while the program used them, with their new names. The pool keeps both. */
  readonly #renamed = new Map<string, string>();
  #hasBegun = false;
  readonly #mayBePlain: (name: string) => boolean;
  readonly #released: ReleasedCopies;

  /**
   * @param known names of the files that the pool has, if it has other ones than the folder.
   * @param plain those of them that it does not have as databases.
   */
  constructor(path: string, isPublished: boolean, known: readonly string[] = [], plain: readonly string[] = []) {
    this.path = path;
    this.#released = new ReleasedCopies(path);
    this.#known = new Set(known);
    this.isPublished = isPublished;
    // An upload may only look like a database. The pool has taken it before, so it must not keep the program from starting.
    const names = new Set(plain);
    this.#mayBePlain = (name) => this.#hasBegun || isPublished || names.has(name);
    try {
      const locked = this.scan();
      if (locked !== null) throw new Error(`another process has locked ${join(path, locked)}. End it`);
      this.#hasBegun = true;
    } catch (error) {
      this.close();
      throw error;
    }
    if (!isPublished) return;
    for (const database of this.#databases.values()) database.published = database.seen;
    this.publishedFiles = this.#files;
    this.#known = new Set([...this.#databases.keys(), ...this.#files.keys()]);
  }

  /** Where the data is: another text after each change that `scan` has seen, or that a database has committed. */
  get mark(): string {
    for (const database of this.#databases.values()) database.seen = database.log.place;
    const logs = [...this.#databases].map(([name, { inode, seen }]) => `${name} ${inode} ${seen.salt} ${seen.frame}`);
    const files = [...this.#files].map(([name, state]) => `${name} ${state}`);
    return [...logs, ...files, this.overwritten ?? ""].join("\n");
  }

  /** For a standby, which replaces what the program writes to them. */
  get databases(): ReadonlyMap<string, Database> {
    return this.#databases;
  }

  /** The other files, and empty folders, as `scan` has seen them. */
  get files(): ReadonlyMap<string, string> {
    return this.#files;
  }

  /** Other files that were made as they are in the pool, with their states then; `null`: the pool does not have them. */
  accept(states: ReadonlyMap<string, string | null>): void {
    const files = new Map(this.publishedFiles);
    for (const [path, state] of states)
      if (state === null) files.delete(path);
      else files.set(path, state);
    [this.publishedFiles, this.#files] = [files, files];
    this.#known = new Set([...this.#databases.keys(), ...files.keys()]);
  }

  /** Takes the states of some new or changed files that are no databases, in the place of a `scan`. */
  see(states: ReadonlyMap<string, string>): void {
    this.#files = new Map([...this.#files, ...states]);
  }

  get hasDatabase(): boolean {
    return this.#databases.size > 0;
  }

  /**
   * Finds new databases, and changes of other files. Returns the name of a new database that the program has locked, so
   * that its changes cannot be read yet; `null`: there is none. `isPatient`: while many files vanish, none of them counts as
   * deleted, because the whole folder may be about to go. The caller scans again; see `isVanishing`.
   */
  scan(isPatient = false): string | null {
    const files = new Map<string, string>();
    const names = this.#names();
    this.#checkIdentity(names);
    let locked: string | null = null;
    let lost: string | null = null;
    this.#checkCovered();
    const moves = movedDatabases(this.path, this.#databases, names);
    for (const [name, now] of moves) if (!this.#follow(name, now)) lost ??= name;
    const moved = new Set(moves.values());
    for (const name of names) {
      const main = name.replace(BESIDE, "");
      if (moved.has(name) || (main !== name && (names.has(main) || this.#databases.has(main)))) continue;
      const file = join(this.path, name);
      const state = stateOf(file);
      const known = this.#databases.get(name);
      // Nothing else may open a database: closing it again would release SQLite's locks.
      if (state === null || known?.inode === state.inode) continue;
      refuseLink(this.path, this.#databases, name, state);
      if (known !== undefined && this.#isStillUsed(name, known)) {
        lost ??= name;
        continue;
      }
      if (known !== undefined && this.#isMixed(name, known)) continue;
      if (known !== undefined) this.#forget(name, known);
      const seen = this.#files.get(name) === state.text ? this.#released.look(name) : "changed";
      const isOther = seen === "same" || name.endsWith("/") || linkOf(file) !== null || !beginsWith(file, MAGIC);
      const isNew = known === undefined && this.#mayBePlain(name);
      const opened = isOther ? "other" : seen === "closing" ? "locked" : this.#open(name, state, isNew);
      if (opened === "other") files.set(name, state.text);
      // Each scan tries again, because its owner may change without any other sign.
      else if (opened === "protected") files.set(name, `${state.text} protected`);
      else if (opened === "locked") locked = name;
      // Until it can be read the pool keeps what it has.
      if (opened === "locked" && this.publishedFiles.has(name)) files.set(name, this.publishedFiles.get(name) ?? "");
    }
    const gone = [...this.#databases].filter(([name]) => !names.has(name));
    lost ??= gone.find(([name, database]) => this.#isStillUsed(name, database))?.[0] ?? null;
    const goneFiles = [...this.#files].filter(([name]) => !names.has(name) && !name.endsWith("/"));
    const count = gone.length + goneFiles.length;
    const isMany = count >= Math.min(MANY_FILES, this.#databases.size + this.#files.size);
    this.#vanishing = isPatient && isMany && count > this.#vanishing ? count : 0;
    // What goes together with a database in use is no work of the program either.
    if (lost !== null || this.isVanishing) for (const [name, state] of goneFiles) files.set(name, state);
    else for (const [name, database] of gone) this.#forgetGone(name, database);
    this.#lost = lost;
    this.#files = files;
    this.#released.keep(files);
    this.#checkDatabases();
    return locked;
  }

  #names(): ReadonlySet<string> {
    try {
      return new Set(filesBelow(this.path, ""));
    } catch (error) {
      if (existsSync(this.path)) throw error;
      this.isGone = true;
      throw new Error(`somebody has deleted the folder ${this.path} while the program used it`, { cause: error });
    }
  }

  /** Whether more and more files vanish, as of the last patient `scan`. */
  get isVanishing(): boolean {
    return this.#vanishing > 0;
  }

  /**
   * A database to which somebody has written past SQLite, as `cp` does. The program sees a mixture of old and new rows, so
   * nothing that it says or writes from then on may count.
   */
  get overwritten(): string | null {
    if (this.#mixed !== null) return this.#mixed;
    for (const [name, { log, published }] of this.#databases)
      if (published !== null && log.file.isOverwritten) return name;
    return null;
  }

  #checkDatabases(): void {
    const name = this.overwritten;
    if (name !== null) throw new Error(`somebody has written to ${join(this.path, name)} while the program used it`);
  }

  /** A database that somebody has deleted or replaced while the program uses it; `null`: none. The pool still has it. */
  get lost(): string | null {
    return this.#lost;
  }

  /** Whether somebody has changed data that the program uses, so that it has to start anew. */
  get isDisturbed(): boolean {
    return this.isGone || this.lost !== null || this.overwritten !== null || this.replaced.length > 0;
  }

  /** Whether `mark` says too little until the next `scan`. */
  get needsScan(): boolean {
    return this.replaced.length > 0 || this.#released.haveChanged(this.#files);
  }

  /** Databases whose names other files have. Until `scan` has seen them, no request may reach the program. */
  get replaced(): readonly string[] {
    const isOther = (name: string, inode: bigint): boolean =>
      (stateOf(join(this.path, name))?.inode ?? inode) !== inode;
    return [...this.#databases].flatMap(([name, { inode }]) => (isOther(name, inode) ? [name] : []));
  }

  /** The next connection of the program would mix both databases, so the program has to end before it opens one. */
  #checkCovered(): void {
    const name = this.replaced.find((one) => {
      const { log, published } = this.#databases.get(one) as Database;
      return published !== null && log.isBeside;
    });
    if (name === undefined) return;
    [this.#lost, this.#covered] = [name, name];
    throw new Error(`somebody has moved another file over ${join(this.path, name)} while the program used it`);
  }

  #isMixed(name: string, { log, published }: Database): boolean {
    const isMixed = published !== null && (log.hasLeaked(published) || (name === this.#covered && !log.isBeside));
    if (isMixed) this.#mixed = name;
    return isMixed;
  }

  #isStillUsed(name: string, { published, inode }: Database, now?: string): boolean {
    return published !== null && this.isInUse(name, inode, now);
  }

  /** Lets a database keep its log under its new name. Returns whether the program does not have it open. */
  #follow(name: string, now: string): boolean {
    const database = this.#databases.get(name) as Database;
    if (this.#isStillUsed(name, database, now)) return false;
    if (this.#databases.has(now) || !database.log.isBeside) {
      this.#lost = name;
      throw new Error(`somebody has renamed ${join(this.path, name)} to ${now} while the program used it`);
    }
    database.log.moveTo(join(this.path, now));
    this.#databases.delete(name);
    this.#databases.set(now, { ...database, published: null });
    return true;
  }

  /**
   * Opens the files that somebody has put in the place of such databases, and such that have other names by now. Call it when
   * the program has ended, and no record is under way. Returns the names of the former, without those into which the program
   * has written: its requests are sent again. The log of the old database must not stay beside the new one: SQLite would write its pages into that.
   */
  openReplaced(): readonly string[] {
    const moves = this.#moved;
    const taken = this.replaced.filter((name) => !this.#isMixed(name, this.#databases.get(name) as Database));
    if (this.#mixed !== null) return [];
    // First all of them, because one may have the name of another by now.
    for (const name of new Set([...taken, ...moves.keys()])) {
      const { log } = this.#databases.get(name) as Database;
      log.removeFiles();
      log.close();
      this.#databases.delete(name);
    }
    for (const [name, now] of moves) if (!taken.includes(name) && !taken.includes(now)) this.#renamed.set(name, now);
    for (const name of new Set([...taken, ...moves.values()])) {
      const state = stateOf(join(this.path, name));
      if (state !== null) this.#open(name, state);
    }
    return taken;
  }

  /** Databases that `openReplaced` has found under new names. The pool has them under both. */
  get renamed(): ReadonlyMap<string, string> {
    return this.#renamed;
  }

  /** Files that only a person can have put there, and which the pool may not have: in the place of databases, or renamed ones. */
  get foreign(): readonly string[] {
    return [...new Set([...this.replaced, ...this.#moved.values()])];
  }

  get #moved(): ReadonlyMap<string, string> {
    return existsSync(this.path) ? movedDatabases(this.path, this.#databases, filesBelow(this.path, "")) : new Map();
  }

  /** The files are not deleted if somebody has moved the folder away, or mounted another volume over it. */
  #checkIdentity(names: ReadonlySet<string>): void {
    const { dev, ino } = statSync(this.path);
    const identity = `${dev} ${ino}`;
    if (identity === this.#identity) return;
    const known = [...this.#databases.keys(), ...this.#files.keys()];
    if (known.length > 0 && !known.some((name) => names.has(name))) {
      this.isGone = names.size === 0;
      throw new Error(`somebody has replaced the folder ${this.path}, or covered it with another volume`);
    }
    this.#identity = identity;
  }

  /** Returns what has changed since the last published changes, up to the last `mark`. */
  changes(read = readFile): FolderChanges {
    this.#checkDatabases();
    for (const log of this.#gone.splice(0)) log.close();
    const places = [...this.#databases].map(([path, database]) => ({ path, database, place: database.seen }));
    const databases = places.flatMap(({ path, database }) => changedDatabase(this.path, path, database) ?? []);
    const files = this.#files;
    const present = new Set([...this.#databases.keys(), ...files.keys(), ...this.#renamed.keys()]);
    const changed = [...files].filter(([path, state]) => this.publishedFiles.get(path) !== state);
    const deleted = [...this.#known].filter((path) => !present.has(path));
    return {
      changed: [...databases, ...changed.flatMap(([path]) => read(this.path, path) ?? [])],
      deleted,
      published: () => {
        this.deleted += deleted.filter((path) => !path.endsWith("/")).length;
        for (const { database, place } of places) {
          database.published = place;
          database.log.published(place);
        }
        [this.publishedFiles, this.#known, this.isPublished] = [files, present, true];
      },
    };
  }

  /** Whether a log is so long that the program's own SQLite would begin to empty it. */
  get hasLongLog(): boolean {
    return [...this.#databases.values()].some(({ log }) => log.isLong);
  }

  /** Lets SQLite use the logs anew. Call it when everything is published. */
  emptyLogs(): void {
    for (const { log, published } of this.#databases.values())
      if (published !== null && published.frame > 0 && isSame(log.place, published)) log.empty(published);
  }

  /** Closes a database if the pool has it as it is. It then counts as any other file until it changes. Call it between records. */
  release(name: string): void {
    const { log, published = null } = this.#databases.get(name) ?? {};
    const state = published === null || this.#released.isFull ? null : (log?.release(published) ?? null);
    if (state === null) return;
    this.#databases.delete(name);
    this.#released.add(name);
    this.#files = new Map(this.#files).set(name, state);
    this.publishedFiles = new Map(this.publishedFiles).set(name, state);
  }

  /** Call it when no record is under way. */
  close(): void {
    for (const [name, database] of this.#databases) this.#forget(name, database);
    for (const log of this.#gone.splice(0)) log.close();
  }

  /** `isNew`: somebody may copy it there just now, and it is a database only when all of it is there. */
  #open(name: string, { inode }: FileState, isNew = false): "opened" | "locked" | "other" | "protected" {
    try {
      const log = new WriteAheadLog(join(this.path, name));
      this.#databases.set(name, { log, inode, seen: log.place, published: null });
      return "opened";
    } catch (error) {
      if (isLocked(error)) return "locked";
      if (isNew && isDamaged(error)) return "other";
      if (isNew && isProtected(error)) return "protected";
      if (error instanceof Error && isDamaged(error))
        error.message = `${join(this.path, name)}: ${error.message}. Repair it, or move it out of the folder`;
      throw error;
    }
  }

  /** SQLite would write the log into whatever gets the name next. */
  #forgetGone(name: string, database: Database): void {
    if (stateOf(join(this.path, name)) === null) database.log.removeFiles();
    this.#forget(name, database);
  }

  #forget(name: string, { log }: Database): void {
    this.#databases.delete(name);
    this.#gone.push(log);
  }
}
