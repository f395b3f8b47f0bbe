/**
 * Does for the databases that a program has closed what SQLite would have done then, if the host did not hold them: it makes
 * their files whole. The program may copy or send such a file with its next request.
 *
 * The host also lets go of a copy of another database, so that the program can overwrite it. That is published whole after each
 * change, which only suits a copy. So both its name and its tables must say so.
 */
import type { Clock } from "../../../shared/clock.ts";
import type { ProgramFolder } from "./program-folder.ts";
import type { WriteAheadLog } from "./write-ahead-log.ts";

const OF_COPY = /back-?up|(?:bak|copy|copies|(?:dump|export|snapshot)s?)(?![a-z])/i;
/** A copy that changes so often in so short a time may be a database in use. */
const OFTEN = { count: 5, ms: 60_000 };
/** Asking Linux takes milliseconds. If the program had one open so often in a row, only each such look asks from then on. */
const PATIENT_LOOKS = 40;

export interface ClosedDatabasesOptions {
  readonly folder: Pick<ProgramFolder, "databases" | "release">;
  /** Whether the program has that database open. */
  readonly isOpen: (name: string) => boolean;
  /** Called once, for a copy that changes suspiciously often. */
  readonly onFrequent: (name: string) => void;
  readonly clock: Clock;
}

export class ClosedDatabases {
  readonly #options: ClosedDatabasesOptions;
  readonly #looks = new WeakMap<WriteAheadLog, number>();
  /** The last releases; `null`: people were told. */
  #releases: readonly { readonly name: string; readonly atMs: number }[] | null = [];

  constructor(options: ClosedDatabasesOptions) {
    this.#options = options;
  }

  /** Call it between records. */
  complete(): void {
    for (const [name, { log, published }] of this.#options.folder.databases) {
      if (published === null) continue;
      const isCopy = OF_COPY.test(name) && this.#options.folder.databases.size > 1;
      if ((!isCopy && !log.canComplete(published)) || !this.#isClosed(name, log)) continue;
      // After a commit during a record the host holds the log at an older commit, and SQLite would move nothing newer.
      log.published(published);
      if (isCopy && !log.file.isOverwritten && this.#hasOriginal(log)) this.#release(name);
      else if (log.canComplete(published)) log.empty(published);
    }
  }

  #release(name: string): void {
    const { folder, clock, onFrequent } = this.#options;
    folder.release(name);
    if (this.#releases === null || folder.databases.has(name)) return;
    const atMs = clock.monotonicMs();
    this.#releases = [...this.#releases.filter((one) => atMs - one.atMs < OFTEN.ms), { name, atMs }];
    if (this.#releases.filter((one) => one.name === name).length < OFTEN.count) return;
    this.#releases = null;
    onFrequent(name);
  }

  #isClosed(name: string, log: WriteAheadLog): boolean {
    const looks = (this.#looks.get(log) ?? 0) + 1;
    const isClosed = (looks < PATIENT_LOOKS || looks % PATIENT_LOOKS === 0) && !this.#options.isOpen(name);
    this.#looks.set(log, isClosed ? 0 : looks);
    return isClosed;
  }

  /** Most of its tables are enough, because the copy may be older than a migration. */
  #hasOriginal({ tables }: WriteAheadLog): boolean {
    for (const [name, { log }] of this.#options.folder.databases) {
      const others = new Set(OF_COPY.test(name) ? [] : log.tables);
      if (2 * tables.filter((table) => others.has(table)).length > tables.length) return true;
    }
    return false;
  }
}
