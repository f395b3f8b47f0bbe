/** What people read of the findings: each cause with its cure, and below it in one line what follows from it. Pure. */
import { createColors } from "picocolors";
import { FEW_ALIKE } from "../../../proxy/status/node-remarks.ts";
import { safeText } from "../terminal/safe-text.ts";
import type { ExplainedFinding } from "./findings/explained-findings.ts";

/** More would hide the next cause. */
const MOST_CONSEQUENCES = 3;

export function findingsText(findings: readonly ExplainedFinding[], colours: boolean): string {
  const { red, yellow, green } = createColors(colours);
  const colour = { error: red, warning: yellow, ok: green };
  const causes = findings.filter(({ cause }) => cause === null);
  const blocks = causes.map((one): Block => {
    const consequences = findings.filter(({ cause }) => cause === one.text);
    const level = consequences.some((other) => other.level === "error") ? "error" : one.level;
    const lines = [
      `${colour[level](level.padEnd(7))}  ${one.subject}: ${safeText(one.text)}`,
      ...(one.mend === null ? [] : [`           fix: ${safeText(one.mend)}`]),
      ...(consequences.length === 0 ? [] : [`           so:  ${safeText(consequencesText(consequences))}`]),
    ];
    return { text: lines.join("\n"), pool: /^pool ([a-z0-9-]+)/.exec(one.text)?.[1] ?? null };
  });
  return foldPools(blocks).join("\n");
}

interface Block {
  readonly text: string;
  readonly pool: string | null;
}

/** Prints once what differs between many pools only in their id, and names the others below it. */
function foldPools(blocks: readonly Block[]): readonly string[] {
  const withoutPool = ({ text, pool }: Block): string =>
    pool === null ? text : text.replaceAll(new RegExp(`pool ${pool}(?![a-z0-9-])`, "g"), "pool");
  return [...Map.groupBy(blocks, withoutPool).values()].flatMap((alike) => {
    const [first, ...others] = alike;
    if (first === undefined || first.pool === null || alike.length <= FEW_ALIKE) return alike.map(({ text }) => text);
    return [`${first.text}\n           the same for pools ${others.map(({ pool }) => pool).join(", ")}`];
  });
}

function consequencesText(consequences: readonly ExplainedFinding[]): string {
  const texts = consequences.slice(0, MOST_CONSEQUENCES).map(({ text }) => text);
  const rest = consequences.length - texts.length;
  return [...texts, ...(rest === 0 ? [] : [`${rest} more, which hotspare doctor --json lists`])].join("; ");
}
