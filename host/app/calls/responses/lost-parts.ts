/** Finds what JSON shows as `{}`: a promise, as after `rows.map(async …)`, a map, a set, or the result of a write under the schema of its value. */
import type { FastifyInstance, FastifyRequest } from "fastify";

/** The search looks at so many parts of a response. The first rows of a list show the slip. */
const MAX_PARTS = 200;
const MAX_OF_ONE = 30;

export interface LostPart {
  /** From the response to the part, such as `.items[0]`. */
  readonly path: string;
  readonly value: Promise<unknown> | Map<unknown, unknown> | Set<unknown> | WholeResult;
}

interface WholeResult {
  readonly lsn: unknown;
  readonly replayed: unknown;
}

const isWholeResult = (value: unknown): value is WholeResult =>
  isObject(value) && "lsn" in value && "replayed" in value;

/** Says why the client gets `{}` for a part that is no promise, and what to return instead. */
export const whyEmpty = (value: LostPart["value"]): string =>
  isWholeResult(value)
    ? "the schema of the response leaves nothing of the result of pool.write. Return its `value`"
    : `JSON shows a ${value[Symbol.toStringTag]} as {}. Return [...set], or Object.fromEntries(map)`;

/** Only a response that has a `{}` is searched. */
export function watchLostParts(
  fastify: FastifyInstance,
  found: (part: LostPart, request: FastifyRequest) => void,
): void {
  const values = new WeakMap<FastifyRequest, unknown>();
  fastify.addHook("preSerialization", (request, _reply, value, done) => {
    values.set(request, value);
    done(null, value);
  });
  fastify.addHook("onSend", (request, _reply, payload, done) => {
    const value = values.get(request);
    if (payload === "{}" && isWholeResult(value)) found({ path: "", value }, request);
    const part = typeof payload === "string" && payload.includes("{}") ? findLostPart(value) : null;
    if (part !== null) found(part, request);
    done(null, payload);
  });
}

/** Runs no getter of the application. */
export function findLostPart(response: unknown): LostPart | null {
  const parts = [{ path: "", value: response }];
  for (const { path, value } of parts) {
    if (!isObject(value) || "toJSON" in value) continue;
    if (value instanceof Promise || value instanceof Map || value instanceof Set) return { path, value };
    if (parts.length >= MAX_PARTS) continue;
    const isList = Array.isArray(value);
    for (const key of Object.keys(isList ? value.slice(0, MAX_OF_ONE) : value).slice(0, MAX_OF_ONE)) {
      const part: unknown = Object.getOwnPropertyDescriptor(value, key)?.value;
      if (isObject(part)) parts.push({ path: isList ? `${path}[${key}]` : `${path}.${key}`, value: part });
    }
  }
  return null;
}

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;
