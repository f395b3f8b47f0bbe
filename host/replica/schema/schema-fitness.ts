/**
 * Checks whether this host could open its pool as primary: its application must know the schema of the state, and the
 * missing entries must be valid. Without the check, one host after the other would take the pool over and give it back.
 *
 * An entry may suit the definitions, but not the rows. So a schema process tries the entries on a copy of the state. It
 * does that again from time to time, if the rows have changed.
 */
import { join, dirname } from "node:path";
import { mkdirSync, rmSync } from "node:fs";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { isHotspareError, reasonOf } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { STILL_TRIES } from "../../../shared/wire/eligibility.ts";
import { isNewState, mayTakeLong } from "../../store/long-operations.ts";
import type { SchemaProcess, StartSchemaProcess } from "../../store/schema-process.ts";
import type { Store } from "../../store/store.ts";
import { withEntryPlace } from "../../store/schema/entry-place.ts";
import { idsIn, type SchemaEntry } from "../../store/schema/schema-entries.ts";
import type { Turns } from "../../../shared/runtime/queues/pool-turns.ts";
import type { EntryRoom } from "./entry-room.ts";

export interface SchemaFitnessOptions {
  readonly id: PoolId;
  readonly schema: readonly SchemaEntry[];
  /** `null`: entries are only tried without rows. */
  readonly start: StartSchemaProcess | null;
  readonly room: Pick<EntryRoom, "lack" | "watch" | "hold" | "stop">;
  /** Default: the host has no other pool. */
  readonly trials?: Turns;
  /**
   * Whether the state has reached the end of the journal since the start or a restore. A trial waits for that, because older
   * rows may pass or fail where the present ones would not. Default: it has.
   */
  readonly hasCaughtUp?: () => boolean;
  readonly clock: Clock;
  /** Called when a trial has ended: `judge` may return something else. */
  readonly onTried: (tried: Tried) => void;
}

export interface Tried {
  /** Ids of the entries. */
  readonly entries: string;
  readonly durationMs: number;
  /** Why they failed, or could not be tried; `null`: they suit the rows. */
  readonly reason: string | null;
  /** Time until the next trial at the earliest. */
  readonly pauseMs: number;
}

interface Judged {
  /** The entries of the state. */
  readonly applied: string;
  readonly writeVersion: number | undefined;
  readonly epoch: number;
  /** Why the host could not open the pool; `null`: it could. */
  readonly reason: string | null;
}

interface Trial {
  readonly process: SchemaProcess;
  /** Of its copy of the state. */
  readonly folder: string;
  readonly beganMs: number;
}

/** The trials take at most this part of the time. */
const PAUSE_FACTOR = 20;
/** After a failed trial somebody waits who has corrected the rows, or has made room. */
const FAILED_PAUSE_FACTOR = 3;
const MIN_PAUSE_MS = 60_000;
const STEP_MS = 5000;
const MAX_TRIAL_MS = 3_600_000;
/** A trial writes nothing to the vault, so that time is assumed: 5 MiB a second, as to two members over 100 Mbit/s. */
const PUBLISHED_PER_MS = (5 * 1024 * 1024) / 1000;
/** Maximum length of a text in a report, in characters. */
const MAX_TEXT = 900;

const lsnOf = ({ head }: Store): number => head?.lsn ?? 0;
const epochOf = ({ head }: Store): number => head?.fence.epoch ?? 0;

export class SchemaFitness {
  readonly #options: SchemaFitnessOptions;
  #judged: Judged | null = null;
  #untried: string | null = null;
  /** The trial that waits for its turn. */
  #waiting: { store: Store; readonly ids: string } | null = null;
  #trial: Trial | null = null;
  /** The newest commit that a good trial has seen. */
  #suitedLsn: number | null = null;
  #nextTrialMs = Number.POSITIVE_INFINITY;
  #trialMs: number | null = null;
  /** What was known when the host began to run the entries. */
  #before: Pick<SchemaFitness, "untried" | "trialMs"> = { untried: null, trialMs: null };
  #beganMs = 0;

  constructor(options: SchemaFitnessOptions) {
    this.#options = options;
  }

