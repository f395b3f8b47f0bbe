/**
 * Decides what a connection's statements may do. SQLite calls it for every action of a statement that it compiles.
 *
 * A connection keeps one authorizer, because installing another recompiles every statement. Only its mode changes. A
 * statement that was compiled in one mode never runs in another: Hotspare's own statements and the application's have
 * separate caches (`connection.ts`).
 */
import { constants } from "node:sqlite";
import { callsFunction, foldName, withoutComments, withoutDefaults } from "./sql-tokens.ts";
import { isSystemName } from "./system-names.ts";

export type AuthorizerMode =
  /** Hotspare's own statements and operations from the journal: everything is allowed. */
  | { readonly type: "internal" }
  /** Statements of the application inside `read`. */
  | { readonly type: "read" }
  /** Statements of the application inside `write`. */
  | { readonly type: "write" }
  /** An entry of the application's schema, on the primary, before it is journalled. */
  | {
      readonly type: "schema";
      readonly sql: string;
      /** The text from the statement on that SQLite compiles. */
      readonly rest: string;
      /** The definitions of all views and triggers, through which a statement may call a function. */
      readonly indirect: string;
      /**
       * `definitions`: every host runs the definitions, and receives the rows that the other statements change.
       * `entry`: every host runs the whole entry.
       */
      readonly repeated: "definitions" | "entry";
    };

/** One action about which SQLite asks, see https://sqlite.org/c3ref/c_alter_table.html. */
interface Action {
  readonly code: number;
  readonly first: string;
  readonly second: string;
  readonly database: string;
  /** The trigger or view that causes the action; empty if the statement itself does. */
  readonly trigger: string;
}

/** Virtual tables of the schema; see `derived-tables.ts`. */
export interface DerivedTables {
  /** Names as `foldName` returns them. */
  readonly names: ReadonlySet<string>;
  /** The shadow tables in which SQLite keeps their contents. */
  readonly beneath: ReadonlySet<string>;
}

/** One action of a compiled statement, for callers that compile it only to learn its effects. */
export interface Traced extends Pick<Action, "first" | "second" | "trigger"> {
  /** `call`: a call of the function `second`. */
  readonly does: "write" | "select" | "call" | "other";
}

export const INTERNAL: AuthorizerMode = { type: "internal" };

export class SqlAuthorizer {
  mode: AuthorizerMode = INTERNAL;
  /** Reason of the last refusal, for the application's error. Callers reset it to `null`. */
  refusal: string | null = null;
  /** Whether a compiled statement must run on every host. Callers reset it to `false`. */
  repeats = false;
  derived: DerivedTables = { names: new Set(), beneath: new Set() };
  trace: ((traced: Traced) => void) | null = null;

  readonly authorize = (
    code: number,
    first: string | null,
    second: string | null,
    database: string | null,
    trigger: string | null,
  ): number => {
    const action = {
      code,
      first: first ?? "",
      second: second ?? "",
      database: database ?? "",
      trigger: trigger ?? "",
    };
    this.trace?.({ ...action, does: WRITING.has(code) ? "write" : (TRACED.get(code) ?? "other") });
    const writesDerived = this.#writesDerived(action);
    this.repeats ||= DEFINING.has(code) || writesDerived;
    const refusal = writesDerived && this.mode.type === "write" ? REFUSALS.derived : this.#judge(action);
    if (refusal === null) return constants.SQLITE_OK;
    this.refusal = refusal;
    return constants.SQLITE_DENY;
  };

  #judge(action: Action): string | null {
    // Hotspare's own temporary triggers record what the statement changes (`row-history.ts`).
    if (isSystemName(action.trigger)) return null;
    // An R-Tree compiles its writes before it is read. The connection for reads cannot run them.
    if (this.mode.type === "read" && this.derived.beneath.has(action.first)) return null;
    return judge(this.mode, action, this.repeats);
  }

  #writesDerived({ code, first, trigger }: Action): boolean {
    return WRITING.has(code) && trigger === "" && this.derived.names.has(foldName(first));
  }
}

/** Returns why `action` is refused in `mode`; `null` if it is allowed. */
function judge(mode: AuthorizerMode, action: Action, repeats: boolean): string | null {
  switch (mode.type) {
    case "internal":
      return null;
    case "read":
      return judgeRead(action);
    case "write":
      return judgeWrite(action);
    case "schema":
      return (
        judgeSchema(action) ?? (repeats || mode.repeated === "entry" ? judgeDeterminism(mode, action, repeats) : null)
      );
  }
}

function judgeRead(action: Action): string | null {
  if (listsColumns(action) || isOfDerived(action)) return null;
  if (!READING.has(action.code)) return refusalOf(action);
  return judgeNames(action) ?? judgeFunction(action);
}

