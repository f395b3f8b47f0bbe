/**
 * Finds code that mixes up the results of the pool: that of a write has a `value`, and that of a read is the value. It
 * reads the source, so that the results stay as they are. In doubt it finds nothing.
 */
import { sourceAt } from "./source-text.ts";

export interface MissedValue {
  readonly place: string;
  readonly reason: string;
}

/** So far from a write its result is used. */
const MAX_LINES = 30;
const OF_RESULT: ReadonlySet<string> = new Set(["value", "lsn", "replayed"]);
const TAKE_VALUE = "Write const { value } = await pool.write(…)";
const TAKEN = /\bconst (?:(\w+)|\{([^}]*)\})(?::[^=]+)?\s*=\s*await [\w.]*(?:write|read)\(/;

/** @param place of the call. */
export function missedInWrite(place: string, value: unknown): MissedValue | null {
  const { line, lines, name, fields } = takenAt(place);
  const isOfValue = (field = ""): boolean => !OF_RESULT.has(field) && Object.hasOwn(Object(value) as object, field);
  const inValue = (field: string): string => `\`${field}\` is in its \`value\`. ${TAKE_VALUE}`;
  const taken = fields.find(isOfValue);
  if (taken !== undefined) return { place, reason: inValue(taken) };
  if (name === undefined) return null;
  for (const [at, text] of lines.entries()) {
    // Another function may have a variable of that name.
    if (at > 0 && new RegExp(String.raw`\b(?:const|let) ${name}\b|\b${name}\b[^=.]*=>`).test(text)) break;
    const here = place.replace(/(?::\d+)+$/, `:${line + at}`);
    const field = new RegExp(String.raw`(?<![\w.])${name}\??\.(\w+)`).exec(text)?.[1];
    if (field !== undefined && isOfValue(field)) return { place: here, reason: inValue(field) };
    if (new RegExp(String.raw`\bif ?\(!?${name}\)`).test(text))
      return { place: here, reason: `it is an object, also if the row is missing. ${TAKE_VALUE}` };
  }
  return null;
}

export function missedInRead(place: string, result: unknown): MissedValue | null {
  if (!takenAt(place).fields.includes("value") || "value" in (Object(result) as object)) return null;
  return { place, reason: "pool.read returns the rows themselves, and only pool.write returns { value }" };
}

/** Returns the lines from the call on, and the variable that gets its result, or the fields that are taken from it. */
function takenAt(place: string) {
  const line = Number(/:(\d+):\d+$/.exec(place)?.[1] ?? 1);
  const lines = sourceAt(place)
    .split("\n", line + MAX_LINES)
    .slice(line - 1);
  const [, name, list = ""] = TAKEN.exec(lines[0] ?? "") ?? [];
  return { line, lines, name, fields: list.split(",").map((part) => /\w+/.exec(part)?.[0] ?? "") };
}
