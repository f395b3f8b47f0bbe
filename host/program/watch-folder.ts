/** Publishes what a program writes by itself, without a request, and empties its logs while nothing happens. */
import { sleep, type Clock } from "../../shared/clock.ts";
import type { ClosedDatabases } from "./data/closed-databases.ts";
import type { ProgramFolder } from "./data/program-folder.ts";
import type { RunningProgram } from "./running-program.ts";

export interface WatchOptions extends Pick<RunningProgram, "gate" | "scan"> {
  readonly closed: Pick<ClosedDatabases, "complete">;
  readonly clock: Clock;
  /** When the vault last got a part of a large file. */
  readonly largeMs: () => number;
}

const LOOK_MS = 50;
/** The search for changed files takes at most this part of the time. */
const SEARCH_PART = 0.02;
/**
 * While an upload is under way, a growing file goes into the vault so often if no answer waits for it. Each time the vault gets
 * the last part of up to 8 MiB anew.
 */
const GROWING_MS = 5000;

/** Never resolves. Rejects when `signal` is aborted, or the folder cannot be used. */
export async function watchFolder(
  folder: Pick<ProgramFolder, "emptyLogs">,
  { gate, scan, closed, clock, largeMs }: WatchOptions,
  signal: AbortSignal,
): Promise<never> {
  for (let restMs = 0; ;) {
    await sleep(clock, restMs, signal);
    const beganMs = clock.monotonicMs();
    await scan();
    restMs = Math.max(LOOK_MS, (clock.monotonicMs() - beganMs) / SEARCH_PART);
    if (!gate.isPublishing) closed.complete();
    const isGrowing = gate.hasWriters && clock.monotonicMs() - largeMs() < GROWING_MS;
    if (!gate.isBehind) folder.emptyLogs();
    else if (!isGrowing) await gate.flushed();
  }
}
