/**
 * Moves the pools of a host to where they belong, regardless of the executors in which they run: back to hosts that are
 * preferred (`core/policy/failback.ts`), and to hosts that serve fewer (`core/policy/balance.ts`).
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import type { Config, PoolConfig } from "../../shared/config/settings/config.ts";
import { parsePoolId, type BootId, type NodeId, type PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { maintenanceAt, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import type { PoolScheduler } from "../runtime/pool-scheduler.ts";
import { createSuccessorFinder, type SuccessorFinder } from "../operations/successor-finder.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { reasonOf } from "../../shared/errors.ts";
import { INITIAL_BALANCE, stepBalance, type BalanceMove } from "../core/policy/balance.ts";
import { bindingOrder, preferredOver } from "../core/policy/balance-move.ts";
import { NONE_ELIGIBLE, type EligibleSince } from "../core/policy/eligibility-history.ts";
import { stepFailback } from "../core/policy/failback.ts";
import { poolsServedBy, type RankedHost } from "../core/policy/rank-successors.ts";

export interface HostBalancerOptions {
  readonly self: NodeId;
  readonly bootId: BootId;
  readonly scheduler: Pick<PoolScheduler, "reports" | "handlers">;
  /** Returns the current configuration. */
  readonly config: () => Config;
  readonly decisions: () => Decisions;
  readonly client: PeerClient;
  readonly clock: Clock;
  readonly log: Log;
}

export function startBalancer({ self, bootId, scheduler, clock, ...given }: HostBalancerOptions): Balancer {
  const { config, decisions, client, log } = given;
  const served = (): readonly PoolId[] =>
    scheduler.reports(clock.monotonicMs()).flatMap(({ pool, serving }) => (serving ? [parsePoolId(pool)] : []));
  return new Balancer({
    self,
    served,
    successors: createSuccessorFinder({ self, client, clock, config, decisions }),
    handOver: (pool, to, cause) =>
      scheduler.handlers.handover({ pool, bootId, to, by: self, cause, dryRun: false }, self),
    config,
    inMaintenance: () => maintenanceAt(decisions(), clock.wallMs()) !== null,
    clock,
    log,
  });
}

interface BalancerOptions {
  readonly self: NodeId;
  /** Returns the pools that this host serves now. */
  readonly served: () => readonly PoolId[];
  readonly successors: Pick<SuccessorFinder, "ask" | "eligible" | "stop">;
  /** Hands a pool over. @throws {HotspareError} as `Handover.run` does */
  readonly handOver: (pool: PoolId, to: NodeId, cause: string) => Promise<unknown>;
  /** Returns the current configuration. */
  readonly config: () => Pick<Config, "balance" | "failback" | "failbackStableMs"> & {
    readonly pools: readonly Pick<PoolConfig, "id" | "preferred" | "writtenPreferred">[];
  };
  readonly inMaintenance: () => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

const CHECK_INTERVAL_MS = 2000;

/** A pool that this host serves. */
interface Term {
  readonly sinceMs: number;
  /** The preferred hosts that could take it over. */
  readonly eligibleSince: EligibleSince;
}

/** Checks every few seconds, and asks all other hosts once for all pools. */
export class Balancer {
  readonly #options: BalancerOptions;
  #next: Cancel = () => undefined;
  #isStopped = false;
  #balance = INITIAL_BALANCE;
  #terms: ReadonlyMap<PoolId, Term> = new Map();

  constructor(options: BalancerOptions) {
    this.#options = options;
    this.#checkLater();
  }

  stop(): void {
    this.#isStopped = true;
    this.#next();
    this.#options.successors.stop();
  }

  #checkLater(): void {
    if (this.#isStopped) return;
    const check = (): void => void this.#check().finally(() => this.#checkLater());
    this.#next = atNextMoment(this.#options.clock, CHECK_INTERVAL_MS, check);
  }

  async #check(): Promise<void> {
    const { config, served, successors } = this.#options;
    const mayMove = (pool: PoolId): boolean => config().balance === "auto" || this.#preferredHosts(pool).length > 0;
    if (!served().some(mayMove)) {
      [this.#balance, this.#terms] = [INITIAL_BALANCE, new Map()];
      return;
    }
    const replies = await successors.ask();
    const returning = this.#poolsToReturn(replies);
    const moves = returning.length > 0 ? returning : this.#poolsToBalance(replies);
    if (!this.#isStopped) await Promise.all(moves.map((move) => this.#handOver(move)));
  }

  #poolsToReturn(replies: readonly RankedHost[]): readonly BalanceMove[] {
    const { config, served, successors, inMaintenance, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const steps = served().map((pool) => {
      const { sinceMs, eligibleSince } = this.#terms.get(pool) ?? { sinceMs: nowMs, eligibleSince: NONE_ELIGIBLE };
      const known = successors.eligible(replies, pool);
      const eligible = this.#preferredHosts(pool).flatMap((host) => known.filter((one) => one.host === host));
      const view = { eligible, servingSinceMs: sinceMs, inMaintenance: inMaintenance() };
      return { pool, sinceMs, ...stepFailback(eligibleSince, view, nowMs, config().failbackStableMs) };
    });
    // After a refusal the host must be eligible for the full time again, so that it is not asked every few seconds.
    this.#terms = new Map(
      steps.map(({ pool, sinceMs, eligibleSince, to }) => [
        pool,
        { sinceMs, eligibleSince: to === null ? eligibleSince : NONE_ELIGIBLE },
      ]),
    );
    return steps.flatMap(({ pool, to }) =>
      to === null ? [] : [{ pool, to, cause: `failback: ${to} is preferred, and was fit for long enough` }],
    );
  }

  /** Returns the hosts to which failback may return the pool, best first. */
  #preferredHosts(id: PoolId): readonly NodeId[] {
    const { self, config } = this.#options;
    return config().failback === "manual" ? [] : preferredOver(self, this.#orderOf(id));
  }

  #orderOf(id: PoolId): readonly NodeId[] {
    const config = this.#options.config();
    const pool = config.pools.find((one) => one.id === id);
    return pool === undefined ? [] : bindingOrder(pool, config);
  }

  #poolsToBalance(replies: readonly RankedHost[]): readonly BalanceMove[] {
    const { self, served, config, successors, inMaintenance, clock } = this.#options;
    const { balance, failbackStableMs } = config();
    if (balance === "manual") return [];
    const own = served().map((pool) => ({
      pool,
      eligible: successors.eligible(replies, pool),
      preferred: this.#orderOf(pool),
    }));
    const others = replies.flatMap(({ host, report }) => (report ? [[host, poolsServedBy(report)] as const] : []));
    const load = { self, served: own, others: new Map(others), inMaintenance: inMaintenance() };
    const { state, move } = stepBalance(this.#balance, load, clock.monotonicMs(), failbackStableMs);
    this.#balance = state;
    return move === null ? [] : [move];
  }

  async #handOver({ pool, to, cause }: BalanceMove): Promise<void> {
    const { handOver, log } = this.#options;
    try {
      await handOver(pool, to, cause);
    } catch (error) {
      log.warn({ pool, to, cause, reason: reasonOf(error) }, "the pool was not moved");
    }
  }
}
