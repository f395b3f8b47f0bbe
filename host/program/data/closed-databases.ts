/**
 * Does for the databases that a program has closed what SQLite would have done then, if the host did not hold them: it makes
 * their files whole. The program may copy or send such a file with its next request.
 *
 * The host also lets go of a copy of another database, so that the program can overwrite it. That is published whole after each
 * change, which only suits a copy. So both its name and its tables must say so.
 */
import type { ProgramFolder } from "./program-folder.ts";
import type { WriteAheadLog } from "./write-ahead-log.ts";

const OF_COPY = /back-?up|bak\b|copy|copies|dump|export|snapshot/i;
/** Asking Linux takes milliseconds. If the program had one open so often in a row, only each such look asks from then on. */
const PATIENT_LOOKS = 40;

export class ClosedDatabases {
  readonly #folder: Pick<ProgramFolder, "databases" | "release">;
  readonly #isOpen: (name: string) => boolean;
  readonly #looks = new WeakMap<WriteAheadLog, number>();

  /** @param isOpen whether the program has that database open. */
  constructor(folder: Pick<ProgramFolder, "databases" | "release">, isOpen: (name: string) => boolean) {
    this.#folder = folder;
    this.#isOpen = isOpen;
  }

  complete(): void {
    for (const [name, { log, published }] of this.#folder.databases) {
      if (published === null) continue;
      const isCopy = OF_COPY.test(name) && this.#folder.databases.size > 1;
      if ((!isCopy && !log.canComplete(published)) || !this.#isClosed(name, log)) continue;
      if (isCopy && !log.file.isOverwritten && this.#hasOriginal(log)) this.#folder.release(name);
      else if (log.canComplete(published)) log.empty(published);
    }
  }

  #isClosed(name: string, log: WriteAheadLog): boolean {
    const looks = (this.#looks.get(log) ?? 0) + 1;
    const isClosed = (looks < PATIENT_LOOKS || looks % PATIENT_LOOKS === 0) && !this.#isOpen(name);
    this.#looks.set(log, isClosed ? 0 : looks);
    return isClosed;
  }

  /** Most of its tables are enough, because the copy may be older than a migration. */
  #hasOriginal({ tables }: WriteAheadLog): boolean {
    for (const [name, { log }] of this.#folder.databases) {
      const others = new Set(OF_COPY.test(name) ? [] : log.tables);
      if (2 * tables.filter((table) => others.has(table)).length > tables.length) return true;
    }
    return false;
  }
}
