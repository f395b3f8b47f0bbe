/** A chaos run with clients that retry and remember every answer, under all kinds of faults. */
import { join } from "node:path";
import { until } from "../until.ts";
import type { ChaosOptions } from "./chaos-options.ts";
import { chooseFault } from "./choose-fault.ts";
import { deposes } from "./fault.ts";
import { Harness, MIN_CALLS_PER_S, type RunReport, type Scenario } from "./harness.ts";
import { faultRows, type FaultRow } from "./incident.ts";
import { judge } from "./judge.ts";
import { Load } from "./load.ts";
import type { Progress } from "./progress.ts";
import { Recorder } from "./recorder.ts";

export interface ChaosReport extends RunReport {
  readonly faults: readonly FaultRow[];
  readonly skipped: readonly string[];
  readonly calls: { readonly ok: number; readonly fail: number; readonly unknown: number };
  readonly acknowledgedWrites: number;
  readonly reads: number;
  readonly epochs: number;
  /** Errors that clients met before a response, by code. */
  readonly setbacks: Readonly<Record<string, number>>;
}

/** Makes checkpoints, cleaning and restores happen all the time instead of every ten minutes. */
const DENSE = "checkpoint: { bytes: 64KiB, interval: 2s, keep: 2 }\ncleanDelay: 1s\nidempotency: { proxy: 1m }";
const APP = join(import.meta.dirname, "app.ts");

export class ChaosRun implements Scenario<ChaosReport> {
  readonly #options: ChaosOptions;
  readonly #harness: Harness<ChaosReport>;
  readonly #recorder: Recorder;
  readonly #load: Load;
  #deposed = 0;

  static run(options: ChaosOptions, progress: Progress): Promise<ChaosReport> {
    return Harness.run<ChaosReport>(
      { ...options, app: APP, extra: DENSE },
      progress,
      (harness) => new ChaosRun(options, harness),
    );
  }

  private constructor(options: ChaosOptions, harness: Harness<ChaosReport>) {
    this.#options = options;
    this.#harness = harness;
    this.#recorder = new Recorder(join(harness.nodes.folder, "history.jsonl"));
    this.#load = new Load({ proxies: harness.proxyUrls, seed: options.seed, recorder: this.#recorder });
  }

  get lastOkBeganMs(): number {
    return this.#recorder.lastOkBeganMs;
  }

  get countsText(): string {
    const { ok, unknown } = this.#recorder.outcomes;
    return `${ok} calls ok, ${unknown} unknown`;
  }

  async play(): Promise<ChaosReport> {
    await until(async () => (await this.#harness.state()).serving, { everyMs: 50 });
    await this.#load.start();
    await this.#faults();
    await this.#finish();
    return await this.#report();
  }

  end(): void {
    this.#load.end();
  }

  async #faults(): Promise<void> {
    const harness = this.#harness;
    const {
      dice,
      surroundings: { kinds },
    } = harness;
    const deadlineMs = performance.now() + this.#options.minutes * 60_000;
    while (performance.now() < deadlineMs && !harness.isOver && !this.#recorder.full && kinds.length > 0) {
      await harness.wait(dice.spread(100, 2000));
      const fault = chooseFault(dice, kinds);
      await harness.inflict(fault);
      if (deposes(fault)) this.#deposed += 1;
      // Sometimes begins the next fault while hosts still catch up.
      if (dice.chance(0.5)) await this.#settle();
    }
  }

  /** Reads, checks and compares everything after the recovery. */
  async #finish(): Promise<void> {
    const harness = this.#harness;
    harness.says("healing …");
    await harness.nemesis.heal();
    await this.#load.stop();
    await this.#settle();
    harness.says("reading everything …");
    await this.#load.readAll();
    await harness.checkCluster();
    await this.#recorder.close();
    harness.says(`judging ${this.#recorder.calls.length} calls …`);
    for (const broken of [...judge(this.#recorder.calls), ...this.#recorder.complaints]) harness.violate(broken);
  }

  async #report(): Promise<ChaosReport> {
    const harness = this.#harness;
    const { outcomes, acknowledgedWrites, reads, spans } = this.#recorder;
    const empty = [
      ...(outcomes.ok < (MIN_CALLS_PER_S * harness.ranMs) / 1000 ? [`only ${outcomes.ok} calls succeeded`] : []),
      ...(this.#deposed > 0 && harness.failovers === 0 ? ["primaries were killed, and nobody took over"] : []),
    ];
    return {
      ...harness.report(empty),
      faults: faultRows(harness.incidents, spans),
      skipped: harness.surroundings.skipped,
      calls: { ...outcomes },
      acknowledgedWrites,
      reads,
      epochs: (await harness.state()).epoch,
      setbacks: Object.fromEntries(this.#load.setbacks()),
    };
  }

  /** Waits for one primary, with all others at the head. */
  async #settle(): Promise<void> {
    const isSettled = async (): Promise<boolean> => (await this.#harness.state()).settled;
    await this.#harness.eventually("one primary serves, and all standbys are at the head", isSettled);
  }
}
