/**
 * Finds the parts of a file's schema that a pool does not support, with the store's own rules
 * (`host/store/schema/schema-rules.ts`), and suggests replacements that those rules accept.
 */
import { DatabaseSync } from "node:sqlite";
import { reasonOf } from "../../../../shared/errors.ts";
import { SqliteConnection } from "../../../../host/store/sqlite/connection.ts";
import { derivedTablesOf, workOfTriggers } from "../../../../host/store/schema/derived-tables.ts";
import { historyTablesOf } from "../../../../host/store/schema/history-tables.ts";
import { findViolations } from "../../../../host/store/schema/schema-rules.ts";
import { foldName, quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import { isSystemName, RESERVED_NAME } from "../../../../host/store/sqlite/system-names.ts";
import { COLUMN_NAME, isColumn, partsOf, withFewerClauses } from "./column-text.ts";
import { brokenReference } from "./broken-references.ts";
import { changedMeaning, mentions, type ChangedTables } from "./changed-meaning.ts";
import { searchSettings } from "./count-derived.ts";
import { mendTriggers } from "./mend-triggers.ts";
import { hasCollatedKey, hasHiddenRowid, keyOf, type Definition, type SourceFile } from "./source-file.ts";

export interface SchemaProblem {
  readonly type: string;
  readonly name: string;
  readonly reason: string;
  /** `null`: a person has to decide. */
  readonly suggestion: string | null;
}

export interface SuggestedEntry {
  readonly id: string;
  readonly sql: string;
}

/** Returns everything that must change, in the order of the definitions. @param without tables that are left out */
export function findProblems(source: SourceFile, without: readonly string[] = []): readonly SchemaProblem[] {
  const definitions = definitionsOf(source, without);
  const own = ownProblems(source, definitions);
  const problems = [...own, ...findOrphans(definitions, own)];
  const refused = new Set(problems.map(({ type, name }) => `${type} ${name}`));
  const triggers = definitions.filter(({ type, name }) => type === "trigger" && !refused.has(`trigger ${name}`));
  const tables = tablesWith(source, definitions, own);
  const mended = mendTriggers(source, triggers, tables);
  for (const { name, suggestion } of mended) if (suggestion === null) refused.add(`trigger ${name}`);
  const doubts = definitions.flatMap((definition) => {
    const { type, name } = definition;
    const reason = refused.has(`${type} ${name}`) ? null : changedMeaning(definition, tables);
    return reason === null ? [] : [{ type, name, reason, suggestion: null }];
  });
  const kept = triggers.filter(({ name }) => !refused.has(`trigger ${name}`));
  return [
    ...problems,
    ...mended,
    ...doubts,
    ...tableFlaws(source, definitions, tables.tables),
    ...indexFlaws([...tables.tables, ...kept.map(({ sql }) => sql)]),
  ];
}

/** `tables`: as they will be. A suggestion may give a table the key that a reference lacks. */
function tableFlaws(
  source: SourceFile,
  definitions: readonly Definition[],
  tables: readonly string[],
): readonly SchemaProblem[] {
  using database = new DatabaseSync(":memory:", { enableForeignKeyConstraints: false });
  for (const sql of tables) tryToCreate(database, sql);
  return definitions.flatMap(({ type, name }) => {
    if (type !== "table") return [];
    const reference = brokenReference(database, name) === null ? null : brokenReference(source.database, name);
    const reasons = [reference, brokenDefault(database, name)].filter((reason) => reason !== null);
    return reasons.map((reason) => ({ type, name, reason, suggestion: null }));
  });
}

/** SQLite looks for the functions of a default only when an insert needs it. The former program may have defined them. */
function brokenDefault(database: DatabaseSync, table: string): string | null {
  try {
    database.prepare(`insert into ${quoteName(table)} default values`);
    return null;
  } catch (error) {
    const [, name] = /^unknown function: (.+)$/.exec(reasonOf(error)) ?? [];
    return name === undefined
      ? null
      : `a pool has no function ${name} for its default; give that column a value in each insert`;
  }
}

/** The triggers that write a full-text table or R-Tree have rules that none of them breaks alone. */
function indexFlaws(definitions: readonly string[]): readonly SchemaProblem[] {
  using database = new DatabaseSync(":memory:", { enableForeignKeyConstraints: false });
  for (const sql of definitions) tryToCreate(database, sql);
  const connection = new SqliteConnection(database);
  const derived = derivedTablesOf(connection);
  const tables = derived.names.size === 0 ? [] : historyTablesOf(connection, workOfTriggers(connection, derived));
  return tables
    .flatMap(({ flaws }) => flaws)
    .map((flaw) => {
      const [, type = "", name = "", reason = ""] = /^(\w+) (.+?): (.*)$/s.exec(flaw) ?? [];
      return { type, name, reason, suggestion: null };
    });
}

function tryToCreate(database: DatabaseSync, sql: string): void {
  try {
    database.exec(sql);
  } catch {
    // The check of that definition reports it.
  }
}

/** The tables and views with the suggestions applied, and those whose key changes. */
function tablesWith(
  source: SourceFile,
  definitions: readonly Definition[],
  problems: readonly SchemaProblem[],
): ChangedTables {
  const changed = new Map(
    problems.flatMap(({ type, name, suggestion }) =>
      type === "table" && suggestion !== null ? [[name, suggestion] as const] : [],
    ),
  );
  const refused = new Set(problems.filter(({ suggestion }) => suggestion === null).map(({ name }) => name));
  const kept = definitions.filter(({ type, name }) => (type === "table" || type === "view") && !refused.has(name));
  return {
    widened: [...changed.keys()].filter((name) => getsNumber(source, name)),
    renumbered: source.tables("table").filter((name) => hasHiddenRowid(source, name) && !getsNumber(source, name)),
    tables: kept.map(({ type, name, sql }) => (type === "table" ? changed.get(name) : undefined) ?? sql),
  };
}

function ownProblems(source: SourceFile, definitions: readonly Definition[]): readonly SchemaProblem[] {
  return definitions.flatMap((definition) => {
    const reason =
      violationOf(source, definition.sql, definition) ??
      unwritten(definition, definitions) ??
      misdirected(source, definition) ??
      missingFunction(source, definition);
    if (reason === null) return [];
    const suggestion = definition.type === "table" && !isVirtual(definition) ? suggestTable(source, definition) : null;
    const { type, name } = definition;
    const advice = suggestion !== null && hasCollatedKey(source, name) ? NUMBERED : "";
    // The store names only the first problem of a table, and the suggestion changes all.
    const steps = suggestion === null ? [] : withFewerClauses(definition.sql).slice(1);
    const reasons = new Set([reason, ...steps.flatMap((sql) => violationOf(source, sql, definition) ?? [])]);
    return [{ type, name, reason: `${[...reasons].join(". Also: ")}${advice}`, suggestion }];
  });
}

/** SQLite looks for the functions of a view only when somebody reads it. The former program may have defined them. */
function missingFunction({ database }: SourceFile, { type, name }: Definition): string | null {
  try {
    if (type === "view") database.prepare(`select * from ${quoteName(name)}`);
    return null;
  } catch (error) {
    return /^no such (?:function|collation)/.test(reasonOf(error)) ? `a pool cannot read it: ${reasonOf(error)}` : null;
  }
}

const NAME = /"(?:[^"]|"")*"|'(?:[^']|'')*'|`[^`]*`|\[[^\]]*\]|[\w$\u0080-\uffff]+/.source;
const INSERTS = new RegExp(String.raw`\binto\s*(${NAME})`, "gi");

