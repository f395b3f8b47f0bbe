/**
 * Reads and writes `cluster.json`, which names the cluster of a vault. `hotspare init` writes it once. An unmounted
 * share is an empty folder and must never become a second vault, so a host that finds no identity, or another one,
 * creates nothing.
 */
import { Type, type Static } from "typebox";
import { Check } from "typebox/schema";
import { HotspareError } from "../errors.ts";
import type { VaultId } from "../ids.ts";
import { isBucket } from "./bucket-url.ts";
import { keyFileOf, withoutKey } from "./keyed-place.ts";
import { clusterFileName } from "./layout.ts";
import { isOnMembers } from "./members-place.ts";
import type { Vault } from "./vault.ts";
import { placeLabel } from "./vault-place.ts";
import { parseJson } from "../versioned-json.ts";

export interface VaultIdentity {
  /** The cluster's name, for people. */
  readonly cluster: string;
  readonly vaultId: VaultId;
  /** Record version with which the cluster began; absent: the first. */
  readonly records?: number;
  /** Id of the key with which an encrypted vault began; absent: it is not encrypted. */
  readonly key?: string;
}

/** A vault and its directory for messages. */
export interface VaultLocation {
  readonly vault: Vault;
  readonly directory: string;
}

export const CLUSTER_FORMAT = 1;
/** That of an encrypted vault. Programs that cannot decrypt it reject it before they write anything. */
const ENCRYPTED_FORMAT = 2;
/** Larger than the file can ever be; larger files are rejected. */
const MAX_BYTES = 64 * 1024;

const Versioned = Type.Object({ format: Type.Unknown() });
const ClusterFile = Type.Object({
  cluster: Type.String({ minLength: 1 }),
  vaultId: Type.String({ pattern: "^[0-9a-f]{32}$" }),
  format: Type.Literal(CLUSTER_FORMAT),
  records: Type.Optional(Type.Integer({ minimum: 1 })),
});
const EncryptedClusterFile = Type.Object({
  ...ClusterFile.properties,
  format: Type.Literal(ENCRYPTED_FORMAT),
  key: Type.String({ pattern: "^[0-9a-f]{16}$" }),
});

/**
 * Turns the folder into a vault with `identity`; only for `init`. Keeps an existing identity. Returns the one in force.
 * @throws {HotspareError} HS_VAULT_FORMAT if the existing file cannot be read, and any error of the put.
 */
export async function createVaultIdentity(location: VaultLocation, identity: VaultIdentity): Promise<VaultIdentity> {
  const before = await readVaultIdentity(location);
  if (before) return before;
  const text = `${JSON.stringify({ ...identity, format: CLUSTER_FORMAT } satisfies Static<typeof ClusterFile>, null, 2)}\n`;
  const result = await location.vault.put(clusterFileName, Buffer.from(text));
  if (result.type === "refused" || result.type === "undurable") throw result.error;
  const found = await readVaultIdentity(location);
  if (found) return found;
  throw result.type === "unknown" ? result.error : missing(location);
}

/**
 * Returns the vault's identity, after checking that the configuration expects it (`null`: any).
 * @throws {HotspareError} HS_VAULT_MISSING, HS_VAULT_FOREIGN, HS_VAULT_FORMAT, HS_VAULT_IO.
 */
export async function checkVaultIdentity(location: VaultLocation, expected: VaultId | null): Promise<VaultIdentity> {
  const found = await readVaultIdentity(location);
  if (!found) throw missing(location, expected === null);
  if (expected !== null && found.vaultId !== expected) throw foreign(location.directory, found, expected);
  return found;
}

/** Members have no share. Without `vault.id`, the id of their vault follows from the name of the cluster. */
function foreign(place: string, found: VaultIdentity, accepted: VaultId): HotspareError {
  const details = { directory: placeLabel(place), found: found.vaultId, accepted };
  if (!isOnMembers(place)) return new HotspareError("HS_VAULT_FOREIGN", details);
  const message = `The vault in ${details.directory} belongs to the cluster ${found.cluster} and has the id ${found.vaultId}, but the configuration expects ${accepted}. If you have changed \`cluster\` or \`vault.id\`, write the former value again`;
  return new HotspareError("HS_VAULT_FOREIGN", details, { message });
}

