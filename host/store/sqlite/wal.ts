/**
 * Keeps the WAL small without delaying commits. Moving pages into the database needs syncs, which a thread does while
 * commits continue (PASSIVE). The main thread only truncates a WAL that was moved (TRUNCATE).
 *
 * It never waits for others: while a worker holds a snapshot for an image, the WAL grows, and is truncated afterwards.
 * Like every access to the file, it fails if the disk does. Without room it tries again later: the WAL has all data.
 */
import { statSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { DatabaseSync } from "node:sqlite";
import { SMALL_THREAD_HEAP } from "../../../shared/runtime/threads/thread-heap.ts";
import { threadUrl } from "../../../shared/runtime/threads/thread-url.ts";
import type { SqliteConnection } from "./connection.ts";
import { isFull } from "./sqlite-errors.ts";

const MIB = 1024 * 1024;

/** Size of the unmoved part at which the thread begins to move the WAL. */
const PASSIVE_BYTES = 4 * MIB;
/** Size at which a WAL is truncated, once most of it was moved. */
export const TRUNCATE_BYTES = 16 * MIB;
/** Size at which a WAL is truncated at once, although the caller waits: the thread cannot keep up. */
export const LIMIT_BYTES = 64 * MIB;
/** Size that the main thread can move itself without a noticeable delay. */
const REST_BYTES = MIB;
/** From so much on somebody is told why it cannot be cut, and again each time that it has doubled: an image takes a moment, a tool may stay. */
export const WARN_BYTES = 128 * MIB;
const OWN_READERS = "That may be a process of this host, which makes a checkpoint or tries schema entries";
/** Number of calls before the next attempt, after a snapshot or a full disk prevented one. */
const PAUSE_CALLS = 64;
/** Longer than any PASSIVE takes. A thread that has ended because of the disk does not answer. */
const CLOSE_TIMEOUT_MS = 10_000;

/**
 * Moves the WAL: a separate thread, or the caller between two batches. `unsynced`: the caller, without waiting for the disk. That
 * is only for a store that nobody opens after a power cut.
 */
export type WalCheckpointer = "thread" | "caller" | "unsynced";

export class WalTruncator {
  readonly #file: string;
  readonly #connection: SqliteConnection;
  readonly #frameBytes: number;
  #thread: Worker | null = null;
  #threadIsBusy = false;
  /** Set to 1 when the thread has closed the file. */
  readonly #closed = new Int32Array(new SharedArrayBuffer(4));
  #failure: Error | null = null;
  #database: DatabaseSync | null = null;
  #pausedCalls = 0;
  /** Calls of `cutLeftovers` until it looks at the file; `null`: it has nothing to do. */
  #leftoverCalls: number | null = 0;

  readonly #checkpointer: WalCheckpointer;
  readonly #onDisturbed: (disturbance: string) => void;
  #warnBytes = WARN_BYTES;

  /** `connection` is only used to read the length of the WAL. */
  constructor(
    file: string,
    connection: SqliteConnection,
    checkpointer: WalCheckpointer,
    onDisturbed: (disturbance: string) => void = () => undefined,
  ) {
    this.#onDisturbed = onDisturbed;
    this.#file = file;
    this.#connection = connection;
    this.#checkpointer = checkpointer;
    this.#frameBytes = Number(connection.prepareInternal("pragma page_size").get()?.["page_size"]) + FRAME_HEADER_BYTES;
  }

  /**
   * Moves and truncates the WAL if necessary. Call it between batches. @throws the failure of the thread or the disk
   */
  trim(): void {
    if (this.#failure) throw this.#failure;
    if (this.#pausedCalls > 0) {
      this.#pausedCalls -= 1;
      return;
    }
    const { walBytes, restBytes } = this.#measure();
    try {
      if (walBytes >= LIMIT_BYTES || (walBytes >= TRUNCATE_BYTES && restBytes <= REST_BYTES)) this.#truncate(walBytes);
      else if (restBytes >= PASSIVE_BYTES) this.#movePassively();
    } catch (error) {
      if (!isFull(error)) throw error;
      this.#pausedCalls = PAUSE_CALLS;
    }
  }

  /** Another process has had the file, and may have ended in the middle of a transaction. */
  expectLeftovers(): void {
    this.#leftoverCalls = 0;
  }

  /**
   * Frees the pages of a large transaction that was never committed. SQLite does not count them, so `trim` would leave them, and
   * on a full disk no commit may come. Call it now and then, between batches.
   */
  cutLeftovers(): void {
    if (this.#leftoverCalls === null || (this.#leftoverCalls -= 1) >= 0) return;
    this.#leftoverCalls = PAUSE_CALLS;
    try {
      const fileBytes = statSync(`${this.#file}-wal`).size;
      if (fileBytes < TRUNCATE_BYTES || fileBytes - this.#measure().walBytes < TRUNCATE_BYTES)
        this.#leftoverCalls = null;
      else this.#truncate(0);
    } catch {
      // The next commit meets a broken disk, too, and its caller knows what to do.
    }
  }

  /**
   * Closes the file, and waits until the thread has closed it, too. The last connection deletes the WAL by its name,
   * which another store may have by then.
   */
  close(): void {
    this.#leftoverCalls = null;
    this.#database?.close();
    this.#database = null;
    if (this.#thread === null) return;
    this.#thread.postMessage("close" satisfies WalCommand);
    this.#thread = null;
    Atomics.wait(this.#closed, 0, 0, CLOSE_TIMEOUT_MS);
  }

  #measure(): { walBytes: number; restBytes: number } {
    const row = this.#connection.prepareInternal("pragma wal_checkpoint(noop)").get();
    const frames = Number(row?.["log"]);
    return {
      walBytes: frames * this.#frameBytes,
      restBytes: (frames - Number(row?.["checkpointed"])) * this.#frameBytes,
    };
  }

  #truncate(walBytes: number): void {
    const busy = this.#nonBlockingConnection().prepare("pragma wal_checkpoint(truncate)").get()?.["busy"] !== 0;
    if (!busy) this.#warnBytes = WARN_BYTES;
    else this.#pausedCalls = PAUSE_CALLS;
    if (!busy || walBytes < this.#warnBytes) return;
    this.#warnBytes = 2 * walBytes;
    const size = `${Math.round(walBytes / MIB)} MiB`;
    this.#onDisturbed(`a reader keeps its write-ahead log from being cut, which has ${size}. ${OWN_READERS}`);
  }

  /** Returns a separate connection that does not wait for locks. */
  #nonBlockingConnection(): DatabaseSync {
    if (this.#database !== null) return this.#database;
    this.#database = new DatabaseSync(this.#file, { timeout: 0 });
    if (this.#checkpointer === "unsynced") this.#database.exec("pragma synchronous = off");
    return this.#database;
  }

  #movePassively(): void {
    if (this.#checkpointer !== "thread") return this.#nonBlockingConnection().exec("pragma wal_checkpoint(passive)");
    if (this.#threadIsBusy) return;
    this.#thread ??= this.#startThread();
    this.#threadIsBusy = true;
    this.#thread.postMessage("passive" satisfies WalCommand);
  }

  #rest(): void {
    this.#threadIsBusy = false;
    this.#pausedCalls = PAUSE_CALLS;
  }

  #startThread(): Worker {
    const thread = new Worker(threadUrl("./wal-thread", import.meta.url), {
      resourceLimits: SMALL_THREAD_HEAP,
      workerData: { file: this.#file, closed: this.#closed } satisfies WalThreadData,
      name: "hotspare-wal",
    });
    thread.on("message", (moved: WalReport) => {
      this.#threadIsBusy = false;
      if (moved === "blocked") this.#pausedCalls = PAUSE_CALLS;
    });
    thread.on("error", (error: Error) => {
      this.#thread = null;
      if (couldNotStart(error) || isFull(error)) this.#rest();
      else this.#failure = error;
    });
    // The thread holds nothing that must be finished, so the process may end while it works.
    thread.unref();
    return thread;
  }
}

/**
 * Returns whether the process currently lacks a descriptor or memory for the thread. The WAL grows meanwhile, which is
 * no reason to end the process.
 */
const couldNotStart = (error: Error): boolean => "code" in error && error.code === "ERR_WORKER_INIT_FAILED";

export interface WalThreadData {
  readonly file: string;
  readonly closed: Int32Array<SharedArrayBuffer>;
}

export type WalCommand = "passive" | "close";
/** `blocked`: a snapshot prevents moving some of it. */
export type WalReport = "moved" | "blocked";

/** https://sqlite.org/fileformat2.html#walformat */
const FRAME_HEADER_BYTES = 24;
