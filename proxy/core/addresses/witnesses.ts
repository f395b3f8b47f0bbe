/**
 * Proxies tell one another of the holders that they hear. So one that has lost only its link to a holder leaves the address
 * where it is. Pure.
 */
import type { NodeId } from "../../../shared/ids.ts";
import {
  BEAT_MS,
  MAX_SILENT_MS,
  SILENT_MS,
  silentLimitMs,
  UNROUTED_MS,
  type AddressClaim,
  type HolderReport,
  type HolderRules,
  type HolderState,
} from "./holder-state.ts";

/** Short enough that nobody vouches for a dead holder any more when it counts as silent. */
const FRESH_MS = SILENT_MS - BEAT_MS;

/** Returns the addresses that this proxy has just heard of from holders which serve no worse than itself. */
export const witnessedBy = ({ peers, own, seenMs }: HolderState): readonly string[] => [
  ...new Set(
    [...peers.values()]
      .filter(
        ({ heardMs, report }) => seenMs - heardMs <= FRESH_MS && !report.leaving && (report.routed || !own.routed),
      )
      .flatMap(({ report }) =>
        report.claims.map(({ address }) => address).filter((address) => report.able.includes(address)),
      ),
  ),
];

/** Returns whether another proxy still hears a holder of the address. Call it if this one hears none. */
export function isWitnessed({ peers, witnessedMs, seenMs }: HolderState, address: string): boolean {
  const lastMs = witnessedMs.get(address);
  const holders = [...peers.values()].filter(({ report }) => report.claims.some((claim) => claim.address === address));
  if (lastMs === undefined || holders.some(({ isRefused }) => isRefused)) return false;
  // Once the link is known to be the cause, a late beat at the witness must not move the address.
  const isLink = holders.every(({ heardMs }) => lastMs - heardMs > SILENT_MS + BEAT_MS);
  const isTold = [...peers.values()].some(
    ({ heardMs, report }) => seenMs - heardMs <= FRESH_MS && report.witnessed?.includes(address),
  );
  return isTold || (isLink && holders.length > 0 && seenMs - lastMs <= MAX_SILENT_MS);
}

/** Returns the proxy with the newest claim, if another proxy still hears a holder; `null`: none. Call it if this one hears none. */
export function witnessedHolder(state: HolderState, address: string, rules: HolderRules): NodeId | null {
  if (!isWitnessed(state, address)) return null;
  const isNewest = (claim: AddressClaim): boolean =>
    claim.address === address && claim.term === state.terms.get(address);
  const [holder] = [...state.peers].find(([, { report }]) => report.claims.some(isNewest)) ?? [];
  return holder ?? neverHeardHolder(state, address, rules);
}

/** A proxy that has started behind a cut link knows no claim. The holder is then one that only the witness hears. */
function neverHeardHolder({ peers, terms }: HolderState, address: string, rules: HolderRules): NodeId | null {
  // After a claim of its own, the witness may still speak of this proxy.
  if ((terms.get(address) ?? 0) > 0) return null;
  const witnesses = [...peers.values()].filter(({ report }) => report.witnessed?.includes(address));
  const [only = null, ...more] = rules.proxies.filter(
    (id) => id !== rules.self && !peers.has(id) && !witnesses.some(({ report }) => report.unheard?.includes(id)),
  );
  return more.length === 0 ? only : null;
}

/** Returns the highest term of each address whose holder this proxy does not hear. The next claim must exceed it. */
export function orphansOf({ peers, claims, terms, seenMs }: HolderState): readonly AddressClaim[] {
  const heard = [...peers.values()].filter((peer) => seenMs - peer.heardMs <= silentLimitMs(peer));
  const held = new Set([
    ...claims.keys(),
    ...heard.flatMap(({ report }) => report.claims.map(({ address }) => address)),
  ]);
  return [...terms].flatMap(([address, term]) => (term === 0 || held.has(address) ? [] : [{ address, term }]));
}

/** Returns whether another living proxy is taking the address by a command. Of two commands, either may take effect last. */
export const isBeingMoved = ({ peers, seenMs }: HolderState, address: string): boolean =>
  [...peers.values()].some(
    (peer) => seenMs - peer.heardMs <= silentLimitMs(peer) && peer.report.moving?.includes(address),
  );

/** Returns whether the command of a proxy has succeeded after that proxy had given its claim up. */
export const hasEndedMove = (before: HolderReport | undefined, now: HolderReport, address: string): boolean =>
  before?.moving?.includes(address) === true &&
  now.moving?.includes(address) !== true &&
  now.able.includes(address) &&
  !now.claims.some((claim) => claim.address === address);

/** Returns whether this holder has no host, and a proxy with hosts vouches for a holder. That must be another one. */
export const isReplaced = ({ own, routedMs, peers, seenMs }: HolderState, address: string): boolean =>
  !own.routed &&
  seenMs - routedMs >= UNROUTED_MS &&
  [...peers.values()].some(
    ({ heardMs, report }) => seenMs - heardMs <= FRESH_MS && report.routed && report.witnessed?.includes(address),
  );

export const withWitnessed = (
  { witnessedMs, knownMs, seenMs }: HolderState,
  addresses: readonly string[] = [],
): HolderState["witnessedMs"] =>
  new Map(
    [...witnessedMs, ...addresses.map((address) => [address, seenMs] as const)].filter(([address]) =>
      knownMs.has(address),
    ),
  );
