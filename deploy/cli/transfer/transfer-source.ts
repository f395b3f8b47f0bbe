/**
 * Checks whether a pool of another vault may be copied: reads and verifies everything like `hotspare vault verify`, and
 * requires a release without a successor as last record, which shows that the pool has stopped. Changes nothing there.
 * The operator who exported the pool must make sure that no host serves it later.
 */
import type { CheckpointId } from "../../../shared/formats/checkpoint/manifest-codec.ts";
import { readManifest } from "../../../shared/formats/checkpoint/read-manifest.ts";
import type { ImageFacts } from "../../../shared/formats/checkpoint/read-image.ts";
import { HotspareError, unreachable } from "../../../shared/errors.ts";
import type { Head } from "../../../shared/formats/journal/head.ts";
import type { JournalRecord, EncodedRelease } from "../../../shared/formats/journal/record.ts";
import type { Slot } from "../../../shared/position.ts";
import {
  checkpointsFolder,
  filesFolder,
  journalFolder,
  largeCommitsFolder,
  poolFolder,
  receiptsFolder,
  type ContentObject,
} from "../../../shared/vault/layout.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import { listContents } from "../../../host/app/files/file-contents.ts";
import { listedReceiptName, listReceipts, type ListedReceipt } from "../vault-reader/list-receipts.ts";
import { listPoolFiles } from "../vault-reader/pool-files.ts";
import { verifyPool, type PoolVerification } from "../vault-reader/verify-pool.ts";
import type { FileSource } from "./transfer-file.ts";

export interface SourceOptions extends FileSource {
  readonly progress: (text: string, done: number, total: number) => void;
  readonly signal?: AbortSignal | undefined;
}

export interface SourceCheckpoint {
  readonly id: CheckpointId;
  readonly facts: ImageFacts;
}

/** A stopped pool and its files. */
export interface TransferSource {
  /** The last record, which is a release. */
  readonly head: Head;
  /** Slots of its records, ascending. */
  readonly slots: readonly Slot[];
  /** Contents of its files. */
  readonly contents: readonly ContentObject[];
  /** Newest first. */
  readonly checkpoints: readonly SourceCheckpoint[];
  /** The readable receipts. */
  readonly receipts: readonly ListedReceipt[];
  /** Names of unreadable receipts, which nothing depends on. */
  readonly leftBehind: readonly string[];
  /** Bytes of records, file contents and images. */
  readonly bytes: number;
}

/**
 * @throws {HotspareError} HS_IMPORT_REFUSED if it has not stopped, has unknown contents, or is damaged, with reason and
 * code; HS_VAULT_IO; the signal's reason.
 */
export async function examineSource(options: SourceOptions): Promise<TransferSource> {
  const { vault, place, progress, signal } = options;
  const { pool } = place;
  await requireKnown(options);
  const verified = await verifyPool({ vault, pool, progress, signal });
  const problem = firstProblem(verified);
  if (problem) throw problem.retry ? problem : refused(options, `${problem.message} (${problem.code})`, problem);
  const { head } = verified;
  if (head === null) throw refused(options, "it has no records and no checkpoints");
  if (options.isBackup !== true) await requireRest(options, head);
  const { slots } = await listPoolFiles(vault, pool);
  requireEnd(options, head, slots);
  const checkpoints = await factsOf(options);
  const images = checkpoints.reduce((sum, { facts }) => sum + facts.fileBytes, 0);
  const contents = await listContents(vault, pool);
  const bytes = verified.bytes + verified.contents.bytes + images;
  return { head, slots, contents, checkpoints, ...(await receiptsOf(options, verified)), bytes };
}

/** Prefers a damaged checkpoint to missing records, which are a problem only because of it. */
export const firstProblem = ({ problems }: Pick<PoolVerification, "problems">): HotspareError | null =>
  problems.find(({ code }) => code === "HS_CHECKPOINT_INVALID") ?? problems[0] ?? null;

/** Checks that the pool still ends at the same record. @throws {HotspareError} HS_IMPORT_REFUSED if a host served it meanwhile. */
export async function requireUnchanged(options: SourceOptions, head: Head): Promise<void> {
  const { slots } = await listPoolFiles(options.vault, options.place.pool);
  requireEnd(options, head, slots);
}

