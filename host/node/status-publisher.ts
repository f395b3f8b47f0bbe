/**
 * Publishes the status of this host: runs its write probe of the vault, reports to the control thread, and writes the
 * status file under `hosts/`.
 */
import type { Clock } from "../../shared/clock.ts";
import type { BackupConfig } from "../../shared/config/settings/config.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { HostHome, HostStatusFile } from "../../shared/wire/host-status.ts";
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { WriteProbe, type ProbeReport } from "../../shared/vault/write-probe.ts";
import { backupName } from "../backup/backup-keeper.ts";
import type { Control } from "../control/control.ts";
import { DuplicateWatch } from "./duplicate-watch.ts";
import { StatusFileWriter } from "./status-file-writer.ts";
import type { BucketRest } from "../vault/vault-capabilities.ts";
import type { PoolScheduler } from "../runtime/pool-scheduler.ts";
import { StatusReporter } from "./status-reporter.ts";

export interface HostStatusPublisherOptions {
  readonly self: NodeId;
  readonly bootId: BootId;
  /** Where this host runs, for people. */
  readonly place: string | undefined;
  /** Where it sees the vault, and runs. */
  readonly home: HostHome | undefined;
  readonly backups: readonly BackupConfig[];
  readonly scheduler: PoolScheduler;
  readonly vault: Vault;
  readonly control: Pick<Control, "publish" | "probe" | "duplicate" | "stopping" | "vaultDoubtedMs">;
  /** Whether this host was removed from the cluster. It then leaves no files in the vault. */
  readonly removed: boolean;
  /** Returns the current time between two write probes; see `vault-capabilities.ts`. */
  readonly probeIntervalMs: () => number;
  /** Returns the current time between two reports; see `core/policy/poll-intervals.ts`. */
  readonly reportMs: () => number;
  /** See `bucketRestOf`. */
  readonly rest: BucketRest | null;
  /** Returns the other hosts that take part in the cluster. */
  readonly others: () => readonly NodeId[];
  /** Returns the number of the newest revision that this host has read. */
  readonly revision: () => number;
  readonly clock: Clock;
  readonly log: Log;
}

/** A write that takes longer has failed. */
const LATE_MS = 2000;

export class HostStatusPublisher {
  readonly #control: HostStatusPublisherOptions["control"];
  readonly #reporter: StatusReporter;
  readonly #statusFileWriter: StatusFileWriter | null;
  readonly #duplicateWatch: DuplicateWatch | null;
  readonly #abort = new AbortController();

  constructor(options: HostStatusPublisherOptions) {
    const { self, bootId, place, home, scheduler, vault, control, clock, removed, probeIntervalMs, reportMs, rest } =
      options;
    this.#control = control;
    const troubledMs = (): number =>
      Math.max(scheduler.vaultTroubledMs(), control.vaultDoubtedMs ?? Number.NEGATIVE_INFINITY);
    const isProvenBy = (beganMs: number): boolean =>
      rest !== null && clock.monotonicMs() - beganMs < rest.provenMs && troubledMs() < beganMs;
    const mustRead = (sinceMs: number): boolean => rest !== null && troubledMs() > sinceMs;
    const probing = { intervalMs: probeIntervalMs, timeoutMs: LATE_MS, isProvenBy, mustRead };
    const probe = new WriteProbe({ vault, host: self, clock, ...probing });
    if (!removed) void probe.run(this.#abort.signal);
    const outage = new VaultOutageLog(options.log);
    const onProbe = (report: ProbeReport): void => (removed ? undefined : outage.probed(report));
    this.#reporter = new StatusReporter({ scheduler, control, probe, onProbe, intervalMs: reportMs, clock });
    const pools = (nowMs: number): HostStatusFile["pools"] =>
      scheduler.status(nowMs).map(({ statusFileEntry }) => statusFileEntry);
    const { others: watchers, revision } = options;
    const seldom = rest && { unheardMs: rest.fileMs, heardMs: rest.heardFileMs, watchers };
    const named = {
      host: self,
      bootId,
      place,
      home,
      version: programVersion(),
      backups: options.backups.map(backupName),
    };
    this.#statusFileWriter = removed
      ? null
      : new StatusFileWriter({ ...named, vault, pools, revision, rest: seldom, clock });
    const onChange = (duplicate: string | null): void => control.duplicate(duplicate);
    const gap = rest === null ? {} : { gapMs: rest.lookMs };
    const watch = { vault, host: self, bootId, clock, log: options.log, onChange, ...gap };
    const begun = this.#statusFileWriter?.begun;
    this.#duplicateWatch =
      begun === undefined || place === undefined ? null : new DuplicateWatch({ ...watch, place, begun });
  }

  /**
   * Answers another host that would otherwise read this host's status file. `null`: nobody knows whether it asks now. @throws {HotspareError}
   * HS_DECISION_REFUSED
   */
  statusFor(from: NodeId | null): HostStatusFile {
    if (this.#statusFileWriter !== null) return this.#statusFileWriter.answer(from);
    throw new HotspareError("HS_DECISION_REFUSED", { reason: "this host was removed from the cluster" });
  }

  /** Stops all writes to the vault: the host was removed from the cluster, or stops. */
  stopPublishing(): void {
    this.#statusFileWriter?.stop();
    this.#duplicateWatch?.stop();
    this.#abort.abort(new HotspareError("HS_INTERNAL", { what: "the host is part of the cluster" }));
  }

  stop(): void {
    this.stopPublishing();
    this.#reporter.stop();
    this.#control.stopping();
  }
}

/** Short delays are usual, for example while a share fails over. */
const LONG_MS = 5000;

/** Logs when this host cannot write to the vault, and when it can again. On a share that hangs nothing else says so. */
export class VaultOutageLog {
  readonly #log: Log;
  #isOut = false;

  constructor(log: Log) {
    this.#log = log;
  }

  probed({ ok, ageMs, reason }: ProbeReport): void {
    if (!ok && ageMs > LONG_MS && !this.#isOut) {
      this.#isOut = true;
      this.#log.warn({ reason, forMs: Math.round(ageMs) }, "cannot write to the vault: writes wait or fail");
    }
    if (!ok || !this.#isOut) return;
    this.#isOut = false;
    this.#log.info({}, "can write to the vault again");
  }
}
