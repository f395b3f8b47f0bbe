/**
 * Finds code that mixes up the results of the pool: that of a write has a `value`, and that of a read is the value. It
 * reads the source, so that the results stay as they are. In doubt it finds nothing.
 */
import { isDeepStrictEqual } from "node:util";
import {
  aroundCall,
  CHAINED,
  dropsRows,
  fieldOfAwaited,
  isTested,
  sourceAt,
  strayFieldOfRun,
  withSubstitutions,
} from "./source-text.ts";

export interface MissedValue {
  readonly place: string;
  readonly reason: string;
}

/** So far from a write its result is used. */
const MAX_LINES = 30;
const OF_RESULT: ReadonlySet<string> = new Set(["value", "lsn", "replayed"]);
const TAKE_VALUE = "Write const { value } = await pool.write(…)";
const ALWAYS_OBJECT = `it is an object, whatever your function returns. ${TAKE_VALUE}`;
const TAKEN =
  /(?:\b(?:const|let|var) |^\s*|\btry ?\{ ?)(?:(\w+)|\{([^}]*)\}|\[(\w+)\]|\[\{([^}]*)\}\])(?::[^=]+)?\s*=\s*await [\w.]*(?:write|read)\(/g;
/** Such code lets calls overlap on purpose. */
const CONCURRENT = /\bPromise\.|\.(?:then|catch)\(|\bvoid |\bawait \w+\s*(?:[;,)}]|$)/m;
const IN_LISTS =
  "in a worker or job pool.read returns one list of rows for each statement. Write const [rows] = await pool.read(…), or const [[row]] for the first row";
const IN_VALUE =
  "in a worker or job the `value` of pool.write has one list of rows for each statement. End the statement with `returning`, and write const { value: [rows] } = await pool.write(…)";
/** What other libraries return for a statement. */
const OF_DRIVERS: ReadonlySet<string> = new Set(["changes", "lastInsertRowid", "rowCount", "affectedRows", "rows"]);

const lacksReturn = (call: string): string =>
  `the function of pool.${call} returns nothing. Write \`return\` before its query`;

/** @param place of the call. @param source of the function that has written. */
export function missedInWrite(place: string, value: unknown, source = ""): MissedValue | null {
  const { lines, name, fields } = takenAt(place);
  if (value === null && fields.includes("value") && dropsRows(source)) return { place, reason: lacksReturn("write") };
  const stray = strayFieldOfRun(source);
  if (stray !== null)
    return {
      place,
      reason: `the result of run() has no \`${stray}\`. End the statement with \`returning\`, and call get()`,
    };
  const isOfValue = (field = ""): boolean => !OF_RESULT.has(field) && Object.hasOwn(Object(value) as object, field);
  const inValue = (field: string): string => `\`${field}\` is in its \`value\`. ${TAKE_VALUE}`;
  const taken = fields.find(isOfValue);
  if (taken !== undefined) return { place, reason: inValue(taken) };
  const unknown = fields.find((field) => field !== "" && !OF_RESULT.has(field));
  if (unknown !== undefined) return { place, reason: `it has no \`${unknown}\`. ${TAKE_VALUE}` };
  if (isTested(place)) return { place, reason: ALWAYS_OBJECT };
  const compared =
    fields.includes("value") &&
    scopeOf("value", lines).find(
      ({ text }) => /(?<![\w.])value ?[!=]== ?undefined/.test(text) && !/\bnull\b/.test(text),
    );
  if (compared) return { place: compared.place, reason: "`value` is null if your function returns undefined" };
  if (name === undefined) return null;
  const scope = scopeOf(name, lines);
  const isUnderstood = scope.some(({ text }) => new RegExp(String.raw`\b${name}\??\.value\b`).test(text));
  for (const { text, place: here } of scope) {
    const field = new RegExp(String.raw`(?<![\w.])${name}\??\.(\w+)`).exec(text)?.[1];
    if (field !== undefined && isOfValue(field)) return { place: here, reason: inValue(field) };
    // A variable that is assigned in a `try` or an `if` may be tested for that.
    if (!(isUnderstood && isAssigned(lines)) && new RegExp(String.raw`\bif ?\(!?${name}\)`).test(text))
      return { place: here, reason: `it is an object, also if the row is missing. ${TAKE_VALUE}` };
    if (!isUnderstood && usesAsValue(name, text)) return { place: here, reason: ALWAYS_OBJECT };
  }
  return null;
}

/** Whether the line compares or tests the variable, or puts it into a text. */
const usesAsValue = (name: string, text: string): boolean =>
  [
    String.raw`(?<![\w.])${name} ?(?:[!=]==|\?\?)`,
    String.raw`\bif ?\(!?${name} ?(?:[<>]|[!=]=|&&|\|\|)`,
    String.raw`(?:\breturn|[=(:]) ?!?${name} \? `,
    String.raw`\$\{${name}\}`,
  ].some((use) => new RegExp(use).test(text));

