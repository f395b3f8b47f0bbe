/**
 * The vault's part of `hotspare init`: turns an empty folder, or three new disks, into a vault. Rejects a folder that may be something else:
 * not empty, another cluster's, or the mount point of an unmounted share.
 */
import { chmodSync, existsSync, readdirSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { createFolder } from "../../../shared/live-config/durable-file.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import { giveAll, heirIn } from "../../../shared/vault/folder-owner.ts";
import { randomId, type VaultId } from "../../../shared/ids.ts";
import { RECORD_FORMATS } from "../../../shared/formats/journal/record-versions.ts";
import type { Random } from "../../../shared/random.ts";
import { isBucket } from "../../../shared/vault/bucket-url.ts";
import { poolsFolder } from "../../../shared/vault/layout.ts";
import { formVault, requireAll } from "../../../shared/vault/members/form-vault.ts";
import { openVault } from "../../../shared/vault/open/open-vault.ts";
import { probeVault } from "../../../shared/vault/probe-vault.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { placeLabel, vaultPlaceOf } from "../../../shared/vault/vault-place.ts";
import { withMembers } from "../vault-reader/ask-members.ts";
import {
  checkVaultIdentity,
  createVaultIdentity,
  readVaultIdentity,
  type VaultIdentity,
  type VaultLocation,
} from "../../../shared/vault/vault-identity.ts";

export interface VaultTools {
  readonly random: Random;
  readonly clock: Clock;
  /** Opens the vault in its own thread, so that progress can be shown. Default: in this thread. */
  readonly open?: (directory: string) => ClosableVault;
}

export type ClosableVault = Vault & { close(): void | Promise<void> };

const FOLDER_MODE = 0o770;
/** Whatever the umask is; files get the group of the folder, not that of the user who makes them. */
const SHARED_BY_GROUP = 0o2770;

/** `away`: no member answers, because a new cluster needs its configuration first. */
export type FoundVault = { readonly id: VaultId } | "none" | "away";

/**
 * Looks for the configured vault. Changes nothing.
 * @param mayStart whether members may be starting, so that it is too early to call them away
 * @throws {HotspareError} HS_VAULT_… if it is, or may be, something else.
 */
export async function inspectVault(config: Config, tools: VaultTools, mayStart = false): Promise<FoundVault> {
  if (config.vault.members.length > 0) return await inspectMembers(config, tools, mayStart);
  const id = await inspectPlace(config, tools);
  return id === null ? "none" : { id };
}

/** What a member needs to start, on a busy machine. */
const START_MS = 10_000;
const RETRY_MS = 50;

async function inspectMembers(config: Config, tools: VaultTools, mayStart: boolean): Promise<FoundVault> {
  const isAway = await withMembers(config, tools, async (members) => {
    const isSilent = (): boolean => members.every(({ welcome }) => welcome === null);
    const giveUpMs = tools.clock.monotonicMs() + (mayStart ? START_MS : 0);
    while (isSilent()) {
      if (tools.clock.monotonicMs() >= giveUpMs) return true;
      await sleep(tools.clock, RETRY_MS);
    }
    // Whether there is a vault is unknown, and a new one could not be made. The others may be starting.
    const isUnknown = (): boolean => members.every(({ welcome }) => !welcome?.configuration);
    const endMs = tools.clock.monotonicMs() + START_MS;
    while (isUnknown() && members.some(({ welcome }) => welcome === null)) {
      if (tools.clock.monotonicMs() >= endMs) requireAll(members);
      await sleep(tools.clock, RETRY_MS);
    }
    return false;
  });
  if (isAway) return "away";
  const found = await withVault(vaultPlaceOf(config.vault), tools, (place) => readVaultIdentity(place));
  return found === null ? "none" : { id: ownId(found, config) };
}

async function inspectPlace(config: Config, tools: VaultTools): Promise<VaultId | null> {
  const { directory, id } = config.vault;
  if (!isBucket(directory) && !isFolder(directory)) return id === null ? null : refuseMissing(directory);
  return withVault(vaultPlaceOf(config.vault), tools, async (place) => {
    if (id !== null) await checkVaultIdentity(place, id);
    const found = await readVaultIdentity(place);
    if (found) return ownId(found, config);
    if (isBucket(directory)) await refuseUsed(place);
    else refuseOccupied(directory);
    return null;
  });
}

/**
 * Creates the folder and its identity. If another `init` runs at the same time, both get the same identity.
 * @throws {HotspareError} HS_VAULT_… if the file system is unsuitable, not writable or failing.
 */
export async function makeVault(config: Config, tools: VaultTools): Promise<VaultId> {
  const { directory, members, id } = config.vault;
  if (members.length > 0) await withMembers(config, tools, formVault);
  else if (!isBucket(directory)) makeFolder(config);
  return withVault(vaultPlaceOf(config.vault), tools, async (place) => {
    await probeVault(place, tools.random);
    const vaultId = id ?? randomId<VaultId>(tools.random);
    return ownId(
      await createVaultIdentity(place, { cluster: config.cluster, vaultId, records: RECORD_FORMATS.max }),
      config,
    );
  });
}

async function withVault<T>(
  directory: string,
  tools: VaultTools,
  use: (place: VaultLocation) => Promise<T>,
): Promise<T> {
  const vault = tools.open?.(directory) ?? (await openVault(directory, tools));
  try {
    return await use({ vault, directory });
  } finally {
    await vault.close();
  }
}

function ownId({ cluster, vaultId }: VaultIdentity, config: Config): VaultId {
  if (cluster === config.cluster) return vaultId;
  const reason = `it belongs to the cluster ${cluster}, but the configuration is for ${config.cluster}`;
  throw new HotspareError("HS_VAULT_UNSUITABLE", { directory: config.vault.directory, reason });
}

/** Ignores the remains of an interrupted `init`, and files that file systems create themselves. */
function refuseOccupied(directory: string): void {
  const foreign = readdirSync(directory).find(
    (name) => !name.startsWith(".") && name !== "tmp" && name !== "lost+found",
  );
  if (foreign === undefined) return;
  const reason = `it is not empty (${foreign}) and has no cluster.json. Choose an empty folder`;
  throw new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason });
}

/** A bucket's prefix may contain other data, but pools without an identity are a damaged vault. */
async function refuseUsed({ vault, directory }: VaultLocation): Promise<void> {
  if ((await vault.list(poolsFolder)).length === 0) return;
  const reason = "it has pools but no cluster.json. Choose another prefix";
  throw new HotspareError("HS_VAULT_UNSUITABLE", { directory: placeLabel(directory), reason });
}

function refuseMissing(directory: string): never {
  throw new HotspareError("HS_VAULT_MISSING", { directory });
}

function isFolder(directory: string): boolean {
  const stats = statSync(directory, { throwIfNoEntry: false });
  if (stats && !stats.isDirectory()) {
    throw new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason: "it is not a folder" });
  }
  return stats !== undefined;
}

/** A vault in a folder of root belongs to the owner of the configuration's folder, as whom the hosts run. */
function makeFolder({ file, vault: { directory } }: Config): void {
  try {
    if (existsSync(directory)) return;
    createFolder(directory, FOLDER_MODE);
    chmodSync(directory, SHARED_BY_GROUP);
    giveAll(directory, heirIn(dirname(file)));
  } catch (error) {
    const details = { action: "write to", directory, reason: reasonOf(error) };
    throw new HotspareError("HS_VAULT_UNWRITABLE", details, { cause: error });
  }
}
