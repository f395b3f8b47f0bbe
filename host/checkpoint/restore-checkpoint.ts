/**
 * Restores the newest valid checkpoint into a local file. It checks everything from the vault: format, schema and name
 * of the manifest, origin, sizes, SHA-256, the database itself, and that its `hs_meta` is the manifest's head. If a
 * check fails, it tries the next older checkpoint.
 *
 * The caller passes a file in an unused folder, and switches to it only after `restored`.
 */
import { closeSync, existsSync, fdatasync, fsyncSync, openSync, rmSync, statfsSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { listCheckpoints } from "../../shared/formats/checkpoint/list-checkpoints.ts";
import type { CheckpointId } from "../../shared/formats/checkpoint/manifest-codec.ts";
import type { Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import { readImage } from "../../shared/formats/checkpoint/read-image.ts";
import { readManifest } from "../../shared/formats/checkpoint/read-manifest.ts";
import type { Zstd } from "../../shared/formats/checkpoint/zstd.ts";
import { sameHead } from "../../shared/formats/checkpoint/same-head.ts";
import { assert, HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { OriginId, PoolId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import type { Slot } from "../../shared/position.ts";
import { checkpointImageName, checkpointsFolder } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { inspectImage } from "./inspect-image.ts";

export interface RestoreOptions {
  readonly vault: Vault;
  readonly pool: PoolId;
  /** File for the image. Must not exist; exists afterwards only if the restore succeeds. */
  readonly file: string;
  /** Lowest slot of the checkpoint, for a host that cannot pass a record. */
  readonly atLeastSlot?: Slot | undefined;
  /** Only checkpoints of this history. Default: any, because a host without a state knows none. */
  readonly origin?: OriginId | undefined;
  /** Restores only this checkpoint. */
  readonly only?: CheckpointId | undefined;
  readonly progress?: ((progress: RestoreProgress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly zstd?: Zstd | undefined;
}

export interface RestoreProgress {
  readonly slot: Slot;
  /** Bytes of the image in the file so far. */
  readonly bytes: number;
  readonly totalBytes: number;
}

/**
 * A checkpoint that could not be used, with the reason: HS_CHECKPOINT_INVALID, HS_VAULT_FORMAT, HS_VAULT_IO, or
 * HS_RESTORE_FAILED if the local disk has no room for it.
 */
export interface SkippedCheckpoint {
  readonly id: CheckpointId;
  readonly error: HotspareError;
}

/**
 * `none`: there is no suitable checkpoint. `failed`: there are some, but none could be used; `error` is that of the
 * newest. In both cases the file does not exist.
 */
export type RestoreResult =
  | {
      readonly type: "restored";
      readonly file: string;
      readonly head: Head;
      readonly manifest: Manifest;
      readonly skipped: readonly SkippedCheckpoint[];
    }
  | { readonly type: "none" }
  | { readonly type: "failed"; readonly error: HotspareError; readonly skipped: readonly SkippedCheckpoint[] };

/** SQLite has no larger databases, so a manifest that declares more is damaged. */
const MAX_DATABASE_BYTES = 2 ** 48;
/** Maximum number of listings, if checkpoints disappear because retention deletes them. */
const MAX_LISTINGS = 8;
const SYNC_BYTES = 16 * 1024 * 1024;

/** @throws the signal's reason */
export async function restoreCheckpoint(options: RestoreOptions): Promise<RestoreResult> {
  assert(!existsSync(options.file), "a restore goes into a file that is absent before");
  const tried = new Map<string, SkippedCheckpoint>();
  const vanished = new Set<string>();
  try {
    for (let listings = 0; listings < MAX_LISTINGS; listings += 1) {
      const result = await tryListed(options, tried, vanished);
      if (result !== "vanished") return result;
    }
    return failed(options, "checkpoints were deleted before they could be read", tried);
  } catch (error) {
    rmSync(options.file, { force: true });
    options.signal?.throwIfAborted();
    if (isHotspareError(error)) return { type: "failed", error, skipped: [...tried.values()] };
    return failed(options, reasonOf(error), tried, error);
  }
}

/**
 * Tries the listed checkpoints. `vanished`: a listed checkpoint has disappeared. If the same one disappears twice the
 * listing is stale, and the next one is tried.
 */
async function tryListed(
  options: RestoreOptions,
  tried: Map<string, SkippedCheckpoint>,
  vanished: Set<string>,
): Promise<RestoreResult | "vanished"> {
  const ids = await wanted(options);
  for (const id of ids) {
    const key = `${id.slot}-${id.stateHash}`;
    if (tried.has(key)) continue;
    options.signal?.throwIfAborted();
    const attempt = await tryOne(options, id);
    if (attempt.type === "restored") return { ...attempt, skipped: [...tried.values()] };
    if (attempt.type === "vanished" && !vanished.has(key)) {
      vanished.add(key);
      return "vanished";
    }
    tried.set(key, { id, error: attempt.type === "vanished" ? missing(options, id) : attempt.error });
  }
  const [newest] = tried.values();
  if (!newest) return { type: "none" };
  return { type: "failed", error: newest.error, skipped: [...tried.values()] };
}

/** Syncs the folder of the listed checkpoints before they are used. */
async function wanted({ vault, pool, atLeastSlot, only }: RestoreOptions): Promise<readonly CheckpointId[]> {
  const ids = await listCheckpoints(vault, pool);
  if (ids.length > 0) await vault.sync(checkpointsFolder(pool));
  return ids.filter(
    ({ slot, stateHash }) =>
      slot >= (atLeastSlot ?? 0) && (!only || (slot === only.slot && stateHash === only.stateHash)),
  );
}

type Attempt =
  | { readonly type: "restored"; readonly file: string; readonly head: Head; readonly manifest: Manifest }
  | { readonly type: "vanished" }
  | { readonly type: "unusable"; readonly error: HotspareError };

async function tryOne(options: RestoreOptions, id: CheckpointId): Promise<Attempt> {
  try {
    const read = await readManifest(options.vault, options.pool, id);
    if (read.type === "absent") return { type: "vanished" };
    if (read.type === "damaged") return { type: "unusable", error: read.error };
    return await tryImage(options, id, read);
  } catch (error) {
    rmSync(options.file, { force: true });
    options.signal?.throwIfAborted();
    // After an error of the share an older checkpoint may still be readable. After an error of the local disk it would
    // not help.
    if (isHotspareError(error)) return { type: "unusable", error };
    throw error;
  }
}

async function tryImage(
  options: RestoreOptions,
  id: CheckpointId,
  { manifest, head }: { readonly manifest: Manifest; readonly head: Head },
): Promise<Attempt> {
  const refusal = refuse(options, id, manifest);
  if (refusal) return { type: "unusable", error: refusal };
  const read = await fetchImage(options, id, manifest);
  if (read.type === "intact") {
    const found = inspectImage(options.file, "quick");
    if (sameHead(found.head, head)) return { type: "restored", file: options.file, head, manifest };
    rmSync(options.file, { force: true });
    return invalid(options, id, `its image is of slot ${found.head.slot} with hash ${found.head.hash}`);
  }
  rmSync(options.file, { force: true });
  if (read.type === "damaged") return { type: "unusable", error: read.error };
  return (await isListed(options, id)) ? { type: "unusable", error: missing(options, id) } : { type: "vanished" };
}

/** Checks the manifest before the image is read. */
function refuse(options: RestoreOptions, id: CheckpointId, { head, imageBytes }: Manifest): HotspareError | null {
  const { pool, file, origin } = options;
  if (origin && head.origin !== origin) return problem(options, id, `it is of origin ${head.origin}, not ${origin}`);
  const folder = dirname(file);
  const { bsize, bavail } = statfsSync(folder);
  const freeBytes = bsize * bavail;
  if (imageBytes <= freeBytes) return null;
  if (imageBytes > MAX_DATABASE_BYTES) {
    return problem(options, id, `it declares ${imageBytes} bytes, more than the ${freeBytes} free here`);
  }
  const needed = `the checkpoint at slot ${id.slot} needs ${imageBytes} bytes`;
  const reason = `the local disk is full: ${needed}, and ${folder} has ${freeBytes} free`;
  return new HotspareError("HS_RESTORE_FAILED", { pool, reason });
}

async function fetchImage(
  { vault, pool, file, progress, signal, zstd }: RestoreOptions,
  { slot }: CheckpointId,
  manifest: Manifest,
): ReturnType<typeof readImage> {
  const totalBytes = manifest.imageBytes;
  let bytes = 0;
  const fd = openSync(file, "wx");
  const early = new EarlySync(fd);
  try {
    const write = (chunk: Buffer): void => {
      signal?.throwIfAborted();
      for (let at = 0; at < chunk.length;) at += writeSync(fd, chunk, at);
      bytes += chunk.length;
      early.wrote(chunk.length);
      progress?.({ slot, bytes, totalBytes });
    };
    const read = await readImage({ vault, pool, facts: manifest, write, signal, zstd });
    signal?.throwIfAborted();
    if (read.type !== "intact") return read;
    await early.end();
    fsyncSync(fd);
    return read;
  } finally {
    await early.end().catch(() => undefined);
    closeSync(fd);
  }
}

/** Has the disk write the beginning of a file while its rest is inflated. Otherwise all of it would wait for the end. */
class EarlySync {
  readonly #fd: number;
  #bytes = 0;
  #running: Promise<void> | null = null;

  constructor(fd: number) {
    this.#fd = fd;
  }

  wrote(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes < SYNC_BYTES || this.#running !== null) return;
    this.#bytes = 0;
    // A failed one stays, because the system reports a lost write only once.
    this.#running = promisify(fdatasync)(this.#fd).then(() => void (this.#running = null));
    this.#running.catch(() => undefined);
  }

  /** @throws what a sync has thrown */
  async end(): Promise<void> {
    await this.#running;
  }
}

/** Retention deletes the manifest before the image, so a manifest without an image means damage. */
async function isListed({ vault, pool }: RestoreOptions, id: CheckpointId): Promise<boolean> {
  const ids = await listCheckpoints(vault, pool);
  return ids.some(({ slot, stateHash }) => slot === id.slot && stateHash === id.stateHash);
}

const invalid = (options: RestoreOptions, id: CheckpointId, reason: string): Attempt => ({
  type: "unusable",
  error: problem(options, id, reason),
});

const missing = (options: RestoreOptions, id: CheckpointId): HotspareError =>
  problem(options, id, "it is listed, but missing");

const problem = ({ pool }: RestoreOptions, { slot, stateHash }: CheckpointId, reason: string): HotspareError =>
  new HotspareError("HS_CHECKPOINT_INVALID", { name: checkpointImageName(pool, slot, stateHash), reason });

const failed = (
  { pool }: RestoreOptions,
  reason: string,
  tried: ReadonlyMap<string, SkippedCheckpoint>,
  cause?: unknown,
): RestoreResult => ({
  type: "failed",
  error: new HotspareError("HS_RESTORE_FAILED", { pool, reason }, { cause }),
  skipped: [...tried.values()],
});
