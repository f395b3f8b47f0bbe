/**
 * Calls `run` after this process has read what has arrived by now: at its sockets and pipes, and from its threads.
 * Waits for nothing else, so on a quiet machine `run` follows at once.
 */
import type { Cancel, Clock } from "./clock.ts";

export function afterReading(run: () => void): Cancel {
  // Node.js reads in each turn of its event loop, before `setImmediate` runs. The first turn may have begun before the
  // last message arrived, and what it accepts, such as a connection, only the second one reads.
  let turn = setImmediate(() => {
    turn = setImmediate(run);
  });
  return () => clearImmediate(turn);
}

/** The same for code that also runs in a simulation, whose clock knows when its process has read. */
export const afterReadingOn = (clock: Clock, run: () => void): Cancel =>
  clock.afterReading ? clock.afterReading(run) : afterReading(run);
