/** Gives tables and columns of the earlier state the names that a migration has given them since. Only a person knows those. */
import type { DatabaseSync } from "node:sqlite";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { HotspareError } from "../../../../shared/errors.ts";
import { readNames } from "../../cluster/operation.ts";
import { commandLine } from "../../terminal/command-line.ts";
import { safeText } from "../../terminal/safe-text.ts";
import { pastTable, tablesOf } from "./lost-rows.ts";

const NONE = "none";

/** @param names such as `member=person,person.name=full_name`. @throws {HotspareError} HS_USAGE */
export function renameInPast(db: DatabaseSync, names: string): void {
  if (names === NONE) return;
  const pairs = readNames(names).map((pair) => {
    const [, table, column, now] = /^([^.=]+?)(?:\.([^=]+?))?\s*=\s*(?:[^.=]+\.)?([^.=]+)$/.exec(pair) ?? [];
    if (table !== undefined && now !== undefined) return { table, column, now };
    const reason = `--renamed has "${pair}". It takes table.old=new for a column, old=new for a table, or ${NONE}`;
    throw new HotspareError("HS_USAGE", { reason });
  });
  const tables = new Map<string, string>();
  for (const { table, now } of pairs.filter(({ column }) => column === undefined)) {
    const [old, name] = [pastTable(db, table), among(tablesOf(db, "main"), now, "there is no table")];
    db.exec(`alter table past.${quoteName(old)} rename to ${quoteName(name)}`);
    tables.set(old.toLowerCase(), name);
  }
  for (const { table, column, now } of pairs) {
    if (column === undefined) continue;
    const name = pastTable(db, tables.get(table.toLowerCase()) ?? table);
    const old = among(columnsOf(db, name, "past"), column, `${name} had no column`);
    const present = among(columnsOf(db, name, "main"), now, `${name} has no column`);
    db.exec(`alter table past.${quoteName(name)} rename column ${quoteName(old)} to ${quoteName(present)}`);
  }
}

/** Without an answer rows would come back without these values, or into a table that nobody reads. */
export function renameQuestion(db: DatabaseSync, tables: readonly string[]): readonly string[] {
  const [then, now] = [tablesOf(db, "past"), tablesOf(db, "main")];
  const guesses = tables.flatMap((table) => {
    const before = columnsOf(db, table, "past");
    if (now.includes(table)) {
      const present = columnsOf(db, table, "main");
      const added = without(present, before);
      return without(before, present)
        .slice(0, added.length)
        .map((column, index) => `${table}.${column}=${added[index]}`);
    }
    const isAlike = (other: string): boolean =>
      2 * without(before, columnsOf(db, other, "main")).length <= before.length;
    return without(now, then)
      .filter(isAlike)
      .slice(0, 1)
      .map((other) => `${table}=${other}`);
  });
  if (guesses.length === 0) return [];
  return [
    safeText(
      `a migration may have renamed something. If the names after = are the present ones, add ${commandLine("--renamed", guesses.join(","))}: the values come back as they were, not converted. Otherwise correct them, or add --renamed ${NONE}`,
    ),
  ];
}

function among(names: readonly string[], wanted: string, lack: string): string {
  const found = names.find((name) => name.toLowerCase() === wanted.toLowerCase());
  if (found !== undefined) return found;
  throw new HotspareError("HS_USAGE", { reason: `--renamed: ${lack} ${wanted}, only ${names.join(", ")}` });
}

const without = (names: readonly string[], others: readonly string[]): readonly string[] =>
  names.filter((name) => !others.includes(name));

const columnsOf = (db: DatabaseSync, table: string, state: "past" | "main"): readonly string[] =>
  db
    .prepare("select name from pragma_table_info(?, ?) order by cid")
    .all(table, state)
    .map(({ name }) => String(name));
