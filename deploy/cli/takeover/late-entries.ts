/** Finds takeovers whose schema entries may take longer than requests or old proxies wait. Pure. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { ignoresEntries } from "../../../shared/wire/release-name.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { poolEntryAt, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { Difference } from "../cluster/copies/config-differences.ts";

/** A trial writes nothing into the vault. On members, an entry with a forecast of 22 s has taken 37 s. */
const MARGIN = 2;

/** How long requests wait. Each proxy goes by its own copy of the configuration, which may not have the last change yet. */
export interface WaitLimits {
  readonly config: Config;
  /** What nodes run with in the place of that file. */
  readonly differences: ReadonlyMap<string, readonly Difference[]>;
}

/** Returns a sentence for people; `null`: requests would wait long enough. @param entry what that host reports of a pool */
export function lateEntries(
  limits: WaitLimits,
  host: string,
  entry: Pick<PoolReport, "pool" | "entriesMs"> | null,
): string | null {
  if (entry?.entriesMs === undefined) return null;
  const { waitMs, where } = shortestWait(limits, entry.pool);
  if (entry.entriesMs * MARGIN <= waitMs) return null;
  const longer = entry.entriesMs > waitMs ? "and" : "but they can take twice as long, and";
  return `${host} needs about ${spanText(entry.entriesMs)} for new schema entries when it takes pool ${entry.pool} over, ${longer} requests fail after park.wait (${spanText(waitMs)}${where})`;
}

function shortestWait({ config, differences }: WaitLimits, pool: string): { waitMs: number; where: string } {
  const own = { waitMs: config.pools.find(({ id }) => id === pool)?.park.waitMs ?? Infinity, where: "" };
  const others = config.proxies.flatMap(({ id }) => {
    const found = differences.get(id)?.find(({ key }) => key === `pools[${pool}].park.wait`);
    const waitMs = found === undefined ? null : parseDuration(found.runs);
    return waitMs === null ? [] : [{ waitMs, where: ` at ${id}, which runs with another file than this one` }];
  });
  return others.reduce((shortest, one) => (one.waitMs < shortest.waitMs ? one : shortest), own);
}

/** A command that named the host during its trial gets this advice, too: nobody knew the time then. */
export const lateAdvice = (pool: PoolId, host: string): string =>
  `Raise park.wait first. If requests may fail, name the host now that its trial has ended: hotspare switchover --pool ${pool} --to ${host}`;

/** Returns a sentence for people; `null`: the entries are short, or no old host suggests that there are old proxies. */
export function cutEntries(
  { takeover }: Pick<Config, "takeover">,
  snapshot: ClusterSnapshot,
  host: string,
  pool: PoolId,
): string | null {
  const entriesMs = poolEntryAt(snapshot, host, pool)?.entriesMs ?? 0;
  const isMixed = snapshot.hosts.some(({ report }) => ignoresEntries(report?.version ?? null));
  if (!isMixed || entriesMs <= takeover.timeoutMs) return null;
  return `Proxies of 0.1.0 replace ${host} after ${spanText(takeover.timeoutMs)}, before its schema entries end: upgrade them first, as hotspare upgrade check says`;
}
