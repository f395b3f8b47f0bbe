/**
 * State, events and effects of one pool on one host. `step.ts` computes each step. The shell in
 * `host/replica/replica.ts` performs the effects and reports each result with the `call` number of its effect. The
 * state ignores results of calls that it no longer awaits, so any step can be abandoned.
 */
import type { HotspareError } from "../../../shared/errors.ts";
import type { BootId, NodeId, OriginId, PoolId, RecordId, Sha256 } from "../../../shared/ids.ts";
import type { Head } from "../../../shared/formats/journal/head.ts";
import type {
  FenceRef,
  TakeoverPhases,
  EncodedRecord,
  TakeoverReason,
  Vote,
} from "../../../shared/formats/journal/record.ts";
import type { Slot } from "../../../shared/position.ts";
import type { PutResult } from "../../../shared/vault/vault.ts";
import type { ReleaseSuccessor } from "../../../shared/formats/journal/release-successor.ts";
import type { Publication } from "./publish-record.ts";
import type { RecordRange, Step, JournalListing } from "./journal-listing.ts";

/** Settings of a pool. The first five never change while it is open. */
export interface ReplicaSettings {
  readonly pool: PoolId;
  readonly self: NodeId;
  readonly bootId: BootId;
  /** Whether this process has had the pool open before: it closed the pool, or lost the thread that ran it. */
  readonly isReopened: boolean;
  /** Ids of the application's schema entries; the fence carries them. */
  readonly schema: readonly string[];
  /** Whether this host begins a pool that has no fence yet. */
  readonly firstPreferred: boolean;
  /** Whether proxies could order another candidate. A host that keeps crashing then does not win every time. */
  readonly orderable: boolean;
  readonly takeoverTimeoutMs: number;
  readonly listIntervalMs: number;
  /** Whether the other hosts are asked for news before a listing, because that costs money. Default: they are not. */
  readonly asksOthers?: boolean;
  /** Whether the vault reports each new record, as members do. Default: it may miss those of other machines. */
  readonly hearsOfRecords?: boolean;
  /** Whether a slow listing without news delays the next one. Default: it does not. */
  readonly yields?: boolean;
  readonly rejoin: "auto" | "manual";
}

/** Settings that a change of the configuration may change. */
export type ReloadableSettings = Pick<ReplicaSettings, "firstPreferred" | "orderable" | "takeoverTimeoutMs" | "rejoin">;

export interface ReplicaState {
  readonly settings: ReplicaSettings;
  readonly phase: ReplicaPhase;
  /** Head of the local store. Only `applied`, `restored` and `committed` change it. */
  readonly applied: Head | null;
  /** The newest fence seen in the journal, applied or not. A refusal names it. */
  readonly newestFence: FenceRef | null;
  /** How the term of the newest fence went, if it was this host's. */
  readonly lastTerm: Term | null;
  /** The last fence that this host found void, its own or another's. For the receipt only. */
  readonly voidFence: FenceRef | null;
  /** Hash of a fence that was read, and is applied only after a newer listing. */
  readonly seenFence: Sha256 | null;
  /** Slot at which applying failed once. A second failure there means that no host can pass that record. */
  readonly failedSlot: Slot | null;
  /** The last record that this standby could not read, and since when; absent: none. */
  readonly unreadable?: { readonly slot: Slot; readonly sinceMs: number };
  /** Why this host cannot take over, for example because its application lacks schema entries; `null`: it can. */
  readonly unfit: string | null;
  readonly alarm: Alarm | null;
  /** Why an operator took this host offline; `null`: it is online. An offline host creates no fence. */
  readonly offline: string | null;
  /** The successor that the last release names, and the fence of the term that it ended. */
  readonly namedSuccessor: ReleaseSuccessor | null;
  /** Until this time the host leaves the takeover to the successor that it named. */
  readonly defersUntilMs: number | null;
  /** Whether this host has tried to create a fence since it opened the pool. */
  readonly hasFenced: boolean;
  /** Until then `applied` and `unfit` say nothing of the store, so the host must stay offline. */
  readonly hasStarted: boolean;
  /** The last takeover, if this host could not open the pool after its fence; `null`: it served, or never tried. */
  readonly failedOpening: FailedOpening | null;
  /** The last fence of this host that the vault did not accept, and the one that it was to follow; absent: none. */
  readonly refusedFence?: { readonly after: RecordId | null; readonly reason: string; readonly atMs: number };
  /** Own fence whose loss an operator has confirmed. This host need not wait because of it. */
  readonly reenrolledFence: RecordId | null;
  /** Last time at which this host was at the head of the journal. */
  readonly atHeadMs: number | null;
  /**
   * Time up to which this host has every record. A standby of a busy journal is never at its head, but always close.
   */
  readonly completeUntilMs: number | null;
  /** Number of listings in a row that showed nothing new. */
  readonly quietListings: number;
  readonly lastCallId: number;
}

