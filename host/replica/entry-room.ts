/**
 * Keeps a host from beginning schema entries whose rows do not fit into the vault. Each host would begin them anew, and
 * leave its parts there until no pool could write.
 */
import type { Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { MIN_FREE, type Vault } from "../../shared/vault/vault.ts";

export interface EntryRoomOptions {
  readonly vault: Pick<Vault, "space">;
  /** Whether the vault lies on the disks of the hosts. Default: it does not. */
  readonly onMembers?: boolean;
  readonly clock: Clock;
  /** Called when `lack` has changed by itself. */
  readonly onChange: () => void;
}

const MIB = 1024 * 1024;
/** Smaller entries may use the reserve, so that a new version can serve reads while the vault is full. */
const LARGE_BYTES = 8 * MIB;
/** A host keeps the rows in its write-ahead log and then in its database, on the disk on which its member keeps them, too. */
const COPIES_ON_MEMBERS = 3;
const LOOK_MS = 2000;

export class EntryRoom {
  readonly #options: EntryRoomOptions;
  #task: RepeatingTask | null = null;
  #lack: HotspareError | null = null;

  constructor(options: EntryRoomOptions) {
    this.#options = options;
  }

  /** Why the entries do not fit now; `null`: they do, or their size is unknown. */
  get lack(): HotspareError | null {
    return this.#lack;
  }

  /** Looks now and from now on whether entries of that size fit. Never rejects. */
  async watch(ids: string, bytes: number): Promise<void> {
    this.#task?.stop();
    if (bytes < LARGE_BYTES) return this.stop();
    const { vault, clock, onChange, onMembers = false } = this.#options;
    const neededBytes = bytes * (onMembers ? COPIES_ON_MEMBERS : 1) + MIN_FREE.freeBytes;
    const look = async (): Promise<boolean> => {
      // An unknown amount of space is no reason to wait.
      const { freeBytes = Number.POSITIVE_INFINITY } = (await vault.space().catch(() => null)) ?? {};
      if (this.#task !== task) return false;
      const fitted = this.#lack === null;
      this.#lack = freeBytes >= neededBytes ? null : lackOf(ids, bytes, neededBytes);
      return fitted !== (this.#lack === null);
    };
    const work = async (): Promise<void> => ((await look()) ? onChange() : undefined);
    const task = new RepeatingTask({ clock, gapMs: LOOK_MS, work });
    this.#task = task;
    await look();
  }

  /** For entries that the host runs now. @throws {HotspareError} HS_SCHEMA_REFUSED, and watches on, if they do not fit */
  async require(ids: string, bytes: number): Promise<void> {
    await this.watch(ids, bytes);
    if (this.#lack !== null) throw this.#lack;
    this.stop();
  }

  stop(): void {
    this.#task?.stop();
    [this.#task, this.#lack] = [null, null];
  }
}

function lackOf(id: string, bytes: number, neededBytes: number): HotspareError {
  const [rows, needed] = [bytes, neededBytes].map((size) => Math.ceil(size / MIB));
  const reason = `it writes ${rows} MiB, so the vault needs ${needed} MiB of free space, and has less`;
  return new HotspareError("HS_SCHEMA_REFUSED", { id, reason });
}
