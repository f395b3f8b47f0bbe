/** Finds the last commit of a pool up to a time, by reading some records of its journal. */
import { readManifest } from "../../../shared/formats/checkpoint/read-manifest.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { Head } from "../../../shared/formats/journal/head.ts";
import type { RecordHeader } from "../../../shared/formats/journal/record.ts";
import { servedSince } from "../../../shared/formats/receipt/receipt.ts";
import { readReceipt } from "../../../shared/formats/receipt/read-receipt.ts";
import { lsn, slot, type Lsn } from "../../../shared/position.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { fenceHistory, type HistoricFence } from "./fence-history.ts";
import { listPoolFiles, type PoolFileList } from "./pool-files.ts";
import { termAfter, wrongClocks, type PastTerm } from "./past-terms.ts";

export interface PastCommit {
  readonly lsn: Lsn;
  /** When it was made, by the clock of the host that made it. */
  readonly wallMs: number;
  /** Clocks that were wrong, so that another commit may be the wanted one. */
  readonly wrongClocks: readonly string[];
  /** The commit that was meant if the clocks of the later terms were right; `null`: it is the same one. */
  readonly later: Pick<PastCommit, "lsn" | "wallMs"> | null;
}

export interface PastOptions {
  readonly vault: Vault;
  readonly pool: PoolId;
  readonly atMs: number;
  readonly nowMs: number;
}

/** A term, with what its log time means. */
interface DatedTerm extends PastTerm {
  readonly dateOf: (logTimeMs: number) => number;
  readonly hasCommits: boolean;
}

/** @throws {HotspareError} HS_USAGE if that time cannot be restored; HS_RECORD_…, HS_VAULT_IO */
export async function findPastCommit(options: PastOptions): Promise<PastCommit> {
  return await new PastCommits(options).find();
}

/** Returns the newest commit; `null`: the pool has none. @throws as `findPastCommit` */
export async function findLastCommit(options: Omit<PastOptions, "atMs">): Promise<PastCommit | null> {
  try {
    // Clocks of hosts may be ahead of this one.
    return await findPastCommit({ ...options, atMs: Number.MAX_SAFE_INTEGER });
  } catch (error) {
    if (isHotspareError(error) && error.code === "HS_USAGE") return null;
    throw error;
  }
}

/** Returns the first time that can be restored, to the second; `null`: the pool has no commit. @throws as `findPastCommit` */
export async function findFirstMs(options: Omit<PastOptions, "atMs">): Promise<number | null> {
  return await new PastCommits({ ...options, atMs: 0 }).firstMs();
}

class PastCommits {
  readonly #options: PastOptions;
  readonly #reader: JournalReader;

  constructor(options: PastOptions) {
    this.#options = options;
    this.#reader = new JournalReader(options.vault, options.pool);
  }

  async find(): Promise<PastCommit> {
    const { vault, pool, atMs, nowMs } = this.#options;
    const files = await listPoolFiles(vault, pool);
    const oldest = await this.#oldestCheckpoint(files);
    const terms = await this.#terms(files, oldest);
    const dated = withoutIdleWrong(terms, nowMs);
    const after = termAfter(dated, atMs);
    const last = after === null ? (terms.at(-1)?.to ?? 0) : await this.#lastUntil(after, oldest);
    const found = await this.#commitAt(last, terms, oldest);
    if (found === null) throw await this.#tooEarly(terms, oldest);
    const wrong = wrongClocks(dated, nowMs);
    const later = wrong.length === 0 ? null : await this.#newestUntil(dated, oldest);
    return { ...found, wrongClocks: wrong, later: later !== null && later.lsn > found.lsn ? later : null };
  }

  async firstMs(): Promise<number | null> {
    const { vault, pool } = this.#options;
    const files = await listPoolFiles(vault, pool);
    const oldest = await this.#oldestCheckpoint(files);
    return await this.#firstIn(await this.#terms(files, oldest), oldest);
  }

