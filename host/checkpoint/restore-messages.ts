/** Messages between `restore-worker.ts` on the main thread and `restore-thread.ts`. */
import type { ThreadError } from "../../shared/runtime/threads/thread-error.ts";
import type { RestoreResult, RestoreOptions, RestoreProgress, SkippedCheckpoint } from "./restore-checkpoint.ts";

/** Data with which the thread starts. */
export interface RestoreThreadData {
  readonly options: Omit<RestoreOptions, "vault" | "progress" | "signal" | "zstd">;
  /** Root of the vault as this host mounts it. */
  readonly vaultPlace: string;
}

export type PackedSkipped = Omit<SkippedCheckpoint, "error"> & { readonly error: ThreadError };

/** A result with serialized errors. */
export type PackedRestored =
  | (Omit<RestoreResult & { type: "restored" }, "skipped"> & { readonly skipped: readonly PackedSkipped[] })
  | { readonly type: "none" }
  | { readonly type: "failed"; readonly error: ThreadError; readonly skipped: readonly PackedSkipped[] };

export type RestoreMessage =
  | { readonly type: "progress"; readonly progress: RestoreProgress }
  | { readonly type: "done"; readonly result: PackedRestored };
