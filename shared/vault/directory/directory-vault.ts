/**
 * A vault in a directory that all hosts see: a local folder, NFS, or SMB with hard links.
 *
 * All calls to the share are synchronous. Run it in its own thread (`threaded-vault.ts`), so that a hanging share stops
 * nothing else. To publish a file, it writes the contents to a temporary file, calls `fdatasync`, links the file to its
 * name, and syncs the folder with `fsync`. It deletes the temporary name after it has returned the result. It uses
 * `link` because `rename` silently replaces an existing file and `O_EXCL` first shows an empty one.
 */
import { constants } from "node:fs";
import type { Clock } from "../../clock.ts";
import { assert, HotspareError, isHotspareError } from "../../errors.ts";
import type { Random } from "../../random.ts";
import { directoryIo, type DirectoryIo } from "./directory-io.ts";
import { watchFolder } from "./folder-watch.ts";
import { localPieces } from "./local-pieces.ts";
import { temporaryFolder, type VaultFolder, type VaultName } from "../layout.ts";
import { SyncedFolders } from "./synced-folders.ts";
import { TemporaryFiles, type TemporaryFile } from "./temporary-files.ts";
import { isLinkUnsupported, systemCode, vaultError } from "../vault-errors.ts";
import { folderOf, vaultPath } from "../vault-path.ts";
import type { Content, Pieces, PutResult, Range, Space, Vault } from "../vault.ts";

export interface DirectoryVaultOptions {
  /** The vault's root, which must exist. */
  readonly directory: string;
  readonly random: Random;
  readonly clock: Clock;
  readonly io?: DirectoryIo;
  /** Runs work that can wait until after the result. Default: `setImmediate`. */
  readonly later?: (run: () => void) => void;
  /** Lets other calls run between two pieces of a large file. Default: one turn of the event loop. */
  readonly pause?: () => Promise<void>;
}

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
const MISSING = "ENOENT";

export class DirectoryVault implements Vault {
  readonly #directory: string;
  readonly #io: DirectoryIo;
  readonly #later: (run: () => void) => void;
  readonly #pause: () => Promise<void>;
  readonly #folders: SyncedFolders;
  readonly #temporary: TemporaryFiles;
  readonly #used: TemporaryFile[] = [];
  #tidying = false;
  #closed = false;

  constructor(options: DirectoryVaultOptions) {
    const { directory, random, clock, io = directoryIo } = options;
    this.#directory = directory;
    this.#io = io;
    this.#later = options.later ?? setImmediate;
    this.#pause = options.pause ?? (() => new Promise((resolve) => setImmediate(resolve)));
    this.#folders = new SyncedFolders({ directory, io });
    this.#temporary = new TemporaryFiles({ folder: this.#path(temporaryFolder), io, random, clock });
  }

