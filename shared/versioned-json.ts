/** Parses JSON with a format version from a shared folder. Checks size, version and schema before it uses anything. */

export type VersionedJson<T> =
  | { readonly type: "value"; readonly value: T }
  /** A format that this program cannot read. */
  | { readonly type: "newer"; readonly version: number }
  | { readonly type: "invalid"; readonly reason: string };

/** A compiled schema. */
export interface JsonSchema<T> {
  Check(value: unknown): value is T;
  Errors(value: unknown): readonly { readonly instancePath: string; readonly message: string }[];
}

export interface JsonBounds {
  readonly maxBytes: number;
  /** The newest format that this program can read. */
  readonly newest: number;
}

export function readVersionedJson<T>(
  bytes: Buffer,
  schema: JsonSchema<T>,
  { maxBytes, newest }: JsonBounds,
): VersionedJson<T> {
  if (bytes.length > maxBytes) return { type: "invalid", reason: `it has more than ${maxBytes} bytes` };
  const value = parseJson(bytes);
  const version = formatOf(value);
  if (version === null) return { type: "invalid", reason: "it is not JSON with a format version" };
  if (version > newest) return { type: "newer", version };
  return schema.Check(value) ? { type: "value", value } : { type: "invalid", reason: describe(schema, value) };
}

/** For text that need not be JSON, such as a torn file or the answer of another program. Returns `null` if it is not. */
export function parseJson(text: string | Buffer | null): unknown {
  try {
    return text === null ? null : JSON.parse(text.toString());
  } catch {
    return null;
  }
}

function formatOf(value: unknown): number | null {
  if (typeof value !== "object" || value === null || !("format" in value)) return null;
  const { format } = value;
  return typeof format === "number" && Number.isSafeInteger(format) && format >= 1 ? format : null;
}

function describe(schema: JsonSchema<unknown>, value: unknown): string {
  const [first] = schema.Errors(value);
  return first ? `${first.instancePath || "/"} ${first.message}` : "it does not match its schema";
}
