/**
 * Creates and syncs the folders of one directory vault, and remembers for ever where a sync has failed, because a
 * second sync of the same folder would report success although data was lost.
 *
 * It uses a folder only after the folder and all its parents are synced: another host may have created it a moment ago
 * and died.
 */
import { constants } from "node:fs";
import { HotspareError, reasonOf } from "../../errors.ts";
import type { DirectoryIo } from "./directory-io.ts";
import { clusterFileName } from "../layout.ts";
import { systemCode, vaultError } from "../vault-errors.ts";

export interface SyncedFoldersOptions {
  readonly directory: string;
  readonly io: DirectoryIo;
}

const { O_DIRECTORY, O_RDONLY } = constants;
const FOLDER_MODE = 0o770;
/** Error codes of a file system that cannot sync folders. */
const CANNOT_SYNC = new Set(["EINVAL", "ENOTSUP", "EOPNOTSUPP"]);
/** Above this number it forgets which folders are durable, and syncs them again. */
const REMEMBERED_FOLDERS = 4096;

export class SyncedFolders {
  readonly #options: SyncedFoldersOptions;
  readonly #root: { readonly dev: number; readonly ino: number } | null;
  readonly #durable = new Set<string>();
  /** Entries are never removed. The process stops after the first one, so the map stays small. */
  readonly #failed = new Map<string, HotspareError>();

  constructor(options: SyncedFoldersOptions) {
    this.#options = options;
    this.#root = this.#identify("/.");
  }

  /** Returns the error of a failed sync of `folder`, or of one of its parents, in this process. */
  failureOf(folder: string): HotspareError | undefined {
    const parent = parentOf(folder);
    return this.#failed.get(folder) ?? (parent === null ? undefined : this.failureOf(parent));
  }

  /**
   * Creates `folder` and missing parents, and makes their names durable.
   * @throws {HotspareError} if that failed; `failureOf` tells whether a sync did.
   */
  prepare(folder: string): void {
    this.#secure(folder, (missing) => this.#make(missing));
  }

  /** Forgets which folders exist and are durable, but never a failed sync. */
  forget(): void {
    this.#durable.clear();
  }

  /** Returns a new descriptor. `syncOpened` reports through it every error of the folder from now on. @throws a system error. */
  open(folder: string): number {
    return this.#options.io.openSync(this.pathOf(folder), O_RDONLY | O_DIRECTORY);
  }

  /** Syncs and closes the descriptor of `open`. @throws {HotspareError} if that failed, now and for every later use of `folder`. */
  syncOpened(folder: string, fd: number): void {
    const failure = this.#firstFailure([() => this.#options.io.fsyncSync(fd), () => this.#options.io.closeSync(fd)]);
    if (failure === undefined) return;
    const error = this.#syncFailure(failure, folder);
    this.#failed.set(folder, error);
    throw error;
  }

  /**
   * Syncs the names in `folder` through a new descriptor, and the folder's own name. Does nothing if it is absent.
   * @throws {HotspareError} if that fails, or has failed before.
   */
  sync(folder: string): void {
    this.#refuseFailed(folder);
    let fd: number;
    try {
      fd = this.open(folder);
    } catch (error) {
      if (systemCode(error) === "ENOENT") return;
      throw vaultError(error, { directory: this.#options.directory, action: "open", name: folder });
    }
    this.syncOpened(folder, fd);
    this.#secure(folder, () => undefined);
  }

  pathOf(folder: string): string {
    return folder === "" ? this.#options.directory : `${this.#options.directory}/${folder}`;
  }

  /** Handles each folder once, from the root down: creates it and syncs its name in its parent. */
  #secure(folder: string, make: (folder: string) => void): void {
    if (this.#durable.has(folder)) return;
    const parent = parentOf(folder);
    if (parent !== null) {
      this.#secure(parent, make);
      make(folder);
      this.#syncParent(parent);
    }
    if (this.#durable.size >= REMEMBERED_FOLDERS) this.#durable.clear();
    this.#durable.add(folder);
  }

  #make(folder: string): void {
    const { io, directory } = this.#options;
    try {
      this.refuseOtherRoot();
      io.mkdirSync(this.pathOf(folder), FOLDER_MODE);
    } catch (error) {
      if (error instanceof HotspareError) throw error;
      if (systemCode(error) === "EEXIST") return;
      // A known parent may be gone, as in a vault that was put back.
      this.forget();
      throw vaultError(error, { directory, action: "make", name: folder });
    }
  }

  /**
   * Checks that the root is still the same folder. An unmounted share leaves an empty folder behind: nothing may be made in it, and what is absent there may be in the vault.
   * @throws {HotspareError} HS_VAULT_MISSING
   */
  refuseOtherRoot(): void {
    const now = this.#identify("/.");
    if (now && this.#root && now.dev === this.#root.dev && now.ino === this.#root.ino) return;
    if (this.#identify(`/${clusterFileName}`)) return;
    throw new HotspareError("HS_VAULT_MISSING", { directory: this.#options.directory });
  }

  #identify(below: string): { readonly dev: number; readonly ino: number } | null {
    try {
      return this.#options.io.lstatSync(`${this.#options.directory}${below}`);
    } catch (error) {
      systemCode(error);
      return null;
    }
  }

  #syncParent(parent: string): void {
    this.#refuseFailed(parent);
    let fd: number;
    try {
      fd = this.open(parent);
    } catch (error) {
      throw vaultError(error, { directory: this.#options.directory, action: "open", name: parent });
    }
    this.syncOpened(parent, fd);
  }

  #firstFailure(acts: readonly (() => void)[]): unknown {
    let failure: unknown;
    for (const act of acts) {
      try {
        act();
      } catch (error) {
        systemCode(error);
        failure ??= error;
      }
    }
    return failure;
  }

  /** A share that does not support this cannot hold a vault. A share that fails now may recover. */
  #syncFailure(error: unknown, folder: string): HotspareError {
    if (!CANNOT_SYNC.has(systemCode(error))) {
      const details = { name: folder || "its root", reason: reasonOf(error) };
      return new HotspareError("HS_VAULT_UNDURABLE", details, { cause: error });
    }
    const { directory } = this.#options;
    const reason = `cannot sync a folder: ${reasonOf(error)}`;
    return new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason }, { cause: error });
  }

  #refuseFailed(folder: string): void {
    const failure = this.failureOf(folder);
    if (failure) throw failure;
  }
}

function parentOf(folder: string): string | null {
  return folder === "" ? null : folder.slice(0, Math.max(0, folder.lastIndexOf("/")));
}
