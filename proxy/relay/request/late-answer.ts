/**
 * Hears what a host says of a request that was withdrawn from it. After a handover its answer "nothing happened here" may
 * be under way when the proxy learns of the next primary. Without it the proxy would count an execution that never was.
 * A host that was only slow may also send the response itself.
 */
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { ResponseHead } from "../../http1/response-head.ts";
import type { AttemptListener, UpstreamConnection } from "../upstream/upstream-connection.ts";

/** A host that lives answers in this time that it is no longer the primary. */
export const LATE_MS = 5000;
/** Each keeps a connection open. Further withdrawn requests count as executed. */
const MAX_AWAITED = 1024;

export interface LateListener {
  /** The host did not execute the request. */
  readonly onNothing: () => void;
  /** The host has sent a whole response at once. Longer ones are dropped. */
  readonly onWhole: AttemptListener["onWhole"];
}

export class LateAnswer implements AttemptListener {
  static #awaited = 0;
  readonly #connection: UpstreamConnection;
  readonly #listener: LateListener;
  readonly #cancel: Cancel;
  #isOver = false;

  /** Takes the connection over, and closes it after the answer. */
  static await(connection: UpstreamConnection, clock: Clock, listener: LateListener): void {
    if (LateAnswer.#awaited >= MAX_AWAITED) return connection.abort();
    const answer = new LateAnswer(connection, clock, listener);
    if (!connection.passTo(answer)) answer.#end();
  }

  private constructor(connection: UpstreamConnection, clock: Clock, listener: LateListener) {
    LateAnswer.#awaited += 1;
    this.#connection = connection;
    this.#listener = listener;
    this.#cancel = deadline(clock, LATE_MS, () => this.#end());
  }

  onInterim(): void {}

  onResponse({ outcome }: ResponseHead): void {
    this.#end();
    if (outcome !== null) this.#listener.onNothing();
  }

  onWhole(head: ResponseHead, body: string): void {
    this.#end();
    this.#listener.onWhole(head, body);
  }

  onData(): void {}

  onPause(): boolean {
    return false;
  }

  onEnd(): void {
    this.#end();
  }

  onFailure(): void {
    this.#end();
  }

  onInvalid(): void {
    this.#end();
  }

  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    LateAnswer.#awaited -= 1;
    this.#cancel();
    this.#connection.abort();
  }
}
