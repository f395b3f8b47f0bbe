/**
 * Carries out an operator's decision to take this host offline, or out of one pool. A pool that the host serves moves
 * to another host first. While no other host is eligible, this one continues to serve and tries again. If the operator
 * allowed it to be the last host, or exported the pool, it takes a final checkpoint and stops serving.
 */
import { sleep, type Clock } from "../../shared/clock.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import {
  offlineEntry,
  poolExclusionReason,
  exportReason,
  type Decisions,
} from "../../shared/formats/revisions/decisions.ts";
import type { Handover } from "./handover.ts";
import type { InTurn } from "../among-pools/turns.ts";
import type { PoolCheckpoints } from "../replica/pool-checkpoints.ts";
import type { Replica } from "../replica/replica.ts";

export interface PoolDrainOptions {
  readonly self: NodeId;
  readonly pool: Replica;
  readonly handover: Handover;
  readonly inTurn: InTurn;
  readonly checkpoints: Pick<PoolCheckpoints, "take">;
  readonly clock: Clock;
  readonly log: Log;
}

const RETRY_MS = 1000;

export class PoolDrain {
  readonly #options: PoolDrainOptions;
  readonly #abort = new AbortController();
  /** Why this host must leave the pool; `null`: it stays. */
  #reason: string | null = null;
  /** Whether the pool stops without a successor. */
  #staysStopped = false;
  /** Whether the host may leave even if no other one is eligible. */
  #mayBeLast = false;
  #working = false;

  constructor(options: PoolDrainOptions) {
    this.#options = options;
  }

  applyDecisions(decisions: Decisions): void {
    const { self, pool } = this.#options;
    this.#reason = poolExclusionReason(decisions, self, pool.id);
    this.#staysStopped = exportReason(decisions, pool.id) !== null;
    this.#mayBeLast = this.#staysStopped || (offlineEntry(decisions, self)?.last ?? false);
    pool.setOffline(this.#reason);
    void this.#work();
  }

  stop(): void {
    this.#abort.abort(new Error("the host stops"));
  }

  async #work(): Promise<void> {
    if (this.#working) return;
    this.#working = true;
    const { pool, inTurn, clock, log } = this.#options;
    const { signal } = this.#abort;
    // A takeover in progress may still make this host the primary.
    while (!signal.aborted && this.#reason !== null && !this.#isOffline()) {
      try {
        if (pool.serving) await inTurn(() => this.#leave());
      } catch (error) {
        log.warn({ reason: reasonOf(error) }, "the host cannot leave the pool yet");
      }
      await sleep(clock, RETRY_MS, signal).catch(() => undefined);
    }
    this.#working = false;
  }

  #isOffline(): boolean {
    return this.#options.pool.state.phase.type === "offline";
  }

  async #leave(): Promise<void> {
    const { pool, handover, checkpoints } = this.#options;
    const reason = this.#reason;
    if (reason === null || this.#abort.signal.aborted || !pool.serving) return;
    if (!this.#staysStopped && (await handover.stepDown(reason, { force: false }))) return;
    if (!this.#mayBeLast) return;
    await handover.askHooksBeforeStop(reason);
    await checkpoints.take(this.#staysStopped ? reason : "the last host is taken offline");
    if (this.#reason !== null) await pool.handOver(null, reason);
  }
}
