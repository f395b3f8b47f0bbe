/** Repeats a question while nodes may not have read a change of the file yet, as right after `config set` or a copy. */
import { statSync } from "node:fs";
import { sleep, type Clock } from "../../../../shared/clock.ts";
import { READ_WITHIN_MS } from "../../../../shared/live-config/config-reloader.ts";

const LOOK_MS = 250;

/** Returns the first answer that `isRead` accepts, or the first one that was asked for when the file was old enough. */
export async function askOnceRead<Answer>(
  file: string,
  clock: Clock,
  ask: () => Promise<Answer>,
  isRead: (answer: Answer) => boolean,
): Promise<Answer> {
  const ageMs = Math.abs(clock.wallMs() - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0));
  const untilMs = clock.monotonicMs() + READ_WITHIN_MS - ageMs;
  for (; ; await sleep(clock, LOOK_MS)) {
    const isLast = clock.monotonicMs() >= untilMs;
    const answer = await ask();
    if (isLast || isRead(answer)) return answer;
  }
}
