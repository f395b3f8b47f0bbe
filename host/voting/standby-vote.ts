/**
 * Answers a proxy that asks whether this host would depose the owner of a fence. Cheap checks come first. The owner is
 * asked only if the vault has not changed for long enough. The vote takes at most `voteTimeoutMs`.
 */
import { STATUS_FILE_INTERVAL_MS } from "../../shared/formats/host-status-file.ts";
import type { Clock } from "../../shared/clock.ts";
import type { Config, HostConfig } from "../../shared/config/settings/config.ts";
import type { NodeId, RecordId } from "../../shared/ids.ts";
import type { FenceRef } from "../../shared/formats/journal/record.ts";
import type { WriteProbe } from "../../shared/vault/write-probe.ts";
import type { Answer } from "../../shared/wire/messages.ts";
import {
  finishVote,
  decideVote,
  type ProbeResult,
  type VoteRules,
  type LocalEvidence,
} from "../core/policy/standby-vote.ts";
import type { StatusFileReader } from "../vault/host-status-files.ts";
import { probeTimeoutMs, probePrimary, type HeartbeatSender } from "./primary-probe.ts";
import { PrimaryMonitor, type MonitoredPool } from "./primary-monitor.ts";
import type { Replica } from "../replica/replica.ts";

export interface StandbyVoterOptions {
  readonly self: NodeId;
  readonly hosts: () => readonly Pick<HostConfig, "id" | "control">[];
  readonly health: () => Config["health"];
  readonly pools: () => readonly MonitoredPool[];
  readonly readStatusFile: StatusFileReader;
  readonly probe: Pick<WriteProbe, "report">;
  readonly client: HeartbeatSender;
  readonly clock: Clock;
}

export type VotingPool = MonitoredPool & Pick<Replica, "confirmLeadership" | "notify">;

/**
 * Margin for status files, which are written every second and read twice a second. With it, a file that changes cannot
 * look unchanged for two of its intervals.
 */
const MARGIN_MS = 500;
/** Time for everything except the probe. */
const ROUND_MS = 50;
/** A vote makes a standby look at the journal if its last look is older. Each look at a bucket costs money. */
const LOOK_MS = 400;

/** Returns for how long the vault must have been unchanged. */
export const inactivityThresholdMs = ({ failures, intervalMs }: Config["health"]): number =>
  Math.max(failures * intervalMs, 2 * STATUS_FILE_INTERVAL_MS + MARGIN_MS);

/** Returns the maximum duration of a vote. */
export const voteTimeoutMs = ({ timeoutMs }: Config["health"]): number => probeTimeoutMs(timeoutMs) + ROUND_MS;

export class StandbyVoter {
  readonly #options: StandbyVoterOptions;
  readonly #monitor: PrimaryMonitor;
  readonly #abort = new AbortController();
  /** Votes in progress: proxies that ask at the same time get the same answer. */
  readonly #votes = new Map<string, Promise<Answer<"vote">>>();
  readonly #probes = new Map<NodeId, Promise<ProbeResult>>();

  constructor(options: StandbyVoterOptions) {
    const { health, self, pools, readStatusFile, clock } = options;
    this.#options = options;
    this.#monitor = new PrimaryMonitor({
      self,
      pools,
      readStatusFile,
      clock,
      stillMs: () => inactivityThresholdMs(health()),
    });
  }

  stop(): void {
    this.#monitor.stop();
    this.#abort.abort(new Error("the host stops"));
  }

  /** @param fence Id of the fence whose owner is doubted; `null`: no host has begun the pool yet. */
  vote(pool: VotingPool, fence: string | null): Promise<Answer<"vote">> {
    const key = `${pool.id} ${fence}`;
    const underWay = this.#votes.get(key);
    if (underWay) return underWay;
    const voted = this.#vote(pool, fence as RecordId | null).finally(() => this.#votes.delete(key));
    this.#votes.set(key, voted);
    return voted;
  }

  async #vote(pool: VotingPool, fence: RecordId | null): Promise<Answer<"vote">> {
    this.#watchJournal(pool);
    const decision = decideVote(fence, this.#evidence(pool), this.#rules);
    if (decision.type === "answer") return { ...decision.answer, ...(await provenTerm(pool, fence)) };
    const probed = await this.#probe(decision.fence.owner);
    return finishVote(fence, probed, this.#evidence(pool), this.#rules);
  }

  /**
   * Only looks that follow one another closely prove a standstill, and in a bucket a standby may look just once a minute.
   * The proxy asks again and again, so its next question gets the result.
   */
  #watchJournal(pool: VotingPool): void {
    const { atHeadMs } = pool.state;
    if (atHeadMs !== null && this.#options.clock.monotonicMs() - atHeadMs >= LOOK_MS) pool.notify();
  }

  get #rules(): VoteRules {
    const health = this.#options.health();
    return { stillMs: inactivityThresholdMs(health), hangMs: health.hangMs, storageMs: health.storageMs };
  }

  /** Probes the host once for all pools that are asked about at the same time. */
  #probe(id: NodeId): Promise<ProbeResult> {
    const underWay = this.#probes.get(id);
    if (underWay) return underWay;
    const probed = this.#probeNow(id).finally(() => this.#probes.delete(id));
    this.#probes.set(id, probed);
    return probed;
  }

  /** A host that is no longer configured cannot be asked. The unchanged status file must suffice. */
  #probeNow(id: NodeId): Promise<ProbeResult> {
    const { hosts, client, clock, health } = this.#options;
    const owner = hosts().find((host) => host.id === id);
    if (!owner) return Promise.resolve({ type: "failed", reason: "it is not configured" });
    return probePrimary(owner, { client, clock, timeoutMs: health().timeoutMs, signal: this.#abort.signal });
  }

  #evidence(pool: MonitoredPool): LocalEvidence {
    const { probe, clock } = this.#options;
    const activity = this.#monitor.activity(pool);
    return { pool: pool.state, activity, probe: probe.report(), nowMs: clock.monotonicMs() };
  }
}

/**
 * Proves a primary's own term to a proxy that knows another fence. Either this host was deposed and does not know it,
 * or that fence belongs to a history that is no longer in the vault. The proof begins after the question arrived, and
 * so after the other fence existed. A term that has ended meanwhile proves nothing, even if this host has begun another
 * one.
 */
async function provenTerm(pool: VotingPool, fence: RecordId | null): Promise<Pick<Answer<"vote">, "proven">> {
  const own = termOf(pool);
  if (fence === null || own === null || own.id === fence) return {};
  try {
    await pool.confirmLeadership();
  } catch {
    return {}; // It is not primary, or cannot know.
  }
  return termOf(pool)?.id === own.id ? { proven: own } : {};
}

const termOf = ({ state: { phase } }: VotingPool): FenceRef | null =>
  phase.type === "primary" ? phase.primary.fence : null;
