/**
 * Beats may take another network than clients do. So helpers greet one another on the interface of each address. A machine
 * that hears nobody there, while two others hear one another, is isolated: its link is up, but leads to another place. Pure.
 */
import { mayHold, type Member } from "./choose-holders.ts";
import type { HolderFitness } from "./holder-state.ts";

/** After a start or a partition the first greeting comes later than the first beat. */
const ISOLATED_MS = 2000;

/** Since when this machine has seemed to be isolated, by address. */
export type Suspicions = ReadonlyMap<string, number>;

export const isIsolated = (suspicions: Suspicions, address: string, nowMs: number): boolean =>
  nowMs - (suspicions.get(address) ?? nowMs) >= ISOLATED_MS;

/** `ungreeted`: the addresses at which this machine hears nobody. `others`: the other living proxies. */
export function nextSuspicions(
  before: Suspicions,
  ungreeted: readonly string[],
  others: readonly Member[],
  nowMs: number,
): Suspicions {
  const isSuspect = (address: string): boolean => {
    const able = others.filter((other) => mayHold(other, address));
    // If one of the two ends, the other one hears nobody either, and is still the better holder.
    if (isIsolated(before, address, nowMs)) return able.length > 0;
    return able.filter(({ fitness }) => fitness.greeted?.includes(address)).length >= 2;
  };
  return new Map(ungreeted.filter(isSuspect).map((address) => [address, before.get(address) ?? nowMs]));
}

/** Returns whether a proxy hears greetings again. Clients on its side may still have its machine for an address. */
export const isGreetedAgain = (before: HolderFitness | undefined, { greeted = [] }: HolderFitness): boolean =>
  greeted.some((address) => before?.able.includes(address) === false && before.greeted?.includes(address) === false);
