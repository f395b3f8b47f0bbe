/**
 * Writes small local files atomically, also across a power cut: writes a temporary file beside the target, syncs it,
 * and renames it. For the configuration, the secret and certificates; the vault has its own way. Only `overwriteNote` writes in place.
 */
import {
  closeSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  type Stats,
} from "node:fs";
import { mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { give, giveAll, heirIn } from "../vault/folder-owner.ts";

export interface FileContent {
  readonly text: string;
  /** Permission bits, such as `0o600`, before the process's umask. */
  readonly mode: number;
}

/** Creates `file`, for the owner of its folder. Returns `false` and changes nothing if the name is taken. Throws the file system's error. */
export function createFile(file: string, content: FileContent): boolean {
  return writeInPlace(file, content, (temporary) => {
    try {
      linkSync(temporary, file);
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
      throw error;
    }
  });
}

/**
 * Replaces `file` once the new contents are durable, unless `allowed` throws. Keeps mode, owner and group for any
 * caller, so that all previous readers can still read it. Throws the error of `allowed` or of the file system.
 */
export function replaceFile(file: string, text: string, allowed: () => void): void {
  writeInPlace(file, { text, mode: 0o600, like: statSync(file) }, (temporary) => {
    allowed();
    renameOver(temporary, file, "edit the file outside of the container");
  });
}

/**
 * Creates or replaces `file` and its folders, for a node that must go on while its disk is slow. Only one call for a file
 * may run at a time. Rejects with the file system's error.
 */
export async function putFile(file: string, { text, mode }: FileContent, folderMode: number): Promise<void> {
  const folder = dirname(file);
  const first = await mkdir(folder, { recursive: true, mode: folderMode });
  if (first !== undefined) giveAll(first);
  const temporary = `${file}.${process.pid}.tmp`;
  await rm(temporary, { force: true });
  try {
    await using handle = await open(temporary, "wx", mode);
    await handle.writeFile(text);
    give(handle.fd, heirIn(folder));
    await handle.sync();
    await rename(temporary, file);
  } finally {
    await rm(temporary, { force: true });
  }
  if (process.platform === "win32") return;
  for (const changed of [folder, ...(first === undefined ? [] : parentsOfMade(folder, first))]) {
    await using handle = await open(changed, "r");
    await handle.sync();
  }
}

/** Renames onto a file that a person has named. `otherwise` is the second cure for a file that a container mounts. */
export function renameOver(from: string, file: string, otherwise: string): void {
  try {
    renameSync(from, file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EBUSY") throw error;
    const solution = `Mount its folder instead, or ${otherwise}`;
    throw new Error(`the file is mounted by itself, so it cannot be replaced. ${solution}`, { cause: error });
  }
}

/** `like`: the file whose mode, owner and group it copies. */
type Content = FileContent & { readonly like?: Stats };

function writeInPlace<T>(file: string, content: Content, name: (temporary: string) => T): T {
  const temporary = `${file}.${process.pid}.tmp`;
  try {
    writeDurably(temporary, content);
    const result = name(temporary);
    syncFolder(dirname(file));
    return result;
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** First removes the file of an earlier process with the same id, because opening with `wx` never follows a link. */
function writeDurably(file: string, { text, mode, like }: Content): void {
  rmSync(file, { force: true });
  const descriptor = openSync(file, "wx", mode);
  try {
    writeFileSync(descriptor, text);
    if (like) makeLike(descriptor, like);
    else give(descriptor, heirIn(dirname(file)));
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function makeLike(descriptor: number, { uid, gid, mode }: Stats): void {
  const own = fstatSync(descriptor);
  try {
    if (own.uid !== uid || own.gid !== gid) fchownSync(descriptor, uid, gid);
  } catch (error) {
    // `chown hotspare file` leaves the group of root, which needs no rights. The new group gets those of everybody.
    if (own.uid !== uid || gid !== 0) {
      const solution = "Give it to the user of the nodes, as with chown hotspare:hotspare, or run this with sudo";
      throw new Error(`it belongs to user ${uid} and group ${gid}, and only root can keep that. ${solution}`, {
        cause: error,
      });
    }
    return fchmodSync(descriptor, (mode & 0o707) | ((mode & 0o007) << 3));
  }
  fchmodSync(descriptor, mode & 0o777);
}

/** Creates `folder` and missing parent folders, and makes their names durable. */
export function createFolder(folder: string, mode: number): void {
  const first = mkdirSync(folder, { recursive: true, mode });
  if (first === undefined) return;
  giveAll(first);
  for (const parent of parentsOfMade(folder, first)) syncFolder(parent);
}

/** @param first the uppermost folder that was made on the way to `folder` */
const parentsOfMade = (folder: string, first: string): readonly string[] =>
  folder.length < first.length ? [] : [dirname(folder), ...parentsOfMade(dirname(folder), first)];

/** Windows cannot open a folder, and does not need to sync one. */
export function syncFolder(folder: string): void {
  if (process.platform !== "win32") syncPath(folder);
}

/** Makes the contents of a file, or the names in a folder, durable. */
export function syncPath(path: string): void {
  const fd = openSync(path, "r");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/**
 * Replaces the text of a host's small note in place, without a sync. A kill never leaves the file empty, and a full disk needs no
 * room for a second file. Readers must ignore empty lines at the end: they cover a longer former text until the file is cut.
 */
export function overwriteNote(file: string, text: string): void {
  const former = statSync(file, { throwIfNoEntry: false });
  const bytes = Buffer.byteLength(text);
  const cover = "\n".repeat(Math.max(0, (former?.size ?? 0) - bytes));
  writeFileSync(file, `${text}${cover}`, { flag: former === undefined ? "w" : "r+" });
  truncateSync(file, bytes);
}
