/**
 * Takes the checkpoints of a pool on its primary. Before each batch the pool calls `due`. If a checkpoint is due, the
 * pool ends the batch with a `mark` and calls `take` after the local commit, before the next batch begins. So the
 * snapshot is exactly at the mark. `take` returns soon, and commits continue while the checkpoint is made.
 *
 * A failed checkpoint is tried again later.
 */
import type { Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import { sameHead } from "../../shared/formats/checkpoint/same-head.ts";
import type { Clock } from "../../shared/clock.ts";
import { assert, HotspareError } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import type { Slot } from "../../shared/position.ts";
import {
  beginPolicy,
  dueReason,
  step,
  type CheckpointEvent,
  type CheckpointLimits,
  type CheckpointPolicy,
  type NewestCheckpoint,
  type Urgency,
} from "../core/policy/checkpoint-policy.ts";
import type { ImageResult, ImageProgress, ImageWorker } from "../checkpoint/image-worker.ts";

export interface CheckpointerOptions {
  readonly pool: PoolId;
  readonly clock: Clock;
  readonly worker: Pick<ImageWorker, "begin" | "image" | "release" | "cancel">;
  readonly limits: () => CheckpointLimits;
  /** Current size of the store. */
  readonly imageBytes: number;
  readonly newest: NewestCheckpoint;
  readonly progress?: ImageProgress;
  /** Called with each result, also of checkpoints that were not requested. */
  readonly onResult?: (result: CheckpointResult) => void;
}

/** `undurable`: the checkpoints' folder could not be synced, so this host must step down. */
export type CheckpointResult =
  | {
      readonly type: "published";
      readonly manifest: Manifest;
      readonly reason: string;
      readonly durationMs: number;
    }
  | { readonly type: "undurable"; readonly error: HotspareError; readonly reason: string }
  | { readonly type: "failed"; readonly error: HotspareError; readonly reason: string };

export class Checkpointer {
  readonly #options: CheckpointerOptions;
  #policy: CheckpointPolicy;
  #waiting: ((result: CheckpointResult) => void)[] = [];
  #running: ((result: CheckpointResult) => void)[] = [];
  #background: Promise<void> = Promise.resolve();
  #stopped = false;

  constructor(options: CheckpointerOptions) {
    this.#options = options;
    this.#policy = beginPolicy(options.imageBytes, options.newest, options.limits(), options.clock.monotonicMs());
  }

  /** Records the size of a batch with changes that was published and committed. */
  noteCommit(bytes: number): void {
    this.#step({ type: "committed", bytes });
  }

  /**
   * Requests a checkpoint of the current state or a later one; resolves when it exists or has failed. Never rejects.
   * `now`: hosts are stuck until it exists.
   */
  request(reason: string, urgency: Urgency = "soon"): Promise<CheckpointResult> {
    if (this.#stopped) return Promise.resolve(this.#failed(reason, "this host is not the primary any more"));
    this.#step({ type: "requested", reason, urgency });
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Returns why a checkpoint is due now, or `null`. Call it before each batch, and from time to time when idle. */
  due(): string | null {
    const { clock, limits } = this.#options;
    return this.#stopped ? null : dueReason(this.#policy, limits(), clock.monotonicMs());
  }

  /** Size of the journal beyond the newest published checkpoint. */
  get journalBytes(): number {
    return this.#policy.journalBytes + (this.#policy.running?.journalBytes ?? 0);
  }

  /** Slot of the checkpoint in progress; `null`: none. */
  taking: Slot | null = null;

  /**
   * Takes the due checkpoint at `head`. Call it right after the local commit of the batch that ends with a mark; the
   * next batch may begin when it has resolved. Never rejects because of the checkpoint.
   */
  async take(head: Head, reason: string): Promise<void> {
    assert(this.taking === null, "one checkpoint at a time");
    this.taking = head.slot;
    this.#step({ type: "began" });
    this.#running = this.#waiting.splice(0);
    const beganMs = this.#options.clock.monotonicMs();
    const begun = await this.#options.worker.begin();
    switch (begun.type) {
      case "busy":
        return this.#end(this.#failed(reason, "the host is hashing its state. Try again in a moment"));
      case "failed":
        return this.#end({ type: "failed", error: begun.error, reason });
      case "begun":
        if (begun.head && sameHead(begun.head, head)) this.#background = this.#make(reason, beganMs);
        else await this.#refuse(reason, begun.head);
    }
  }

  /** Cancels the checkpoint in progress; requests that wait for it fail. The thread continues to run. */
  async stop(): Promise<void> {
    this.#stopped = true;
    if (this.taking !== null) this.#options.worker.cancel();
    const reason = "this host is not the primary any more";
    for (const resolve of this.#waiting.splice(0)) resolve(this.#failed("", reason));
    await this.#background;
  }

  async #make(reason: string, beganMs: number): Promise<void> {
    const imaged = await this.#options.worker.image(reason, this.#options.progress);
    this.#end(this.#taken(imaged, reason, beganMs));
  }

  /** Refuses a snapshot that is not at the mark: the pool committed something in between. */
  async #refuse(reason: string, found: Head | null): Promise<void> {
    await this.#options.worker.release();
    this.#end(this.#failed(reason, `the snapshot is at slot ${found?.slot ?? 0}, not at ${this.taking}`));
  }

  #end(result: CheckpointResult): void {
    this.taking = null;
    if (result.type === "published") this.#step({ type: "published", imageBytes: result.manifest.imageBytes });
    else this.#step({ type: "failed" });
    for (const resolve of this.#running.splice(0)) resolve(result);
    // A checkpoint that the end of the term has cancelled is no failure, for the log and for alerts.
    if (!this.#stopped || result.type !== "failed") this.#options.onResult?.(result);
  }

  #taken(imaged: ImageResult, reason: string, beganMs: number): CheckpointResult {
    if (imaged.type !== "published") return { ...imaged, reason };
    return { ...imaged, reason, durationMs: this.#options.clock.monotonicMs() - beganMs };
  }

  #failed(reason: string, why: string): CheckpointResult {
    const { pool } = this.#options;
    return { type: "failed", error: new HotspareError("HS_CHECKPOINT_FAILED", { pool, reason: why }), reason };
  }

  #step(event: CheckpointEvent): void {
    this.#policy = step(this.#policy, event, this.#options.clock.monotonicMs());
  }
}
