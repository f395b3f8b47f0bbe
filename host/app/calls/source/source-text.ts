/** Reads the source of an application around a place of a stack. It has no parser, and in doubt returns too little. */
import { textOf } from "../../../../shared/runtime/application-files.ts";

const TEXT_OR_COMMENT = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`|\/\/.*|\/\*[^]*?\*\//g;
const TOKEN = /[\w$.]+|\S/g;
const STATEMENT = /^(?:if|else|try|catch|finally|for|while|do|switch)$/;
/** A bundle would keep the thread busy. */
const MAX_LETTERS = 200_000;

/** Returns the whole file of a place; empty if it cannot be read. */
export const sourceAt = (place: string): string => textOf(place.replace(/(?::\d+)+$/, ""));

/** Returns the place of the only line in the file of `place` that defines a property of that name; otherwise `place`. */
export function placeOfProperty(place: string, name: string): string {
  const source = sourceAt(place);
  if (source.length > MAX_LETTERS) return place;
  const isDefinition = (line: string): boolean =>
    /^\s*(?:async\s+)?(["']?)(.+?)\1\s*(?::|\(.*\{\s*$)/.exec(line)?.[2] === name;
  const [found, other] = source.split("\n").flatMap((line, at) => (isDefinition(line) ? [at + 1] : []));
  return found === undefined || other !== undefined ? place : place.replace(/(?::\d+)+$/, `:${found}`);
}

/** A call of `prepare` that is a whole statement, so that nothing can run what it returns. */
const LONE_PREPARE = /[{;}]\s*\w+\.prepare\([^()]*\)(?!\s*[.?[])/;
const NAMED_PREPARE = /\b(?:const|let) (\w+)\s*=\s*\w+\.prepare\([^()]*\)(?!\s*[.?[])/g;
const UNCALLED = /[{;}]\s*\w+(?:\.prepare\([^()]*\))?\s*\.(?:run|iterate\([^()]*\))\s*[;}]/;

/** Returns whether the text of a function prepares a statement and drops it. */
export function dropsStatement(source: string): boolean {
  const code = source.replaceAll(TEXT_OR_COMMENT, " ");
  const isUnused = ([, name]: RegExpExecArray): boolean =>
    code.split(/\.\w+|\W/).filter((word) => word === name).length === 1;
  return LONE_PREPARE.test(code) || UNCALLED.test(code) || [...code.matchAll(NAMED_PREPARE)].some(isUnused);
}

/** A query that is a whole statement, and the last one of its function. */
const LAST_QUERY = /[{;}]\s*\w+\s*\.prepare\([^()]*\)\s*\.(?:all|get)\((?:[^()]|\([^()]*\))*\)[\s;]*\}$/;

/** Returns whether the text of a function ends with a query whose rows it drops. */
export const dropsRows = (source: string): boolean => LAST_QUERY.test(source.replaceAll(TEXT_OR_COMMENT, " "));

const RUN = String.raw`\w+\s*\.prepare\([^()]*\)\s*\.run\((?:[^()]|\([^()]*\))*\)`;
const FIELD_OF_RUN = new RegExp(String.raw`${RUN}[?!]?\.(\w+)|\{\s*(\w+)[^{}]*\}\s*=\s*${RUN}\s*[;}]`, "g");

/** Returns a field that the text of a function takes from the result of `run()`, which lacks it; `null`: none. */
export const strayFieldOfRun = (source: string): string | null =>
  source
    .replaceAll(TEXT_OR_COMMENT, " ")
    .matchAll(FIELD_OF_RUN)
    .map(([, field, listed]) => field ?? listed ?? "")
    .find((field) => field !== "changes" && field !== "lastInsertRowid") ?? null;

/** Returns the file of a place with spaces for its texts and comments, and where the place is in it. */
function codeAt(place: string): { readonly bare: string; readonly at: number } {
  const [, line, column] = /:(\d+):(\d+)$/.exec(place)?.map(Number) ?? [];
  const source = sourceAt(place);
  if (line === undefined || column === undefined || source.length > MAX_LETTERS) return { bare: "", at: 0 };
  const at = source.split("\n", line - 1).reduce((sum, text) => sum + text.length + 1, column - 1);
  return { bare: source.replaceAll(TEXT_OR_COMMENT, blank), at };
}

const blank = (text: string): string => text.replaceAll(/[^\n]/g, " ");
const SUBSTITUTION = /(?<!\\)(\$\{[^{}`]*\})/;

/** Replaces texts and comments by spaces, but keeps each `${…}` of a template. */
export const withSubstitutions = (source: string): string =>
  source.replaceAll(TEXT_OR_COMMENT, (text) =>
    (text.startsWith("`") ? text.split(SUBSTITUTION) : [text])
      .map((part, at) => (at % 2 === 0 ? blank(part) : part.replaceAll(TEXT_OR_COMMENT, blank)))
      .join(""),
  );

