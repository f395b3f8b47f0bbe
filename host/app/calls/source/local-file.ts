/**
 * Finds a route that saves a file, such as an upload, on the disk of its host. That works on one machine, where all hosts of
 * `hotspare up` see the same folder, and loses the file at the first takeover in a cluster. In doubt it finds nothing.
 */
import type { MissedValue } from "./missed-value.ts";
import { aroundCall, sourceAt } from "./source-text.ts";

const USES_DISK = /["'](?:node:)?fs(?:\/promises|-extra)?["']/;
/** Without `appendFile`, with which each host may keep its own log. */
const SAVES = /\b(?:writeFile|copyFile|outputFile)(?:Sync)?(?=\()|\bcreateWriteStream(?=\()/;
const IS_TEMPORARY = /\btmpdir\b|\bmkdtemp|["'`](?:\/var)?\/tmp\b/;
const REMOVES = /\b(?:unlink|rm|remove)(?:Sync)?\(|\.files\.store\(/;

/** @param place of the route. */
export function localFileIn(place: string): MissedValue | null {
  const [before, , route] = aroundCall(place);
  const saved = SAVES.exec(route);
  // What a reading route saves is a cache.
  if (saved === null || /^(?:get|head)\b/.test(route) || REMOVES.test(route)) return null;
  const source = sourceAt(place);
  if (!USES_DISK.test(source) || IS_TEMPORARY.test(source)) return null;
  const line = source.slice(0, before.length + saved.index).split("\n").length;
  return {
    place: place.replace(/(?::\d+)+$/, `:${line}`),
    reason: `${saved[0]} writes to the disk of this host. Unless all hosts share that folder, store the file with pool.files`,
  };
}
