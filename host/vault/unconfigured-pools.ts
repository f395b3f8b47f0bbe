/**
 * Finds pools in the vault that no configuration has, such as one whose id was changed in the file: nobody serves their
 * data. Reads a few files of each, whatever its size.
 */
import type { Config } from "../../shared/config/settings/config.ts";
import { listCheckpoints } from "../../shared/formats/checkpoint/list-checkpoints.ts";
import { readHostStatusFiles } from "../../shared/formats/host-status-file.ts";
import { readManifest } from "../../shared/formats/checkpoint/read-manifest.ts";
import {
  isImportMark,
  isOfServer,
  operationsOf,
  RECORD_ENTRY,
  type RecordHeader,
} from "../../shared/formats/journal/record.ts";
import { decodeReceipt } from "../../shared/formats/receipt/receipt-codec.ts";
import { readReceiptFile } from "../../shared/formats/receipt/read-receipt.ts";
import { servedSince } from "../../shared/formats/receipt/receipt.ts";
import { poolDecisions, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { isHotspareError } from "../../shared/errors.ts";
import { parsePoolId, type PoolId } from "../../shared/ids.ts";
import { effectiveConfig } from "../../shared/live-config/effective-config.ts";
import { epoch, slot, type Slot } from "../../shared/position.ts";
import { journalFolder, parseNumber, poolsFolder, receiptName, shardFolder } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { HostStatusFile } from "../../shared/wire/host-status.ts";
import { JournalReader } from "./journal-reader.ts";

export interface UnconfiguredPool {
  readonly pool: PoolId;
  /** Number of records that it ever had. */
  readonly records: number;
  /** Size of the state in its newest checkpoint; `null`: there is none. */
  readonly stateBytes: number | null;
  /** When a host served it for the first time, by that host's clock; `null`: unknown. */
  readonly beganMs: number | null;
  /** When its last record was written, by the clock of its last primary; `null`: unknown. */
  readonly writtenMs: number | null;
  /** Whether somebody has written to it. Nobody misses a pool that only ever had its schema. */
  readonly hasData: boolean;
  /** How many writes it has had; `null`: unknown. */
  readonly writes: number | null;
  /** It ran an existing server, whose state is a folder. `writes` then also counts commits that no client has caused. */
  readonly isServer?: true;
  /** It began with `hotspare import`. `writes` then also counts the commits of that, and any numbers that it skipped. */
  readonly isImported?: true;
  /** It has neither its first record nor a checkpoint, so nothing can be restored. A copy writes those last. */
  readonly isPartial?: true;
}

/** The first primary writes the schema in one commit. */
const SCHEMA_COMMITS = 1;
/** Returns how many writes of clients a pool has had after this commit. */
export const writesAt = (lsn: number): number => Math.max(0, lsn - SCHEMA_COMMITS);

/** A pool with more records counts as one with data, because each of them costs a request. */
const MAX_IDLE_RECORDS = 64;
/** Largest number of pools to look at. */
const MAX_LOOKS = 256;
/** A host has ended if its status is so much older than the newest one. The clocks of hosts may differ by less. */
const ENDED_MS = 10 * 60_000;
/** The same for a host that gives no other sign of life either. */
const SILENT_ENDED_MS = 15_000;

/** Returns whether the host that wrote this status is known to be silent. */
type IsSilent = (status: HostStatusFile) => boolean;

/** Returns the pools that a copy of the file and the decisions have, and those that operators forgot on purpose. */
export const knownPools = (file: Config, decisions: Decisions): readonly PoolId[] => [
  ...effectiveConfig(file, decisions).pools.map(({ id }) => id),
  ...poolDecisions(decisions).forgotten.map(parsePoolId),
];

export interface UnknownPools {
  readonly found: readonly UnconfiguredPool[];
  /** Pools that a running host has: its copy of the configuration names them, and it may serve them right now. */
  readonly opened: readonly PoolId[];
}

/**
 * @param known those of `knownPools`. @param silent hosts that do not answer.
 * @throws {HotspareError} HS_VAULT_IO
 */
export const unconfiguredPools = async (
  vault: Vault,
  known: readonly PoolId[],
  silent: readonly string[] = [],
): Promise<readonly UnconfiguredPool[]> =>
  (await lookForPools(vault, known, ({ host }) => silent.includes(host))).found;

/** @throws {HotspareError} HS_VAULT_IO */
export async function lookForPools(vault: Vault, known: readonly PoolId[], isSilent: IsSilent): Promise<UnknownPools> {
  const unknown = (await listPools(vault)).filter((pool) => !known.includes(pool));
  const opened = unknown.length === 0 ? [] : await openedPools(vault, isSilent);
  const others = unknown.filter((pool) => !opened.includes(pool));
  const found: (UnconfiguredPool | null)[] = [];
  for (const pool of others.slice(0, MAX_LOOKS)) found.push(await describePool(vault, pool));
  return { found: found.filter((pool) => pool !== null), opened: unknown.filter((pool) => opened.includes(pool)) };
}

async function openedPools(vault: Vault, isSilent: IsSilent): Promise<readonly string[]> {
  const hosts = await readHostStatusFiles(vault);
  const newestMs = Math.max(...hosts.map(({ wallMs }) => wallMs));
  return hosts
    .filter((status) => newestMs - status.wallMs < (isSilent(status) ? SILENT_ENDED_MS : ENDED_MS))
    .flatMap(({ pools }) => pools.map(({ pool }) => pool));
}

/** Returns the pools that have a folder in the vault. */
export async function listPools(vault: Pick<Vault, "list">): Promise<readonly PoolId[]> {
  return (await vault.list(poolsFolder)).flatMap((name) => poolNamed(name) ?? []);
}

function poolNamed(name: string): PoolId | null {
  try {
    return parsePoolId(name);
  } catch (error) {
    if (isHotspareError(error)) return null; // Any other folder is not a pool.
    throw error;
  }
}

/** Returns `null` for a pool that nobody has ever served. @throws {HotspareError} HS_VAULT_IO */
export async function describePool(vault: Vault, pool: PoolId): Promise<UnconfiguredPool | null> {
  const [checkpoint] = await listCheckpoints(vault, pool);
  const read = checkpoint && (await readManifest(vault, pool, checkpoint));
  const manifest = read?.type === "manifest" ? read.manifest : null;
  const last = await lastSlot(vault, pool);
  if (last === null) return null;
  const newest = await new JournalReader(vault, pool).find(last);
  const header = newest.type === "record" ? newest.sealed.record.header : null;
  const writtenMs = (header && (await writtenAt(vault, pool, header))) ?? manifest?.wallMs ?? null;
  const first = await new JournalReader(vault, pool).find(slot(1));
  const fence = first.type === "record" && first.sealed.record.kind === "fence" ? first.sealed.record.fence : null;
  const writes = header === null ? null : await writesUpTo(header, new JournalReader(vault, pool));
  const stateBytes = manifest?.imageBytes ?? null;
  const found = { pool, records: last, stateBytes, beganMs: fence?.wallMs ?? null, writtenMs, hasData: writes !== 0 };
  return {
    ...found,
    writes,
    ...((manifest ?? fence)?.schema.some(isOfServer) && { isServer: true }),
    ...(fence?.schema.some(isImportMark) && { isImported: true }),
    ...(first.type === "absent" && checkpoint === undefined && { isPartial: true }),
  };
}

/** Later versions of an application commit their schema entries, too. A pool that has had nothing else has no data. */
async function writesUpTo(last: RecordHeader, reader: JournalReader): Promise<number> {
  const writes = writesAt(last.firstLsn + last.commits - 1);
  if (writes === 0 || last.slot > MAX_IDLE_RECORDS) return writes;
  for (let at: number = last.slot; at > 0; at -= 1) {
    const found = await reader.find(slot(at));
    if (found.type !== "record") return writes;
    const { record } = found.sealed;
    const hasEntry = operationsOf(record).some((one) => one.type === "sql" && one.sql === RECORD_ENTRY);
    if (record.header.commits > (hasEntry ? 1 : 0)) return writes;
  }
  return 0;
}

async function lastSlot(vault: Vault, pool: PoolId): Promise<Slot | null> {
  const last = (names: readonly string[]): number | null =>
    names.flatMap((name) => parseNumber(name) ?? []).at(-1) ?? null;
  const shard = last(await vault.list(journalFolder(pool)));
  const found = shard === null ? null : last(await vault.list(shardFolder(pool, shard)));
  return found === null ? null : slot(found);
}

/** Log time stands still during a takeover, so it counts from the receipt's clock. Without one it counts from the fence's. */
async function writtenAt(vault: Vault, pool: PoolId, header: RecordHeader): Promise<number | null> {
  const reader = new JournalReader(vault, pool);
  const receipt = await readReceiptFile(vault, receiptName(pool, epoch(header.epoch)), decodeReceipt);
  const began = await reader.find(receipt.type === "receipt" ? slot(receipt.receipt.fence.slot) : header.slot);
  if (began.type !== "record" || began.sealed.record.kind !== "fence") return null;
  const { fence, header: first } = began.sealed.record;
  if (receipt.type !== "receipt") return fence.wallMs + header.logTimeMs - first.logTimeMs;
  return servedSince(receipt.receipt) + header.logTimeMs - (receipt.receipt.logTimeMs ?? first.logTimeMs);
}