export const bareCode = (file: string): string => codeAt(`${file}:1:1`).bare;

/** Returns the code before and behind the call at a place, and the call itself, without texts and comments. */
export function aroundCall(place: string): readonly [before: string, behind: string, call: string] {
  const { bare, at } = codeAt(place);
  const call = bare.slice(at);
  let depth = 0;
  const end = [...call.matchAll(/[()]/g)].find(([bracket]) => (depth += bracket === "(" ? 1 : -1) === 0);
  return [bare.slice(0, at), end === undefined ? "" : call.slice(end.index + 1), call.slice(0, end?.index ?? 0)];
}

/** Returns `field` for a call in `(await call(…)).field`; otherwise `null`. */
export function fieldOfAwaited(place: string): string | null {
  const [before, behind] = aroundCall(place);
  return /[^\w$>)\]]\(\s*await [\w.]*$/.test(before) ? (/^\s*\)\??\.(\w+)/.exec(behind)?.[1] ?? null) : null;
}

/** Returns `field` for a call in `await call(…).field`, where the `await` belongs to that field; otherwise `null`. */
export function fieldOfPromise(place: string): string | null {
  const [before, behind] = aroundCall(place);
  return /\bawait [\w.]*$/.test(before)
    ? (/^\s*\??\.(?!(?:then|catch|finally)\b)(\w+)/.exec(behind)?.[1] ?? null)
    : null;
}

/** What stands behind a call whose promise goes on to another function. */
export const CHAINED = /^\s*\.(?:then|catch|finally)\b/;

/** Returns whether the whole result of a call is a condition, as in `if (!(await call(…)))` and `(await call(…)) ?? …`. */
export function isTested(place: string): boolean {
  const [before, behind] = aroundCall(place);
  if (CHAINED.test(behind) || /^\s*\)(?:\s*\??\.|\[)/.test(behind)) return false;
  if (/(?:\bif ?\(|!)[\s(]*await [\w.]*$/.test(before)) return true;
  return /[^\w$>)\]]\(\s*await [\w.]*$/.test(before) && /^\s*\)\s*(?:\?|[!=]=|[<>]|&&|\|\|)/.test(behind);
}

/** Returns the code that would have run after the place, up to the end of its function and without inner functions. */
export function restOfFunction(place: string): string {
  const { bare, at } = codeAt(place);
  const code = flattened(bare);
  const before = withoutBlocks(code.slice(0, at));
  // What follows an arrow function without a block belongs to another function.
  if (before.split(/[{;]/).at(-1)?.includes("=>")) return "";
  return withoutBlocks(code.slice(at)).split(/[{}]/, 1)[0] ?? "";
}

/** The same for the code that has run before the place. */
export function startOfFunction(place: string): string {
  const { bare, at } = codeAt(place);
  const before = withoutBlocks(flattened(bare).slice(0, at));
  const isInBlock = before.includes("{") && before.split(/[{;]/).at(-1)?.includes("=>") !== true;
  return isInBlock ? before.slice(before.lastIndexOf("{") + 1) : "";
}

/** Returns what follows the call at a place in its function: without texts and comments, and with them. */
export function behindCall(place: string): readonly [code: string, source: string] {
  const [before, , call] = aroundCall(place);
  const from = before.length + call.length;
  const code = flattened(codeAt(place).bare).slice(from);
  let depth = 0;
  const end = [...code.matchAll(/[{}]/g)].find(([brace]) => (depth += brace === "{" ? 1 : -1) < 0)?.index ?? 0;
  return [code.slice(0, end), sourceAt(place).slice(from, from + end)];
}

/** Leaves only the braces of functions. Those of `if`, `try` and their like become semicolons, and those of objects spaces. */
function flattened(code: string): string {
  /** For each open bracket: what stands for it; `null`: it stays. */
  const open: (string | null)[] = [];
  let forNext: string | null = null;
  return code.replaceAll(TOKEN, (token) => {
    if (token === "(" || token === "{") open.push(forNext);
    const replacement = token === ")" || token === "}" ? open.pop() : forNext;
    if (STATEMENT.test(token) || (token === ")" && replacement === ";")) forNext = ";";
    else forNext = "(,=:[".includes(token) ? " " : null;
    return token === "{" || token === "}" ? (replacement ?? token) : token;
  });
}

/** Returns the code before that bracket closes all others. A function without a block ends with its statement. */
export function upToEnd(code: string, closing: string): string {
  let depth = 0;
  for (const { 0: token, index } of code.matchAll(/[(){};]/g)) {
    if (token !== ";") depth += "({".includes(token) ? 1 : -1;
    if (depth <= 0 && (token === closing || token === ";")) return code.slice(0, index);
  }
  return "";
}

export function withoutBlocks(code: string): string {
  const outer = code.replaceAll(/\{[^{}]*\}/g, "");
  return outer === code ? code : withoutBlocks(outer);
}
