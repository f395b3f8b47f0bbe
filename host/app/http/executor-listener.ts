/**
 * An executor's side of the data path. Serves the applications of its pools at local sockets, to which the main thread
 * passes their connections (`connection-router.ts`). A further socket shows that the executor is alive.
 */
import { existsSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { dirname } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { isHotspareError, reasonOf } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { listenAtPath, stopListening } from "../../../shared/net/sockets.ts";
import { dataFailure } from "../../../shared/vault/data-failure.ts";
import type { AppServer } from "../app-server.ts";
import { QUEUES, queuePath, withQueues } from "./accept-queues.ts";
import { PoolRouter, type OtherThreads } from "./pool-router.ts";
import { GOODBYE, livenessPath } from "./executor-liveness.ts";
import { lingeringClose } from "./lingering-close.ts";

export interface ExecutorListenerOptions {
  /** Applications served from the start. Default: none. */
  readonly servers?: readonly AppServer[];
  readonly clock: Clock;
  readonly log: FastifyBaseLogger;
}

/** A deleted socket is missed for no longer than that. */
const LOOK_MS = 1000;

/** What pools may be in any thread, which the main thread knows on a new connection. It has already checked requests
 * that name no pool.
 */
const OTHERS: OtherThreads = { any: false, isServed: (pool) => pool !== null };

/** Maximum length of an alarm, in characters. */
const MAX_ALARM = 1000;

export class ExecutorListener {
  readonly #router: PoolRouter;
  readonly #clock: Clock;
  readonly #log: FastifyBaseLogger;
  #nextLook: Cancel = () => undefined;
  #restoring: Promise<void> = Promise.resolve();
  #isClosing = false;
  #alarm: string | null = null;
  /** The listeners for requests, by the number of their queue. */
  readonly #queues: readonly Server[];
  readonly #livenessServer: Server;
  readonly #livenessSockets = new Set<Socket>();

  constructor({ servers = [], clock, log }: ExecutorListenerOptions) {
    this.#router = new PoolRouter(servers, clock);
    this.#router.otherThreads = OTHERS;
    // Keeps the connection half open until the main thread closes its side.
    this.#router.http.prependListener("connection", (socket) => lingeringClose(socket));
    const http = withQueues(this.#router.http);
    this.#queues = [http, ...Array.from({ length: QUEUES - 1 }, () => http.branch())];
    this.#clock = clock;
    this.#log = log;
    this.#livenessServer = createServer((socket) => this.#echo(socket));
  }

  /** The code of the error that keeps the main thread from reaching this one; `null`: it can. */
  get alarm(): string | null {
    return this.#alarm;
  }

  /** Its requests are to serve the application. */
  add(server: AppServer): void {
    this.#router.add(server);
  }

  /**
   * Lets the pool's requests finish for at most `graceMs`, then closes its application. Other pools are not affected.
   */
  remove(pool: PoolId, graceMs: number): Promise<void> {
    return this.#router.remove(pool, graceMs);
  }

  /**
   * Listens at `path`, in a folder that only the host's user can enter. The path must be short enough for a socket
   * (about 100 characters, with a suffix). Replaces a socket that an earlier executor left. @throws {HotspareError}
   * HS_DATA_UNSUITABLE, HS_PORT_TAKEN
   */
  async listen(path: string): Promise<void> {
    await this.#bind(path);
    const failed = (error: Error): void => this.#log.error({ err: error }, "the listener of an executor thread failed");
    this.#livenessServer.on("error", failed);
    for (const queue of this.#queues) queue.on("error", failed);
    this.#watch(path);
  }

  async #bind(path: string): Promise<void> {
    try {
      // First: whoever finds the executor finds its liveness socket.
      await listenAtPath(this.#livenessServer, livenessPath(path), "liveness socket of an executor");
      // One after the other, so that none is still binding when a failure makes `#restore` begin anew.
      for (const [at, queue] of this.#queues.entries()) await listenAtPath(queue, queuePath(path, at), "executor");
    } catch (error) {
      // No other process takes a path in the data folder, but the folder itself may be unusable.
      const known = dataFailure((error as Error).cause, dirname(dirname(path)));
      throw isHotspareError(known) ? known : error;
    }
  }

  /** Somebody may delete the sockets, and nothing but a look shows that. */
  #watch(path: string): void {
    this.#nextLook = this.#clock.after(LOOK_MS, () => {
      const paths = [livenessPath(path), ...this.#queues.map((_, at) => queuePath(path, at))];
      const isThere = this.#alarm === null && paths.every((one) => existsSync(one));
      this.#restoring = isThere ? Promise.resolve() : this.#restore(path);
      void this.#restoring.then(() => this.#isClosing || this.#watch(path));
    });
  }

  async #restore(path: string): Promise<void> {
    stopListening(this.#livenessServer);
    for (const queue of this.#queues) stopListening(queue);
    try {
      await this.#bind(path);
      this.#alarm = null;
      this.#log.warn({ path }, "the socket of an executor was gone, and is there again");
    } catch (error) {
      if (this.#alarm === null) this.#log.error({ path, reason: reasonOf(error) }, "an executor cannot be reached");
      this.#alarm = `${isHotspareError(error) ? error.code : "HS_INTERNAL"}: ${reasonOf(error)}`.slice(0, MAX_ALARM);
    }
  }

  /** Lets current requests finish for at most `graceMs`, aborts the rest, and closes the applications. Idempotent. */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true;
    this.#nextLook();
    await this.#restoring;
    await this.#router.close(graceMs);
    await new Promise<void>((resolve) => {
      this.#livenessServer.close(() => resolve());
      for (const socket of this.#livenessSockets) socket.end(GOODBYE, () => socket.destroy());
    });
  }

  #echo(socket: Socket): void {
    this.#livenessSockets.add(socket);
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#livenessSockets.delete(socket));
    socket.on("data", (bytes: Buffer) => socket.write(bytes));
  }
}
