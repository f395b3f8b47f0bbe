/**
 * The file system calls of a directory vault: a part of `node:fs`, synchronous, so that nothing waits in libuv's thread
 * pool. It is an argument, so that tests can make each call fail and the memory vault can replace the disk.
 */
import fs from "node:fs";
import { dirname } from "node:path";
import { give, giveAll, heirIn } from "../folder-owner.ts";

export interface FileFacts {
  readonly size: number;
  readonly mtimeMs: number;
  readonly dev: number;
  readonly ino: number;
  isFile(): boolean;
}

export interface SpaceFacts {
  readonly bsize: number;
  readonly bavail: number;
  readonly files: number;
  readonly ffree: number;
}

/** Every call throws a system error with a `code`, like `node:fs`. */
export interface DirectoryIo {
  openSync(path: string, flags: number, mode?: number): number;
  readSync(fd: number, into: Uint8Array, offset: number, length: number, position: number): number;
  writeSync(fd: number, bytes: Uint8Array, offset: number, length: number, position: number): number;
  ftruncateSync(fd: number, length: number): void;
  fdatasyncSync(fd: number): void;
  fsyncSync(fd: number): void;
  closeSync(fd: number): void;
  fstatSync(fd: number): FileFacts;
  lstatSync(path: string): FileFacts;
  linkSync(existing: string, path: string): void;
  renameSync(from: string, to: string): void;
  unlinkSync(path: string): void;
  mkdirSync(path: string, mode: number): unknown;
  readdirSync(path: string): string[];
  statfsSync(path: string): SpaceFacts;
  /** A file system without rights lacks it. */
  accessSync?(path: string, mode: number): void;
}

export const directoryIo: DirectoryIo = {
  ...fs,
  openSync: (path, flags, mode) => {
    const descriptor = fs.openSync(path, flags, mode);
    if (mode !== undefined && (flags & fs.constants.O_CREAT) !== 0) {
      keepFileMode(descriptor, mode);
      give(descriptor, heirIn(dirname(path)));
    }
    return descriptor;
  },
  mkdirSync: (path, mode) => {
    fs.mkdirSync(path, mode);
    // The bit stays by which new files get the group of the folder.
    ignoringModes(() => fs.chmodSync(path, (fs.statSync(path).mode & 0o7000) | mode));
    giveAll(path);
  },
};

/** Whether this process's umask takes bits away; `null` before the first file. */
let isMasked: boolean | null = null;

/** Hosts may run as several users of one group, and the usual umask takes the group's right to write. */
function keepFileMode(descriptor: number, mode: number): void {
  ignoringModes(() => {
    isMasked ??= (fs.fstatSync(descriptor).mode & 0o777) !== mode;
    if (isMasked) fs.fchmodSync(descriptor, mode);
  });
}

/** Some shares have no modes, or give all files the same one. */
function ignoringModes(change: () => void): void {
  try {
    change();
  } catch {
    isMasked = false;
  }
}
