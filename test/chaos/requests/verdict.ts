/** The conditions at the end of a run, each as a list of violations with examples. Pure. */
import type { EffectsVerdict } from "./effects.ts";
import type { FaultTime } from "../incident.ts";
import type { Failure, Tally } from "./tally.ts";

const MAX_EXAMPLES = 20;

export function violationsOf(
  tally: Pick<Tally, "failed" | "failures" | "wrongAnswers" | "wrong">,
  effects: EffectsVerdict,
  faults: readonly FaultTime[],
): readonly string[] {
  return [
    ...blame(
      "requests failed",
      tally.failed,
      tally.failures.map((failure) => toldOf(failure, faults)),
    ),
    ...blame("answers are short or wrong", tally.wrongAnswers, tally.wrong),
    ...blame("writes are lost", effects.lost.length, effects.lost),
    ...blame("writes are doubled", effects.doubled.length, effects.doubled),
    ...blame("writes are there that nobody sent", effects.foreign.length, effects.foreign),
  ];
}

function blame(what: string, times: number, examples: readonly string[]): readonly string[] {
  return times === 0 ? [] : [[`${times} ${what}:`, ...examples.slice(0, MAX_EXAMPLES)].join("\n    ")];
}

/** Formats a violation with the fault during which it occurred, and the time since that fault began. */
function toldOf({ client, request, kind, detail, beganMs, atMs }: Failure, faults: readonly FaultTime[]): string {
  const fault = faults.findLast((one) => one.beganMs <= atMs);
  const when = fault ? `${(atMs - fault.beganMs).toFixed(0)} ms after ${fault.name}` : "before any fault";
  return `${client} ${request}, begun ${(atMs - beganMs).toFixed(0)} ms before, ${when}: ${kind}: ${detail}`;
}
