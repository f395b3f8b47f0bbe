/**
 * Runs an entry of the application's schema on the primary, and returns the operations for the other hosts.
 *
 * They run the same statements that create, alter or drop, because a session records nothing across such a statement,
 * and those that fill a derived table (`derived-tables.ts`). Every other statement gets its own session, and its rows
 * are published: defaults with time or random values, and ids that depend on the order of rows, are then the same on
 * all hosts.
 */
import { MAX_RECORD_BYTES } from "../../../shared/formats/journal/record-codec.ts";
import type { Operation } from "../../../shared/formats/journal/record.ts";
import { applyOperations, runSql } from "./apply-operations.ts";
import type { SqliteConnection } from "../sqlite/connection.ts";
import { placesIn } from "../sqlite/sql-tokens.ts";
import { differsByHost, INTERNAL, type AuthorizerMode } from "../sqlite/authorizer.ts";
import { mendRealKeys } from "../changes/mend-real-keys.ts";
import { publishedChanges } from "../changes/published-changes.ts";
import { RowHistory } from "../changes/row-history.ts";
import { findViolations } from "../schema/schema-rules.ts";
import type { SchemaView } from "../schema/schema-view.ts";
import { withoutDerived } from "../changes/without-derived.ts";
import { countersOf } from "./id-counters.ts";

/** Runs the entry. Call it inside a transaction on the applier, and roll that back if it throws. */
export function runEntry(connection: SqliteConnection, view: SchemaView, sql: string): readonly Operation[] {
  const operations: Operation[] = [];
  // Successive definitions are published as one text.
  let definitions = "";
  const endDefinitions = (): void => {
    if (definitions !== "") operations.push({ type: "sql", sql: definitions, parameters: [] });
    definitions = "";
  };
  let rest = sql;
  for (;;) {
    const mode: AuthorizerMode = {
      type: "schema",
      sql,
      rest,
      indirect: indirectSql(connection),
      repeated: "definitions",
    };
    connection.authorizer.derived = view.derived;
    const statement = guarded(connection, mode, () => compileFirst(connection, rest, sql));
    if (statement === null) break;
    rest = rest.slice(statement.sql.length);
    if (statement.repeats) {
      guarded(connection, mode, () => runSql(connection, view, { type: "sql", sql: statement.sql, parameters: [] }));
      definitions += statement.sql;
      continue;
    }
    const changes = changesOf(connection, view, mode, statement.sql);
    if (changes.length === 0) continue;
    endDefinitions();
    operations.push(...changes);
  }
  endDefinitions();
  return operations;
}

/**
 * Publishes the whole entry, which every host then runs, as in the first record format. For entries whose rows do not
 * fit into a record.
 */
export function runWholeEntry(connection: SqliteConnection, view: SchemaView, sql: string): readonly Operation[] {
  let rest = sql;
  for (;;) {
    const mode: AuthorizerMode = { type: "schema", sql, rest, indirect: indirectSql(connection), repeated: "entry" };
    connection.authorizer.derived = view.derived;
    const statement = guarded(connection, mode, () => compileFirst(connection, rest, sql));
    if (statement === null) break;
    rest = rest.slice(statement.sql.length);
    if (!statement.repeats) refuseChance(connection, statement.sql);
    guarded(connection, mode, () => runSql(connection, view, { type: "sql", sql: statement.sql, parameters: [] }));
  }
  return [{ type: "sql", sql, parameters: [] }];
}

const INDIRECT = "select group_concat(sql, char(10)) as text from sqlite_schema where type in ('view', 'trigger')";
const indirectSql = (connection: SqliteConnection): string =>
  String(connection.prepareInternal(INDIRECT).get()?.["text"] ?? "");

/**
 * Refuses functions with random or time values in defaults and triggers. The authorizer does not always see those, but
 * SQLite's bytecode does.
 */
