/**
 * Notices that somebody has written to the file of a SQLite database past SQLite, such as by copying a backup over it. The
 * programs that have it open would go on with a mixture of both.
 *
 * SQLite itself writes there only when it moves pages from the write-ahead log, and notes that in the log's index before and
 * after. So without such a note a file that has changed is not SQLite's work. With one, pages that SQLite had no reason to
 * touch must still be as they were published.
 */
import { fstatSync, futimesSync, readSync } from "node:fs";
import { crc32 } from "node:zlib";

/** A commit in the log. */
interface Commit {
  readonly salt: string;
  readonly frame: number;
}

interface PublishedPage extends Commit {
  readonly sum: number;
  readonly bytes: number;
  /** Whether it was in the file already when somebody last looked. */
  wasThere: boolean;
}

/** What the index says about the moves. */
interface Moves {
  readonly salt: string;
  readonly pageCount: number;
  /** All frames up to this one are in the file. */
  readonly movedFrames: number;
  /** Another text after each move, and while one is under way. */
  readonly text: string;
  readonly isMoving: boolean;
}

const INDEX_BYTES = 136;
const PAGE_COUNT_AT = 20;
const SALT_AT = 32;
const MOVED_AT = 96;
/** What SQLite writes down before it moves anything. */
const INTENDED_AT = 128;
/** SQLite may move pages just now. */
const MAX_READS = 10;
/** Longer than the clock of a local file system stands still. */
const TICK_MS = 20;
/** Older ones are forgotten. */
const MAX_PAGES = 4096;
/** The newest ones are enough: a backup is older than they are, or has them all. */
const COMPARED_PAGES = 16;

export interface DatabaseFileOptions {
  /** Open files: the database, and the index of its log. */
  readonly database: number;
  readonly index: number;
  /** Whether the log has a newer version of a page than this frame. SQLite then moves only that one. */
  readonly isNewer: (number: number, frame: number, pageBytes: number) => boolean;
}

export class DatabaseFile {
  readonly #database: number;
  readonly #index: number;
  readonly #isNewer: DatabaseFileOptions["isNewer"];
  /** Published pages, the newest last. */
  readonly #pages = new Map<number, PublishedPage>();
  /** When the file was changed last, as of the last look. */
  #changed: string;
  #moves: Moves;
  /** The clock of a file system stands still for milliseconds, so a change just after a move may have the same time. */
  #isDoubtful = false;
  #isOverwritten = false;

  constructor({ database, index, isNewer }: DatabaseFileOptions) {
    this.#database = database;
    this.#index = index;
    this.#isNewer = isNewer;
    this.#moves = this.#readMoves();
    this.#changed = this.#readChanged();
  }

  /** Remembers pages that are published, as they pass. `to`: the newest commit that they include. */
  *published(
    pages: Iterable<readonly [number, Buffer]>,
    { salt, frame, pageCount }: Commit & { readonly pageCount: number },
  ): Generator<readonly [number, Buffer]> {
    // SQLite cuts them off.
    if (frame > 0) for (const number of this.#pages.keys()) if (number > pageCount) this.#pages.delete(number);
    for (const [number, page] of pages) {
      this.#pages.delete(number);
      this.#pages.set(number, { salt, frame, sum: crc32(page), bytes: page.length, wasThere: false });
      const [oldest] = this.#pages.keys();
      if (this.#pages.size > MAX_PAGES && oldest !== undefined) this.#pages.delete(oldest);
      yield [number, page];
    }
  }

  /** Whether somebody has written to it since this object was made. */
  get isOverwritten(): boolean {
    return (this.#isOverwritten ||= this.#look());
  }

  /**
   * Call it right after this host has moved pages. Otherwise the move would explain each change until the next look, and after
   * a start there are no published pages to compare.
   */
  noteMove(): void {
    const before = this.#moves.text;
    if (this.isOverwritten || this.#moves.text === before) return;
    // The next write gets another time, even while the clock of the file system stands still.
    const { atime, mtimeMs } = fstatSync(this.#database);
    try {
      futimesSync(this.#database, atime, new Date(mtimeMs - TICK_MS));
    } catch {
      return; // Only the owner of a file may set its time.
    }
    this.#changed = this.#readChanged();
  }

  /** Up to where SQLite has moved pages of the log, or has begun to. */
  get moved(): Commit {
    const index = Buffer.alloc(INDEX_BYTES);
    readSync(this.#index, index, 0, INDEX_BYTES, 0);
    const frame = Math.max(index.readUInt32LE(MOVED_AT), index.readUInt32LE(INTENDED_AT));
    return { salt: index.toString("hex", SALT_AT, SALT_AT + 8), frame };
  }

  #look(): boolean {
    for (let reads = 0; reads < MAX_READS; reads += 1) {
      const moves = this.#readMoves();
      const changed = this.#readChanged();
      if (changed !== this.#changed && this.#readMoves().text !== moves.text) continue;
      const hasMoved = moves.isMoving || moves.text !== this.#moves.text;
      const wasOverwritten = !hasMoved && changed !== this.#changed;
      const isDoubtful = hasMoved || this.#isDoubtful;
      [this.#moves, this.#changed, this.#isDoubtful] = [moves, changed, hasMoved];
      return wasOverwritten || (isDoubtful && this.#hasOtherPages(moves));
    }
    // The next look compares with the last one that succeeded.
    return false;
  }

  /** Compares pages that were there before the last move, and such that it may have brought. */
  #hasOtherPages({ salt, movedFrames, pageCount }: Moves): boolean {
    const compared = { old: 0, new: 0 };
    for (const [number, page] of [...this.#pages].toReversed()) {
      const isThere = page.salt !== salt || page.frame <= movedFrames;
      if (!isThere || number > pageCount) continue;
      const group = page.wasThere ? "old" : "new";
      page.wasThere = true;
      compared[group] += 1;
      if (compared[group] > COMPARED_PAGES || this.#sumOf(number, page.bytes) === page.sum) continue;
      if (page.salt !== salt || !this.#isNewer(number, page.frame, page.bytes)) return true;
    }
    return false;
  }

  #sumOf(number: number, bytes: number): number {
    const page = Buffer.alloc(bytes);
    readSync(this.#database, page, 0, bytes, (number - 1) * bytes);
    return crc32(page);
  }

  #readChanged(): string {
    const { mtimeNs, size } = fstatSync(this.#database, { bigint: true });
    return `${mtimeNs} ${size}`;
  }

  #readMoves(): Moves {
    const index = Buffer.alloc(INDEX_BYTES);
    readSync(this.#index, index, 0, INDEX_BYTES, 0);
    const salt = index.toString("hex", SALT_AT, SALT_AT + 8);
    const [movedFrames, intended] = [index.readUInt32LE(MOVED_AT), index.readUInt32LE(INTENDED_AT)];
    return {
      salt,
      pageCount: index.readUInt32LE(PAGE_COUNT_AT),
      movedFrames,
      text: `${salt} ${movedFrames} ${intended}`,
      isMoving: intended > movedFrames,
    };
  }
}
