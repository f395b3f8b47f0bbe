/**
 * Locks a host's data folder against a second process on this machine. A convenience: safety does not depend on it.
 *
 * It is a lock of the operating system on a small file (through SQLite, which supports that on every platform). So it
 * ends with its process, and a restart after a kill never waits for it.
 */
import { mkdirSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import { openingFailure, unsuitable } from "../../shared/vault/data-failure.ts";

const FILE = "lock.db";
const SQLITE_BUSY = 5;
/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const DAMAGED: ReadonlySet<unknown> = new Set([11, 26]);
/** No folder can be there, so the configuration must name another one. */
const OF_PLACE: ReadonlySet<unknown> = new Set(["ENOTDIR", "EEXIST", "ELOOP", "ENAMETOOLONG", "EINVAL"]);
/** It holds what the application stores. */
const PRIVATE = 0o700;

export type Unlock = () => void;

/** Creates the folder if it is missing, and locks it. @throws {HotspareError} HS_DATA_LOCKED, HS_DATA_UNSUITABLE */
export function lockDataFolder(directory: string): Unlock {
  try {
    mkdirSync(directory, { recursive: true, mode: PRIVATE });
    const database = holdAlsoDamaged(join(directory, FILE));
    return () => database.isOpen && database.close();
  } catch (error) {
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) {
      throw new HotspareError("HS_DATA_LOCKED", { directory }, { cause: error });
    }
    const failure = openingFailure(error, directory, join(directory, FILE));
    if (isHotspareError(failure)) throw failure;
    if (!OF_PLACE.has((error as NodeJS.ErrnoException).code)) throw unsuitable(directory, reasonOf(error), error);
    throw new HotspareError("HS_DATA_UNSUITABLE", { directory, reason: reasonOf(error) }, { cause: error });
  }
}

/** The file has no content that counts. SQLite reads it only if nobody has the lock, and emptying it keeps it the same file. */
function holdAlsoDamaged(file: string): DatabaseSync {
  try {
    return hold(file);
  } catch (error) {
    if (!DAMAGED.has((error as { errcode?: number }).errcode)) throw error;
    truncateSync(file);
    return hold(file);
  }
}

/** Keeps a transaction open, which is the lock. */
function hold(file: string): DatabaseSync {
  const database = new DatabaseSync(file, { timeout: 0 });
  try {
    database.exec("begin exclusive");
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}
