/**
 * The store on `node:sqlite`: one file with its WAL and three connections (`connection.ts`).
 *
 * Crash safety: every change of the state and `hs_meta` share one transaction. So after a kill or a power cut the file
 * has the state at some slot, and names that slot. With `synchronous=NORMAL` a power cut may remove the last commits,
 * which the journal still has.
 */
import { assert, isHotspareError } from "../../shared/errors.ts";
import type { RecordId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { MAX_RECORD_BYTES } from "../../shared/formats/journal/record-codec.ts";
import { FIRST_WRITE_VERSION, RECORD_FORMATS } from "../../shared/formats/journal/record-versions.ts";
import { operationsOf, type Operation, type EncodedRecord } from "../../shared/formats/journal/record.ts";
import type { Lsn } from "../../shared/position.ts";
import { releaseSuccessorOf, type ReleaseSuccessor } from "../../shared/formats/journal/release-successor.ts";
import { applyOperations } from "./operations/apply-operations.ts";
import { openApplier, openReader, openWriter, type SqliteConnection, type Durability } from "./sqlite/connection.ts";
import { setImportMark } from "./import-mark.ts";
import { ScopedDb } from "./scoped-db.ts";
import { mendRealKeys } from "./changes/mend-real-keys.ts";
import { publishedChanges } from "./changes/published-changes.ts";
import { RowHistory } from "./changes/row-history.ts";
import { readHead, readNamedSuccessor, readStable, writeHead, writeStable } from "./meta.ts";
import { rehearseSchema } from "./rehearse-schema.ts";
import { DROP_STAGED, hasStaged, type StagedEntry } from "./operations/staged-changes.ts";
import { rowBytesOf, runOperations, type RunResult } from "./run-operations.ts";
import { missingEntries, readSchemaIds, type SchemaEntry } from "./schema/schema-entries.ts";
import { SchemaView } from "./schema/schema-view.ts";
import { KEY_TTLS, purgeOperations, type KeyTtls } from "./idempotency-keys.ts";
import { SqliteBatch, type BatchBounds } from "./sqlite-batch.ts";
import { storeError } from "./store-error.ts";
import type { Batch, OperationsBatch, Store } from "./store.ts";
import { prepareTables } from "./system-tables.ts";
import { WalTruncator, type WalCheckpointer } from "./sqlite/wal.ts";
import type { Db } from "./sqlite/db.ts";
import { withoutDerived } from "./changes/without-derived.ts";

export interface SqliteStoreOptions {
  /** The database file; created if it is missing. Its folder must exist. */
  readonly file: string;
  /** The pool's name, for messages. */
  readonly pool: string;
  readonly keyTtls?: KeyTtls;
  readonly bounds?: BatchBounds;
  /** Maximum size of the changes by the schema entries of one record, in bytes. Default: what a record holds. */
  readonly entryBytes?: number;
  /** Default: `normal`. */
  readonly durability?: Durability;
  /** Default: `thread`. */
  readonly walCheckpointer?: WalCheckpointer;
  /** Told what another program does to the file, if it has it open. */
  readonly onDisturbed?: (disturbance: string) => void;
}

const LOCKED = "another program holds a lock on it, and all writes wait";

const MIB = 1024 * 1024;
/** Size of a record without its definitions and header. */
export const ENTRY_BYTES = MAX_RECORD_BYTES - 2 * MIB;
/**
 * Up to this size the pages that a record changes fit into memory. For a larger one SQLite makes a temporary file,
 * which costs as much as the changes themselves.
 */
const SMALL_RECORD_BYTES = 64 * 1024;
export const BATCH_BOUNDS: BatchBounds = { writeBytes: 16 * MIB, batchBytes: 4 * MIB, resultBytes: MIB };

/**
 * Opens a store, or creates an empty one. @throws {HotspareError} HS_STORE_DIVERGED if the file is not an intact store
 * of this layout: keep it aside and restore; HS_DATA_UNSUITABLE if the disk fails or another process uses the file
 */
export function openStore(options: SqliteStoreOptions): SqliteStore {
  const bounds = options.bounds ?? BATCH_BOUNDS;
  assert(bounds.writeBytes < MAX_RECORD_BYTES - MIB, "the change set of one write fits into a record");
  try {
    return new SqliteStore({
      keyTtls: KEY_TTLS,
      entryBytes: ENTRY_BYTES,
      durability: "normal",
      walCheckpointer: "thread",
      onDisturbed: () => undefined,
      ...options,
      bounds,
    });
  } catch (error) {
    throw storeError(error, options, 0);
  }
}

export class SqliteStore implements Store {
  readonly file: string;
  readonly #options: Required<SqliteStoreOptions>;
  readonly #applier: SqliteConnection;
  readonly #reader: SqliteConnection;
  #writer: SqliteConnection | null = null;
  /** Records on the writer, if an index depends on the history of the rows. */
  #history: RowHistory | null = null;
  readonly #view: SchemaView;
  readonly #wal: WalTruncator;
  #head: Head | null;
  #namedSuccessor: ReleaseSuccessor | null;
  #schema: readonly string[];
  #forgottenMs: number;
  #stable: string | null;
  /** Whether `#stable` is not yet in `hs_meta`, because a batch was open. */
  #stableIsUnwritten = false;
  /** The schema entry whose first parts are published. */
  #staged: StagedEntry | null = null;
  /** The open batch. There is at most one. */
  #open: Pick<Batch, "rollback"> | null = null;

  /** Use `openStore` instead. */
  constructor(options: Required<SqliteStoreOptions>) {
    this.#options = options;
    this.file = options.file;
    this.#applier = openApplier(options.file, options.durability, () => options.onDisturbed(LOCKED));
    try {
      prepareTables(this.#applier);
      this.#head = readHead(this.#applier.database);
      this.#namedSuccessor = readNamedSuccessor(this.#applier, this.#head);
      this.#schema = readSchemaIds(this.#applier);
      this.#forgottenMs = this.#head?.logTimeMs ?? 0;
      this.#stable = readStable(this.#applier);
      this.#reader = openReader(options.file);
    } catch (error) {
      this.#applier.close();
      throw error;
    }
    this.#view = new SchemaView(this.#applier);
    this.#wal = new WalTruncator(options.file, this.#applier, options.walCheckpointer, options.onDisturbed);
  }

  get head(): Head | null {
    return this.#head;
  }

  get namedSuccessor(): ReleaseSuccessor | null {
    return this.#namedSuccessor;
  }

  get schema(): readonly string[] {
    return this.#schema;
  }

  get forgottenMs(): number {
    return this.#forgottenMs;
  }

  get imageBytes(): number {
    const pages = this.#applier.prepareInternal("pragma page_count").get()?.["page_count"];
    const size = this.#applier.prepareInternal("pragma page_size").get()?.["page_size"];
    return Number(pages) * Number(size);
  }

  apply({ record, bytes }: EncodedRecord, head: Head): void {
    this.#assertIdle();
    const operations = operationsOf(record);
    const isSmall = bytes.byteLength <= SMALL_RECORD_BYTES && operations.every(changesOnlyRows);
    if (isSmall) this.#applier.keepTemporaryData("memory");
    const namedSuccessor = releaseSuccessorOf(record, head.fence);
    let marked: boolean;
    try {
      this.#applier.begin();
      applyOperations(this.#applier, this.#view, operations);
      marked = setImportMark(this.#applier, record);
      this.#writeMeta(this.#applier, head, namedSuccessor);
      this.#applier.commit();
    } catch (error) {
      this.#undoOnApplier();
      throw storeError(error, this.#options, head.slot);
    } finally {
      if (isSmall) this.#applier.keepTemporaryData("default");
    }
    this.#ended(head, operations, namedSuccessor);
    if (marked) this.#refreshSchema();
  }

  openForWriting(): void {
    this.#writer ??= openWriter(this.file, this.#options.durability, () => this.#options.onDisturbed(LOCKED));
  }

  closeForWriting(): void {
    this.#open?.rollback();
    this.#staged = null;
    this.#writer?.close();
    this.#writer = null;
    this.#history = null;
  }

  pendingSchema(entries: readonly SchemaEntry[]): readonly Operation[] {
    // An earlier primary stopped in the middle of an entry. It begins anew, if this application has it.
    if (this.#staged === null && hasStaged(this.#applier)) return [DROP_STAGED];
    return missingEntries(this.#applier, entries, this.#head?.writeVersion ?? FIRST_WRITE_VERSION);
  }

  rehearse(operations: readonly Operation[]): void {
    if (operations.length === 0) return;
    // A new pool begins with the record format of its cluster, which is not known here.
    const { lsn, writeVersion } = this.#head ?? { lsn: 0, writeVersion: 0 };
    rehearseSchema(this.#applier, operations, lsn === 0 ? RECORD_FORMATS.max : writeVersion);
  }

  pendingPurge(logTimeMs: number): readonly Operation[] {
    return purgeOperations(this.#applier, logTimeMs);
  }

  begin(firstLsn: Lsn, logTimeMs: number, forgottenMs = logTimeMs): Batch {
    this.#assertIdle();
    const connection = this.#writer;
    assert(connection !== null, "the store is open for writing");
    const { bounds, keyTtls } = this.#options;
    const { derived } = this.#view;
    connection.authorizer.derived = derived;
    const history = this.#recordHistory(connection);
    const batch = new SqliteBatch({
      connection,
      bounds,
      lives: keyTtls,
      firstLsn,
      logTimeMs,
      forgottenMs,
      kept: (changeset) => withoutDerived(changeset, derived),
      // The applier sees the committed state, which is the one before the batch.
      publish: (changeset) =>
        publishedChanges(mendRealKeys(changeset, this.#view, this.#applier, "publish"), {
          view: this.#view,
          connection,
          history,
          maxBytes: ENTRY_BYTES,
        }),
      countsIds: this.#view.countsIds,
      writeMeta: (head) => this.#writeMeta(connection, head),
      onEnd: (head) => this.#ended(head, []),
    });
    this.#open = batch;
    return batch;
  }

  beginOperations(operations: readonly Operation[]): OperationsBatch {
    this.#assertIdle();
    assert(this.#writer !== null, "the store is open for writing");
    this.#applier.begin();
    let ran: RunResult;
    try {
      ran = runOperations(this.#applier, this.#view, operations, {
        maxBytes: this.#options.entryBytes,
        writeVersion: this.#head?.writeVersion ?? FIRST_WRITE_VERSION,
        staged: this.#staged,
      });
    } catch (error) {
      this.#undoOnApplier();
      throw isHotspareError(error) ? error : storeError(error, this.#options, this.#head?.slot ?? 0);
    }
    this.#open = {
      rollback: () => {
        this.#undoOnApplier();
        this.#ended(null, []);
      },
    };
    return this.#operationsBatch(this.#open, ran);
  }

  lend(end: () => void): () => void {
    this.#assertIdle();
    const lent = {
      rollback: () => {
        end();
        takeBack();
      },
    };
    const takeBack = (): void => {
      if (this.#open !== lent) return;
      this.#head = readHead(this.#applier.database);
      this.#namedSuccessor = readNamedSuccessor(this.#applier, this.#head);
      this.#forgottenMs = this.#head?.logTimeMs ?? 0;
      this.#view.forget();
      this.#wal.expectLeftovers();
      this.#refreshSchema();
      this.#ended(null, []);
    };
    this.#open = lent;
    return takeBack;
  }

  /** Whether an entry continues in the next record. */
  get isPublishingEntry(): boolean {
    return this.#staged !== null;
  }

  read<T>(run: (db: Db) => T): T {
    this.#reader.authorizer.derived = this.#view.derived;
    return new ScopedDb(this.#reader, "read").run(run);
  }

  isStable(fence: RecordId): boolean {
    return this.#stable === fence;
  }

  markStable(fence: RecordId): void {
    if (this.#stable === fence) return;
    this.#stable = fence;
    this.#stableIsUnwritten = true;
    if (this.#open === null) this.#writeStable();
  }

  trimWal(): void {
    if (this.#open === null) this.#wal.trim();
  }

  cutLeftovers(): void {
    if (this.#open === null) this.#wal.cutLeftovers();
  }

  close(): void {
    this.closeForWriting();
    this.#wal.close();
    this.#reader.close();
    this.#applier.close();
  }

  /** Begins to record the changes of the next batch, in the tables that the schema has now. */
  #recordHistory(connection: SqliteConnection): RowHistory | null {
    const { historyTables } = this.#view;
    if (this.#history?.tables !== historyTables) {
      this.#history?.close();
      this.#history = historyTables.length === 0 ? null : new RowHistory(connection, historyTables);
    }
    this.#history?.clear();
    return this.#history;
  }

  #operationsBatch(open: Pick<Batch, "rollback">, ran: RunResult): OperationsBatch {
    const { published: operations, staged } = ran;
    return {
      operations,
      rowBytes: rowBytesOf(ran),
      commit: (head) => {
        assert(this.#open === open, "these operations are still open");
        this.#writeMeta(this.#applier, head);
        this.#applier.commit();
        this.#staged = staged;
        this.#ended(head, operations);
      },
      rollback: () => {
        if (this.#open === open) open.rollback();
      },
    };
  }

  /** Writes `hs_meta` inside the transaction that brings the state to `head`. */
  #writeMeta(connection: SqliteConnection, head: Head, namedSuccessor: ReleaseSuccessor | null = null): void {
    writeHead(connection, head, namedSuccessor);
    if (this.#stableIsUnwritten && this.#stable !== null) writeStable(connection, this.#stable as RecordId);
  }

  /** Writes it in its own transaction. */
  #writeStable(): void {
    if (this.#stable !== null) writeStable(this.#applier, this.#stable as RecordId);
    this.#stableIsUnwritten = false;
  }

  /** Handles the end of a transaction, with the new head, or `null` if it was rolled back. */
  #ended(head: Head | null, operations: readonly Operation[], namedSuccessor: ReleaseSuccessor | null = null): void {
    this.#open = null;
    if (head === null) {
      if (this.#stableIsUnwritten) this.#writeStable();
      return;
    }
    this.#head = head;
    this.#namedSuccessor = namedSuccessor;
    this.#stableIsUnwritten = false;
    if (!operations.some(({ type }) => type === "sql")) return;
    this.#forgottenMs = head.logTimeMs;
    this.#refreshSchema();
  }

  #refreshSchema(): void {
    this.#schema = readSchemaIds(this.#applier);
    this.#reader.refreshSchema();
    this.#writer?.refreshSchema();
  }

  #undoOnApplier(): void {
    this.#applier.rollback();
    // The rollback undid all definitions, whether or not this view has seen them.
    this.#view.forget();
  }

  #assertIdle(): void {
    assert(this.#open === null, "one batch at a time");
  }
}

/** Returns whether the record itself has all changes. SQL can change or sort a whole table. */
const changesOnlyRows = ({ type }: Operation): boolean => type === "changes" || type === "mark";
