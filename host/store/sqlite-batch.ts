/**
 * A batch on the writer: one transaction with a session that records it, and a savepoint for each write.
 *
 * For each write the batch looks up the key. If it exists, also from the same batch, its stored result is the answer.
 * Otherwise the write runs, and its result and key are stored in the same savepoint. At the end the batch takes the
 * change set and closes the session. Only after the record is published does it write `hs_meta` and commit.
 *
 * If the machine fails (disk full, I/O error), no write of the batch may be answered.
 */
import { assert, HotspareError, unreachable } from "../../shared/errors.ts";
import { jsonText } from "./json-text.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import type { Operation } from "../../shared/formats/journal/record.ts";
import { lsn, type Lsn } from "../../shared/position.ts";
import { ChangeSizeEstimator, type SizeSample } from "./changes/change-size.ts";
import type { SqliteConnection } from "./sqlite/connection.ts";
import { countersOf, countSpent } from "./operations/id-counters.ts";
import { transactionEndedError, ScopedDb } from "./scoped-db.ts";
import { findResult, storeResult, type KeyTtls } from "./idempotency-keys.ts";
import type { Batch, SealedBatch, Write, WriteOutcome } from "./store.ts";

export interface BatchBounds {
  /** Maximum size of one write's change set, which must fit into a record. */
  readonly writeBytes: number;
  /** Maximum size of the change set of several writes. */
  readonly batchBytes: number;
  /** Maximum size of one result as JSON text. */
  readonly resultBytes: number;
}

export interface BatchContext {
  readonly connection: SqliteConnection;
  readonly bounds: BatchBounds;
  readonly lives: KeyTtls;
  readonly firstLsn: Lsn;
  readonly logTimeMs: number;
  /** Log time up to which keys may have been removed. */
  readonly forgottenMs: number;
  /** Returns the part of the session's change set that is published. */
  readonly kept: (changeset: Uint8Array) => Uint8Array;
  /** Returns the operations that publish the session's change set. */
  readonly publish: (changeset: Uint8Array) => readonly Operation[];
  /** Whether the schema has `autoincrement` keys. */
  readonly countsIds: boolean;
  /** Writes `hs_meta` inside the transaction, after the session is closed. */
  readonly writeMeta: (head: Head) => void;
  /** Called at the end of the transaction, with the new head, or `null` if it was rolled back. */
  readonly onEnd: (head: Head | null) => void;
}

/** Result of one attempt to run a write. */
type Attempt =
  | WriteOutcome
  | { readonly type: "full"; readonly ownBytes: number }
  /** The write ended the transaction, which undid the writes before it. */
  | { readonly type: "ended"; readonly error: unknown };

/** Result of the application's function. If `result` is `null` it threw `error`, which may be any value. */
interface Called {
  readonly result: string | null;
  readonly error: unknown;
}

/** What a write has done, before it is known whether there is room for it. */
interface Effect {
  readonly estimateBytes: number;
  readonly result: string;
  readonly rows: number;
}

interface Taken {
  readonly write: Write;
  outcome: WriteOutcome;
  /** Whether the write ends the transaction; it never runs again. */
  isCulprit: boolean;
}

export class SqliteBatch implements Batch {
  readonly #context: BatchContext;
  readonly #taken: Taken[] = [];
  #state: "open" | "running" | "sealed" | "ended" = "open";
  #meter: ChangeSizeEstimator;
  #resolutionBytes = RESOLUTION_BYTES;
  #commits = 0;

  /** Begins the transaction. */
  constructor(context: BatchContext) {
    this.#context = context;
    this.#meter = this.#begin();
  }

  get bytes(): number {
    return this.#meter.bytes;
  }

  get commits(): number {
    return this.#commits;
  }

