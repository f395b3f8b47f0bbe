/**
 * Holds the answers of a program until everything on which they rest is published, in one record with the answers
 * themselves. So a request that is sent again gets its first answer, from a program that knows nothing of keys.
 *
 * A record ends at a *cut*: a moment at which no request is in progress that may have written, except slow ones. Without
 * it a record could have the changes of a request and not its answer. If answers wait and no such moment comes, new
 * requests that may write wait for those in progress. A slow one is named in the record as unanswered: if the host dies
 * before its answer, nobody runs it again, and its client learns that the outcome is unknown.
 *
 * Until the pool has the first data of the program, no request may write. If the host died then, the folder would be the only data, with the
 * changes of requests that are sent again.
 *
 * Nothing here knows files or processes. `mark` says where the program's data is; marks are only equal or not.
 *
 * A gate serves one life of the program. If it closes, nothing that it has not published counts.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";

export interface GateOptions<Answer> {
  /** Where the data of the program is now: another text after each change. */
  readonly mark: () => string;
  /** Whether the pool has the data as it is now. */
  readonly isPublished: boolean;
  /**
   * Called at a cut. Returns `null` if a record may be made now, and otherwise when to ask again: the program is in the middle of
   * a write. If that rejects, the owner closes the gate.
   *
   * @param isAnswered whether a request that wrote has its answer, and no other one is under way
   */
  readonly unfinished: (isAnswered: boolean) => Promise<void> | null;
  /** Makes a record of everything up to the last `mark` durable. Called at once after it, for one record at a time. */
  readonly publish: (record: GateRecord<Answer>) => Promise<void>;
  /** Rejects if another host serves by now. A record proves that by itself. */
  readonly confirm: () => Promise<void>;
  readonly clock: Clock;
}

export interface GateRecord<Answer> {
  readonly answers: readonly { readonly key: string; readonly answer: Answer }[];
  /** Keys of requests whose changes may be in this record, while their answers are not. */
  readonly unanswered: readonly string[];
}

/** A request in progress that may write. */
export interface Writer {
  readonly key: string;
  /** Where the data was when it began. */
  readonly began: string;
  isSlow: boolean;
  isNamed: boolean;
  /** Whether the program has got it. */
  isSent?: true;
  readonly cancel: Cancel;
}

interface Held<Answer> {
  /** `null`: nothing has to be stored for a repetition. */
  readonly key: string | null;
  readonly answer: Answer | null;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface Waiting {
  readonly begin: () => void;
  readonly reject: (error: unknown) => void;
}

/** So many requests that may write run at a time. */
const MAX_WRITERS = 64;
/** Others wait no longer for a request that takes longer. */
const SLOW_MS = 2000;

export class AnswerGate<Answer> {
  readonly #options: GateOptions<Answer>;
  readonly #writers = new Set<Writer>();
  #held: Held<Answer>[] = [];
  #waiting: Waiting[] = [];
  /** What the last record has; `null`: there is none. */
  #published: string | null;
  #isPublishing = false;
  /** The cut lasts until the program has finished a write. */
  #isCutting = false;
  #lastRecord: Promise<void> = Promise.resolve();
  /** Why it is closed. */
  #closed: Error | null = null;

  constructor(options: GateOptions<Answer>) {
    this.#options = options;
    this.#published = options.isPublished ? options.mark() : null;
  }

  /** Whether the program has written what is in no record yet. */
  get isBehind(): boolean {
    return this.#options.mark() !== this.#published;
  }

  get isPublishing(): boolean {
    return this.#isPublishing;
  }

  /** Whether a request that may write is under way. */
  get hasWriters(): boolean {
    return this.#writers.size > 0;
  }

