/**
 * Refuses definitions whose changes cannot be published reliably as change sets. They are refused when they are
 * created, before they are journalled, and the text names an alternative. The rules use SQLite's catalogue after an
 * entry has run, and search its text only for what the catalogue does not show. `docs/store.md` explains each rule.
 */
import type { SqliteConnection } from "../sqlite/connection.ts";
import { RICH_SCHEMA_FORMAT, RECORD_FORMATS } from "../../../shared/formats/journal/record-versions.ts";
import { derivedTablesOf, workOfTriggers, type TriggerWork } from "./derived-tables.ts";
import { bareSql, quoteName } from "../sqlite/sql-tokens.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { isSystemName, RESERVED_NAME } from "../sqlite/system-names.ts";

/**
 * Returns why the current schema cannot be accepted, or `null`. Call it inside the transaction that made it. `known`:
 * what `violationsOf` returned before, because an earlier version may have accepted it.
 */
export function findViolation(
  connection: SqliteConnection,
  writeVersion: number,
  known: ReadonlySet<string> = new Set(),
): string | null {
  const violation = violationsOf(connection, writeVersion).find((text) => !known.has(text));
  return violation ?? judgeForeignKeys(connection);
}

/** Returns all violations as text. */
export const violationsOf = (connection: SqliteConnection, writeVersion: number): readonly string[] =>
  findViolations(connection, writeVersion).map(({ type, name, reason }) => `${type} ${name}: ${reason}`);

/**
 * Returns all violations in the order of creation, without looking at rows. `writeVersion`: record format of the pool.
 */
export const findViolations = (
  connection: SqliteConnection,
  writeVersion: number = RECORD_FORMATS.max,
): readonly SchemaViolation[] => {
  const derived = derivedTablesOf(connection);
  const works = derived.names.size === 0 ? null : workOfTriggers(connection, derived);
  return definitionsOf(connection).flatMap((definition) => {
    const { type, name } = definition;
    if (derived.beneath.has(name)) return [];
    const reason =
      judgeDefinition(connection, definition) ??
      judgeVersion(definition, writeVersion) ??
      (type === "trigger" ? judgeWork(works?.get(name), definition, connection) : null);
    return reason === null ? [] : [{ type, name, reason }];
  });
};

export interface SchemaViolation {
  readonly type: string;
  readonly name: string;
  readonly reason: string;
}

/**
 * Checks a trigger that writes a derived table: it fires on every host, for each changed row, in any order. See
 * `derived-tables.ts`.
 */
function judgeWork(work: TriggerWork | undefined, { table }: Definition, connection: SqliteConnection): string | null {
  if (!work || work.derived.size === 0) return null;
  if (work.writesOthers) return "it writes a full-text table or R-Tree and another table; make it two triggers";
  if (work.selects) {
    return "it fills a full-text table or R-Tree from a query, whose result may differ on other hosts; use VALUES with new and old, and WHEN";
  }
  if (work.differs) {
    return "it writes a time or random value, which differs on every host, into a full-text table or R-Tree; store the value in a column of the table";
  }
  const isView = connection.prepareInternal("select 1 from sqlite_schema where type = 'view' and name = ?").get(table);
  return isView ? "it fires on this host only; a trigger of a table must write full-text tables and R-Trees" : null;
}

/**
 * Refuses features that older hosts do not support, because one of them may take over before the upgrade is finished.
 */
const judgeVersion = ({ type, sql }: Definition, writeVersion: number): string | null =>
  writeVersion < RICH_SCHEMA_FORMAT && type === "table" && /\bAUTOINCREMENT\b|^CREATE VIRTUAL\b/.test(sql)
    ? `AUTOINCREMENT, full-text tables and R-Trees need version ${RICH_SCHEMA_FORMAT} of records. Give the entry records: ${RICH_SCHEMA_FORMAT}, so that it waits for hotspare upgrade finish`
    : null;

interface Definition {
  readonly type: string;
  readonly name: string;
  readonly table: string;
  readonly sql: string;
}

