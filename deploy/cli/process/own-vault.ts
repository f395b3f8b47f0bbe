/**
 * Keeps the proxy of a copied cluster from the original, whose hosts may be in its configuration: it would order takeovers
 * there. A proxy needs no vault, so it looks only if it sees one. For a bucket it may have no rights.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { sleep } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { isHotspareError } from "../../../shared/errors.ts";
import { findOrigin } from "../../../shared/formats/vault-home.ts";
import { isBucket } from "../../../shared/vault/bucket-url.ts";
import { SealedReader } from "../../../shared/vault/encrypted/sealed-reader.ts";
import { VaultKeyRing } from "../../../shared/vault/encrypted/vault-key-ring.ts";
import { keyFileOf, withoutKey } from "../../../shared/vault/keyed-place.ts";
import { vaultKeysFolder, type VaultFolder } from "../../../shared/vault/layout.ts";
import { openVault } from "../../../shared/vault/open/open-vault.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { isFolder, placeLabel, vaultPlaceOf } from "../../../shared/vault/vault-place.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import type { CommandContext } from "../terminal/command.ts";

const AGAIN_MS = 500;
/** A share that hangs must not keep a proxy from its clients. */
const PATIENCE_MS = 2000;

/**
 * Waits while the vault seems to be moved: its hosts know whether it is a copy, and note that they run here. Returns whether
 * this machine sees that the vault is no copy. @throws {HotspareError} HS_CLUSTER_COPIED
 */
export async function awaitOwnVault(
  config: Config,
  context: Pick<CommandContext, "clock" | "random" | "warn">,
): Promise<boolean> {
  if (isBucket(config.vault.directory) || config.vault.id === null) return false;
  const first = await look(config, context);
  for (let last = first; last?.origin === "moved" && last.ticks === first?.ticks; last = await look(config, context)) {
    if (last === first)
      context.warn(
        `hotspare: ${placeLabel(config.vault.directory)} was moved or copied: the proxy waits for a host there`,
      );
    await sleep(context.clock, AGAIN_MS);
  }
  return first !== null;
}

type Look = Awaited<ReturnType<typeof findOrigin>>;

/** `null`: this machine does not see the vault. */
async function look(config: Config, context: Pick<CommandContext, "clock" | "random">): Promise<Look | null> {
  const found = findIn(config, context).catch((error: unknown) => {
    if (isHotspareError(error) && error.code === "HS_CLUSTER_COPIED") throw error;
    return null;
  });
  return await withTimeout(found, null, { clock: context.clock, timeoutMs: PATIENCE_MS });
}

async function findIn(config: Config, context: Pick<CommandContext, "clock" | "random">): Promise<Look> {
  const directory = vaultPlaceOf(config.vault);
  if (isFolder(directory)) return await findOrigin({ vault: filesIn(directory), directory, config, self: null });
  const vault = await openVault(directory, context);
  try {
    return await findOrigin({ vault, directory, config, self: null });
  } finally {
    vault.close();
  }
}

/** Reads without a thread of its own, whose start would make each start of a proxy longer, and without blocking this one. */
function filesIn(place: string): Pick<Vault, "get" | "list"> {
  const [directory, file] = [withoutKey(place), keyFileOf(place)];
  const vault: Pick<Vault, "get" | "list"> = {
    get: async (name, { offset, maxBytes }) =>
      (await readFile(join(directory, name))).subarray(offset, offset + maxBytes),
    list: (folder) => readdir(join(directory, folder)).catch((error: unknown) => noneOf(folder, error)),
  };
  return file === null ? vault : new SealedReader(vault, new VaultKeyRing({ vault, file, label: directory }));
}

/** A vault whose key was never exchanged has no folder for keys. */
function noneOf(folder: VaultFolder, error: unknown): readonly string[] {
  if (folder === vaultKeysFolder && (error as NodeJS.ErrnoException).code === "ENOENT") return [];
  throw error;
}
