/**
 * Encrypts everything that goes to a place for backups, in the format of `age`, and decrypts what comes back. Names stay
 * readable: they say how many records a pool has, and when.
 */
import { createReadStream, createWriteStream, mkdtempSync, rmSync } from "node:fs";
import { open, stat } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { ReadableStream } from "node:stream/web";
import { Decrypter, Encrypter, identityToRecipient } from "age-encryption";
import { HotspareError, reasonOf } from "../../shared/errors.ts";
import { readKeyFile } from "../../shared/vault/encrypted/key-file.ts";
import type { VaultFolder, VaultName } from "../../shared/vault/layout.ts";
import type { OpenedVault } from "../../shared/vault/open/open-vault.ts";
import type { Content, PutResult, Range, Space } from "../../shared/vault/vault.ts";
import { placeFileName } from "./backup-names.ts";

const PIECE_BYTES = 16 * 1024 * 1024;
/** How each file of `age` begins. */
const AGE = "age-encryption.org/";
const IMAGE = /\/checkpoints\/[^/]+\.zst$/;

/** Returns the keys of a file as `age-keygen` writes it. @throws {HotspareError} HS_BACKUP_UNUSABLE */
export function readBackupKeys(file: string): readonly string[] {
  try {
    return readKeyFile(file);
  } catch (error) {
    throw new HotspareError("HS_BACKUP_UNUSABLE", { place: file, reason: reasonOf(error) }, { cause: error });
  }
}

export class EncryptedPlace implements OpenedVault {
  readonly #inner: OpenedVault;
  readonly #keys: readonly string[];
  readonly #folder: string;
  /** The last image that was read: a local copy, because readers ask for it in pieces. */
  #image: { readonly name: VaultName; readonly file: string } | null = null;

  /** @param keys the first encrypts, all decrypt. @param temporary a local folder for images */
  constructor(inner: OpenedVault, keys: readonly string[], temporary: string) {
    this.#inner = inner;
    this.#keys = keys;
    this.#folder = mkdtempSync(join(temporary, "hotspare-encrypted-"));
  }

  async put(name: VaultName, content: Content): Promise<PutResult> {
    if (name === placeFileName) return await this.#inner.put(name, content);
    const encrypter = new Encrypter();
    encrypter.addRecipient(await identityToRecipient(this.#keys[0] ?? ""));
    if (content instanceof Uint8Array) return await this.#inner.put(name, await encrypter.encrypt(content));
    const file = join(this.#folder, "sent");
    try {
      const clear = Readable.toWeb(createReadStream(content.file)) as unknown as globalThis.ReadableStream<Uint8Array>;
      await pipeline(
        Readable.fromWeb((await encrypter.encrypt(clear)) as unknown as ReadableStream),
        createWriteStream(file),
      );
      return await this.#inner.put(name, { file });
    } finally {
      rmSync(file, { force: true });
    }
  }

  async get(name: VaultName, range: Range): Promise<Buffer | null> {
    if (name === placeFileName) return await this.#inner.get(name, range);
    if (IMAGE.test(name)) return await this.#getFromImage(name, range);
    const whole: Buffer[] = [];
    for await (const piece of this.#piecesOf(name)) whole.push(piece);
    if (whole.length === 0) return null;
    const clear = await this.#decrypted(name, async (decrypter) => await decrypter.decrypt(Buffer.concat(whole)));
    return Buffer.from(clear.buffer, clear.byteOffset, clear.byteLength).subarray(
      range.offset,
      range.offset + range.maxBytes,
    );
  }

  async #getFromImage(name: VaultName, { offset, maxBytes }: Range): Promise<Buffer | null> {
    if (this.#image?.name !== name && !(await this.#copyImage(name))) return null;
    const file = await open(this.#image?.file ?? "", "r");
    try {
      const bytes = Buffer.alloc(Math.max(0, Math.min(maxBytes, (await stat(this.#image?.file ?? "")).size - offset)));
      const { bytesRead } = await file.read(bytes, 0, bytes.length, offset);
      return bytes.subarray(0, bytesRead);
    } finally {
      await file.close();
    }
  }

  /** Returns `false` if there is none. */
  async #copyImage(name: VaultName): Promise<boolean> {
    this.#dropImage();
    if ((await this.#inner.get(name, { offset: 0, maxBytes: 1 })) === null) return false;
    const file = join(this.#folder, "image");
    const sealed = Readable.toWeb(
      Readable.from(this.#piecesOf(name)),
    ) as unknown as globalThis.ReadableStream<Uint8Array>;
    await this.#decrypted(name, async (decrypter) => {
      const clear = (await decrypter.decrypt(sealed)) as unknown as ReadableStream;
      await pipeline(Readable.fromWeb(clear), createWriteStream(file));
    });
    this.#image = { name, file };
    return true;
  }

  async *#piecesOf(name: VaultName): AsyncGenerator<Buffer> {
    for (let offset = 0; ; offset += PIECE_BYTES) {
      const piece = await this.#inner.get(name, { offset, maxBytes: PIECE_BYTES });
      if (piece !== null && piece.length > 0) yield piece;
      if (piece === null || piece.length < PIECE_BYTES) return;
    }
  }

  async #decrypted<T>(name: VaultName, use: (decrypter: Decrypter) => Promise<T>): Promise<T> {
    const decrypter = new Decrypter();
    for (const key of this.#keys) decrypter.addIdentity(key);
    try {
      return await use(decrypter);
    } catch (error) {
      const reason = `it cannot be decrypted with the keys of this machine: ${reasonOf(error)}`;
      const message = `This is not the key of that backup: ${name} was encrypted with another one. Name the file that the cluster had, with all its lines`;
      const clear = `${name} is not encrypted. If that backup was made without a key, leave out --key, and the key of its entry in backup`;
      const told =
        (reason.includes("no identity matched") && { message }) ||
        (!(await this.#isSealed(name)) && { message: clear });
      throw new HotspareError("HS_BACKUP_DAMAGED", { name, reason }, { cause: error, ...told });
    }
  }

  /** Also if the place does not answer, or the file is too short to tell. */
  async #isSealed(name: VaultName): Promise<boolean> {
    const head = await this.#inner.get(name, { offset: 0, maxBytes: AGE.length }).catch(() => null);
    return head === null || AGE.startsWith(head.toString("latin1"));
  }

  #dropImage(): void {
    if (this.#image !== null) rmSync(this.#image.file, { force: true });
    this.#image = null;
  }

  list(folder: VaultFolder): Promise<readonly string[]> {
    return this.#inner.list(folder);
  }

  sync(folder: VaultFolder): Promise<void> {
    return this.#inner.sync(folder);
  }

  remove(name: VaultName): Promise<boolean> {
    return this.#inner.remove(name);
  }

  hint(name: VaultName): Promise<void> {
    return Promise.reject(
      new HotspareError("HS_VAULT_IO", { action: "write", name, reason: "backups have no such file" }),
    );
  }

  space(): Promise<Space> {
    return this.#inner.space();
  }

  watch(): () => void {
    return () => undefined;
  }

  sweepTemporary(olderThanMs: number): Promise<number> {
    return this.#inner.sweepTemporary(olderThanMs);
  }

  close(): void {
    this.#dropImage();
    rmSync(this.#folder, { recursive: true, force: true });
    this.#inner.close();
  }
}