const definitionsOf = (connection: SqliteConnection): readonly Definition[] =>
  connection
    .prepareInternal("select type, name, tbl_name, sql from sqlite_schema where sql is not null order by rowid")
    .all()
    .map((row) => ({
      type: String(row["type"]),
      name: String(row["name"]),
      table: String(row["tbl_name"]),
      sql: bareSql(String(row["sql"])),
    }))
    .filter(({ name }) => !OWN_NAMES.has(name));

function judgeDefinition(connection: SqliteConnection, definition: Definition): string | null {
  if (isSystemName(definition.name) || isSystemName(definition.table)) return RESERVED_NAME;
  if (definition.type === "table") return judgeTable(connection, definition);
  return definition.type === "trigger" ? judgeTrigger(definition) : null;
}

function judgeTable(connection: SqliteConnection, { name, sql }: Definition): string | null {
  if (sql.startsWith("CREATE VIRTUAL")) {
    // The module's name may be quoted; the authorizer checks it.
    return / USING (?:FTS5|RTREE|\?)/.test(sql)
      ? null
      : "only virtual tables of FTS5, its vocabulary and R-Trees are the same on every host";
  }
  if (name.startsWith("sqlite_stat")) return "ANALYZE keeps tables that are not replicated; leave it out";
  if (name === "sqlite_sequence") return null;
  return (
    judgeText(sql) ??
    judgeKey(connection, name, sql) ??
    (referencesSystem(connection, name) ? "a foreign key refers to a table of Hotspare's" : null)
  );
}

function judgeText(sql: string): string | null {
  if (/\bINITIALLY DEFERRED\b/.test(sql)) {
    return "INITIALLY DEFERRED lets a commit fail after it was published; use immediate constraints and write parents first";
  }
  const clause = /\bON CONFLICT (ROLLBACK|REPLACE|IGNORE)\b/.exec(sql)?.[1];
  if (clause === undefined) return null;
  if (clause === "ROLLBACK") {
    return "ON CONFLICT ROLLBACK ends the transaction of all writes in the same batch; leave it out and throw";
  }
  return `ON CONFLICT ${clause} in a table also acts while a change set is applied; write INSERT OR ${clause} in the statement instead`;
}

function judgeTrigger({ sql }: Definition): string | null {
  return /\bROLLBACK\b/.test(sql)
    ? "ROLLBACK in a trigger ends the transaction of all writes in the same batch; use RAISE(ABORT, …)"
    : null;
}

/** Checks the primary key: a change set finds its rows only by that, value by value. */
function judgeKey(connection: SqliteConnection, name: string, sql: string): string | null {
  const table = tableOf(connection, name);
  const columns = table.columns.filter((column) => column.isKey);
  if (table.columns.length + columns.length > MAX_COLUMNS) {
    return `with ${table.columns.length} columns it is too wide for SQLite to apply a change of it; split it`;
  }
  if (columns.length === 0) return "it has no primary key, by which a change finds its row; declare one";
  if (table.keyIndex === null) return null;
  for (const column of columns) {
    const violation = judgeKeyColumn(column, table.strict, columns.length === 1);
    if (violation !== null) return `column ${column.name}: ${violation}`;
  }
  const collated = table.keyIndex.some(({ collation }) => !isBinary(collation));
  if (collated || (/\bCOLLATE\b/.test(sql) && hasCollatedColumn(connection, name, columns))) {
    return "its primary key is not compared byte by byte, so that different keys may be equal; use COLLATE only for a column or index outside the key";
  }
  return null;
}

function judgeKeyColumn({ name, type, notNull }: Column, strict: boolean, isAlone: boolean): string | null {
  if (!notNull && /serial|auto_increment|identity/i.test(type))
    return `SQLite does not number a key of the type ${type}; write \`${name} integer primary key\`, which it numbers`;
  const kind = type.toUpperCase();
  // Only DESC keeps SQLite from numbering a key of that type.
  const key = `\`${name} integer primary key\`${kind === "INTEGER" ? " without DESC" : ""}`;
  const numbered = /int/i.test(type) && isAlone ? `, or write ${key}, which SQLite numbers` : "";
  const mixed = strict ? kind === "ANY" : affinityIsBlob(kind);
  const retype = "declare its type as integer, text or real (or blob in a strict table)";
  if (!notNull)
    return `a key that is NULL is left out of change sets; declare ${name} not null${numbered}${mixed ? `, and ${retype}` : ""}`;
  return mixed ? `1 and 1.0 are one key here and two in a change set; ${retype}` : null;
}

