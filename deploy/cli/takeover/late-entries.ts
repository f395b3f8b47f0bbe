/** Finds takeovers whose schema entries take longer than requests wait. Pure. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";

/** Returns a sentence for people; `null`: requests would wait long enough. @param entry what that host reports of a pool */
export function lateEntries(
  { pools }: Pick<Config, "pools">,
  host: string,
  entry: Pick<PoolReport, "pool" | "entriesMs"> | null,
): string | null {
  const waitMs = pools.find(({ id }) => id === entry?.pool)?.park.waitMs;
  if (entry?.entriesMs === undefined || waitMs === undefined || entry.entriesMs <= waitMs) return null;
  return `${host} needs about ${spanText(entry.entriesMs)} for new schema entries when it takes pool ${entry.pool} over, and requests fail after park.wait (${spanText(waitMs)})`;
}
