/** Copies the counters of `autoincrement` keys, so that no id of the file is used again, even if its row was deleted. */
import type { DatabaseSync } from "node:sqlite";
import type { Operation } from "../../../shared/formats/journal/record.ts";
import type { SqliteConnection } from "../../../host/store/sqlite/connection.ts";
import { countersOf, judgeCounters } from "../../../host/store/operations/id-counters.ts";
import type { SourceFile } from "./source/source-file.ts";

/**
 * Call it after the rows of `tables` were copied. `null`: the application has no such keys.
 * @throws {HotspareError} HS_IMPORT_REFUSED if almost all ids are used up.
 */
export function copyCounters(source: SourceFile, state: SqliteConnection, tables: readonly string[]): Operation | null {
  if (!countsIds(state.database)) return null;
  if (countsIds(source.database)) for (const table of tables) raise(state, table, highestOf(source.database, table));
  const reason = judgeCounters(state);
  if (reason !== null) throw source.refusal(reason);
  return countersOf(state);
}

const countsIds = (database: DatabaseSync): boolean =>
  database.prepare("select 1 from sqlite_schema where name = 'sqlite_sequence'").get() !== undefined;

function highestOf(database: DatabaseSync, table: string): bigint {
  const statement = database.prepare(HIGHEST);
  statement.setReadBigInts(true);
  return statement.get(table)?.["highest"] as bigint;
}

/** Also updates tables without a counter, which is harmless. */
function raise(state: SqliteConnection, table: string, highest: bigint): void {
  if (highest <= 0n) return;
  const changes = state.runInternal("update sqlite_sequence set seq = max(seq, ?) where name = ?", highest, table);
  if (changes === 0) state.runInternal("insert into sqlite_sequence (seq, name) values (?, ?)", highest, table);
}

const HIGHEST = `select coalesce(max(seq), 0) as highest from sqlite_sequence
  where name = ? collate nocase and typeof(seq) = 'integer'`;
