/**
 * What one proxy knows of the holders of floating addresses: its own fitness and claims, and the last beat of each other
 * proxy. Each proxy decides alone, by the same rule, from the same beats. Pure.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import type { NodeId } from "../../../shared/ids.ts";

/** Time between two beats of a proxy. */
export const BEAT_MS = 50;
/** A proxy is silent after this time without a beat: three lost ones in a row, and time for the fourth. */
export const SILENT_MS = 200;
/** The same if its machine answers that the process does not run: longer than a beat may take, which would refute it. */
export const REFUSED_MS = 2 * BEAT_MS;
/** The same for a proxy whose beats have recently come late, as on a busy machine. */
export const MAX_SILENT_MS = 1000;
/** The others allow a proxy that limit for so long after it has stalled. A busy machine stalls it again within minutes. */
export const STALL_MEMORY_MS = 900_000;
/** People hear of missing beats after this time. By then gossip has noticed a proxy that is gone. */
export const UNHEARD_MS = 10_000;
/** The gap that a proxy expects of another one at first: it does not know yet how busy the machines are. */
export const FIRST_GAP_MS = 500;
/** How long after its last beat a stopping proxy still gets the packets of its connections. */
export const PASSING_MS = 5000;
/**
 * A living holder gives its addresses up if it has had no host for this time, while another proxy had one. While a host
 * takes over, no proxy has one, and each gets it back at another moment.
 */
export const UNROUTED_MS = 2000;
/** A proxy without any host may still take an address over for this time: requests wait there for the next host. */
export const READY_MS = 10_000;
/** How long a proxy listens before it claims an address that it knows nothing of, unless it hears all others sooner. */
export const LISTEN_MS = 3000;
/** A holder answers announcements of a machine outside the cluster at most so often, as RFC 5227 asks. */
export const DEFEND_MS = 10_000;
/** Addresses move to make the shares even only after nothing has changed for this time, because a move ends long connections. */
export const EVEN_MS = 30_000;

export interface SharedAddress {
  readonly address: string;
  /** The machine's own address, for packets from the next holder. */
  readonly machine: string;
  /** The proxy that should take it over. Absent: the holder knows none, or is older. */
  readonly to?: string;
}

/** Fitness of a proxy to hold addresses. */
export interface HolderFitness {
  /** It may take an address over: it has a host, or had one a moment ago. */
  readonly ready: boolean;
  /** It has a host for every pool. */
  readonly routed: boolean;
  /** Its clients get answers from some pool. Absent: an older proxy. */
  readonly serving?: boolean;
  /** It stops, was taken offline, or accepts no connections: it hands its addresses over. */
  readonly leaving: boolean;
  /** Addresses that it hands over, or has handed over. It finishes their connections if the next holder passes packets on. */
  readonly shares: readonly SharedAddress[];
  /** Addresses that its machine can have now. */
  readonly able: readonly string[];
  /** Addresses on whose interface its machine hears that of another proxy. Absent: an older proxy. */
  readonly greeted?: readonly string[];
  /** Its machine has far more work than processors, so it sends its beats late, and hears late of a new primary. */
  readonly overloaded?: boolean;
}

/**
 * The host that last wrote to the vault, of those to which a proxy sends requests. One that is cut off from the vault still
 * takes itself for the primary, and each write there waits for ever.
 */
export interface Writer {
  /** It can write, as far as it knows, or at least read in the vault whether it was deposed. */
  readonly writes: boolean;
  /** When it last did so. */
  readonly wroteMs: number;
}

/**
 * What a proxy can expect for pools without a host. `takeover`: a host that it reaches, and that writes to the vault, takes
 * one over. `standby`: such a host could. `elsewhere`: that host sees in the vault that a primary still works.
 * `outvoted`: it sees there that hosts take over which this proxy does not reach.
 */
export type Prospect = "takeover" | "standby" | "elsewhere" | "outvoted" | "none";

/** `term`: grows with each takeover, so that of two claims the newer one is known. */
export interface AddressClaim {
  readonly address: string;
  readonly term: number;
}

/** What a proxy tells the others in each beat. */
export interface HolderReport extends HolderFitness {
  readonly claims: readonly AddressClaim[];
  /** The last claims of holders that it hears no more. A proxy that has just started may never have heard them. Absent: an older proxy. */
  readonly orphans?: readonly AddressClaim[];
  /** Hardware addresses of its machine, by which others know it if they hear it nowhere else. */
  readonly hardware?: readonly string[];
  /** Proxies whose beats it has missed for long. A firewall often blocks only what arrives. */
  readonly unheard?: readonly string[];
  /** Addresses whose holders it hears, and finds fit. Absent: an older proxy. */
  readonly witnessed?: readonly string[];
  /** Addresses for which its command runs now, to take them. Absent: an older proxy. */
  readonly moving?: readonly string[];
  /** Its beats may be late: it reads a new configuration, or a new process takes its place, which closes its port for a moment. */
  readonly reloads?: boolean;
}

