/** Checks the vault at a host's start: it exists, is the configured one, and meets the protocol's requirements. */
import type { Config } from "../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError, type ErrorCode } from "../../shared/errors.ts";
import type { Random } from "../../shared/random.ts";
import { mayBecomeUsable } from "../../shared/vault/bucket/bucket-errors.ts";
import { probeVault } from "../../shared/vault/probe-vault.ts";
import { checkVaultIdentity } from "../../shared/vault/vault-identity.ts";
import type { FileSystem } from "../../shared/vault/mount.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { placeLabel } from "../../shared/vault/vault-place.ts";

export interface HostVaultLocation {
  readonly config: Pick<Config, "file" | "vault">;
  /** Folder in which this host mounts the vault. */
  readonly directory: string;
}

/**
 * Checks the vault without creating anything in it on an error. @throws {HotspareError} HS_VAULT_UNSUITABLE,
 * HS_VAULT_FORMAT, HS_VAULT_IO
 */
export async function checkHostVault(
  vault: HostVault,
  { config, directory }: HostVaultLocation,
  random: Random,
): Promise<void> {
  if (config.vault.id === null) {
    const reason = `${config.file} has no vault.id; \`hotspare init\` writes it`;
    throw new HotspareError("HS_VAULT_UNSUITABLE", { directory: placeLabel(directory), reason });
  }
  await checkVaultIdentity({ vault, directory }, config.vault.id);
  await probeVault({ vault, directory }, random);
}

const TEMPORARY: ReadonlySet<ErrorCode> = new Set([
  "HS_VAULT_MISSING",
  "HS_VAULT_IO",
  "HS_VAULT_UNWRITABLE",
  "HS_VAULT_FULL",
]);

/** Whether a vault that `checkHostVault` refused may be right later, without a change of this host: a share is mounted late. */
export const mayAppear = (error: unknown): boolean =>
  isHotspareError(error) && (TEMPORARY.has(error.code) || mayBecomeUsable(error));

/** The vault of a host, which can also describe its mount and be closed. */
export interface HostVault extends Vault {
  fileSystem(): Promise<FileSystem>;
  sweepTemporary(olderThanMs: number): Promise<number>;
  /** Returns when a call last failed or was late; `-Infinity`: never. */
  troubledMs(): number;
  close(): Promise<void>;
}
