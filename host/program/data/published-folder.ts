/**
 * Keeps a folder with the program's data as the pool has it, on a host that does not serve. At a takeover it becomes the
 * folder of the program. It is written anew when the host starts, because nobody syncs it. Only parts of large files that
 * are intact stay: the others come from the vault.
 */
import {
  appendFileSync,
  constants,
  cpSync,
  existsSync,
  ftruncateSync,
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  lstatSync,
  symlinkSync,
  chmodSync,
  fchmodSync,
  statSync,
} from "node:fs";
import { cp } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { zstdDecompressSync } from "node:zlib";
import { overwriteNote } from "../../../shared/live-config/durable-file.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { blocksAfter, partsAfter, type BlockPlace } from "../tables/program-parts.ts";
import { filesOf, versionOf } from "../tables/program-tables.ts";
import { differentFiles } from "./different-files.ts";
import { MissingParts, type PartSource } from "./missing-parts.ts";
import { filesBelow, setTime } from "./folder-files.ts";
import { writeAll } from "../../../shared/vault/directory/write-all.ts";

/** Names the folder of the program for which the pool has data. */
export const HOLDS = "holds";
const OWN = "own";
const GIGABYTE = 1e9;
const BEGIN: BlockPlace = { version: 0, path: "", number: 0 };

export class PublishedFolder {
  readonly #path: string;
  readonly #aside: string;
  /** What people have put into the folder of the program, such as its data before the pool. Nobody deletes it. */
  readonly #before: string;
  /** What had changed during failed starts of the program. */
  readonly #unsaved: string;
  /** Names the folders that have had the data of the pool, one in each line. */
  readonly #own: string;
  readonly #holds: string;
  /** Names the folder that has only a copy, of which nothing is worth keeping. */
  readonly #copied: string;
  readonly #parts: MissingParts;
  #version = 0;
  /** The last block that it has; others of its version may follow. */
  #last: BlockPlace = BEGIN;
  #known = new Set<string>();

