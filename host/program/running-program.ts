import { connect } from "node:net";
import { sleep, type Clock } from "../../shared/clock.ts";
import type { AnswerGate } from "./answer-gate.ts";
import type { MisplacedData } from "./process/misplaced-data.ts";
import type { ServerAnswer } from "./process/failed-requests.ts";
import type { ProgramHealth } from "./process/program-health.ts";
import type { ProgramProcess } from "./process/program-process.ts";
import type { FolderScanner } from "./scan/folder-scanner.ts";
import type { StoredAnswer } from "./tables/stored-answers.ts";

/** The program while it answers. */
export interface RunningProgram extends FolderScanner {
  readonly port: number;
  readonly gate: AnswerGate<StoredAnswer>;
  /** Whether the program ends. A broken connection may be the first sign of that, or the `answer` of a web server in front, so pass each one. */
  readonly ends: (answer?: ServerAnswer) => Promise<boolean>;
  readonly health: Pick<ProgramHealth, "heard" | "noted" | "failedWrites">;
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

interface Ending {
  /** Lets the host end the program for that reason. */
  readonly end: (reason: string) => void;
  readonly health: ProgramHealth;
  readonly clock: Clock;
}

/** The host ends a program that no longer listens, or whose backend does not, because a wrapper may outlive the server. */
export function endsOf(
  { port, ended, backends }: ProgramProcess,
  { end, health, clock }: Ending,
): RunningProgram["ends"] {
  const endsFor = async (reason: string | null): Promise<boolean> => {
    if (reason === null) return false;
    end(reason);
    await ended;
    return true;
  };
  return async (answer) => {
    if (answer !== undefined) {
      health.heard(answer);
      return await endsFor(backends.judge(answer.status, health));
    }
    if (await Promise.race([ended.then(() => true), sleep(clock, END_MS).then(() => false)])) return true;
    return await endsFor((await connectionError(port)) === "ECONNREFUSED" ? DEAF : backends.loss);
  };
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
