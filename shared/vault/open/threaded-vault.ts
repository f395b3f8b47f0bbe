/**
 * Runs a directory vault in its own thread, away from the main thread and from libuv's thread pool, because a hanging
 * share must not stop heartbeats, DNS or other files. Each call is one message to the thread and one back, in order.
 *
 * If the thread dies, calls in progress reject and puts end as `unknown`. If it hangs, calls wait, `stalledMs` grows,
 * and `close` still ends in time. A process that has to end then sends itself SIGKILL, because `exit` would wait.
 */
import type { Worker } from "node:worker_threads";
import type { Clock } from "../../clock.ts";
import { deadline } from "../../deadline.ts";
import { assert, HotspareError, isHotspareError } from "../../errors.ts";
import { deserializeError } from "../../runtime/threads/thread-error.ts";
import { ThreadRequests } from "../../runtime/threads/thread-requests.ts";
import { SMALL_THREAD_HEAP } from "../../runtime/threads/thread-heap.ts";
import { startThread, type ThreadEntry } from "../../runtime/threads/spare-threads.ts";
import { threadUrl } from "../../runtime/threads/thread-url.ts";
import { isBucket } from "../bucket-url.ts";
import { GatheredCalls } from "../../runtime/queues/gathered-calls.ts";
import type { VaultFolder, VaultName } from "../layout.ts";
import type { FileSystem } from "../mount.ts";
import type {
  FolderSeries,
  FromVaultThread,
  PackedPut,
  ToVaultThread,
  VaultCall,
  VaultCalls,
  VaultRequest,
  VaultThreadData,
} from "./vault-thread-messages.ts";
import { callText } from "./call-text.ts";
import { vaultPath } from "../vault-path.ts";
import type { Content, PutOptions, PutResult, Range, Space, Vault } from "../vault.ts";

export interface ThreadedVaultOptions {
  readonly directory: string;
  readonly clock: Clock;
  /** Called once if the thread ends by itself, which is a bug: the node should stop. Default: throws, which stops the node. */
  readonly onFailure?: (error: Error) => void;
  /** How long `close` waits for calls in progress. Default: 2 s. */
  readonly closeTimeoutMs?: number;
  /** `nice` of its thread, for Linux only. Default: that of this thread. */
  readonly priority?: number | undefined;
}

type State = { readonly type: "open" } | { readonly type: "closing" | "ended"; readonly reason: string };

const CLOSE_TIMEOUT_MS = 2000;
/** A call that takes longer is late. A large upload also is, which does no harm: the host then tries a small write. */
const LATE_MS = 1000;

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export const VAULT_THREAD: ThreadEntry = {
  url: threadUrl("./vault-thread", import.meta.url),
  options: { name: "vault", execArgv: [], resourceLimits: SMALL_THREAD_HEAP },
};

export class ThreadedVault implements Vault {
  readonly #clock: Clock;
  readonly #onFailure: (error: Error) => void;
  readonly #closeTimeoutMs: number;
  readonly #thread: Worker;
  readonly #exited: Promise<void>;
  readonly #requests = new ThreadRequests<VaultRequest>((message) => this.#post(message));
  readonly #watches = new Map<number, () => void>();
  readonly #isBucket: boolean;
  readonly #listings = new GatheredCalls(nextTurn, (series: readonly FolderSeries[]) => this.#ask("list", { series }));
  #state: State = { type: "open" };
  #lastWatch = 0;
  #heardMs = 0;
  #failedMs = Number.NEGATIVE_INFINITY;

