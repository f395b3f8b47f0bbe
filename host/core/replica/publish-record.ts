/**
 * Publishes one record in one slot, and retries until the outcome is known.
 *
 * Each attempt uses the same name and the same bytes. The next name would write the record twice. A record counts as
 * published only after a put that returned `created`, or after it was read back. A power cut can remove a name that was
 * read back before its folder was synced, so the folder is synced and the record read again before any conclusion.
 */
import type { HotspareError } from "../../../shared/errors.ts";
import { unreachable } from "../../../shared/errors.ts";
import type { Sha256 } from "../../../shared/ids.ts";
import { newerReason } from "../../../shared/formats/journal/record-versions.ts";
import type { EncodedRecord } from "../../../shared/formats/journal/record.ts";
import type { PutResult } from "../../../shared/vault/vault.ts";

export interface Publication {
  readonly sealed: EncodedRecord;
  readonly stage: PublicationStage;
  /**
   * Whether the record may exist: a put may have created it, or its name was found. A later refusal then does not prove
   * that the record is absent.
   */
  readonly doubtful: boolean;
  /** Puts so far; determines the waiting time. */
  readonly attempts: number;
  /** Reads so far that found an invalid record in the slot. */
  readonly invalidReads: number;
  /** Hash of the record that was read before the last sync of its folder. */
  readonly synced: Sha256 | null;
}

export type PublicationStage =
  | { readonly type: "putting" }
  | { readonly type: "reading" }
  | { readonly type: "syncing" }
  | { readonly type: "waiting"; readonly untilMs: number; readonly resume: "put" | "read" };

/** Result of a read of one name. `unreadable`: the file exists, but cannot be read now. */
export type RecordLookup =
  | { readonly type: "record"; readonly sealed: EncodedRecord }
  | { readonly type: "absent" }
  | { readonly type: "invalid"; readonly reason: string }
  | { readonly type: "newer"; readonly version: number }
  | { readonly type: "unreadable"; readonly reason: string };

export type PublicationEvent =
  | { readonly type: "put"; readonly result: PutResult }
  | { readonly type: "found"; readonly found: RecordLookup }
  | { readonly type: "synced"; readonly error: HotspareError | null }
  | { readonly type: "tick" };

export type PublicationOutcome =
  | { readonly type: "published" }
  /** Another record has the slot: this one is not in history and never will be. */
  | { readonly type: "taken"; readonly sealed: EncodedRecord }
  /** The record was certainly not created. */
  | { readonly type: "refused"; readonly error: HotspareError }
  /**
   * The record may be in history, but its folder could not be synced, so this process may acknowledge nothing there.
   */
  | { readonly type: "undurable"; readonly error: HotspareError }
  /** The slot holds something that no host can pass. */
  | { readonly type: "unpassable"; readonly reason: string };

/** What a publication without an outcome needs next. */
export interface OpenStep {
  readonly type: "put" | "read" | "sync" | "wait";
  readonly publication: Publication;
}

export type PublicationStep = OpenStep | { readonly type: "done"; readonly outcome: PublicationOutcome };

/** Reads that must find an invalid record before it counts as corruption. */
export const MAX_INVALID_READS = 5;
const FIRST_WAIT_MS = 10;
const LONGEST_WAIT_MS = 1000;

export function beginPublication(sealed: EncodedRecord): OpenStep {
  return put({ sealed, stage: { type: "putting" }, doubtful: false, attempts: 0, invalidReads: 0, synced: null });
}

export function stepPublication(publication: Publication, event: PublicationEvent, now: number): PublicationStep {
  switch (event.type) {
    case "put":
      return onPut(publication, event.result, now);
    case "found":
      return onFound(publication, event.found, now);
    case "synced":
      return event.error ? undurable(event.error) : read(publication);
    case "tick":
      return onTick(publication, now);
  }
}

function onPut(publication: Publication, result: PutResult, now: number): PublicationStep {
  switch (result.type) {
    case "created":
      return published;
    case "exists":
    case "unknown":
      return read({ ...publication, doubtful: true });
    case "refused":
      if (publication.doubtful) return wait(publication, "put", now);
      return { type: "done", outcome: { type: "refused", error: result.error } };
    case "undurable":
      return undurable(result.error);
    default:
      return unreachable(result);
  }
}

function onFound(publication: Publication, found: RecordLookup, now: number): PublicationStep {
  switch (found.type) {
    case "record":
      return onRecord(publication, found.sealed);
    case "absent":
      return wait({ ...publication, synced: null }, "put", now);
    case "unreadable":
      return wait(publication, "read", now);
    case "invalid":
      return onInvalid(publication, found.reason, now);
    case "newer":
      return unpassable(newerReason(found.version));
    default:
      return unreachable(found);
  }
}

/**
 * Compares all bytes, not only ids: a virtual machine that was restored with its memory generates the same ids again.
 */
function onRecord(publication: Publication, sealed: EncodedRecord): PublicationStep {
  const { hash } = sealed;
  if (publication.synced !== hash) return sync({ ...publication, synced: hash });
  return hash === publication.sealed.hash ? published : { type: "done", outcome: { type: "taken", sealed } };
}

function onInvalid(publication: Publication, reason: string, now: number): PublicationStep {
  const invalidReads = publication.invalidReads + 1;
  if (invalidReads >= MAX_INVALID_READS) return unpassable(reason);
  return wait({ ...publication, invalidReads }, "read", now);
}

function onTick(publication: Publication, now: number): PublicationStep {
  const { stage } = publication;
  if (stage.type !== "waiting" || now < stage.untilMs) return { type: "wait", publication };
  return stage.resume === "put" ? put(publication) : read(publication);
}

const published: PublicationStep = { type: "done", outcome: { type: "published" } };

const undurable = (error: HotspareError): PublicationStep => ({ type: "done", outcome: { type: "undurable", error } });

const unpassable = (reason: string): PublicationStep => ({ type: "done", outcome: { type: "unpassable", reason } });

const put = (from: Publication): OpenStep => ({
  type: "put",
  publication: { ...from, stage: { type: "putting" }, attempts: from.attempts + 1 },
});

const read = (from: Publication): PublicationStep => ({
  type: "read",
  publication: { ...from, stage: { type: "reading" } },
});

const sync = (from: Publication): PublicationStep => ({
  type: "sync",
  publication: { ...from, stage: { type: "syncing" } },
});

function wait(from: Publication, resume: "put" | "read", now: number): PublicationStep {
  const delayMs = Math.min(FIRST_WAIT_MS * 2 ** Math.min(from.attempts + from.invalidReads, 10), LONGEST_WAIT_MS);
  return { type: "wait", publication: { ...from, stage: { type: "waiting", untilMs: now + delayMs, resume } } };
}
