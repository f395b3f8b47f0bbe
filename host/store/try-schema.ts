/**
 * Runs the missing schema entries on a copy of the whole state, and removes the copy. So a host finds out whether they
 * suit the rows before it has to serve with them. The copy is a snapshot, so the standby goes on applying records.
 */
import { rmSync, statfsSync } from "node:fs";
import { dirname } from "node:path";
import { backup, DatabaseSync } from "node:sqlite";
import { HotspareError } from "../../shared/errors.ts";
import { RECORD_FORMATS, RICH_SCHEMA_FORMAT } from "../../shared/formats/journal/record-versions.ts";
import { readHead } from "./meta.ts";
import { rowBytesOf, runOperations } from "./run-operations.ts";
import { missingEntries, type SchemaEntry } from "./schema/schema-entries.ts";
import { SchemaView } from "./schema/schema-view.ts";
import { SqliteConnection } from "./sqlite/connection.ts";
import { isFull } from "./sqlite/sqlite-errors.ts";

export interface SchemaTrial {
  /** The store's database. */
  readonly file: string;
  readonly copy: string;
  readonly entries: readonly SchemaEntry[];
}

/** An entry may always make the copy as many times as large as the state. */
const MAX_GROWTH = 2;
const MIB = 1024 * 1024;
/** Room for the entries of a small state. */
const MIN_ROOM_BYTES = 64 * MIB;
/** An entry that fills a new column may need far more. Trials of other pools need the disk, too, and its changes stay in memory. */
const SPARE_SHARE = 1 / 4;
const MAX_SPARE_BYTES = 1024 * MIB;
const PAGES_PER_STEP = 1024;

/**
 * Returns the size of the rows that the entries would put into the journal; 0: unknown.
 * @throws {HotspareError} HS_SCHEMA_REFUSED if an entry fails; HS_DATA_UNSUITABLE if the disk has no room for the trial.
 * The trial begins only if it leaves the host as much as the state has.
 */
export async function trySchema(
  { file, copy, entries }: SchemaTrial,
  maxSpareBytes = MAX_SPARE_BYTES,
): Promise<number> {
  removeCopy(copy);
  const source = new DatabaseSync(file, { readOnly: true });
  try {
    source.exec("begin");
    const pageBytes = pragma(source, "page_size");
    const stateBytes = pragma(source, "page_count") * pageBytes;
    const leastBytes = MAX_GROWTH * stateBytes + MIN_ROOM_BYTES;
    const neededBytes = leastBytes + stateBytes + MIN_ROOM_BYTES;
    const { bavail, bsize } = statfsSync(dirname(copy));
    if (bavail * bsize < neededBytes) {
      const [needed, free] = [neededBytes, bavail * bsize].map((bytes) => Math.ceil(bytes / MIB));
      const reason = `a copy of the state on which to try new schema entries needs ${needed} MiB, and ${free} MiB are free`;
      throw new HotspareError("HS_DATA_UNSUITABLE", { directory: dirname(copy), reason });
    }
    const maxBytes = leastBytes + Math.min(maxSpareBytes, (bavail * bsize - neededBytes) * SPARE_SHARE);
    await backup(source, copy, { rate: PAGES_PER_STEP });
    try {
      return run(copy, entries, Math.ceil(maxBytes / pageBytes));
    } catch (error) {
      // SQLite calls its limit a full disk.
      if (!isFull(error)) throw error;
      const reason = `the entries write more than the trial allows, which is a copy of ${Math.ceil(maxBytes / MIB)} MiB, or the disk has filled up meanwhile`;
      throw new HotspareError("HS_DATA_UNSUITABLE", { directory: dirname(copy), reason }, { cause: error });
    }
  } finally {
    source.close();
    removeCopy(copy);
  }
}

function run(copy: string, entries: readonly SchemaEntry[], maxPages: number): number {
  const database = new DatabaseSync(copy, { enableForeignKeyConstraints: false });
  try {
    database.exec(`pragma journal_mode = delete; pragma synchronous = off; pragma max_page_count = ${maxPages}`);
    const connection = new SqliteConnection(database);
    // A new pool begins with the record format of its cluster, which is not known here.
    const { lsn, writeVersion } = readHead(database) ?? { lsn: 0, writeVersion: 0 };
    const version = lsn === 0 ? RECORD_FORMATS.max : writeVersion;
    connection.begin();
    const missing = missingEntries(connection, entries, version);
    const bounds = { maxBytes: Number.POSITIVE_INFINITY, writeVersion: version };
    const ran = runOperations(connection, new SchemaView(connection), missing, bounds);
    // In an older format every host repeats a large entry, and the journal has only its text.
    return version < RICH_SCHEMA_FORMAT ? 0 : rowBytesOf(ran);
  } finally {
    database.close();
  }
}

const pragma = (database: DatabaseSync, name: string): number =>
  Number(database.prepare(`pragma ${name}`).get()?.[name]);

function removeCopy(copy: string): void {
  for (const suffix of ["", "-journal", "-wal", "-shm"]) rmSync(`${copy}${suffix}`, { force: true });
}
