/**
 * Notices on the primary that the vault has lost contents of files. No host has a copy of them, and journal and checkpoints
 * are intact without them, so otherwise only a client would notice.
 */
import type { Clock } from "../../../shared/clock.ts";
import { reasonOf } from "../../../shared/errors.ts";
import type { Log } from "../../../shared/log.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import { contentName } from "../../../shared/vault/layout.ts";
import type { LostFiles } from "../../../shared/wire/stranded.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { BlobStore } from "./blob-store.ts";
import { isUsed, type SizedObject } from "./content-table.ts";
import { REST_PER_FOLDER_MS } from "./file-contents.ts";
import { MAX_MISSING } from "./missing-objects.ts";

export interface FileWatchOptions {
  readonly access: PoolAccess;
  readonly vault: BlobStore;
  readonly clock: Clock;
  readonly log: Log;
}

const GAP_MS = 10_000;
const MAX_LETTERS = 250;
/** Unlike other failures of the vault, this one does not pass by itself. */
export const isDenied = (error: unknown): boolean => /EACCES|EPERM|AccessDenied/.test(reasonOf(error));

export class FileWatch {
  readonly #options: FileWatchOptions;
  readonly #repeated: RepeatingTask;
  /** Objects that a client could not read, by their SHA-256. A listing does not show changed bytes. */
  readonly #suspects = new Map<string, SizedObject>();
  #lost: readonly SizedObject[] = [];
  /** Why the last search was not allowed to read; `null`: it was. */
  #denial: string | null = null;
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(options: FileWatchOptions) {
    this.#options = options;
    this.#repeated = new RepeatingTask({ clock: options.clock, gapMs: GAP_MS, work: (signal) => this.#pass(signal) });
  }

  /** `null`: none is known. */
  get lost(): LostFiles | null {
    if (this.#denial !== null) return { count: Math.max(1, this.#lost.length), first: this.#denial, isDenied: true };
    const [first] = this.#lost;
    return first === undefined
      ? null
      : { count: this.#lost.length, first: contentName(this.#options.access.id, first) };
  }

  suspect(object: SizedObject): void {
    if (this.#suspects.size < MAX_MISSING) this.#suspects.set(object.sha256, object);
  }

  stop(): void {
    this.#repeated.stop();
  }

  async #pass(signal: AbortSignal): Promise<void> {
    const { access, log } = this.#options;
    try {
      if (!access.serving) [this.#lost, this.#dueMs] = [[], Number.NEGATIVE_INFINITY];
      else if (await this.#isDue()) await this.#search(signal);
      this.#denial = null;
    } catch (error) {
      this.#denial = isDenied(error) ? reasonOf(error).slice(0, MAX_LETTERS) : null;
      // The write probe reports a vault that is away.
      log.debug({ reason: reasonOf(error) }, "the files could not be compared with the vault");
    }
  }

  /** Also after the first sign of a loss, or of a repair. */
  async #isDue(): Promise<boolean> {
    if (this.#denial !== null || this.#options.clock.monotonicMs() >= this.#dueMs) return true;
    const [first] = this.#lost;
    return first === undefined ? this.#suspects.size > 0 : !(await this.#isLost(first));
  }

  async #search(signal: AbortSignal): Promise<void> {
    const { access, vault, clock, log } = this.#options;
    const found = new Map<string, SizedObject>();
    for (const [sha256, object] of this.#suspects) {
      signal.throwIfAborted();
      if (await this.#isLost(object)) found.set(sha256, object);
      else this.#suspects.delete(sha256);
    }
    const { missing, folders } = await vault.findMissing((run) => access.read({ type: "local" }, run), signal);
    for (const object of missing) found.set(object.sha256, object);
    const known = this.#lost.length;
    this.#lost = await this.#stillUsed([...found.values()]);
    this.#dueMs = clock.monotonicMs() + folders * REST_PER_FOLDER_MS;
    if (this.#lost.length > known) log.error({ ...this.lost }, "the vault has lost contents of files");
  }

  /** A client may have deleted the file meanwhile, also at a successor of which this host knows nothing yet. */
  async #stillUsed(objects: readonly SizedObject[]): Promise<readonly SizedObject[]> {
    if (objects.length === 0) return [];
    return await this.#options.access.read({ type: "linearizable" }, (db) => objects.filter((one) => isUsed(db, one)));
  }

  async #isLost(object: SizedObject): Promise<boolean> {
    const { access, vault } = this.#options;
    return (await access.read({ type: "local" }, (db) => isUsed(db, object))) && !(await vault.isIntact(object));
  }
}