export interface Passing {
  readonly to: NodeId;
  readonly machine: string;
}

export interface HolderPeer {
  readonly report: HolderReport;
  readonly heardMs: number;
  /** Whether its machine has answered since then that nobody listens. */
  readonly isRefused: boolean;
  /** The longest recent time between two beats; it fades. */
  readonly gapMs: number;
  /** When it last came back from a short silence that nothing had announced. Absent: never. */
  readonly stalledMs?: number | undefined;
  /** See `slackMsOf`. */
  readonly slackMs: number;
  /** Since when `routed` has been as it is. */
  readonly routedMs: number;
  /** The same for `serving`. */
  readonly servingMs: number;
  /** When this proxy last saw a pool lose its primary, wait for one or get one while it heard that one. Absent: never. */
  readonly movedMs?: number | undefined;
}

export interface HolderRules {
  readonly self: NodeId;
  /** All configured proxies, in the order of the configuration. */
  readonly proxies: readonly NodeId[];
  /** All floating addresses, in the order of the configuration. */
  readonly addresses: readonly string[];
  /** Addresses that a command moves. Such a move breaks their connections. */
  readonly byCommand?: readonly string[];
  /** Number of configured pools. Absent: few. */
  readonly pools?: number;
  /** `health.timeout`, which operators raise on busy machines. Absent: the default. */
  readonly timeoutMs?: number;
  /** The longest time between two reports of a new write probe: hosts make four within `health.storage`. Absent: the default. */
  readonly probeMs?: number;
}

export const holderRulesOf = (
  { proxies, pools, health }: Config,
  self: NodeId,
  addresses: readonly string[],
): HolderRules => ({
  self,
  proxies: proxies.map(({ id }) => id),
  addresses,
  pools: pools.length,
  timeoutMs: health.timeoutMs,
  probeMs: health.storageMs / 4 + health.intervalMs,
});

export interface HolderState {
  readonly own: HolderFitness;
  /** A host to which it sends requests answers late. */
  readonly doubts: boolean;
  /** The sum of the epochs of all pools; `null`: not known yet. */
  readonly epochs: number | null;
  /** When its host last wrote to the vault; `null`: it has no host. */
  readonly wroteMs: number | null;
  /** Until when it had a host that could write to the vault. */
  readonly writerMs: number;
  /** How long ago that was when it last looked: of a pause since then it knows nothing. */
  readonly idleMs: number;
  readonly prospect: Prospect;
  /** When another machine last used an address of this one. */
  readonly rivalMs: number;
  /** When it sent the last heartbeat that one of its primaries has answered. */
  readonly answeredMs: number;
  /** Since when it has heard no other proxy; `null`: it hears one. */
  readonly aloneMs: number | null;
  /** Whether it takes no address for that reason. The others may still hear it, and must not wait for it. */
  readonly abstains: boolean;
  /** When it last seemed to be cut off. */
  readonly cutOffMs: number;
  /** When it last heard another proxy again after it had heard none, or gave a takeover up after a pause. */
  readonly joinedMs: number;
  /** Since when `own.routed` has been as it is. */
  readonly routedMs: number;
  /** The same for `own.serving`. */
  readonly servingMs: number;
  /** Addresses of this proxy, with the term of each claim. 0: its machine first asks whether another one has the address. */
  readonly claims: ReadonlyMap<string, number>;
  /** Addresses that its machine has, which others hear of. The last holder keeps an address until then. */
  readonly announced: ReadonlySet<string>;
  /** Addresses of this proxy that another living one claims, too. */
  readonly contested: ReadonlySet<string>;
  /** Grows for each address whenever this machine must announce it again. */
  readonly rounds: ReadonlyMap<string, number>;
  /** When this proxy last announced an address because a machine outside the cluster had done so. */
  readonly defendedMs: ReadonlyMap<string, number>;
  /** Machines that still have connections to an address of this proxy, which passes their packets on. */
  readonly passing: ReadonlyMap<string, Passing>;
  /** When another proxy last said that it hears the holder of each address. */
  readonly witnessedMs: ReadonlyMap<string, number>;
  /** The highest term heard of each address. */
  readonly terms: ReadonlyMap<string, number>;
  /** Since when this proxy has known each address. */
  readonly knownMs: ReadonlyMap<string, number>;
  readonly peers: ReadonlyMap<NodeId, HolderPeer>;
  /** The last step: this proxy ran then. */
  readonly seenMs: number;
  /** The longest of its latest pauses. It only explains a move; no decision uses it. */
  readonly pause: { readonly forMs: number; readonly endMs: number } | null;
  /** All holders as text, and since when that is so. */
  readonly layout: string;
  readonly layoutMs: number;
  /** Since when the layout is unchanged and its host writes to the vault. A move would cut requests that wait for the vault. */
  readonly calmMs: number;
}

