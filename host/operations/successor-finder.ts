/** Finds the hosts that could serve a pool now: asks all of them once for all pools, and ranks them for each pool. */
import type { Clock } from "../../shared/clock.ts";
import type { Config, HostConfig } from "../../shared/config/settings/config.ts";
import { isQuarantined, maxLagMsOf } from "../../shared/wire/eligibility.ts";
import { hasLongEntries } from "../../shared/wire/home-order.ts";
import { entryOf } from "../../shared/wire/pool-entry.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { poolExclusionReason, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { HostInstance } from "../core/policy/eligibility-history.ts";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import {
  hasFailedOn,
  lacksRoom,
  rankSuccessors,
  type RankedHost,
  type Candidate,
  type SuccessorRules,
} from "../core/policy/rank-successors.ts";
import { homeRulesOf } from "../../shared/wire/home-order.ts";

export interface SuccessorFinderOptions {
  readonly self: NodeId;
  readonly hosts: () => readonly Pick<HostConfig, "id" | "control">[];
  readonly rules: (pool: PoolId) => Omit<SuccessorRules, "pool">;
  /** Time limit for one host's answer. */
  readonly timeoutMs: number;
  readonly client: Pick<PeerClient, "send">;
  readonly clock: Clock;
}

/** Minimum time limit. Only people wait for the answer, and a busy host may take longer than for a heartbeat. */
const MIN_TIMEOUT_MS = 1000;

export class SuccessorFinder {
  readonly #options: SuccessorFinderOptions;
  readonly #abort = new AbortController();

  constructor(options: SuccessorFinderOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#abort.abort(new Error("the host stops"));
  }

  /** Returns the current reports of all other hosts. @param doubtsVault makes them try a write, for their next reports. */
  ask(doubtsVault = false): Promise<readonly RankedHost[]> {
    const others = this.#options.hosts().filter(({ id }) => id !== this.#options.self);
    return Promise.all(others.map((host) => this.#ask(host, doubtsVault)));
  }

  /** Ranks the hosts, eligible ones first, best first. */
  rank(
    replies: readonly RankedHost[],
    pool: PoolId,
    known: Pick<SuccessorRules, "named" | "headSlot" | "entriesSlot"> = {},
  ): readonly Candidate[] {
    return rankSuccessors(replies, { ...this.#options.rules(pool), pool, ...known });
  }

  /**
   * Returns the hosts to which a pool may move although nothing is wrong here, with their boot ids, best first. A host that
   * distrusts its clock is left out, because the proxies would take the pool from it again. So is one on which the pool's
   * program failed again and again, because requests would wait for it in vain, one whose disk is nearly full, and
   * one with long schema entries.
   */
  eligible(replies: readonly RankedHost[], pool: PoolId): readonly HostInstance[] {
    return this.rank(replies, pool).flatMap(({ host, report, unfit }) =>
      unfit === null &&
      report !== null &&
      !isQuarantined(report) &&
      !hasFailedOn({ report }, pool) &&
      !hasLongEntries(entryOf(report.pools, pool)) &&
      !lacksRoom({ report }, pool)
        ? [{ host, bootId: report.bootId }]
        : [],
    );
  }

  async #ask(
    { id: to, control: address }: Pick<HostConfig, "id" | "control">,
    doubtsVault: boolean,
  ): Promise<RankedHost> {
    const { client, clock, timeoutMs } = this.#options;
    const body = { bootId: null, originMs: clock.wallMs(), ...(doubtsVault && { doubtsVault }) };
    const result = await client.send("heartbeat", { to, address, body, timeoutMs, signal: this.#abort.signal });
    return result.type === "answer"
      ? { host: to, report: result.answer.report }
      : { host: to, report: null, reason: result.reason };
  }
}

export interface SuccessorSource extends Pick<SuccessorFinderOptions, "self" | "client" | "clock"> {
  /** Returns the current configuration. */
  readonly config: () => Config;
  readonly decisions: () => Decisions;
}

/** Creates a finder that uses the configuration and decisions of a host. */
export function createSuccessorFinder({ self, client, clock, config, decisions }: SuccessorSource): SuccessorFinder {
  const rules: SuccessorFinderOptions["rules"] = (pool) => {
    const { vault, health } = config();
    return {
      vaultId: vault.id,
      ...homeRulesOf(config(), pool),
      storageFreshMs: health.storageMs / 2,
      maxLagMs: maxLagMsOf({ vault }),
      hangMs: health.hangMs,
      offline: (host) => poolExclusionReason(decisions(), host, pool),
    };
  };
  const timeoutMs = Math.max(config().health.timeoutMs, MIN_TIMEOUT_MS);
  return new SuccessorFinder({ self, hosts: () => config().hosts, rules, timeoutMs, client, clock });
}
