/**
 * Contents that were stored during this term and may not have an entry yet. Their number is bounded: the oldest ones
 * are given up first, and then removed if no entry names them.
 *
 * A request writes no part that the state has already. It relies on that part, so the cleaner must keep it meanwhile.
 */
import type { Sha256 } from "../../../shared/ids.ts";
import type { ContentObject } from "../../../shared/vault/layout.ts";
import type { DurableContent } from "./content-table.ts";

interface UnreferencedContent {
  readonly whole: DurableContent;
  readonly sinceMs: number;
}

const MOST = 20_000;
/** Long enough for a request to store a content and write its entry. */
const LIFE_MS = 10 * 60_000;

export class UnreferencedContents {
  readonly #contents = new Map<string, UnreferencedContent>();
  /** Objects whose content was stored a second time, or was given up during a write. */
  #duplicates: ContentObject[] = [];
  /** Parts of the requests that still receive or write. */
  readonly #arriving = new Set<readonly Sha256[]>();

  /** Runs `receive`, and keeps each part that it names until it ends. */
  async whileArriving<T>(receive: (keep: (part: Sha256) => void) => Promise<T>): Promise<T> {
    const parts: Sha256[] = [];
    this.#arriving.add(parts);
    try {
      return await receive((part) => void parts.push(part));
    } finally {
      this.#arriving.delete(parts);
    }
  }

  /** Returns the parts that must stay in the state, even if their grace has ended. */
  awaited(): readonly Sha256[] {
    const stored = [...this.#contents.values()].flatMap(({ whole }) => whole.parts);
    return [...[...this.#arriving].flat(), ...stored.flatMap(({ sha256, made }) => (made === null ? [sha256] : []))];
  }

  add(whole: DurableContent, nowMs: number): void {
    const before = this.#contents.get(whole.sha256);
    if (before !== undefined) this.#duplicates.push(...madeOf(before.whole));
    this.#contents.delete(whole.sha256);
    this.#contents.set(whole.sha256, { whole, sinceMs: nowMs });
  }

  /** Adds parts of a failed write, which may or may not have named them. */
  addDuplicates(parts: DurableContent["parts"]): void {
    this.#duplicates.push(...madeOf({ parts }));
  }

  /** Adds the damaged objects that a write replaces by these parts. They would fail each check and copy of the vault. */
  addReplaced(parts: DurableContent["parts"]): void {
    this.#duplicates.push(...parts.flatMap(({ heals }) => heals ?? []));
  }

  find(sha256: string): DurableContent | null {
    return this.#contents.get(sha256)?.whole ?? null;
  }

  /** Returns objects that no write can name after this call. Objects without an entry may be removed. */
  giveUp(nowMs: number): readonly ContentObject[] {
    const given = this.#duplicates;
    this.#duplicates = [];
    for (const [sha256, { whole, sinceMs }] of this.#contents) {
      if (nowMs - sinceMs < LIFE_MS && this.#contents.size <= MOST) break;
      this.#contents.delete(sha256);
      given.push(...madeOf(whole));
    }
    return given;
  }
}

const madeOf = ({ parts }: Pick<DurableContent, "parts">): readonly ContentObject[] =>
  parts.flatMap(({ made }) => (made === null ? [] : [made]));
