/** Encodes and decodes the payloads of fence, release and format records: JSON, so that people can read them. Ignores unknown fields. */
import { Type, type Static, type TSchema } from "typebox";
import { SchemaCheck } from "../../schema-check.ts";
import type { FencePayload, FormatPayload, ReleasePayload } from "./record.ts";
import { Count, Hex128, Hex256, Id, orNull } from "./stored-fields.ts";

const MAX_PAYLOAD_BYTES = 1024 * 1024;

const fence = new SchemaCheck(
  Type.Object({
    previous: orNull(Type.Object({ slot: Count, id: Hex128, hash: Hex256 })),
    schema: Type.Array(Type.String()),
    reason: Type.Union([
      Type.Literal("start"),
      Type.Literal("cold"),
      Type.Literal("order"),
      Type.Literal("switchover"),
    ]),
    orderedBy: orNull(Id),
    cause: Type.String(),
    votes: Type.Array(
      Type.Object({
        by: Id,
        verdict: Type.String(),
        standsFor: Type.Optional(Id),
        seenAtMs: Type.Optional(Type.Number()),
      }),
    ),
    phases: Type.Optional(Type.Record(Type.String(), Type.Number())),
    wallMs: Type.Number(),
    givesUpFrom: Type.Optional(Count),
  }),
);
const release = new SchemaCheck(Type.Object({ successor: orNull(Id), cause: Type.String() }));
const format = new SchemaCheck(Type.Object({ writeVersion: Type.Integer({ minimum: 1 }) }));

interface Checked<T extends TSchema> {
  Check(value: unknown): value is Static<T>;
}

export const decodeFence = (bytes: Buffer): FencePayload => decodeJson(bytes, fence, "fence") as FencePayload;
export const decodeRelease = (bytes: Buffer): ReleasePayload => decodeJson(bytes, release, "release") as ReleasePayload;
export const decodeFormat = (bytes: Buffer): FormatPayload => decodeJson(bytes, format, "format") as FormatPayload;

export function encodeJson(payload: FencePayload | ReleasePayload | FormatPayload): Buffer {
  return Buffer.from(JSON.stringify(payload), "utf8");
}

function decodeJson<T extends TSchema>(bytes: Buffer, schema: Checked<T>, what: string): Static<T> {
  if (bytes.length > MAX_PAYLOAD_BYTES) throw new RangeError(`a ${what} of ${bytes.length} bytes`);
  let value: unknown;
  try {
    value = JSON.parse(bytes.toString("utf8"));
  } catch {
    throw new RangeError(`the ${what} is not JSON`);
  }
  if (!schema.Check(value)) throw new RangeError(`the ${what} does not have the required fields`);
  return value;
}
