/**
 * Copies one pool to one place, pass by pass. The backup is a complete history at every moment: the contents of files come
 * before the records that name them, and records in their order.
 *
 * It continues the newest line if the journal does so. After a gap, or if the vault now has another history, it begins a
 * new line and leaves the old one as it is.
 */
import { nextHead, slotAfter, type Head } from "../../shared/formats/journal/head.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import { slot, type Slot } from "../../shared/position.ts";
import { MAX_RECEIPT_BYTES } from "../../shared/formats/receipt/receipt.ts";
import {
  contentFolder,
  parseContentName,
  receiptName,
  receiptsFolder,
  type ContentObject,
  type VaultName,
} from "../../shared/vault/layout.ts";
import { JournalReader } from "../vault/journal-reader.ts";
import { listContents, REST_PER_FOLDER_MS } from "../app/files/file-contents.ts";
import { isBegun, listLines, readLine, type BackupLine } from "./backup-line.ts";
import { lineReceiptsFolder, packName, type LineId } from "./backup-names.ts";
import { createFile, type BackupSource } from "./backup-source.ts";
import { contentKey, copyBase, copyContent, newestBase, type Base } from "./copy-base.ts";
import { listContentNames, readPack } from "./line-vault.ts";
import { contentsIn } from "./record-contents.ts";
import { readBases, removeOld } from "./line-retention.ts";
import { decodePack, encodePack, FULL_PACK_BYTES, MOST_RECORDS, type PackedRecord } from "./pack-codec.ts";

/** Records that are read at once. */
const READS = 8;
const TOKEN_BYTES = 4;
/** Packs of a minute each that become one. */
const MERGED_PACKS = 60;
const JOINED_BYTES = FULL_PACK_BYTES / 2;

interface SmallPack {
  readonly from: Slot;
  readonly to: Slot;
  /** Its contents, so that joining it with others transfers them once. */
  readonly encoded: Buffer;
}

interface OpenLine {
  readonly id: LineId;
  /** Newest first. */
  bases: readonly Base[];
  /** `null`: nothing of the pool is there yet. */
  head: Head | null;
  sinceBase: number;
  /** Keys of the contents of files that it has. */
  contents: Set<string>;
  /** Number of bases when old ones were last removed. */
  tidied: number;
  /** Epoch of the newest term whose receipt it has, or does not wait for any more. */
  dated: number;
  /** Names of the receipts that it has, once they were needed. */
  receipts?: Set<string>;
  /** Epoch of the term whose receipt was not there in the last pass. */
  awaited?: number;
  /** Small packs that this process has made, in order. */
  small: readonly SmallPack[];
}

const bytesOf = (packs: readonly SmallPack[]): number => packs.reduce((sum, { encoded }) => sum + encoded.length, 0);

/** The journal does not go on where the line ends. */
class NewHistory extends Error {}
class Gap extends NewHistory {}

export class PoolBackup {
  readonly #source: BackupSource;
  readonly #pool: PoolId;
  readonly #reader: JournalReader;
  #line: OpenLine | null = null;
  #lateDueMs = Number.NEGATIVE_INFINITY;

  constructor(source: BackupSource, pool: PoolId) {
    this.#source = source;
    this.#pool = pool;
    this.#reader = new JournalReader(source.vault, pool);
  }

