/**
 * The files of one pool on this host. Streams contents into the vault, connects them with entries inside the pool's
 * writes, and reads them back. What must hold: a committed entry names only durable objects that are never removed.
 *
 * - An object is durable before the write that names it runs. Only the term that made an object may name it first.
 * - Before an object is removed, this host's writes can no longer name it, and a later write has found that no entry
 *   does.
 */
import { createHash } from "node:crypto";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { parseSha256, type Sha256 } from "../../../shared/ids.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { Log } from "../../../shared/log.ts";
import type { Random } from "../../../shared/random.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { Commit } from "../../store/store.ts";
import {
  findContent,
  listParts,
  addReferenceToKnown,
  addReference,
  type StoredPart,
  type SizedObject,
} from "./content-table.ts";
import {
  checkPlace,
  clearEntries,
  deleteEntry,
  findEntry,
  listEntries,
  putEntry,
  type EntryPage,
} from "./entry-table.ts";
import { FileCleaner } from "./file-cleaner.ts";
import { FileWatch, isDenied } from "./file-watch.ts";
import type { BlobStore } from "./blob-store.ts";
import {
  MAX_FILE_BYTES,
  type ByteRange,
  type FileEntry,
  type FilePlace,
  type Files,
  type StoredContent,
  type StoreOptions,
} from "../files.ts";
import { splitStream, PART_BYTES } from "./split-stream.ts";
import { PartStore, termOf } from "./part-store.ts";
import { PoolUploads } from "./pool-uploads.ts";
import { RefusedFiles } from "./refused-files.ts";
import { Spool } from "./spool.ts";
import { UnreferencedContents } from "./unreferenced-contents.ts";
import { deleteUpload, listUploadsInto } from "./upload-table.ts";
import type { Db } from "../../store/sqlite/db.ts";

export interface PoolFilesOptions {
  readonly access: PoolAccess;
  readonly vault: BlobStore;
  /** Local folder for unfinished parts. */
  readonly folder: string;
  /** How long unreferenced contents stay, in log time. */
  readonly graceMs: () => number;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

const PARTS_AT_ONCE = 64;

export class PoolFiles implements Files {
  readonly uploads: PoolUploads;
  readonly watch: FileWatch;
  readonly refused: RefusedFiles;
  readonly #options: PoolFilesOptions;
  readonly #unreferenced = new UnreferencedContents();
  readonly #parts: PartStore;
  readonly #cleaner: FileCleaner;

  constructor(options: PoolFilesOptions) {
    this.#options = options;
    this.refused = new RefusedFiles(options);
    this.#parts = new PartStore({ ...options, onStored: () => this.refused.stored() });
    this.uploads = new PoolUploads({
      ...options,
      parts: this.#parts,
      onFailure: (error) => this.refused.failed(error),
      unreferenced: this.#unreferenced,
      openSpool: () => this.#openSpool(),
    });
    this.watch = new FileWatch(options);
    this.#cleaner = new FileCleaner({ ...options, unreferenced: this.#unreferenced });
  }

  /** Stops the cleaner and the watch. Idempotent. */
  stop(): void {
    this.#cleaner.stop();
    this.watch.stop();
  }

  store(source: AsyncIterable<Uint8Array>, options: StoreOptions = {}): Promise<StoredContent> {
    return this.#unreferenced.whileArriving((keep) => this.#store(source, options, keep));
  }

