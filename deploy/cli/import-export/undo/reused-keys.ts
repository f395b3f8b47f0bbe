/**
 * Finds deleted rows whose numbers SQLite has given to newer ones. The earlier state is a copy that is attached as `past`.
 *
 * With `integer primary key` and no `autoincrement`, a new row gets the highest number plus one. So the reused numbers are the
 * highest ones that both states have. Nothing tells for certain whether a row was replaced or changed, so a person decides.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import {
  mergedTable,
  count,
  differs,
  referencesOf,
  reusableKey,
  sameKey,
  shapeOf,
  tablesOf,
  type Reference,
} from "./lost-rows.ts";
import { hasSameUnique, returnedKeys, uniqueValuesOf } from "./returned-rows.ts";

export interface ReusedKeys {
  readonly table: string;
  readonly rows: number;
  /** One of them then and now, for the person who decides. */
  readonly example: string;
}

/** A value that no neighbour within this distance has tells a row from others. */
const NEIGHBOURS = 8;
/** A row with another unique value outweighs so many that are alike: these may be customers who have returned. */
const UNIQUE_WEIGHT = 4;
const EXAMPLE_COLUMNS = 3;
const EXAMPLE_LETTERS = 40;

/** Returns `null` if the newest rows of the table are those of the earlier state. */
export function findReusedKeys(db: DatabaseSync, table: string): ReusedKeys | null {
  const key = reusableKey(db, table);
  const from = key === null ? null : firstReused(db, table, key);
  if (key === null || from === null) return null;
  const pairs = `from ${joined(table, key)} where p.${quoteName(key)} >= ${from}`;
  const columns = valueColumns(db, table, key).map((column) => {
    const [then, now] = ["p", "m"].map(
      (state) => `substr(quote(${state}.${quoteName(column)}), 1, ${EXAMPLE_LETTERS})`,
    );
    const sql = `select iif(${same(column)}, null, ${then} || ', now ' || ${now}) ${pairs} order by p.${quoteName(key)} limit 1`;
    return { column, change: textOf(db, sql) };
  });
  const changes = columns.flatMap(({ column, change }) => (change === null ? [] : [`${column} was ${change}`]));
  const example = `${key} ${from}: ${changes.slice(0, EXAMPLE_COLUMNS).join("; ")}`;
  return { table, rows: Number(textOf(db, `select count(*) ${pairs}`)), example };
}

/** Returns tables whose rows are still there as if they had never been deleted, although those to which they refer need other keys. */
export function findOrphans(db: DatabaseSync, mayBeGone: (table: string) => boolean): readonly string[] {
  const present = tablesOf(db, "main");
  const needsKey = ({ parent, from }: Reference): string => {
    const key = reusableKey(db, parent);
    const first = firstReused(db, parent, key);
    const returned = returnedKeys(db, parent, first);
    const replaced =
      key &&
      `select p.${quoteName(key)} from ${joined(parent, key)} where p.${quoteName(key)} >= ${first} and not ${alike(db, parent, key)}`;
    const lists = [replaced, returned && `select old from (${returned})`].filter((list) => list !== null);
    return ["false", ...lists.map((list) => `p.${quoteName(from)} in (${list})`)].join(" or ");
  };
  return tablesOf(db, "past").filter((child) => {
    const references = referencesOf(db, child).filter(
      ({ parent }) => parent !== child && present.includes(parent) && mayBeGone(parent),
    );
    if (references.length === 0 || !present.includes(child)) return false;
    const rows = `select count(*) from past.${quoteName(child)} p where (${references.map(needsKey).join(" or ")})`;
    const shape = shapeOf(db, child);
    const isThere = `exists (select 1 from main.${quoteName(child)} m where ${sameKey(shape)} and not (${differs(shape)}))`;
    return 2 * count(db, `${rows} and ${isThere}`) > count(db, rows);
  });
}

/** Returns how many deleted rows of `table` the program has made again, to which rows of `children` refer. */
export function countReturned(db: DatabaseSync, table: string, children: readonly string[]): number {
  const keys = returnedKeys(db, table, firstReused(db, table, reusableKey(db, table)));
  const refers = children.flatMap((child) =>
    referencesOf(db, child)
      .filter(({ parent, to }) => parent === table && shapeOf(db, table).key.includes(to))
      .map(({ from }) => `old in (select ${quoteName(from)} from past.${quoteName(child)})`),
  );
  return keys === null || refers.length === 0
    ? 0
    : count(db, `select count(*) from (${keys}) where ${refers.join(" or ")}`);
}

