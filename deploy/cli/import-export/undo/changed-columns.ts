/**
 * Chooses the columns to which `--changed` gives their former values. The program goes on after a wrong UPDATE, and a payment
 * that it has noted meanwhile must not be taken back with the mistake.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { HotspareError } from "../../../../shared/errors.ts";
import { safeText } from "../../terminal/safe-text.ts";
import { count, countChanged, differs, isOneRow, shapeOf, tablesOf, type LostRows, type Shape } from "./lost-rows.ts";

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

/** Returns the tables that have one of these columns. @throws {HotspareError} HS_USAGE if one of them is in no table */
export function tablesWith(db: DatabaseSync, names: readonly string[]): readonly string[] {
  const tables = names.flatMap((name) => {
    const found = tablesOf(db, "past").filter((table) =>
      shapeOf(db, table).columns.some((column) => isNamed(name, table, column)),
    );
    if (found.length > 0) return found;
    throw new HotspareError("HS_USAGE", { reason: `--changed: no table has a column ${name}` });
  });
  return [...new Set(tables)];
}

const isNamed = (name: string, table: string, column: string): boolean =>
  [column, `${table}.${column}`].some((own) => own.toLowerCase() === name.toLowerCase());

/** @param names `column` or `table.column`; `null`: those that have changed. */
export function onlyColumns(
  db: DatabaseSync,
  lost: readonly LostRows[],
  names: readonly string[] | null,
): readonly LostRows[] {
  return lost.map((one) => {
    const shape = shapeOf(db, one.table);
    const columns = shape.columns.filter((column) => names?.some((name) => isNamed(name, one.table, column)) ?? true);
    const isWrong = ["true", ...columns.flatMap((column) => hasWrongValue(db, shape, column) ?? [])].join(" and ");
    const changed = countChanged(db, shape, columns, isWrong);
    const changedAgain = countChanged(db, shape, columns) - changed;
    return { ...one, ...(names !== null && { columns }), changed, isWrong, ...(changedAgain > 0 && { changedAgain }) };
  });
}

/** Returns warnings. A second undo finds only the rows that the first one has kept, and takes them for the mistake. @param lost as `onlyColumns` returns it */
export const uncertainTexts = (lost: readonly LostRows[]): readonly string[] =>
  lost
    .filter(({ changed, isWrong }) => changed > 0 && isWrong === "true")
    .map(({ table, changed }) =>
      safeText(
        `The ${changed} changed rows of ${table} have no value in common, so undo also takes back later changes of the program. If you have run it before, these rows may have only such changes.`,
      ),
    );

/**
 * Most wrong statements give all rows one value. Returns whether the row `m` still has it; `null`: the changed rows have none in
 * common.
 */
function hasWrongValue(db: DatabaseSync, shape: Shape, column: string): string | null {
  const [table, value] = [quoteName(shape.name), `m.${quoteName(column)}`];
  const changed = `from past.${table} p join main.${table} m on ${isOneRow(shape)} where ${differs({ columns: [column] })}`;
  const most = db
    .prepare(`select quote(${value}) as text, count(*) as rows ${changed} group by ${value} order by 2 desc limit 1`)
    .get();
  const rows = Number(most?.["rows"] ?? 0);
  if (rows < 2 || 2 * rows <= count(db, `select count(*) ${changed}`)) return null;
  return `(${value} is ${String(most?.["text"])} or ${value} is p.${quoteName(column)})`;
}
