/** The last start of the program on each host, as the pool has it: every host can say how long clients will wait. */
import { reasonOf } from "../../shared/errors.ts";
import type { ProgramStart } from "../../shared/wire/program-report.ts";
import type { ProgramHealth } from "./process/program-health.ts";
import type { ProgramProcess } from "./process/program-process.ts";
import type { ProgramRunnerOptions } from "./program-runner.ts";
import { startsOf, storeStart } from "./tables/program-starts.ts";
import { writeTo } from "./tables/program-tables.ts";
import { keepNotice, storePlace } from "./tables/stored-answers.ts";

type Options = Pick<ProgramRunnerOptions, "access" | "host" | "start" | "log">;

export class KnownStarts {
  readonly #options: Options;
  #starts: readonly ProgramStart[] = [];
  /** What the pool had at the last look. */
  #seen = "";

  constructor(options: Options) {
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
  async remember(ms: number | null, health: ProgramHealth, program: ProgramProcess): Promise<void> {
    const { access, host, start, log } = this.#options;
    const own = health.notice;
    if (ms === null && own === null) return;
    // Standbys that share a machine wait for this before they start the program in advance.
    const place = ms !== null &&
      start === "early" && { epoch: access.fence?.epoch ?? 0, fixedPlace: program.fixedPlace };
    try {
      const { starts, notice } = await writeTo(access, (db, commit) => {
        if (ms !== null) storeStart(db, host, ms);
        if (place) storePlace(db, place);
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
