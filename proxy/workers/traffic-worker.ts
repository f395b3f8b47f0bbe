/**
 * A worker process: builds a data plane from its plan, executes its parent's messages in order, and reports changes of
 * its load. It knows only the route table of the cluster.
 */
import { Registry } from "prom-client";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { reasonOf, unreachable } from "../../shared/errors.ts";
import { randomId, type BootId, type PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { Random } from "../../shared/random.ts";
import type { ListenerHandle, Sockets } from "../../shared/net/sockets.ts";
import { serializeError } from "../../shared/runtime/threads/thread-error.ts";
import { watchNetworks } from "../../shared/tls/tls-watch.ts";
import { IssuedIdentity } from "../../shared/tls/issued-identity.ts";
import { Networks } from "../../shared/tls/networks.ts";
import type { TlsIdentity } from "../../shared/tls/tls-identity.ts";
import { logAccess, logInvalidResponse, logPoison } from "../admin/log-event.ts";
import { DataPlane, type DataPlaneOptions } from "../relay/data-plane.ts";
import type { OpenSpoolFile } from "../relay/upstream/spool-file.ts";
import type { TrafficSettings } from "../relay/traffic.ts";
import { ErrorThrottle } from "../../shared/runtime/error-throttle.ts";
import { PassedListeners } from "../successor/passed-listeners.ts";
import type {
  FromTrafficWorker,
  LogTime,
  PoolLoad,
  ToTrafficWorker,
  WorkerCommand,
  TrafficPlan,
  WorkerSettings,
} from "./worker-messages.ts";
import { addWorkerUse } from "./worker-metrics.ts";

export interface TrafficWorkerOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** How many files and connections this process may have open. */
  readonly openFiles: number;
  readonly openSpoolFile: OpenSpoolFile;
  /** By sockets for each way of sharing the port. */
  readonly sockets: Readonly<Record<TrafficPlan["socket"], Sockets>>;
  readonly send: (message: FromTrafficWorker, handle?: ListenerHandle) => void;
  /** Like `send`, for messages that can be skipped while the parent does not read. @returns whether the message was sent. */
  readonly trySend: (message: FromTrafficWorker) => boolean;
  /** Ends the process after all messages have been sent. */
  readonly exit: (code: "stopped" | "failed") => void;
}

type StopCommand = Extract<WorkerCommand, { type: "stop" }>;

const LOADS_MS = 50;
/** Longer than the time in which several requests count as one use. */
const REST_AFTER_MS = 2000;

export class TrafficWorker {
  readonly #options: TrafficWorkerOptions;
  readonly #register = new Registry();
  readonly #logTimes = new Map<PoolId, number>();
  /** Messages that arrived before the data plane existed. */
  readonly #early: WorkerCommand[] = [];
  #plane: DataPlane | null = null;
  #listeners: PassedListeners | null = null;
  #identity: TlsIdentity | null = null;
  #pools: readonly PoolId[] = [];
  #reported = "";
  /** The next look at the load; `null` while there is none. */
  #watch: Cancel | null = null;
  #usedMs = Number.NEGATIVE_INFINITY;

