/**
 * Finds requests that store a file and commit a write, but never call `pool.files.put`. Their clients hear of success, and the
 * file is removed later. This is only a warning: a later request may still name the file.
 */
import type { CallTrace } from "../../../shared/runtime/application-place.ts";

interface Stored {
  readonly trace: CallTrace;
  /** The count of named files at that time. */
  readonly named: number;
  hasWritten: boolean;
}

export class UnnamedFiles {
  /** By the calls of a request. */
  readonly #stored = new WeakMap<object, Stored>();
  /** A write runs in a batch, apart from its request. So each file that any request names counts for all. */
  #named = 0;

  stored(calls: object | null, trace: CallTrace): void {
    if (calls !== null && !this.#stored.has(calls))
      this.#stored.set(calls, { trace, named: this.#named, hasWritten: false });
  }

  named(): void {
    this.#named += 1;
  }

  /** A write of the request has committed now, and is no replay. */
  written(calls: object): void {
    const stored = this.#stored.get(calls);
    if (stored !== undefined) stored.hasWritten = true;
  }

  /** Returns the call of `store` whose file the request has left without a name; `null`: none. */
  find(calls: object): CallTrace | null {
    const stored = this.#stored.get(calls);
    return stored?.hasWritten === true && stored.named === this.#named ? stored.trace : null;
  }
}
