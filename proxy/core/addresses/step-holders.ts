/**
 * One step of a proxy's decision on floating addresses: takes its state and an event, and returns the new state, whose
 * `claims` say which addresses the proxy holds now. Pure.
 */
import type { NodeId } from "../../../shared/ids.ts";
import { allowedAlone, layoutOf, presentHolders, wantedHolders, yieldsUnheard, type Member } from "./choose-holders.ts";
import {
  DEFEND_MS,
  FIRST_GAP_MS,
  gapAfter,
  mayHaveBeenTaken,
  PASSING_MS,
  routedFor,
  silentLimitMs,
  slackMsOf,
  stalledAfter,
  withoutOwnPause,
  withSlack,
  UNROUTED_MS,
  wayToTake,
  type AddressClaim,
  type HolderFitness,
  type HolderPeer,
  type HolderReport,
  type HolderRules,
  type HolderState,
  type Passing,
  type Prospect,
  type Writer,
} from "./holder-state.ts";
import { isGreetedAgain } from "./isolation.ts";
import { dueEvenMove, hostWrites, isSure, mayBegin } from "./may-take.ts";
import { hasEndedMove, isBeingMoved, isReplaced, isWitnessed, orphansOf, withWitnessed } from "./witnesses.ts";

export type HolderEvent =
  | { readonly type: "tick" }
  | {
      readonly type: "own";
      readonly fitness: HolderFitness;
      readonly writer: Writer | null;
      readonly prospect: Prospect;
      readonly answeredMs: number;
      readonly epochs: number;
      readonly doubts: boolean;
    }
  | { readonly type: "beat"; readonly from: NodeId; readonly report: HolderReport }
  /** That proxy's process does not run, says its machine. */
  | { readonly type: "refused"; readonly proxy: NodeId }
  /** This machine has the address now. */
  | { readonly type: "announced"; readonly address: string }
  /** Another machine uses an address of this one. */
  | { readonly type: "rival"; readonly address: string };

export function stepHolders(state: HolderState, event: HolderEvent, nowMs: number, rules: HolderRules): HolderState {
  const awake = withAddresses(withSlack(withoutOwnPause(state, nowMs), nowMs, rules), nowMs, rules);
  const heard = withEvent(awake, event, nowMs, rules);
  const members = membersOf(heard, nowMs, rules);
  const isAlone = members.length === 1;
  const told = {
    ...heard,
    aloneMs: isAlone ? (heard.aloneMs ?? nowMs) : null,
    joinedMs: !isAlone && heard.aloneMs !== null ? nowMs : heard.joinedMs,
  };
  const claims = claimsOf(told, members, nowMs, rules);
  const layout = layoutOf(members, rules.addresses);
  const terms = new Map(told.terms);
  for (const [address, term] of claims) terms.set(address, Math.max(term, terms.get(address) ?? 0));
  const announced = new Set([...told.announced].filter((address) => claims.has(address)));
  const passing = passingOf(told, claims, nowMs);
  const contested = new Set([...claims.keys()].filter((address) => isContested(members, address, rules)));
  const returns = event.type === "beat" && isSilent(awake, event.from, nowMs);
  const isWorse = !told.own.routed && members.some(({ fitness }) => fitness.routed);
  // Another proxy may have taken the address over, and its beat is on its way or tells it already: then the claims decide.
  const defends = (address: string): boolean =>
    event.type === "rival" &&
    event.address === address &&
    !contested.has(address) &&
    !isWorse &&
    // Or this proxy is cut off, and the holder leads its address back.
    !(isAlone && (told.idleMs > 0 || rules.proxies.length > 2)) &&
    nowMs - (told.defendedMs.get(address) ?? Number.NEGATIVE_INFINITY) >= DEFEND_MS;
  const defended = [...claims.keys()].filter((address) => defends(address));
  const isLate = (address: string): boolean =>
    returns ||
    (event.type === "beat" && isGreetedAgain(awake.peers.get(event.from)?.report, event.report)) ||
    (event.type === "beat" && hasEndedMove(awake.peers.get(event.from)?.report, event.report, address)) ||
    (!isWorse && mayHaveBeenTaken(state, told, rules)) ||
    defended.includes(address) ||
    !state.claims.has(address) ||
    contested.has(address) !== state.contested.has(address);
  const rounds = [...claims.keys()].map(
    (address) => [address, (told.rounds.get(address) ?? 0) + Number(isLate(address))] as const,
  );
  return {
    ...told,
    abstains: nowMs - (told.aloneMs ?? nowMs) >= UNROUTED_MS && allowedNow(told, nowMs, rules) !== "all",
    cutOffMs: isCutOff(told, nowMs, rules) ? nowMs : told.cutOffMs,
    claims,
    announced,
    contested,
    rounds: new Map([...told.rounds, ...rounds]),
    defendedMs: new Map([...told.defendedMs, ...defended.map((address) => [address, nowMs] as const)]),
    passing,
    terms,
    layout,
    layoutMs: layout === told.layout ? told.layoutMs : nowMs,
    calmMs: layout === told.layout && hostWrites(told, rules) ? told.calmMs : nowMs,
  };
}

