/**
 * Messages between `image-worker.ts` on the main thread and `image-thread.ts`. Each request gets exactly one answer
 * before the next one; `progress` may arrive in between.
 */
import type { Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import type { NodeId, PoolId, Sha256 } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import type { ThreadError } from "../../shared/runtime/threads/thread-error.ts";
import type { CheckpointPhase } from "./make-checkpoint.ts";

/** Data with which the thread starts. */
export interface ImageThreadData {
  /** The store's database file. */
  readonly store: string;
  /** Local folder for this worker only; emptied at the start. */
  readonly temporary: string;
  /** Root of the vault as this host mounts it. */
  readonly vaultPlace: string;
  readonly pool: PoolId;
  readonly host: NodeId;
  /** Set to 1 to cancel the current work. */
  readonly cancelled: Int32Array<SharedArrayBuffer>;
}

export type ImageRequest =
  /** Opens a read transaction, which is the snapshot. */
  | { readonly type: "begin" }
  /** Returns the state hash of the snapshot and ends it. */
  | { readonly type: "hash" }
  /** Publishes a checkpoint of the snapshot and ends it. */
  | { readonly type: "image"; readonly reason: string }
  /** Ends the snapshot without using it. */
  | { readonly type: "release" };

export type ImageResponse =
  | { readonly type: "begun"; readonly head: Head | null }
  | { readonly type: "hashed"; readonly stateHash: Sha256 }
  | { readonly type: "made"; readonly manifest: Manifest }
  | { readonly type: "released" }
  /**
   * `undurable`: the checkpoints' folder could not be synced, so this process must never acknowledge anything there
   * again.
   */
  | { readonly type: "failed"; readonly error: ThreadError; readonly durability: "fine" | "undurable" };

export type ImageMessage =
  | { readonly type: "answer"; readonly answer: ImageResponse }
  | { readonly type: "progress"; readonly phase: CheckpointPhase; readonly bytes: number; readonly totalBytes: number };
