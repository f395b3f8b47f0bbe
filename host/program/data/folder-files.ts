/** Reads the folder of a program: which files it has, their states, and their content in blocks. */
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  futimesSync,
  lstatSync,
  openSync,
  readSync,
  readdirSync,
  realpathSync,
  type Dirent,
} from "node:fs";
import { join } from "node:path";
import type { Row } from "../../store/sqlite/db.ts";
import { FILE_BLOCK_BYTES, type FileChange } from "../tables/program-tables.ts";
import { entriesIn, linkOf } from "../../../shared/local-files.ts";

/** A file with the blocks that have changed, by their number from 1. */
export interface ChangedFile extends FileChange {
  readonly blocks: Iterable<readonly [number: number, data: Uint8Array]>;
}

export interface FileState {
  readonly inode: bigint;
  /** Another text after each change. */
  readonly text: string;
}

export const MAGIC = "SQLite format 3\0";
export const MODE_BITS = 0o777;

/**
 * Larger files do not fit into the memory, and are read while they are published. If the program changes one meanwhile, the
 * next record has it anew.
 */
const WHOLE_BYTES = 16 * 1024 * 1024;

/** Yields files, and empty folders with a `/` at their end, because a program may expect them. Any may vanish meanwhile. */
export function* filesBelow(folder: string, prefix: string): Generator<string> {
  let entries: readonly Dirent[];
  try {
    entries = readdirSync(join(folder, prefix), { withFileTypes: true });
  } catch (error) {
    if (prefix !== "" && (error as NodeJS.ErrnoException).code === "ENOENT") return;
    throw error;
  }
  if (entries.length === 0 && prefix !== "") yield prefix;
  for (const entry of entries)
    if (entry.isDirectory()) yield* filesBelow(folder, `${prefix}${entry.name}/`);
    else if (entry.isFile() || entry.isSymbolicLink()) yield `${prefix}${entry.name}`;
}

/** Returns `null` if the file is gone by now. */
export function stateOf(file: string): FileState | null {
  const found = lstatSync(file, { bigint: true, throwIfNoEntry: false });
  if (found === undefined) return null;
  const { size, mtimeNs, ino: inode, mode } = found;
  return { inode, text: found.isDirectory() ? "folder" : `${inode} ${size} ${mtimeNs} ${mode}` };
}

/** Returns the links among `files`, by the texts of their states, that lead to something outside of the folder. */
export function outerLinks(
  folder: string,
  files: ReadonlyMap<string, string>,
): readonly (readonly [link: string, target: string])[] {
  return [...files].flatMap(([name, state]) => {
    const link = join(folder, name);
    if ((Number(state.split(" ")[3]) & constants.S_IFMT) !== constants.S_IFLNK || !existsSync(link)) return [];
    const target = realpathSync(link);
    return `${target}/`.startsWith(`${realpathSync(folder)}/`) ? [] : [[link, target] as const];
  });
}

/** Returns a file or folder whose name is not UTF-8. Node.js reads such a name with U+FFFD in it, and then finds no such file. */
export function misnamedIn(folder: string): string | null {
  for (const entry of entriesIn(folder)) {
    const path = join(folder, entry.name);
    if (entry.name.includes("\uFFFD") && linkOf(path) === null && !existsSync(path)) return path;
    const below = entry.isDirectory() ? misnamedIn(path) : null;
    if (below !== null) return below;
  }
  return null;
}

/** For the text of a state. */
export const sizeOf = (state: string): number => Number(state.split(" ")[1]);
export const isEmptyFile = (state: string): boolean => sizeOf(state) === 0;

export const beginsWith = (file: string, text: string): boolean =>
  withFile(file, (descriptor) => {
    const bytes = Buffer.alloc(text.length);
    readSync(descriptor, bytes, 0, bytes.length, 0);
    return bytes.toString("latin1") === text;
  }) ?? false;

/** Whether it is an SQLite database. No process of this host may have it open. */
export const isDatabase = (file: string): boolean => linkOf(file) === null && beginsWith(file, MAGIC);

/** Returns `null` if the file is gone by now. */
export function readFile(folder: string, path: string): ChangedFile | null {
  const empty = { path, blockBytes: FILE_BLOCK_BYTES, bytes: 0, mode: 0, link: linkOf(join(folder, path)), blocks: [] };
  if (path.endsWith("/") || empty.link !== null) return empty;
  return withFile(join(folder, path), (descriptor) => {
    const { size, mode, mtimeMs } = fstatSync(descriptor);
    const large = { ...empty, bytes: size, mode: mode & MODE_BITS, modifiedUs: microsecondsOf(mtimeMs) };
    if (size > WHOLE_BYTES) return { ...large, blocks: blocksOf(join(folder, path), size) };
    const bytes = Buffer.alloc(size);
    readSync(descriptor, bytes, 0, bytes.length, 0);
    const blocks = Array.from({ length: Math.ceil(bytes.length / FILE_BLOCK_BYTES) }, (_, index) => {
      const at = index * FILE_BLOCK_BYTES;
      return [index + 1, bytes.subarray(at, at + FILE_BLOCK_BYTES)] as const;
    });
    return { ...large, blocks };
  });
}

/** Node.js takes a negative time for now, and a pool holds no larger number. */
const microsecondsOf = (ms: number): number => Math.min(Math.max(0, Math.round(ms * 1000)), Number.MAX_SAFE_INTEGER);

/** Gives a file the time that its row in the pool has. Returns whether it has one. */
export function setTime(descriptor: number, { modified_us: us = null }: Row): boolean {
  // Half a microsecond more, because the system cuts the rest off.
  const seconds = (Number(us) + 0.5) / 1e6;
  if (us !== null) futimesSync(descriptor, seconds, seconds);
  return us !== null;
}

function* blocksOf(file: string, size: number): Generator<readonly [number, Buffer]> {
  for (let at = 0; at < size; at += FILE_BLOCK_BYTES) {
    const block = Buffer.alloc(Math.min(FILE_BLOCK_BYTES, size - at));
    // A file that is gone by now is deleted in the next record.
    withFile(file, (descriptor) => readSync(descriptor, block, 0, block.length, at));
    yield [at / FILE_BLOCK_BYTES + 1, block];
  }
}

/** Returns `null` if there is no such file. */
export function withFile<T>(file: string, read: (descriptor: number) => T): T | null {
  let descriptor: number;
  try {
    descriptor = openSync(file, "r");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
  try {
    return read(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