  /** @param source has the content of large files. */
  constructor(folder: string, source: PartSource) {
    this.#path = join(folder, "published");
    this.#aside = join(folder, "aside");
    this.#before = join(folder, "before");
    this.#unsaved = join(folder, "unsaved");
    this.#own = join(folder, OWN);
    this.#holds = join(folder, HOLDS);
    this.#copied = join(folder, "copied");
    this.#parts = new MissingParts(source, {
      locate: (path) => join(this.#path, path),
      open: (path) => (this.#known.add(path), openIn(this.#path, path)),
    });
    mkdirSync(this.#path, { recursive: true });
    this.#known = new Set(filesBelow(this.#path, ""));
  }

  /** 0: the pool has no data of the program yet. */
  get version(): number {
    return this.#version;
  }

  /** What it lacks, if getting that takes long; `null`: nothing. */
  get lack(): string | null {
    const missing = Math.floor(this.#parts.bytes / GIGABYTE);
    return missing === 0 ? null : `it still gets ${missing} GB of large files from the vault`;
  }

  /** Begins anew: the folder has become the program's. */
  #reset(): void {
    this.#version = 0;
    this.#last = BEGIN;
    this.#parts.reset();
    // After the state, because the disk may fail.
    rmSync(this.#path, { recursive: true, force: true });
    this.#known = new Set();
    mkdirSync(this.#path, { recursive: true });
  }

  /**
   * Writes what has changed since the last call, or a part of it: at most so many bytes and one block. Returns whether that
   * was all. Until then the folder has parts of several versions, and the caller calls `fetch` and `follow` again. @throws
   * {HotspareError} HS_FILE_DAMAGED, HS_VAULT_IO if the vault did not return a part of a large file
   */
  follow(db: Db, mostBytes: number): boolean {
    const open = new Map<string, number>();
    try {
      return this.#follow(db, mostBytes, open);
    } finally {
      for (const descriptor of open.values()) closeSync(descriptor);
    }
  }

  /** Any write may fail, as on a full disk, and the next call goes on from there. So progress counts only after its write. */
  #follow(db: Db, mostBytes: number, open: Map<string, number>): boolean {
    if (this.#parts.isFetching) return false;
    const version = versionOf(db);
    if (version === this.#version) return true;
    const files = new Map(filesOf(db).map((row) => [String(row["path"]), row]));
    // First, because a folder may take the name of a file. An empty folder that remains too many does no harm.
    for (const path of this.#known)
      if (!files.has(path) && !path.endsWith("/")) rmSync(join(this.#path, path), { force: true, recursive: true });
    // Before later blocks, which lie on top of them.
    if (!this.#parts.find((after) => partsAfter(db, after), version)) return false;
    let bytes = 0;
    for (const { path, number, version: changed, data } of blocksAfter(db, this.#last)) {
      if (bytes > mostBytes) return false;
      const name = String(path);
      bytes += (data as Uint8Array).byteLength;
      this.#known.add(name);
      const row = files.get(name);
      if (row !== undefined) {
        const descriptor = open.get(name) ?? openIn(this.#path, name);
        open.set(name, descriptor);
        const at = (Number(number) - 1) * Number(row["block_bytes"]);
        writeAll(descriptor, zstdDecompressSync(data as Uint8Array), at);
      }
      this.#last = { version: Number(changed), path: name, number: Number(number) };
    }
    for (const [path, row] of files) {
      const { bytes, version: changed, mode, link } = row;
      if (Number(changed) <= this.#version) continue;
      this.#known.add(path);
      if (path.endsWith("/")) {
        mkdirSync(join(this.#path, path), { recursive: true });
        continue;
      }
      if (link !== null) {
        closeSync(openIn(this.#path, path));
        rmSync(join(this.#path, path));
        symlinkSync(String(link), join(this.#path, path));
        continue;
      }
      const descriptor = open.get(path) ?? openIn(this.#path, path);
      open.set(path, descriptor);
      ftruncateSync(descriptor, Number(bytes));
      fchmodSync(descriptor, Number(mode));
      setTime(descriptor, row);
    }
    this.#known = new Set(files.keys());
    this.#version = version;
    this.#last = { ...BEGIN, version: version + 1 };
    return true;
  }

  /** Gets some of what the last `follow` has missed. Never rejects: the next `follow` throws the error. */
  async fetch(): Promise<void> {
    await this.#parts.fetch();
  }

  /** A file of the program, as it is in the last complete version. */
  locate(path: string): string {
    return join(this.#path, path);
  }

  /** Returns those files of a folder that the pool does not have like this. */
  async different(folder: string, names: readonly string[]): Promise<readonly string[]> {
    return await differentFiles(folder, names, (name) => this.locate(name));
  }

  /**
   * Replaces the content of the program's folder. The last one stays aside, because it may have what nobody has seen. The
   * folder itself remains: it may be a mount, or belong to another user. `changed`: files that a person has put there, which
   * nobody may delete. Returns where the last content is; `null`: there was none.
   */
  moveTo(data: string, changed: readonly string[] = []): string | null {
    const aside = this.#clear(data, changed);
    this.keep(data);
    this.own(data);
    try {
      for (const name of readdirSync(this.#path)) move(join(this.#path, name), join(data, name));
    } finally {
      // Also after a failure: the next attempt would lack the files that have moved.
      this.#reset();
    }
    return aside;
  }

  /**
   * Makes it the program's folder, if that is gone or empty, for a host whose vault is gone. Returns the large files that are
   * missing; `null`: there are files, or there is nothing to put back. People see either nothing there or all of it.
   */
  putBack(db: Db, data: string): readonly string[] | null {
    if (versionOf(db) === 0 || (existsSync(data) && readdirSync(data).length > 0)) return null;
    this.#parts.renounce();
    if (!this.follow(db, Number.POSITIVE_INFINITY)) return null;
    const { files } = this.#parts;
    for (const file of files) rmSync(join(this.#path, file), { force: true });
    try {
      renameSync(this.#path, data);
      this.#reset();
      this.own(data);
    } catch {
      // Another file system, or a mount.
      this.moveTo(data);
    }
    return files;
  }

  /** Copies it into a folder, for a program that starts in advance. Do not follow meanwhile. Otherwise like `moveTo`. */
  async copyTo(folder: string, changed: readonly string[] = []): Promise<string | null> {
    const aside = this.#clear(folder, changed);
    overwriteNote(this.#copied, namesIn(this.#copied, folder).join("\n"));
    this.own(folder);
    await cp(this.#path, folder, {
      recursive: true,
      preserveTimestamps: true,
      verbatimSymlinks: true,
      mode: constants.COPYFILE_FICLONE,
    });
    return aside;
  }

  /** Notes for which folder this pool has data, so that no other pool begins with an old copy. See `firstData`. */
  holds(data: string): void {
    overwriteNote(this.#holds, namesIn(this.#holds, data).join("\n"));
  }

  /** From now on that folder has the data of the pool. */
  own(folder: string): void {
    const known = linesOf(this.#own);
    for (const name of namesIn(this.#own, folder)) if (!known.includes(name)) appendFileSync(this.#own, `${name}\n`);
  }

  /** Whether that folder has had the data of the pool. Otherwise its files are older than the pool, or of somebody else. */
  isOwn(folder: string): boolean {
    return isNamedIn(this.#own, folder);
  }

  /** As `isOwn`, for this very folder, and not for another one at its path. */
  hasHad(folder: string): boolean {
    return linesOf(this.#own).includes(namesIn(this.#own, folder)[1] ?? "");
  }

  /** What that folder has is no longer a mere copy. */
  keep(folder: string): void {
    if (this.#isCopy(folder)) rmSync(this.#copied);
  }

  #isCopy(folder: string): boolean {
    return isNamedIn(this.#copied, folder);
  }

  /** Moves files of people from there to where nobody deletes them. Returns the new folder; `null`: there were none. */
  save(data: string, names: readonly string[]): string | null {
    if (names.length === 0) return null;
    const to = freeName(this.#before);
    for (const name of names) {
      mkdirSync(dirname(join(to, name)), { recursive: true });
      move(join(data, name), join(to, name));
    }
    return to;
  }

  /**
   * Like `save`, but the files stay, and each replaces the last copy of its name: a program that fails may write one at each
   * start. Returns the folder of the copies.
   */
  saveCopies(data: string, names: readonly string[]): string {
    // SQLite would apply the log of an earlier copy to this one.
    for (const name of names)
      for (const end of ["", "-wal", "-journal"])
        rmSync(join(this.#unsaved, `${name}${end}`), { force: true, recursive: true });
    // Node.js takes a link to a folder for a folder.
    for (const name of names)
      cpSync(join(data, name), join(this.#unsaved, name), { verbatimSymlinks: true, recursive: true });
    return this.#unsaved;
  }

  #clear(data: string, changed: readonly string[]): string | null {
    const isChanged = changed.length > 0;
    mkdirSync(data, { recursive: true });
    // Of the database before: SQLite would write its pages into the backup as soon as somebody opens that.
    for (const name of changed.filter((one) => !changed.includes(`${one}-wal`)))
      for (const end of ["-wal", "-shm"]) rmSync(join(data, `${name}${end}`), { force: true });
    const names = readdirSync(data);
    if (this.#isCopy(data) && !isChanged)
      for (const name of names.splice(0)) rmSync(join(data, name), { recursive: true });
    if (names.length === 0) return null;
    // Alone, because other files there may be older than those of the pool.
    const kept = this.isOwn(data) && isChanged ? this.save(data, withDatabases(data, changed)) : null;
    const to = this.isOwn(data) ? this.#aside : freeName(this.#before);
    if (to === this.#aside) discard(to);
    mkdirSync(to, { recursive: true });
    for (const name of readdirSync(data)) move(join(data, name), join(to, name));
    return kept ?? to;
  }
}

/** Whether the host with that part for a pool has ever served it with this folder. */
export const hasServedWith = (folder: string, data: string): boolean => isNamedIn(join(folder, OWN), data);

/** Returns the folders with which the host with that part for a pool has served, as far as they are still the same ones; `null`: it has never served. */
export function servedFolders(folder: string): readonly string[] | null {
  const known = linesOf(join(folder, OWN));
  const isSame = (path: string): boolean => {
    const [device, inode] = namesIn(folder, path)[1]?.split(" ") ?? [];
    return known.some((line) => line.startsWith(`${device} ${inode} `));
  };
  return known.length === 0 ? null : known.filter((line) => line.startsWith("/") && isSame(line));
}

/** Whether a file of a host names the folder, also if the project with both was renamed since. */
export function isNamedIn(list: string, folder: string): boolean {
  const known = linesOf(list);
  return namesIn(list, folder).some((name) => known.includes(name));
}

/** Its path, and what stays when somebody renames a folder above it. A copy is another folder, which may have other files. */
function namesIn(list: string, folder: string): readonly string[] {
  // One that is hidden from this host has its own error.
  const found = existsSync(folder) ? statSync(folder, { throwIfNoEntry: false }) : undefined;
  return found === undefined ? [folder] : [folder, `${found.dev} ${found.ino} ${relative(dirname(list), folder)}`];
}

const linesOf = (list: string): readonly string[] =>
  existsSync(list) ? readFileSync(list, "utf8").split("\n").filter(Boolean) : [];

/** Adds to each log its database, and the reverse: neither is complete alone. */
function withDatabases(folder: string, names: readonly string[]): readonly string[] {
  const all = names.flatMap((name) => {
    const database = name.replace(/-(wal|journal)$/, "");
    return [name, database, `${database}-wal`, `${database}-journal`];
  });
  return [...new Set(all)].filter(
    (name) => lstatSync(join(folder, name), { throwIfNoEntry: false })?.isDirectory() === false,
  );
}

/** What people have put there earlier stays as it is. */
function freeName(folder: string): string {
  for (let number = 2, name = folder; ; number += 1) {
    if (!existsSync(name)) return name;
    name = `${folder}-${number}`;
  }
}

/** Somebody may have copied a folder into the data as root. What this host may not delete must not stop a takeover. */
function discard(folder: string): void {
  try {
    rmSync(folder, { recursive: true, force: true });
  } catch {
    renameSync(folder, freeName(folder));
  }
}

/** What goes to another file system is copied. */
function move(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EXDEV") throw error;
    cpSync(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true });
    rmSync(from, { recursive: true });
  }
}

function openIn(folder: string, path: string): number {
  const file = join(folder, path);
  mkdirSync(dirname(file), { recursive: true });
  // A link could lead out of the folder.
  if (lstatSync(file, { throwIfNoEntry: false })?.isFile() === false) rmSync(file, { recursive: true });
  if (!existsSync(file)) return openSync(file, "w+");
  // The program may have protected it from changes.
  chmodSync(file, 0o600);
  return openSync(file, "r+");
}
