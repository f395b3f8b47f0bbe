/**
 * Decrypts what an encrypted vault has.
 *
 * A damaged object reads as a text that no format accepts. So each reader treats it as a damaged file of its own: it skips
 * a checkpoint, and reports a record.
 */
import { UNDECIPHERABLE } from "../../formats/journal/sealed-mark.ts";
import { clusterFileName, type VaultFolder, type VaultName } from "../layout.ts";
import type { Range, Vault } from "../vault.ts";
import { vaultPath } from "../vault-path.ts";
import {
  CHUNK_BYTES,
  HEADER_BYTES,
  lastChunk,
  open,
  readHeader,
  SEALED_CHUNK_BYTES,
  type SealedHeader,
} from "./sealed-object.ts";
import type { VaultKeyRing } from "./vault-key-ring.ts";

type Readable = Pick<Vault, "get" | "list">;

/** Readers of images ask for a few pieces of one object at once. */
const REMEMBERED_HEADERS = 8;
/** As long as the shortest record, so that it is not taken for a short one. */
const DAMAGED = Buffer.from(UNDECIPHERABLE.repeat(4));

export class SealedReader implements Readable {
  readonly #vault: Readable;
  readonly #keys: VaultKeyRing;
  readonly #headers = new Map<VaultName, SealedHeader>();

  /** @param vault the one below, which encrypts nothing */
  constructor(vault: Readable, keys: VaultKeyRing) {
    this.#vault = vault;
    this.#keys = keys;
  }

  async get(name: VaultName, range: Range): Promise<Buffer | null> {
    vaultPath(name);
    await this.#keys.check();
    if (name === clusterFileName) return await this.#vault.get(name, range);
    return range.offset === 0 ? await this.#readFirst(name, range) : await this.#readLater(name, range);
  }

  async list(folder: VaultFolder, from?: string): Promise<readonly string[]> {
    await this.#keys.check();
    return await this.#vault.list(folder, from);
  }

  /** Needs one call of the vault below: header and first chunks lie beside each other. */
  async #readFirst(name: VaultName, range: Range): Promise<Buffer | null> {
    const chunks = Math.max(1, Math.ceil(range.maxBytes / CHUNK_BYTES));
    const maxBytes = Math.min(Number.MAX_SAFE_INTEGER, HEADER_BYTES + chunks * SEALED_CHUNK_BYTES);
    const stored = await this.#vault.get(name, { offset: 0, maxBytes });
    if (stored === null) return null;
    const header = readHeader(stored);
    if (header === null) return damaged();
    this.#remember(name, header);
    return (await this.#open(name, { header, range, sealed: stored.subarray(HEADER_BYTES) })) ?? damaged();
  }

  async #readLater(name: VaultName, range: Range): Promise<Buffer | null> {
    const known = this.#headers.get(name);
    const found = known === undefined ? null : await this.#readChunks(name, known, range);
    if (found !== null) return found;
    // Another object may have the name since.
    const stored = await this.#vault.get(name, { offset: 0, maxBytes: HEADER_BYTES });
    if (stored === null) return null;
    const header = readHeader(stored);
    if (header === null) return damaged();
    this.#remember(name, header);
    return (await this.#readChunks(name, header, range)) ?? damaged();
  }

  async #readChunks(name: VaultName, header: SealedHeader, range: Range): Promise<Buffer | null> {
    const { first, last } = chunksOf(header, range);
    const offset = HEADER_BYTES + first * SEALED_CHUNK_BYTES;
    const sealed = await this.#vault.get(name, { offset, maxBytes: (last - first + 1) * SEALED_CHUNK_BYTES });
    return sealed === null ? null : await this.#open(name, { header, range, sealed });
  }

  /** Returns bytes that share no memory, because the vault's thread transfers them; `null`: they are damaged. */
  async #open(
    name: VaultName,
    { header, range, sealed }: { readonly header: SealedHeader; readonly range: Range; readonly sealed: Buffer },
  ): Promise<Buffer | null> {
    const key = await this.#keys.keyOf({ id: header.key, name });
    if (key === null) return null;
    const { first, last } = chunksOf(header, range);
    const clear = open(name, header, {
      key,
      first,
      sealed: sealed.subarray(0, (last - first + 1) * SEALED_CHUNK_BYTES),
    });
    const beginBytes = first * CHUNK_BYTES;
    const endBytes = Math.min(header.sizeBytes, (last + 1) * CHUNK_BYTES);
    if (clear === null || sizeOfAll(clear) !== endBytes - beginBytes) return null;
    const from = Math.min(range.offset, header.sizeBytes);
    const to = Math.min(header.sizeBytes, from + range.maxBytes);
    const bytes = Buffer.allocUnsafeSlow(to - from);
    let at = beginBytes;
    for (const part of clear) {
      if (at + part.length > from && at < to) part.copy(bytes, Math.max(0, at - from), Math.max(0, from - at), to - at);
      at += part.length;
    }
    return bytes;
  }

  #remember(name: VaultName, header: SealedHeader): void {
    this.#headers.delete(name);
    this.#headers.set(name, header);
    const [oldest] = this.#headers.keys();
    if (this.#headers.size > REMEMBERED_HEADERS && oldest !== undefined) this.#headers.delete(oldest);
  }
}

/** At least one chunk, which proves the size of the object also to a reader beyond its end. */
function chunksOf(
  { sizeBytes }: SealedHeader,
  { offset, maxBytes }: Range,
): { readonly first: number; readonly last: number } {
  const end = lastChunk(sizeBytes);
  const first = Math.min(end, Math.floor(offset / CHUNK_BYTES));
  return { first, last: Math.max(first, Math.min(end, Math.ceil((offset + maxBytes) / CHUNK_BYTES) - 1)) };
}

const sizeOfAll = (parts: readonly Buffer[]): number => parts.reduce((sum, { length }) => sum + length, 0);

const damaged = (): Buffer => {
  const bytes = Buffer.allocUnsafeSlow(DAMAGED.length);
  DAMAGED.copy(bytes);
  return bytes;
};
