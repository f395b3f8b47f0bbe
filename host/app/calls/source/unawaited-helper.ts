/**
 * Finds a route that takes the promise of an `async` function for its result. No error shows that: a promise passes each
 * test, and its fields are `undefined`. It knows only the functions in the file of the route, and in doubt finds nothing.
 */
import type { MissedValue } from "./missed-value.ts";
import { aroundCall, sourceAt } from "./source-text.ts";

const ASYNC = /\basync function (\w+)|\bconst (\w+)\s*=\s*async\b/g;
const ARGUMENTS = String.raw`\((?:[^()]|\([^()]*\))*\)`;
const FIELD = String.raw`\??\.(?!then\b|catch\b|finally\b)\w`;

/** @param place of the route. */
export function unawaitedHelper(place: string): MissedValue | null {
  const [before, behind, route] = aroundCall(place);
  const code = `${before}${route}${behind}`;
  for (const [, declared, assigned] of code.matchAll(ASYNC)) {
    const name = declared ?? assigned ?? "";
    const at = misusedAt(name, route);
    if (at === null || code.match(new RegExp(String.raw`\b(?:function|const|let|var) ${name}\b`, "g"))?.length !== 1)
      continue;
    const line = sourceAt(place)
      .slice(0, before.length + at)
      .split("\n").length;
    return {
      place: place.replace(/(?::\d+)+$/, `:${line}`),
      reason: `${name}(…) returns a promise. Write \`await\` before it`,
    };
  }
  return null;
}

/** Returns the position of a call whose promise the code tests, or asks for a field. */
function misusedAt(name: string, code: string): number | null {
  const direct = String.raw`\bif ?\(!?${name}\(|\bconst \{[^{}]*\}\s*=\s*${name}\(|(?<![\w.])${name}${ARGUMENTS}${FIELD}`;
  const kept = code.matchAll(new RegExp(String.raw`\bconst (\w+)(?::[^=]+)?\s*=\s*${name}\(`, "g"));
  const found =
    new RegExp(direct).exec(code) ??
    [...kept].find((call) => isMisused(call[1] ?? "", code.slice(call.index + call[0].length)));
  return found?.index ?? null;
}

/** Only the first use counts, because a later one may be of another variable with that name. */
function isMisused(variable: string, code: string): boolean {
  const first = new RegExp(String.raw`(\bif ?\(!?)?(?<![\w.])${variable}\b(${FIELD})?`).exec(code);
  return (first?.[1] ?? first?.[2]) !== undefined;
}
