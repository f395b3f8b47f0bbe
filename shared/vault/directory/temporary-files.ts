/**
 * The temporary files in which contents become durable before they get a name. It prepares files in advance, with the
 * size of recent ones, and several at once: on ext4 the first file that is created after a sync costs as much as that
 * sync, and further ones almost nothing.
 *
 * After an error of a write, sync or close the file is never used or synced again, and a later sweep deletes its
 * remains. If a file cannot be prepared, the next put creates its own.
 */
import { constants } from "node:fs";
import type { Clock } from "../../clock.ts";
import type { Random } from "../../random.ts";
import type { DirectoryIo } from "./directory-io.ts";
import { systemCode } from "../vault-errors.ts";
import { writeAll } from "./write-all.ts";

/** A durable file under a temporary name. */
export interface TemporaryFile {
  readonly path: string;
}

interface Prepared {
  readonly path: string;
  readonly fd: number;
  readonly roomBytes: number;
  readonly preparedMs: number;
}

export interface TemporaryFilesOptions {
  /** Path of the folder for temporary files. */
  readonly folder: string;
  readonly io: DirectoryIo;
  readonly random: Random;
  readonly clock: Clock;
}

/** Number of files that are prepared at once. */
const PREPARED_FILES = 8;
/** Larger contents get no prepared file, because writing so many zeros costs more than it saves. */
const PREPARED_BYTES = 256 * 1024;
/** Maximum age of a prepared file; another host may soon delete an older one. */
const PREPARED_LIFE_MS = 60_000;
const BLOCK_BYTES = 4096;
const { O_CREAT, O_EXCL, O_NOFOLLOW, O_WRONLY } = constants;
const FILE_MODE = 0o660;

export class TemporaryFiles {
  readonly #options: TemporaryFilesOptions;
  readonly #prepared: Prepared[] = [];
  #roomBytes = 0;

  constructor(options: TemporaryFilesOptions) {
    this.#options = options;
  }

