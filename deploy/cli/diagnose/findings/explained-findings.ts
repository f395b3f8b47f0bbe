/**
 * Tells causes from their consequences. Each finding names the troubles that it states, and those that would explain it.
 * One rule for all: a finding whose explanations lead to a single other one follows from that one, and so does a finding
 * that ends as soon as that one does. Pure.
 */
import type { FindingLine, Links } from "../../../../proxy/status/findings/finding-line.ts";

export interface ExplainedFinding extends Omit<FindingLine, keyof Links> {
  /** The text of the finding from which this one follows; `null`: it has a cause of its own. */
  readonly cause: string | null;
}

interface Origin {
  /** The deepest cause, which may be the finding itself. */
  readonly root: FindingLine;
  /** Number of steps from there. */
  readonly steps: number;
}

const RANK = { error: 0, warning: 1, ok: 2 } as const;

/**
 * Returns the worst first. A cause counts as bad as its worst consequence, and stands before them. What explains nothing
 * else, or lies furthest from the cause, is what clients notice, so it comes next.
 */
export function explainedFindings(findings: readonly FindingLine[]): readonly ExplainedFinding[] {
  const origins = originsOf(findings);
  const originOf = (finding: FindingLine): Origin => origins.get(finding) ?? { root: finding, steps: 0 };
  const groups = [...Map.groupBy(findings, (finding) => originOf(finding).root)];
  const worst = (members: readonly FindingLine[]): number => Math.min(...members.map(({ level }) => RANK[level]));
  return groups
    .toSorted(([, some], [, others]) => worst(some) - worst(others))
    .flatMap(([root, members]) => {
      const others = members.filter((one) => one !== root);
      const distance = (one: FindingLine): number => (one.states === undefined ? findings.length : originOf(one).steps);
      return [root, ...others.toSorted((a, b) => distance(b) - distance(a))].map((one) => explained(one, root));
    });
}

const explained = ({ level, subject, text, mend, stays }: FindingLine, root: FindingLine): ExplainedFinding => ({
  level,
  subject,
  text,
  mend,
  stays,
  cause: text === root.text ? null : root.text,
});

function originsOf(findings: readonly FindingLine[]): ReadonlyMap<FindingLine, Origin> {
  const bad = findings.filter(({ level }) => level !== "ok");
  const origins = new Map<FindingLine, Origin>();
  const originOf = (finding: FindingLine): Origin => {
    const known = origins.get(finding);
    if (known !== undefined) return known;
    const own = { root: finding, steps: 0 };
    // Ends a circle of findings that explain each other.
    origins.set(finding, own);
    const explaining = (finding.follows ?? []).map((troubles) => firstStating(troubles, finding, bad));
    const found = explaining.map((one) => (one === null ? own : originOf(one)));
    const root = findings.find((one) => found.some((origin) => origin.root === one)) ?? finding;
    const isLed = found.length > 0 && !found.includes(own);
    const isExplained = isLed && (finding.endsWithOne === true || found.every((origin) => origin.root === root));
    const origin = isExplained ? { root, steps: Math.max(...found.map(({ steps }) => steps)) + 1 } : own;
    origins.set(finding, origin);
    return origin;
  };
  for (const finding of findings) originOf(finding);
  return origins;
}

function firstStating(troubles: readonly string[], but: FindingLine, bad: readonly FindingLine[]): FindingLine | null {
  for (const trouble of troubles) {
    const found = bad.find((one) => one !== but && (one.states ?? []).includes(trouble));
    if (found !== undefined) return found;
  }
  return null;
}
