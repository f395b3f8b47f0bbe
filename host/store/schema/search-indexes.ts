/**
 * Finds schema entries after which a full-text index no longer matches the table that has its texts (`content = …`). SQLite
 * accepts them. Searches then miss rows, and it calls the database malformed when a trigger removes a row that the index lacks.
 */
import type { SqliteConnection } from "../sqlite/connection.ts";
import { bareSql, foldName, quoteName } from "../sqlite/sql-tokens.ts";
import { derivedTablesOf, workOfTriggers } from "./derived-tables.ts";

interface SearchIndex {
  readonly name: string;
  readonly table: string;
  readonly hasTriggers: boolean;
  /** Its triggers take every row, and yet it has another number of them than its table. */
  readonly lacksRows: boolean;
}

export interface SearchIndexes {
  /** The names of all tables, as `foldName` returns them. */
  readonly tables: ReadonlySet<string>;
  readonly indexes: readonly SearchIndex[];
}

const CONTENT = /[(,]\s*content\s*=\s*["'`[]?([^"'`\]),\s]+)/i;

/** Returns the table that has the texts of a full-text index, from the definition of the index. */
export const contentTableOf = (sql: string): string | undefined => CONTENT.exec(sql)?.[1];

export function searchIndexesOf(connection: SqliteConnection): SearchIndexes {
  const { database } = connection;
  const definitions = database
    .prepare("select type, name, sql from sqlite_schema where sql is not null")
    .all()
    .map(({ type, name, sql }) => ({ type, name: String(name), sql: String(sql) }));
  const tables = new Set(definitions.filter(({ type }) => type === "table").map(({ name }) => foldName(name)));
  const derived = derivedTablesOf(connection);
  if (derived.names.size === 0) return { tables, indexes: [] };
  const works = workOfTriggers(connection, derived);
  const count = (table: string): unknown =>
    database.prepare(`select count(*) as n from ${quoteName(table)}`).get()?.["n"];
  const indexes = definitions.flatMap(({ type, name, sql }) => {
    const table = type === "table" && derived.names.has(foldName(name)) ? contentTableOf(sql) : undefined;
    if (table === undefined || !tables.has(foldName(table))) return [];
    const triggers = definitions.filter(
      (one) => one.type === "trigger" && works.get(one.name)?.derived.has(foldName(name)),
    );
    const takesAll = triggers.length > 0 && !triggers.some((one) => /\bWHEN\b/.test(bareSql(one.sql)));
    const sizes = `${name}_docsize`;
    const lacksRows = takesAll && derived.beneath.has(sizes) && count(sizes) !== count(table);
    return [{ name, table, hasTriggers: triggers.length > 0, lacksRows }];
  });
  return { tables, indexes };
}

/**
 * Returns why the entries between two states are refused; `null`: they are not. It judges only tables that were there before,
 * so a new pool still accepts each schema that an earlier version has accepted.
 */
export function findBrokenIndex(before: SearchIndexes, after: SearchIndexes): string | null {
  for (const { name, table, hasTriggers, lacksRows } of after.indexes) {
    const was = before.indexes.find((one) => one.name === name);
    if (was?.hasTriggers === true && !hasTriggers)
      return `table ${table}: no trigger writes ${name} any more, as after DROP TABLE; create the triggers again, here or in a later entry`;
    if (lacksRows && was?.lacksRows !== true && before.tables.has(foldName(table)))
      return `table ${table}: the index ${name} does not have its rows; add insert into ${name} (${name}) values ('rebuild'), here or in a later entry`;
  }
  return null;
}
