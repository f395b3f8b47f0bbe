/**
 * Chooses the columns to which `--changed` gives their former values. The program goes on after a wrong UPDATE, and a payment
 * that it has noted meanwhile must not be taken back with the mistake.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { HotspareError } from "../../../../shared/errors.ts";
import { safeText } from "../../terminal/safe-text.ts";
import { countChanged, shapeOf, type LostRows } from "./lost-rows.ts";

export const ALL_COLUMNS = "all";

/** Asks nothing if one statement may have made all changes: they are in one table, and as many in each column. */
export function columnQuestion(db: DatabaseSync, lost: readonly LostRows[]): readonly string[] {
  const found = lost.flatMap(({ table, changed }) => {
    const shape = shapeOf(db, table);
    const counted = (changed === 0 ? [] : shape.columns).map((column) => ({
      table,
      column,
      rows: countChanged(db, shape, [column]),
    }));
    return counted.filter(({ rows }) => rows > 0);
  });
  if (new Set(found.map(({ table, rows }) => `${quoteName(table)} ${rows}`)).size < 2) return [];
  const sorted = found.toSorted((a, b) => b.rows - a.rows);
  const counts = sorted.map(({ table, column, rows }) => `${table}.${column} in ${rows} rows`).join(", ");
  const example = sorted.slice(0, 1).map(({ table, column }) => `${table}.${column}`);
  return [
    safeText(
      `some changes may be later work of the program: ${counts}. Name the columns of the mistake, such as --changed ${example.join("")}, or say --changed ${ALL_COLUMNS}`,
    ),
  ];
}

/** @param names `column` or `table.column`. @throws {HotspareError} HS_USAGE if one of them is in no table */
export function onlyColumns(
  db: DatabaseSync,
  { lost, tables }: { readonly lost: readonly LostRows[]; readonly tables: readonly string[] },
  names: readonly string[],
): readonly LostRows[] {
  const isNamed = (table: string, column: string) => (name: string) =>
    [column, `${table}.${column}`].some((own) => own.toLowerCase() === name.toLowerCase());
  const isKnown = (name: string): boolean =>
    tables.some((table) => shapeOf(db, table).columns.some((column) => isNamed(table, column)(name)));
  const unknown = names.filter((name) => !isKnown(name));
  if (unknown.length > 0)
    throw new HotspareError("HS_USAGE", { reason: `--changed: no table has a column ${unknown.join(", ")}` });
  return lost.map((one) => {
    const shape = shapeOf(db, one.table);
    const columns = shape.columns.filter((column) => names.some(isNamed(one.table, column)));
    return { ...one, columns, changed: countChanged(db, shape, columns) };
  });
}
