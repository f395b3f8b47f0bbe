/**
 * Keeps the control thread informed about this host: at once when a pool's state changes, and periodically for what
 * changes with time.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import type { ProbeReport, WriteProbe } from "../../shared/vault/write-probe.ts";
import type { Control } from "../control/control.ts";
import type { PoolScheduler } from "../runtime/pool-scheduler.ts";

export interface StatusReporterOptions {
  readonly scheduler: Pick<PoolScheduler, "reports" | "onRole" | "probed">;
  readonly control: Pick<Control, "publish" | "probe">;
  readonly probe: WriteProbe;
  /** Gets each report of the probe, too. */
  readonly onProbe?: (report: ProbeReport) => void;
  /** Returns the current time between two reports. */
  readonly intervalMs: () => number;
  readonly clock: Clock;
}

/**
 * Minimum time between two reports for each pool of the host: each report has all pools, and while a host takes many
 * over, their roles change hundreds of times a second. Proxies also learn from the answers to their orders.
 */
const MIN_GAP_MS_PER_POOL = 0.1;
/** A new host is no candidate until others know that it has written to the vault, and has read the end of each journal. */
const EAGER_MS = 25;
const CURRENT_MS = 1000;
const MAX_EAGER_REPORTS = 20;

export class StatusReporter {
  readonly #options: StatusReporterOptions;
  readonly #unlisten: () => void;
  #timer: Cancel;
  /** Earliest time of a report for a changed role. */
  #nextMs = Number.NEGATIVE_INFINITY;
  /** A role has changed since the last report, which was too recent for another one. */
  #isDue = false;
  /** How many reports may still come early. */
  #eagerReports = MAX_EAGER_REPORTS;

  constructor(options: StatusReporterOptions) {
    this.#options = options;
    this.#unlisten = options.scheduler.onRole(() => this.#onRole());
    this.#report();
    this.#timer = this.#schedule();
  }

  stop(): void {
    this.#timer();
    this.#unlisten();
  }

  #schedule(): Cancel {
    const { clock, intervalMs } = this.#options;
    if (this.#eagerReports === 0) return atNextMoment(clock, intervalMs(), () => this.#reportAndSchedule());
    this.#eagerReports -= 1;
    return clock.after(EAGER_MS, () => this.#reportAndSchedule());
  }

  #reportAndSchedule(): void {
    this.#report();
    this.#timer = this.#schedule();
  }

  /** Reports at once, or as soon as the last report is old enough. */
  #onRole(): void {
    const waitMs = this.#nextMs - this.#options.clock.monotonicMs();
    if (waitMs <= 0) return this.#report();
    if (this.#isDue) return;
    this.#isDue = true;
    this.#timer();
    this.#timer = this.#options.clock.after(waitMs, () => this.#reportAndSchedule());
  }

  #report(): void {
    const { scheduler, control, probe, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const reports = scheduler.reports(nowMs);
    this.#nextMs = nowMs + reports.length * MIN_GAP_MS_PER_POOL;
    this.#isDue = false;
    control.publish(reports);
    const probed = probe.report();
    if (probed.untried !== true && !reports.some(({ lagMs }) => lagMs > CURRENT_MS)) this.#eagerReports = 0;
    control.probe(probed);
    scheduler.probed(probed);
    this.#options.onProbe?.(probed);
  }
}
