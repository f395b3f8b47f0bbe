/**
 * Finds deleted rows that the program has made again under another key, such as a customer who has ordered once more with the
 * same address. The old row cannot come back beside the new one, so rows that refer to it have nothing to refer to. Whether
 * both are the same customer, only a person knows.
 */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { referencesOf, shapeOf } from "./lost-rows.ts";

interface UniqueValue {
  readonly columns: readonly string[];
  /** Whether the rows `m` and `p` have the same one. */
  readonly isSame: string;
}

/** Leaves out indexes with a reference: its number may have been used again. */
export function uniqueValuesOf(db: DatabaseSync, table: string): readonly UniqueValue[] {
  const references = referencesOf(db, table).map(({ from }) => from);
  const usable = shapeOf(db, table).columns.filter((column) => !references.includes(column));
  const parts = db
    .prepare(
      `select i.name as "index", c.name, c.coll from pragma_index_list(?, 'main') i join pragma_index_xinfo(i.name, 'main') c
       where i."unique" and not i.partial and i.origin <> 'pk' and c.key`,
    )
    .all(table)
    .map(({ index, name, coll }) => ({ index, name: String(name), collation: String(coll) }));
  return [...Map.groupBy(parts, ({ index }) => index).values()]
    .filter((columns) => columns.every(({ name }) => usable.includes(name)))
    .map((columns) => ({
      columns: columns.map(({ name }) => name),
      isSame: columns
        .map(({ name, collation }) => `m.${quoteName(name)} = p.${quoteName(name)} collate ${quoteName(collation)}`)
        .join(" and "),
    }));
}

/**
 * Returns a query for the `old` and `new` keys of such rows; `null`: the table can have none.
 * @param firstReused from this key on, newer rows have the keys of deleted ones.
 */
export function returnedKeys(db: DatabaseSync, table: string, firstReused: string | null): string | null {
  const { key, isNumbered } = shapeOf(db, table);
  const uniques = uniqueValuesOf(db, table);
  if (isNumbered || key.length !== 1 || uniques.length === 0) return null;
  const [name, column] = [quoteName(table), quoteName(key.join(""))];
  const isGone = `not exists (select 1 from main.${name} o where o.${column} = p.${column}) or p.${column} >= ${firstReused}`;
  const isSame = uniques.map((one) => `(${one.isSame})`).join(" or ");
  return `select p.${column} as old, min(m.${column}) as new from past.${name} p join main.${name} m on ${isSame}
    where m.${column} <> p.${column} and (${isGone}) group by p.${column}`;
}

/** Returns whether `m` has a unique value of `p`. */
export const hasSameUnique = (db: DatabaseSync, table: string): string =>
  `(${["false", ...uniqueValuesOf(db, table).map(({ isSame }) => `(${isSame}) is true`)].join(" or ")})`;
