/**
 * One worker process, from its fork to its end: messages both ways, and whether its loop turns. One that leaves ten questions
 * in a row unanswered is killed. Questions are counted, not seconds: a proxy that was paused itself must not blame its
 * workers. The worker ends by itself when its parent is gone, for Node.js tells it that the channel broke.
 */
import cluster, { type Worker } from "node:cluster";
import { fileURLToPath } from "node:url";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import type { NodeId } from "../../shared/ids.ts";
import { SupervisedProcess } from "../../shared/runtime/supervised-process.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import {
  checkFromTrafficWorker,
  type FromTrafficWorker,
  type ToTrafficWorker,
  type WorkerReport,
} from "./worker-messages.ts";

export interface TrafficWorkerProcessOptions {
  readonly node: NodeId;
  /** From 1; shown in logs and among the system's processes. */
  readonly number: number;
  readonly clock: Clock;
  readonly timeouts: WorkerTimeouts;
  /** Environment variables that it must not have. */
  readonly unsetEnv: readonly string[];
  readonly onMessage: (message: WorkerReport, handle: unknown) => void;
  /** Called once. `how`: such as `it was killed by SIGKILL`. */
  readonly onExit: (how: string) => void;
}

/** How long a worker may take, before it is killed. */
export interface WorkerTimeouts {
  /** From its fork until it takes connections. */
  readonly startMs: number;
  readonly pingMs: number;
  /** Pings in a row that may stay unanswered. */
  readonly pings: number;
  /** Beyond the time that its requests were given, when it is told to stop. */
  readonly stopMs: number;
}

export const WORKER_TIMEOUTS: WorkerTimeouts = { startMs: 30_000, pingMs: 1000, pings: 10, stopMs: 2000 };

export class TrafficWorkerProcess {
  readonly #options: TrafficWorkerProcessOptions;
  readonly #process: SupervisedProcess<ToTrafficWorker, FromTrafficWorker>;
  #missedPings = 0;
  #ping: Cancel = () => undefined;

  constructor(options: TrafficWorkerProcessOptions) {
    this.#options = options;
    this.#process = new SupervisedProcess({
      clock: options.clock,
      fork: () => fork(options).process,
      check: checkFromTrafficWorker,
      onMessage: (message, handle) => {
        this.#missedPings = 0;
        if (message.type !== "pong") options.onMessage(message, handle);
      },
      onExit: (how) => {
        this.#ping();
        options.onExit(how);
      },
    });
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  /** Asks from now on whether its loop turns. */
  watch(): void {
    const { clock, timeouts } = this.#options;
    this.#ping = deadline(clock, timeouts.pingMs, () => {
      if (this.#missedPings >= timeouts.pings) return this.kill("its event loop did not run");
      this.#missedPings += 1;
      this.send({ type: "ping" });
      this.watch();
    });
  }

  send(message: ToTrafficWorker): void {
    this.#process.send(message);
  }

  /** Sends SIGKILL; `onExit` then tells `why`. */
  kill(why: string): void {
    this.#process.kill(why);
  }
}

function fork({ node, number, unsetEnv }: TrafficWorkerProcessOptions): Worker {
  // Where all workers share one socket, whoever has time takes the next connection, and the parent touches none: a flood
  // of connections does not reach it.
  cluster.schedulingPolicy = cluster.SCHED_NONE;
  cluster.setupPrimary({
    exec: fileURLToPath(threadUrl("./worker-main", import.meta.url)),
    args: [node, String(number)],
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  return cluster.fork(Object.fromEntries(unsetEnv.map((name) => [name, undefined])));
}