  constructor(options: ThreadedVaultOptions) {
    const { directory, clock, priority, onFailure = rethrow, closeTimeoutMs = CLOSE_TIMEOUT_MS } = options;
    this.#clock = clock;
    this.#isBucket = isBucket(directory);
    this.#onFailure = onFailure;
    this.#closeTimeoutMs = closeTimeoutMs;
    this.#thread = startThread(VAULT_THREAD, { directory, priority } satisfies VaultThreadData);
    this.#thread.on("message", (message: FromVaultThread) => this.#onMessage(message));
    this.#thread.on("error", (error: Error) => this.#onThreadEnd(error));
    this.#exited = new Promise((resolve) => {
      this.#thread.on("exit", () => {
        this.#onThreadEnd(new Error("it ended"));
        resolve();
      });
    });
  }

  async put(name: VaultName, content: Content, options: PutOptions = {}): Promise<PutResult> {
    vaultPath(name);
    if (this.#state.type !== "open") {
      const { reason } = this.#state;
      return { type: "refused", error: new HotspareError("HS_VAULT_IO", { action: "write", name, reason }) };
    }
    try {
      const put = unpackPut(
        await this.#ask("put", { name, content: content instanceof Uint8Array ? copy(content) : content, options }),
      );
      if ("error" in put) this.#failedMs = this.#clock.monotonicMs();
      return put;
    } catch (error) {
      if (!isHotspareError(error) || error.code === "HS_INTERNAL") throw error;
      return { type: "unknown", error };
    }
  }

  async get(name: VaultName, range: Range): Promise<Buffer | null> {
    const bytes = await this.#ask("get", { name, range });
    return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  async list(folder: VaultFolder, from?: string): Promise<readonly string[]> {
    const [names = []] = await this.listAll([{ folder, from }]);
    return names;
  }

  /** Sends one request for all listings that begin in the same turn of the event loop: hundreds of pools look at once. */
  readonly listAll = async (folders: FolderSeries): Promise<readonly (readonly string[])[]> => {
    // In a bucket a slow request would delay the others.
    const [listing] = this.#isBucket
      ? await this.#ask("list", { series: [folders] })
      : [await this.#listings.ask(folders)];
    assert(listing !== undefined, "the vault's thread answers each listing");
    if ("names" in listing) return listing.names;
    this.#failedMs = this.#clock.monotonicMs();
    throw deserializeError(listing.error);
  };

  async sync(folder: VaultFolder): Promise<void> {
    await this.#ask("sync", { folder });
  }

  remove(name: VaultName): Promise<boolean> {
    return this.#ask("remove", { name });
  }

  async hint(name: VaultName, bytes: Uint8Array): Promise<void> {
    await this.#ask("hint", { name, bytes: copy(bytes) });
  }

  forbids(folder: VaultFolder): Promise<boolean> {
    return this.#ask("forbids", { folder });
  }

  space(): Promise<Space> {
    return this.#ask("space", {});
  }

  /** Deletes temporary files that are older than `olderThanMs` by the share's clock; returns their number. */
  sweepTemporary(olderThanMs: number): Promise<number> {
    return this.#ask("sweepTemporary", { olderThanMs });
  }

  /** Returns the file system of the directory. */
  fileSystem(): Promise<FileSystem> {
    return this.#ask("fileSystem", {});
  }

  watch(folder: VaultFolder, changed: () => void): () => void {
    vaultPath(folder);
    this.#lastWatch += 1;
    const id = this.#lastWatch;
    this.#watches.set(id, changed);
    this.#post({ type: "watch", id, folder });
    return () => {
      if (this.#watches.delete(id)) this.#post({ type: "unwatch", id });
    };
  }

  /** Returns how long the thread has been silent during a call; 0 without a call. The node uses it to detect a hang. */
  stalledMs(): number {
    const { oldest } = this.#requests;
    return oldest ? this.#clock.monotonicMs() - Math.max(oldest.sentMs, this.#heardMs) : 0;
  }

  /** Returns when a call last failed or was late; `-Infinity`: never. */
  troubledMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const { oldest } = this.#requests;
    return oldest !== null && nowMs - oldest.sentMs > LATE_MS ? nowMs : this.#failedMs;
  }

  /** Ends the thread after the calls in progress, or after the time limit. Never hangs, never rejects. */
  async close(): Promise<void> {
    if (this.#state.type === "open") {
      this.#post({ type: "close" });
      this.#state = { type: "closing", reason: "the vault was closed" };
      this.#watches.clear();
    }
    await Promise.race([this.#exited, this.#giveUp()]);
  }

  #giveUp(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = deadline(this.#clock, this.#closeTimeoutMs, () => {
        // Does not wait, because a thread in a hanging call ends only after that call.
        void this.#thread.terminate();
        this.#thread.unref();
        this.#rejectAll("the vault was closed while a call hung");
        resolve();
      });
      void this.#exited.then(cancel);
    });
  }

  async #ask<Call extends VaultCall>(
    call: Call,
    asked: VaultCalls[Call]["asked"],
  ): Promise<VaultCalls[Call]["answer"]> {
    const request = { call, sentMs: this.#clock.monotonicMs(), ...asked } as VaultRequest;
    if (this.#state.type !== "open") throw endedError(request, this.#state.reason);
    try {
      return await this.#requests.send(request);
    } catch (error) {
      this.#failedMs = this.#clock.monotonicMs();
      throw error;
    }
  }

  #post(message: ToVaultThread): void {
    if (this.#state.type === "open") this.#thread.postMessage(message, transferOf(message));
  }

  #onMessage(message: FromVaultThread): void {
    this.#heardMs = this.#clock.monotonicMs();
    if (message.type === "changed") this.#watches.get(message.id)?.();
    else if (message.type !== "progress") this.#requests.onResponse(message);
  }

  #onThreadEnd(error: Error): void {
    if (this.#state.type === "ended") return;
    const expected = this.#state.type === "closing";
    const reason = this.#state.type === "closing" ? this.#state.reason : `the vault's thread ended: ${error.message}`;
    this.#state = { type: "ended", reason };
    this.#rejectAll(reason);
    if (!expected) this.#onFailure(error);
  }

  #rejectAll(reason: string): void {
    this.#requests.rejectAll((request) => endedError(request, reason));
  }
}

const endedError = (request: VaultRequest, reason: string): HotspareError =>
  new HotspareError("HS_VAULT_IO", { ...callText(request), reason });

/** Sends a copy, because the caller may need its bytes for another attempt. Transferring the copy avoids a second one. */
const copy = (bytes: Uint8Array): Uint8Array<ArrayBuffer> => new Uint8Array(bytes);

function transferOf(message: ToVaultThread): ArrayBuffer[] {
  if (message.type !== "request") return [];
  const { body } = message;
  if (body.call === "hint") return [body.bytes.buffer as ArrayBuffer];
  if (body.call === "put" && body.content instanceof Uint8Array) return [body.content.buffer as ArrayBuffer];
  return [];
}

function unpackPut(result: PackedPut): PutResult {
  return "error" in result ? { type: result.type, error: deserializeError(result.error) } : result;
}

function rethrow(error: Error): never {
  throw error;
}
