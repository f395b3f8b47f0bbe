/** The idle connections of one pool to one host. */
import type { ConnectionOwner, UpstreamConnection } from "./upstream-connection.ts";

/** For one pool at one host. */
const MAX_IDLE = 256;

export class IdleConnections implements ConnectionOwner {
  readonly #used: () => void;
  /** The most recently used one is last. */
  readonly #idle: { readonly connection: UpstreamConnection; readonly round: number }[] = [];
  #round = 0;
  #isLeft = false;

  constructor(used: () => void) {
    this.#used = used;
  }

  /** A socket reports its end some time after it was closed. A request on it would count as an execution. */
  pop(): UpstreamConnection | null {
    let kept = this.#idle.pop();
    while (kept?.connection.isClosed === true) kept = this.#idle.pop();
    return kept?.connection ?? null;
  }

  onIdle(connection: UpstreamConnection): void {
    if (this.#isLeft || this.#idle.length >= MAX_IDLE) return connection.abort();
    this.#idle.push({ connection, round: this.#round });
    this.#used();
  }

  onClosed(connection: UpstreamConnection): void {
    const index = this.#idle.findLastIndex((kept) => kept.connection === connection);
    if (index >= 0) this.#idle.splice(index, 1);
  }

  /** Closes all idle connections, and each busy one when it becomes idle. */
  leave(): void {
    this.#isLeft = true;
    this.closeAll();
  }

  closeAll(): void {
    this.#closeOlderThan(Number.POSITIVE_INFINITY);
  }

  /** Closes connections that were idle for `rounds` checks; returns how many are left. */
  sweep(rounds: number): number {
    this.#round += 1;
    this.#closeOlderThan(this.#round - rounds);
    return this.#idle.length;
  }

  #closeOlderThan(round: number): void {
    const young = this.#idle.findIndex((kept) => kept.round >= round);
    for (const { connection } of this.#idle.splice(0, young < 0 ? this.#idle.length : young)) connection.abort();
  }
}
