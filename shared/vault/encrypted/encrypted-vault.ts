/**
 * Encrypts everything before it reaches the vault below, and decrypts what comes back. Names stay readable, as does
 * `cluster.json`, which names the key.
 */
import { statSync } from "node:fs";
import { HotspareError, isHotspareError, reasonOf } from "../../errors.ts";
import type { Random } from "../../random.ts";
import { localPieces } from "../directory/local-pieces.ts";
import { clusterFileName, vaultKeyName, type VaultFolder, type VaultName } from "../layout.ts";
import type { Content, Pieces, PutOptions, PutResult, Range, Space, Vault } from "../vault.ts";
import { withKeyId } from "../vault-identity.ts";
import { vaultPath } from "../vault-path.ts";
import { seal, sealPieces } from "./sealed-object.ts";
import { SealedReader } from "./sealed-reader.ts";
import { VaultKeyRing } from "./vault-key-ring.ts";

/** A vault that stores what it gets. */
export interface ClearVault extends Vault {
  put(name: VaultName, content: Content | Pieces, options?: PutOptions): Promise<PutResult>;
  sweepTemporary(olderThanMs: number): Promise<number>;
  close(): void;
}

export interface EncryptedVaultOptions {
  readonly vault: ClearVault;
  /** The file with the keys. */
  readonly file: string;
  /** The place of the vault, for people. */
  readonly label: string;
  readonly random: Random;
}

const SALT_BYTES = 32;

export class EncryptedVault implements ClearVault {
  readonly #vault: ClearVault;
  readonly #random: Random;
  readonly #keys: VaultKeyRing;
  readonly #reader: SealedReader;

  constructor({ vault, file, label, random }: EncryptedVaultOptions) {
    this.#vault = vault;
    this.#random = random;
    this.#keys = new VaultKeyRing({ vault, file, label });
    this.#reader = new SealedReader(vault, this.#keys);
  }

  async put(name: VaultName, content: Content, options?: PutOptions): Promise<PutResult> {
    vaultPath(name);
    let sealed: Uint8Array | Pieces;
    try {
      sealed = await this.#sealed(name, content);
    } catch (error) {
      if (isHotspareError(error)) return { type: "refused", error };
      throw error;
    }
    return await this.#vault.put(name, sealed, options);
  }

  get(name: VaultName, range: Range): Promise<Buffer | null> {
    return this.#reader.get(name, range);
  }

  list(folder: VaultFolder, from?: string): Promise<readonly string[]> {
    return this.#reader.list(folder, from);
  }

  sync(folder: VaultFolder): Promise<void> {
    return this.#vault.sync(folder);
  }

  async remove(name: VaultName): Promise<boolean> {
    await this.#keys.check();
    return await this.#vault.remove(name);
  }

  async hint(name: VaultName, bytes: Uint8Array): Promise<void> {
    await this.#prepare();
    await this.#vault.hint(name, seal(name, bytes, this.#keys.first()));
  }

  async forbids(folder: VaultFolder): Promise<boolean> {
    return (await this.#vault.forbids?.(folder)) ?? false;
  }

  space(): Promise<Space> {
    return this.#vault.space();
  }

  watch(folder: VaultFolder, changed: () => void): () => void {
    return this.#vault.watch(folder, changed);
  }

  sweepTemporary(olderThanMs: number): Promise<number> {
    return this.#vault.sweepTemporary(olderThanMs);
  }

  close(): void {
    this.#vault.close();
  }

  // --- Writing --------------------------------------------------------------------------------------------------------

  async #sealed(name: VaultName, content: Content): Promise<Uint8Array | Pieces> {
    if (name === clusterFileName && content instanceof Uint8Array) return withKeyId(content, this.#keys.first().id);
    await this.#prepare();
    const key = this.#keys.first();
    if (content instanceof Uint8Array) return seal(name, content, key);
    const read = (): Iterable<Uint8Array> => localPieces(content.file);
    return sealPieces(
      name,
      { sizeBytes: sizeOf(content.file, name), read },
      { key, salt: this.#random.bytes(SALT_BYTES) },
    );
  }

  /** Names a new key in the vault before it encrypts anything with it. @throws {HotspareError} HS_VAULT_… */
  async #prepare(): Promise<void> {
    await this.#keys.check();
    const id = this.#keys.unnamed();
    if (id === null) return;
    const put = await this.#vault.put(vaultKeyName(id), Buffer.from(`${id}\n`));
    if ("error" in put) throw put.error;
    this.#keys.noteNamed(id);
  }
}

function sizeOf(file: string, name: VaultName): number {
  try {
    return statSync(file).size;
  } catch (error) {
    throw new HotspareError("HS_VAULT_IO", { action: "write", name, reason: reasonOf(error) }, { cause: error });
  }
}
