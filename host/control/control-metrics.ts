/**
 * Metrics of a host in Prometheus' text format. The state comes from the current report; metrics of the main thread are
 * the last ones that it sent.
 */
import { AggregatorRegistry, Counter, Gauge, Registry } from "prom-client";
import type { NodeId } from "../../shared/ids.ts";
import { processMetrics } from "../../shared/runtime/metrics/process-metrics.ts";
import type { ClockOffset } from "../../shared/wire/messages.ts";
import type { HostReport, PoolReport } from "../../shared/wire/reports.ts";
import type { MetricsSnapshot } from "../../shared/runtime/metrics/metrics-snapshot.ts";

/** Gauges per pool, with the label `pool`. A pool without a value is left out. */
const POOL_GAUGES: readonly (readonly [string, string, (pool: PoolReport) => number | undefined])[] = [
  [
    "hotspare_is_primary",
    "1 if this host is primary and serves",
    (pool) => Number(pool.role === "primary" && pool.serving),
  ],
  ["hotspare_is_standby", "1 if this host is a standby", ({ role }) => Number(role === "standby")],
  ["hotspare_is_offline", "1 if this host takes no part in the pool", ({ role }) => Number(role === "offline")],
  ["hotspare_epoch", "Epoch of the newest fence applied", ({ fence }) => fence?.epoch ?? 0],
  ["hotspare_slot", "Slot of the last record applied", ({ slot }) => slot],
  ["hotspare_lsn", "Number of the last commit applied", ({ lsn }) => lsn],
  ["hotspare_lag_seconds", "Time since this host last had every record of the journal", ({ lagMs }) => lagMs / 1000],
  ["hotspare_taking_over", "1 while a takeover is under way", ({ takingOver }) => Number(takingOver)],
  ["hotspare_unfit", "1 if this host cannot be candidate", ({ unfit }) => Number(unfit !== null)],
  [
    "hotspare_program_failed",
    "1 if the program of the pool has failed again and again on this host",
    ({ program }) => program && Number(program.failed !== undefined),
  ],
  ["hotspare_alarm", "1 if something stops the pool on this host", ({ alarm }) => Number(alarm !== null)],
  [
    "hotspare_writes_refused",
    "1 while this primary refuses every write",
    ({ writesRefused }) => Number(writesRefused !== undefined),
  ],
  [
    "hotspare_files_lost",
    "Contents of files that this primary knows to be missing or damaged in the vault",
    ({ lostFiles }) => lostFiles?.count ?? 0,
  ],
  ["hotspare_disk_low", "1 while a disk of this host is nearly full", ({ shortage }) => Number(shortage !== undefined)],
  [
    "hotspare_stranded_hosts",
    "Hosts that cannot apply a record of this primary and wait for a checkpoint",
    ({ stranded = [] }) => stranded.length,
  ],
  ["hotspare_jobs_later", "Jobs that are not due yet", ({ jobs }) => jobs?.later],
  ["hotspare_jobs_waiting", "Jobs that may begin", ({ jobs }) => jobs?.waiting],
  ["hotspare_jobs_running", "Jobs that a worker has", ({ jobs }) => jobs?.running],
  ["hotspare_jobs_failed", "Jobs that were set aside", ({ jobs }) => jobs?.failed],
  ["hotspare_jobs_done_per_minute", "Jobs that end per minute", ({ jobs }) => jobs?.donePerMinute],
  ["hotspare_jobs_wait_seconds", "How long the next job has waited", ({ jobs }) => jobs && jobs.waitMs / 1000],
  [
    "hotspare_pool_tick_age_seconds",
    "Time since the last tick of the pool's thread; absent if the main thread runs the pool",
    ({ tickAgeMs }) => (tickAgeMs === undefined ? undefined : tickAgeMs / 1000),
  ],
];

const HOST_GAUGES: readonly (readonly [string, string, (report: HostReport) => number])[] = [
  ["hotspare_main_tick_age_seconds", "Time since the main thread ticked", ({ mainTickAgeMs }) => mainTickAgeMs / 1000],
  ["hotspare_vault_probe_ok", "1 if the newest write probe of the vault was good", ({ probe }) => Number(probe.ok)],
  ["hotspare_vault_probe_age_seconds", "Age of the last good write probe", ({ probe }) => probe.ageMs / 1000],
  ["hotspare_vault_probe_latency_seconds", "Duration of the newest write probe", ({ probe }) => probe.latencyMs / 1000],
  [
    "hotspare_config_problem",
    "1 while the configuration file cannot be used",
    ({ configProblem = null }) => Number(configProblem !== null),
  ],
  [
    "hotspare_config_pending_restart",
    "Changes that wait for a restart",
    ({ pendingRestart = [] }) => pendingRestart.length,
  ],
  [
    "hotspare_quarantined",
    "1 while this host distrusts its own clock",
    ({ quarantined = null }) => Number(quarantined !== null),
  ],
  [
    "hotspare_host_duplicate",
    "1 while another process uses this host's id, or has tried to in the last 10 minutes",
    ({ duplicate = null }) => Number(duplicate !== null),
  ],
];