const unquoted = (name: string): string =>
  /^["'`[]/.test(name) ? name.slice(1, -1).replaceAll(name.charAt(0).repeat(2), name.charAt(0)) : name;

/** A pool accepts such a table, but it would stay empty for ever. */
function unwritten(table: Definition, definitions: readonly Definition[]): string | null {
  const isIndex = isVirtual(table) && /\busing\s+(?:fts5|rtree\w*)\b/i.test(table.sql);
  const writes = ({ type, sql }: Definition): boolean =>
    type === "trigger" &&
    [...sql.matchAll(INSERTS)].some(([, name = ""]) => foldName(unquoted(name)) === foldName(table.name));
  return isIndex && !definitions.some(writes)
    ? "in a pool only triggers write such a table, and none does. Copy its rows into an ordinary table, and index that as docs/store.md shows"
    : null;
}

/** Returns the schema entries that an application needs for this file, with the suggestions applied. */
export function suggestSchema(source: SourceFile, without: readonly string[] = []): readonly SuggestedEntry[] {
  const problems = findProblems(source, without);
  const problemOf = ({ type, name }: Definition): SchemaProblem | undefined =>
    problems.find((found) => found.type === type && found.name === name);
  const kept = definitionsOf(source, without).filter((definition) => !isLeftOut(definition, problemOf(definition)));
  const ids = new Set<string>();
  return kept.map((definition) => {
    const { type, name, sql } = definition;
    const problem = problemOf(definition);
    let id = type === "table" ? name : `${name}-${type}`;
    while (ids.has(id)) id += "-2";
    ids.add(id);
    const settings = isVirtual(definition) ? searchSettings(source.database, name) : [];
    return { id, sql: [problem?.suggestion ?? sql, ...settings].join("; ") };
  });
}

const isLeftOut = (definition: Definition, problem: SchemaProblem | undefined): boolean =>
  problem !== undefined && (isVirtual(definition) || problem.reason.startsWith(ORPHANED));

const ORPHANED = "it needs a table that is left out or does not exist: ";

/** Views and triggers that name a table which the schema leaves out. Each write that fires such a trigger would fail. */
function findOrphans(definitions: readonly Definition[], problems: readonly SchemaProblem[]): readonly SchemaProblem[] {
  const refused = new Set(problems.map(({ type, name }) => `${type} ${name}`));
  const database = new DatabaseSync(":memory:", { enableForeignKeyConstraints: false });
  try {
    database.exec("create table hs_probe (id)");
    return definitions.flatMap((definition) => {
      const { type, name, sql } = definition;
      if (isVirtual(definition) && refused.has(`${type} ${name}`)) return [];
      const missing = missingTable(database, sql);
      if (missing === null || type === "table" || refused.has(`${type} ${name}`)) return [];
      return [{ type, name, reason: `${ORPHANED}${missing}`, suggestion: null }];
    });
  } finally {
    database.close();
  }
}

/** SQLite looks at what views and triggers name when a table is renamed. Keeps what is complete. */
function missingTable(database: DatabaseSync, sql: string): string | null {
  database.exec("savepoint made");
  try {
    database.exec(sql);
    database.exec("alter table hs_probe rename to hs_probed; alter table hs_probed rename to hs_probe");
    return null;
  } catch (error) {
    database.exec("rollback to made");
    return /no such table: (?:main\.)?(.+)$/.exec(reasonOf(error))?.[1] ?? null;
  } finally {
    database.exec("release made");
  }
}

const isVirtual = ({ sql }: Definition): boolean => /^\s*create\s+virtual\b/i.test(sql);

/** Excludes the storage of virtual tables, and what belongs to tables that are left out. */
function definitionsOf(source: SourceFile, without: readonly string[]): readonly Definition[] {
  const excluded = new Set([...source.tables("shadow"), ...without]);
  return source.definitions().filter(({ name, table }) => !excluded.has(name) && !excluded.has(table));
}

/** Checks a definition alone in an empty database; an index, view or trigger together with its table. */
function violationOf(source: SourceFile, sql: string, { type, name, table }: Definition): string | null {
  // The store does not judge the names of its own tables.
  if (isSystemName(name)) return RESERVED_NAME;
  const database = new DatabaseSync(":memory:", { enableForeignKeyConstraints: false });
  try {
    const [base] =
      type === "table" || type === "view" ? [] : source.definitions().filter((other) => other.name === table);
    // The check of the table itself reports the table's problems.
    if (base) database.exec(base.sql);
    if (type === "trigger") addOtherTables(database, source, { sql, table });
    database.exec(sql);
    const violations = findViolations(new SqliteConnection(database));
    return violations.find((found) => found.type === type && found.name === name)?.reason ?? null;
  } catch (error) {
    return `it cannot be created by itself: ${reasonOf(error)}`;
  } finally {
    database.close();
  }
}

/** A trigger that writes a virtual table has more rules, for which the store compiles it. */
function addOtherTables(database: DatabaseSync, source: SourceFile, trigger: Pick<Definition, "sql" | "table">): void {
  const others = definitionsOf(source, [trigger.table]).filter(({ type }) => type === "table" || type === "view");
  if (!others.some((other) => isVirtual(other) && foldName(trigger.sql).includes(foldName(other.name)))) return;
  for (const { sql } of others) tryToCreate(database, sql);
}

function suggestTable(source: SourceFile, definition: Definition): string | null {
  const key = keyOf(source, definition.name);
  const plain = withFewerClauses(withReferredColumns(source, definition.sql)).at(-1) ?? "";
  const sql = getsNumber(source, definition.name)
    ? withRowid(key.length === 0 ? plain : withUniqueKey(plain, key), source)
    : withStrictKey(plain, key, (column) => missingType(source, definition.name, column));
  return sql !== null && violationOf(source, sql, definition) === null ? sql : null;
}

/** A literal, or a foreign key with its table and the parenthesis of its columns. */
const REFERENCES = new RegExp(String.raw`--[^\n]*|'(?:[^']|'')*'|\breferences\b\s*(${NAME})(\s*\()?`, "gi");

/** A foreign key without columns means the primary key of its table, also if that is a new one. */
const withReferredColumns = (source: SourceFile, sql: string): string =>
  sql.replaceAll(REFERENCES, (whole, name?: string, columns?: string) => {
    if (name === undefined || columns !== undefined) return whole;
    const key = keyOf(source, unquoted(name));
    return key.length > 0 && getsNumber(source, unquoted(name)) ? `${whole} (${key.map(quoteName).join(", ")})` : whole;
  });

const misdirected = (source: SourceFile, { type, sql }: Definition): string | null =>
  type === "table" && withReferredColumns(source, sql) !== sql
    ? "it must name the columns that it refers to, because their table gets a new key"
    : null;

/** Whether rows get a number as their key: they have none, or one that does not compare bytes. */
const getsNumber = (source: SourceFile, table: string): boolean =>
  keyOf(source, table).length === 0 || hasCollatedKey(source, table);

/** Keeps the key as it is, collation included, beside a new one that compares bytes. That one needs a table with rowids. */
function withUniqueKey(sql: string, key: readonly string[]): string {
  const numbered = sql.replace(WITHOUT_ROWID, (_, before = "", after = "") => `)${before}${after}`);
  const open = sql.indexOf("(");
  const parts = partsOf(numbered.slice(open + 1)).map((part) => {
    if (/^\s*(?:constraint\s+\S+\s+)?primary\s+key\b/i.test(part)) return part.replace(PRIMARY_KEY, "unique");
    if (PRIMARY_KEY.test(part)) return part.replace(PRIMARY_KEY, "not null unique");
    // `without rowid` has kept NULL out of the key.
    return numbered !== sql && key.some((name) => isColumn(part, name)) ? withNotNull(part) : part;
  });
  return `${sql.slice(0, open + 1)}${parts.join(",")}`;
}

const WITHOUT_ROWID = /\)(?:(\s*strict)\s*,)?\s*without\s+rowid(?:\s*,(\s*strict))?\s*$/i;

