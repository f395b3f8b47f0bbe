/** Predicts how long clients would wait, part by part, each with the source of the figure. Pure. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { isBucket } from "../../../shared/vault/bucket-url.ts";
import { ASK_TIMEOUT_MS } from "../../../host/vault/host-status-files.ts";
import { inactivityThresholdMs, voteTimeoutMs } from "../../../host/voting/standby-vote.ts";
import { entriesDelayMs } from "../../../proxy/core/failover/flap-damping.ts";
import { gossipRules } from "../../../proxy/core/gossip/gossip-state.ts";
import { failoverSettings } from "../../../proxy/core/health/timing.ts";

export interface PausePhase {
  readonly what: string;
  readonly ms: number;
  readonly from: string;
}

export interface Pause {
  /** `process`: killed, so its machine refuses connections; `machine`: it disappeared silently. */
  readonly when: "process" | "machine";
  readonly parts: readonly PausePhase[];
  readonly totalMs: number;
}

export interface TakeoverTime {
  readonly ms: number;
  readonly from: string;
}

/** One exchange of gossip, and the way of the order. */
const NEWS_MS = 10;

/** `start`: of the program that the pool runs; `entries`: of the schema, which the new host applies first; `null`: there is none. */
export function forecastPauses(
  config: Config,
  byStandby: boolean,
  {
    takeover,
    start,
    entries = null,
    dampedMs = entries?.ms ?? 0,
  }: {
    readonly takeover: TakeoverTime;
    readonly start: PausePhase | null;
    readonly entries?: PausePhase | null;
    /** The time that proxies assume for the entries. */
    readonly dampedMs?: number;
  },
): readonly Pause[] {
  return (["process", "machine"] as const).map((when) => {
    const detection = when === "process" ? refused(config) : missed(config, dampedMs);
    const agreement = byStandby ? standby(config, detection.ms) : news(config);
    const parts = [
      detection,
      agreement,
      { what: "takeover", ...takeover },
      ...[entries, start].filter((part) => part !== null),
    ];
    return { when, parts, totalMs: parts.reduce((sum, { ms }) => sum + ms, 0) };
  });
}

function refused(config: Config): PausePhase {
  const { confirmMs, graceMs } = failoverSettings(config);
  const ms = Math.max(confirmMs * 2, graceMs);
  return {
    what: "detection",
    ms,
    from: graceMs > confirmMs ? "health.grace" : `two refused probes, ${confirmMs} ms apart`,
  };
}

function missed(config: Config, entriesMs: number): PausePhase {
  const { failures, intervalMs, timeoutMs } = config.health;
  const ms = (failures - 1) * intervalMs + timeoutMs;
  const delayMs = entriesDelayMs(entriesMs, failoverSettings(config));
  const from = Number.isFinite(entriesMs)
    ? "a tenth of the entries, health.damp at most"
    : "health.damp, for untried entries";
  if (delayMs > ms) return { what: "detection", ms: delayMs, from };
  return { what: "detection", ms, from: `${failures} heartbeats without a response (health)` };
}

function news({ proxies }: Config): PausePhase {
  const alone = proxies.length === 1;
  return {
    what: "agreement",
    ms: alone ? 0 : NEWS_MS,
    from: alone ? "there is only one proxy" : "gossip between the proxies",
  };
}

/** The times for a silent proxy and an unchanged vault run from the failure on, in parallel with the detection. */
function standby(config: Config, detectedMs: number): PausePhase {
  const { suspectMs } = gossipRules(config).bounds;
  // In a bucket the standby may find the last record only at the first question, and after it has asked the dead host.
  const foundMs = isBucket(config.vault.directory) ? Math.max(suspectMs, detectedMs) + ASK_TIMEOUT_MS : 0;
  const silentMs = Math.max(suspectMs, foundMs + inactivityThresholdMs(config.health));
  const ms = Math.max(0, silentMs - detectedMs) + voteTimeoutMs(config.health);
  return { what: "agreement", ms, from: "a standby that watches the vault, at most" };
}
