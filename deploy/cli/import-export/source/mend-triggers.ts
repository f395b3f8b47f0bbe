/**
 * Triggers that no longer fit because a table gets a column for its key. SQLite compiles a trigger when it fires, so the
 * first write after the import would fail, and blame the statement of the application.
 */
import { DatabaseSync } from "node:sqlite";
import { reasonOf } from "../../../../shared/errors.ts";
import { bareSql, foldName, quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { columnsOf, type Definition, type SourceFile } from "./source-file.ts";
import type { SchemaProblem } from "./suggest-schema.ts";

/** An insert that names no columns. */
const INSERT =
  /\b((?:insert(?:\s+or\s+\w+)?|replace)\s+into\s+)("[^"]*"|`[^`]*`|\[[^\]]*\]|[\w$]+)(\s+(?:values|select|with)\b)/gi;

/** `widened`: tables that get a column. `tables`: all definitions of tables as they will be. */
export function mendTriggers(
  { database }: SourceFile,
  triggers: readonly Definition[],
  { widened, tables }: { readonly widened: readonly string[]; readonly tables: readonly string[] },
): readonly SchemaProblem[] {
  if (widened.length === 0) return [];
  const columns = new Map(
    widened.map((table) => {
      const own = columnsOf(database, table).filter(({ isGenerated }) => !isGenerated);
      return [foldName(table), own.map(({ name }) => quoteName(name)).join(", ")];
    }),
  );
  return triggers.flatMap<SchemaProblem>(({ type, name, table, sql }) => {
    const named = sql.replaceAll(INSERT, (whole, insert: string, into: string, rest: string) => {
      const list = columns.get(foldName(into.replaceAll(/^["`[]|["`\]]$/g, "")));
      return list === undefined ? whole : `${insert}${into} (${list})${rest}`;
    });
    const failure = failureOf(named, table, tables);
    if (failure !== null)
      return [{ type, name, reason: `it does not fit the changed tables: ${failure}`, suggestion: null }];
    if (named === sql) return [];
    return [{ type, name, reason: "it must name the columns, because a table gets one more", suggestion: named }];
  });
}

function failureOf(trigger: string, table: string, tables: readonly string[]): string | null {
  const database = new DatabaseSync(":memory:", { enableForeignKeyConstraints: false });
  try {
    for (const sql of tables) database.exec(sql);
    database.exec(trigger);
    compile(database, trigger, table);
    return null;
  } catch (error) {
    return reasonOf(error);
  } finally {
    database.close();
  }
}

/** Returns why a write to a table of that database would fail at its triggers; `null`: none would. */
export function findBrokenTrigger(database: DatabaseSync): string | null {
  const triggers = database.prepare("select name, tbl_name, sql from sqlite_schema where type = 'trigger'").all();
  for (const { tbl_name: table, sql } of triggers) {
    const event = eventOf(String(sql));
    try {
      compile(database, String(sql), String(table));
    } catch (error) {
      const names = triggers.filter((one) => one["tbl_name"] === table && eventOf(String(one["sql"])) === event);
      const culprit = names.map(({ name }) => String(name)).join(" or ");
      return `each ${event.toLowerCase()} of table ${String(table)} would fail at the application's trigger ${culprit}: ${reasonOf(error)}. Correct it; a table that got a key needs the names of its columns in each insert`;
    }
  }
  return null;
}

const eventOf = (trigger: string): string => /\b(?:INSERT|DELETE|UPDATE)\b/.exec(bareSql(trigger))?.[0] ?? "";

/** Compiles the trigger, with the event that fires it. A view refuses other events. @throws errors of SQLite */
function compile(database: DatabaseSync, trigger: string, table: string): void {
  const into = quoteName(table);
  const columns = columnsOf(database, table).filter(({ isGenerated }) => !isGenerated);
  const statements: Readonly<Record<string, string>> = {
    // A default may fail by itself, and the trigger would get the blame.
    INSERT: `insert into ${into} (${columns.map(({ name }) => quoteName(name)).join(", ")}) values (${columns.map(() => 1).join(", ")})`,
    DELETE: `delete from ${into}`,
    UPDATE: `update ${into} set ${columns.map(({ name }) => `${quoteName(name)} = 1`).join(", ")}`,
  };
  database.prepare(statements[eventOf(trigger)] ?? "");
}
