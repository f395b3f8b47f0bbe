/**
 * Generates values that a JSON schema accepts, and some that it does not. An unknown keyword in a schema fails the
 * test.
 */
import * as fc from "fast-check";
import type { TSchema } from "typebox";
import { Compile } from "typebox/compile";
import { unreachable } from "../../../shared/errors.ts";

export interface JsonSchema {
  readonly type?: "string" | "integer" | "number" | "boolean" | "null" | "array" | "object";
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly JsonSchema[];
  readonly pattern?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly items?: JsonSchema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | JsonSchema;
  readonly patternProperties?: Readonly<Record<string, JsonSchema>>;
  readonly description?: string;
  /** Values that are valid for the server. */
  readonly examples?: readonly unknown[];
}

const KNOWN: ReadonlySet<string> = new Set<keyof JsonSchema>([
  "type",
  "const",
  "enum",
  "anyOf",
  "pattern",
  "minLength",
  "maxLength",
  "minimum",
  "maximum",
  "items",
  "minItems",
  "maxItems",
  "properties",
  "required",
  "additionalProperties",
  "patternProperties",
  "description",
  "examples",
]);

const MAX_ITEMS = 4;

const validators = new WeakMap<JsonSchema, { Check(value: unknown): boolean }>();

export function accepts(schema: JsonSchema, value: unknown): boolean {
  const validator = validators.get(schema) ?? Compile(schema as TSchema);
  validators.set(schema, validator);
  return validator.Check(value);
}

/**
 * @param seen Texts that are valid for the server, most useful first. They are often used where the schema accepts
 * them.
 */
export function arbitraryOf(schema: JsonSchema, seen: readonly string[]): fc.Arbitrary<unknown> {
  const strange = Object.keys(schema).filter((word) => !KNOWN.has(word));
  if (strange.length > 0) throw new Error(`the generator does not know ${strange.join(", ")}: teach it`);
  const inner = (one: JsonSchema): fc.Arbitrary<unknown> => arbitraryOf(one, seen);
  if (schema.const !== undefined) return fc.constant(schema.const);
  if (schema.enum) return fc.constantFrom(...schema.enum);
  if (schema.anyOf) return fc.oneof(...schema.anyOf.map(inner));
  switch (schema.type) {
    case "null":
      return fc.constant(null);
    case "boolean":
      return fc.boolean();
    case "integer":
    case "number":
      return fc.integer({ min: schema.minimum ?? -1000, max: schema.maximum ?? 1000 });
    case "string":
      return textOf(schema, seen);
    case "array": {
      const least = schema.minItems ?? 0;
      const most = Math.min(schema.maxItems ?? Infinity, least + MAX_ITEMS);
      return fc.array(inner(schema.items ?? {}), { minLength: least, maxLength: most });
    }
    case "object":
      return objectOf(schema, inner);
    case undefined:
      return fc.jsonValue();
    default:
      return unreachable(schema.type);
  }
}

function textOf(schema: JsonSchema, seen: readonly string[]): fc.Arbitrary<string> {
  const { pattern, minLength = 0, maxLength = 40 } = schema;
  const fresh =
    pattern === undefined
      ? fc.string({ unit: "binary", minLength, maxLength: Math.min(maxLength, minLength + 40) })
      : fc.stringMatching(new RegExp(pattern));
  const known = (schema.examples ?? []).filter((text) => typeof text === "string");
  const fitting = [...known, ...seen].filter((text) => accepts(schema, text));
  const [first = fresh, any = fresh] = [fitting.slice(0, 1), fitting].map((texts) =>
    texts.length === 0 ? undefined : fc.constantFrom(...texts),
  );
  return fc
    .oneof({ weight: 8, arbitrary: first }, { weight: 2, arbitrary: any }, { weight: 1, arbitrary: fresh })
    .filter((text) => accepts(schema, text));
}

function objectOf(schema: JsonSchema, inner: (one: JsonSchema) => fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  const { properties = {}, required = [], patternProperties } = schema;
  const [values] = Object.values(patternProperties ?? {});
  if (values !== undefined) return fc.dictionary(fc.string(), inner(values), { maxKeys: MAX_ITEMS });
  const members = Object.fromEntries(Object.entries(properties).map(([name, one]) => [name, inner(one)]));
  return fc.record(members, { requiredKeys: [...required] });
}
