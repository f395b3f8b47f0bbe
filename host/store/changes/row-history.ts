/**
 * Records every change of the rows of some tables, in order. A session has only the difference between before and
 * after, for which other triggers fire than for the changes themselves.
 *
 * Temporary triggers record the changes. SQLite fires them before those of the schema, so each change comes before those
 * that it causes. A rollback also removes the changes from the record. SQLite fires no trigger for a row that REPLACE
 * removes; see `replacing-steps.ts`.
 */
import { assert } from "../../../shared/errors.ts";
import type { HistoryTable } from "../schema/history-tables.ts";
import type { SqliteConnection } from "../sqlite/connection.ts";
import { quoteName } from "../sqlite/sql-tokens.ts";
import { encodedRows, isSameRow, type EncodedRow } from "./encode-row.ts";

/** One change of one row. */
export interface RowStep {
  readonly table: HistoryTable;
  /** `null`: the row is new. */
  readonly before: EncodedRow | null;
  /** `null`: the row is deleted. */
  readonly after: EncodedRow | null;
  /** Places of the columns that an update names, even if their values stay; empty if no trigger depends on them. */
  readonly named: ReadonlySet<number>;
}

export class RowHistory {
  readonly tables: readonly HistoryTable[];
  readonly #connection: SqliteConnection;

  /** Begins to record. */
  constructor(connection: SqliteConnection, tables: readonly HistoryTable[]) {
    this.tables = tables;
    this.#connection = connection;
    const widest = Math.max(...tables.map(({ columns }) => columns.length));
    connection.database.exec(`create temp table hs_steps (place, part, named, ${valueNames(widest).join(", ")})`);
    for (const [at, sql] of tables.flatMap(recordersOf).entries())
      connection.database.exec(`create temp trigger hs_recorder_${at} ${sql}`);
  }

  /** Forgets the changes so far. */
  clear(): void {
    this.#connection.runInternal("delete from temp.hs_steps");
  }

  /** Returns the changes since `clear`; `null` if their rows have more than `maxBytes`. */
  read(maxBytes: number): readonly RowStep[] | null {
    const steps: RowStep[] = [];
    let old: EncodedRow | null = null;
    let bytes = 0;
    const parts = this.#connection.prepareInternal(
      "select rowid as id, place, part, named from temp.hs_steps order by 1",
    );
    for (const { id, place, part, named } of parts.iterate()) {
      const table = this.tables[Number(place)];
      const columns = valueNames(table?.columns.length ?? 0);
      const [row] = encodedRows(this.#connection, columns, "temp.hs_steps where rowid = ?", Number(id));
      assert(table !== undefined && row !== undefined, "each part of a step has its table and its row");
      bytes += row.reduce((sum, value) => sum + value.byteLength, 0);
      if (bytes > maxBytes) return null;
      if (part === "deleted") steps.push({ table, before: row, after: null, named: new Set() });
      if (part === "new") {
        const step = { table, before: old, after: row, named: new Set(named === null ? [] : [Number(named)]) };
        const last = steps.at(-1);
        if (last && isSameUpdate(last, step))
          steps[steps.length - 1] = { ...step, named: new Set([...last.named, ...step.named]) };
        else steps.push(step);
      }
      old = part === "old" ? row : null;
    }
    return steps;
  }

  /** Ends recording. */
  close(): void {
    const { database } = this.#connection;
    const recorders = database.prepare("select name from temp.sqlite_schema where name glob 'hs_recorder_*'").all();
    for (const { name } of recorders) database.exec(`drop trigger temp.${String(name)}`);
    database.exec("drop table temp.hs_steps");
  }
}

/** Returns the triggers of a table without their names. */
function recordersOf({ name, columns, firesByColumn }: HistoryTable, place: number): readonly string[] {
  const record = (part: string, row: "new" | "old", named: number | null): string =>
    `insert into hs_steps (place, part, named, ${valueNames(columns.length).join(", ")})
     values (${place}, '${part}', ${named}, ${columns.map((column) => `${row}.${quoteName(column)}`).join(", ")});`;
  const after = (event: string, body: string): string => `after ${event} on main.${quoteName(name)} begin ${body} end`;
  const update = (named: number | null): string => record("old", "old", named) + record("new", "new", named);
  return [
    after("insert", record("new", "new", null)),
    after("delete", record("deleted", "old", null)),
    ...(firesByColumn
      ? columns.map((column, at) => after(`update of ${quoteName(column)}`, update(at)))
      : [after("update", update(null))]),
  ];
}

/**
 * Returns whether two records are of one update, which each column that it names records. Two updates of a row that
 * change nothing may look like one.
 */
const isSameUpdate = (one: RowStep, other: RowStep): boolean =>
  one.table === other.table &&
  one.named.size > 0 &&
  [...other.named].every((at) => !one.named.has(at)) &&
  isSameRow(one.before, other.before) &&
  isSameRow(one.after, other.after);

const valueNames = (count: number): readonly string[] => Array.from({ length: count }, (_, at) => `v${at}`);
