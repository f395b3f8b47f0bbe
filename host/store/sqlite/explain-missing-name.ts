/** SQLite accepts a trigger, view or foreign key with a wrong name in it, and later blames each statement that needs it. */
import type { DatabaseSync } from "node:sqlite";

const MISSING = /(?<=^no such (?:table|column): (?:\w+\.)*)\w+$|(?<=^table )\w+(?= has (?:\d+ columns|no column))/;
const DEFINITIONS = "select type, name, sql from sqlite_schema where type in ('trigger', 'view', 'table')";

/** Adds to the message of the error which part of the schema has the name, if the statement does not. */
export function explainMissingName(error: unknown, sql: string, database: DatabaseSync): void {
  if (!(error instanceof Error)) return;
  const { message } = error;
  const [missing] = MISSING.exec(message) ?? [];
  if (missing === undefined || has(sql, missing)) return;
  const owners = database
    .prepare(DEFINITIONS)
    .all()
    .filter(({ type, sql: text }) => has(String(text), type === "table" ? `references\\W+${missing}` : missing))
    .map(({ type, name }) => `${String(type)} ${String(name)}`);
  if (owners.length === 0) return;
  error.message = `${message}. That name is not in this statement, but in ${owners.join(" and in ")}. Correct it with a new schema entry`;
  error.stack = error.stack?.replace(message, () => error.message) ?? "";
}

const has = (sql: string, pattern: string): boolean => new RegExp(`\\b${pattern}\\b`, "i").test(sql);
