/**
 * Runs schema entries, and records that repeat them, in a process of their own if they may take long. Says since when,
 * because proxies must not replace a host that works.
 */
import type { Clock } from "../../../shared/clock.ts";
import { assert, HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { Head } from "../../../shared/formats/journal/head.ts";
import { operationsOf, type EncodedRecord, type Operation } from "../../../shared/formats/journal/record.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { RUNS_ENTRY } from "../../../shared/wire/work.ts";
import { isBriefFromNothing, isNewState, mayTakeLong } from "../../store/long-operations.ts";
import type { SchemaProcess, StartSchemaProcess } from "../../store/schema-process.ts";
import { idsIn, type SchemaEntry } from "../../store/schema/schema-entries.ts";
import type { OperationsBatch, Store } from "../../store/store.ts";
import type { Turns } from "../../../shared/runtime/queues/pool-turns.ts";
import type { EntryRoom } from "./entry-room.ts";

export interface SchemaWorkOptions {
  readonly id: PoolId;
  readonly schema: readonly SchemaEntry[];
  readonly store: () => Store;
  /** `null`: the pool's own thread does everything. */
  readonly start: StartSchemaProcess | null;
  readonly room: Pick<EntryRoom, "require" | "stop">;
  /** Default: the host has no other pool. */
  readonly entryTurns?: Turns | undefined;
  readonly clock: Clock;
}

/** What takes long, for people: `runs schema entry orders`. */
export interface Work {
  readonly what: string;
  readonly sinceMs: number;
  /** Whether there was a sign of progress a moment ago. */
  readonly goesOn: boolean;
}

/** The entries that fit into the next record. */
export interface SchemaStep {
  readonly operations: readonly Operation[];
  /** Runs them elsewhere; absent: the store does it. */
  readonly begin?: () => Promise<OperationsBatch>;
}

/** Without a sign for this long, work counts as stalled. A process that works gives one twice a second. */
export const STALLED_MS = 10_000;
/** The same while a record is published or the state is hashed, which gives no sign before its end. */
const QUIET_MS = 300_000;
/** An index over so much keeps the thread busy for a small part of `health.hang`. */
const SMALL_BYTES = 8 * 1024 * 1024;
/** Maximum length of a text in a report, in characters. */
const MAX_TEXT = 900;

export class SchemaWork {
  readonly #options: SchemaWorkOptions;
  #process: SchemaProcess | null = null;
  /** Gives up the turn, or the wait for it; `null`: it has asked for none. */
  #endTurn: (() => void) | null = null;
  /** Whether an entry continues in the next record. Only the process has the rest. */
  #isPartial = false;
  #work: Pick<Work, "what" | "sinceMs"> | null = null;
  /** Until then the next sign must come. */
  #dueMs = 0;

  constructor(options: SchemaWorkOptions) {
    this.#options = options;
  }

  /** The present work; `null`: there is none that takes long. */
  get current(): Work | null {
    if (this.#work === null) return null;
    return { ...this.#work, goesOn: this.#options.clock.monotonicMs() < this.#dueMs };
  }

  /** Returns the next missing entries; `null`: the state has all. Call `end` after the last step. */
  next(): SchemaStep | null {
    const { store, schema, start, room } = this.#options;
    if (this.#isPartial) return { operations: [], begin: () => this.#run(null) };
    const operations = store().pendingSchema(schema);
    if (operations.length === 0) {
      room.stop();
      return null;
    }
    if (start === null || (this.#process === null && !this.#isLong(operations, 0))) return { operations };
    const ids = idsIn(operations)
      .join(", ")
      .slice(0, MAX_TEXT / 2);
    this.#begin(ids === "" ? "removes the parts of an unfinished schema entry" : `${RUNS_ENTRY} ${ids}`);
    return { operations, begin: () => this.#run(ids) };
  }

  mayTakeLong({ record, bytes }: EncodedRecord): boolean {
    return this.#options.start !== null && this.#isLong(operationsOf(record), bytes.byteLength);
  }

  /** A small state counts as one without rows. Otherwise an upgrade of a hundred idle pools would start 300 processes. */
  #isLong(operations: readonly Operation[], addedBytes: number): boolean {
    const store = this.#options.store();
    if (!mayTakeLong(operations, store.head)) return false;
    if (store.imageBytes + addedBytes > SMALL_BYTES) return true;
    return mayTakeLong(operations, null) && !(isNewState(store) && isBriefFromNothing(operations));
  }

  /** Applies a record as `Store.apply` does. */
  async apply(sealed: EncodedRecord, head: Head): Promise<void> {
    const store = this.#options.store();
    this.#begin("applies schema entries of the journal");
    const takeBack = store.lend(() => this.end());
    try {
      await this.#ask({ type: "apply", sealed, head });
    } catch (error) {
      if (this.#process === null || !isHotspareError(error) || error.code !== "HS_INTERNAL") throw error;
      // The system had no room for the process, or ended it. This thread can do it, too.
      takeBack();
      if (store.head?.hash !== head.hash) store.apply(sealed, head);
    } finally {
      takeBack();
      this.end();
    }
  }

  /** Ends the process, whatever it does. */
  end(): void {
    this.#process?.kill("it is not needed any more");
    this.#process = null;
    this.#endTurn?.();
    this.#endTurn = null;
    this.#isPartial = false;
    this.#work = null;
  }

  /** Runs the next entries, and holds their transaction open until the record is published. `ids`: `null` for a later part. */
  async #run(ids: string | null): Promise<OperationsBatch> {
    const store = this.#options.store();
    const takeBack = store.lend(() => this.end());
    try {
      const { operations, rowBytes = 0 } = await this.#ask({ type: "run", entries: this.#options.schema });
      if (ids !== null)
        await this.#options.room.require(ids, rowBytes).catch((error: unknown) => (this.end(), Promise.reject(error)));
      return {
        operations,
        commitThere: async (head) => {
          // The store knows only after the commit that the entry goes on.
          this.#isPartial = (await this.#ask({ type: "commit", head })).isPartial;
        },
        commit: (head) => {
          takeBack();
          assert(store.head?.hash === head.hash, "the schema process has committed this record");
        },
        rollback: () => {
          this.end();
          takeBack();
        },
      };
    } catch (error) {
      takeBack();
      throw error;
    }
  }

  async #ask(request: Parameters<SchemaProcess["ask"]>[0]): ReturnType<SchemaProcess["ask"]> {
    const { start, store, id, clock, entryTurns } = this.#options;
    assert(start !== null, "a pool without schema processes asks none");
    if (this.#endTurn === null && entryTurns !== undefined) await this.#awaitTurn(entryTurns, request.type === "run");
    const onProgress = (): void => {
      this.#dueMs = Math.max(this.#dueMs, clock.monotonicMs() + STALLED_MS);
    };
    this.#process ??= start({ file: store().file, pool: id, clock, onProgress });
    this.#dueMs = clock.monotonicMs() + STALLED_MS;
    const done = await this.#process.ask(request);
    this.#dueMs = clock.monotonicMs() + QUIET_MS;
    return done;
  }

  /** The wait counts as progress: on any other host the pool would wait, too. @throws if `end` is called meanwhile */
  async #awaitTurn(turns: Turns, isAwaited: boolean): Promise<void> {
    const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const endTurn = (): void => [begun, ended].forEach(({ resolve }) => resolve());
    this.#endTurn = endTurn;
    this.#dueMs = Number.POSITIVE_INFINITY;
    // Requests wait for a takeover, so it comes before the copy of a standby. Among takeovers the newest record counts.
    const rank = isAwaited ? -(this.#options.store().head?.logTimeMs ?? 0) : 1;
    turns.run(rank, () => (begun.resolve(), ended.promise)).catch(begun.reject);
    await begun.promise;
    if (this.#endTurn !== endTurn)
      throw new HotspareError("HS_INTERNAL", { what: "a schema process: it is not needed any more" });
  }

  #begin(what: string): void {
    const sinceMs = this.#options.clock.monotonicMs();
    if (this.#work?.what !== what) this.#work = { what, sinceMs };
    this.#dueMs = sinceMs + STALLED_MS;
  }
}
