/**
 * Keeps a second cluster off the data of a server. Its hosts would end the server of the first, because they take it for
 * one that a paused host has left.
 *
 * The locks lie in a folder of this user for temporary files, where clusters in any place find them. They end with the
 * process.
 */
import { createHash } from "node:crypto";
import { existsSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lockDataFolder, type Unlock } from "../../../host/platform/data-lock.ts";
import { otherClusterOn } from "../../../host/program/data/folder-claim.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { nearestExistingFolder } from "../../../shared/vault/mount.ts";

/** Without a reference to it, a lock could end early. */
const held = new Map<string, Unlock>();
const OTHERS = 0o077;
const HOLDER = "cluster";

/**
 * Locks the data of all servers until this process ends.
 * @param advice how people give this cluster other data.
 * @throws {HotspareError} HS_DATA_LOCKED with the cluster that uses them
 */
export function lockServerData({ file, pools }: Pick<Config, "file" | "pools">, advice: string): void {
  lockForUser({ file, pools }, advice);
  refuseClaimedData({ file, pools }, advice);
}

/** Finds hosts that no `up` of this user has started, too. @throws {HotspareError} HS_DATA_LOCKED */
export function refuseClaimedData({ file, pools }: Pick<Config, "file" | "pools">, advice: string): void {
  for (const data of pools.flatMap((pool) => pool.data ?? [])) {
    const pid = otherClusterOn({ data, file });
    if (pid === null) continue;
    const message = `The server's data in ${data} is in use by a host of another cluster (process ${pid}), or overlaps its folder. Leave it alone, and ${advice}`;
    throw new HotspareError("HS_DATA_LOCKED", { directory: data }, { message });
  }
}

/** An `up` has these locks before its hosts begin. */
function lockForUser({ file, pools }: Pick<Config, "file" | "pools">, advice: string): void {
  const locks = ownFolder();
  if (locks === null) return;
  for (const data of pools.flatMap((pool) => pool.data ?? [])) {
    const lock = join(locks, createHash("sha256").update(nearestExistingFolder(data)).digest("hex"));
    if (held.has(lock) && readHolder(lock) === file) continue;
    try {
      held.set(lock, lockDataFolder(lock));
      writeFileSync(join(lock, HOLDER), file);
    } catch (error) {
      // It is a convenience, so a full disk must not prevent the start.
      if (!isHotspareError(error) || error.code !== "HS_DATA_LOCKED") continue;
      const other = readHolder(lock) ?? "another cluster";
      const running = `hotspare up already runs the cluster of ${file}, and may still be starting it`;
      if (other === file)
        throw new HotspareError("HS_DATA_LOCKED", { directory: data }, { cause: error, message: running });
      const message = `The server's data in ${data} is in use by the cluster of ${other}. Stop that one, or ${advice}`;
      throw new HotspareError("HS_DATA_LOCKED", { directory: data }, { cause: error, message });
    }
  }
}

/** Returns the cluster that has the lock, or had it last. */
const readHolder = (lock: string): string | null =>
  existsSync(join(lock, HOLDER)) ? readFileSync(join(lock, HOLDER), "utf8") : null;

/** `null`: somebody else has made the folder, and could lead the files in it to any place. */
function ownFolder(): string | null {
  // `userInfo` fails for a user without a name, as in a container.
  const uid = process.getuid?.() ?? 0;
  const folder = join(tmpdir(), `hotspare-${uid}`);
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const found = lstatSync(folder);
    return found.isDirectory() && found.uid === uid && (found.mode & OTHERS) === 0 ? folder : null;
  } catch {
    return null;
  }
}
