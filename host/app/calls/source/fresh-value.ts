/**
 * Finds a variable of a handler that would have another value after a takeover. The handler may then run once more, but the function
 * of its write does not: a random value is another one, and what that function sets stays empty. The same holds for a step of a job.
 * In doubt it finds nothing.
 */
import { aroundCall, behindCall, startOfFunction, withSubstitutions } from "./source-text.ts";

const DECLARED = /\b(?:const|let) (\w+)(?::[^=;]+)?\s*(?:=((?:(?!\b(?:const|let|if|for|await)\b)[^;])*))?/g;
const RANDOM = /\b(?:random(?:UUID|Bytes|Int)?|nanoid|ulid|uuid(?:v?\d)?)\(/;
const TIME = /\bDate\.now\(|\bnew Date\(\)/;
/** A handler may well compare with the time after its write, so a time counts only in a response that calculates nothing. */
const RESPONSE = /(?:\breturn\b|\.(?:send|redirect)\()[^;\n]*/g;
const CALCULATES = /[<>]|\s-\s/;
/** No client sees that. */
const LOGGED = /\b(?:console|log|logger)\.\w+\((?:[^()]|\([^()]*\))*\)/g;

const FUNCTION = /(?:=>|\bfunction\b)[^]*/;

const ON_REPLY =
  /(?<![\w.])(?:reply|rep|res|response)\s*\.(?:code|status|send|headers?|type|redirect|(?:set|clear)Cookie|cookie)(?=\()/;
const ON_SESSION = /(?<![\w.])(?:request|req)\.session\.(?:set(?=\()|\w+(?=\s*=(?![=>])))/;
/** A throw leaves the key unused, so the function runs again. */
const BEFORE_THROW = /(?<![\w.])(?:reply|rep|res|response)(?:\s*\.\w+\((?:[^()]|\([^()]*\))*\))+[;\s]*throw\b/g;

/** Returns why the response may be wrong; `null`: it may not. @param place of a call of the pool with a request. */
export function freshValueAt(place: string): string | null {
  const [before, , call] = aroundCall(place);
  if (!call.startsWith("write")) return null;
  const [rest = "", source = ""] = behindCall(place).map((code) => code.replaceAll(LOGGED, ""));
  if (/\breplayed\b/.test(rest)) return null;
  const written = call.slice(call.indexOf(","));
  // The name of the write stands before its function, and the handler makes it each time.
  const [inside = ""] = FUNCTION.exec(written) ?? [];
  const start = before.slice(before.lastIndexOf("\n"));
  const declared = [...startOfFunction(place).matchAll(DECLARED)];
  for (const [, name = "", made = ""] of declared) {
    const used = useOf(name);
    if (!isUsedIn(name, rest, source) || isBoundAnew(name, start, rest)) continue;
    const cure = `Return \`${name}\` from the function of the write, and answer from \`value\``;
    if (isSetIn(inside, name)) return `${setsText(name)}. ${cure}`;
    if (RANDOM.test(made) && !made.includes("=>") && used.test(written))
      return `\`${name}\` is random, and a takeover may run the handler again, but not its write. ${cure}`;
    if (TIME.test(made) && !made.includes("=>") && used.test(written) && isInResponse(used, source))
      return `\`${name}\` comes from the time, and a takeover may run the handler again, but not its write. ${cure}`;
  }
  const own = declared.map(([, name = ""]) => name).filter((name) => !isBoundAnew(name, start, rest));
  const field = usedField(inside, withSubstitutions(source), own, /^write\(\s*(\w+)/.exec(call)?.[1]);
  if (field !== undefined) return `${setsText(field)}. Return it from that function, and answer from \`value\``;
  return answersInside(inside);
}

/** A replay has neither the status nor the cookies that the function of a write sets: its 409 becomes a 200. */
function answersInside(inside: string): string | null {
  const [used] = ON_REPLY.exec(inside.replaceAll(BEFORE_THROW, "")) ?? ON_SESSION.exec(inside) ?? [];
  if (used === undefined) return null;
  return `the function of the write uses \`${used.replaceAll(/\s/g, "")}\`, and a repeated request gets its answer without that function. Return the outcome from it, and do this after the write, from \`value\``;
}

/** Returns a variable or field that a step sets for the rest of its job; `null`: none. The next attempt skips that step. */
export function setByStepAt(place: string): string | null {
  const [before, , call] = aroundCall(place);
  const [rest = "", source = ""] = behindCall(place).map((code) => code.replaceAll(LOGGED, ""));
  const [inside = ""] = FUNCTION.exec(call) ?? [];
  const start = before.slice(before.lastIndexOf("\n"));
  const own = [...startOfFunction(place).matchAll(DECLARED)]
    .map(([, name = ""]) => name)
    .filter((name) => !isBoundAnew(name, start, rest));
  const variable = own.find((name) => isSetIn(inside, name) && isUsedIn(name, rest, source));
  return variable ?? usedField(inside, withSubstitutions(source), [...own, "data"]) ?? null;
}

const useOf = (name: string): RegExp => new RegExp(String.raw`(?:(?<![\w.])|(?<=\.\.\.))${name}\b(?!\s*(?::|=[^=]))`);

/** `source` has the texts that `code` lacks. */
const isUsedIn = (name: string, code: string, source: string): boolean =>
  useOf(name).test(code) || new RegExp(String.raw`\$\{${name}\b`).test(source);

const setsText = (name: string): string =>
  `the function of the write sets \`${name}\`, and a takeover may run the handler again without that function`;

const SET_FIELD =
  /(?<![\w.])(\w+(?:\.\w+)+)(?:\s*(?:[-+]|\|\||\?\?)?=(?![=>])|\+\+|\.push\()|(?<![\w.])([\w.]+)\[[^\]]*\]\s*=(?![=>])|\bObject\.assign\(([\w.]+)/g;

/**
 * Returns a field that the function of a write sets in an object of the handler, and that the code behind it uses, by itself
 * or with its object. The request as a whole does not count: each call of the pool takes it.
 */
function usedField(inside: string, rest: string, own: readonly string[], request?: string): string | undefined {
  const uses = (path: string, end: string): boolean =>
    new RegExp(String.raw`(?:(?<![\w.])|(?<=\.\.\.))${RegExp.escape(path)}\b${end}`).test(rest);
  const fields = [...inside.matchAll(SET_FIELD)].map(
    ([, field, indexed, assigned]) => field ?? indexed ?? assigned ?? "",
  );
  return fields.find((field) => {
    const [root = "", ...parts] = field.split(".");
    if ((root !== request && !own.includes(root)) || isBoundAnew(root, "", inside)) return false;
    const objects = parts.map((_, at) => [root, ...parts.slice(0, at)].join(".")).filter((path) => path !== request);
    const asWhole = String.raw`(?!\s*(?::|\??\.))`;
    return (field !== request && uses(field, String.raw`(?!\s*:)`)) || objects.some((path) => uses(path, asWhole));
  });
}

const isInResponse = (used: RegExp, source: string): boolean =>
  withSubstitutions(source)
    .matchAll(RESPONSE)
    .some(([response]) => used.test(response) && !CALCULATES.test(response));

/** Whether the name gets the result of the write, or stands for something else after it. `start`: the line up to the call. */
const isBoundAnew = (name: string, start: string, rest: string): boolean =>
  new RegExp(String.raw`\b${name}\s*\}?\s*=[\s(]*await [\w.]*$`).test(start) ||
  new RegExp(
    String.raw`(?<![\w.])${name}\s*=(?![=>])|\b(?:const|let) [[{\w\s,:]*\b${name}\b|\b${name}\b[\w\s,]*\)?\s*=>`,
  ).test(rest);

/** The function may have a variable of that name itself. */
const isSetIn = (code: string, name: string): boolean =>
  new RegExp(String.raw`(?<![\w.])${name}(?:\s*(?:[-+]|\|\||\?\?)?=(?![=>])|\+\+|\.push\()`).test(code) &&
  !new RegExp(String.raw`\b(?:const|let|var) (?:[[{][^=]*)?\b${name}\b`).test(code);
