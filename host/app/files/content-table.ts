/**
 * Table of contents in the state: where each lies in the vault, and how many references it has from entries, uploads
 * and larger contents. An unreferenced content stays for the grace period, and can be used again until then.
 */
import { assert, HotspareError } from "../../../shared/errors.ts";
import type { Sha256 } from "../../../shared/ids.ts";
import { epoch, type Epoch } from "../../../shared/position.ts";
import type { ContentObject } from "../../../shared/vault/layout.ts";
import type { Db, Row } from "../../store/sqlite/db.ts";

/** An object with its size from the state. */
export interface SizedObject extends ContentObject {
  readonly bytes: number;
}

/** Up to 8 MiB that are durable in the vault. */
export interface StoredPart {
  readonly sha256: Sha256;
  readonly bytes: number;
  /** The object that was made for this part; `null`: the state had the content already. */
  readonly made: ContentObject | null;
  /** The damaged object that `made` replaces; `null`: none. */
  readonly heals: ContentObject | null;
}

/** A durable content for an entry; it may be missing from the state. */
export interface DurableContent {
  readonly sha256: Sha256;
  readonly bytes: number;
  /** One part with the same SHA-256, or several. */
  readonly parts: readonly StoredPart[];
}

export interface ContentRow {
  readonly bytes: number;
  /** Log time at which the last reference ended; `null` while there are references. */
  readonly unreferencedSinceMs: number | null;
  /** `null`: the content consists of parts. */
  readonly object: SizedObject | null;
}

export function findContent(db: Db, sha256: Sha256): ContentRow | null {
  const row = db
    .prepare("select bytes, idle_since_ms, epoch, number from file_contents where sha256 = ?")
    .get(blob(sha256));
  if (row === undefined) return null;
  return {
    bytes: Number(row["bytes"]),
    unreferencedSinceMs: row["idle_since_ms"] as number | null,
    object: objectOf(sha256, row),
  };
}

/**
 * Adds a reference to a content. `now`: the term of this write. Objects of other terms may have been removed. @throws
 * {HotspareError} HS_FILE_EXPIRED
 */
export function addReference(db: Db, whole: DurableContent, now: Epoch): void {
  const [only] = whole.parts;
  if (whole.parts.length === 1 && only !== undefined) return addPartReference(db, only, now);
  for (const part of whole.parts) heal(db, part, now);
  if (addReferenceToKnown(db, whole.sha256)) return;
  insertWhole(db, whole);
  for (const [position, part] of whole.parts.entries()) {
    addPartReference(db, part, now);
    addPart(db, whole.sha256, position, part.sha256);
  }
}

export function addPartReference(db: Db, part: StoredPart, now: Epoch): void {
  heal(db, part, now);
  if (addReferenceToKnown(db, part.sha256)) return;
  const { made } = part;
  if (made === null || made.epoch !== now) throw new HotspareError("HS_FILE_EXPIRED", { sha256: part.sha256 });
  db.prepare("insert into file_contents (sha256, bytes, uses, epoch, number) values (?, ?, 1, ?, ?)").run(
    blob(part.sha256),
    part.bytes,
    made.epoch,
    made.number,
  );
}

/** Adds a reference to a content in the state. Returns `false` if the state does not have it. */
export function addReferenceToKnown(db: Db, sha256: Sha256): boolean {
  const used = db
    .prepare("update file_contents set uses = uses + 1, idle_since_ms = null where sha256 = ?")
    .run(blob(sha256));
  return used.changes > 0;
}

/** Removes a reference at `logTimeMs`. */
export function removeReference(db: Db, sha256: Sha256, logTimeMs: number): void {
  const left = db
    .prepare(
      `update file_contents set uses = uses - 1, idle_since_ms = case uses when 1 then ? end
       where sha256 = ? and uses > 0`,
    )
    .run(Math.floor(logTimeMs), blob(sha256));
  assert(left.changes === 1, `the content ${sha256} has the reference that ends`);
}

/** Inserts a content that consists of parts, with its first reference. */
export function insertWhole(db: Db, { sha256, bytes }: Pick<DurableContent, "sha256" | "bytes">): void {
  db.prepare("insert into file_contents (sha256, bytes, uses) values (?, ?, 1)").run(blob(sha256), bytes);
}

/** Moves the parts of an upload to a content. */
export function moveParts(db: Db, from: string, to: Sha256): void {
  db.prepare("update file_parts set whole = ? where whole = ?").run(blob(to), blob(from));
}

