/**
 * The SQLite file to import, open for reading only. Rejects a file that another program is changing, because unfinished
 * changes are in the log beside it.
 */
import { closeSync, openSync, lstatSync, readSync, realpathSync, statSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { basename } from "node:path";
import { pathToFileURL } from "node:url";
import { HotspareError, isDenied, reasonOf } from "../../../../shared/errors.ts";
import type { PoolId } from "../../../../shared/ids.ts";
import { missingCollation } from "../../../../host/store/sqlite/sqlite-errors.ts";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { isSystemName } from "../../../../host/store/sqlite/system-names.ts";
import { commandLine } from "../../terminal/command-line.ts";
import { withSingleQuotes } from "./single-quotes.ts";

export interface SourceColumn {
  readonly name: string;
  /** Position in the primary key from 1; 0 if not part of it. */
  readonly pk: number;
  readonly isGenerated: boolean;
}

export interface Definition {
  readonly type: string;
  readonly name: string;
  readonly table: string;
  readonly sql: string;
}

const HEADER_BYTES = 100;
const WRITE_VERSION_AT = 18;
const WAL_VERSION = 2;
const MAGIC = "SQLite format 3\0";
const NO_DATABASE =
  "it is not an SQLite database. To make one of a CSV file, create its table with sqlite3, and fill it with " +
  "`.import --csv --skip 1 <file> <table>`; docs/import-export.md shows this, also for JSON";
/** The first bytes of their files. */
const PACKERS = { gzip: "1f8b", zip: "504b0304", zstd: "28b52ffd", xz: "fd377a585a", bzip2: "425a68" };
const DUMP = /^\s*(?:--|\/\*|(?:pragma|begin|create|insert|drop)[\s;])/i;

const MAY_NOT_READ =
  "The user of this command may not read it, or enter its folder. Run the command as root, or give that user a copy (chown) in a place such as /tmp";

export class SourceFile {
  readonly file: string;
  readonly pool: PoolId;
  readonly database: DatabaseSync;
  /** What people should know if the file is a plain copy; `null`: such a copy would be complete. */
  readonly caution: string | null;
  /** Whether it is the state of a host. In another file, a name that Hotspare reserves is one of the user's. */
  readonly #isState: boolean;
  #definitions: readonly Definition[] | null = null;
  readonly #stamp: string;

  /** @throws {HotspareError} HS_IMPORT_REFUSED if it is not a database, or is being changed. */
  constructor(file: string, pool: PoolId) {
    this.file = file;
    this.pool = pool;
    const isLogged = this.#requireDatabase();
    this.#requireFinished();
    this.#stamp = stampOf(file);
    this.database = this.#open(isLogged);
    this.#isState = this.columns("hs_meta").some(({ name }) => name === "log_time_ms");
    // The state of a host is always in WAL mode, and a rescue reads it where it lies.
    const mayBeCopy = isLogged && !this.#isState;
    this.caution = mayBeCopy
      ? `The file is in WAL mode. Nothing is missing if it is the server's own file, or a copy by .backup. If it is another copy and lacks its newest rows, ${this.#leftBehind()}`
      : null;
  }

  /**
   * Returns names by type: `table`, `virtual`, `shadow` (the storage of a virtual table). Leaves out Hotspare's own tables,
   * which the state of a host has.
   */
  tables(type: "table" | "virtual" | "shadow"): readonly string[] {
    return this.database
      .prepare(
        "select name from pragma_table_list where schema = 'main' and type = ? and name not glob 'sqlite_*' order by name",
      )
      .all(type)
      .map(({ name }) => String(name))
      .filter((name) => !(this.#isState && isSystemName(name)));
  }

  columns(table: string): readonly SourceColumn[] {
    return columnsOf(this.database, table);
  }

  /** Returns all definitions, tables first, so that each follows those that it needs. */
  definitions(): readonly Definition[] {
    return (this.#definitions ??= withSingleQuotes(this.#readDefinitions()));
  }

  #readDefinitions(): readonly Definition[] {
    return this.database
      .prepare(
        `select type, name, tbl_name as "table", sql from sqlite_schema where sql is not null and name not glob 'sqlite_*'
         order by case type when 'table' then 1 when 'view' then 2 when 'index' then 3 else 4 end, rowid`,
      )
      .all()
      .map((row) => ({ ...row }) as unknown as Definition)
      .filter(({ table }) => !(this.#isState && isSystemName(table)));
  }

  /** @throws {HotspareError} HS_IMPORT_REFUSED if the file has changed since it was opened. */
  requireUnchanged(): void {
    this.#requireFinished();
    if (stampOf(this.file) !== this.#stamp)
      throw this.refusal("it changed while it was read. Stop the program that uses it");
  }

  refusal(reason: string, cause?: unknown): HotspareError {
    return new HotspareError("HS_IMPORT_REFUSED", { file: this.file, pool: this.pool, reason }, { cause });
  }

  close(): void {
    this.database.close();
  }

  /** Returns whether the file is in WAL mode. */
  #requireDatabase(): boolean {
    const header = Buffer.alloc(HEADER_BYTES);
    let length = 0;
    try {
      const fd = openSync(this.file, "r");
      try {
        length = readSync(fd, header, 0, HEADER_BYTES, 0);
      } finally {
        closeSync(fd);
      }
    } catch (error) {
      throw this.refusal(isDenied(error) ? `${reasonOf(error)}. ${MAY_NOT_READ}` : reasonOf(error), error);
    }
    if (header.toString("latin1", 0, MAGIC.length) !== MAGIC)
      throw this.refusal(otherKind(header.subarray(0, length), this.file));
    return header[WRITE_VERSION_AT] === WAL_VERSION;
  }

  #requireFinished(): void {
    // SQLite keeps its log beside the target of a link.
    const file = lstatSync(this.file).isSymbolicLink() ? realpathSync(this.file) : this.file;
    for (const ending of ["-wal", "-journal"]) {
      if ((statSync(`${file}${ending}`, { throwIfNoEntry: false })?.size ?? 0) === 0) continue;
      const copy = `sqlite3 ${basename(this.file)} ".backup copy.db"`;
      // The shell opens the file only for a statement.
      const finish = commandLine("sqlite3", this.file, "pragma quick_check");
      const heal = `stop the program that uses it. If there is none, delete nothing, and run ${finish}. To try it while the program runs, use a copy: ${copy}`;
      throw this.refusal(`${file}${ending} contains changes that are not in the file yet: ${heal}`);
    }
  }

  /** People copy the file of a running program alone. */
  #leftBehind(): string {
    const name = basename(this.file);
    return `was ${name}-wal left behind? Stop the program that uses the original, and copy ${name} again, with ${name}-wal if it is still there`;
  }

  /** SQLite would create a missing log for a file in WAL mode, so this opens it as immutable. */
  #open(isLogged: boolean): DatabaseSync {
    const url = pathToFileURL(this.file);
    if (isLogged) url.search = "?immutable=1";
    const database = new DatabaseSync(url, { readOnly: true });
    try {
      // Prevents commits to the file until it is closed.
      database.exec("begin");
      const [check] = Object.values(database.prepare("pragma quick_check(1)").get() ?? {});
      if (check !== "ok") throw this.refusal(`it is damaged: ${String(check)}`);
      const encoding = database.prepare("pragma encoding").get()?.["encoding"];
      if (encoding !== "UTF-8")
        throw this.refusal(`its encoding is ${String(encoding)}. Dump it into a database with UTF-8`);
      if (isLogged && database.prepare("select 1 from sqlite_schema").get() === undefined)
        throw this.refusal(`it has no tables, and is in WAL mode: ${this.#leftBehind()}`);
      return database;
    } catch (error) {
      const users = usersOfCollation(database, error);
      database.close();
      throw error instanceof HotspareError ? error : this.refusal(`${reasonOf(error)}${users}`, error);
    }
  }
}

/** Returns what a file is that begins so, and how to make a database of it. */
function otherKind(header: Buffer, file: string): string {
  if (header.length === 0) return "it is empty. If sqlite3 made it, that command had a wrong path, or created no table";
  const [packer] = Object.entries(PACKERS).find(([, magic]) => header.toString("hex").startsWith(magic)) ?? [];
  if (packer !== undefined) return `it is not an SQLite database: it is compressed with ${packer}. Unpack it first`;
  if (!DUMP.test(header.toString("utf8")) && !file.endsWith(".sql")) return NO_DATABASE;
  return `it is not an SQLite database, but SQL as text. If that is SQL of SQLite, make a database of it: sqlite3 new.db < ${basename(file)}`;
}

/** Returns what uses a collation that only the program of the file has, and what to do; empty after any other error. */
function usersOfCollation(database: DatabaseSync, error: unknown): string {
  const collation = missingCollation(error);
  if (collation === null) return "";
  const users = database
    .prepare(
      `select distinct iif(s.sql is null, 'table ' || s.tbl_name, 'index ' || s.name) as name
       from sqlite_schema s join pragma_index_xinfo(s.name) c where s.type = 'index' and c.coll = ? collate nocase`,
    )
    .all(collation);
  const names = users.map(({ name }) => String(name)).join(", ");
  return `. Only its own program has that collation${names && `, which it uses for ${names}`}. With that program, make a copy in which indexes and keys do without it`;
}

/** Excludes hidden columns of virtual tables. */
export const columnsOf = (database: DatabaseSync, table: string): readonly SourceColumn[] =>
  database
    .prepare(`pragma table_xinfo(${quoteName(table)})`)
    .all()
    .filter(({ hidden }) => hidden !== 1)
    .map(({ name, pk, hidden }) => ({ name: String(name), pk: Number(pk), isGenerated: hidden !== 0 }));

function stampOf(file: string): string {
  const { ino, size, mtimeMs } = statSync(file);
  return `${ino} ${size} ${mtimeMs}`;
}

/** Whether the table numbers its rows beside its own columns. */
export function hasHiddenRowid({ database }: SourceFile, table: string): boolean {
  const { wr = 1 } = database.prepare("select wr from pragma_table_list(?) where schema = 'main'").get(table) ?? {};
  const keyIndex = database.prepare("select 1 from pragma_index_list(?) where origin = 'pk'").get(table);
  return Number(wr) === 0 && (keyIndex !== undefined || columnsOf(database, table).every(({ pk }) => pk === 0));
}

/** Returns the columns of the primary key, in its order. */
export const keyOf = ({ database }: SourceFile, table: string): readonly string[] =>
  columnsOf(database, table)
    .filter(({ pk }) => pk > 0)
    .toSorted((one, other) => one.pk - other.pk)
    .map(({ name }) => name);

/** Whether the primary key does not compare bytes, as with `collate nocase`. */
export const hasCollatedKey = ({ database }: SourceFile, table: string): boolean =>
  database
    .prepare(
      `select 1 from pragma_index_list(?) as l, pragma_index_xinfo(l.name) as x
       where l.origin = 'pk' and x.key = 1 and lower(x.coll) <> 'binary'`,
    )
    .get(table) !== undefined;