const UNFIT: HolderFitness = { ready: false, routed: false, leaving: false, shares: [], able: [] };

export const newHolderState = (nowMs: number): HolderState => ({
  own: UNFIT,
  doubts: false,
  epochs: null,
  wroteMs: null,
  writerMs: Number.NEGATIVE_INFINITY,
  idleMs: Number.POSITIVE_INFINITY,
  prospect: "none",
  rivalMs: Number.NEGATIVE_INFINITY,
  answeredMs: Number.NEGATIVE_INFINITY,
  aloneMs: nowMs,
  abstains: false,
  cutOffMs: Number.NEGATIVE_INFINITY,
  joinedMs: nowMs,
  routedMs: nowMs,
  servingMs: nowMs,
  claims: new Map(),
  announced: new Set(),
  contested: new Set(),
  rounds: new Map(),
  defendedMs: new Map(),
  passing: new Map(),
  witnessedMs: new Map(),
  terms: new Map(),
  knownMs: new Map(),
  peers: new Map(),
  seenMs: nowMs,
  pause: null,
  layout: "",
  layoutMs: nowMs,
  calmMs: nowMs,
});

/** Returns how long that proxy may be silent. */
export function silentLimitMs(peer: HolderPeer): number {
  const { gapMs, slackMs, isRefused, heardMs, stalledMs = Number.NEGATIVE_INFINITY } = peer;
  if (isRefused) return REFUSED_MS;
  // An address that moves back and forth between such machines breaks more connections than a late move.
  if (peer.report.overloaded === true) return MAX_SLACK_MS + MAX_SILENT_MS;
  const mayBeLate = hasMoreWork(peer) || heardMs - stalledMs < STALL_MEMORY_MS;
  return slackMs + (mayBeLate ? MAX_SILENT_MS : Math.min(MAX_SILENT_MS, Math.max(SILENT_MS, 2 * gapMs)));
}

/** Returns how long the other proxies wait at least for a silent one that tells them this. Its helper need not give up sooner. */
export const grantedSilenceMs = (
  { overloaded, reloads }: Pick<HolderReport, "overloaded" | "reloads">,
  rules: HolderRules,
): number =>
  overloaded === true
    ? MAX_SLACK_MS + MAX_SILENT_MS
    : slackMsOf(rules) + (reloads === true ? MAX_SILENT_MS : SILENT_MS);

/**
 * When a pool is served again, a proxy sends all requests that have waited at once, and its beats come late. To take its
 * address then would break just those requests.
 */
const hasMoreWork = ({ report, heardMs, routedMs, movedMs = routedMs }: HolderPeer): boolean =>
  !report.routed || report.reloads === true || heardMs - Math.max(routedMs, movedMs) < MAX_SILENT_MS;

/** Returns `stalledMs` after a beat. */
export function stalledAfter(peer: HolderPeer, nowMs: number): number | undefined {
  const silentMs = nowMs - peer.heardMs - peer.slackMs;
  const hasStalled = silentMs > SILENT_MS && silentMs <= MAX_SILENT_MS && !peer.isRefused && !hasMoreWork(peer);
  return hasStalled ? nowMs : peer.stalledMs;
}

const FEW_POOLS = 16;
const SLACK_MS_PER_POOL = 20;
/** A silent proxy must have lost its addresses before the first of `RECLAIM_MS`. */
const MAX_SLACK_MS = 1500;

const USUAL_TIMEOUT_MS = 250;

/**
 * Returns how much longer a proxy may be silent. It works through all pools for a status or a takeover, and a machine that answers
 * heartbeats late sends its beats late, too.
 */
export const slackMsOf = ({ pools = 0, timeoutMs = USUAL_TIMEOUT_MS }: HolderRules): number =>
  Math.min(
    MAX_SLACK_MS,
    SLACK_MS_PER_POOL * Math.max(0, pools - FEW_POOLS) + Math.max(0, timeoutMs - USUAL_TIMEOUT_MS),
  );

/** A proxy names its own pause as the cause of a move that it sees within this time after it. */
export const AFTER_PAUSE_MS = 2000;

/** Time for which this proxy did not run says nothing of the others. */
export function withoutOwnPause(state: HolderState, nowMs: number): HolderState {
  const pausedMs = nowMs - state.seenMs - BEAT_MS;
  if (pausedMs < BEAT_MS) return { ...state, seenMs: nowMs };
  const peers = [...state.peers].map(([id, peer]) => [id, { ...peer, heardMs: peer.heardMs + pausedMs }] as const);
  const earlierMs = state.pause !== null && state.seenMs - state.pause.endMs < AFTER_PAUSE_MS ? state.pause.forMs : 0;
  const pause = pausedMs < SILENT_MS ? state.pause : { forMs: Math.max(earlierMs, pausedMs), endMs: nowMs };
  const awake = { ...state, seenMs: nowMs, pause, peers: new Map(peers) };
  const claims = new Map([...state.claims].filter(([address]) => state.announced.has(address)));
  if (pausedMs <= MAX_SLACK_MS + MAX_SILENT_MS || claims.size === state.claims.size) return awake;
  // The others have given its unfinished takeovers up, and the last holder may be back. So it listens, and decides anew.
  return { ...awake, claims, joinedMs: nowMs };
}

