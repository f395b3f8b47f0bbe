/**
 * Compares a database with an earlier state of it, which is attached as `past`, and finds what was deleted or changed since
 * then.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { HotspareError } from "../../../../shared/errors.ts";

export interface LostRows {
  readonly table: string;
  /** Rows that were deleted since then. */
  readonly deleted: number;
  /** Rows that have other values now, or whose key another row has. */
  readonly changed: number;
  /** The table itself is gone. */
  readonly isDropped: boolean;
  /** Only changes of these columns count. Default: of all. */
  readonly columns?: readonly string[];
  /** In SQL: whether the present row `m` still has the values of the mistake. Default: each one has. */
  readonly isWrong?: string;
  /** Rows that have not, and so stay as they are. */
  readonly changedAgain?: number;
}

/** The present state, as far as the command can read it, and the way to change it. */
export interface Present {
  readonly db: DatabaseSync;
  /** Tables that the command never changes, in small letters. */
  readonly leftAlone: readonly string[];
  readonly canSkipTriggers: boolean;
  /** A program that has not turned foreign keys on leaves the lines of an order that it deletes. */
  readonly mayHaveOrphans: boolean;
  /** Returns how many rows came back. */
  readonly write: (look: Look, how: Writing) => Promise<number>;
}

export interface Writing {
  /** Also gives changed rows their former values. */
  readonly withChanges: boolean;
  readonly skipsTriggers: boolean;
  /** Rows whose parents are missing may get other ones. */
  readonly movesOrphans: boolean;
}

/**
 * Compares both states again, just before rows come back, in a transaction that defers foreign keys. `isRacing`: the present
 * state is a copy, and the program goes on.
 */
export type Look = (present: { readonly isRacing: boolean }) => readonly LostRows[];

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
  const now = tablesOf(db, "main");
  const chosen = [...new Set(wanted?.map((name) => pastTable(db, name)) ?? tablesOf(db, "past"))];
  return chosen.map((name): LostRows => {
    if (!now.includes(name))
      return {
        table: name,
        deleted: count(db, `select count(*) from past.${quoteName(name)}`),
        changed: 0,
        isDropped: true,
      };
    if (contentOf(db, name) !== null) return { table: name, deleted: 0, changed: 0, isDropped: false };
    const shape = shapeOf(db, name);
    const deleted = count(db, `select count(*) from past.${quoteName(name)} p where ${isMissing(shape)}`);
    return { table: name, deleted, changed: countChanged(db, shape, shape.columns), isDropped: false };
  });
}

/** Returns how many rows have another value in one of these columns. */
export function countChanged(db: DatabaseSync, shape: Shape, columns: readonly string[], only = "true"): number {
  if (columns.length === 0) return 0;
  const name = quoteName(shape.name);
  const kept = `select count(*) from past.${name} p join main.${name} m on ${isOneRow(shape)}`;
  return count(db, `${kept} where (${differs({ columns })}) and ${only}`);
}

/** Returns the name as the earlier state spells it. @throws {HotspareError} HS_USAGE if it has no such table */
export function pastTable(db: DatabaseSync, name: string): string {
  const past = tablesOf(db, "past");
  const found = past.find((table) => table.toLowerCase() === name.toLowerCase());
  if (found !== undefined) return found;
  throw new HotspareError("HS_USAGE", { reason: `there was no table ${name} then; there were ${past.join(", ")}` });
}

