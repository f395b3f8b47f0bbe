/**
 * Judges one host: `up`, `suspect`, `down`, or `unknown` before its first response. Pure.
 *
 * If one sign could be wrong, two independent ones are needed: a refused probe counts if a second one a moment later is
 * refused, too, and the data address does not answer either; misses count only if there are several in a row. An error
 * of a client's request never decides; it only triggers a probe. The hard case is a host that still answers its
 * heartbeats while its main thread or its data address is dead: the tick age in its report and a probe of the data
 * address detect that. Another one is that this process itself was paused: `away` forgives everything missed in that
 * time.
 */
import type { NodeId } from "../../../shared/ids.ts";
import { nextMomentMs } from "../../../shared/runtime/next-moment.ts";
import { hasExpired, vaultProblemOf } from "../../../shared/wire/eligibility.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import {
  afterAnswer,
  estimatorState,
  afterFailure,
  afterAbsence,
  newEstimator,
  type FailureKind,
  type ProbeEstimator,
} from "./probe-estimator.ts";
import {
  afterLateness,
  afterMistake,
  afterRoundTrip,
  duringLongWork,
  isEntering,
  longestStretch,
  NO_PATIENCE,
  stretchOf,
  whileOpening,
  type Patience,
} from "./patience.ts";
import { afterProbe, afterProbeAnswered, isPrompt, NOT_PROMPT, type Promptness } from "./promptness.ts";
import type { FailoverSettings } from "./timing.ts";

export type DownReason = "refused" | "missed" | "data-unreachable" | "hung";

export type Verdict =
  | { readonly type: "unknown" }
  | { readonly type: "up" }
  | { readonly type: "suspect"; readonly reason: FailureKind }
  | { readonly type: "down"; readonly reason: DownReason; readonly sinceMs: number };

export interface HostHealth {
  readonly host: NodeId;
  readonly verdict: Verdict;
  readonly control: ProbeEstimator;
  readonly data: ProbeEstimator;
  readonly promptness: Promptness;
  readonly patience: Patience;
  /** The newest report, ordered by the time of its probe. */
  readonly report: { readonly body: HostReport; readonly sentMs: number; readonly roundTripMs: number } | null;
  /** The first sign of the present problem; `null` while up. */
  readonly troubleSinceMs: number | null;
  /**
   * `calm`: all primaries are well, and this host is none. `urgent`: it takes over by itself, so it is probed often.
   * `ordered`: it answers this proxy's order as soon as it serves. Probes disturb it, and only help if that answer is lost.
   */
  readonly pace: "calm" | "normal" | "ordered" | "urgent";
  readonly probeDueMs: number;
  readonly dataDueMs: number;
  readonly probedMs: number;
  /** When the host recovered: it was up, down, and is not down any more, or another process answers. */
  readonly backMs: number;
  /** A host that starts beside this proxy has not shown that it is unstable. */
  readonly wasUp: boolean;
  /** Since when the host reports without a break that it can write to the vault; `null`: it cannot. */
  readonly writesSinceMs: number | null;
  /** Since when it says that it distrusts its own clock; `null`: it trusts it. */
  readonly distrustedMs: number | null;
  /** Since when it says that the certificate of its data address has expired; `null`: it does not. */
  readonly expiredMs: number | null;
  /** Since when a TLS handshake of this proxy with its data address fails; `null`: it does not. */
  readonly rejectedMs: number | null;
}

export type HealthEvent =
  | { readonly type: "tick" }
  | { readonly type: "answered"; readonly report: HostReport; readonly sentMs: number }
  | { readonly type: "failed"; readonly kind: FailureKind; readonly sentMs: number }
  | { readonly type: "dataAnswered"; readonly sentMs: number }
  | { readonly type: "dataFailed"; readonly kind: FailureKind; readonly sentMs: number }
  | { readonly type: "trafficFailed" }
  | { readonly type: "handshakeTried"; readonly isRejected: boolean }
  | { readonly type: "paced"; readonly pace: HostHealth["pace"] }
  /** This process did not run. Failures so far, and of probes already sent, do not count. */
  | { readonly type: "away" };

export type HealthEffect = "probe" | "probeData";

export interface HealthStep {
  readonly health: HostHealth;
  readonly effects: readonly HealthEffect[];
}

/** Combines requests that fail at the same moment into one probe. */
const PROBE_GAP_MS = 5;
const CONFIRMATIONS = 5;
/**
 * Where nothing is wrong, so many times the usual interval passes between probes of a standby, and of data addresses: clients' requests find
 * one that fails.
 */
