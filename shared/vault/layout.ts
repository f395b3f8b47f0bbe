/**
 * Builds all names inside a vault, from checked ids and numbers only. No other file does. Numbers have 16 digits, so
 * that names sort like numbers; `docs/formats.md` has the table.
 */
import type { Brand, NodeId, PoolId, Sha256 } from "../ids.ts";
import { epoch, lsn, slot, type Epoch, type Lsn, type Slot } from "../position.ts";

/** A file's path relative to the vault's root, with `/`. */
export type VaultName = Brand<string, "VaultName">;
/** A folder's path relative to the vault's root, with `/` but without one at the end. */
export type VaultFolder = Brand<string, "VaultFolder">;

/** Number of records in each folder of the journal, which limits the size of folders. */
export const SHARD_SLOTS = 4096;

const DIGITS = 16;
const NUMBER = /^\d{16}$/;
const RECEIPT = /^(\d{16})(-end)?\.json$/;
const CONTENT = /^([0-9a-f]{64})-(\d{16})-(\d{16})$/;
const LARGE_COMMIT = /^(\d{16})\.json$/;
const CHECKPOINT = /^(\d{16})-([0-9a-f]{64})\.json$/;

const pad = (value: number): string => String(value).padStart(DIGITS, "0");

export const clusterFileName = "cluster.json" as VaultName;
export const hostsFolder = "hosts" as VaultFolder;
export const poolsFolder = "pools" as VaultFolder;
export const revisionsFolder = "revisions" as VaultFolder;
export const temporaryFolder = "tmp" as VaultFolder;

/** The ids of keys with which a vault was encrypted later than at its beginning. */
export const vaultKeysFolder = "keys" as VaultFolder;
export const vaultKeyName = (id: string): VaultName => `${vaultKeysFolder}/${id}` as VaultName;

/** Returns the name of a temporary file for a probe; `token` is random, in hex. */
export const temporaryName = (token: string): VaultName => `${temporaryFolder}/${token}` as VaultName;

export const hostStatusFileName = (host: NodeId): VaultName => `hosts/${host}.json` as VaultName;
export const probeName = (host: NodeId): VaultName => `hosts/${host}.probe` as VaultName;
export const refusedHostName = (host: NodeId): VaultName => `hosts/${host}.refused` as VaultName;

export const revisionName = (number: number): VaultName => `${revisionsFolder}/${pad(number)}` as VaultName;

export const drillsFolder = "drills" as VaultFolder;
export const drillName = (number: number): VaultName => `${drillsFolder}/${pad(number)}` as VaultName;
export const drillEndName = (number: number): VaultName => `${drillName(number)}-end` as VaultName;

/** A list of the disks that vote, for a vault on the disks of members. */
export const memberConfigurationName = (number: number): VaultName => `members/${pad(number)}` as VaultName;

/** Remembers places for backups by the hashes of their names. */
export const backupPlacesFolder = "backups" as VaultFolder;
export const backupPlaceName = (place: Sha256): VaultName => `${backupPlacesFolder}/${place}.json` as VaultName;

export const poolFolder = (pool: PoolId): VaultFolder => `${poolsFolder}/${pool}` as VaultFolder;
export const journalFolder = (pool: PoolId): VaultFolder => `pools/${pool}/journal` as VaultFolder;
export const shardOf = (at: Slot): number => Math.floor(at / SHARD_SLOTS);
export const shardFolder = (pool: PoolId, shard: number): VaultFolder =>
  `${journalFolder(pool)}/${pad(shard)}` as VaultFolder;
export const recordFolder = (pool: PoolId, at: Slot): VaultFolder => shardFolder(pool, shardOf(at));
export const recordName = (pool: PoolId, at: Slot): VaultName => `${recordFolder(pool, at)}/${pad(at)}` as VaultName;
/** The record at a slot, and the later ones of its folder. */
export const recordsFrom = (pool: PoolId, at: Slot): { readonly folder: VaultFolder; readonly from: string } => ({
  folder: recordFolder(pool, at),
  from: pad(at),
});

export const checkpointsFolder = (pool: PoolId): VaultFolder => `pools/${pool}/checkpoints` as VaultFolder;
export const checkpointImageName = (pool: PoolId, at: Slot, stateHash: Sha256): VaultName =>
  `${checkpointsFolder(pool)}/${pad(at)}-${stateHash}.zst` as VaultName;
export const checkpointManifestName = (pool: PoolId, at: Slot, stateHash: Sha256): VaultName =>
  `${checkpointsFolder(pool)}/${pad(at)}-${stateHash}.json` as VaultName;

export const receiptsFolder = (pool: PoolId): VaultFolder => `pools/${pool}/receipts` as VaultFolder;
export const receiptName = (pool: PoolId, of: Epoch): VaultName =>
  `${receiptsFolder(pool)}/${pad(of)}.json` as VaultName;

export const termEndName = (pool: PoolId, of: Epoch): VaultName =>
  `${receiptsFolder(pool)}/${pad(of)}-end.json` as VaultName;

/** Commits that changed much more than usual, for people. */
export const largeCommitsFolder = (pool: PoolId): VaultFolder => `pools/${pool}/large` as VaultFolder;
export const largeCommitName = (pool: PoolId, at: Lsn): VaultName =>
  `${largeCommitsFolder(pool)}/${pad(at)}.json` as VaultName;

/**
 * One object of the file store: up to 8 MiB with this SHA-256. Its name contains the term that created it and a random
 * number, so that no name is ever used twice, and a host that slept cannot bring back deleted contents.
 */
export interface ContentObject {
  readonly sha256: Sha256;
  readonly epoch: Epoch;
  readonly number: number;
}

export const filesFolder = (pool: PoolId): VaultFolder => `pools/${pool}/files` as VaultFolder;
export const contentFolder = (pool: PoolId, sha256: Sha256): VaultFolder =>
  `${filesFolder(pool)}/${sha256.slice(0, 2)}` as VaultFolder;
export const contentName = (pool: PoolId, { sha256, epoch: of, number }: ContentObject): VaultName =>
  `${contentFolder(pool, sha256)}/${sha256}-${pad(of)}-${pad(number)}` as VaultName;

/** Returns `null` for any other file. */
export function parseContentName(name: string): ContentObject | null {
  const match = CONTENT.exec(name);
  if (!match?.[1]) return null;
  return { sha256: match[1] as Sha256, epoch: epoch(Number(match[2])), number: Number(match[3]) };
}

/** Returns whether a listed receipt is for the beginning or the end of a term. `null` for any other file. */
export function parseReceiptName(name: string): { readonly epoch: Epoch; readonly of: "begin" | "end" } | null {
  const match = RECEIPT.exec(name);
  return match ? { epoch: epoch(Number(match[1])), of: match[2] ? "end" : "begin" } : null;
}

/** Returns the commit of a listed file; `null` for any other file. */
export function parseLargeCommitName(name: string): Lsn | null {
  const match = LARGE_COMMIT.exec(name);
  return match ? lsn(Number(match[1])) : null;
}

/** Returns the number in a listed folder or record name; `null` for any other file. */
export function parseNumber(name: string): number | null {
  return NUMBER.test(name) ? Number(name) : null;
}

/** Returns the slot and state hash in a listed manifest name; `null` for any other file. */
export function parseManifestName(name: string): { readonly slot: Slot; readonly stateHash: Sha256 } | null {
  const match = CHECKPOINT.exec(name);
  if (!match?.[1] || !match[2]) return null;
  return { slot: slot(Number(match[1])), stateHash: match[2] as Sha256 };
}
