/** Finds what the schema of the file has beside its rows, and that of the application lacks. The import only warns of it. */
import type { DatabaseSync } from "node:sqlite";
import { bareSql, foldName, withoutComments } from "../../../../host/store/sqlite/sql-tokens.ts";
import { searchSettings } from "./count-derived.ts";
import type { SourceFile } from "./source-file.ts";
import { isColumn, partsOf } from "./column-text.ts";

/** Returns a warning for each rule, such as a unique key, default or trigger, that these tables have in the file, and not in the application. */
export function lostRules({ database }: SourceFile, state: DatabaseSync, tables: readonly string[]): readonly string[] {
  return tables.flatMap((table) => {
    const [ownKeys, ownTriggers] = [uniqueKeysOf(state, table), triggersOf(state, table)];
    const isKept = (key: readonly string[]): boolean => ownKeys.some((own) => own.every((name) => key.includes(name)));
    const keys = uniqueKeysOf(database, table).filter((key) => !isKept(key));
    const triggers = triggersOf(database, table).filter(
      (name) => !ownTriggers.some((own) => foldName(own) === foldName(name)),
    );
    const ownRules = rulesOf(state, table);
    const rules = [...rulesOf(database, table)].filter(([what]) => !ownRules.has(what)).map(([, text]) => text);
    const ownIndexes = [...indexesOf(state, table), ...ownKeys];
    const indexes = indexesOf(database, table).filter(([first]) => !ownIndexes.some(([own]) => own === first));
    const added = [
      ...indexes.map((names) => `index on (${names.join(", ")})`),
      ...keys.map((key) => `unique key (${key.join(", ")})`),
      ...triggers.map((name) => `trigger ${name}`),
    ];
    const lacks = (rule: string): string => `Table ${table} of the file has ${rule}, and the application lacks it`;
    return [
      ...added.map((rule) => `${lacks(`the ${rule}`)}. If new rows need it, add it as a new schema entry`),
      ...[...new Set(rules)].map(
        (rule) =>
          `${lacks(rule)}. If you need it, put it into the \`create table\` of a new pool, or rebuild the table`,
      ),
    ];
  });
}

/**
 * Returns the texts of the rules in a `create table`, by what they concern. Any computed default of a column stands for any
 * other, and checks are only counted: people write the same one in many ways.
 */
function rulesOf(db: DatabaseSync, table: string): ReadonlyMap<string, string> {
  const found = db.prepare("select sql from main.sqlite_schema where type = 'table' and name = ? collate nocase");
  const sql = withoutComments(String(found.get(table)?.["sql"] ?? ""));
  const parts = partsOf(sql.slice(sql.indexOf("(") + 1));
  const rules = new Map<string, string>();
  const columns = db
    .prepare('select name, dflt_value, "notnull" as is_required, pk from pragma_table_xinfo(?)')
    .all(table);
  for (const column of columns) {
    const [name, value] = [String(column["name"]), String(column["dflt_value"] ?? "null")];
    const isKey = column["pk"] !== 0;
    if (!isKey && foldName(value) !== "null")
      rules.set(`default ${foldName(name)} ${literalOf(value)}`, `the default ${value} for ${name}`);
    if (!isKey && column["is_required"] === 1) rules.set(`required ${foldName(name)}`, `NOT NULL for ${name}`);
    const definition = bareSql(parts.find((part) => isColumn(part, name)) ?? "").replace(/\(.*\)/, "");
    const [, collation] = /\bCOLLATE (NOCASE|RTRIM)\b/.exec(definition) ?? [];
    const what = isKey ? `its key ${name} (in a pool: a \`unique\` column beside another key)` : name;
    if (collation !== undefined) rules.set(`collate ${foldName(name)}`, `COLLATE ${collation} for ${what}`);
  }
  for (const key of db.prepare(REFERENCES).all(table)) {
    const [names, action] = [String(key["names"]), String(key["on_delete"])];
    const reference = `the foreign key (${names})`;
    const isActive = /^(?:CASCADE|SET)/.test(action);
    const text = isActive ? `${reference} with ON DELETE ${action}` : reference;
    rules.set(`references ${names} ${isActive ? action : ""}`, text);
  }
  if (/\bAUTOINCREMENT\b/.test(bareSql(sql))) rules.set("counter", "AUTOINCREMENT, so that no id is used again");
  const checks = bareSql(sql).match(/\bCHECK ?\(/g) ?? [];
  for (const at of checks.keys()) rules.set(`check ${at}`, at === 0 ? "a CHECK" : "one more CHECK");
  return rules;
}

/** Returns the same text for the spellings of one literal, such as `1`, `'1'` and `true`; `null`: the default is computed. */
function literalOf(value: string): string | null {
  const [, , text] = /^(['"])(.*)\1$/s.exec(value) ?? [];
  const digits = text ?? value.replace(/^true$/i, "1").replace(/^false$/i, "0");
  if (digits.trim() !== "" && !Number.isNaN(Number(digits))) return String(Number(digits));
  return text === undefined ? null : `'${text}'`;
}

const REFERENCES = `select group_concat(lower("from"), ', ' order by seq) as names, on_delete from pragma_foreign_key_list(?) group by id`;

/** Returns a warning for each setting and view of the file that the pool lacks. @param derived as in `Match` */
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
  const ownViews = new Set(viewsOf(state).map(foldName));
  const views = viewsOf(database)
    .filter((name) => !ownViews.has(foldName(name)))
    .map(
      (name) =>
        `The file has the view ${name}, and the application lacks it. If you need it, add it as a new schema entry`,
    );
  const version = Number(database.prepare("pragma user_version").get()?.["user_version"]);
  const lost = `The file has user_version ${version}, and a pool has none. If your migrations read it, make them schema entries`;
  return [...searches, ...views, ...(version === 0 ? [] : [lost])];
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

/** Returns the columns of each index that is not unique. */
const indexesOf = (db: DatabaseSync, table: string): readonly (readonly string[])[] =>
  db
    .prepare(
      `select json_group_array(lower(coalesce(c.name, 'an expression')) order by c.seqno) as names
       from pragma_index_list(?) i, pragma_index_info(i.name) c where not i."unique" group by i.name`,
    )
    .all(table)
    .map(({ names }) => JSON.parse(String(names)) as readonly string[]);

const viewsOf = (db: DatabaseSync): readonly string[] =>
  db
    .prepare("select name from main.sqlite_schema where type = 'view'")
    .all()
    .map(({ name }) => String(name));

const triggersOf = (db: DatabaseSync, table: string): readonly string[] =>
  db
    .prepare("select name from main.sqlite_schema where type = 'trigger' and tbl_name = ? collate nocase")
    .all(table)
    .map(({ name }) => String(name));