  /** Writes and syncs `bytes`. @throws the system error of the first failed call; the file is then not used. */
  write(bytes: Uint8Array): TemporaryFile {
    this.#roomBytes = nextRoom(this.#roomBytes, bytes.length);
    return this.#fill(this.#take(), (fd, roomBytes) => {
      writeAll(fd, bytes, 0, this.#options.io);
      if (roomBytes > bytes.length) this.#options.io.ftruncateSync(fd, bytes.length);
      this.#options.io.fdatasyncSync(fd);
    });
  }

  /** Writes and syncs piece by piece, with a `pause` after each. @throws as `write`. */
  async copy(pieces: Iterable<Uint8Array>, pause: () => Promise<void>): Promise<TemporaryFile> {
    return await this.#fillSlowly(this.#create(), (fd) => this.#copyAll(pieces, fd, pause));
  }

  /** Deletes the temporary name. If that fails, a later sweep deletes it. */
  drop({ path }: TemporaryFile): void {
    ignoringFaults(() => this.#options.io.unlinkSync(path));
  }

  /** Writes `bytes` to a temporary file and renames it to `path`, without a sync. @throws as `write`. */
  replace(path: string, bytes: Uint8Array): void {
    const temporary = this.#fill(this.#create(), (fd) => writeAll(fd, bytes, 0, this.#options.io));
    try {
      this.#options.io.renameSync(temporary.path, path);
    } catch (error) {
      this.drop(temporary);
      throw error;
    }
  }

  /** Deletes files that are older than `olderThanMs`; returns their number. @throws a system error. */
  sweep(olderThanMs: number): number {
    const { folder, io } = this.#options;
    const beforeMs = this.#shareNowMs() - olderThanMs;
    return io.readdirSync(folder).filter((name) => this.#sweepOne(`${folder}/${name}`, beforeMs)).length;
  }

  /** Prepares files if none is left. Ends early if one cannot be prepared. */
  prepare(): void {
    if (this.#roomBytes === 0 || this.#prepared.length > 0) return;
    ignoringFaults(() => {
      while (this.#prepared.length < PREPARED_FILES) this.#prepareOne();
    });
  }

  /** Closes and deletes the prepared files. */
  close(): void {
    for (const prepared of this.#prepared.splice(0)) this.#discard(prepared);
  }

  #take(): Prepared {
    const { clock } = this.#options;
    for (let prepared = this.#prepared.shift(); prepared; prepared = this.#prepared.shift()) {
      if (clock.monotonicMs() - prepared.preparedMs < PREPARED_LIFE_MS) return prepared;
      this.#discard(prepared);
    }
    return this.#create();
  }

  #create(): Prepared {
    const { folder, io, random, clock } = this.#options;
    const path = `${folder}/${random.bytes(16).toString("hex")}`;
    const fd = io.openSync(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, FILE_MODE);
    return { path, fd, roomBytes: 0, preparedMs: clock.monotonicMs() };
  }

  #prepareOne(): void {
    const file = this.#create();
    try {
      writeAll(file.fd, new Uint8Array(this.#roomBytes), 0, this.#options.io);
    } catch (error) {
      this.#discard(file);
      throw error;
    }
    this.#prepared.push({ ...file, roomBytes: this.#roomBytes });
  }

  #fill(file: Prepared, fill: (fd: number, roomBytes: number) => void): TemporaryFile {
    try {
      fill(file.fd, file.roomBytes);
    } catch (error) {
      this.#discard(file);
      throw error;
    }
    return this.#closed(file);
  }

  async #fillSlowly(file: Prepared, fill: (fd: number) => Promise<void>): Promise<TemporaryFile> {
    try {
      await fill(file.fd);
    } catch (error) {
      this.#discard(file);
      throw error;
    }
    return this.#closed(file);
  }

  /** Closes the file before it gets a name, because some shares report a failed write only then. */
  #closed({ fd, path }: Prepared): TemporaryFile {
    try {
      this.#options.io.closeSync(fd);
    } catch (error) {
      this.drop({ path });
      throw error;
    }
    return { path };
  }

  async #copyAll(pieces: Iterable<Uint8Array>, to: number, pause: () => Promise<void>): Promise<void> {
    let offset = 0;
    for (const piece of pieces) {
      writeAll(to, piece, offset, this.#options.io);
      this.#options.io.fdatasyncSync(to);
      offset += piece.length;
      await pause();
    }
    this.#options.io.fdatasyncSync(to);
  }

  /** Returns the share's present time, from the time stamp of a new file, because clocks of two machines are not comparable. */
  #shareNowMs(): number {
    const { path } = this.#fill(this.#create(), (fd) => writeAll(fd, new Uint8Array(1), 0, this.#options.io));
    try {
      return this.#options.io.lstatSync(path).mtimeMs;
    } finally {
      this.drop({ path });
    }
  }

  #sweepOne(path: string, beforeMs: number): boolean {
    try {
      if (this.#options.io.lstatSync(path).mtimeMs >= beforeMs) return false;
      this.#options.io.unlinkSync(path);
      return true;
    } catch (error) {
      if (systemCode(error) === "ENOENT") return false;
      throw error;
    }
  }

  #discard({ fd, path }: Prepared): void {
    ignoringFaults(() => this.#options.io.closeSync(fd));
    this.drop({ path });
  }
}

/** Returns the size for the next prepared file: follows a larger size at once and a smaller one slowly, so that changing sizes fit. */
function nextRoom(roomBytes: number, bytes: number): number {
  if (bytes > PREPARED_BYTES) return roomBytes;
  const needed = Math.ceil(Math.max(bytes, 1) / BLOCK_BYTES) * BLOCK_BYTES;
  return Math.max(needed, roomBytes - BLOCK_BYTES);
}

function ignoringFaults(act: () => void): void {
  try {
    act();
  } catch (error) {
    systemCode(error);
  }
}