  /** Keys of unanswered requests that the program has got, and that no record names. */
  get sent(): readonly string[] {
    return [...this.#writers].filter(({ isSent, isNamed }) => isSent && !isNamed).map(({ key }) => key);
  }

  /** Resolves when a request that may write may begin. */
  admit(key: string): Promise<Writer> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        const cancel = this.#options.clock.after(SLOW_MS, () => {
          writer.isSlow = true;
          this.#settle();
        });
        const writer: Writer = { key, began: this.#options.mark(), isSlow: false, isNamed: false, cancel };
        this.#writers.add(writer);
        resolve(writer);
      };
      this.#waiting.push({ begin, reject });
      if (this.#published === null && this.#held.length === 0) this.#hold(null, null).catch(() => undefined);
      else this.#settle();
    });
  }

  /**
   * Resolves when the client may have the answer. In the same turn the request ceases to count as a writer and its answer
   * is held: a cut between both would publish its changes without its answer. Returns whether the data has changed since it
   * began.
   */
  async answer(writer: Writer, answer: Answer): Promise<boolean> {
    writer.cancel();
    this.#writers.delete(writer);
    if (this.#closed !== null) throw this.#closed;
    const hasWritten = writer.began !== this.#options.mark();
    if (hasWritten || writer.isNamed) {
      await this.#hold(writer.key, answer);
      return true;
    }
    this.#settle();
    await this.flushed();
    // A host that another one has replaced unnoticed would answer from old data.
    await this.#options.confirm();
    return false;
  }

  /** Resolves when everything that the program has written so far is published. */
  async flushed(): Promise<void> {
    if (this.#closed !== null) throw this.#closed;
    if (this.isBehind || this.#isPublishing) await this.#hold(null, null);
  }

  /** Rejects whatever waits, now and later. Resolves when no record is under way. Idempotent. */
  async close(reason: Error): Promise<void> {
    this.#closed ??= reason;
    for (const { cancel } of this.#writers) cancel();
    this.#settle();
    await this.#lastRecord;
  }

  #hold(key: string | null, answer: Answer | null): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#held.push({ key, answer, resolve, reject });
      this.#settle();
    });
  }

  /** After each change: publishes at a cut, and lets requests begin. */
  #settle(): void {
    if (this.#closed !== null) {
      for (const { reject } of [...this.#held.splice(0), ...this.#waiting.splice(0)]) reject(this.#closed);
      return;
    }
    const slow = [...this.#writers].filter(({ isSlow }) => isSlow);
    const isCut = slow.length === this.#writers.size;
    if (isCut && this.#held.length > 0 && !this.#isPublishing && !this.#isCutting) this.#cut(slow);
    if (this.#isCutting) return;
    // While answers wait for a cut, a new writer would delay it.
    if (this.#held.length > 0 && !isCut && !this.#isPublishing) return;
    if (this.#published === null) return;
    while (this.#waiting.length > 0 && this.#writers.size - slow.length < MAX_WRITERS) this.#waiting.shift()?.begin();
  }

  #cut(slow: readonly Writer[]): void {
    const finished = this.#options.unfinished(slow.length === 0 && this.#held.some(({ key }) => key !== null));
    this.#isCutting = finished !== null;
    if (finished === null) return void (this.#lastRecord = this.#publish(slow));
    const again = (): void => {
      this.#isCutting = false;
      this.#settle();
    };
    finished.then(again, () => undefined);
  }

  async #publish(slow: readonly Writer[]): Promise<void> {
    this.#isPublishing = true;
    const { mark, publish } = this.#options;
    const group = this.#held.splice(0);
    try {
      const to = mark();
      const open = slow.filter(({ isNamed, began }) => !isNamed && began !== to);
      for (const writer of open) writer.isNamed = true;
      const answers = group.flatMap(({ key, answer }) => (key === null || answer === null ? [] : [{ key, answer }]));
      if (to !== this.#published || answers.length > 0)
        await publish({ answers, unanswered: open.map(({ key }) => key) });
      this.#published = to;
      for (const { resolve } of group) resolve();
    } catch (error) {
      // A later record would have the changes of these requests without their answers.
      this.#closed ??= error instanceof Error ? error : new Error(String(error));
      for (const { reject } of group) reject(error);
    }
    this.#isPublishing = false;
    this.#settle();
  }
}
