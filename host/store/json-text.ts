/** JSON of a value that an application hands over. */

/** As `JSON.stringify`. @throws {TypeError} also for a promise, of which JSON would silently make `{}` */
export function jsonText(value: unknown): string | undefined {
  const text = JSON.stringify(value) as string | undefined;
  // Only then: a replacer makes every value slower.
  if (text?.includes("{}") === true) JSON.stringify(value, refusePromise);
  return text;
}

function refusePromise(name: string, value: unknown): unknown {
  if (!(value instanceof Promise)) return value;
  throw new TypeError(`${name === "" ? "The value" : `\`${name}\``} is a promise. Is an \`await\` missing?`);
}
