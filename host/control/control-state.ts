/**
 * The control thread's view of its host, with which it answers without the main thread. Ages grow by themselves, so a
 * main thread that hangs does not look healthy. Also collects what other nodes report about the host's clock, because
 * the quarantine must not need the main thread either.
 */
import type { BackupReport } from "../../shared/wire/backup-report.ts";
import {
  NO_QUARANTINE,
  stepQuarantine,
  type Quarantine,
  type QuarantineEvent,
} from "../../shared/clocks/judge-clock.ts";
import type { NodeId } from "../../shared/ids.ts";
import {
  NO_DECISIONS,
  notInPoolReason,
  poolDecisions,
  type Decisions,
} from "../../shared/formats/revisions/decisions.ts";
import { REVISION_FORMATS } from "../../shared/formats/revisions/revision.ts";
import type { Answer, ClockOffset } from "../../shared/wire/messages.ts";
import { addPoolVersion, NO_VERSIONS, poolChangesSince, poolsVersionOf } from "../../shared/wire/pool-versions.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";
import type { HostReport, PoolReport } from "../../shared/wire/reports.ts";
import type { ControlSettings, HostIdentity, VaultProbe } from "./control-messages.ts";
import { ProxyReach } from "./proxy-reach.ts";
import { RECORD_FORMATS } from "../../shared/formats/journal/record-versions.ts";
import { MICROS_PER_MS } from "../../shared/runtime/write-tick.ts";

export interface ControlStateOptions {
  readonly identity: HostIdentity;
  readonly tick: BigInt64Array;
  readonly startedMs: number;
  /** Initial settings. */
  readonly settings: ControlSettings;
  /** Called when the quarantine changes; `null`: the clock is trusted again. */
  readonly onQuarantine: (reason: string | null) => void;
}

/** The thread is told of time more often than that, if it runs. */
const AWAY_MS = 2000;

export class ControlState {
  readonly #options: ControlStateOptions;
  #pools: { readonly pools: readonly PoolReport[]; readonly atMs: number } = { pools: [], atMs: 0 };
  #versions = NO_VERSIONS;
  #probe: { readonly probe: VaultProbe; readonly atMs: number };
  #quarantine: Quarantine = NO_QUARANTINE;
  #decisions: Decisions = NO_DECISIONS;
  #duplicate: string | null = null;
  #isStopping = false;
  #lostPools: readonly string[] | null = null;
  #backups: readonly BackupReport[] = [];
  #certificates: CertificateConcern[] = [];
  readonly #reach = new ProxyReach();
  #settings: ControlSettings;
  #tickedMs: number | null = null;
  /** The machine was suspended until then: what did not happen meanwhile is nobody's fault. */
  #awakeMs = Number.NEGATIVE_INFINITY;

  constructor(options: ControlStateOptions) {
    this.#options = options;
    this.#settings = options.settings;
    this.#probe = { probe: { ok: false, ageMs: 0, latencyMs: 0, untried: true }, atMs: options.startedMs };
  }

  get settings(): ControlSettings {
    return this.#settings;
  }

  configure(settings: ControlSettings): void {
    this.#settings = settings;
  }

  /** To be called again and again, so that this thread notices when it was not running. */
  passTime(nowMs: number): void {
    this.#noticeAbsence(nowMs);
    this.#tickedMs = nowMs;
  }

  setPools(pools: readonly PoolReport[], atMs: number): void {
    this.#pools = { pools, atMs };
    this.#versions = addPoolVersion(this.#versions, pools);
  }

  setProbe(probe: VaultProbe, atMs: number): void {
    this.#probe = { probe, atMs };
  }

  setDecisions(decisions: Decisions): void {
    this.#decisions = decisions;
  }

  /** @param duplicate where another process uses this host's id; `null`: nowhere */
  setDuplicate(duplicate: string | null): void {
    this.#duplicate = duplicate;
  }

  setStopping(): void {
    this.#isStopping = true;
  }

  /** @param pools with data in the vault that no configuration names. */
  setLostPools(pools: readonly string[]): void {
    this.#lostPools = pools;
  }

  setBackups(backups: readonly BackupReport[]): void {
    this.#backups = backups;
  }

  /** @param certificates what is wrong with the certificates of this host, or will be soon */
  setCertificates(certificates: CertificateConcern[]): void {
    this.#certificates = certificates;
  }

