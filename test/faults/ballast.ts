/** Files that use up the space of a file system. */
import { closeSync, openSync, rmSync, statfsSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";

export const MEGABYTE = 1024 * 1024;

export class Ballast {
  readonly #folder: string;
  readonly #files: string[] = [];
  readonly #nameless: number[] = [];

  constructor(folder: string) {
    this.#folder = folder;
    onTestFinished(() => this.drop());
  }

  /** Leaves this many bytes free. The file has no name, because hosts would replicate one in the folder of a server. */
  leaveBytes(bytes: number): void {
    const chunk = Buffer.alloc(256 * 1024);
    const file = this.#file();
    const fd = openSync(file, "w");
    this.#nameless.push(fd);
    rmSync(file);
    try {
      for (let free = freeBytes(this.#folder); free > bytes; free = freeBytes(this.#folder)) {
        writeSync(fd, chunk, 0, Math.min(chunk.length, free - bytes));
      }
    } catch (error) {
      // Another process took the rest meanwhile.
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  /** Leaves room for this many more files. */
  leaveFiles(files: number): void {
    while (statfsSync(this.#folder).ffree > files) writeFileSync(this.#file(), "");
  }

  drop(): void {
    for (const fd of this.#nameless.splice(0)) closeSync(fd);
    for (const file of this.#files.splice(0)) rmSync(file, { force: true });
  }

  #file(): string {
    const file = join(this.#folder, `ballast-${this.#files.length}`);
    this.#files.push(file);
    return file;
  }
}

const freeBytes = (folder: string): number => {
  const { bsize, bavail } = statfsSync(folder);
  return bsize * bavail;
};
