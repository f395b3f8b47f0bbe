/**
 * A folder of `hotspare up` from which somebody has deleted a part. It says what brings the data back, because a new part
 * would begin a cluster without them.
 */
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { hasServedWith, servedFolders } from "../../../host/program/data/published-folder.ts";
import { programFolderOf } from "../../../host/replica/pool-data-folder.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { namesIn } from "../../../shared/local-files.ts";
import { clusterFileName } from "../../../shared/vault/layout.ts";
import { isInside } from "../../../shared/vault/mount.ts";

const RESCUE = 'docs/troubleshooting.md, "When the vault is gone"';

/**
 * A vault in the cluster's own folder that is not empty, and has no configuration beside it: hosts have written it anew after
 * somebody deleted the folder. Nobody chose that place for a vault.
 */
export function withRest(error: unknown, { file, vault: { directory } }: Pick<Config, "file" | "vault">): unknown {
  const folder = dirname(file);
  if (!isHotspareError(error) || error.code !== "HS_VAULT_UNSUITABLE" || !isInside(directory, folder)) return error;
  const message = `${folder} has the rest of a cluster whose hotspare.yaml is gone. Move ${folder} away, and start again with the same options`;
  return new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason: message }, { cause: error, message });
}

/** Returns the error for people whose vault lay in the cluster's folder, and so cannot be a share that is not mounted. */
export function withoutVault(error: unknown, { file, vault, pools, hosts }: Config): unknown {
  const folder = dirname(file);
  const { directory } = vault;
  if (!isHotspareError(error) || error.code !== "HS_VAULT_MISSING" || !isInside(directory, folder)) return error;
  const servers = pools.flatMap(({ data }) => data ?? []);
  const used = usedFolders(hosts);
  const withoutServer =
    used.length === 0
      ? `No host here has data either. Put the vault back if you can. To begin anew without data, delete ${file}, and start with the options of the first time`
      : `To begin anew without data, delete ${[file, ...used].join(", ")}. To keep the data, put the vault back if you can. If you cannot, the hosts still have the data: see ${RESCUE}`;
  const advice =
    servers.length === pools.length && servers.every((data) => existsSync(data))
      ? `The data of the server is still in ${servers.join(", ")}. Move ${folder} away, and start again with the same --run and --data`
      : withoutServer;
  const beside = namesIn(folder).find((name) => existsSync(join(folder, name, clusterFileName)));
  const message =
    beside === undefined
      ? `The vault ${directory} is gone: it has no cluster.json. ${advice}`
      : `${directory} has no vault, but ${join(folder, beside)} has one. Check vault.directory in ${file}`;
  return new HotspareError("HS_VAULT_MISSING", { directory }, { cause: error, message });
}

/**
 * For a cluster that gets a new vault now. Its hosts would find that vault older than their data, and never serve.
 * @throws {HotspareError} HS_VAULT_MISSING if they have data
 */
export function refuseEarlierData({ hosts, vault: { directory } }: Pick<Config, "hosts" | "vault">): void {
  const used = usedFolders(hosts).join(", ");
  if (used === "") return;
  const message = `The hosts have the data of an earlier cluster, whose vault ${directory} is gone. To begin anew without that data, delete ${used}. To keep it, put the vault back, or see ${RESCUE}`;
  throw new HotspareError("HS_VAULT_MISSING", { directory }, { message });
}

/** Returns the data folders in which a host has kept a pool. */
const usedFolders = (hosts: Config["hosts"]): readonly string[] =>
  hosts.map(({ data }) => data).filter((data) => hasFiles(join(data, "pools")));

export const hasFiles = (folder: string): boolean => existsSync(folder) && readdirSync(folder).length > 0;

/** Whether somebody has deleted the folder of a cluster that runs. One file may be missing while an editor replaces it. */
export const isDeleted = ({ file }: Pick<Config, "file">, logs: string): boolean =>
  !existsSync(file) && !existsSync(logs);

/** Whether each server still has its data, or has it again. */
export const hasServerData = ({ pools }: Pick<Config, "pools">): boolean => dataOf(pools).every(hasFiles);

const dataOf = (pools: Config["pools"]): readonly string[] => pools.flatMap(({ data }) => data ?? []);

/**
 * Returns the error for people who have deleted that folder. Call it when no node is left.
 * @param isBack whether the folder of a server was gone, too, and a host has put back what it had.
 */
export function deletedCluster({ file, pools }: Pick<Config, "file" | "pools">, isBack: boolean): HotspareError {
  const directory = dirname(file);
  const servers = dataOf(pools).join(", ");
  const others = servers === "" ? "Its data was there" : "The data of its applications was there";
  const rest = existsSync(directory) ? `Move the rest of ${directory} away, and start` : "Start";
  const state = isBack
    ? `was gone, too, and a host has put back what it had: look at ${servers}`
    : `is complete in ${servers}`;
  const ofServers = hasServerData({ pools })
    ? [`The data of the server ${state}. ${rest} again with the same --run and --data`]
    : [`The data of the server in ${servers} is gone, too. Only a backup or another copy has it`];
  const said = [
    `somebody has deleted ${directory} while the cluster ran`,
    ...(servers === "" ? [] : ofServers),
    ...(dataOf(pools).length === pools.length ? [] : [`${others}, so only a backup has it`]),
  ];
  return new HotspareError("HS_VAULT_MISSING", { directory }, { message: said.join(". ") });
}

/**
 * Without its configuration a cluster would get the default application, which cannot read the data of a server.
 * @throws {HotspareError} HS_USAGE if the hosts have data of a server
 */
export function refuseServerData({ file, hosts }: Pick<Config, "file" | "hosts">): void {
  if (!hosts.some(({ data }) => hasServer(join(data, "pools")))) return;
  const folder = dirname(file);
  const reason = `The cluster in ${folder} runs a server, but its hotspare.yaml is gone. Start it with --run and --data as the first time, such as: hotspare up --run "node server.js" --data ./data`;
  throw new HotspareError("HS_USAGE", { reason });
}

/** Each host keeps a folder `program` for the data of a server. */
const hasServer = (pools: string): boolean =>
  existsSync(pools) && readdirSync(pools).some((pool) => existsSync(join(pools, pool, "program")));

/**
 * People correct a mistyped `data` in the configuration. The pool would replace their files with its own, and keep theirs only in
 * the folder that they delete next. A former folder in another place may be that of a copied project. @throws {HotspareError} HS_USAGE
 */
export function refuseOtherData({ file, hosts, pools }: Pick<Config, "file" | "hosts" | "pools">): void {
  for (const { id, data } of pools) {
    const folders = hosts.map((host) => programFolderOf(host.data, id));
    if (data === null || !hasFiles(data) || folders.some((folder) => hasServedWith(folder, data))) continue;
    const former = folders
      .flatMap((folder) => servedFolders(folder) ?? [])
      .find((one) => dirname(one) === dirname(data));
    if (former === undefined) continue;
    const reason = `pool ${id} has the data of ${former}, and would replace the files in ${data} with that. To begin with the files in ${data}, give the pool another id in ${file}. To move the pool there, move those files away first`;
    throw new HotspareError("HS_USAGE", { reason });
  }
}
