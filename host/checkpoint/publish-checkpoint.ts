/**
 * Publishes a compressed image: first the image, which is read back and verified, and last the manifest. After a
 * failure the image has no manifest, so it does not count and is removed later.
 */
import { encodeManifest, MAX_MANIFEST_BYTES } from "../../shared/formats/checkpoint/manifest-codec.ts";
import type { Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import { readImage } from "../../shared/formats/checkpoint/read-image.ts";
import type { Zstd } from "../../shared/formats/checkpoint/zstd.ts";
import type { Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { PoolId, Sha256 } from "../../shared/ids.ts";
import { slot } from "../../shared/position.ts";
import {
  checkpointImageName,
  checkpointManifestName,
  checkpointsFolder,
  type VaultName,
} from "../../shared/vault/layout.ts";
import type { Content, Vault } from "../../shared/vault/vault.ts";
import { publishFile, type PublishFileResult } from "../vault/publish-file.ts";

export interface PublishCheckpointOptions {
  readonly vault: Vault;
  readonly clock: Clock;
  readonly pool: PoolId;
  readonly manifest: Manifest;
  /** The compressed image: a local file, or its bytes. */
  readonly image: Content;
  /** Called often; an error that it throws ends the publishing. */
  readonly beat: (phase: "upload" | "verify", bytes: number) => void;
  readonly zstd?: Zstd | undefined;
}

/** The image thread rests at each beat, so their number must not depend on the block size of the zstd library. */
const BEAT_BYTES = 1024 * 1024;

/** @throws errors of `beat`; {HotspareError} HS_VAULT_IO */
export async function publishCheckpoint(options: PublishCheckpointOptions): Promise<PublishFileResult> {
  const { pool, manifest } = options;
  const at = [pool, slot(manifest.head.slot), manifest.stateHash as Sha256] as const;
  const imageName = checkpointImageName(...at);
  const image = await create(options, imageName, options.image, () => isIntact(options));
  if (image.type !== "published") return image;
  if (!(await isIntact(options))) return failed(imageName, "the vault returned other bytes than were written");
  const bytes = encodeManifest(manifest);
  const name = checkpointManifestName(...at);
  const published = await create(options, name, bytes, () => isSame(options.vault, name, bytes));
  if (published.type !== "published") return published;
  // If this process slept before the manifest, retention may have removed the image as an orphan.
  const still = await options.vault.get(imageName, { offset: 0, maxBytes: 1 });
  return still ? published : failed(imageName, "it disappeared while its manifest was published");
}

async function create(
  { vault, clock, pool, beat }: PublishCheckpointOptions,
  name: VaultName,
  content: Content,
  isOwn: () => Promise<boolean>,
): Promise<PublishFileResult> {
  const folder = checkpointsFolder(pool);
  const created = await publishFile({ vault, clock, folder, name, content, isOwn, beat: () => beat("upload", 0) });
  return created.type === "taken" ? failed(name, "another file has this name") : created;
}

async function isIntact({ vault, pool, manifest, beat, zstd }: PublishCheckpointOptions): Promise<boolean> {
  let bytes = 0;
  const write = (chunk: Buffer): void => {
    const beats = Math.floor(bytes / BEAT_BYTES);
    bytes += chunk.length;
    if (Math.floor(bytes / BEAT_BYTES) > beats) beat("verify", bytes);
  };
  return (await readImage({ vault, pool, facts: manifest, write, zstd })).type === "intact";
}

async function isSame(vault: Vault, name: VaultName, bytes: Buffer): Promise<boolean> {
  return (await vault.get(name, { offset: 0, maxBytes: MAX_MANIFEST_BYTES + 1 }))?.equals(bytes) ?? false;
}

const failed = (name: VaultName, reason: string): PublishFileResult => ({
  type: "failed",
  error: new HotspareError("HS_CHECKPOINT_INVALID", { name, reason }),
});
