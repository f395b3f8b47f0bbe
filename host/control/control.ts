/**
 * The main thread's side of the control listener. It starts the thread, sends it changes, proves by a tick that the
 * main thread is alive, and handles messages of other nodes. If the thread ends unexpectedly, other nodes cannot reach
 * this host any more, so `onFailed` must stop the process.
 */
import type { BackupReport } from "../../shared/wire/backup-report.ts";
import type { Worker } from "node:worker_threads";
import { Registry, type MetricObjectWithValues, type MetricValue } from "prom-client";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { deadline } from "../../shared/deadline.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError, unreachable } from "../../shared/errors.ts";
import type { BootId, NodeId, VaultId } from "../../shared/ids.ts";
import type { Decisions } from "../../shared/formats/revisions/decisions.ts";
import { threadMetrics } from "../../shared/runtime/metrics/process-metrics.ts";
import { ThreadResponder } from "../../shared/runtime/threads/thread-requests.ts";
import { KeyRing, type Secret } from "../../shared/signature/key-ring.ts";
import { SMALL_THREAD_HEAP } from "../../shared/runtime/threads/thread-heap.ts";
import { startThread, type ThreadEntry } from "../../shared/runtime/threads/spare-threads.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { TlsIdentity } from "../../shared/tls/tls-identity.ts";
import type { VaultMark } from "../../shared/wire/transport/envelope.ts";
import type { MessageRefused } from "../../shared/wire/transport/message-server.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type {
  MainThreadCall,
  MainThreadMessage,
  ControlThreadData,
  ControlSettings,
  ToMain,
  ToThread,
  VaultProbe,
} from "./control-messages.ts";
import { callHandler, type Handlers } from "./call-handler.ts";
import type { JoinBundleFiles } from "./join-bundle.ts";
import type { MetricsSnapshot } from "../../shared/runtime/metrics/metrics-snapshot.ts";
import { tickGapMs, writeTick } from "../../shared/runtime/write-tick.ts";
import type { Address } from "../../shared/net/address.ts";

/** Handlers for messages of other nodes. A rejection with a HotspareError becomes a refusal with its code. */
export type ControlHandlers = Handlers<MainThreadMessage>;

export interface ControlOptions {
  readonly host: Pick<HostConfig, "id" | "control">;
  readonly cluster: string;
  readonly secret: Secret;
  readonly bootId: BootId;
  readonly vaultId: VaultId | null;
  /** Where the cluster has its vault, if that is in a bucket. */
  readonly vault?: VaultMark;
  readonly version: string;
  /** The places of the backups with which the host has started. */
  readonly backupPlaces?: readonly string[];
  readonly files: JoinBundleFiles;
  /** Initial settings. */
  readonly settings: ControlSettings;
  /** Metric registries of the main thread; its event loop and heap are added. */
  readonly registers?: readonly Registry[];
  /** Returns what is wrong with the certificates of this host. Default: nothing. */
  readonly certificates?: () => CertificateConcern[];
  /** Returns metrics of other threads to show with them. */
  readonly measured?: () => readonly MetricsSnapshot[];
  /** Time between two transfers of metrics to the thread; default: 1 s. */
  readonly measureMs?: number;
  /** Must be the system's clock, because the thread compares these times with its own. */
  readonly clock: Clock;
  readonly handlers: ControlHandlers;
  /** Called when the thread ended unexpectedly, or when a handler failed with an error that is not in the table. */
  readonly onFailed: (error: unknown) => void;
  /** Called at a bounded rate, for the log. `count`: messages of this kind since the last call. */
  readonly onRefused?: (refusal: MessageRefused, count: number) => void;
  /** Called when the host begins to distrust its clock, or (`null`) trusts it again. */
  readonly onQuarantine?: (reason: string | null) => void;
  /** Called when another node knows a revision that this host has not read. Optional information. */
  readonly onRevision?: () => void;
  /** Called when an invited machine received the configuration and the secret. */
  readonly onJoined?: (node: NodeId) => void;
}

export interface Control {
  /** Address on which it listens, with the actual port if 0 was configured. */
  readonly address: Address;
  /**
   * Sends the state of all pools. Call it on every change, and when a standby was at the head: `lagMs` grows from then
   * on.
   */
  publish(pools: readonly PoolReport[]): void;
  /** Sends the result of the host's write probe of the vault; its age grows from then on. */
  probe(probe: VaultProbe): void;
  /** When another host last said that the vault refuses its writes; absent: never. */
  readonly vaultDoubtedMs?: number;
  /** Sends the operators' decisions that this host has read. */
  decisions(decisions: Decisions): void;
  /** Sends where another process uses this host's id; `null`: nowhere. */
  duplicate(duplicate: string | null): void;
  /** Sends that the host only finishes its last requests, so that nobody takes its silence for a fault. */
  stopping(): void;
  /** Sends which pools with data in the vault no configuration names. */
  lostPools(pools: readonly string[]): void;
  /** Sends the state of the backups that this host makes. */
  backups(backups: readonly BackupReport[]): void;
  /** Uses these settings from now on. */
  configure(settings: ControlSettings): void;
  /** Ends the thread; unanswered requests are cut off. */
  stop(): Promise<void>;
}