function judgeWrite(action: Action): string | null {
  if (listsColumns(action) || isOfDerived(action)) return null;
  if (!READING.has(action.code) && !WRITING.has(action.code)) return refusalOf(action);
  if (WRITING.has(action.code) && action.first.startsWith("sqlite_")) return REFUSALS.schema;
  return judgeNames(action) ?? judgeFunction(action);
}

function judgeSchema(action: Action): string | null {
  const allowed = READING.has(action.code) || WRITING.has(action.code) || DEFINING.has(action.code);
  // ALTER TABLE ADD COLUMN checks the existing rows with one of these, and a session reads columns with the other.
  const check = action.code === constants.SQLITE_PRAGMA && CHECKING.has(action.first);
  if (!allowed && !check && !isOfDerived(action)) return refusalOf(action);
  if (action.code === constants.SQLITE_CREATE_VTABLE && !MODULES.has(action.second.toLowerCase()))
    return REFUSALS.virtual;
  return judgeNames(action) ?? judgeFunction(action);
}

/** The session that records a batch reads a table's columns before its first change, and so does `text-columns.ts`. */
const listsColumns = ({ code, first }: Action): boolean => code === constants.SQLITE_PRAGMA && first === "table_xinfo";

/** Derived tables ask for the page size, and whether another connection has changed them. */
const isOfDerived = ({ code, first }: Action): boolean =>
  code === constants.SQLITE_PRAGMA && (first === "data_version" || first === "page_size");

/** Refuses Hotspare's own names, and those that only this connection would see. */
function judgeNames({ code, first, second, database }: Action): string | null {
  if (isSystemName(first) || (NAMES_TABLE_SECOND.has(code) && isSystemName(second))) return REFUSALS.system;
  // ALTER TABLE also updates the (empty) list of temporary tables.
  if (database === "temp" && first !== "sqlite_temp_master") return REFUSALS.temp;
  return null;
}

const judgeFunction = ({ code, second }: Action): string | null =>
  code === constants.SQLITE_FUNCTION && second === "load_extension" ? "extensions cannot be loaded" : null;

/** Returns whether the function returns a different value on every host. `sql`: the text with the call. */
export const differsByHost = (name: string, sql: string): boolean =>
  CHANCE_FUNCTIONS.has(name) || (CLOCK_FUNCTIONS.has(name) && readsClock(sql));

/** Refuses such functions in statements that every host runs, because the results must be equal. */
function judgeDeterminism(
  { sql, rest, indirect }: AuthorizerMode & { readonly type: "schema" },
  { code, second, trigger }: Action,
  repeats: boolean,
): string | null {
  if (code !== constants.SQLITE_FUNCTION || !differsByHost(second, sql)) return null;
  // From version 3.54 on SQLite also asks about the default of each column that a statement defines or reads. Only a
  // write calls a default, and `run-entry.ts` finds that call.
  const isIndirect = repeats && trigger !== "" && callsFunction(indirect, second);
  if (!isIndirect && !callsFunction(withoutDefaults(rest), second)) return null;
  return `${second}() returns a different value on every host; fill the column with a later UPDATE or INSERT, or use it as the column's DEFAULT`;
}

/** These only describe the schema, so "not replicated" would explain nothing. */
const DESCRIBES = /^(?:table_(?:info|list)|index_(?:x?info|list)|foreign_key_list)$/i;

function refusalOfPragma(name: string): string {
  if (DESCRIBES.test(name))
    return `PRAGMA ${name} is not allowed. PRAGMA table_xinfo lists the columns of a table, and sqlite_schema has each definition`;
  return name.toLowerCase() === "foreign_keys"
    ? "PRAGMA foreign_keys is not replicated. Leave it out: foreign keys are off in schema entries, and on in writes"
    : `PRAGMA ${name} is not replicated`;
}

function refusalOf({ code, first }: Action): string {
  if (TEMPORARY.has(code)) return REFUSALS.temp;
  if (DEFINING.has(code)) return REFUSALS.schema;
  switch (code) {
    case constants.SQLITE_TRANSACTION:
    case constants.SQLITE_SAVEPOINT:
      return "each write and each schema entry is one transaction, begun and ended by Hotspare. Leave the statement out, and throw to undo a write";
    case constants.SQLITE_PRAGMA:
      return refusalOfPragma(first);
    case constants.SQLITE_ATTACH:
    case constants.SQLITE_DETACH:
      return "other databases are not part of the pool, and VACUUM is not allowed";
    case constants.SQLITE_ANALYZE:
      return "ANALYZE keeps statistics that are not replicated";
    case constants.SQLITE_INSERT:
    case constants.SQLITE_UPDATE:
    case constants.SQLITE_DELETE:
      return "only `write` changes the state";
    default:
      return `action ${code} on ${first || "nothing"} is not allowed`;
  }
}

