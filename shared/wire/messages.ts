/**
 * The messages between nodes: the schema and type of each. Unknown fields are ignored; a missing or ill-typed field is
 * an error that names it. Paths are `/hotspare/v1/<message>`.
 */
import { Type, type Static } from "typebox";
import { HostStatusFile } from "./host-status.ts";
import { Decisions } from "../formats/revisions/decisions.ts";
import {
  CertificateFields,
  CertificateReport,
  ConfigWarningFields,
  Count,
  Hex128,
  Hex256,
  Id,
  KeyIds,
  Millis,
  orNull,
  Text,
} from "./message-fields.ts";
import { InviteAnswer, InviteRequest, JoinAnswer, JoinRequest } from "./join-messages.ts";
import {
  ConfigurationAnswer,
  ConfigurationRequest,
  DecideAnswer,
  DecideRequest,
  DrillsAnswer,
  DrillsRequest,
  EnrolAnswer,
  EnrolRequest,
  EventsAnswer,
  EventsRequest,
  FinishUpgradeAnswer,
  FinishUpgradeRequest,
  HandoverAnswer,
  HandoverRequest,
  LookAnswer,
  LookRequest,
  RevisionsAnswer,
  RevisionsRequest,
  StandStillAnswer,
  StandStillRequest,
} from "./operation-messages.ts";
import { PoolChanges } from "./pool-changes.ts";
import { FenceMessage, HostReport } from "./reports.ts";
import { NoticeReport } from "./notice-report.ts";

/** How far a clock is ahead, and the largest possible error. Milliseconds. */
export const ClockOffset = Type.Object({ offsetMs: Type.Number(), errorMs: Millis });

/** Proxy (or host) to host: request for a `HostReport`. Carries the first and second NTP stamp. */
export const HeartbeatRequest = Type.Object({
  /** Boot id that the sender knows of the host; `null` at first. */
  bootId: orNull(Hex128),
  originMs: Millis,
  /** How far the receiver's clock is ahead of the median of at least three, as measured by the sender; `null`: unknown. */
  clock: Type.Optional(orNull(ClockOffset)),
  /** The newest revision that the sender knows; absent: it does not request decisions. */
  revision: Type.Optional(Count),
  /** The version of the pools that the sender has of this host; absent: it needs all pools. */
  poolsVersion: Type.Optional(Hex128),
  /** From a proxy: it cannot connect to the address at which the receiver takes requests. */
  isUnreached: Type.Optional(Type.Literal(true)),
  /** From a host: the vault refuses its writes, so the receiver must not rely on an earlier write of its own. */
  doubtsVault: Type.Optional(Type.Literal(true)),
});

export const HeartbeatAnswer = Type.Object({
  report: HostReport,
  /** The report has only the pools that changed since the version in the request; absent: it has all of them. */
  changes: Type.Optional(PoolChanges),
  /** The operators' decisions, if they are newer than the sender's revision. */
  decisions: Type.Optional(orNull(Decisions)),
  originMs: Millis,
  receivedMs: Millis,
  sentMs: Millis,
});

/** One node's vote against the owner of a fence, kept in the fence that deposes it. */
export const VoteMessage = Type.Object({
  by: Id,
  verdict: Text,
  /** For a standby's vote: the silent proxy that it replaces. */
  standsFor: Type.Optional(Id),
  /** When the node saw the first sign, by its own wall clock. For people. */
  seenAtMs: Type.Optional(Millis),
});

/** The order to take over. `fence` is the id of the fence to depose; `null` if there is none yet. */
export const PromoteRequest = Type.Object({
  pool: Id,
  bootId: Hex128,
  fence: orNull(Hex128),
  cause: Text,
  votes: Type.Array(VoteMessage, { maxItems: 512 }),
  /** Milliseconds of each step at the ordering proxy, from the first sign on; each from the end of the previous step. */
  phases: Type.Optional(Type.Record(Type.String({ maxLength: 32 }), Millis)),
  /** Whether people or a primary that hands over requested it; absent: the primary failed. */
  planned: Type.Optional(Type.Boolean()),
  /** Records that an operator gives up, because this host cannot apply record `from`: from there up to `to`, the end of the journal. */
  loss: Type.Optional(Type.Object({ from: Count, to: Count })),
});

/**
 * `serving`: done, with its new fence. `accepted`: in progress; heartbeats show the result. `refused`: with the newest
 * fence that the host knows, so that the proxy can decide again.
 */
export const PromoteAnswer = Type.Object({
  outcome: Type.Union([Type.Literal("serving"), Type.Literal("accepted"), Type.Literal("refused")]),
  reason: Text,
  fence: orNull(FenceMessage),
  /** Milliseconds of each phase, if the host is serving. */
  phases: Type.Record(Type.String(), Millis),
});

