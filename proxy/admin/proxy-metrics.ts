/** Provides the proxy's state as Prometheus metrics. Reads gauges on request, and counts failovers when they happen. */
import { Counter, Gauge, Histogram, type Registry } from "prom-client";
import { isSealedByCopy } from "../../shared/formats/revisions/pool-decisions.ts";
import type { NodeId } from "../../shared/ids.ts";
import { bareIp } from "../../shared/net/floating-ip.ts";
import { strangersHere } from "../../shared/vault/members/member-states.ts";
import { followsLoss, type ChangeEvent } from "../core/change-events.ts";
import type { SelfReport } from "../core/failover/own-observation.ts";
import type { ProxyStatus } from "../status/proxy-status.ts";

export interface ProxyMetrics {
  /** Updates the counters for a change. */
  count(note: ChangeEvent): void;
  /** Counts a rejected message of another node by its error code. */
  refused(code: string): void;
}

export interface ProxyMetricsSource {
  readonly register: Registry;
  readonly status: () => ProxyStatus;
  /** `seen`: milliseconds since this proxy last heard of each other node. */
  readonly state: () => {
    readonly own: Pick<SelfReport, "program" | "configHash">;
    readonly seen: ReadonlyMap<NodeId, number>;
  };
}

const USUAL_REASONS = ["refused", "reset", "missed", "unreachable", "hung"];
const DURATION_BUCKETS = [0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

export function proxyMetrics({ register, status, state }: ProxyMetricsSource): ProxyMetrics {
  const registers = [register];
  addGauges(registers, status);
  addNodeGauges(registers, { status, state });
  addAddressGauges(registers, status);
  const failovers = new Counter({
    name: "hotspare_proxy_failover_total",
    help: "Times that the pool was served again after a loss of its primary",
    labelNames: ["pool", "reason"],
    registers,
    // Prometheus sees no increase in a series that begins with 1.
    collect() {
      for (const { id: pool } of status().pools) for (const reason of USUAL_REASONS) this.inc({ pool, reason }, 0);
    },
  });
  const seconds = new Histogram({
    name: "hotspare_proxy_failover_duration_seconds",
    help: "Duration from the first sign of the loss",
    labelNames: ["pool", "phase"],
    buckets: DURATION_BUCKETS,
    registers,
  });
  const refused = new Counter({
    name: "hotspare_messages_refused_total",
    help: "Rejected messages of other nodes, by error code",
    labelNames: ["code"],
    registers,
  });
  const epochs = new Map<string, number>();
  return {
    refused: (code) => refused.inc({ code }),
    count: (note) => {
      if (note.type !== "served") return;
      const { pool, epoch } = note;
      // The primary only paused.
      const isSameTerm = epochs.get(pool) === epoch;
      epochs.set(pool, epoch);
      if (isSameTerm || !followsLoss(note)) return;
      const { phases } = note;
      failovers.inc({ pool, reason: phases.cause });
      seconds.observe({ pool, phase: "detected" }, phases.detectedMs / 1000);
      seconds.observe({ pool, phase: "agreed" }, phases.agreedMs / 1000);
      seconds.observe({ pool, phase: "ordered" }, phases.orderedMs / 1000);
      seconds.observe({ pool, phase: "serving" }, phases.servingMs / 1000);
      seconds.observe({ pool, phase: "total" }, phases.totalMs / 1000);
    },
  };
}

const WITH_PRIMARY: ReadonlySet<string> = new Set(["serving", "read-only", "failing"]);

function addGauges(registers: Registry[], status: () => ProxyStatus): void {
  gauge(registers, "hotspare_proxy_pool_epoch", "Newest epoch in which a host serves the pool", ["pool"], (set) => {
    for (const { id, epoch } of status().pools) set({ pool: id }, epoch);
  });
  gauge(registers, "hotspare_proxy_pool_serving", "1 while the pool has a primary", ["pool"], (set) => {
    for (const { id, state } of status().pools) set({ pool: id }, WITH_PRIMARY.has(state) ? 1 : 0);
  });
  gauge(
    registers,
    "hotspare_proxy_pool_failing",
    "1 while the program of the pool does not answer",
    ["pool"],
    (set) => {
      for (const { id, state } of status().pools) set({ pool: id }, Number(state === "failing"));
    },
  );
  gauge(registers, "hotspare_pool_exported", "1 while the pool is exported", ["pool"], (set) => {
    for (const { id, exported } of status().pools)
      set({ pool: id }, exported === null || isSealedByCopy(exported) ? 0 : 1);
  });
  gauge(registers, "hotspare_pool_alone", "1 while only one host may serve the pool", ["pool"], (set) => {
    for (const { id, alone } of status().pools) set({ pool: id }, alone === null ? 0 : 1);
  });
  gauge(registers, "hotspare_proxy_parked_requests", "Requests that wait for a primary", ["pool"], (set) => {
    for (const { id, parked } of status().pools) set({ pool: id }, parked);
  });
  gauge(registers, "hotspare_proxy_standby_lag_slots", "Records that a standby lacks", ["pool", "host"], (set) => {
    for (const { id: pool, slot, standbys } of status().pools) {
      for (const { host, slot: at } of standbys) if (slot !== null) set({ pool, host }, Math.max(0, slot - at));
    }
  });
  gauge(registers, "hotspare_proxy_host_up", "1 while the host is up, as this proxy sees it", ["host"], (set) => {
    for (const { id, health } of status().hosts) set({ host: id }, health === "up" ? 1 : 0);
  });
  gauge(registers, "hotspare_proxy_peer_up", "1 while the peer is up, as this proxy sees it", ["peer"], (set) => {
    const { proxies, self } = status();
    for (const { id: peer, health } of proxies) if (peer !== self) set({ peer }, Number(health === "up"));
  });
  gauge(registers, "hotspare_proxy_agrees", "1 while the peer sees primaries as this proxy does", ["peer"], (set) => {
    const { proxies, self } = status();
    for (const { id: peer, agrees } of proxies) if (peer !== self && agrees !== null) set({ peer }, agrees ? 1 : 0);
  });
  gauge(registers, "hotspare_vault_member_votes", "1 while this member of the vault votes", ["member"], (set) => {
    const { members } = status();
    // With a wrong secret here nobody knows, and the alarm would name healthy machines.
    if (strangersHere(members).length > 0) return;
    for (const { id: member, state } of members) set({ member }, state === "votes" ? 1 : 0);
  });
  gauge(registers, "hotspare_vault_member_free_bytes", "Free space on the disk of this member", ["member"], (set) => {
    for (const { id: member, freeBytes } of status().members) if (freeBytes !== null) set({ member }, freeBytes);
  });
  gauge(registers, "hotspare_vault_member_few_inodes", "1 while this member's disk lacks inodes", ["member"], (set) => {
    for (const { id: member, freeBytes, fewInodes } of status().members)
      if (freeBytes !== null) set({ member }, fewInodes === undefined ? 0 : 1);
  });
  addConfigGauges(registers, status);
  gauge(registers, "hotspare_maintenance", "1 while no takeover is ordered because of maintenance", [], (set) =>
    set({}, status().maintenance === null ? 0 : 1),
  );
  gauge(
    registers,
    "hotspare_backup_age_seconds",
    "Age of the newest complete backup of a pool at a place; missing while there is none",
    ["pool", "to"],
    (set) => {
      for (const { pool, to, ageMs } of status().backups) if (ageMs !== null) set({ pool, to }, ageMs / 1000);
    },
  );
  gauge(registers, "hotspare_backup_late", "1 while a backup is too old, or fails", ["pool", "to"], (set) => {
    for (const { pool, to, isLate } of status().backups) set({ pool, to }, isLate ? 1 : 0);
  });
  gauge(
    registers,
    "hotspare_pool_unconfigured",
    "1 while the vault has data of a pool that no configuration names",
    ["pool"],
    (set) => {
      for (const pool of status().lostPools) set({ pool }, 1);
    },
  );
  gauge(registers, "hotspare_offline", "1 while the node is offline by an operator's decision", ["node"], (set) => {
    const { hosts, proxies } = status();
    for (const { id: node, offline } of [...hosts, ...proxies]) set({ node }, offline === null ? 0 : 1);
  });
  addClockGauges(registers, status);
}

function addConfigGauges(registers: Registry[], status: () => ProxyStatus): void {
  const own = (): ProxyStatus["proxies"][number] | undefined => status().proxies.find(({ id }) => id === status().self);
  gauge(registers, "hotspare_config_problem", "1 while the configuration file cannot be used", [], (set) =>
    set({}, (own()?.configProblem ?? null) === null ? 0 : 1),
  );
  gauge(registers, "hotspare_config_pending_restart", "Changes that wait for a restart", [], (set) =>
    set({}, own()?.pendingRestart.length ?? 0),
  );
}

function addAddressGauges(registers: Registry[], status: () => ProxyStatus): void {
  gauge(registers, "hotspare_address_held", "1 while this proxy has the floating address", ["address"], (set) => {
    const { addresses, self } = status();
    for (const { ip, holder } of addresses) set({ address: bareIp(ip) }, holder === self ? 1 : 0);
  });
  gauge(
    registers,
    "hotspare_address_unusable",
    "1 while this machine cannot have it, or another one uses it, too",
    ["address"],
    (set) => {
      for (const { ip, problem, rival } of status().addresses)
        set({ address: bareIp(ip) }, problem === null && rival === null ? 0 : 1);
    },
  );
}

function addNodeGauges(registers: Registry[], { status, state }: Pick<ProxyMetricsSource, "status" | "state">): void {
  const addInfo = (name: string, help: string, labels: () => Record<string, string>): void =>
    gauge(registers, name, help, Object.keys(labels()), (set) => set(labels(), 1));
  addInfo("hotspare_proxy_info", "1; the label says which proxy", () => ({ proxy: status().self }));
  addInfo("hotspare_build_info", "1; the labels say which program runs, on which Node.js", () => ({
    version: state().own.program,
    nodejs: process.version,
  }));
  addInfo("hotspare_config_info", "1; the label is the hash of the present configuration", () => ({
    hash: state().own.configHash,
  }));
  gauge(
    registers,
    "hotspare_peer_last_seen_seconds",
    "Time since this proxy last heard of the peer",
    ["peer"],
    (set) => {
      for (const [peer, ms] of state().seen) set({ peer }, ms / 1000);
    },
  );
}

function addClockGauges(registers: Registry[], status: () => ProxyStatus): void {
  const add = (name: string, help: string, figure: ClockFigure): void =>
    gauge(registers, name, help, ["peer"], (set) => {
      const { hosts, proxies, self } = status();
      for (const { id: peer, [figure]: ms } of [...hosts, ...proxies])
        if (peer !== self && ms !== null) set({ peer }, ms / 1000);
    });
  add("hotspare_clock_offset_seconds", "How far the peer's clock is ahead of this proxy's", "clockOffsetMs");
  add("hotspare_clock_error_seconds", "Largest possible error of that offset", "clockErrorMs");
  gauge(registers, "hotspare_quarantined", "1 while this proxy distrusts its own clock", [], (set) => {
    const { proxies, self } = status();
    set({}, proxies.some(({ id, quarantined }) => id === self && quarantined !== null) ? 1 : 0);
  });
}

type ClockFigure = "clockOffsetMs" | "clockErrorMs";

type Set = (labels: Record<string, string>, value: number) => void;

function gauge(
  registers: Registry[],
  name: string,
  help: string,
  labelNames: string[],
  fill: (set: Set) => void,
): void {
  const made: Gauge = new Gauge({
    name,
    help,
    labelNames,
    registers,
    collect: () => {
      made.reset();
      fill((labels, value) => made.set(labels, value));
    },
  });
}
