/** Finds the database that a command is about in a restored state. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { HotspareError } from "../../../shared/errors.ts";

/** Usual names of databases. */
const ENDINGS = /\.(?:db3?|sqlite3?|s3db|sl3)$/i;

const MAX_NAMES = 10;

/**
 * The state of an existing server is a folder with any number of databases.
 * @param present the server's data folder, if only databases count that it still has.
 * @throws {HotspareError} HS_USAGE unless it is clear which
 */
export function databaseIn(place: string, wanted: string | undefined, present: string | null = null): string {
  if (!statSync(place).isDirectory()) return place;
  const isPresent = (name: string): boolean => present === null || existsSync(join(present, name));
  const files = readdirSync(place, { recursive: true, encoding: "utf8" });
  const found = files.filter((name) => ENDINGS.test(name) && isPresent(name));
  if (wanted !== undefined && files.includes(wanted) && !isPresent(wanted))
    throw new HotspareError("HS_USAGE", {
      reason: `the server no longer has ${wanted}. \`hotspare restore\` brings whole files back`,
    });
  const chosen =
    wanted === undefined ? (found.length === 1 ? found[0] : undefined) : files.find((name) => name === wanted);
  if (chosen !== undefined) return join(place, chosen);
  if (files.length === 0)
    throw new HotspareError("HS_USAGE", { reason: "the server had no files at that time. Name a later one" });
  const names = (found.length === 0 ? files.slice(0, MAX_NAMES) : found).join(", ");
  throw new HotspareError("HS_USAGE", { reason: `name a database of the server with --database: there are ${names}` });
}