  execute(write: Write): "taken" | "full" {
    assert(this.#state === "open", `a batch that is ${this.#state} takes no writes`);
    this.#state = "running";
    const attempt = this.#attempt(write);
    this.#state = "open";
    switch (attempt.type) {
      case "full":
        return "full";
      case "ended":
        this.#taken.push({ write, outcome: refused(attempt.error), isCulprit: true });
        this.#rebuild();
        return "taken";
      case "settled":
      case "refused":
        this.#taken.push({ write, outcome: attempt, isCulprit: false });
        return "taken";
      default:
        return unreachable(attempt);
    }
  }

  seal(): SealedBatch {
    assert(this.#state === "open", `a batch that is ${this.#state} cannot be sealed`);
    const { connection, publish, countsIds } = this.#context;
    const operations = publish(this.#finalChangeset());
    this.#meter.close();
    this.#state = "sealed";
    return {
      // The counters may have changed even if no row has.
      operations: countsIds && this.#commits > 0 ? [...operations, countersOf(connection)] : operations,
      outcomes: this.#taken.map(({ outcome }) => outcome),
    };
  }

  commit(head: Head): void {
    assert(this.#state === "sealed", `a batch that is ${this.#state} cannot be committed`);
    this.#context.writeMeta(head);
    this.#context.connection.commit();
    this.#state = "ended";
    this.#context.onEnd(head);
  }

  rollback(): void {
    if (this.#state === "ended") return;
    if (this.#state !== "sealed") this.#meter.close();
    this.#state = "ended";
    this.#context.connection.rollback();
    this.#context.onEnd(null);
  }

  #begin(): ChangeSizeEstimator {
    const { connection, kept } = this.#context;
    connection.begin();
    this.#commits = 0;
    return new ChangeSizeEstimator(connection.database, this.#resolutionBytes, kept);
  }

  #attempt(write: Write): Attempt {
    const { connection, lives, logTimeMs, forgottenMs, countsIds } = this.#context;
    if (write.key) {
      const recalled = findResult(connection, write.key, lives, forgottenMs);
      if (recalled) return recalled;
    }
    const before = this.#meter.read();
    const rowsBefore = this.#changedRows();
    const spentBefore = countsIds ? countSpent(connection) : 0;
    connection.runInternal(SAVEPOINT);
    const scopedDb = new ScopedDb(connection, "write");
    const called = this.#call(write, scopedDb);
    // Even if the function caught the failure: SQLite's state after it is not reliable.
    if (scopedDb.failure !== null) throw scopedDb.failure;
    if (scopedDb.indexError !== null) return { type: "ended", error: scopedDb.indexError };
    // Even if the function caught the error that ended the transaction.
    if (!connection.database.isTransaction) return { type: "ended", error: called.error ?? transactionEndedError() };
    if (called.result === null || scopedDb.spoiled !== null) {
      this.#undo(before);
      return refused(scopedDb.spoiled ?? called.error);
    }
    if (countsIds && countSpent(connection) > spentBefore) {
      this.#undo(before);
      return refused(new HotspareError("HS_WRITE_DENIED", { reason: SPENT }));
    }
    const { result } = called;
    const rows = this.#changedRows() - rowsBefore;
    if (write.key) storeResult(connection, { key: write.key, lsn: this.#nextLsn, logTimeMs, result }, lives);
    const estimateBytes = scopedDb.parameterBytes + result.length + ROW_BYTES * (2 + rows);
    return this.#settle(before, { estimateBytes, result, rows });
  }

  /**
   * Calls the application's function. Its errors only affect the write, even if they look like a failure of the store.
   */
  #call(write: Write, scopedDb: ScopedDb): Called {
    const { logTimeMs, bounds } = this.#context;
    try {
      const value = scopedDb.run((db) => write.run(db, { lsn: this.#nextLsn, logTimeMs }));
      return { result: serialise(value, bounds.resultBytes), error: null };
    } catch (error) {
      return { result: null, error };
    }
  }

  /** Keeps the changes of the write if there is room for them. */
  #settle(before: SizeSample, { estimateBytes, result, rows }: Effect): Attempt {
    const { connection, bounds } = this.#context;
    const bytesBefore = this.#meter.bytes;
    this.#meter.add(estimateBytes);
    // Measures before refusing: an estimate alone refuses no write.
    if (this.#meter.bytes > bounds.batchBytes) this.#meter.changeset();
    const { bytes } = this.#meter;
    if (this.#commits > 0 && bytes > bounds.batchBytes) {
      this.#undo(before);
      return { type: "full", ownBytes: bytes - bytesBefore };
    }
    if (bytes > bounds.writeBytes) {
      this.#undo(before);
      return refused(tooLarge(bytes, bounds.writeBytes));
    }
    connection.runInternal(RELEASE);
    const settled: WriteOutcome = { type: "settled", value: result, lsn: this.#nextLsn, replayed: false, rows };
    this.#commits += 1;
    return settled;
  }

  #undo(before: SizeSample): void {
    const { connection } = this.#context;
    connection.runInternal(UNDO);
    connection.runInternal(RELEASE);
    this.#meter.restore(before);
  }

  /** Runs the batch again without the writes that end the transaction. */
  #rebuild(): void {
    do {
      this.#meter.close();
      this.#context.connection.rollback();
      this.#meter = this.#begin();
    } while (!this.#repeat());
  }

  /**
   * Runs all remaining writes again, even refused ones, because a removed write may have caused the refusal. Returns
   * `false` if one of them has ended the transaction.
   */
  #repeat(): boolean {
    for (const taken of this.#taken) {
      if (taken.isCulprit) continue;
      const attempt = this.#attempt(taken.write);
      switch (attempt.type) {
        case "ended":
          taken.outcome = refused(attempt.error);
          taken.isCulprit = true;
          return false;
        case "full":
          // An estimate had admitted the write, or it changes more than the first time.
          taken.outcome = refused(this.#tooMuch(attempt.ownBytes));
          break;
        case "settled":
        case "refused":
          taken.outcome = attempt;
          break;
        default:
          unreachable(attempt);
      }
    }
    return true;
  }

  #tooMuch(ownBytes: number): HotspareError {
    const { writeBytes } = this.#context.bounds;
    if (ownBytes > writeBytes) return tooLarge(ownBytes, writeBytes);
    return new HotspareError("HS_WRITE_OVERLOAD", { accepted: this.#commits });
  }

  /**
   * Returns the change set. If it is too large for a record because of wrong estimates, runs the batch again, measures
   * each write, and refuses those that are too large.
   */
  #finalChangeset(): Uint8Array {
    const changeset = this.#meter.changeset();
    if (changeset.byteLength <= this.#context.bounds.writeBytes) return changeset;
    this.#resolutionBytes = 0;
    this.#rebuild();
    return this.#meter.changeset();
  }

  get #nextLsn(): Lsn {
    return lsn(this.#context.firstLsn + this.#commits);
  }

  /**
   * Returns the number of rows that the connection has changed since it was opened, including triggers and cascades.
   */
  #changedRows(): number {
    return Number(this.#context.connection.prepareInternal("select total_changes() as n").get()?.["n"]);
  }
}

/** Estimated bytes that are accepted without measuring the change set. */
const RESOLUTION_BYTES = 64 * 1024;
/** Approximate size of a changed row in a change set, without its values. */
const ROW_BYTES = 64;

const SPENT = "an id beyond 2^63 - 2^32 leaves too few for the next rows of a table with an AUTOINCREMENT key";

const SAVEPOINT = "savepoint hs_write";
const RELEASE = "release hs_write";
const UNDO = "rollback to hs_write";

/**
 * Returns JSON text; a value that JSON cannot express becomes `null`. @throws what `toJSON` throws, a TypeError for a
 * bigint, and HS_WRITE_TOO_LARGE
 */
function serialise(value: unknown, boundBytes: number): string {
  const text = jsonOf(value) ?? "null";
  const bytes = Buffer.byteLength(text, "utf8");
  if (bytes > boundBytes)
    throw new HotspareError("HS_WRITE_TOO_LARGE", { found: bytes, accepted: boundBytes, of: "result" });
  return text;
}

function jsonOf(value: unknown): string | undefined {
  try {
    return jsonText(value);
  } catch (error) {
    // Only now: a replacer makes every result slower.
    if (error instanceof TypeError) JSON.stringify(value, refuseBigint);
    throw error;
  }
}

/** SQLite's integers beyond 2^53 are bigints, so a row that was returned as it is may have one. */
function refuseBigint(name: string, value: unknown): unknown {
  if (typeof value !== "bigint") return value;
  const what = name === "" ? "a bigint" : `a bigint as \`${name}\``;
  throw new TypeError(`The function passed to write returned ${what}, which JSON cannot hold. Return String(value)`);
}

const tooLarge = (found: number, accepted: number): HotspareError =>
  new HotspareError("HS_WRITE_TOO_LARGE", { found, accepted });

const refused = (error: unknown): WriteOutcome & { readonly type: "refused" } => ({ type: "refused", error });
