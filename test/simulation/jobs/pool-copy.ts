/**
 * One host's copy of the pool: the production store, queue and committer on the shared journal. A host that serves
 * finds out when it publishes that another one has replaced it. All others follow, each with its own lag.
 */
import { Committer } from "../../../host/commit/committer.ts";
import type { AppliedListener, Consistency, PoolAccess, PoolEvent, Written } from "../../../host/commit/pool-access.ts";
import { QUEUE_BOUNDS, WriteQueue } from "../../../host/commit/write-queue.ts";
import { PoolListeners } from "../../../host/commit/pool-listeners.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";
import type { Store, Write } from "../../../host/store/store.ts";
import type { Clock } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { originHash, slotAfter } from "../../../shared/formats/journal/head.ts";
import { encodeRecord } from "../../../shared/formats/journal/record-codec.ts";
import { FIRST_WRITE_VERSION } from "../../../shared/formats/journal/record-versions.ts";
import {
  operationsOf,
  type EncodedRecord,
  type FenceRef,
  type TakeoverReason,
} from "../../../shared/formats/journal/record.ts";
import { parseOriginId, parsePoolId, randomId, type BootId, type NodeId, type RecordId } from "../../../shared/ids.ts";
import { epoch, lsn, nextEpoch, type Lsn } from "../../../shared/position.ts";
import type { Lifeline } from "../sim-process.ts";
import type { JobWorld } from "./job-world.ts";

export const POOL = parsePoolId("main");
const ORIGIN = parseOriginId("0".repeat(32));

export interface PoolCopyParts {
  readonly world: JobWorld;
  readonly host: NodeId;
  readonly bootId: BootId;
  readonly store: Store;
  readonly schema: readonly SchemaEntry[];
  readonly life: Lifeline;
  readonly clock: Clock;
  /** How long it takes until this host applies a new record. */
  readonly lagMs: () => number;
}

export class PoolCopy implements PoolAccess {
  readonly refusal = null;
  readonly id = POOL;
  readonly #parts: PoolCopyParts;
  readonly #listeners: PoolListeners;
  readonly #queue: WriteQueue;
  readonly #committer: Committer;
  /** `opening`: it has put its fence, and brings the schema up to date. */
  #role: "standby" | "opening" | "primary" = "standby";
  #isFollowing = false;
  /** The record whose fate this term still waits for. */
  #publishing: EncodedRecord | null = null;
  /** How this host last became the primary, and whom it replaced. */
  term: { readonly reason: TakeoverReason; readonly previous: FenceRef | null } | null = null;

