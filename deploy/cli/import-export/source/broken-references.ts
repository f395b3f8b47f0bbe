/** Finds foreign keys that cannot work. Most programs leave foreign keys off and never notice, but a pool enforces them. */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { reasonOf } from "../../../../shared/errors.ts";

const MISSING_PARENT = `select k."table" as parent from pragma_foreign_key_list(?) as k
  where not exists (select 1 from sqlite_schema where name = k."table" collate nocase)`;
const MISMATCH = /foreign key mismatch - .* referencing "(.*)"/s;

/** Returns why each insert into the table would fail in a pool; `null`: its foreign keys work. */
export function brokenReference(database: DatabaseSync, table: string): string | null {
  const missing = database.prepare(MISSING_PARENT).get(table);
  if (missing !== undefined)
    return `a foreign key refers to the missing table ${String(missing["parent"])}, so each insert fails in a pool. Correct or remove that \`references\``;
  try {
    database.prepare(`pragma foreign_key_check(${quoteName(table)})`);
    return null;
  } catch (error) {
    const [, parent] = MISMATCH.exec(reasonOf(error)) ?? [];
    if (parent === undefined) return null;
    return `a foreign key refers to columns that are no unique key of ${parent}. Make them \`unique\` there, or remove that \`references\``;
  }
}
