/**
 * Writes the target file of a restore atomically: works in a folder beside it and renames the result at the end. An
 * interrupted run leaves at most that folder, which the next run deletes.
 */
import { chmodSync, chownSync, existsSync, mkdirSync, rmSync, statSync, type Stats } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { renameOver, syncFolder } from "../../../shared/live-config/durable-file.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../../shared/errors.ts";
import { CURE } from "../../../shared/vault/access-problem.ts";
import { giveAll, heirIn } from "../../../shared/vault/folder-owner.ts";
import { withoutKey } from "../../../shared/vault/keyed-place.ts";
import { isInside, nearestExistingFolder } from "../../../shared/vault/mount.ts";
import { lockDataFolder } from "../../../host/platform/data-lock.ts";

export interface TargetOptions {
  readonly file: string;
  /** Whether to replace an existing file. */
  readonly force: boolean;
  /** `null`: no configuration names one. */
  readonly vaultPlace: string | null;
}

/** SQLite would apply the log files of an older database to the new one. */
const COMPANIONS = ["-wal", "-journal"];

/**
 * `fill` receives an empty folder for its work, and the path of the file, or folder, to create in it.
 * @throws {HotspareError} HS_TARGET_UNWRITABLE; HS_DATA_LOCKED if another restore writes this file; any error of
 * `fill`.
 */
export async function withTarget<T>(
  options: TargetOptions,
  fill: (folder: string, file: string) => Promise<T>,
): Promise<T> {
  const target = resolve(options.file);
  requireFree(target, options);
  const folder = `${target}.restoring`;
  const work = join(folder, "work");
  const unlock = lockBeside(target, folder);
  try {
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work);
    const file = join(work, "plain.db");
    const result = await fill(work, file);
    requireFree(target, options);
    publish(file, target);
    return result;
  } finally {
    rmSync(folder, { recursive: true, force: true });
    unlock();
  }
}

function lockBeside(target: string, folder: string): () => void {
  try {
    return lockDataFolder(folder);
  } catch (error) {
    if (!isHotspareError(error) || error.code !== "HS_DATA_UNSUITABLE") throw error;
    // That cure is for the data folder of a node.
    const [reason] = String(error.details["reason"]).replace(`${folder} does not exist, and `, "").split(CURE);
    throw unwritable(target, `${reason}. Name a place to which this user may write`);
  }
}

function requireFree(target: string, { force, vaultPlace }: TargetOptions): void {
  const parent = statSync(dirname(target), { throwIfNoEntry: false });
  if (!parent?.isDirectory()) throw unwritable(target, "its folder does not exist");
  if (vaultPlace !== null && isInside(nearestExistingFolder(target), nearestExistingFolder(withoutKey(vaultPlace))))
    throw unwritable(target, "it lies inside the vault");
  const found = statSync(target, { throwIfNoEntry: false });
  if (found?.isDirectory()) throw unwritable(target, "a folder of this name exists already. Name a new one");
  if (found && !found.isFile()) throw unwritable(target, "the path exists but is not a file. Name a new one");
  if (found && !force) throw unwritable(target, "it already exists. Use --force to replace it");
  const companion = COMPANIONS.find((ending) => existsSync(`${target}${ending}`));
  if (companion === undefined) return;
  throw unwritable(
    target,
    `SQLite would apply ${target}${companion} to it: a program uses that database, or died with it open`,
  );
}

function publish(file: string, target: string): void {
  try {
    const replaced = statSync(target, { throwIfNoEntry: false });
    if (replaced && statSync(file).isDirectory())
      throw new Error("the pool runs a server, and has a folder. Name a new one");
    if (replaced) makeLike(file, replaced);
    else giveAll(file, heirIn(dirname(target)));
    renameOver(file, target, "name another file");
    syncFolder(dirname(target));
  } catch (error) {
    throw unwritable(target, reasonOf(error), error);
  }
}

/** A user who could not read the old file cannot read the new one. */
function makeLike(file: string, { uid, gid, mode }: Stats): void {
  const own = statSync(file);
  if (own.uid !== uid || own.gid !== gid) chownSync(file, uid, gid);
  chmodSync(file, mode & 0o777);
}

const unwritable = (file: string, reason: string, cause?: unknown): HotspareError =>
  new HotspareError("HS_TARGET_UNWRITABLE", { file, reason }, { cause });
