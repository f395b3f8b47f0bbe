/**
 * The vault: the storage that all hosts share. It has eight methods. Safety depends on `put` alone (create if absent),
 * never on a lookup that found nothing or on an open file that may have been deleted.
 *
 * Implementations: `directory-vault.ts`, `memory-vault.ts`, `encrypted-vault.ts`, which encrypts for another one, and
 * `threaded-vault.ts`, which runs every call in its own thread. All pass the same contract tests.
 */
import type { HotspareError } from "../errors.ts";
import type { VaultFolder, VaultName } from "./layout.ts";

/** The contents to store: bytes, or a local file of any size, which is streamed. */
export type Content = Uint8Array | { readonly file: string };

/** Contents that are made while they are stored: what a vault that encrypts makes of a local file. */
export interface Pieces {
  readonly sizeBytes: number;
  /** Each piece is valid only until the next one. */
  readonly read: () => Iterable<Uint8Array>;
}

/**
 * The result of a put. Only `created` means that contents and name are durable.
 * - `exists`: the name is taken, perhaps by an earlier attempt of this very call: read it back and compare the ids.
 * - `unknown`: it may have been created, now or later. Read the same name back; never continue with another name.
 * - `refused`: this call certainly created nothing (no space, not writable).
 * - `undurable`: syncing the folder failed, now or earlier. Whether the file exists or not, this process must never
 *   acknowledge a write to that folder again.
 */
export type PutResult =
  | { readonly type: "created" }
  | { readonly type: "exists" }
  | { readonly type: "unknown"; readonly error: HotspareError }
  | { readonly type: "refused"; readonly error: HotspareError }
  | { readonly type: "undurable"; readonly error: HotspareError };

export interface PutOptions {
  /**
   * Only this process may create the name, and only with these contents, as the primary does in the slot after its own
   * last record. A vault on the disks of members then needs one round trip instead of two.
   */
  readonly isSole?: boolean;
}

/** The names in a folder that do not sort before `from`. */
export interface FolderPart {
  readonly folder: VaultFolder;
  /** Default: all names. */
  readonly from?: string | undefined;
}

export interface Range {
  /** Offset of the first byte. */
  readonly offset: number;
  /** Largest number of bytes to return; a longer file is cut there. */
  readonly maxBytes: number;
}

export interface Space {
  readonly freeBytes: number;
  /** `Infinity` if the file system does not count them. */
  readonly freeInodes: number;
}

/** Hosts refuse writes below these limits. */
export const MIN_FREE: Space = { freeBytes: 64 * 1024 * 1024, freeInodes: 1000 };

export interface Vault {
  /** Creates `name` with `content` if it is absent: first makes the contents durable, then adds the name, then syncs the folder. */
  put(name: VaultName, content: Content, options?: PutOptions): Promise<PutResult>;

  /**
   * Returns at most `range.maxBytes` bytes of `name` from `range.offset`; `null` if it is absent *as far as this
   * machine can see*.
   * @throws {HotspareError} HS_VAULT_IO if it exists but cannot be read.
   */
  get(name: VaultName, range: Range): Promise<Buffer | null>;

  /**
   * Returns the names directly in `folder`, sorted; empty if the folder is absent. Never uses a cache of ours.
   * @param from the caller needs no name that sorts before this one, so the vault may leave those out
   */
  list(folder: VaultFolder, from?: string): Promise<readonly string[]>;

  /**
   * Lists folders one after the other, in this order. Only a vault behind a thread has it, to save messages: call
   * `listAll` in `list-all.ts`, which works for every vault.
   */
  readonly listAll?: (parts: readonly FolderPart[]) => Promise<readonly (readonly string[])[]>;

  /** Makes the names durable that `list` or `get` showed in `folder`, through a new descriptor. The folder may be absent. */
  sync(folder: VaultFolder): Promise<void>;

  /** Deletes `name` for ever; returns `false` if it was absent. */
  remove(name: VaultName): Promise<boolean>;

  /** Replaces a host's status file (only under `hosts/`), on which no safety rule depends. Does not sync it. */
  hint(name: VaultName, bytes: Uint8Array): Promise<void>;

  /**
   * Returns whether the file system says that this process may create nothing in `folder`. It is only a hint, and writes
   * nothing. A vault without rights for each folder lacks it.
   */
  forbids?(folder: VaultFolder): Promise<boolean>;

  /** Returns the free space of the file system. */
  space(): Promise<Space>;

  /**
   * Calls `changed` soon after something appeared in `folder`. May miss any change, so also use `list`. Returns a
   * function that stops it.
   */
  watch(folder: VaultFolder, changed: () => void): () => void;
}
