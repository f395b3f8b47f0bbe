/**
 * Receipts: one holds the details of a takeover that are known only after it, beside its fence in the vault; another
 * the last facts from a deposed primary. They are for people: no decision depends on them, and a missing or damaged one
 * stops nothing. `docs/formats.md` lists the fields.
 */
import { Type, type Static } from "typebox";
import { Count, Hex128, Id, Millis, orNull } from "../journal/stored-fields.ts";

export const RECEIPT_FORMAT = 1;
/** Largest receipt; readers ignore larger ones. */
export const MAX_RECEIPT_BYTES = 64 * 1024;
/** Largest number of void fences in a receipt; the newest ones. */
export const MAX_VOIDS = 32;
export const MAX_REASON = 1024;

const Fence = Type.Object({ slot: Count, id: Hex128, epoch: Count, owner: Id, bootId: Hex128 });

export const Receipt = Type.Object({
  format: Type.Integer({ minimum: 1 }),
  pool: Type.String({ minLength: 1, maxLength: 63 }),
  /** The fence that began the term. */
  fence: Fence,
  /** The fence before it, whose owner was deposed; `null` for the first fence of a pool. */
  previous: orNull(Fence),
  /** The last record and the last commit when the host began to serve. */
  slot: Count,
  lsn: Count,
  /** Records of other hosts that it still had to apply when the takeover began. */
  replayed: Count,
  /** When the host began to serve, by its own wall clock. */
  servedAtMs: Type.Number(),
  /** The log time at that moment, from which all commits of the term are dated. Older hosts leave it out. */
  logTimeMs: Type.Optional(Type.Number()),
  phases: Type.Object({
    verify: Millis,
    fence: Millis,
    confirm: Millis,
    apply: Millis,
    open: Millis,
    total: Millis,
  }),
  /** Void fences that this process found since its last receipt, its own and others'. */
  voidFences: Type.Array(Fence, { maxItems: MAX_VOIDS }),
  /** Version of the program that wrote the receipt. */
  version: Type.String({ maxLength: 64 }),
});

/** How a term ended without a release: its owner was deposed, or could not use the vault. */
export const TermEndReceipt = Type.Object({
  format: Type.Integer({ minimum: 1 }),
  pool: Type.String({ minLength: 1, maxLength: 63 }),
  /** The fence that began the term. */
  fence: Fence,
  /** The last record that the owner published, and its last commit. */
  slot: Count,
  lsn: Count,
  /** When the owner noticed the end, by its own wall clock. */
  endedAtMs: Type.Number(),
  reason: Type.String({ maxLength: MAX_REASON }),
  /** The batch that was in flight. `void`: certainly not in history; `unknown`: the owner could not tell. */
  batch: orNull(
    Type.Object({
      slot: Count,
      commits: Count,
      fate: Type.Union([Type.Literal("void"), Type.Literal("unknown")]),
    }),
  ),
  version: Type.String({ maxLength: 64 }),
});

export type Receipt = Static<typeof Receipt>;
export type TermEndReceipt = Static<typeof TermEndReceipt>;
export type ReceiptFence = Static<typeof Fence>;

/** Returns when log time was what the receipt says. Without that, it goes on from the fence when the host has applied everything. */
export const servedSince = ({ servedAtMs, logTimeMs, phases }: Receipt): number =>
  logTimeMs === undefined ? servedAtMs - phases.open : servedAtMs;
