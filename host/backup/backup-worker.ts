/** The main thread's handle of the thread that makes backups at one place. The thread starts with the first one. */
import { Worker } from "node:worker_threads";
import { HotspareError } from "../../shared/errors.ts";
import { SMALL_THREAD_HEAP } from "../../shared/runtime/threads/thread-heap.ts";
import { ThreadRequests, type ThreadResponse } from "../../shared/runtime/threads/thread-requests.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { Slot } from "../../shared/position.ts";
import type { BackupRequest, BackupThreadData } from "./backup-messages.ts";

/** Images and packs are outside the heap; lists of a large pool are not. */
const HEAP = { ...SMALL_THREAD_HEAP, maxOldGenerationSizeMb: 512 };

export class BackupWorker {
  readonly #data: BackupThreadData;
  readonly #requests = new ThreadRequests<BackupRequest>((message) => this.#thread?.postMessage(message));
  #thread: Worker | null = null;

  constructor(data: BackupThreadData) {
    this.#data = data;
  }

  /** @throws {HotspareError} errors of both places, HS_BACKUP_UNUSABLE; the signal's reason */
  async copy(request: BackupRequest, signal: AbortSignal): Promise<Slot> {
    this.#thread ??= this.#start();
    try {
      return await this.#requests.send<Slot>(request, { signal });
    } catch (error) {
      // A folder that was not mounted, or is another one now, is opened anew.
      this.stop();
      this.#thread = null;
      throw error;
    }
  }

  /** Does not wait: a copy that breaks off does no harm, and a hanging share must not delay the host. */
  stop(): void {
    this.#thread?.postMessage({ type: "stop" });
    this.#thread?.unref();
  }

  #start(): Worker {
    const thread = new Worker(threadUrl("./backup-thread", import.meta.url), {
      name: "backup",
      workerData: this.#data,
      execArgv: [],
      resourceLimits: HEAP,
    });
    thread.on("message", (response: ThreadResponse) => this.#requests.onResponse(response));
    const end = (reason: string): void => {
      if (this.#thread !== thread) return;
      this.#thread = null;
      this.#requests.rejectAll(() => new HotspareError("HS_BACKUP_UNUSABLE", { place: this.#data.to, reason }));
    };
    thread.on("error", (error: Error) => end(error.message));
    thread.on("exit", () => end("its thread ended"));
    return thread;
  }
}