  async #store(
    source: AsyncIterable<Uint8Array>,
    options: StoreOptions,
    keep: (part: Sha256) => void,
  ): Promise<StoredContent> {
    const { maxBytes = MAX_FILE_BYTES, signal } = options;
    const whole = createHash("sha256");
    const cutting = {
      first: this.#openSpool(),
      open: () => this.#openSpool(),
      maxBytes: Math.min(maxBytes, MAX_FILE_BYTES),
      signal,
      onBytes: (chunk: Uint8Array) => void whole.update(chunk),
      keepsRest: false,
    };
    const parts: StoredPart[] = [];
    try {
      for await (const spool of splitStream(source, cutting)) {
        keep(spool.sha256);
        parts.push(await this.#parts.store(spool));
      }
    } catch (error) {
      this.refused.failed(error);
      await this.#parts.takeBack(parts);
      throw error;
    }
    const content = { sha256: whole.digest("hex") as Sha256, bytes: parts.reduce((sum, { bytes }) => sum + bytes, 0) };
    this.#unreferenced.add({ ...content, parts }, this.#options.clock.monotonicMs());
    return content;
  }

  put(db: Db, commit: Commit, place: FilePlace & { readonly type: string }, content: StoredContent): FileEntry {
    checkPlace(place);
    const sha256 = this.refer(db, content);
    return putEntry(db, commit, place, { sha256, bytes: findContent(db, sha256)?.bytes ?? content.bytes });
  }

  /**
   * Adds a reference to a stored content. Its owner, such as an entry, removes it later (`removeReference`). @throws
   * {HotspareError} HS_FILE_EXPIRED
   */
  refer(db: Db, content: StoredContent): Sha256 {
    const sha256 = parseSha256(content.sha256);
    const stored = this.#unreferenced.find(sha256);
    this.#unreferenced.addReplaced(stored?.parts ?? []);
    if (stored !== null) addReference(db, stored, termOf(this.#options.access));
    else if (!addReferenceToKnown(db, sha256)) throw new HotspareError("HS_FILE_EXPIRED", { sha256 });
    return sha256;
  }

  delete(db: Db, commit: Commit, place: FilePlace): FileEntry | null {
    return deleteEntry(db, commit, place);
  }

  clear(db: Db, commit: Commit, folder: string, most: number): boolean {
    const left = most - clearEntries(db, commit, folder, most);
    if (left === 0) return false;
    const uploads = listUploadsInto(db, folder, left);
    for (const id of uploads) deleteUpload(db, commit, id);
    return uploads.length < left;
  }

  find(db: Db, place: FilePlace): FileEntry | null {
    return findEntry(db, place);
  }

  list(db: Db, folder: string, page: EntryPage): Iterable<FileEntry> {
    return listEntries(db, folder, page);
  }

  async *read(
    file: StoredContent,
    range: ByteRange = { start: 0, end: file.bytes },
  ): AsyncGenerator<Buffer, void, void> {
    const end = Math.min(range.end, file.bytes);
    for (let position = Math.floor(range.start / PART_BYTES); position * PART_BYTES < end; position += PARTS_AT_ONCE) {
      const parts = await this.#partsOf(parseSha256(file.sha256), position);
      for (const [index, part] of parts.entries()) {
        const at = (position + index) * PART_BYTES;
        if (at >= end) return;
        yield* this.#readPart(part, { start: Math.max(0, range.start - at), end: end - at });
      }
    }
  }

  async *#readPart(part: SizedObject, range: ByteRange): AsyncGenerator<Buffer, void, void> {
    try {
      yield* this.#options.vault.read(part, range);
    } catch (error) {
      if (isHotspareError(error) && (error.code === "HS_FILE_DAMAGED" || isDenied(error))) this.watch.suspect(part);
      throw error;
    }
  }

  async #partsOf(sha256: Sha256, position: number): Promise<readonly SizedObject[]> {
    const parts = await this.#options.access.read({ type: "local" }, (db) => {
      const known = findContent(db, sha256);
      if (known === null) return [];
      return known.object === null ? listParts(db, sha256, position, PARTS_AT_ONCE) : [known.object];
    });
    if (parts.length > 0) return parts;
    const message = `The pool has no file with the content ${sha256}: it was deleted, or no write has called pool.files.put for it`;
    throw new HotspareError("HS_FILE_EXPIRED", { sha256 }, { message });
  }

  #openSpool(): Spool {
    return new Spool(this.#options);
  }
}