const PRIMARY_KEY = /\bprimary\s+key\b(?:\s+(?:asc|desc)\b)?/i;

const NUMBERED = ". Its key keeps the collation and stays unique, beside a new key that `select *` then includes";

/**
 * Turns the file's rowids into a real key column, which `hotspare import` fills. It counts, so that no new row gets
 * the id of a deleted one. Its name is new in the file: in a subquery it would hide a column of another table.
 */
function withRowid(sql: string, source: SourceFile): string | null {
  const definitions = source.definitions();
  const name = ["id", "row_id", "row_key", "imported_row_id"].find(
    (free) => !definitions.some((other) => mentions(other.sql, free)),
  );
  return name === undefined ? null : sql.replace("(", `(${name} integer primary key autoincrement, `);
}

/** Returns the type for a column of a key that has none, if all its values have the same one. Otherwise an empty text. */
function missingType({ database }: SourceFile, table: string, column: string): string {
  const declared = database.prepare("select type from pragma_table_xinfo(?) where name = ?").get(table, column);
  if (declared?.["type"] !== "") return "";
  const types = database
    .prepare(`select distinct typeof(${quoteName(column)}) as type from ${quoteName(table)} limit 2`)
    .all();
  const [only] = types.length === 1 ? types.map(({ type }) => String(type)) : [];
  // SQLite would number the rows of an `integer` key, which it did not in the file.
  return { integer: " int", text: " text", real: " real" }[only ?? ""] ?? "";
}

