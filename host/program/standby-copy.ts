/** Keeps the data of a program ready on a standby, and notices when somebody has changed the folder there in vain. */
import { sleep } from "../../shared/clock.ts";
import { isHotspareError, reasonOf } from "../../shared/errors.ts";
import { dataFailure } from "../../shared/vault/data-failure.ts";
import { standbyData } from "./data-news.ts";
import type { LeftFolder } from "./data/left-folder.ts";
import type { PublishedFolder } from "./data/published-folder.ts";
import { followInParts } from "./open-folder.ts";
import { NOTICE_MS } from "./process/program-health.ts";
import type { ProgramRunnerOptions } from "./program-runner.ts";

export interface StandbyCopyOptions extends Pick<
  ProgramRunnerOptions,
  "access" | "host" | "data" | "folder" | "isAlone" | "clock" | "log"
> {
  readonly published: PublishedFolder;
  readonly left: LeftFolder;
  /** `false` while this host runs the program, also in advance, and after it has stopped. */
  readonly isWanted: () => boolean;
}

const FOLLOW_MS = 200;
/** A standby tries again so often whether its disk has room by now. */
const FULL_MS = 2000;

export class StandbyCopy {
  readonly #options: StandbyCopyOptions;
  #isFollowing = false;
  #hasLooked = false;
  #notice: { readonly text: string; readonly untilMs: number } | null = null;
  /** Why the disk cannot keep the data of the program. */
  failure: string | null = null;

  constructor(options: StandbyCopyOptions) {
    this.#options = options;
  }

  /** What people should know of a change of the folder; `null`: nothing. */
  get notice(): string | null {
    return this.#notice !== null && this.#options.clock.monotonicMs() < this.#notice.untilMs ? this.#notice.text : null;
  }

  /** This host takes over, and says itself what has become of the change. */
  forget(): void {
    [this.#notice, this.#hasLooked] = [null, true];
  }

  /** Call it after each change of the pool. Never rejects. */
  async follow(): Promise<void> {
    const { access, clock, log, published, data, folder, isWanted } = this.#options;
    if (this.#isFollowing || !isWanted()) return;
    this.#isFollowing = true;
    await sleep(clock, FOLLOW_MS);
    this.#isFollowing = false;
    if (!isWanted() || access.serving) return;
    try {
      await followInParts({ access, clock, published }, isWanted);
      if (published.version > 0) published.holds(data);
      this.failure = null;
      await this.#lookForChanges();
    } catch (error) {
      const failure = dataFailure(error, folder);
      this.failure = isHotspareError(failure) ? failure.message : null;
      // The pool may not change for long.
      if (this.failure !== null) clock.after(FULL_MS, () => void this.follow());
      // The state has no tables yet, or another one replaces it.
      const reason = reasonOf(error).replace(/^no such table: .*/, "this copy of the pool is still empty");
      log.info({ reason }, "the data of the program is not there yet");
    }
  }

  /** Once, because it reads the whole folder. Until another host has taken over, the pool may still take the change. */
  async #lookForChanges(): Promise<void> {
    const { access, host, data, published, left, isAlone, isWanted, clock, log } = this.#options;
    const { fence } = access;
    if (this.#hasLooked || fence === null || fence.owner === host || published.version === 0) return;
    if (fence.epoch <= left.epoch) return;
    this.#hasLooked = true;
    // Another host of this machine changes the same folder.
    if (!(await isAlone())) return;
    const changed = await published.different(data, left.changedSince(fence.epoch + 1, true));
    if (changed.length === 0 || !isWanted()) return;
    const text = standbyData({ data, changed, host });
    this.#notice = { text, untilMs: clock.monotonicMs() + NOTICE_MS };
    log.warn({ reason: text }, "the data of the program was changed from outside");
  }
}
