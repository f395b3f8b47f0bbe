/**
 * Reads a pool's journal from the vault: durable listings, and decoded records. The core evaluates the results.
 */
import { reasonOf } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import { slotAfter, type Head } from "../../shared/formats/journal/head.ts";
import { decodeRecord, MAX_RECORD_BYTES } from "../../shared/formats/journal/record-codec.ts";
import type { EncodedRecord } from "../../shared/formats/journal/record.ts";
import { nextSlot, slot, type Slot } from "../../shared/position.ts";
import {
  checkpointsFolder,
  journalFolder,
  parseManifestName,
  parseNumber,
  recordFolder,
  recordName,
  recordsFrom,
  shardFolder,
  shardOf,
  type VaultFolder,
} from "../../shared/vault/layout.ts";
import { listAll } from "../../shared/vault/list-all.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { RecordLookup } from "../core/replica/publish-record.ts";
import type { RecordRange, JournalListing } from "../core/replica/journal-listing.ts";

/** Number of parallel reads: enough to hide the thread's latency, and few enough to limit memory. */
const READS_AT_ONCE = 8;
/**
 * Number of listings of an idle journal after which it is synced nevertheless, so that a share that cannot sync any
 * more is noticed early.
 */
const LISTINGS_PER_SYNC = 16;
/** Members need no sync, and each of the three folders of a whole listing costs a message to each of them. */
const LISTINGS_PER_SYNC_ON_MEMBERS = 128;
/** Number of times that the answer of other hosts replaces a listing, before it is made nevertheless. */
const ANSWERS_PER_LISTING = 300;

/**
 * Asks the other hosts for records after this one. `unsure`: not all of them have answered, so only the vault knows.
 */
export type AskForNews = (after: Slot) => Promise<"news" | "none" | "unsure">;

export interface JournalReaderOptions {
  /** Default: a listing costs nothing, so nobody is asked. */
  readonly askForNews?: AskForNews;
  readonly onMembers?: boolean;
}

export class JournalReader {
  readonly #vault: Vault;
  readonly #pool: PoolId;
  readonly #ask: AskForNews | null;
  readonly #listingsPerSync: number;
  /** Listings since the last sync. The first listing always syncs. */
  #listingsSinceSync = Number.POSITIVE_INFINITY;
  /** Answers of other hosts since the last listing. */
  #answers = 0;

  constructor(vault: Vault, pool: PoolId, { askForNews, onMembers = false }: JournalReaderOptions = {}) {
    this.#vault = vault;
    this.#pool = pool;
    this.#ask = askForNews ?? null;
    this.#listingsPerSync = onMembers ? LISTINGS_PER_SYNC_ON_MEMBERS : LISTINGS_PER_SYNC;
  }

