/**
 * The chain rule: which record may follow which. Pure. Standbys, hosts that take over, `vault verify` and the
 * simulation all use it, so they agree on what history is.
 */
import { sha256 } from "../../hash.ts";
import type { OriginId, Sha256 } from "../../ids.ts";
import { lsn, nextEpoch, nextSlot, slot, epoch, type Lsn, type Slot } from "../../position.ts";
import { FIRST_WRITE_VERSION, newerReason, RECORD_FORMATS } from "./record-versions.ts";
import type { FenceRef, JournalRecord, EncodedRecord } from "./record.ts";

/** A place on the chain, with everything needed to check the next record. */
export interface Head {
  readonly origin: OriginId;
  readonly slot: Slot;
  /** Hash of the record at `slot`. */
  readonly hash: Sha256;
  /** LSN of the last commit up to here. */
  readonly lsn: Lsn;
  readonly logTimeMs: number;
  /** The version of the next record, set by the newest `format` record. */
  readonly writeVersion: number;
  /** The newest fence on the chain up to here. */
  readonly fence: FenceRef;
}

/**
 * Why a record cannot follow. `not-history`: the local state is not on the chain; `newer`: the record is valid, but
 * this program cannot read the ones after it; all others: the record is invalid.
 */
export type ChainViolation = {
  readonly type:
    | "not-history"
    | "newer"
    | "wrong-slot"
    | "wrong-origin"
    | "wrong-term"
    | "wrong-fence"
    | "wrong-format"
    | "wrong-count";
  readonly reason: string;
};

export type ChainResult =
  | { readonly ok: true; readonly head: Head }
  | { readonly ok: false; readonly violation: ChainViolation };

/** Returns the head after `encoded`, or why it cannot follow `head` (`null`: the start of the pool). */
export function nextHead(head: Head | null, encoded: EncodedRecord): ChainResult {
  const violation = head === null ? checkFirst(encoded.record) : checkNext(head, encoded.record);
  if (violation) return { ok: false, violation };
  return { ok: true, head: after(head, encoded) };
}

/** Returns the slot of the next record. */
export const slotAfter = (head: Head | null): Slot => (head === null ? slot(1) : nextSlot(head.slot));

/** Returns the value that slot 1 has in place of a previous record's hash. */
export const originHash = (origin: OriginId): Sha256 => sha256(origin);

function checkFirst({ kind, header }: JournalRecord): ChainViolation | null {
  if (header.slot !== 1) return violation("wrong-slot", `slot ${header.slot}, expected 1`);
  if (kind !== "fence") return violation("wrong-fence", `the first record is a ${kind}, not a fence`);
  if (header.previousHash !== originHash(header.origin)) {
    return violation("not-history", "the first record does not contain the hash of its origin");
  }
  if (header.epoch !== 1) return violation("wrong-fence", `the first fence has epoch ${header.epoch}`);
  return checkVersion(header.version, FIRST_WRITE_VERSION) ?? checkCount(header.firstLsn, lsn(1));
}

function checkNext(head: Head, record: JournalRecord): ChainViolation | null {
  const { header } = record;
  if (header.slot !== nextSlot(head.slot)) {
    return violation("wrong-slot", `slot ${header.slot}, expected ${nextSlot(head.slot)}`);
  }
  if (header.origin !== head.origin) return violation("wrong-origin", `origin ${header.origin}, not ${head.origin}`);
  if (header.previousHash !== head.hash) {
    return violation("not-history", `slot ${header.slot} follows ${header.previousHash}, not ${head.hash}`);
  }
  if (header.logTimeMs < head.logTimeMs) return violation("wrong-count", "the log time goes back");
  return (
    (record.kind === "fence" ? checkFence(head, record) : checkTerm(head, record)) ??
    checkVersion(header.version, head.writeVersion) ??
    (record.kind === "format" ? checkFormat(head, record.format.writeVersion) : null) ??
    checkCount(header.firstLsn, lsn(head.lsn + 1))
  );
}

function checkFence(head: Head, { header, fence }: JournalRecord & { kind: "fence" }): ChainViolation | null {
  if (header.epoch !== nextEpoch(head.fence.epoch)) {
    return violation("wrong-fence", `epoch ${header.epoch} after ${head.fence.epoch}`);
  }
  const named = fence.previous;
  if (named?.id === head.fence.id && named.slot === head.fence.slot && named.hash === head.fence.hash) return null;
  return violation("wrong-fence", "it does not name the fence before it");
}

function checkTerm(head: Head, { kind, header }: JournalRecord): ChainViolation | null {
  const { fence } = head;
  if (header.epoch === fence.epoch && header.owner === fence.owner && header.bootId === fence.bootId) return null;
  return violation(
    "wrong-term",
    `a ${kind} of ${header.owner} in epoch ${header.epoch}, but the newest fence is another one`,
  );
}

/** An older version loses nothing. A newer version would exclude hosts that cannot read it. */
function checkVersion(found: number, writeVersion: number): ChainViolation | null {
  if (found <= writeVersion) return null;
  return violation("wrong-format", `version ${found}, expected ${writeVersion}`);
}

function checkFormat(head: Head, to: number): ChainViolation | null {
  if (to < head.writeVersion) return violation("wrong-format", `a format of ${to} after ${head.writeVersion}`);
  return to <= RECORD_FORMATS.max ? null : violation("newer", newerReason(to));
}

function checkCount(found: Lsn, expected: Lsn): ChainViolation | null {
  return found === expected ? null : violation("wrong-count", `first LSN ${found}, expected ${expected}`);
}

function after(head: Head | null, { record, hash }: EncodedRecord): Head {
  const { header } = record;
  return {
    origin: header.origin,
    slot: header.slot,
    hash,
    lsn: lsn(header.firstLsn + header.commits - 1),
    logTimeMs: header.logTimeMs,
    writeVersion: record.kind === "format" ? record.format.writeVersion : (head?.writeVersion ?? FIRST_WRITE_VERSION),
    fence: record.kind === "fence" || head === null ? fenceRef(record, hash) : head.fence,
  };
}

export function fenceRef({ header }: JournalRecord, hash: Sha256): FenceRef {
  const { slot: at, id, owner, bootId } = header;
  return { slot: at, id, hash, epoch: epoch(header.epoch), owner, bootId };
}

const violation = (type: ChainViolation["type"], reason: string): ChainViolation => ({ type, reason });
