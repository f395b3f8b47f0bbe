/**
 * Matches tables and columns of the file and the application by name. Rejects every table or column that has no
 * counterpart before it creates anything, so that no data disappears silently.
 */
import type { DatabaseSync } from "node:sqlite";
import { foldName, quoteName } from "../../../host/store/sqlite/sql-tokens.ts";
import { CARRIED_TIME } from "../../../host/app/jobs/tables/commit-values.ts";
import { hasJobTime } from "./plain-database.ts";
import {
  columnsOf,
  hasCollatedKey,
  hasHiddenRowid,
  keyOf,
  type SourceColumn,
  type SourceFile,
} from "./source/source-file.ts";
import { isSystemName } from "../../../host/store/sqlite/system-names.ts";

export interface MatchedTable {
  /** The name in the application. */
  readonly name: string;
  readonly columns: readonly string[];
  /** Columns of the primary key, in its order. */
  readonly key: readonly string[];
  /** Selects all rows of the file in the order of the key, and the same rows of a pool's state. */
  readonly sourceSql: string;
  readonly stateSql: string;
}

export interface Match {
  readonly tables: readonly MatchedTable[];
  /** Tables of the application that are not in the file; they stay as the application creates them. */
  readonly absent: readonly string[];
  /** Full-text tables and R-Trees in both, with their names in the file. */
  readonly derived: readonly string[];
}

/** Returns the tables of `--without` as the file spells them. `unknown`: which it lacks, as a sentence; `null`: none. */
export function leftOutTables(
  source: SourceFile,
  given: readonly string[] = [],
): { readonly without: readonly string[]; readonly unknown: string | null } {
  const tables = [...source.tables("table"), ...source.tables("virtual")];
  const lacking = given.filter((name) => !tables.some((table) => same(table, name))).join(", ");
  return {
    without: tables.filter((table) => given.some((name) => same(table, name))),
    unknown: lacking === "" ? null : `it has no table ${lacking} to leave out. Its tables are ${tables.join(", ")}`,
  };
}

/** @throws {HotspareError} HS_IMPORT_REFUSED with everything that has no counterpart. */
export function matchTables(source: SourceFile, state: DatabaseSync, without: readonly string[]): Match {
  const [ordinary, virtual] = [source.tables("table"), source.tables("virtual")];
  const wanted = ordinary.filter((name) => !without.includes(name));
  const own = stateTables(state, "table");
  // Advice to leave each table out would import nothing.
  if (own.length === 0 && wanted.length > 0)
    throw source.refusal(
      `the application has no table ${wanted.join(", ")}, nor any other. Write \`export const schema\` with what --schema prints`,
    );
  const problems: string[] = [];
  const derived = virtual.filter((name) => !without.includes(name));
  const ownDerived = stateTables(state, "virtual");
  for (const name of derived.filter((found) => !ownDerived.some((other) => same(other, found)))) {
    problems.push(`the application does not have the virtual table ${name}. Leave it out with --without ${name}`);
  }
  const tables: MatchedTable[] = [];
  for (const name of wanted) {
    const table = own.find((other) => same(other, name));
    if (isSystemName(name))
      problems.push(
        `a pool reserves names that begin with hs_. Rename that table in the file (\`alter table ${name} rename to …\`), or leave it out with --without ${name}`,
      );
    else if (table === undefined)
      problems.push(
        `the application has no table ${name}. Leave it out with --without ${name}, or add what --schema prints`,
      );
    else {
      const number = numberOfRow(source, name);
      const carriesTime = name === "job_schedules" && hasJobTime(source.database);
      tables.push(
        matchColumns(table, columnsOf(state, table), source.columns(name), { problems, number, carriesTime }),
      );
    }
  }
  if (problems.length > 0) throw source.refusal(problems.join("; "));
  return { tables, absent: own.filter((name) => !wanted.some((other) => same(other, name))), derived };
}

/** Returns the expression that gives a row of the file its value for a new key; `null`: its number is a column already. */
function numberOfRow(source: SourceFile, table: string): string | null {
  const columns = source.columns(table);
  // A column of the file may have one of these names, and then hides the rowid.
  if (hasHiddenRowid(source, table))
    return ["rowid", "_rowid_"].find((free) => !columns.some(({ name }) => same(name, free))) ?? "oid";
  if (!hasCollatedKey(source, table)) return null;
  // The table has no rowids. Bytes decide last, so that each reading gives the same numbers.
  const key = keyOf(source, table).map(quoteName);
  return `row_number() over (order by ${[...key, ...key.map((name) => `${name} collate binary`)].join(", ")})`;
}

function matchColumns(
  table: string,
  own: readonly SourceColumn[],
  found: readonly SourceColumn[],
  {
    problems,
    number,
    carriesTime,
  }: { readonly problems: string[]; readonly number: string | null; readonly carriesTime: boolean },
): MatchedTable {
  const stored = own.filter(({ isGenerated }) => !isGenerated);
  const missing = stored.filter(({ name }) => !found.some((column) => same(column.name, name)));
  const [first] = missing;
  const numbered = number !== null && missing.length === 1 && first?.pk === 1 ? first : null;
  for (const { name } of missing) {
    if (name !== numbered?.name)
      problems.push(
        `column ${table}.${name} of the application is not in the file. Add it with a schema entry after the import`,
      );
  }
  for (const { name, isGenerated } of found) {
    const has = (isGenerated ? own : stored).some((column) => same(column.name, name));
    if (!has && !isGenerated) problems.push(`the application does not store column ${table}.${name} of the file`);
  }
  const columns = stored.map(({ name }) => name);
  const key = stored
    .filter(({ pk }) => pk > 0)
    .toSorted((one, other) => one.pk - other.pk)
    .map(({ name }) => name);
  const order = key.map((name) => `${quoteName(name)} collate binary`).join(", ");
  const asFound = columns.map((name) => {
    if (carriesTime && name === "last_ms") return `${CARRIED_TIME} as last_ms`;
    return name === numbered?.name ? `${number} as ${quoteName(name)}` : quoteName(name);
  });
  return {
    name: table,
    columns,
    key,
    sourceSql: `select ${asFound.join(", ")} from main.${quoteName(table)} order by ${numbered ? quoteName(numbered.name) : order}`,
    stateSql: `select ${columns.map(quoteName).join(", ")} from main.${quoteName(table)} order by ${order}`,
  };
}

const stateTables = (state: DatabaseSync, type: "table" | "virtual"): readonly string[] =>
  state
    .prepare("select name from pragma_table_list where schema = 'main' and type = ? and name not glob 'sqlite_*'")
    .all(type)
    .map(({ name }) => String(name))
    .filter((name) => !isSystemName(name))
    .toSorted();

const same = (one: string, other: string): boolean => foldName(one) === foldName(other);
