/** One pool's application behind a listener, with its current requests, so that it can close while others continue. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { AppServer } from "../app-server.ts";
import { dropNow } from "./lingering-close.ts";

const SLOW_CLOSE_MS = 3000;

export class PoolEndpoint {
  readonly #server: AppServer;
  /** Number of current requests per connection. An upgraded connection counts as one request while it is open. */
  readonly #requests = new Map<Duplex, number>();
  #underWay = 0;
  /** Resolved when the last request has finished. */
  readonly #closing: (() => void)[] = [];

  constructor(server: AppServer) {
    this.#server = server;
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    this.#begin(socket);
    response.once("close", () => this.#end(socket));
    this.#server.handle(request, response);
  }

  get takesUpgrades(): boolean {
    return this.#server.fastify.server.listenerCount("upgrade") > 0;
  }

  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    this.#begin(socket);
    this.#server.fastify.server.emit("upgrade", request, socket, head);
  }

  /** Ends the requests of a closed connection. Node.js does not report that for each answer that waits for its turn. */
  onSocketClosed(socket: Duplex): void {
    const count = this.#requests.get(socket) ?? 0;
    this.#requests.delete(socket);
    this.#finished(count);
  }

  /** Aborts the current requests. */
  abort(): void {
    for (const [socket, count] of this.#requests) if (count > 0) dropNow(socket);
  }

  /**
   * Lets current requests finish for at most `graceMs`, then aborts them and closes the application. Call it when no
   * new requests arrive. Idempotent.
   */
  async close(clock: Clock, graceMs: number): Promise<void> {
    const cancel = deadline(clock, graceMs, () => this.abort());
    if (this.#underWay > 0) await new Promise<void>((resolve) => this.#closing.push(resolve));
    cancel();
    const reason = `an onClose or preClose hook has not ended after ${SLOW_CLOSE_MS / 1000} s. Is done() missing?`;
    const { log } = this.#server.fastify;
    const cancelWarning = clock.after(SLOW_CLOSE_MS, () =>
      log.warn({ reason }, "the host waits for the application to close"),
    );
    await this.#server.close().finally(cancelWarning);
  }

  #begin(socket: Duplex): void {
    this.#requests.set(socket, (this.#requests.get(socket) ?? 0) + 1);
    this.#underWay += 1;
  }

  #end(socket: Duplex): void {
    const count = this.#requests.get(socket) ?? 0;
    if (count === 0) return;
    if (count === 1) this.#requests.delete(socket);
    else this.#requests.set(socket, count - 1);
    this.#finished(1);
  }

  #finished(count: number): void {
    this.#underWay -= count;
    if (this.#underWay > 0) return;
    for (const drained of this.#closing.splice(0)) drained();
  }
}
