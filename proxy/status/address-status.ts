/** What a proxy shows of the floating addresses, and the words for what its helper says. Pure. */
import type { OwnedAddress } from "../../shared/config/floating-addresses.ts";
import type { NodeId } from "../../shared/ids.ts";
import { bareIp } from "../../shared/net/floating-ip.ts";
import type { Member } from "../core/addresses/choose-holders.ts";
import type { HolderRules, HolderState, SharedAddress } from "../core/addresses/holder-state.ts";
import { missedBeats, unableFor } from "../core/addresses/explain-holders.ts";
import { isCutOff, membersOf, proxyAt } from "../core/addresses/step-holders.ts";
import { witnessedHolder } from "../core/addresses/witnesses.ts";
import type { AddressStatus as ToldAddress } from "./status-view.ts";

/** Proxies of this version say whether there is a rival. */
export type AddressStatus = ToldAddress & { readonly holder: NodeId | null; readonly rival: string | null };

interface Known {
  /** As the helper or the commands said them, by address. */
  readonly states: ReadonlyMap<string, string>;
  readonly holders: ReadonlyMap<string, NodeId>;
  readonly state: HolderState;
  readonly rules: HolderRules;
}

export function addressStatuses(
  addresses: readonly OwnedAddress[],
  { states, holders, state, rules }: Known,
  nowMs: number,
): readonly AddressStatus[] {
  const isAlone = isCutOff(state, nowMs, rules);
  return addresses.map(({ ip, on, pool }) => {
    const address = bareIp(ip);
    const holder = holders.get(address) ?? witnessedHolder(state, address, rules);
    // When all proxies start, several may ask for an address. A late one then hears the machine of the first.
    const isAnswer = holder !== null && holder !== rules.self && isTaken(states.get(address));
    const told = isAnswer ? null : (unheardHolder(states.get(address), state) ?? problemOf(states, address, on));
    const problem = told === null && isAlone ? problemOf(new Map([[address, "alone"]]), address, on) : told;
    // A machine that finishes connections hears the next holder.
    const met = holder === rules.self ? rivalOf(states.get(address)) : null;
    const metProxy = met === null ? null : proxyAt(state, met);
    // The helper remembers a rival for some seconds. A proxy says sooner that it has given the address up.
    const hasYielded = ({ id, fitness, claims }: Member): boolean =>
      id === metProxy && fitness.able.includes(address) && !claims.has(address);
    const isOver = metProxy !== null && membersOf(state, nowMs, rules).some(hasYielded);
    const [rival, rivalProxy] = isOver ? [null, null] : [met, metProxy];
    const [unable, unheard] = [unableFor(state, address, nowMs, rules), missedBeats(state, nowMs, rules)];
    const others = { ...(unable.length > 0 && { unable }), ...(unheard.length > 0 && { unheard }) };
    return { ip, on, pool, holder, problem, rival, ...(rivalProxy !== null && { rivalProxy }), ...others };
  });
}

const USABLE: ReadonlySet<string> = new Set(["free", "held", "shared", "checking"]);

/** @param state as the helper said it; `undefined`: it did not mention the address. */
export const isUsable = (state: string | undefined): boolean =>
  state !== undefined && USABLE.has(state.replace(/:.*/s, ""));

/** Returns the hardware address of another machine that uses an address of this one; `null`: none does. */
export const rivalOf = (state: string | undefined): string | null =>
  /^held:(.+)$/.exec(state ?? "")?.[1]?.replaceAll("-", ":") ?? null;

/** Returns whether another machine answered when this one asked for the address. */
const isTaken = (state: string | undefined): boolean => /^(?:(?:free|checking):)?taken:/.test(state ?? "");

/** Names the proxy whose machine has answered. An operator would otherwise take it for a foreign one, and remove its address. */
function unheardHolder(told: string | undefined, state: Known["state"]): string | null {
  const proxy = isTaken(told) ? proxyAt(state, told?.split(":").at(-1)?.replaceAll("-", ":") ?? "") : null;
  return proxy === null
    ? null
    : `the machine of ${proxy} still has it, but its beats do not arrive here. Repair the network between the proxies`;
}

/** Returns what is wrong with the address at this machine; `null`: nothing. */
export const troubleOf = ({
  problem,
  rival,
  rivalProxy,
}: Pick<AddressStatus, "problem" | "rival" | "rivalProxy">): string | null =>
  problem ??
  (rival === null
    ? null
    : rivalProxy === undefined
      ? `another machine uses it, too, with the hardware address ${rival}`
      : `the machine of ${rivalProxy} uses it, too`);

export const AS_IF_CUT_OFF = "this proxy hears no other one and reaches no host that can write, as if it were cut off";

export function problemOf(states: ReadonlyMap<string, string>, ip: string, on: string | null): string | null {
  // The last problem of an address that is free counts until an attempt succeeds, or until the helper forgets it.
  const state = states.get(ip)?.replace(/^(?:free|checking):/, "");
  if (isUsable(state)) return null;
  const [kind = "", detail = ""] = /^([^:]*):?([^]*)$/.exec(state ?? "")?.slice(1) ?? [];
  switch (kind) {
    case "alone":
      return AS_IF_CUT_OFF;
    case "silent":
      return "the address helper does not answer. Start it on this machine";
    case "absent":
      return `this machine has no interface ${on ?? ""}`;
    case "down":
      return `the interface ${on ?? ""} is not connected`;
    case "isolated":
      return `the interface ${on ?? ""} hears none of the other proxies' machines`;
    case "owned":
      return "it belongs to this machine permanently. Remove it from the machine's own configuration";
    case "taken":
      return `another machine has it, with the hardware address ${detail.replaceAll("-", ":")}`;
    case "failed":
      return on === null ? `its command failed: ${detail}` : `the system refuses it: ${detail}`;
    default:
      return "it is not known yet";
  }
}

/** Returns those of the addresses that the helper shares, with the machine's own address, which it names. */
export const sharedIn = (
  states: ReadonlyMap<string, string> | undefined,
  addresses: readonly string[],
): readonly SharedAddress[] =>
  addresses.flatMap((address) => {
    const [, machine] = /^shared:(.+)$/.exec(states?.get(address) ?? "") ?? [];
    return machine === undefined ? [] : [{ address, machine }];
  });
