/** Table of file entries in the state; they name contents. Paths are compared by their bytes. */
import { HotspareError } from "../../../shared/errors.ts";
import type { Commit } from "../../store/store.ts";
import { blob, hex, removeReference } from "./content-table.ts";
import type { FileEntry, FilePlace, StoredContent } from "../files.ts";
import type { Db, Row } from "../../store/sqlite/db.ts";

export interface EntryPage {
  readonly from: string;
  readonly after: string;
  readonly limit: number;
}

export const MAX_FOLDER_BYTES = 512;
export const MAX_FILE_PATH_BYTES = 1024;
const MAX_TYPE_LENGTH = 255;
const COLUMNS = "folder, path, sha256, bytes, type, lsn";

export function findEntry(db: Db, { folder, path }: FilePlace): FileEntry | null {
  const row = db
    .prepare(`select ${COLUMNS} from file_entries where folder = ? and path = ? and sha256 is not null`)
    .get(folder, path);
  return row === undefined ? null : entryOf(row);
}

/** Writes an entry. The content must already have the reference for it; the reference of the previous content ends. */
export function putEntry(
  db: Db,
  commit: Commit,
  place: FilePlace & { readonly type: string },
  content: StoredContent,
): FileEntry {
  const { folder, path, type } = checkPlace(place);
  const before = findEntry(db, place);
  const { sha256, bytes } = content;
  writeEntry(db, commit, { folder, path, type, sha256: blob(sha256), bytes });
  if (before !== null) removeReference(db, hex(blob(before.sha256)), commit.logTimeMs);
  return { folder, path, type, sha256, bytes, lsn: commit.lsn };
}

/** Deletes an entry and leaves a tombstone. */
export function deleteEntry(db: Db, commit: Commit, place: FilePlace): FileEntry | null {
  const before = findEntry(db, place);
  if (before === null) return null;
  const { folder, path, type } = before;
  writeEntry(db, commit, { folder, path, type, sha256: null, bytes: 0 });
  removeReference(db, hex(blob(before.sha256)), commit.logTimeMs);
  return before;
}

/** Removes up to `most` entries and tombstones of a folder without leaving tombstones; returns how many. */
export function clearEntries(db: Db, commit: Commit, folder: string, most: number): number {
  const gone = db
    .prepare(
      `delete from file_entries where folder = ? and path in (select path from file_entries where folder = ? limit ?)
       returning sha256`,
    )
    .all(folder, folder, most);
  for (const { sha256 } of gone) if (sha256 !== null) removeReference(db, hex(sha256), commit.logTimeMs);
  return gone.length;
}

/**
 * Lists entries. The later of the two lower bounds comes first in the query; otherwise SQLite would read all earlier
 * pages.
 */
export function* listEntries(db: Db, folder: string, { from, after, limit }: EntryPage): Generator<FileEntry> {
  const rows = db
    .prepare(
      `select ${COLUMNS} from file_entries
       where folder = ? and path >= max(?, ?) and path > ? and sha256 is not null order by path limit ?`,
    )
    .iterate(folder, from, after, after, limit);
  for (const row of rows) yield entryOf(row);
}

interface EntryRow extends FilePlace {
  readonly type: string;
  readonly sha256: Uint8Array | null;
  readonly bytes: number;
}

function writeEntry(db: Db, { lsn, logTimeMs }: Commit, { folder, path, type, sha256, bytes }: EntryRow): void {
  db.prepare(
    `insert into file_entries (folder, path, sha256, bytes, type, lsn, log_time_ms) values (?, ?, ?, ?, ?, ?, ?)
     on conflict (folder, path) do update set sha256 = excluded.sha256, bytes = excluded.bytes, type = excluded.type,
       lsn = excluded.lsn, log_time_ms = excluded.log_time_ms`,
  ).run(folder, path, sha256, bytes, type, lsn, Math.floor(logTimeMs));
}

/** @throws {HotspareError} HS_ID_INVALID */
export function checkPlace<Place extends FilePlace & { readonly type: string }>(place: Place): Place {
  checkText("folder", place.folder, MAX_FOLDER_BYTES);
  checkText("file path", place.path, MAX_FILE_PATH_BYTES);
  checkText("media type", place.type, MAX_TYPE_LENGTH);
  return place;
}

function checkText(what: string, text: unknown, most: number): void {
  if (typeof text !== "string") {
    const found = text === null || text === undefined ? String(text) : `a value of type ${typeof text}`;
    throw new TypeError(`The ${what.replace("file ", "")} of a file must be a text, and is ${found}`);
  }
  if (text !== "" && text.isWellFormed() && !text.includes("\0") && Buffer.byteLength(text) <= most) return;
  const accepted = `1 to ${most} bytes of well-formed text without NUL`;
  throw new HotspareError("HS_ID_INVALID", { what, found: JSON.stringify(text.slice(0, 100)), accepted });
}

function entryOf(row: Row): FileEntry {
  const { folder, path, type, bytes, lsn } = row as unknown as FileEntry;
  return { folder, path, type, bytes, lsn, sha256: hex(row["sha256"]) };
}
