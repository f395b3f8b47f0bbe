/**
 * Waits until a program answers on `$PORT`. If it listens elsewhere, it gets some time, because some programs open a port
 * for diagnosis long before they answer. Then it must start anew: somebody may have repaired its code meanwhile.
 */
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { ProgramHealth } from "./program-health.ts";
import { problemOfPort } from "./program-problem.ts";
import type { ProgramProcess } from "./program-process.ts";
import { startsOf } from "../tables/program-starts.ts";

export interface AnswerOptions {
  readonly access: Pick<PoolAccess, "read">;
  readonly health: ProgramHealth;
  readonly clock: Clock;
}

const LOOK_MS = 2000;
/** For the first start. The time doubles whenever it was too short, so a program that starts slowly answers in the end. */
const FIRST_MS = 10_000;
/** A start may take so many times as long as the longest one that the pool remembers. */
const SLOWER = 3;
/** For a program that has served the pool: as long as the three first starts of another one together. */
const KNOWN_MS = 70_000;
/** Somebody who has repaired the program would take a longer wait for a fault. */
const LONG_MS = 75_000;
/** A program on the wrong port may print for ever. */
const PROGRESS_MS = 5 * 60_000;

/** The program has had its time on this host, so another one should try. */
export class Overdue extends Error {}

/** @throws {Error} if the program ends before, also by `stop`, or listens elsewhere for too long */
export async function untilAnswers(program: ProgramProcess, options: AnswerOptions): Promise<void> {
  const over = new AbortController();
  const ready = program.ready().finally(() => over.abort());
  await Promise.race([ready, listensElsewhere(program, options, over.signal)]);
}

/** Rejects with what is wrong. Never resolves. */
function listensElsewhere(program: ProgramProcess, options: AnswerOptions, signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    void findProblem(program, options, signal).then((problem) => {
      if (problem !== null) reject(problem);
    });
  });
}

/** `null`: the program answers, or has ended. */
async function findProblem(
  program: ProgramProcess,
  { access, health, clock }: AnswerOptions,
  signal: AbortSignal,
): Promise<Error | null> {
  const beganMs = clock.monotonicMs();
  for (;;) {
    await sleep(clock, LOOK_MS, signal).catch(() => undefined);
    if (signal.aborted) return null;
    const problem = problemOfPort(program, health.lastError);
    if (problem === null) continue;
    const [longest] = await access.read({ type: "local" }, startsOf).catch(() => []);
    // A program that has served this pool knows $PORT, so its output is probably progress.
    if (longest !== undefined && health.quietMs < FIRST_MS && clock.monotonicMs() - beganMs < PROGRESS_MS) continue;
    const firstMs = longest === undefined ? FIRST_MS : KNOWN_MS;
    const patienceMs = Math.max(firstMs * 2 ** health.startsElsewhere, SLOWER * (longest?.ms ?? 0));
    const wait = `. This start has ${Math.ceil(patienceMs / 60_000)} minutes: after a repair, restart the host to save the wait`;
    health.foundInStart(patienceMs > LONG_MS ? problem + wait : problem, 2 * LOOK_MS);
    if (clock.monotonicMs() - beganMs < patienceMs) continue;
    health.startsElsewhere += 1;
    return longest === undefined ? new Error(problem) : new Overdue(problem);
  }
}
