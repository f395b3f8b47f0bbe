/** Finds hosts that run other code of an application than other hosts, or than their disks have. A takeover would change or mix versions. Pure. */
import type { PoolReport } from "../../shared/wire/reports.ts";

export const SAME_CODE_CURE =
  "choose one version, put it on the standbys, and restart them. Leave the last host with another version, and its files, as they are until hotspare switchover has shown that the chosen one serves; see docs/upgrade.md, Your application";

/** More names would hide the hosts. */
const MAX_NAMES = 3;

export type CodeReport = Pick<
  PoolReport,
  "pool" | "code" | "isCodeOutdated" | "schemaProblem" | "untried" | "workerProblem" | "failedWrites" | "work"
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
  const pools = [...Map.groupBy(known, ({ pool }) => pool)];
  const differing = pools.flatMap(([pool, entries]) => {
    const shares = [...Map.groupBy(entries, ({ code }) => code)].map(([code, same]) => `${code} (${hostsOf(same)})`);
    return shares.length > 1 ? [{ pool, said: shares.join("; ") }] : [];
  });
  const outdated = pools.flatMap(([pool, entries]) => {
    const said = hostsOf(entries.filter(({ isCodeOutdated }) => isCodeOutdated));
    return said === "" ? [] : [{ pool, said }];
  });
  return [
    ...sentences(differing, (names, shares) => `the hosts run different code for ${names}: ${shares}`),
    ...sentences(
      outdated,
      (names, hosts) => `the code for ${names} has changed on the disk since the start of ${hosts}: ${LOADS_NEW}`,
    ),
  ];
}

const LOADS_NEW =
  "a worker that starts loads the new files beside the old application, and so does a pool whose thread has crashed";

const hostsOf = (entries: readonly { readonly host: string }[]): string => entries.map(({ host }) => host).join(", ");

const sentences = (
  found: readonly { readonly pool: string; readonly said: string }[],
  sentence: (pools: string, said: string) => string,
): readonly string[] =>
  [...Map.groupBy(found, ({ said }) => said)].map(([said, all]) => {
    const names = all.map(({ pool }) => pool).join(", ");
    return sentence(
      all.length > MAX_NAMES ? `${all.length} pools` : `${all.length === 1 ? "pool" : "pools"} ${names}`,
      said,
    );
  });