/** Adds a part to `whole`, which is a content or an upload. */
export function addPart(db: Db, whole: string, position: number, part: Sha256): void {
  db.prepare("insert into file_parts (whole, position, part) values (?, ?, ?)").run(blob(whole), position, blob(part));
}

/** Returns at most `limit` parts of `whole` from `position` on, with their objects. */
export function listParts(db: Db, whole: string, position: number, limit: number): readonly SizedObject[] {
  const rows = db
    .prepare(
      `select part, bytes, epoch, number from file_parts join file_contents on sha256 = part
       where whole = ? and position >= ? order by position limit ?`,
    )
    .all(blob(whole), position, limit);
  return rows.map((row) => {
    const part = objectOf(hex(row["part"]), row);
    assert(part !== null, "a part is one object");
    return part;
  });
}

/** Removes the references of `whole` to its parts. */
export function removePartReferences(db: Db, whole: string, logTimeMs: number): void {
  const parts = db.prepare("delete from file_parts where whole = ? returning part").all(blob(whole));
  for (const { part } of parts) removeReference(db, hex(part), logTimeMs);
}

/** Selects the contents that have been unreferenced since `beforeMs`, except those that a request still needs. */
export interface Expiry {
  readonly beforeMs: number;
  readonly except: readonly Sha256[];
}

/** Deletes at most `limit` expired contents. Returns the objects that may be removed from the vault. */
export function deleteUnreferenced(db: Db, expiry: Expiry, limit: number): readonly ContentObject[] {
  return listExpired(db, expiry, limit).flatMap((row) => {
    const sha256 = hex(row["sha256"]);
    const object = objectOf(sha256, row);
    // The parts have been unreferenced as long as the whole, unless others use them.
    if (object === null) removePartReferences(db, sha256, Number(row["idle_since_ms"]));
    db.prepare("delete from file_contents where sha256 = ?").run(blob(sha256));
    return object === null ? [] : [object];
  });
}

export const hasUnreferenced = (db: Db, expiry: Expiry): boolean => listExpired(db, expiry, 1).length > 0;

const listExpired = (db: Db, { beforeMs, except }: Expiry, limit: number): readonly Row[] =>
  db
    .prepare(
      `select sha256, bytes, epoch, number, idle_since_ms from file_contents
       where idle_since_ms <= ? and sha256 not in (select unhex(value) from json_each(?)) limit ?`,
    )
    .all(beforeMs, JSON.stringify(except), limit);

/** Returns whether the state names exactly this object. */
export function hasObject(db: Db, { sha256, epoch: of, number }: ContentObject): boolean {
  const object = findContent(db, sha256)?.object;
  return object?.epoch === of && object.number === number;
}

/** Returns whether the state names exactly this object, and something refers to it. */
export const isUsed = (db: Db, object: ContentObject): boolean =>
  hasObject(db, object) && findContent(db, object.sha256)?.unreferencedSinceMs === null;

/** Returns at most `limit` objects with references, in the order of their SHA-256. */
export function listUsedObjects(db: Db, after: string, limit: number): readonly SizedObject[] {
  return db
    .prepare(
      `select sha256, bytes, epoch, number from file_contents
       where sha256 > unhex(?) and uses > 0 and epoch is not null order by sha256 limit ?`,
    )
    .all(after, limit)
    .flatMap((row) => objectOf(hex(row["sha256"]), row) ?? []);
}

/** Returns the path of an entry with this content or part; `null`: there is none. It reads all entries. */
export function entryUsing(db: Db, sha256: Sha256): string | null {
  const row = db
    .prepare(
      "select path from file_entries where sha256 = ? or sha256 in (select whole from file_parts where part = ?)",
    )
    .get(blob(sha256), blob(sha256));
  return row === undefined ? null : String(row["path"]);
}

/** Replaces a damaged object for all its users with newly sent bytes. */
function heal(db: Db, { sha256, made, heals }: StoredPart, now: Epoch): void {
  if (made === null || heals === null || made.epoch !== now) return;
  db.prepare("update file_contents set epoch = ?, number = ? where sha256 = ? and epoch = ? and number = ?").run(
    made.epoch,
    made.number,
    blob(sha256),
    heals.epoch,
    heals.number,
  );
}

function objectOf(sha256: Sha256, row: Row): SizedObject | null {
  if (row["epoch"] === null) return null;
  return { sha256, bytes: Number(row["bytes"]), epoch: epoch(Number(row["epoch"])), number: Number(row["number"]) };
}

export const blob = (text: string): Uint8Array => Buffer.from(text, "hex");
export const hex = (bytes: Row[string] | undefined): Sha256 =>
  Buffer.from(bytes as Uint8Array).toString("hex") as Sha256;
