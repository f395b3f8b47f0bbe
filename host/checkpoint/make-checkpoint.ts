/**
 * Makes a checkpoint from a snapshot: copies, checks, hashes, compresses and publishes it. The steps use their own
 * local files. If one fails, nothing remains that counts as a checkpoint.
 */
import { rmSync, statSync, statfsSync } from "node:fs";
import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { CHECKPOINT_FORMAT, type Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import { sameHead } from "../../shared/formats/checkpoint/same-head.ts";
import type { Zstd } from "../../shared/formats/checkpoint/zstd.ts";
import type { Clock } from "../../shared/clock.ts";
import { assert, HotspareError } from "../../shared/errors.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { copySnapshot } from "./copy-snapshot.ts";
import { hashImage, inspectImage, toPlainDatabase } from "./inspect-image.ts";
import { removeFreePages } from "./remove-free-pages.ts";
import { packImage } from "./pack-image.ts";
import type { PublishFileResult } from "../vault/publish-file.ts";
import { publishCheckpoint } from "./publish-checkpoint.ts";

export type CheckpointPhase = "copy" | "check" | "hash" | "pack" | "upload" | "verify";

export interface MakeCheckpointOptions {
  /** Connection in an open read transaction at `head`. */
  readonly source: DatabaseSync;
  readonly head: Head;
  /**
   * Called once, when the snapshot is no longer needed, because an open one prevents truncating the write-ahead log.
   */
  readonly copied: () => void;
  readonly vault: Vault;
  readonly clock: Clock;
  readonly pool: PoolId;
  readonly by: NodeId;
  readonly reason: string;
  /** Empty local folder for unfinished files. */
  readonly temporary: string;
  /** Called often; an error that it throws ends the work. */
  readonly beat: (phase: CheckpointPhase, bytes: number, totalBytes: number) => void;
  readonly zstd?: Zstd | undefined;
}

export type PublishImageOptions = Omit<MakeCheckpointOptions, "source" | "copied">;

export type MakeCheckpointResult =
  | Exclude<PublishFileResult, { type: "published" }>
  | { readonly type: "published"; readonly manifest: Manifest };

/** Disk space that is left free for the store's own log, in bytes. */
const RESERVE_BYTES = 64 * 1024 * 1024;

/**
 * @throws errors of `beat`; {HotspareError} HS_CHECKPOINT_FAILED, HS_CHECKPOINT_INVALID, HS_VAULT_IO; system errors of
 * the local disk
 */
export async function makeCheckpoint(options: MakeCheckpointOptions): Promise<MakeCheckpointResult> {
  const image = join(options.temporary, "image.db");
  try {
    await copy(options, image);
    return await publishImage(options, image);
  } finally {
    rmSync(image, { force: true });
  }
}

/** Publishes a copied image. @throws as `makeCheckpoint` */
export async function publishImage(options: PublishImageOptions, image: string): Promise<MakeCheckpointResult> {
  const packed = join(options.temporary, "image.zst");
  try {
    const facts = await pack(options, image, packed);
    const published = await publishCheckpoint({
      ...options,
      manifest: facts,
      image: { file: packed },
      beat: (phase, bytes) => options.beat(phase, bytes, phase === "verify" ? facts.imageBytes : facts.fileBytes),
    });
    return published.type === "published" ? { type: "published", manifest: facts } : published;
  } finally {
    rmSync(packed, { force: true });
  }
}

async function copy({ source, copied, beat, pool, temporary }: MakeCheckpointOptions, image: string): Promise<void> {
  requireDiskSpace(source, pool, temporary);
  await copySnapshot({ source, file: image, beat: ({ bytes, totalBytes }) => beat("copy", bytes, totalBytes) });
  copied();
  toPlainDatabase(image);
  removeFreePages(image);
}

/** Checks the free space for the image and its compressed copy, because a full disk would end the primary. */
function requireDiskSpace(source: DatabaseSync, pool: PoolId, folder: string): void {
  const { bytes } =
    source.prepare("select page_count * page_size as bytes from pragma_page_count, pragma_page_size").get() ?? {};
  const { bsize, bavail, files, ffree } = statfsSync(folder);
  if (files > 0 && ffree === 0)
    throw new HotspareError("HS_CHECKPOINT_FAILED", {
      pool,
      reason: `the disk of ${folder} has no free inode (df -i)`,
    });
  const wantedBytes = 2 * Number(bytes) + RESERVE_BYTES;
  if (bsize * bavail >= wantedBytes) return;
  const reason = `${folder} has ${bsize * bavail} bytes free, ${wantedBytes} are needed`;
  throw new HotspareError("HS_CHECKPOINT_FAILED", { pool, reason });
}

async function pack(options: PublishImageOptions, image: string, packed: string): Promise<Manifest> {
  const { head, beat, zstd } = options;
  const bytes = statSync(image).size;
  beat("check", 0, bytes);
  const { head: found, schema } = inspectImage(image, "full");
  assert(sameHead(found, head), `an image of slot ${found.slot}, not of the snapshot's ${head.slot}`);
  const hash = hashImage(image, () => beat("hash", 0, bytes));
  const facts = await packImage(image, packed, (done) => beat("pack", done, bytes), zstd);
  return {
    format: CHECKPOINT_FORMAT,
    head,
    stateHash: hash,
    ...facts,
    schema: [...schema],
    reason: options.reason,
    by: options.by,
    wallMs: options.clock.wallMs(),
  };
}