export interface FailedOpening {
  readonly reason: string;
  readonly pauseMs: number;
  /** Until this time the host is no candidate. */
  readonly untilMs: number;
}

export interface Term {
  readonly fence: RecordId;
  readonly reason: TakeoverReason;
  /** Whether the term lasted long enough not to count towards a crash loop. */
  readonly stable: boolean;
}

export interface Alarm {
  /** The local copy has records that its history gave up: a restore keeps the copy aside. */
  readonly keeps?: true;
  readonly code:
    | "HS_RECORD_MISSING"
    | "HS_POOL_STUCK"
    | "HS_STORE_DIVERGED"
    | "HS_VAULT_BEHIND"
    | "HS_CHECKPOINT_INVALID"
    | "HS_VAULT_IO";
  readonly slot: Slot;
  readonly reason: string;
}

export type ReplicaPhase =
  | { readonly type: "standby"; readonly activity: Activity; readonly waitsForOrderUntilMs: number | null }
  /** `atLeast`: lowest slot that the checkpoint must have. */
  | { readonly type: "restoring"; readonly call: number; readonly atLeast: Slot | null }
  | { readonly type: "taking-over"; readonly takeover: TakeoverAttempt; readonly stage: TakeoverStage }
  | { readonly type: "primary"; readonly primary: Primary }
  /** Deposed or stepped down. `unrecoverable`: this process may never serve again. */
  | { readonly type: "fenced"; readonly reason: string; readonly unrecoverable: boolean }
  | { readonly type: "offline" };

export type Activity =
  /** `gathers`: it waits until then even if the journal changes, so that one look finds several records. */
  | { readonly type: "idle"; readonly untilMs: number; readonly tries: number; readonly gathers?: true }
  | { readonly type: "listing"; readonly call: number; readonly tries: number }
  | { readonly type: "reading"; readonly call: number; readonly listing: TimedListing; readonly tries: number }
  /** `isWhole`: it applies all records of its read, so nothing puts the listing in doubt. */
  | { readonly type: "applying"; readonly call: number; readonly listing: TimedListing; readonly isWhole: boolean };

/** A listing and its time. */
export type TimedListing = JournalListing & { readonly atMs: number };

/** An order to take over, from a proxy, from an operator or from this host itself. */
export interface TakeoverOrder {
  readonly reason: TakeoverReason;
  /** Id of the fence to depose; `null` for a new pool. */
  readonly fence: RecordId | null;
  readonly orderedBy: NodeId | null;
  readonly cause: string;
  readonly votes: readonly Vote[];
  /** How long the steps before the order took, for the receipt. */
  readonly phases?: TakeoverPhases;
  /** Records to give up. Only operators order that. */
  readonly loss?: Loss;
  /** Random seed: the ids of this takeover's records derive from it. */
  readonly seed: RecordId;
  readonly origin: OriginId;
  /** Wall-clock time, for people. */
  readonly wallMs: number;
}

/** Records that are given up, so that a host that cannot apply the first of them can serve. */
export interface Loss {
  readonly from: Slot;
  /** End of the journal, as the operator saw it. */
  readonly to: Slot;
}

