/**
 * Orders the changes of tables with unique columns so that no row blocks another.
 *
 * SQLite applies a change set in the random order of the session's memory. It postpones a change whose value another
 * row still has, and tries all postponed ones again after each pass. Moving the numbers of a list up by one then takes
 * quadratic time, and rows that exchange the values of two unique columns can never be applied. So an update of such a
 * column is published as a deletion and an insertion, and all deletions of a table come first. Every version of
 * Hotspare can apply that.
 */
import { assert } from "../../../shared/errors.ts";
import type { SqliteConnection } from "../sqlite/connection.ts";
import { encodedRows } from "./encode-row.ts";
import { DELETE, INSERT, readChanges, readRows, type RowChange, type ChangedRow } from "./read-changes.ts";
import { keyParameters, whereKey } from "./row-key.ts";
import { quoteName } from "../sqlite/sql-tokens.ts";
import type { UniqueTable } from "../schema/unique-columns.ts";

export interface OrderOptions {
  readonly tables: ReadonlyMap<string, UniqueTable>;
  /** Sees the state either before or after all changes. */
  readonly connection: SqliteConnection;
  /** Maximum size of the result, because whole rows take more than their changes. */
  readonly maxBytes: number;
}

/** Returns `changeset` itself if no row can block another, or if the result would be too large. */
export function orderChanges(changeset: Uint8Array, { tables, connection, maxBytes }: OrderOptions): Uint8Array {
  if (tables.size === 0 || changeset.byteLength === 0) return changeset;
  const sections: RowChange[][] = [];
  readChanges(changeset, (change) => {
    const section = sections.at(-1);
    if (section?.[0]?.table === change.table) section.push(change);
    else sections.push([change]);
  });
  if (!sections.some((section) => isEntangled(section, tables))) return changeset;
  const bytes = Buffer.from(changeset.buffer, changeset.byteOffset, changeset.byteLength);
  // A list for each table, because `push(...parts)` overflows the stack from some 120,000 rows on.
  const ordered: (readonly Uint8Array[])[] = [];
  let length = 0;
  for (const section of sections) {
    const table = tables.get(section[0]?.table.name ?? "");
    const parts =
      table && isEntangled(section, tables) ? orderSection(section, bytes, table, connection) : [allOf(section, bytes)];
    length += parts.reduce((sum, part) => sum + part.byteLength, 0);
    if (length > maxBytes) return changeset;
    ordered.push(parts);
  }
  return Buffer.concat(ordered.flat());
}

/**
 * Returns whether rows may block each other. A single change cannot, and neither can only deletions or only insertions.
 */
function isEntangled(section: readonly RowChange[], tables: OrderOptions["tables"]): boolean {
  const [first] = section;
  if (!first || section.length < 2 || !tables.has(first.table.name)) return false;
  return first.type === "update" || section.some(({ type }) => type !== first.type);
}

const allOf = (section: readonly RowChange[], bytes: Buffer): Uint8Array =>
  bytes.subarray(section[0]?.table.place.from, section.at(-1)?.place.to);

function orderSection(
  section: readonly RowChange[],
  bytes: Buffer,
  table: UniqueTable,
  connection: SqliteConnection,
): readonly Uint8Array[] {
  const heading = section[0]?.table.place;
  const gone: Uint8Array[] = [];
  const stayed: Uint8Array[] = [];
  const come: Uint8Array[] = [];
  for (const change of section) {
    const own = bytes.subarray(change.place.from, change.place.to);
    if (change.type === "delete") gone.push(own);
    else if (change.type === "insert") come.push(own);
    else {
      const update = readRows(bytes, change);
      if (update.after.some((value, column) => value !== null && table.isUnique[column] === true)) {
        const { deletion, insertion } = splitUpdate(update, readRow(bytes, change, table, connection));
        gone.push(deletion);
        come.push(insertion);
      } else stayed.push(own);
    }
  }
  return [bytes.subarray(heading?.from, heading?.to), ...gone, ...stayed, ...come];
}

/**
 * Splits an update into a deletion and an insertion. An update holds only the key and the changed values; `row` has the
 * others.
 */
function splitUpdate(
  { before, after }: ChangedRow,
  row: readonly Uint8Array[],
): { readonly deletion: Uint8Array; readonly insertion: Uint8Array } {
  const old = row.map((value, column) => before[column] ?? value);
  const next = old.map((value, column) => after[column] ?? value);
  return {
    deletion: Buffer.concat([Buffer.from([DELETE, 0]), ...old]),
    insertion: Buffer.concat([Buffer.from([INSERT, 0]), ...next]),
  };
}

/** Returns the values of the changed row, encoded as in a change set. */
function readRow(
  bytes: Buffer,
  { table, key }: RowChange,
  unique: UniqueTable,
  connection: SqliteConnection,
): readonly Uint8Array[] {
  const rest = `main.${quoteName(table.name)} where ${whereKey(unique.key, key)}`;
  const [row] = encodedRows(connection, unique.columns, rest, ...keyParameters(bytes, key));
  assert(row !== undefined, `the changed row of ${table.name} is there`);
  return row;
}
