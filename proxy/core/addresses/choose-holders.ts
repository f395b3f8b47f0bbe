/**
 * The rule by which every proxy chooses the holders of floating addresses. Proxies that hear the same beats reach the
 * same result, so they need no vote. If they hear different ones, two may hold an address for a moment; both then
 * serve, and the older claim ends with the next beat that its owner hears. Pure.
 */
import type { NodeId } from "../../../shared/ids.ts";
import { READY_MS, UNROUTED_MS, type HolderFitness, type HolderRules, type Prospect } from "./holder-state.ts";

/** What a proxy knows that hears no other one. */
export interface Solitude {
  /** Number of configured proxies. */
  readonly proxies: number;
  readonly forMs: number;
  /** How long it has had no host that serves or takes over, and can write to the vault; 0: it has one. */
  readonly idleMs: number;
  /** Its host has written to the vault since it became alone. */
  readonly isProven: boolean;
  readonly prospect: Prospect;
}

/**
 * Returns which addresses a proxy may have that hears no other one. Either the others have failed, or it is cut off: then
 * they serve the clients, and here each request would wait for ever. A host beside it proves nothing, because it may be
 * cut off, too. Only the vault shows that: there a host writes, or learns that it was deposed.
 *
 * Of two proxies, the one that is left is as likely the survivor, and its host needs a moment to take over. Several others
 * seldom fail at once, so a third one first finds out whether it still reaches a host that writes. It keeps its own
 * addresses while a standby may take over, because requests wait for that.
 */
export function allowedAlone({ proxies, forMs, idleMs, isProven, prospect }: Solitude): "all" | "its own" | "none" {
  if (proxies === 1) return "all";
  const othersWork = prospect === "elsewhere" || prospect === "outvoted";
  if (proxies === 2) return idleMs < (othersWork ? UNROUTED_MS : READY_MS) ? "all" : "none";
  if (forMs < UNROUTED_MS) return "its own";
  // The majority will take the remaining pools of its host, too.
  if (prospect === "outvoted") return "none";
  if (idleMs >= (prospect === "standby" ? READY_MS : UNROUTED_MS)) return "none";
  return isProven || prospect === "takeover" ? "all" : "its own";
}

/** A living proxy. */
export interface Member {
  readonly id: NodeId;
  readonly fitness: HolderFitness;
  /** How long `fitness.routed` has been as it is. */
  readonly routedForMs: number;
  /** The same for `fitness.serving`. */
  readonly servingForMs: number;
  /** The term of each of its claims. */
  readonly claims: ReadonlyMap<string, number>;
}

export type Holders = ReadonlyMap<string, Member>;

/**
 * Returns the holder of each address that has one. Of several claims the newest counts, and first those of fit proxies
 * with a host for every pool, so that a proxy that was cut off changes nothing when it comes back.
 */
export function presentHolders(members: readonly Member[], addresses: readonly string[]): Holders {
  const found = addresses.flatMap((address) => {
    const owners = members.filter(({ claims }) => claims.has(address));
    const [first] = owners.toSorted((one, other) => compareClaims(one, other, address));
    return first === undefined ? [] : [[address, first] as const];
  });
  return new Map(found);
}

/**
 * Returns the holder that each address should have. An address stays where it is while its holder is fit. Others go to
 * the fit proxy with the fewest, in the order of the configuration.
 */
export function wantedHolders(members: readonly Member[], addresses: readonly string[]): Holders {
  const present = presentHolders(members, addresses);
  const wanted = new Map([...present].filter(([address, holder]) => mayKeep(holder, address, members)));
  for (const address of addresses) {
    if (wanted.has(address)) continue;
    const successor = leastLoaded(successors(members, address, present.get(address)), wanted);
    const next = successor ?? present.get(address);
    if (next !== undefined) wanted.set(address, next);
  }
  return wanted;
}

/** Returns the next single move that makes the shares even; `null`: they are. */
export function evenMove(
  members: readonly Member[],
  { addresses, byCommand = [] }: Pick<HolderRules, "addresses" | "byCommand">,
): { readonly address: string; readonly to: Member } | null {
  const holders = presentHolders(members, addresses);
  const costOf = (address: string): number => Number(byCommand.includes(address));
  for (const address of addresses.toReversed().toSorted((one, other) => costOf(one) - costOf(other))) {
    const from = holders.get(address);
    const to = leastLoaded(
      members.filter((member) => mayTake(member, address) && member.fitness.routed),
      holders,
    );
    if (from === undefined || to === undefined) continue;
    const isLargest = members.every((member) => loadOf(member, holders) <= loadOf(from, holders));
    if (isLargest && loadOf(from, holders) - loadOf(to, holders) >= 2) return { address, to };
  }
  return null;
}

