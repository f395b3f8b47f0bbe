/** Repeats a question while nodes may not have read a change of the file yet, as right after `config set`, a copy or a decision. */
import { statSync } from "node:fs";
import { sleep, type Clock } from "../../../../shared/clock.ts";
import { READ_WITHIN_MS } from "../../../../shared/live-config/config-reloader.ts";

const LOOK_MS = 250;
/** A command waits this long for nodes to apply a decision. */
const DECISION_MS = 4000;

/**
 * Returns the first answer that `isRead` accepts, or the first one that was asked for when the file was old enough. If a new
 * decision may explain that answer, it asks for some seconds more: no report says how old a decision is.
 */
export async function askOnceRead<Answer>(
  file: string,
  clock: Clock,
  ask: () => Promise<Answer>,
  { isRead, mayLackDecision }: Readonly<Record<"isRead" | "mayLackDecision", (answer: Answer) => boolean>>,
): Promise<Answer> {
  const ageMs = Math.abs(clock.wallMs() - (statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0));
  const answer = await askWithin(READ_WITHIN_MS - ageMs, clock, ask, isRead);
  return mayLackDecision(answer) ? askWithin(DECISION_MS, clock, ask, (next) => !mayLackDecision(next)) : answer;
}

/** Returns the first answer that `isRead` accepts, or the first one that was asked for after `waitMs`. */
async function askWithin<Answer>(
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
