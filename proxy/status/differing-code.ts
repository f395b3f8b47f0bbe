/** Finds pools whose hosts run different code of the application. A takeover would then change the version. Pure. */
import type { PoolReport } from "../../shared/wire/reports.ts";

export const SAME_CODE_CURE =
  "choose one version, and give it to the standbys first. Restart the last host with another version only when hotspare switchover has shown that the chosen one serves; see docs/upgrade.md, Your application";

/** More names would hide the hosts. */
const MAX_NAMES = 3;

export type CodeReport = Pick<
  PoolReport,
  "pool" | "code" | "schemaProblem" | "untried" | "workerProblem" | "failedWrites" | "work"
>;

/** Such a version has a finding of its own, whose cure needs a host with the other one. */
const isInDoubt = ({ schemaProblem, untried, workerProblem, failedWrites, work }: CodeReport): boolean =>
  (schemaProblem ?? untried ?? workerProblem ?? failedWrites ?? work) !== undefined;

/**
 * Returns a sentence for each way in which the hosts differ, because many pools may share an application. Returns none
 * while a version is in doubt in any pool, because a restart changes the code of all pools of a host.
 */
export function differingCode(reported: readonly (CodeReport & { readonly host: string })[]): readonly string[] {
  const known = reported.filter(({ code }) => code !== undefined);
  if (known.some(isInDoubt)) return [];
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
