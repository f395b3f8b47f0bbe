/** Finds hosts that run other code of an application than other hosts, or than their disks have. A takeover would change or mix versions. Pure. */
import type { PoolReport } from "../../shared/wire/reports.ts";

export const SAME_CODE_CURE =
  "choose one version, put it on the standbys, and restart them. Leave the last host with another version, and its files, as they are until hotspare switchover has shown that the chosen one serves; see docs/upgrade.md, Your application";

const LAST_CODE_CURE =
  "do not restart such a host until another one can take over. If the version on its disk is the one that fails, put the former files back there";

/** Returns what to do about a sentence of `differingCode`. */
export const cureOfCode = (text: string): string => (isLastCode(text) ? LAST_CODE_CURE : SAME_CODE_CURE);

export const isLastCode = (text: string): boolean => text.endsWith(LOADS_OTHER);

/** More names would hide the hosts. */
const MAX_NAMES = 3;

export type CodeReport = Pick<
  PoolReport,
  "pool" | "code" | "isCodeOutdated" | "schemaProblem" | "untried" | "workerProblem" | "failedWrites" | "work"
>;

type HostCode = CodeReport & { readonly host: string };

/** Such a version has a finding of its own, whose cure needs a host with the other one. */
const isInDoubt = ({ schemaProblem, untried, workerProblem, failedWrites, work }: CodeReport): boolean =>
  (schemaProblem ?? untried ?? workerProblem ?? failedWrites ?? work) !== undefined;

/**
 * Returns a sentence for each way in which the hosts differ, because many pools may share an application. While a version
 * is in doubt in any pool, it names only hosts that must not restart, because a restart changes the code of all their pools.
 */
export function differingCode(reported: readonly HostCode[]): readonly string[] {
  const known = reported.filter(({ code }) => code !== undefined);
  const pools = [...Map.groupBy(known, ({ pool }) => pool)];
  if (known.some(isInDoubt)) return lastCode(pools);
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

/** A deployment usually copies to all machines first, so the hosts that still work may have their code only in memory. */
function lastCode(pools: readonly (readonly [string, readonly HostCode[]])[]): readonly string[] {
  const found = pools.flatMap(([pool, entries]) => {
    const able = entries.filter(({ schemaProblem, untried }) => (schemaProblem ?? untried) === undefined);
    const fails = entries.some(({ schemaProblem }) => schemaProblem !== undefined);
    const isLast = fails && able.length > 0 && able.every(({ isCodeOutdated }) => isCodeOutdated);
    return isLast ? [{ pool, said: hostsOf(able) }] : [];
  });
  return sentences(found, (names, hosts) => `only the code that runs in ${hosts} suits ${names}, ${LOADS_OTHER}`);
}

const LOADS_OTHER =
  "but other code is on the disk there, and a restart, a crash or the addition of a second pool would load it";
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
