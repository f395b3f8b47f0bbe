/**
 * Says which copy of the configuration is the odd one, if the nodes run with different ones. A copy that lacks a pool
 * with data would replace it by nothing, or by an empty pool, so the data decides first, and then the number of nodes.
 * If each lacks such a pool, a person decides. Pure.
 */
import { writesAt } from "../../../../../host/vault/unconfigured-pools.ts";
import type { UnwrittenEntries } from "../../../../../shared/live-config/write-membership.ts";
import type { HostReport } from "../../../../../shared/wire/reports.ts";
import { THERE, type Difference } from "../../../cluster/copies/config-differences.ts";

/** With what one node runs. */
export interface RunningCopy {
  readonly node: string;
  readonly hash: string;
  /** From the file here; `null`: the node did not say. */
  readonly differences: readonly Difference[] | null;
  readonly pendingRestart: readonly string[];
}

/** The copy here. */
export interface OwnCopy {
  readonly file: string;
  readonly hash: string;
  /** Entries that commands have added. They count for `hash`, although the file lacks them. */
  readonly unwritten?: UnwrittenEntries | undefined;
}

export interface OddCopy {
  readonly reason: string;
  readonly mend: string;
}

/** @param writes by pool, how many are known. @returns `null` if no copy differs. */
export function oddCopy(
  { file, hash, unwritten }: OwnCopy,
  copies: readonly RunningCopy[],
  writes: ReadonlyMap<string, number>,
): OddCopy | null {
  const others = copies.filter((copy) => (copy.differences === null ? copy.hash !== hash : !onlyWaits(copy)));
  const [rivals = []] = [...Map.groupBy(others, (copy) => copy.hash).values()].toSorted((a, b) => b.length - a.length);
  const [rival] = rivals;
  if (rival === undefined) return null;
  const [there, total, agreeing] = [namesOf(others), copies.length, copies.length - others.length];
  const replace = `replace ${file} by the copy from the machine of ${rival.node}`;
  // With the id alone this machine would serve the pool with the program of another one.
  const rename = (right: string, wrong: string): string =>
    `write id: ${right} in place of id: ${wrong} in ${file}, and make the rest of that entry as it is at ${rival.node}`;
  const joined = [...(unwritten?.hosts ?? []), ...(unwritten?.proxies ?? [])];
  const lacking = others.filter(({ node }) => joined.some(({ id }) => id === node));
  const spread =
    lacking.length === 0
      ? `copy ${file} to the machines of ${there}`
      : `add ${namesOf(lacking)} to ${file} as hotspare doctor prints it, because no node starts without its entry, and then copy the file to the machines of ${there}`;
  const theirs =
    others.length === 1 ? `the copy of ${there} is the odd one` : `the copies of ${there} are the odd ones`;
  const { missing, added } = poolsOf(rival);
  const sum = (pools: readonly string[]): number => pools.reduce((all, pool) => all + (writes.get(pool) ?? 0), 0);

  // A pool that an import has filled has had few writes, so their numbers do not tell which pool is meant.
  if (sum(missing) > 0 && sum(added) > 0) {
    const [lost, begun] = [missing.join(", "), added.join(", ")];
    const back = missing.length === 1 && added.length === 1 ? rename(lost, begun) : replace;
    return {
      reason: `both copies lack data: ${file} lacks ${withWrites(missing, writes)}, and that of ${there} lacks ${withWrites(added, writes)}`,
      mend: `decide which pool is to be served, and not by these numbers: a whole import counts as a few writes. For ${lost}, ${back}. For ${begun}, ${spread}`,
    };
  }
  if (sum(missing) > sum(added)) {
    const reason = `${file} is the odd copy: it lacks ${withWrites(missing, writes)}`;
    const [lost = "", begun = ""] = [missing[0], added[0]];
    if (missing.length === 1 && added.length === 1) return { reason, mend: rename(lost, begun) };
    const removal = `; if you removed ${missing.join(", ")} on purpose, ${spread} instead`;
    return { reason, mend: added.length === 0 ? `${replace}${removal}` : replace };
  }
  if (sum(added) > sum(missing)) {
    const lack = others.length === 1 ? "it lacks" : "they lack";
    return { reason: `${theirs}: ${lack} ${withWrites(added, writes)}`, mend: spread };
  }
  if (rivals.length > agreeing) {
    // A new id in place of another one begins an empty pool, so it is safe only if the other one is known to be empty.
    const isSafe = added.length === 0 || missing.every((pool) => writes.has(pool));
    const purpose = `; if you have just changed it on purpose, ${spread} instead`;
    const reason = `${file} is the odd copy: ${rivals.length} of ${total} nodes agree on another one`;
    return { reason, mend: isSafe ? `${replace}${purpose}` : replace };
  }
  if (rivals.length < agreeing)
    return {
      reason: `${theirs}: ${agreeing} of ${total} nodes run with ${file}`,
      mend: `${spread}; if you have just changed theirs on purpose, ${replace} instead`,
    };
  return {
    reason: `as many nodes run with ${file} as with the copy of ${namesOf(rivals)}`,
    mend: `decide which one is right by the differences that hotspare config diff shows. Then ${spread}, or ${replace}`,
  };
}

/** Returns how many writes each pool has had, as far as hosts know. */
export function writesOf(reports: readonly Pick<HostReport, "pools">[]): Map<string, number> {
  const writes = new Map<string, number>();
  for (const { pool, lsn } of reports.flatMap(({ pools }) => pools))
    writes.set(pool, Math.max(writes.get(pool) ?? 0, writesAt(lsn)));
  return writes;
}

/** Whether the node has the same file, and needs at most a restart to run with it. */
export const onlyWaits = ({ differences, pendingRestart }: Omit<RunningCopy, "hash">): boolean =>
  (differences ?? []).every(({ key }) => pendingRestart.some((path) => isBelow(key, path)));

const isBelow = (key: string, path: string): boolean =>
  key.startsWith(path) && /^([.[]|$)/.test(key.slice(path.length));

/** Returns the pools that only the other copy has, and those that only the file here has. */
export function poolsOf({ differences }: Pick<RunningCopy, "differences">): {
  readonly missing: readonly string[];
  readonly added: readonly string[];
} {
  const pools = (differences ?? []).flatMap(({ key, runs }) => {
    const pool = /^pools\[([^\]]+)\]$/.exec(key)?.[1];
    return pool === undefined ? [] : [{ pool, isThere: runs === THERE }];
  });
  const [missing = [], added = []] = [true, false].map((wanted) =>
    pools.filter(({ isThere }) => isThere === wanted).map(({ pool }) => pool),
  );
  return { missing, added };
}

const withWrites = (pools: readonly string[], writes: ReadonlyMap<string, number>): string =>
  pools
    .filter((pool) => (writes.get(pool) ?? 0) > 0)
    .map((pool) => `pool ${pool}, which has ${writes.get(pool)} writes`)
    .join(", and ");

const namesOf = (copies: readonly RunningCopy[]): string => copies.map(({ node }) => node).join(", ");