/** A report takes no longer text. */
const MAX_REASON = 1024;
const USUAL_MEASURE_MS = 1000;
const STOP_WAIT_MS = 2000;

export const CONTROL_THREAD: ThreadEntry = {
  url: threadUrl("./control-thread", import.meta.url),
  options: { resourceLimits: SMALL_THREAD_HEAP },
};

/**
 * Starts the control listener. @param tls Certificate of the listener; `null`: without TLS. @throws {HotspareError}
 * HS_PORT_TAKEN if it cannot listen on the address
 */
export async function startControl(options: ControlOptions, tls: TlsIdentity | null): Promise<Control> {
  const tick = new BigInt64Array(new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT));
  writeTick(tick, options.clock.monotonicMs());
  const keys = KeyRing.of(options.secret, options.clock);
  const worker = startThread(CONTROL_THREAD, {
    ...threadData(options, keys, tick),
    tls: tls?.material ?? null,
  } satisfies ControlThreadData);
  // Subscribes before the first `await`, so that no replaced key is missed.
  const unfollow = keys.onReplaced(() =>
    worker.postMessage({ type: "secrets", secrets: keys.secrets } satisfies ToThread),
  );
  worker.once("exit", unfollow);
  const address = await listening(worker);
  return new RunningControl(options, worker, { tick, address, tls });
}

function threadData(options: ControlOptions, keys: KeyRing, tick: BigInt64Array): Omit<ControlThreadData, "tls"> {
  const { host, cluster, bootId, vaultId, vault, version, backupPlaces = [], settings, files } = options;
  return {
    identity: {
      host: host.id,
      bootId,
      vaultId,
      version,
      ...(backupPlaces.length > 0 && { backupPlaces: [...backupPlaces] }),
    },
    settings,
    cluster,
    vault,
    secrets: keys.secrets,
    control: host.control,
    tick,
    files,
  };
}

/** Waits for the thread's first message, which says whether it listens. */
async function listening(worker: Worker): Promise<Address> {
  const message = await new Promise<ToMain>((resolve, reject) => {
    worker.once("message", resolve);
    worker.once("error", reject);
    worker.once("exit", () =>
      reject(new HotspareError("HS_INTERNAL", { what: "the control thread ended before it started" })),
    );
  });
  if (message.type === "listening") return message.address;
  await worker.terminate();
  if (message.type === "unable") throw new HotspareError(message.code, message.details);
  throw new HotspareError("HS_INTERNAL", { what: `unexpected first message of the control thread: ${message.type}` });
}

interface Started {
  readonly tick: BigInt64Array;
  readonly address: Address;
  readonly tls: TlsIdentity | null;
}

