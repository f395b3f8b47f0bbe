/**
 * Replaces pages of a SQLite database that other processes have open, as one transaction of another process. They go on
 * with the new content, and none of their transactions can span the change.
 *
 * SQLite itself can only copy whole databases (`backup`), which takes seconds for some hundred MB. So this function does
 * what a writer does that is killed at the last moment: it appends complete frames to the write-ahead log, under the lock
 * for writers, and leaves the index damaged. The next reader makes SQLite build the index from the log, with these
 * frames. If this host is killed before that, the frames count completely or not at all.
 */
import { endianness } from "node:os";
import type { DatabaseSync } from "node:sqlite";
import { commitNoChange, type LogPlace, type WriteAheadLog } from "./write-ahead-log.ts";
import { writeAll } from "../../../shared/vault/directory/write-all.ts";

export interface NewPages {
  /** Size of the database afterwards, in pages. */
  readonly pageCount: number;
  readonly pages: Iterable<readonly [number: number, page: Uint8Array]>;
}

const LOG_HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;
/** Positions in the header of the index, which stands there twice. */
const INDEX_HEADER_BYTES = 48;
const BIG_ENDIAN_AT = 13;
const CHECKSUM_AT = 24;
const SALT_AT = 32;
const RECOVERIES = 100;

/**
 * Returns the place in the log of the new commit. `choose` gets the last commit before it, which nobody can follow
 * meanwhile; if it returns `null`, nothing changes. @throws what SQLite says; see `isLocked`
 */
export function overwritePages(
  connection: DatabaseSync,
  log: WriteAheadLog,
  choose: (last: LogPlace) => NewPages | null,
): LogPlace | null {
  // A commit of SQLite itself begins the log anew if everything in it has been moved into the database.
  commitNoChange(connection);
  connection.exec("begin immediate");
  let place: LogPlace | null = null;
  try {
    const last = log.place;
    const chosen = last.frame === 0 ? null : choose(last);
    if (chosen !== null) place = append(log, last, chosen);
  } finally {
    connection.exec("rollback");
  }
  if (place !== null) rebuildIndex(connection);
  return place;
}

function append(log: WriteAheadLog, last: LogPlace, { pageCount, pages }: NewPages): LogPlace | null {
  const header = log.indexHeader;
  const sum = new Checksum(header);
  const salt = header.subarray(SALT_AT, SALT_AT + 8);
  let { frame } = last;
  let waiting: readonly [number, Uint8Array] | null = null;
  const write = ([number, page]: readonly [number, Uint8Array], commit: number): void => {
    const head = Buffer.alloc(FRAME_HEADER_BYTES);
    head.writeUInt32BE(number, 0);
    head.writeUInt32BE(commit, 4);
    salt.copy(head, 8);
    sum.add(head.subarray(0, 8));
    sum.add(page);
    sum.write(head, 16);
    const bytes = Buffer.concat([head, page]);
    writeAll(log.descriptors.log, bytes, LOG_HEADER_BYTES + frame * bytes.length);
    frame += 1;
  };
  for (const one of pages) {
    if (waiting !== null) write(waiting, 0);
    waiting = one;
  }
  if (waiting === null) return null;
  write(waiting, pageCount);
  writeAll(log.descriptors.index, Buffer.alloc(INDEX_HEADER_BYTES), INDEX_HEADER_BYTES);
  return { ...last, frame, pageCount };
}

/** Another process may be doing it. */
function rebuildIndex(connection: DatabaseSync): void {
  for (let tries = 1; ; tries += 1)
    try {
      connection.prepare("select count(*) from sqlite_schema").get();
      return;
    } catch (error) {
      if (tries === RECOVERIES) throw error;
    }
}

/** The sum over all frames of a log, in the order of bytes that its header names. */
class Checksum {
  readonly #isSwapped: boolean;
  #one: number;
  #two: number;

  constructor(header: Buffer) {
    this.#isSwapped = (header[BIG_ENDIAN_AT] === 1) !== (endianness() === "BE");
    const [one = 0, two = 0] = words(header.subarray(CHECKSUM_AT, CHECKSUM_AT + 8));
    [this.#one, this.#two] = [one, two];
  }

  add(bytes: Uint8Array): void {
    const found = words(bytes, this.#isSwapped);
    let [one, two] = [this.#one, this.#two];
    for (let at = 0; at < found.length; at += 2) {
      one = (one + (found[at] ?? 0) + two) >>> 0;
      two = (two + (found[at + 1] ?? 0) + one) >>> 0;
    }
    [this.#one, this.#two] = [one, two];
  }

  write(to: Buffer, at: number): void {
    to.writeUInt32BE(this.#one, at);
    to.writeUInt32BE(this.#two, at + 4);
  }
}

function words(bytes: Uint8Array, isSwapped = false): Uint32Array {
  const copy = Buffer.from(new Uint8Array(bytes).buffer);
  if (isSwapped) copy.swap32();
  return new Uint32Array(copy.buffer, copy.byteOffset, copy.length / 4);
}
