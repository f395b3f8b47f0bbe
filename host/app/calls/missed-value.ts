/**
 * Finds code that mixes up the results of the pool: that of a write has a `value`, and that of a read is the value. The
 * results stay as they are, also in JSON, because programs may rely on them.
 */
import { placeOfCall, traceCall } from "../../../shared/runtime/application-place.ts";
import { sourceAt } from "./source-text.ts";

type Found = (field: string, place: string | null) => void;

const MAX_FIELDS = 20;
/** So far from a write its result is tested. */
const MAX_LINES = 30;

/** `found` hears who reads a field of the value in the result, as in `if (result.changes === 0)`. */
export function watchWriteResult(result: { readonly value: unknown }, found: Found): void {
  const { value } = result;
  if (typeof value !== "object" || value === null) return;
  for (const field of Array.isArray(value) ? ["length", "0"] : Object.keys(value).slice(0, MAX_FIELDS))
    // JavaScript itself asks for these two.
    if (field !== "then" && field !== "toJSON") watchField(result, field, found);
}

/** `found` hears who takes `value` from rows, or from a row without such a column. */
export function watchReadResult(result: unknown, found: Found): void {
  if (typeof result !== "object" || result === null || !Object.isExtensible(result)) return;
  if (Array.isArray(result) || Object.getPrototypeOf(result) === null) watchField(result, "value", found);
}

function watchField(result: object, field: string, found: Found): void {
  if (field in result) return;
  const get = (): void => found(field, placeOfCall(traceCall(get), null));
  const set = (own: unknown): void =>
    void Object.defineProperty(result, field, { value: own, writable: true, enumerable: true });
  Object.defineProperty(result, field, { get, set, configurable: true });
}

/** Returns where the code asks `if (!result)` after the write at `place`, which is never true; `null`: nowhere. */
export function placeOfTest(place: string): string | null {
  const line = Number(/:(\d+):\d+$/.exec(place)?.[1]);
  const lines = sourceAt(place)
    .split("\n", line + MAX_LINES)
    .slice(line - 1);
  const name = /\bconst (\w+)\s*=\s*await [\w.]*write\(/.exec(lines[0] ?? "")?.[1];
  if (name === undefined) return null;
  const isTest = (text: string): boolean => new RegExp(String.raw`\bif ?\(!?${name}\)`).test(text);
  // Another function may have a variable of that name.
  const at = lines.findIndex((text, index) => isTest(text) || (index > 0 && text.includes(`const ${name} `)));
  return isTest(lines[at] ?? "") ? place.replace(/(?::\d+)+$/, `:${line + at}`) : null;
}
