/** Finds pools whose hosts run different code of the application. A takeover would then change the version. Pure. */
import type { PoolReport } from "../../../shared/wire/reports.ts";

export const SAME_CODE_CURE =
  "copy the same application to each machine, and restart the hosts that still run another one, standbys first";

/** More names would hide the hosts. */
const MAX_NAMES = 3;

/** Returns a sentence for each way in which the hosts differ, because many pools may share an application. */
export function differingCode(reported: readonly (PoolReport & { readonly host: string })[]): readonly string[] {
  const known = reported.filter(({ code }) => code !== undefined);
  const differing = [...Map.groupBy(known, ({ pool }) => pool)].flatMap(([pool, entries]) => {
    const shares = [...Map.groupBy(entries, ({ code }) => code)].map(
      ([code, same]) => `${code} (${same.map(({ host }) => host).join(", ")})`,
    );
    return shares.length > 1 ? [{ pool, shares: shares.join("; ") }] : [];
  });
  return [...Map.groupBy(differing, ({ shares }) => shares)].map(([shares, all]) => {
    const names = all.map(({ pool }) => pool).join(", ");
    const pools = all.length > MAX_NAMES ? `${all.length} pools` : `${all.length === 1 ? "pool" : "pools"} ${names}`;
    return `the hosts run different code for ${pools}: ${shares}`;
  });
}
