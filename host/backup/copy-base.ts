/**
 * Copies a checkpoint to a line of a backup, with everything that the state there needs: first the contents of its files,
 * then older fences and the image, and last the manifest, without which none of it counts.
 */
import { listCheckpoints } from "../../shared/formats/checkpoint/list-checkpoints.ts";
import { encodeManifest, type CheckpointId } from "../../shared/formats/checkpoint/manifest-codec.ts";
import { readManifest } from "../../shared/formats/checkpoint/read-manifest.ts";
import type { Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { MAX_RECORD_BYTES } from "../../shared/formats/journal/record-codec.ts";
import { contentName, recordName, type ContentObject } from "../../shared/vault/layout.ts";
import { sha256 as sha256Of } from "../../shared/hash.ts";
import { PART_BYTES } from "../app/files/split-stream.ts";
import { FenceChain } from "../vault/fence-chain.ts";
import { listContents } from "../app/files/file-contents.ts";
import { dropImage, loadImage } from "../vault/image-file.ts";
import {
  aliveName,
  backedUpContentName,
  baseImageName,
  baseManifestName,
  fencesName,
  type LineId,
} from "./backup-names.ts";
import { createFile, type BackupSource } from "./backup-source.ts";
import { collect, encodePack, type PackedRecord } from "./pack-codec.ts";
import { zstd } from "../../shared/formats/checkpoint/compression.ts";
import type { Slot } from "../../shared/position.ts";
import type { Vault } from "../../shared/vault/vault.ts";

/** Enough for some twenty million contents. */
const MAX_ALIVE_BYTES = 1024 ** 3;

export interface Base {
  readonly id: CheckpointId;
  readonly manifest: Manifest;
  readonly head: Head;
}

/** Returns the newest checkpoint in the vault; `null`: the pool has none. @throws {HotspareError} HS_VAULT_IO */
export async function newestBase({ vault }: BackupSource, { pool }: Pick<LineId, "pool">): Promise<Base | null> {
  for (const id of await listCheckpoints(vault, pool)) {
    const read = await readManifest(vault, pool, id);
    if (read.type === "manifest") return { id, ...read };
  }
  return null;
}

/** @param copied keys of contents that the line has; those that are copied now are added. */
export async function copyBase(source: BackupSource, line: LineId, base: Base, copied: Set<string>): Promise<void> {
  const { vault, backup, directory, temporary, signal } = source;
  const { pool } = line;
  const { id, manifest, head } = base;
  // Also has later contents, which does no harm.
  const alive = await listContents(vault, pool);
  for (const object of alive) await copyContent(source, { line, base: id.slot, object }, copied);
  if (alive.length > 0) await createFile(backup, aliveName(line, id.slot), await encodeAlive(alive.map(contentKey)));
  await copyFences(source, line, head);
  signal.throwIfAborted();
  const image = await loadImage(vault, { directory, pool, id, fileBytes: manifest.fileBytes, temporary });
  try {
    await createFile(backup, baseImageName(line, id), image);
  } finally {
    dropImage(directory, image);
  }
  await createFile(backup, baseManifestName(line, id), encodeManifest(manifest));
}

/** Returns the keys of the contents that existed at a base; `null`: they are not known. @throws {HotspareError} HS_VAULT_IO */
export async function readAlive(
  backup: Pick<Vault, "get">,
  line: LineId,
  base: Slot,
): Promise<ReadonlySet<string> | null> {
  const bytes = await backup.get(aliveName(line, base), { offset: 0, maxBytes: MAX_ALIVE_BYTES });
  if (bytes === null) return null;
  const text = await collect(zstd.inflate([bytes], MAX_ALIVE_BYTES));
  return new Set(text.toString().split("\n"));
}

const encodeAlive = (keys: readonly string[]): Promise<Buffer> =>
  collect(zstd.compress([Buffer.from(keys.join("\n"))]));

/** Does nothing if the line has it, or if the vault does not have it intact: damaged bytes would keep a repaired content out. */
export async function copyContent(
  { vault, backup, signal }: BackupSource,
  { line, base, object }: { readonly line: LineId; readonly base: number; readonly object: ContentObject },
  copied: Set<string>,
): Promise<void> {
  const key = contentKey(object);
  if (copied.has(key)) return;
  signal.throwIfAborted();
  const bytes = await vault.get(contentName(line.pool, object), { offset: 0, maxBytes: PART_BYTES });
  if (bytes === null || sha256Of(bytes) !== object.sha256) return;
  await createFile(backup, backedUpContentName(line, base, object), bytes);
  copied.add(key);
}

/** Short, because a pool may have a million contents. */
export const contentKey = ({ sha256, epoch, number }: ContentObject): string =>
  `${sha256.slice(0, 16)}-${epoch}-${number}`;

async function copyFences({ vault, backup, signal }: BackupSource, line: LineId, head: Head): Promise<void> {
  const chain = new FenceChain(vault, line.pool);
  const walk = await chain.walk(head.fence, signal);
  if (walk.type === "broken") throw walk.error;
  const records: PackedRecord[] = [];
  for (const at of [...chain.slots].filter((slot) => slot <= head.slot).toSorted((one, other) => one - other)) {
    const bytes = await vault.get(recordName(line.pool, at), { offset: 0, maxBytes: MAX_RECORD_BYTES });
    if (bytes !== null) records.push({ at, bytes });
  }
  await createFile(backup, fencesName(line, head.slot), await encodePack({ head, sinceBase: 0 }, records));
}
