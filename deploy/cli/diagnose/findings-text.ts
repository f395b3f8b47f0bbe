/** What people read of the findings: each cause with its cure, and below it in one line what follows from it. Pure. */
import { createColors } from "picocolors";
import { safeText } from "../terminal/safe-text.ts";
import type { ExplainedFinding } from "./findings/explained-findings.ts";

/** More would hide the next cause. */
const MOST_CONSEQUENCES = 3;

export function findingsText(findings: readonly ExplainedFinding[], colours: boolean): string {
  const { red, yellow, green } = createColors(colours);
  const colour = { error: red, warning: yellow, ok: green };
  const causes = findings.filter(({ cause }) => cause === null);
  const lines = causes.flatMap((one) => {
    const consequences = findings.filter(({ cause }) => cause === one.text);
    const level = consequences.some((other) => other.level === "error") ? "error" : one.level;
    return [
      `${colour[level](level.padEnd(7))}  ${one.subject}: ${safeText(one.text)}`,
      ...(one.mend === null ? [] : [`           fix: ${safeText(one.mend)}`]),
      ...(consequences.length === 0 ? [] : [`           so:  ${safeText(consequencesText(consequences))}`]),
    ];
  });
  return lines.join("\n");
}

function consequencesText(consequences: readonly ExplainedFinding[]): string {
  const texts = consequences.slice(0, MOST_CONSEQUENCES).map(({ text }) => text);
  const rest = consequences.length - texts.length;
  return [...texts, ...(rest === 0 ? [] : [`${rest} more, which hotspare doctor --json lists`])].join("; ");
}
