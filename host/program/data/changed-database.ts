/** What a record has to carry of a database that the host has open. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { MODE_BITS, type ChangedFile } from "./folder-files.ts";
import { isSame, type LogPlace, type WriteAheadLog } from "./write-ahead-log.ts";

export interface Database {
  readonly log: WriteAheadLog;
  readonly inode: bigint;
  /** The commit that the last `mark` includes. */
  seen: LogPlace;
  /** `null`: nothing of it is published. */
  published: LogPlace | null;
}

/** Returns `null` if the pool has everything up to `seen`. */
export function changedDatabase(folder: string, path: string, { log, published, seen }: Database): ChangedFile | null {
  // SQLite empties a log only when everything in it is published, because this host holds it.
  if (published !== null && (isSame(published, seen) || seen.frame === 0)) return null;
  const { pageBytes, pageCount, pages } = published === null ? log.everything(seen) : log.changes(published, seen);
  const mode = (statSync(join(folder, path), { throwIfNoEntry: false })?.mode ?? 0o600) & MODE_BITS;
  const blocks = log.file.published(pages, seen);
  return { path, blockBytes: pageBytes, bytes: pageBytes * pageCount, mode, link: null, blocks };
}
