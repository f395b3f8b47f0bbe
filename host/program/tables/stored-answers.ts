/** Answers of requests that wrote. A request that is sent again gets the first one, in place of a second effect. */
import type { OutgoingHttpHeaders } from "node:http";
import type { Db } from "../../store/sqlite/db.ts";
import type { Commit } from "../../store/store.ts";

export interface StoredAnswer {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Buffer;
  /** How long it is kept, in log time. */
  readonly keepMs: number;
  /** Whether it is small enough. Otherwise the pool only knows that the request was answered. */
  readonly isStored: boolean;
  /** Absent: the request had no key of a client, or the program answered before the end of its body. */
  readonly requestHash?: string;
  /** For people: method and path. Not stored. */
  readonly request?: string;
}

/** For an answer that was not there when the changes of its request were published. */
const UNANSWERED_MS = 24 * 60 * 60_000;
/** Among the headers. No answer of a program has one with that prefix. */
const REQUEST_HASH = "hotspare-request-hash";
const PURGED_AT_ONCE = 100;
const KEEP = "insert or replace into program_answers (key, expires_ms, status, headers, body) values (?, ?, ?, ?, ?)";

export function storeAnswer(db: Db, commit: Commit, key: string, answer: StoredAnswer): void {
  const { status, body, keepMs, isStored } = answer;
  const headers = { ...answer.headers, [REQUEST_HASH]: answer.requestHash };
  const { logTimeMs } = commit;
  if (!isStored) return storeUnanswered(db, commit, key);
  db.prepare(KEEP).run(key, Math.floor(logTimeMs + keepMs), status, JSON.stringify(headers), body);
  db.prepare(
    "delete from program_answers where key in (select key from program_answers where expires_ms < ? order by expires_ms limit ?)",
  ).run(Math.floor(logTimeMs), PURGED_AT_ONCE);
}

export const storeUnanswered = (db: Db, { logTimeMs }: Commit, key: string): void =>
  void db.prepare(KEEP).run(key, Math.floor(logTimeMs + UNANSWERED_MS), null, null, null);

/** `null`: no request with this key has written. `unanswered`: one may have, and nobody knows its answer. */
export function findAnswer(db: Db, key: string): Omit<StoredAnswer, "keepMs" | "isStored"> | "unanswered" | null {
  const row = db.prepare("select status, headers, body from program_answers where key = ?").get(key);
  if (row === undefined) return null;
  if (row["status"] === null) return "unanswered";
  const { [REQUEST_HASH]: requestHash, ...headers } = JSON.parse(String(row["headers"])) as OutgoingHttpHeaders;
  const body = Buffer.from(row["body"] as Uint8Array);
  return { status: Number(row["status"]), headers, body, ...(typeof requestHash === "string" && { requestHash }) };
}

/** A notice for people. It lies among the answers, because a host of an older version could not serve a pool with another table. */
export interface StoredNotice {
  readonly text: string;
  /** For how long people should still see it. */
  readonly forMs: number;
}

/** No request has this key: theirs are longer, or have a number. */
const NOTICE = "notice";

/** Stores a notice, unless the pool has a newer one. Returns the one that people should still read; `null`: there is none. */
export function keepNotice(db: Db, { logTimeMs }: Commit, notice: StoredNotice | null): StoredNotice | null {
  const row = db.prepare("select expires_ms, body from program_answers where key = ?").get(NOTICE);
  const forMs = Number(row?.["expires_ms"] ?? 0) - logTimeMs;
  // All last equally long, so the newest one ends last.
  if (notice !== null && notice.forMs >= forMs) {
    db.prepare(KEEP).run(NOTICE, Math.floor(logTimeMs + notice.forMs), null, null, Buffer.from(notice.text));
    return notice;
  }
  return row === undefined || forMs <= 0 ? null : { text: Buffer.from(row["body"] as Uint8Array).toString(), forMs };
}

/** What the primary of that epoch has found out about its program. It lies among the answers like a notice. */
export interface StoredPlace {
  readonly epoch: number;
  /** Where a second copy of the program on the same machine would listen, too; `null`: nowhere. */
  readonly fixedPlace: string | null;
}

const PLACE = "place";

export const storePlace = (db: Db, place: StoredPlace): void =>
  void db.prepare(KEEP).run(PLACE, Number.MAX_SAFE_INTEGER, null, null, Buffer.from(JSON.stringify(place)));

export function findPlace(db: Db): StoredPlace | null {
  const row = db.prepare("select body from program_answers where key = ?").get(PLACE);
  return row === undefined ? null : (JSON.parse(Buffer.from(row["body"] as Uint8Array).toString()) as StoredPlace);
}
