/** A drill: a failover that the cluster makes on purpose, and how it went. The vault keeps it for people. */
import { Type, type Static } from "typebox";

export const DRILL_FORMAT = 1;
/** So many are shown: a year of monthly drills. */
export const SHOWN_DRILLS = 12;
export const MAX_DRILL_TEXT = 1024;

const Text = Type.String({ maxLength: MAX_DRILL_TEXT });
const Count = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });

/** Up to the year 9999. */
const Time = Type.Number({ minimum: 0, maximum: 253_402_300_799_000 });

export const DrillBegin = Type.Object({
  /** Random. The sender recognises its own drill by it. */
  id: Type.String({ pattern: "^[0-9a-f]{32}$" }),
  atMs: Time,
  kind: Type.Union([Type.Literal("planned"), Type.Literal("unplanned")]),
  by: Text,
  reason: Text,
  /** The run of the schedule, for which there is one drill; `null`: a person asked for it. */
  due: Type.Union([Type.Object({ every: Text, atMs: Time }), Type.Null()]),
});

export const DrillEnd = Type.Object({
  outcome: Type.Union([Type.Literal("passed"), Type.Literal("failed"), Type.Literal("left-out")]),
  /** What happened, or why nothing did. */
  text: Text,
  /** The longest time for which a pool did not answer; `null`: no pool has moved. */
  pauseMs: Type.Union([Count, Type.Null()]),
  /** What the proxies counted meanwhile; `null`: one of them did not say. */
  requests: Type.Union([Type.Object({ answered: Count, failed: Count }), Type.Null()]),
});

/** `end: null`: it still runs, or the process that made it has ended. */
export const Drill = Type.Object({ number: Count, ...DrillBegin.properties, end: Type.Union([DrillEnd, Type.Null()]) });

export type DrillBegin = Static<typeof DrillBegin>;
export type DrillEnd = Static<typeof DrillEnd>;
export type Drill = Static<typeof Drill>;
export type EndedDrill = Drill & { readonly end: DrillEnd };