/**
 * Proxy to standby: would you depose the owner of `fence`, in place of silent proxies? `fence` is the id of the newest
 * fence that the proxy knows; `null` if there is none yet.
 */
export const VoteRequest = Type.Object({ pool: Id, bootId: Hex128, fence: orNull(Hex128) });

/**
 * `down`: this host's probe of the owner failed (or showed that it does not serve), and the vault has not changed for
 * long enough. `alive`: something changed, or the owner replied that it serves. `unsure`: this host cannot tell.
 */
export const VoteAnswer = Type.Object({
  verdict: Type.Union([Type.Literal("down"), Type.Literal("alive"), Type.Literal("unsure")]),
  reason: Text,
  /** For how long neither the journal nor the owner's file in the vault has changed, as seen by this host. */
  stillMs: Millis,
  /** Of `alive`: the newest change by the owner is at most so old. Absent: another reason, or an older host. */
  signAgeMs: Type.Optional(Millis),
  /**
   * The fence under which this host itself serves, if it is another one and was proved to be the newest after the
   * request came. The host then does not follow the fence of the request.
   */
  proven: Type.Optional(FenceMessage),
});

/** What a proxy observes of one host. */
export const HostObservation = Type.Object({
  host: Id,
  verdict: Type.Union([Type.Literal("unknown"), Type.Literal("up"), Type.Literal("suspect"), Type.Literal("down")]),
  reason: orNull(Text),
});

/** What a proxy observes of one pool, and its vote. */
export const PoolObservation = Type.Object({
  pool: Id,
  /** The newest fence that the proxy knows. */
  fence: orNull(FenceMessage),
  /** The newest epoch in which the proxy saw a host serve, and that host. */
  epoch: Count,
  primary: orNull(Id),
  /** The proxy's opinion of the owner of `fence`. `lost` and `sick` (its storage, its clock) are votes to depose it. */
  opinion: Type.Union([Type.Literal("well"), Type.Literal("waiting"), Type.Literal("sick"), Type.Literal("lost")]),
  cause: orNull(Text),
  /** When the proxy saw the first sign, by its own wall clock; `null` while the owner is well. For people. */
  seenAtMs: orNull(Millis),
  /** The host that the proxy has ordered to take over; `null`: none. */
  ordered: orNull(Id),
});

/**
 * All observations of one proxy, with a version. Of two with the same origin the higher incarnation wins, then the
 * greater boot id, then the higher version; `beat` only shows that the origin is alive.
 */
export const Observation = Type.Object({
  origin: Id,
  incarnation: Count,
  bootId: Hex128,
  version: Count,
  beat: Count,
  /** `null`: forgotten; only the version is kept. */
  content: orNull(
    Type.Object({
      hosts: Type.Array(HostObservation, { maxItems: 1024 }),
      pools: Type.Array(PoolObservation, { maxItems: 1024 }),
      /** How far each other node's clock is ahead of the origin's. */
      clocks: Type.Array(Type.Object({ node: Id, offsetMs: Type.Number(), errorMs: Millis }), { maxItems: 2048 }),
      quarantined: orNull(Text),
      program: Text,
      configHash: Text,
      keys: KeyIds,
      /** The newest operators' decisions that the origin knows. */
      decisions: Type.Optional(Decisions),
      ...ConfigWarningFields,
      ...CertificateFields,
      /** Absent: the proxy tells nobody, or is older than this field. */
      notices: Type.Optional(NoticeReport),
      /** Absent: the proxy gets no certificates from an authority, or is older than this field. */
      issued: Type.Optional(CertificateReport),
      /** For people. Absent: the proxy has not counted yet, or is older than this field. */
      requestsPerSecond: Type.Optional(Type.Number({ minimum: 0 })),
      /** Its machine still runs the address helper of version 0.1.0. */
      hasOldHelper: Type.Optional(Type.Literal(true)),
    }),
  ),
});

/** The versions that a proxy has, so that another one can tell who has newer observations. */
export const Digest = Type.Array(
  Type.Object({ origin: Id, incarnation: Count, bootId: Hex128, version: Count, beat: Count }),
  { maxItems: 1024 },
);

/**
 * Proxy to proxy: new observations, and a digest of all that the sender has. With `bootId: null` the receiver ignores
 * them and returns its boot id. Carries NTP stamps like a heartbeat.
 */
export const GossipRequest = Type.Object({
  bootId: orNull(Hex128),
  originMs: Millis,
  observations: Type.Array(Observation, { maxItems: 1024 }),
  digest: Digest,
});

