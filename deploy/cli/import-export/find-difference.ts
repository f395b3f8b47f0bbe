/** Finds the first value that differs between the file and the state, because a column's type converted it. */
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { quoteName } from "../../../host/store/sqlite/sql-tokens.ts";
import type { MatchedTable } from "./match-tables.ts";

type Row = readonly SQLOutputValue[];

/** Returns `null` if all rows are equal. */
export function findDifference(table: MatchedTable, found: Iterable<Row>, made: Iterable<Row>): string | null {
  const others = made[Symbol.iterator]();
  try {
    for (const row of found) {
      const other: Row = others.next().value ?? [];
      const at = row.findIndex((value, index) => !isSame(value, other[index]));
      if (at >= 0) return tellDifference(table, row, other, at);
    }
    return null;
  } finally {
    others.return?.();
  }
}

/** Names a row by its key, as far as that is readable. */
export const rowName = ({ columns, key }: Pick<MatchedTable, "columns" | "key">, row: Row): string =>
  key.map((name) => `${name} = ${shown(row[columns.indexOf(name)]) || "NULL"}`).join(", ");

/** Returns how to go on if the key of a row is NULL, as SQLite leaves it for the type SERIAL; empty: it is not. */
export function nullKeyAdvice(
  { name, columns, key }: Pick<MatchedTable, "name" | "columns" | "key">,
  row: Row,
  file: DatabaseSync,
): string {
  const column = key.find((one) => row[columns.indexOf(one)] === null);
  if (column === undefined) return "";
  // NULL may mean "none" there, and a number would name another row.
  const refers = file
    .prepare(`select 1 from pragma_foreign_key_list(?) where "from" = ? collate nocase`)
    .get(name, column);
  if (key.length > 1 || refers !== undefined)
    return `. No part of a key may be NULL in a pool. In the schema of the application write UNIQUE (${key.join(", ")}) in place of the key, allow NULL in ${column}, and add a column \`row_id integer primary key\`, which the import fills`;
  const [table, id] = [name, column].map(quoteName);
  const highest = file.prepare(`select cast(max(cast(${id} as integer)) as text) as n from ${table}`).get()?.["n"];
  const number = Number(highest) > 0 ? `rowid + ${String(highest)}` : "rowid";
  return `. Give each row a key first, as with \`update ${table} set ${id} = ${number} where ${id} is null\` in a copy of the file, or leave the table out with --without`;
}

function tellDifference(table: MatchedTable, row: Row, other: Row, at: number): string {
  const name = `table ${table.name}, row ${rowName(table, row)}, column ${table.columns[at]}`;
  return `${name}: ${typeName(row[at])} ${shown(row[at])} would become ${typeName(other[at])} ${shown(other[at])}`;
}

function isSame(one: SQLOutputValue | undefined, other: SQLOutputValue | undefined): boolean {
  if (one instanceof Uint8Array && other instanceof Uint8Array) return Buffer.from(one).equals(other);
  return Object.is(one, other);
}

function typeName(value: SQLOutputValue | undefined): string {
  if (value === null || value === undefined) return "NULL";
  if (typeof value === "bigint") return "integer";
  if (typeof value === "number") return "real";
  return typeof value === "string" ? "text" : "blob";
}

const MAX_SHOWN = 40;

function shown(value: SQLOutputValue | undefined): string {
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString("hex").slice(0, MAX_SHOWN)}'`;
  return typeof value === "string" ? JSON.stringify(value.slice(0, MAX_SHOWN)) : String(value ?? "");
}
