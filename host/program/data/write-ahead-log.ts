/**
 * Reads what other processes commit to a SQLite database, page by page, from its write-ahead log.
 *
 * A reader's transaction keeps SQLite from moving newer pages into the database, and from using the log anew. So while
 * this reader has a transaction open at a published commit, no unpublished page is in the database or overwritten.
 * Its descriptors close after its connections, because closing one releases SQLite's locks on that file.
 */
import { closeSync, fstatSync, openSync, readSync, renameSync, statSync, unlinkSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { DatabaseFile } from "./database-file.ts";
import { stateOf, withFile } from "./folder-files.ts";

/** A commit in the log. Two places are only equal or not: a log that begins anew may get any number. */
export interface LogPlace {
  readonly salt: string;
  readonly frame: number;
  /** Size of the database after this commit, in pages; 0: the log is empty. */
  readonly pageCount: number;
  /** A place that was read later includes all commits of the earlier ones. */
  readonly order: number;
}

export interface ChangedPages {
  readonly pageBytes: number;
  /** Size of the database, in pages. */
  readonly pageCount: number;
  /** By their number, from 1. */
  readonly pages: Iterable<readonly [number: number, page: Buffer]>;
}

/** The header of the index (`-shm`) stands there twice. It has had this form since SQLite 3.7.0. */
const INDEX_HEADER_BYTES = 48;
const INDEX_VERSION = 3_007_000;
const SQLITE_BUSY = 5;
const SQLITE_READONLY = 8;
/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const DAMAGED: ReadonlySet<number> = new Set([11, 26]);
const LOG_HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;
/** Above 1000 pages the program's own SQLite would move pages at every commit. */
const LONG_LOG = 800;
/** The whole host waits so long for a lock of the program. */
const BUSY_MS = 50;
/** A process that is killed while it writes the header leaves two different copies, until SQLite reads them. */
const MAX_HEADER_READS = 10_000;

export class WriteAheadLog {
  /** What the log belongs to. */
  readonly file: DatabaseFile;
  #path: string;
  readonly #database: number;
  readonly #log: number;
  readonly #index: number;
  /** The first one holds the log at the last published commit. */
  readonly #connections: [DatabaseSync, DatabaseSync];
  /** Where the second connection's transaction began; `null`: it has none. */
  #next: LogPlace | null = null;
  #order = 0;
  readonly #header = Buffer.alloc(2 * INDEX_HEADER_BYTES);
  /** Where the newest versions of pages are, up to a frame. */
  #known = { salt: "", frame: 0, places: new Map<number, number>() };

  /** @throws what SQLite says; see `isLocked` */
  constructor(path: string) {
    this.#path = path;
    const first = openConnection(path);
    try {
      hold(first);
      if (statSync(`${path}-wal`).size === 0) begin(first);
      this.#connections = [first, openConnection(path)];
    } catch (error) {
      first.close();
      throw error;
    }
    this.#database = openSync(path, "r");
    this.#log = openSync(`${path}-wal`, "r+");
    this.#index = openSync(`${path}-shm`, "r+");
    this.file = new DatabaseFile({
      database: this.#database,
      index: this.#index,
      isNewer: (number, frame, pageBytes) => this.#hasPage(number, frame, pageBytes),
    });
  }

  /** Open for writing, too. Nothing else may open these files: closing one releases SQLite's locks. */
  get descriptors(): { readonly log: number; readonly index: number } {
    return { log: this.#log, index: this.#index };
  }

  /** As the last `place` was read from it. */
  get indexHeader(): Buffer {
    return this.#header;
  }

  /** The newest commit that other connections see. */
  get place(): LogPlace {
    const header = this.#header;
    for (let reads = 0; ; reads += 1) {
      readSync(this.#index, header, 0, header.length, 0);
      if (header.compare(header, INDEX_HEADER_BYTES, header.length, 0, INDEX_HEADER_BYTES) === 0) break;
      if (reads === MAX_HEADER_READS) this.#repairIndex();
      if (reads > 2 * MAX_HEADER_READS) throw new Error("the index of the write-ahead log is damaged");
    }
    const version = header.readUInt32LE(0);
    if (version !== INDEX_VERSION)
      throw new Error(`the write-ahead log has version ${version}, expected ${INDEX_VERSION}`);
    return {
      salt: header.toString("hex", 32, 40),
      frame: header.readUInt32LE(16),
      pageCount: header.readUInt32LE(20),
      order: (this.#order += 1),
    };
  }

  /** Whether the log should be emptied soon. */
  get isLong(): boolean {
    return this.place.frame > LONG_LOG;
  }

  /** Returns the newest version of each page that changed after `from` up to `to`. */
  changes(from: LogPlace, to: LogPlace): ChangedPages {
    const pageBytes = this.#pageBytes();
    const places = this.#placesOf(from.salt === to.salt ? from.frame : 0, to, pageBytes);
    return { pageBytes, pageCount: to.pageCount, pages: this.#read(pageBytes, places.keys(), places) };
  }

  /** Returns the whole database as it is at `to`, if nothing before was published. */
  everything(to: LogPlace): ChangedPages {
    const pageBytes = this.#pageBytes();
    const pageCount = to.frame === 0 ? fstatSync(this.#database).size / pageBytes : to.pageCount;
    const numbers = Array.from({ length: pageCount }, (_, index) => index + 1);
    return { pageBytes, pageCount, pages: this.#read(pageBytes, numbers, this.#placesOf(0, to, pageBytes)) };
  }

  /** Everything up to `place` is published: SQLite may move these pages into the database, and use the log anew. */
  published(place: LogPlace): void {
    if (this.#next === null) {
      hold(this.#connections[1]);
      this.#next = this.place;
    }
    // The second transaction may have begun at a later commit, which is not published yet.
    if (place.order < this.#next.order && !isSame(this.#next, place)) return;
    this.#connections[0].exec("commit");
    this.#connections.reverse();
    this.#next = null;
  }

  /**
   * Moves the pages up to the published commit into the database. The program's next commit then begins the log anew. The
   * program may commit meanwhile, which is not published yet.
   */
  empty(published: LogPlace): void {
    if (this.file.isOverwritten) return;
    if (this.#next === null) this.#movePages();
    this.published(published);
  }

  /** Whether its file lacks something, and all of that is published. */
  canComplete(published: LogPlace): boolean {
    return this.file.moved.frame < published.frame && isSame(this.place, published);
  }

  /** The names of its tables, as of a published commit. */
  get tables(): readonly string[] {
    const sql = "select name from sqlite_schema where type = 'table' and name not like 'sqlite%'";
    return this.#connections[0]
      .prepare(sql)
      .all()
      .map((row) => String(row["name"]));
  }

  /**
   * Closes it if its file can have exactly the published commit. Returns the state of that file; `null`: it stays open. A later
   * commit either changes that state, or leaves a log beside the file.
   */
  release(published: LogPlace): string | null {
    if (this.#next !== null || !this.isBeside || !isSame(this.place, published) || this.file.isOverwritten) return null;
    const state = this.#movePages() === published.frame ? stateOf(this.#path) : null;
    if (state?.inode !== fstatSync(this.#database, { bigint: true }).ino || this.file.isOverwritten) return null;
    this.close();
    return state.text;
  }

  /** Returns up to which frame the file has the log. */
  #movePages(): number {
    const moved = this.#connections[1].prepare("pragma wal_checkpoint(passive)").get();
    this.file.noteMove();
    return Number(moved?.["checkpointed"]);
  }

  /** Whether SQLite would use this log for whatever has the name of the database by now. */
  get isBeside(): boolean {
    return statSync(`${this.#path}-wal`, { throwIfNoEntry: false })?.ino === fstatSync(this.#log).ino;
  }

  /**
   * Whether SQLite has moved pages from this log into another file, which has taken the name of the database. This host keeps
   * it from moving more than what is `published`, and all of that is in the database itself.
   */
  hasLeaked(published: LogPlace): boolean {
    // The program has emptied the log, so only the time of that file says whether it has written there.
    if (fstatSync(this.#log).size === 0) {
      const { mtimeMs, ctimeMs } = statSync(this.#path);
      return mtimeMs === ctimeMs;
    }
    const { salt, frame } = this.file.moved;
    if (frame === 0) return false;
    if (salt !== published.salt || frame > published.frame) return true;
    const pageBytes = this.#pageBytes();
    const places = this.#placesOf(0, { ...published, frame }, pageBytes);
    const own = Buffer.alloc(pageBytes);
    for (const [number, page] of this.#read(pageBytes, places.keys(), places)) {
      readSync(this.#database, own, 0, pageBytes, (number - 1) * pageBytes);
      if (!own.equals(page)) return true;
    }
    return false;
  }

  /** Deletes the files beside the database, unless others have taken their place. */
  removeFiles(): void {
    for (const file of this.#filesBeside()) unlinkSync(`${this.#path}${file}`);
  }

  /** Call it when the database has that name by now. */
  moveTo(path: string): void {
    for (const file of this.#filesBeside()) renameSync(`${this.#path}${file}`, `${path}${file}`);
    this.#path = path;
  }

  #filesBeside(): readonly string[] {
    const files = { "-wal": this.#log, "-shm": this.#index };
    return Object.entries(files).flatMap(([end, descriptor]) =>
      statSync(`${this.#path}${end}`, { throwIfNoEntry: false })?.ino === fstatSync(descriptor).ino ? [end] : [],
    );
  }

  close(): void {
    this.#complete();
    for (const connection of this.#connections) connection.close();
    for (const descriptor of [this.#database, this.#log, this.#index]) closeSync(descriptor);
  }

  /** Somebody who moves a database away leaves its log behind, so the file gets everything that is published. */
  #complete(): void {
    const { ino, nlink } = fstatSync(this.#database);
    if (nlink === 0 || statSync(this.#path, { throwIfNoEntry: false })?.ino === ino) return;
    if (this.#next !== null) this.#connections[1].exec("commit");
    this.#next = null;
    this.#connections[1].exec("pragma wal_checkpoint(passive)");
  }

  /** Whether a frame after this one has the page. Reads only what it has not read before. */
  #hasPage(number: number, frame: number, pageBytes: number): boolean {
    const to = this.place;
    if (this.#known.salt !== to.salt) this.#known = { salt: to.salt, frame: 0, places: new Map() };
    const { places } = this.#known;
    try {
      for (const [found, at] of this.#placesOf(this.#known.frame, to, pageBytes)) places.set(found, at);
      this.#known.frame = to.frame;
    } catch {
      return true; // The log begins anew just now.
    }
    return (places.get(number) ?? 0) >= placeOf(frame, pageBytes);
  }

  /** Returns where in the log the newest version of each page is. */
  #placesOf(first: number, to: LogPlace, pageBytes: number): ReadonlyMap<number, number> {
    const places = new Map<number, number>();
    const header = Buffer.alloc(FRAME_HEADER_BYTES);
    for (let frame = first; frame < to.frame; frame += 1) {
      const at = placeOf(frame, pageBytes);
      readSync(this.#log, header, 0, header.length, at);
      if (header.toString("hex", 8, 16) !== to.salt) throw new Error("the log began anew while it was read");
      const number = header.readUInt32BE(0);
      if (number <= to.pageCount) places.set(number, at + FRAME_HEADER_BYTES);
    }
    return places;
  }

  /** Reads pages one by one, because a transaction may be larger than the memory. */
  *#read(
    pageBytes: number,
    numbers: Iterable<number>,
    places: ReadonlyMap<number, number>,
  ): Generator<readonly [number, Buffer]> {
    for (const number of numbers) {
      const page = Buffer.alloc(pageBytes);
      const at = places.get(number);
      if (at === undefined) readSync(this.#database, page, 0, pageBytes, (number - 1) * pageBytes);
      else readSync(this.#log, page, 0, pageBytes, at);
      yield [number, page];
    }
  }

  /** SQLite writes both copies anew from the log when a transaction begins. */
  #repairIndex(): void {
    if (this.#next !== null) return;
    hold(this.#connections[1]);
    this.#connections[1].exec("commit");
  }

  #pageBytes(): number {
    const bytes = Buffer.alloc(2);
    readSync(this.#database, bytes, 0, 2, 16);
    const found = bytes.readUInt16BE(0);
    return found === 1 ? 65_536 : found;
  }
}

/** Returns where the frame after so many others begins. */
const placeOf = (frames: number, pageBytes: number): number =>
  LOG_HEADER_BYTES + frames * (FRAME_HEADER_BYTES + pageBytes);

/** For a database that this host does not have open: closing its index would release the locks. */
export function hasCommits(path: string): boolean {
  const logBytes = statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0;
  if (logBytes === 0) return false;
  const header = Buffer.alloc(INDEX_HEADER_BYTES);
  const bytes = withFile(`${path}-shm`, (index) => readSync(index, header, 0, header.length, 0));
  // With `locking_mode=exclusive` a log has no index.
  return bytes !== header.length || header.readUInt32LE(16) > 0;
}

const PAGE_SIZES = [512, 1024, 2048, 4096, 8192, 16_384, 32_768, 65_536];

/** Whether the log of a database has only the one frame of `begin`, so that the program has committed nothing through SQLite. */
export function hasUnusedLog(path: string): boolean {
  const logBytes = statSync(`${path}-wal`, { throwIfNoEntry: false })?.size;
  return PAGE_SIZES.some((pageBytes) => logBytes === placeOf(1, pageBytes));
}

/** Whether the program has locked the database, so that this host has to try again. */
export const isLocked = (error: unknown): boolean =>
  error instanceof Error && "errcode" in error && (Number(error.errcode) & 0xff) === SQLITE_BUSY;

/** Whether a file that looks like a database is none that SQLite can read. */
export const isDamaged = (error: unknown): boolean =>
  error instanceof Error && "errcode" in error && DAMAGED.has(Number(error.errcode) & 0xff);

/** Whether this host may read the database, but not write to it. */
export const isProtected = (error: unknown): boolean =>
  error instanceof Error && "errcode" in error && (Number(error.errcode) & 0xff) === SQLITE_READONLY;

export const isSame = (one: LogPlace, other: LogPlace): boolean => one.salt === other.salt && one.frame === other.frame;

function openConnection(path: string): DatabaseSync {
  const connection = new DatabaseSync(path, { timeout: BUSY_MS });
  try {
    connection.exec("pragma journal_mode = wal; pragma synchronous = off; pragma wal_autocheckpoint = 0");
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}

/**
 * SQLite ignores an empty log. Then a file that somebody moves over the database would have what the program writes to it,
 * and no log would tell.
 */
function begin(connection: DatabaseSync): void {
  connection.exec("commit");
  commitNoChange(connection);
  hold(connection);
}

/**
 * Makes SQLite write one frame to the log. The version is read under the lock for writers: otherwise this commit would undo
 * a migration that the program commits in between. @throws what SQLite says; see `isLocked`
 */
export function commitNoChange(connection: DatabaseSync): void {
  connection.exec("begin immediate");
  try {
    const version = Number(connection.prepare("pragma user_version").get()?.["user_version"]);
    connection.exec(`pragma user_version = ${version}; commit`);
  } finally {
    if (connection.isTransaction) connection.exec("rollback");
  }
}

function hold(connection: DatabaseSync): void {
  connection.exec("begin");
  connection.prepare("select count(*) from sqlite_schema").get();
}
