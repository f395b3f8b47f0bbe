/** Decides whether a proxy that should have an address may take it now, or must first learn more. Pure. */
import { evenMove, layoutOf, mayHold, type Member } from "./choose-holders.ts";
import {
  BEAT_MS,
  EVEN_MS,
  LISTEN_MS,
  MAX_SILENT_MS,
  SILENT_MS,
  type HolderPeer,
  type HolderRules,
  type HolderState,
} from "./holder-state.ts";

/** A machine that is back may reach hosts seconds before beats reach it, as while IPv6 checks its address for a duplicate. */
const RETURN_MS = 5000;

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
  { proxies, addresses, byCommand = [] }: HolderRules,
): boolean {
  // A helper would find the address in use, but a command takes it from a healthy holder.
  const isJustBack = proxies.length > 2 && members.length === 1 && nowMs - state.cutOffMs < RETURN_MS;
  if (isJustBack && byCommand.includes(address)) return false;
  const hearsAll = members.length === proxies.length;
  if ((state.terms.get(address) ?? 0) > 0) return hearsAll || nowMs - state.joinedMs >= SILENT_MS;
  // All proxies become ready with the first primary, and each would take itself for the only one.
  const isCalm = layoutOf(members, addresses) === state.layout && nowMs - state.layoutMs >= MAX_SILENT_MS;
  if (!isCalm && members.some(({ fitness }) => !fitness.ready || !fitness.routed)) return false;
  const isComplete = hearsAll && members.every(({ fitness }) => fitness.able.includes(address));
  return isComplete || nowMs - (state.knownMs.get(address) ?? nowMs) >= LISTEN_MS;
}

/**
 * Returns the address that this proxy takes now to make the shares even; `null`: none. Each proxy measures the calm before that
 * by itself, and connections survive only if the holder is ready. So this proxy waits for its offer, which may never come.
 */
export function dueEvenMove(
  state: HolderState,
  members: readonly Member[],
  nowMs: number,
  rules: HolderRules,
): string | null {
  const move = evenMove(members, rules);
  if (move?.to.id !== rules.self || layoutOf(members, rules.addresses) !== state.layout) return null;
  if (!hostWrites(state, rules)) return null;
  const { address } = move;
  const isOffered = members.some(
    ({ claims, fitness }) =>
      claims.has(address) && fitness.shares.some((one) => one.address === address && one.to === rules.self),
  );
  const neededMs = rules.byCommand?.includes(address) === true ? EVEN_MS : 2 * EVEN_MS;
  return isOffered || nowMs - state.calmMs >= neededMs ? address : null;
}

/** `HolderRules.probeMs` with the default settings. */
const USUAL_PROBE_MS = 2750;
/** For the write itself, and for its report. */
const WRITE_MS = 1000;

/** Returns whether its host has just written to the vault. A host whose own disk hangs cannot report that it does not. */
export const hostWrites = (
  { idleMs, wroteMs, seenMs }: HolderState,
  { probeMs = USUAL_PROBE_MS }: HolderRules,
): boolean => idleMs === 0 && wroteMs !== null && seenMs - wroteMs < probeMs + WRITE_MS;
