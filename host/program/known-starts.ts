/** The last start of the program on each host, as the pool has it: every host can say how long clients will wait. */
import { reasonOf } from "../../shared/errors.ts";
import type { ProgramStart } from "../../shared/wire/program-report.ts";
import type { ProgramHealth } from "./process/program-health.ts";
import type { ProgramRunnerOptions } from "./program-runner.ts";
import { startsOf, storeStart } from "./tables/program-starts.ts";
import { writeTo } from "./tables/program-tables.ts";
import { keepNotice } from "./tables/stored-answers.ts";

export class KnownStarts {
  readonly #options: Pick<ProgramRunnerOptions, "access" | "host" | "log">;
  #starts: readonly ProgramStart[] = [];
  /** What the pool had at the last look. */
  #seen = "";

  constructor(options: Pick<ProgramRunnerOptions, "access" | "host" | "log">) {
    this.#options = options;
  }

  /** The longest first. */
  get all(): ProgramStart[] {
    return [...this.#starts];
  }

  /** Returns whether the program has started on any host since the last call. */
  async hasNew(): Promise<boolean> {
    const starts = await this.#options.access.read({ type: "local" }, startsOf).catch(() => []);
    const before = this.#seen;
    this.#seen = JSON.stringify(starts);
    return this.#seen !== before;
  }

  /**
   * Stores it, and what people should read, because this host may lose the pool before they do.
   * @param ms `null`: the program has not answered yet, and may never do so.
   */
  async remember(ms: number | null, health: ProgramHealth): Promise<void> {
    const { access, host, log } = this.#options;
    const own = health.notice;
    if (ms === null && own === null) return;
    try {
      const { starts, notice } = await writeTo(access, (db, commit) => {
        if (ms !== null) storeStart(db, host, ms);
        return { starts: startsOf(db), notice: keepNotice(db, commit, own) };
      });
      this.#starts = starts;
      // This host may have noticed something else meanwhile.
      if (notice !== null && health.notice?.text === own?.text) health.recall(notice);
    } catch (error) {
      log.info({ reason: reasonOf(error) }, "the pool does not know how long the program took to start");
    }
  }
}
