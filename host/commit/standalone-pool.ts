/**
 * A pool without a vault. Writes, keys and batches work as in a cluster, but only this host stores them. There is no
 * journal and no failover. Acknowledged writes survive a crash of the process and of the machine, because the store
 * syncs each commit; they do not survive the loss of the disk.
 *
 * The store must be opened with full durability. If a commit fails, its outcome is unknown. The writes are then not
 * acknowledged, and the pool ends (`fatal`).
 */
import { sha256 } from "../../shared/hash.ts";
import type { Clock } from "../../shared/clock.ts";
import { assert, HotspareError, reasonOf } from "../../shared/errors.ts";
import { randomId, type NodeId, type PoolId, type Sha256 } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { RECORD_FORMATS } from "../../shared/formats/journal/record-versions.ts";
import type { FenceRef, Operation } from "../../shared/formats/journal/record.ts";
import { epoch, lsn, nextEpoch, nextSlot, slot, type Lsn } from "../../shared/position.ts";
import type { Random } from "../../shared/random.ts";
import { fillGroup, GROUP_BOUNDS, rejectGroup, settleGroup, type Group } from "./execute-group.ts";
import type { AppliedListener, Consistency, PoolAccess, PoolEvent, Written } from "./pool-access.ts";
import type { Batch, Store, Write } from "../store/store.ts";
import { QUEUE_BOUNDS, WriteQueue } from "./write-queue.ts";
import type { Db } from "../store/sqlite/db.ts";
import { withEntryPlace } from "../store/schema/entry-place.ts";
import type { SchemaEntry } from "../store/schema/schema-entries.ts";
import { PoolListeners } from "./pool-listeners.ts";

export interface StandalonePoolOptions {
  readonly id: PoolId;
  /** The store; the pool closes it. */
  readonly store: Store;
  readonly schema: readonly SchemaEntry[];
  readonly clock: Clock;
  readonly random: Random;
  /** Called when the local store has failed; the process should end and start again. */
  readonly fatal: (error: HotspareError) => void;
}

const OWNER = "standalone" as NodeId;
/** Log time between two removals of expired keys. */
const PURGE_INTERVAL_MS = 60_000;

export class StandalonePool implements PoolAccess {
  readonly id: PoolId;
  readonly refusal = null;
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #fatal: (error: HotspareError) => void;
  readonly #queue: WriteQueue;
  readonly #listeners: PoolListeners;
  readonly #startMs: number;
  readonly #startLogTimeMs: number;
  #head: Head;
  #nextPurgeMs: number;
  #flush: NodeJS.Immediate | null = null;
  #closed = false;

  /** Brings the schema up to date and begins to serve. @throws {HotspareError} HS_SCHEMA_REFUSED, HS_SCHEMA_UNKNOWN */
  static start(options: StandalonePoolOptions): StandalonePool {
    const { store, random, schema } = options;
    store.openForWriting();
    store.beginOperations([]).commit(headOfStart(store.head ?? firstHead(random)));
    assert(store.head !== null, "a store has a head after its first commit");
    const pool = new StandalonePool(options, store.head);
    try {
      for (;;) {
        const pending = store.pendingSchema(schema);
        if (pending.length === 0) return pool;
        pool.#commitOperations(pending);
      }
    } catch (error) {
      throw withEntryPlace(error, schema);
    }
  }

  private constructor({ id, store, clock, fatal }: StandalonePoolOptions, head: Head) {
    this.id = id;
    this.#store = store;
    this.#clock = clock;
    this.#listeners = new PoolListeners(clock);
    this.#fatal = fatal;
    this.#head = head;
    this.#queue = new WriteQueue(QUEUE_BOUNDS, () => this.#schedule());
    this.#startMs = clock.monotonicMs();
    this.#startLogTimeMs = head.logTimeMs;
    this.#nextPurgeMs = head.logTimeMs;
  }

  get fence(): FenceRef {
    return this.#head.fence;
  }

  get lsn(): Lsn {
    return this.#head.lsn;
  }

  get logTimeMs(): number {
    return this.#startLogTimeMs + Math.floor(this.#clock.monotonicMs() - this.#startMs);
  }

  get serving(): boolean {
    return !this.#closed;
  }

  write(write: Write): Promise<Written> {
    return this.#queue.add(write);
  }

