/** The messages of operators' commands to nodes, and between nodes on their behalf. */
import { Type, type Static } from "typebox";
import { Drill, DrillBegin, DrillEnd, SHOWN_DRILLS } from "../formats/drills/drill.ts";
import { DecisionChange, Decisions } from "../formats/revisions/decisions.ts";
import { Revision } from "../formats/revisions/revision.ts";
import { Count, Hex128, Id, Millis, orNull, Text, Version, VersionRange } from "./message-fields.ts";
import { FenceMessage, PoolReport } from "./reports.ts";

/** Command line, or a host that goes offline, to a primary: hand the pool over to another host. */
export const HandoverRequest = Type.Object({
  pool: Id,
  bootId: Hex128,
  /** `null`: the best candidate. */
  to: orNull(Id),
  by: Text,
  cause: Text,
  /** Whether to predict the result only. */
  dryRun: Type.Boolean(),
});

/** A host, and why it cannot take over; `null` if it can. */
export const HostEligibility = Type.Object({
  host: Id,
  unfit: orNull(Text),
  slot: orNull(Count),
  lagMs: orNull(Millis),
});

export const HandoverAnswer = Type.Object({
  /** The host that serves now, or would. */
  successor: Id,
  /** Its new fence; `null` for a dry run. */
  fence: orNull(FenceMessage),
  /** From the last accepted write until the successor reports that it serves; for a dry run a prediction. */
  pauseMs: Millis,
  phases: Type.Record(Type.String(), Millis),
  hosts: Type.Array(HostEligibility, { maxItems: 1024 }),
});

/** Command line to any host: write the next revision. `base`: the revision on which the decision was based. */
export const DecideRequest = Type.Object({ base: Count, change: DecisionChange, by: Text, reason: Text });
/** `changed: false`: the decision was already in force. */
export const DecideAnswer = Type.Object({ changed: Type.Boolean(), decisions: Decisions });

/** Requests earlier revisions. `from: null`: the last `limit` ones. */
export const RevisionsRequest = Type.Object({
  from: orNull(Count),
  limit: Type.Integer({ minimum: 0, maximum: 64 }),
});
export const RevisionsAnswer = Type.Object({
  revisions: Type.Array(Revision, { maxItems: 64 }),
  decisions: Decisions,
});

/** Command line to a host: become a standby again. */
export const EnrolRequest = Type.Object({ bootId: Hex128 });
export const EnrolAnswer = Type.Object({ pools: Type.Array(PoolReport, { maxItems: 1024 }) });

/** Any node to a proxy: something has changed at that host, probe it now. A hint. */
export const LookRequest = Type.Object({ host: Id, asksRequests: Type.Optional(Type.Literal(true)) });
export const LookAnswer = Type.Object({
  /** With `asksRequests`: the requests since the start of this process. Absent: the proxy is older than this field. */
  requests: Type.Optional(Type.Object({ answered: Count, failed: Count })),
  /** The newest revision that the proxy knows; 0: none. */
  revision: Type.Optional(Count),
  /** The revision versions that it can read; absent: only the first. */
  formats: Type.Optional(Type.Object({ revisions: VersionRange })),
});

/** Command line or page to a proxy: what have you seen, also before your last start? Each type of event has further fields. */
export const EventsRequest = Type.Object({});
export const EventsAnswer = Type.Object({ events: Type.Array(Type.Object({ atMs: Type.Number(), type: Text })) });

/** Command line to a node: which configuration do you run with? */
export const ConfigurationRequest = Type.Object({});
export const ConfigurationAnswer = Type.Object({
  hash: Text,
  /** One text for each key, with ids as list indexes: `hosts[host-a].listen`. Never contains the secret. */
  values: Type.Array(Type.Object({ path: Text, text: Type.String({ maxLength: 64 * 1024 }) }), { maxItems: 65_536 }),
  problem: orNull(Text),
  pendingRestart: Type.Array(Text, { maxItems: 64 }),
});

/**
 * Command line to a primary: all hosts run the new program, so write the newest version that it supports. With `dryRun`
 * nothing is written.
 */
export const FinishUpgradeRequest = Type.Object({ pool: Id, dryRun: Type.Boolean() });
/** The previous version and the new one; `slot` is that of the `format` record, 0 if none was written. */
export const FinishUpgradeAnswer = Type.Object({ from: Version, to: Version, raised: Type.Boolean(), slot: Count });

/** Command line or proxy to any host: note in the vault that a drill begins or has ended, if any, and return the last ones. */
export const DrillsRequest = Type.Object({
  begin: Type.Optional(DrillBegin),
  end: Type.Optional(Type.Object({ number: Count, ...DrillEnd.properties })),
});
export const DrillsAnswer = Type.Object({ drills: Type.Array(Drill, { maxItems: SHOWN_DRILLS }) });

/** The watchdog of the shipped units ends a host that is silent for longer. */
const MAX_STILL_MS = 10_000;

/** Command line or proxy to a host, for an unplanned drill: answer nobody for so long. */
export const StandStillRequest = Type.Object({
  bootId: Hex128,
  forMs: Type.Integer({ minimum: 0, maximum: MAX_STILL_MS }),
  cause: Text,
});
export const StandStillAnswer = Type.Object({});

export type HostEligibility = Static<typeof HostEligibility>;
