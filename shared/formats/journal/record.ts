/**
 * A record: one immutable file of a pool's journal. This file defines its meaning, `record-codec.ts` its bytes, and
 * `head.ts` the order of records.
 */
import type { BootId, NodeId, OriginId, RecordId, Sha256 } from "../../ids.ts";
import type { Epoch, Lsn, Slot } from "../../position.ts";

/** The fields of every record. */
export interface RecordHeader {
  /** Version of the record's format. */
  readonly version: number;
  readonly origin: OriginId;
  readonly slot: Slot;
  readonly epoch: Epoch;
  readonly owner: NodeId;
  readonly bootId: BootId;
  /**
   * Random name of the record. Use the hash to recognise a host's own record, because machines restored with their
   * memory draw the same ids.
   */
  readonly id: RecordId;
  /** Hash of the previous record; for slot 1 the hash of the pool's origin id. */
  readonly previousHash: Sha256;
  /** LSN of its first commit; for a record without commits, LSN of the next commit. */
  readonly firstLsn: Lsn;
  /** Number of commits. 0 for all kinds except batches, and for an empty batch (a read barrier). */
  readonly commits: number;
  /** Log time: milliseconds that primaries have served. Never decreases along the history. */
  readonly logTimeMs: number;
}

/** A reference to the fence that began a term. */
export interface FenceRef {
  readonly slot: Slot;
  readonly id: RecordId;
  readonly hash: Sha256;
  readonly epoch: Epoch;
  readonly owner: NodeId;
  readonly bootId: BootId;
}

/**
 * Why a host took over. `start`: it restarted as owner of the newest fence; `cold`: it is the first host of a new pool;
 * `order`: a proxy ordered it.
 */
export type TakeoverReason = "start" | "cold" | "order" | "switchover";

/** One node's vote against the previous primary, kept in the fence for the receipt. */
export interface Vote {
  readonly by: NodeId;
  readonly verdict: string;
  /** For a standby's vote: the silent proxy that it replaces. */
  readonly standsFor?: NodeId;
  /** When the node saw the first sign, by its own wall clock. */
  readonly seenAtMs?: number;
}

/** Duration of each step in milliseconds, from the end of the previous one; in order. */
export type TakeoverPhases = Readonly<Record<string, number>>;

export interface FencePayload {
  readonly previous: Pick<FenceRef, "slot" | "id" | "hash"> | null;
  /** Ids of the application's schema entries on the new primary, in order. */
  readonly schema: readonly string[];
  readonly reason: TakeoverReason;
  /** The node that gave the order; absent if there was no order. */
  readonly orderedBy: NodeId | null;
  /** Cause given in the order, for people. */
  readonly cause: string;
  readonly votes: readonly Vote[];
  /** From the first sign to the order, as measured by the ordering node; absent if it reported none. */
  readonly phases?: TakeoverPhases;
  /** Wall clock of the new primary, for people. */
  readonly wallMs: number;
  /**
   * An operator gave up the records from this slot up to the fence, because no host could apply the first of them.
   * Their changes are not in the state that follows. Absent: no record was given up.
   */
  readonly givesUpFrom?: Slot;
}

/** Returns whether Hotspare keeps the files of an existing server by the schema entry with this id. */
export const isOfServer = (id: string): boolean => id.startsWith("hotspare-program-");

/** How the id of a schema entry begins that marks an import which is not finished. */
export const IMPORT_MARK = "hotspare-import-unfinished-";
export const isImportMark = (id: string): boolean => id.startsWith(IMPORT_MARK);

export interface ReleasePayload {
  /** The host that should take over; not binding. */
  readonly successor: NodeId | null;
  readonly cause: string;
}

export interface FormatPayload {
  /** The version of all later records. */
  readonly writeVersion: number;
}

/** One step of a batch, in order. */
export type Operation =
  /** A SQLite change set, and the fingerprint of the schema on which it was made. */
  | { readonly type: "changes"; readonly schema: Sha256; readonly changeset: Uint8Array }
  /** Deterministic SQL and its parameters: schema changes and purges. */
  | { readonly type: "sql"; readonly sql: string; readonly parameters: readonly SqlValue[] }
  /** The counters of all `autoincrement` keys after the operations before it. From version 2 on. */
  | { readonly type: "counters"; readonly counters: readonly IdCounter[] }
  /** A change set whose bytes are in earlier records, in the parts from `firstPart` up to `endPart`. From version 2 on. */
  | { readonly type: "staged"; readonly schema: Sha256; readonly firstPart: number; readonly endPart: number }
  /** Last operation of a batch: each host computes the hash of its state after this record. */
  | { readonly type: "mark" };

/** The SQL that follows that of a schema entry; its parameters are position, id and hash. */
export const RECORD_ENTRY = "insert into hs_schema (position, id, sql_hash) values (?, ?, ?)";

export interface IdCounter {
  readonly table: string;
  /** The highest id that the table has ever had, or the value that the application set. */
  readonly highest: bigint;
}

export type SqlValue = null | number | bigint | string | Uint8Array;

export type JournalRecord =
  | { readonly kind: "batch"; readonly header: RecordHeader; readonly operations: readonly Operation[] }
  | { readonly kind: "fence"; readonly header: RecordHeader; readonly fence: FencePayload }
  | { readonly kind: "release"; readonly header: RecordHeader; readonly release: ReleasePayload }
  | { readonly kind: "format"; readonly header: RecordHeader; readonly format: FormatPayload };

/** Returns the operations of a record; most kinds have none. */
export const operationsOf = (record: JournalRecord): readonly Operation[] =>
  record.kind === "batch" ? record.operations : [];

/** A record with its stored bytes and their hash. */
export interface EncodedRecord {
  readonly record: JournalRecord;
  readonly bytes: Uint8Array;
  /** SHA-256 of all bytes; the next record contains it. */
  readonly hash: Sha256;
}

/** A release: the owner of a term ended it voluntarily. */
export type EncodedRelease = EncodedRecord & { readonly record: JournalRecord & { readonly kind: "release" } };
