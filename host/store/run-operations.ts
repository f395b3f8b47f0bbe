/**
 * Runs operations for the first time, on the primary, before they are journalled. Schema entries are checked by
 * authorizer and rules; purges and operations of an import run unchecked. They run on the applier, as on every other
 * host, so that they have the same effect everywhere.
 */
import { RICH_SCHEMA_FORMAT } from "../../shared/formats/journal/record-versions.ts";
import { assert, HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import { RECORD_ENTRY, type Operation } from "../../shared/formats/journal/record.ts";
import { applyOperations, runSql } from "./operations/apply-operations.ts";
import type { SqliteConnection } from "./sqlite/connection.ts";
import { FINISH_IMPORT } from "./import-mark.ts";
import { countersOf, judgeCounters } from "./operations/id-counters.ts";
import { runEntry, runWholeEntry } from "./operations/run-entry.ts";
import { DROP_STAGED, nextRecordOf, stageEntry, type StagedEntry } from "./operations/staged-changes.ts";
import type { SchemaEntry } from "./schema/schema-entries.ts";
import { findViolation, violationsOf } from "./schema/schema-rules.ts";
import type { SchemaView } from "./schema/schema-view.ts";
import { findBrokenIndex, searchIndexesOf, type SearchIndexes } from "./schema/search-indexes.ts";
import { PURGE_KEYS } from "./idempotency-keys.ts";
import { INDEX_APART, isDamage, isIndexApart, isLocalFailure } from "./sqlite/sqlite-errors.ts";

export interface RunBounds {
  /** Maximum size of the changes by the entries of one record, in bytes. */
  readonly maxBytes: number;
  /** Record format of the pool. */
  readonly writeVersion: number;
}

export interface RunResult {
  /** Operations to publish. */
  readonly published: readonly Operation[];
  /** The unfinished entry, with which the next call continues after this record is committed; `null`: none. */
  readonly staged: StagedEntry | null;
}

/**
 * Runs the operations. Call it inside a transaction, and roll that back if it throws. Entries that together exceed
 * `maxBytes` are left for the next call. An entry that exceeds it alone takes several calls, and `staged` has its
 * progress. @throws {HotspareError} HS_SCHEMA_REFUSED
 */
export function runOperations(
  connection: SqliteConnection,
  view: SchemaView,
  operations: readonly Operation[],
  { staged = null, ...bounds }: RunBounds & { readonly staged?: StagedEntry | null },
): RunResult {
  const [first] = operations;
  if (first?.type === "sql" && first.sql === staged?.sql) return goOn(connection, view, staged);
  const hasEntries = operations.some((operation) => operation.type === "sql" && !OWN_STATEMENTS.has(operation.sql));
  const known = new Set(hasEntries ? [...violationsOf(connection, bounds.writeVersion), ...flawsOf(view)] : []);
  const searches = hasEntries ? searchIndexesOf(connection) : null;
  return runNew(connection, view, operations, { ...bounds, known, searches });
}

interface NewBounds extends RunBounds {
  /** What the rules refuse in the schema before the operations. An earlier version accepted it. */
  readonly known: ReadonlySet<string>;
  /** The full-text indexes before the operations; `null`: these have no entries, or further entries follow. */
  readonly searches: SearchIndexes | null;
}

/** What the triggers of full-text tables and R-Trees lack. */
const flawsOf = (view: SchemaView): readonly string[] => view.historyTables.flatMap(({ flaws }) => flaws);

/** Applies the next part of an entry, in the same way as every other host. */
function goOn(connection: SqliteConnection, view: SchemaView, staged: StagedEntry): RunResult {
  const { operations, rest } = nextRecordOf(staged);
  applyOperations(connection, view, operations);
  return { published: operations, staged: rest };
}

function runNew(
  connection: SqliteConnection,
  view: SchemaView,
  operations: readonly Operation[],
  bounds: NewBounds,
): RunResult {
  const { maxBytes, writeVersion, known, searches } = bounds;
  const published: Operation[] = [];
  /** The entry that caused each flaw. */
  const causes = new Map<string, string>();
  let roomBytes = maxBytes;
  let isRepeated = false;
  let lastId = "";
  for (const [index, operation] of operations.entries()) {
    if (operation.type !== "sql" || OWN_STATEMENTS.has(operation.sql)) {
      runOwn(connection, view, operation);
      published.push(operation);
      if (operation.type === "changes" && view.countsIds) published.push(countersOf(connection));
      if (!isRepeated) continue;
      // Every host publishes the hash of its result, and one with another hash restores.
      published.push({ type: "mark" });
      break;
    }
    const entry = { connection, view, sql: operation.sql, id: entryId(operations[index + 1]), writeVersion, known };
    let changes = judged(entry, () => runEntry(connection, view, entry.sql));
    if (bytesOf(changes) > roomBytes) {
      beginAnew(connection, view);
      // The entry begins the next record, or takes several.
      if (index > 0) return runNew(connection, view, operations.slice(0, index), { ...bounds, searches: null });
      if (writeVersion >= RICH_SCHEMA_FORMAT) {
        const complete = [...changes, ...operations.slice(1, 2)];
        return goOn(connection, view, stageEntry(entry.sql, complete, Math.min(maxBytes, PART_BYTES)));
      }
      isRepeated = true;
      changes = judged(entry, () => runWholeEntry(connection, view, entry.sql));
    }
    roomBytes -= bytesOf(changes);
    for (const change of changes) published.push(change);
    lastId = entry.id;
    for (const flaw of flawsOf(view)) causes.set(flaw, causes.get(flaw) ?? entry.id);
  }
  // A later entry may add what an earlier one lacks, so that an application can repair entries that it must not change.
  const flaw =
    searches &&
    (flawsOf(view).find((reason) => !known.has(reason)) ??
      (isRepeated ? null : findBrokenIndex(searches, searchIndexesOf(connection))));
  if (flaw !== null) throw new HotspareError("HS_SCHEMA_REFUSED", { id: causes.get(flaw) ?? lastId, reason: flaw });
  return { published, staged: null };
}

function runOwn(connection: SqliteConnection, view: SchemaView, operation: Operation): void {
  if (operation.type === "sql") runSql(connection, view, operation);
  else applyOperations(connection, view, [operation]);
}

interface Entry extends SchemaEntry, Pick<NewBounds, "writeVersion" | "known"> {
  readonly connection: SqliteConnection;
  readonly view: SchemaView;
}

/**
 * Undoes everything in this transaction. It begins a new one, because after the rollback of a full-text table to a
 * savepoint SQLite cannot commit.
 */
function beginAnew(connection: SqliteConnection, view: SchemaView): void {
  connection.rollback();
  connection.begin();
  view.forget();
}

const RENAME =
  "Hotspare needs that name. Rename yours in an entry before this one, as with `alter table … rename to …`. If you import a file, add that entry and this one only after the import";

function judged(
  { connection, view, id, writeVersion, known }: Entry,
  run: () => readonly Operation[],
): readonly Operation[] {
  try {
    const changes = run();
    const violation =
      findViolation(connection, writeVersion, known) ?? (view.countsIds ? judgeCounters(connection) : null);
    if (violation !== null) throw new HotspareError("HS_SCHEMA_REFUSED", { id, reason: violation });
    return view.countsIds ? [...changes, countersOf(connection)] : changes;
  } catch (error) {
    if (isHotspareError(error) || isLocalFailure(error) || isDamage(error)) throw error;
    const found = isIndexApart(error) ? INDEX_APART : (connection.authorizer.refusal ?? reasonOf(error));
    // Users cannot correct the entries that Hotspare exports.
    const reason = id.startsWith("hotspare-") && found.endsWith("already exists") ? `${found}. ${RENAME}` : found;
    throw new HotspareError("HS_SCHEMA_REFUSED", { id, reason }, { cause: error });
  }
}

const bytesOf = (operations: readonly Operation[]): number =>
  operations.reduce((sum, operation) => sum + (operation.type === "changes" ? operation.changeset.byteLength : 0), 0);

/** Returns the size of the rows that go into the journal, with those of later records of an unfinished entry. */
export function rowBytesOf({ published, staged }: RunResult): number {
  const values = published.flatMap((operation) => (operation.type === "sql" ? operation.parameters : []));
  const parts = [...values.filter((value) => value instanceof Uint8Array), ...(staged?.parts ?? [])];
  return parts.reduce((sum, part) => sum + part.byteLength, bytesOf(published));
}

/** Returns the id of an entry from the operation that records it. */
function entryId(next: Operation | undefined): string {
  assert(next?.type === "sql" && next.sql === RECORD_ENTRY, "an entry of the schema is followed by its record");
  return String(next.parameters[1]);
}

/** Statements of Hotspare itself. */
export const OWN_STATEMENTS: ReadonlySet<string> = new Set([RECORD_ENTRY, PURGE_KEYS, FINISH_IMPORT, DROP_STAGED.sql]);

/** Maximum size of one part of an entry that does not fit into a record, in bytes. */
const PART_BYTES = 16 * 1024 * 1024;
