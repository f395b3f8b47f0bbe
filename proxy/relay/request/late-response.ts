/**
 * Keeps the response to a withdrawn attempt, and decides whether the client may get it. That saves a second execution. A
 * later attempt may find other data and write where this one did not, so the response counts only while no later attempt
 * may have been executed. It has no clock and no effects.
 */
import type { ResponseHead } from "../../http1/response-head.ts";
import type { OpenRoute } from "./park-requests.ts";

export interface WholeResponse {
  /** Number of its attempt. */
  readonly attempt: number;
  readonly route: OpenRoute;
  readonly head: ResponseHead;
  readonly body: string;
}

/** An application may fail only because its host was deposed, and the next host would succeed. */
const FIRST_FAILURE = 500;

export class LateResponse {
  /** Attempts that have ended without a response, and may have been executed. */
  readonly #executed = new Set<number>();
  #kept: WholeResponse | null = null;

  /** The response for the client, provided that no attempt is in progress; `null`: there is none. */
  get usable(): WholeResponse | null {
    const kept = this.#kept;
    return kept !== null && this.#executed.values().every((attempt) => attempt <= kept.attempt) ? kept : null;
  }

  mayHaveRun(attempt: number): void {
    this.#executed.add(attempt);
  }

  didNotRun(attempt: number): void {
    this.#executed.delete(attempt);
  }

  keep(response: WholeResponse): void {
    if (response.head.status < FIRST_FAILURE && response.attempt > (this.#kept?.attempt ?? 0)) this.#kept = response;
  }
}
