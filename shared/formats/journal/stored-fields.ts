/** Common parts of the schemas of JSON in a vault. Messages have their own, which may change while these must not. */
import { Type, type TNull, type TSchema, type TUnion } from "typebox";

/** Of a node or a pool. */
export const Id = Type.String({ minLength: 1, maxLength: 63 });
export const Hex128 = Type.String({ pattern: "^[0-9a-f]{32}$" });
export const Hex256 = Type.String({ pattern: "^[0-9a-f]{64}$" });
export const Count = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });
export const Millis = Type.Number({ minimum: 0 });
export const Text = Type.String({ maxLength: 256 });
export const orNull = <T extends TSchema>(schema: T): TUnion<[T, TNull]> => Type.Union([schema, Type.Null()]);
