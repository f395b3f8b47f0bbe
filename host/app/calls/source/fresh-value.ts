/**
 * Finds a random value that a handler makes, writes, and then uses again, as an id for its response. After a takeover the handler
 * may run once more: it makes another value, and its write is not repeated. In doubt it finds nothing.
 */
import { aroundCall, behindCall, startOfFunction } from "./source-text.ts";

const DECLARED = /\b(?:const|let) (\w+)(?::[^=]+)?\s*=((?:(?!\b(?:const|let|if|for|await)\b)[^;])*)/g;
const RANDOM = /\b(?:random(?:UUID|Bytes|Int)?|nanoid|ulid|uuid(?:v?\d)?)\(/;
/** No client sees that. */
const LOGGED = /\b(?:console|log|logger)\.\w+\((?:[^()]|\([^()]*\))*\)/g;

/** Returns why the response may be wrong; `null`: it may not. @param place of a call of the pool with a request. */
export function freshValueAt(place: string): string | null {
  const [before, , call] = aroundCall(place);
  if (!call.startsWith("write") || !RANDOM.test(before)) return null;
  const [rest = "", source = ""] = behindCall(place).map((code) => code.replaceAll(LOGGED, ""));
  if (/\breplayed\b/.test(rest)) return null;
  const written = call.slice(call.indexOf(","));
  const found = [...startOfFunction(place).matchAll(DECLARED)].find(([, name = "", made = ""]) => {
    if (!RANDOM.test(made) || made.includes("=>")) return false;
    const used = new RegExp(String.raw`(?:(?<![\w.])|(?<=\.\.\.))${name}\b(?!\s*(?::|=[^=]))`);
    const isInText = new RegExp(String.raw`\$\{${name}\b`).test(source);
    return used.test(written) && (used.test(rest) || isInText);
  });
  return found === undefined
    ? null
    : `\`${found[1]}\` is random, and a takeover may run the handler again, but not its write. Return \`${found[1]}\` from the function of the write, and answer from \`value\``;
}
