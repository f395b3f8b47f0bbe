/**
 * After a partition the system still delivers attempts that a proxy has given up. If the later attempt wrote nothing, no key
 * stops the earlier one, and it would write after its client has got a refusal.
 */
import type { IncomingHttpHeaders } from "node:http";
import { ATTEMPT_HEADER, parseRequestNumber, readCount, REQUEST_HEADER } from "../../../shared/wire/headers.ts";

const MAX_REQUESTS = 20_000;

export class LateAttempts {
  /** The highest attempt of each request that came again, oldest first. */
  readonly #highest = new Map<unknown, number>();

  /** Notes the attempt. Returns whether a later one of its request came before it. */
  isOvertaken(headers: IncomingHttpHeaders): boolean {
    const [request, attempt] = [headers[REQUEST_HEADER], readCount(headers[ATTEMPT_HEADER]) ?? 1];
    if (attempt < (this.#highest.get(request) ?? 0)) return true;
    if (attempt > 1 && parseRequestNumber(request) !== null) this.#highest.set(request, attempt);
    if (this.#highest.size > MAX_REQUESTS) this.#highest.delete(this.#highest.keys().next().value);
    return false;
  }
}