  // oxlint-disable-next-line require-await -- what `run` throws is a rejection
  async read<T>(consistency: Consistency, run: (db: Db) => T): Promise<T> {
    if (this.#closed) throw this.#notServing();
    if (consistency.type === "session" && consistency.lsn > this.lsn) {
      // Everything that was acknowledged here is applied, so this LSN is from elsewhere, and waiting would not help.
      throw new HotspareError("HS_LSN_AHEAD", { lsn: consistency.lsn, found: this.lsn });
    }
    return this.#store.read(run);
  }

  /** Only trims the write-ahead log: without a vault there are no checkpoints, and a restart opens the store itself. */
  checkpoint(): void {
    if (!this.#closed) this.#store.trimWal();
  }

  /** Tells the listeners that were added after the start that this host is the primary. */
  announce(): void {
    this.#listeners.emit("primary");
  }

  /**
   * Tells the listeners that the pool is about to close, so that they end their work. Requests are served until
   * `close`.
   */
  retire(): void {
    this.#listeners.emit("standby");
  }

  on(event: PoolEvent, listener: () => void): () => void {
    return this.#listeners.on(event, listener);
  }

  onApplied(listener: AppliedListener): () => void {
    return this.#listeners.onApplied(listener);
  }

  /** Finishes the waiting writes, then closes the store. Idempotent. */
  close(): void {
    if (this.#closed) return;
    while (this.#queue.length > 0 && !this.#closed) this.#runBatch();
    this.#end(this.#notServing());
  }

  /** Runs a batch once per turn of the event loop, so that all writes of that turn share it and its sync. */
  #schedule(): void {
    this.#flush ??= setImmediate(() => {
      this.#flush = null;
      if (this.#closed) return;
      this.#runBatch();
      if (this.#queue.length > 0) this.#schedule();
    });
  }

  #runBatch(): void {
    let group: Group = [];
    try {
      this.#maybePurge();
      const logTimeMs = this.logTimeMs;
      const batch = this.#store.begin(lsn(this.#head.lsn + 1), logTimeMs);
      group = fillGroup(batch, this.#queue, GROUP_BOUNDS, this.#clock);
      const { outcomes, operations } = batch.seal();
      const changed = this.#commitOrForget(batch, logTimeMs);
      settleGroup(group, outcomes);
      if (changed) {
        this.#listeners.applied(operations);
        this.#listeners.emit("change");
      }
      this.#store.trimWal();
    } catch (error) {
      this.#fail(group, error);
    }
  }

  /** Commits the batch; a batch that has only refusals and replays has nothing to commit. */
  #commitOrForget(batch: Batch, logTimeMs: number): boolean {
    const { commits } = batch;
    if (commits === 0) batch.rollback();
    else this.#commit(batch, headAfter(this.#head, commits, logTimeMs));
    return commits > 0;
  }

  #maybePurge(): void {
    const nowMs = this.logTimeMs;
    if (nowMs < this.#nextPurgeMs) return;
    this.#nextPurgeMs = nowMs + PURGE_INTERVAL_MS;
    const pending = this.#store.pendingPurge(nowMs);
    if (pending.length > 0) this.#commitOperations(pending);
  }

  #commitOperations(operations: readonly Operation[]): void {
    const batch = this.#store.beginOperations(operations);
    this.#commit(batch, headAfter(this.#head, 0, this.logTimeMs));
    this.#listeners.applied(batch.operations);
  }

  #commit(batch: Pick<Batch, "commit">, head: Head): void {
    batch.commit(head);
    this.#head = head;
  }

  #fail(group: Group, cause: unknown): void {
    const unknown = new HotspareError("HS_OUTCOME_UNKNOWN", { reason: reasonOf(cause) }, { cause });
    rejectGroup(group, unknown);
    this.#end(unknown);
    this.#fatal(unknown);
  }

  #end(error: HotspareError): void {
    this.#closed = true;
    if (this.#flush) clearImmediate(this.#flush);
    this.#flush = null;
    this.#queue.close(error);
    this.#store.close();
  }

  #notServing(): HotspareError {
    return new HotspareError("HS_NOT_PRIMARY", { pool: this.id });
  }
}

/**
 * Returns the first head. No other host follows this history, so its records are never made; the head advances as if
 * they were.
 */
function firstHead(random: Random): Head {
  const first = { slot: slot(1), hash: hashOf("", 1, 0) };
  const fence = {
    ...first,
    id: randomId<FenceRef["id"]>(random),
    epoch: epoch(0),
    owner: OWNER,
    bootId: randomId<FenceRef["bootId"]>(random),
  };
  const origin = randomId<Head["origin"]>(random);
  return { ...first, origin, lsn: lsn(0), logTimeMs: 0, writeVersion: RECORD_FORMATS.max, fence };
}

/**
 * Begins a new term at each start, as with a vault, so that the results of two starts can be told apart. There is no
 * older host that would have to follow.
 */
const headOfStart = (head: Head): Head => ({
  ...head,
  writeVersion: RECORD_FORMATS.max,
  fence: { ...head.fence, epoch: nextEpoch(head.fence.epoch) },
});

function headAfter(head: Head, commits: number, logTimeMs: number): Head {
  const next = { slot: nextSlot(head.slot), lsn: lsn(head.lsn + commits) };
  return { ...head, ...next, hash: hashOf(head.hash, next.slot, next.lsn), logTimeMs };
}

const hashOf = (previous: string, at: number, last: number): Sha256 => sha256(`${previous} ${at} ${last}`);