const CALM_INTERVALS = 4;
/** Nobody reaches the data address of a standby. Once the primary is in trouble, all are probed at once. */
const UNUSED_INTERVALS = 16;
/** A host that has been down for so many times the allowed silence is probed less often. */
const LONG_SILENCES = 4;
const never = Number.NEGATIVE_INFINITY;

export const newHostHealth = (host: NodeId, nowMs: number): HostHealth => ({
  host,
  verdict: { type: "unknown" },
  control: newEstimator,
  data: newEstimator,
  promptness: NOT_PROMPT,
  patience: NO_PATIENCE,
  report: null,
  troubleSinceMs: null,
  pace: "normal",
  probeDueMs: nowMs,
  dataDueMs: nowMs,
  probedMs: Number.NEGATIVE_INFINITY,
  backMs: Number.NEGATIVE_INFINITY,
  wasUp: false,
  writesSinceMs: null,
  distrustedMs: null,
  expiredMs: null,
  rejectedMs: null,
});

export function stepHealth(
  before: HostHealth,
  event: HealthEvent,
  nowMs: number,
  settings: FailoverSettings,
): HealthStep {
  const seen = judge(take(before, event, nowMs, settings), nowMs, settings);
  return sendDue(hurry(before, seen, nowMs, settings), nowMs, settings);
}

/** Returns when something has to happen even without news. */
export const healthWakeMs = (health: HostHealth): number => Math.min(health.probeDueMs, health.dataDueMs);

/**
 * Returns the factor for the time limit of the host's probes. A silent host gets the longest: otherwise no proxy would ever hear one
 * that is always late.
 */
export const probeStretchOf = (health: HostHealth, settings: FailoverSettings): number =>
  isSilenced(health) ? longestStretch(settings) : allowedStretch(health, settings);

const allowedStretch = ({ report, patience }: HostHealth, settings: FailoverSettings): number =>
  report !== null && isEntering(report.body) ? longestStretch(settings) : stretchOf(patience, settings);

const isSilenced = ({ verdict }: HostHealth): boolean => verdict.type === "down" && verdict.reason === "missed";

function take(health: HostHealth, event: HealthEvent, nowMs: number, settings: FailoverSettings): HostHealth {
  switch (event.type) {
    case "tick":
      return health;
    case "answered":
      return takeReport(answered(health, nowMs, settings), event.report, event.sentMs, nowMs, settings);
    case "failed":
      return confirmSoon(
        { ...health, control: afterFailure(health.control, event.kind, event.sentMs) },
        event.kind,
        nowMs,
        settings,
      );
    case "dataAnswered":
      return { ...health, data: afterAnswer(health.data, event.sentMs) };
    case "dataFailed":
      return confirmSoon(
        { ...health, data: afterFailure(health.data, event.kind, event.sentMs) },
        event.kind,
        nowMs,
        settings,
      );
    case "trafficFailed":
      return probeAt(health, Math.max(nowMs, health.probedMs + PROBE_GAP_MS));
    case "handshakeTried":
      return { ...health, rejectedMs: event.isRejected ? (health.rejectedMs ?? nowMs) : null };
    case "paced":
      return { ...health, pace: event.pace };
    case "away":
      return {
        ...health,
        control: afterAbsence(health.control, nowMs),
        data: afterAbsence(health.data, nowMs),
        promptness: NOT_PROMPT,
      };
  }
}

/** A prompt host was to be probed early, in case that it does not answer. */
function answered(health: HostHealth, nowMs: number, settings: FailoverSettings): HostHealth {
  const promptness = afterProbeAnswered(health.promptness, nowMs, settings);
  if (!isAskedEarly(health, nowMs, settings)) return { ...health, promptness };
  return {
    ...health,
    promptness,
    probeDueMs: Math.max(nowMs, probeMomentMs(health.probedMs, settings.intervalMs, settings)),
  };
}

const isAskedEarly = (health: HostHealth, nowMs: number, settings: FailoverSettings): boolean =>
  health.verdict.type === "up" && health.pace === "normal" && isPrompt(health.promptness, nowMs, settings);

