/**
 * Finds a route that takes the promise of an `async` function for its result. No error shows that: a promise passes each
 * test, and its fields are `undefined`. It knows the functions that the file of the route defines or imports, and in doubt finds nothing.
 */
import { importedNames } from "./imported-functions.ts";
import type { MissedValue } from "./missed-value.ts";
import { aroundCall, sourceAt } from "./source-text.ts";

const ASYNC = /\basync function (\w+)|\bconst (\w+)\s*=\s*async\b/g;
const ARGUMENTS = String.raw`\((?:[^()]|\([^()]*\))*\)`;
const FIELD = String.raw`\??\.(?!then\b|catch\b|finally\b)\w`;

/** @param place of the route. */
export function unawaitedHelper(place: string): MissedValue | null {
  const [before, behind, route] = aroundCall(place);
  const code = `${before}${route}${behind}`;
  const definitions = (name: string): number =>
    code.match(new RegExp(String.raw`\b(?:function|const|let|var) ${name}\b(?!\s*=\s*require\()`, "g"))?.length ?? 0;
  const own = [...code.matchAll(ASYNC)].map(([, declared, assigned]) => {
    const name = declared ?? assigned ?? "";
    return { name, isAsync: () => definitions(name) === 1 };
  });
  const imported = importedNames(place, route).filter(({ name }) => definitions(name) === 0);
  for (const { name, isAsync } of [...own, ...imported]) {
    const at = misusedAt(name, route);
    if (at === null || !isAsync()) continue;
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
