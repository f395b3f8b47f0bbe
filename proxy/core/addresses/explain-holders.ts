/** What a proxy can tell people about the others, and about an address that has moved. Pure. */
import type { NodeId } from "../../../shared/ids.ts";
import type { AddressEvent } from "./address-events.ts";
import { AFTER_PAUSE_MS, UNHEARD_MS, UNROUTED_MS, type HolderRules, type HolderState } from "./holder-state.ts";
import { membersOf } from "./step-holders.ts";

/** Returns the other proxies that this one hears, and whose machines cannot have the address. */
export const unableFor = (state: HolderState, address: string, nowMs: number, rules: HolderRules): NodeId[] =>
  membersOf(state, nowMs, rules)
    .filter(({ id, fitness }) => id !== rules.self && !fitness.leaving && !fitness.able.includes(address))
    .map(({ id }) => id);

/** Returns the other proxies whose beats have been missing for so long that no busy machine explains it. */
export const unheardProxies = (state: HolderState, nowMs: number, { self, proxies }: HolderRules): NodeId[] =>
  proxies.filter((id) => {
    const sinceMs = state.peers.get(id)?.heardMs ?? Math.min(nowMs, ...state.knownMs.values());
    return id !== self && nowMs - sinceMs >= UNHEARD_MS;
  });

/** Returns the same for this proxy and each one that it hears. */
export const missedBeats = (state: HolderState, nowMs: number, rules: HolderRules): { by: NodeId; of: string[] }[] =>
  membersOf(state, nowMs, rules).flatMap(({ id: by }) => {
    const of = by === rules.self ? unheardProxies(state, nowMs, rules) : state.peers.get(by)?.report.unheard;
    return of === undefined || of.length === 0 ? [] : [{ by, of: [...of] }];
  });

/** Returns why the last holder has lost an address to another proxy, as far as this one knows; `null`: it has not. */
export function whyMoved(
  state: HolderState,
  { address, from, holder }: Pick<AddressEvent, "address" | "from" | "holder">,
  nowMs: number,
  rules: HolderRules,
): string | null {
  if (from === null || holder === null || from === holder) return null;
  const members = membersOf(state, nowMs, rules);
  const last = members.find(({ id }) => id === from);
  const peer = state.peers.get(from);
  if (last?.fitness.leaving ?? peer?.report.leaving) return `${from} stops, is offline or accepts no connections`;
  if (last === undefined) return peer?.isRefused ? `the process of ${from} has ended` : `${from} sends no beats`;
  if (last.fitness.shares.some((one) => one.address === address)) return "the shares were uneven";
  if (!last.fitness.able.includes(address)) return `the machine of ${from} cannot have it`;
  // No address moves for a shorter time without a host. Each proxy measures that time a little differently.
  const isBetter = members.some(
    ({ id, fitness: { routed, serving, ready } }) =>
      id === holder &&
      (routed || (serving === true && last.fitness.serving === false) || (ready && !last.fitness.ready)),
  );
  if (isBetter && !last.fitness.routed && last.routedForMs > UNROUTED_MS / 2)
    return `${from} has no host for some pool, or a certificate of it has expired or is not valid yet`;
  if (from === rules.self && state.pause !== null && nowMs - state.pause.endMs < AFTER_PAUSE_MS)
    return `${from} did not run for ${(state.pause.forMs / 1000).toFixed(1)} s, through load or a pause of its machine`;
  const hasOthers = [...last.claims.keys()].some((other) => other !== address);
  return `${hasOthers ? "the shares were uneven, or " : ""}${holder} missed the beats of ${from}, through load or the network`;
}