  /** Why nobody knows yet whether the missing entries suit the rows; `null`: it is known, or none is missing. */
  get untried(): string | null {
    if (this.#trial === null || this.#untried?.startsWith(STILL_TRIES) !== true) return this.#untried;
    const runsMs = this.#runsMs(this.#trial);
    return runsMs === 0 ? this.#untried : `${this.#untried}, for ${runsMs / 1000} s now`;
  }

  /** How long the missing entries took on a copy of the state, plus the time to publish their rows; `null`: none is missing, or none took long. */
  get trialMs(): number | null {
    if (this.#trial === null || this.#trialMs === null) return this.#trialMs;
    // With new rows a repeated trial may take far longer than the last one.
    return Math.max(this.#trialMs, this.#runsMs(this.#trial));
  }

  /** Whether a failed trial is being repeated. Its error stands until the end, although the rows may be right now. */
  get isRetrying(): boolean {
    return (this.#trial ?? this.#waiting) !== null && (this.#judged?.reason ?? null) !== null;
  }

  /** In steps, because each change makes the host report the pool anew. */
  #runsMs({ beganMs }: Trial): number {
    return Math.floor((this.#options.clock.monotonicMs() - beganMs) / STEP_MS) * STEP_MS;
  }

  /** Returns why the host could not open the pool, or `null`. Checks again when the schema of the state has changed. */
  judge(store: Store): string | null {
    // A restore replaces the store.
    if (this.#waiting !== null) this.#waiting.store = store;
    return this.#judgeEntries(store) ?? this.#options.room.lack?.message ?? null;
  }

  /** Returns whether `judge` would begin a trial. Ask from time to time: the last commit may have come during the pause. */
  isDue(store: Store): boolean {
    const isTime = this.#options.clock.monotonicMs() >= this.#nextTrialMs;
    return isTime && lsnOf(store) !== this.#suitedLsn && this.#hasCaughtUp;
  }

  get #hasCaughtUp(): boolean {
    return this.#options.hasCaughtUp?.() ?? true;
  }

  #judgeEntries(store: Store): string | null {
    const { schema, start } = this.#options;
    const known = this.#judged;
    const isKnown = known?.applied === String(store.schema) && known.writeVersion === store.head?.writeVersion;
    if (isKnown && !this.isDue(store) && !this.#isOutdated(known, store)) return known.reason;
    if (!isKnown) this.stop();
    this.#nextTrialMs = Number.POSITIVE_INFINITY;
    try {
      const missing = store.pendingSchema(schema);
      if (start === null || !mayTakeLong(missing, store.head)) {
        store.rehearse(missing);
        return this.#remember(store, null);
      }
      // Hosts would start three processes for each new pool, while one of them already runs the same entries.
      // A failed takeover of such a pool interrupts nobody, and tells as much as a trial.
      if (!isKnown && isNewState(store)) return this.#remember(store, null);
      const ids = idsIn(missing)
        .join(", ")
        .slice(0, MAX_TEXT / 2);
      if (!isKnown) this.#untried = `${STILL_TRIES} ${ids} on a copy of its state`;
      if (this.#hasCaughtUp) this.#tryInTurn(store, start, ids);
      else this.#nextTrialMs = this.#options.clock.monotonicMs();
      return isKnown ? known.reason : this.#remember(store, null);
    } catch (error) {
      return this.#remember(store, this.reasonOf(error));
    }
  }

  /** A whole term without the entries may be that of a host on which they failed, with rows that came after this trial. */
  #isOutdated({ reason, epoch }: Judged, store: Store): boolean {
    return reason === null && Number.isFinite(this.#nextTrialMs) && epochOf(store) > epoch + 1;
  }

  /** The host runs the entries now. Call `failed` if it does not get to their end. */
  begins(): void {
    const [untried, trialMs] = [this.#untried, this.trialMs];
    this.#endTrial();
    this.#options.room.hold();
    this.#before = { untried, trialMs };
    this.#beganMs = this.#options.clock.monotonicMs();
  }

  /** Remembers a failed attempt, if a schema entry was refused: only that fails again, until the rows change. */
  failed(store: Store, error: unknown): void {
    if (error !== this.#options.room.lack) this.#options.room.stop();
    // The entries still wait. With the rows that came after the trial they may have run for longer.
    const { trialMs } = this.#before;
    const ranMs = Math.round(this.#options.clock.monotonicMs() - this.#beganMs);
    this.#trialMs = trialMs === null ? null : Math.max(trialMs, ranMs);
    if (!isHotspareError(error) || error.code !== "HS_SCHEMA_REFUSED") {
      this.#untried = this.#before.untried;
      if ((this.#untried ?? this.#trialMs) !== null) this.#nextTrialMs = this.#options.clock.monotonicMs();
      return;
    }
    // A lack of room ends as soon as there is some.
    this.#remember(store, error === this.#options.room.lack ? null : this.reasonOf(error));
    if (this.#options.start !== null) this.#nextTrialMs = this.#options.clock.monotonicMs() + MIN_PAUSE_MS;
  }

  /** Returns the text of an error, with file and line if it is that of an entry. */
  reasonOf(error: unknown): string {
    return reasonOf(withEntryPlace(error, this.#options.schema));
  }

  /** Ends a trial, and the claim for room: the state has other entries now, or the host stops. */
  stop(): void {
    this.#endTrial();
    this.#options.room.stop();
  }

  #endTrial(): void {
    this.#dropTrial("it is not needed any more");
    this.#waiting = null;
    this.#suitedLsn = null;
    this.#untried = null;
    this.#trialMs = null;
    this.#before = { untried: null, trialMs: null };
    this.#nextTrialMs = Number.POSITIVE_INFINITY;
  }

  /** A process that is killed cannot remove its copy, and without the folder it makes no new one. */
  #dropTrial(why: string): void {
    if (this.#trial === null) return;
    const { process, folder } = this.#trial;
    this.#trial = null;
    process.kill(why);
    try {
      rmSync(folder, { recursive: true, force: true });
    } catch {
      // The next trial and the next start remove it, too.
    }
  }

  #tryInTurn(store: Store, start: StartSchemaProcess, ids: string): void {
    const { trials } = this.#options;
    if (trials === undefined) return void this.#try(store, start, ids);
    this.#waiting = { store, ids };
    // First trials come before repeated ones, because an upgrade waits for them. Among them the newest record counts.
    const rank = this.#untried === null ? 1 : -(store.head?.logTimeMs ?? 0);
    const trial = async (): Promise<void> => {
      const waiting = this.#waiting;
      this.#waiting = null;
      if (waiting !== null) await this.#try(waiting.store, start, waiting.ids);
    };
    // Only a thread that ends gets no turn.
    trials.run(rank, trial).catch(() => undefined);
  }

  async #try(store: Store, start: StartSchemaProcess, ids: string): Promise<void> {
    const { id, schema, clock, onTried } = this.#options;
    const [beganMs, lsn] = [clock.monotonicMs(), lsnOf(store)];
    const folder = join(dirname(store.file), "trial");
    const process = start({ file: store.file, pool: id, clock, onProgress: () => undefined });
    const trial = { process, folder, beganMs };
    this.#trial = trial;
    const cancel: Cancel = clock.after(MAX_TRIAL_MS, () => process.kill("the trial took longer than an hour"));
    let failure: unknown = null;
    let publishMs = 0;
    try {
      mkdirSync(folder, { recursive: true });
      process.lowerPriority();
      const { rowBytes = 0 } = await process.ask({ type: "try", entries: schema, copy: join(folder, "state.db") });
      publishMs = rowBytes / PUBLISHED_PER_MS;
      if (this.#trial === trial) await this.#options.room.watch(ids, rowBytes);
    } catch (error) {
      failure = error;
    }
    cancel();
    process.kill("it has ended");
    // Another trial, or the entries themselves, have begun since.
    if (this.#trial !== trial) return;
    this.#dropTrial("it has ended");
    const isRefused = isHotspareError(failure) && failure.code === "HS_SCHEMA_REFUSED";
    if (isRefused) this.#options.room.stop();
    this.#untried =
      failure === null || isRefused
        ? null
        : `it could not try schema entry ${ids} on a copy of its state: ${reasonOf(failure)}`.slice(0, MAX_TEXT);
    const refusal = this.#remember(store, isRefused ? this.reasonOf(failure).slice(0, MAX_TEXT) : null);
    this.#suitedLsn = failure === null ? lsn : null;
    const nowMs = clock.monotonicMs();
    this.#trialMs = failure === null ? Math.round(nowMs - beganMs + publishMs) : null;
    const factor = failure === null ? PAUSE_FACTOR : FAILED_PAUSE_FACTOR;
    const durationMs = Math.round(nowMs - beganMs);
    const pauseMs = Math.max(MIN_PAUSE_MS, factor * durationMs);
    this.#nextTrialMs = nowMs + pauseMs;
    onTried({ entries: ids, durationMs, reason: refusal ?? this.#untried, pauseMs });
  }

  #remember(store: Store, reason: string | null): string | null {
    this.#judged = {
      applied: String(store.schema),
      writeVersion: store.head?.writeVersion,
      epoch: epochOf(store),
      reason,
    };
    return reason;
  }
}