function refuseChance({ database }: SqliteConnection, sql: string): void {
  const definitions = database.prepare("select group_concat(sql, char(10)) as text from sqlite_schema").get()?.["text"];
  for (const { opcode, p4 } of database.prepare(`explain ${sql.replace(BEFORE_STATEMENT, "")}`).iterate()) {
    const name = /Func/.test(String(opcode)) ? String(p4).replace(/\(.*/s, "") : "";
    if (!differsByHost(name, `${sql}\n${String(definitions)}`)) continue;
    throw new Error(
      `${name}() in a default or trigger returns a different value on every host, and every host runs an entry whose changes exceed one record; set the column explicitly, or fill the table with writes`,
    );
  }
}

const BEFORE_STATEMENT = /^(?:[\s;]|--[^\n]*(?:\n|$)|\/\*[\s\S]*?\*\/)+/;

interface FirstStatement {
  /** The statement with the comments before it. */
  readonly sql: string;
  /** Whether every host runs the statement by itself. */
  readonly repeats: boolean;
}

/** Returns the first statement of the rest of an entry, or `null` if there is none. SQLite compiles it and reports where it ends. */
function compileFirst({ database, authorizer }: SqliteConnection, rest: string, entry: string): FirstStatement | null {
  try {
    const { sourceSQL } = database.prepare(rest);
    refusePlaces(sourceSQL);
    return { sql: sourceSQL, repeats: authorizer.repeats };
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ERR_INVALID_ARG_VALUE") return null;
    if (error instanceof Error && NOT_SQL.test(error.message)) error.message += whichStatement(rest, entry);
    throw error;
  }
}

/** Other errors of SQLite name a table or a column. */
const NOT_SQL = /syntax error$|^incomplete input$|^unrecognized token/;
const SHOWN_LETTERS = 60;

/** Returns nothing for an entry of one statement. */
function whichStatement(rest: string, entry: string): string {
  if (rest === entry && !/;\s*\S/.test(entry)) return "";
  const statement = rest.replace(BEFORE_STATEMENT, "");
  const line = entry.slice(0, entry.length - statement.length).split("\n").length;
  const [start = ""] = statement.slice(0, SHOWN_LETTERS).split("\n");
  return `, in the statement that begins in line ${line} of its SQL: ${start.trim()}`;
}

/** SQLite would take NULL, and an entry that has run can never be corrected. */
function refusePlaces(sql: string): void {
  const { values, names } = placesIn(sql);
  if (values + names.length > 0)
    throw new Error(`it has the place ${names[0] ?? "?"}, but an entry takes no values: write them into its SQL`);
}

function changesOf(
  connection: SqliteConnection,
  view: SchemaView,
  mode: AuthorizerMode,
  sql: string,
): readonly Operation[] {
  const { historyTables } = view;
  const history = historyTables.length === 0 ? null : new RowHistory(connection, historyTables);
  try {
    const changeset = mendedChangesOf(connection, view, mode, sql);
    return publishedChanges(changeset, { view, connection, history, maxBytes: MAX_RECORD_BYTES });
  } finally {
    history?.close();
  }
}

function mendedChangesOf(
  connection: SqliteConnection,
  view: SchemaView,
  mode: AuthorizerMode,
  sql: string,
): Uint8Array {
  if (view.realKeys.size === 0) return withoutDerived(record(connection, mode, sql), view.derived);
  // The correction of such a change set needs the state before it, which only a savepoint has.
  refuseKeyless(connection);
  connection.runInternal("savepoint hs_entry");
  const changeset = withoutDerived(record(connection, mode, sql), view.derived);
  const counters = view.countsIds ? countersOf(connection) : null;
  connection.runInternal("rollback to hs_entry");
  const mended = mendRealKeys(changeset, view, connection, "publish");
  if (mended.byteLength > 0) {
    applyOperations(connection, view, [{ type: "changes", schema: view.fingerprint, changeset: mended }]);
  }
  // Change sets do not contain the counters.
  if (counters) applyOperations(connection, view, [counters]);
  connection.runInternal("release hs_entry");
  return mended;
}

function record(connection: SqliteConnection, mode: AuthorizerMode, sql: string): Uint8Array {
  const session = connection.database.createSession();
  try {
    guarded(connection, mode, () => connection.database.exec(sql));
    return session.changeset();
  } finally {
    session.close();
  }
}

function guarded<T>({ authorizer }: SqliteConnection, mode: AuthorizerMode, run: () => T): T {
  authorizer.mode = mode;
  authorizer.refusal = null;
  authorizer.repeats = false;
  try {
    return run();
  } finally {
    authorizer.mode = INTERNAL;
  }
}

/** Refuses rows without a key: no change set contains them, so the rollback to the savepoint would lose them. */
function refuseKeyless(connection: SqliteConnection): void {
  const violation = findViolations(connection).find(({ type }) => type === "table");
  if (!violation) return;
  const { name, reason } = violation;
  throw new Error(
    `table ${name}: ${reason}. With a real column in a primary key, this rule also applies within an entry`,
  );
}