function compareClaims(one: Member, other: Member, address: string): number {
  const fit = fitnessOf(other, address) - fitnessOf(one, address);
  const term = (other.claims.get(address) ?? 0) - (one.claims.get(address) ?? 0);
  return fit || term || (one.id < other.id ? -1 : 1);
}

const fitnessOf = (member: Member, address: string): number =>
  mayHold(member, address) ? 1 + Number(member.fitness.routed) : 0;

export const mayHold = ({ fitness }: Member, address: string): boolean =>
  !fitness.leaving && fitness.able.includes(address);

const mayTake = (member: Member, address: string): boolean => member.fitness.ready && mayHold(member, address);

/** On overloaded machines, and after a long outage of all, proxies recover seconds apart, as when they read new certificates. Many requests wait at the holder. */
const RECOVERY_MS = 8000;

/** A holder without a host keeps an address while no other proxy has been better off for some time. */
function mayKeep(holder: Member, address: string, members: readonly Member[]): boolean {
  if (!mayHold(holder, address)) return false;
  if (holder.fitness.routed) return true;
  // Among many pools on busy machines one or another nearly always waits, so that no proxy stays `routed` for long.
  return !members.some(
    (member) => mayTake(member, address) && (leads(member, holder, "routed") || leads(member, holder, "serving")),
  );
}

function leads(member: Member, holder: Member, by: "routed" | "serving"): boolean {
  if (holder.fitness[by] !== false || member.fitness[by] !== true) return false;
  const forMs = (one: Member): number => (by === "routed" ? one.routedForMs : one.servingForMs);
  // An overloaded holder may take a living host for dead, while the other proxies still reach it.
  if (holder.fitness.overloaded === true) return Math.min(forMs(holder), forMs(member)) >= RECOVERY_MS;
  const leadMs = forMs(holder) - forMs(member) >= READY_MS ? RECOVERY_MS : UNROUTED_MS;
  return forMs(holder) >= UNROUTED_MS && forMs(member) >= leadMs;
}

/**
 * Returns whether a holder without a host lets go although it hears of no successor: the link between the two may be cut.
 * `hasRival`: another machine has used the address since. Without that sign a better proxy would long have taken it.
 */
export function yieldsUnheard(holder: Member, wanted: Member | undefined, hasRival: boolean): boolean {
  if (holder.fitness.routed || wanted?.fitness.routed !== true) return false;
  return hasRival || Math.min(holder.routedForMs, wanted.routedForMs) >= READY_MS;
}

/** Prefers the proxy that the holder has named, then those with a host for every pool, then those with one for some. */
function successors(members: readonly Member[], address: string, holder: Member | undefined): readonly Member[] {
  const able = members.filter((member) => member !== holder && mayTake(member, address));
  const named = able.find(({ id }) => holder?.fitness.shares.some((one) => one.address === address && one.to === id));
  if (named !== undefined && holder?.fitness.leaving === true) return [named];
  const routed = able.filter(({ fitness }) => fitness.routed);
  const serving = able.filter(({ fitness }) => fitness.serving !== false);
  const best = [routed, serving, able].find((group) => group.length > 0);
  if (best !== undefined) return best;
  // Nobody has a host. A proxy that lets requests wait is better than one that closes its port.
  const isClosing = holder !== undefined && holder.fitness.leaving && !holder.fitness.ready;
  return isClosing ? members.filter((member) => mayHold(member, address)) : [];
}

function leastLoaded(members: readonly Member[], holders: Holders): Member | undefined {
  return members.toSorted((one, other) => loadOf(one, holders) - loadOf(other, holders))[0];
}

const loadOf = ({ id }: Member, holders: Holders): number =>
  [...holders.values()].filter((holder) => holder.id === id).length;

/** Returns a text that changes with each holder, and with the fitness of each proxy. */
export const layoutOf = (members: readonly Member[], addresses: readonly string[]): string =>
  [
    ...members.map(
      ({ id, fitness: { ready, routed, leaving, able } }) => `${id} ${ready} ${routed} ${leaving} ${able.join()}`,
    ),
    ...[...presentHolders(members, addresses)].map(([address, { id }]) => `${address} ${id}`),
  ].join("\n");
