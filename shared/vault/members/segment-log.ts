/**
 * An append-only log on a member's disk. One sync makes everything durable that was appended before it. The log consists
 * of segments; the oldest one can be dropped when its entries were appended again.
 *
 * A power cut may tear what was not synced; the log then ends before that. Each entry says up to which one everything was
 * synced when it was written. So a torn end differs from damage, after which the member must not vote any more: it may
 * have forgotten what it has promised.
 */
import { constants } from "node:fs";
import { crc32 } from "node:zlib";
import { assert } from "../../errors.ts";
import { unsuitable } from "../data-failure.ts";
import type { DirectoryIo, FileFacts } from "../directory/directory-io.ts";
import { systemCode } from "../vault-errors.ts";
import { makeFolder, syncFolder } from "./durable-folder.ts";
import { writeAll } from "../directory/write-all.ts";

/** Where the body of an entry is. */
export interface Place {
  readonly segment: number;
  readonly offset: number;
  readonly length: number;
  readonly crc: number;
}

/** The log lacks something that was durable. */
export class DamagedLog extends Error {
  override readonly name = "DamagedLog";
}

export interface SegmentLogOptions {
  readonly folder: string;
  readonly io: DirectoryIo;
  /** A segment ends when it has so many bytes. */
  readonly segmentBytes: number;
}

interface Header {
  readonly sequence: number;
  /** All entries up to this one were durable when the entry was written. */
  readonly synced: number;
  readonly headLength: number;
  readonly bodyLength: number;
  readonly bodyCrc: number;
  readonly headCrc: number;
}

interface Segment {
  readonly number: number;
  bytes: number;
}

/** An entry as the disk has it after a start. */
interface Loaded extends Pick<Header, "sequence" | "synced"> {
  readonly at: number;
  readonly head: string;
  readonly place: Place;
}

const MAGIC = Buffer.from("HsV1");
const HEADER_BYTES = 32;
const HEAD_CRC_AT = 28;
const MAX_HEAD_BYTES = 1024 * 1024;
const NAME_DIGITS = 16;
const NAME = /^\d{16}$/;
const FILE_MODE = 0o600;
const ABSENT: ReadonlySet<string> = new Set(["ENOENT", "ENOTDIR"]);
const { O_CREAT, O_EXCL, O_RDONLY, O_RDWR } = constants;

export class SegmentLog {
  readonly #options: SegmentLogOptions;
  #segments: readonly Segment[] = [];
  /** Of the newest segment. */
  #fd = -1;
  #sequence = 0;
  #synced = 0;
  #isBroken = false;

  private constructor(options: SegmentLogOptions) {
    this.#options = options;
  }

  /**
   * Opens the log and passes each entry to `each`, oldest first.
   * @throws {DamagedLog} if something is missing that was durable.
   */
  static open(options: SegmentLogOptions, each: (head: string, place: Place) => void): SegmentLog {
    const log = new SegmentLog(options);
    log.#load(each);
    return log;
  }