/** Maximum number of peers. Every node with the secret can choose its own name. */
const MAX_PEERS = 1024;
/** Time without a message after which a peer is forgotten. */
const FORGET_MS = 60 * 60_000;

export class ControlMetrics {
  readonly #registry = new Registry();
  /** Counts from now on. */
  readonly #process = processMetrics();
  readonly #pools = POOL_GAUGES.map(([name, help, read]) => ({ gauge: this.#gauge(name, help, ["pool"]), read }));
  readonly #host = HOST_GAUGES.map(([name, help, read]) => ({ gauge: this.#gauge(name, help, []), read }));
  readonly #info = this.#gauge("hotspare_info", "1; the labels are host, boot id and version", [
    "host",
    "boot_id",
    "version",
  ]);
  readonly #deviation = this.#gauge(
    "hotspare_clock_deviation_seconds",
    "How far this host's clock is ahead of the median, as the peer sees it",
    ["peer"],
  );
  readonly #refused = new Counter({
    name: "hotspare_messages_refused_total",
    help: "Messages of other nodes that were refused, by error code",
    labelNames: ["code"],
    registers: [this.#registry],
  });

  readonly #build = this.#gauge("hotspare_build_info", "1; the labels are the versions of Hotspare and Node.js", [
    "version",
    "nodejs",
  ]);
  readonly #config = this.#gauge(
    "hotspare_config_info",
    "1; the label is the hash of the configuration that is in use",
    ["hash"],
  );
  readonly #seen = this.#gauge("hotspare_peer_last_seen_seconds", "Time since the peer's last heartbeat", ["peer"]);
  readonly #peers = new Map<NodeId, number>();
  #measured: { readonly metrics: MetricsSnapshot; readonly atMs: number } = { metrics: [], atMs: 0 };

  get contentType(): string {
    return this.#registry.contentType;
  }

  countRefused(code: string): void {
    this.#refused.inc({ code });
  }

  /** Records a message of a peer that is certainly not a repeated one. */
  recordPeer(peer: NodeId, nowMs: number): void {
    if (this.#peers.has(peer) || this.#peers.size < MAX_PEERS) this.#peers.set(peer, nowMs);
  }

  /** Sets the metrics of the main thread as of `atMs`. */
  setMainThreadMetrics(metrics: MetricsSnapshot, atMs: number): void {
    this.#measured = { metrics, atMs };
  }

  async text(report: HostReport, deviations: ReadonlyMap<string, ClockOffset>, nowMs: number): Promise<string> {
    this.#show(report, deviations);
    this.#showPeers(nowMs);
    const { metrics, atMs } = this.#measured;
    const measured = metrics.map((metric) => aged(metric as Metric, nowMs - atMs));
    return Registry.merge([this.#registry, this.#process, asRegistry(measured)]).metrics();
  }

  #show(report: HostReport, deviations: ReadonlyMap<string, ClockOffset>): void {
    for (const { gauge, read } of this.#pools) {
      gauge.reset();
      for (const pool of report.pools) {
        const value = read(pool);
        if (value !== undefined) gauge.set({ pool: pool.pool }, value);
      }
    }
    for (const { gauge, read } of this.#host) gauge.set(read(report));
    this.#deviation.reset();
    for (const [peer, { offsetMs }] of deviations) this.#deviation.set({ peer }, offsetMs / 1000);
    this.#info.set({ host: report.host, boot_id: report.bootId, version: report.version }, 1);
    this.#build.set({ version: report.version, nodejs: process.version }, 1);
    this.#config.reset();
    this.#config.set({ hash: report.configHash }, 1);
  }

  #showPeers(nowMs: number): void {
    this.#seen.reset();
    for (const [peer, atMs] of this.#peers) {
      if (nowMs - atMs > FORGET_MS) this.#peers.delete(peer);
      else this.#seen.set({ peer }, Math.max(0, nowMs - atMs) / 1000);
    }
  }

  #gauge(name: string, help: string, labelNames: string[]): Gauge {
    return new Gauge({ name, help, labelNames, registers: [this.#registry] });
  }
}

interface Metric {
  readonly name: string;
  readonly values: readonly { readonly value: number }[];
}

const asRegistry = (metrics: MetricsSnapshot): Registry =>
  AggregatorRegistry.aggregate<Registry["contentType"]>([[...metrics]]);

/** Adds the time since the last update to an age, so that a main thread that hangs does not look healthy. */
function aged(metric: Metric, byMs: number): Metric {
  if (!metric.name.endsWith("_age_seconds")) return metric;
  return { ...metric, values: metric.values.map((one) => ({ ...one, value: one.value + byMs / 1000 })) };
}
