/** Finds views and triggers that still run with the suggested tables, but may give other results than in the file. Pure. */
import { contentTableOf } from "../../../../host/store/schema/search-indexes.ts";
import { bareSql, foldName, withoutComments } from "../../../../host/store/sqlite/sql-tokens.ts";
import type { Definition } from "./source-file.ts";

export interface ChangedTables {
  /** They get a column for their key. */
  readonly widened: readonly string[];
  /** Their rowid is no column, so rows get other ones. */
  readonly renumbered: readonly string[];
  /** The definitions of all tables and views, with the suggestions applied. */
  readonly tables: readonly string[];
}

export const MAY_DIFFER = "it may give other results, because";

const ALL_COLUMNS = /(?:\bSELECT|\bDISTINCT|\bALL|[,.]) ?\*|\bNATURAL\b/;
const ROWID = /\b(?:ROWID|_ROWID_|OID)\b/;
const OWN_ROWID = /(?:\bNEW|\bOLD|\?) ?\. ?(?:ROWID|_ROWID_|OID)\b/;
/** `insert into search (rowid, title)` names the rowid of the index, and reads none. */
const INSERTED_COLUMNS = /\bINTO [^ (]+ ?\([^()]*\)/g;

/** Returns why; `null`: none of these changes concerns it. */
export function changedMeaning(
  { type, sql, table: own }: Definition,
  { widened, renumbered, tables }: ChangedTables,
): string | null {
  if (type !== "view" && type !== "trigger") return null;
  const wider = ALL_COLUMNS.test(bareSql(sql)) ? widened.filter((table) => mentions(sql, table)) : [];
  if (wider.length > 0)
    return `${MAY_DIFFER} * and NATURAL include the new key of ${wider.join(", ")}; name the columns instead`;
  const read = bareSql(sql).replaceAll(INSERTED_COLUMNS, "");
  const needsOwn = OWN_ROWID.test(read) || (ROWID.test(bareSql(sql)) && tables.some((one) => findsByRowid(one, own)));
  const shuffled = renumbered.filter(
    (name) => (foldName(name) === foldName(own) && needsOwn) || (ROWID.test(read) && readsFrom(sql, name)),
  );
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

/** Without `content_rowid` a full-text index looks its texts up by the rowid of their table. */
const findsByRowid = (index: string, table: string): boolean =>
  foldName(contentTableOf(index) ?? "") === foldName(table) && !BY_COLUMN.test(index);
const BY_COLUMN = /\bcontent_rowid\s*=\s*["'`[]?(?!(?:rowid|_rowid_|oid)\b)[^\s"'`[]/i;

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
