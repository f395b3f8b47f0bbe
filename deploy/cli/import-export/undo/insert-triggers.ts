/**
 * The triggers that run when a row comes back, because SQLite takes it for a new one. One that adds a line to the total of
 * its order would double that total. Whether deleting has taken their effect back, only a person knows.
 */
import { constants, type DatabaseSync, type SQLOutputValue } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { missingIn, shapeOf, type LostRows } from "./lost-rows.ts";

export interface TriggerWrite {
  readonly trigger: string;
  readonly table: string;
  /** `null`: it adds or deletes rows. */
  readonly column: string | null;
}

export type Statement = readonly [sql: string, ...values: SQLOutputValue[]];

const WRITES: readonly number[] = [constants.SQLITE_INSERT, constants.SQLITE_UPDATE, constants.SQLITE_DELETE];

/** Leaves out what fills an index for full-text search, which rows that come back need. */
export function findTriggerWrites(db: DatabaseSync, lost: readonly LostRows[]): readonly TriggerWrite[] {
  const plain = db.prepare("select name from pragma_table_list where schema = 'main' and type = 'table'").all();
  const writes = new Map<string, TriggerWrite>();
  db.setAuthorizer((...[code, table, column, , trigger]) => {
    if (trigger !== null && table !== null && WRITES.includes(code) && plain.some(({ name }) => name === table))
      writes.set(JSON.stringify([trigger, table, column]), { trigger, table, column });
    return constants.SQLITE_OK;
  });
  try {
    for (const { table } of lost.filter(({ deleted, isDropped }) => deleted > 0 && !isDropped)) {
      if (plain.some(({ name }) => name === table)) db.prepare(`insert into main.${quoteName(table)} default values`);
    }
  } finally {
    db.setAuthorizer(null);
  }
  return [...writes.values()];
}

/**
 * Call it before the rows come back, and run its statements afterwards. They give these rows the values that triggers have
 * changed. A row that differs in another value is not the one that came back.
 */
export function formerValues(db: DatabaseSync, lost: readonly LostRows[], withChanges: boolean): readonly Statement[] {
  const writes = findTriggerWrites(db, lost);
  return lost.flatMap(({ table, isDropped }) => {
    if (isDropped) return [];
    const shape = shapeOf(db, table);
    const isWritten = (name: string): boolean => writes.some((one) => one.table === table && one.column === name);
    const written = shape.columns.filter(isWritten).map(quoteName);
    const others = shape.columns.filter((name) => !isWritten(name)).map(quoteName);
    if (written.length === 0 || others.length === 0) return [];
    const set = written.map((column) => `${column} = ?`).join(", ");
    const sql = `update or ignore ${quoteName(table)} set ${set} where ${others.map((column) => `${column} is ?`).join(" and ")}`;
    const missing = `from past.${quoteName(table)} p where ${missingIn(db, shape, withChanges)}`;
    const rows = db.prepare(`select ${[...written, ...others].join(", ")} ${missing}`);
    rows.setReadBigInts(true);
    return rows.all().map((row): Statement => [sql, ...Object.values(row)]);
  });
}

/** Runs in a transaction of the caller, so no other program ever sees the database without them. */
export function withoutTriggers<T>(db: DatabaseSync, names: readonly string[], work: () => T): T {
  if (names.length === 0) return work();
  const all = db.prepare("select name, sql from main.sqlite_schema where type = 'trigger' order by rowid").all();
  for (const name of new Set(names)) db.exec(`drop trigger main.${quoteName(name)}`);
  const result = work();
  // SQLite runs the triggers of a table by their age, so all get their old order.
  for (const { name, sql } of all) db.exec(`drop trigger if exists main.${quoteName(String(name))}; ${String(sql)}`);
  return result;
}
