/** Finds changes in the folder of a program. Waits for a new database that the program has locked. */
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { ProgramFolder } from "../data/program-folder.ts";
import type { ProgramHealth } from "../process/program-health.ts";
import { RecentFiles } from "./recent-files.ts";
import { TouchedFiles } from "./touched-files.ts";

export interface FolderScanner {
  /** Call it just before the program gets a request. Rejects if it has to start anew first, with another database. */
  readonly ready: () => Promise<void>;
  /** Finds changes of other files, and new databases. Call it when a request that may write has its answer. */
  readonly scan: () => Promise<void>;
  /** Like `ready`, and scans if the program has changed a file. Call it before a client gets anything else that the program says. */
  readonly scanTouched: () => Promise<void>;
}

export interface FolderScannerOptions {
  readonly clock: Clock;
  readonly health: ProgramHealth;
  readonly signal: AbortSignal;
  /** Throws if another host has the folder by now. A scan may change files. */
  readonly requireOwn?: () => void;
  /** Called before the caller learns of it. */
  readonly onError: (error: unknown) => void;
}

const LOOK_MS = 50;
/** A program may lock a new database for so long, for example while it copies another one into it. */
const LOCKED_MS = 60_000;
const LATE_MS = 2000;

export function folderScanner(
  folder: ProgramFolder,
  { clock, health, signal, requireOwn, onError }: FolderScannerOptions,
): FolderScanner {
  const recent = new RecentFiles(folder, clock);
  const touched = new TouchedFiles(folder, recent);
  const scanNow = (isPatient = false): string | null => {
    requireOwn?.();
    return recent.around(() => folder.scan(isPatient));
  };
  signal.addEventListener("abort", () => touched.close(), { once: true });
  if (signal.aborted) touched.close();
  /** Waits while more and more files vanish, for the folder itself may follow them. */
  const scan = async (): Promise<string | null> => {
    const untilMs = clock.monotonicMs() + LATE_MS;
    let locked = scanNow(true);
    for (; folder.isVanishing && clock.monotonicMs() < untilMs; locked = scanNow(true))
      await sleep(clock, LOOK_MS, signal);
    if (folder.isVanishing) locked = scanNow();
    if (locked === null && folder.lost === null) touched.scanned();
    return locked;
  };
  const look = async (): Promise<void> => {
    const beganMs = clock.monotonicMs();
    for (let locked = await scan(); locked !== null; locked = await scan()) {
      const problem = `the program keeps ${locked} locked. Remove locking_mode=exclusive`;
      if (clock.monotonicMs() - beganMs > LOCKED_MS) throw new Error(problem);
      if (clock.monotonicMs() - beganMs > LATE_MS) health.found(problem, LATE_MS);
      await sleep(clock, LOOK_MS, signal);
    }
    // A program may delete or replace a database just before it closes it.
    for (; folder.lost !== null; scanNow()) {
      if (clock.monotonicMs() - beganMs > LATE_MS)
        throw new Error(
          `somebody has deleted or replaced ${folder.lost} while the program used it. It starts again with the present data`,
        );
      await sleep(clock, LOOK_MS, signal);
    }
  };
  let waiting: Promise<void> | null = null;
  const scanOnce = async (): Promise<void> => {
    // A caller that waits for a lock looks again later, and so finds the changes of this caller, too.
    waiting ??= look().finally(() => (waiting = null));
    await waiting.catch((error: unknown) => {
      onError(error);
      throw error;
    });
  };
  return {
    scan: scanOnce,
    ready: async () => (folder.needsScan ? await scanOnce() : undefined),
    scanTouched: async () => {
      const isReported = await touched.report();
      if (!isReported || folder.needsScan) await scanOnce();
    },
  };
}
