/**
 * Applies the operations of a record to a copy of the state. Call it inside a transaction on the applier, and roll that
 * back if it throws: a record is applied completely or not at all.
 *
 * Change sets contain all effects, including those of triggers and cascades, which must not act again. So foreign keys
 * are off on the applier, and triggers are removed while a change set is applied and restored in the same transaction.
 * (An authorizer that answers IGNORE would stop their inserts and updates, but not their deletes.)
 */
import { constants, type DatabaseSync } from "node:sqlite";
import type { Operation } from "../../../shared/formats/journal/record.ts";
import { unreachable } from "../../../shared/errors.ts";
import { runStatement, type SqliteConnection } from "../sqlite/connection.ts";
import { setCounters } from "./id-counters.ts";
import { readStaged } from "./staged-changes.ts";
import { mendRealKeys } from "../changes/mend-real-keys.ts";
import { orderChanges } from "../changes/order-changes.ts";
import type { SchemaView } from "../schema/schema-view.ts";
import { shapeOf } from "../schema/table-shape.ts";
import { readChanges, readRows, type RowChange } from "../changes/read-changes.ts";
import { rowStatement } from "../changes/row-statement.ts";

/** @throws {Error} if an operation cannot be applied; the message gives the reason */
export function applyOperations(
  connection: SqliteConnection,
  view: SchemaView,
  operations: readonly Operation[],
): void {
  for (const operation of operations) {
    switch (operation.type) {
      case "changes":
        applyChanges(connection, view, operation);
        break;
      case "staged":
        applyChanges(connection, view, { schema: operation.schema, changeset: readStaged(connection, operation) });
        break;
      case "sql":
        runSql(connection, view, operation);
        break;
      case "counters":
        setCounters(connection, operation.counters);
        break;
      case "mark":
        // A mark changes nothing. The caller hashes the state there.
        break;
      default:
        unreachable(operation);
    }
  }
}

export function runSql(
  { database }: SqliteConnection,
  view: SchemaView,
  { sql, parameters }: Operation & { readonly type: "sql" },
): void {
  // Even a statement that failed may have changed the schema.
  view.forget();
  if (parameters.length === 0) database.exec(sql);
  else runStatement(database.prepare(sql), ...parameters);
}

function applyChanges(
  connection: SqliteConnection,
  view: SchemaView,
  { schema, changeset }: Pick<Operation & { readonly type: "changes" }, "schema" | "changeset">,
): void {
  if (schema !== view.fingerprint) {
    throw new Error(`the change set was made on the schema ${schema}, this copy has ${view.fingerprint}`);
  }
  const { database } = connection;
  const { triggers } = view;
  for (const { drop } of triggers) database.exec(drop);
  const conflicts = applyOrConflicts(database, changeset);
  if (conflicts && !appliesOtherwise(connection, view, changeset, conflicts)) {
    throw new Error(`the change set conflicts with this copy (${conflicts.map(conflictName).join(", ")})`);
  }
  for (const { create } of triggers) database.exec(create);
}

/**
 * Applies a change set. Returns `null` on success; otherwise nothing of it is applied, and the result has the
 * conflicts.
 */
function applyOrConflicts(database: DatabaseSync, changeset: Uint8Array): readonly number[] | null {
  const conflicts: number[] = [];
  const applied = database.applyChangeset(changeset, {
    onConflict: (type) => {
      conflicts.push(type);
      return constants.SQLITE_CHANGESET_ABORT;
    },
  });
  return applied ? null : conflicts;
}

/**
 * Tries the corrected change set, because primaries of earlier versions neither corrected nor ordered theirs. For
 * R-Trees see `applyRows`.
 */
function appliesOtherwise(
  connection: SqliteConnection,
  view: SchemaView,
  changeset: Uint8Array,
  conflicts: readonly number[],
): boolean {
  const mended = orderChanges(mendRealKeys(changeset, view, connection, "apply"), {
    tables: view.uniqueTables,
    connection,
    maxBytes: Number.POSITIVE_INFINITY,
  });
  if (mended !== changeset && applyOrConflicts(connection.database, mended) === null) return true;
  const isOfDerived = view.derived.names.size > 0 && conflicts.includes(CONSTRAINT);
  return isOfDerived && applyRows(connection, mended);
}

const conflictName = (type: number): string => CONFLICTS.get(type) ?? `conflict ${type}`;

/** Missing in the types of Node.js. https://sqlite.org/session/c_changeset_conflict.html */
const CONSTRAINT = 4;
const CONFLICTS: ReadonlyMap<number, string> = new Map([
  [1, "a row has other values"],
  [2, "a row is missing"],
  [3, "a row is there already"],
  [CONSTRAINT, "a constraint fails"],
  [5, "a foreign key fails"],
]);

/**
 * Applies a change set row by row, if SQLite cannot apply it as a whole because of an R-Tree.
 *
 * `insert or ignore` also ignores errors in the statements of its triggers: the row stays, and a box whose minimum
 * exceeds its maximum is left out. On other hosts the triggers of derived tables run for a plain insertion, which fails
 * with such a box. So this function writes the rows with `or ignore`, too. It ignores nothing else: each statement must
 * find and change its row. Returns `false` if a row differs from the change set; other rows may have changed by then.
 */
function applyRows(connection: SqliteConnection, changeset: Uint8Array): boolean {
  let isApplied = true;
  readChanges(changeset, (change) => {
    isApplied &&= applyRow(connection, changeset, change);
  });
  return isApplied;
}

function applyRow(connection: SqliteConnection, changeset: Uint8Array, change: RowChange): boolean {
  const { name } = change.table;
  const table = { name, ...shapeOf(connection, name) };
  const { sql, parameters } = rowStatement(table, readRows(changeset, change), "ignore");
  return runStatement(connection.database.prepare(sql), ...parameters) === 1;
}