function takeReport(
  health: HostHealth,
  body: HostReport,
  sentMs: number,
  nowMs: number,
  settings: FailoverSettings,
): HostHealth {
  const control = afterAnswer(health.control, sentMs);
  if (health.report !== null && sentMs < health.report.sentMs) return { ...health, control };
  const isAnother = health.report !== null && health.report.body.bootId !== body.bootId;
  const backMs = isAnother ? nowMs : health.backMs;
  const distrustedMs = (body.quarantined ?? null) === null ? null : (health.distrustedMs ?? nowMs);
  // Of the time before the first report nothing bad is known.
  const sinceMs = health.report === null ? never : (health.writesSinceMs ?? nowMs);
  const writesSinceMs = vaultProblemOf(body, settings.storageFreshMs) === null ? sinceMs : null;
  // A host that has just started serves nothing yet, so a wrong verdict on it moves nothing.
  const added = body.opening !== undefined && body.pools.some(({ serving }) => serving) ? body.opening.length : 0;
  const wasLate = !isAnother && health.control.lastFailure === "timeout";
  const learned = wasLate ? afterLateness(health.patience, body, nowMs) : health.patience;
  const patience = duringLongWork(whileOpening(learned, added, nowMs), body, nowMs);
  return {
    ...health,
    control,
    backMs,
    distrustedMs,
    expiredMs: hasExpired(body) ? (health.expiredMs ?? nowMs) : null,
    writesSinceMs,
    patience: afterRoundTrip(patience, nowMs - sentMs, nowMs, settings),
    report: { body, sentMs, roundTripMs: nowMs - sentMs },
  };
}

/** A second probe, also of the data address, confirms a refused one at once. A host known to be down is not asked so often. */
function confirmSoon(health: HostHealth, kind: FailureKind, nowMs: number, settings: FailoverSettings): HostHealth {
  const isRefusal = kind === "refused" || kind === "reset";
  const isOpen = health.verdict.type !== "down" && isConfirming(health, nowMs, settings);
  return isRefusal && isOpen ? probeAt(health, nowMs + settings.confirmMs) : health;
}

const probeAt = (health: HostHealth, atMs: number): HostHealth => ({
  ...health,
  probeDueMs: Math.min(health.probeDueMs, atMs),
  dataDueMs: Math.min(health.dataDueMs, atMs),
});

function judge(health: HostHealth, nowMs: number, settings: FailoverSettings): HostHealth {
  const verdict = verdictOf(health, nowMs, settings);
  const troubled = verdict.type === "suspect" || verdict.type === "down";
  const isBack = health.wasUp && health.verdict.type === "down" && verdict.type !== "down";
  const backMs = isBack ? nowMs : health.backMs;
  const wasUp = health.wasUp || verdict.type === "up";
  const troubleSinceMs = troubled ? (health.troubleSinceMs ?? troubleMs(health, nowMs)) : null;
  const pools = health.report?.body.pools.length ?? 0;
  const patience = isBack && wasOnlySlow(health) ? afterMistake(health.patience, pools, nowMs) : health.patience;
  return { ...health, verdict, backMs, wasUp, troubleSinceMs, patience };
}

/** No other process has answered since the host fell silent. */
const wasOnlySlow = (health: HostHealth): boolean =>
  isSilenced(health) && health.backMs <= (health.troubleSinceMs ?? never);

function verdictOf(health: HostHealth, nowMs: number, settings: FailoverSettings): Verdict {
  const reason = downReason(health, nowMs, settings);
  const before = health.verdict;
  if (reason !== null) return before.type === "down" ? before : { type: "down", reason, sinceMs: nowMs };
  const { control, data } = health;
  const failure = control.lastFailure ?? data.lastFailure;
  if (before.type === "down" && failure !== "rejected" && failure !== "invalid" && !recovered(health, settings)) {
    return before;
  }
  if (failure !== null) return { type: "suspect", reason: failure };
  return control.answers === 0 ? { type: "unknown" } : { type: "up" };
}

/** Returns whether the host answers heartbeats, but not at its data address. Its verdict keeps the first reason, which may be another. */
export const isUnreached = ({ verdict, control, data }: HostHealth): boolean =>
  verdict.type === "down" && control.answers > 0 && control.lastFailure === null && data.lastFailure !== null;

function downReason(health: HostHealth, nowMs: number, settings: FailoverSettings): DownReason | null {
  const stretch = allowedStretch(health, settings);
  const silentMs = isPrompt(health.promptness, nowMs, settings) ? settings.promptSilentMs : settings.silentMs;
  const control = estimatorState(health.control, nowMs, { ...settings, silentMs: silentMs * stretch });
  const data = estimatorState(health.data, nowMs, { ...settings, silentMs: settings.silentMs * stretch });
  const bothRefused = health.control.refusals > 0 && health.data.refusals > 0;
  if ((control === "gone" && health.data.failures > 0) || (data === "gone" && bothRefused)) return "refused";
  if (control === "silent") return health.control.refusals > 0 ? "refused" : "missed";
  if (data === "gone" || data === "silent") return "data-unreachable";
  return control === "good" && isHung(health, settings) ? "hung" : null;
}

