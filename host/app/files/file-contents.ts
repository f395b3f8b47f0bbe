/**
 * Reads objects of the file store in the vault. Each name contains the hash of its bytes, so an object can be verified
 * without the pool's state.
 */
import { HotspareError } from "../../../shared/errors.ts";
import { sha256 } from "../../../shared/hash.ts";
import type { PoolId } from "../../../shared/ids.ts";
import {
  contentName,
  filesFolder,
  parseContentName,
  type ContentObject,
  type VaultFolder,
} from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { PART_BYTES } from "./split-stream.ts";

/** The pause between two searches of all contents, for each of their up to 256 folders: a bucket charges for listings. */
export const REST_PER_FOLDER_MS = 5000;

export async function listContents(vault: Vault, pool: PoolId): Promise<readonly ContentObject[]> {
  const folder = filesFolder(pool);
  const objects: ContentObject[] = [];
  for (const name of await vault.list(folder)) {
    for (const object of await vault.list(`${folder}/${name}` as VaultFolder)) {
      const parsed = parseContentName(object);
      if (parsed !== null) objects.push(parsed);
    }
  }
  return objects;
}

/** Returns `null` if it was deleted meanwhile. @throws {HotspareError} HS_FILE_DAMAGED, HS_VAULT_IO */
export async function readContent(vault: Vault, pool: PoolId, object: ContentObject): Promise<Buffer | null> {
  const name = contentName(pool, object);
  const bytes = await vault.get(name, { offset: 0, maxBytes: PART_BYTES + 1 });
  if (bytes === null || sha256(bytes) === object.sha256) return bytes;
  throw new HotspareError("HS_FILE_DAMAGED", { name, reason: "its contents do not match its SHA-256" });
}
