/** Says in which steps data comes back whose table or column was dropped, or whose parent rows are gone. */
import type { DatabaseSync } from "node:sqlite";
import { HotspareError } from "../../../../shared/errors.ts";
import { safeText } from "../../terminal/safe-text.ts";
import { findLostRows, referencesOf, tablesOf, type LostRows } from "./lost-rows.ts";

export const ADD_PARENTS =
  "These rows refer to missing rows of other tables. Name those tables in --table, too, or leave that option out";

/** SQLite compiles no insert into a table whose parent is missing. @throws {HotspareError} HS_USAGE */
export function requireParents(db: DatabaseSync, lost: readonly LostRows[]): void {
  const refers = db.prepare(`select 1 from pragma_foreign_key_list(?, 'main') where "table" = ? collate nocase`);
  const children = lost.filter(({ isDropped, deleted }) => !isDropped && deleted > 0);
  const parents = lost
    .filter(({ table, isDropped }) => isDropped && children.some((child) => refers.get(child.table, table)))
    .map(({ table }) => table)
    .join(",");
  if (parents === "") return;
  const reason = `nothing was put back, because other tables refer to ${parents}, which is gone. Run this with --table ${parents} first, and then as before`;
  throw new HotspareError("HS_USAGE", { reason });
}

/** After a cascading delete, people name only the table that has lost most. @param wanted `null`: all tables. */
export function missingParentTexts(
  db: DatabaseSync,
  lost: readonly LostRows[],
  wanted: readonly string[] | null,
): readonly string[] {
  if (wanted === null) return [];
  const children = lost.filter(({ deleted }) => deleted > 0);
  const parents = new Set(children.flatMap(({ table }) => referencesOf(db, table).map(({ parent }) => parent)));
  return findLostRows(db, [...parents.difference(new Set(lost.map(({ table }) => table)))])
    .filter(({ deleted }) => deleted > 0)
    .map(({ table, deleted }) =>
      safeText(
        `These rows may refer to ${table}, which lacks ${deleted} of its own. If they do, add ${table} to --table.`,
      ),
    );
}

/** The comparison sees only columns that both states have. @param wanted `null`: all tables. */
export function droppedColumnTexts(db: DatabaseSync, wanted: readonly string[] | null): readonly string[] {
  const missing = db.prepare(
    `select name from pragma_table_info(?1, 'past') where name collate nocase not in (select name from pragma_table_info(?1, 'main'))`,
  );
  const now = tablesOf(db, "main");
  const isWanted = (table: string): boolean =>
    wanted?.some((name) => name.toLowerCase() === table.toLowerCase()) ?? true;
  return tablesOf(db, "past")
    .filter((table) => now.includes(table) && isWanted(table))
    .flatMap((table) => missing.all(table).map(({ name }) => `${table}.${String(name)}`))
    .map((column) =>
      safeText(
        `But the column ${column} is gone, so rows come back without its values. If it was renamed, add --renamed ${column}=NEW_NAME. Otherwise add it again, and run this with --changed ${column}.`,
      ),
    );
}
