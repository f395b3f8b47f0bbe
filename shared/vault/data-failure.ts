/**
 * Names the folder if the host's own disk is full, read-only or broken, or if the folder belongs to another user. Errors of the
 * vault have codes of their own, so a system error of this kind that has none comes from the data folder.
 */
import { closeSync, openSync } from "node:fs";
import { HotspareError, isDenied, isHotspareError, reasonOf } from "../errors.ts";
import { accessProblem, readOnlyProblem } from "./access-problem.ts";

const OF_DISK: ReadonlySet<unknown> = new Set(["ENOSPC", "EDQUOT", "EROFS", "EIO"]);
/** SQLite: a failed read or write, and a full disk. */
const SQLITE_OF_DISK: ReadonlySet<unknown> = new Set([10, 13]);
/** SQLite: no permission, a file that only can be read, and one that cannot be opened for whatever reason. */
const SQLITE_DENIED: ReadonlySet<unknown> = new Set([3, 8, 14]);
const SQLITE_BUSY = 5;
/** SQLite adds details in the higher bits. */
const EXTENDED = 256;
/** A supervisor starts the host again, because nobody has to change the configuration. */
const PASSING = { exit: 74 } as const;

/** Returns HS_DATA_UNSUITABLE for an error of the disk or of its owners, and any other error as it is. */
export function dataFailure(error: unknown, directory: string): unknown {
  const denied = mayBeDenied(error) ? accessProblem(directory) : isUnmade(error) ? readOnlyProblem(directory) : null;
  if (denied === null && !isDiskFailure(error)) return error;
  return unsuitable(directory, denied ?? reasonOf(error), error);
}

/** The same for an error that ends a host or its thread. It has waited for a lock before, so another program holds that. */
export function fatalDataFailure(error: unknown, directory: string): unknown {
  const isLocked = error instanceof Error && Number((error as SystemError).errcode) % EXTENDED === SQLITE_BUSY;
  const reason =
    "another program holds a lock on a state.db there. End that program, and open only copies of such files";
  return isLocked ? unsuitable(directory, reason, error) : dataFailure(error, directory);
}

/** An error that ends as soon as somebody has repaired the machine. */
export const unsuitable = (directory: string, reason: string, cause: unknown): HotspareError =>
  new HotspareError("HS_DATA_UNSUITABLE", { directory, reason }, { cause, ...PASSING });

/** Returns the same for an error of SQLite when it opened or created `file`, which does not say why it could not. */
export function openingFailure(error: unknown, directory: string, file: string): unknown {
  try {
    closeSync(openSync(file, "a"));
  } catch (reason) {
    return dataFailure(isUnmade(error) ? error : reason, directory);
  }
  return dataFailure(error, directory);
}

/** Whether this host's own disk has failed. */
export const isDiskFailure = (error: unknown): boolean =>
  !isHotspareError(error) && error instanceof Error && isOfDisk(error);

type SystemError = Error & { readonly code?: unknown; readonly errcode?: unknown; readonly syscall?: unknown };

const isUnmade = (error: unknown): boolean => error instanceof Error && (error as SystemError).syscall === "mkdir";

const isOfDisk = (error: SystemError): boolean =>
  OF_DISK.has(error.code) || SQLITE_OF_DISK.has(Number(error.errcode) % EXTENDED);

const mayBeDenied = (error: unknown): boolean =>
  isDenied(error) ||
  (error instanceof Error &&
    !isHotspareError(error) &&
    SQLITE_DENIED.has(Number((error as SystemError).errcode) % EXTENDED));
