/**
 * `hs_meta`: one row with the position of this copy on the chain. It is written in the same transaction as the state,
 * so that a crash preserves both or neither. Checkpoint images contain it, too.
 */
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import {
  parseBootId,
  parseNodeId,
  parseOriginId,
  parseRecordId,
  parseSha256,
  type RecordId,
} from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { FIRST_WRITE_VERSION } from "../../shared/formats/journal/record-versions.ts";
import { epoch, lsn, slot } from "../../shared/position.ts";
import {
  formatReleaseSuccessor,
  parseReleaseSuccessor,
  type ReleaseSuccessor,
} from "../../shared/formats/journal/release-successor.ts";
import type { SqliteConnection } from "./sqlite/connection.ts";

type MetaRow = Record<string, SQLOutputValue>;

/**
 * Returns the head of an image or a store; `null` if nothing was ever applied to it. @throws if the row is malformed
 */
export function readHead(database: DatabaseSync): Head | null {
  const row = database.prepare("select * from hs_meta where id = 1").get();
  return row === undefined || row["slot"] === null ? null : headOf(row);
}

/** Returns the layout of the system tables; `null` if there are none. */
export function readLayout(database: DatabaseSync): number | null {
  const table = database.prepare("select 1 from sqlite_schema where type = 'table' and name = 'hs_meta'").get();
  if (!table) return null;
  return Number(database.prepare("select layout from hs_meta where id = 1").get()?.["layout"] ?? 0);
}

/**
 * Writes the position. Call it inside the transaction that brings the state to `head`. `namedSuccessor`: the successor
 * that this record names.
 */
export function writeHead(connection: SqliteConnection, head: Head, namedSuccessor: ReleaseSuccessor | null): void {
  const { origin, slot, hash, lsn, logTimeMs, writeVersion, fence } = head;
  const { slot: fenceSlot, id, hash: fenceHash, epoch, owner, bootId } = fence;
  connection.runInternal(
    `update hs_meta set origin = ?, slot = ?, hash = ?, lsn = ?, log_time_ms = ?, fence_slot = ?, fence_id = ?,
       fence_hash = ?, fence_epoch = ?, fence_owner = ?, fence_boot_id = ?, write_version = ?, heir = ?
       where id = 1`,
    origin,
    slot,
    hash,
    lsn,
    logTimeMs,
    fenceSlot,
    id,
    fenceHash,
    epoch,
    owner,
    bootId,
    writeVersion,
    namedSuccessor === null ? null : formatReleaseSuccessor(namedSuccessor),
  );
}

/**
 * Returns the successor that the record at `head` names. A program that did not know this column may have continued
 * from an older one; then its fence is not the last.
 */
export function readNamedSuccessor(connection: SqliteConnection, head: Head | null): ReleaseSuccessor | null {
  const text = connection.prepareInternal("select heir from hs_meta where id = 1").get()?.["heir"] ?? null;
  const namedSuccessor = text === null ? null : parseReleaseSuccessor(String(text));
  return namedSuccessor?.fence === head?.fence.id ? namedSuccessor : null;
}

export const readStable = (connection: SqliteConnection): string | null =>
  (connection.prepareInternal("select stable_fence from hs_meta where id = 1").get()?.["stable_fence"] ?? null) as
    | string
    | null;

export function writeStable(connection: SqliteConnection, fence: RecordId): void {
  connection.runInternal("update hs_meta set stable_fence = ? where id = 1", fence);
}

const headOf = (row: MetaRow): Head => ({
  origin: parseOriginId(text(row, "origin")),
  slot: slot(number(row, "slot")),
  hash: parseSha256(text(row, "hash")),
  lsn: lsn(number(row, "lsn")),
  logTimeMs: number(row, "log_time_ms"),
  writeVersion: Number(row["write_version"] ?? FIRST_WRITE_VERSION),
  fence: {
    slot: slot(number(row, "fence_slot")),
    id: parseRecordId(text(row, "fence_id")),
    hash: parseSha256(text(row, "fence_hash")),
    epoch: epoch(number(row, "fence_epoch")),
    owner: parseNodeId(text(row, "fence_owner")),
    bootId: parseBootId(text(row, "fence_boot_id")),
  },
});

const text = (row: MetaRow, column: string): string => String(row[column]);
const number = (row: MetaRow, column: string): number => Number(row[column]);