/** @param source of the function that has read. */
export function missedInRead(place: string, result: unknown, source = ""): MissedValue | null {
  // A read whose result nobody takes may only check that the pool answers.
  if (result === undefined && dropsRows(source) && !/^\s*await /.test(takenAt(place).lines[0]?.text ?? ""))
    return { place, reason: lacksReturn("read") };
  if (typeof result === "function" && /\.(?:all|get)[\s;}]*$/.test(source))
    return { place, reason: "the function of pool.read returns a method of its statement. Call it, as in all()" };
  if (Object.hasOwn(Object(result) as object, "lastInsertRowid") && source.includes(".run("))
    return { place, reason: "run() returns no rows. Call all() or get()" };
  const compared = result === undefined ? comparedWithNull(place) : undefined;
  if (compared)
    return { place: compared.place, reason: "a missing row is undefined after pool.read, not null. Write if (!row)" };
  const isMissed = (field: string): boolean =>
    takenAt(place).fields.includes(field) && !(field in (Object(result) as object));
  if (Array.isArray(result) && isMissed("rows"))
    return { place, reason: "pool.read returns the rows themselves. Write const rows = await pool.read(…)" };
  // An empty object may stand for a missing row that has a column of that name.
  if (!isMissed("value") || isDeepStrictEqual(result, {})) return null;
  return { place, reason: "pool.read returns the rows themselves, and only pool.write returns { value }" };
}

function comparedWithNull(place: string): Line | undefined {
  const { lines, name } = takenAt(place);
  const scope = name === undefined ? [] : scopeOf(name, lines);
  const isKnown = new RegExp(String.raw`\bundefined\b|!${name}\b|\b${name} ?\?`);
  if (scope.some(({ text }) => isKnown.test(text))) return undefined;
  return scope.find(({ text }) => new RegExp(String.raw`(?<![\w.])${name} ?[!=]== ?null\b`).test(text));
}

/** For the read of a worker. @param lists the rows of each statement. */
export function missedInLists(place: string, lists: readonly (readonly object[])[]): MissedValue | null {
  const taken = takenAt(place);
  const isColumn = (field = ""): boolean => hasColumn(lists, field);
  if ([...taken.fields, ...taken.fieldsOfFirst].some(isColumn)) return { place, reason: IN_LISTS };
  const found = lineWithRows(taken, lists.length, isColumn);
  return found === undefined ? null : { place: found.place, reason: IN_LISTS };
}

/** The same for the write of a worker, whose `value` has the lists. */
export function missedInWrittenLists(place: string, lists: readonly (readonly object[])[]): MissedValue | null {
  const { lines, name: whole, list, fields } = takenAt(place);
  if (fields.some((field) => field !== "" && !OF_RESULT.has(field))) return { place, reason: IN_VALUE };
  const isColumn = (field = ""): boolean => hasColumn(lists, field) || OF_DRIVERS.has(field);
  const [taken, alias = "value", first] = /\bvalue\b(?:\s*:\s*(?:(\w+)|\[(\w+)\]))?(?=\s*(?:,|$))/.exec(list) ?? [];
  const name = whole === undefined ? alias : String.raw`${whole}\.value`;
  if (whole === undefined && taken === undefined) return null;
  const stray = new RegExp(String.raw`(?<![\w.])${whole}\??\.(?!(?:${[...OF_RESULT].join("|")})\b)\w`);
  const scope = whole === undefined ? lines : scopeOf(whole, lines);
  const found =
    (whole === undefined ? undefined : scope.find(({ text }) => stray.test(text))) ??
    lineWithRows({ lines: scope, name: first === undefined ? name : undefined, first }, lists.length, isColumn);
  return found === undefined ? null : { place: found.place, reason: IN_VALUE };
}

const hasColumn = (lists: readonly (readonly object[])[], field: string): boolean =>
  !(field in []) && Object.hasOwn(lists[0]?.[0] ?? {}, field);

interface TakenLists {
  readonly lines: readonly Line[];
  /** The variable with all lists, or else the one with the first list. */
  readonly name: string | undefined;
  readonly first: string | undefined;
}

/** Returns the line that takes the lists for rows, or a list for a row. `count`: of the lists. */
function lineWithRows(
  { lines, name, first }: TakenLists,
  count: number,
  isColumn: (field?: string) => boolean,
): Line | undefined {
  const variable = name ?? first;
  if (variable === undefined) return undefined;
  const [call = ""] = lines
    .map(({ text }) => text)
    .join("\n")
    .split(/\);?$/m, 1);
  // Code that builds its statements has a reason to go through their results.
  const isOneList = name !== undefined && count === 1 && !call.includes("...");
  const asRow = new RegExp(String.raw`(?<![\w.])${variable}${name ? String.raw`(?:\[0\])?` : ""}[?!]?\.(\w+)`, "g");
  const asRows = new RegExp(
    String.raw`(?<![\w.])${variable}\.(?:length|map|filter|find|some|forEach)\b|\bof ${variable}\)`,
  );
  const scope = scopeOf(variable, lines);
  // A list is never false. TypeScript may demand such a test of it, but then the name or a later use shows the list.
  const isTakenForRow =
    first !== undefined &&
    !/s$|list|result/i.test(first) &&
    !scope.some(({ text }) => asRows.test(text) || text.includes(`${first}[`));
  const tested = new RegExp(String.raw`\bif ?\(!?${variable}\)`);
  return scope.find(
    ({ text }) =>
      [...text.matchAll(asRow)].some(([, field]) => isColumn(field)) ||
      (isOneList && asRows.test(text)) ||
      (isTakenForRow && tested.test(text)),
  );
}

