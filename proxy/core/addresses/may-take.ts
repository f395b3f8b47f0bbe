/** Decides whether a proxy that should have an address may take it now, or must first learn more. Pure. */
import { layoutOf, mayHold, type Member } from "./choose-holders.ts";
import {
  BEAT_MS,
  LISTEN_MS,
  MAX_SILENT_MS,
  SILENT_MS,
  type HolderPeer,
  type HolderRules,
  type HolderState,
} from "./holder-state.ts";

/** Returns whether the fault lies with the holder, as far as this proxy can tell. @param holder absent: none is heard */
export function isSure(
  { doubts, aloneMs, peers }: HolderState,
  address: string,
  holder: Member | undefined,
  nowMs: number,
): boolean {
  // Proxies give a silent primary up at different moments, seconds apart on busy machines.
  if (holder !== undefined) return !doubts || !mayHold(holder, address);
  // A proxy that was just cut off misses the others one after the other, and counts as alone only after the last one.
  const hasEnded = ({ isRefused, report }: HolderPeer): boolean =>
    isRefused && report.claims.some((claim) => claim.address === address);
  return aloneMs !== null || [...peers.values()].some((peer) => hasEnded(peer) || nowMs - peer.heardMs <= 2 * BEAT_MS);
}

/**
 * An address that nobody is known to have held waits until all proxies are there, so that each gets its share. A proxy that
 * was cut off first hears them all, too: the one that took the address over meanwhile need not be the first.
 */
export function mayBegin(
  state: HolderState,
  address: string,
  members: readonly Member[],
  nowMs: number,
  { proxies, addresses }: HolderRules,
): boolean {
  const hearsAll = members.length === proxies.length;
  if ((state.terms.get(address) ?? 0) > 0) return hearsAll || nowMs - state.joinedMs >= SILENT_MS;
  // All proxies become ready with the first primary, and each would take itself for the only one.
  const isCalm = layoutOf(members, addresses) === state.layout && nowMs - state.layoutMs >= MAX_SILENT_MS;
  if (!isCalm && members.some(({ fitness }) => !fitness.ready || !fitness.routed)) return false;
  const isComplete = hearsAll && members.every(({ fitness }) => fitness.able.includes(address));
  return isComplete || nowMs - (state.knownMs.get(address) ?? nowMs) >= LISTEN_MS;
}
