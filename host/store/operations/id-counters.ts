/**
 * The counters of `autoincrement` keys. SQLite keeps them in a table without a key, so a session does not record them.
 * Applied rows do not update them either: the id of a row that was inserted and deleted within one record would be used
 * again.
 */
import type { IdCounter, Operation } from "../../../shared/formats/journal/record.ts";
import type { SqliteConnection } from "../sqlite/connection.ts";

/** Returns an operation with all counters, so that every host has the same. */
export function countersOf(connection: SqliteConnection): Operation {
  const statement = connection.prepareInternal("select name, seq from sqlite_sequence order by name, seq");
  statement.setReadBigInts(true);
  const counters = statement.all().map(({ name, seq }): IdCounter => ({ table: String(name), highest: seq as bigint }));
  return { type: "counters", counters };
}

/**
 * Returns how many tables have almost no ids left. Without ids SQLite reports a full disk, and the host would believe
 * it. So a committed state keeps more free ids than one write can have rows.
 */
export const countSpent = (connection: SqliteConnection): number =>
  Number(connection.prepareInternal(`select count(*) as n from sqlite_sequence where seq >= ${LAST_IDS}`).get()?.["n"]);

/**
 * Returns why the counters, which a schema may set, cannot be published; `null` if they can. Call it only if the table
 * exists.
 */
export function judgeCounters(connection: SqliteConnection): string | null {
  const bad = connection.prepareInternal(BAD_COUNTERS).get();
  return bad
    ? `sqlite_sequence: ${String(bad["name"])} must have exactly one counter, an integer below 2^63 - 2^32; if the table may be empty, write coalesce(max(id), 0)`
    : null;
}

/** 2^63 - 2^32. */
const LAST_IDS = "9223372032559808512";
const BAD_COUNTERS = `select name from sqlite_sequence group by name
  having count(*) > 1 or typeof(name) <> 'text' or typeof(max(seq)) <> 'integer' or max(seq) >= ${LAST_IDS}`;

/** Sets the counters. Call it inside the transaction that applies the rows. */
export function setCounters(connection: SqliteConnection, counters: readonly IdCounter[]): void {
  connection.runInternal("delete from sqlite_sequence");
  for (const { table, highest } of counters)
    connection.runInternal("insert into sqlite_sequence (name, seq) values (?, ?)", table, highest);
}
