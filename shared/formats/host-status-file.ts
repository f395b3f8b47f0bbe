/**
 * A host's status file `hosts/<host>.json`: its position and the state hashes that it computed. The host replaces it in
 * place without a sync, and no safety rule depends on it. Readers ignore a damaged, foreign or oversized file. Where the
 * vault is a bucket, hosts also send one another its contents.
 */
import { SchemaCheck } from "../schema-check.ts";
import { HotspareError } from "../errors.ts";
import { parseNodeId, type NodeId } from "../ids.ts";
import { hostStatusFileName, hostsFolder } from "../vault/layout.ts";
import { HostStatusFile } from "../wire/host-status.ts";
import type { Vault } from "../vault/vault.ts";
import { parseJson } from "../versioned-json.ts";

/** How often a running host writes the file. */
export const STATUS_FILE_INTERVAL_MS = 1000;
const MAX_STATUS_FILE_BYTES = 1024 * 1024;

const schema = new SchemaCheck(HostStatusFile);

/** @throws {HotspareError} HS_VAULT_IO. */
export async function writeHostStatusFile(vault: Pick<Vault, "hint">, status: HostStatusFile): Promise<void> {
  const bytes = Buffer.from(`${JSON.stringify(status)}\n`);
  if (bytes.length > MAX_STATUS_FILE_BYTES)
    throw new HotspareError("HS_INTERNAL", { what: `a status file of ${bytes.length} bytes` });
  await vault.hint(hostStatusFileName(parseNodeId(status.host)), bytes);
}

/** Returns the last status of `host`; `null` if there is none that can be read. @throws {HotspareError} HS_VAULT_IO. */
export async function readHostStatusFile(vault: Pick<Vault, "get">, host: NodeId): Promise<HostStatusFile | null> {
  const bytes = await vault.get(hostStatusFileName(host), { offset: 0, maxBytes: MAX_STATUS_FILE_BYTES + 1 });
  if (!bytes || bytes.length > MAX_STATUS_FILE_BYTES) return null;
  // A write may be torn, because the file is never synced.
  const status = parseJson(bytes);
  return schema.Check(status) && status.host === host ? status : null;
}

/** Returns the last status of all hosts, in the order of their names. @throws {HotspareError} HS_VAULT_IO. */
export async function readHostStatusFiles(vault: Pick<Vault, "get" | "list">): Promise<readonly HostStatusFile[]> {
  const files: HostStatusFile[] = [];
  for (const name of await vault.list(hostsFolder)) {
    const host = hostOf(name);
    const hint = host && (await readHostStatusFile(vault, host));
    if (hint) files.push(hint);
  }
  return files;
}

function hostOf(name: string): NodeId | null {
  if (!name.endsWith(".json")) return null;
  try {
    return parseNodeId(name.slice(0, -".json".length));
  } catch {
    return null; // Any other file in the folder.
  }
}
