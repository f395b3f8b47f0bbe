/**
 * The store: a pool's state on one host. The journal is authoritative, not the store. `sqlite-store.ts` implements it.
 *
 * The state changes in two ways. A standby, or a host that takes over, uses `apply` for records of the journal. A
 * primary runs a batch of writes, publishes its changes, and then commits. One thread uses a store, and every method is
 * synchronous.
 */
import type { Head } from "../../shared/formats/journal/head.ts";
import type { ReleaseSuccessor } from "../../shared/formats/journal/release-successor.ts";
import type { Operation, EncodedRecord } from "../../shared/formats/journal/record.ts";
import type { RecordId, Sha256 } from "../../shared/ids.ts";
import type { Lsn } from "../../shared/position.ts";
import type { Db } from "./sqlite/db.ts";
import type { SchemaEntry } from "./schema/schema-entries.ts";

/** The key that makes a write exactly-once. */
export interface IdempotencyKey {
  /** Scoped and hashed by the caller: the same text means the same request. */
  readonly key: string;
  /** `client` keys live 24 h of log time, `proxy` keys 10 min. */
  readonly source: "client" | "proxy";
  /**
   * Hash of method, target, content type, raw body and `If-*`. A write with a settled key and another hash is refused.
   */
  readonly requestHash: Sha256;
  /**
   * For repeated attempts: the latest log time that the proxy knew when it first sent the request. If the key has
   * expired since then, the write is refused, because its outcome is no longer known. `null`: the first attempt.
   */
  readonly firstSentLogTimeMs: number | null;
}

/** For people who look for a mistake. */
export interface WriteOrigin {
  /** Method and path, or what else makes the write; `null`: no request that may write. */
  readonly request: string | null;
  /** What a server has changed in its files, of which the pool only has blocks. Absent: the changed rows count. */
  readonly extent?: { readonly size: number; readonly what: string };
}

export interface Write {
  /** Makes the write exactly-once; `null`: it happens at most once. */
  readonly key: IdempotencyKey | null;
  /**
   * Makes the changes. Must be synchronous and use only `db`. May run again, as another commit, if its batch was void.
   * Returns a value that JSON can hold.
   */
  readonly run: (db: Db, commit: Commit) => unknown;
  /**
   * Memory that the write takes while it waits (its request's body), in bytes; counts towards the queue's bound.
   * Default: 0.
   */
  readonly waitingBytes?: number;
  /** Absent: Hotspare's own work, in which nobody looks for a mistake. */
  readonly origin?: WriteOrigin;
}

/** The commit of a write, for values that it stores and returns, such as a version. */
export interface Commit {
  readonly lsn: Lsn;
  /**
   * Log time of the batch: milliseconds for which hosts have served the pool. It never goes back, and tells how long ago
   * something happened. It is no date: store `new Date().toISOString()` for one, or SQLite's `datetime('now')`.
   */
  readonly logTimeMs: number;
}

/** Outcome of one write in its batch. It is valid only after the batch is committed. */
export type WriteOutcome =
  /**
   * `value` is the stored JSON text. `lsn` is the commit's LSN; for a replay, that of the first time. `rows`: how many it has
   * changed, with triggers and cascades; absent for a replay.
   */
  | {
      readonly type: "settled";
      readonly value: string;
      readonly lsn: Lsn;
      readonly replayed: boolean;
      readonly rows?: number;
    }
  /** The write left no changes, and its key is unused. `error` is what `run` threw, or why the write was refused. */
  | { readonly type: "refused"; readonly error: unknown };

/**
 * One open transaction. Call `execute` any number of times, `seal` once, then `commit` or `rollback` once.
 *
 * A write that ends the transaction (`INSERT OR ROLLBACK`) also undoes the writes before it. The batch then begins
 * again without that write. So outcomes are final only when the batch is sealed.
 */
export interface Batch {
  /**
   * Runs a write in a savepoint.
   *
   * - `taken`: its outcome is in `seal().outcomes`.
   * - `full`: the write would exceed the batch's bound, and left no changes. Add it to the next batch; an empty batch
   *   is never full.
   *
   * @throws what SQLite throws when the local store fails (disk full, I/O error): then answer no client and end the
   * process
   */
  execute(write: Write): "taken" | "full";
  /** Size of the change sets so far, in bytes. */
  readonly bytes: number;
  /** Number of commits so far. */
  readonly commits: number;
  /** Ends recording. */
  seal(): SealedBatch;
  /** Writes `head` into `hs_meta` and commits. @throws what SQLite throws: then answer no client and end the process */
  commit(head: Head): void;
  /** Undoes everything. Idempotent, also after `commit`. */
  rollback(): void;
}