export function reportOf(state: HolderState): HolderReport {
  const { own, abstains, claims, announced } = state;
  return {
    ...own,
    ready: own.ready && !abstains,
    claims: [...claims].filter(([address]) => announced.has(address)).map(([address, term]) => ({ address, term })),
    orphans: orphansOf(state),
  };
}

/** Returns the holder of each address as this proxy sees it: only a proxy whose machine has the address. */
export function holdersOf(state: HolderState, nowMs: number, rules: HolderRules): ReadonlyMap<string, NodeId> {
  const members = membersOf(state, nowMs, rules).map((member): Member => {
    const has = (address: string): boolean =>
      member.fitness.able.includes(address) && (member.id !== rules.self || state.announced.has(address));
    return { ...member, claims: new Map([...member.claims].filter(([address]) => has(address))) };
  });
  const holders = presentHolders(members, rules.addresses);
  return new Map([...holders].map(([address, { id }]) => [address, id]));
}

/** Returns whether this proxy seems to be cut off from the others, so that it takes no address. */
export const isCutOff = (state: HolderState, nowMs: number, rules: HolderRules): boolean =>
  allowedNow(state, nowMs, rules) === "none";

const allowedNow = (
  { aloneMs, wroteMs, idleMs, prospect, rivalMs }: HolderState,
  nowMs: number,
  { proxies }: HolderRules,
): ReturnType<typeof allowedAlone> =>
  aloneMs === null
    ? "all"
    : allowedAlone({
        proxies: proxies.length,
        forMs: nowMs - aloneMs,
        idleMs,
        // Another proxy has taken over, so not all of them have failed.
        prospect: prospect === "standby" && rivalMs >= aloneMs ? "elsewhere" : prospect,
        isProven: wroteMs !== null && wroteMs > aloneMs,
      });

/** Returns the proxy whose machine has that hardware address; `null`: none that this one has ever heard. */
export const proxyAt = ({ peers }: HolderState, hardware: string): NodeId | null =>
  [...peers].find(([, { report }]) => report.hardware?.includes(hardware))?.[0] ?? null;

const isContested = (members: readonly Member[], address: string, { self }: HolderRules): boolean =>
  members.some(({ id, claims }) => id !== self && claims.has(address));

/**
 * Returns whether this proxy did not hear that one. It may have had the same addresses meanwhile, and may have given them
 * up before its first beat arrives here.
 */
function isSilent({ peers }: HolderState, id: NodeId, nowMs: number): boolean {
  const peer = peers.get(id);
  return peer === undefined || nowMs - peer.heardMs > silentLimitMs(peer);
}

function withAddresses(state: HolderState, nowMs: number, { addresses, proxies }: HolderRules): HolderState {
  const isKnown = state.knownMs.size === addresses.length && addresses.every((address) => state.knownMs.has(address));
  if (isKnown && [...state.peers.keys()].every((id) => proxies.includes(id))) return state;
  const kept = <V>(map: ReadonlyMap<string, V>): ReadonlyMap<string, V> =>
    new Map([...map].filter(([address]) => addresses.includes(address)));
  return {
    ...state,
    knownMs: new Map(addresses.map((address) => [address, state.knownMs.get(address) ?? nowMs])),
    claims: kept(state.claims),
    terms: kept(state.terms),
    rounds: kept(state.rounds),
    defendedMs: kept(state.defendedMs),
    peers: new Map([...state.peers].filter(([id]) => proxies.includes(id))),
  };
}

