/** A host's data listener: one address for the applications of all its pools. */
import type { FastifyBaseLogger } from "fastify";
import type { Clock } from "../../../shared/clock.ts";
import { deadline } from "../../../shared/deadline.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import type { AppServer } from "../app-server.ts";
import { withQueues } from "./accept-queues.ts";
import { PoolRouter } from "./pool-router.ts";
import { lingeringClose } from "./lingering-close.ts";
import type { Address } from "../../../shared/net/address.ts";

export interface AppListenerOptions {
  /** Applications served from the start. Default: none. */
  readonly servers?: readonly AppServer[];
  readonly clock: Clock;
  readonly sockets: Sockets;
  readonly log: FastifyBaseLogger;
}

/** Time that a client has to close its side of a connection after the host has closed its own. */
const LINGER_MS = 5000;

export class AppListener {
  readonly router: PoolRouter;
  readonly #sockets: Sockets;
  readonly #log: FastifyBaseLogger;

  constructor({ servers = [], clock, sockets, log }: AppListenerOptions) {
    this.router = new PoolRouter(servers, clock);
    this.router.http.prependListener("connection", (socket) =>
      lingeringClose(socket, () => {
        socket.once(
          "close",
          deadline(clock, LINGER_MS, () => socket.destroy()),
        );
      }),
    );
    this.#sockets = sockets;
    this.#log = log;
  }

  /** Begins to serve the application. */
  add(server: AppServer): void {
    this.router.add(server);
  }

  /**
   * Lets the pool's requests finish for at most `graceMs`, then closes its application. Other pools are not affected.
   */
  remove(pool: PoolId, graceMs: number): Promise<void> {
    return this.router.remove(pool, graceMs);
  }

  /** Begins to listen, and returns the address with the actual port. @throws {HotspareError} HS_PORT_TAKEN */
  async listen(address: Address): Promise<Address> {
    const { http } = this.router;
    const bound = await this.#sockets.listen(withQueues(http), address, "application");
    http.on("error", (error) => this.#log.error({ err: error }, "the data listener failed"));
    return bound;
  }

  /**
   * Stops accepting connections, lets current requests finish for at most `graceMs`, aborts the rest, and closes the
   * applications. Idempotent.
   */
  close(graceMs: number): Promise<void> {
    return this.router.close(graceMs);
  }
}