  /** Returns whether this host may take part in the pool, by the operators' decisions. */
  takesPart(pool: string): boolean {
    return notInPoolReason(this.#decisions, this.#options.identity.host, pool) === null;
  }

  /** The host looks at the vault seldom, and an operator may have forgotten a pool since. */
  #unforgotten(pools: readonly string[]): string[] {
    const { forgotten } = poolDecisions(this.#decisions);
    return pools.filter((pool) => !forgotten.includes(pool));
  }

  /** Returns the operators' decisions for a node that knows `revision`; `null` if it has them or does not ask. */
  decisionsFor(revision: number | undefined): Decisions | null {
    return revision !== undefined && revision < this.#decisions.revision ? this.#decisions : null;
  }

  /** Returns whether a node that knows `revision` knows more than this host has read. */
  isBehind(revision: number | undefined): boolean {
    return revision !== undefined && revision > this.#decisions.revision;
  }

  /** Records how another node sees this host's clock; `null`: it does not know. */
  recordClockOffset(from: NodeId, deviation: ClockOffset | null, nowMs: number): void {
    this.#stepQuarantine({ type: "heard", from, deviation }, nowMs);
  }

  /** Records whether a proxy reaches this host's data address. That does not count before the host has opened a pool. */
  recordReach(from: NodeId, reaches: boolean, nowMs: number): void {
    this.#reach.record(from, reaches || this.#pools.pools.length === 0, nowMs);
  }

  /** How far this host's clock is ahead of the median, as each recently heard node sees it. */
  clockDeviations(): ReadonlyMap<string, ClockOffset> {
    return new Map([...this.#quarantine.reports].map(([from, { deviation }]) => [from, deviation]));
  }

  pool(id: string): PoolReport | null {
    return this.#pools.pools.find(({ pool }) => pool === id) ?? null;
  }

  /** Returns the report for a node that has this version of the pools: with their changes only, if it is known. */
  reportSince(poolsVersion: string | undefined, nowMs: number): Pick<Answer<"heartbeat">, "report" | "changes"> {
    const report = this.report(nowMs);
    const changed = poolChangesSince(this.#versions, poolsVersion, report.pools);
    if (changed === null) return { report };
    return { report: { ...report, pools: changed.pools }, changes: changed.changes };
  }

  report(nowMs: number): HostReport {
    this.#stepQuarantine({ type: "tick" }, nowMs);
    this.#noticeAbsence(nowMs);
    const awakeForMs = nowMs - this.#awakeMs;
    const { identity, tick } = this.#options;
    const tickMs = Number(Atomics.load(tick, 0)) / MICROS_PER_MS;
    const { pools, atMs } = this.#pools;
    const { probe } = this.#probe;
    const isOpen = (id: string): boolean => pools.some(({ pool }) => pool === id);
    const opening = this.#settings.pools.filter((id) => !isOpen(id) && this.takesPart(id));
    const unreachedBy = this.#reach.missing(nowMs);
    // A host that stops hears nothing of its threads any more, which is no sign that they hang.
    const mostTickMs = this.#isStopping ? 0 : awakeForMs;
    const mainTickAgeMs = Math.min(awakeForMs, Math.max(0, nowMs - tickMs));
    // An application that hangs while it loads prevents the first probe, and the vault must not get the blame.
    const hangsAtLoad = probe.untried === true && !probe.reason && mainTickAgeMs >= this.#settings.hangMs;
    const waitedMs = Math.max(0, (hangsAtLoad ? tickMs : nowMs) - this.#probe.atMs);
    return {
      ...identity,
      ...this.#settings.configReport,
      mainTickAgeMs,
      probe: { ...probe, ageMs: Math.min(awakeForMs, probe.ageMs + waitedMs) },
      pools: pools.map((pool) => aged(pool, Math.max(0, nowMs - atMs), mostTickMs)),
      ...(opening.length > 0 && { opening }),
      ...(this.#isStopping && { isStopping: true }),
      ...poolsVersionOf(this.#versions),
      quarantined: this.#quarantine.reason,
      duplicate: this.#duplicate,
      ...(unreachedBy.length > 0 && { unreachedBy }),
      ...(this.#lostPools !== null && { lostPools: this.#unforgotten(this.#lostPools) }),
      ...(this.#backups.length > 0 && { backups: [...this.#backups] }),
      ...(this.#certificates.length > 0 && { certificates: this.#certificates }),
      revision: this.#decisions.revision,
      node: process.versions.node,
      formats: { records: RECORD_FORMATS, revisions: REVISION_FORMATS },
    };
  }

  #noticeAbsence(nowMs: number): void {
    if (this.#tickedMs === null || nowMs - this.#tickedMs <= AWAY_MS) return;
    this.#tickedMs = nowMs;
    this.#awakeMs = nowMs;
  }

  #stepQuarantine(event: QuarantineEvent, nowMs: number): void {
    const before = this.#quarantine.reason;
    this.#quarantine = stepQuarantine(this.#quarantine, event, nowMs, this.#settings.quarantine);
    const { reason } = this.#quarantine;
    if (reason !== before) this.#options.onQuarantine(reason);
  }
}

/**
 * Adds the age of a report. A primary is always at the head; other hosts were there when they last reported. The same
 * holds for a thread's tick.
 */
const aged = (pool: PoolReport, ageMs: number, mostTickMs: number): PoolReport => ({
  ...pool,
  ...(pool.role === "primary" ? {} : { lagMs: Math.round(pool.lagMs + ageMs) }),
  ...(pool.tickAgeMs === undefined ? {} : { tickAgeMs: Math.round(Math.min(mostTickMs, pool.tickAgeMs + ageMs)) }),
});
