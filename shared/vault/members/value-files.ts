/**
 * The large values of a member, each in a file of its own: images of checkpoints and contents of files. They arrive in
 * parts, and are durable under their name before anybody votes for them. Each part has a checksum, so that a reader asks
 * another member if this disk has damaged it, and the member can copy that part again.
 */
import { constants } from "node:fs";
import { crc32 } from "node:zlib";
import type { DirectoryIo } from "../directory/directory-io.ts";
import { systemCode, unlessUnreadable } from "../vault-errors.ts";
import { makeFolder, syncFolder } from "./durable-folder.ts";
import { writeAll } from "../directory/write-all.ts";

/** All parts but the last one have this size. */
export const PART_BYTES = 1024 * 1024;

export interface Part {
  /** Random or a hash, in hex. */
  readonly value: string;
  readonly index: number;
}

const CRC_BYTES = 4;
const STORED_BYTES = CRC_BYTES + PART_BYTES;
const FILE_MODE = 0o600;
const UNFINISHED = ".unfinished";
const { O_CREAT, O_RDONLY, O_WRONLY } = constants;

export class ValueFiles {
  readonly #folder: string;
  readonly #io: DirectoryIo;
  /** The next part of each value that the disk had at the start, and that was not read to its end since. */
  readonly #unread: Part[];
  #damaged: readonly Part[] = [];

  /** Deletes unfinished values, because a power cut may have torn them. @throws a system error */
  constructor(folder: string, io: DirectoryIo) {
    this.#folder = folder;
    this.#io = io;
    makeFolder(folder, io);
    for (const name of io.readdirSync(folder)) if (name.endsWith(UNFINISHED)) io.unlinkSync(this.#path(name));
    this.#unread = this.names().map((value) => ({ value, index: 0 }));
  }

  /** Parts that are to be copied again from another member. */
  get damaged(): readonly Part[] {
    return this.#damaged;
  }

  /** Reads one old part, so that damage is found while others still have it. @throws a system error */
  inspect(): void {
    const part = this.#unread.pop();
    if (part === undefined || !this.#reaches(part)) return;
    this.read(part);
    this.#unread.push({ ...part, index: part.index + 1 });
  }

  /** Overwrites a damaged part. Returns `false` if it is none any more. @throws a system error */
  mend(part: Part, bytes: Uint8Array): boolean {
    if (!this.#damaged.includes(part)) return false;
    this.#with(this.#path(part.value), O_WRONLY, (fd) => {
      writeAll(fd, withChecksum(bytes), part.index * STORED_BYTES, this.#io);
      this.#io.fdatasyncSync(fd);
    });
    this.#damaged = this.#damaged.filter((other) => other !== part);
    return true;
  }

  /**
   * Writes a part; the last one makes the value durable. A part that comes again does no harm. Returns `false` if an
   * earlier part is missing, because the connection broke. @throws a system error
   */
  write({ value, index }: Part, bytes: Uint8Array, isLast: boolean): boolean {
    const path = this.#path(value);
    if (this.#sizeOf(path) !== null) return true;
    const unfinished = `${path}${UNFINISHED}`;
    const offset = index * STORED_BYTES;
    if ((this.#sizeOf(unfinished) ?? 0) < offset) return false;
    this.#with(unfinished, O_WRONLY | O_CREAT, (fd) => {
      writeAll(fd, withChecksum(bytes), offset, this.#io);
      if (isLast) this.#io.fdatasyncSync(fd);
    });
    if (!isLast) return true;
    this.#io.renameSync(unfinished, path);
    syncFolder(this.#folder, this.#io);
    return true;
  }

  has(value: string): boolean {
    return this.#sizeOf(this.#path(value)) !== null;
  }

  /** Returns whether the value is here. Parts that its file has lost at the end count as damaged: no checksum shows that. */
  measure(value: string, size: number): boolean {
    const stored = this.#sizeOf(this.#path(value));
    if (stored === null) return false;
    const first = Math.ceil(stored / STORED_BYTES);
    const lost = Array.from({ length: Math.ceil(size / PART_BYTES) - first }, (_, at) => first + at);
    this.#noteDamage(value, lost);
    return true;
  }

  /** Returns `null` if the part is not here, or damaged. @throws a system error */
  read({ value, index }: Part): Buffer | null {
    if (!this.#reaches({ value, index })) return null;
    const found = unlessUnreadable(() => this.#checked({ value, index }));
    if (found === null) this.#noteDamage(value, [index]);
    return found;
  }

  remove(value: string): void {
    this.#damaged = this.#damaged.filter((part) => part.value !== value);
    for (const path of [this.#path(value), `${this.#path(value)}${UNFINISHED}`])
      if (this.#sizeOf(path) !== null) this.#io.unlinkSync(path);
  }

  /** Returns all values, also unfinished ones. */
  names(): readonly string[] {
    return this.#io.readdirSync(this.#folder).map((name) => name.replace(UNFINISHED, ""));
  }

  /** A file may have lost thousands of parts, and the member answers nobody meanwhile. */
  #noteDamage(value: string, indexes: readonly number[]): void {
    if (indexes.length === 0) return;
    const known = new Set(this.#damaged.flatMap((part) => (part.value === value ? [part.index] : [])));
    this.#damaged = [...this.#damaged, ...indexes.flatMap((index) => (known.has(index) ? [] : [{ value, index }]))];
  }

  #checked({ value, index }: Part): Buffer | null {
    return this.#with(this.#path(value), O_RDONLY, (fd) => {
      const bytes = Buffer.allocUnsafeSlow(STORED_BYTES);
      const offset = index * bytes.length;
      let done = 0;
      for (let count = -1; count !== 0 && done < bytes.length; done += count)
        count = this.#io.readSync(fd, bytes, done, bytes.length - done, offset + done);
      const part = bytes.subarray(CRC_BYTES, done);
      return done >= CRC_BYTES && crc32(part) === bytes.readUInt32BE() ? part : null;
    });
  }

  #reaches({ value, index }: Part): boolean {
    return (this.#sizeOf(this.#path(value)) ?? 0) > index * STORED_BYTES;
  }

  #sizeOf(path: string): number | null {
    try {
      return this.#io.lstatSync(path).size;
    } catch (error) {
      if (systemCode(error) === "ENOENT") return null;
      throw error;
    }
  }

  #with<T>(path: string, flags: number, use: (fd: number) => T): T {
    const fd = this.#io.openSync(path, flags, FILE_MODE);
    try {
      return use(fd);
    } finally {
      this.#io.closeSync(fd);
    }
  }

  #path(value: string): string {
    return `${this.#folder}/${value}`;
  }
}

function withChecksum(bytes: Uint8Array): Buffer {
  const part = Buffer.alloc(CRC_BYTES + bytes.length);
  part.writeUInt32BE(crc32(bytes));
  part.set(bytes, CRC_BYTES);
  return part;
}
