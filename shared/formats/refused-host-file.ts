/**
 * The trace of a host that did not start, because another one with its id lives: `hosts/<host>.refused`. The one that
 * lives reports it, because nobody may look at the other machine. Readers ignore a damaged file.
 */
import { Type, type Static } from "typebox";
import { Check } from "typebox/schema";
import type { NodeId } from "../ids.ts";
import { refusedHostName } from "../vault/layout.ts";
import type { Vault } from "../vault/vault.ts";
import { parseJson } from "../versioned-json.ts";

export const RefusedHostFile = Type.Object({
  /** Of the process that was refused. */
  bootId: Type.String({ pattern: "^[0-9a-f]{32}$" }),
  /** Where it was started, for people. */
  place: Type.String({ maxLength: 512 }),
});
export type RefusedHostFile = Static<typeof RefusedHostFile>;

const MAX_BYTES = 4096;

/** @throws {HotspareError} HS_VAULT_IO. */
export async function writeRefusedHost(vault: Pick<Vault, "hint">, host: NodeId, file: RefusedHostFile): Promise<void> {
  await vault.hint(refusedHostName(host), Buffer.from(`${JSON.stringify(file)}\n`));
}

/** Returns `null` if there is none that can be read. @throws {HotspareError} HS_VAULT_IO. */
export async function readRefusedHost(vault: Pick<Vault, "get">, host: NodeId): Promise<RefusedHostFile | null> {
  const bytes = await vault.get(refusedHostName(host), { offset: 0, maxBytes: MAX_BYTES });
  const file = parseJson(bytes);
  return Check(RefusedHostFile, file) ? file : null;
}
