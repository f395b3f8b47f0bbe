/**
 * Hands a served pool over when this host can do less for it than another one: it has lost its local copy, its disk
 * is nearly full, or its mount of the vault is read-only or gone. It still answers from its open files, but takes no
 * checkpoint, or soon no writes. While no other host is eligible, it goes on and tries again.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { Log } from "../../shared/log.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { Replica } from "../replica/replica.ts";
import type { Handover } from "./handover.ts";
import type { InTurn } from "../among-pools/turns.ts";

export interface EvacuationOptions {
  readonly pool: Pick<Replica, "serving" | "copyFault" | "shortage" | "isDiskFull" | "refusal">;
  readonly handover: Pick<Handover, "stepDown" | "inProgress">;
  readonly inTurn: InTurn;
  /** Returns the result of this host's write probe of the vault. */
  readonly probe: () => Pick<ProbeReport, "isRefused" | "reason">;
  readonly inMaintenance: () => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

interface Reason {
  readonly cause: string;
  readonly writtenMs?: number;
  readonly needsRoom?: true;
}

const LOOK_MS = 500;
/** Hooks may refuse, and are not asked every second. */
const REFUSED_MS = 10_000;

export class Evacuation {
  readonly #options: EvacuationOptions;
  #next: Cancel = () => undefined;
  #isStopped = false;
  #refusal: string | null = null;
  /** Since when the vault has refused writes of this host alone, as far as it knows. */
  #refusedMs: number | null = null;
  /** Whether the pool has left since the disk became full. */
  #hasLeft = false;

  constructor(options: EvacuationOptions) {
    this.#options = options;
    this.#lookAfter(LOOK_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#next();
  }

  #lookAfter(delayMs: number): void {
    if (this.#isStopped) return;
    this.#next = atNextMoment(
      this.#options.clock,
      delayMs,
      () => void this.#look().then((restMs) => this.#lookAfter(restMs)),
    );
  }

  /** Returns how long to wait before the next look. */
  async #look(): Promise<number> {
    const { inTurn, log } = this.#options;
    if (this.#dueReason() === null) return LOOK_MS;
    try {
      await inTurn(() => this.#handOver());
      return LOOK_MS;
    } catch (error) {
      const reason = reasonOf(error);
      if (reason !== this.#refusal) log.warn({ reason }, "the pool was not handed over");
      this.#refusal = reason;
      return REFUSED_MS;
    }
  }

  async #handOver(): Promise<void> {
    const why = this.#dueReason();
    if (why === null) return;
    const { cause, ...rules } = why;
    const { pool, handover } = this.#options;
    // Where the pool's program has failed, this host may be missed. But the program may have been repaired since, so one
    // trial is better than writes that fail for certain.
    const { isDiskFull } = pool;
    const to = isDiskFull && !this.#hasLeft ? "all" : "unfailed";
    if (await handover.stepDown(cause, { force: false, to, ...rules })) this.#hasLeft ||= isDiskFull;
  }

  /** Returns `null` unless the pool is to be handed over now. */
  #dueReason(): Reason | null {
    const { pool, handover, inMaintenance } = this.#options;
    const why = this.#reason();
    if (why === null) [this.#refusal, this.#hasLeft] = [null, false];
    return this.#isStopped || !pool.serving || handover.inProgress !== null || inMaintenance() ? null : why;
  }

  #reason(): Reason | null {
    const { pool, probe, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const { isRefused = false, reason } = probe();
    // If only the journal refuses writes, it does so for every host.
    const isOwnFault = isRefused && pool.refusal?.code === "HS_VAULT_UNWRITABLE";
    this.#refusedMs = isOwnFault ? (this.#refusedMs ?? nowMs) : null;
    const { copyFault: fault } = pool;
    if (fault !== null) return { cause: `it has lost its copy: ${fault.error.message}` };
    if (pool.shortage !== null) return { cause: pool.shortage, needsRoom: true };
    if (this.#refusedMs === null) return null;
    // A host that has written since then shows that the vault itself is well. Otherwise reads would end, too.
    return { cause: `the vault refuses its writes: ${reason}`, writtenMs: nowMs - this.#refusedMs };
  }
}