/** Rejects unknown folders, because they belong to the pool, too, and this program cannot handle them. Notes on large commits stay behind. */
async function requireKnown(options: SourceOptions): Promise<void> {
  const { vault, place } = options;
  const known: readonly string[] = [
    journalFolder,
    checkpointsFolder,
    receiptsFolder,
    filesFolder,
    largeCommitsFolder,
  ].map((of) => of(place.pool));
  const folder = poolFolder(place.pool);
  const names = (await vault.list(folder)).filter((name) => !name.startsWith("."));
  const unknown = names.find((name) => !known.includes(`${folder}/${name}`));
  if (unknown !== undefined) throw refused(options, `it contains ${unknown}, which this program does not know`);
}

/**
 * Reads only the pool's last record. If it names a successor, that host may still take over.
 * @throws {HotspareError} HS_IMPORT_REFUSED if it is not a release, or is missing.
 */
export async function requireRelease(options: SourceOptions): Promise<EncodedRelease> {
  const { slots } = await listPoolFiles(options.vault, options.place.pool);
  const last = slots.at(-1);
  if (last === undefined) throw refused(options, "it has no record");
  const found = await new JournalReader(options.vault, options.place.pool).find(last);
  if (found.type !== "record") throw refused(options, `its last record, slot ${last}, cannot be read`);
  const { record, ...rest } = found.sealed;
  if (record.kind !== "release") throw served(options, record);
  return { record, ...rest };
}

/** A checkpoint alone does not show that its pool has stopped. */
async function requireRest(options: SourceOptions, head: Head): Promise<void> {
  const found = await new JournalReader(options.vault, options.place.pool).find(head.slot);
  if (found.type !== "record" || found.sealed.hash !== head.hash) {
    throw refused(options, `its last record, slot ${head.slot}, is missing; there is only a checkpoint of it`);
  }
  const { record } = found.sealed;
  if (record.kind !== "release" || (record.release.successor !== null && options.successorIsGone !== true))
    throw served(options, record);
}

function served(options: SourceOptions, last: JournalRecord): HotspareError {
  const { slot: at, owner, epoch } = last.header;
  const what = `its last record, slot ${at}, is ${kindText(last)} of ${owner} in epoch ${epoch}`;
  return refused(options, `${what}. A host may still serve the pool: export it first`);
}

function kindText(record: JournalRecord): string {
  switch (record.kind) {
    case "batch":
      return "a batch";
    case "fence":
      return "a fence";
    case "format":
      return "a format record";
    case "release":
      return `a release in favour of ${record.release.successor}`;
    default:
      return unreachable(record);
  }
}

function requireEnd(options: SourceOptions, head: Head, slots: readonly Slot[]): void {
  const later = slots.find((at) => at > head.slot);
  if (later === undefined) return;
  throw refused(options, `record ${later} appeared after the release at slot ${head.slot}: a host serves the pool`);
}

async function factsOf({ vault, place }: SourceOptions): Promise<readonly SourceCheckpoint[]> {
  const checkpoints: SourceCheckpoint[] = [];
  for (const id of (await listPoolFiles(vault, place.pool)).checkpoints) {
    const read = await readManifest(vault, place.pool, id);
    if (read.type === "damaged") throw read.error;
    if (read.type === "manifest") checkpoints.push({ id, facts: read.manifest });
  }
  return checkpoints;
}

async function receiptsOf(
  { vault, place }: SourceOptions,
  { damagedReceipts }: PoolVerification,
): Promise<Pick<TransferSource, "receipts" | "leftBehind">> {
  const isDamaged = ({ epoch, of }: ListedReceipt): boolean =>
    damagedReceipts.some((damaged) => damaged.epoch === epoch && damaged.of === of);
  const listed = await listReceipts(vault, place.pool);
  return {
    receipts: listed.filter((receipt) => !isDamaged(receipt)),
    leftBehind: listed.filter(isDamaged).map((receipt) => listedReceiptName(place.pool, receipt)),
  };
}

const refused = ({ place, as }: SourceOptions, reason: string, cause?: HotspareError): HotspareError =>
  new HotspareError("HS_IMPORT_REFUSED", { file: place.folder, pool: as, reason }, { cause });
