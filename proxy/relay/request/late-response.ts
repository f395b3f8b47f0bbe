/**
 * Keeps the response to a withdrawn attempt, and decides whether the client may get it. That saves a second execution. A
 * later attempt may find other data and write where this one did not, so the response counts only while no later attempt
 * may have been executed.
 */
import type { Clock } from "../../../shared/clock.ts";
import type { ResponseHead } from "../../http1/response-head.ts";
import type { UpstreamConnection } from "../upstream/upstream-connection.ts";
import { LateAnswer } from "./late-answer.ts";
import type { OpenRoute } from "./park-requests.ts";

interface WholeResponse {
  /** Number of its attempt. */
  readonly attempt: number;
  readonly route: OpenRoute;
  readonly head: ResponseHead;
  readonly body: string;
}

/** An application may fail only because its host was deposed, and the next host would succeed. */
const FIRST_FAILURE = 500;

export class LateResponse {
  readonly #clock: Clock;
  readonly #onNews: () => void;
  /** Attempts that have ended without a response, and may have been executed. */
  readonly #executed = new Set<number>();
  #kept: WholeResponse | null = null;

  /** `onNews`: called when `usable` may have changed. */
  constructor(clock: Clock, onNews: () => void) {
    this.#clock = clock;
    this.#onNews = onNews;
  }

  /** The response for the client, provided that no attempt is in progress; `null`: there is none. */
  get usable(): WholeResponse | null {
    const kept = this.#kept;
    return kept !== null && this.#executed.values().every((attempt) => attempt <= kept.attempt) ? kept : null;
  }

  /** Records an attempt that may have been executed. */
  ran(attempt: number): void {
    this.#executed.add(attempt);
  }

  /** Listens to an attempt that was just withdrawn. `onNothing`: called if its host did not execute it. */
  hear(connection: UpstreamConnection, attempt: number, route: OpenRoute, onNothing: () => void): void {
    LateAnswer.await(connection, this.#clock, {
      onNothing: () => {
        onNothing();
        this.#executed.delete(attempt);
        this.#onNews();
      },
      onWhole: (head, body) => {
        if (head.status >= FIRST_FAILURE || attempt < (this.#kept?.attempt ?? 0)) return;
        this.#kept = { attempt, route, head, body };
        this.#onNews();
      },
    });
  }
}
