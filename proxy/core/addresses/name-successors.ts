/**
 * A proxy that hands addresses over names the next holders. Otherwise one that has just become ready, as in a rolling restart,
 * takes an address together with one that has not heard of that yet. Each then resets the connections of the other. Pure.
 */
import { evenMove, wantedHolders } from "./choose-holders.ts";
import { EVEN_MS, type HolderRules, type HolderState, type SharedAddress } from "./holder-state.ts";
import { membersOf } from "./step-holders.ts";

export function nameSuccessors(
  shares: readonly SharedAddress[],
  state: HolderState,
  rules: HolderRules,
): readonly SharedAddress[] {
  const leaving = { ...state, own: { ...state.own, leaving: true, shares } };
  const wanted = wantedHolders(membersOf(leaving, state.seenMs, rules), rules.addresses);
  return shares.map((share) => {
    const to = wanted.get(share.address)?.id;
    return to === undefined || to === rules.self ? share : { ...share, to };
  });
}

/** Each proxy measures `EVEN_MS` by itself, and a helper needs a moment to get ready. */
const AROUND_EVEN_MS = 2000;

/** Returns the address of this proxy that another one is about to take, to make the shares even; `null`: none. */
export function nextEvenMove(state: HolderState, rules: HolderRules): { address: string; to: string } | null {
  if (Math.abs(state.seenMs - state.calmMs - EVEN_MS) > AROUND_EVEN_MS) return null;
  const move = evenMove(membersOf(state, state.seenMs, rules), rules);
  return move !== null && state.claims.has(move.address) ? { address: move.address, to: move.to.id } : null;
}

const LEAVE_MS = 2000;
/** Longer than a helper refuses an address that it has found in use, as when two proxies asked for it at their start. */
const LEAVE_TO_LATE_MS = 5000;

/** Returns how long a stopping proxy waits until others have its addresses. It serves meanwhile. */
export function leaveLimitMs(shares: readonly SharedAddress[], state: HolderState, rules: HolderRules): number {
  const stays = membersOf(state, state.seenMs, rules).some(({ id, fitness }) => id !== rules.self && !fitness.leaving);
  return stays && shares.some(({ to }) => to === undefined) ? LEAVE_TO_LATE_MS : LEAVE_MS;
}
