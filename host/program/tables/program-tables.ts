/**
 * The folder of a program as rows of its pool: blocks of files, which are pages for a SQLite database, and the answers of
 * requests that wrote. So journal, checkpoints, state hashes, exports and copies treat it like any other pool. Large files
 * have rows that refer to the vault (`program-parts.ts`).
 *
 * Each record has a version. Blocks of a version count only when `program_state` names it. So changes that are too large
 * for one record take several, and take effect together with the last one.
 */
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { SchemaEntry } from "../../store/schema/schema-entries.ts";
import type { Db, Row } from "../../store/sqlite/db.ts";
import type { Commit, WriteOrigin } from "../../store/store.ts";

export const programTables: SchemaEntry = {
  id: "hotspare-program-1",
  sql: `
    create table program_blocks (
      path text not null,
      number integer not null,
      version integer not null,
      data blob not null,
      primary key (path, number, version)
    ) strict, without rowid;
    create index program_blocks_by_version on program_blocks (version);
    create table program_files (
      path text primary key not null,
      block_bytes integer not null,
      bytes integer not null,
      version integer not null,
      mode integer not null,
      link text
    ) strict, without rowid;
    create table program_state (
      only_row integer primary key check (only_row = 1),
      version integer not null
    ) strict;
    create table program_answers (
      key text primary key not null,
      expires_ms integer not null,
      status integer,
      headers text,
      body blob
    ) strict, without rowid;
    create index program_answers_by_time on program_answers (expires_ms);
  `,
};

/** Programs sort their files by time, and delete the oldest. */
export const programTimes: SchemaEntry = {
  id: "hotspare-program-times-1",
  sql: "alter table program_files add column modified_us integer",
};

/** Blocks of files that are no databases. Pages of databases are smaller. */
export const FILE_BLOCK_BYTES = 256 * 1024;

/** One file after a change. */
export interface FileChange {
  readonly path: string;
  readonly blockBytes: number;
  readonly bytes: number;
  /** Its permissions. */
  readonly mode: number;
  /** Where a symbolic link leads; `null`: it is none. */
  readonly link: string | null;
  /** Its time of modification, in microseconds since 1970. Only ordinary files have one. */
  readonly modifiedUs?: number;
}

/** The last complete version; 0: the pool has none yet. */
export const versionOf = (db: Db): number =>
  Number(db.prepare("select version from program_state").get()?.["version"] ?? 0);

export function writeBlock(db: Db, version: number, { path }: FileChange, number: number, data: Uint8Array): void {
  db.prepare("insert or replace into program_blocks values (?, ?, ?, ?)").run(path, number, version, data);
}

/** Makes a version count. Blocks that no file has any more are left to `replaceBlocks`, because they may be many. */
export function completeVersion(
  db: Db,
  version: number,
  { changed, deleted }: { readonly changed: readonly FileChange[]; readonly deleted: readonly string[] },
): void {
  const insert = "insert or replace into program_files values (?, ?, ?, ?, ?, ?, ?)";
  for (const { path, blockBytes, bytes, mode, link, modifiedUs = null } of changed)
    db.prepare(insert).run(path, blockBytes, bytes, version, mode, link, modifiedUs);
  for (const path of deleted) db.prepare("delete from program_files where path = ?").run(path);
  db.prepare("insert or replace into program_state values (1, ?)").run(version);
}

export const DELETED_AT_ONCE = 1000;
/** A record has the deleted content, too, so that its size limits how much one commit deletes. */
const DELETED_BYTES = 2 * 1024 * 1024;

/** Deletes blocks that `chosen` selects. Returns whether there may be more. */
export function deleteBlocks(db: Db, chosen: string, keys: readonly (number | string)[]): boolean {
  const found = db.prepare(chosen).all(...keys, DELETED_AT_ONCE);
  let bytes = 0;
  for (const { path, number, version, bytes: more } of found) {
    bytes += Number(more);
    if (bytes > DELETED_BYTES) return true;
    db.prepare("delete from program_blocks where path = ? and number = ? and version = ?").run(
      String(path),
      Number(number),
      Number(version),
    );
  }
  return found.length === DELETED_AT_ONCE;
}

/** An earlier state lacks `modified_us`. */
export const filesOf = (db: Db): readonly Row[] => db.prepare("select * from program_files").all();

/** Which blocks changed after a version. */
export const numbersAfter = (db: Db, version: number): readonly Row[] =>
  db.prepare("select path, number from program_blocks where version > ? and version <= ?").all(version, versionOf(db));

/** A block as it is in a version, compressed; `null`: there is none. */
export const blockOf = (db: Db, version: number, path: string, number: number): Uint8Array | null =>
  (db
    .prepare(
      "select data from program_blocks where path = ? and number = ? and version <= ? order by version desc limit 1",
    )
    .get(path, number, version)?.["data"] as Uint8Array | undefined) ?? null;

/** Makes changes of the pool that need no key. Returns what `run` returns, which JSON must be able to hold. */
export async function writeTo<T>(
  access: PoolAccess,
  run: (db: Db, commit: Commit) => T,
  origin?: WriteOrigin,
): Promise<T> {
  const { value } = await access.write({ key: null, run, ...(origin && { origin }) });
  return JSON.parse(value) as T;
}
