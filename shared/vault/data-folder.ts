/**
 * Checks the place of a host's data folder. It must not be inside the vault, which other hosts read and clean, nor
 * contain the vault, nor lie on a network file system, which does not support SQLite's locks and memory maps. The data
 * of a server that a pool runs must lie apart from both: the host copies each change there into its own folders, and
 * would copy its copies.
 */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { HotspareError } from "../errors.ts";
import { clusterFileName, poolsFolder } from "./layout.ts";
import { withoutKey } from "./keyed-place.ts";
import { isFolder } from "./vault-place.ts";
import { fileSystemOf, isInside, isNetwork, nearestExistingFolder } from "./mount.ts";
import { entriesIn } from "../local-files.ts";

/** What `pools[].data` must name, and how people go on whose database lies beside the code of their server. */
export const SERVER_DATA =
  "a folder with nothing but the server's data. If the database lies beside the code, move it into a folder of its own, such as ./data, and let the server open it there";

/** `hotspare up` keeps the vault two folders below its project. */
const LEVELS = 2;
const MOST_ENTRIES = 1000;

/**
 * @param servers data folders of servers that pools run.
 * @throws {HotspareError} HS_DATA_UNSUITABLE, with the reason. No folder has to exist.
 */
export function checkDataFolder(directory: string, vaultPlace: string, servers: readonly string[] = []): void {
  const vaults = isFolder(vaultPlace) ? [withoutKey(vaultPlace)] : [];
  for (const vault of vaults) checkApart(directory, vault);
  for (const [at, server] of servers.entries()) {
    checkServerFolder(server);
    const real = nearestExistingFolder(server);
    const outer = servers.find((other, index) => index !== at && isInside(real, nearestExistingFolder(other)));
    if (outer !== undefined) refuse(server, `a link makes it a part of ${outer}, which another pool has`);
    const overlap = serverOverlap(server, { data: directory, vaults }, nearestExistingFolder);
    if (overlap !== null) refuse(server, `it ${overlap}. The server needs ${SERVER_DATA}`);
  }
  const fileSystem = fileSystemOf(directory);
  if (isNetwork(fileSystem)) refuse(directory, `it lies on a network file system (${fileSystem.type})`);
}

/**
 * @throws {HotspareError} HS_DATA_UNSUITABLE if the data folder of a server is a file, or contains a vault. It need not exist.
 */
export function checkServerFolder(server: string): void {
  // Also one that is hidden from this user: its pool says so, and the other pools of the host go on.
  if (!existsSync(server)) return;
  if (!statSync(server).isDirectory()) refuse(server, `it is a file. The server needs ${SERVER_DATA}`);
  // The host would put the state of its pool back over what another cluster writes there.
  const vault = vaultIn(server, LEVELS);
  if (vault !== null) refuse(server, `it contains the vault ${vault} of a cluster. The server needs ${SERVER_DATA}`);
}

/** Returns a vault in the folder or a little below it, where `hotspare up` makes one; `null`: there is none. */
function vaultIn(folder: string, levels: number): string | null {
  if (existsSync(join(folder, clusterFileName)) && existsSync(join(folder, poolsFolder))) return folder;
  if (levels === 0) return null;
  // A folder that this user cannot read has its own error later.
  for (const entry of entriesIn(folder).slice(0, MOST_ENTRIES)) {
    const found = entry.isDirectory() ? vaultIn(join(folder, entry.name), levels - 1) : null;
    if (found !== null) return found;
  }
  return null;
}

/**
 * Returns how the data folder of a server overlaps with the folders of a host; `null`: they lie apart. Beside `pools`, the
 * host's data folder has room for it, as in a container with one volume.
 *
 * @param real follows links; default: compares only the names.
 */
export function serverOverlap(
  server: string,
  { data, vaults }: { readonly data: string; readonly vaults: readonly string[] },
  real = (path: string): string => path,
): string | null {
  const own = real(server);
  for (const folder of [join(data, "pools"), ...vaults]) {
    if (isInside(real(folder), own)) return `contains ${folder}, where Hotspare keeps its copy`;
    if (isInside(own, real(folder))) return `lies in ${folder}, where Hotspare keeps its copy`;
  }
  return null;
}

function checkApart(directory: string, vaultPlace: string): void {
  const data = nearestExistingFolder(directory);
  const vault = nearestExistingFolder(vaultPlace);
  if (isInside(data, vault)) refuse(directory, `it lies inside the vault ${vaultPlace}`);
  if (isInside(vault, data)) refuse(directory, `the vault ${vaultPlace} lies inside it`);
}

function refuse(directory: string, reason: string): never {
  throw new HotspareError("HS_DATA_UNSUITABLE", { directory, reason });
}
