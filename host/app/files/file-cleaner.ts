/**
 * Removes contents that were unreferenced for `files.grace`, abandoned uploads, and objects that no write ever named.
 * Only the primary does this. A deposed host that does not know it yet does no harm:
 *
 * - A content that a committed write has deleted is in no later state, and its name is never used again.
 * - Objects of earlier terms that the state does not name can never be named later. Objects of later terms are not
 *   touched.
 */
import { sleep, type Clock } from "../../../shared/clock.ts";
import { reasonOf } from "../../../shared/errors.ts";
import type { Log } from "../../../shared/log.ts";
import type { Epoch } from "../../../shared/position.ts";
import type { ContentObject } from "../../../shared/vault/layout.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import type { Commit } from "../../store/store.ts";
import { deleteUnreferenced, hasUnreferenced, hasObject, type Expiry } from "./content-table.ts";
import type { BlobStore } from "./blob-store.ts";
import { termOf } from "./part-store.ts";
import type { UnreferencedContents } from "./unreferenced-contents.ts";
import { deleteUpload, listAbandoned } from "./upload-table.ts";
import type { Db } from "../../store/sqlite/db.ts";

export interface FileCleanerOptions {
  readonly access: PoolAccess;
  readonly vault: BlobStore;
  readonly unreferenced: UnreferencedContents;
  /** How long unreferenced contents stay, in log time. */
  readonly graceMs: () => number;
  readonly clock: Clock;
  readonly log: Log;
}

const LONGEST_GAP_MS = 30_000;
const SHORTEST_GAP_MS = 200;
/** Maximum number of contents that one write deletes, so that other writes do not wait. */
const PORTION = 100;
const REST_MS = 5;
const UPLOAD_LIFE_MS = 24 * 60 * 60_000;

export class FileCleaner {
  readonly #options: FileCleanerOptions;
  readonly #repeated: RepeatingTask;
  /** The term in which all folders were searched. */
  #swept: Epoch | null = null;

  constructor(options: FileCleanerOptions) {
    this.#options = options;
    const gapMs = Math.max(SHORTEST_GAP_MS, Math.min(LONGEST_GAP_MS, options.graceMs() / 4));
    this.#repeated = new RepeatingTask({ clock: options.clock, gapMs, work: (signal) => this.#pass(signal) });
  }

  stop(): void {
    this.#repeated.stop();
  }

  async #pass(signal: AbortSignal): Promise<void> {
    if (!this.#options.access.serving) return;
    try {
      await this.#forget(signal);
      await this.#sweep(signal);
    } catch (error) {
      if (!signal.aborted) this.#options.log.warn({ reason: reasonOf(error) }, "unused files could not be removed");
    }
  }

  /** Deletes contents in small writes until none is due. */
  async #forget(signal: AbortSignal): Promise<void> {
    const { access, unreferenced, clock } = this.#options;
    const given = await this.#withoutEntry(unreferenced.giveUp(clock.monotonicMs()));
    while (access.serving && (given.length > 0 || (await this.#hasDue()))) {
      signal.throwIfAborted();
      const portion = given.splice(0, PORTION);
      const { value } = await access.write({ key: null, run: (db, commit) => this.#forgetDue(db, commit, portion) });
      await this.#remove(JSON.parse(value) as readonly ContentObject[]);
      await sleep(clock, REST_MS, signal);
    }
  }

  /**
   * Deletes what is due. It runs after every write that could still name an object in `given`, so it sees whether one
   * has.
   */
  #forgetDue(db: Db, commit: Commit, given: readonly ContentObject[]): readonly ContentObject[] {
    for (const id of listAbandoned(db, commit.logTimeMs - UPLOAD_LIFE_MS, PORTION)) deleteUpload(db, commit, id);
    return [
      ...given.filter((object) => !hasObject(db, object)),
      ...deleteUnreferenced(db, this.#expiry(commit.logTimeMs), PORTION),
    ];
  }

  async #hasDue(): Promise<boolean> {
    const { access } = this.#options;
    const { logTimeMs } = access;
    return await access.read(
      { type: "local" },
      (db) =>
        hasUnreferenced(db, this.#expiry(logTimeMs)) ||
        listAbandoned(db, Math.floor(logTimeMs - UPLOAD_LIFE_MS), 1).length > 0,
    );
  }

  #expiry(logTimeMs: number): Expiry {
    const { graceMs, unreferenced } = this.#options;
    return { beforeMs: Math.floor(logTimeMs - graceMs()), except: unreferenced.awaited() };
  }

  /** Removes, once in each term, what earlier terms left behind. */
  async #sweep(signal: AbortSignal): Promise<void> {
    const { access, vault, clock, log } = this.#options;
    const now = termOf(access);
    if (this.#swept === now) return;
    let objects = 0;
    for (const folder of await vault.folders()) {
      const earlier = (await vault.list(folder)).filter(({ epoch }) => epoch < now);
      const left = await this.#withoutEntry(earlier);
      signal.throwIfAborted();
      if (!access.serving || termOf(access) !== now) return;
      await this.#remove(left);
      objects += left.length;
      await sleep(clock, REST_MS, signal);
    }
    this.#swept = now;
    if (objects > 0) log.info({ objects }, "removed unused files of earlier terms");
  }

  async #withoutEntry(objects: readonly ContentObject[]): Promise<ContentObject[]> {
    if (objects.length === 0) return [];
    return await this.#options.access.read({ type: "local" }, (db) =>
      objects.filter((object) => !hasObject(db, object)),
    );
  }

  async #remove(objects: readonly ContentObject[]): Promise<void> {
    for (const object of objects) await this.#options.vault.remove(object);
  }
}
