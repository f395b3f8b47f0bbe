/**
 * The folder of a program that a standby has started in advance. It gets what the pool gets, while the program has its
 * files open, and loses what the program writes by itself. So at a takeover it is the folder of a program that serves.
 */
import {
  closeSync,
  constants,
  fchmodSync,
  fstatSync,
  ftruncateSync,
  futimesSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { zstdDecompressSync } from "node:zlib";
import type { Db, Row } from "../../store/sqlite/db.ts";
import { quoteName } from "../../store/sqlite/sql-tokens.ts";
import { overwritePages } from "./overwrite-pages.ts";
import { isEmptyFile, setTime, stateOf } from "./folder-files.ts";
import type { Database } from "./changed-database.ts";
import { ProgramFolder } from "./program-folder.ts";
import { hasPartsOf } from "../tables/program-parts.ts";
import { blockOf, filesOf, numbersAfter, versionOf } from "../tables/program-tables.ts";
import { isLocked, isSame } from "./write-ahead-log.ts";
import { writeAll } from "../../../shared/vault/directory/write-all.ts";

type Files = ReadonlyMap<string, Row>;

/** Larger blocks belong to other files. */
const MAX_PAGE_BYTES = 65_536;
/** The whole host waits so long for a lock of the program. */
const BUSY_MS = 50;
/** A new copy takes less time of the host's main thread than more pages at once. */
const MAX_PAGES = 4000;
/** The program may write to a file at the same time. */
const WRITES = 10;
const SECOND_MS = 1000;
const PIECE_BYTES = 1024 * 1024;

export class EarlyFolder {
  readonly folder: ProgramFolder;
  readonly #connections = new Map<string, DatabaseSync>();
  /** The databases with which the program began. */
  readonly #first: ReadonlySet<string>;
  #version: number;
  /** A database in which this host has discarded a migration of the program, or applied one of the primary; `null`: none. */
  migrated: string | null = null;

  /** `path` has the files of the pool at that version. */
  constructor(path: string, version: number) {
    this.folder = new ProgramFolder(path, true);
    this.#first = new Set(this.folder.databases.keys());
    this.#version = version;
  }

  /**
   * Makes the folder equal to the pool. `large` returns where a copy of a large file is, or `null` if there is none yet.
   * Before the `last` time it leaves empty files of the program, because one may be about to become a database.
   * @throws what `isBusy` recognises, or an error after which the program has to start anew.
   */
  follow(db: Db, large: (path: string) => string | null, time: "early" | "last"): void {
    const { folder } = this;
    const files: Files = new Map(filesOf(db).map((row) => [String(row["path"]), row]));
    const isKnown = folder.scan() === null;
    const databases = [...files].filter(([, row]) => Number(row["block_bytes"]) <= MAX_PAGE_BYTES);
    const isAdded = databases.some(
      ([name, row]) => !folder.databases.has(name) && Number(row["version"]) > this.#version,
    );
    if (isAdded || [...this.#first].some((name) => !files.has(name)))
      throw new Outdated("the pool has got or lost a database");
    if (
      !isKnown ||
      databases.length !== folder.databases.size ||
      !databases.every(([name]) => folder.databases.has(name))
    )
      throw new Error("the program and the pool have different databases");
    const newer = Map.groupBy(numbersAfter(db, this.#version), (row) => String(row["path"]));
    for (const [name, row] of databases) {
      const numbers = (newer.get(name) ?? []).map(({ number }) => Number(number));
      this.#followDatabase(name, { db, row, numbers });
    }
    this.#followFiles(db, files, large, time);
    if (folder.hasLongLog) folder.emptyLogs();
    this.#version = versionOf(db);
  }

  /** The mark of the folder; empty if the program has written since `follow`. */
  get mark(): string {
    const { mark, databases } = this.folder;
    const isEqual = [...databases.values()].every(
      ({ seen, published }) => published !== null && isSame(seen, published),
    );
    return isEqual ? mark : "";
  }

  /** The folder remains open for its next owner. */
  release(): ProgramFolder {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
    return this.folder;
  }

  #followDatabase(
    name: string,
    { db, row, numbers }: { readonly db: Db; readonly row: Row; readonly numbers: readonly number[] },
  ): void {
    const database = this.folder.databases.get(name) as Database;
    const { log, published } = database;
    if (published === null) throw new Error(`the program has made the database ${name} anew`);
    if (numbers.length === 0 && isSame(log.place, published)) return;
    const pageBytes = Number(row["block_bytes"]);
    const pageCount = Number(row["bytes"]) / pageBytes;
    const connection = this.#connectionTo(name);
    let before: string | null = null;
    const place = overwritePages(connection, log, (last) => {
      if (this.migrated === null) {
        before = migrationsOf(connection);
        // The database counts as migrated until the comparison has succeeded: an error may come after the pages are replaced.
        this.migrated = name;
      }
      const own = log.changes(published, last);
      // The whole host waits meanwhile.
      if (last.frame - (last.salt === published.salt ? published.frame : 0) > MAX_PAGES)
        throw new Error(`the program writes too much to ${name} by itself`);
      if (own.pageBytes !== pageBytes) throw new Error(`the database ${name} has another page size`);
      const wanted = new Set(numbers);
      for (const [number] of own.pages) wanted.add(number);
      for (let number = last.pageCount + 1; number <= pageCount; number += 1) wanted.add(number);
      if (wanted.size > MAX_PAGES) throw new Error(`too much of the database ${name} has changed`);
      const version = versionOf(db);
      const pages = [...wanted]
        .filter((number) => number <= pageCount)
        .map((number) => [number, contentOf(db, version, name, number)] as const);
      return { pageCount, pages };
    });
    if (place === null) throw new Error(`the log of ${name} does not begin`);
    database.published = place;
    log.published(place);
    if (before !== null && before === migrationsOf(connection)) this.migrated = null;
  }

  #connectionTo(name: string): DatabaseSync {
    const known = this.#connections.get(name);
    if (known !== undefined) return known;
    const connection = new DatabaseSync(join(this.folder.path, name), { timeout: BUSY_MS });
    this.#connections.set(name, connection);
    connection.exec("pragma synchronous = off; pragma wal_autocheckpoint = 0");
    return connection;
  }

  #followFiles(db: Db, files: Files, large: (path: string) => string | null, time: "early" | "last"): void {
    const { folder } = this;
    const own = new Set(folder.changes().changed.map(({ path }) => path));
    const others = [...files].filter(([path]) => !folder.databases.has(path));
    const wanted = others.filter(
      ([path, { version }]) => own.has(path) || !folder.files.has(path) || Number(version) > this.#version,
    );
    const stays = (path: string): boolean => time === "early" && isEmptyFile(folder.files.get(path) ?? "");
    const extra = [...folder.files.keys()].filter((path) => !files.has(path) && !stays(path));
    if (wanted.length + extra.length === 0) return;
    const states = new Map<string, string | null>();
    for (const path of extra) {
      // An empty folder does no harm, and the program may need it.
      states.set(path, path.endsWith("/") ? (folder.files.get(path) ?? null) : null);
      if (!path.endsWith("/")) rmSync(join(folder.path, path), { force: true });
    }
    for (const [path, row] of wanted) {
      if (row["link"] !== null) throw new Error(`the symbolic link ${path} has changed`);
      const file = join(folder.path, path);
      if (path.endsWith("/")) {
        mkdirSync(file, { recursive: true });
        states.set(path, stateOf(file)?.text ?? null);
        continue;
      }
      const copy = hasPartsOf(db, path) ? large(path) : wholeFile(db, path, row);
      if (copy === null) throw new Unready(`the host still gets ${path} from the vault`);
      states.set(path, overwrite(file, copy, row));
    }
    folder.accept(states);
  }
}

/** The program has to start anew, but nothing is wrong with it. */
export class Outdated extends Error {}

/** The program writes just now, or the host does not have everything yet. */
class Unready extends Error {}

/** Whether to call `follow` again, because the program was writing. */
export const isBusy = (error: unknown): boolean => error instanceof Unready || isLocked(error);

/** Where the usual tools note what they have run. */
const MIGRATIONS = /migration|alembic|changelog|schema_history|(?:schema|db)_version/i;

/** Returns a text that a migration changes, and that the ordinary writes of timers and jobs do not. */
function migrationsOf(database: DatabaseSync): string {
  const rowsOf = (sql: string): readonly (readonly unknown[])[] => {
    const statement = database.prepare(sql);
    statement.setReadBigInts(true);
    return statement.all().map(Object.values);
  };
  const schema = rowsOf("select name, type = 'table' and rootpage > 0, sql from sqlite_schema");
  const notes = schema
    .filter(([name, isTable]) => isTable === 1n && MIGRATIONS.test(String(name)))
    .map(([name]) => quoteName(String(name)))
    .map((table) => [rowsOf(`select count(*) from ${table}`), rowsOf(`select * from ${table} limit 100`)]);
  return String([rowsOf("pragma user_version"), schema, notes]);
}

function contentOf(db: Db, version: number, path: string, number: number): Buffer {
  const block = blockOf(db, version, path, number);
  if (block === null) throw new Error(`the pool has no block ${number} of ${path}`);
  return zstdDecompressSync(block);
}

function wholeFile(db: Db, path: string, { bytes, block_bytes: blockBytes }: Row): Buffer {
  const version = versionOf(db);
  const count = Math.ceil(Number(bytes) / Number(blockBytes));
  return Buffer.concat(Array.from({ length: count }, (_, at) => contentOf(db, version, path, at + 1))).subarray(
    0,
    Number(bytes),
  );
}

/**
 * Returns the state of the file with the content of `copy`, which is a file or its bytes: what the program writes from then
 * on has another one. Keeps the file itself, because the program may have it open, to append to it.
 */
function overwrite(file: string, copy: string | Buffer, row: Row): string {
  const { bytes, mode } = row;
  mkdirSync(dirname(file), { recursive: true });
  const source = typeof copy === "string" ? openSync(copy, "r") : null;
  const descriptor = openSync(file, constants.O_RDWR | constants.O_CREAT);
  const pieceAt = (at: number): Buffer =>
    source === null ? (copy as Buffer).subarray(at, at + PIECE_BYTES) : pieceOf(source, at);
  /** Returns whether nothing had to be written. */
  const write = (): boolean => {
    let isEqual = fstatSync(descriptor).size === Number(bytes);
    for (let at = 0; at < Number(bytes); at += PIECE_BYTES) {
      const piece = pieceAt(at);
      if (pieceOf(descriptor, at).equals(piece)) continue;
      writeAll(descriptor, piece, at);
      isEqual = false;
    }
    return isEqual;
  };
  try {
    for (let tries = 0; tries < WRITES; tries += 1) {
      write();
      ftruncateSync(descriptor, Number(bytes));
      fchmodSync(descriptor, Number(mode));
      // The clock of a file system stands still for milliseconds.
      const { atimeMs, mtimeMs } = fstatSync(descriptor);
      if (!setTime(descriptor, row)) futimesSync(descriptor, atimeMs / SECOND_MS, mtimeMs / SECOND_MS - 1);
      const state = stateOf(file);
      if (state !== null && write()) return state.text;
    }
  } finally {
    closeSync(descriptor);
    if (source !== null) closeSync(source);
  }
  throw new Unready(`the program writes to ${file}`);
}

function pieceOf(descriptor: number, at: number): Buffer {
  const piece = Buffer.alloc(PIECE_BYTES);
  return piece.subarray(0, readSync(descriptor, piece, 0, PIECE_BYTES, at));
}