export interface TakeoverAttempt {
  readonly order: TakeoverOrder;
  /** Orders that wait for the outcome. */
  readonly tickets: readonly number[];
  /** Last verified record; may be ahead of the applied one. */
  readonly verified: Head | null;
  /** How many slots the living primary has taken before this host's fence. Default: none. */
  readonly outrun?: number;
  readonly timings: PhaseTimes;
}

/** Monotonic milliseconds at which each phase of a takeover ended. */
export interface PhaseTimes {
  readonly beganMs: number;
  readonly verifiedMs?: number;
  readonly fencedMs?: number;
  readonly confirmedMs?: number;
  readonly appliedMs?: number;
  readonly servingMs?: number;
}

export type TakeoverStage =
  /** The standby was applying records: the takeover waits until the store is at rest. */
  | { readonly type: "settling"; readonly call: number }
  | { readonly type: "listing"; readonly call: number }
  | { readonly type: "reading"; readonly call: number; readonly listing: JournalListing; readonly from: Slot }
  | { readonly type: "fencing"; readonly call: number; readonly publication: Publication }
  | { readonly type: "confirming"; readonly call: number | null; readonly untilMs: number; readonly fence: Head }
  /** The slot after this host's fence is taken: this reads whether its record succeeds the fence or is a remnant. */
  | { readonly type: "examining"; readonly call: number; readonly fence: Head }
  | { readonly type: "catching-up"; readonly call: number | null; readonly untilMs: number; readonly fence: Head }
  | { readonly type: "applying"; readonly call: number; readonly fence: Head };

export interface Primary {
  /** The fence that began this term. */
  readonly fence: FenceRef;
  readonly stage: "opening" | "serving" | "resigning";
  readonly call: number | null;
  readonly tickets: readonly number[];
  readonly timings: PhaseTimes;
  /** The last published record. */
  readonly head: Head;
  readonly publication: Publication | null;
  readonly publicationCall: number | null;
  /** The head after the publication in flight. */
  readonly nextHead: Head | null;
  /** Another host's record in the slot of the batch in flight. A fresh listing tells what that means. */
  readonly takenBy: EncodedRecord | null;
  /** Whether a batch is published, but not yet committed to the store. */
  readonly uncommitted: boolean;
  /** While resigning: the reason. */
  readonly endsBecause: string | null;
  /** While resigning: the host that the release names. */
  readonly successor: NodeId | null;
  readonly idleCheck: IdleCheck;
}

/** How an idle primary checks that it still owns the pool. */
export interface IdleCheck {
  /** Number of the call in flight; `null`: none before `untilMs`. */
  readonly call: number | null;
  readonly untilMs: number;
  /** The primary's last record at the time of the listing, or the one that the previous listing missed. */
  readonly from: Slot;
  /** Successive listings that missed the record. */
  readonly misses: number;
  /** The record to read: the next one, which a successor wrote, or the primary's own fence, which is never deleted. */
  readonly reads: "next" | "fence";
}

