/** The pool as an application sees it. Public API. */
import type { FastifyRequest } from "fastify";
import type { Files } from "./files.ts";
import type { Commit } from "../store/store.ts";
import type { PoolEvent } from "../commit/pool-access.ts";
import type { Db } from "../store/sqlite/db.ts";

/**
 * Changes the state through `db`. Must be synchronous and use only `db`. May run again, as another commit. Returns a
 * value that JSON can hold.
 */
export type WriteRun<T> = (db: Db, commit: Commit) => T;
/** Reads the state through `db`. Must be synchronous. May run again. `seen`: the last commit in that state. */
export type ReadRun<T> = (db: Db, seen: Seen) => T;

/** `logTimeMs`: the present log time, which is no date (see `Commit`); missing on a host that does not serve the pool. */
export type Seen = Pick<Commit, "lsn"> & Partial<Pick<Commit, "logTimeMs">>;

export interface WriteResult<T> {
  /** The value that `run` returned, read back from the stored JSON, in which `undefined` is `null`. A replay returns the same value. */
  readonly value: T;
  /** LSN of the commit; in a replay, that of the first time. */
  readonly lsn: number;
  /** Whether the key was settled before: `run` was not called, or its changes were discarded. */
  readonly replayed: boolean;
}

export interface Pool {
  readonly id: string;

  /**
   * Files in the vault, for an application with `fileTables` in its schema. @throws {HotspareError} HS_WRITE_MISUSE if
   * the schema lacks them
   */
  readonly files: Files;

  /**
   * Journals the changes of `run`, and resolves when they are durable. The write happens exactly once for a request
   * that came through a proxy or has an `Idempotency-Key`, and for a key that is given as text (kept for 24 h). A
   * second write in one request needs a name. With the key `null` the write happens at most once, and its outcome
   * cannot be queried later.
   *
   * @throws {HotspareError} HS_WRITE_MISUSE if another write of this request has the same name, in a GET or other safe
   * method, after the answer was sent, or while the application registers; HS_NOT_PRIMARY, HS_NOT_APPLIED,
   * HS_OUTCOME_UNKNOWN: then the host answers, whatever the handler returns, and refuses every further write of the
   * request with the same error; HS_KEY_REUSED, HS_KEY_EXPIRED, HS_WRITE_OVERLOAD, HS_WRITE_TOO_LARGE, HS_WRITE_ASYNC,
   * HS_WRITE_DENIED; or the error of `run`
   */
  write<T>(from: FastifyRequest | string | null, run: WriteRun<T>): Promise<WriteResult<T>>;
  write<T>(from: FastifyRequest | string, name: string, run: WriteRun<T>): Promise<WriteResult<T>>;

  /**
   * Runs `run` on a read-only view, and resolves with its result. Reads in a request are linearizable unless its fields
   * say otherwise (`Hotspare-Lsn`: session; `Hotspare-Consistency: local`: current local state). Outside a request,
   * name the consistency: `local` is for caches, and also works on a standby.
   *
   * @throws {HotspareError} HS_NOT_PRIMARY (see `write`), HS_LSN_AHEAD, HS_WRITE_MISUSE; or the error of `run`
   */
  read<T>(from: FastifyRequest | "linearizable" | "local", run: ReadRun<T>): Promise<T>;

  /**
   * Adds a listener, for caches and timers. `primary`, `standby`: the role began; `change`: something was applied.
   * Returns a function that removes it.
   */
  on(event: PoolEvent, listener: () => void): () => void;

  /** Requests a checkpoint soon, after a change that would take long to replay. */
  checkpoint(reason: string): void;
}
