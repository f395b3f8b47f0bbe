/** Reads what a full-text table or an R-Tree has, to compare it. The application's triggers fill these tables, so they are not copied. */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { digestRows } from "../../../../host/store/state-hash.ts";

export function countDerived(database: DatabaseSync, table: string): number {
  // A full-text table without its own texts would return the row count of the table that has them.
  const sizes = `${table}_docsize`;
  const isText = database.prepare("select 1 from sqlite_schema where name = ? collate nocase").get(sizes) !== undefined;
  const counted = quoteName(isText ? sizes : table);
  return Number(database.prepare(`select count(*) as n from main.${counted}`).get()?.["n"]);
}

/** Returns whether a full-text table only indexes the rows of another table, which its option `content` names. */
export function indexesOtherTable(database: DatabaseSync, table: string): boolean {
  const found = database.prepare("select sql from sqlite_schema where name = ? collate nocase").get(table);
  return /[(,]\s*content\s*=\s*["'`[]?\w/i.test(String(found?.["sql"]));
}

/**
 * Returns a hash of the texts that a full-text table keeps itself, whatever their order; `null`: it keeps none. A program may
 * have written some that no trigger makes again.
 */
export function digestTexts(database: DatabaseSync, name: string): string | null {
  const content = `${name}_content`;
  const columns = database.prepare("select name from pragma_table_info(?) where name glob 'c[0-9]*'").all(content);
  if (columns.length === 0) return null;
  const list = columns.map((column) => quoteName(String(column["name"]))).join(", ");
  return digestRows(database, `select ${list} from main.${quoteName(content)} order by ${list}`).hash;
}

/** Returns the statements that give a full-text table the settings that it has here, such as its ranking. */
export function searchSettings(database: DatabaseSync, table: string): readonly string[] {
  const [settings, name] = [`${table}_config`, quoteName(table)];
  if (!database.prepare("select 1 from pragma_table_list(?) where type = 'shadow'").get(settings)) return [];
  return database
    .prepare(`select quote(k) || ', ' || quote(v) as pair from ${quoteName(settings)} where k <> 'version' order by k`)
    .all()
    .map(({ pair }) => `insert into ${name} (${name}, rank) values (${String(pair)})`);
}
