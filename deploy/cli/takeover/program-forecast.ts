/** Predicts how long clients wait for the program of a pool after a takeover, from its earlier starts. Pure. */
import type { PoolConfig } from "../../../shared/config/settings/config.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { likelyStart, slowStart, type ProgramReport } from "../../../shared/wire/program-report.ts";
import type { PausePhase } from "./pause-forecast.ts";

export interface ProgramForecast {
  /** `null`: the pool runs no program, or nobody knows how long it takes. */
  readonly start: PausePhase | null;
  readonly remarks: readonly string[];
}

/** `null`: there is no primary, or the host does not say. */
export interface ProgramReports {
  readonly primary: ProgramReport | null;
  readonly successor: ProgramReport | null;
}

export function forecastProgram(
  { run, park }: Pick<PoolConfig, "run" | "park">,
  successor: NodeId,
  { primary: report, successor: next }: ProgramReports,
): ProgramForecast {
  if (run === null) return { start: null, remarks: [] };
  if (next?.state === "answers")
    return { start: { what: "start of the program", ms: 0, from: `it runs already on ${successor}` }, remarks: [] };
  const known = likelyStart(report, successor);
  if (report === null || known === null)
    return { start: null, remarks: ["clients also wait for the start of its program, and nobody knows how long"] };
  const slow = slowStart({ ...report, starts: [known] }, park.waitMs);
  return {
    start: { what: "start of the program", ms: known.ms, from: `its last one on ${known.host}` },
    remarks: slow === null ? [] : [`${slow.problem}. ${capitalized(slow.solution)}`],
  };
}

const capitalized = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