/** For a route that writes while one of its reads still runs. @param place of the route. */
export function missedInHelper(place: string): MissedValue | null {
  const { lines } = takenAt(place);
  const depth = lines[0]?.text.search(/\S/) ?? 0;
  const end = lines.findIndex(({ text }, at) => at > 0 && /\S/.test(text.slice(0, depth + 1)));
  const route = end === -1 ? lines : lines.slice(0, end);
  const source = route.map(({ text }) => text).join("\n");
  if (CONCURRENT.test(source)) return null;
  const tested = route.flatMap(({ text, place: here }) => {
    const [, name, helper] = /\b(?:const|let) (\w+)(?::[^=]+)?\s*=\s*([a-z][\w.]*)\(/.exec(text) ?? [];
    return name !== undefined && new RegExp(String.raw`\bif ?\(!?${name}\b`).test(source) ? [{ here, helper }] : [];
  });
  const [first, second] = tested;
  if (first === undefined) return null;
  const helpers = tested.map(({ helper }) => `${helper}(…)`).join(" or ");
  const reason = `the route writes before its read has ended. Is an \`await\` missing before ${helpers}?`;
  return { place: second === undefined ? first.here : place, reason };
}

interface Line {
  readonly text: string;
  readonly place: string;
}

/** Returns the lines from the call on, and the variable that gets its result or its first element, or the fields that are taken from it. */
function takenAt(place: string) {
  const [, line = 1, column = 1] = /:(\d+):(\d+)$/.exec(place)?.map(Number) ?? [];
  const source = sourceAt(place)
    .split("\n", line + MAX_LINES)
    .slice(line - 1);
  // SQL may have a table with the name of the variable.
  const lines = withSubstitutions(source.join("\n"))
    .split("\n")
    .map((text, at): Line => ({ text, place: place.replace(/(?::\d+)+$/, `:${line + at}`) }));
  // A line may have several calls. After `.then` or `.catch` the variable gets something else than the result.
  const isOfCall = ({ 0: text, index }: RegExpExecArray): boolean => index < column && column <= index + text.length;
  const taken = CHAINED.test(aroundCall(place)[1]) ? undefined : lines[0]?.text.matchAll(TAKEN).find(isOfCall);
  const [, name, list = "", first, listOfFirst = ""] = taken ?? [];
  return {
    lines,
    name,
    first,
    list,
    fields: namesIn(fieldOfAwaited(place) ?? list),
    fieldsOfFirst: namesIn(listOfFirst),
  };
}

/** A rest has no name, and a default may have commas of its own. */
const namesIn = (list: string): readonly string[] =>
  list
    .replace(/[([].*/, "")
    .split(",")
    .map((part) => /^\s*(\w+)/.exec(part)?.[1] ?? "");

/** Whether the variable was declared before, as outside a `try`. */
const isAssigned = ([first]: readonly Line[]): boolean => /^\s*\w+\s*=|\btry ?\{ ?\w+\s*=/.test(first?.text ?? "");

/** Ends where the variable gets another value, or another function may have one of that name. */
function scopeOf(name: string, lines: readonly Line[]): readonly Line[] {
  const declared = new RegExp(String.raw`\b(?:const|let) (?:\[*|\{[^}]*\b)${name}\b|\b${name}\b[^=.]*=>`);
  const assigned = new RegExp(String.raw`(?:^|[;{)])\s*${name}\s*=(?![=>])`);
  if (new RegExp(String.raw`\bawait .*;\s*${name}\s*=(?![=>])`).test(lines[0]?.text ?? "")) return [];
  const depth = lines[0]?.text.search(/\S/) ?? 0;
  const closing = isAssigned(lines) ? /^\}|^\s*\}[);,]/ : /^\s*\}/;
  const hasLeft = (text: string): boolean => closing.test(text) && text.search(/\S/) < depth;
  // A function that stands on one line ends there.
  if (/=>.*\bawait .*\}\)?[;,]?\s*$/.test(lines[0]?.text ?? "") && isBalanced(lines[0]?.text ?? ""))
    return lines.slice(0, 1);
  const end = lines.findIndex(
    ({ text }, at) => at > 0 && (declared.test(text) || assigned.test(text) || hasLeft(text)),
  );
  return end === -1 ? lines : lines.slice(0, end);
}

const isBalanced = (text: string): boolean => text.split("{").length === text.split("}").length;