function withEvent(state: HolderState, event: HolderEvent, nowMs: number, rules: HolderRules): HolderState {
  switch (event.type) {
    case "tick":
      return state;
    case "rival":
      return { ...state, rivalMs: nowMs };
    case "own":
      return {
        ...state,
        own: event.fitness,
        doubts: event.doubts,
        prospect: event.prospect,
        answeredMs: event.answeredMs,
        ...withWriter(state, event, nowMs),
        ...withHandover(state, event, nowMs),
        ...changeTimes(
          { routedMs: state.routedMs, servingMs: state.servingMs, report: state.own },
          event.fitness,
          nowMs,
        ),
      };
    case "beat":
      return rules.proxies.includes(event.from) && event.from !== rules.self
        ? withBeat(state, event, nowMs, rules)
        : state;
    case "refused": {
      const peer = state.peers.get(event.proxy);
      if (peer === undefined || peer.report.reloads === true) return state;
      return { ...state, peers: new Map(state.peers).set(event.proxy, { ...peer, isRefused: true }) };
    }
    case "announced": {
      const term = state.claims.get(event.address);
      if (term === undefined || state.announced.has(event.address)) return state;
      return {
        ...state,
        claims: new Map(state.claims).set(event.address, term > 0 ? term : (state.terms.get(event.address) ?? 0) + 1),
        announced: new Set(state.announced).add(event.address),
      };
    }
  }
}

/**
 * A planned handover keeps all proxies busy, and may begin or even end between two beats of a peer. So this proxy concludes
 * from its own routes that the requests of that peer wait.
 */
function withHandover(
  state: HolderState,
  { epochs, fitness }: Extract<HolderEvent, { type: "own" }>,
  nowMs: number,
): Pick<HolderState, "epochs" | "peers"> {
  const [begins, ends] = [state.own.routed && !fitness.routed, epochs > (state.epochs ?? epochs)];
  if (!begins && !ends) return { epochs, peers: state.peers };
  const peers = [...state.peers].map(([id, peer]) => {
    // A proxy that is cut off loses its routes, too, and must notice that soon. So only holders get the time then.
    const isBusy = (ends || peer.report.claims.length > 0) && !isSilent(state, id, nowMs);
    return [id, isBusy ? { ...peer, movedMs: nowMs } : peer] as const;
  });
  return { epochs, peers: new Map(peers) };
}

/** A host notices late that it cannot write, and then says since when. */
function withWriter(
  { writerMs: lastMs }: HolderState,
  { writer, prospect }: Extract<HolderEvent, { type: "own" }>,
  nowMs: number,
): Pick<HolderState, "wroteMs" | "writerMs" | "idleMs"> {
  const writerMs = prospect === "takeover" || writer?.writes === true ? nowMs : (writer?.wroteMs ?? lastMs);
  return { wroteMs: writer?.wroteMs ?? null, writerMs, idleMs: nowMs - writerMs };
}

type ChangeTimes = Pick<HolderPeer, "routedMs" | "servingMs">;

const changeTimes = (
  before: (ChangeTimes & { readonly report: HolderFitness }) | undefined,
  { routed, serving }: HolderFitness,
  nowMs: number,
): ChangeTimes => ({
  routedMs: before !== undefined && before.report.routed === routed ? before.routedMs : nowMs,
  servingMs: before !== undefined && before.report.serving === serving ? before.servingMs : nowMs,
});

function withBeat(
  state: HolderState,
  { from, report }: { readonly from: NodeId; readonly report: HolderReport },
  nowMs: number,
  rules: HolderRules,
): HolderState {
  const before = state.peers.get(from);
  const peer: HolderPeer = {
    report,
    heardMs: nowMs,
    isRefused: false,
    slackMs: slackMsOf(rules),
    gapMs: before === undefined ? FIRST_GAP_MS : gapAfter(before, nowMs),
    stalledMs: before && stalledAfter(before, nowMs),
    ...changeTimes(before, report, nowMs),
    // Requests wait at the holder, also after all proxies have given their pool up.
    movedMs: state.prospect === "none" ? before?.movedMs : nowMs,
  };
  const terms = new Map(state.terms);
  for (const { address, term } of [...report.claims, ...(report.orphans ?? [])])
    terms.set(address, Math.max(term, terms.get(address) ?? 0));
  const witnessedMs = withWitnessed(state, report.witnessed);
  return { ...state, terms, witnessedMs, peers: new Map(state.peers).set(from, peer) };
}