  /**
   * Lists records from `from` on, then checkpoints, then syncs every folder with records. The core relies on that
   * order. Records up to `applied` were durable before this host applied them, so without newer ones no sync is needed,
   * which would cost the share a flush each time. @throws {HotspareError} HS_VAULT_IO
   */
  async list(from: Slot, applied: Slot | null = null): Promise<JournalListing> {
    const first = shardOf(from);
    const parts = [
      { folder: journalFolder(this.#pool) },
      recordsFrom(this.#pool, from),
      { folder: checkpointsFolder(this.#pool) },
    ];
    const [allShards = [], firstNames = [], checkpointNames = []] = await listAll(this.#vault, parts);
    const shards = numbers(allShards).filter((shard) => shard >= first);
    const names = shards.includes(first) ? [...firstNames] : [];
    const others = shards.filter((shard) => shard !== first);
    for (const shard of others) names.push(...(await this.#vault.list(shardFolder(this.#pool, shard))));
    const slots = numbers(names)
      .filter((at) => at >= from)
      .map((at) => slot(at));
    // The first listing of the checkpoints came before the other records.
    const checkpoints = checkpointSlots(
      others.length === 0 ? checkpointNames : await this.#vault.list(checkpointsFolder(this.#pool)),
    );
    this.#listingsSinceSync += 1;
    if (this.#listingsSinceSync > this.#listingsPerSync || slots.some((at) => at > (applied ?? 0)))
      await this.#sync(shards);
    return { slots, checkpoints };
  }

  /**
   * Lists a journal in which `applied` was the last record. If its folder shows that record and none after it, there is
   * no news, and the other folders need no listing. From time to time it lists everything anyway. Where a listing costs
   * money, the other hosts are asked first. @throws {HotspareError} HS_VAULT_IO
   */
  async listQuiet(applied: Slot): Promise<JournalListing> {
    if (this.#ask !== null && this.#answers < ANSWERS_PER_LISTING) {
      this.#answers += 1;
      const answer = await this.#ask(applied);
      if (answer === "none") return { slots: [applied], checkpoints: [] };
      if (answer === "news") return await this.#completeNews(applied, await this.#slotsFrom(applied));
    }
    this.#answers = 0;
    if (isLastOfFolder(applied) || this.#listingsSinceSync >= this.#listingsPerSync)
      return await this.list(applied, applied);
    const slots = await this.#slotsFrom(applied);
    if (slots.length !== 1 || slots[0] !== applied) return await this.#completeNews(applied, slots);
    this.#listingsSinceSync += 1;
    return { slots: [applied], checkpoints: [] };
  }

  async #slotsFrom(applied: Slot): Promise<readonly Slot[]> {
    const [names = []] = await listAll(this.#vault, [recordsFrom(this.#pool, applied)]);
    return numbers(names).map((at) => slot(at));
  }

  /**
   * Adds the checkpoints to the slots that the folder of `applied` has just shown. If the next record is among them, and the
   * folder is not full, no other folder says more about it.
   */
  async #completeNews(applied: Slot, slots: readonly Slot[]): Promise<JournalListing> {
    if (!slots.includes(nextSlot(applied)) || slots.some(isLastOfFolder)) return await this.list(applied, applied);
    const checkpoints = checkpointSlots(await this.#vault.list(checkpointsFolder(this.#pool)));
    await this.#sync([shardOf(applied)]);
    return { slots, checkpoints };
  }

  /** Reads the records `from` to `to` in order, up to the first that is missing or invalid. */
  async read(from: Slot, to: Slot): Promise<RecordRange> {
    const records: EncodedRecord[] = [];
    for (let first: number = from; first <= to; first += READS_AT_ONCE) {
      const last = Math.min(first + READS_AT_ONCE - 1, to);
      const wanted = Array.from({ length: last - first + 1 }, (_, index) => slot(first + index));
      for (const found of await Promise.all(wanted.map((at) => this.find(at)))) {
        if (found.type !== "record") return { records, stop: found };
        records.push(found.sealed);
      }
    }
    return { records, stop: null };
  }

  /** Reads the record at one slot. */
  async find(at: Slot): Promise<RecordLookup> {
    try {
      const bytes = await this.#vault.get(recordName(this.#pool, at), { offset: 0, maxBytes: MAX_RECORD_BYTES + 1 });
      if (bytes === null) return { type: "absent" };
      const decoded = decodeRecord(bytes);
      if (decoded.type !== "record") return decoded;
      if (decoded.sealed.record.header.slot === at) return decoded;
      return { type: "invalid", reason: `it contains slot ${decoded.sealed.record.header.slot}` };
    } catch (error) {
      return { type: "unreadable", reason: reasonOf(error) };
    }
  }

  /** Returns the folder in which the record after `head` will appear. */
  folderAfter(head: Head | null): VaultFolder {
    return recordFolder(this.#pool, slotAfter(head));
  }

  sync(at: Slot): Promise<void> {
    return this.#vault.sync(recordFolder(this.#pool, at));
  }

  async #sync(shards: readonly number[]): Promise<void> {
    for (const shard of shards) await this.#vault.sync(shardFolder(this.#pool, shard));
    if (shards.length > 0) await this.#vault.sync(journalFolder(this.#pool));
    this.#listingsSinceSync = 0;
  }
}

const isLastOfFolder = (at: Slot): boolean => shardOf(nextSlot(at)) !== shardOf(at);

const checkpointSlots = (names: readonly string[]): readonly Slot[] =>
  names.flatMap((name) => parseManifestName(name)?.slot ?? []).toSorted((a, b) => a - b);

const numbers = (names: readonly string[]): number[] => names.flatMap((name) => parseNumber(name) ?? []);
