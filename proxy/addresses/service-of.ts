/** Tells how well a proxy serves its clients, by which balancers and proxies choose who gets them. */
import type { Config } from "../../shared/config/settings/config.ts";
import type { NodeId } from "../../shared/ids.ts";
import { exclusionReason } from "../../shared/formats/revisions/decisions.ts";
import { hasExpired, isUntimelyForClients } from "../../shared/wire/eligibility.ts";
import { entryOf } from "../../shared/wire/pool-entry.ts";
import type { ObservationContent } from "../core/gossip/observation.ts";
import { READY_MS, type Prospect, type Writer } from "../core/addresses/holder-state.ts";
import type { HostHealth } from "../core/health/host-health.ts";
import { isTakingOver } from "../core/failover/decide-takeover.ts";
import { worksElsewhere, type PoolView } from "../core/failover/pool-view.ts";
import type { PeerProxy } from "../core/failover/peer-opinions.ts";
import { allPoolsRouted, type ProxyState } from "../core/step.ts";
import { isShutOut, type ProxyStatus } from "../status/proxy-status.ts";

/** How well this proxy serves its clients now. */
export interface Service {
  /** It accepts connections. */
  readonly accepts: boolean;
  /** An operator took it offline. */
  readonly offline: boolean;
  readonly someRouted: boolean;
  /** The same, and neither a certificate nor a host without the vault spoils the answers. */
  readonly someServed: boolean;
  readonly allRouted: boolean;
  /** The same without pools that have just been added, or that no proxy can serve. */
  readonly usedRouted: boolean;
  /** A host to which it sends requests answers late. */
  readonly doubts: boolean;
  /** `null`: no pool has a host. */
  readonly writer: Writer | null;
  readonly prospect: Prospect;
  /** When it sent the last heartbeat that one of its primaries has answered. */
  readonly answeredMs: number;
  /** Grows when a pool gets another primary. */
  readonly epochs: number;
  readonly waiting: WaitingPools;
}

/** Since when each pool without a route has had no primary. */
export type WaitingPools = ReadonlyMap<string, number>;

interface OwnProcess {
  /** Number of workers that accept connections. */
  readonly serving: number;
  /** What this process, or the one before it, knew earlier of pools that still wait. */
  readonly earlier?: WaitingPools | undefined;
}

export function serviceOf(
  state: ProxyState,
  self: NodeId,
  { serving, earlier }: OwnProcess,
  tls: Pick<Config["tls"], "data">,
  peers: readonly PeerProxy[],
): Service {
  const sinceMs = ({ pool, incident, idleSinceMs, fenceSinceMs }: PoolView): number =>
    earlier?.get(pool) ?? incident?.troubleMs ?? idleSinceMs ?? fenceSinceMs;
  const routed = new Set([...state.routes.values()].flatMap((route) => route?.host ?? []));
  const writers = [...routed].flatMap((host) => writerOf(state.hosts.get(host)) ?? []);
  const writer = writers.toSorted(compareWriters)[0] ?? null;
  // Where only short messages get through, a proxy hears the others, but not that another host has taken over.
  const isStranded = writer !== null && !writer.writes && state.seenMs - writer.wroteMs >= READY_MS;
  // By their handshakes proxies would find an expired CA seconds apart, and the last one would seem the best.
  const isRefused = isShutOut(state.own, tls) || hasExpired(state.own, "data", "ca");
  // Some clients ignore certificates, so it matters only while another proxy has a better one.
  const isWorse =
    isUntimelyForClients(state.own) &&
    peers.some(({ isSilent, content }) => !isSilent && content !== null && !isUntimelyForClients(content));
  const trusted = [...routed].filter((host) => (state.hosts.get(host)?.rejectedMs ?? null) === null).length;
  const isFit = !isStranded && !isRefused && !isWorse;
  // A pool that no proxy can serve must not hide which of them serve the others.
  const trustsAll = [...routed].every((host) => {
    const { rejectedMs = null, expiredMs = null } = state.hosts.get(host) ?? {};
    return rejectedMs === null || (trusted > 0 && expiredMs !== null);
  });
  const isExcused = (view: PoolView): boolean =>
    routed.size > 0 && (isNew(view, state) || isLostToAll(view, peers, state.seenMs - sinceMs(view)));
  return {
    accepts: serving > 0,
    offline: exclusionReason(state.decisions, self) !== null,
    someRouted: trusted > 0 && !isRefused,
    someServed: trusted > 0 && isFit,
    allRouted: allPoolsRouted(state) && isFit && trusted === routed.size,
    usedRouted: isFit && trustsAll && waitingPools(state).every(isExcused),
    doubts: [...routed].some((host) => state.hosts.get(host)?.verdict.type === "suspect"),
    writer,
    prospect: isRefused ? "none" : prospectOf(state),
    answeredMs: Math.max(...[...routed].flatMap((host) => state.hosts.get(host)?.report?.sentMs ?? [])),
    waiting: new Map(waitingPools(state).map((view) => [view.pool, sinceMs(view)])),
    epochs: [...state.pools.values()].reduce((sum, { epoch }) => sum + epoch, 0),
  };
}

