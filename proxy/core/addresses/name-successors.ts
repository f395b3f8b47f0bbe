/**
 * A proxy that hands addresses over names the next holders. Otherwise one that has just become ready, as in a rolling restart,
 * takes an address together with one that has not heard of that yet. Each then resets the connections of the other. Pure.
 */
import { wantedHolders } from "./choose-holders.ts";
import type { HolderRules, HolderState, SharedAddress } from "./holder-state.ts";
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