export interface OperationsBatch extends Pick<Batch, "commit" | "rollback"> {
  /** Operations to publish: definitions of schema entries, and the rows that they changed. */
  readonly operations: readonly Operation[];
  /** Size of their rows, with those of later records of the same entry; absent: unknown. */
  readonly rowBytes?: number;
  /** If another process ran them: lets it commit. `commit` then takes the result over. Rejects if that failed. */
  readonly commitThere?: (head: Head) => Promise<void>;
}

export interface SealedBatch {
  /** Operations to publish; empty if nothing changed. */
  readonly operations: readonly Operation[];
  /**
   * One outcome for each write that was `taken`, in the same order. They are valid only after the batch is committed.
   */
  readonly outcomes: readonly WriteOutcome[];
}

export interface Store {
  /** Head of the applied state; `null` before slot 1. */
  readonly head: Head | null;
  /**
   * The successor that the record at `head` names, if it is a release. Stored in `hs_meta`, so that it survives a
   * restart.
   */
  readonly namedSuccessor: ReleaseSuccessor | null;
  /** Ids of the schema entries in the state, in order. */
  readonly schema: readonly string[];

  /**
   * Applies a record that follows `head`, completely or not at all, and moves `head` to it. The caller has verified the
   * chain. @throws {HotspareError} HS_STORE_DIVERGED if the record cannot be applied because of a conflict, another
   * schema or an SQL error; HS_DATA_UNSUITABLE if the disk fails, which says nothing about the state
   */
  apply(record: EncodedRecord, head: Head): void;

  /**
   * Opens a new write connection with foreign keys on, for a primary. Records can still be applied between batches
   * (this host's own `release`, `format` and empty ones). Idempotent.
   */
  openForWriting(): void;
  /** Closes the write connection and rolls an open batch back. Idempotent. */
  closeForWriting(): void;

  /**
   * Returns the `sql` operations of schema entries that the state lacks. @throws {HotspareError} HS_SCHEMA_REFUSED,
   * HS_SCHEMA_UNKNOWN
   */
  pendingSchema(entries: readonly SchemaEntry[]): readonly Operation[];
  /**
   * Tries such operations in an empty copy of the schema, without changing the state. @throws {HotspareError}
   * HS_SCHEMA_REFUSED
   */
  rehearse(operations: readonly Operation[]): void;
  /** Returns operations that remove the keys which have expired at `logTimeMs`; empty if there are none. */
  pendingPurge(logTimeMs: number): readonly Operation[];

  /** Log time up to which settled keys may have been removed. */
  readonly forgottenMs: number;

  /**
   * Begins a batch whose first commit is `firstLsn`, at `logTimeMs`. There may be only one at a time, while the store
   * is open for writing. A repeated attempt is refused if its key may have been removed up to `forgottenMs`; default:
   * up to now.
   */
  begin(firstLsn: Lsn, logTimeMs: number, forgottenMs?: number): Batch;
  /**
   * Runs `operations` (schema, purge, mark, import) in their own batch, ready to commit. Schema entries that do not fit
   * into one record together with earlier ones are left out: call `pendingSchema` again.
   */
  beginOperations(operations: readonly Operation[]): OperationsBatch;

  /**
   * Lets another process change the file. This store only reads until the returned function takes it back. `end` must
   * stop that process; the store calls it when it is closed, also for writing.
   */
  lend(end: () => void): () => void;

  /** Runs `run` on a read-only connection, which sees only committed data. */
  read<T>(run: (db: Db) => T): T;

  /**
   * Returns whether the term that began with this fence was stable. Stored in `hs_meta`, which is in no change set and
   * no state hash.
   */
  isStable(fence: RecordId): boolean;
  markStable(fence: RecordId): void;

  /** Size of the database file, for deciding about checkpoints. */
  readonly imageBytes: number;
  /**
   * Limits the size of the WAL, mostly with a separate thread. Cheap; call it after each batch or record. @throws the
   * failure of the disk
   */
  trimWal(): void;
  /** Frees what a process has left in the WAL that ended during a long schema entry. Cheap; call it now and then. */
  cutLeftovers(): void;
  /** The database file, for workers that take snapshots and hash the state on their own connections. */
  readonly file: string;
  close(): void;
}
