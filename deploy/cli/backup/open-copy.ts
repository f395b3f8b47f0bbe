/**
 * Opens the vault of a configuration that `hotspare adopt` is to change, and makes sure that it is no original: that would
 * lose its nodes, because they would no longer have the vault's id and secret.
 */
import { dirname } from "node:path";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { isHotspareError, misused } from "../../../shared/errors.ts";
import { readHostStatusFiles, STATUS_FILE_INTERVAL_MS } from "../../../shared/formats/host-status-file.ts";
import { originOf, placeOfVault } from "../../../shared/formats/vault-home.ts";
import { isBucket } from "../../../shared/vault/bucket-url.ts";
import { withoutKey } from "../../../shared/vault/keyed-place.ts";
import { isOnMembers } from "../../../shared/vault/members-place.ts";
import { isInside } from "../../../shared/vault/mount.ts";
import { ThreadedVault } from "../../../shared/vault/open/threaded-vault.ts";
import {
  checkVaultIdentity,
  readVaultIdentity,
  type VaultIdentity,
  type VaultLocation,
} from "../../../shared/vault/vault-identity.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { isFolder, placeLabel, vaultPlaceOf } from "../../../shared/vault/vault-place.ts";

export interface OpenCopy {
  readonly vault: Vault;
  readonly directory: string;
  /** `null`: an earlier run was interrupted after it had removed the one of the original. */
  readonly identity: VaultIdentity | null;
  /** Whether an earlier run was interrupted. */
  readonly isBegun: boolean;
}

/** @throws {HotspareError} HS_VAULT_…, and any error of `use` */
export async function withCopy<T>(
  config: Config,
  { clock }: { readonly clock: Clock },
  use: (copy: OpenCopy) => Promise<T>,
): Promise<T> {
  const { id } = config.vault;
  const directory = vaultPlaceOf(config.vault);
  const vault = new ThreadedVault({ directory, clock });
  try {
    const location = { vault, directory };
    // The file of a copy names the new id before the vault has it.
    if (isOnMembers(directory)) await untilHeard(location, clock);
    const identity =
      config.copyOf === null ? await checkVaultIdentity(location, id) : await readVaultIdentity(location);
    return await use({ vault, directory, identity, isBegun: config.copyOf !== null && identity?.vaultId !== id });
  } finally {
    await vault.close();
  }
}

const TRIES = 100;
const TRY_MS = 200;

/** The members of the vault have just been started. @throws {HotspareError} HS_VAULT_IO */
async function untilHeard(location: VaultLocation, clock: Clock): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      return void (await readVaultIdentity(location));
    } catch (error) {
      if (!isHotspareError(error) || error.code !== "HS_VAULT_IO" || tries === TRIES) throw error;
    }
    await sleep(clock, TRY_MS);
  }
}

export interface CopyChoice {
  readonly config: Config;
  /** Whether a person says that it is a copy, although it has the marks of the original. */
  readonly isClone: boolean;
  readonly clock: Clock;
}

/** In a bucket hosts may leave their files as they are for longer, but there a copy has another name. */
const WATCH_MS = 4 * STATUS_FILE_INTERVAL_MS;

/**
 * Returns `false` if it is a cluster of its own already. @throws {HotspareError} HS_USAGE if hosts use the vault, or nothing
 * shows that it is a copy
 */
export async function isCopy(
  { vault, directory, isBegun }: OpenCopy,
  { config, isClone, clock }: CopyChoice,
): Promise<boolean> {
  if (isBegun) return true;
  const before = await readHostStatusFiles(vault);
  const origin = originOf(before, await placeOfVault(directory), { config, self: null });
  if (origin === "copied" || origin === "moved") return true;
  if (config.copyOf !== null && !isClone) return false;
  if (isBucket(directory))
    throw misused(
      `${placeLabel(directory)} is that of the original: a clone of a disk has no bucket of its own. ${COPY_BUCKET}`,
    );
  const isKnown = before.some(({ home }) => home !== undefined);
  const isBeside = isFolder(directory) && isInside(withoutKey(directory), dirname(config.file));
  if (!isClone && (isKnown || !isBeside))
    throw misused(`nothing shows that ${placeLabel(directory)} is a copy. ${HOW}`);
  await sleep(clock, WATCH_MS);
  const after = await readHostStatusFiles(vault);
  const alive = after.find(({ host, tick }) => before.find((one) => one.host === host)?.tick !== tick);
  if (alive === undefined) return true;
  throw misused(`${alive.host} runs on ${placeLabel(directory)} (${alive.place ?? "another machine"}). ${HOW}`);
}

const COPY_BUCKET = "Copy everything below its prefix to another one, and name that in `vault`";

const HOW =
  "Copy the vault, too, and name the copy in `vault`. For a cloned disk or a snapshot, whose original is elsewhere, add --clone";
