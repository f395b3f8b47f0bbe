/**
 * Pools with data in the vault that no configuration names, as after a change of an id: their data looks lost. Hosts find
 * them, and `hotspare status` and the page say the same about them. Pure.
 */
import type { HostReport } from "../../shared/wire/reports.ts";

/** @param pools those that proxies have: a host may have looked before the configuration named one of them again. */
export function lostPools(
  reports: readonly Pick<HostReport, "lostPools">[],
  pools: readonly { readonly id: string }[],
): string[] {
  const lost = new Set(reports.flatMap((report) => report.lostPools ?? []));
  return [...lost].filter((pool) => !pools.some(({ id }) => id === pool)).toSorted();
}

export const lostPoolsName = (pools: readonly string[]): string =>
  `${pools.length === 1 ? "pool" : "the pools"} ${pools.join(", ")}`;

export const lostPoolsText = (pools: readonly string[]): string =>
  `the vault still holds ${lostPoolsName(pools)}, which no configuration names: hotspare doctor says how to get ${pools.length === 1 ? "its" : "their"} data`;
