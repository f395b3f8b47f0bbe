/** What a person must decide before rows come back. A wrong guess would give old lines to new orders, or overwrite new orders. */
import type { DatabaseSync } from "node:sqlite";
import { commandLine } from "../../terminal/command-line.ts";
import { safeText } from "../../terminal/safe-text.ts";
import type { TriggerWrite } from "./insert-triggers.ts";
import { referencesOf, tablesOf } from "./lost-rows.ts";
import { uniqueValuesOf } from "./returned-rows.ts";
import { countReturned } from "./reused-keys.ts";

export function reuseQuestion(tables: readonly string[]): readonly string[] {
  if (tables.length === 0) return [];
  const [renumber, same] = answersFor(tables);
  return [
    `rows of ${tables.join(", ")} look like newer ones. If these are newer rows, add ${renumber}: they stay, and the deleted ones come back with new numbers. If they are the old rows with other values, add ${same}, or name the columns of a wrong UPDATE after --changed`,
  ];
}

export function orphanQuestion(tables: readonly string[]): readonly string[] {
  if (tables.length === 0) return [];
  const [renumber, same] = answersFor(tables);
  return [
    `${tables.join(", ")} still has rows like those that referred to the deleted ones. If these were never deleted, add ${same}: they follow to the new numbers. If they are newer rows, add ${renumber}`,
  ];
}

const answersFor = (tables: readonly string[]): readonly string[] =>
  ["--renumber", "--same-rows"].map((option) => commandLine(option, tables.join(",")));

/** @param children tables whose rows are to come back. @param merged tables about which the person has decided. */
export function mergeQuestion(
  db: DatabaseSync,
  children: readonly string[],
  merged: readonly string[],
): readonly string[] {
  const present = tablesOf(db, "main");
  const parents = new Set(children.flatMap((child) => referencesOf(db, child).map(({ parent }) => parent)));
  return [...parents].flatMap((table) => {
    const rows = merged.includes(table) || !present.includes(table) ? 0 : countReturned(db, table, children);
    if (rows === 0) return [];
    const values = uniqueValuesOf(db, table)
      .map(({ columns }) => columns.join(" and "))
      .join(" or ");
    return safeText(
      `newer rows of ${table} have the same ${values} as ${rows} deleted ones. If they stand for the same, add ${commandLine("--merge", table)}: rows that come back then refer to the newer ones. Otherwise give the newer rows other values first`,
    );
  });
}

export function triggerQuestion(writes: readonly TriggerWrite[], canSkip: boolean): readonly string[] {
  if (writes.length === 0) return [];
  const effects = [...Map.groupBy(writes, ({ trigger }) => trigger)].map(
    ([trigger, own]) =>
      `${trigger} changes ${own.map(({ table, column }) => (column === null ? table : `${table}.${column}`)).join(", ")}`,
  );
  const otherwise = canSkip ? "add --triggers skip" : "add it all the same, and correct those other rows afterwards";
  return [
    safeText(
      `triggers would take the rows for new ones: ${effects.join("; ")}. The rows that come back get their former values in any case. If other rows need the change again, because deleting has taken it back, add --triggers run. Otherwise ${otherwise}`,
    ),
  ];
}