/** Returns this proxy and all that it hears, in the order of the configuration. */
export function membersOf(state: HolderState, nowMs: number, rules: HolderRules): readonly Member[] {
  const durations = ({ routedMs, servingMs }: ChangeTimes): Pick<Member, "routedForMs" | "servingForMs"> => ({
    routedForMs: routedFor(routedMs, nowMs, rules),
    servingForMs: routedFor(servingMs, nowMs, rules),
  });
  return rules.proxies.flatMap((id): Member[] => {
    if (id === rules.self) return [{ id, fitness: state.own, ...durations(state), claims: state.claims }];
    const peer = state.peers.get(id);
    if (peer === undefined || nowMs - peer.heardMs > silentLimitMs(peer)) return [];
    const claims = new Map(peer.report.claims.map(({ address, term }) => [address, term]));
    return [{ id, fitness: peer.report, ...durations(peer), claims }];
  });
}

function claimsOf(
  state: HolderState,
  members: readonly Member[],
  nowMs: number,
  rules: HolderRules,
): ReadonlyMap<string, number> {
  const { self, addresses } = rules;
  const allowed = allowedNow(state, nowMs, rules);
  if (allowed === "none") return new Map();
  const present = presentHolders(members, addresses);
  const wanted = wantedHolders(members, addresses);
  const evens = dueEvenMove(state, members, nowMs, rules);
  const hearsAll = members.length === rules.proxies.length;
  const claims = new Map<string, number>();
  for (const address of addresses) {
    const own = state.claims.get(address);
    if (own !== undefined) {
      // A holder keeps the address until another one announces it, so that clients always find somebody.
      const hasFailed = !state.own.able.includes(address) && (own === 0 || isContested(members, address, rules));
      const isDropped = !state.announced.has(address) && (hasFailed || isTaken(members, { address, term: own }, self));
      const holder = present.get(address);
      if (holder?.id !== self || isDropped) continue;
      const hasRival = state.rivalMs >= state.routedMs - UNROUTED_MS;
      const yields = isReplaced(state, address) || yieldsUnheard(holder, wanted.get(address), hasRival);
      if (hearsAll || !yields) claims.set(address, own);
      continue;
    }
    const takes = wanted.get(address)?.id === self || address === evens;
    if (!takes || allowed !== "all" || !mayBegin(state, address, members, nowMs, rules)) continue;
    if (!isSure(state, address, present.get(address), nowMs) || isBeingMoved(state, address)) continue;
    if (!present.has(address) && isWitnessed(state, address)) continue;
    const term = state.terms.get(address) ?? 0;
    const way = term === 0 ? "asking" : wayToTake(state, rules);
    if (way !== "not yet") claims.set(address, way === "asking" ? 0 : term + 1);
  }
  return claims;
}

/** Returns whether another proxy was faster: clients follow it already, so this one must not announce the address, too. */
const isTaken = (members: readonly Member[], { address, term }: AddressClaim, self: NodeId): boolean =>
  members.some(
    ({ id, fitness, claims }) =>
      id !== self && !fitness.leaving && fitness.able.includes(address) && (claims.get(address) ?? -1) >= term,
  );

/** A late beat must not end the connections of a proxy that finishes them, so its silence counts later here. */
function passingOf(
  state: HolderState,
  claims: ReadonlyMap<string, number>,
  nowMs: number,
): ReadonlyMap<string, Passing> {
  const finishing = [...state.peers].filter(
    ([, { heardMs, isRefused }]) => !isRefused && nowMs - heardMs <= PASSING_MS,
  );
  const found = [...claims.keys()].flatMap((address) => {
    const wasClaimed = state.claims.has(address);
    return finishing.flatMap(([to, { report }]) => {
      const isLast = wasClaimed
        ? state.passing.get(address)?.to === to
        : report.claims.some((claim) => claim.address === address);
      const shared = report.shares.find((one) => one.address === address);
      return isLast && shared !== undefined ? [[address, { to, machine: shared.machine }] as const] : [];
    });
  });
  return new Map(found);
}
