/**
 * Starts the drills of the configuration. Every proxy does so at the same time, and the vault gives the drill to one of
 * them. A drill begins in the minute that people have chosen or not at all: later the proxy only notes why it was left out.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import { lastRunMs, nextRunMs, type Schedule } from "../../shared/config/settings/schedules/schedule.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { Drill, EndedDrill } from "../../shared/formats/drills/drill.ts";
import type { Log } from "../../shared/log.ts";
import { logNoDrill } from "../admin/log-event.ts";

export interface DueDrill {
  readonly kind: Drill["kind"];
  readonly due: NonNullable<Drill["due"]>;
  /**
   * Why it was not made in time; `null`: this is the time. `isCertain`: this proxy has tried it. Otherwise the schedule
   * may be newer than that time.
   */
  readonly missed: { readonly reason: string; readonly isCertain: boolean } | null;
}

export interface DrillTimerOptions {
  readonly clock: Clock;
  readonly log: Log;
  /** Returns `null` if it is another proxy's. @throws if the vault has no note of it. */
  readonly make: (drill: DueDrill) => Promise<EndedDrill | null>;
  readonly onEnd: (event: { readonly type: "drill"; readonly drill: EndedDrill }) => void;
}

/** A wall clock may be set meanwhile, so no wait is longer. */
const CHECK_MS = 30_000;
const LATE_MS = 60_000;
/** By then a proxy that was in time has noted its drill. */
const MISSED_MS = 120_000;
/** In a bucket each attempt costs money. */
const RETRY_MS = 300_000;

export class DrillTimer {
  readonly #options: DrillTimerOptions;
  #settings: Config["drills"] | null = null;
  #schedule: Schedule | null = null;
  #cancel: Cancel = () => undefined;
  /** The wall time of the last check. */
  #checkedMs = 0;
  /** The last run of the schedule, and how far this proxy is with it. */
  #run: { readonly atMs: number; isNoted: boolean; failure: string | null; retryMs: number } | null = null;

  constructor(options: DrillTimerOptions) {
    this.#options = options;
  }

  configure(settings: Config["drills"]): void {
    const { every, zone } = settings;
    const isSame = this.#settings?.every === every && this.#settings.zone === zone;
    this.#settings = settings;
    if (isSame) return;
    this.#cancel();
    this.#schedule = every === null ? null : { every, zone };
    this.#checkedMs = this.#options.clock.wallMs();
    this.#run = null;
    this.#check();
  }

  /** A drill that has begun goes on. */
  stop(): void {
    this.#cancel();
  }

  #check(): void {
    const { clock } = this.#options;
    const [schedule, nowMs] = [this.#schedule, clock.wallMs()];
    if (schedule === null) return;
    const atMs = lastRunMs(schedule, nowMs);
    if (atMs !== null) this.#attend({ every: schedule.every, atMs }, nowMs);
    this.#checkedMs = nowMs;
    const untilMs = (nextRunMs(schedule, nowMs) ?? Number.POSITIVE_INFINITY) - nowMs;
    this.#cancel = clock.after(Math.min(CHECK_MS, untilMs), () => this.#check());
  }

  #attend(due: DueDrill["due"], nowMs: number): void {
    const { clock, log, make, onEnd } = this.#options;
    if (this.#run?.atMs !== due.atMs) this.#run = { atMs: due.atMs, isNoted: false, failure: null, retryMs: 0 };
    const run = this.#run;
    const isInTime = this.#checkedMs < due.atMs && nowMs - due.atMs < LATE_MS;
    const mayNote = nowMs - due.atMs >= MISSED_MS && clock.monotonicMs() >= run.retryMs;
    if (run.isNoted || !(isInTime || mayNote)) return;
    const missed = { reason: run.failure ?? "no proxy ran at that time", isCertain: run.failure !== null };
    run.isNoted = true;
    make({ kind: this.#settings?.kind ?? "planned", due, missed: isInTime ? null : missed }).then(
      (drill) => drill && onEnd({ type: "drill", drill }),
      (error: unknown) => {
        run.isNoted = false;
        run.retryMs = clock.monotonicMs() + RETRY_MS;
        if (!isInTime) return;
        run.failure = `it could not be noted in the vault: ${reasonOf(error)}`;
        logNoDrill(log, reasonOf(error));
      },
    );
  }
}
