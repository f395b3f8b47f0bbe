/** Warns of a slip in code that has no log, through the output of the process. Names each line of the application once. */
import { nearestPlace, withLongStacks } from "../../../../shared/runtime/application-place.ts";

/** A place takes some time to find, and clients may cause a slip for ever. */
const MAX_LOOKUPS = 1000;
const MAX_TOPICS = 1000;
const topics = new Map<string, { lookups: number; readonly places: Set<string | null> }>();

/**
 * @param topic has its own limit of lookups, so that a frequent slip hides no other one.
 * @param text gets ` at <file and line>`, or nothing if the place is not known.
 */
export function warnAtPlace(topic: string, text: (at: string) => string): void {
  if (!topics.has(topic) && topics.size >= MAX_TOPICS) return;
  const told = topics.getOrInsertComputed(topic, () => ({ lookups: 0, places: new Set() }));
  if ((told.lookups += 1) > MAX_LOOKUPS) return;
  const place = withLongStacks(() => nearestPlace(new Error(topic)));
  if (told.places.has(place)) return;
  told.places.add(place);
  process.emitWarning(text(place === null ? "" : ` at ${place}`));
}

/** No error, because a program may pass a larger object, such as the query of a request. */
export function warnOfUnknownOption(call: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== "object" || options === null) return;
  const name = Object.keys(options).find((option) => !known.includes(option));
  if (name === undefined) return;
  const quoted = JSON.stringify(name.slice(0, 100));
  warnAtPlace(call, (at) => `${call} ignores the option ${quoted}${at}. It knows ${known.join(", ")}`);
}
