/**
 * One connection to a store's file, with its authorizer and compiled statements. A store has three:
 *
 * - the applier, with foreign keys off, for records of the journal and `sql` operations, which already contain the
 *   effects of cascades
 * - the writer, with foreign keys on, only while the host is primary
 * - the reader, which cannot write
 *
 * Automatic WAL checkpoints are off, because they would delay the commit that reaches their limit (`wal.ts`).
 */
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite";
import { MAX_RECORD_BYTES } from "../../../shared/formats/journal/record-codec.ts";
import { SqlAuthorizer } from "./authorizer.ts";
import { isLocked } from "./sqlite-errors.ts";

/** Maximum time that a statement waits for a worker with a lock on the file. */
const LOCK_TIMEOUT_MS = 5000;
/**
 * So often a transaction waits for that time: somebody may have opened the file with a tool. Longer than health.hang, after which the
 * proxies let another host serve, and shorter than a watchdog takes to kill the host.
 */
const LOCK_TRIES = 5;

/**
 * Runs a statement that is not used for rows, and returns how many it has changed. Node.js always reads the connection's
 * last rowid afterwards. As a number, one beyond 2^53 would fail the call after its work, even that of a `rollback`.
 */
export function runStatement(statement: StatementSync, ...parameters: readonly SQLInputValue[]): number {
  statement.setReadBigInts(true);
  return Number(statement.run(...parameters).changes);
}

export class SqliteConnection {
  readonly database: DatabaseSync;
  readonly authorizer = new SqlAuthorizer();
  /** Statements of the application. */
  readonly statements: StatementCache;
  readonly #internal = new Map<string, StatementSync>();
  readonly #onLocked: () => void;

  /** `onLocked`: told each time that a transaction could not begin, because another program holds a lock. */
  constructor(database: DatabaseSync, onLocked: () => void = () => undefined) {
    this.database = database;
    this.#onLocked = onLocked;
    this.statements = new StatementCache(database);
    database.setAuthorizer(this.authorizer.authorize);
  }

  /**
   * Returns one of Hotspare's own statements, from a fixed set of texts. Run it only while the authorizer's mode is
   * `internal`.
   */
  prepareInternal(sql: string): Omit<StatementSync, "run"> {
    return this.#compiled(sql);
  }

  /** Runs such a statement for its effect, and returns how many rows it has changed. */
  runInternal(sql: string, ...parameters: readonly SQLInputValue[]): number {
    return runStatement(this.#compiled(sql), ...parameters);
  }

  #compiled(sql: string): StatementSync {
    const known = this.#internal.get(sql);
    if (known) return known;
    const statement = this.database.prepare(sql);
    this.#internal.set(sql, statement);
    return statement;
  }

  /**
   * Loads schema changes of other connections. SQLite does that when a statement runs, but may refuse to compile one
   * before, by the old schema.
   */
  refreshSchema(): void {
    this.prepareInternal("select 1 from sqlite_schema limit 1").get();
  }

  /**
   * Sets where SQLite keeps the pages that it may have to restore, and what it sorts: in memory, or, by default, in
   * temporary files. Call it between transactions.
   */
  keepTemporaryData(place: "memory" | "default"): void {
    this.database.exec(`pragma temp_store = ${place}`);
  }

  begin(): void {
    for (let tries = 1; ; tries += 1) {
      try {
        this.runInternal("begin immediate");
        return;
      } catch (error) {
        if (!isLocked(error)) throw error;
        this.#onLocked();
        if (tries === LOCK_TRIES) throw error;
      }
    }
  }

  commit(): void {
    this.runInternal("commit");
  }

  /** Rolls the transaction back, if there is one: SQLite ends it by itself after some errors. */
  rollback(): void {
    if (this.database.isTransaction) this.runInternal("rollback");
  }

  close(): void {
    if (this.database.isOpen) this.database.close();
  }
}

/**
 * How durable a commit is. `normal`: a power cut may remove the last commits, which the journal still has. `full`: a
 * commit is durable when it returns, for a store without a journal.
 */
export type Durability = "normal" | "full";

export function openApplier(file: string, durability: Durability, onLocked?: () => void): SqliteConnection {
  const database = new DatabaseSync(file, { enableForeignKeyConstraints: false, timeout: LOCK_TIMEOUT_MS });
  return configured(database, durability, onLocked);
}

export function openWriter(file: string, durability: Durability, onLocked?: () => void): SqliteConnection {
  const database = new DatabaseSync(file, {
    enableForeignKeyConstraints: true,
    timeout: LOCK_TIMEOUT_MS,
    // No value, row or text may be larger than a record.
    limits: { length: MAX_RECORD_BYTES },
  });
  return configured(database, durability, onLocked);
}

export function openReader(file: string): SqliteConnection {
  const database = new DatabaseSync(file, { readOnly: true, timeout: LOCK_TIMEOUT_MS });
  return opened(database, "pragma query_only = on");
}

/** `secure_delete`: what was deleted must not travel in free pages, with checkpoints and backups. */
const configured = (database: DatabaseSync, durability: Durability, onLocked?: () => void): SqliteConnection =>
  opened(
    database,
    `pragma journal_mode = wal; pragma synchronous = ${durability}; pragma wal_autocheckpoint = 0; pragma secure_delete = on`,
    onLocked,
  );

/**
 * Opens a connection. It applies the settings before the authorizer exists, and closes the file if it is not a
 * database.
 */
function opened(database: DatabaseSync, settings: string, onLocked?: () => void): SqliteConnection {
  try {
    database.exec(settings);
    return new SqliteConnection(database, onLocked);
  } catch (error) {
    database.close();
    throw error;
  }
}

const KEPT = 256;
/** Maximum length of a cached text, in characters. Longer ones are usually generated for one use. */
const KEPT_CHARACTERS = 8192;

/**
 * Caches the application's compiled statements by their text, because compiling usually takes longer than running. A
 * statement in use is not in the cache, so that two loops over the same text never share one.
 */
class StatementCache {
  readonly #database: DatabaseSync;
  /** Cached statements, least recently used first. */
  readonly #idle = new Map<string, StatementSync>();

  constructor(database: DatabaseSync) {
    this.#database = database;
  }

  /** @throws what SQLite throws if `sql` does not compile or is not allowed */
  borrow(sql: string): StatementSync {
    const kept = this.#idle.get(sql);
    if (!kept) return this.#database.prepare(sql);
    this.#idle.delete(sql);
    return kept;
  }

  /** Returns a statement to the cache. It must not have unread rows. */
  giveBack(sql: string, statement: StatementSync): void {
    if (sql.length > KEPT_CHARACTERS) return;
    this.#idle.set(sql, statement);
    if (this.#idle.size <= KEPT) return;
    for (const oldest of this.#idle.keys()) {
      this.#idle.delete(oldest);
      return;
    }
  }
}
