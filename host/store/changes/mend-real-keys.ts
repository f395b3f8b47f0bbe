/**
 * Corrects change sets of SQLite's session extension for rows whose primary key has a column of type `real`.
 *
 * SQLite stores 2.0 in such a column as the integer 2. When a row is inserted, the session sees that integer; when the
 * row is updated or deleted, it sees the real. It takes them for the keys of two rows and records a change for each:
 * the insertion of the final row, and the update or deletion of the row in between. No copy can apply both.
 *
 * Whether the row existed before shows which change is correct. That one stays as SQLite wrote it, so that hosts of any
 * version can apply it. The others are removed.
 */
import type { SqliteConnection } from "../sqlite/connection.ts";
import { DELETE, readChanges, type RowChange, type TableChanges, type KeyValue } from "./read-changes.ts";
import { keyParameters, whereKey } from "./row-key.ts";
import type { SchemaView } from "../schema/schema-view.ts";
import { quoteName } from "../sqlite/sql-tokens.ts";

/**
 * - `publish`: this host recorded the change set and has not published it yet.
 * - `apply`: a host without this correction has published the change set, and it does not apply as it is.
 */
export type MendingUse = "publish" | "apply";

/** How a change is corrected. */
type Mending = "left out" | "proven";
type Mendings = Map<RowChange, Mending>;

/** All changes of one row; at least one. */
type RowChanges = readonly [RowChange, ...RowChange[]];

/** Returns `changeset` itself if it needs no correction. `before` must see the state without the changes. */
export function mendRealKeys(
  changeset: Uint8Array,
  { realKeys }: SchemaView,
  before: SqliteConnection,
  use: MendingUse,
): Uint8Array {
  if (realKeys.size === 0 || changeset.byteLength === 0) return changeset;
  const bytes = Buffer.from(changeset.buffer, changeset.byteOffset, changeset.byteLength);
  const changes: RowChange[] = [];
  const rows = new Map<string, [RowChange, ...RowChange[]]>();
  readChanges(changeset, (change) => {
    changes.push(change);
    if (!realKeys.has(change.table.name) || !change.key.some((value) => isWholeReal(bytes, value))) return;
    const name = nameOf(bytes, change);
    const row = rows.get(name);
    if (row) row.push(change);
    else rows.set(name, [change]);
  });
  if (rows.size === 0) return changeset;
  const mendings: Mendings = new Map();
  // Reads the state in one savepoint for all rows; otherwise SQLite would lock the file for each.
  before.runInternal("savepoint hs_mend");
  try {
    for (const row of rows.values()) {
      if (isThere(before, bytes, row[0], realKeys)) mendOldRow(row, use, mendings);
      else mendNewRow(row, mendings);
    }
  } finally {
    before.runInternal("release hs_mend");
  }
  return mendings.size === 0 ? changeset : join(bytes, changes, mendings);
}

/** Corrects the changes of a row that existed before: its update or deletion is correct. */
function mendOldRow(row: RowChanges, use: MendingUse, mendings: Mendings): void {
  const insertions = row.filter(({ type }) => type === "insert");
  for (const insertion of insertions) mendings.set(insertion, "left out");
  // An equal row replaced it. A copy with another row there has diverged and must notice that.
  if (use === "apply" && insertions.length === row.length) mendings.set(row[0], "proven");
}

/** Corrects the changes of a new row: its insertion is correct. Without one, the row no longer exists. */
function mendNewRow(row: RowChanges, mendings: Mendings): void {
  const insertion = row.find(({ type }) => type === "insert");
  for (const change of row) {
    // A single update is not the session's mistake: the copy lacks a row and must notice that.
    const isSpurious = insertion ? change !== insertion : change.type === "delete";
    if (isSpurious) mendings.set(change, "left out");
  }
}

function isThere(
  before: SqliteConnection,
  bytes: Buffer,
  { table, key }: RowChange,
  realKeys: SchemaView["realKeys"],
): boolean {
  const condition = whereKey(realKeys.get(table.name) ?? [], key);
  const statement = before.prepareInternal(`select 1 from main.${quoteName(table.name)} where ${condition}`);
  return statement.get(...keyParameters(bytes, key)) !== undefined;
}

function join(bytes: Buffer, changes: readonly RowChange[], mendings: Mendings): Uint8Array {
  const parts: Uint8Array[] = [];
  let heading: TableChanges | null = null;
  for (const change of changes) {
    const mending = mendings.get(change);
    if (mending === "left out") continue;
    const { table, place } = change;
    if (heading !== table) parts.push(bytes.subarray(table.place.from, table.place.to));
    heading = table;
    const own = bytes.subarray(place.from, place.to);
    if (mending === "proven") parts.push(deletionOf(own));
    parts.push(own);
  }
  return Buffer.concat(parts);
}

/** Returns the deletion of the row that `insertion` inserts. It applies only if every value is the same. */
function deletionOf(insertion: Uint8Array): Uint8Array {
  const deletion = Uint8Array.from(insertion);
  deletion[0] = DELETE;
  return deletion;
}

/** Returns a name for the row that contains all bytes of its key. */
const nameOf = (bytes: Buffer, { table, key }: RowChange): string =>
  key.reduce(
    (name, { type, from, to }) => `${name} ${type} ${to - from} ${bytes.toString("latin1", from, to)}`,
    table.name,
  );

/** Returns whether SQLite stores the value as an integer. */
const isWholeReal = (bytes: Buffer, value: KeyValue): boolean =>
  value.type === "real" && Number.isInteger(bytes.readDoubleBE(value.from));
