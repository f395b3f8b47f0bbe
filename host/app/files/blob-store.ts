/**
 * The file vault of a pool. It holds objects of up to 8 MiB, each under its SHA-256 and the term that made it. A read
 * compares an object with its SHA-256 before it returns any byte: a client keeps what it has got, and asks only for the rest.
 */
import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { sleep, type Clock } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import {
  contentFolder,
  contentName,
  filesFolder,
  parseContentName,
  type ContentObject,
  type VaultFolder,
} from "../../../shared/vault/layout.ts";
import type { Content, Vault } from "../../../shared/vault/vault.ts";
import { publishFile } from "../../vault/publish-file.ts";
import type { ByteRange } from "../files.ts";
import { findMissingObjects, type MissingSearch } from "./missing-objects.ts";
import type { SizedObject } from "./content-table.ts";

export interface BlobStoreOptions {
  readonly pool: PoolId;
  /** Opens the vault on first use, because most pools have no files. */
  readonly vault: () => Vault;
  /** Lists objects without opening the file vault. */
  readonly listing: Pick<Vault, "list">;
  readonly clock: Clock;
  /** Called when a folder could not be synced: this process must not rely on it any more. */
  readonly onSyncFailure: (error: HotspareError) => void;
}

/**
 * Size of the first chunk. Each further one is as large as all before it, up to the maximum, because each is a request
 * to a store that may be far away.
 */
const CHUNK_BYTES = 128 * 1024;
const MAX_CHUNK_BYTES = 1024 * 1024;
/** Readers keep so much in memory until it is compared and sent. Further ones read their object twice. */
const MAX_HELD_BYTES = 16 * 1024 * 1024;
/** Delays between attempts to read an object. Objects that the state names exist, but a share may not show them yet. */
const RETRY_DELAYS_MS = [50, 250, 1000, 3000] as const;

export class BlobStore {
  readonly #options: BlobStoreOptions;
  #heldBytes = 0;

  constructor(options: BlobStoreOptions) {
    this.#options = options;
  }

  /**
   * Stores an object; resolves when it is durable under its name. @throws {HotspareError} HS_VAULT_FULL, HS_VAULT_IO,
   * HS_VAULT_UNDURABLE
   */
  async put(object: SizedObject, content: Content): Promise<void> {
    const { pool, clock, onSyncFailure } = this.#options;
    const published = await publishFile({
      vault: this.#options.vault(),
      clock,
      folder: contentFolder(pool, object.sha256),
      name: contentName(pool, object),
      content,
      isOwn: () => this.isIntact(object),
    });
    if (published.type === "published") return;
    if (published.type === "taken") throw this.#damaged(object, "another file has its name");
    if (published.type === "undurable") onSyncFailure(published.error);
    throw published.error;
  }

  /** Reads the whole object and returns whether it is intact. @throws {HotspareError} HS_VAULT_IO */
  async isIntact(object: SizedObject): Promise<boolean> {
    try {
      for await (const _ of this.#verified(object, { start: 0, end: 0 }, []));
      return true;
    } catch (error) {
      if (error instanceof HotspareError && error.code === "HS_FILE_DAMAGED") return false;
      throw error;
    }
  }

  /**
   * Returns the bytes of `range`. It reads the whole object, because only that can be compared. @throws {HotspareError}
   * HS_FILE_DAMAGED, HS_VAULT_IO
   */
  async *read(object: SizedObject, range: ByteRange): AsyncGenerator<Buffer, void, void> {
    const chunks = (): AsyncIterable<Buffer> => this.#verified(object, range, RETRY_DELAYS_MS);
    if (object.bytes > CHUNK_BYTES && this.#heldBytes + object.bytes > MAX_HELD_BYTES) return yield* readTwice(chunks);
    this.#heldBytes += object.bytes;
    try {
      const held: Buffer[] = [];
      for await (const chunk of chunks()) held.push(chunk);
      // `yield*` of an array would replace the error of a reader that gives up.
      for (const chunk of held) yield chunk;
    } finally {
      this.#heldBytes -= object.bytes;
    }
  }

  /** @throws {HotspareError} HS_VAULT_IO */
  async remove(object: ContentObject): Promise<void> {
    await this.#options.vault().remove(contentName(this.#options.pool, object));
  }

  /** Returns all folders that may hold objects, named by the first digits of their SHA-256. */
  async folders(): Promise<readonly VaultFolder[]> {
    const folder = filesFolder(this.#options.pool);
    return (await this.#options.listing.list(folder)).map((name) => `${folder}/${name}` as VaultFolder);
  }

  async list(folder: VaultFolder): Promise<readonly ContentObject[]> {
    const names = await this.#options.vault().list(folder);
    return names.map(parseContentName).filter((object) => object !== null);
  }

  findMissing(read: MissingSearch["read"], signal: AbortSignal): ReturnType<typeof findMissingObjects> {
    return findMissingObjects({ ...this.#options, read, signal });
  }

  /** Reads an object one chunk ahead, and returns the last requested bytes only after comparing all of it. */
  async *#verified(
    object: SizedObject,
    { start, end }: ByteRange,
    looksMs: readonly number[],
  ): AsyncGenerator<Buffer, void, void> {
    const hash = createHash("sha256");
    let held: Buffer | null = null;
    let next = object.bytes === 0 ? null : this.#chunk(object, 0, looksMs);
    for (let at = 0; next !== null;) {
      const chunk = await next;
      const after = at + chunk.length;
      next = after < object.bytes ? this.#chunk(object, after, looksMs) : null;
      hash.update(chunk);
      const wanted = chunk.subarray(Math.max(0, start - at), Math.max(0, end - at));
      if (wanted.length > 0) {
        if (held !== null) yield held;
        held = wanted;
      }
      at = after;
    }
    if (hash.digest("hex") !== object.sha256) throw this.#damaged(object, "its contents do not match its SHA-256");
    if (held !== null) yield held;
  }

  #chunk(object: SizedObject, at: number, looksMs: readonly number[]): Promise<Buffer> {
    const chunk = this.#readChunk(object, at, looksMs);
    // Prevents an unhandled rejection: the reader may stop before this chunk.
    chunk.catch(() => undefined);
    return chunk;
  }

  async #readChunk(object: SizedObject, at: number, looksMs: readonly number[]): Promise<Buffer> {
    const { vault, pool, clock } = this.#options;
    const wantedBytes = Math.min(MAX_CHUNK_BYTES, Math.max(CHUNK_BYTES, at));
    const range = { offset: at, maxBytes: Math.min(wantedBytes, object.bytes - at) };
    for (const waitMs of [...looksMs, null]) {
      const chunk = await vault().get(contentName(pool, object), range);
      if (chunk !== null && chunk.length > 0) return chunk;
      if (waitMs !== null) await sleep(clock, waitMs);
    }
    throw this.#damaged(object, at === 0 ? "it is missing" : `it ends after ${at} of ${object.bytes} bytes`);
  }

  #damaged(object: ContentObject, reason: string): HotspareError {
    return new HotspareError("HS_FILE_DAMAGED", { name: contentName(this.#options.pool, object), reason });
  }
}

/** Yields chunks that equal those of a first read. From one that differs, the rest waits until `chunks` has compared the whole. */
async function* readTwice(chunks: () => AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
  const checksums: number[] = [];
  for await (const chunk of chunks()) checksums.push(crc32(chunk));
  const held: Buffer[] = [];
  for await (const chunk of chunks()) {
    if (held.length === 0 && crc32(chunk) === checksums.shift()) yield chunk;
    else held.push(chunk);
  }
  for (const chunk of held) yield chunk;
}