  /** Believes the clock of the newest term that began before the wanted time. */
  async #newestUntil(
    terms: readonly DatedTerm[],
    oldest: Head | null,
  ): Promise<Pick<PastCommit, "lsn" | "wallMs"> | null> {
    const term = terms.findLast(({ fromMs }) => fromMs <= this.#options.atMs);
    return term === undefined ? null : await this.#commitAt(await this.#lastUntil(term, oldest), terms, oldest);
  }

  /** Returns the oldest one after which no record is missing; `null`: the journal is there from its beginning. */
  async #oldestCheckpoint({ checkpoints, slots }: PoolFileList): Promise<Head | null> {
    const { vault, pool } = this.#options;
    const first = slots.findLast((at, index) => slots[index - 1] !== at - 1) ?? 0;
    if (first === 1) return null;
    for (const id of checkpoints.toReversed()) {
      if (id.slot < first - 1) continue;
      const read = await readManifest(vault, pool, id);
      if (read.type === "manifest") return read.head;
    }
    return null;
  }

  /** Returns the terms since the oldest state that can be restored, the oldest first. */
  async #terms({ slots }: PoolFileList, oldest: Head | null): Promise<readonly DatedTerm[]> {
    const { fences, broken } = await fenceHistory(this.#options);
    const valid = fences.filter(({ isVoid }) => !isVoid).toReversed();
    const from = oldest?.slot ?? 1;
    const needed = valid.filter((_, index) => (valid[index + 1]?.slot ?? Number.POSITIVE_INFINITY) > from);
    if (broken !== null && (needed[0]?.slot ?? Number.POSITIVE_INFINITY) > from) throw broken;
    const newest = Math.max(from, ...slots.slice(-1));
    const terms: DatedTerm[] = [];
    for (const [index, fence] of needed.entries()) {
      const next = needed[index + 1];
      const end = next === undefined ? newest : Math.min(next.slot, next.givesUpFrom ?? next.slot) - 1;
      if (end >= Math.max(fence.slot, from)) terms.push(await this.#term(fence, { from, end, oldest }));
    }
    return terms;
  }

  async #term(
    fence: HistoricFence,
    { from, end, oldest }: { readonly from: number; readonly end: number; readonly oldest: Head | null },
  ): Promise<DatedTerm> {
    const { vault, pool } = this.#options;
    const found = await readReceipt({ vault, pool, fence });
    const receipt = found.type === "receipt" ? found.receipt : null;
    const logTimeMs = receipt?.logTimeMs ?? (await this.#read(fence.slot)).logTimeMs;
    const beganMs = receipt === null ? fence.wallMs : servedSince(receipt);
    // Rounded up, so that a commit is found at the time that is shown for it.
    const dateOf = (ms: number): number => Math.ceil(beganMs + ms - logTimeMs);
    const first = Math.max(from, fence.slot);
    // The oldest checkpoint stands for all commits before it.
    const headerAt = async (at: number): Promise<Pick<RecordHeader, "logTimeMs" | "commits"> & { firstLsn: number }> =>
      at === oldest?.slot ? { logTimeMs: oldest.logTimeMs, firstLsn: 1, commits: oldest.lsn } : await this.#read(at);
    const [begin, last] = [await headerAt(first), await headerAt(end)];
    const { epoch, owner } = fence;
    const span = { from: first, to: end, fromMs: dateOf(begin.logTimeMs), toMs: dateOf(last.logTimeMs) };
    return { epoch, owner, ...span, dateOf, hasCommits: last.firstLsn + last.commits > begin.firstLsn };
  }

  /** Returns the last record until the wanted time. The term is the first with a later one. */
  async #lastUntil({ from, to, dateOf }: DatedTerm, oldest: Head | null): Promise<number> {
    // Records up to `low` are not later than the wanted time, and those from `high` on are.
    let [low, high] = [from - 1, to];
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      const logTimeMs = middle === oldest?.slot ? oldest.logTimeMs : (await this.#read(middle)).logTimeMs;
      if (dateOf(logTimeMs) > this.#options.atMs) high = middle;
      else low = middle;
    }
    return low;
  }

  /** Returns the last commit up to that record; `null`: none can be restored. */
  async #commitAt(
    last: number,
    terms: readonly DatedTerm[],
    oldest: Head | null,
  ): Promise<Pick<PastCommit, "lsn" | "wallMs"> | null> {
    for (const { from, to, dateOf } of terms.toReversed())
      for (let at = Math.min(to, last); at >= from; at -= 1) {
        if (at === oldest?.slot) return oldest.lsn === 0 ? null : { lsn: oldest.lsn, wallMs: dateOf(oldest.logTimeMs) };
        const { firstLsn, commits, logTimeMs } = await this.#read(at);
        if (commits > 0) return { lsn: lsn(firstLsn + commits - 1), wallMs: dateOf(logTimeMs) };
      }
    return null;
  }

  async #tooEarly(terms: readonly DatedTerm[], oldest: Head | null): Promise<HotspareError> {
    const { pool, atMs } = this.#options;
    const asked = `pool ${pool} cannot be restored as it was at ${formatTime(atMs)}`;
    const firstMs = await this.#firstIn(terms, oldest);
    const reason =
      firstMs === null
        ? `${asked}: it has no commit yet`
        : `${asked}, but from ${formatTime(firstMs)} on. A backup may go further back (--from)`;
    return new HotspareError("HS_USAGE", { reason });
  }

  /** Returns the time of the first commit. */
  async #firstIn(terms: readonly DatedTerm[], oldest: Head | null): Promise<number | null> {
    for (const { from, to, dateOf } of terms)
      for (let at = from; at <= to; at += 1) {
        const isOldest = at === oldest?.slot && oldest.lsn > 0;
        const { commits, logTimeMs } = isOldest ? { commits: 1, logTimeMs: oldest.logTimeMs } : await this.#read(at);
        if (commits === 0) continue;
        // To the next second, so that people can use the time as they see it.
        return Math.ceil(dateOf(logTimeMs) / 1000) * 1000;
      }
    return null;
  }

  async #read(at: number): Promise<RecordHeader> {
    const { pool } = this.#options;
    const found = await this.#reader.find(slot(at));
    if (found.type === "record") return found.sealed.record.header;
    if (found.type === "absent") throw new HotspareError("HS_RECORD_MISSING", { pool, slot: at });
    const reason = "reason" in found ? found.reason : `its format ${found.version} is newer than this program reads`;
    throw new HotspareError("HS_RECORD_INVALID", { name: recordName(pool, slot(at)), reason });
  }
}

/** A host with a wrong clock often hands the pool on before it has committed anything. Such a term dates nothing. */
function withoutIdleWrong(terms: readonly DatedTerm[], nowMs: number): readonly DatedTerm[] {
  const kept: DatedTerm[] = [];
  for (const term of terms) {
    const before = kept.slice(-1);
    const isWrong = wrongClocks([...before, term], nowMs).length > wrongClocks(before, nowMs).length;
    if (term.hasCommits || !isWrong) kept.push(term);
  }
  return kept;
}
