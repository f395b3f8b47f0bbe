/** Finds views and triggers that still run with the suggested tables, but may give other results than in the file. Pure. */
import { bareSql, foldName, withoutComments } from "../../../../host/store/sqlite/sql-tokens.ts";
import type { Definition } from "./source-file.ts";

export interface ChangedTables {
  /** They get a column for their key. */
  readonly widened: readonly string[];
  /** Their rowid is no column, so rows get other ones. */
  readonly renumbered: readonly string[];
}

export const MAY_DIFFER = "it may give other results, because";

const ALL_COLUMNS = /(?:\bSELECT|\bDISTINCT|\bALL|[,.]) ?\*|\bNATURAL\b/;
const ROWID = /\b(?:ROWID|_ROWID_|OID)\b/;

/** Returns why; `null`: none of these changes concerns it. */
export function changedMeaning(
  { type, sql, table: own }: Definition,
  { widened, renumbered }: ChangedTables,
): string | null {
  if (type !== "view" && type !== "trigger") return null;
  const wider = ALL_COLUMNS.test(bareSql(sql)) ? widened.filter((table) => mentions(sql, table)) : [];
  if (wider.length > 0)
    return `${MAY_DIFFER} * and NATURAL include the new key of ${wider.join(", ")}; name the columns instead`;
  const shuffled = ROWID.test(bareSql(sql))
    ? renumbered.filter((name) => foldName(name) === foldName(own) || readsFrom(sql, name))
    : [];
  if (shuffled.length === 0) return null;
  return `${MAY_DIFFER} the rows of ${shuffled.join(", ")} get other rowids; make the key UNIQUE, and add \`row_id integer primary key\`, which the import fills with the present ones`;
}

/** Whether the schema of the application has followed the advice on rowids in that reason. */
export function keepsRowids(reason: string, schema: string): boolean {
  const [, tables] = /the rows of (.+) get other rowids/.exec(reason) ?? [];
  const numbered = [
    ...schema.matchAll(/\bcreate\s+table\b([^(]+)\([^;]*\binteger\s+(?:not\s+null\s+)?primary\s+key\b/gi),
  ];
  return tables?.split(", ").every((table) => numbered.some(([, name = ""]) => mentions(name, table))) ?? false;
}

/** A column elsewhere in the statement may have the name of that table. */
const readsFrom = (sql: string, table: string): boolean =>
  (withoutComments(sql).match(/\b(?:from|join|update(?!\s+o[nf]\b))\b[^;]*/gi) ?? []).some((rest) =>
    mentions(rest, table),
  );

/** Whether the name stands in the statement, with or without quotes. */
export function mentions(sql: string, name: string): boolean {
  const parts = foldName(withoutComments(sql)).split(foldName(name));
  return parts.some((after, at) => at > 0 && !/\w$/.test(parts[at - 1] ?? "") && !/^\w/.test(after));
}
