/**
 * Finds a route or hook that takes the promise of an `async` function for its result. No error shows that: a promise passes each
 * test, and its fields are `undefined`. It knows the functions that its file defines or imports, and in doubt finds nothing.
 */
import { importedNames } from "./imported-functions.ts";
import type { MissedValue } from "./missed-value.ts";
import { aroundCall, bareCode, sourceAt } from "./source-text.ts";

const ASYNC = /\basync function (\w+)|\bconst (\w+)\s*=\s*async\b/g;
const ARGUMENTS = String.raw`\((?:[^()]|\([^()]*\))*\)`;
const FIELD = String.raw`\??\.(?!then\b|catch\b|finally\b)\w`;

/** The beginning of a hook, of a decorator, or of a function with a name that takes the request. */
const HOOK = /\.(?:addHook|decorate)(?=\()|\b(?:function \w+|const \w+\s*=\s*(?:async\s*)?)(?=\((?:req|request)\b)/g;

/** @param place of the route. */
export function unawaitedHelper(place: string): MissedValue | null {
  const [before, behind, route] = aroundCall(place);
  return findMisuse(place, `${before}${route}${behind}`, { at: before.length, text: route });
}

/** The same for the hooks of a file. A check of access usually stands there, and a promise lets everybody pass. */
export function unawaitedInHooks(file: string): readonly MissedValue[] {
  const code = bareCode(file);
  return [...code.matchAll(HOOK)].flatMap(({ 0: head, index }) => {
    const at = index + head.length;
    return findMisuse(file, code, { at, text: upToEnd(code.slice(at), head.startsWith(".") ? ")" : "}") }) ?? [];
  });
}

/** Returns the code before that bracket closes all others. A function without a block ends with its statement. */
function upToEnd(code: string, closing: string): string {
  let depth = 0;
  for (const { 0: token, index } of code.matchAll(/[(){};]/g)) {
    if (token !== ";") depth += "({".includes(token) ? 1 : -1;
    if (depth <= 0 && (token === closing || token === ";")) return code.slice(0, index);
  }
  return "";
}

/** @param code the whole file of `place`, of which only `part` is searched. */
function findMisuse(
  place: string,
  code: string,
  part: { readonly at: number; readonly text: string },
): MissedValue | null {
  const definitions = (name: string): number =>
    code.match(new RegExp(String.raw`\b(?:function|const|let|var) ${name}\b(?!\s*=\s*require\()`, "g"))?.length ?? 0;
  const own = [...code.matchAll(ASYNC)].map(([, declared, assigned]) => {
    const name = declared ?? assigned ?? "";
    return { name, isAsync: () => definitions(name) === 1 };
  });
  const imported = importedNames(place, part.text).filter(({ name }) => definitions(name) === 0);
  for (const { name, isAsync } of [...own, ...imported]) {
    const at = misusedAt(name, part.text) ?? keptInRequestAt(name, part.text, code);
    if (at === null || !isAsync()) continue;
    const line = sourceAt(place)
      .slice(0, part.at + at)
      .split("\n").length;
    return {
      place: `${place.replace(/(?::\d+)+$/, "")}:${line}`,
      reason: `${name}(…) returns a promise. Write \`await\` before it`,
    };
  }
  return null;
}

/** Returns the position of a call whose promise the code tests, or asks for a field. */
function misusedAt(name: string, code: string): number | null {
  const direct = String.raw`\bif ?\(!?${name}\(|\bconst \{[^{}]*\}\s*=\s*${name}\(|(?<![\w.])${name}${ARGUMENTS}${FIELD}`;
  const kept = code.matchAll(new RegExp(String.raw`\b(?:const|let) (\w+)(?::[^=]+)?\s*=\s*${name}\(`, "g"));
  const found =
    new RegExp(direct).exec(code) ??
    [...kept].find((call) => isMisused(call[1] ?? "", code.slice(call.index + call[0].length)));
  return found?.index ?? null;
}

/** As in `request.user = login(request)`. Routes use such a field, so only an `await` of it in the file shows that a promise is meant. */
function keptInRequestAt(name: string, code: string, file: string): number | null {
  const calls = code.matchAll(new RegExp(String.raw`\b(?:req|request)\.(\w+)\s*=\s*${name}${ARGUMENTS}(?!\s*\.)`, "g"));
  const isAwaited = (field = ""): boolean =>
    new RegExp(String.raw`\bawait \w+\.${field}\b(?!\??\.)|\.${field}\??\.then\(`).test(file);
  return [...calls].find(([, field]) => !isAwaited(field))?.index ?? null;
}

/** Only the first use counts, because a later one may be of another variable with that name. */
function isMisused(variable: string, code: string): boolean {
  const first = new RegExp(String.raw`(\bif ?\(!?)?(?<![\w.])${variable}\b(${FIELD})?`).exec(code);
  return (first?.[1] ?? first?.[2]) !== undefined;
}
