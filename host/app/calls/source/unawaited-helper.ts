/**
 * Finds a route or hook that takes the promise of an `async` function for its result. No error shows that: a promise passes each
 * test, and its fields are `undefined`. It knows the functions and methods that its file defines or imports, and in doubt finds nothing.
 */
import { calledMethods } from "./async-methods.ts";
import { importedNames, type CalledName } from "./imported-functions.ts";
import type { MissedValue } from "./missed-value.ts";
import { aroundCall, bareCode, sourceAt, upToEnd, withSubstitutions } from "./source-text.ts";

const ASYNC = /\basync function (\w+)|\bconst (\w+)\s*=\s*async\b/g;
const ARGUMENTS = String.raw`\((?:[^()]|\([^()]*\))*\)`;
const FIELD = String.raw`\??\.(?!then\b|catch\b|finally\b)\w`;
/** What stands before a value in an object or a list. A name before a colon is a key. */
const IN_LITERAL = String.raw`\s*[{[](?:[^()]*?[,:{[])?\s*(?!\w+\s*:)`;
/** What stands before a value that is tested, spread or made into text. */
const TAKEN = String.raw`(?:\bif ?\((?:(?:[^()]|\([^()]*\))*?(?:&&|\|\|)\s*)??|!|\.\.\.|\$\{|\bJSON\.stringify\((?:${IN_LITERAL})?)`;
/** What stands behind a value that is tested. */
const TESTED = String.raw`\s*(?:\?(?!\.)|&&|\|\|)`;

/** The beginning of a hook, of a decorator, or of a function with a name that takes the request. */
const HOOK = /\.(?:addHook|decorate)(?=\()|\b(?:function \w+|const \w+\s*=\s*(?:async\s*)?)(?=\((?:req|request)\b)/g;

/** @param place of the route. */
export function unawaitedHelper(place: string): MissedValue | null {
  const [before, behind, route] = aroundCall(place);
  return misuseFinder(place, `${before}${route}${behind}`)({ at: before.length, text: route });
}

/** The same for the hooks of a file. A check of access usually stands there, and a promise lets everybody pass. */
export function unawaitedInHooks(file: string): readonly MissedValue[] {
  const code = bareCode(file);
  const findMisuse = misuseFinder(file, code);
  return [...code.matchAll(HOOK)].flatMap(({ 0: head, index }) => {
    const at = index + head.length;
    return findMisuse({ at, text: upToEnd(code.slice(at), head.startsWith(".") ? ")" : "}") }) ?? [];
  });
}

interface Part {
  readonly at: number;
  readonly text: string;
}

/**
 * Returns a function that searches parts of a file. The search runs in the thread that serves, and a file may have hundreds of
 * hooks, so it judges each name only once.
 *
 * @param code the whole file of `place`.
 */
function misuseFinder(place: string, code: string): (part: Part) => MissedValue | null {
  const file = place.replace(/(?::\d+)+$/, "");
  const definitions = (name: string): number =>
    code.match(new RegExp(String.raw`\b(?:function|const|let|var) ${name}\b(?!\s*=\s*require\()`, "g"))?.length ?? 0;
  const own = [...code.matchAll(ASYNC)].map(([, declared, assigned]) => {
    const name = declared ?? assigned ?? "";
    return { name, isAsync: () => definitions(name) === 1 };
  });
  const imported = importedNames(file, code).map(({ name, isAsync }) => ({
    name,
    isAsync: () => definitions(name) === 0 && isAsync(),
  }));
  const known = [...own, ...imported, ...calledMethods(file, code)];
  const cleared = new Set<CalledName>();
  const source = sourceAt(file);
  return (part) => {
    const text = withSubstitutions(source.slice(part.at, part.at + part.text.length));
    for (const called of known) {
      const { name, isAsync } = called;
      if (cleared.has(called) || !text.includes(`${name}(`)) continue;
      const at = misusedAt(name, text) ?? keptInRequestAt(name, text, code);
      if (at === null) continue;
      if (isAsync()) {
        const line = source.slice(0, part.at + at).split("\n").length;
        const cure = isInPoolCall(text, at) ? NOT_ASYNC : "Write `await` before it";
        return { place: `${file}:${line}`, reason: `${name}(…) returns a promise. ${cure}` };
      }
      cleared.add(called);
    }
    return null;
  };
}

const NOT_ASYNC = "A write or read cannot await it. Remove `async` from it, or await it before pool.write or pool.read";

const isInPoolCall = (code: string, at: number): boolean =>
  [...code.slice(0, at).matchAll(/\bpool\.(?:write|read)\(/g)].some(
    ({ index }) => index + upToEnd(code.slice(index), ")").length > at,
  );

/** Returns the position of a call whose promise the code takes for a value, or asks for a field. */
function misusedAt(name: string, code: string): number | null {
  const direct = [
    String.raw`${TAKEN}${name}\(`,
    String.raw`\bconst \{[^{}]*\}\s*=\s*${name}\(`,
    String.raw`(?<![\w.])${name}${ARGUMENTS}${FIELD}`,
    String.raw`(?<![\w.]|\bawait )${name}${ARGUMENTS}${TESTED}`,
  ].join("|");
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
  const first = new RegExp(
    String.raw`(?:(${TAKEN})|(?<![\w.]))${variable}\b(${FIELD}|(?<!\bawait \w+)${TESTED})?`,
  ).exec(code);
  if (first === null || (first[1] ?? first[2]) === undefined) return false;
  // `if (loading) await loading` asks whether there is a promise.
  const awaitedNext = new RegExp(String.raw`^\)\s*\{?\s*(?:return |\w+\s*=\s*)?await ${variable}\b`);
  return first[2] !== undefined || !awaitedNext.test(code.slice(first.index + first[0].length));
}
