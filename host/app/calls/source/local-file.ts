/**
 * Finds code that saves a file, such as an upload or a database, on the disk of its host. That works on one machine, where all
 * hosts of `hotspare up` see the same folder, and loses the file at the first takeover in a cluster. In doubt it finds nothing.
 */
import type { MissedValue } from "./missed-value.ts";
import { aroundCall, bareCode, sourceAt } from "./source-text.ts";

const USES_DISK = /["'](?:node:)?fs(?:\/promises|-extra)?["']/;
/** Without `appendFile`, with which each host may keep its own log. */
const SAVES = /\b(?:writeFile|copyFile|outputFile)(?:Sync)?(?=\()|\bcreateWriteStream(?=\()/;
const IS_TEMPORARY = /\btmpdir\b|\bmkdtemp|["'`](?:\/var)?\/tmp\b/;
const REMOVES = /\b(?:unlink|rm|remove)(?:Sync)?\(|\.files\.store\(/;
const USES_SQLITE = /["'](?:node:sqlite|better-sqlite3|sqlite3)["']/;
const OPENS = /\b(\w+)\s*=\s*new (?:\w+\.)?Database(?:Sync)?\(/g;
const KEEPS_NOTHING = /^\s*\)|:memory:|\bread_?only\b/i;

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

/** A server that becomes an application often keeps the line that opens its database. */
export function localDatabasesIn(file: string): readonly MissedValue[] {
  const source = sourceAt(file);
  if (!USES_SQLITE.test(source) || IS_TEMPORARY.test(source)) return [];
  return [...bareCode(file).matchAll(OPENS)].flatMap(({ 0: head, 1: name, index }) => {
    const place = `${file}:${source.slice(0, index).split("\n").length}`;
    const [options = ""] = source.slice(index + head.length).split(/;|\n\s*\n/, 1);
    const changes = String.raw`\b${name}\s*\.(?:prepare|exec|run)\(\s*["'\`]\s*(?:insert|update|delete|replace|create)\b`;
    if (KEEPS_NOTHING.test(options) || !new RegExp(changes, "i").test(source)) return [];
    const reason =
      "this SQLite database is on the disk of this host. Use pool.write and pool.read, or keep your own server with hotspare up --run";
    return [{ place, reason }];
  });
}