interface Column {
  readonly name: string;
  readonly type: string;
  readonly notNull: boolean;
  readonly isKey: boolean;
}

interface Table {
  readonly strict: boolean;
  readonly columns: readonly Column[];
  /** Collations of the primary key's index; `null` if the key is the rowid itself, which is never NULL. */
  readonly keyIndex: readonly { readonly collation: string }[] | null;
}

function tableOf({ database }: SqliteConnection, name: string): Table {
  const quoted = quoteName(name);
  const listed = database
    .prepare(`pragma table_list(${quoted})`)
    .all()
    .find(({ schema }) => schema === "main");
  const columns = database.prepare(`pragma table_xinfo(${quoted})`).all();
  const indexes = database.prepare(`pragma index_list(${quoted})`).all();
  const keyIndex = indexes.find(({ origin }) => origin === "pk");
  return {
    strict: listed?.["strict"] === 1,
    columns: columns.map((column) => ({
      name: String(column["name"]),
      type: String(column["type"]),
      notNull: column["notnull"] === 1,
      isKey: Number(column["pk"]) > 0,
    })),
    keyIndex: keyIndex ? collationsOf({ database }, String(keyIndex["name"])) : null,
  };
}

const collationsOf = (
  { database }: Pick<SqliteConnection, "database">,
  index: string,
): { readonly collation: string }[] =>
  database
    .prepare(`pragma index_xinfo(${quoteName(index)})`)
    .all()
    .filter(({ key }) => key === 1)
    .map(({ coll }) => ({ collation: String(coll) }));

/**
 * Returns whether a column has its own collation. The catalogue shows that only for indexes, so this creates one and
 * drops it again.
 */
function hasCollatedColumn(connection: SqliteConnection, name: string, columns: readonly Column[]): boolean {
  const { database } = connection;
  const list = columns.map((column) => quoteName(column.name)).join(", ");
  database.exec(`create index ${PROBE} on ${quoteName(name)} (${list})`);
  const collated = collationsOf(connection, PROBE).some(({ collation }) => !isBinary(collation));
  database.exec(`drop index ${PROBE}`);
  return collated;
}

const referencesSystem = ({ database }: SqliteConnection, name: string): boolean =>
  database
    .prepare(`pragma foreign_key_list(${quoteName(name)})`)
    .all()
    .some(({ table }) => isSystemName(String(table)));

/** Checks foreign keys. Entries run with foreign keys off, as on every other host, but must leave a valid state. */
function judgeForeignKeys({ database }: SqliteConnection): string | null {
  try {
    const check = database.prepare("pragma foreign_key_check");
    // The result has the rowid, which may be too large for a number.
    check.setReadBigInts(true);
    const broken = check.get();
    return broken
      ? `a row of ${String(broken["table"])} refers to a row of ${String(broken["parent"])} that is missing`
      : null;
  } catch (error) {
    return reasonOf(error);
  }
}

/**
 * Maximum number of columns. A deletion compares the key and all columns in one expression, whose depth SQLite limits
 * to 1000.
 */
const MAX_COLUMNS = 999;
const PROBE = "hs_probe";
const OWN_NAMES: ReadonlySet<string> = new Set(["hs_meta", "hs_commit", "hs_commit_expires", "hs_schema"]);

const isBinary = (collation: string): boolean => collation.toUpperCase() === "BINARY";

/** The rules apply in this order: https://sqlite.org/datatype3.html#determination_of_column_affinity */
const affinityIsBlob = (type: string): boolean =>
  !/INT|CHAR|CLOB|TEXT/.test(type) && (type === "" || type.includes("BLOB"));
