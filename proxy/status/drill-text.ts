/** Says how a drill went: the same in messages, in the log, in `hotspare drills` and on the page to print. Pure. */
import type { Drill, DrillEnd, EndedDrill } from "../../shared/formats/drills/drill.ts";

const OUTCOMES = { passed: "passed", failed: "failed", "left-out": "left out" } as const;

export function drillText({ number, kind, end }: EndedDrill): {
  readonly headline: string;
  readonly detail: string;
} {
  const { outcome, text, pauseMs, requests } = end;
  const name = `Drill ${number} (${kind})`;
  if (outcome === "left-out") return { headline: `${name} was left out.`, detail: `The reason: ${text}.` };
  const paused = pauseMs === null ? "" : `, with a pause of ${pauseText(pauseMs)} for clients`;
  const counted = requests === null ? "" : ` Requests meanwhile: ${requestsText(requests)}.`;
  return { headline: `${name} ${OUTCOMES[outcome]}${paused}.`, detail: `${text}.${counted}` };
}

export const DRILL_COLUMNS = ["kind", "result", "pause", "requests", "by", "what happened"] as const;

export const drillCells = ({ kind, by, reason, due, end }: Drill): readonly string[] => [
  kind,
  end === null ? "no result" : OUTCOMES[end.outcome],
  end === null || end.pauseMs === null ? "" : pauseText(end.pauseMs),
  end?.requests ? requestsText(end.requests) : "",
  due === null ? `${by}${reason === "" ? "" : `: ${reason}`}` : "schedule",
  end?.text ?? `it still runs, or ${by} was stopped meanwhile`,
];

const pauseText = (ms: number): string => (ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`);

const requestsText = ({ answered, failed }: NonNullable<DrillEnd["requests"]>): string =>
  `${answered.toLocaleString("en")} answered, ${failed.toLocaleString("en")} failed`;