/** Returns the table whose rows an index for full-text search shows; empty: it keeps no texts; `null`: it has rows of its own. */
export function contentOf(db: DatabaseSync, table: string): string | null {
  const sql = db.prepare("select sql from past.sqlite_schema where type = 'table' and name = ?").get(table)?.["sql"];
  return (
    /^create virtual table .*\busing fts.*[(,]\s*content\s*=\s*['"`[]?([^'"`\],)]*)/is.exec(String(sql))?.[1]?.trim() ??
    null
  );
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

/** Returns the column of a table whose numbers SQLite uses again; `null`: it has none, in one of the two states. */
export function reusableKey(db: DatabaseSync, table: string): string | null {
  const [now, past] = ["main", "past"].map((schema) => {
    const sql = db.prepare(`select sql from ${schema}.sqlite_schema where type = 'table' and name = ?`).get(table)?.[
      "sql"
    ];
    const key = db.prepare("select name, type from pragma_table_info(?, ?) where pk > 0").all(table, schema);
    // Any other primary key has an index of its own.
    const hasIndex = db.prepare("select 1 from pragma_index_list(?, ?) where origin = 'pk'").get(table, schema);
    return key.length === 1 && !hasIndex && !/\bautoincrement\b/i.test(String(sql)) ? String(key[0]?.["name"]) : null;
  });
  return now === past ? (now ?? null) : null;
}

export interface Reference {
  /** The columns of one foreign key have the same. */
  readonly id: number;
  readonly from: string;
  readonly parent: string;
  readonly to: string;
}

/** Returns the foreign keys of a table in the earlier state, with names as their tables spell them. */
export const referencesOf = (db: DatabaseSync, table: string): readonly Reference[] =>
  db
    .prepare(
      `select f.id, f."from", t.name as parent, c.name as "to" from pragma_foreign_key_list(?, 'past') f
       join past.sqlite_schema t on t.type = 'table' and t.name = f."table" collate nocase
       join pragma_table_info(t.name, 'past') c on coalesce(c.name = f."to" collate nocase, c.pk = f.seq + 1)
       order by f.id, f.seq`,
    )
    .all(table)
    .map(({ id, from, parent, to }) => ({
      id: Number(id),
      from: String(from),
      parent: String(parent),
      to: String(to),
    }));

export function parentsFirst(db: DatabaseSync, tables: readonly string[]): readonly string[] {
  const sorted = new Set<string>();
  const add = (table: string, below: readonly string[]): void => {
    if (sorted.has(table) || below.includes(table)) return;
    for (const { parent } of referencesOf(db, table)) if (tables.includes(parent)) add(parent, [...below, table]);
    sorted.add(table);
  };
  for (const table of tables) add(table, []);
  return [...sorted];
}

export const tablesOf = (db: DatabaseSync, schema: string): readonly string[] =>
  db
    .prepare(TABLES)
    .all(schema)
    .map(({ name }) => String(name));

export const count = (db: DatabaseSync, sql: string): number => Number(Object.values(db.prepare(sql).get() ?? {})[0]);
export const sameKey = ({ key }: Shape): string =>
  key.map((column) => `m.${quoteName(column)} is p.${quoteName(column)}`).join(" and ");
export const differs = ({ columns }: Pick<Shape, "columns">): string =>
  columns.map((column) => `m.${quoteName(column)} is not p.${quoteName(column)}`).join(" or ");

/** Returns a condition for the rows that come back. */
export const missingIn = (db: DatabaseSync, shape: Shape, withChanges: boolean): string =>
  // A changed row gets its former values then, so it is the right one again.
  withChanges ? isMissing(shape) : `${isMissing(shape)} and ${hasItsParents(db, shape)}`;

/**
 * The program may have given the key of a deleted row to a new one, and an old line would then belong to somebody else's
 * order. A row counts as a new one if more than half of its values differ. `reused-keys.ts` deals with SQLite's own numbers.
 */
function hasItsParents(db: DatabaseSync, { name }: Shape): string {
  const byId = Map.groupBy(referencesOf(db, name), ({ id }) => id);
  const replaced = [...byId.values()].flatMap((columns) => {
    const shape = shapeOf(db, columns[0]?.parent ?? "");
    if (reusableKey(db, shape.name) !== null) return [];
    const others = shape.columns.filter((column) => !shape.key.includes(column)).map(quoteName);
    if (others.length === 0) return [];
    const isParent = columns.map(({ from, to }) => {
      const key = quoteName(to);
      return `old.${key} is p.${quoteName(from)} and new.${key} is old.${key}`;
    });
    const different = others.map((column) => `(new.${column} is not old.${column})`).join(" + ");
    const known = others.map((column) => `(coalesce(new.${column}, old.${column}) is not null)`).join(" + ");
    const table = quoteName(shape.name);
    // With `--merge` a person has said that both rows stand for the same.
    const isUnmerged = `new.${quoteName(shape.key[0] ?? "")} not in (select new from ${mergedTable(db, shape.name)})`;
    return [
      `not exists (select 1 from past.${table} old, main.${table} new where ${isParent.join(" and ")} and ${isUnmerged} and (${different}) * 2 > ${known})`,
    ];
  });
  return replaced.length === 0 ? "true" : replaced.join(" and ");
}

function isMissing(shape: Shape): string {
  const isGone = `not exists (select 1 from main.${quoteName(shape.name)} m where ${isOneRow(shape)})`;
  return shape.isNumbered ? `p.rowid in (${withoutEqual(shape, "past")}) and ${isGone}` : isGone;
}

/**
 * In SQL: whether `m` is what has become of `p`, at least if their values differ. A row without a key gets another number when it comes
 * back, and at a `VACUUM`. So its number counts only if no equal row explains either of the two, and they have a value in common.
 */
export function isOneRow(shape: Shape): string {
  if (!shape.isNumbered) return sameKey(shape);
  const same = shape.columns.map((column) => `m.${quoteName(column)} is p.${quoteName(column)}`).join(" or ");
  // The plus keeps SQLite from running through these lists for each row.
  return `${sameKey(shape)} and (${same}) and +p.rowid in (${withoutEqual(shape, "past")}) and +m.rowid in (${withoutEqual(shape, "main")})`;
}

/** Returns a query for the numbers of the rows of one state that the other one has less often, or not at all. */
function withoutEqual(shape: Shape, state: "past" | "main"): string {
  const table = quoteName(shape.name);
  const values = shape.columns.map((column, index) => `p.${quoteName(column)} as v${index}`).join(", ");
  const names = shape.columns.map((_, index) => `v${index}`).join(", ");
  const moved = (own: string, other: string): string =>
    `select p.rowid as number, '${own}' as state, ${values} from ${own}.${table} p
     where not exists (select 1 from ${other}.${table} m where ${sameKey(shape)} and not (${differs(shape)}))`;
  return `select number from (
    select number, state, row_number() over (partition by ${names}, state order by number) as nth,
      sum(state <> '${state}') over (partition by ${names}) as equals
    from (${moved("past", "main")} union all ${moved("main", "past")})
  ) where state = '${state}' and nth > equals`;
}

/** Returns a table with the `new` keys of the rows that have got the key of a newer one. */
export function mergedTable(db: DatabaseSync, table: string): string {
  const name = `temp.${quoteName(`merged ${table}`)}`;
  db.exec(`create table if not exists ${name} (new primary key)`);
  return name;
}