const isHung = ({ report }: HostHealth, { hangMs }: FailoverSettings): boolean =>
  report !== null && report.body.mainTickAgeMs >= hangMs;

/** Hysteresis: a host that was down is up only after several responses in a row, and one of its data address. */
const recovered = (health: HostHealth, settings: FailoverSettings): boolean =>
  health.control.answers >= settings.recoveries && health.data.answers > 0;

const troubleMs = ({ control, data }: HostHealth, nowMs: number): number =>
  Math.min(control.failingSinceMs ?? nowMs, data.failingSinceMs ?? nowMs);

/** Once a host is suspect, moves the next probe forward. */
function hurry(before: HostHealth, health: HostHealth, nowMs: number, settings: FailoverSettings): HostHealth {
  if (before.verdict.type === health.verdict.type && before.pace === health.pace) return health;
  const gap = gapMs(health, nowMs, settings);
  return probeAt(health, health.pace === "ordered" ? nowMs + gap : Math.max(nowMs, health.probedMs + gap));
}

/**
 * Probes of all hosts leave together, and half an interval beside the moments at which the nodes of a machine do their
 * background work: a host that answers late because of it would not count as prompt.
 */
const probeMomentMs = (nowMs: number, gap: number, { intervalMs }: FailoverSettings): number =>
  nextMomentMs(nowMs - intervalMs / 2, gap) + intervalMs / 2;

function sendDue(health: HostHealth, nowMs: number, settings: FailoverSettings): HealthStep {
  const gap = gapMs(health, nowMs, settings);
  const nextMs = gap < settings.intervalMs ? nowMs + gap : probeMomentMs(nowMs, gap, settings);
  const intervals = health.pace === "calm" ? UNUSED_INTERVALS : CALM_INTERVALS;
  const nextDataMs = isUsual(health) ? probeMomentMs(nowMs, intervals * settings.intervalMs, settings) : nextMs;
  const control = health.probeDueMs <= nowMs;
  const data = health.dataDueMs <= nowMs;
  return {
    health: {
      ...health,
      probeDueMs: control ? nextMs : health.probeDueMs,
      dataDueMs: data ? nextDataMs : health.dataDueMs,
      probedMs: control ? nowMs : health.probedMs,
      promptness: control ? afterProbe(health.promptness, nowMs) : health.promptness,
    },
    effects: [...(control ? (["probe"] as const) : []), ...(data ? (["probeData"] as const) : [])],
  };
}

/**
 * A host that is short of CPU needs it for each probe, too. At the usual rate its queues would only grow, and no time limit
 * would be long enough.
 */
function gapMs(health: HostHealth, nowMs: number, settings: FailoverSettings): number {
  const usualMs = usualGapMs(health, nowMs, settings);
  if (isConfirming(health, nowMs, settings)) return usualMs;
  const stretch = isLongSilent(health, nowMs, settings)
    ? longestStretch(settings)
    : stretchOf(health.patience, settings);
  return Math.min(usualMs * stretch, CALM_INTERVALS * settings.intervalMs);
}

/** A host that refuses connections has no queue, and is to be found at once when it has restarted. */
function isLongSilent({ verdict, control, data }: HostHealth, nowMs: number, { silentMs }: FailoverSettings): boolean {
  const isLate = control.lastFailure === "timeout" || data.lastFailure === "timeout";
  return verdict.type === "down" && isLate && nowMs - verdict.sinceMs >= LONG_SILENCES * silentMs;
}

function usualGapMs(health: HostHealth, nowMs: number, settings: FailoverSettings): number {
  if (health.pace === "urgent") return settings.urgentIntervalMs;
  if (health.pace === "ordered") return settings.suspectIntervalMs;
  if (health.verdict.type === "up" && health.pace === "calm") return CALM_INTERVALS * settings.intervalMs;
  if (isAskedEarly(health, nowMs, settings))
    return health.promptness.waitingMs === null ? settings.promptMs : settings.suspectIntervalMs;
  if (health.verdict.type !== "suspect") return settings.intervalMs;
  return isConfirming(health, nowMs, settings) ? settings.confirmMs : settings.suspectIntervalMs;
}

const isUsual = ({ verdict, pace }: HostHealth): boolean =>
  verdict.type === "up" && (pace === "calm" || pace === "normal");

/** Returns whether a recent refusal still waits for its confirmation. */
function isConfirming({ control, data }: HostHealth, nowMs: number, { confirmMs }: FailoverSettings): boolean {
  const refusedMs = Math.max(control.refusedSinceMs ?? never, data.refusedSinceMs ?? never);
  return nowMs - refusedMs < CONFIRMATIONS * confirmMs;
}
