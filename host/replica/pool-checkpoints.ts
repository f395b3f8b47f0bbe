/**
 * Handles the marks of a pool. The primary journals a mark when a checkpoint is due, and takes the checkpoint exactly
 * there. A standby hashes its state there, so that a wrong copy is found before it is needed. Each store file has its
 * own image thread; a restore creates a new file. The thread runs only around marks, because an idle one holds tens of
 * megabytes.
 */
import { readManifest } from "../../shared/formats/checkpoint/read-manifest.ts";
import type { CheckpointLimits, NewestCheckpoint } from "../core/policy/checkpoint-policy.ts";
import { listCheckpoints } from "../../shared/formats/checkpoint/list-checkpoints.ts";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import type { NodeId, PoolId, Sha256 } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { Slot } from "../../shared/position.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { Answer } from "../../shared/wire/messages.ts";
import type { ImageThreadLimit } from "../checkpoint/image-thread-limit.ts";
import { Checkpointer, type CheckpointResult } from "./checkpointer.ts";
import type { LocalState, StateHash } from "./local-state.ts";
import type { ReplicaHooks } from "./replica-hooks.ts";
import type { Replica } from "./replica.ts";
import type { ImageTaker, OpenImages } from "../checkpoint/image-worker.ts";

export interface PoolCheckpointsOptions {
  readonly pool: PoolId;
  readonly host: NodeId;
  readonly localState: LocalState;
  readonly vault: Vault;
  readonly vaultPlace: string;
  /** Folder for unfinished images of this pool. */
  readonly temporary: string;
  readonly limits: () => CheckpointLimits;
  readonly clock: Clock;
  readonly log: Log;
  /** Ends the host: the checkpoints' folder cannot be synced any more. */
  readonly die: (error: unknown) => void;
  readonly openImages: OpenImages;
  /** The image thread starts at each mark, when this pool has a turn. */
  readonly imageThreadLimit: ImageThreadLimit;
  /** Called after each attempt. */
  readonly onTaken?: (taken: CheckpointResult) => void;
}

const LOOK_MS = 500;
/** Time after a mark at which an idle image thread ends. */
const IDLE_MS = 500;
/** Assumed size of a record where only the number of records is known. */
const USUAL_RECORD_BYTES = 4096;
/** Number of recent state hashes that a host keeps to compare them with others. */
const HASHES_KEPT = 8;

export class PoolCheckpoints implements ReplicaHooks {
  readonly #options: PoolCheckpointsOptions;
  #pool: Replica | null = null;
  #worker: { readonly file: string; readonly worker: ImageTaker; readonly ready: Promise<ImageTaker> } | null = null;
  #beginning: Promise<void> = Promise.resolve();
  #checkpointer: Checkpointer | null = null;
  #timer: Cancel | null = null;
  #resting: Cancel = () => undefined;
  #marking = false;
  #hashes: readonly StateHash[] = [];

  constructor(options: PoolCheckpointsOptions) {
    this.#options = options;
  }

  /** Connects the pool that calls these hooks. */
  attach(pool: Replica): void {
    this.#pool = pool;
  }

  /** The newest state hashes of this host's copy, oldest first. */
  get hashes(): readonly StateHash[] {
    return this.#worker?.file === this.#options.localState.store.file ? this.#hashes : [];
  }

  /** Checkpoints from which this host's copy was restored. */
  get restored(): readonly StateHash[] {
    const { restored } = this.#options.localState;
    return restored ? [restored] : [];
  }

  /** Size of the journal beyond the newest checkpoint; `null` if this host does not serve. */
  get journalBytes(): number | null {
    return this.#checkpointer?.journalBytes ?? null;
  }

  readonly committed = (bytes: number): void => this.#checkpointer?.noteCommit(bytes);

  readonly marked = async (): Promise<void> => {
    const { head } = this.#options.localState.store;
    const reason = this.#checkpointer?.due();
    const checkpointer = this.#checkpointer;
    if (!checkpointer || !head || !reason) return await this.#hash();
    if ((await this.#startedWorker()) !== null) await checkpointer.take(head, reason);
  };

  readonly serving = (is: "began" | "ended"): void => {
    if (is === "began") this.#beginning = this.#begin();
    else this.#end();
  };

  /** Requests a checkpoint soon, after a system event. */
  readonly request = (reason: string): void => {
    void this.#beginning.then(() => this.#checkpointer?.request(reason));
  };

  /** Takes a checkpoint now. @throws {HotspareError} HS_NOT_PRIMARY, HS_CHECKPOINT_FAILED */
  async take(reason: string): Promise<Answer<"checkpoint">> {
    await this.#beginning;
    const checkpointer = this.#checkpointer;
    const { pool } = this.#options;
    if (!checkpointer) throw new HotspareError("HS_NOT_PRIMARY", { pool });
    const fault = this.#pool?.copyFault ?? null;
    if (fault !== null) throw new HotspareError("HS_CHECKPOINT_FAILED", { pool, reason: fault.error.message });
    const taken = checkpointer.request(reason, "now");
    this.#look();
    const result = await taken;
    if (result.type === "failed" && this.#checkpointer !== checkpointer)
      throw new HotspareError("HS_NOT_PRIMARY", { pool });
    if (result.type !== "published") throw result.error;
    const { manifest, durationMs } = result;
    const { head, stateHash, fileBytes } = manifest;
    return { slot: head.slot, stateHash, bytes: fileBytes, durationMs };
  }

  async stop(): Promise<void> {
    this.#end();
    await this.#worker?.worker.stop();
    this.#worker = null;
    this.#resting();
    this.#resting = () => undefined;
    this.#options.imageThreadLimit.release(this);
  }

  // --- As primary ---------------------------------------------------------------------------------------------------

  async #begin(): Promise<void> {
    const worker = await this.#currentWorker();
    const newest = await this.#newest();
    if (!this.#pool?.serving || this.#checkpointer) return;
    const { pool, clock, limits, localState } = this.#options;
    this.#checkpointer = new Checkpointer({
      pool,
      clock,
      worker,
      limits,
      imageBytes: localState.store.imageBytes,
      newest,
      onResult: (taken) => this.#onResult(taken),
    });
    this.#schedule();
  }

  #end(): void {
    this.#timer?.();
    this.#timer = null;
    const ended = this.#checkpointer;
    this.#checkpointer = null;
    void ended?.stop();
  }

