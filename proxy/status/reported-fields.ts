/**
 * Fields that the status shows as nodes report them. A new one is a line in the report and a line here, with its value if a
 * report lacks it. Its schema and type in the status, and its way to the page and to `hotspare status --json`, follow from
 * that line. Pure.
 */
import { Type, type Static, type TOptional, type TProperties, type TUnsafe } from "typebox";
import { orNull } from "../../shared/wire/message-fields.ts";
import { Observation } from "../../shared/wire/messages.ts";
import { HostReport, PoolReport } from "../../shared/wire/reports.ts";

/** Of a host, from its last report. */
export const OF_HOST = reportedFields(HostReport.properties, {
  configProblem: null,
  pendingRestart: [],
});

/** Of a pool, from the report of its primary. */
export const OF_PRIMARY = reportedFields(PoolReport.properties, {
  jobs: null,
  program: null,
});

/** Of a proxy, from what it tells the others. */
export const OF_PROXY = reportedFields(Observation.properties.content.anyOf[0].properties, {
  configHash: null,
  configProblem: null,
  pendingRestart: [],
  keys: null,
  certificates: [],
  requestsPerSecond: null,
  hasOldHelper: null,
});

type Values<Report extends TProperties, Absent> = {
  [Name in keyof Absent & keyof Report]: Static<Report[Name]> | (Absent[Name] extends null ? null : never);
};

interface ReportedFields<Shown> {
  /** For the schema of the status. Each is optional, because older proxies lack it. */
  readonly properties: { [Name in keyof Shown]: TOptional<TUnsafe<Shown[Name]>> };
  /** Returns the fields of a report, or those of a node without one. */
  readonly from: (report: { readonly [Name in keyof Shown]?: Shown[Name] | undefined } | null | undefined) => Shown;
}

function reportedFields<Report extends TProperties, Absent extends { [Name in keyof Report]?: null | never[] }>(
  properties: Report,
  absent: Absent,
): ReportedFields<Values<Report, Absent>> {
  const each = (make: (name: string, value: unknown) => unknown): never =>
    Object.fromEntries(Object.entries(absent).map(([name, value]) => [name, make(name, value)])) as never;
  const schemas: TProperties = properties;
  return {
    properties: each((name, value) => {
      const schema = schemas[name] ?? Type.Never();
      return Type.Optional(value === null ? orNull(schema) : schema);
    }),
    from: (report) => each((name, value) => (report as Record<string, unknown> | null | undefined)?.[name] ?? value),
  };
}
