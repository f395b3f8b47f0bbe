/**
 * The main thread's handle of the image thread of one pool's store. Between two batches the pool calls `begin`, which
 * takes the snapshot at exactly that slot and returns soon. Then it calls `hash`, `image` or `release` while commits
 * continue.
 *
 * There is one snapshot at a time; other calls get `busy`. After a crash the next `begin` starts a new thread; the
 * interrupted work has failed and has no effect.
 */
import { Worker } from "node:worker_threads";
import type { Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import { HotspareError, reasonOf, unreachable } from "../../shared/errors.ts";
import type { Sha256 } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { deserializeError } from "../../shared/runtime/threads/thread-error.ts";
import { SMALL_THREAD_HEAP } from "../../shared/runtime/threads/thread-heap.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { ImageResponse, ImageMessage, ImageRequest, ImageThreadData } from "./image-messages.ts";
import type { CheckpointPhase } from "./make-checkpoint.ts";

export type ImageWorkerOptions = Omit<ImageThreadData, "cancelled">;

type Failed = { readonly type: "failed"; readonly error: HotspareError };

/** `begun`: the snapshot is exactly at `head`; `null` before slot 1, and then there is no snapshot. */
export type SnapshotResult =
  | { readonly type: "begun"; readonly head: Head | null }
  | { readonly type: "busy" }
  | Failed;
export type HashResult = { readonly type: "hashed"; readonly stateHash: Sha256 } | Failed;
/**
 * `undurable`: the checkpoints' folder could not be synced, so this process must never acknowledge anything there
 * again.
 */
export type ImageResult =
  | { readonly type: "published"; readonly manifest: Manifest }
  | { readonly type: "undurable"; readonly error: HotspareError }
  | Failed;

export type ImageProgress = (phase: CheckpointPhase, bytes: number, totalBytes: number) => void;

type State =
  | { readonly type: "idle" }
  | { readonly type: "snapshot" }
  | { readonly type: "asking"; readonly settle: (answer: ImageResponse) => void; readonly progress: ImageProgress };

export class ImageWorker {
  readonly #options: ImageWorkerOptions;
  readonly #cancelled = new Int32Array(new SharedArrayBuffer(4));
  #thread: Worker | null = null;
  #state: State = { type: "idle" };
  #stopped = false;
  /** `null`: no thread is starting. */
  #starting: Promise<unknown> | null = null;
  /** Why the last thread has ended. */
  #lastEnd = "it was stopped";

  constructor(options: ImageWorkerOptions) {
    this.#options = options;
  }

  /** Starts the thread in advance, so that the first `begin` does not wait for it. */
  async start(): Promise<void> {
    if (this.#thread || this.#stopped || this.#state.type !== "idle") return;
    this.#starting = new Promise<ImageResponse>((settle) => {
      this.#state = { type: "asking", settle, progress: ignore };
      this.#spawn();
    });
    await this.#starting;
    this.#starting = null;
    this.#state = { type: "idle" };
  }

  /** Whether `begin` would return `busy` now. */
  get busy(): boolean {
    return this.#state.type !== "idle";
  }

  /** Takes a snapshot of the committed state. The next batch may begin when this has resolved. Never rejects. */
  async begin(): Promise<SnapshotResult> {
    if (this.#starting !== null) await this.#starting;
    if (this.#stopped) return { type: "failed", error: this.#gone("it was stopped") };
    if (this.#state.type !== "idle") return { type: "busy" };
    Atomics.store(this.#cancelled, 0, 0);
    await this.start();
    // Two callers may have waited for the same start.
    if (this.busy) return { type: "busy" };
    const answer = await this.#ask({ type: "begin" }, ignore);
    if (answer.type !== "begun") return this.#failure(answer);
    this.#state = answer.head ? { type: "snapshot" } : { type: "idle" };
    return answer;
  }

  /** Returns the state hash of the snapshot and ends it. Never rejects. */
  async hash(): Promise<HashResult> {
    const answer = await this.#use({ type: "hash" }, ignore);
    return answer.type === "hashed" ? answer : this.#failure(answer);
  }

  /** Publishes a checkpoint of the snapshot and ends it. Never rejects. */
  async image(reason: string, progress: ImageProgress = ignore): Promise<ImageResult> {
    const answer = await this.#use({ type: "image", reason }, progress);
    if (answer.type === "made") return { type: "published", manifest: answer.manifest };
    const failed = this.#failure(answer);
    const undurable = answer.type === "failed" && answer.durability === "undurable";
    return undurable ? { type: "undurable", error: failed.error } : failed;
  }

  /** Ends an unused snapshot. */
  async release(): Promise<void> {
    if (this.#state.type === "snapshot") await this.#use({ type: "release" }, ignore);
  }

  /** Cancels the current work, which soon fails with HS_CHECKPOINT_FAILED. */
  cancel(): void {
    Atomics.store(this.#cancelled, 0, 1);
    Atomics.notify(this.#cancelled, 0);
  }

  /** Ends the thread, unless it is working (returns `false`); the next `start` or `begin` starts a new one. */
  async rest(): Promise<boolean> {
    if (this.#state.type !== "idle") return false;
    const thread = this.#thread;
    this.#thread = null;
    await thread?.terminate();
    return true;
  }

  /**
   * Ends the thread. Never resolves if the thread hangs in the share; the process must then end itself with SIGKILL.
   */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.cancel();
    await this.#thread?.terminate();
  }

  async #use(question: ImageRequest, progress: ImageProgress): Promise<ImageResponse> {
    if (this.#state.type !== "snapshot") return this.#failedResponse("there is no snapshot");
    return this.#ask(question, progress);
  }

  async #ask(question: ImageRequest, progress: ImageProgress): Promise<ImageResponse> {
    const thread = this.#thread;
    if (!thread) return this.#failedResponse(`its thread did not start: ${this.#lastEnd}`);
    const answer = await new Promise<ImageResponse>((settle) => {
      this.#state = { type: "asking", settle, progress };
      thread.postMessage(question);
    });
    this.#state = { type: "idle" };
    return answer;
  }

  #spawn(): void {
    const workerData: ImageThreadData = { ...this.#options, cancelled: this.#cancelled };
    const thread = new Worker(threadUrl("./image-thread", import.meta.url), {
      workerData,
      name: "hotspare-image",
      resourceLimits: SMALL_THREAD_HEAP,
    });
    thread.unref();
    thread.on("message", (message: ImageMessage) => this.#onMessage(message));
    thread.on("error", (error) => this.#ended(thread, reasonOf(error)));
    thread.on("exit", () => this.#ended(thread, "its thread ended"));
    this.#thread = thread;
  }

  #onMessage(message: ImageMessage): void {
    if (this.#state.type !== "asking") return;
    switch (message.type) {
      case "answer":
        return this.#state.settle(message.answer);
      case "progress":
        return this.#state.progress(message.phase, message.bytes, message.totalBytes);
      default:
        unreachable(message);
    }
  }

  #ended(thread: Worker, reason: string): void {
    if (this.#thread !== thread) return;
    this.#thread = null;
    this.#lastEnd = reason;
    const state = this.#state;
    this.#state = { type: "idle" };
    if (state.type === "asking") state.settle(this.#failedResponse(reason));
  }

  #failure(answer: ImageResponse): Failed {
    if (answer.type === "failed") return { type: "failed", error: deserializeError(answer.error) };
    return { type: "failed", error: this.#gone(`the thread answered ${answer.type}`) };
  }

  #failedResponse(reason: string): ImageResponse {
    const { code, details } = this.#gone(reason);
    return { type: "failed", error: { code, details }, durability: "fine" };
  }

  #gone(reason: string): HotspareError {
    return new HotspareError("HS_CHECKPOINT_FAILED", { pool: this.#options.pool, reason });
  }
}

const ignore: ImageProgress = () => undefined;

/** Takes snapshots of one database file and hashes them. */
export type ImageTaker = Pick<
  ImageWorker,
  "start" | "begin" | "hash" | "image" | "release" | "cancel" | "rest" | "stop"
>;

export type OpenImages = (options: ImageWorkerOptions) => ImageTaker;
