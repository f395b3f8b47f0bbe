/**
 * Marks an unfinished import with an entry of `hs_schema` that no application knows. So the rule for outdated
 * applications prevents every host from serving the pool. The fence that begins the import sets the mark, and the
 * record that ends it removes it: every state in between has it.
 */
import { sha256 } from "../../shared/hash.ts";
import { IMPORT_MARK, isImportMark, type JournalRecord } from "../../shared/formats/journal/record.ts";
import type { Sha256 } from "../../shared/ids.ts";
import type { SqliteConnection } from "./sqlite/connection.ts";
import type { SchemaEntry } from "./schema/schema-entries.ts";

const SQL = "-- an import that is not finished";
const SQL_HASH = sha256(SQL);

/**
 * Returns the schema entry that an importing host puts before the application's. `content`: hash of everything to
 * import.
 */
export const importMark = (content: Sha256): SchemaEntry => ({ id: `${IMPORT_MARK}${content}`, sql: SQL });

/** The operation that ends an import. It removes the first entry, so that the application's own ones begin with 1. */
export const FINISH_IMPORT = "delete from hs_schema where position = 1; update hs_schema set position = position - 1";

/**
 * Sets the mark if `record` contains one, and returns whether it did. Call it inside the transaction that applies the
 * record.
 */
export function setImportMark(connection: SqliteConnection, record: JournalRecord): boolean {
  const id = record.kind === "fence" ? record.fence.schema[0] : undefined;
  if (id === undefined || !isImportMark(id)) return false;
  connection.runInternal("insert or ignore into hs_schema (position, id, sql_hash) values (1, ?, ?)", id, SQL_HASH);
  return true;
}
