/**
 * Limits how long a worker's main thread may be busy. The main thread stores how many looks are left; another thread
 * counts them down, because a busy thread cannot run a timer. It counts looks instead of time, so that a process that was
 * paused continues. Meanwhile it tells the host which job keeps the main thread busy, because that job may be cancelled.
 */
import { writeSync } from "node:fs";
import type { Clock } from "../../../shared/clock.ts";
import { nearestPlace } from "../../../shared/runtime/application-place.ts";
import { killSelf } from "../../../shared/runtime/kill-self.ts";
import { BUSY_JOB, type BusyJob } from "./current-job.ts";
import { sendNotice } from "./worker-notices.ts";
import { Session } from "node:inspector";

export const LOOK_MS = 1000;
/** Places in the shared memory: how many looks are left, and how many the main thread has not answered. */
export const LEFT = 0;
export const UNANSWERED = 1;
/** A main thread that leaves so many looks without an answer is busy. */
const BUSY_LOOKS = 2;
/** After so many the log names the job. Its time limit may be minutes away. */
const LONG_LOOKS = 5;
/** In a thread `process.stderr` belongs to the main thread, which is busy. */
const STANDARD_ERROR = 2;

export class BusyLimit {
  readonly #looks: Int32Array;
  readonly #clock: Clock;
  readonly #ask: () => void;
  /** Names of the jobs that the log has: some compute for long on purpose. */
  readonly #named = new Set<string>();
  #isWatching = false;

  /** @param ask lets the main thread store 0 as `UNANSWERED`. */
  constructor(looks: Int32Array, clock: Clock, ask: () => void) {
    this.#looks = looks;
    this.#clock = clock;
    this.#ask = ask;
  }

  /** Counts down until there is no limit any more. */
  watch(): void {
    if (!this.#isWatching) this.#lookLater();
  }

  #lookLater(): void {
    this.#isWatching = true;
    this.#clock.after(LOOK_MS, () => void this.#look());
  }

  async #look(): Promise<void> {
    const found = Atomics.load(this.#looks, LEFT);
    if (found === 1) this.#end(await findBusyJob(this.#clock));
    if (found > 1 && Atomics.add(this.#looks, UNANSWERED, 1) >= BUSY_LOOKS) {
      const busy = await findBusyJob(this.#clock);
      if (busy?.job !== undefined) sendNotice({ type: "job", ...busy.job, reason: null });
      if (busy !== null && Atomics.load(this.#looks, UNANSWERED) > LONG_LOOKS) this.#name(busy);
    }
    this.#isWatching = false;
    if (found === 0) return;
    this.#ask();
    // The main thread may have set another limit meanwhile.
    Atomics.compareExchange(this.#looks, LEFT, found, found - 1);
    this.#lookLater();
  }

  #name(busy: BusyJob): void {
    const name = busy.job?.name;
    if (name === undefined || this.#named.has(name)) return;
    this.#named.add(name);
    const reason = `job ${name} has made no pause for ${(LONG_LOOKS * LOOK_MS) / 1000} s, and other jobs wait. Is there an endless loop?`;
    sendNotice({ type: "busy", place: nearestPlace(busy), reason });
  }

  #end(busy: BusyJob | null): never {
    const [job, place] = [busy?.job ?? null, nearestPlace(busy)];
    const at = place === null ? "" : ` at ${place}`;
    const what = job === null ? "the process was kept busy" : `job ${job.name} (${job.id}) kept its process busy`;
    const reason = `it kept its process busy beyond its time limit${at}`;
    if (job !== null) sendNotice({ type: "job", ...job, reason });
    // Synchronous, because this process ends now.
    writeSync(STANDARD_ERROR, `Error: ${what} beyond the time limit of a job${at}\n`);
    killSelf();
  }
}

/** Only code in JavaScript can be interrupted for the answer. */
const ANSWER_MS = 500;

/**
 * Asks the main thread, from another thread of the same process, what keeps it busy. Returns `null` if it does not
 * answer.
 */
function findBusyJob(clock: Clock): Promise<BusyJob | null> {
  return new Promise((resolve) => {
    const session = new Session();
    const end = (busy: BusyJob | null): void => {
      cancel();
      session.disconnect();
      resolve(busy);
    };
    const cancel = clock.after(ANSWER_MS, () => end(null));
    try {
      session.connectToMainThread();
      session.post("Runtime.evaluate", { expression: BUSY_JOB, returnByValue: true }, (error, answer) =>
        end(error === null ? ((answer.result.value as BusyJob | undefined) ?? null) : null),
      );
    } catch {
      // A process that is busy must end also if nobody can say why.
      end(null);
    }
  });
}
