/** Finds what the schema of the file has beside its rows, and that of the application lacks. The import only warns of it. */
import type { DatabaseSync } from "node:sqlite";
import { foldName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { searchSettings } from "./count-derived.ts";
import type { SourceFile } from "./source-file.ts";

/** Returns a warning for each unique key and trigger that these tables have in the file, and not in the application. */
export function lostRules({ database }: SourceFile, state: DatabaseSync, tables: readonly string[]): readonly string[] {
  return tables.flatMap((table) => {
    const [ownKeys, ownTriggers] = [uniqueKeysOf(state, table), triggersOf(state, table)];
    const isKept = (key: readonly string[]): boolean => ownKeys.some((own) => own.every((name) => key.includes(name)));
    const keys = uniqueKeysOf(database, table).filter((key) => !isKept(key));
    const triggers = triggersOf(database, table).filter(
      (name) => !ownTriggers.some((own) => foldName(own) === foldName(name)),
    );
    return [...keys.map((key) => `unique key (${key.join(", ")})`), ...triggers.map((name) => `trigger ${name}`)].map(
      (rule) =>
        `Table ${table} of the file has the ${rule}, and the application lacks it. If new rows need it, add it as a new schema entry`,
    );
  });
}

/** Returns a warning for each setting of the file that the pool lacks. @param derived as in `Match` */
export function lostSettings(
  { database }: SourceFile,
  state: DatabaseSync,
  derived: readonly string[],
): readonly string[] {
  const searches = derived.flatMap((table) => {
    const own = searchSettings(state, table);
    const lost = searchSettings(database, table).filter((sql) => !own.includes(sql));
    return lost.map(
      (sql) => `The application lacks a setting of ${table} in the file. Add it as a new schema entry: ${sql}`,
    );
  });
  const version = Number(database.prepare("pragma user_version").get()?.["user_version"]);
  const lost = `The file has user_version ${version}, and a pool has none. If your migrations read it, make them schema entries`;
  return version === 0 ? searches : [...searches, lost];
}

/** The primary key is one of them, but may have no index. */
const uniqueKeysOf = (db: DatabaseSync, table: string): readonly (readonly string[])[] =>
  db
    .prepare(
      `select json_group_array(lower(coalesce(c.name, 'an expression'))) as names
       from pragma_index_list(:table) i, pragma_index_info(i.name) c where i."unique" and i.origin <> 'pk' group by i.name
       union select json_group_array(lower(name)) from pragma_table_info(:table) where pk > 0 having count(*) > 0`,
    )
    .all({ table })
    .map(({ names }) => JSON.parse(String(names)) as readonly string[]);

const triggersOf = (db: DatabaseSync, table: string): readonly string[] =>
  db
    .prepare("select name from main.sqlite_schema where type = 'trigger' and tbl_name = ? collate nocase")
    .all(table)
    .map(({ name }) => String(name));
