/**
 * Caches what a store knows of its schema: the fingerprint in every change set, the triggers that must not fire while
 * one is applied, and the keys that sessions record wrongly. Each is read once and kept until `forget`.
 */
import { sha256 } from "../../../shared/hash.ts";
import type { Sha256 } from "../../../shared/ids.ts";
import type { SqliteConnection } from "../sqlite/connection.ts";
import { derivedTablesOf, workOfTriggers, type TriggerWork } from "./derived-tables.ts";
import { historyTablesOf, type HistoryTable } from "./history-tables.ts";
import type { DerivedTables } from "../sqlite/authorizer.ts";
import { quoteName } from "../sqlite/sql-tokens.ts";
import { uniqueTablesOf, type UniqueTable } from "./unique-columns.ts";

export interface Trigger {
  readonly drop: string;
  readonly create: string;
}

export class SchemaView {
  readonly #connection: SqliteConnection;
  #fingerprint: Sha256 | null = null;
  #triggers: readonly Trigger[] | null = null;
  #realKeys: ReadonlyMap<string, readonly string[]> | null = null;
  #countsIds: boolean | null = null;
  #uniqueTables: ReadonlyMap<string, UniqueTable> | null = null;
  #derived: DerivedTables | null = null;
  #works: ReadonlyMap<string, TriggerWork> | null = null;
  #historyTables: readonly HistoryTable[] | null = null;

  constructor(connection: SqliteConnection) {
    this.#connection = connection;
  }

  /**
   * SHA-256 over all definitions except `hs_meta` and `hs_staged`, ordered by type and name. Without this check, SQLite
   * would silently ignore a change set for a table that is missing or has other columns.
   */
  get fingerprint(): Sha256 {
    this.#fingerprint ??= fingerprintOf(this.#connection);
    return this.#fingerprint;
  }

  /**
   * Triggers that must not fire while a change set is applied, in the order of their creation, in which SQLite also
   * fires them. A change set never fires a view's trigger. Triggers that write derived tables must fire.
   */
  get triggers(): readonly Trigger[] {
    this.#triggers ??= triggersOf(this.#connection, this.#triggerWorks);
    return this.#triggers;
  }

  get derived(): DerivedTables {
    this.#derived ??= derivedTablesOf(this.#connection);
    return this.#derived;
  }

  /** Tables whose indexes depend on the history of the rows. The same list until `forget`. */
  get historyTables(): readonly HistoryTable[] {
    this.#historyTables ??= historyTablesOf(this.#connection, this.#triggerWorks);
    return this.#historyTables;
  }

  /** The work of all triggers; empty if no table is derived. */
  get #triggerWorks(): ReadonlyMap<string, TriggerWork> {
    this.#works ??= this.derived.names.size === 0 ? new Map() : workOfTriggers(this.#connection, this.derived);
    return this.#works;
  }

  /** Columns of the primary key, in its order, for each table with a `real` column in it. See `mend-real-keys.ts`. */
  get realKeys(): ReadonlyMap<string, readonly string[]> {
    this.#realKeys ??= realKeysOf(this.#connection);
    return this.#realKeys;
  }

  /** Tables with unique columns outside the primary key. See `order-changes.ts`. */
  get uniqueTables(): ReadonlyMap<string, UniqueTable> {
    this.#uniqueTables ??= uniqueTablesOf(this.#connection);
    return this.#uniqueTables;
  }

  /** Whether a table has, or had, an `autoincrement` key. */
  get countsIds(): boolean {
    this.#countsIds ??= this.#connection.prepareInternal(COUNTERS).get() !== undefined;
    return this.#countsIds;
  }

  /** Discards the cache. Call it after anything that may have changed the schema, even if that was rolled back. */
  forget(): void {
    this.#fingerprint = null;
    this.#triggers = null;
    this.#realKeys = null;
    this.#countsIds = null;
    this.#uniqueTables = null;
    this.#derived = null;
    this.#works = null;
    this.#historyTables = null;
  }
}

function fingerprintOf(connection: SqliteConnection): Sha256 {
  const rows = connection.prepareInternal(DEFINITIONS).all();
  const text = JSON.stringify(rows.map((row) => [row["type"], row["name"], row["tbl_name"], row["sql"]]));
  return sha256(text);
}

const triggersOf = (connection: SqliteConnection, works: ReadonlyMap<string, TriggerWork>): readonly Trigger[] =>
  connection
    .prepareInternal(TABLE_TRIGGERS)
    .all()
    .filter(({ name }) => (works.get(String(name))?.derived.size ?? 0) === 0)
    .map(({ name, sql }) => ({ drop: `drop trigger ${quoteName(String(name))}`, create: String(sql) }));

function realKeysOf(connection: SqliteConnection): ReadonlyMap<string, readonly string[]> {
  const columns = connection
    .prepareInternal(KEY_COLUMNS)
    .all()
    .map((row) => ({ table: String(row["table"]), name: String(row["name"]), type: String(row["type"]) }));
  const tables = [...Map.groupBy(columns, ({ table }) => table)];
  return new Map(
    tables
      .filter(([, key]) => key.some(({ type }) => affinityIsReal(type.toUpperCase())))
      .map(([table, key]) => [table, key.map(({ name }) => name)]),
  );
}

/** The rules apply in this order: https://sqlite.org/datatype3.html#determination_of_column_affinity */
const affinityIsReal = (type: string): boolean => !/INT|CHAR|CLOB|TEXT|BLOB/.test(type) && /REAL|FLOA|DOUB/.test(type);

const KEY_COLUMNS = `select t.name as "table", c.name, c.type from pragma_table_list t, pragma_table_xinfo(t.name) c
  where t.schema = 'main' and t.type = 'table' and c.pk > 0 order by t.name, c.pk`;

const DEFINITIONS = `select type, name, tbl_name, sql from sqlite_schema
  where sql is not null and tbl_name not in ('hs_meta', 'hs_staged') order by type, name`;

const COUNTERS = "select 1 from sqlite_schema where name = 'sqlite_sequence'";
const TABLE_TRIGGERS = `select name, sql from sqlite_schema
  where type = 'trigger' and tbl_name collate nocase in (select name from sqlite_schema where type = 'table')
  order by rowid`;