class RunningControl implements Control {
  vaultDoubtedMs?: number;
  readonly address: Address;
  readonly #options: ControlOptions;
  readonly #worker: Worker;
  readonly #tick: BigInt64Array;
  readonly #exited: Promise<unknown>;
  readonly #responder = new ThreadResponder<MainThreadCall>({
    perform: (call) => this.#perform(call),
    post: (response) => this.#post(response),
    otherwise: ({ name }) => ({ code: "HS_INTERNAL", details: { what: `${name} failed` } }),
  });
  #cancelTick: Cancel = () => {};
  #cancelMeasuring: Cancel = () => {};
  #forgetTls: () => void = () => {};
  #stopping = false;
  #toldCertificates = "[]";
  #hangMs: number;

  constructor(options: ControlOptions, worker: Worker, started: Started) {
    this.#options = options;
    this.#hangMs = options.settings.hangMs;
    this.#worker = worker;
    this.#tick = started.tick;
    this.address = started.address;
    this.#exited = new Promise((resolve) => worker.once("exit", resolve));
    worker.on("message", (message: ToMain) => this.#onMessage(message));
    worker.on("error", (error) => options.onFailed(error));
    worker.once("exit", () => this.#ended());
    this.#keepTicking();
    if (options.registers) this.#keepMeasuring(Registry.merge([...options.registers, threadMetrics(options.clock)]));
    this.#keepTls(started.tls);
  }

  publish(pools: readonly PoolReport[]): void {
    this.#post({ type: "pools", pools, atMs: this.#options.clock.monotonicMs() });
  }

  probe({ ok, ageMs, latencyMs, reason = null, readable, untried, assumedMs }: VaultProbe): void {
    const told = { ...(readable && { readable }), ...(untried && { untried }), ...(assumedMs && { assumedMs }) };
    const probe = { ok, ageMs, latencyMs, reason: reason && reason.slice(0, MAX_REASON), ...told };
    this.#post({ type: "probe", probe, atMs: this.#options.clock.monotonicMs() });
  }

  decisions(decisions: Decisions): void {
    this.#post({ type: "decisions", decisions });
  }

  stopping(): void {
    this.#post({ type: "stopping" });
  }

  duplicate(duplicate: string | null): void {
    this.#post({ type: "duplicate", duplicate: duplicate && duplicate.slice(0, MAX_REASON) });
  }

  lostPools(pools: readonly string[]): void {
    this.#post({ type: "lost-pools", pools });
  }

  backups(backups: readonly BackupReport[]): void {
    this.#post({ type: "backups", backups });
  }

  configure(settings: ControlSettings): void {
    this.#hangMs = settings.hangMs;
    this.#post({ type: "configured", settings });
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    this.#cancelTick();
    this.#cancelMeasuring();
    this.#forgetTls();
    this.#post({ type: "stop" });
    const cancel = deadline(this.#options.clock, STOP_WAIT_MS, () => void this.#worker.terminate());
    await this.#exited;
    cancel();
  }

  #keepTicking(): void {
    writeTick(this.#tick, this.#options.clock.monotonicMs());
    this.#cancelTick = atNextMoment(this.#options.clock, tickGapMs(this.#hangMs), () => this.#keepTicking());
  }

  #keepMeasuring(register: Registry): void {
    void this.#measure(register);
    this.#cancelMeasuring = atNextMoment(this.#options.clock, this.#options.measureMs ?? USUAL_MEASURE_MS, () =>
      this.#keepMeasuring(register),
    );
  }

  /** Sends what is wrong with the certificates, whenever that changes. */
  #tellCertificates(): void {
    const certificates = this.#options.certificates?.() ?? [];
    const text = JSON.stringify(certificates);
    if (text === this.#toldCertificates) return;
    this.#toldCertificates = text;
    this.#post({ type: "certificates", certificates });
  }

  async #measure(register: Registry): Promise<void> {
    this.#tellCertificates();
    const own = await register.getMetricsAsJSON();
    const metrics = mergeMetrics([own, ...(this.#options.measured?.() ?? [])]);
    if (!this.#stopping) this.#post({ type: "measured", metrics, atMs: this.#options.clock.monotonicMs() });
  }

  /** Sends the certificate now and after each change, also one that happened while the thread started. */
  #keepTls(tls: TlsIdentity | null): void {
    if (tls === null) return;
    const tell = (): void => this.#post({ type: "tls", material: tls.material });
    this.#forgetTls = tls.follow(tell);
    tell();
  }

  #onMessage(message: ToMain): void {
    switch (message.type) {
      case "request":
        // What has expired is not begun: the thread has told the sender so.
        if (this.#stopping || this.#options.clock.monotonicMs() >= message.body.expiresMs) return;
        this.#post({ type: "begun", id: message.id });
        return void this.#responder.onRequest(message);
      case "cancel":
        return this.#responder.onCancel(message);
      case "refused":
        return this.#options.onRefused?.(message.refusal, message.count);
      case "quarantine":
        return this.#options.onQuarantine?.(message.reason);
      case "revision":
        return this.#options.onRevision?.();
      case "vault-doubted":
        return void (this.vaultDoubtedMs = this.#options.clock.monotonicMs());
      case "welcomed":
        return this.#options.onJoined?.(message.node);
      case "listening":
      case "unable":
        return;
      default:
        return unreachable(message);
    }
  }

  async #perform({ name, body, from }: MainThreadCall): Promise<unknown> {
    try {
      return await callHandler(this.#options.handlers, name, body, from);
    } catch (error) {
      if (isHotspareError(error)) throw error;
      this.#options.onFailed(error);
      // Another node is not told what went wrong inside.
      throw new HotspareError("HS_INTERNAL", { what: `${name} failed` });
    }
  }

  #ended(): void {
    this.#cancelTick();
    this.#cancelMeasuring();
    if (!this.#stopping)
      this.#options.onFailed(new HotspareError("HS_INTERNAL", { what: "the control thread ended unexpectedly" }));
  }

  #post(message: ToThread): void {
    this.#worker.postMessage(message);
  }
}

type Metric = MetricObjectWithValues<MetricValue<string>>;

/**
 * Merges the metrics of several registries: those of a host's main thread and of its executors, whose pools have their
 * own labels.
 */
function mergeMetrics(parts: readonly MetricsSnapshot[]): MetricsSnapshot {
  const byName = new Map<string, Metric>();
  for (const part of parts as readonly (readonly Metric[])[]) {
    for (const metric of part) {
      const known = byName.get(metric.name);
      byName.set(metric.name, known ? { ...known, values: [...known.values, ...metric.values] } : metric);
    }
  }
  return [...byName.values()];
}