  /**
   * Copies everything up to a record that is in history for certain. Returns the slot up to which the pool is backed up.
   * @param keepMs how far back it must be possible to restore, in log time
   * @throws {HotspareError} errors of both places; the signal's reason
   */
  async pass(upTo: Slot, keepMs: number): Promise<Slot> {
    try {
      return await this.#pass(upTo, keepMs);
    } catch (error) {
      const over = error instanceof NewHistory ? this.#line : null;
      this.#line = null;
      if (over === null) throw error;
      // After a gap the vault still has the last record of the line, so the line would be resumed.
      const base = error instanceof Gap ? await newestBase(this.#source, over.id) : null;
      if (base !== null && base.id.slot > (over.head?.slot ?? 0)) this.#line = await this.#beginAfter(over.id);
      return await this.#pass(upTo, keepMs);
    }
  }

  /**
   * Copies contents that the vault lacked when their record or base was copied, and that somebody has put back since. Call it
   * after a pass. It lists all folders of contents, so it rests in proportion to their number.
   */
  async addLateContents(nowMs: number): Promise<void> {
    const line = this.#line;
    if (line === null || nowMs < this.#lateDueMs) return;
    const objects = await listContents(this.#source.vault, this.#pool);
    await this.#copyContents(line, objects);
    const folders = new Set(objects.map(({ sha256 }) => contentFolder(this.#pool, sha256)));
    this.#lateDueMs = nowMs + (folders.size + 1) * REST_PER_FOLDER_MS;
  }

  async #pass(upTo: Slot, keepMs: number): Promise<Slot> {
    // Another host may have a newer history, or the vault an older one.
    if (this.#line?.head && this.#line.head.slot > upTo) this.#line = null;
    // Each request to a bucket costs money.
    if (this.#line?.head?.slot === upTo && this.#line.head.fence.epoch <= this.#line.dated) return upTo;
    const line = (this.#line ??= (await this.#resume()) ?? (await this.#begin()));
    await this.#copyRecords(line, upTo);
    await this.#copyReceipts(line);
    await this.#renewBase(line, keepMs);
    await this.#merge(line);
    // Bases and lines get older all the time, but only a younger base makes them superfluous.
    const before = line.bases.length;
    if (before !== line.tidied) line.bases = await removeOld(this.#source, { ...line, keepMs });
    if (line.bases.length < before) line.contents = await this.#contentsOf(line.id);
    line.tidied = line.bases.length;
    return line.head?.slot ?? slot(0);
  }

  /** Returns the newest line if the journal continues it. */
  async #resume(): Promise<OpenLine | null> {
    const { backup } = this.#source;
    const [id] = await listLines(backup, this.#pool);
    const line = id && (await readLine(backup, id));
    if (!line || !isBegun(line)) return null;
    const bases = await readBases(backup, line);
    const end = await this.#endOf(line, bases);
    if (end === null || !(await this.#goesOnAfter(end.head))) return null;
    return { id: line.id, bases, ...end, contents: await this.#contentsOf(line.id), small: [], tidied: -1, dated: 0 };
  }

  async #contentsOf(id: LineId): Promise<Set<string>> {
    const names = [...(await listContentNames(this.#source.backup, id)).keys()];
    return new Set(names.flatMap((name) => parseContentName(name) ?? []).map(contentKey));
  }

  async #endOf(
    { id, packs }: BackupLine,
    [base]: readonly Base[],
  ): Promise<{ readonly head: Head; readonly sinceBase: number } | null> {
    const last = packs.toSorted((one, other) => other.to - one.to)[0];
    if (last === undefined || last.to <= (base?.head.slot ?? 0)) return base ? { head: base.head, sinceBase: 0 } : null;
    const pack = await readPack(this.#source.backup, packName(id, last));
    return pack && { head: pack.head, sinceBase: pack.sinceBase + pack.fileBytes };
  }

  async #goesOnAfter(head: Head): Promise<boolean> {
    const same = await this.#reader.find(head.slot);
    if (same.type === "record") return same.sealed.hash === head.hash;
    // Cleaning has removed it.
    const next = await this.#reader.find(slotAfter(head));
    return next.type === "record" && nextHead(head, next.sealed).ok;
  }

  /** Returns `null` if another host has begun a newer line already. */
  async #beginAfter({ number }: LineId): Promise<OpenLine | null> {
    const [newest] = await listLines(this.#source.backup, this.#pool);
    const isBehind =
      newest !== undefined && newest.number > number && isBegun(await readLine(this.#source.backup, newest));
    return isBehind ? null : await this.#begin();
  }

  async #begin(): Promise<OpenLine> {
    const { backup, random } = this.#source;
    const [newest] = await listLines(backup, this.#pool);
    const found = newest && (await readLine(backup, newest));
    // An interrupted beginning goes on.
    const isOpen = found !== undefined && !isBegun(found);
    const token = random.bytes(TOKEN_BYTES).toString("hex");
    const id = isOpen ? found.id : { pool: this.#pool, number: (newest?.number ?? 0) + 1, token };
    const line: OpenLine = {
      id,
      bases: [],
      head: null,
      sinceBase: 0,
      contents: new Set(),
      small: [],
      tidied: 0,
      dated: 0,
    };
    const base = await newestBase(this.#source, id);
    if (base !== null) await this.#addBase(line, base);
    else if ((await this.#reader.find(slot(1))).type !== "record")
      throw new HotspareError("HS_POOL_UNSERVED", { pool: this.#pool, reason: "it has no record yet" });
    return line;
  }

  async #addBase(line: OpenLine, base: Base): Promise<void> {
    await copyBase(this.#source, line.id, base, line.contents);
    line.bases = [base, ...line.bases];
    line.head ??= base.head;
    line.sinceBase = 0;
  }

  /**
   * A new base limits how long a restore takes, and how long deleted data stays. It costs a whole image, so it comes when the
   * records since the last one are as large, or when that one is old.
   */
  async #renewBase(line: OpenLine, keepMs: number): Promise<void> {
    const { head } = line;
    const last = line.bases[0];
    if (head === null) return;
    const isOld = head.logTimeMs - (last?.head.logTimeMs ?? 0) >= keepMs;
    if (!isOld && line.sinceBase < (last?.manifest.fileBytes ?? 0)) return;
    const base = await newestBase(this.#source, line.id);
    if (base === null || base.id.slot > head.slot || base.id.slot <= (last?.id.slot ?? 0)) return;
    if (isOld || line.sinceBase >= base.manifest.fileBytes) await this.#addBase(line, base);
  }

  async #copyRecords(line: OpenLine, upTo: Slot): Promise<void> {
    let packed: PackedRecord[] = [];
    let bytes = 0;
    const flush = async (head: Head | null): Promise<void> => {
      if (head !== null && packed.length > 0) await this.#addPack(line, head, packed);
      [packed, bytes] = [[], 0];
    };
    let head = line.head;
    while ((head?.slot ?? 0) < upTo) {
      this.#source.signal.throwIfAborted();
      const from = slotAfter(head);
      const { records, stop } = await this.#reader.read(from, slot(Math.min(from + READS - 1, upTo)));
      for (const sealed of records) {
        const next = nextHead(head, sealed);
        if (!next.ok) throw new NewHistory(next.violation.reason);
        await this.#copyContents(
          line,
          contentsIn(sealed.record) ?? (await listContents(this.#source.vault, this.#pool)),
        );
        packed.push({ at: next.head.slot, bytes: sealed.bytes });
        bytes += sealed.bytes.length;
        head = next.head;
        if (bytes >= FULL_PACK_BYTES || packed.length >= MOST_RECORDS) await flush(head);
      }
      if (stop === null) continue;
      await flush(head);
      if (stop.type === "absent") throw new Gap(`record ${slotAfter(head)} is missing in the pool's journal`);
      const reason = "reason" in stop ? stop.reason : `record ${slotAfter(head)} cannot be read`;
      throw new HotspareError("HS_RECORD_INVALID", { name: String(slotAfter(head)), reason });
    }
    await flush(head);
  }

  /** A primary writes its receipt a moment after it has begun to serve. If the next pass finds none, it died before. */
  async #copyReceipts(line: OpenLine): Promise<void> {
    const newest = line.head?.fence.epoch;
    if (newest === undefined || newest <= line.dated) return;
    const { vault, backup } = this.#source;
    const known = (line.receipts ??= new Set(await backup.list(lineReceiptsFolder(line.id))));
    const oldest = line.bases.at(-1)?.head.fence.epoch ?? 0;
    const isWanted = (name: string): boolean => /^\d+\.json$/.test(name) && Number.parseInt(name, 10) >= oldest;
    for (const name of (await vault.list(receiptsFolder(this.#pool))).filter(isWanted)) {
      if (known.has(name)) continue;
      const range = { offset: 0, maxBytes: MAX_RECEIPT_BYTES };
      const bytes = await vault.get(`${receiptsFolder(this.#pool)}/${name}` as VaultName, range);
      if (bytes !== null) await createFile(backup, `${lineReceiptsFolder(line.id)}/${name}` as VaultName, bytes);
      known.add(name);
    }
    const isThere = known.has(receiptName(this.#pool, newest).split("/").at(-1) ?? "");
    line.dated = isThere || line.awaited === newest ? newest : line.dated;
    line.awaited = newest;
  }

  async #addPack(line: OpenLine, head: Head, packed: readonly PackedRecord[]): Promise<void> {
    const [first] = packed;
    if (first === undefined) return;
    const encoded = await encodePack({ head, sinceBase: line.sinceBase }, packed);
    const range = { from: first.at, to: head.slot };
    await createFile(this.#source.backup, packName(line.id, range), encoded);
    line.head = head;
    line.sinceBase += encoded.length;
    line.small = [...line.small, { ...range, encoded }];
    // Together they are too many bytes for one pack, and for the memory of a host with many pools.
    if (bytesOf(line.small) > JOINED_BYTES) line.small = [];
  }

  async #copyContents(line: OpenLine, objects: readonly ContentObject[]): Promise<void> {
    const base = line.bases[0]?.id.slot ?? 0;
    for (const object of objects) await copyContent(this.#source, { line: line.id, base, object }, line.contents);
  }

  /** A restore would otherwise read a file for each minute. */
  async #merge(line: OpenLine): Promise<void> {
    const { backup } = this.#source;
    if (line.small.length < MERGED_PACKS) return;
    const small = line.small;
    line.small = [];
    const [first, last] = [small[0], small.at(-1)];
    if (first === undefined || last === undefined) return;
    const packs = await Promise.all(small.map((one) => decodePack(packName(line.id, one), one.encoded)));
    const end = packs.at(-1);
    if (end === undefined) return;
    const records = packs.flatMap((pack) => [...pack.records].map(([at, of]) => ({ at, bytes: of })));
    const whole = { from: first.from, to: last.to };
    await createFile(
      backup,
      packName(line.id, whole),
      await encodePack({ ...end, sinceBase: packs[0]?.sinceBase ?? 0 }, records),
    );
    for (const range of small)
      if (range.to !== whole.to || range.from !== whole.from) await backup.remove(packName(line.id, range));
  }
}
