/** Repeats a question while nodes may not have read a change of the file yet, as right after `config set`, a copy or a decision. */
import { statSync } from "node:fs";
import { sleep, type Clock } from "../../../../shared/clock.ts";
import { READ_WITHIN_MS } from "../../../../shared/live-config/config-reloader.ts";

const LOOK_MS = 250;

/** Returns the first answer that `isRead` accepts, or the first one that was asked for when the file was old enough. */
export function askOnceRead<Answer>(
  file: string,
  clock: Clock,
  ask: () => Promise<Answer>,
  isRead: (answer: Answer) => boolean,
): Promise<Answer> {
  const ageMs = Math.abs(clock.wallMs() - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0));
  return askWithin(READ_WITHIN_MS - ageMs, clock, ask, isRead);
}

/** Returns the first answer that `isRead` accepts, or the first one that was asked for after `waitMs`. */
export async function askWithin<Answer>(
  waitMs: number,
  clock: Clock,
  ask: () => Promise<Answer>,
  isRead: (answer: Answer) => boolean,
): Promise<Answer> {
  const untilMs = clock.monotonicMs() + waitMs;
  for (; ; await sleep(clock, LOOK_MS)) {
    const isLast = clock.monotonicMs() >= untilMs;
    const answer = await ask();
    if (isLast || isRead(answer)) return answer;
  }
}
