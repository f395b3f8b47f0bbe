/**
 * Proves for linearizable reads that this host was still primary after the read arrived. One proof serves all readers
 * that waited when it began.
 *
 * `check`: the slot after the last started publish is absent. If a publish is unresolved, its slot is absent or holds
 * that record. An own record that appears there meanwhile also proves it: its put began after the readers came, and no
 * fence preceded it. The host then reads its own fence, which is never deleted, because in the empty folder of an
 * unmounted share every slot is absent. Correct only if the mount never reports a stale absence.
 *
 * `barrier`: the host publishes an empty batch. Correct everywhere.
 */
import { HotspareError } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { FenceRef, EncodedRecord } from "../../shared/formats/journal/record.ts";
import { nextSlot, type Slot } from "../../shared/position.ts";
import type { RecordLookup } from "../core/replica/publish-record.ts";

export interface LeadershipSource {
  /** Returns the position of the current term; `null` if this host does not serve. */
  position(): PublishedPosition | null;
  find(at: Slot): Promise<RecordLookup>;
  /** Publishes an empty batch. */
  barrier(): Promise<void>;
  /** Whether the vault is a bucket: it cannot be unmounted between two requests, so they may go together. */
  readonly inBucket: boolean;
}

export interface PublishedPosition {
  readonly fence: FenceRef;
  /** The last published slot. */
  readonly head: Slot;
  /** The unresolved publish; `null`: none. */
  readonly inFlight: EncodedRecord | null;
}

interface Reader {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class LeadershipCheck {
  readonly #pool: PoolId;
  readonly #mode: "check" | "barrier";
  readonly #source: LeadershipSource;
  #waiting: Reader[] = [];
  #running = false;

  constructor(pool: PoolId, mode: "check" | "barrier", source: LeadershipSource) {
    this.#pool = pool;
    this.#mode = mode;
    this.#source = source;
  }

  /**
   * Resolves when the proof succeeds. Rejects with HS_NOT_PRIMARY if this host is not primary, and with HS_VAULT_IO if
   * the vault does not allow a proof.
   */
  confirm(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      if (!this.#running) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#running = true;
    while (this.#waiting.length > 0) {
      const readers = this.#waiting.splice(0);
      try {
        await (this.#mode === "check" ? this.#check() : this.#source.barrier());
        for (const { resolve } of readers) resolve();
      } catch (error) {
        for (const { reject } of readers) reject(error);
      }
    }
    this.#running = false;
  }

  async #check(): Promise<void> {
    const position = this.#source.position();
    if (!position) throw this.#notPrimary();
    const { inFlight, head, fence } = position;
    const started = inFlight ? nextSlot(head) : head;
    const [own, next, fenceFound] = await Promise.all([
      inFlight ? this.#source.find(started) : null,
      this.#source.find(nextSlot(started)),
      this.#source.inBucket ? this.#source.find(fence.slot) : null,
    ]);
    if (own && !isAbsent(own) && !this.#isOwn(own, fence)) throw this.#notPrimary();
    if (!isAbsent(next) && !this.#isOwn(next, fence)) throw this.#notPrimary();
    // On a share the fence is read after the absent slot: if the share was unmounted in between, the fence is absent, too.
    const found = fenceFound ?? (await this.#source.find(fence.slot));
    if (!isAbsent(found) || !(await this.#hasLostFence(position))) this.#requireOwnFence(fence, found);
    // The host was deposed after the read, so the result is out of date.
    if (this.#source.position()?.fence.id !== fence.id) throw this.#notPrimary();
  }

  /**
   * Returns whether this process has published the record in this term, or is publishing it. Epoch and boot id do not
   * suffice: a virtual machine that was restored with its memory continues in the same term.
   */
  #isOwn(found: RecordLookup, fence: FenceRef): boolean {
    const position = this.#source.position();
    if (found.type !== "record" || position === null) return false;
    const { record, hash } = found.sealed;
    const { slot, epoch, bootId } = record.header;
    if (record.kind === "fence" || epoch !== fence.epoch || bootId !== fence.bootId) return false;
    return slot <= position.head || hash === position.inFlight?.hash;
  }

  /**
   * A vault that was put back may lack the fence. The host's last record then shows that the share is mounted. If the fence is
   * there afterwards, the share was only away, and the absence of the next slot proves nothing.
   */
  async #hasLostFence({ head, fence }: PublishedPosition): Promise<boolean> {
    return this.#isOwn(await this.#source.find(head), fence) && isAbsent(await this.#source.find(fence.slot));
  }

  #requireOwnFence(fence: FenceRef, found: RecordLookup): void {
    if (isAbsent(found)) throw unconfirmed("the fence of this host is missing: is the share mounted?");
    if (found.type === "record" && found.sealed.hash !== fence.hash) throw this.#notPrimary();
  }

  #notPrimary(): HotspareError {
    return new HotspareError("HS_NOT_PRIMARY", { pool: this.#pool });
  }
}

/** @throws {HotspareError} HS_VAULT_IO if the record cannot be read, which proves nothing */
function isAbsent(found: RecordLookup): boolean {
  if (found.type === "unreadable") throw unconfirmed(found.reason);
  return found.type === "absent";
}

const unconfirmed = (reason: string): HotspareError =>
  new HotspareError("HS_VAULT_IO", { action: "read", name: "the newest records", reason });
