/** Tells operators where an application forgot an `await`, or made another mistake that is no error. */
import { readFileSync } from "node:fs";
import type { FastifyRequest } from "fastify";
import type { Log } from "../../../shared/log.ts";
import { nearestPlace } from "../../../shared/runtime/application-place.ts";
import { REQUEST_HEADER } from "../../../shared/wire/headers.ts";
import type { Slip } from "./pool-calls.ts";

export const SLIP_FAILED = "an await is missing: a call of the pool failed, and nobody handled that";
export const SLIP_WAITED = "an answer waited for a call of the pool that the application did not await";
export const SLIP_UNUSED = "an application did not await a call of the pool, and sent its answer without the result";
export const SLIP_INSIDE = "an async function inside a write or read failed, and nobody handled that";
export const KEY_CONSTANT = "a request wrote nothing, because the key of its write never changes";
export const VALUES_MISSING = "an SQL statement of the application got too few values: SQLite took NULL for the others";

/** Places whose calls end well are named once, and no more of them than this. */
const MAX_PLACES = 1000;
/** Of a statement, in the log. */
const MAX_LETTERS = 200;

export class SlipLog {
  readonly #log: Pick<Log, "error" | "warn">;
  readonly #places = new Set<string>();

  constructor(log: Pick<Log, "error" | "warn">) {
    this.#log = log;
  }

  /** `request`: `null` for a timer, a listener or a WebSocket. */
  failed({ call, place, failure }: Slip, request: FastifyRequest | null): void {
    this.#log.error({ err: failure?.error, call, place, ...fieldsOf(request) }, SLIP_FAILED);
  }

  /** `request`: method and path; `null`: none. */
  inside(error: unknown, request: string | null): void {
    this.#log.error({ err: error, place: nearestPlace(error), request }, SLIP_INSIDE);
  }

  /** The application may have wanted the answer to be first, so this is no error. */
  waited(slips: readonly Slip[], request: FastifyRequest): void {
    for (const { call, place } of slips)
      if (this.#isNew(place)) this.#log.warn({ call, place, ...fieldsOf(request) }, SLIP_WAITED);
  }

  /** The calls have ended before the answer, but nobody looked at their results. */
  unused(slips: readonly Slip[], request: FastifyRequest): void {
    for (const { call, place } of slips)
      if (this.#isNew(place)) this.#log.warn({ call, place, ...fieldsOf(request) }, SLIP_UNUSED);
  }

  /** No error, because programs may rely on it. */
  missed(statement: string, missing: string, place: string | null): void {
    if (!this.#isNew(place, statement)) return;
    this.#log.warn({ place, statement: statement.slice(0, MAX_LETTERS), reason: missing }, VALUES_MISSING);
  }

  /**
   * The write of a request was a replay of an earlier one with this key. An application means that if it computes the key. If
   * its code quotes the key, it has probably taken it for the name of the write.
   */
  replayed(key: string, place: string | null, request: string): void {
    if (place === null || !this.#isNew(place, KEY_CONSTANT) || !isQuoted(key, place)) return;
    const reason = `"${key}" is a key, so each request gets the result of the first. For a name: pool.write(request, "${key}", …)`;
    this.#log.warn({ place, request, reason }, KEY_CONSTANT);
  }

  #isNew(place: string | null, what = ""): boolean {
    const key = `${place} ${what}`;
    if (place === null || this.#places.has(key) || this.#places.size >= MAX_PLACES) return false;
    this.#places.add(key);
    return true;
  }
}

const fieldsOf = (request: FastifyRequest | null): object =>
  request === null ? {} : { method: request.method, path: request.url, requestId: request.headers[REQUEST_HEADER] };

function isQuoted(text: string, place: string): boolean {
  try {
    const source = readFileSync(place.replace(/(?::\d+)+$/, ""), "utf8");
    return ['"', "'", "`"].some((quote) => source.includes(`${quote}${text}${quote}`));
  } catch {
    return false;
  }
}