const REFUSALS = {
  system: "tables named hs_* belong to Hotspare",
  temp: "temporary tables, indexes, views and triggers are not replicated",
  schema: "only entries in the application's `schema` export change the schema",
  virtual: "only virtual tables of FTS5, its vocabulary and R-Trees are the same on every host",
  derived:
    "only triggers of the indexed table may write a full-text table or R-Tree, so that it is the same on every host",
} as const;

const READING: ReadonlySet<number> = new Set([
  constants.SQLITE_SELECT,
  constants.SQLITE_READ,
  constants.SQLITE_FUNCTION,
  constants.SQLITE_RECURSIVE,
]);

const TRACED: ReadonlyMap<number, Traced["does"]> = new Map([
  [constants.SQLITE_SELECT, "select"],
  [constants.SQLITE_FUNCTION, "call"],
]);

const WRITING: ReadonlySet<number> = new Set([
  constants.SQLITE_INSERT,
  constants.SQLITE_UPDATE,
  constants.SQLITE_DELETE,
]);

const DEFINING: ReadonlySet<number> = new Set([
  constants.SQLITE_CREATE_TABLE,
  constants.SQLITE_CREATE_INDEX,
  constants.SQLITE_CREATE_VIEW,
  constants.SQLITE_CREATE_TRIGGER,
  constants.SQLITE_DROP_TABLE,
  constants.SQLITE_DROP_INDEX,
  constants.SQLITE_DROP_VIEW,
  constants.SQLITE_DROP_TRIGGER,
  constants.SQLITE_ALTER_TABLE,
  constants.SQLITE_REINDEX,
  constants.SQLITE_CREATE_VTABLE,
  constants.SQLITE_DROP_VTABLE,
]);

const MODULES: ReadonlySet<string> = new Set(["fts5", "fts5vocab", "rtree", "rtree_i32"]);

const CHECKING: ReadonlySet<string> = new Set(["quick_check", "table_xinfo"]);

const TEMPORARY: ReadonlySet<number> = new Set([
  constants.SQLITE_CREATE_TEMP_TABLE,
  constants.SQLITE_CREATE_TEMP_INDEX,
  constants.SQLITE_CREATE_TEMP_VIEW,
  constants.SQLITE_CREATE_TEMP_TRIGGER,
  constants.SQLITE_DROP_TEMP_TABLE,
  constants.SQLITE_DROP_TEMP_INDEX,
  constants.SQLITE_DROP_TEMP_VIEW,
  constants.SQLITE_DROP_TEMP_TRIGGER,
]);

/** Actions whose second argument is a table. */
const NAMES_TABLE_SECOND: ReadonlySet<number> = new Set([
  constants.SQLITE_ALTER_TABLE,
  constants.SQLITE_CREATE_INDEX,
  constants.SQLITE_CREATE_TRIGGER,
  constants.SQLITE_DROP_INDEX,
  constants.SQLITE_DROP_TRIGGER,
]);

const CHANCE_FUNCTIONS: ReadonlySet<string> = new Set([
  "random",
  "randomblob",
  "current_date",
  "current_time",
  "current_timestamp",
  "changes",
  "total_changes",
  "last_insert_rowid",
  "sqlite_version",
  "sqlite_source_id",
]);

const CLOCK_FUNCTIONS: ReadonlySet<string> = new Set([
  "date",
  "time",
  "datetime",
  "julianday",
  "unixepoch",
  "strftime",
  "timediff",
]);

/**
 * Finds calls of SQLite's date functions that read the clock or the time zone. SQLite does not report them: the same
 * functions also convert times that they are given. A time that is put together, or comes out of a row, is not found.
 * Returns whether the text has such a call. It may also be a value that only looks like one.
 */
function readsClock(sql: string): boolean {
  const text = withoutComments(sql);
  return CALLS.some((call) => call.test(text));
}

/** One argument: text in quotes, and anything else but a comma. Its bound keeps the search short in any text. */
const ARGUMENT = "(?:'[^']*'|[^,']){0,999}";
const PRESENT = String.raw`[\s(]*'subsec(?:ond)?'`;

/** As a time, 'subsec' is the present; as a later argument it only adds digits. */
const CALLS: readonly RegExp[] = [
  /'(?:now|localtime|utc)'|x'(?:6e|4e)(?:6f|4f)(?:77|57)'/i,
  new RegExp(String.raw`\b(?:date|time|datetime|julianday|unixepoch|timediff)\W?\s*\((?:\s*\)|${PRESENT})`, "i"),
  new RegExp(String.raw`\btimediff\W?\s*\(${ARGUMENT},${PRESENT}`, "i"),
  new RegExp(String.raw`\bstrftime\W?\s*\(${ARGUMENT}(?:\)|,${PRESENT})`, "i"),
];
