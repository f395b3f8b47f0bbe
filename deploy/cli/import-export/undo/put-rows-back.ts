/** Writes the rows that a database has lost back into it, from its earlier state. Rows that came later stay. */
import type { DatabaseSync } from "node:sqlite";
import { runStatement } from "../../../../host/store/sqlite/connection.ts";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { reasonOf } from "../../../../shared/errors.ts";
import {
  contentOf,
  count,
  differs,
  isOneRow,
  missingIn,
  shapeOf,
  tablesOf,
  type LostRows,
  type Shape,
} from "./lost-rows.ts";

/**
 * Runs in a transaction of the caller. Returns how many rows came back. A row stays away if a newer one has a value that must
 * be unique. @param withChanges also gives changed rows their former values.
 */
export function putRowsBack(db: DatabaseSync, lost: readonly LostRows[], withChanges: boolean): number {
  let back = 0;
  // First all of them, because they may refer to one another.
  const created = new Map(
    lost.flatMap(({ table, isDropped }) => (isDropped ? [[table, createAgain(db, table)] as const] : [])),
  );
  // Triggers of other tables may fill an index for full-text search, so it comes last.
  const isIndex = ({ table }: LostRows): boolean => kindOf(db, table)?.["type"] === "virtual";
  for (const one of [...lost.filter((other) => !isIndex(other)), ...lost.filter(isIndex)]) {
    const { table, deleted, columns, isWrong = "true" } = one;
    const shape = shapeOf(db, table);
    const missing = missingIn(db, shape, withChanges && columns === undefined);
    const isOwn = contentOf(db, table) === null;
    const inserted = isOwn ? insertRows(db, shape, missing) : 0;
    const left = (): number => count(db, `select count(*) from past.${quoteName(table)} p where ${missing}`);
    back += isIndex(one) ? deleted - (isOwn ? left() : 0) : inserted;
    for (const sql of created.get(table) ?? []) db.exec(sql);
    const values = (columns ?? shape.columns).filter((column) => !shape.key.includes(column));
    if (!withChanges || !isOwn || values.length === 0) continue;
    const set = values.map((column) => `${quoteName(column)} = p.${quoteName(column)}`).join(", ");
    const changed = `${isOneRow(shape)} and (${differs({ columns: values })}) and ${isWrong}`;
    back += changesOf(
      db,
      `update or ignore main.${quoteName(table)} as m set ${set} from past.${quoteName(table)} p where ${changed}`,
    );
  }
  rebuildIndexes(db, lost);
  return back;
}

/** Returns the rules of the present schema that keep rows away, other than unique values, in SQLite's words. Changes nothing. */
export function brokenRules(db: DatabaseSync, lost: readonly LostRows[]): readonly string[] {
  return lost.flatMap(({ table }) => {
    if (kindOf(db, table)?.["type"] !== "table") return [];
    const shape = shapeOf(db, table);
    const [name, names] = [quoteName(table), shape.columns.map(quoteName).join(", ")];
    const missing = `select ${names} from past.${name} p where ${missingIn(db, shape, false)}`;
    db.exec("savepoint trial");
    try {
      db.exec(`insert or abort into main.${name} (${names}) ${missing} on conflict do nothing`);
      return [];
    } catch (error) {
      return /^(?:NOT NULL|CHECK) /.test(reasonOf(error)) ? [reasonOf(error)] : [];
    } finally {
      if (db.isTransaction) db.exec("rollback to trial; release trial");
    }
  });
}

/** A row gets its former rowid if that is free, because the program and its indexes may refer to it. */
function insertRows(db: DatabaseSync, { name, columns }: Shape, missing: string): number {
  const table = quoteName(name);
  const insert = (names: string, wanted: string): number => {
    const rows = kindOf(db, name)?.["type"] === "virtual" ? listed(db, table, wanted) : wanted;
    return changesOf(
      db,
      `insert or ignore into main.${table} (${names}) select ${names} from past.${table} p where ${rows}`,
    );
  };
  const names = columns.map(quoteName).join(", ");
  const isFree = `not exists (select 1 from main.${table} m where m.rowid = p.rowid)`;
  const first = hasHiddenRowid(db, name) ? insert(`rowid, ${names}`, `${missing} and ${isFree}`) : 0;
  return first + insert(names, missing);
}

/** An R-Tree refuses to change while a statement reads it. Returns the condition as a list of rowids. */
function listed(db: DatabaseSync, table: string, rows: string): string {
  const { ids } = db.prepare(`select group_concat(p.rowid) as ids from past.${table} p where ${rows}`).get() ?? {};
  return `p.rowid in (${String(ids ?? "")})`;
}

/** A primary key that is the rowid has no index. */
const hasHiddenRowid = (db: DatabaseSync, table: string): boolean =>
  ["main", "past"].every(
    (schema) =>
      Number(kindOf(db, table, schema)?.["wr"]) === 0 &&
      (db.prepare("select 1 from pragma_table_info(?, ?) where pk > 0").get(table, schema) === undefined ||
        db.prepare("select 1 from pragma_index_list(?, ?) where origin = 'pk'").get(table, schema) !== undefined),
  );

/** Fills the indexes that show the rows of another table, unless triggers have done so. */
function rebuildIndexes(db: DatabaseSync, lost: readonly LostRows[]): void {
  const filled = db.prepare("select 1 from main.sqlite_schema where type = 'trigger' and instr(lower(sql), lower(?))");
  const now = tablesOf(db, "main");
  for (const index of tablesOf(db, "past").filter((table) => now.includes(table))) {
    const content = contentOf(db, index)?.toLowerCase();
    if (!content) continue;
    const touched = lost.filter(({ table }) => table === index || table.toLowerCase() === content);
    if (!touched.some(({ isDropped, deleted, changed }) => isDropped || (deleted + changed > 0 && !filled.get(index))))
      continue;
    db.exec(`insert into main.${quoteName(index)} (${quoteName(index)}) values ('rebuild')`);
  }
}

/** Returns the statements for its indexes and triggers, which come after its rows. */
function createAgain(db: DatabaseSync, table: string): readonly string[] {
  const parts = db
    .prepare("select type, sql from past.sqlite_schema where tbl_name = ? and sql is not null order by type <> 'table'")
    .all(table);
  const [create, ...others] = parts.map(({ sql }) => String(sql));
  if (create !== undefined) db.exec(create);
  return others;
}

const kindOf = (db: DatabaseSync, table: string, schema = "main") =>
  db.prepare("select type, wr from pragma_table_list(?) where schema = ?").get(table, schema);
const changesOf = (db: DatabaseSync, sql: string): number => runStatement(db.prepare(sql));
