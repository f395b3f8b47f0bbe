/**
 * Keeps a host from beginning schema entries whose rows do not fit into the vault, beside those of its other pools. Each host would begin
 * them anew, and leave its parts there until no pool could write.
 */
import type { Clock } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import { MIN_FREE, type Vault } from "../../../shared/vault/vault.ts";
import { ENTRY_BYTES } from "../../store/sqlite-store.ts";
import type { ClaimRoom } from "../../among-pools/room-claims.ts";

export interface EntryRoomOptions {
  readonly id: PoolId;
  readonly vault: Pick<Vault, "space">;
  /** Whether the vault lies on the disks of the hosts. Default: it does not. */
  readonly onMembers?: boolean;
  /** Default: the host has no other pool. */
  readonly claimRoom?: ClaimRoom;
  readonly clock: Clock;
  /** Called when `lack` has changed by itself. */
  readonly onChange: () => void;
}

interface Entries {
  readonly ids: string;
  readonly bytes: number;
}

const MIB = 1024 * 1024;
/** Entries that have less together may use the reserve, so that a new version can serve reads while the vault is full. */
const LARGE_BYTES = 8 * MIB;
/** Smaller entries never wait for other pools. */
const COUNTED_BYTES = MIB;
/** A host keeps the rows in its write-ahead log and then in its database, on the disk on which its member keeps them, too. */
const COPIES_ON_MEMBERS = 3;
/** An entry of several records also passes through a table of parts: up to three times in the log, and twice in the database. */
const COPIES_OF_PARTS = 7;
/** So many more rows than in the trial may an entry write, and still count as the one that has fitted. */
const GROWTH = 1.1;
const LOOK_MS = 2000;

export class EntryRoom {
  readonly #options: EntryRoomOptions;
  #task: RepeatingTask | null = null;
  #lack: HotspareError | null = null;
  /** Whether the host runs entries that have fitted. They keep their claim, whatever is free meanwhile. */
  #isHeld = false;
  #watchedBytes = 0;

  constructor(options: EntryRoomOptions) {
    this.#options = options;
  }

  /** Why the entries do not fit now; `null`: they do, or their size is unknown. */
  get lack(): HotspareError | null {
    return this.#lack;
  }

  /** Looks now and from now on whether entries of that size fit. Never rejects. */
  watch(ids: string, bytes: number): Promise<void> {
    return this.#watch({ ids, bytes }, false);
  }

  /** The host begins the entries. Call `stop` after them. */
  hold(): void {
    if (this.#lack !== null) this.stop();
    this.#isHeld = this.#task !== null;
  }

  /** For entries that the host runs now. @throws {HotspareError} HS_SCHEMA_REFUSED, and watches on, if they do not fit */
  async require(ids: string, bytes: number): Promise<void> {
    await this.#watch({ ids, bytes }, this.#isHeld && bytes <= this.#watchedBytes * GROWTH);
    if (this.#lack !== null) throw this.#lack;
    this.hold();
  }

  stop(): void {
    if (this.#task !== null) void this.#claim(0, 0);
    this.#task?.stop();
    [this.#task, this.#lack, this.#isHeld] = [null, null, false];
  }

  /**
   * @param isAdmitted the entries have fitted, and have run. They and those of other pools have used a part of their room by now. If that
   * counted against them, they would give up and begin anew for ever. So the first look asks only for the copy in the vault.
   */
  async #watch(entries: Entries, isAdmitted: boolean): Promise<void> {
    this.#task?.stop();
    if (entries.bytes < COUNTED_BYTES) return this.stop();
    const { vault, clock, onChange, onMembers = false } = this.#options;
    const ownBytes = entries.bytes * copiesOf(entries, onMembers);
    const smallBytes = LARGE_BYTES * (onMembers ? COPIES_ON_MEMBERS : 1);
    const look = async (hasRun: boolean): Promise<boolean> => {
      // An unknown amount of space is no reason to wait.
      const { freeBytes = Number.POSITIVE_INFINITY } = (await vault.space().catch(() => null)) ?? {};
      if (this.#task !== task) return false;
      const roomBytes = freeBytes - MIN_FREE.freeBytes;
      const claimed = await this.#claim(ownBytes, roomBytes);
      if (this.#task !== task || this.#isHeld) return false;
      const [before, allBytes] = [this.#lack?.message, hasRun ? entries.bytes : ownBytes + claimed];
      const fits = allBytes < smallBytes || allBytes <= roomBytes;
      const lack = fits ? null : lackOf(entries, ownBytes + claimed + MIN_FREE.freeBytes, claimed > 0);
      if (lack?.message === before) return false;
      this.#lack = lack;
      return true;
    };
    const work = async (): Promise<void> => ((await look(false)) ? onChange() : undefined);
    const task = new RepeatingTask({ clock, gapMs: LOOK_MS, work });
    [this.#task, this.#isHeld, this.#watchedBytes] = [task, false, entries.bytes];
    await look(isAdmitted);
  }

  /** Returns what other pools claim. Only a thread that ends gets no answer. */
  async #claim(bytes: number, roomBytes: number): Promise<number> {
    const { id: pool, claimRoom } = this.#options;
    return (await claimRoom?.({ pool, bytes, roomBytes }).catch(() => 0)) ?? 0;
  }
}

function copiesOf({ bytes }: Entries, onMembers: boolean): number {
  if (!onMembers) return 1;
  return bytes > ENTRY_BYTES ? COPIES_OF_PARTS : COPIES_ON_MEMBERS;
}

function lackOf({ ids: id, bytes }: Entries, neededBytes: number, hasOthers: boolean): HotspareError {
  const [rows, needed] = [bytes, neededBytes].map((size) => Math.ceil(size / MIB));
  const others = hasOthers ? " beside the entries of other pools" : "";
  const reason = `it writes ${rows} MiB${others}, so the vault needs ${needed} MiB of free space, and has less`;
  return new HotspareError("HS_SCHEMA_REFUSED", { id, reason });
}
