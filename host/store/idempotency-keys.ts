/**
 * The settled writes, in `hs_commit`, which make each write exactly-once. The rows are part of the state and are
 * published with the effects of their writes.
 *
 * A row expires after a log time that depends on the source of its key. All hosts agree on log time. A repeated request
 * whose row may have expired is refused, because its outcome is no longer known. Both decisions use the same bound,
 * `<`, so no key is removed while its request could still be accepted as new. That works because a request never
 * carries a later log time of its first attempt than that of the record which settles it: hosts only report log times
 * that a record has.
 */
import type { Sha256 } from "../../shared/ids.ts";
import type { Operation } from "../../shared/formats/journal/record.ts";
import { lsn, type Lsn } from "../../shared/position.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { SqliteConnection } from "./sqlite/connection.ts";
import type { IdempotencyKey, WriteOutcome } from "./store.ts";

/** How long a settled key is remembered, in log time. */
export interface KeyTtls {
  readonly clientMs: number;
  readonly proxyMs: number;
}

export const KEY_TTLS: KeyTtls = { clientMs: 24 * 60 * 60 * 1000, proxyMs: 10 * 60 * 1000 };

/** Maximum number of rows that one search for expired keys finds. */
export const PURGED_ROWS = 10_000;

/**
 * Number of rows that one operation removes, plus those that expire in the same millisecond as the last one. Later
 * writes wait for the operation.
 */
export const PURGE_STEP_ROWS = 500;

/**
 * Every host runs this text, whatever its version, so it must never change. Its parameter determines how much it
 * removes.
 */
export const PURGE_KEYS = `delete from hs_commit where lsn in
  (select lsn from hs_commit where expires_ms < ? order by expires_ms, lsn limit ${PURGED_ROWS})`;

const FIND_KEY = "select lsn, request_hash, result from hs_commit where key = ?";
const FIND_STEP = `select max(expires_ms) as last_ms from
  (select expires_ms from hs_commit where expires_ms >= ? and expires_ms < ? order by expires_ms limit ${PURGE_STEP_ROWS})`;
const INSERT_KEY = "insert into hs_commit (lsn, key, request_hash, expires_ms, result) values (?, ?, ?, ?, ?)";

/**
 * Returns the stored answer for `key`, or why it gets none; `null`: the write must run. `forgottenMs`: log time up to
 * which keys may have been removed.
 */
export function findResult(
  connection: SqliteConnection,
  key: IdempotencyKey,
  ttls: KeyTtls,
  forgottenMs: number,
): WriteOutcome | null {
  const row = connection.prepareInternal(FIND_KEY).get(key.key);
  if (row) return replay(key, row);
  if (key.firstSentLogTimeMs === null || key.firstSentLogTimeMs + ttlMs(key, ttls) >= forgottenMs) return null;
  return { type: "refused", error: new HotspareError("HS_KEY_EXPIRED") };
}

/** The data of a settled write. */
export interface StoredResult {
  readonly key: IdempotencyKey;
  readonly lsn: Lsn;
  readonly logTimeMs: number;
  /** JSON text. */
  readonly result: string;
}

/** Stores the key. Call it inside the savepoint of the write, so that effect and record cannot be separated. */
export function storeResult(connection: SqliteConnection, settlement: StoredResult, ttls: KeyTtls): void {
  const { key, lsn: at, logTimeMs, result } = settlement;
  connection.runInternal(INSERT_KEY, at, key.key, key.requestHash, logTimeMs + ttlMs(key, ttls), result);
}

/**
 * Returns operations that remove expired keys, oldest first, in steps that can be journalled together or one at a time;
 * none if nothing has expired. The result is the same on every host, because it depends only on the state and its log
 * time.
 */
export function purgeOperations(connection: SqliteConnection, logTimeMs: number): readonly Operation[] {
  const operations: Operation[] = [];
  let untilMs = Number.NEGATIVE_INFINITY;
  while (operations.length < PURGED_ROWS / PURGE_STEP_ROWS) {
    const lastMs = connection.prepareInternal(FIND_STEP).get(untilMs, logTimeMs)?.["last_ms"] ?? null;
    if (lastMs === null) break;
    untilMs = Math.min(Number(lastMs) + 1, logTimeMs);
    operations.push({ type: "sql", sql: PURGE_KEYS, parameters: [untilMs] });
  }
  return operations;
}

function replay(key: IdempotencyKey, row: Record<string, unknown>): WriteOutcome {
  if ((row["request_hash"] as Sha256) !== key.requestHash) {
    return { type: "refused", error: new HotspareError("HS_KEY_REUSED") };
  }
  return { type: "settled", value: String(row["result"]), lsn: lsn(Number(row["lsn"])), replayed: true };
}

const ttlMs = ({ source }: IdempotencyKey, ttls: KeyTtls): number =>
  source === "client" ? ttls.clientMs : ttls.proxyMs;
