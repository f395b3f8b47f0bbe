/** Finds code that takes the result of `pool.write` for its `value`, as in `if (result.changes === 0)`, which is never true. */
import { placeOfCall, traceCall } from "../../../shared/runtime/application-place.ts";

const MAX_FIELDS = 20;

/** Returns `result`. The fields of its value stay `undefined` in it, and out of its JSON, but `found` hears who reads one. */
export function watchMissedValue<Result extends { readonly value: unknown }>(
  result: Result,
  found: (field: string, place: string | null) => void,
): Result {
  const { value } = result;
  if (typeof value !== "object" || value === null) return result;
  for (const field of Array.isArray(value) ? ["length", "0"] : Object.keys(value).slice(0, MAX_FIELDS)) {
    // JavaScript itself asks for these two.
    if (field in result || field === "then" || field === "toJSON") continue;
    const get = (): undefined => void found(field, placeOfCall(traceCall(get), null));
    const set = (own: unknown): void =>
      void Object.defineProperty(result, field, { value: own, writable: true, enumerable: true });
    Object.defineProperty(result, field, { get, set, configurable: true });
  }
  return result;
}
