/**
 * Measures how much a program has changed in its databases while their pages go into the journal, so that people find the
 * request that has emptied a table.
 */
import { zstdDecompressSync } from "node:zlib";
import type { Db } from "../../store/sqlite/db.ts";
import type { WriteOrigin } from "../../store/store.ts";
import { blockOf, FILE_BLOCK_BYTES, versionOf } from "../tables/program-tables.ts";
import { deletedRows, freePagesIn, type ReadPage } from "./deleted-rows.ts";
import type { ChangedFile } from "./folder-files.ts";

type Extent = NonNullable<WriteOrigin["extent"]>;

interface MeasuredFile {
  readonly path: string;
  readonly pageBytes: number;
  /** The first ones, for a closer look. */
  readonly pages: Map<number, Uint8Array>;
  count: number;
}

/** A change of fewer pages that frees none deletes few rows. Most changes are like that, and nobody looks closer. */
const FEW_PAGES = 8;
/** The host answers nobody while it looks at them. Of a larger change people learn the bytes. */
const CLOSER_BYTES = 2 * 1024 * 1024;
/** Fewer deleted rows say less than the changed bytes. */
const FEW_ROWS = 20;

const PAGE_COUNT_AT = 28;

const numbers = new Intl.NumberFormat("en-US");

export class ChangeExtent {
  readonly #files: MeasuredFile[] = [];

  /** Returns the file with blocks that are measured as they are read. */
  measured(file: ChangedFile): ChangedFile {
    if (file.blockBytes === FILE_BLOCK_BYTES) return file;
    const own: MeasuredFile = { path: file.path, pageBytes: file.blockBytes, pages: new Map(), count: 0 };
    this.#files.push(own);
    return { ...file, blocks: counted(file.blocks, own) };
  }

  /** Call it when all blocks were read, and before the pool has the change. */
  of(db: Db, deletedFiles: number): Extent {
    const files = { size: deletedFiles, what: `deleted ${numbers.format(deletedFiles)} files` };
    return this.#files.reduce<Extent>((largest, file) => {
      const extent = extentOf(file, db);
      return extent.size > largest.size ? extent : largest;
    }, files);
  }
}

function* counted(blocks: ChangedFile["blocks"], file: MeasuredFile): Generator<readonly [number, Uint8Array]> {
  for (const block of blocks) {
    const [number, page] = block;
    file.count += 1;
    if (file.count * file.pageBytes <= CLOSER_BYTES) file.pages.set(number, page);
    yield block;
  }
}

function extentOf({ path, pageBytes, pages, count }: MeasuredFile, db: Db): Extent {
  const changed = { size: count, what: `changed ${sizeText(count * pageBytes)} of ${path}` };
  const first = pages.get(1);
  if (first === undefined && count < FEW_PAGES) return changed;
  const version = versionOf(db);
  const before: ReadPage = (number) => {
    const block = blockOf(db, version, path, number);
    return block && zstdDecompressSync(block);
  };
  const old = before(1);
  // The pool has never had it, so nobody has changed it.
  if (old === null) return { ...changed, size: 0 };
  // A database into which somebody has restored an empty one has few changed pages, and no free ones.
  const cut = first === undefined || pagesIn(first) >= pagesIn(old) ? 0 : usedPagesIn(old) - usedPagesIn(first);
  if (2 * cut >= usedPagesIn(old))
    return { size: Math.max(cut, count), what: `deleted ${sizeText(cut * pageBytes)} of ${path}` };
  const freed = first === undefined ? 0 : Math.max(0, freePagesIn(first) - freePagesIn(old));
  if (freed === 0 && count < FEW_PAGES) return changed;
  const isWhole = pages.size === count;
  const rows = isWhole ? deletedRows(pages.keys(), before, (number) => pages.get(number) ?? before(number)) : 0;
  if (rows >= FEW_ROWS) return { size: Math.max(rows, count), what: `deleted ${numbers.format(rows)} rows of ${path}` };
  return 2 * freed > count
    ? { size: Math.max(freed, count), what: `deleted ${sizeText(freed * pageBytes)} of ${path}` }
    : changed;
}

/** For the first page of a database. */
const pagesIn = (first: Uint8Array): number => new DataView(first.buffer, first.byteOffset).getUint32(PAGE_COUNT_AT);
const usedPagesIn = (first: Uint8Array): number => Math.max(1, pagesIn(first) - freePagesIn(first));

const sizeText = (bytes: number): string => `${numbers.format(Math.ceil(bytes / 1024))} KiB`;