export type ReplicaEvent =
  | ({ readonly type: "started"; readonly seed: StepInputs } & Pick<
      ReplicaState,
      "applied" | "lastTerm" | "namedSuccessor"
    >)
  | { readonly type: "tick"; readonly seed: StepInputs }
  /** The journal may have new records. */
  | { readonly type: "journal-changed" }
  | { readonly type: "ordered"; readonly ticket: number; readonly order: TakeoverOrder }
  | {
      readonly type: "listed";
      readonly call: number;
      readonly listing: JournalListing | null;
      readonly reason: string;
      /** By how much to delay the next listing if this one has no news. */
      readonly restMs?: number;
    }
  | { readonly type: "read"; readonly call: number; readonly range: RecordRange }
  | { readonly type: "synced"; readonly call: number; readonly error: HotspareError | null }
  | { readonly type: "put"; readonly call: number; readonly result: PutResult }
  | { readonly type: "applied"; readonly call: number; readonly head: Head | null; readonly failure: string | null }
  | { readonly type: "restored"; readonly call: number; readonly result: RestoreOutcome }
  /** The store is open for writing and has the application's schema. */
  | { readonly type: "opened"; readonly call: number; readonly error: string | null; readonly seed: StepInputs }
  /** The shell has executed a batch: publish it. Allowed only while nothing is in flight. */
  | { readonly type: "publish"; readonly sealed: EncodedRecord }
  /** The published batch is committed to the store. */
  | { readonly type: "committed" }
  /** The primary steps down by itself. */
  | { readonly type: "resign"; readonly sealed: EncodedRecord; readonly reason: string }
  /** The local state was found to be wrong at that slot. */
  | { readonly type: "diverged"; readonly slot: Slot; readonly reason: string }
  | { readonly type: "configured"; readonly settings: ReloadableSettings }
  | { readonly type: "fitness"; readonly unfit: string | null }
  | { readonly type: "enrol" }
  /** An operator took this host offline (the reason), or online again (`null`). */
  | { readonly type: "decided"; readonly offline: string | null };

/** Random values and wall-clock time for anything that a step begins. */
export interface StepInputs {
  readonly id: RecordId;
  readonly origin: OriginId;
  readonly wallMs: number;
}

export type RestoreOutcome =
  | { readonly type: "restored"; readonly head: Head }
  /** No valid checkpoint is new enough. `head`: head of the local copy; `null` if the copy was set aside. */
  | { readonly type: "none"; readonly head: Head | null; readonly reason: string }
  | { readonly type: "failed"; readonly code: "HS_CHECKPOINT_INVALID" | "HS_VAULT_IO"; readonly reason: string };

export type Effect =
  /** List the records from `from` on, then the checkpoints. Sync the records' folders. */
  /** `isQuiet`: nothing has happened for long, so most likely there is only the record `from`. */
  | { readonly type: "list"; readonly call: number; readonly from: Slot; readonly isQuiet?: boolean }
  /** Read the records `from` to `to` in order; stop at the first that is missing or invalid. */
  | { readonly type: "read"; readonly call: number; readonly from: Slot; readonly to: Slot }
  /** Sync the folder of that slot through a new descriptor. */
  | { readonly type: "sync"; readonly call: number; readonly slot: Slot }
  | { readonly type: "put"; readonly call: number; readonly sealed: EncodedRecord }
  /** Apply the records in order, each completely or not at all; stop at the first failure. */
  | { readonly type: "apply"; readonly call: number; readonly steps: readonly Step[] }
  /**
   * Install the newest valid checkpoint at or beyond `atLeast`. `corruptReason`: why the local copy is wrong; it is
   * kept aside.
   */
  | {
      readonly type: "restore";
      readonly call: number;
      readonly atLeast: Slot | null;
      readonly corruptReason: string | null;
    }
  /** Open the store for writing; run the missing schema entries. */
  | { readonly type: "open"; readonly call: number }
  /** The batch in flight is published: commit it with this head, then answer the clients. */
  | { readonly type: "commit"; readonly head: Head }
  /** The batch in flight is void or in doubt: roll it back and answer the clients accordingly. */
  | { readonly type: "discard"; readonly outcome: BatchFailure }
  | { readonly type: "answer-order"; readonly ticket: number; readonly answer: OrderAnswer };

export type BatchFailure =
  /** Certainly not in history; the host is deposed. */
  | { readonly type: "deposed" }
  /** Certainly not in history; the host continues to serve. */
  | { readonly type: "refused"; readonly error: HotspareError }
  /** The batch may be in history. */
  | { readonly type: "unknown" };

export interface OrderAnswer {
  readonly outcome: "serving" | "refused";
  readonly reason: string;
  readonly fence: FenceRef | null;
  readonly timings: PhaseTimes | null;
}

export interface ReplicaStep {
  readonly state: ReplicaState;
  readonly effects: readonly Effect[];
}