  async put(name: VaultName, content: Content | Pieces): Promise<PutResult> {
    const path = this.#path(name);
    const folder = folderOf(name);
    const failure = this.#folders.failureOf(folder);
    if (failure) return { type: "undurable", error: failure };
    let temporary: TemporaryFile;
    try {
      this.#folders.prepare(temporaryFolder);
      this.#folders.prepare(folder);
      temporary = content instanceof Uint8Array ? this.#temporary.write(content) : await this.#copy(content);
    } catch (error) {
      const synced = this.#folders.failureOf(folder);
      if (synced) return { type: "undurable", error: synced };
      return { type: "refused", error: this.#putFault(error, "write", name) };
    }
    const result = this.#publish(temporary, { name, path, folder });
    this.#used.push(temporary);
    this.#tidyLater();
    return result;
  }

  async get(name: VaultName, range: Range): Promise<Buffer | null> {
    assertRange(range);
    const path = this.#path(name);
    let fd: number;
    try {
      fd = this.#io.openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    } catch (error) {
      if (systemCode(error) === MISSING) return null;
      throw this.#fault(error, "open", name);
    }
    try {
      const facts = this.#io.fstatSync(fd);
      if (!facts.isFile()) throw this.#unsuitable("read", name, "it is not a regular file");
      return this.#read(fd, range, facts.size);
    } catch (error) {
      throw this.#fault(error, "read", name);
    } finally {
      this.#closeQuietly(fd);
    }
  }

  async list(folder: VaultFolder): Promise<readonly string[]> {
    try {
      return this.#io.readdirSync(this.#path(folder)).sort();
    } catch (error) {
      if (systemCode(error) !== MISSING) throw this.#fault(error, "list", folder);
      this.#folders.refuseOtherRoot();
      return [];
    }
  }

  async sync(folder: VaultFolder): Promise<void> {
    vaultPath(folder);
    this.#folders.sync(folder);
  }

  async remove(name: VaultName): Promise<boolean> {
    try {
      this.#io.unlinkSync(this.#path(name));
      return true;
    } catch (error) {
      if (systemCode(error) === MISSING) return false;
      throw this.#fault(error, "remove", name);
    }
  }

  async hint(name: VaultName, bytes: Uint8Array): Promise<void> {
    assert(name.startsWith("hosts/"), `a host's status file lies under hosts/, not at ${name}`);
    try {
      this.#folders.prepare(temporaryFolder);
      this.#folders.prepare(folderOf(name));
      this.#temporary.replace(this.#path(name), bytes);
    } catch (error) {
      throw this.#putFault(error, "write", name);
    }
  }

  async forbids(folder: VaultFolder): Promise<boolean> {
    try {
      this.#io.accessSync?.(this.#path(folder), constants.W_OK | constants.X_OK);
      return false;
    } catch (error) {
      return ["EACCES", "EPERM"].includes(systemCode(error));
    }
  }

  async space(): Promise<Space> {
    try {
      const { bsize, bavail, files, ffree } = this.#io.statfsSync(this.#directory);
      return { freeBytes: bsize * bavail, freeInodes: files === 0 ? Infinity : ffree };
    } catch (error) {
      throw this.#fault(error, "measure", "its free space");
    }
  }

  watch(folder: VaultFolder, changed: () => void): () => void {
    return watchFolder(this.#directory, vaultPath(folder), changed);
  }

  /**
   * Deletes temporary files that are older than `olderThanMs` by the share's clock; returns their number. Use at least
   * an hour, because a put may take long.
   */
  async sweepTemporary(olderThanMs: number): Promise<number> {
    try {
      this.#folders.prepare(temporaryFolder);
      return this.#temporary.sweep(olderThanMs);
    } catch (error) {
      throw this.#fault(error, "sweep", temporaryFolder);
    }
  }

  /** Deletes prepared files. Calls in progress end normally. */
  close(): void {
    this.#closed = true;
    this.#tidy();
    this.#temporary.close();
  }

  async #copy(content: Exclude<Content, Uint8Array> | Pieces): Promise<TemporaryFile> {
    return this.#temporary.copy("file" in content ? localPieces(content.file) : content.read(), this.#pause);
  }

  #publish(temporary: TemporaryFile, at: { name: string; path: string; folder: string }): PutResult {
    let fd: number;
    try {
      // Opened before the link, so that the descriptor reports every later error of the new name.
      fd = this.#folders.open(at.folder);
    } catch (error) {
      return { type: "refused", error: this.#putFault(error, "open", at.folder) };
    }
    try {
      this.#io.linkSync(temporary.path, at.path);
    } catch (error) {
      this.#closeQuietly(fd);
      return this.#linkFailed(error, at.name);
    }
    try {
      this.#folders.syncOpened(at.folder, fd);
      return { type: "created" };
    } catch (error) {
      return { type: "undurable", error: this.#fault(error, "sync", at.folder) };
    }
  }

  #linkFailed(error: unknown, name: string): PutResult {
    const code = systemCode(error);
    if (code === "EEXIST") return { type: "exists" };
    const fault = this.#putFault(error, "publish", name);
    return isLinkUnsupported(code) ? { type: "refused", error: fault } : { type: "unknown", error: fault };
  }

  /** Reads until the range or the file ends. Does not rely on the file's size or on the length of one read. */
  #read(fd: number, { offset, maxBytes }: Range, sizeBytes: number): Buffer {
    let bytes: Buffer = Buffer.allocUnsafeSlow(Math.min(maxBytes, Math.max(0, sizeBytes - offset) + 1));
    for (let done = 0; ;) {
      if (done === maxBytes) return bytes;
      if (done === bytes.length) bytes = grown(bytes, maxBytes);
      const count = this.#io.readSync(fd, bytes, done, bytes.length - done, offset + done);
      if (count === 0) return bytes.subarray(0, done);
      done += count;
    }
  }

  #tidyLater(): void {
    if (this.#tidying) return;
    this.#tidying = true;
    this.#later(() => {
      this.#tidying = false;
      this.#tidy();
    });
  }

  #tidy(): void {
    for (const temporary of this.#used.splice(0)) this.#temporary.drop(temporary);
    if (!this.#closed) this.#temporary.prepare();
  }

  #path(name: string): string {
    return `${this.#directory}/${vaultPath(name).join("/")}`;
  }

  #fault(error: unknown, action: string, name: string): HotspareError {
    return isHotspareError(error) ? error : vaultError(error, { directory: this.#directory, action, name });
  }

  /** If a known folder is missing, another host may have deleted it, and the next put creates it again; or the share is unmounted. */
  #putFault(error: unknown, action: string, name: string): HotspareError {
    if (isHotspareError(error) || systemCode(error) !== MISSING) return this.#fault(error, action, name);
    this.#folders.forget();
    try {
      this.#folders.refuseOtherRoot();
    } catch (unmounted) {
      return this.#fault(unmounted, action, name);
    }
    return this.#fault(error, action, name);
  }

  #unsuitable(action: string, name: string, reason: string): HotspareError {
    return new HotspareError("HS_VAULT_IO", { action, name, reason });
  }

  #closeQuietly(fd: number): void {
    try {
      this.#io.closeSync(fd);
    } catch (error) {
      systemCode(error);
    }
  }
}

function assertRange({ offset, maxBytes }: Range): void {
  const fine = Number.isSafeInteger(offset) && Number.isSafeInteger(maxBytes) && offset >= 0 && maxBytes >= 0;
  assert(fine, `offset and length of a range must be whole numbers, not ${offset} and ${maxBytes}`);
}

function grown(bytes: Buffer, maxBytes: number): Buffer {
  const larger = Buffer.allocUnsafeSlow(Math.min(maxBytes, bytes.length * 2 + 64 * 1024));
  bytes.copy(larger);
  return larger;
}
