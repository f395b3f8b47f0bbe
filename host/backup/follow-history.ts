/**
 * Brings a local copy to a place in a pool's history. The same core decides about history as in a standby
 * (`host/core/`). This shell performs only effects that read the vault, so it can never take over.
 */
import type { CheckpointId } from "../../shared/formats/checkpoint/manifest-codec.ts";
import { sleep, type Clock } from "../../shared/clock.ts";
import { assert, HotspareError } from "../../shared/errors.ts";
import type { BootId, NodeId, OriginId, PoolId, RecordId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { slot, type Lsn, type Slot } from "../../shared/position.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { SkippedCheckpoint } from "../checkpoint/restore-checkpoint.ts";
import { initialReplica, stepReplica } from "../core/replica/step.ts";
import type { Alarm, Effect, ReplicaEvent, ReplicaState, StepInputs, ReplicaSettings } from "../core/replica/state.ts";
import type { Step, JournalListing, RecordRange } from "../core/replica/journal-listing.ts";
import { JournalReader } from "../vault/journal-reader.ts";
import { openStore } from "../store/sqlite-store.ts";
import type { Store } from "../store/store.ts";
import { fetchCheckpoint } from "./fetch-checkpoint.ts";

export interface FollowOptions {
  readonly vault: Vault;
  readonly pool: PoolId;
  /** An empty local folder for this call only. */
  readonly folder: string;
  /** Stop at exactly this commit; `null`: at the head at the time of the call, or later. */
  readonly goal: Lsn | null;
  readonly clock: Clock;
  readonly progress: (text: string, done: number, total: number) => void;
}

export interface Followed {
  /** The store's database, closed. */
  readonly file: string;
  readonly head: Head;
  /** The checkpoint from which it started; `null`: the journal was complete from its beginning. */
  readonly checkpoint: CheckpointId | null;
  /** Number of records applied after that. */
  readonly records: number;
  /** Damaged checkpoints, newest first. */
  readonly skipped: readonly SkippedCheckpoint[];
}

const TICK_MS = 20;
const UNREADABLE_MS = 3000;
const NOBODY = "0".repeat(32);
/** Inputs for a takeover, which never begins here. */
const SEED: StepInputs = { id: NOBODY as RecordId, origin: NOBODY as OriginId, wallMs: 0 };

/**
 * @throws {HotspareError} HS_RESTORE_FAILED, HS_USAGE (the LSN cannot be restored), HS_VAULT_IO, HS_CHECKPOINT_INVALID,
 * the alarm of a stuck pool.
 */
export function followHistory(options: FollowOptions): Promise<Followed> {
  return new Following(options).run();
}

class Following {
  readonly #options: FollowOptions;
  readonly #reader: JournalReader;
  #state: ReplicaState;
  #store: Store;
  /** Slot of the head at the beginning. */
  #target: Slot | null = null;
  #files = 0;
  /** The last record that could not be read. */
  #unreadable: { readonly at: number; readonly sinceMs: number } | null = null;
  #began: CheckpointId | null = null;
  #records = 0;
  /** Whether it begins with the first record. */
  #isWhole = false;
  #skipped: readonly SkippedCheckpoint[] = [];

  constructor(options: FollowOptions) {
    this.#options = options;
    this.#reader = new JournalReader(options.vault, options.pool);
    this.#state = initialReplica(readerSettings(options.pool));
    this.#store = this.#open(this.#nextFile());
  }

  async run(): Promise<Followed> {
    try {
      const events: ReplicaEvent[] = [
        { type: "started", applied: null, lastTerm: null, namedSuccessor: null, seed: SEED },
      ];
      while (!this.#arrived()) await this.#step(events, events.shift() ?? (await this.#tick()));
      return this.#result();
    } finally {
      this.#store.close();
    }
  }

  async #step(events: ReplicaEvent[], event: ReplicaEvent): Promise<void> {
    const { state, effects } = stepReplica(this.#state, event, this.#options.clock.monotonicMs());
    this.#state = state;
    for (const effect of effects) events.push(await this.#perform(effect));
    if (state.alarm !== null) throw alarmError(this.#options.pool, state.alarm);
  }

  #arrived(): boolean {
    const { goal } = this.#options;
    const head = this.#state.applied;
    if (goal !== null && head?.lsn === goal) return true;
    return this.#state.atHeadMs !== null || (this.#target !== null && (head?.slot ?? 0) >= this.#target);
  }

  #result(): Followed {
    const { pool, goal } = this.#options;
    const { head, file } = this.#store;
    if (head === null) throw failed(pool, "the vault has no checkpoint and no journal of it");
    if (goal !== null && head.lsn < goal) throw unreachableLsn(goal, `the newest is ${head.lsn}`);
    return { file, head, checkpoint: this.#began, records: this.#records, skipped: this.#skipped };
  }

  async #tick(): Promise<ReplicaEvent> {
    await sleep(this.#options.clock, TICK_MS);
    return { type: "tick", seed: SEED };
  }

  // --- Reading the vault --------------------------------------------------------------------------------------------

  async #perform(effect: Effect): Promise<ReplicaEvent> {
    switch (effect.type) {
      case "list": {
        const listing = await this.#reader.list(effect.from);
        this.#target ??= endOf(listing);
        // All checkpoints are after the goal, so only the records lead there.
        const usable = this.#isWhole ? { ...listing, checkpoints: [] } : listing;
        return { type: "listed", call: effect.call, listing: usable, reason: "" };
      }
      case "read":
        return { type: "read", call: effect.call, range: await this.#read(effect.from, effect.to) };
      case "apply":
        return this.#apply(effect.call, effect.steps);
      case "restore":
        return this.#restore(effect);
      case "put":
      case "sync":
      case "open":
      case "commit":
      case "discard":
      case "answer-order":
        return assertNever(effect.type);
    }
  }

  /** A standby tries a record again for ever. A person waits here, perhaps with the wrong key. */
  async #read(from: Slot, to: Slot): Promise<RecordRange> {
    const { pool, clock } = this.#options;
    const range = await this.#reader.read(from, to);
    const reason = range.stop?.type === "unreadable" ? range.stop.reason : null;
    if (reason === null) return range;
    const at = from + range.records.length;
    if (this.#unreadable?.at !== at) this.#unreadable = { at, sinceMs: clock.monotonicMs() };
    else if (clock.monotonicMs() - this.#unreadable.sinceMs >= UNREADABLE_MS) throw failed(pool, reason);
    return range;
  }

  #apply(call: number, steps: readonly Step[]): ReplicaEvent {
    let failure: string | null = null;
    for (const { sealed, head } of steps) {
      if (this.#isBeyondGoal(head)) break;
      try {
        this.#store.apply(sealed, head);
      } catch (error) {
        if (!(error instanceof HotspareError) || error.code !== "HS_STORE_DIVERGED") throw error;
        failure = error.message;
        break;
      }
      this.#records += 1;
      this.#options.progress("applying records", head.slot, this.#target ?? head.slot);
    }
    this.#store.trimWal();
    return { type: "applied", call, head: this.#store.head, failure };
  }

  /** @throws {HotspareError} HS_USAGE if the goal is inside the record before `head`, whose commits cannot be separated. */
  #isBeyondGoal({ lsn }: Head): boolean {
    const { goal } = this.#options;
    const before = this.#store.head?.lsn ?? 0;
    if (goal === null || lsn <= goal) return false;
    if (before < goal)
      throw unreachableLsn(goal, `it is in the middle of one record; the nearest are ${before} and ${lsn}`);
    return true;
  }

  async #restore({ call, atLeast }: Effect & { type: "restore" }): Promise<ReplicaEvent> {
    const { vault, pool, goal, progress } = this.#options;
    this.#store.close();
    const file = this.#nextFile();
    const isWhole = atLeast === null && goal !== null && (await this.#reader.find(slot(1))).type === "record";
    const fetched = await fetchCheckpoint({ vault, pool, file, atLeast, atMostLsn: goal, isWhole, progress });
    this.#store = this.#open(file);
    this.#skipped = [...this.#skipped, ...fetched.skipped];
    this.#records = 0;
    if (fetched.type === "none") {
      this.#isWhole = isWhole;
      return { type: "restored", call, result: { type: "none", head: null, reason: "there is no checkpoint" } };
    }
    this.#began = fetched.id;
    return { type: "restored", call, result: { type: "restored", head: fetched.head } };
  }

  #nextFile(): string {
    this.#files += 1;
    return `${this.#options.folder}/${this.#files}.db`;
  }

  #open(file: string): Store {
    return openStore({ file, pool: this.#options.pool, walCheckpointer: "unsynced" });
  }
}

/** Uses an id that no host has, so that no fence ever counts as its own. */
const readerSettings = (pool: PoolId): ReplicaSettings => ({
  pool,
  self: "(reader)" as NodeId,
  bootId: NOBODY as BootId,
  isReopened: false,
  firstPreferred: false,
  orderable: false,
  takeoverTimeoutMs: 0,
  listIntervalMs: 0,
  rejoin: "manual",
  schema: [],
});

const endOf = ({ slots, checkpoints }: JournalListing): Slot =>
  slot(Math.max(0, ...slots.slice(-1), ...checkpoints.slice(-1)));

function assertNever(type: string): never {
  assert(false, `a reader was asked to ${type}`);
}

function alarmError(pool: PoolId, { code, slot: at, reason }: Alarm): HotspareError {
  return code === "HS_RECORD_MISSING" || code === "HS_POOL_STUCK"
    ? new HotspareError(code, { pool, slot: at, reason })
    : failed(pool, reason);
}

const failed = (pool: PoolId, reason: string): HotspareError =>
  new HotspareError("HS_RESTORE_FAILED", { pool, reason });

const unreachableLsn = (goal: Lsn, why: string): HotspareError =>
  new HotspareError("HS_USAGE", { reason: `LSN ${goal} cannot be restored: ${why}` });
