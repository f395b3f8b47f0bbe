/**
 * Reads and verifies everything that a pool has in the vault: the image of each checkpoint against its manifest, each
 * record and the chain, receipts and file contents. Changes nothing. It is safe while the pool is served: it ignores
 * files that appear meanwhile, and a checkpoint covers those that are deleted meanwhile.
 */
import type { CheckpointId } from "../../../shared/formats/checkpoint/manifest-codec.ts";
import type { Manifest } from "../../../shared/formats/checkpoint/manifest.ts";
import { listCheckpoints } from "../../../shared/formats/checkpoint/list-checkpoints.ts";
import { readImage } from "../../../shared/formats/checkpoint/read-image.ts";
import { readManifest } from "../../../shared/formats/checkpoint/read-manifest.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { Head } from "../../../shared/formats/journal/head.ts";
import type { Slot } from "../../../shared/position.ts";
import { checkpointImageName } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import type { RecordLookup } from "../../../host/core/replica/publish-record.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import { ChainAudit, type ChainReport } from "./chain-audit.ts";
import { listContents, readContent } from "../../../host/app/files/file-contents.ts";
import { fileTables } from "../../../host/app/files/file-tables.ts";
import { damagedReceipts, listReceipts, type DamagedReceipt } from "./list-receipts.ts";
import { listPoolFiles } from "./pool-files.ts";

export interface VerifyOptions {
  readonly vault: Vault;
  readonly pool: PoolId;
  readonly progress?: (what: string, done: number, total: number) => void;
  /** Finds contents of files that the state uses and the vault lacks. Default: nobody looks for them. */
  readonly findMissing?: () => Promise<readonly HotspareError[]>;
  /** Stops between two reads. */
  readonly signal?: AbortSignal | undefined;
}

export interface PoolVerification extends ChainReport {
  readonly pool: PoolId;
  /** Intact checkpoints. */
  readonly checkpoints: readonly { readonly slot: Slot; readonly bytes: number }[];
  /** Contents of files. */
  readonly contents: { readonly objects: number; readonly bytes: number };
  readonly receipts: number;
  /** Not a problem, because nothing depends on a receipt. */
  readonly damagedReceipts: readonly DamagedReceipt[];
}

/** Number of parallel reads. */
const READS = 8;
/** Number of reads before a file counts as damaged. */
const TRIES = 3;

/** @throws {HotspareError} HS_VAULT_IO if the vault cannot even be listed; the signal's reason. */
export async function verifyPool(options: VerifyOptions): Promise<PoolVerification> {
  const { vault, pool } = options;
  const { checkpoints: ids, slots } = await listPoolFiles(vault, pool);
  const { intact, problems } = await verifyCheckpoints(options, ids);
  const audit = new ChainAudit(
    pool,
    intact.map(({ head }) => head),
  );
  let hasFiles = intact.some(({ manifest }) => manifest.schema.includes(fileTables.id));
  await readRecords(options, slots, (at, found) => {
    audit.add(at, found);
    hasFiles ||= schemaOf(found).includes(fileTables.id);
  });
  const chain = audit.finish();
  const checkpoints = intact.map(({ head, manifest }) => ({ slot: head.slot, bytes: manifest.fileBytes }));
  const receipts = await listReceipts(vault, pool);
  const { damaged, ...contents } = await verifyContents(options);
  const missing = hasFiles && chain.problems.length === 0 ? await options.findMissing?.() : [];
  return {
    pool,
    checkpoints,
    ...chain,
    contents,
    receipts: receipts.length,
    damagedReceipts: await damagedReceipts(vault, pool, receipts),
    problems: [...chain.problems, ...problems, ...damaged, ...(missing ?? [])],
  };
}

const schemaOf = (found: RecordLookup): readonly string[] =>
  found.type === "record" && found.sealed.record.kind === "fence" ? found.sealed.record.fence.schema : [];

interface Intact {
  readonly head: Head;
  readonly manifest: Manifest;
}

async function verifyCheckpoints(
  options: VerifyOptions,
  ids: readonly CheckpointId[],
): Promise<{ readonly intact: readonly Intact[]; readonly problems: readonly HotspareError[] }> {
  const intact: Intact[] = [];
  const problems: HotspareError[] = [];
  for (const id of ids.toReversed()) {
    const verdict = await verifyCheckpoint(options, id);
    if (verdict instanceof HotspareError) problems.push(verdict);
    else if (verdict) intact.push(verdict);
  }
  return { intact, problems };
}

/** Returns `null` if it was deleted meanwhile. */
async function verifyCheckpoint(options: VerifyOptions, id: CheckpointId): Promise<Intact | HotspareError | null> {
  const { vault, pool, progress, signal } = options;
  const read = await readManifest(vault, pool, id);
  if (read.type === "absent") return null;
  if (read.type === "damaged") return read.error;
  const { manifest, head } = read;
  let bytes = 0;
  const write = (chunk: Buffer): void => {
    bytes += chunk.length;
    progress?.(`checkpoint at slot ${id.slot} of pool ${pool}`, bytes, manifest.imageBytes);
  };
  const image = await readImage({ vault, pool, facts: manifest, write, signal });
  if (image.type === "intact") return { head, manifest };
  if (image.type === "damaged") return image.error;
  const name = checkpointImageName(pool, id.slot, id.stateHash);
  return (await isListed(options, id))
    ? new HotspareError("HS_CHECKPOINT_INVALID", { name, reason: "its manifest exists, but its image is missing" })
    : null;
}

async function verifyContents({ vault, pool, progress, signal }: VerifyOptions): Promise<{
  readonly objects: number;
  readonly bytes: number;
  readonly damaged: readonly HotspareError[];
}> {
  const listed = await listContents(vault, pool);
  const damaged: HotspareError[] = [];
  let [objects, bytes] = [0, 0];
  for (const [index, object] of listed.entries()) {
    signal?.throwIfAborted();
    progress?.(`files of pool ${pool}`, index, listed.length);
    const found = await readContent(vault, pool, object).catch((error: unknown) => {
      if (!isHotspareError(error)) throw error;
      damaged.push(error);
      return null;
    });
    if (found === null) continue;
    objects += 1;
    bytes += found.length;
  }
  return { objects, bytes, damaged };
}

async function isListed({ vault, pool }: VerifyOptions, id: CheckpointId): Promise<boolean> {
  const ids = await listCheckpoints(vault, pool);
  return ids.some(({ slot, stateHash }) => slot === id.slot && stateHash === id.stateHash);
}

async function readRecords(
  { vault, pool, progress, signal }: VerifyOptions,
  slots: readonly Slot[],
  add: (at: Slot, found: RecordLookup) => void,
): Promise<void> {
  const reader = new JournalReader(vault, pool);
  for (let index = 0; index < slots.length; index += READS) {
    signal?.throwIfAborted();
    const some = slots.slice(index, index + READS);
    const found = await Promise.all(some.map((at) => findFresh(reader, at)));
    for (const [offset, at] of some.entries()) add(at, found[offset] ?? { type: "absent" });
    progress?.(`records of pool ${pool}`, index, slots.length);
  }
}

async function findFresh(reader: JournalReader, at: Slot): Promise<RecordLookup> {
  let found = await reader.find(at);
  for (let tries = 1; tries < TRIES && isDoubtful(found); tries += 1) found = await reader.find(at);
  return found;
}

const isDoubtful = ({ type }: RecordLookup): boolean => type === "invalid" || type === "unreadable";
