/**
 * The local copy of a pool on disk. Opens the current generation, restores checkpoints into new ones, and keeps copies
 * aside that differ from the history. It sets a damaged file aside at once: the journal and the checkpoints have all
 * its data.
 */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import type { Clock } from "../../shared/clock.ts";
import { isHotspareError, type HotspareError } from "../../shared/errors.ts";
import type { PoolId, Sha256 } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { RestoreResult as Fetched, RestoreProgress } from "../checkpoint/restore-checkpoint.ts";
import type { RestoreInThreadOptions } from "../checkpoint/restore-worker.ts";
import type { RestoreOutcome } from "../core/replica/state.ts";
import type { LocalState, RestoreRequest, StateHash } from "./local-state.ts";
import type { Generation, PoolDataFolder } from "./pool-data-folder.ts";
import { openStore, type SqliteStoreOptions } from "../store/sqlite-store.ts";
import type { Store } from "../store/store.ts";

export interface DiskStateOptions {
  readonly pool: PoolId;
  readonly folder: PoolDataFolder;
  /** Root of the vault as this host mounts it. A separate thread reads it for a restore. */
  readonly vaultPlace: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly keyTtls?: SqliteStoreOptions["keyTtls"];
  readonly walCheckpointer?: SqliteStoreOptions["walCheckpointer"];
  readonly restore: (options: RestoreInThreadOptions) => Promise<Fetched>;
}

const PROGRESS_MS = 1000;
const SKIPPED = "the host has restored an older checkpoint; hotspare vault verify checks the newer one";

export class DiskState implements LocalState {
  readonly #options: DiskStateOptions;
  #store: Store;
  #restored: StateHash | null = null;
  #otherHistory: string | null;

  /** Opens the existing copy, or begins with an empty one. @throws {HotspareError} HS_DATA_UNSUITABLE */
  constructor(options: DiskStateOptions) {
    this.#options = options;
    options.folder.sweep();
    this.#otherHistory = options.folder.otherHistory();
    this.#store = this.#openCurrent();
  }

  get store(): Store {
    return this.#store;
  }

  get restored(): StateHash | null {
    return this.#restored;
  }

  get otherHistory(): string | null {
    const known = this.#otherHistory;
    if (known !== null && !existsSync(known))
      this.#otherHistory = existsSync(dirname(known)) ? this.#options.folder.otherHistory() : null;
    return this.#otherHistory;
  }

  async restore({ atLeast, origin, aside, signal }: RestoreRequest): Promise<RestoreOutcome> {
    const generation = this.#options.folder.create();
    const result = await this.#options.restore({
      vaultPlace: this.#options.vaultPlace,
      pool: this.#options.pool,
      file: generation.file,
      signal,
      progress: this.#progress(),
      ...(atLeast === null ? {} : { atLeastSlot: atLeast }),
      ...(origin === null ? {} : { origin }),
    });
    switch (result.type) {
      case "restored":
        for (const { error } of result.skipped) this.#options.log.warn({ reason: error.message }, SKIPPED);
        this.#replace(generation, aside);
        this.#restored = { slot: result.head.slot, hash: result.manifest.stateHash as Sha256 };
        return { type: "restored", head: result.head };
      case "none":
        if (aside === null) {
          this.#options.folder.discard(generation);
        } else {
          this.#replace(generation, aside);
          this.#restored = null;
        }
        return { type: "none", head: this.#store.head, reason: "no valid checkpoint is new enough" };
      case "failed":
        this.#options.folder.discard(generation);
        return { type: "failed", code: codeOf(result.error), reason: result.error.message };
    }
  }

  close(): Promise<void> {
    this.#store.close();
    return Promise.resolve();
  }

  /** Switches from the old copy to `generation`, which holds a restored image or is empty. */
  #replace(generation: Generation, aside: string | null): void {
    const { folder } = this.#options;
    this.#store.close();
    if (aside !== null) this.#setAside(aside);
    folder.switchTo(generation);
    this.#store = this.#open(generation);
  }

  #openCurrent(): Store {
    const { folder } = this.#options;
    const current = folder.current();
    if (!current) return this.#begin();
    try {
      return this.#open(current);
    } catch (error) {
      if (!isHotspareError(error) || error.code !== "HS_STORE_DIVERGED") throw error;
      this.#setAside(error.message);
      return this.#begin();
    }
  }

  #begin(): Store {
    const { folder } = this.#options;
    const generation = folder.create();
    folder.switchTo(generation);
    return this.#open(generation);
  }

  #open({ file }: Generation): Store {
    const { pool, keyTtls, walCheckpointer } = this.#options;
    const onDisturbed = (reason: string): void =>
      this.#options.log.warn({ file, reason }, "another program disturbs the state");
    return openStore({
      file,
      pool,
      onDisturbed,
      ...(keyTtls && { keyTtls }),
      ...(walCheckpointer && { walCheckpointer }),
    });
  }

  #setAside(reason: string): void {
    const kept = this.#options.folder.setAside(reason);
    this.#otherHistory = this.#options.folder.otherHistory();
    this.#options.log.warn({ reason, kept }, "the local copy differs from the journal and is kept aside");
  }

  /** Logs the progress of a restore, at most once a second and at the end. */
  #progress(): (progress: RestoreProgress) => void {
    const { clock, log } = this.#options;
    let nextMs = clock.monotonicMs();
    return ({ slot, bytes, totalBytes }) => {
      const now = clock.monotonicMs();
      if (now < nextMs && bytes < totalBytes) return;
      nextMs = now + PROGRESS_MS;
      const percent = totalBytes === 0 ? 100 : Math.floor((100 * bytes) / totalBytes);
      log.info({ slot, bytes, totalBytes, percent }, "restoring");
    };
  }
}

const codeOf = ({ code }: HotspareError): "HS_CHECKPOINT_INVALID" | "HS_VAULT_IO" =>
  code === "HS_CHECKPOINT_INVALID" || code === "HS_VAULT_FORMAT" ? "HS_CHECKPOINT_INVALID" : "HS_VAULT_IO";

export type OpenLocalState = (options: Omit<DiskStateOptions, "restore">) => LocalState;