function withStrictKey(sql: string, key: readonly string[], typeOf: (column: string) => string): string {
  const open = sql.indexOf("(");
  const parts = partsOf(sql.slice(open + 1));
  const fixed = parts.map((part) => {
    const column = key.find((name) => isColumn(part, name));
    if (column !== undefined) return strictColumn(part.replace(COLUMN_NAME, `$&${typeOf(column)}`));
    return /^\s*(?:constraint\s+\S+\s+)?primary\s+key\b/i.test(part) ? withoutCollation(part) : part;
  });
  return `${sql.slice(0, open + 1)}${fixed.join(",")}`;
}

const withoutCollation = (part: string): string => part.replaceAll(/\s+collate\s+["`[]?\w+["`\]]?/gi, "");

function strictColumn(part: string): string {
  const binary = withoutCollation(part).replace(
    /(?<=\S\s+)(?:(?:big|small)?serial|\w*int\w*\s+auto_increment)(?=\s+primary\s+key\b)/i,
    "integer",
  );
  return /\binteger\s+primary\s+key\b/i.test(binary) ? binary : withNotNull(binary);
}

function withNotNull(part: string): string {
  if (/\bnot\s+null\b/i.test(part)) return part;
  const [, name = "", rest = ""] =
    /^(\s*(?:"[^"]*"|`[^`]*`|\[[^\]]*\]|\w+)(?:\s+\w+(?:\s*\([\d\s,]*\))?)??)((?:\s+(?:primary|unique|check|default|references|collate|constraint)\b[\s\S]*|\s*(?:\)[\s\S]*)?))$/i.exec(
      part,
    ) ?? [];
  return name === "" ? part : `${name} not null${rest}`;
}
