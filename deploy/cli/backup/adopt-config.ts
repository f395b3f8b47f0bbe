/**
 * Gives the configuration of a copied cluster a name, a secret and a vault id of its own. From then on no host of the copy
 * starts, until `adoptVault` has given the vault the same id.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import { NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import { randomId, type VaultId } from "../../../shared/ids.ts";
import { effectiveConfig } from "../../../shared/live-config/effective-config.ts";
import { setKey, lockAndEditConfig } from "../../../shared/live-config/write-config.ts";
import { editMembership } from "../../../shared/live-config/write-membership.ts";
import type { CommandContext } from "../terminal/command.ts";
import { copiedPools, requireOwnServers } from "./copied-data.ts";
import type { CopyChoice, OpenCopy } from "./open-copy.ts";

const MAX_NAME = 63;
const SUFFIX = "-copy";

/** @throws {HotspareError} HS_CONFIG_…, HS_USAGE if a host has the data folder of the original, HS_VAULT_… */
export async function adoptConfig(
  { vault }: OpenCopy,
  { config, isClone }: Pick<CopyChoice, "config" | "isClone">,
  { env, random }: CommandContext,
): Promise<void> {
  const { file, cluster } = config;
  const own = await withoutJoined(config, new RevisionLog(vault));
  copiedPools(own, isClone);
  if (!isClone) requireOwnServers(own);
  const id = randomId<VaultId>(random);
  await lockAndEditConfig(file, env, (document) => {
    editMembership(document, config, own);
    setKey(document, ["copyOf"], cluster);
    setKey(document, ["cluster"], `${cluster.slice(0, MAX_NAME - SUFFIX.length).replace(/-+$/, "")}${SUFFIX}`);
    // The old file may be that of the original.
    setKey(document, ["secret"], document.createNode({ file: `cluster-${id.slice(0, 8)}.key` }));
    setKey(document, ["vault", "id"], id);
    // They would go between those of the original.
    document.delete("backup");
    // Its calls would hide the silence of the original.
    document.delete("heartbeat");
  });
}

/** Nodes that have joined the original run there, with data folders elsewhere. Pools that were added belong to the data. */
async function withoutJoined(config: Config, log: RevisionLog): Promise<Config> {
  const { added, pools } = (await log.newest())?.decisions ?? NO_DECISIONS;
  const removed = added.map(({ id }) => id);
  return effectiveConfig(config, { ...NO_DECISIONS, removed, ...(pools !== undefined && { pools }) });
}