  #schedule(): void {
    this.#timer = atNextMoment(this.#options.clock, LOOK_MS, () => {
      this.#look();
      if (this.#checkpointer) this.#schedule();
    });
  }

  /** Journals a mark if a checkpoint is due. */
  #look(): void {
    const checkpointer = this.#checkpointer;
    if (!checkpointer || this.#marking || checkpointer.taking !== null || checkpointer.due() === null) return;
    this.#marking = true;
    void this.#mark().finally(() => {
      this.#marking = false;
    });
  }

  async #mark(): Promise<void> {
    try {
      // Starts the thread before the mark, while clients are still answered.
      if ((await this.#startedWorker()) !== null) await this.#pool?.mark();
    } catch (error) {
      // The host was deposed, or the vault refuses. The next look tries again, if there is one.
      if (!isHotspareError(error)) this.#options.die(error);
    }
  }

  /** Estimates the size of the journal beyond the newest checkpoint from its number of records. */
  async #newest(): Promise<NewestCheckpoint> {
    const { vault, pool, localState } = this.#options;
    const { head } = localState.store;
    const [newest] = await listCheckpoints(vault, pool).catch(() => []);
    const read = newest && (await readManifest(vault, pool, newest).catch(() => null));
    const records = Math.max(0, (head?.slot ?? 0) - (newest?.slot ?? 0));
    const sinceMs = read?.type === "manifest" ? read.manifest.head.logTimeMs : 0;
    const ageMs = (head?.logTimeMs ?? 0) - sinceMs;
    return { journalBytes: records * USUAL_RECORD_BYTES, ageMs };
  }

  #onResult(taken: CheckpointResult): void {
    const { log, die, onTaken } = this.#options;
    onTaken?.(taken);
    switch (taken.type) {
      case "published": {
        const { head, stateHash, imageBytes, fileBytes } = taken.manifest;
        this.#remember({ slot: head.slot as Slot, hash: stateHash as Sha256 });
        const durationMs = Math.round(taken.durationMs);
        return log.info(
          { slot: head.slot, imageBytes, fileBytes, durationMs, reason: taken.reason },
          "checkpoint published",
        );
      }
      case "failed":
        return log.warn({ code: taken.error.code, reason: taken.error.message }, "checkpoint failed");
      case "undurable":
        return die(taken.error);
    }
  }

  // --- At any mark --------------------------------------------------------------------------------------------------

  /** Takes the snapshot at the mark; the hash is computed while the standby applies further records. */
  async #hash(): Promise<void> {
    const worker = await this.#startedWorker();
    const begun = await worker?.begin();
    if (!worker || begun?.type !== "begun" || begun.head === null) return;
    const { slot } = begun.head;
    void worker.hash().then((hashed) => {
      if (hashed.type === "hashed" && this.#worker?.worker === worker) this.#remember({ slot, hash: hashed.stateHash });
    });
  }

  #remember(hash: StateHash): void {
    this.#hashes = [...this.#hashes, hash].slice(-HASHES_KEPT);
    this.#options.log.debug(hash, "state hash");
  }

  /** Returns the running image thread of the current store file; `null` if it is not this pool's turn. */
  async #startedWorker(): Promise<ImageTaker | null> {
    const { imageThreadLimit } = this.#options;
    if (!imageThreadLimit.acquire(this)) return null;
    this.#restLater();
    const worker = await this.#currentWorker();
    await worker.start();
    return worker;
  }

  /** Returns the image thread of the current store file, running or not. */
  #currentWorker(): Promise<ImageTaker> {
    const { localState, pool, host, temporary, vaultPlace } = this.#options;
    const { file } = localState.store;
    if (this.#worker?.file === file) return this.#worker.ready;
    const worker = this.#options.openImages({ store: file, temporary, vaultPlace, pool, host });
    const ready = (this.#worker?.worker.stop() ?? Promise.resolve()).then(() => worker);
    this.#worker = { file, worker, ready };
    this.#hashes = [];
    return ready;
  }

  #restLater(): void {
    this.#resting();
    const due = this.#options.clock.after(IDLE_MS, () => {
      void (this.#worker?.worker.rest() ?? Promise.resolve(true)).then((rests) => {
        // The thread was needed again while it stopped and keeps its turn, or the pool stops.
        if (this.#resting !== due) return;
        if (rests) this.#options.imageThreadLimit.release(this);
        else this.#restLater();
      });
    });
    this.#resting = due;
  }
}
