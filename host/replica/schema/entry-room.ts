/**
 * Keeps a host from beginning schema entries whose rows do not fit into the vault, beside those of its other pools. Each host would begin
 * them anew, and leave its parts there until no pool could write.
 */
import type { Clock } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { RepeatingTask } from "../../../shared/runtime/repeating-task.ts";
import { MIN_FREE, type Vault } from "../../../shared/vault/vault.ts";
import type { ClaimRoom } from "./room-claims.ts";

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
const LOOK_MS = 2000;

export class EntryRoom {
  readonly #options: EntryRoomOptions;
  #task: RepeatingTask | null = null;
  #lack: HotspareError | null = null;
  /** Whether the host runs entries that have fitted. They keep their claim, whatever is free meanwhile. */
  #isHeld = false;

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
    // Pools that began together have used a part of their claims. If these counted again, all would give up and begin anew.
    await this.#watch({ ids, bytes }, this.#isHeld);
    if (this.#lack !== null) throw this.#lack;
    this.hold();
  }

  stop(): void {
    if (this.#task !== null) void this.#claim(0, 0);
    this.#task?.stop();
    [this.#task, this.#lack, this.#isHeld] = [null, null, false];
  }

  async #watch(entries: Entries, isAdmitted: boolean): Promise<void> {
    this.#task?.stop();
    if (entries.bytes < COUNTED_BYTES) return this.stop();
    const { vault, clock, onChange, onMembers = false } = this.#options;
    const copies = onMembers ? COPIES_ON_MEMBERS : 1;
    const ownBytes = entries.bytes * copies;
    const look = async (isAlone: boolean): Promise<boolean> => {
      // An unknown amount of space is no reason to wait.
      const { freeBytes = Number.POSITIVE_INFINITY } = (await vault.space().catch(() => null)) ?? {};
      if (this.#task !== task) return false;
      const roomBytes = freeBytes - MIN_FREE.freeBytes;
      const claimed = await this.#claim(ownBytes, roomBytes);
      if (this.#task !== task || this.#isHeld) return false;
      const [before, allBytes] = [this.#lack?.message, ownBytes + (isAlone ? 0 : claimed)];
      const fits = allBytes < LARGE_BYTES * copies || allBytes <= roomBytes;
      const lack = fits ? null : lackOf(entries, allBytes + MIN_FREE.freeBytes, allBytes > ownBytes);
      if (lack?.message === before) return false;
      this.#lack = lack;
      return true;
    };
    const work = async (): Promise<void> => ((await look(false)) ? onChange() : undefined);
    const task = new RepeatingTask({ clock, gapMs: LOOK_MS, work });
    [this.#task, this.#isHeld] = [task, false];
    await look(isAdmitted);
  }

  /** Returns what other pools claim. Only a thread that ends gets no answer. */
  async #claim(bytes: number, roomBytes: number): Promise<number> {
    const { id: pool, claimRoom } = this.#options;
    return (await claimRoom?.({ pool, bytes, roomBytes }).catch(() => 0)) ?? 0;
  }
}

function lackOf({ ids: id, bytes }: Entries, neededBytes: number, hasOthers: boolean): HotspareError {
  const [rows, needed] = [bytes, neededBytes].map((size) => Math.ceil(size / MIB));
  const others = hasOthers ? " beside the entries of other pools" : "";
  const reason = `it writes ${rows} MiB${others}, so the vault needs ${needed} MiB of free space, and has less`;
  return new HotspareError("HS_SCHEMA_REFUSED", { id, reason });
}