/**
 * Returns `null` if the folder is not a vault. @throws {HotspareError} HS_VAULT_KEY if it is encrypted, and the place names
 * no key; HS_VAULT_FORMAT, HS_VAULT_IO
 */
export async function readVaultIdentity({ vault, directory }: VaultLocation): Promise<VaultIdentity | null> {
  const bytes = await vault.get(clusterFileName, { offset: 0, maxBytes: MAX_BYTES });
  if (bytes === null) return null;
  const file = parseJson(bytes);
  if (Check(EncryptedClusterFile, file)) {
    if (keyFileOf(directory) === null) throw encrypted(directory, file.key);
    return { ...identityIn(file), key: file.key };
  }
  if (Check(ClusterFile, file)) return identityIn(file);
  const found =
    Check(Versioned, file) && file.format !== CLUSTER_FORMAT ? JSON.stringify(file.format) : "something unreadable";
  throw new HotspareError("HS_VAULT_FORMAT", {
    name: `${placeLabel(directory)}/${clusterFileName}`,
    found,
    accepted: CLUSTER_FORMAT,
  });
}

const identityIn = ({ cluster, vaultId, records }: Omit<Static<typeof ClusterFile>, "format">): VaultIdentity => ({
  cluster,
  vaultId: vaultId as VaultId,
  ...(records !== undefined && { records }),
});

/** Returns `cluster.json` as an encrypted vault has it. */
export const withKeyId = (clusterFile: Uint8Array, key: string): Buffer =>
  Buffer.from(`${JSON.stringify({ ...textIn(clusterFile), format: ENCRYPTED_FORMAT, key }, null, 2)}\n`);

/** Returns the key that `cluster.json` names; `null`: the vault is not encrypted. */
export function keyIdIn(clusterFile: Uint8Array): string | null {
  const file = textIn(clusterFile);
  return Check(EncryptedClusterFile, file) ? file.key : null;
}

const textIn = (clusterFile: Uint8Array): object => {
  const file = parseJson(Buffer.from(clusterFile));
  return typeof file === "object" && file !== null ? file : {};
};

const encrypted = (directory: string, key: string): HotspareError =>
  new HotspareError("HS_VAULT_KEY", {
    directory: placeLabel(directory),
    reason: `it is encrypted with the key ${key}. Name the file with that key in vault.key`,
  });

export const MEMBERS_WITHOUT_VAULT = "have no vault";

function missing({ directory: place }: VaultLocation, mayBeNew = false): HotspareError {
  const directory = placeLabel(place);
  // The usual text speaks of a share.
  const message = `The ${directory} ${MEMBERS_WITHOUT_VAULT}. If the cluster is new, run \`hotspare init\`. Otherwise check that their disks are mounted`;
  if (isOnMembers(place)) return new HotspareError("HS_VAULT_MISSING", { directory }, { message });
  if (isBucket(withoutKey(place)) && !mayBeNew)
    return new HotspareError(
      "HS_VAULT_MISSING",
      { directory },
      { message: `${directory} is not a vault: it has no cluster.json` },
    );
  return mayBeNew ? missingFirstVault(directory) : new HotspareError("HS_VAULT_MISSING", { directory });
}

/** Only for a configuration without `vault.id`: another vault would hide that the share of a cluster is away. */
export function missingFirstVault(directory: string): HotspareError {
  const { message: known } = new HotspareError("HS_VAULT_MISSING", { directory });
  const message = `${known}. If the configuration has no vault.id yet, run \`hotspare init\` to create the vault`;
  return new HotspareError("HS_VAULT_MISSING", { directory }, { message });
}