const waitingPools = ({ pools, routes }: ProxyState): readonly PoolView[] =>
  [...pools.values()].filter(({ pool, state }) => !routes.get(pool) && state !== "exported");

function prospectOf(state: ProxyState): Prospect {
  const { hosts, seenMs } = state;
  const waiting = waitingPools(state);
  const able = [...hosts.values()].filter(({ verdict, report }) => verdict.type !== "down" && report?.body.probe.ok);
  if (waiting.length === 0 || able.length === 0) return "none";
  if (waiting.some((view) => able.some((health) => isTakingOver(health, view, hosts)))) return "takeover";
  if (waiting.some((view) => isTakenByOthers(view, hosts, seenMs))) return "outvoted";
  return waiting.some((view) => worksElsewhere(view)) ? "elsewhere" : "standby";
}

/** By then a standby has reported the fence of a host that took over and died at once. */
const REPORTED_MS = 600;
/** So long a fence says something about the present. */
const NEWS_MS = 30_000;

/** A host has taken the pool over after this proxy last heard it, so other proxies give orders. */
function isTakenByOthers({ fence, fenceSinceMs }: PoolView, hosts: ProxyState["hosts"], nowMs: number): boolean {
  const owner = [...hosts.values()].find(({ host }) => host === fence?.owner);
  if (owner?.verdict.type !== "down" || owner.report === null) return false;
  return fenceSinceMs > owner.report.sentMs + REPORTED_MS && nowMs - fenceSinceMs < NEWS_MS;
}

/**
 * Proxies learn of a new pool at different moments, and one that does not know it yet is no better. To a proxy that has just
 * started, only the fence shows that a pool is old, or that it cannot reach the primary.
 */
const isNew = ({ epoch, fence, fenceSinceMs }: PoolView, { hosts, seenMs }: ProxyState): boolean =>
  fence === null ||
  (epoch === 0 &&
    fence.epoch === 1 &&
    seenMs - fenceSinceMs < NEWS_MS &&
    Boolean(hosts.get(fence.owner as NodeId)?.report));

/** Longer than `READY_MS`, so that a holder which notices it last has some seconds for that. */
const LOST_MS = 15_000;

/** Returns whether the pool has long had no primary, also for the other proxies. One that hears none cannot know. */
function isLostToAll(
  { pool, epoch, isAdded = false }: PoolView,
  peers: readonly PeerProxy[],
  waitedMs: number,
): boolean {
  // Other proxies may have known an added pool for long, and no longer count it.
  if (waitedMs < LOST_MS && !(isAdded && epoch === 0)) return false;
  const heard = peers.flatMap(({ isSilent, content }) => (isSilent ? [] : (content ?? [])));
  const serves = (content: ObservationContent): boolean =>
    !hasExpired(content) && entryOf(content.pools, pool)?.opinion === "well";
  return heard.length > 0 && !heard.some(serves);
}

function writerOf(health: HostHealth | undefined): Writer | null {
  if (health === undefined) return null;
  // It has just taken over, which it has written to the vault.
  if (health.report === null) return { writes: true, wroteMs: Number.NEGATIVE_INFINITY };
  const { body, sentMs } = health.report;
  const { ok, ageMs, readable = false } = body.probe;
  return { writes: ok || readable, wroteMs: readable ? sentMs : sentMs - ageMs };
}

const compareWriters = (one: Writer, other: Writer): number =>
  Number(other.writes) - Number(one.writes) || other.wroteMs - one.wroteMs;

/** Returns whether a balancer may send clients here. */
export const isReady = ({ accepts, offline, allRouted }: Service, status: () => Pick<ProxyStatus, "pools">): boolean =>
  accepts && !offline && allRouted && status().pools.every(({ state }) => state !== "vault-unavailable");