/** Observations that are newer than the digest, and the origins that the receiver wants. */
export const GossipAnswer = Type.Object({
  bootId: Hex128,
  originMs: Millis,
  receivedMs: Millis,
  sentMs: Millis,
  observations: Type.Array(Observation, { maxItems: 1024 }),
  /** Origins for which the digest showed something newer. */
  wanted: Type.Array(Id, { maxItems: 1024 }),
});

/** Proxy to proxy: a certificate with its key, encrypted with the cluster's secret, in base64. `null`: it has another one by now. */
export const CertificateRequest = Type.Object({ name: Type.String({ maxLength: 253 }), id: Hex128 });
export const CertificateAnswer = Type.Object({ sealed: orNull(Type.String({ maxLength: 256 * 1024 })) });

/** Primary to standby: there is a record at `slot` now. A hint. `asksLag`: a host asks itself how far its standby is behind. */
export const AppendedRequest = Type.Object({ pool: Id, slot: Count, asksLag: Type.Optional(Type.Literal(true)) });
export const AppendedAnswer = Type.Object({ slot: Count, lagMs: Type.Optional(Millis) });

/**
 * Host to host: what would your status file say now? Reading it from a bucket costs money. `bootId`: as in the last answer;
 * with `null` the message may be an old one that is repeated, and does not count as a sign that the sender watches.
 */
export const StatusFileRequest = Type.Object({ bootId: orNull(Hex128) });

/** Command line to a primary: take a checkpoint now. */
export const CheckpointRequest = Type.Object({ pool: Id, reason: Text });
export const CheckpointAnswer = Type.Object({ slot: Count, stateHash: Hex256, bytes: Count, durationMs: Millis });

/**
 * Host to primary: statements of a worker that runs beside a standby. The texts are JSON, as `worker-call-text.ts` writes
 * it.
 */
export const WorkRequest = Type.Object({ pool: Id, call: Type.String({ maxLength: 480 * 1024 }) });
export const WorkAnswer = Type.Object({ result: Type.String({ maxLength: 960 * 1024 }) });

/**
 * Every message with its request and its response. A message with `changes` must take effect once, whatever happens to
 * its connection. The others may arrive twice.
 */
export const MESSAGES = {
  heartbeat: { request: HeartbeatRequest, answer: HeartbeatAnswer, changes: false },
  promote: { request: PromoteRequest, answer: PromoteAnswer, changes: true },
  vote: { request: VoteRequest, answer: VoteAnswer, changes: false },
  gossip: { request: GossipRequest, answer: GossipAnswer, changes: false },
  certificate: { request: CertificateRequest, answer: CertificateAnswer, changes: false },
  appended: { request: AppendedRequest, answer: AppendedAnswer, changes: false },
  "status-file": { request: StatusFileRequest, answer: HostStatusFile, changes: false },
  checkpoint: { request: CheckpointRequest, answer: CheckpointAnswer, changes: true },
  handover: { request: HandoverRequest, answer: HandoverAnswer, changes: true },
  decide: { request: DecideRequest, answer: DecideAnswer, changes: true },
  revisions: { request: RevisionsRequest, answer: RevisionsAnswer, changes: false },
  enrol: { request: EnrolRequest, answer: EnrolAnswer, changes: true },
  configuration: { request: ConfigurationRequest, answer: ConfigurationAnswer, changes: false },
  "finish-upgrade": { request: FinishUpgradeRequest, answer: FinishUpgradeAnswer, changes: true },
  invite: { request: InviteRequest, answer: InviteAnswer, changes: true },
  join: { request: JoinRequest, answer: JoinAnswer, changes: true },
  look: { request: LookRequest, answer: LookAnswer, changes: false },
  work: { request: WorkRequest, answer: WorkAnswer, changes: true },
  events: { request: EventsRequest, answer: EventsAnswer, changes: false },
  drills: { request: DrillsRequest, answer: DrillsAnswer, changes: true },
  "stand-still": { request: StandStillRequest, answer: StandStillAnswer, changes: true },
} as const;

export type MessageName = keyof typeof MESSAGES;
/** One type for each name, so that the compiler checks a single schema if it knows the name. */
type Requests = { [Name in MessageName]: Static<(typeof MESSAGES)[Name]["request"]> };
type Answers = { [Name in MessageName]: Static<(typeof MESSAGES)[Name]["answer"]> };
export type Request<Name extends MessageName> = Requests[Name];
export type Answer<Name extends MessageName> = Answers[Name];

export type ClockOffset = Static<typeof ClockOffset>;
export type VoteMessage = Static<typeof VoteMessage>;
export type HostObservation = Static<typeof HostObservation>;
export type PoolObservation = Static<typeof PoolObservation>;
export type Observation = Static<typeof Observation>;
export type Digest = Static<typeof Digest>;