/** Returns the lowest reused number: from the newest row down to it, unlike rows outnumber the others most. */
export function firstReused(db: DatabaseSync, table: string, key: string | null): string | null {
  if (key === null) return null;
  const column = `p.${quoteName(key)}`;
  const unlike = uniqueValuesOf(db, table).length > 0 ? -UNIQUE_WEIGHT : -1;
  const balance = `sum(iif(${alike(db, table, key)}, 1, ${unlike})) over (order by ${column} desc)`;
  const all = `select ${column} as number, ${balance} as balance from ${joined(table, key)} where ${column} not in (select new from ${mergedTable(db, table)})`;
  return textOf(db, `select number from (${all}) where balance < 0 order by balance, number desc limit 1`);
}

/**
 * Whether `m` is the row `p`: nothing has changed, or it has the same unique value. Or it belongs to the same rows, at most half
 * has changed, and more of the values that told it from its neighbours are left than have changed.
 */
function alike(db: DatabaseSync, table: string, key: string): string {
  const columns = valueColumns(db, table, key);
  const kept = ["0", ...columns.map((column) => `(${same(column)})`)].join(" + ");
  const own = ["0", ...marks(db, table, key)].join(" + ");
  const isChanged = [
    `2 * (${kept}) >= ${columns.length}`,
    `exists (${neighbours(table, key)})`,
    `${own} > 0`,
    belongs(db, table, key),
  ];
  return `(${[identical(db, table, key), hasSameUnique(db, table), isChanged.join(" and ")].map((one) => `(${one})`).join(" or ")})`;
}

/** Whether `m` refers to no other rows than `p`. */
function belongs(db: DatabaseSync, table: string, key: string): string {
  const columns = valueColumns(db, table, key);
  const references = referencesOf(db, table).filter(({ from }) => columns.includes(from));
  return ["true", ...references.map(({ from }) => `m.${quoteName(from)} = p.${quoteName(from)} is not false`)].join(
    " and ",
  );
}

/** For each value of `p`: 0 if a neighbour has it too, and otherwise 1 if `m` has it and -1 if not. */
function marks(db: DatabaseSync, table: string, key: string): readonly string[] {
  const references = referencesOf(db, table).map(({ from }) => from);
  return valueColumns(db, table, key)
    .filter((column) => !references.includes(column))
    .map(quoteName)
    .map(
      (name) =>
        `iif(p.${name} is null or exists (${neighbours(table, key)} and o.${name} is p.${name}), 0, iif(m.${name} is p.${name}, 1, -1))`,
    );
}

function neighbours(table: string, key: string): string {
  const number = quoteName(key);
  return `select 1 from past.${quoteName(table)} o where o.${number} between p.${number} - ${NEIGHBOURS} and p.${number} + ${NEIGHBOURS} and o.${number} <> p.${number}`;
}

/**
 * Whether an earlier `undo` has put the row back with this offset. The program may have worked on it since then, so one value
 * that tells it from its neighbours is enough. The program counts on from the highest twin, so all numbers below are twins.
 */
export function hasTwin(db: DatabaseSync, table: string, key: string, offset: bigint): string {
  const number = quoteName(key);
  const present = `select 1 from main.${quoteName(table)} m where m.${number} = p.${number}`;
  const isMoved = `exists (${present} + ${offset}) and not exists (${present} and ${identical(db, table, key)})`;
  const isKnown = [
    alike(db, table, key),
    ...marks(db, table, key).map((mark) => `(${mark} > 0 and ${belongs(db, table, key)})`),
  ].join(" or ");
  const known = `from past.${quoteName(table)} p where ${isMoved} and exists (${present} + ${offset} and (${isKnown}))`;
  return `${isMoved} and p.${number} <= ${textOf(db, `select max(p.${number}) ${known}`)}`;
}

const valueColumns = (db: DatabaseSync, table: string, key: string): readonly string[] =>
  shapeOf(db, table).columns.filter((column) => column !== key);

export const identical = (db: DatabaseSync, table: string, key: string): string =>
  valueColumns(db, table, key).map(same).join(" and ") || "true";

export const same = (column: string): string => `m.${quoteName(column)} is p.${quoteName(column)}`;
const joined = (table: string, key: string): string =>
  `past.${quoteName(table)} p join main.${quoteName(table)} m on m.${quoteName(key)} = p.${quoteName(key)}`;

/** Numbers may exceed those of JavaScript. */
export function textOf(db: DatabaseSync, sql: string): string | null {
  const statement = db.prepare(sql);
  statement.setReadBigInts(true);
  const [value = null] = Object.values(statement.get() ?? {});
  return value === null ? null : String(value);
}
