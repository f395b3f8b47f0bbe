/** Makes one call of many that begin together. Hundreds of idle pools list their journals at the same moments. */
import { assert } from "../../errors.ts";

interface Batch<Asked, Answer> {
  readonly asked: Asked[];
  readonly answers: Promise<readonly Answer[]>;
}

export class GatheredCalls<Asked, Answer extends object> {
  readonly #pause: () => Promise<void>;
  readonly #perform: (asked: readonly Asked[]) => Promise<readonly Answer[]>;
  #batch: Batch<Asked, Answer> | null = null;

  /**
   * @param pause how long a call waits for others
   * @param perform returns the answers in the order of the calls
   */
  constructor(pause: () => Promise<void>, perform: (asked: readonly Asked[]) => Promise<readonly Answer[]>) {
    this.#pause = pause;
    this.#perform = perform;
  }

  /** A call never joins a batch that has begun, so its answer is not older than the call. */
  async ask(one: Asked): Promise<Answer> {
    const { asked, answers } = (this.#batch ??= this.#begin());
    const at = asked.push(one) - 1;
    const answer = (await answers)[at];
    assert(answer !== undefined, "each gathered call has an answer");
    return answer;
  }

  #begin(): Batch<Asked, Answer> {
    const asked: Asked[] = [];
    const answers = this.#pause().then(() => {
      this.#batch = null;
      return this.#perform(asked);
    });
    return { asked, answers };
  }
}
