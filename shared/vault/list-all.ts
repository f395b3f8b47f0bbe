/** Lists several folders of a vault, one after the other. */
import type { FolderPart, Vault } from "./vault.ts";

/** Returns the names of each part, in the order of the parts, in which it also lists them. @throws {HotspareError} HS_VAULT_IO */
export async function listAll(
  vault: Pick<Vault, "list" | "listAll">,
  parts: readonly FolderPart[],
): Promise<readonly (readonly string[])[]> {
  if (vault.listAll !== undefined) return await vault.listAll(parts);
  const listed: (readonly string[])[] = [];
  for (const { folder, from } of parts) {
    const names = await vault.list(folder, from);
    listed.push(from === undefined ? names : names.filter((name) => name >= from));
  }
  return listed;
}