  constructor(options: TrafficWorkerOptions) {
    this.#options = options;
    addWorkerUse(this.#register);
  }

  receive(message: ToTrafficWorker): void {
    if (message.type === "start") void this.#start(message.plan);
    else if (message.type === "ping") this.#options.send({ type: "pong" });
    else if (this.#plane === null) this.#early.push(message);
    else this.#carryOut(message, this.#plane);
  }

  async #start(plan: TrafficPlan): Promise<void> {
    try {
      const plane = await this.#makePlane(plan);
      await plane.listen(plan.listen, plan.plain);
      this.#options.send({ type: "listening" });
    } catch (error) {
      const otherwise = { code: "HS_INTERNAL", details: { what: reasonOf(error) } } as const;
      this.#options.send({ type: "failed", error: serializeError(error, otherwise) });
      this.#options.exit("failed");
    }
  }

  async #makePlane(plan: TrafficPlan): Promise<DataPlane> {
    const { clock, log, sockets } = this.#options;
    this.#listeners = new PassedListeners(sockets[plan.socket], plan.received);
    const networks = await Networks.open(["public", "data"], {
      tls: { ...plan.tls, admin: null, control: null },
      under: this.#listeners,
      clock,
      log,
      waits: true,
    });
    // Runs until the process ends.
    watchNetworks(networks);
    this.#identity = networks.identity("public");
    this.#show(plan.settings);
    this.#learn(plan.logTimes);
    this.#pools = poolsOf(plan.settings);
    const plane = new DataPlane({ ...this.#parts(plan), sockets: networks.sockets });
    for (const { pool, route } of plan.routes) plane.setRoute(pool, route);
    this.#plane = plane;
    for (const message of this.#early.splice(0)) this.#carryOut(message, plane);
    this.#reportLoads(plane);
    return plane;
  }

  #parts(plan: TrafficPlan): Omit<DataPlaneOptions, "sockets"> {
    const { settings, pseudonym, releases: maxReleased } = plan;
    const { clock, random, log, trySend, openFiles, openSpoolFile } = this.#options;
    const troubles = new ErrorThrottle(clock, (host) => void trySend({ type: "trouble", host }));
    return {
      settings: settingsOf(settings),
      // Each worker has its own, so that request numbers are unique.
      bootId: randomId<BootId>(random),
      pseudonym,
      openFiles,
      openSpoolFile,
      clock,
      register: this.#register,
      logTimeMs: (pool) => this.#logTimes.get(pool) ?? 0,
      onHostError: (host) => troubles.add(host),
      onUse: () => this.#used(),
      maxReleased,
      logAccess: (entry) => logAccess(log, entry),
      logInvalidResponse: (response) => logInvalidResponse(log, response),
      logPoison: (request) => logPoison(log, request),
    };
  }

  #carryOut(message: WorkerCommand, plane: DataPlane): void {
    switch (message.type) {
      case "configure":
        this.#pools = poolsOf(message.settings);
        this.#show(message.settings);
        return plane.configure(settingsOf(message.settings));
      case "route":
        return plane.setRoute(message.pool, message.route);
      case "abandon":
        return plane.abandon(message.pool, message.host, message.epoch);
      case "heard":
        this.#learn(message.logTimes);
        return message.lives.forEach(({ host, sentMs }) => plane.onHostAlive(host, sentMs));
      case "measure":
        return void this.#measure(message.number);
      case "lend":
        return this.#lend();
      case "stop":
        return void this.#stop(plane, message);
      default:
        return unreachable(message);
    }
  }

  #learn(logTimes: readonly LogTime[]): void {
    for (const { pool, logTimeMs } of logTimes) this.#logTimes.set(pool, logTimeMs);
  }

  async #measure(number: number): Promise<void> {
    this.#options.send({ type: "measured", number, metrics: await this.#register.getMetricsAsJSON() });
  }

  #lend(): void {
    const open = [...(this.#listeners?.open() ?? [])].flatMap(([name, own]) => own.map((handle) => ({ name, handle })));
    if (open.length === 0) this.#options.send({ type: "lent", name: "", left: 0 });
    for (const [index, { name, handle }] of open.entries())
      this.#options.send({ type: "lent", name, left: open.length - index - 1 }, handle);
  }

  #show({ issued }: WorkerSettings): void {
    if (issued !== undefined && this.#identity instanceof IssuedIdentity) this.#identity.show(issued);
  }

  async #stop(plane: DataPlane, { graceMs, leaveMs }: StopCommand): Promise<void> {
    await plane.stop(graceMs, leaveMs);
    this.#watch?.();
    this.#options.exit("stopped");
  }

  #used(): void {
    const { clock, trySend } = this.#options;
    this.#usedMs = clock.monotonicMs();
    trySend({ type: "used" });
    if (this.#plane !== null && this.#watch === null) this.#reportLoads(this.#plane);
  }

  /** Checks the load at intervals, because a data plane does not report changes. Rests while there is none. */
  #reportLoads(plane: DataPlane): void {
    const { clock, trySend } = this.#options;
    this.#watch = clock.after(LOADS_MS, () => {
      this.#watch = null;
      const loads = this.#pools.map((pool) => loadOf(pool, plane));
      const text = JSON.stringify(loads);
      if (text !== this.#reported && trySend({ type: "loads", loads })) this.#reported = text;
      const isIdle = text === this.#reported && loads.every(({ active, parked }) => active + parked === 0);
      if (!isIdle || clock.monotonicMs() - this.#usedMs < REST_AFTER_MS) this.#reportLoads(plane);
    });
  }
}

const poolsOf = ({ pools }: WorkerSettings): readonly PoolId[] => pools.map(({ id }) => id);

const settingsOf = ({ addresses, ...others }: WorkerSettings): TrafficSettings => ({
  ...others,
  addresses: new Map(addresses.map(({ host, address }) => [host, address])),
});

function loadOf(pool: PoolId, plane: DataPlane): PoolLoad {
  const { requests, bytes } = plane.parked(pool);
  return { pool, parked: requests, parkedBytes: bytes, active: plane.active(pool) };
}
