/**
 * Keeps a copy of `hotspare.yaml` beside the backups: after a fire it says which pools the cluster had, and what they ran.
 * The secret is in a file of its own, which is never copied. Neither are the passwords and URLs with which proxies tell people.
 */
import type { Env } from "../../shared/config/env-substitution.ts";
import { parseConfigText } from "../../shared/config/load-config.ts";
import { isHotspareError } from "../../shared/errors.ts";
import { NO_DECISIONS, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { sha256 } from "../../shared/hash.ts";
import { effectiveConfig } from "../../shared/live-config/effective-config.ts";
import { editText } from "../../shared/live-config/write-config.ts";
import { editMembership } from "../../shared/live-config/write-membership.ts";
import { parseNumber, type VaultFolder, type VaultName } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { createFile } from "./backup-source.ts";

const FOLDER = "configurations" as VaultFolder;
const MAX_BYTES = 4 * 1024 * 1024;
const DIGITS = 16;

const nameOf = (number: number): VaultName => `${FOLDER}/${String(number).padStart(DIGITS, "0")}` as VaultName;

/** Returns the newest copy; `null`: there is none. @throws {HotspareError} HS_VAULT_IO */
export async function readConfigCopy(backup: Pick<Vault, "list" | "get">): Promise<string | null> {
  const newest = (await numbersIn(backup)).at(-1);
  if (newest === undefined) return null;
  return (await backup.get(nameOf(newest), { offset: 0, maxBytes: MAX_BYTES }))?.toString("utf8") ?? null;
}

/** Adds the text if the newest copy is another one. @throws {HotspareError} errors of the put */
export async function copyConfig(backup: Vault, written: string): Promise<void> {
  const text = withoutNotices(written);
  if (text === null) return;
  const newest = await readConfigCopy(backup);
  if (newest !== null && sha256(newest) === sha256(text)) return;
  await createFile(backup, nameOf(((await numbersIn(backup)).at(-1) ?? 0) + 1), Buffer.from(text));
}

/** Adds the pools that commands have added, because a node may have no right to write them into its file. */
export function withDecidedPools(
  text: string,
  { pools }: Decisions,
  { file, env }: { readonly file: string; readonly env: Env },
): string {
  if (pools === undefined) return text;
  try {
    const written = parseConfigText(text, file, env);
    const sum = effectiveConfig(written, { ...NO_DECISIONS, pools });
    return sum === written ? text : editText(text, (document) => editMembership(document, written, sum));
  } catch (error) {
    // Somebody edits the file, or its list of pools cannot be changed. `backup adopt` then names what is missing.
    if (isHotspareError(error)) return text;
    throw error;
  }
}

const NOTICES = ["notify", "heartbeat"];

/** Returns `null` if it cannot tell which part that is, for example while somebody edits the file. */
export function withoutNotices(text: string): string | null {
  if (!NOTICES.some((key) => text.includes(key))) return text;
  try {
    return editText(text, (document) => NOTICES.forEach((key) => void document.delete(key)));
  } catch {
    return null;
  }
}

const numbersIn = async (backup: Pick<Vault, "list">): Promise<readonly number[]> =>
  (await backup.list(FOLDER)).flatMap((name) => parseNumber(name) ?? []).toSorted((one, other) => one - other);