  /** Bytes of all segments. */
  get bytes(): number {
    return this.#segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** The number of the oldest segment; `null` if there is only one. */
  get oldest(): number | null {
    return this.#segments.length > 1 ? (this.#segments[0]?.number ?? null) : null;
  }

  /** Appends an entry, which is durable after the next `sync`. @throws a system error; the log then stays as it was. */
  append(head: string, body: Uint8Array = new Uint8Array()): Place {
    assert(!this.#isBroken, "a log that could not be synced is used no more");
    if (this.#newest.bytes >= this.#options.segmentBytes) this.#beginSegment();
    const { number, bytes: at } = this.#newest;
    const bodyCrc = crc32(body);
    const text = Buffer.from(head);
    const fields = { sequence: this.#sequence + 1, synced: this.#synced, headLength: text.length };
    const header = encodeHeader({ ...fields, bodyLength: body.length, bodyCrc }, text);
    try {
      writeAll(this.#fd, Buffer.concat([header, text, body]), at, this.#options.io);
    } catch (error) {
      // If the torn entry stays, only a start can tell what the log contains.
      this.#isBroken = true;
      this.#options.io.ftruncateSync(this.#fd, at);
      this.#isBroken = false;
      throw error;
    }
    this.#sequence += 1;
    this.#newest.bytes = at + HEADER_BYTES + text.length + body.length;
    return { segment: number, offset: at + HEADER_BYTES + text.length, length: body.length, crc: bodyCrc };
  }

  /** Makes all entries durable. @throws a system error, after which the log cannot be used: data may be lost. */
  sync(): void {
    assert(!this.#isBroken, "a log that could not be synced is used no more");
    if (this.#synced === this.#sequence) return;
    this.#isBroken = true;
    this.#options.io.fdatasyncSync(this.#fd);
    this.#isBroken = false;
    this.#synced = this.#sequence;
  }

  /**
   * A mount that comes or goes puts another folder in the place of this one, and new files would get there.
   * @throws {HotspareError} HS_DATA_UNSUITABLE; the process must then end, and continues with the other folder.
   */
  requirePlace(): void {
    const { folder, io } = this.#options;
    const own = io.fstatSync(this.#fd);
    const there = factsAt(this.#path(this.#newest.number), io);
    if (there?.dev !== own.dev || there.ino !== own.ino)
      throw unsuitable(folder, "its path leads to another folder now, as after a mount has come or gone", null);
  }

  /** Returns a body; `null` if the disk has damaged it. @throws a system error */
  read({ segment, offset, length, crc }: Place): Buffer | null {
    const { io } = this.#options;
    const isNewest = segment === this.#newest.number;
    const fd = isNewest ? this.#fd : io.openSync(this.#path(segment), O_RDONLY);
    try {
      const body = this.#readAt(fd, offset, length);
      return body.length === length && crc32(body) === crc ? body : null;
    } finally {
      if (!isNewest) io.closeSync(fd);
    }
  }

  /** Deletes the oldest segment. Call it when all its entries that count were appended again. */
  dropOldest(): void {
    const [oldest, ...others] = this.#segments;
    assert(oldest !== undefined && others.length > 0, "the newest segment stays");
    this.sync();
    this.#options.io.unlinkSync(this.#path(oldest.number));
    this.#segments = others;
    syncFolder(this.#options.folder, this.#options.io);
  }

  close(): void {
    if (!this.#isBroken) this.sync();
    this.#options.io.closeSync(this.#fd);
  }

  get #newest(): Segment {
    const newest = this.#segments.at(-1);
    assert(newest !== undefined, "an open log has a segment");
    return newest;
  }

  #load(each: (head: string, place: Place) => void): void {
    const { folder, io } = this.#options;
    makeFolder(folder, io);
    const numbers = io
      .readdirSync(folder)
      .filter((name) => NAME.test(name))
      .map(Number)
      .toSorted((one, other) => one - other);
    for (const [index, number] of numbers.entries()) {
      if (this.#fd !== -1) io.closeSync(this.#fd);
      this.#fd = io.openSync(this.#path(number), O_RDWR);
      this.#segments = [...this.#segments, { number, bytes: 0 }];
      this.#loadSegment(index === numbers.length - 1, each);
    }
    if (numbers.length === 0) return this.#beginSegment();
    // After a kill, the last entries may be in the memory of the system only.
    io.fdatasyncSync(this.#fd);
    this.#synced = this.#sequence;
  }

  #loadSegment(isLast: boolean, each: (head: string, place: Place) => void): void {
    const segment = this.#newest;
    const { size } = this.#options.io.fstatSync(this.#fd);
    const found: Loaded[] = [];
    let end = 0;
    for (let next = this.#entryAt(end, size); next !== null; next = this.#entryAt(end, size)) {
      found.push(next);
      this.#sequence = next.sequence;
      end = next.place.offset + next.place.length;
    }
    const synced = Math.max(this.#synced, ...found.slice(-1).map((last) => last.synced));
    // Bodies that were durable are not read here, because that would take long. Other members have them, too.
    const torn = isLast
      ? found.find(({ sequence, place }) => sequence > synced && this.read(place) === null)
      : undefined;
    if (torn !== undefined) {
      end = torn.at;
      this.#sequence = torn.sequence - 1;
    }
    segment.bytes = end;
    this.#synced = synced;
    if (end < size) this.#cut(segment, { size, isLast });
    for (const { head, place, sequence } of found) if (sequence <= this.#sequence) each(head, place);
  }

  /** Removes the torn end of the last segment. @throws {DamagedLog} if it was durable. */
  #cut({ number, bytes: end }: Segment, { size, isLast }: { readonly size: number; readonly isLast: boolean }): void {
    if (!isLast || this.#sequence < this.#synced || this.#isNeeded(end, size))
      throw new DamagedLog(`${this.#path(number)} is damaged at byte ${end}`);
    this.#options.io.ftruncateSync(this.#fd, end);
  }

  #entryAt(at: number, size: number): Loaded | null {
    const header = decodeHeader(this.#readAt(this.#fd, at, HEADER_BYTES));
    if (header === null || header.headLength > MAX_HEAD_BYTES) return null;
    const { sequence, synced, headLength, bodyLength: length, bodyCrc: crc } = header;
    const offset = at + HEADER_BYTES + headLength;
    if (offset + length > size || (this.#sequence !== 0 && sequence !== this.#sequence + 1)) return null;
    const head = this.#readAt(this.#fd, at + HEADER_BYTES, headLength);
    if (!isIntact(header, head)) return null;
    return {
      at,
      sequence,
      synced,
      head: head.toString(),
      place: { segment: this.#newest.number, offset, length, crc },
    };
  }

  /** Returns whether a later entry says that the one at `at` was durable. */
  #isNeeded(at: number, size: number): boolean {
    const rest = this.#readAt(this.#fd, at, size - at);
    for (let next = rest.indexOf(MAGIC); next !== -1; next = rest.indexOf(MAGIC, next + 1)) {
      const header = decodeHeader(rest.subarray(next, next + HEADER_BYTES));
      const headAt = next + HEADER_BYTES;
      if (header === null || header.synced <= this.#sequence) continue;
      if (isIntact(header, rest.subarray(headAt, headAt + header.headLength))) return true;
    }
    return false;
  }

  /** The segment before must be durable first, because its end can then not be torn. */
  #beginSegment(): void {
    const { io } = this.#options;
    const number = (this.#segments.at(-1)?.number ?? 0) + 1;
    if (this.#fd !== -1) this.sync();
    const fd = io.openSync(this.#path(number), O_RDWR | O_CREAT | O_EXCL, FILE_MODE);
    try {
      syncFolder(this.#options.folder, io);
    } catch (error) {
      // The next attempt makes it anew.
      io.closeSync(fd);
      io.unlinkSync(this.#path(number));
      throw error;
    }
    if (this.#fd !== -1) io.closeSync(this.#fd);
    this.#fd = fd;
    this.#segments = [...this.#segments, { number, bytes: 0 }];
  }

  #readAt(fd: number, offset: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length);
    let done = 0;
    while (done < length) {
      const count = this.#options.io.readSync(fd, bytes, done, length - done, offset + done);
      if (count === 0) return bytes.subarray(0, done);
      done += count;
    }
    return bytes;
  }

  #path(number: number): string {
    return `${this.#options.folder}/${String(number).padStart(NAME_DIGITS, "0")}`;
  }
}

/** `null`: nothing is there. */
function factsAt(path: string, io: DirectoryIo): FileFacts | null {
  try {
    return io.lstatSync(path);
  } catch (error) {
    if (ABSENT.has(systemCode(error))) return null;
    throw error;
  }
}

function encodeHeader(header: Omit<Header, "headCrc">, head: Buffer): Buffer {
  const bytes = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(bytes);
  bytes.writeUIntBE(header.sequence, 4, 6);
  bytes.writeUIntBE(header.synced, 10, 6);
  bytes.writeUInt32BE(header.headLength, 16);
  bytes.writeUInt32BE(header.bodyLength, 20);
  bytes.writeUInt32BE(header.bodyCrc, 24);
  bytes.writeUInt32BE(crc32(head, crc32(bytes.subarray(0, HEAD_CRC_AT))), HEAD_CRC_AT);
  return bytes;
}

/** Returns `null` if there is no header. Its checksum is not tested yet. */
function decodeHeader(bytes: Buffer): Header | null {
  if (bytes.length < HEADER_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return null;
  return {
    sequence: bytes.readUIntBE(4, 6),
    synced: bytes.readUIntBE(10, 6),
    headLength: bytes.readUInt32BE(16),
    bodyLength: bytes.readUInt32BE(20),
    bodyCrc: bytes.readUInt32BE(24),
    headCrc: bytes.readUInt32BE(HEAD_CRC_AT),
  };
}

function isIntact(header: Header, head: Buffer): boolean {
  return head.length === header.headLength && encodeHeader(header, head).readUInt32BE(HEAD_CRC_AT) === header.headCrc;
}