/** Pools that were just added keep the other proxies busy, too, so their next beat may be the late one. */
export function withSlack(state: HolderState, nowMs: number, rules: HolderRules): HolderState {
  const slackMs = slackMsOf(rules);
  const short = [...state.peers].filter(
    ([, peer]) => peer.slackMs < slackMs && nowMs - peer.heardMs <= silentLimitMs(peer),
  );
  if (short.length === 0) return state;
  const longer = short.map(([id, peer]) => [id, { ...peer, slackMs }] as const);
  return { ...state, peers: new Map([...state.peers, ...longer]) };
}

/** Returns how long `routed` or `serving` counts as unchanged. Proxies finish a takeover of many pools several seconds apart. */
export const routedFor = (sinceMs: number, nowMs: number, rules: HolderRules): number =>
  Math.max(0, nowMs - sinceMs - 4 * slackMsOf(rules));

/** The share of the longest gap that remains after each beat: half of it after 17 s. */
const FADING = 0.998;

/** Returns `gapMs` after a beat. A longer silence was a fault, and says nothing of how late beats usually are. */
export function gapAfter({ heardMs, gapMs, slackMs }: HolderPeer, nowMs: number): number {
  const faded = Math.max(BEAT_MS, gapMs * FADING);
  return nowMs - heardMs > MAX_SILENT_MS + slackMs ? faded : Math.max(nowMs - heardMs, faded);
}

/** After so long a silence of another proxy a holder announces its addresses again. */
const RECLAIM_MS = [3000, 6000, 12_000, 24_000];

/**
 * Returns whether it is time for that. A silent proxy may be cut off, and lead an address to its machine before it finds that out.
 * Nothing would lead a routed address back. A holder that is alone first waits until it would have given up if it were that one,
 * unless it is one of two and still reaches a primary: the other one cannot depose that.
 */
export function mayHaveBeenTaken(before: HolderState, state: HolderState, { proxies }: HolderRules): boolean {
  const { peers, seenMs, aloneMs, idleMs } = state;
  const isSure = aloneMs === null || (proxies.length === 2 && idleMs === 0 && reachesPrimary(state));
  return [...peers].some(([id, { heardMs, isRefused }]) => {
    const [wasMs, isMs] = [before.seenMs - (before.peers.get(id)?.heardMs ?? heardMs), seenMs - heardMs];
    return (
      !isRefused && RECLAIM_MS.some((ms) => wasMs < ms && isMs >= ms && (isSure || (ms > READY_MS && idleMs === 0)))
    );
  });
}

/**
 * Returns whether a command of this proxy might lead an address away from a healthy majority. Its host goes on writing until
 * the others depose it, and a command cannot ask the network first. So a lone holder does not repeat its move for a while,
 * and a proxy that has lost several others at once makes none.
 */
export function mayMisleadRoute({ aloneMs, seenMs, peers, announced }: HolderState, address: string): boolean {
  if (aloneMs === null || seenMs - aloneMs >= READY_MS) return false;
  const lost = [...peers.values()].filter(({ isRefused, heardMs }) => !isRefused && aloneMs - heardMs < READY_MS);
  return lost.length >= (announced.has(address) ? 1 : 2);
}

/** Returns whether a primary has answered since the beats of all other proxies ceased. */
const reachesPrimary = ({ peers, answeredMs }: HolderState): boolean =>
  [...peers.values()].every(({ heardMs }) => answeredMs > heardMs + BEAT_MS);

/** So long one proxy of two waits for that answer: a little more than the usual time between two heartbeats. */
const ANSWER_MS = 300;

/**
 * Returns how a proxy takes the address of a silent one. `asking`: it may be cut off itself, and the holder may still answer
 * its neighbours. Of several proxies that is likely; of two, if the primary has gone silent together with the other one.
 */
export function wayToTake(state: HolderState, { proxies }: HolderRules): "at once" | "asking" | "not yet" {
  const { aloneMs, seenMs, peers } = state;
  if (aloneMs === null) return "at once";
  if (proxies.length > 2) return "asking";
  if (reachesPrimary(state) || [...peers.values()].every(({ isRefused }) => isRefused)) return "at once";
  return seenMs - aloneMs < ANSWER_MS ? "not yet" : "asking";
}
