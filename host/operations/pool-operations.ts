/** Operations on one pool of this host: hand it over, and take the host out of it. */
import type { Clock } from "../../shared/clock.ts";
import type { Config, PoolConfig } from "../../shared/config/settings/config.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { maintenanceAt, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { Evacuation } from "./evacuation.ts";
import { Handover } from "./handover.ts";
import type { InTurn } from "../among-pools/turns.ts";
import type { Turns } from "../../shared/runtime/queues/pool-turns.ts";
import type { NextHosts } from "../program/process/program-failures.ts";
import type { UnrepeatableRequests } from "../app/unrepeatable-requests.ts";
import type { RoleHooks } from "../hooks/role-hooks.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import type { PoolCheckpoints } from "../replica/pool-checkpoints.ts";
import type { Replica } from "../replica/replica.ts";
import { createSuccessorFinder } from "./successor-finder.ts";
import { PoolDrain } from "./drain.ts";

export interface PoolOperationsOptions {
  readonly self: NodeId;
  readonly replica: Replica;
  readonly checkpoints: PoolCheckpoints;
  readonly hooks: RoleHooks;
  /** Requests that a handover waits for. */
  readonly unrepeatable: Pick<UnrepeatableRequests, "ended" | "pause" | "resume">;
  /** Returns the current configuration. */
  readonly config: () => Config;
  /** Returns the pool's current configuration. */
  readonly configured: () => PoolConfig;
  readonly decisions: () => Decisions;
  /** Returns the result of this host's write probe of the vault. */
  readonly probe: () => ProbeReport;
  readonly turns: Turns;
  readonly client: PeerClient;
  readonly clock: Clock;
  readonly log: Log;
}

export class PoolOperations {
  readonly handover: Handover;
  readonly #options: PoolOperationsOptions;
  readonly #drain: PoolDrain;
  readonly #evacuation: Evacuation;

  constructor(options: PoolOperationsOptions) {
    const { self, replica: pool, checkpoints, probe, turns, clock, log } = options;
    this.#options = options;
    this.handover = this.#newHandover();
    const inTurn: InTurn = (handover) =>
      turns.run(pool.logTimeMs - pool.report(clock.monotonicMs()).logTimeMs, handover);
    const shared = { pool, handover: this.handover, inTurn, clock, log };
    this.#drain = new PoolDrain({ ...shared, self, checkpoints });
    this.#evacuation = new Evacuation({ ...shared, probe, inMaintenance: () => this.#inMaintenance });
  }

  applyDecisions(decisions: Decisions): void {
    this.#drain.applyDecisions(decisions);
  }

  /**
   * Ends the pool on this host, and hands it over if another host is eligible. During maintenance it is not handed
   * over, so that every pool is in its place again after the restart.
   */
  async leave(cause: string): Promise<void> {
    if (!this.#inMaintenance) await this.handover.stepDown(cause, { force: true });
  }

  /** Hands the pool over because its program fails here. Returns whether another host gets it. */
  async giveUp(cause: string, to: NextHosts): Promise<boolean> {
    return !this.#inMaintenance && (await this.handover.stepDown(cause, { force: true, isStuck: true, to }));
  }

  stop(): void {
    this.#evacuation.stop();
    this.#drain.stop();
    this.handover.stop();
  }

  get #inMaintenance(): boolean {
    return maintenanceAt(this.#options.decisions(), this.#options.clock.wallMs()) !== null;
  }

  #newHandover(): Handover {
    const {
      self,
      replica: pool,
      config,
      configured,
      decisions,
      hooks,
      unrepeatable,
      client,
      clock,
      log,
    } = this.#options;
    return new Handover({
      self,
      pool,
      hosts: () => config().hosts,
      proxies: () => config().proxies,
      successors: createSuccessorFinder({ self, client, clock, config, decisions }),
      takeoverMs: config().takeover.timeoutMs,
      hooks,
      onceHandlers: unrepeatable,
      unrepeatableEnd: () => unrepeatable.ended(config().takeover.finishMs, configured().replay),
      client,
      clock,
      log,
    });
  }
}
