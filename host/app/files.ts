/**
 * The files of a pool as an application sees them: `pool.files`. The vault holds their contents by SHA-256. The entries
 * that name them are rows of the pool's state, in tables that the application has if its schema contains `fileTables`.
 * So a file and the application's own rows change in one commit.
 *
 * An entry lies in a folder that the application chooses, under a path that need not exist before. A deleted entry
 * leaves a tombstone, which the application purges when it is no longer needed. Contents without an entry stay for
 * `files.grace`.
 */
import type { Commit } from "../store/store.ts";
import type { Uploads } from "./uploads.ts";
import type { Db } from "../store/sqlite/db.ts";

export interface FilePlace {
  /** Folder by which entries are listed and followed, such as a space. 1 to 512 bytes. */
  readonly folder: string;
  /** Any text of 1 to 1024 bytes; `/` has no special meaning. */
  readonly path: string;
}

/** Durable bytes in the vault that no entry names yet. Use them soon: contents without an entry are removed. */
export interface StoredContent {
  /** SHA-256 of the content, in hex. */
  readonly sha256: string;
  readonly bytes: number;
}

export interface FileEntry extends FilePlace, StoredContent {
  /** Media type, as the caller gave it. */
  readonly type: string;
  /** LSN of the commit that created the entry. */
  readonly lsn: number;
}

export interface StoreOptions {
  /** Maximum size; a larger source fails with HS_FILE_TOO_LARGE. Default and maximum: 512 GiB. */
  readonly maxBytes?: number;
  readonly signal?: AbortSignal;
}

/** A text is stored as UTF-8. */
type FileSource = AsyncIterable<Uint8Array | string> | ArrayBufferView | ArrayBufferLike | Blob | string;

/** A range of bytes; `end` is exclusive. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** Limited so that the list of a file's parts fits into one write. */
export const MAX_FILE_BYTES = 512 * 1024 ** 3;

export interface Files {
  readonly uploads: Uploads;

  /**
   * Streams `source` into the vault, with at most 8 MiB on this machine at a time. Resolves when all of it is durable.
   * On an error nothing stays. @throws {HotspareError} HS_FILE_TOO_LARGE, HS_VAULT_FULL, HS_VAULT_IO; or the error of
   * `source`
   */
  store(source: FileSource, options?: StoreOptions): Promise<StoredContent>;

  /**
   * Creates or replaces the entry at `place`. Call it inside `pool.write`. @throws {HotspareError} HS_FILE_EXPIRED if
   * `content` was stored too long ago or by an earlier primary: store it again
   */
  put(db: Db, commit: Commit, place: FilePlace & { readonly type: string }, content: StoredContent): FileEntry;

  /**
   * Deletes an entry, leaves a tombstone, and returns the entry, or `null` if there was none. Call it inside
   * `pool.write`.
   */
  delete(db: Db, commit: Commit, place: FilePlace): FileEntry | null;

  /**
   * Removes up to `most` entries of `folder`, with their tombstones and the uploads into it. Returns whether the folder
   * is empty. Call it inside `pool.write`.
   */
  clear(db: Db, commit: Commit, folder: string, most: number): boolean;

  /** Returns the entry at `place`, or `null`. Call it inside `pool.read` or `pool.write`. */
  find(db: Db, place: FilePlace): FileEntry | null;

  /**
   * Lists entries of `folder` by path, beginning at `from` and after `after`. Call it inside `pool.read` or
   * `pool.write`.
   */
  list(
    db: Db,
    folder: string,
    page: { readonly from: string; readonly after: string; readonly limit: number },
  ): Iterable<FileEntry>;

  /**
   * Reads a file or a range of it. A stream that ends is correct: each part is compared with its SHA-256 before its
   * last bytes are returned. If the file is replaced or deleted meanwhile, reading continues for `files.grace`. @throws
   * {HotspareError} during the stream: HS_FILE_DAMAGED, HS_VAULT_IO
   */
  read(file: StoredContent, range?: ByteRange): AsyncIterable<Buffer>;
}
