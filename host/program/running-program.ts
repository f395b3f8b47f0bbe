import { connect } from "node:net";
import { sleep, type Clock } from "../../shared/clock.ts";
import type { AnswerGate } from "./answer-gate.ts";
import type { MisplacedData } from "./process/misplaced-data.ts";
import type { FolderScanner } from "./scan/folder-scanner.ts";
import type { StoredAnswer } from "./tables/stored-answers.ts";

/** The program while it answers. */
export interface RunningProgram extends FolderScanner {
  readonly port: number;
  readonly gate: AnswerGate<StoredAnswer>;
  /** Whether the program ends. A broken connection may be the first sign of that. */
  readonly ends: () => Promise<boolean>;
  /** Notes the answer to a request that may write: whether the data of the program has changed meanwhile. */
  readonly noted: (hasWritten: boolean) => void;
  readonly misplaced: Pick<MisplacedData, "begins" | "find">;
  /** Requests that are under way. */
  readonly requests: Set<Promise<unknown>>;
}

/** A promise that may be rejected while nobody waits for it. */
export function awaited<T = RunningProgram>(): PromiseWithResolvers<T> {
  const made = Promise.withResolvers<T>();
  made.promise.catch(() => undefined);
  return made;
}

/** After a broken connection, the program's shell has so long to notice that the program has ended. */
const END_MS = 500;
const DEAF = "the program still runs, but no longer listens on $PORT, as after a crash under nodemon or node --watch";

/**
 * Returns whether the program ends. The host ends one that no longer listens, because a wrapper may outlive the server.
 *
 * @param end lets the host end it for that reason.
 */
export async function endsSoon(
  { port, ended }: { readonly port: number; readonly ended: Promise<unknown> },
  end: (reason: string) => void,
  clock: Clock,
): Promise<boolean> {
  if (await Promise.race([ended.then(() => true), sleep(clock, END_MS).then(() => false)])) return true;
  if ((await connectionError(port)) !== "ECONNREFUSED") return false;
  end(DEAF);
  await ended;
  return true;
}

/** Returns `null` if a process listens there. One that was killed no longer does when its connections end. */
export const connectionError = (port: number): Promise<string | null> =>
  new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.destroy();
      resolve(null);
    });
    socket.on("error", ({ code = "unknown" }: NodeJS.ErrnoException) => resolve(code));
  });
