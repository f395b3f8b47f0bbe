/**
 * Compares a database with an earlier state of it, which is attached as `past`, and puts back what was deleted or changed since
 * then. Rows that came later stay.
 */
import type { DatabaseSync } from "node:sqlite";
import { HotspareError } from "../../../shared/errors.ts";
import { quoteName } from "../../../host/store/sqlite/sql-tokens.ts";

export interface LostRows {
  readonly table: string;
  /** Rows that were deleted since then. */
  readonly deleted: number;
  /** Rows that have other values now, or whose key another row has. */
  readonly changed: number;
  /** The table itself is gone. */
  readonly isDropped: boolean;
}

/** The present state, as far as the command can read it, and the way to change it. */
export interface Present {
  readonly db: DatabaseSync;
  /** Tables that the command never changes, in small letters. */
  readonly leftAlone: readonly string[];
  /** Returns how many rows came back. */
  readonly write: (lost: readonly LostRows[], withChanges: boolean) => Promise<number>;
}

/** A table as both states have it. */
export interface Shape {
  readonly name: string;
  readonly columns: readonly string[];
  /** Names the same row in both. */
  readonly key: readonly string[];
  /** The table has no key of its own: SQLite gives the number of a deleted row to another one. */
  readonly isNumbered: boolean;
}

/** Shadow tables belong to a full-text table, which looks like any other. */
const TABLES = `select name from pragma_table_list where schema = ? and type in ('table', 'virtual') and name not like 'sqlite\\_%' escape '\\' order by name`;

/** @param wanted tables to look at; `null`: all. @throws {HotspareError} HS_USAGE if the past has no such table */
export function findLostRows(db: DatabaseSync, wanted: readonly string[] | null): readonly LostRows[] {
  const [past, now] = [tablesOf(db, "past"), tablesOf(db, "main")];
  const chosen = (wanted ?? past).map((name) => {
    const found = past.find((table) => table.toLowerCase() === name.toLowerCase());
    if (found !== undefined) return found;
    throw new HotspareError("HS_USAGE", { reason: `there was no table ${name} then; there were ${past.join(", ")}` });
  });
  return chosen.map((name): LostRows => {
    if (!now.includes(name))
      return {
        table: name,
        deleted: count(db, `select count(*) from past.${quoteName(name)}`),
        changed: 0,
        isDropped: true,
      };
    const shape = shapeOf(db, name);
    const deleted = count(db, `select count(*) from past.${quoteName(name)} p where ${isMissing(shape)}`);
    const kept = `select count(*) from past.${quoteName(name)} p join main.${quoteName(name)} m on ${sameKey(shape)}`;
    const changed = count(db, `${kept} where (${differs(shape)}) and not (${isMissing(shape)})`);
    return { table: name, deleted, changed, isDropped: false };
  });
}

/**
 * Runs in a transaction of the caller. Returns how many rows came back. A row stays away if a newer one has a value that must
 * be unique. @param withChanges also gives changed rows their former values.
 */
export function putRowsBack(db: DatabaseSync, lost: readonly LostRows[], withChanges: boolean): number {
  let back = 0;
  for (const { table, isDropped } of lost) {
    const others = isDropped ? createAgain(db, table) : [];
    const shape = shapeOf(db, table);
    const names = (shape.isNumbered ? shape.columns : [...new Set([...shape.key, ...shape.columns])])
      .map(quoteName)
      .join(", ");
    const missing = `select ${names} from past.${quoteName(table)} p where ${missingIn(db, shape, withChanges)}`;
    back += changesOf(db, `insert or ignore into main.${quoteName(table)} (${names}) ${missing}`);
    for (const sql of others) db.exec(sql);
    const values = shape.columns.filter((column) => !shape.key.includes(column));
    if (!withChanges || values.length === 0) continue;
    const set = values.map((column) => `${quoteName(column)} = p.${quoteName(column)}`).join(", ");
    const changed = `${sameKey(shape)} and (${differs(shape)})`;
    back += changesOf(
      db,
      `update or ignore main.${quoteName(table)} as m set ${set} from past.${quoteName(table)} p where ${changed}`,
    );
  }
  return back;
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

export function shapeOf(db: DatabaseSync, name: string): Shape {
  const columnsIn = (schema: string) =>
    db.prepare("select name, pk from pragma_table_xinfo(?, ?) where hidden = 0 order by pk, cid").all(name, schema);
  const now = columnsIn("main").map((column) => String(column["name"]));
  const past = columnsIn("past").filter((column) => now.includes(String(column["name"])));
  const key = past.filter(({ pk }) => Number(pk) > 0).map((column) => String(column["name"]));
  const columns = past.map((column) => String(column["name"]));
  return { name, columns, key: key.length > 0 ? key : ["rowid"], isNumbered: key.length === 0 };
}

const tablesOf = (db: DatabaseSync, schema: string): readonly string[] =>
  db
    .prepare(TABLES)
    .all(schema)
    .map(({ name }) => String(name));

const count = (db: DatabaseSync, sql: string): number => Number(Object.values(db.prepare(sql).get() ?? {})[0]);
const changesOf = (db: DatabaseSync, sql: string): number => Number(db.prepare(sql).run().changes);
export const sameKey = ({ key }: Shape): string =>
  key.map((column) => `m.${quoteName(column)} is p.${quoteName(column)}`).join(" and ");
export const differs = ({ columns }: Shape): string =>
  columns.map((column) => `m.${quoteName(column)} is not p.${quoteName(column)}`).join(" or ");

/** Returns a condition for the rows that come back. */
export const missingIn = (db: DatabaseSync, shape: Shape, withChanges: boolean): string =>
  // A changed row gets its former values then, so it is the right one again.
  withChanges ? isMissing(shape) : `${isMissing(shape)} and ${hasItsParents(db, shape)}`;

/**
 * After many deletions the program may have given the key of a row to which
 * they refer to a new one, and an old line would then belong to somebody else's order. A row counts as a new one if more than
 * half of its values differ.
 */
function hasItsParents(db: DatabaseSync, { name }: Shape): string {
  const references = db
    .prepare('select id, "table" as parent, "from", "to" from pragma_foreign_key_list(?, ?) order by id, seq')
    .all(name, "past");
  const byId = Map.groupBy(references, ({ id }) => id);
  const replaced = [...byId.values()].flatMap((columns) => {
    const shape = shapeOf(db, String(columns[0]?.["parent"]));
    const others = shape.columns.filter((column) => !shape.key.includes(column)).map(quoteName);
    if (others.length === 0) return [];
    const isParent = columns.map(({ from, to }, index) => {
      const key = quoteName(String(to ?? shape.key[index]));
      return `old.${key} is p.${quoteName(String(from))} and new.${key} is old.${key}`;
    });
    const different = others.map((column) => `(new.${column} is not old.${column})`).join(" + ");
    const known = others.map((column) => `(coalesce(new.${column}, old.${column}) is not null)`).join(" + ");
    const table = quoteName(shape.name);
    return [
      `not exists (select 1 from past.${table} old, main.${table} new where ${isParent.join(" and ")} and (${different}) * 2 > ${known})`,
    ];
  });
  return replaced.length === 0 ? "true" : replaced.join(" and ");
}

/** A row without a key is another one if it has its number, and not a single value in common. */
function isMissing(shape: Shape): string {
  const same = shape.columns.map((column) => `m.${quoteName(column)} is p.${quoteName(column)}`).join(" or ");
  const isSame = shape.isNumbered ? `${sameKey(shape)} and (${same})` : sameKey(shape);
  return `not exists (select 1 from main.${quoteName(shape.name)} m where ${isSame})`;
}
