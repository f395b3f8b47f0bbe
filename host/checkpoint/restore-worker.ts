/** Runs one restore in a separate thread with its own vault. */
import { rmSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { HotspareError, reasonOf, unreachable } from "../../shared/errors.ts";
import { deserializeError } from "../../shared/runtime/threads/thread-error.ts";
import { SMALL_THREAD_HEAP } from "../../shared/runtime/threads/thread-heap.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { RestoreResult, RestoreOptions, RestoreProgress } from "./restore-checkpoint.ts";
import type { PackedRestored, PackedSkipped, RestoreMessage, RestoreThreadData } from "./restore-messages.ts";

export type RestoreInThreadOptions = Omit<RestoreOptions, "vault" | "zstd"> & {
  /** Root of the vault as this host mounts it. */
  readonly vaultPlace: string;
};

/**
 * Works like `restoreCheckpoint`. If the thread crashes, the restore has failed. An abort ends the thread and rejects
 * with its reason; a thread that hangs in the share ends when the share answers.
 */
export async function restoreInThread(options: RestoreInThreadOptions): Promise<RestoreResult> {
  const { vaultPlace, progress, signal, ...rest } = options;
  signal?.throwIfAborted();
  const workerData: RestoreThreadData = { options: rest, vaultPlace };
  const thread = new Worker(threadUrl("./restore-thread", import.meta.url), {
    workerData,
    name: "hotspare-restore",
    resourceLimits: SMALL_THREAD_HEAP,
  });
  thread.unref();
  const { promise: aborted, reject: abort } = Promise.withResolvers<never>();
  const onAbort = (): void => abort(signal?.reason);
  signal?.addEventListener("abort", onAbort, { once: true });
  try {
    return await Promise.race([outcome(thread, options, progress), aborted]);
  } catch (error) {
    // Does not wait for the thread, which may hang in the share. Nothing uses the file before the switch.
    void thread.terminate().then(() => rmSync(options.file, { force: true }));
    throw error;
  } finally {
    signal?.removeEventListener("abort", onAbort);
  }
}

function outcome(
  thread: Worker,
  { pool }: RestoreInThreadOptions,
  progress: ((progress: RestoreProgress) => void) | undefined,
): Promise<RestoreResult> {
  return new Promise((resolve) => {
    const died = (reason: string): void =>
      resolve({ type: "failed", error: new HotspareError("HS_RESTORE_FAILED", { pool, reason }), skipped: [] });
    thread.on("message", (message: RestoreMessage) => {
      switch (message.type) {
        case "progress":
          return progress?.(message.progress);
        case "done":
          return resolve(unpack(message.result));
        default:
          return unreachable(message);
      }
    });
    thread.on("error", (error) => died(reasonOf(error)));
    thread.on("exit", () => died("its thread ended"));
  });
}

function unpack(result: PackedRestored): RestoreResult {
  switch (result.type) {
    case "none":
      return result;
    case "restored":
      return { ...result, skipped: result.skipped.map(unpackSkipped) };
    case "failed":
      return { ...result, error: deserializeError(result.error), skipped: result.skipped.map(unpackSkipped) };
  }
}

const unpackSkipped = ({ id, error }: PackedSkipped) => ({ id, error: deserializeError(error) });
