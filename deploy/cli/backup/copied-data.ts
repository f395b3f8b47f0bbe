/**
 * Finds what the hosts of a copied cluster keep of its pools. It cannot be used: a database that was copied while it changed may
 * be damaged, and the vault has everything.
 */
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { placedCommand } from "../../../shared/config/server-folder.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { entriesIn } from "../../../shared/local-files.ts";
import { isInside, nearestExistingFolder } from "../../../shared/vault/mount.ts";
import { servedFolders } from "../../../host/program/data/published-folder.ts";
import { programFolderOf } from "../../../host/replica/pool-data-folder.ts";

/**
 * Returns folders of this machine. @param isClone whether the folders look like those of the original. @throws {HotspareError}
 * HS_USAGE if a folder is that of the original
 */
export const copiedPools = ({ hosts, file }: Pick<Config, "hosts" | "file">, isClone: boolean): readonly string[] =>
  hosts.flatMap(({ data }) => {
    const pools = join(data, "pools");
    if (!existsSync(pools)) return [];
    if (isClone || isCopied(data, file)) return [pools];
    const reason = `the data folder ${data} is that of the original. Name another one in ${file}`;
    throw new HotspareError("HS_USAGE", { reason });
  });

/** A host notes the number of its folder, and a copy has another one. */
function isCopied(data: string, file: string): boolean {
  const boot = join(data, "boot");
  const [, inode] = (existsSync(boot) ? /(\d+)\s*$/.exec(readFileSync(boot, "utf8")) : null) ?? [];
  return inode === undefined ? isInside(data, dirname(file)) : inode !== String(statSync(data).ino);
}

/**
 * The original takes what somebody has changed in the folder of its server, so a copy must never work there.
 * @throws {HotspareError} HS_USAGE if a server of the copy would have the data of the original, or run beside it
 */
export function requireOwnServers({ hosts, pools, file }: Pick<Config, "hosts" | "pools" | "file">): void {
  for (const { id, run, data } of pools) {
    if (run === null || data === null) continue;
    const noted = hosts.map((host) => servedFolders(programFolderOf(host.data, id))).filter((one) => one !== null);
    const unknown = noted.length === 0 && entriesIn(data).length > 0 && !isInside(data, dirname(file));
    const originals = (unknown ? [data] : noted.flat()).map(nearestExistingFolder);
    const project = placedCommand(run, file)?.folder;
    // A server may ignore $DATA, and open ./data.
    const beside = originals.find((one) => project !== undefined && isInside(one, nearestExistingFolder(project)));
    if (beside === undefined && !originals.includes(nearestExistingFolder(data))) continue;
    const reason =
      beside !== undefined && !unknown
        ? `the server of pool ${id} would run in ${project}, beside the data of the original in ${beside}. Copy the whole project, with the code of the server, and adopt the cluster in that copy`
        : `the server of pool ${id} would write to ${data}, which ${unknown ? "may be" : "is"} the data of the original. Name a new folder as its \`data\` in ${file}; the vault has its files`;
    throw new HotspareError("HS_USAGE", { reason });
  }
}