  constructor(parts: PoolCopyParts) {
    this.#parts = parts;
    const { clock, store, world } = parts;
    this.#listeners = new PoolListeners(clock);
    this.#queue = new WriteQueue(QUEUE_BOUNDS, () => this.#committer.startNextBatch());
    this.#committer = new Committer({
      pool: POOL,
      queue: this.#queue,
      clock,
      random: world.random,
      publisher: {
        publish: (sealed) => this.#publish(sealed),
        committed: (sealed) => this.#applied(sealed),
        confirmLeadership: () => this.#confirm(),
        die: world.failed,
      },
    });
    store.closeForWriting();
    this.#catchUp();
  }

  get fence(): FenceRef | null {
    return this.#parts.store.head?.fence ?? null;
  }

  get lsn(): Lsn {
    return this.#parts.store.head?.lsn ?? lsn(0);
  }

  get serving(): boolean {
    return this.#role === "primary";
  }

  get logTimeMs(): number {
    return this.#committer.logTimeMs;
  }

  async write(write: Write): Promise<Written> {
    if (!this.serving) throw notPrimary();
    return await this.#queue.add(write);
  }

  async read<T>(consistency: Consistency, run: (db: Db) => T): Promise<T> {
    if (consistency.type === "linearizable") await this.#confirm();
    if (consistency.type === "session") {
      const isThere = await this.#listeners.until(() => this.lsn >= consistency.lsn, SESSION_WAIT_MS);
      if (!isThere) throw notPrimary();
    }
    return this.#parts.store.read(run);
  }

  checkpoint(): void {
    // The journal keeps all its records.
  }

  on(event: PoolEvent, listener: () => void): () => void {
    return this.#listeners.on(event, listener);
  }

  onApplied(listener: AppliedListener): () => void {
    return this.#listeners.onApplied(listener);
  }

  /** Applies new records, or notices that another host serves now, after its lag. */
  follow(): void {
    if (this.#isFollowing) return;
    this.#isFollowing = true;
    const { life, lagMs } = this.#parts;
    life.later(this.#delayed(lagMs()), () => {
      this.#isFollowing = false;
      if (this.#role !== "standby" && !this.#isNewest) this.stepDown();
      if (this.#role === "standby") this.#catchUp();
    });
  }

  /** Puts its fence, brings the schema up to date and begins to serve. */
  async takeOver(reason: TakeoverReason): Promise<void> {
    const { world, store, schema } = this.#parts;
    if (this.#role !== "standby") this.stepDown();
    this.#catchUp();
    const previous = this.fence;
    const sealed = this.#fenceRecord(reason);
    const head = world.journal.append(sealed);
    if (head === null) throw new Error("a fence after the newest record is refused");
    store.apply(sealed, head);
    this.#role = "opening";
    store.openForWriting();
    this.#committer.begin(store, head);
    for (let entries = store.pendingSchema(schema); entries.length > 0; entries = store.pendingSchema(schema))
      await this.#committer.run(entries, { commits: 0 });
    this.term = { reason, previous };
    this.#role = "primary";
    this.#committer.open();
    this.#listeners.emit("primary");
  }

  /** Ends its term. Of a write that is being published nobody knows then. */
  stepDown(): void {
    this.#role = "standby";
    this.#publishing = null;
    this.#committer.end(notPrimary());
    this.#parts.store.closeForWriting();
    this.#listeners.emit("standby");
    this.follow();
  }

  get #isNewest(): boolean {
    return this.#parts.world.journal.head?.fence.id === this.fence?.id;
  }

  #catchUp(): void {
    const { world, store } = this.#parts;
    for (const { sealed, head } of world.journal.after(store.head)) {
      store.apply(sealed, head);
      this.#applied(sealed);
    }
  }

  #applied({ record }: EncodedRecord): void {
    const { world, store } = this.#parts;
    if (record.header.commits > 0) world.ledger.observe(store);
    this.#listeners.applied(operationsOf(record));
    this.#listeners.emit("change");
  }

  /** The record may reach the journal although this host has died or stands still meanwhile. */
  #publish(sealed: EncodedRecord): void {
    const { world, life } = this.#parts;
    const { scheduler, journal, dice } = world;
    this.#publishing = sealed;
    const ms = this.serving && dice.chance(0.01) ? dice.spread(50, 3_000) : dice.spread(0.5, 10);
    scheduler.after(this.#delayed(ms), () => {
      const head = journal.append(sealed);
      life.later(dice.spread(0.1, 5), () => {
        if (this.#publishing !== sealed) return;
        this.#publishing = null;
        if (head !== null) return this.#committer.onPublished(head);
        this.#committer.onDiscarded({ type: "deposed" });
        life.later(0, () => this.#role !== "standby" && this.stepDown());
      });
    });
  }

  /** A lag or a stall of seconds is a fault, and ends with the others: the time limit for a job is that of a healthy pool. */
  #delayed(ms: number): number {
    return this.#parts.world.healed() ? Math.min(ms, HEALTHY_DELAY_MS) : ms;
  }

  #confirm(): Promise<void> {
    const { life, world } = this.#parts;
    return new Promise((resolve, reject) =>
      life.later(world.dice.spread(0.1, 10), () => {
        if (this.serving && this.#isNewest) resolve();
        else reject(notPrimary());
      }),
    );
  }

  #fenceRecord(reason: TakeoverReason): EncodedRecord {
    const { world, store, host: owner, bootId, schema } = this.#parts;
    const { head } = store;
    const header = {
      version: head?.writeVersion ?? FIRST_WRITE_VERSION,
      origin: ORIGIN,
      slot: slotAfter(head),
      epoch: head === null ? epoch(1) : nextEpoch(head.fence.epoch),
      owner,
      bootId,
      id: randomId<RecordId>(world.random),
      previousHash: head?.hash ?? originHash(ORIGIN),
      firstLsn: lsn(this.lsn + 1),
      commits: 0,
      logTimeMs: head?.logTimeMs ?? 0,
    };
    const ids = schema.map(({ id }) => id);
    const previous = head?.fence ?? null;
    const fence = { previous, schema: ids, reason, orderedBy: null, cause: "", votes: [], wallMs: 0 };
    return encodeRecord({ kind: "fence", header, fence });
  }
}

/** As long as a production host waits. */
const SESSION_WAIT_MS = 10_000;
const HEALTHY_DELAY_MS = 500;

const notPrimary = (): HotspareError => new HotspareError("HS_NOT_PRIMARY", { pool: POOL });
